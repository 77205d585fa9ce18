package browser

import (
	"bytes"
	"compress/gzip"
	"context"
	"fmt"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/tests/lib/clientsuite/launch"
)

const explained = `document.querySelector('.interval[aria-busy="false"]')`

func openActivity(t *testing.T, console, period string) context.Context {
	ctx := openAt(t, console+"#activity?"+period, 1280, 1500, false)
	until(t, ctx, explained+` && document.querySelector(".load svg")`)
	return ctx
}

func section(t *testing.T, ctx context.Context, title string) string {
	return value[string](t, ctx, `document.querySelector('section[aria-label="`+title+`"]').textContent`)
}

// drag selects an incident with the mouse, in a chart of the period all.
func drag(t *testing.T, ctx context.Context, all, part incident) {
	box := value[struct{ X, Y, Width float64 }](t, ctx, `document.querySelector(".load .rule").getBoundingClientRect().toJSON()`)
	x := func(at int64) float64 { return box.X + box.Width*float64(at-all.begin)/float64(all.end-all.begin) }
	do(t, ctx, chromedp.MouseEvent("mousePressed", x(part.begin+2), box.Y-20, chromedp.ButtonLeft),
		chromedp.MouseEvent("mouseReleased", x(part.end-2), box.Y-20, chromedp.ButtonLeft))
	until(t, ctx, explained+fmt.Sprintf(`?.querySelector('a[href="#activity?begin=%d&end=%d"]')`, part.begin, part.end))
}

// TestIncidents stages six incidents on three nodes and restarts one. That node's console, and scree ctl diagnose, must then name
// the cause of each. It needs strace, and the right to trace a process.
func TestIncidents(t *testing.T) {
	s := openShop(t)
	incidents := s.stage()
	all := incident{begin: incidents[0].begin, end: incidents[len(incidents)-1].end}
	console, period := s.nodes[1].Console, fmt.Sprintf("begin=%d&end=%d", all.begin, all.end)
	for i, in := range incidents {
		t.Run(in.name, func(t *testing.T) {
			ctx := openActivity(t, console, period)
			drag(t, ctx, all, in)
			findings := section(t, ctx, "Findings")
			require.Regexp(t, in.cause, findings)
			require.NotRegexp(t, incidents[(i+3)%len(incidents)].cause, findings)
			require.Zero(t, value[int](t, ctx, `document.querySelectorAll("main i, .warning").length`))
			require.Regexp(t, in.cause, string(s.diagnose(t, in)))
		})
	}
	t.Run("whole", func(t *testing.T) {
		ctx := openActivity(t, console, period)
		require.Regexp(t, "batchidleupdate.*test.accounts(14; 20|20; 14)", section(t, ctx, "Blockers"))
		require.Equal(t, 12*3, value[int](t, ctx, `document.querySelectorAll(".metrics .line").length`))
		picture(t, ctx, "top")
		value[any](t, ctx, `document.querySelector(".metrics").scrollIntoView(), 0`)
	})
	t.Run("stacks", func(t *testing.T) { checkStacks(t, openActivity(t, console, period)) })
	t.Run("cluster", s.checkClusterPages)
	t.Run("pin", func(t *testing.T) { s.checkPinning(t, openActivity(t, console, period)) })
	t.Run("other pages", func(t *testing.T) {
		ctx := openAt(t, console+fmt.Sprintf("#slow?begin=%d&end=%d", all.begin, incidents[0].end), 1280, 900, true)
		unfold(t, ctx, "main", "id = 20")
		require.Regexp(t, "row lock.*row 20, held by connection .* of user batch", value[string](t, ctx, texts("tr.open")+".join()"))
		picture(t, ctx, "slow")
		navigate(t, ctx, "#statements")
		unfold(t, ctx, "main", "add column")
		picture(t, ctx, "statements")
		navigate(t, ctx, "#overview")
		until(t, ctx, `document.querySelector(".cards .line") && document.querySelector("main > :last-child td")`)
		versions := value[[]string](t, ctx, "[...new Set("+texts("main > :last-child td:nth-child(4)")+")]")
		require.Len(t, versions, 1)
		value[any](t, ctx, `void import("./dom.js").then(dom => window.size = dom.bytes(1020 << 10))`)
		until(t, ctx, `window.size === "1020 KiB"`)
		require.Contains(t, s.root.value("SELECT VERSION()"), "Scree-v"+versions[0])
	})
	t.Run("archive", func(t *testing.T) {
		t.Log(string(s.diagnose(t, all)))
		zip, err := gzip.NewReader(bytes.NewReader(s.diagnose(t, all, "-o", "-", "--log-mib", "0", "--cpu-profile", "0")))
		require.NoError(t, err)
		files, err := io.ReadAll(zip)
		require.NoError(t, err)
		require.True(t, bytes.Contains(files, []byte("held a lock on test.accounts.")))
		for _, private := range []string{"= 987654", "%abc%", `"row":`, ", row ", "/scree.log"} {
			require.False(t, bytes.Contains(files, []byte(private)), private)
		}
	})
}

