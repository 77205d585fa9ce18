package columnar

import (
	"context"
	"math/rand/v2"
	"syscall"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/storage"
	"github.com/scree-db/scree/storage/mvcc"
)

// loadKeys loads the range of some integer keys with the column "value".
func (f *fixture) loadKeys(from, to int, evict bool) error {
	return f.load(intKey(from), intKey(to), f.clock, LoadOptions{Columns: []ColumnKey{"value"}, Evict: evict})
}

func TestColumnsAreAdded(t *testing.T) {
	f := newTable(t, 20, Options{BlockRows: 5, CacheMax: 1, DeltaMax: 1 << 20})
	f.loadAll("value")
	baseTS := f.clock
	f.put(6, 7, "second")
	require.Equal(t, "BPBB", f.shape("value"))
	require.Equal(t, "r", f.shape("value", "key"))
	f.loadAll("key")
	require.Len(t, f.files(), 2)
	require.Equal(t, "BPBB", f.shape("value", "key"))
	info := f.s.Segments(nil, nil)
	require.Len(t, info, 1)
	require.Equal(t, []ColumnKey{"value", "key"}, info[0].Columns)
	require.Equal(t, baseTS, info[0].TS)
	require.Equal(t, [3]int64{20, 1, f.s.Stats().DiskBytes}, [3]int64{info[0].Rows, info[0].DeltaRows, info[0].Bytes})
}

func TestInvalidColumnIsRemoved(t *testing.T) {
	f := newTable(t, 10, Options{BlockRows: 5})
	f.loadAll("value", "strict")
	f.put(0, 1, "!")
	require.Equal(t, "r", f.shape("value"))
	f.restart()
	require.Equal(t, []ColumnKey{"value"}, f.s.Segments(nil, nil)[0].Columns)
	f.loadAll("value")
	require.Equal(t, "PB", f.shape("value"))
	require.ErrorAs(t, f.load(tableStart, tableEnd, f.clock, LoadOptions{Columns: []ColumnKey{"strict"}}), new(*ColumnError))
	require.Equal(t, "PB", f.shape("value"))
}

func TestBuildsExcludeEachOtherAndErasures(t *testing.T) {
	f := newTable(t, 20, Options{})
	removal := []storage.Modify{rangeMod(storage.CFWrite, intKey(3), intKey(4))}
	erased := f.s.Erasing(removal)
	require.ErrorIs(t, f.loadKeys(0, 5, false), ErrBusy)
	require.NoError(t, f.loadKeys(4, 10, false))
	erased()

	b, err := f.s.Begin(intKey(0), intKey(4), f.clock)
	require.NoError(t, err)
	require.ErrorIs(t, f.loadKeys(3, 4, false), ErrBusy)
	snap := f.snapshot()
	defer snap.Close()
	f.s.Erasing(removal)()
	_, err = b.Load(context.Background(), snap, LoadOptions{Columns: testColumns, Pacer: testPacer{}})
	require.ErrorIs(t, err, ErrBusy)
	b.Close()
	require.Len(t, f.files(), 1)
}

func TestPlansJoinSegmentsAndRows(t *testing.T) {
	f := newTable(t, 20, Options{BlockRows: 3})
	require.NoError(t, f.loadKeys(0, 6, false))
	require.NoError(t, f.loadKeys(8, 20, false))
	require.Equal(t, "rBBrBBBBr", f.shape("value"))
	f.s.Detach(intKey(0), intKey(1))
	p := f.plan(tableScan(f.clock, "value"))
	require.True(t, p.Detached)
	p.Close()
	require.Equal(t, "rBBBBr", f.shape("value"))
	f.loadAll("value")
	require.Equal(t, "BBBBBBB", f.shape("value"))
}

func TestMergeRetiresItsInputs(t *testing.T) {
	f := newTable(t, 20, Options{BlockRows: 5})
	f.loadAll("value")
	old := tableScan(f.clock, "value")
	f.put(6, 7, "second")
	require.NoError(t, f.merge(tableStart, tableEnd, f.clock))
	require.Equal(t, "BBBB", f.shape("value"))
	require.Zero(t, f.s.Segments(nil, nil)[0].DeltaRows)
	f.s.Expire(f.clock)
	require.Equal(t, "BBBB", f.shapeOf(old))
	f.s.Expire(f.clock + 1)
	require.Equal(t, "r", f.shapeOf(old))
	require.Len(t, f.files(), 1)
	require.Equal(t, f.s.Segments(nil, nil)[0].DeltaBytes, f.s.Stats().DeltaBytes)
}

