package admission

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/value"
)

const (
	slots     = 4 // statements that fit into testLimit at first
	testLimit = slots * firstReservation
	timeLimit = time.Minute
)

type testMemory struct{ limit, used atomic.Int64 }

func (m *testMemory) Limit() int64 { return m.limit.Load() }
func (m *testMemory) Used() int64  { return m.used.Load() }

// fixture is a queue in a bubble with a fake clock.
type fixture struct {
	*testing.T
	memory testMemory
	queue  *Queue
}

func run(t *testing.T, test func(*fixture)) {
	synctest.Test(t, func(t *testing.T) {
		f := &fixture{T: t}
		f.memory.limit.Store(testLimit)
		f.queue = NewQueue(&f.memory)
		t.Cleanup(func() { // after those of the statements
			require.Zero(t, f.queue.unreserved)
			f.requireCounts(0, 0)
		})
		test(f)
	})
}

func (f *fixture) requireCounts(admitted, waiting int) {
	f.Helper()
	synctest.Wait()
	stats := f.queue.Stats()
	require.Equal(f, [2]int{admitted, waiting}, [2]int{stats.Admitted, stats.Waiting}, "admitted and waiting")
}

// statement has a ticket, and the outcome of its latest wait.
type statement struct {
	Ticket
	ctx    context.Context
	cancel context.CancelCauseFunc
	waits  atomic.Bool
	result chan error
}

var errRefused = errors.New("no further attempt")

func (f *fixture) begin() *statement {
	s := &statement{result: make(chan error, 1)}
	s.ctx, s.cancel = context.WithCancelCause(f.Context())
	s.Init(f.queue, timeLimit)
	f.Cleanup(s.Close)
	return s
}

// arrive starts a statement and lets it wait for admission.
func (f *fixture) arrive() *statement {
	s := f.begin()
	go func() { s.result <- s.Wait(s.ctx, s.waits.Store) }()
	synctest.Wait()
	return s
}

// fill occupies all slots.
func (f *fixture) fill() (running []*statement) {
	for range slots {
		running = append(running, f.arrive())
		require.NoError(f, <-running[len(running)-1].result)
	}
	return running
}

// exclusive returns a statement that has reserved the whole limit.
func (f *fixture) exclusive() *statement {
	s := f.begin()
	s.retry(Refusal{Peak: testLimit / 2})
	require.NoError(f, <-s.result)
	return s
}

func (s *statement) retry(r Refusal) {
	go func() {
		again, err := s.Retry(s.ctx, r, s.waits.Store)
		if !again && err == nil {
			err = errRefused
		}
		s.result <- err
	}()
	synctest.Wait()
}

func requireTimeout(t require.TestingT, err error) {
	var e *value.Error
	require.ErrorAs(t, err, &e)
	require.EqualValues(t, value.CodeMemoryQuota, e.Code)
	require.Contains(t, e.Message, "after waiting 1m0s for memory")
}

// Each statement that ends admits the one that has waited longest.
func TestOrderOfArrival(t *testing.T) {
	run(t, func(f *fixture) {
		all := f.fill()
		for range 640 {
			all = append(all, f.arrive())
		}
		for i, next := range all[slots:] {
			f.requireCounts(slots, 640-i)
			require.True(f, next.waits.Load())
			all[i].Close()
			require.NoError(f, <-next.result)
			require.False(f, next.waits.Load())
		}
	})
}

// Further reads of an admitted statement do not wait, and concurrent reads of a queued one share its place.
func TestOneReservationForEachStatement(t *testing.T) {
	run(t, func(f *fixture) {
		running, s := f.fill(), f.arrive()
		require.NoError(f, running[0].Wait(f.Context(), nil))
		var reads sync.WaitGroup
		reads.Go(func() { require.NoError(f, s.Wait(s.ctx, s.waits.Store)) })
		f.requireCounts(slots, 1)
		running[0].Close()
		require.NoError(f, <-s.result)
		reads.Wait()
		f.requireCounts(slots, 0)
	})
}

// A refused statement keeps its place. Later ones do not overtake it, although they would fit.
func TestRetryIsNotOvertaken(t *testing.T) {
	run(t, func(f *fixture) {
		running, later := f.fill(), f.arrive()
		large := running[0]
		large.retry(Refusal{Peak: testLimit / 2})
		for i, s := range running[1:] {
			f.requireCounts(slots-1-i, 2)
			s.Close()
		}
		require.NoError(f, <-large.result)
		f.requireCounts(1, 1)
		large.Close()
		require.NoError(f, <-later.result)
	})
}

// If a store refuses while the gateway has plenty of memory, each retry halves the number of statements that run.
func TestRetryHalvesConcurrency(t *testing.T) {
	run(t, func(f *fixture) {
		f.memory.limit.Store(1000 * testLimit)
		s := f.fill()[0]
		s.retry(Refusal{})
		require.NoError(f, <-s.result)
		require.EqualValues(f, 2*f.memory.Limit()/slots, s.size)
	})
}

