package process

import (
	"cmp"
	"flag"
	"slices"
	"strconv"
	"sync"
	"testing"
	"time"
)

// cpuWeight is a test's demand for CPU, in quarters of a core.
type cpuWeight int

const (
	light   cpuWeight = 1 // mostly waits for leases, elections or schedulers, or is short
	heavy   cpuWeight = 3 // keeps a cluster busy
	perCore cpuWeight = 4

	// maxCores limits concurrency on large machines, where memory and the disk become the bottleneck.
	maxCores = 8
)

// admission limits the total weight of the running tests, so that they overlap their waits without starving each other until
// leases expire. It starts tests in order of decreasing expected duration.
//
// mu guards free and queue. The weights of the running tests and free add up to the budget.
type admission struct {
	mu    sync.Mutex
	free  cpuWeight
	queue []*queuedTest // longest first
}

type queuedTest struct {
	weight   cpuWeight
	expected time.Duration
	admitted chan struct{}
}

var scheduler admission

// initScheduler takes the number of cores from go test's -parallel flag, whose default is GOMAXPROCS. It then lifts go test's own
// limit, which would count tests that wait in the queue. With -parallel 1, no two heavy tests overlap.
func initScheduler() error {
	cores, err := strconv.Atoi(flag.Lookup("test.parallel").Value.String())
	if err != nil {
		return err
	}
	scheduler.free = perCore * cpuWeight(min(max(cores, 1), maxCores))
	return flag.Set("test.parallel", "1000")
}

// parallel marks a top-level test as parallel and blocks until the scheduler admits it. seconds is the test's approximate
// duration, and only affects the order. Tests that do not call parallel run first, one at a time. -short skips the test.
func parallel(t *testing.T, weight cpuWeight, seconds int) {
	t.Helper()
	if testing.Short() {
		t.Skip("slow")
	}
	parallelShort(t, weight, seconds)
}

// parallelShort is parallel for a test that also runs under -short.
func parallelShort(t *testing.T, weight cpuWeight, seconds int) {
	t.Helper()
	test := &queuedTest{weight: weight, expected: time.Duration(seconds) * time.Second, admitted: make(chan struct{})}
	scheduler.enqueue(test)
	t.Parallel() // returns once all tests are in the queue
	queued := time.Now()
	scheduler.release(0)
	<-test.admitted
	t.Cleanup(func() { scheduler.release(weight) })
	t.Logf("queued for %.1fs", time.Since(queued).Seconds())
}

func (a *admission) enqueue(test *queuedTest) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.queue = append(a.queue, test)
	slices.SortStableFunc(a.queue, func(x, y *queuedTest) int { return cmp.Compare(y.expected, x.expected) })
}

// release returns weight to the budget and admits tests from the head of the queue while they fit.
func (a *admission) release(weight cpuWeight) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.free += weight
	for len(a.queue) > 0 && a.queue[0].weight <= a.free {
		a.free -= a.queue[0].weight
		close(a.queue[0].admitted)
		a.queue = a.queue[1:]
	}
}