func TestMergeDropsItsInputs(t *testing.T) {
	f := newTable(t, 20, Options{BlockRows: 5})
	f.loadAll("value")
	old := tableScan(f.clock, "value")
	f.put(6, 7, "second")
	open := f.plan(old)
	b, err := f.s.Begin(tableStart, tableEnd, f.clock)
	require.NoError(t, err)
	require.NoError(t, b.Merge(t.Context(), MergeOptions{DropInputs: true, Pacer: testPacer{}}))
	b.Close()
	require.Equal(t, "BBBB", f.shape("value"))
	require.Equal(t, "r", f.shapeOf(old))
	f.checkPlan(open, old, f.expectedRows(old))
	open.Close()
	require.Len(t, f.files(), 1)
	require.Equal(t, f.s.Segments(nil, nil)[0].DeltaBytes, f.s.Stats().DeltaBytes)
}

// The commit of a span changes more entries than a delta applies at a time.
func TestCommitOfLargeSpan(t *testing.T) {
	const rows = windowChanges
	f := newTable(t, rows, Options{})
	f.loadAll("value")
	span := storage.PreparedSpan{Lower: mvcc.EncodeKey(intKey(0)), Upper: mvcc.EncodeKey(intKey(rows)), StartTS: f.tick()}
	span.CommitTS = f.tick()
	var locks, shown []storage.Modify
	for i := range rows {
		key, value := mvcc.EncodeKey(intKey(i)), []byte("second")
		lock := mvcc.Lock{Type: mvcc.LockPut, Primary: intKey(rows), StartTS: span.StartTS, ShortValue: value, Prepared: true}
		locks = append(locks, putMod(storage.CFLock, key, lock.Append(nil)))
		shown = append(append(shown, deleteMod(storage.CFLock, key)), versionMods(intKey(i), value, span.StartTS, span.CommitTS)...)
	}
	f.write(&testWrite{mods: locks})
	f.writeRows(shown)
	f.s.Applied(&testWrite{committed: storage.CommitMap{span}})
	require.Equal(t, "PP", f.shape("value"))
}

func TestDeltaBudget(t *testing.T) {
	f := newTable(t, 200, Options{DeltaMax: 4000})
	require.NoError(t, f.loadKeys(0, 100, false))
	require.NoError(t, f.loadKeys(100, 200, false))
	f.put(0, 1, "second")
	f.put(100, 200, "second")
	require.LessOrEqual(t, f.s.Stats().DeltaBytes, int64(4000))
	require.Equal(t, "rPr", f.shape("value"), "only the largest delta is discarded")
	require.NoError(t, f.loadKeys(100, 200, false))
	require.Equal(t, "rPBr", f.shape("value"), "a new base replaces a delta that does not fit")
}

func TestLogOfBuildIsBounded(t *testing.T) {
	f := newTable(t, 10, Options{DeltaMax: 4000})
	b, err := f.s.Begin(tableStart, tableEnd, f.clock)
	require.NoError(t, err)
	defer b.Close()
	snap := f.snapshot()
	defer snap.Close()
	f.put(0, 10, "second")
	require.Positive(t, f.s.DeltaLoad())
	f.put(0, 200, "third")
	require.Zero(t, f.s.DeltaLoad())
	_, err = b.Load(context.Background(), snap, LoadOptions{Columns: testColumns, Pacer: testPacer{}})
	require.ErrorIs(t, err, ErrBusy)
}

// Rolled back values take memory until a merge discards them.
func TestMergeDiscardsRolledBackValues(t *testing.T) {
	f := newTable(t, 10, Options{})
	f.loadAll("value")
	key := mvcc.EncodeKey(intKey(1))
	for range 100 {
		lock := mvcc.Lock{Type: mvcc.LockPut, Primary: intKey(1), StartTS: f.tick(), ShortValue: []byte("second")}
		f.write(&testWrite{mods: []storage.Modify{putMod(storage.CFLock, key, lock.Append(nil))}})
		f.write(&testWrite{mods: []storage.Modify{deleteMod(storage.CFLock, key)}})
	}
	<-f.s.Changed()
	f.s.ApplyChanges()
	require.EqualValues(t, 100, f.s.Segments(nil, nil)[0].DeltaValues)
	require.NoError(t, f.merge(tableStart, tableEnd, f.clock))
	require.Zero(t, f.s.Segments(nil, nil)[0].DeltaValues)
	require.Equal(t, "B", f.shape("value"))
}

func TestCanceledBuildLeavesNothing(t *testing.T) {
	f := newTable(t, 20, Options{BlockRows: 5})
	b, err := f.s.Begin(tableStart, tableEnd, f.clock)
	require.NoError(t, err)
	snap := f.snapshot()
	defer snap.Close()
	ctx, cancel := context.WithCancel(context.Background())
	cancel()
	_, err = b.Load(ctx, snap, LoadOptions{Columns: testColumns, Pacer: testPacer{}})
	require.ErrorIs(t, err, context.Canceled)
	b.Close()
	require.Empty(t, f.files())
	require.Equal(t, Stats{}, f.s.Stats())
}

