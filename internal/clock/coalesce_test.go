package clock

import (
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// Tickers that start at different times wake the process together, and keep their intervals.
func TestTickersAreCoalesced(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var tasks sync.WaitGroup
		for i, interval := range []time.Duration{2 * grid, 4 * grid, 5 * grid, time.Second, time.Second, time.Hour} {
			tasks.Go(func() {
				time.Sleep(time.Duration(i) * 13 * time.Millisecond)
				started, ticker := time.Now(), NewTicker(interval)
				defer ticker.Stop()
				first := <-ticker.C
				assert.WithinDuration(t, started.Add(interval), first, grid/2)
				assert.True(t, first.Equal(first.Truncate(grid)), first)
				assert.Equal(t, interval, (<-ticker.C).Sub(first))
			})
		}
		tasks.Wait()
		require.Equal(t, grid+1, Coalesce(grid+1))
	})
}

func TestTickerDropsTicksAndStops(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		started, ticker := time.Now(), NewTicker(time.Second)
		time.Sleep(3500 * time.Millisecond)
		require.Equal(t, time.Second, (<-ticker.C).Sub(started))
		require.Equal(t, 4*time.Second, (<-ticker.C).Sub(started))
		ticker.Stop()
		time.Sleep(time.Minute)
		require.Empty(t, ticker.C)
	})
}
