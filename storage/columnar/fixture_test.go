package columnar

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"slices"
	"strings"
	"testing"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/pingcap/kvproto/pkg/metapb"
	"github.com/pingcap/tipb/go-tipb"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/kvbatch"
	"github.com/scree-db/scree/storage"
	"github.com/scree-db/scree/storage/mvcc"
	"github.com/scree-db/scree/storage/storagetest"
)

// testColumns are derived from a row's key and value. The column "strict" also exists; it rejects values that start with "!".
// So does "vector".
var testColumns = []ColumnKey{"key", "value", "number", "tag"}

type testDecoder []ColumnKey

func newTestDecoder(_ []byte, columns []ColumnKey) (Decoder, error) { return testDecoder(columns), nil }

func (d testDecoder) Types() (types []*tipb.FieldType) {
	for _, c := range d {
		if c == "vector" {
			types = append(types, column.VectorType(testDimensions))
			continue
		}
		kind := column.Bytes
		if c == "number" {
			kind = column.Int64
		}
		types = append(types, kindTypes[kind])
	}
	return types
}

func (d testDecoder) Decode(rows *kvbatch.Pairs, to []*column.Builder) error {
	for row := range rows.Len() {
		key, value := rows.Keys.At(row), rows.Values.At(row)
		hash := crc32.ChecksumIEEE(value)
		for i, c := range d {
			switch {
			case c == "strict" && bytes.HasPrefix(value, []byte("!")):
				return &ColumnError{Column: c, Err: errors.New("invalid value")}
			case c == "key":
				to[i].AppendBytes(key)
			case c == "value", c == "strict":
				to[i].AppendBytes(value)
			case hash%5 == 0:
				to[i].AppendNull()
			case c == "vector":
				to[i].AppendBytes(testVector(hash))
			case c == "number":
				to[i].AppendInt64(int64(hash%300) - 100)
			default:
				to[i].AppendBytes([]byte(flags[hash%3]))
			}
		}
	}
	return nil
}

// testPacer grants helper goroutines if spare is set.
type testPacer struct{ spare bool }

func (testPacer) Yield(ctx context.Context) error { return ctx.Err() }

func (p testPacer) Spare() func() {
	if p.spare {
		return func() {}
	}
	return nil
}

type testWrite struct {
	mods      []storage.Modify
	ingested  bool
	committed storage.CommitMap
}

func (*testWrite) Region() *metapb.Region { return storagetest.Region() }
func (w *testWrite) Ingested() bool       { return w.ingested }

func (w *testWrite) Committed() storage.CommitMap { return w.committed }

func (*testWrite) Bounds() (lower, upper []byte) { return nil, nil }

func (w *testWrite) Each(visit func(storage.Modify)) error {
	for _, m := range w.mods {
		visit(m)
	}
	return nil
}

// fixture is a row store and a columnar store that follows it. All keys are in [tableStart, tableEnd).
type fixture struct {
	t     require.TestingT
	rows  *storagetest.Store
	s     *Store
	opts  Options
	clock uint64 // transactions have even timestamps, which leaves the odd ones to ingestions
}

var tableStart, tableEnd = []byte("t"), []byte("u")

const testDir = "columns"

// openFixture returns an empty fixture. The row store lives as long as tb.
func openFixture(tb testing.TB, t require.TestingT, o Options) *fixture {
	if o.FS == nil {
		o.FS = vfs.NewCrashableMem()
	}
	o.Dir, o.NewDecoder = testDir, newTestDecoder
	require.NoError(t, o.FS.MkdirAll(testDir, 0o755))
	root, err := o.FS.OpenDir("/")
	require.NoError(t, err)
	require.NoError(t, errors.Join(root.Sync(), root.Close()))
	f := &fixture{t: t, rows: storagetest.New(tb), opts: o, clock: 10}
	f.open()
	return f
}

