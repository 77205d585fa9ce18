package yield

import (
	"os"
	"runtime"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"
)

// On one processor, a blocked reader runs only after a poll. With runtime.Gosched instead of Now, almost no round succeeds.
func TestNowWakesNetworkReaders(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	r, w, err := os.Pipe()
	require.NoError(t, err)
	defer r.Close()
	var received atomic.Int64
	var reader sync.WaitGroup
	reader.Go(func() {
		buf := make([]byte, 1024)
		for n, err := r.Read(buf); err == nil; n, err = r.Read(buf) {
			received.Add(int64(n))
		}
	})
	const rounds = 200
	woken := 0
	for sent := int64(1); sent <= rounds; sent++ {
		_, err := w.Write([]byte{0})
		require.NoError(t, err)
		Now()
		if received.Load() == sent {
			woken++
		}
	}
	require.NoError(t, w.Close())
	reader.Wait()
	require.Greater(t, woken, rounds/2)
}

func BenchmarkNow(b *testing.B) {
	for b.Loop() {
		Now()
	}
}
