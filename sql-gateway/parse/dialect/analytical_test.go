package dialect

import (
	"strings"
	"testing"

	"github.com/pingcap/tidb/pkg/parser"
	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/format"
	"github.com/stretchr/testify/require"
)

// analyticalQueries are written as the parser prints them.
var analyticalQueries = []string{
	"SELECT SUM(`a`) FILTER (WHERE `b` IN (1,2)),MEDIAN(DISTINCT `a`) FROM `t` GROUP BY ALL QUALIFY `a`>1 ORDER BY 1",
	"SELECT PERCENTILE_CONT(0.5) WITHIN GROUP (ORDER BY `a` DESC) FILTER (WHERE `b`) OVER `w` FROM `t` WINDOW `w` AS () QUALIFY (`a`)",
	"SELECT COUNT(DISTINCT `a`, `b`) OVER (),CORR(`a`, `b`) OVER () FROM `t` QUALIFY `a` WINDOW `w` AS ()",
	"SELECT MAX(`a`) FILTER (WHERE EXISTS (SELECT MIN(`b`) FILTER (WHERE `c`) FROM `u` QUALIFY `d`)) FROM `t` QUALIFY `e`",
	"SELECT * FROM (`t`) JOIN GENERATE_SERIES(`a`, `b`, INTERVAL 2 DAY) AS `s`(`n`)",
}

// ShowAnalytical reverses what ParseAnalytical and the parser's printer do.
func TestShowAnalytical(t *testing.T) {
	for _, text := range analyticalQueries {
		stmts, changed, err := ParseAnalytical(text, 0, func(text string) ([]ast.StmtNode, error) {
			stmts, _, err := parser.New().Parse(text, "", "")
			return stmts, err
		})
		require.NoError(t, err, text)
		require.True(t, changed, text)
		var printed strings.Builder
		require.NoError(t, stmts[0].Restore(format.NewRestoreCtx(format.DefaultRestoreFlags, &printed)))
		require.Equal(t, text, ShowAnalytical(printed.String()))
	}
}

// FuzzAnalytical checks that neither direction of the rewrite panics.
func FuzzAnalytical(f *testing.F) {
	for _, text := range analyticalQueries {
		f.Add(text)
	}
	f.Add("from generate_series() qualify f(distinct) within group (order by) filter (where) over x(ignore nulls) over")
	f.Fuzz(func(t *testing.T, text string) {
		ShowAnalytical(text)
		_, _, err := ParseAnalytical(text, 0, func(rewritten string) ([]ast.StmtNode, error) {
			ShowAnalytical(rewritten)
			return nil, nil
		})
		require.NoError(t, err)
	})
}
