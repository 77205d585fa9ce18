package main

import (
	"bytes"
	"context"
	"os"
	"regexp"
	"runtime/pprof"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestCriticalSections(t *testing.T) {
	const file = "github.com/scree-db/scree/tests/cmd/serial/testdata/server/main.go"
	locks, err := loadSections("./testdata/server", []sample{{stack: []frame{{file: file}}}})
	require.NoError(t, err)
	source, err := os.ReadFile("testdata/server/main.go")
	require.NoError(t, err)
	call, marked, calls := regexp.MustCompile(`work\("(.*)"\)`), map[string]frame{}, 0
	for i, line := range strings.Split(string(source), "\n") {
		f := frame{file: file, line: i + 1}
		if want := call.FindStringSubmatch(line); want != nil {
			require.Equal(t, want[1], strings.Join(locks.held([]frame{f}), " "), "line %d", f.line)
			calls++
		}
		_, comment, _ := strings.Cut(line, "// ")
		marked[comment] = f
	}
	require.Positive(t, calls)
	require.Equal(t, []string{"main.table.mu"}, locks.held([]frame{marked["caller"], marked["inherited"]}))
	require.Empty(t, locks.held([]frame{marked["caller"], marked["released"]}))
	literal := marked["literal"]
	literal.start = literal.line
	require.Empty(t, locks.held([]frame{literal}))
}

func stackOf(functions ...string) (stack []frame) {
	for _, name := range functions {
		stack = append(stack, frame{function: name})
	}
	return stack
}

func TestShares(t *testing.T) {
	apply, session := stackOf("x/raftstore.(*supervisor).goRun.func1", "x/raftstore.apply"), stackOf("x/sql.session")
	locked := append(stackOf("x/sql.session"), frame{file: "x@v1.0.0/lock.go", line: 7})
	goroutines := census{}
	goroutines.add([]sample{{stack: apply, value: 8}, {stack: session, value: 6}, {stack: locked, value: 4}})
	goroutines.add([]sample{{stack: session, value: 1}})
	const ms = 1e6
	a := analyze([]sample{
		{stack: apply, value: 12 * ms, loop: "0"},
		{stack: apply, value: 4 * ms, loop: "1"},
		{stack: session, value: 67 * ms},
		{stack: locked, value: 3 * ms},
		{stack: stackOf("x/sql.shortLived"), value: 1 * ms},
		{stack: stackOf(slices.Repeat([]string{"x/sql.truncated"}, stackDepthMax)...), value: 13 * ms},
		{stack: stackOf("runtime.mcall", "runtime.schedule"), value: 50 * ms},
	}, goroutines, sections{"x/lock.go": {7: {"txn.latchShard.mu": true}}})
	var out strings.Builder
	require.NoError(t, a.write(&out, 2, 1000))
	require.Equal(t, `100ms of CPU time, of which 13.0 % has no known goroutine, and 50ms in Go's scheduler
1000 transactions of 100.0 µs
serial %    all %  count   µs/txn
    12.0     16.0      8     16.0  goroutine raftstore.apply
     7.0     70.0     10     70.0  goroutine sql.session
     3.0      3.0      1      3.0  mutex txn.latchShard.mu (64 shards)
`, out.String())
}

// park signals that it runs, and waits for the end of ctx.
func park(ctx context.Context, running *sync.WaitGroup) {
	running.Done()
	<-ctx.Done()
}

func TestParsesProfileOfRuntime(t *testing.T) {
	var running sync.WaitGroup
	running.Add(3)
	pprof.Do(t.Context(), pprof.Labels("other", "1", "loop", "7"), func(ctx context.Context) {
		for range 3 {
			go park(ctx, &running)
		}
	})
	running.Wait()
	var profile bytes.Buffer
	require.NoError(t, pprof.Lookup("goroutine").WriteTo(&profile, 0))
	samples, err := parseProfile(profile.Bytes())
	require.NoError(t, err)
	goroutines := census{}
	goroutines.add(slices.DeleteFunc(samples, func(s sample) bool { return s.loop != "7" }))
	require.Equal(t, census{"serial.park": 3}, goroutines)

	_, err = parseProfile(profile.Bytes()[:profile.Len()/2])
	require.Error(t, err)
}

func TestSumSeries(t *testing.T) {
	const metrics = "# TYPE a counter\na{type=\"x y\"} 2\na{type=\"z\"} 1e+03\nb 7\n"
	sum, err := sumSeries(metrics, "a{")
	require.NoError(t, err)
	require.EqualValues(t, 1002, sum)
	_, err = sumSeries(metrics, "c")
	require.ErrorContains(t, err, "no series")
}
