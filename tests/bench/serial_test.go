package main

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"maps"
	"os"
	"runtime"
	"runtime/metrics"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/internal/cli/tpch"
	"github.com/scree-db/scree/tests/testcluster"
)

// manyCores is how many processors BenchmarkSerial asks about.
const manyCores = 16

// serialRuns is how many runs of a query BenchmarkSerial measures.
const serialRuns = 7

var serialStacks = flag.Bool("serial-stacks", false, "have BenchmarkSerial tell which functions run alone; its figures are higher then")

// BenchmarkSerial tells how far more cores than this machine has would speed up the queries of TPC-H, from client to store. It divides the work as for
// 16 and looks again and again at how many goroutines could run. Where they are fewer than 16, as many cores would do what these do now, no more.
// Of the run in the middle it reports the CPU time, for how long there was but one goroutine, what the run would take on 16 cores, and how many
// times as fast that is as one.
func BenchmarkSerial(b *testing.B) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(manyCores))
	dir := *scanData
	if dir == "" {
		dir = b.TempDir()
	}
	c := testcluster.Start(b, testcluster.Options{Dir: dir})
	ctx := context.Background()
	var tables int
	require.NoError(b, c.DB.QueryRowContext(ctx, "SELECT COUNT(*) FROM information_schema.tables WHERE table_schema = 'tpch'").Scan(&tables))
	if tables == 0 {
		scale, err := tpch.ParseScale(*scanScale)
		require.NoError(b, err)
		require.NoError(b, tpch.Load(ctx, c.DB, "tpch", tpch.NewGenerator(scale), nil))
		require.NoError(b, tpch.Analyze(ctx, c.DB, "tpch"))
	}
	conn, err := c.DB.Conn(ctx)
	require.NoError(b, err)
	defer func() { require.NoError(b, conn.Close()) }()
	_, err = conn.ExecContext(ctx, "USE tpch")
	require.NoError(b, err)
	run := func(b *testing.B, text string) {
		rows, err := conn.QueryContext(ctx, text)
		require.NoError(b, err)
		for rows.Next() {
		}
		require.NoError(b, errors.Join(rows.Err(), rows.Close()))
	}
	for _, q := range tpch.Queries() {
		b.Run(q.Name, func(b *testing.B) {
			for range 3 { // the first have columnar replicas made
				run(b, q.Text)
			}
			var runs []spread
			who := map[string]int{}
			for range serialRuns { // not b.N: one has the collector's work of another
				start := cpuTime(b)
				s := measureSpread(func() { run(b, q.Text) }, who)
				s.settle(cpuTime(b) - start)
				runs = append(runs, s)
			}
			slices.SortFunc(runs, func(x, y spread) int { return cmp.Compare(x.wall, y.wall) })
			m := runs[len(runs)/2]
			b.ReportMetric(0, "ns/op")
			b.ReportMetric(m.cpu.Seconds()*1000, "cpu-ms")
			b.ReportMetric(m.alone.Seconds()*1000, "serial-ms")
			b.ReportMetric(m.wall.Seconds()*1000, "16-cores-ms")
			b.ReportMetric(m.cpu.Seconds()/m.wall.Seconds(), "speedup")
			if *serialStacks {
				fmt.Fprintln(os.Stderr, mostOften(who))
			}
		})
	}
}

// spread is how the work of a run is spread over goroutines.
type spread struct {
	cpu   time.Duration
	alone time.Duration // while one goroutine could run
	wall  time.Duration // that manyCores would need
	could time.Duration // of CPU time that goroutines were ready for
}

// settle takes in the CPU time that the run had. If it was less than goroutines were ready for, others had the rest, and all took longer.
func (s *spread) settle(cpu time.Duration) {
	share := min(cpu.Seconds()/s.could.Seconds(), 1)
	s.cpu, s.alone, s.wall = cpu, time.Duration(share*float64(s.alone)), time.Duration(share*float64(s.wall))
}

// measureSpread runs f. With -serial-stacks it counts the functions that run alone.
func measureSpread(f func(), who map[string]int) spread {
	var done atomic.Bool
	ended := make(chan spread)
	go func() {
		ready := []metrics.Sample{{Name: "/sched/goroutines/running:goroutines"}, {Name: "/sched/goroutines/runnable:goroutines"}}
		s, last := spread{}, time.Now()
		stacks := make([]byte, 1<<20)
		for !done.Load() {
			time.Sleep(20 * time.Microsecond)
			metrics.Read(ready)
			now := time.Now()
			could := max(int(ready[0].Value.Uint64()+ready[1].Value.Uint64())-1, 1) // one of them is this one
			did := min(could, runtime.NumCPU())
			s.could += now.Sub(last) * time.Duration(did)
			s.wall += now.Sub(last) * time.Duration(did) / time.Duration(min(could, manyCores))
			if could == 1 {
				s.alone += now.Sub(last)
				if *serialStacks {
					countRunning(string(stacks[:runtime.Stack(stacks, true)]), who)
					now = time.Now()
				}
			}
			last = now
		}
		ended <- s
	}()
	f()
	done.Store(true)
	return <-ended
}

// countRunning counts the functions of this project on the stacks of the goroutines that could run, but for the first, which asks.
func countRunning(stacks string, who map[string]int) {
	for _, stack := range strings.Split(stacks, "\n\n")[1:] {
		state, frames, _ := strings.Cut(stack, "\n")
		if !strings.Contains(state, "[running") && !strings.Contains(state, "[runnable") {
			continue
		}
		seen := map[string]bool{}
		for line := range strings.Lines(frames) {
			name, ok := strings.CutPrefix(line, "github.com/scree-db/scree/")
			if name = name[:max(strings.LastIndexByte(name, '('), 0)]; ok && !seen[name] {
				seen[name] = true
				who[name]++
			}
		}
	}
}

// mostOften lists the functions that were counted most.
func mostOften(who map[string]int) string {
	names := slices.SortedFunc(maps.Keys(who), func(x, y string) int { return cmp.Or(who[y]-who[x], strings.Compare(x, y)) })
	var b strings.Builder
	for _, name := range names[:min(len(names), 40)] {
		fmt.Fprintf(&b, "\n%6d %s", who[name], name)
	}
	return b.String()
}
