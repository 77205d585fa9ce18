package admission

import (
	"context"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

// runInserts has 100 clients send huge inserts for ten seconds, to a gateway with two cores and memory for all. It returns how many
// they have completed, and the most that ran at a time in the second half.
func runInserts(t *testing.T, age Age, write func()) (completed, running int) {
	memory := new(testMemory)
	memory.limit.Store(64 << 30)
	packets := NewPackets(2, memory, func() bool { return false })
	ctx, stop := context.WithCancel(t.Context())
	var clients sync.WaitGroup
	var done atomic.Int64
	for range 100 {
		clients.Go(func() {
			var c Connection
			c.Init(nil, packets)
			defer c.Release()
			request := PacketRequest{Bytes: 1 << 20, Inserts: true, Age: age, Timeout: time.Hour, Notify: func(bool) {}}
			for ctx.Err() == nil && c.ReservePacket(ctx, request) == nil {
				write()
				done.Add(1)
				c.Release()
			}
		})
	}
	time.Sleep(5*time.Second + time.Millisecond)
	for range 500 {
		time.Sleep(10 * time.Millisecond)
		running = max(running, packets.Stats().Admitted)
	}
	completed = int(done.Load())
	stop()
	clients.Wait()
	require.Zero(t, packets.Stats().Admitted)
	return completed, running
}

// serialStore returns a write that takes the given time, one after the other.
func serialStore(each time.Duration) (write func()) {
	busy := make(chan struct{}, 1)
	return func() {
		busy <- struct{}{}
		time.Sleep(each)
		<-busy
	}
}

// A store that is the bottleneck stays busy, and has about a second of work.
func TestWindowFollowsTheStore(t *testing.T) {
	for _, perSecond := range []int{1, 5, 20} {
		synctest.Test(t, func(t *testing.T) {
			completed, running := runInserts(t, NoLocks, serialStore(time.Second/time.Duration(perSecond)))
			require.Equal(t, 10*perSecond, completed)
			require.InDelta(t, max(perSecond, 2), running, 1)
		})
	}
}

// Inserts that only wait for distant stores do not hold up each other.
func TestWindowOpensForShortInserts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, running := runInserts(t, NoLocks, func() { time.Sleep(300 * time.Millisecond) })
		require.Equal(t, 100, running)
	})
}

func TestWindowAdmitsLockHolders(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, running := runInserts(t, 1, func() { time.Sleep(3 * time.Second) })
		require.Equal(t, 100, running)
	})
}
