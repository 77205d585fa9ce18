package columnar_test

import (
	"slices"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/storage"
	"github.com/scree-db/scree/storage/columnar"
	"github.com/scree-db/scree/storage/mvcc"
)

// reopen closes the columnar store and opens it again.
func (w *world) reopen(t testing.TB, o columnar.Options) {
	t.Helper()
	require.NoError(t, w.columns.Close())
	var err error
	w.columns, err = columnar.Open(o)
	require.NoError(t, err)
}

// Segments survive a clean restart and serve the same plans as before.
func TestSegmentsSurviveRestart(t *testing.T) {
	o := columnar.Options{FS: vfs.NewMem(), Dir: "columns"}
	w := newTable(t, o)
	require.NoError(t, w.segment(t, 0, worldKeys, columnKeys...))
	shape, info := w.shape(t, columnKeys...), w.columns.Segments(nil, nil)
	p, ok := w.plan(t, columnKeys...)
	require.True(t, ok)
	rows := readBlock(t, p.Spans[0].Blocks[0])
	p.Close()

	w.reopen(t, o)
	require.Equal(t, shape, w.shape(t, columnKeys...))
	require.Equal(t, info[0].Bytes, w.columns.Stats().DiskBytes)
	p, ok = w.plan(t, columnKeys...)
	require.True(t, ok)
	require.Equal(t, rows, readBlock(t, p.Spans[0].Blocks[0]))
	p.Close()
	w.clock++
	require.NoError(t, w.segment(t, 0, worldKeys, columnKeys...), "a new segment gets an unused file name")
	require.Equal(t, shape, w.shape(t, columnKeys...))
}

// Segments survive a crash, unless a record that they depend on has been removed. That also holds for a listed segment that has
// already been replaced in memory by a newer one.
func TestSegmentsSurviveCrash(t *testing.T) {
	memory := vfs.NewCrashableMem()
	require.NoError(t, makeDurable(memory, "columns"))
	o := columnar.Options{FS: memory, Dir: "columns"}
	w := newTable(t, o)
	crash := func() {
		o.FS = o.FS.(*vfs.MemFS).CrashClone(vfs.CrashCloneCfg{})
		var err error
		w.columns, err = columnar.Open(o)
		require.NoError(t, err)
	}
	save := func() { w.columns.Save(); w.columns.Save() } // Save writes only if nothing has changed since its last call
	require.NoError(t, w.segment(t, 0, worldKeys, "value"))
	first := w.clock
	save()
	crash()
	require.Equal(t, "BBBBBBB", w.shape(t, "value"))
	require.NoError(t, w.segment(t, 0, worldKeys, "key"))
	save()
	crash()
	require.Equal(t, "BBBBBBB", w.shape(t, columnKeys...), "columns were added")

	w.clock += 5
	require.NoError(t, w.segment(t, 0, worldKeys, columnKeys...))
	removed := mvcc.VersionKey(mvcc.EncodeKey(key(3)), first+1)
	w.columns.Erasing([]storage.Modify{{Op: storage.OpDelete, CF: storage.CFWrite, Key: removed}})()
	require.Equal(t, "BBBBBBB", w.shape(t, columnKeys...), "the new segment does not depend on the record")
	crash()
	require.Equal(t, "rows", w.shape(t, columnKeys...), "the listed segment depended on the record")
}

// Open drops the segment and deletes its files if the list is corrupt, a file is missing, or Discard is set.
func TestOpenDropsUnusableSegments(t *testing.T) {
	memory := vfs.NewMem()
	o := columnar.Options{FS: memory, Dir: "columns"}
	damage := map[string]func(w *world){
		"damaged list": func(*world) {
			f, err := memory.OpenReadWrite("columns/segments.col", vfs.WriteCategoryUnspecified)
			require.NoError(t, err)
			_, err = f.WriteAt([]byte{0xff}, 20)
			require.NoError(t, err)
			require.NoError(t, f.Close())
		},
		"discarded": func(w *world) {
			without := o
			without.Discard = true
			var err error
			w.columns, err = columnar.Open(without)
			require.NoError(t, err)
			require.NoError(t, w.columns.Close())
		},
		"lost file": func(*world) {
			names, err := memory.List("columns")
			require.NoError(t, err)
			for _, name := range names {
				if name != "segments.col" {
					require.NoError(t, memory.Remove("columns/"+name))
					return
				}
			}
		},
	}
	for name, do := range damage {
		w := newTable(t, o)
		require.NoError(t, w.segment(t, 0, worldKeys, columnKeys...))
		require.NoError(t, w.columns.Close())
		do(w)
		var err error
		w.columns, err = columnar.Open(o)
		require.NoError(t, err)
		require.Equal(t, "rows", w.shape(t, columnKeys...), name)
		names, err := memory.List("columns")
		require.NoError(t, err)
		names = slices.DeleteFunc(names, func(name string) bool { return name == "segments.col" })
		require.Empty(t, names, name)
	}
}
