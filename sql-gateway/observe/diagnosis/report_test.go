package diagnosis

import (
	"log/slog"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/internal/waits"
	"github.com/scree-db/scree/sql-gateway/observe/history"
)

// Each minute has one incident, and the report of that minute has only its finding.
func TestFindings(t *testing.T) {
	now := time.Unix(1_800_000_000, 0)
	h := history.Open(history.Options{
		Process: history.Process{Name: "a:4000", Stores: []uint64{3}}, Now: func() time.Time { return now },
		Log: slog.New(slog.DiscardHandler),
	})
	fast := &history.Shape{ID: "fast", Digest: "d", Text: "select `\x1b`", Plan: "index", Outline: "{}"}
	slow := &history.Shape{ID: "slow", Digest: "d", Text: fast.Text, Plan: "scan", Outline: "{}"}
	scan := &history.Shape{ID: "scan", Digest: "e", Plan: "scan", FullScan: true}
	run := func(shape *history.Shape, a history.Activity, d time.Duration) func() {
		return func() {
			ended := history.Executions{Count: 10}
			ended.Times[a.State] = d
			h.Statement(shape, a.User, &ended)
			h.Sample(shape, history.Sample{Activity: a, Time: d})
		}
	}
	reads := history.Activity{User: "app", State: waits.Store}
	lock := history.Blocker{DB: "d", Table: "t", Row: "7", Holder: history.Holder{Connection: 5, User: "batch"}}
	for _, c := range []struct {
		stage      func()
		kind, text string
	}{
		{run(fast, reads, 10*time.Millisecond), "", "Nothing stands out"},
		{run(slow, reads, 10*time.Second), "plan change", "takes 1.0 s with its new plan, and took 1.0 ms with the earlier plan fast"},
		{run(scan, reads, 20*time.Second), "heavy statement", "It scans a whole table"},
		{run(fast, history.Activity{State: waits.RowLock, Blocker: lock}, time.Minute), "row lock", "user batch held a lock on d.t."},
		{run(scan, history.Activity{State: waits.Commit, Store: 3}, time.Minute), "commit", "for store 3, in the process a:4000"},
		{func() { h.Event(history.Fault, "The process is stuck.") }, "fault", "The process a:4000 is stuck."},
	} {
		c.stage()
		period := history.Period{Begin: now.Unix(), End: now.Unix() + 60}
		now = now.Add(time.Minute)
		h.Event(history.Admin, "begins a window")
		r, err := (&Cluster{Local: h}).Report(t.Context(), period, now, history.Viewer{All: true})
		require.NoError(t, err)
		kinds, text := "", string(r.Text(time.UTC))
		for _, f := range r.Findings {
			kinds += f.Kind
		}
		require.Equal(t, c.kind, kinds, text)
		require.Contains(t, text, c.text)
		require.NotContains(t, text, "\x1b")
		require.InDelta(t, r.Total.Total().Seconds(), sum(r.Load[0])*float64(r.Step), 1e-6)

		r, err = (&Cluster{Local: h}).Report(t.Context(), period, now, history.Viewer{User: "guest"})
		require.NoError(t, err)
		require.Zero(t, len(r.Findings)+len(r.Statements)+len(r.Events))
	}
}
