package raftstore

import (
	"log/slog"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/storage"
	"github.com/scree-db/scree/storage/engine"
)

// flusherFixture has no workers, so its tests run the jobs.
type flusherFixture struct {
	*flusher
	t *testing.T
}

func newFlusherFixture(t *testing.T) flusherFixture {
	data, err := engine.Open("data", engine.Options{FS: vfs.NewMem(), DisableWAL: true})
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, data.Close()) })
	return flusherFixture{&flusher{data: data, sup: newSupervisor(1, nil, slog.Default()), regions: newRegistry()}, t}
}

func (f flusherFixture) write(key string) {
	b := f.data.NewBatch()
	b.Put(storage.CFRaw, []byte(key), []byte("v"))
	require.NoError(f.t, b.Commit(false))
	require.NoError(f.t, b.Close())
}

func (f flusherFixture) isDurable(key string) bool {
	value, err := f.data.GetDurable(storage.CFRaw, []byte(key))
	require.NoError(f.t, err)
	return value != nil
}

func TestSnapshotFlushesOnlyIfItMust(t *testing.T) {
	f, p := newFlusherFixture(t), &peer{regionID: 1}
	flushes := func(key string, hasData bool) bool {
		f.write(key)
		require.NoError(t, f.beforeSnapshot(hasData))
		return f.isDurable(key)
	}
	require.True(t, f.regions.reserve(between(1, "a", "z")))
	f.regions.publish(shaped{p: p, region: between(1, "a", "z")})
	require.False(t, flushes("a", false), "after another snapshot")
	require.True(t, flushes("b", true), "for a replica with data")

	split := between(1, "a", "m")
	split.RegionEpoch.Version++
	f.regions.publish(shaped{p: p, region: split})
	require.True(t, flushes("c", false), "after a split")
	require.False(t, flushes("d", false), "the split is durable")
	f.regions.publish(shaped{p: p, isGone: true})
	require.True(t, flushes("e", false), "after a merge")
}

func TestRemovalsShareFlushes(t *testing.T) {
	f := newFlusherFixture(t)
	var removed []string
	remove := func(key string) {
		f.write(key)
		f.whenDurable(func() {
			require.True(t, f.isDurable(key))
			removed = append(removed, key)
		})
	}
	remove("a")
	require.Len(t, f.sup.jobs, 1, "the first removal does not wait")
	(<-f.sup.jobs)()
	remove("b")
	remove("c")
	for range removalFlushRuns {
		require.Empty(t, f.sup.jobs)
		f.tick()
	}
	require.Len(t, f.sup.jobs, 1)
	(<-f.sup.jobs)()
	require.Equal(t, []string{"a", "b", "c"}, removed)
}
