package replica

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/scree-db/scree/sql-gateway/parse/syntax"
)

func TestAcceptsTemporaryTable(t *testing.T) {
	for text, want := range map[string]bool{
		"truncate t": true, "alter table t rename u": true, "create unique index i on t (a)": true, "drop index i on t": true,
		"create table if not exists d.u (like t)": true, "create table u like t": true,
		"create table u (a int check (a like 'x'))": false, "drop table t": false, "create view v as select 1": false,
	} {
		assert.Equal(t, want, acceptsTemporaryTable(syntax.Parts(text, 0)), text)
	}
}

// Renames that reuse a name need a comparison of rows. Semicolons separate statements.
func TestReusedNamesAreUnverified(t *testing.T) {
	for script, want := range map[string]bool{
		"a to x, b to a, x to b": true, "a to x; b to a; x to b": true, "a to old, b to a": true, "a to x; x to y, b to c": false,
	} {
		d := &driftCheck{r: &runner{ch: new(Channel)}}
		var st *Statement
		for text := range strings.SplitSeq(script, ";") {
			parts := syntax.Parts("rename table "+text, 0)
			st = &Statement{renames: renamedTables(parts, scopeOf(parts, "d"))}
			d.noteRenames(st)
		}
		assert.Equal(t, want, st.Unverified, script)
	}
}