func TestDiskBudget(t *testing.T) {
	f := newTable(t, 400, Options{})
	require.NoError(t, f.loadKeys(100, 150, false))
	limit := f.s.Stats().DiskBytes * 5 / 2
	f = newTable(t, 400, Options{DiskMax: limit})
	require.NoError(t, f.loadKeys(100, 150, true))
	require.NoError(t, f.loadKeys(150, 200, true))
	scan := &Scan{Start: intKey(100), End: intKey(150), Columns: []ColumnKey{"value"}, Options: &mvcc.ReadOptions{TS: f.clock}}
	p := f.plan(scan)
	defer p.Close()
	require.ErrorIs(t, f.loadKeys(200, 250, false), ErrNoSpace)
	require.NoError(t, f.loadKeys(200, 250, true))
	require.Equal(t, "rBrBr", f.shape("value"), "the least recently used segment is evicted")
	f.put(400, 1000, "second")
	require.ErrorIs(t, f.loadKeys(250, 1000, true), ErrNoSpace)
	require.Zero(t, f.s.Stats().DiskBytes)
	f.checkPlan(p, scan, f.expectedRows(scan)) // an open plan keeps its files
}

func TestDiskReserve(t *testing.T) {
	memory := vfs.NewMem()
	setFree := func(n uint64) { memory.TestingSetDiskUsage(vfs.DiskUsage{TotalBytes: 100 << 30, AvailBytes: n}) }
	setFree(50 << 30)
	f := newTable(t, 20, Options{FS: memory, DiskReserve: 1 << 30, BlockRows: 5})
	require.NoError(t, f.loadKeys(0, 10, false))
	require.NoError(t, f.loadKeys(10, 15, false))
	f.s.Relieve()
	require.Equal(t, "rBBBr", f.shape("value"))
	setFree(1<<30 - 1)
	require.ErrorIs(t, f.loadKeys(15, 20, true), ErrNoSpace)
	f.s.Relieve()
	require.Equal(t, "rBr", f.shape("value"))
	setFree(1)
	f.s.Relieve()
	require.Equal(t, "r", f.shape("value"))
}

// A large build ends when others have used up the space that it found at its start.
func TestDiskReserveDuringBuild(t *testing.T) {
	disk := &shrinkingFS{FS: vfs.NewMem(), free: 1<<30 + 2*spaceCheckBytes}
	f := newTable(t, 0, Options{FS: disk, DiskReserve: 1 << 30, BlockRows: 4})
	value := make([]byte, spaceCheckBytes/16)
	_, _ = rand.NewChaCha8([32]byte{}).Read(value) // it never fails
	f.put(0, 24, string(value))
	require.ErrorIs(t, f.loadKeys(0, 24, false), ErrNoSpace)
	require.Equal(t, "r", f.shape("value"))
	require.Empty(t, f.files())
}

// shrinkingFS has free space only when it is first asked.
type shrinkingFS struct {
	vfs.FS
	free uint64
}

func (f *shrinkingFS) GetDiskUsage(string) (vfs.DiskUsage, error) {
	usage := vfs.DiskUsage{TotalBytes: 100 << 30, AvailBytes: f.free}
	f.free = 0
	return usage, nil
}

// A full disk fails the build and leaves the segments as they were, whichever call meets it.
func TestFullDisk(t *testing.T) {
	for name, build := range map[string]func(f *fixture) error{
		"load": func(f *fixture) error { return f.loadKeys(10, 20, false) },
		"add": func(f *fixture) error {
			return f.load(intKey(0), intKey(10), f.clock, LoadOptions{Columns: testColumns})
		},
		"merge": func(f *fixture) error { return f.merge(intKey(0), intKey(10), f.clock) },
	} {
		disk := &fillingFS{FS: vfs.NewMem()}
		f := newTable(t, 20, Options{FS: disk, BlockRows: 5})
		require.NoError(t, f.loadKeys(0, 10, false))
		f.put(0, 1, "second")
		before := f.s.Stats().DiskBytes
		for calls := 1; ; calls++ {
			disk.left = calls
			err := build(f)
			if disk.left = 0; err == nil {
				require.Greater(t, calls, 4, name)
				break
			}
			require.ErrorIs(t, err, syscall.ENOSPC, name)
			require.Equal(t, "rPBr", f.shape("value"), name)
			require.Equal(t, before, f.s.Stats().DiskBytes, name)
			require.Len(t, f.files(), 1, name)
		}
	}
}

// fillingFS fails from the given call that writes on, unless left is 0.
type fillingFS struct {
	vfs.FS
	left int
}

