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

	"github.com/scree-db/scree/internal/tpch"
	"github.com/scree-db/scree/tests/lib/testcluster"
)

// manyCores is the number of cores for which BenchmarkSerial predicts the speedup.
const manyCores = 16

// serialRuns is the number of measured runs of each query.
const serialRuns = 7

var serialStacks = flag.Bool("serial-stacks", false, "make BenchmarkSerial list the functions in serial sections (inflates times)")

// BenchmarkSerial predicts the end-to-end speedup of the TPC-H queries on more cores than this machine has. It sets GOMAXPROCS to
// 16 and samples the number of runnable goroutines, which bounds the parallelism at each moment. For the median run it reports the
// CPU time, the serial time (one runnable goroutine), the predicted time on 16 cores, and the speedup over one core.
func BenchmarkSerial(b *testing.B) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(manyCores))
	dir := *scanData
	if dir == "" {
		dir = b.TempDir()
	}
	c := testcluster.Start(b, testcluster.Options{Dir: dir})
	ctx := context.Background()
	var tables int
	require.NoError(b, c.DB.QueryRowContext(ctx,
		"SELECT COUNT(*) FROM information_schema.tables WHERE table_schema = 'tpch'").Scan(&tables))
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
			for range 3 { // warm-up builds the columnar replicas
				run(b, q.Text)
			}
			var runs []parallelism
			who := map[string]int{}
			for range serialRuns { // not b.N: garbage collection work spills from one run into the next
				start := cpuTime(b)
				s := measureParallelism(func() { run(b, q.Text) }, who)
				s.normalize(cpuTime(b) - start)
				runs = append(runs, s)
			}
			slices.SortFunc(runs, func(x, y parallelism) int { return cmp.Compare(x.wall, y.wall) })
			m := runs[len(runs)/2]
			b.ReportMetric(0, "ns/op")
			b.ReportMetric(m.cpu.Seconds()*1000, "cpu-ms")
			b.ReportMetric(m.serial.Seconds()*1000, "serial-ms")
			b.ReportMetric(m.wall.Seconds()*1000, "16-cores-ms")
			b.ReportMetric(m.cpu.Seconds()/m.wall.Seconds(), "speedup")
			if *serialStacks {
				fmt.Fprintln(os.Stderr, topFunctions(who))
			}
		})
	}
}

// parallelism describes how the work of a run is distributed over goroutines.
type parallelism struct {
	cpu    time.Duration
	serial time.Duration // time with one runnable goroutine
	wall   time.Duration // predicted time on manyCores
	demand time.Duration // CPU time that the runnable goroutines could have used
}

// normalize scales the times by the share of the demanded CPU time that the run received, to discount other processes.
func (s *parallelism) normalize(cpu time.Duration) {
	share := min(cpu.Seconds()/s.demand.Seconds(), 1)
	s.cpu, s.serial, s.wall = cpu, time.Duration(share*float64(s.serial)), time.Duration(share*float64(s.wall))
}

// measureParallelism runs f. With -serial-stacks it counts the functions in serial sections.
func measureParallelism(f func(), who map[string]int) parallelism {
	var done atomic.Bool
	ended := make(chan parallelism)
	go func() {
		ready := []metrics.Sample{{Name: "/sched/goroutines/running:goroutines"}, {Name: "/sched/goroutines/runnable:goroutines"}}
		s, last := parallelism{}, time.Now()
		stacks := make([]byte, 1<<20)
		for !done.Load() {
			time.Sleep(20 * time.Microsecond)
			metrics.Read(ready)
			now := time.Now()
			could := max(int(ready[0].Value.Uint64()+ready[1].Value.Uint64())-1, 1) // excludes the sampler
			did := min(could, runtime.NumCPU())
			s.demand += now.Sub(last) * time.Duration(did)
			s.wall += now.Sub(last) * time.Duration(did) / time.Duration(min(could, manyCores))
			if could == 1 {
				s.serial += now.Sub(last)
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

// countRunning counts this project's functions on the stacks of runnable goroutines. It skips the first stack, the sampler's.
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

// topFunctions lists the most frequently counted functions.
func topFunctions(who map[string]int) string {
	names := slices.SortedFunc(maps.Keys(who), func(x, y string) int { return cmp.Or(who[y]-who[x], strings.Compare(x, y)) })
	var b strings.Builder
	for _, name := range names[:min(len(names), 40)] {
		fmt.Fprintf(&b, "\n%6d %s", who[name], name)
	}
	return b.String()
}
