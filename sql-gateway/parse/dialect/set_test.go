package dialect

import (
	"testing"

	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/scree-db/scree/sql-gateway/parse/syntax/syntaxtest"
)

// An assignment without a scope keyword inherits the last keyword's scope, as it does in MariaDB.
func TestSetScopes(t *testing.T) {
	for text, want := range map[string][]Scope{
		"set a = 1, b = 2":                                            {ForSession, ForSession},
		"set global a = 1, b = 2, @@c = 3, d = 4":                     {ForGlobal, ForGlobal, ForSession, ForGlobal},
		"/* x, y */ SET GLOBAL a = ',', @u = (1, 2) = (1, 2), b = ON": {ForGlobal, ForSession, ForGlobal},
		"set global a = 1, session b = 2, c = concat('(', 3), global d = 4, e = 5": {
			ForGlobal, ForSession, ForSession, ForGlobal, ForGlobal,
		},
		"set a = 1, @@global.b = 2, c = 3":                                        {ForSession, ForGlobal, ForSession},
		"set instance a = 1, b = 2, names utf8":                                   {ForInstance, ForInstance, ForSession},
		"set global transaction isolation level read committed, read only":        {ForGlobal, ForGlobal},
		"set session transaction read only":                                       {ForSession},
		"set global a = 1, /* , */ b = 2, -- ,\n c = 3":                           {ForGlobal, ForGlobal, ForGlobal},
		"set /* x */ transaction read only":                                       {ForNext},
		"set @@transaction_isolation = 'SERIALIZABLE', transaction_read_only = 1": {ForNext, ForSession},
		"set global /* session */ `a` = 1, `b` = f(1, 2)":                         {ForGlobal, ForGlobal},
		"/*!40100 SET  TRANSACTION ISOLATION LEVEL read committed, read only */":  {ForNext, ForNext},
		"/*!40100 set global a = 1, b = 2 */":                                     {ForGlobal, ForGlobal},
	} {
		stmt, err := new(Parser).Parse(text)
		require.NoError(t, err, text)
		require.Equal(t, want, stmt.(*SetStmt).Scopes, text)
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
		targets := func(text string, mode mysql.SQLMode) []Scope {
			stmt, err := (&Parser{Mode: mode}).Parse(text)
			require.NoError(t, err, "%q", text)
			return stmt.(*SetStmt).Scopes
		}
		other := syntaxtest.Variant(t, text, mode)
		require.Equal(t, targets(text, 0), targets(other, mode), "%q", other)
	})
}
