package engine

import (
	"errors"
	"fmt"
	"strconv"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/storage"
)

// Snapshots share a view until something is committed; none lacks what was committed before it, and nothing stays open.
func TestSnapshotsShareViews(t *testing.T) {
	e := openMem(t)
	open := func() *Snapshot { return e.NewSnapshot() }
	read := func(s *Snapshot) string {
		v, err := s.Get(storage.CFRaw, []byte("k"))
		require.NoError(t, err)
		return string(v)
	}
	put(t, e, storage.CFRaw, "k", "1")
	first, second := open(), open()
	require.Same(t, first.view, second.view)
	require.NoError(t, first.Close())
	put(t, e, storage.CFRaw, "k", "2")
	third := open()
	require.Equal(t, []string{"1", "2"}, []string{read(second), read(third)})
	require.NoError(t, e.Ingest(func(put func(cf storage.CF, key, value []byte) error) error {
		return put(storage.CFRaw, []byte("k"), []byte("3"))
	}, []Range{{CF: storage.CFRaw}}))
	fourth := open()
	require.Equal(t, []string{"1", "2", "3"}, []string{read(second), read(third), read(fourth)})
	require.NoError(t, errors.Join(second.Close(), third.Close(), fourth.Close()))
	put(t, e, storage.CFRaw, "k", "4")
	require.NoError(t, e.Flush())
	require.Zero(t, e.Metrics().SnapshotsOpen)
}

// Of the views that commits have ended, one stays open, and only for a limited time.
func TestEndedViewIsRetained(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		e := openMem(t)
		for range 2 {
			for i := range 5 {
				require.NoError(t, e.NewSnapshot().Close())
				put(t, e, storage.CFRaw, "k", strconv.Itoa(i))
				require.Equal(t, 1, e.Metrics().SnapshotsOpen)
			}
			time.Sleep(viewRetention) // of the bubble's clock
			synctest.Wait()
			require.Zero(t, e.Metrics().SnapshotsOpen)
		}
	})
}

// Whoever has committed finds it in the next snapshot, whatever the others do.
func TestSnapshotsHaveWhatWasCommitted(t *testing.T) {
	e := openMem(t)
	var wg sync.WaitGroup
	for w := range 4 {
		wg.Go(func() {
			key := fmt.Sprintf("k%d", w)
			for i := range 500 {
				want := strconv.Itoa(i)
				put(t, e, storage.CFRaw, key, want)
				s := e.NewSnapshot()
				got, err := s.Get(storage.CFRaw, []byte(key))
				assert.NoError(t, err)
				assert.Equal(t, want, string(got))
				assert.NoError(t, s.Close())
			}
		})
	}
	wg.Wait()
}

// What a point read costs a view of its own, which all reads of regions have.
func BenchmarkSnapshotGet(b *testing.B) {
	e, err := Open(b.TempDir(), Options{})
	require.NoError(b, err)
	defer func() { require.NoError(b, e.Close()) }()
	commit(b, e, func(batch *Batch) {
		for i := range 10_000 {
			batch.Put(storage.CFRaw, fmt.Appendf(nil, "k%05d", i), make([]byte, 100))
		}
	})
	key := []byte("k00000")
	for i := 0; b.Loop(); i++ {
		copy(key[1:], fmt.Sprintf("%05d", i%10_000))
		s := e.NewSnapshot()
		if v, err := s.Get(storage.CFRaw, key); v == nil || err != nil {
			b.Fatal(v, err)
		}
		if err := s.Close(); err != nil {
			b.Fatal(err)
		}
	}
}

// What a view adds to the next commit, in a database that has a table.
func BenchmarkCommitAfterSnapshot(b *testing.B) {
	e, err := Open(b.TempDir(), Options{DisableWAL: true})
	require.NoError(b, err)
	defer func() { require.NoError(b, e.Close()) }()
	key, value := []byte("k"), []byte("v")
	write := func(batch *Batch) { batch.Put(storage.CFRaw, key, value) }
	commit(b, e, write)
	require.NoError(b, e.Flush())
	b.ReportAllocs()
	for b.Loop() {
		if err := e.NewSnapshot().Close(); err != nil {
			b.Fatal(err)
		}
		batch := e.NewBatch()
		write(batch)
		if err := errors.Join(batch.Commit(false), batch.Close()); err != nil {
			b.Fatal(err)
		}
	}
}
