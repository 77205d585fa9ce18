package engine

import (
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/scree-db/scree/storage"
)

// versionsFrom returns the versions of a user key that the iterator finds at or below version.
func versionsFrom(t require.TestingT, it storage.Iterator, user string, version uint64) (out []string) {
	seek := versionKey(user, version)
	for ok := it.SeekGE(seek); ok && string(it.Key()[:len(it.Key())-8]) == string(seek[:len(seek)-8]); ok = it.Next() {
		out = append(out, fmt.Sprintf("%x=%s", it.Key()[len(it.Key())-8:], it.Value()))
	}
	require.NoError(t, it.Error())
	return out
}

// Point reads and scans of a snapshot agree, whatever was read or written before, also in older snapshots.
func TestVersionCacheAgreesWithScans(t *testing.T) {
	users := []string{"a", "b", "longer than a group", "c"}
	hits := 0
	rapid.Check(t, func(t *rapid.T) {
		cacheBytes := rapid.SampledFrom([]int{versionCacheShare * 300, 1 << 20}).Draw(t, "cache")
		e, err := Open("data", Options{FS: vfs.NewMem(), CacheBytes: int64(cacheBytes)})
		require.NoError(t, err)
		user := func() string { return rapid.SampledFrom(users).Draw(t, "user") }
		version := func() uint64 { return rapid.Uint64Range(0, 7).Draw(t, "version") }
		family := func() storage.CF {
			return rapid.SampledFrom([]storage.CF{storage.CFWrite, storage.CFDefault}).Draw(t, "family")
		}
		write := func() {
			b := e.NewBatch()
			for range rapid.IntRange(1, 3).Draw(t, "changes") {
				switch key := versionKey(user(), version()); rapid.IntRange(0, 9).Draw(t, "op") {
				case 0:
					b.DeleteRange(family(), versionKey(user(), version()), nil)
				case 1, 2, 3:
					b.Delete(family(), key)
				default:
					b.Put(family(), key, fmt.Appendf(nil, "%d", rapid.IntRange(0, 99).Draw(t, "value")))
				}
			}
			require.NoError(t, errors.Join(b.Commit(false), b.Close()))
		}
		ingest := func() {
			cf, key := family(), versionKey(user(), version())
			if rapid.Bool().Draw(t, "clears") {
				put := func(put func(storage.CF, []byte, []byte) error) error { return put(cf, key, []byte("ingested")) }
				require.NoError(t, e.Ingest(put, []Range{{CF: cf, Start: versionKey(user(), version())}}))
				return
			}
			w := e.NewTableWriter()
			require.NoError(t, w.Put(cf, key, []byte("table")))
			tables, err := w.Finish()
			require.NoError(t, err)
			require.NoError(t, e.IngestTables(tables))
		}
		read := func(s *Snapshot) {
			points, err := s.NewIterator(storage.IterOptions{CF: storage.CFWrite, Prefix: true})
			require.NoError(t, err)
			scan, err := s.NewIterator(storage.IterOptions{CF: storage.CFWrite})
			require.NoError(t, err)
			for range rapid.IntRange(1, 5).Draw(t, "reads") {
				user, version := user(), version()
				key := versionKey(user, version)
				if points.SeekGE(key) && points.(*pointIterator).cached != nil {
					hits++
				}
				require.Equal(t, versionsFrom(t, scan, user, version), versionsFrom(t, points, user, version))
				want, err := get(s.view.snap, storage.CFDefault, key, nil)
				require.NoError(t, err)
				got, err := s.Get(storage.CFDefault, key)
				require.NoError(t, err)
				require.Equal(t, want, got)
			}
			require.NoError(t, errors.Join(points.Close(), scan.Close()))
		}
		open := []*Snapshot{e.NewSnapshot()}
		for range rapid.IntRange(1, 30).Draw(t, "steps") {
			switch rapid.IntRange(0, 9).Draw(t, "step") {
			case 0:
				ingest()
			case 1:
				open = append(open, e.NewSnapshot())
			case 2, 3, 4:
				write()
			default:
				read(open[rapid.IntRange(0, len(open)-1).Draw(t, "snapshot")])
			}
		}
		for _, s := range open {
			require.NoError(t, s.Close())
		}
		require.NoError(t, e.Close())
	})
	if !testing.Short() { // fewer random cases may miss the path
		require.NotZero(t, hits)
	}
}

// An ingested table invalidates the cached versions between its first and last key, and no others.
func TestIngestionInvalidatesOnlyItsSpan(t *testing.T) {
	e := openMem(t)
	user := func(i int) string { return fmt.Sprintf("%04d", i) }
	commit(t, e, func(b *Batch) {
		for i := range 1000 {
			b.Put(storage.CFWrite, versionKey(user(i), 1), []byte("old"))
		}
	})
	require.NoError(t, e.Flush()) // tables that keep overlapping the memtable are written to it instead
	cached := func(i int) bool {
		s := e.NewSnapshot()
		it, err := s.NewIterator(storage.IterOptions{CF: storage.CFWrite, Prefix: true})
		require.NoError(t, err)
		require.True(t, it.SeekGE(versionKey(user(i), 9)))
		hit := it.(*pointIterator).cached != nil
		require.NoError(t, errors.Join(it.Close(), s.Close()))
		return hit
	}
	for i := range 3 * maxInvalidations { // enough that invalidations are merged
		first := 300 + 10*i
		for _, near := range []int{5, first, first + 4, 995} {
			cached(near)
			require.True(t, cached(near))
		}
		w := e.NewTableWriter()
		for k := first; k < first+5; k++ {
			require.NoError(t, w.Put(storage.CFWrite, versionKey(user(k), 2), []byte("new")))
		}
		tables, err := w.Finish()
		require.NoError(t, err)
		require.NoError(t, e.IngestTables(tables))
		require.False(t, cached(first))
		require.False(t, cached(first+4))
		require.True(t, cached(5))
		require.True(t, cached(995))
	}
}

