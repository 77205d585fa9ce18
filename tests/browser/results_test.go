package browser

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/cdproto/browser"
	"github.com/chromedp/chromedp"
	"github.com/stretchr/testify/require"
)

// TestSummary checks the types in the header of a result, and the summary of its columns.
func TestSummary(t *testing.T) {
	ctx := open(t, 1280, 900, false)
	navigate(t, ctx, "#sql")
	run(t, ctx, "SELECT n_regionkey r, CAST(n_nationkey AS DECIMAL(5,1)) d, IF(n_regionkey, '<i>', NULL) s FROM tpch.nation")
	require.Equal(t, []string{"bigint", "decimal(5,1)", "varchar"}, value[[]string](t, ctx, texts(".titles small")))
	press(t, ctx, "Summary")
	require.Equal(t, []string{"r", "bigint", "0", "5", "0", "4", "d", "decimal(5,1)", "0", "25", "0.0", "24.0",
		"s", "varchar", "5 (20 %)", "1", "<i>", "<i>"}, value[[]string](t, ctx, texts(".summary td:not(:last-child)")))
	require.Equal(t, "Histogram of r: 5, 5, 5, 5, 5", value[string](t, ctx, `document.querySelector(".histogram").ariaLabel`))
	require.Equal(t, []string{"<i>", "20"}, value[[]string](t, ctx, texts(".frequent span")))
}

// TestSummaryOfAllRows checks that the summary of a long result covers all of it, unless the statement must not run again.
func TestSummaryOfAllRows(t *testing.T) {
	ctx := open(t, 1280, 900, false)
	navigate(t, ctx, "#sql")
	const query = "SELECT a.n_regionkey x, IF(c.n_regionkey, '<i>', NULL) x FROM tpch.nation a, tpch.nation b, tpch.nation c"
	run(t, ctx, query)
	press(t, ctx, "Summary")
	until(t, ctx, `document.querySelector(".histogram")?.ariaLabel === "Histogram of x: 3125, 3125, 3125, 3125, 3125"`)
	require.Equal(t, []string{"x", "bigint", "0", "5", "0", "4", "x", "varchar", "3,125 (20 %)", "1", "<i>", "<i>"},
		value[[]string](t, ctx, texts(".summary td:not(:last-child)")))
	require.Equal(t, []string{"<i>", "12,500"}, value[[]string](t, ctx, texts(".frequent span")))

	run(t, ctx, query+" FOR SHARE")
	until(t, ctx, `document.querySelector(".summary") === null`)
	press(t, ctx, "Summary")
	until(t, ctx, `/first 1,000 rows.*it takes locks/.test(document.querySelector(".result .warning")?.textContent)`)
}

// TestDownload checks the files that the browser saves.
func TestDownload(t *testing.T) {
	ctx, dir := open(t, 1280, 900, false), t.TempDir()
	do(t, ctx, chromedp.Func(func(ctx context.Context, _ *chromedp.Target) error {
		_, err := chromedp.Call(ctx, browser.SetDownloadBehavior,
			browser.SetDownloadBehaviorParams{Behavior: browser.SetDownloadBehaviorBehaviorAllow, DownloadPath: dir})
		return err
	}))
	download := func(format, status string) {
		press(t, ctx, format)
		until(t, ctx, texts(".result [role=status]")+`.join().includes(`+quoted(status)+`)`)
	}
	saved := func(name string) string {
		path := filepath.Join(dir, name)
		exists := func() bool { s, err := os.Stat(path); return err == nil && s.Size() > 0 }
		require.Eventually(t, exists, time.Minute, 10*time.Millisecond)
		content, err := os.ReadFile(path)
		require.NoError(t, err)
		require.NoError(t, os.Remove(path))
		return string(content)
	}
	navigate(t, ctx, "#sql")
	run(t, ctx, "SELECT CAST('100:00:00' AS TIME) AS t")
	download("Parquet", "The download failed: row 1: column t")

	run(t, ctx, "SET @text = '=1+1'; SELECT @text AS a, -1 AS b FROM tpch.lineitem")
	download("CSV", "Downloaded 60,175 rows")
	require.True(t, saved("result.csv") == "a,b\n"+strings.Repeat("'=1+1,-1\n", 60175))

	run(t, ctx, "SELECT UUID() AS id") // a complete result is not computed again
	download("JSON", "Downloaded 1 row")
	require.JSONEq(t, `[{"id": "`+value[[]string](t, ctx, cells)[0]+`"}]`, saved("result.json"))

	run(t, ctx, "BEGIN; SELECT o_orderkey FROM tpch.orders")
	download("Parquet", "Downloaded the shown 1,000 rows")
	require.True(t, strings.HasSuffix(saved("result-first-1000-rows.parquet"), "PAR1"))
	require.NoFileExists(t, filepath.Join(dir, "result.parquet"), "the download that failed")
}

// TestChartSeries checks that a result that is grouped by two columns has a series for each category.
func TestChartSeries(t *testing.T) {
	ctx := open(t, 1280, 900, false)
	navigate(t, ctx, "#sql")
	drawn := func(selector string) string {
		until(t, ctx, `document.querySelector(".result `+selector+`")`)
		return value[string](t, ctx, `document.querySelector(".result .canvas").ariaLabel`)
	}
	chart := func(query string) string {
		run(t, ctx, query)
		press(t, ctx, "Chart")
		return drawn(".line")
	}
	require.Equal(t, "F, O, P", chart("SELECT LEFT(o_orderdate, 7) month, o_orderstatus, SUM(o_totalprice) total "+
		"FROM tpch.orders GROUP BY 1, 2"))
	picture(t, ctx, "lines")
	choose(t, ctx, "Series", "none")
	require.Equal(t, "total", drawn(".line"))

	require.Equal(t, "NULL, a", chart("SELECT 'a' s, 1 x, 5 y UNION SELECT 'a', 3, 6 UNION SELECT NULL, 1, 7 UNION SELECT NULL, 2, 8"))
	require.Regexp(t, `^M[^ML]+L[^ML]+$`, value[string](t, ctx, `document.querySelector(".result .line.series1").getAttribute("d")`))
	choose(t, ctx, "Kind of chart", "Bars")
	drawn("rect")
	require.Equal(t, []int{5, 0, 6}, value[[]int](t, ctx, `[...document.querySelectorAll(".result .series1 rect")]
		.map(r => r.height.baseVal.value).map((h, _, all) => Math.round(5 * h / all[0]))`))

	require.Equal(t, "T, U, V, W, X, Y",
		chart("SELECT r_regionkey, CHAR(65 + n_nationkey USING ascii), n_nationkey FROM tpch.region, tpch.nation"))
	require.Contains(t, value[[]string](t, ctx, texts(".result p")), "30 of 125 rows are drawn, from the 6 largest of 25 categories.")
}
