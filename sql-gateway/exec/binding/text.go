package binding

import (
	"slices"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/parse/syntax"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// The digest of an embedded statement must be that of the client's text. The parser only has the text after the rewrites of package
// dialect, so these functions cut the original.

var firstWords = []string{"select", "with", "table", "values", "(", "update", "delete", "insert", "replace"}

// InnerText returns the rest of EXPLAIN, CREATE BINDING or DROP BINDING from the first statement in it.
func InnerText(text string, mode mysql.SQLMode) string {
	s := syntax.New(text, mode)
	for t := s.Next(); t.Kind != syntax.End; t = s.Next() {
		if slices.ContainsFunc(firstWords, t.Is) {
			return text[t.From:]
		}
	}
	return text
}

// hintedText returns the second statement of "first USING second". Both have the same number of USING clauses.
func (r *Runner) hintedText(text string) (string, error) {
	var found []syntax.Token
	s := syntax.New(text, r.Mode)
	for t := s.Next(); t.Kind != syntax.End; t = s.Next() {
		if t.Is("using") {
			found = append(found, t)
		}
	}
	if len(found) > 0 {
		if t := found[len(found)/2]; r.digest(text[:t.From]) == r.digest(text[t.To():]) {
			return text[t.To():], nil
		}
	}
	return "", sqlerr.Errorf(mysql.ErrUnknown, "The statements after FOR and USING must differ only in hints and literals")
}

func (r *Runner) digest(text string) string { return r.Digests.Digest(text, r.Mode).Hash }