// All waits of a statement count towards its time limit. Those behind it move up when it gives up.
func TestTimeLimit(t *testing.T) {
	run(t, func(f *fixture) {
		begin, running, s := time.Now(), f.fill(), f.arrive()
		time.Sleep(timeLimit / 2)
		running[0].Close()
		require.NoError(f, <-s.result)
		s.retry(Refusal{Peak: testLimit})
		small := f.arrive()
		requireTimeout(f, <-s.result)
		require.Equal(f, timeLimit, time.Since(begin))
		require.NoError(f, <-small.result)
		requireTimeout(f, s.Wait(s.ctx, nil))
		require.Equal(f, Stats{Admitted: slots, Waited: timeLimit + timeLimit/2, Retries: 1, Timeouts: 1}, f.queue.Stats())
	})
}

func TestCancellation(t *testing.T) {
	run(t, func(f *fixture) {
		running, first, second := f.fill(), f.arrive(), f.arrive()
		killed := errors.New("killed")
		first.cancel(killed)
		require.ErrorIs(f, <-first.result, killed)
		first.Close()
		running[0].Close()
		require.NoError(f, <-second.result)
	})
}

// Memory in use delays admission while an admitted statement may release some, and no longer.
func TestMemoryInUse(t *testing.T) {
	run(t, func(f *fixture) {
		f.memory.used.Store(testLimit)
		first, second := f.arrive(), f.arrive()
		require.NoError(f, <-first.result)
		f.requireCounts(1, 1)
		f.memory.used.Store(0)
		require.NoError(f, <-second.result)
	})
}

func TestNoLimit(t *testing.T) {
	run(t, func(f *fixture) {
		f.fill()
		s := f.arrive()
		f.memory.limit.Store(0)
		require.NoError(f, <-s.result)
		f.fill()
	})
}

// A statement that waits for a lock or its client loses its reservation, also if its pauses are short. It goes on without waiting.
func TestPausesEndReservation(t *testing.T) {
	run(t, func(f *fixture) {
		slow, next := f.fill()[0], f.arrive()
		f.memory.used.Store(testLimit / 2)
		for range 4 {
			f.requireCounts(slots, 1)
			time.Sleep(2 * pauseMax) // it computes
			slow.Pause()
			slow.Pause()
			slow.Resume()
			time.Sleep(pauseMax/4 + recheckInterval)
			synctest.Wait()
			slow.Resume()
		}
		require.NoError(f, <-next.result)
		require.NoError(f, slow.Wait(slow.ctx, nil))
		f.requireCounts(slots, 0)
	})
}

// A statement that has had the memory to itself is not repeated.
func TestRefusedAlone(t *testing.T) {
	for name, c := range map[string]struct {
		used int64
		r    Refusal
	}{
		"no others":                      {},
		"others hold little":             {used: testLimit / outsideShare},
		"it had nearly all":              {used: testLimit / 2, r: Refusal{Peak: testLimit - testLimit/outsideShare}},
		"the holders may wait for locks": {used: testLimit / 2, r: Refusal{HoldsLocks: true}},
	} {
		t.Run(name, func(t *testing.T) {
			run(t, func(f *fixture) {
				s, begin := f.exclusive(), time.Now()
				f.memory.used.Store(c.used)
				s.retry(c.r)
				require.ErrorIs(f, <-s.result, errRefused)
				require.Zero(f, time.Since(begin))
			})
		})
	}
}

// A statement without a reservation may have caused the refusal, even if it has ended since.
func TestDisplacedByUnreserved(t *testing.T) {
	run(t, func(f *fixture) {
		s, other := f.exclusive(), f.begin()
		other.NoteLarge()
		s.retry(Refusal{})
		require.NoError(f, <-s.result)
		other.Close()
		s.retry(Refusal{})
		require.NoError(f, <-s.result)
		s.retry(Refusal{})
		require.ErrorIs(f, <-s.result, errRefused)
	})
}

// Memory outside of the queue may have caused the refusal, even if it has been released since.
func TestDisplacedByReleasedMemory(t *testing.T) {
	run(t, func(f *fixture) {
		f.memory.used.Store(testLimit / 2)
		s := f.exclusive()
		f.memory.used.Store(0)
		s.retry(Refusal{})
		require.NoError(f, <-s.result)
		s.retry(Refusal{})
		require.ErrorIs(f, <-s.result, errRefused)
	})
}

// A statement that needs memory which is held outside of the queue tries until its time limit, and lets others pass meanwhile.
func TestWaitForOutsideMemory(t *testing.T) {
	for _, r := range []Refusal{{}, {StoreBusy: true}} {
		run(t, func(f *fixture) {
			s, begin := f.exclusive(), time.Now()
			if !r.StoreBusy {
				f.memory.used.Store(testLimit / 2)
			}
			other := f.arrive()
			s.retry(r)
			require.NoError(f, <-other.result)
			other.Close()
			err := <-s.result
			for ; err == nil; err = <-s.result {
				s.retry(r)
			}
			requireTimeout(f, err)
			require.Equal(f, timeLimit, time.Since(begin))
			require.Less(f, f.queue.Stats().Retries, uint64(20))
		})
	}
}

// Statements that wait for the large values of others run together afterwards, however long they have waited.
func TestWaitForValues(t *testing.T) {
	run(t, func(f *fixture) {
		running, begin := f.fill(), time.Now()
		for range 10 {
			for _, s := range running {
				s.retry(Refusal{ValuesBusy: true, HoldsLocks: true})
			}
			for _, s := range running {
				require.NoError(f, <-s.result)
			}
			f.requireCounts(slots, 0)
		}
		require.InDelta(f, 7.5, time.Since(begin).Seconds(), 0.01)
	})
}
