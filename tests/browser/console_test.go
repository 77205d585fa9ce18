package browser

import (
	"context"
	"encoding/json"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/tests/lib/clientsuite"
)

// open opens the console in a browser window of the given size. $SCREE_CONSOLE selects a running console instead of a new cluster.
func open(t *testing.T, width, height int64, dark bool) context.Context {
	t.Helper()
	address := os.Getenv("SCREE_CONSOLE")
	if address == "" {
		address = clientsuite.Start(t, "--load", "tpch:0.01").Console
	}
	return openAt(t, address, width, height, dark)
}

func openAt(t *testing.T, address string, width, height int64, dark bool) context.Context {
	t.Helper()
	flags := append(chromedp.DefaultExecAllocatorOptions[:], chromedp.NoSandbox, chromedp.WindowSize(int(width), int(height)))
	if dark {
		flags = append(flags, chromedp.Flag("force-dark-mode", true), chromedp.Flag("blink-settings", "preferredColorScheme=0"))
	}
	ctx, cancel := chromedp.NewExecAllocator(context.Background(), flags...)
	t.Cleanup(cancel)
	ctx, cancel = chromedp.NewContext(ctx)
	t.Cleanup(cancel)
	ctx, cancel = context.WithTimeout(ctx, time.Minute)
	t.Cleanup(cancel)
	do(t, ctx, chromedp.EmulateViewport(width, height), chromedp.Navigate(address))
	t.Cleanup(func() { picture(t, ctx, "end") })
	return ctx
}

// picture saves a screenshot in the directory $PICTURES, if that is set.
func picture(t *testing.T, ctx context.Context, name string) {
	dir := os.Getenv("PICTURES")
	if dir == "" {
		return
	}
	png, err := chromedp.Run(ctx, chromedp.CaptureScreenshot())
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(filepath.Join(dir, strings.ReplaceAll(t.Name(), "/", "-")+"-"+name+".png"), png, 0o644))
}

// value evaluates an expression on the page.
func value[T any](t *testing.T, ctx context.Context, expression string) T {
	t.Helper()
	v, err := chromedp.Run(ctx, chromedp.Evaluate[T](expression))
	require.NoError(t, err, expression)
	return v
}

// do runs browser actions in order.
func do(t *testing.T, ctx context.Context, steps ...chromedp.Action[chromedp.Void]) {
	t.Helper()
	for _, s := range steps {
		_, err := chromedp.Run(ctx, s)
		require.NoError(t, err)
	}
}

// until waits for a condition on the page.
func until(t *testing.T, ctx context.Context, condition string) {
	t.Helper()
	_, err := chromedp.Run(ctx, chromedp.Poll[bool]("Boolean("+condition+")", chromedp.WithPollingTimeout(40*time.Second)))
	require.NoError(t, err, condition)
}

// run types statements into the editor and runs them with Ctrl+Enter.
func run(t *testing.T, ctx context.Context, sql string) {
	t.Helper()
	do(t, ctx, chromedp.WaitVisible("textarea"), chromedp.SetValue("textarea", ""), chromedp.SendKeys("textarea", sql))
	value[string](t, ctx, `document.querySelector(".bar [role=status]").textContent = ""`) // clears the previous status
	do(t, ctx, chromedp.KeyEvent("\r", chromedp.KeyModifiers(chromedp.ModifierCtrl)))
	until(t, ctx, `/^(done|ended) after/.test(document.querySelector(".bar [role=status]").textContent)`)
}

const cells = `[...document.querySelectorAll(".lines [role=row]")].map(r => [...r.children].map(c => c.textContent).join("|"))`

// TestStatements checks that each statement shows its own result, and that an error is highlighted in the editor.
func TestStatements(t *testing.T) {
	ctx := open(t, 1280, 900, false)
	navigate(t, ctx, "#sql")
	run(t, ctx, "SELECT 1 AS one, NULL AS none; SELECT '<b>x</b>' AS markup; SELECT nothing FROM tpch.region")
	require.Equal(t, []string{"1|NULL", "<b>x</b>"}, value[[]string](t, ctx, cells))
	require.Contains(t, value[string](t, ctx, `document.querySelector(".error").textContent`), "Unknown column 'nothing'")
	require.Equal(t, "nothing", value[string](t, ctx, `document.querySelector(".paint .wrong").textContent`))
	run(t, ctx, "CREATE TABLE test.c (a INT); SET sql_mode = ''; INSERT INTO test.c VALUES ('x')")
	require.Contains(t, value[string](t, ctx, `document.querySelector(".results").textContent`), "Incorrect integer value: 'x'")
}

