package dialect

import (
	"testing"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/stretchr/testify/require"
)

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
		require.Equal(t, c.want, translateHints(c.from, 0).String())
	}
	const text = `INSERT INTO t VALUES ('\', 'SELECT /*+ INDEX(x) */')`
	require.Equal(t, text, translateHints(text, mysql.ModeNoBackslashEscapes).String())
}

// The hints about materialized views have their own names in the syntax tree and in printed queries, also if a view of an earlier
// release has stored their carrier.
func TestViewHintsKeepTheirNames(t *testing.T) {
	const want = "SELECT /*+ MV_REWRITE(`a`, `b`) NO_MV_REWRITE()*/ 1"
	const stored = "SELECT /*+ SHUFFLE_JOIN(`scree_mv_rewrite`, `a`, `b`) SHUFFLE_JOIN(`scree_no_mv_rewrite`)*/ 1"
	for _, text := range []string{want, stored} {
		stmt, err := ParseStored(text)
		require.NoError(t, err)
		printed, err := PrintQuery(stmt, "")
		require.NoError(t, err)
		require.Equal(t, want, printed)
		hints := stmt.(*ast.SelectStmt).TableHints
		require.Equal(t, []string{HintViewRewrite, HintNoViewRewrite}, []string{hints[0].HintName.L, hints[1].HintName.L})
		require.Len(t, hints[0].Tables, 2)
	}
}
