package scheduler

import (
	"context"
	"errors"
	"io"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/executor/priority"
)

// In the synctest bubbles of these tests, a sleep stands for computing.

// endless is a job that always has work, and counts its steps.
type endless struct {
	*Job
	steps   atomic.Int64
	stopped atomic.Bool
}

func startEndless(t *testing.T, q Query) *endless {
	e := new(endless)
	e.Job = q.NewJob(func() bool {
		if e.stopped.Load() {
			return false
		}
		time.Sleep(quantum / 4)
		e.steps.Add(1)
		return true
	})
	e.Offer(q.Workers)
	t.Cleanup(func() {
		e.stopped.Store(true)
		e.Close()
	})
	return e
}

// cores returns how many cores each job uses in the next second.
func cores(jobs ...*endless) (used []float64) {
	time.Sleep(10 * quantum)
	for _, j := range jobs {
		j.steps.Store(0)
	}
	time.Sleep(time.Second)
	for _, j := range jobs {
		used = append(used, float64(j.steps.Load())*(quantum/4).Seconds())
	}
	return used
}

func TestJobsShareIdleCores(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := New(Options{Cores: 6})
		first := startEndless(t, s.Query(0))
		require.InDeltaSlice(t, []float64{5}, cores(first), 0.1, "the owner is the sixth worker")
		second, third := startEndless(t, s.Query(0)), startEndless(t, s.Query(0))
		require.InDeltaSlice(t, []float64{2, 2, 2}, cores(first, second, third), 0.1)

		slots := []*Slot{s.NewSlot(0), s.NewSlot(0), s.NewSlot(0)}
		begin := time.Now()
		for _, slot := range slots {
			require.NoError(t, slot.Acquire(t.Context()))
		}
		require.Equal(t, begin, time.Now(), "requests do not wait for helpers")
		require.InDeltaSlice(t, []float64{1, 1, 1}, cores(first, second, third), 0.1)
		for _, slot := range slots {
			slot.Release()
		}
		urgent := startEndless(t, s.Query(priority.High).AtMost(4))
		require.InDeltaSlice(t, []float64{1, 1, 1, 3}, cores(first, second, third, urgent), 0.1)
	})
}

// The owner does all the work if no core is idle.
func TestForEach(t *testing.T) {
	for _, held := range []int{0, 5, 8} {
		synctest.Test(t, func(t *testing.T) {
			s := New(Options{Cores: 8})
			for range held {
				require.NoError(t, s.NewSlot(0).Acquire(t.Context()))
			}
			var workers [8]sync.Mutex
			var calls [64]int
			begin := time.Now()
			require.NoError(t, s.Query(0).ForEach(t.Context(), len(calls), func(worker, task int) error {
				if assert.True(t, workers[worker].TryLock()) {
					defer workers[worker].Unlock()
				}
				time.Sleep(time.Second)
				calls[task]++
				return nil
			}))
			require.Equal(t, time.Duration(len(calls)/min(9-held, 8))*time.Second, time.Since(begin))
			for task, n := range calls {
				require.Equal(t, 1, n, task)
			}
			require.EqualValues(t, held, s.busy.Load())
		})
	}
}

func TestForEachStopsAtFailure(t *testing.T) {
	for _, q := range []Query{{}, New(Options{Cores: 4}).Query(0)} {
		ctx, cancel := context.WithCancel(t.Context())
		for _, c := range []struct {
			fail func() error
			is   func(error) bool
		}{
			{func() error { return io.ErrShortWrite }, func(err error) bool { return errors.Is(err, io.ErrShortWrite) }},
			{func() error { panic("bug") }, func(err error) bool { return errors.As(err, new(*PanicError)) }},
			{func() error { cancel(); return nil }, func(err error) bool { return errors.Is(err, context.Canceled) }},
		} {
			var calls atomic.Int64
			err := q.ForEach(ctx, 1000, func(_, _ int) error {
				calls.Add(1)
				return c.fail()
			})
			require.True(t, c.is(err), err)
			require.LessOrEqual(t, int(calls.Load()), q.Width())
		}
		cancel()
	}
}