// texts is an expression for the texts of the elements that match a selector.
func texts(selector string) string {
	return `[...document.querySelectorAll(` + quoted(selector) + `)].map(e => e.textContent)`
}

// press clicks the first button with the given text.
func press(t *testing.T, ctx context.Context, text string) {
	t.Helper()
	value[any](t, ctx, `[...document.querySelectorAll("button")].find(b => b.textContent === `+quoted(text)+`).click()`)
}

// choose selects an option of the list with the given label.
func choose(t *testing.T, ctx context.Context, label, option string) {
	t.Helper()
	value[any](t, ctx, `(list => {
		[...list.options].find(o => o.text === `+quoted(option)+`).selected = true;
		list.dispatchEvent(new Event("change"));
	})(document.querySelector('select[aria-label="`+label+`"]'))`)
}

func navigate(t *testing.T, ctx context.Context, hash string) {
	t.Helper()
	value[string](t, ctx, `location.hash = "`+hash+`"`)
}

// TestRows checks that a large result renders only the visible rows, sorts on a click, and survives navigation.
func TestRows(t *testing.T) {
	ctx := open(t, 1280, 900, true)
	navigate(t, ctx, "#sql")
	do(t, ctx, chromedp.WaitVisible(`select[aria-label="Most rows"]`), chromedp.SetValue(`select[aria-label="Most rows"]`, "10000"))
	run(t, ctx, "SELECT l_orderkey, l_extendedprice, l_comment FROM tpch.lineitem ORDER BY l_orderkey, l_linenumber LIMIT 10000")
	require.Less(t, value[int](t, ctx, `document.querySelectorAll(".lines [role=row]").length`), 60)
	do(t, ctx, chromedp.Click(".titles button:first-child"), chromedp.Click(".titles button:first-child"))
	top := value[[]string](t, ctx, cells)[0]
	value[any](t, ctx, `document.querySelector(".rows").scrollTop = 200000`)
	until(t, ctx, cells+`[0] !== `+quoted(top))
	navigate(t, ctx, "#overview")
	until(t, ctx, `document.querySelector(".cards .big")`)
	navigate(t, ctx, "#sql")
	require.NotEmpty(t, value[[]string](t, ctx, cells))
}

func quoted(s string) string {
	b, _ := json.Marshal(s) // cannot fail for a string
	return string(b)
}

// TestChart checks that one click turns a result into a chart, whose kind and axes can be chosen.
func TestChart(t *testing.T) {
	ctx := open(t, 1280, 900, false)
	navigate(t, ctx, "#sql")
	run(t, ctx, "SELECT o_orderdate, SUM(o_totalprice) total FROM tpch.orders GROUP BY o_orderdate; "+
		"SELECT l_shipmode, COUNT(*) n, SUM(l_quantity) q FROM tpch.lineitem GROUP BY 1")
	value[any](t, ctx, `[...document.querySelectorAll(".result .act")].filter(b => b.textContent === "Chart").forEach(b =>
		b.click())`)
	until(t, ctx, `document.querySelectorAll(".result svg text").length > 8`)
	require.Equal(t, 14, value[int](t, ctx, `document.querySelectorAll(".result rect").length`))

	run(t, ctx, "SELECT 0 AS a, 5 AS b, 7 AS c UNION ALL SELECT 1, 10, 7 UNION ALL SELECT 10, 0, 7")
	press(t, ctx, "Chart")
	choose(t, ctx, "Kind of chart", "Points")
	choose(t, ctx, "X axis", "b")
	value[any](t, ctx, `document.querySelectorAll(".axes input").forEach((box, i) => box.checked !== (i === 0) && box.click())`)
	until(t, ctx, `document.querySelectorAll(".result .dots").length === 1`)
	require.Equal(t, "a", value[string](t, ctx, `document.querySelector(".result .canvas").ariaLabel`))
	require.Regexp(t, `^0 .* 10$`, value[string](t, ctx, texts(".result .place")+`.join(" ")`))
}

