package raftstore_test

import (
	"context"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/storage"
)

// A write that depends on another is rejected if that one does not precede it in the log, or if an admin command lies between them.
func TestDependentWriteRequiresPredecessor(t *testing.T) {
	m := bootSingle(t, vfs.NewMem())
	defer m.stop()
	ctx, at := context.Background(), storage.Region{ID: 1}
	submit := func(at storage.Region, key string, after ...*storage.WriteOrder) (*storage.WriteOrder, error) {
		order := new(storage.WriteOrder)
		outcome, err := m.store.Submit(at, []storage.Modify{put(key, "v")}, storage.WriteOptions{Order: order, After: after})
		require.NoError(t, err)
		return order, <-outcome
	}
	first, err := submit(at, "a")
	require.NoError(t, err)
	second, err := submit(at, "b", first)
	require.NoError(t, err)
	_, err = submit(at, "c", first, second)
	require.NoError(t, err)

	refused := func(err error) {
		var region *storage.RegionError
		require.ErrorAs(t, err, &region)
		require.NotNil(t, region.Pb.StaleCommand)
	}
	next, err := submit(at, "e", first, new(storage.WriteOrder))
	refused(err)
	require.True(t, next.Failed())

	require.NoError(t, m.store.PrepareFlashback(ctx, at, 1))
	require.NoError(t, m.store.FinishFlashback(ctx, at))
	_, err = submit(at, "f", second)
	refused(err)
	require.Equal(t, "v", get(t, m.store, 1, "c"))
	require.Empty(t, get(t, m.store, 1, "e")+get(t, m.store, 1, "f"))
}
