// These tests crash the columnar store, and compare the restored segments with the row store.

package columnar

import (
	"context"
	"errors"
	"runtime"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/storage"
)

// countingSnapshot counts the iterators that read all versions of their range.
type countingSnapshot struct {
	storage.Snapshot
	full *int
}

func (s countingSnapshot) NewIterator(o storage.IterOptions) (storage.Iterator, error) {
	if o.CF == storage.CFWrite && o.MinTS == 0 {
		*s.full++
	}
	return s.Snapshot.NewIterator(o)
}

// attachAll attaches all segments, and returns how many of them were compared with the row store or read from it.
func (f *fixture) attachAll() (compared int) {
	for _, g := range f.s.Segments(nil, nil) {
		b, err := f.s.Begin(g.Start, g.End, f.clock)
		require.NoError(f.t, err)
		snap, full := f.snapshot(), 0
		_, err = b.Load(context.Background(), countingSnapshot{snap, &full}, LoadOptions{Pacer: testPacer{}})
		b.Close()
		require.NoError(f.t, errors.Join(err, snap.Close()))
		compared += min(full, 1)
	}
	return compared
}

func (f *fixture) remove(removals []storage.Modify) {
	erased := f.s.Erasing(removals)
	f.writeRows(removals)
	erased()
}

// hookFS calls a function before each rename, which is the step that replaces the list.
type hookFS struct {
	vfs.FS
	beforeRename func()
}

func (f *hookFS) Rename(from, to string) error {
	if f.beforeRename != nil {
		f.beforeRename()
	}
	return f.FS.Rename(from, to)
}

// newSavedTable returns a table of four listed segments, the hook of its file system, and a function that crashes it.
func newSavedTable(t *testing.T) (f *fixture, fs *hookFS, crash func()) {
	memory := vfs.NewCrashableMem()
	fs = &hookFS{FS: memory}
	f = newTable(t, 20, Options{FS: fs, BlockRows: 5, SegmentBlocks: 1})
	f.loadAll("value")
	f.s.Save()
	return f, fs, func() {
		f.opts.FS, fs.beforeRename = memory, nil
		require.NoError(t, f.crash(vfs.CrashCloneCfg{}).Close())
		memory = f.opts.FS.(*vfs.MemFS)
	}
}

func TestCrashComparesOnlySegmentsThatLostRecords(t *testing.T) {
	f, _, crash := newSavedTable(t)
	putTS := f.clock
	f.put(1, 2, "second")
	f.put(6, 7, "")
	crash()
	require.Zero(t, f.attachAll())
	require.Equal(t, "PPBB", f.shape("value"))

	f.remove([]storage.Modify{deleteMod(storage.CFWrite, versionKey(intKey(1), putTS))}) // not above the base
	f.remove(f.deleteForCollection(11, putTS))
	for range 2 {
		crash()
		require.Equal(t, 1, f.attachAll())
		require.Equal(t, "PPPB", f.shape("value"))
	}

	require.NoError(t, f.merge(intKey(10), intKey(15), f.clock))
	f.s.Save()
	crash()
	require.Zero(t, f.attachAll())
	require.Equal(t, "PPBB", f.shape("value"))
}

func TestCollectionSavesListOnceForEachBase(t *testing.T) {
	f, fs, _ := newSavedTable(t)
	putTS, saves := f.clock, 0
	fs.beforeRename = func() { saves++ }
	for i := range 10 {
		f.remove(f.deleteForCollection(i, putTS))
	}
	require.Equal(t, 2, saves)
}

// The list on disk still has a base that a merge has replaced. The removed delete is above that base, but not above the new one.
func TestCollectionAfterUnlistedMerge(t *testing.T) {
	f, _, crash := newSavedTable(t)
	removals := f.deleteForCollection(1, f.clock)
	require.NoError(t, f.merge(tableStart, intKey(5), f.clock))
	f.remove(removals)
	crash()
	f.attachAll()
	require.Equal(t, "BBBB", f.shape("value"))
}

// A list that is being written was captured before the removal, so Erasing must wait for it and write another.
func TestCollectionDuringSave(t *testing.T) {
	memory := vfs.NewCrashableMem()
	fs := &hookFS{FS: memory}
	f := newTable(t, 10, Options{FS: fs, BlockRows: 5})
	f.loadAll("value")
	removals, done := f.deleteForCollection(1, f.clock), make(chan func(), 1)
	fs.beforeRename = func() {
		fs.beforeRename = nil
		go func() { done <- f.s.Erasing(removals) }()
		for announced := false; !announced; runtime.Gosched() {
			f.s.mu.Lock()
			announced = len(f.s.erasing) > 0
			f.s.mu.Unlock()
		}
	}
	f.s.Save()
	erased := <-done
	f.writeRows(removals)
	erased()
	f.opts.FS = memory
	require.NoError(t, f.crash(vfs.CrashCloneCfg{}).Close())
	require.Equal(t, 1, f.attachAll())
	require.Equal(t, "PB", f.shape("value"))
}

func TestCollectionWithFullDisk(t *testing.T) {
	f, fs, crash := newSavedTable(t)
	fs.FS = &fillingFS{FS: fs.FS, left: 1}
	f.remove(f.deleteForCollection(1, f.clock))
	crash()
	require.Empty(t, f.s.Segments(nil, nil))
}

// Raft would apply the ingestion again after a crash, which drops a base that has its rows.
func TestMergeFlushesIngestedRows(t *testing.T) {
	flushes := 0
	f := newTable(t, 10, Options{Flush: func() error { flushes++; return nil }})
	f.loadAll("value")
	f.ingest(intKey(4), "second", f.tick())
	require.NoError(t, f.merge(tableStart, tableEnd, f.clock))
	require.Equal(t, 1, flushes)
}

// A new base is listed only after Options.Sync has succeeded. Other changes of the list need no sync.
func TestBasesAreListedAfterSync(t *testing.T) {
	f, fs, crash := newSavedTable(t)
	var events []string
	var failure error
	f.s.opts.Sync = func() error { events = append(events, "sync"); return failure }
	fs.beforeRename = func() { events = append(events, "list") }
	f.remove(f.deleteForCollection(1, f.clock))
	require.NoError(t, f.merge(tableStart, intKey(5), f.clock))
	f.s.Save()
	require.Equal(t, []string{"list", "sync", "list"}, events)

	failure = errors.New("disk failed")
	f.put(6, 7, "second")
	require.NoError(t, f.merge(intKey(5), intKey(10), f.clock))
	f.s.Save()
	crash()
	require.Empty(t, f.s.Segments(nil, nil))
}