// newTable returns a fixture with the keys intKey(0) to intKey(rows-1).
func newTable(t testing.TB, rows int, o Options) *fixture {
	f := openFixture(t, t, o)
	t.Cleanup(f.close)
	f.put(0, rows, "first")
	return f
}

func (f *fixture) open() {
	var err error
	f.s, err = Open(f.opts)
	require.NoError(f.t, err)
}

// close checks that a closed store holds no resources.
func (f *fixture) close() {
	require.NoError(f.t, f.s.Close())
	st := f.s.Stats()
	require.Equal(f.t, [3]int64{}, [3]int64{st.DiskBytes, st.DeltaBytes, st.CacheBytes}, "bytes of files, deltas and the cache")
}

func (f *fixture) restart() {
	f.close()
	f.open()
}

// crash continues with the files that a crash leaves, and returns the abandoned store.
func (f *fixture) crash(cfg vfs.CrashCloneCfg) *Store {
	old := f.s
	old.removing.Wait()
	f.opts.FS = f.opts.FS.(*vfs.MemFS).CrashClone(cfg)
	f.open()
	return old
}

// files lists the segment files.
func (f *fixture) files() []string {
	f.s.removing.Wait()
	names, err := f.opts.FS.List(testDir)
	require.NoError(f.t, err)
	return slices.DeleteFunc(names, func(name string) bool { return name == listName })
}

func intKey(i int) []byte { return binary.BigEndian.AppendUint64([]byte("t_r"), uint64(i)) }

func (f *fixture) tick() uint64 {
	f.clock += 2
	return f.clock
}

func (f *fixture) snapshot() storage.Snapshot {
	snap, err := f.rows.Snapshot(context.Background(), storage.Region{ID: storagetest.RegionID}, storage.ReadOptions{})
	require.NoError(f.t, err)
	return snap
}

// writeRows changes only the row store.
func (f *fixture) writeRows(mods []storage.Modify) {
	require.NoError(f.t, f.rows.Write(context.Background(), storage.Region{ID: storagetest.RegionID}, mods, storage.WriteOptions{}))
}

func (f *fixture) write(w *testWrite) {
	f.writeRows(w.mods)
	f.s.Applied(w)
}

// put commits the keys intKey(from) to intKey(to-1). An empty value deletes them.
func (f *fixture) put(from, to int, value string) {
	start, commit := f.tick(), f.tick()
	var mods []storage.Modify
	for i := from; i < to; i++ {
		var v []byte
		if value != "" {
			v = fmt.Appendf(nil, "%s %d", value, i)
		}
		mods = append(mods, versionMods(intKey(i), v, start, commit)...)
	}
	f.write(&testWrite{mods: mods})
}

func (f *fixture) ingest(key []byte, value string, ts uint64) {
	f.write(&testWrite{mods: versionMods(key, []byte(value), ts, ts), ingested: true})
}

func putMod(cf storage.CF, key, value []byte) storage.Modify {
	return storage.Modify{Op: storage.OpPut, CF: cf, Key: key, Value: value}
}

func deleteMod(cf storage.CF, key []byte) storage.Modify {
	return storage.Modify{Op: storage.OpDelete, CF: cf, Key: key}
}

func rangeMod(cf storage.CF, start, end []byte) storage.Modify {
	return storage.Modify{Op: storage.OpDeleteRange, CF: cf, Key: mvcc.EncodeKey(start), EndKey: mvcc.EncodeKey(end)}
}

func versionKey(key []byte, ts uint64) []byte { return mvcc.VersionKey(mvcc.EncodeKey(key), ts) }

func recordMod(key []byte, ts uint64, w mvcc.Write) storage.Modify {
	return putMod(storage.CFWrite, versionKey(key, ts), w.Append(nil))
}

