package diagnosis

import (
	"encoding/json"
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/internal/waits"
	"github.com/scree-db/scree/sql-gateway/observe/history"
)

// workload is the load of a window. It consists of equal parts, and a # in a name stands for the number of the part.
type workload struct {
	statement, user, table, host string
	parts                        int
	sessions                     float64
	count                        uint64 // of each part
}

var (
	steadyApp = workload{"get", "app", "d.items", "web", 1, 2, 5000}
	manyScans = workload{"scan#", "bi", "d.t#", "h#", 12, 6, 10}
)

type fixture struct {
	*history.Recorder
	now time.Time
}

func newFixture() *fixture {
	f := &fixture{now: time.Unix(1_800_000_000, 0)}
	f.Recorder = history.Open(history.Options{
		Process: history.Process{Name: "a:4000", Release: "0.6.0"}, Now: func() time.Time { return f.now },
		Log: slog.New(slog.DiscardHandler),
	})
	return f
}

func (f *fixture) run(windows int, loads ...workload) history.Period {
	begin := f.now.Unix()
	for range windows {
		for _, w := range loads {
			for i := range w.parts {
				name := strings.NewReplacer("#", fmt.Sprint(i)).Replace
				id, d := name(w.statement), fromSeconds(w.sessions*history.FineStep/float64(w.parts))
				shape := &history.Shape{ID: id, Digest: id, Text: id, Tables: strings.Fields(name(w.table))}
				from := history.Origin{User: name(w.user), Host: name(w.host)}
				f.Statement(shape, from, &history.Executions{Count: w.count, Times: waits.Times{waits.Store: d}})
				f.Sample(shape, from.Host, history.Sample{Activity: history.Activity{User: from.User, State: waits.Store}, Time: d})
			}
		}
		f.now = f.now.Add(history.FineStep * time.Second)
		f.Event(history.Admin, "begins a window")
	}
	return history.Period{Begin: begin, End: f.now.Unix()}
}

func (f *fixture) report(t *testing.T, p history.Period, v history.Viewer) *Report {
	r, err := (&Cluster{Local: f.Recorder}).Report(t.Context(), p, f.now, v)
	require.NoError(t, err)
	for d, layers := range r.Stacks {
		for i, load := range r.Load {
			stacked := 0.0
			for _, layer := range layers {
				stacked += layer.Load[i]
			}
			require.InDelta(t, sum(load), stacked, 1e-3, d)
		}
	}
	return r
}

// named lists the kinds and subjects of the findings.
func named(r *Report) string {
	var list []string
	for _, f := range r.Findings {
		list = append(list, f.Kind)
		for _, line := range f.Details {
			name, _, _ := strings.Cut(line, ":")
			if strings.Contains(line, "became slower") {
				name += " slowed"
			}
			list = append(list, name)
		}
	}
	return strings.Join(list, ", ")
}

// A flood is named by whatever its parts have in common, also within a longer period. The steady load beside it is not named.
func TestGrowthInEachDimension(t *testing.T) {
	for flood, want := range map[workload]string{
		manyScans:                           ", User bi",
		{"scan", "u#", "", "h#", 12, 6, 10}: ", Statement scan",
		{"scan#", "u#", "d.big d.t#", "h#", 12, 6, 10}: ", Table d.big",
		{"scan#", "u#", "d.t#", "cron", 12, 6, 10}:     ", Client cron",
		{"scan#", "bi", "d.t#", "h#", 1500, 6, 10}:     ", User bi",
		{"scan#", "app", "d.t#", "h#", 12, 6, 1000}:    ", User app",
		{"scan#", "u#", "d.t#", "h#", 12, 6, 10}:       "",
	} {
		f := newFixture()
		f.run(50, steadyApp)
		around, during := f.run(20, steadyApp), f.run(3, steadyApp, flood)
		around.Extend(f.run(20, steadyApp))
		for _, p := range []history.Period{during, around} {
			r := f.report(t, p, history.Viewer{All: true})
			kind := "load growth"
			if strings.Contains(want, "Statement") {
				kind = "heavy statement"
			}
			require.Equal(t, kind+want, named(r), flood)
			require.Equal(t, during, r.Findings[0].Period)
			require.Contains(t, r.Findings[0].Text, "120.0 s in all, against 30.0 s")
		}
	}
}

func TestSteadyLoadIsNoGrowth(t *testing.T) {
	f, all := newFixture(), history.Viewer{All: true}
	require.Empty(t, named(f.report(t, f.run(6, steadyApp), all)), "without an earlier history")
	require.Empty(t, named(f.report(t, f.run(12, steadyApp), all)), "with a short one")
	f.run(6, steadyApp, manyScans)
	require.Equal(t, "heavy load, User bi", named(f.report(t, f.run(6, steadyApp, manyScans), all)))
	var recurring history.Period
	for range 2 {
		recurring = f.run(1, steadyApp, manyScans)
		recurring.Extend(f.run(9, steadyApp))
	}
	require.Equal(t, "heavy load, User bi", named(f.report(t, recurring, all)))
}

func TestReplacedLoadIsAShift(t *testing.T) {
	f, moved := newFixture(), steadyApp
	moved.host = "standby"
	f.run(6, steadyApp)
	require.Equal(t, "load shift, Client standby", named(f.report(t, f.run(6, moved), history.Viewer{All: true})))
}

// Within a long episode, a brief peak is named, but not a small statement that runs during a lull.
func TestPartsOfAnEpisode(t *testing.T) {
	f := newFixture()
	f.run(6)
	p := f.run(20, manyScans)
	f.run(1, manyScans, workload{"peak", "bi", "", "h#", 12, 10, 1})
	p.Extend(f.run(1, workload{"small", "bi", "", "h#", 12, 1, 1}))
	require.Equal(t, "heavy statement, Statement peak, User bi", named(f.report(t, p, history.Viewer{All: true})))
}

// The victim of a flood is marked as one, and learns nothing about the other user.
func TestSlowedLoad(t *testing.T) {
	f, slowed := newFixture(), steadyApp
	slowed.sessions = 10
	f.run(6, steadyApp)
	p := f.run(6, slowed, manyScans)
	require.Equal(t, "load growth, User bi, Statement get slowed, User app slowed, Table d.items slowed, Client web slowed",
		named(f.report(t, p, history.Viewer{All: true})))
	own, err := json.Marshal(f.report(t, p, history.Viewer{User: "app"}))
	require.NoError(t, err)
	require.Contains(t, string(own), "Client web")
	require.NotRegexp(t, `\b(bi|scan\d|h\d|t\d)\b`, string(own))
}
