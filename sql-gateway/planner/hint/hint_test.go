package hint

import (
	"testing"
	"time"

	"github.com/pingcap/tidb/pkg/parser"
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