// versionMods returns a committed version. A nil value deletes the key.
func versionMods(key, value []byte, startTS, commitTS uint64) []storage.Modify {
	switch {
	case value == nil:
		return []storage.Modify{recordMod(key, commitTS, mvcc.Write{Type: mvcc.WriteDelete, StartTS: startTS})}
	case len(value) <= mvcc.ShortValueMax:
		return []storage.Modify{recordMod(key, commitTS, mvcc.Write{Type: mvcc.WritePut, StartTS: startTS, ShortValue: value})}
	}
	return []storage.Modify{
		recordMod(key, commitTS, mvcc.Write{Type: mvcc.WritePut, StartTS: startTS}),
		putMod(storage.CFDefault, versionKey(key, startTS), value),
	}
}

// load covers a range with attached segments.
func (f *fixture) load(start, end []byte, ts uint64, o LoadOptions) error {
	if o.Pacer == nil {
		o.Pacer = testPacer{}
	}
	for bytes.Compare(start, end) < 0 {
		until := end
		if list := f.s.Segments(start, end); len(list) > 0 && bytes.Compare(start, list[0].Start) < 0 {
			until = list[0].Start
		} else if len(list) > 0 {
			until = storage.MinKey(end, list[0].End)
		}
		b, err := f.s.Begin(start, until, ts)
		if err != nil {
			return err
		}
		snap := f.snapshot()
		start, err = b.Load(context.Background(), snap, o)
		b.Close()
		if err = errors.Join(err, snap.Close()); err != nil {
			return err
		}
	}
	return nil
}

func (f *fixture) loadAll(columns ...ColumnKey) {
	require.NoError(f.t, f.load(tableStart, tableEnd, f.clock, LoadOptions{Columns: columns}))
}

func (f *fixture) merge(start, end []byte, ts uint64) error {
	b, err := f.s.Begin(start, end, ts)
	if err != nil {
		return err
	}
	defer b.Close()
	return b.Merge(context.Background(), MergeOptions{Pacer: testPacer{}})
}

func tableScan(ts uint64, columns ...ColumnKey) *Scan {
	return &Scan{Start: tableStart, End: tableEnd, Columns: columns, Options: &mvcc.ReadOptions{TS: ts}}
}

func (f *fixture) plan(scan *Scan) *Plan {
	p, err := f.s.Plan(scan)
	require.NoError(f.t, err)
	return p
}

// shape checks a scan of the table at the current timestamp, and describes its plan: B is a stored block, P a patched one, and r a
// span of the row store.
func (f *fixture) shape(columns ...ColumnKey) string {
	return f.shapeOf(tableScan(f.clock, columns...))
}

func (f *fixture) shapeOf(scan *Scan) string {
	p := f.plan(scan)
	defer p.Close()
	f.checkPlan(p, scan, f.expectedRows(scan))
	var shape strings.Builder
	for _, span := range p.Spans {
		if span.FromRows {
			shape.WriteByte('r')
		}
		for _, b := range span.Blocks {
			shape.WriteString(map[bool]string{true: "B", false: "P"}[b.IsStored()])
		}
	}
	return shape.String()
}

// scanRows reads the row store. It continues after locks, and returns those too.
func (f *fixture) scanRows(start, end []byte, o mvcc.ReadOptions) (rows []mvcc.Mutation, locks []*mvcc.LockedError) {
	snap := f.snapshot()
	s, err := mvcc.NewScanner(snap, start, end, o)
	require.NoError(f.t, err)
	defer func() { require.NoError(f.t, errors.Join(s.Close(), snap.Close())) }()
	for {
		key, value, ok, err := s.Next()
		if locked := new(mvcc.LockedError); errors.As(err, &locked) {
			locks = append(locks, locked)
			continue
		}
		if !ok {
			require.NoError(f.t, err)
			return rows, locks
		}
		rows = append(rows, mvcc.Mutation{Key: bytes.Clone(key), Value: bytes.Clone(value)})
	}
}

func compareRowKey(row mvcc.Mutation, key []byte) int { return bytes.Compare(row.Key, key) }

