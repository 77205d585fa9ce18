package replica

import (
	"slices"
	"strings"

	"github.com/scree-db/scree/sql-gateway/parse/syntax"
)

// annotation is the statement that MariaDB logs before its row events. It is the first one that has changed a row, which may be one
// in a trigger or function. The zero value stands for none.
type annotation struct {
	text []byte

	// The rest is derived from text when it is first needed.
	parsed, replaces bool
	tables           []object
}

// omission returns the meaning of the columns that an update of a table omits.
func (a *annotation) omission(table string) Omission {
	if !a.parsed {
		parts := syntax.Parts(string(a.text), 0)
		w := newWords(parts, "")
		verb := w.Next()
		a.replaces = verb == "replace" || verb == "load" && w.SkipPast("replace|into") == "replace"
		a.parsed, a.tables = true, scopeOf(parts, "any").objects // the event does not have the default database
	}
	switch {
	case !slices.ContainsFunc(a.tables, func(o object) bool { return strings.EqualFold(o.table, table) }):
		return KeptOrReset
	case a.replaces:
		return Reset
	}
	return Kept
}