func checkStacks(t *testing.T, ctx context.Context) {
	for by, name := range map[string]string{
		"statement": "select count(?) from orders", "user": "analyst", "table": "test.<i>stock", "client": "127.0.0.1",
	} {
		value[any](t, ctx, `{ const list = document.querySelector('[aria-label="Stack by"]');
			list.value = `+quoted(by)+`; list.dispatchEvent(new Event("change")) }`)
		until(t, ctx, `document.querySelector(".load .layer0")?.getAttribute("d")`)
		require.Contains(t, value[string](t, ctx, texts(".load + .readout")+".join()"), name)
		picture(t, ctx, by)
	}
}

// checkClusterPages finds a wait for a range lock at the console of a node that has neither of the two sessions.
func (s *shop) checkClusterPages(t *testing.T) {
	holder := s.nodes[2].connect(t, "batch")
	holder.exec("BEGIN; SELECT MAX(balance) FROM accounts WHERE id > 5000 FOR UPDATE; DO 1")
	inserted := s.nodes[0].connect(t, "analyst").begin("INSERT INTO accounts VALUES (6000, LENGTH('<i>'))")
	s.awaitLoad(2, "user = 'analyst' AND blocker_lock_statement IS NOT NULL")
	ctx := openActivity(t, s.nodes[1].Console, "last=30")
	require.Contains(t, section(t, ctx, "Findings"), "It took the lock in: select max(balance) from accounts where id > ? for update.")
	picture(t, ctx, "range lock")
	navigate(t, ctx, "#running")
	until(t, ctx, texts("tr")+`.some(r => r.includes(`+quoted(s.nodes[0].MySQL)+`) && r.includes("LENGTH('<i>')"))`)
	picture(t, ctx, "running")
	asApp := func(route string) string {
		value[any](t, ctx, `window.reply = "", void fetch("/api/cluster/`+route+`",
			{headers: {"X-Scree-Console": "1", Authorization: "Basic " + btoa("app:")}}).then(r => r.text()).then(s => window.reply = s)`)
		until(t, ctx, "window.reply")
		return value[string](t, ctx, "window.reply")
	}
	require.Contains(t, asApp("load"), "PROCESS privilege")
	require.Contains(t, asApp("memory"), "PROCESS privilege")
	require.Contains(t, asApp("running"), s.nodes[0].MySQL)
	require.NotRegexp(t, "analyst|batch", asApp("running"))
	holder.exec("COMMIT")
	inserted()
	navigate(t, ctx, "#overview")
	until(t, ctx, texts(".title")+`[0].includes("3 gateways")`)
}

// unfold clicks the first row with a text below an element.
func unfold(t *testing.T, ctx context.Context, selector, text string) {
	row := `[...document.querySelectorAll(` + quoted(selector+" tr[data-more]") +
		`)].find(r => r.textContent.includes(` + quoted(text) + `))`
	until(t, ctx, row)
	value[any](t, ctx, row+".click()")
}

// checkPinning goes from a table to a statement and its plans, and pins the fast one.
func (s *shop) checkPinning(t *testing.T, ctx context.Context) {
	unfold(t, ctx, `[aria-label="Tables"]`, "test.orders")
	unfold(t, ctx, `[aria-label="Tables"] tr.open`, "customer = ?")
	until(t, ctx, `document.querySelectorAll(".plans .diagram").length === 2`)
	value[any](t, ctx, `window.confirm = () => true, document.querySelector(".plans").scrollIntoView({block: "center"}),
		[...document.querySelectorAll(".plans .card")].find(c => c.textContent.includes("by_customer")).querySelector(".push").click()`)
	until(t, ctx, `document.querySelector(".plans .pill.good")`)
	picture(t, ctx, "pinned")
	app, explain := s.nodes[2].connect(t, "app"), "EXPLAIN FORMAT=TREE "+strings.Replace(withBadHint(orderCount), "?", "7", 1)
	require.Contains(t, app.value(explain), "by_customer")
	press(t, ctx, "Unpin")
	until(t, ctx, `!document.querySelector(".plans .pill.good")`)
	require.Contains(t, app.value(explain), "by_total")
}

func (s *shop) diagnose(t *testing.T, in incident, flags ...string) []byte {
	format := func(at int64) string { return time.Unix(at, 0).Format(time.RFC3339) }
	args := append([]string{
		"ctl", "diagnose", "--pd", s.nodes[0].PD, "--from", format(in.begin), "--to", format(in.end - 1),
	}, flags...)
	out, err := launch.Command(launch.Scree(t), args...).Output()
	require.NoError(t, err)
	return out
}