// When a batch updates a cached row, the cache serves the new version. An ingestion or a put of an older version invalidates it.
func TestVersionCacheRefreshesUpdatedRows(t *testing.T) {
	e := openMem(t)
	put := func(version uint64, value string) {
		commit(t, e, func(b *Batch) { b.Put(storage.CFWrite, versionKey("a", version), []byte(value)) })
	}
	read := func(s *Snapshot) (value string, cached bool) {
		it, err := s.NewIterator(storage.IterOptions{CF: storage.CFWrite, Prefix: true})
		require.NoError(t, err)
		require.True(t, it.SeekGE(versionKey("a", 9)))
		value, cached = string(it.Value()), it.(*pointIterator).it == nil
		require.NoError(t, it.Close())
		return value, cached
	}
	newest := func(value string, cached bool) {
		t.Helper()
		s := e.NewSnapshot()
		got, hit := read(s)
		require.Equal(t, value, got)
		require.Equal(t, cached, hit)
		require.NoError(t, s.Close())
	}
	put(1, "one")
	newest("one", false)
	before := e.NewSnapshot()
	put(2, "two")
	newest("two", true)
	put(3, "three")
	newest("three", true)
	got, cached := read(before)
	require.Equal(t, "one", got)
	require.False(t, cached)
	require.NoError(t, before.Close())

	w := e.NewTableWriter()
	require.NoError(t, w.Put(storage.CFWrite, versionKey("a", 4), []byte("four")))
	tables, err := w.Finish()
	require.NoError(t, err)
	require.NoError(t, e.IngestTables(tables))
	newest("four", false)
	put(0, "older")
	newest("four", false)
}

// With concurrent writers, a reader finds the newest version that was committed before it began, or a newer one.
func TestVersionCacheConcurrent(t *testing.T) {
	e := openMem(t)
	const users, rounds = 4, 200
	var (
		written [users]atomic.Uint32
		group   sync.WaitGroup
	)
	for u := range users {
		group.Go(func() {
			for v := 1; v <= rounds; v++ {
				b := e.NewBatch()
				b.Put(storage.CFWrite, versionKey(fmt.Sprint(u), uint64(v)), []byte{byte(v)})
				assert.NoError(t, errors.Join(b.Commit(false), b.Close()))
				written[u].Store(uint32(v))
			}
		})
		group.Go(func() {
			for seen := uint32(0); seen < rounds; {
				least := written[u].Load()
				s := e.NewSnapshot()
				it, err := s.NewIterator(storage.IterOptions{CF: storage.CFWrite, Prefix: true})
				if !assert.NoError(t, err) {
					return
				}
				found := uint32(0)
				if it.SeekGE(versionKey(fmt.Sprint(u), 0xff)) {
					found = uint32(it.Value()[0])
				}
				if !assert.GreaterOrEqual(t, found, max(least, seen)) {
					return
				}
				seen = found
				assert.NoError(t, errors.Join(it.Close(), s.Close()))
			}
		})
	}
	group.Wait()
}

// BenchmarkVersionGet measures repeated point reads of rows.
func BenchmarkVersionGet(b *testing.B) {
	e, err := Open(b.TempDir(), Options{})
	require.NoError(b, err)
	defer func() { require.NoError(b, e.Close()) }()
	commit(b, e, func(batch *Batch) {
		for i := range 10_000 {
			batch.Put(storage.CFWrite, versionKey(fmt.Sprintf("k%05d", i), 1), make([]byte, 200))
		}
	})
	for i := 0; b.Loop(); i++ {
		s := e.NewSnapshot()
		it, err := s.NewIterator(storage.IterOptions{CF: storage.CFWrite, Prefix: true})
		if err != nil || !it.SeekGE(versionKey(fmt.Sprintf("k%05d", i%10_000), 9)) || len(it.Value()) != 200 {
			b.Fatal(err)
		}
		if err := errors.Join(it.Close(), s.Close()); err != nil {
			b.Fatal(err)
		}
	}
}

// BenchmarkVersionUpdate measures a point read of a row followed by a write of a newer version.
func BenchmarkVersionUpdate(b *testing.B) {
	e, err := Open(b.TempDir(), Options{DisableWAL: true})
	require.NoError(b, err)
	defer func() { require.NoError(b, e.Close()) }()
	batch, value := e.NewBatch(), make([]byte, 200)
	for i := 0; b.Loop(); i++ {
		user, version := fmt.Sprintf("k%05d", i%10_000), uint64(i/10_000+1)
		s := e.NewSnapshot()
		it, err := s.NewIterator(storage.IterOptions{CF: storage.CFWrite, Prefix: true})
		if err != nil || it.SeekGE(versionKey(user, version)) != (version > 1) {
			b.Fatal(err)
		}
		batch.Put(storage.CFWrite, versionKey(user, version), value)
		if err := errors.Join(it.Close(), s.Close(), batch.Commit(false)); err != nil {
			b.Fatal(err)
		}
		batch.Reset()
	}
	require.NoError(b, batch.Close())
}
