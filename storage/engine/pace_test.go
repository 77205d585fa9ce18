package engine

import (
	"sync/atomic"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/storage"
)

// Pace depends on the names that Pebble gives to its writes. It must never delay the write-ahead log.
func TestPaceAppliesToFlushesAndCompactions(t *testing.T) {
	var calls atomic.Int64
	e := open(t, vfs.NewMem(), Options{LateCompactions: true, Pace: func() { calls.Add(1) }})
	defer func() { require.NoError(t, e.Close()) }()
	for _, value := range []string{"first", "second"} {
		b := e.NewBatch()
		b.Put(storage.CFRaw, []byte("key"), []byte(value))
		require.NoError(t, b.Commit(true))
		require.NoError(t, b.Close())
		require.Zero(t, calls.Load(), "write-ahead log")
		require.NoError(t, e.Flush())
		require.Positive(t, calls.Swap(0), "flush")
	}
	e.StartCompactions()
	require.NoError(t, e.Compact(t.Context(), storage.CFRaw, nil, nil))
	require.Positive(t, calls.Load(), "compaction")
}
