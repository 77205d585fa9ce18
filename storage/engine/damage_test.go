package engine

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/storage"
)

// A damaged table is found by the reads that meet it, names its range, and can be dropped without being read. What lies beside it
// stays.
func TestDamagedTable(t *testing.T) {
	fs := vfs.NewMem()
	e, err := Open("db", Options{FS: fs, Logger: quiet})
	require.NoError(t, err)
	defer func() { require.NoError(t, e.Close()) }()
	key := func(i int) []byte { return fmt.Appendf(nil, "key%05d", i) }
	write := func(from, to int) {
		b := e.NewBatch()
		for i := from; i < to; i++ {
			b.Put(storage.CFRaw, key(i), key(i))
		}
		require.NoError(t, errors.Join(b.Commit(true), b.Close(), e.Flush()))
	}
	write(5000, 6000)
	before, err := fs.List("db")
	require.NoError(t, err)
	write(0, 5000)
	after, err := fs.List("db")
	require.NoError(t, err)
	for _, name := range after {
		if strings.HasSuffix(name, ".sst") && !strings.Contains(fmt.Sprint(before), name) {
			damageFile(t, fs, fs.PathJoin("db", name))
		}
	}

	other := errors.New("another replica has it")
	snap := e.NewSnapshot()
	snap.Damaged = other
	scan := func(from, to int) error {
		it, err := snap.NewIterator(storage.IterOptions{CF: storage.CFRaw, Lower: key(from), Upper: key(to)})
		require.NoError(t, err)
		for ok := it.First(); ok; ok = it.Next() {
		}
		return errors.Join(it.Error(), it.Close())
	}
	err = scan(0, 5000)
	require.ErrorIs(t, err, other)
	require.True(t, IsDamaged(err))
	require.NoError(t, scan(5000, 6000))
	require.NoError(t, snap.Close())

	tables := e.DamagedTables()
	require.Len(t, tables, 1)
	require.True(t, tables[0].Overlaps([]Range{{CF: storage.CFRaw, Start: key(4999)}}))
	require.False(t, tables[0].Overlaps([]Range{{CF: storage.CFRaw, Start: key(5000)}, {CF: storage.CFWrite}}))
	earlier := e.NewSnapshot()
	require.NoError(t, e.DropDamaged(tables[0]))
	require.Empty(t, e.DamagedTables())
	_, err = earlier.Get(storage.CFRaw, key(4000))
	require.ErrorIs(t, err, errDropped, "an open snapshot does not take a dropped key for absent")
	_, err = earlier.NewIterator(storage.IterOptions{CF: storage.CFRaw})
	require.ErrorIs(t, err, errDropped)
	beside, err := earlier.NewIterator(storage.IterOptions{CF: storage.CFRaw, Lower: key(5000)})
	require.NoError(t, err)
	beside.SetBounds(key(0), key(10))
	require.ErrorIs(t, beside.Error(), errDropped)
	require.NoError(t, errors.Join(beside.Close(), earlier.Close()))
	snap = e.NewSnapshot()
	defer func() { require.NoError(t, snap.Close()) }()
	require.NoError(t, scan(0, 6000))
	val, err := snap.Get(storage.CFRaw, key(4000))
	require.NoError(t, err)
	require.Nil(t, val)
	val, err = snap.Get(storage.CFRaw, key(5500))
	require.NoError(t, err)
	require.Equal(t, key(5500), val)
}

// What is ingested into the range of a damaged table takes the place of what was there, and is durable at once as ever.
func TestIngestBesideDamage(t *testing.T) {
	fs := vfs.NewCrashableMem()
	o := Options{FS: fs, Logger: quiet, DisableWAL: true}
	e, err := Open("db", o)
	require.NoError(t, err)
	b := e.NewBatch()
	for _, key := range []string{"a", "c", "e", "g"} {
		b.Put(storage.CFRaw, []byte(key), []byte("old"))
	}
	require.NoError(t, errors.Join(b.Commit(false), b.Close(), e.Flush()))
	require.NoError(t, e.Compact(t.Context(), storage.CFRaw, nil, nil))
	names, err := fs.List("db")
	require.NoError(t, err)
	for _, name := range names {
		if strings.HasSuffix(name, ".sst") {
			damageFile(t, fs, fs.PathJoin("db", name))
		}
	}

	require.NoError(t, e.Ingest(func(put func(storage.CF, []byte, []byte) error) error {
		return put(storage.CFRaw, []byte("d"), []byte("new"))
	}, []Range{{CF: storage.CFRaw, Start: []byte("b"), End: []byte("f")}}))
	tables := e.DamagedTables()
	require.Len(t, tables, 1)
	o.FS = fs.CrashClone(vfs.CrashCloneCfg{})
	require.NoError(t, e.Close())

	e, err = Open("db", o)
	require.NoError(t, err)
	defer func() { require.NoError(t, e.Close()) }()
	got, err := e.Get(storage.CFRaw, []byte("d"))
	require.NoError(t, err)
	require.Equal(t, "new", string(got))
}

// damageFile overwrites the middle of a file.
func damageFile(t *testing.T, fs vfs.FS, path string) {
	t.Helper()
	info, err := fs.Stat(path)
	require.NoError(t, err)
	f, err := fs.OpenReadWrite(path, vfs.WriteCategoryUnspecified)
	require.NoError(t, err)
	_, err = f.WriteAt(make([]byte, info.Size()/4), info.Size()/4)
	require.NoError(t, errors.Join(err, f.Close()))
}
