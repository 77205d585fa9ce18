package engine_test

import (
	"context"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/storage"
	"github.com/scree-db/scree/storage/engine"
	"github.com/scree-db/scree/storage/engine/encryption"
)

// BenchmarkEncryption reports the cost of encryption as the ratio of the times with and without it, each the best of several
// alternating rounds. It measures loading rows, synced writes, and point reads and scans that miss the block cache. One iteration
// is enough:
//
//	go test ./storage/engine -run '^$' -bench Encryption -benchtime 1x
func BenchmarkEncryption(b *testing.B) {
	keys, err := encryption.Open(encryption.Options{
		Dir: b.TempDir(), Method: "aes256-gcm", Rotation: time.Hour, Master: encryption.NewMasterKey(),
	})
	require.NoError(b, err)
	require.NoError(b, keys.Begin())
	files := []vfs.FS{vfs.Default, keys.FS(vfs.Default)}
	phases := []string{"load", "synced-writes", "point-reads", "scans"}
	for range b.N {
		const rounds = 5
		best := [2]map[string]time.Duration{{}, {}}
		for range rounds {
			for i, fs := range files {
				for phase, took := range measure(b, fs) {
					if old, ok := best[i][phase]; !ok || took < old {
						best[i][phase] = took
					}
				}
			}
		}
		for _, phase := range phases {
			b.ReportMetric(float64(best[1][phase])/float64(best[0][phase]), phase+"-ratio")
			b.Logf("%s: %v plain, %v encrypted", phase, best[0][phase], best[1][phase])
		}
	}
}

func measure(b *testing.B, fs vfs.FS) map[string]time.Duration {
	const rows, batch, reads, syncs = 200_000, 1000, 20_000, 300
	e, err := engine.Open(b.TempDir(), engine.Options{FS: fs, CacheBytes: 1 << 20, Logger: slog.New(slog.DiscardHandler)})
	require.NoError(b, err)
	defer func() { require.NoError(b, e.Close()) }()
	key := func(i int) []byte { return fmt.Appendf(nil, "key%09d", i) }
	write := func(from, n int, sync bool) {
		w := e.NewBatch()
		for i := from; i < from+n; i++ {
			w.Put(storage.CFRaw, key(i), fmt.Appendf(nil, "%x %x %x %x", i*2654435761, i*40503, i*69069, i*1103515245))
		}
		require.NoError(b, w.Commit(sync))
		require.NoError(b, w.Close())
	}
	took := map[string]time.Duration{}
	timed := func(phase string, f func()) {
		begin := time.Now()
		f()
		took[phase] = time.Since(begin)
	}
	timed("load", func() {
		for i := 0; i < rows; i += batch {
			write(i, batch, false)
		}
		require.NoError(b, e.Flush())
		require.NoError(b, e.Compact(context.Background(), storage.CFRaw, nil, nil))
	})
	timed("synced-writes", func() {
		for i := range syncs {
			write(rows+i, 1, true)
		}
	})
	require.NoError(b, e.Flush())
	rng := rand.New(rand.NewPCG(1, 1))
	timed("point-reads", func() {
		for range reads {
			v, err := e.Get(storage.CFRaw, key(rng.IntN(rows)))
			require.NoError(b, err)
			require.NotNil(b, v)
		}
	})
	timed("scans", func() {
		snap := e.NewSnapshot()
		for range 5 {
			it, err := snap.NewIterator(storage.IterOptions{CF: storage.CFRaw})
			require.NoError(b, err)
			for ok := it.First(); ok; ok = it.Next() {
			}
			require.NoError(b, it.Error())
			require.NoError(b, it.Close())
		}
		require.NoError(b, snap.Close())
	})
	return took
}
