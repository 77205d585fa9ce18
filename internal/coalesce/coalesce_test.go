package coalesce

import (
	"context"
	"errors"
	"runtime"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// Batched timestamps are unique, and greater than all that were issued before the call. A failure reaches the whole batch.
func TestSharedTimestamps(t *testing.T) {
	const callers, calls = 8 * InFlightMax, 100
	var issued, requests, lost, failures atomic.Uint64
	b := &Group[uint64]{Lifetime: t.Context(), Request: func(_ context.Context, count int) (uint64, error) {
		last := issued.Add(uint64(count))
		runtime.Gosched() // callers that arrive now must not get these timestamps
		if requests.Add(1)%10 == 0 {
			lost.Add(uint64(count))
			return 0, errors.New("not leader")
		}
		return last, nil
	}}
	var seen sync.Map
	var wg sync.WaitGroup
	for range callers {
		wg.Go(func() {
			for range calls {
				before := issued.Load()
				last, position, err := b.Do(t.Context())
				ts := last - uint64(position)
				if err != nil {
					failures.Add(1)
					continue
				}
				_, duplicate := seen.LoadOrStore(ts, true)
				assert.False(t, duplicate)
				assert.Greater(t, ts, before)
			}
		})
	}
	wg.Wait()
	require.EqualValues(t, callers*calls, issued.Load())
	require.Equal(t, lost.Load(), failures.Load())
	require.Less(t, requests.Load(), issued.Load())
}

// Callers do not wait for the requests of earlier ones, up to the limit. The others share one request.
func TestRequestsOverlap(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		started, respond := make(chan int, 2*InFlightMax), make(chan struct{})
		g := &Group[int]{Lifetime: t.Context(), Request: func(_ context.Context, callers int) (int, error) {
			started <- callers
			<-respond
			return callers, nil
		}}
		var wg sync.WaitGroup
		for range InFlightMax + 3 {
			wg.Go(func() {
				callers, position, err := g.Do(t.Context())
				assert.NoError(t, err)
				assert.Less(t, position, callers)
			})
		}
		synctest.Wait()
		assert.Len(t, started, InFlightMax)
		close(respond)
		wg.Wait()
		require.Len(t, started, InFlightMax+1)
	})
}
