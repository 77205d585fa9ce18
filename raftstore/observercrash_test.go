package raftstore_test

import (
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/raftstore"
	"github.com/scree-db/scree/storage"
)

// If the data is flushed and the store crashes while the observer handles an ingestion, the ingestion is reported again. Afterwards
// it is not.
func TestIngestionIsReportedAgainAfterCrash(t *testing.T) {
	fs, w := vfs.NewCrashableMem(), newWitness()
	m := boot(t, fs, raftstore.Config{StoreID: 1}, raftstore.Deps{Observer: w})
	defer m.stop()
	require.NoError(t, m.store.Bootstrap(firstRegion()))
	require.NoError(t, m.store.Start())
	awaitLeader(t, m.store, 1)
	flushAndCrash := func() vfs.FS {
		assert.NoError(t, m.data.Flush())
		return fs.CrashClone(vfs.CrashCloneCfg{})
	}
	var during vfs.FS
	w.onApplied = func(storage.AppliedWrite) { during = flushAndCrash() }
	writer := m.store.NewTableWriter()
	require.NoError(t, writer.Put(storage.CFRaw, []byte("x"), []byte("t")))
	tables, err := writer.Finish()
	require.NoError(t, err)
	at := storage.Region{ID: 1}
	require.NoError(t, m.store.Ingest(t.Context(), at, tables, storage.WriteOptions{}))

	isReported := func(crashed vfs.FS) (reported bool) {
		w := newWitness()
		w.onApplied = func(write storage.AppliedWrite) { reported = reported || write.Ingested() }
		m := boot(t, crashed, raftstore.Config{StoreID: 1}, raftstore.Deps{Observer: w})
		defer m.stop()
		require.NoError(t, m.store.Start())
		awaitLeader(t, m.store, 1)
		require.NoError(t, m.store.Write(t.Context(), at, []storage.Modify{put("a", "1")}, storage.WriteOptions{}))
		return reported
	}
	require.True(t, isReported(during))
	require.False(t, isReported(flushAndCrash()))
}

// The bounds of an ingestion span the keys of all column families, and those of a write are its region's.
func TestAppliedWriteBounds(t *testing.T) {
	w := newWitness()
	m := boot(t, vfs.NewCrashableMem(), raftstore.Config{StoreID: 1}, raftstore.Deps{Observer: w})
	defer m.stop()
	require.NoError(t, m.store.Bootstrap(firstRegion()))
	require.NoError(t, m.store.Start())
	awaitLeader(t, m.store, 1)
	var lower, upper []byte
	w.onApplied = func(write storage.AppliedWrite) { lower, upper = write.Bounds() }
	writer := m.store.NewTableWriter()
	require.NoError(t, writer.Put(storage.CFWrite, []byte("d"), []byte("1")))
	require.NoError(t, writer.Put(storage.CFWrite, []byte("x"), []byte("1")))
	require.NoError(t, writer.Put(storage.CFDefault, []byte("b"), []byte("1")))
	tables, err := writer.Finish()
	require.NoError(t, err)
	at := storage.Region{ID: 1}
	require.NoError(t, m.store.Ingest(t.Context(), at, tables, storage.WriteOptions{}))
	require.Equal(t, []string{"b", "x\x00"}, []string{string(lower), string(upper)})
	require.NoError(t, m.store.Write(t.Context(), at, []storage.Modify{put("a", "1")}, storage.WriteOptions{}))
	require.Empty(t, append(lower, upper...))
}

// After SyncCommitted and a crash, a replica applies its entries again without a leader, so no leader can replace them.
func TestSyncCommittedSurvivesCrash(t *testing.T) {
	c := replicated(t, raftstore.Config{})
	c.write(1, put("a", "1"))
	c.peersAgree(1, "a", "1")
	require.NoError(t, c.live[3].store.SyncCommitted())
	c.halt(1)
	c.halt(2)
	c.crash(3)
	c.peersAgree(1, "a", "1")
}
