package replica

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/scree-db/scree/sql-gateway/meta/schema"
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

// The tables a, b and c exist. Semicolons separate statements.
func TestRenameCycles(t *testing.T) {
	for script, want := range map[string][]string{
		"a to x, b to a, x to b":         {"d.a", "d.b"},
		"a to x; b to a; x to b":         {"d.a", "d.b"},
		"a to x, b to a, c to b, x to c": {"d.a", "d.b", "d.c"},
		"a to old, b to a":               nil,
		"a to x; x to a":                 nil,
		"a to x, missing to a":           nil,
	} {
		var log renameLog
		for text := range strings.SplitSeq(script, ";") {
			parts := syntax.Parts("rename table "+text, 0)
			for _, r := range renamedTables(parts, scopeOf(parts, "d")) {
				log = log.with(r, func(name schema.TableName) bool { return strings.Contains("abc", name.Name) })
			}
		}
		assert.Equal(t, want, log.cycle(schema.TableName{DB: "d", Name: "a"}), script)
	}
}
