package browser

import (
	"context"
	"net/url"
	"os"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/stretchr/testify/require"
)

// explain shows the measured plan of a TPC-H query.
func explain(t *testing.T, ctx context.Context, query string) {
	text, err := os.ReadFile("../../internal/tpch/queries/" + query + ".sql")
	require.NoError(t, err)
	navigate(t, ctx, "#sql?"+url.Values{"db": {"tpch"}, "q": {string(text)}}.Encode())
	until(t, ctx, `document.querySelector("select[aria-label=Database]")?.value === "tpch"`)
	press(t, ctx, "Explain analyze")
	until(t, ctx, `document.querySelector(".sheet")?.style.zoom`)
}

// overlaps counts the pairs of boxes and labels that cover each other.
const overlaps = `[...document.querySelectorAll(".operator, .flow")].map(e => e.getBoundingClientRect()).flatMap((a, i, all) =>
	all.slice(0, i).filter(b => a.left < b.right && b.left < a.right && a.top < b.bottom && b.top < a.bottom)).length`

// TestPlanDiagram checks that the plans of large joins fit a window of 1280 pixels, and name their columns.
func TestPlanDiagram(t *testing.T) {
	for query, want := range map[string][]string{
		"q09": {"n_name, o_year DESC", "sum_profit = sum(", `p_name LIKE "%green%"`, "l_extendedprice * (1 - l_discount) - "},
		"q21": {"numwait DESC, s_name", "Hash join, anti", "l3.l_suppkey <> l1.l_suppkey"},
	} {
		t.Run(query, func(t *testing.T) {
			ctx := open(t, 1280, 1500, false)
			explain(t, ctx, query)
			picture(t, ctx, "diagram")
			shown := value[string](t, ctx, `document.querySelector(".sheet").innerText`)
			for _, text := range want {
				require.Contains(t, shown, text)
			}
			require.NotContains(t, shown, "Column#")
			require.Contains(t, value[[]string](t, ctx, texts(".flow strong")), "60,175")
			require.Zero(t, value[int](t, ctx, overlaps))
			require.Zero(t, value[int](t, ctx, `(e => e.scrollWidth - e.clientWidth)(document.querySelector(".diagram"))`))
			require.Greater(t, value[float64](t, ctx, `Number(document.querySelector(".sheet").style.zoom)`), 0.85)
			require.True(t, value[bool](t, ctx,
				`[...document.querySelectorAll(".sheet button")].some(e => e.style.getPropertyValue("--heat") === "100%")`))
			require.NotContains(t, value[[]string](t, ctx, texts(".operator:not(.in-store) strong")), "Scan nation")

			do(t, ctx, chromedp.Click(`.operator.in-store[data-id^="TableFullScan"]`))
			require.Regexp(t, `(?s)in the stores.*by itself.*scree_task`, value[string](t, ctx, texts(".details")+"[0]"))
			press(t, ctx, "Table")
			require.Greater(t, value[int](t, ctx, `document.querySelector(".plan .info").clientWidth`), 200)
		})
	}
}

// TestPlanArithmetic checks the own times and the wording for a plan as the slow log keeps it, with numbered columns.
func TestPlanArithmetic(t *testing.T) {
	const plan = "id\testRows\tactRows\ttask\taccess object\texecution info\toperator info\n" +
		"Selection_4\t1\t50\troot\t\ttime:1m0.5s, loops:2\tgt(mul(Column#7, 2), 1), eq(t.s, \"<b>a, b)</b>\")\n" +
		"└─Projection_3\t9\t9\troot\t\ttime:10.0ms\tminus(t.a, minus(t.b, 1))->Column#7\n" +
		"  └─TableReader_2\t9\t9\troot\t\ttime:1.0µs, cop_task: {num: 2, max: 4.0ms}\tdata:TableFullScan_1\n" +
		"    └─TableFullScan_1\t9\t9\tcop[scree]\ttable:t\tscree_task:{proc:7.0ms}\tkeep order:false\n"
	ctx := open(t, 1280, 900, false)
	value[any](t, ctx, `void import("./plan.js").then(m => document.body.append(m.planText(`+quoted(plan)+`)))`)
	until(t, ctx, `document.querySelector(".sheet")?.style.zoom`)
	require.Equal(t, []string{"1 min 0 s", "6.00 ms", "7.00 ms"}, value[[]string](t, ctx, texts(".operator .time")))
	require.Equal(t, []string{"(a - (b - 1)) * 2 > 1", `s = "<b>a, b)</b>"`, "a - (b - 1)"},
		value[[]string](t, ctx, texts(".says span")))
}