// TestTables checks the table tree in the sidebar, its row preview, and column name completion.
func TestTables(t *testing.T) {
	ctx := open(t, 1280, 900, false)
	navigate(t, ctx, "#sql")
	do(t, ctx, chromedp.WaitVisible(`input[type=search]`), chromedp.SendKeys(`input[type=search]`, "nation"),
		chromedp.WaitVisible(`.tree .table summary`),
		chromedp.Click(`.tree .table .act`))
	until(t, ctx, `document.querySelectorAll(".lines [role=row]").length === 25`)
	do(t, ctx, chromedp.SetValue("textarea", ""), chromedp.SendKeys("textarea", "SELECT x.n_n FROM nation x"))
	value[any](t, ctx, `document.querySelector("textarea").setSelectionRange(12, 12)`)
	until(t, ctx, `(document.querySelector("textarea").dispatchEvent(new InputEvent("input")), `+
		`document.querySelector(".menu li")?.textContent.startsWith("n_nationkey"))`)
	do(t, ctx, chromedp.KeyEvent("\t"))
	require.Equal(t, "SELECT x.n_nationkey FROM nation x", value[string](t, ctx, `document.querySelector("textarea").value`))
}

// TestFile uploads a file, edits the inferred schema, imports it and checks the row preview.
func TestFile(t *testing.T) {
	path := filepath.Join(t.TempDir(), "people.csv")
	require.NoError(t, os.WriteFile(path, []byte("id,name,born\n1,Ann,31.12.1990\n2,Bob,\n"), 0o644))
	for name, width := range map[string]int64{"desktop": 1280, "phone": 390} {
		t.Run(name, func(t *testing.T) {
			ctx := open(t, width, 800, name == "phone")
			navigate(t, ctx, "#sql")
			do(t, ctx, chromedp.WaitReady(`input[type=file]`), chromedp.SetUploadFiles(`input[type=file]`, []string{path}),
				chromedp.WaitVisible(".guess"))
			require.Equal(t, []string{"id", "INT", "name", "VARCHAR(255)", "born", "DATE"},
				value[[]string](t, ctx, `[...document.querySelectorAll(".guess input")].map(i => i.value)`))
			require.LessOrEqual(t, value[int64](t, ctx, `document.documentElement.scrollWidth`), width)
			picture(t, ctx, "guess")
			do(t, ctx, chromedp.SetValue(`.guess input[value="name"]`, "first_name"),
				chromedp.SetValue(`.incoming select[aria-label="If the table exists"]`, "replace it"),
				chromedp.Click(".incoming .first"))
			until(t, ctx, `document.querySelectorAll(".lines [role=row]").length === 2`)
			require.Equal(t, []string{"1|Ann|1990-12-31", "2|Bob|NULL"}, value[[]string](t, ctx, cells))
			require.Equal(t, "first_name", value[string](t, ctx, `document.querySelectorAll(".titles span")[1].textContent`))
		})
	}
}

// TestPages checks that every page renders without horizontal scrolling, on a desktop and on a phone.
func TestPages(t *testing.T) {
	for name, width := range map[string]int64{"desktop": 1280, "phone": 390} {
		t.Run(name, func(t *testing.T) {
			ctx := open(t, width, 800, name == "phone")
			for _, page := range []string{
				"overview", "activity", "sql", "statements", "slow", "running", "jobs", "regions", "columnar", "matviews",
				"scheduling",
			} {
				navigate(t, ctx, "#"+page)
				until(t, ctx, `document.querySelector("nav [aria-current]")?.hash === "#`+page+`" &&
					document.querySelector("main h1")`)
				require.LessOrEqual(t, value[int64](t, ctx, `document.documentElement.scrollWidth`), width, page)
				require.False(t, value[bool](t, ctx, `document.querySelector("#state").classList.contains("bad")`), page)
				// The current menu item must be visible even if the menu is wider than the window.
				until(t, ctx, `document.querySelector("nav [aria-current]").getBoundingClientRect().right <= innerWidth`)
				picture(t, ctx, page)
			}
		})
	}
}