func (f *fillingFS) use() error {
	if f.left--; f.left == 0 {
		f.left = 1
		return syscall.ENOSPC
	}
	return nil
}

func (f *fillingFS) Create(name string, c vfs.DiskWriteCategory) (vfs.File, error) {
	if err := f.use(); err != nil {
		return nil, err
	}
	file, err := f.FS.Create(name, c)
	return &fillingFile{file, f}, err
}

type fillingFile struct {
	vfs.File
	fs *fillingFS
}

func (f *fillingFile) Write(p []byte) (int, error) {
	if err := f.fs.use(); err != nil {
		return 0, err
	}
	return f.File.Write(p)
}

// damage changes a byte of a file.
func (f *fixture) damage(path string, offset int64) {
	file, err := f.opts.FS.OpenReadWrite(path, vfs.WriteCategoryUnspecified)
	require.NoError(f.t, err)
	b := make([]byte, 1)
	_, err = file.ReadAt(b, offset)
	require.NoError(f.t, err)
	_, err = file.WriteAt([]byte{^b[0]}, offset)
	require.NoError(f.t, err)
	require.NoError(f.t, file.Close())
}

func (f *fixture) damageFirstBlock(c *storedColumn) {
	f.damage(c.file.name, c.blocks[0].offset+headerBytes)
}

func TestDamagedColumnDropsSegment(t *testing.T) {
	f := newTable(t, 20, Options{BlockRows: 5})
	f.loadAll("value")
	f.damageFirstBlock(f.s.segments[0].columns["value"])
	p := f.plan(tableScan(f.clock, "value"))
	_, err := p.Spans[0].Blocks[0].Column(0, nil)
	require.ErrorIs(t, err, ErrDamaged)
	require.Equal(t, "r", f.shape("value"))
	_, err = p.Spans[0].Blocks[1].Column(0, nil)
	require.NoError(t, err)
	p.Close()
	require.Empty(t, f.files())
}

// Each operation that reads the key column gets rid of a segment in which it is damaged.
func TestDamagedKeysDropSegment(t *testing.T) {
	for name, use := range map[string]func(f *fixture){
		"change": func(f *fixture) {
			f.put(1, 2, "second")
			require.Equal(t, "r", f.shape("value"))
		},
		"partial scan": func(f *fixture) {
			scan := tableScan(f.clock, "value")
			scan.Start = intKey(1)
			require.Equal(t, "r", f.shapeOf(scan))
		},
		"own write": func(f *fixture) {
			scan := tableScan(f.clock, "value")
			scan.Writes = []mvcc.Mutation{{Key: intKey(1)}}
			require.Equal(t, "r", f.shapeOf(scan))
		},
		"merge": func(f *fixture) { require.ErrorIs(t, f.merge(tableStart, tableEnd, f.clock), ErrDamaged) },
		"attach": func(f *fixture) {
			f.s.Detach(tableStart, tableEnd)
			f.put(1, 2, "second")
		},
	} {
		f := newTable(t, 20, Options{BlockRows: 5})
		f.loadAll("value")
		damaged := f.files()[0]
		f.damageFirstBlock(f.s.segments[0].keys)
		use(f)
		f.loadAll("value")
		require.Equal(t, "BBBB", f.shape("value"), name)
		require.NotContains(t, f.files(), damaged, name)
	}
}

func TestCloseWhileReading(t *testing.T) {
	f := newTable(t, 20, Options{BlockRows: 5})
	f.loadAll("value")
	f.put(0, 1, "second")
	scan := tableScan(f.clock, "value")
	p := f.plan(scan)
	defer p.Close()
	require.NoError(t, f.s.Close())
	f.checkPlan(p, scan, f.expectedRows(scan))
	require.ErrorIs(t, f.loadKeys(0, 1, false), ErrBusy)
	require.Equal(t, "r", f.shape("value"))
}

func TestCacheGivesWay(t *testing.T) {
	used := int64(0)
	f := newTable(t, 100, Options{CacheMax: 4000, BlockRows: 5})
	f.s.SetCacheLimit(func() int64 { return 4000 - used })
	f.loadAll("value")
	f.shape("value")
	f.shape("value")
	before := f.s.Stats().CacheBytes
	require.Zero(t, f.s.Memory().Missed, "the first reads of blocks that fit")
	used = 4000 - before/2
	f.s.GiveBlocks()
	require.LessOrEqual(t, f.s.Stats().CacheBytes, before/2)
	require.Positive(t, f.s.Stats().CacheBytes)
	f.shape("value")
	f.shape("value")
	require.Positive(t, f.s.Memory().Missed)
	require.LessOrEqual(t, f.s.Memory().Blocks, before/2)
}
