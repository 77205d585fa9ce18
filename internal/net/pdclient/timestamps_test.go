package pdclient

import (
	"context"
	"errors"
	"runtime"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// Batched timestamps are unique, and greater than all that were issued before the call. A failure reaches the whole batch.
func TestTimestampBatcher(t *testing.T) {
	const callers, calls = 16, 200
	var issued, requests, lost, failures atomic.Uint64
	b := &timestampBatcher{lifetime: t.Context(), request: func(_ context.Context, count uint32) (uint64, error) {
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
				ts, err := b.get(t.Context())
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