// expectedRows returns the result of a scan that no lock blocks.
func (f *fixture) expectedRows(scan *Scan) []mvcc.Mutation {
	rows, locks := f.scanRows(scan.Start, scan.End, *scan.Options)
	require.Empty(f.t, locks)
	for _, w := range scan.Writes {
		at, found := slices.BinarySearchFunc(rows, w.Key, compareRowKey)
		if found {
			rows = slices.Delete(rows, at, at+1)
		}
		if w.Value != nil {
			rows = slices.Insert(rows, at, w)
		}
	}
	return rows
}

func rowsBetween(rows []mvcc.Mutation, start, end []byte) []mvcc.Mutation {
	from, _ := slices.BinarySearchFunc(rows, start, compareRowKey)
	to, _ := slices.BinarySearchFunc(rows, end, compareRowKey)
	return rows[from:to]
}

// checkPlan checks that the spans tile the scan's range, and that their blocks have exactly the expected rows.
func (f *fixture) checkPlan(p *Plan, scan *Scan, want []mvcc.Mutation) {
	at, buffers := scan.Start, make([]Buffer, len(scan.Columns))
	for _, span := range p.Spans {
		require.True(f.t, bytes.Equal(at, span.Start) && bytes.Compare(at, span.End) < 0, "span [%q, %q) at %q", span.Start, span.End, at)
		rows := 0
		for _, b := range span.Blocks {
			start, end := b.Bounds()
			ordered := slices.IsSortedFunc([][]byte{at, start, end, span.End}, bytes.Compare)
			require.True(f.t, ordered, "block [%q, %q) in [%q, %q)", start, end, at, span.End)
			f.checkBlock(b, scan.Columns, rowsBetween(want, start, end), buffers)
			at, rows = end, rows+b.Rows()
		}
		if at = span.End; !span.FromRows {
			require.Equal(f.t, len(rowsBetween(want, span.Start, span.End)), rows, "rows in [%q, %q)", span.Start, span.End)
		}
	}
	require.Equal(f.t, scan.End, at)
}

func (f *fixture) checkBlock(b *Block, columns []ColumnKey, want []mvcc.Mutation, buffers []Buffer) {
	start, end := b.Bounds()
	require.Equal(f.t, len(want), b.Rows(), "rows of the block [%q, %q)", start, end)
	require.True(f.t, b.Rows() > 0 && b.Rows() <= column.BatchSize, "block of %d rows", b.Rows())
	var pairs kvbatch.Pairs
	for _, row := range want {
		pairs.Append(row.Key, row.Value)
	}
	builders := (&schema{types: testDecoder(columns).Types()}).newBuilders()
	require.NoError(f.t, testDecoder(columns).Decode(&pairs, builders))
	for i, builder := range builders {
		got, err := b.Column(i, &buffers[i])
		require.NoError(f.t, err)
		requireSame(f.t, builder.Array(), column.Plain(got, &buffers[i].Buffer, nil))
		checkBlockZone(f.t, b, i, builder.Array())
	}
}

// checkBlockZone checks what scans conclude from a zone.
func checkBlockZone(t require.TestingT, b *Block, col int, a arrow.Array) {
	z := b.Zone(col)
	if b.IsStored() {
		require.Equal(t, a.Len(), z.Rows)
		checkZone(t, z, a)
		return
	}
	require.True(t, z.Nulls >= a.NullN() && z.Rows-z.Nulls >= a.Len()-a.NullN(), "%+v lacks rows of %v", z, a)
	require.True(t, z.Bounded || z.Nulls == z.Rows || z.Kind == column.Decimal128 || z.Kind == column.Decimal256, "%+v", z)
	for i := 0; z.Bounded && i < a.Len(); i++ {
		if a.IsValid(i) && !zoneHolds(z, a, i) {
			require.Failf(t, "value outside the zone", "%+v lacks %s", z, a.ValueStr(i))
		}
	}
}
