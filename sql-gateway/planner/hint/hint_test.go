package hint

import (
	"testing"
	"time"

	"github.com/pingcap/tidb/pkg/parser"
	"github.com/pingcap/tidb/pkg/parser/mysql"
	_ "github.com/pingcap/tidb/pkg/parser/test_driver" // literals
	"github.com/stretchr/testify/require"
)

func statementOf(t *testing.T, sql string) Statement {
	stmt, err := parser.New().ParseOneStmt(sql, "", "")
	require.NoError(t, err)
	s := OfStatement(stmt)
	return s
}

func TestStatementHints(t *testing.T) {
	s := statementOf(t, "SELECT /*+ MAX_EXECUTION_TIME(1500), MEMORY_QUOTA(2 MB), READ_CONSISTENT_REPLICA() */ 1")
	require.Equal(t, Statement{MaxExecutionTime: 1500 * time.Millisecond, HasMaxExecutionTime: true,
		MemoryQuota: 2 << 20, HasMemoryQuota: true, ReadReplica: true}, s)

	s = statementOf(t, "UPDATE /*+ SET_VAR(sql_mode='') SET_VAR(foreign_key_checks=OFF) SET_VAR(Sql_Mode=ANSI) */ t SET a = 1")
	require.Equal(t, []SetVar{{"sql_mode", ""}, {"foreign_key_checks", "OFF"}}, s.SetVars, "the first value wins")
	require.Len(t, s.Warnings, 1)
	require.EqualValues(t, 3126, s.Warnings[0].Code)

	s = statementOf(t, "EXPLAIN (SELECT /*+ MAX_EXECUTION_TIME(1) MAX_EXECUTION_TIME(0) */ 1) UNION SELECT 2")
	require.True(t, s.HasMaxExecutionTime)
	require.Zero(t, s.MaxExecutionTime, "the last limit wins")
	require.Len(t, s.Warnings, 1)

	require.Equal(t, Statement{}, statementOf(t, "SELECT /*+ HASH_JOIN(t) */ * FROM t"))
}

// MySQL's hints are renamed to those that the parser knows. Strings, identifiers and ordinary comments that resemble hints are
// unchanged.
func TestTranslateRenamesOnlyHints(t *testing.T) {
	for _, c := range []struct{ from, want string }{
		{"SELECT 1", "SELECT 1"},
		{
			"SELECT /*+ JOIN_ORDER(a, b) index (t i) BNL(x) */ '/*+ BNL(x) */'",
			"SELECT /*+ LEADING(a, b) USE_INDEX (t i) HASH_JOIN(x) */ '/*+ BNL(x) */'",
		},
		{"SELECT 'it''s \\' /*+ BNL(x) */' /*+ BNL(x) */", "SELECT 'it''s \\' /*+ BNL(x) */' /*+ BNL(x) */"},
		{
			"SELECT 1 --\t'\n; UPDATE /*+ SET_VAR(a='INDEX(') INDEX (t) */ t",
			"SELECT 1 --\t'\n; UPDATE /*+ SET_VAR(a='INDEX(') USE_INDEX (t) */ t",
		},
		{
			"SELECT /* /*+ BNL(x) */ `/*+ BNL(x) */`, 1 -- /*+ BNL(x) */\n, 2",
			"SELECT /* /*+ BNL(x) */ `/*+ BNL(x) */`, 1 -- /*+ BNL(x) */\n, 2",
		},
		{
			"SELECT /*+ NO_INDEX(t i) USE_INDEX(t j) MAX_EXECUTION_TIME(5) */ 1",
			"SELECT /*+ IGNORE_INDEX(t i) USE_INDEX(t j) MAX_EXECUTION_TIME(5) */ 1",
		},
		{"SELECT /*+ BNL(", "SELECT /*+ BNL("},
	} {
		require.Equal(t, c.want, Translate(c.from, 0))
	}
	const text = `INSERT INTO t VALUES ('\', 'SELECT /*+ INDEX(x) */')`
	require.Equal(t, text, Translate(text, mysql.ModeNoBackslashEscapes))
}
