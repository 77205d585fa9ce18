package columnar

import (
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/storage"
	"github.com/scree-db/scree/storage/mvcc"
)

// deleteForCollection deletes a key of newTable, and returns the removals of its records.
func (f *fixture) deleteForCollection(i int, putTS uint64) []storage.Modify {
	f.put(i, i+1, "")
	key := intKey(i)
	return []storage.Modify{
		deleteMod(storage.CFWrite, versionKey(key, f.clock)), deleteMod(storage.CFWrite, versionKey(key, putTS)),
	}
}

// A deleted row stays deleted after garbage collection has removed the delete record.
func TestCollectedDeletes(t *testing.T) {
	reattach := func(f *fixture) {
		f.s.Detach(tableStart, tableEnd)
		f.loadAll("value")
	}
	nothing := func(*fixture) {}
	for name, c := range map[string]struct{ before, during, after func(*fixture) }{
		"attached":            {nothing, nothing, nothing},
		"detached":            {func(f *fixture) { f.s.Detach(tableStart, tableEnd) }, nothing, nothing},
		"attached meanwhile":  {nothing, reattach, nothing},
		"attached repeatedly": {nothing, nothing, reattach},
		"restart":             {nothing, nothing, (*fixture).restart},
		"crash": {func(f *fixture) { f.s.Save() }, nothing, func(f *fixture) {
			require.NoError(t, f.crash(vfs.CrashCloneCfg{}).Close())
		}},
	} {
		t.Run(name, func(t *testing.T) {
			f := newTable(t, 10, Options{BlockRows: 5})
			f.loadAll("value")
			removals := f.deleteForCollection(1, f.clock)
			c.before(f)
			erased := f.s.Erasing(removals)
			c.during(f)
			f.writeRows(removals)
			erased()
			c.after(f)
			reattach(f)
			require.Equal(t, "PB", f.shape("value"))
		})
	}
}

// A new base replaces one whose collected deletes do not fit in memory.
func TestCollectedDeletesBeyondBudget(t *testing.T) {
	f := newTable(t, 200, Options{DeltaMax: 4000})
	f.loadAll("value")
	f.s.Detach(tableStart, tableEnd)
	var removals []storage.Modify
	for i, putTS := 1, f.clock; i < 200; i++ {
		removals = append(removals, f.deleteForCollection(i, putTS)...)
	}
	erased := f.s.Erasing(removals)
	f.writeRows(removals)
	erased()
	f.loadAll("value")
	require.Equal(t, "B", f.shape("value"))
}

// A base from between the two timestamps of a span does not outlive it, not even through a crash. Others do.
func TestExpiringSpans(t *testing.T) {
	for name, c := range map[string]struct {
		start, commit int // relative to the base
		segments      int
	}{"before": {-2, 0, 1}, "around": {0, 1, 0}, "after": {1, 2, 1}} {
		t.Run(name, func(t *testing.T) {
			f := newTable(t, 10, Options{BlockRows: 5})
			f.loadAll("value")
			f.s.Save()
			base := int(f.s.segments[0].ts)
			f.s.Expiring(storage.CommitMap{{
				Lower: mvcc.EncodeKey(intKey(1)), Upper: mvcc.EncodeKey(intKey(2)),
				StartTS: uint64(base + c.start), CommitTS: uint64(base + c.commit),
			}})
			require.NoError(t, f.crash(vfs.CrashCloneCfg{}).Close())
			require.Len(t, f.s.segments, c.segments)
		})
	}
}

// Columns cannot be added to a base whose rows the row store no longer has, so it is read again.
func TestColumnsAreAddedAfterCollection(t *testing.T) {
	for _, rows := range []int{1, 6, 10} {
		f := newTable(t, rows, Options{BlockRows: 5})
		f.loadAll("value")
		removals := f.deleteForCollection(rows-1, f.clock)
		erased := f.s.Erasing(removals)
		f.writeRows(removals)
		erased()
		f.loadAll("key")
		require.Equal(t, "BB"[:(rows+3)/5], f.shape("key", "value"))
	}
}

// A crash does not bring back a segment whose range has been replaced, as by a raft snapshot.
func TestErasureBeforeCrash(t *testing.T) {
	f := newTable(t, 10, Options{BlockRows: 5})
	f.loadAll("value")
	f.s.Save()
	removals := []storage.Modify{rangeMod(storage.CFWrite, intKey(1), intKey(3))}
	erased := f.s.Erasing(removals)
	f.writeRows(append(removals, versionMods(intKey(1), []byte("second"), f.clock, f.clock)...))
	erased()
	require.NoError(t, f.crash(vfs.CrashCloneCfg{}).Close())
	f.loadAll("value")
	require.Equal(t, "PBPB", f.shape("value"))
}

func TestIngestionReplacesVersion(t *testing.T) {
	f := newTable(t, 10, Options{BlockRows: 5})
	f.loadAll("value")
	ts := f.tick()
	f.ingest(intKey(1), "second", ts)
	require.Equal(t, "PB", f.shape("value"))
	f.ingest(intKey(1), "third", ts)
	require.Equal(t, "PB", f.shape("value"))
}

func TestIngestionBelowBase(t *testing.T) {
	for _, crash := range []bool{false, true} {
		f := newTable(t, 10, Options{BlockRows: 5})
		ts := f.tick()
		f.loadAll("value")
		f.s.Save()
		f.ingest(intKey(1), "second", ts)
		if crash {
			require.NoError(t, f.crash(vfs.CrashCloneCfg{}).Close())
		}
		require.Equal(t, "r", f.shape("value"))
		f.loadAll("value")
		require.Equal(t, "BB", f.shape("value"))
	}
}

// A retired segment receives no changes, so an ingestion into its snapshots must drop it even if its successor is gone.
func TestIngestionBelowRetiredSegment(t *testing.T) {
	f := newTable(t, 10, Options{BlockRows: 5, SegmentBlocks: 1})
	f.loadAll("value")
	ts := f.tick()
	f.put(0, 10, "second")
	require.NoError(t, f.merge(tableStart, tableEnd, f.clock))
	f.damageFirstBlock(f.s.segments[0].keys)
	f.put(0, 1, "third")
	f.s.ApplyChanges()
	require.Len(t, f.s.segments, 1)
	require.Equal(t, "BB", f.shapeOf(tableScan(ts, "value")))
	f.ingest(intKey(1), "ingested", ts)
	require.Equal(t, "rB", f.shapeOf(tableScan(ts, "value")))
}

// If the list cannot be saved after an ingestion, the stale one is deleted.
func TestIngestionWithFullDisk(t *testing.T) {
	memory := vfs.NewCrashableMem()
	disk := &fillingFS{FS: memory}
	f := newTable(t, 10, Options{FS: disk, BlockRows: 5})
	ts := f.tick()
	f.loadAll("value")
	f.s.Save()
	disk.left = 1
	f.ingest(intKey(1), "second", ts)
	f.opts.FS = memory
	require.NoError(t, f.crash(vfs.CrashCloneCfg{}).Close())
	require.Empty(t, f.s.Segments(nil, nil))
}

func TestLoadFlushesIngestedRows(t *testing.T) {
	flushes := 0
	f := newTable(t, 10, Options{Flush: func() error { flushes++; return nil }})
	require.NoError(t, f.loadKeys(0, 3, false))
	require.Zero(t, flushes)
	f.ingest(intKey(4), "second", f.tick())
	require.NoError(t, f.loadKeys(3, 6, false))
	require.NoError(t, f.loadKeys(6, 10, false))
	require.Equal(t, 1, flushes)
}
