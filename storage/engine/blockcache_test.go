package engine

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/storage"
)

const (
	cachedBytes  = 16 << 20 // memtables may use 4 MiB of it
	cachedValues = 2000
)

// cachedEngine returns an engine with more 10,000-byte values than fit into its cache. They are fully compacted, because a later
// compaction would evict blocks.
func cachedEngine(t *testing.T) *Engine {
	e := open(t, vfs.NewMem(), Options{CacheBytes: cachedBytes, MemTableBytes: 1 << 20})
	t.Cleanup(func() { require.NoError(t, e.Close()) })
	random := rand.NewChaCha8([32]byte{})
	commit(t, e, func(b *Batch) {
		value := make([]byte, 10_000)
		for i := range cachedValues {
			_, err := random.Read(value)
			require.NoError(t, err)
			b.Put(storage.CFDefault, cachedKey(i), value)
		}
	})
	require.NoError(t, e.Flush())
	require.NoError(t, e.Compact(t.Context(), storage.CFDefault, nil, nil))
	return e
}

func cachedKey(i int) []byte { return fmt.Appendf(nil, "%05d", i) }

// A NoFillCache scan uses at most half of the cache. Other reads can fill the cache, and a later scan does not shrink it.
func TestScansDoNotFillCache(t *testing.T) {
	e := cachedEngine(t)
	read := func(noFill bool) int64 {
		require.Len(t, dump(t, e, storage.IterOptions{CF: storage.CFDefault, NoFillCache: noFill}), cachedValues)
		return e.Metrics().CacheBytes
	}
	for range 5 {
		require.LessOrEqual(t, read(true), int64(cachedBytes/2))
	}
	filled := read(false)
	require.Greater(t, filled, int64(cachedBytes/2))
	require.Greater(t, read(true), int64(cachedBytes/2), "a scan does not shrink the cache")
}

// Iterators with the Once option do not fill the cache, even if each of them reads little.
func TestOnceIteratorsDoNotFillCache(t *testing.T) {
	e := cachedEngine(t)
	for i := range cachedValues {
		key := cachedKey(i)
		require.Len(t, dump(t, e, storage.IterOptions{CF: storage.CFDefault, Once: true, Lower: key, Upper: append(key, 0)}), 1)
	}
	require.LessOrEqual(t, e.Metrics().CacheBytes, int64(cachedBytes/2))
}

// Other reads can grow the cache while a scan is open.
func TestCacheGrowsDuringScan(t *testing.T) {
	e := cachedEngine(t)
	scan, err := e.NewIterator(storage.IterOptions{CF: storage.CFDefault, NoFillCache: true})
	require.NoError(t, err)
	defer func() { require.NoError(t, scan.Close()) }()
	for valid := scan.First(); valid; valid = scan.Next() {
	}
	require.NoError(t, scan.Error())
	require.LessOrEqual(t, e.Metrics().CacheBytes, int64(cachedBytes/2))
	readShort(t, e, false)
	require.Greater(t, e.Metrics().CacheBytes, int64(cachedBytes/2))
}

// Short reads fill the cache even with NoFillCache, because they may be repeated.
func TestShortScansFillCache(t *testing.T) {
	e := cachedEngine(t)
	readShort(t, e, true)
	require.Greater(t, e.Metrics().CacheBytes, int64(cachedBytes/2))
}

// readShort reads all values, each with its own iterator.
func readShort(t *testing.T, e *Engine, noFill bool) {
	for i := range cachedValues {
		key := cachedKey(i)
		require.Len(t, dump(t, e, storage.IterOptions{CF: storage.CFDefault, NoFillCache: noFill, Lower: key, Upper: append(key, 0)}), 1)
	}
}

// A lower limit evicts blocks at once, and a higher one lets reads fill the cache again.
func TestCacheKeepsToLimit(t *testing.T) {
	const limit, slack = 4 << 20, 4 << 20 // memtables may not have taken what is reserved for them
	e := cachedEngine(t)
	readShort(t, e, false)
	require.Greater(t, e.Memory().Blocks, int64(limit+slack))
	e.LimitCache(limit)
	require.LessOrEqual(t, e.Memory().Blocks, int64(limit+slack/2))
	readShort(t, e, false)
	require.InDelta(t, limit, e.Memory().Blocks, slack/2)
	e.LimitCache(cachedBytes)
	readShort(t, e, false)
	require.Greater(t, e.Memory().Blocks, int64(limit+slack))
}

// Look-ups by iterator and by Get ask for a larger cache. A long scan asks for less, and only if it fills the cache.
func TestMissesOfLookUpsAreCounted(t *testing.T) {
	e := cachedEngine(t)
	e.LimitCache(1 << 20)
	missed := func(read func()) int64 {
		before := e.Memory().Missed
		read()
		return e.Memory().Missed - before
	}
	require.Zero(t, missed(func() { dump(t, e, storage.IterOptions{CF: storage.CFDefault, NoFillCache: true}) }))
	long := missed(func() { dump(t, e, storage.IterOptions{CF: storage.CFDefault}) })
	require.InEpsilon(t, cachedValues*10_000/sequentialShare, long, 0.2)
	require.Greater(t, missed(func() { readShort(t, e, false) }), int64(cachedBytes))
	require.Greater(t, missed(func() {
		for i := range cachedValues {
			_, err := e.Get(storage.CFDefault, cachedKey(i))
			require.NoError(t, err)
		}
	}), int64(cachedBytes))
}