// TestEditorFitsText checks that the editor grows and shrinks with its text.
func TestEditorFitsText(t *testing.T) {
	ctx := open(t, 1280, 900, false)
	height := func(lines int) int {
		text := strings.Repeat("DO 1;\n", lines)
		navigate(t, ctx, "#sql?"+url.Values{"q": {text}}.Encode())
		until(t, ctx, `document.querySelector("textarea")?.value === `+quoted(text))
		require.Zero(t, value[int](t, ctx, `(e => e.scrollHeight - e.clientHeight)(document.querySelector("textarea"))`))
		return value[int](t, ctx, `document.querySelector("textarea").clientHeight`)
	}
	require.Greater(t, height(20), 3*height(1))
}

// TestDroppedTables checks that dropped tables share one row of the heat map, and that their regions are listed only on request.
// It also checks the time axes of the overview, which needs as much history.
func TestDroppedTables(t *testing.T) {
	ctx := open(t, 1280, 900, false)
	navigate(t, ctx, "#sql")
	run(t, ctx, strings.Repeat("CREATE TABLE test.gone (a INT PRIMARY KEY); SPLIT TABLE test.gone BY (1), (2); "+
		"INSERT INTO test.gone VALUES (1); DROP TABLE test.gone; ", 3))
	value[any](t, ctx, `window.drawn = new Set(), CanvasRenderingContext2D.prototype.fillText = text => void drawn.add(text), 0`)
	navigate(t, ctx, "#regions")
	until(t, ctx, `drawn.has("(dropped or hidden)")`)
	require.Empty(t, value[[]string](t, ctx, `[...drawn].filter(text => /^table \d/.test(text))`))
	const listed = `document.querySelectorAll("tbody tr").length`
	before := value[int](t, ctx, listed)
	do(t, ctx, chromedp.Click("input[type=checkbox]"))
	require.GreaterOrEqual(t, value[int](t, ctx, listed), before+3)

	navigate(t, ctx, "#overview")
	until(t, ctx, `new Set([...document.querySelectorAll(".card:first-child .place")].map(e => e.textContent)).size > 1`)
}

// TestColumnar checks that a table that has been scanned is listed with its rows, and unfolds to its stores.
func TestColumnar(t *testing.T) {
	ctx := open(t, 1280, 900, false)
	navigate(t, ctx, "#sql")
	run(t, ctx, "SELECT SUM(l_quantity) FROM tpch.lineitem")
	navigate(t, ctx, "#columnar")
	const line = `[...document.querySelectorAll("tr[data-more]")].find(r => /^tpch.lineitem.*60,175/.test(r.textContent))`
	until(t, ctx, line+` || void [...document.querySelectorAll("button")].find(b => b.textContent === "Refresh")?.click()`)
	require.Contains(t, value[string](t, ctx, line+`.click(), document.querySelector("tr.open table").textContent`), "60,175")
}

// TestLink checks that a link fills the editor without running its statements.
func TestLink(t *testing.T) {
	ctx := open(t, 1280, 900, false)
	navigate(t, ctx, "#sql?db=tpch&q=SELECT+1")
	until(t, ctx, `document.querySelector("textarea")?.value === "SELECT 1"`)
	require.Empty(t, value[[]string](t, ctx, cells))
}

// TestPicture writes the README's screenshot to $PICTURE.
func TestPicture(t *testing.T) {
	path := os.Getenv("PICTURE")
	if path == "" {
		t.Skip("PICTURE is not set")
	}
	ctx := open(t, 1240, 760, false)
	navigate(t, ctx, "#sql?"+url.Values{"db": {"tpch"}, "q": {`-- Revenue by month and way of shipping
SELECT date_format(l_shipdate, '%Y-%m') month,
       SUM(IF(l_shipmode IN ('AIR', 'REG AIR'), l_extendedprice, 0)) air,
       SUM(IF(l_shipmode IN ('RAIL', 'TRUCK'), l_extendedprice, 0)) land
FROM lineitem WHERE l_shipdate < '1998-01-01' GROUP BY 1 ORDER BY 1;`}}.Encode())
	do(t, ctx, chromedp.WaitVisible("textarea"), chromedp.Click(".act.first"))
	until(t, ctx, `document.querySelector(".result .act")`)
	press(t, ctx, "Chart")
	until(t, ctx, `document.querySelector(".result svg path")`)
	png, err := chromedp.Run(ctx, chromedp.CaptureScreenshot())
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(path, png, 0o644))
}
