package sysvar

import (
	"testing"

	"github.com/pingcap/tidb/pkg/parser"
	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"
	_ "github.com/pingcap/tidb/pkg/parser/test_driver" // literals of the parser
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/scree-db/scree/sql-gateway/cluster/coordination"
	"github.com/scree-db/scree/sql-gateway/parse/syntax"
	"github.com/scree-db/scree/sql-gateway/parse/syntax/syntaxtest"
)

// Unknown variables and invalid values stored by another release are ignored.
func TestFollowUnknownGlobals(t *testing.T) {
	changed := make(map[string]string)
	g := NewGlobals(Options{Fixed: map[string]string{"wait_timeout": "5"}, Changed: func(name, val string) { changed[name] = val }})
	stored := func(pairs ...string) map[string]coordination.Variable {
		out := make(map[string]coordination.Variable)
		for i := 0; i < len(pairs); i += 2 {
			out[pairs[i]] = coordination.Variable{Value: pairs[i+1], Revision: int64(len(pairs[i+1]))}
		}
		return out
	}
	follow := func(vals map[string]coordination.Variable) map[string]string {
		clear(changed)
		g.Follow(vals)
		return changed
	}
	require.Equal(t, map[string]string{"wait_timeout": "66"},
		follow(stored("wait_timeout", "66", "of_the_future", "1", "version", "9", "sql_mode", "NEW_MODE")))
	require.Empty(t, follow(stored("wait_timeout", "66")))
	require.Equal(t, map[string]string{"wait_timeout": "5"}, follow(nil))
}

// An assignment without a scope keyword inherits the last keyword's scope, as it does in MariaDB.
func TestSetScopes(t *testing.T) {
	p := parser.New()
	for text, want := range map[string][]target{
		"set a = 1, b = 2":                                            {forSession, forSession},
		"set global a = 1, b = 2, @@c = 3, d = 4":                     {forGlobal, forGlobal, forSession, forGlobal},
		"/* x, y */ SET GLOBAL a = ',', @u = (1, 2) = (1, 2), b = ON": {forGlobal, forSession, forGlobal},
		"set global a = 1, session b = 2, c = concat('(', 3), global d = 4, e = 5": {
			forGlobal, forSession, forSession, forGlobal, forGlobal,
		},
		"set a = 1, @@global.b = 2, c = 3":                                        {forSession, forGlobal, forSession},
		"set instance a = 1, b = 2, names utf8":                                   {forInstance, forInstance, forSession},
		"set global transaction isolation level read committed, read only":        {forGlobal, forGlobal},
		"set session transaction read only":                                       {forSession},
		"set global a = 1, /* , */ b = 2, -- ,\n c = 3":                           {forGlobal, forGlobal, forGlobal},
		"set /* x */ transaction read only":                                       {forNext},
		"set @@transaction_isolation = 'SERIALIZABLE', transaction_read_only = 1": {forNext, forSession},
		"set global /* session */ `a` = 1, `b` = f(1, 2)":                         {forGlobal, forGlobal},
		"/*!40100 SET  TRANSACTION ISOLATION LEVEL read committed, read only */":  {forNext, forNext},
		"/*!40100 set global a = 1, b = 2 */":                                     {forGlobal, forGlobal},
	} {
		stmt, err := p.ParseOneStmt(text, "", "")
		require.NoError(t, err, text)
		require.Equal(t, want, targetsOf(stmt.(*ast.SetStmt), text, 0), text)
	}
}

// Comments, quoting and SQL modes do not affect the scope of an assignment.
func TestScopesIgnoreCommentsAndQuoting(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		mode := rapid.SampledFrom([]mysql.SQLMode{0, mysql.ModeNoBackslashEscapes, mysql.ModeANSIQuotes}).Draw(t, "mode")
		text := rapid.SampledFrom([]string{
			"set global a = 1, b = ',', session c = (1), `d` = 4", "set a = '\\\\', global b = 'it''s', c = 3, @d = 1, @@e = 4",
			"set transaction read only",
			"set @@transaction_isolation = 'SERIALIZABLE', a = 1", "set session transaction isolation level read committed, read only",
		}).Draw(t, "text")
		targets := func(text string, mode mysql.SQLMode) []target {
			p := parser.New()
			p.SetSQLMode(mode)
			stmt, err := p.ParseOneStmt(syntax.Plain(text, mode), "", "")
			require.NoError(t, err, "%q", text)
			return targetsOf(stmt.(*ast.SetStmt), text, mode)
		}
		other := syntaxtest.Variant(t, text, mode)
		require.Equal(t, targets(text, 0), targets(other, mode), "%q", other)
	})
}
