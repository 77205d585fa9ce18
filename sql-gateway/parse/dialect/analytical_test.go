package dialect

import (
	"strings"
	"testing"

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

// ShowAnalytical reverses what Parse and the parser's printer do.
func TestShowAnalytical(t *testing.T) {
	for _, text := range analyticalQueries {
		stmt, err := new(Parser).Parse(text)
		require.NoError(t, err, text)
		var printed strings.Builder
		require.NoError(t, stmt.Restore(format.NewRestoreCtx(format.DefaultRestoreFlags, &printed)))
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
		ShowAnalytical(rewrite(text, 0, analytical).String())
	})
}
