package columnar

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/decimal128"
	"github.com/apache/arrow/go/v17/arrow/decimal256"
	"github.com/pingcap/tipb/go-tipb"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/kvbatch"
	"github.com/scree-db/scree/storage"
	"github.com/scree-db/scree/storage/mvcc"
)

// kindDecoder has one column of each kind. A row is a number, from which it derives all values, or empty for NULLs.
type kindDecoder struct{}

func (kindDecoder) Types() []*tipb.FieldType { return kindTypes }

func (d kindDecoder) Decode(rows *kvbatch.Pairs, to []*column.Builder) error {
	for row := range rows.Len() {
		d.append(rows.Values.At(row), to)
	}
	return nil
}

func (kindDecoder) append(row []byte, to []*column.Builder) {
	if len(row) == 0 {
		for _, b := range to {
			b.AppendNull()
		}
		return
	}
	v := binary.BigEndian.Uint64(row)
	to[column.Int64].AppendInt64(int64(v))
	to[column.Uint64].AppendUint64(v)
	to[column.Float64].AppendFloat64(float64(int64(v)))
	to[column.Decimal64].AppendInt64(-int64(v))
	to[column.Decimal128].AppendDecimal128(decimal128.New(int64(v), ^v))
	to[column.Decimal256].AppendDecimal256(decimal256.New(v, 1, 2, ^v))
	text := fmt.Appendf(nil, "%x", v)
	if v%1000 == 999 { // too long for a dictionary, and without an upper bound in a zone
		text = append(bytes.Repeat([]byte{0xff}, slotBytes), text...)
	}
	to[column.Bytes].AppendBytes(text)
}

// valueSource produces rows within one frame of reference.
type valueSource struct {
	base, span   uint64
	shift, nulls int // nulls of 4 rows are NULL
}

func (s *valueSource) next(rng *rand.Rand) []byte {
	if rng.IntN(4) < s.nulls {
		return []byte{}
	}
	return binary.BigEndian.AppendUint64(nil, s.base+rng.Uint64N(s.span)<<s.shift)
}

var valueSpans = []uint64{1, 3, 3, 200, 256, 300, 1 << 16, 1 << 32, math.MaxUint64}

type modelVersion struct {
	ts  uint64
	row []byte // nil: deleted
}

// patchModel is a segment of one block, and all versions of its keys.
type patchModel struct {
	t        require.TestingT
	rng      *rand.Rand
	s        *Store
	g        *segment
	decoder  kindDecoder
	versions map[int][]modelVersion
	ts       uint64
	seen     map[string]bool
	buffers  []Buffer
}

// keyStride is the distance between the keys of the base.
const keyStride = 4

func newPatchModel(t require.TestingT, rng *rand.Rand, rows int, source valueSource) *patchModel {
	m := &patchModel{t: t, rng: rng, versions: map[int][]modelVersion{}, buffers: make([]Buffer, len(kindTypes))}
	m.seen = map[string]bool{}
	builder := blockBuilder{columns: (&schema{types: kindTypes}).newBuilders()}
	builder.encoder.preferDictionary = rng.IntN(2) == 0
	for i := 1; i <= rows; i++ {
		row := source.next(rng)
		m.versions[i*keyStride] = []modelVersion{{0, row}}
		builder.keys.Append(intKey(i * keyStride))
		m.decoder.append(row, builder.columns)
	}
	var kinds []column.Kind
	for k := range kindTypes {
		kinds = append(kinds, column.Kind(k))
	}
	m.s = &Store{opts: Options{NewDecoder: func([]byte, []ColumnKey) (Decoder, error) { return m.decoder, nil }}}
	m.g, m.s.cache = cachedSegment(builder.encode(), kinds)
	schema, err := m.s.newSchema(tableStart, m.g.order)
	require.NoError(t, err)
	m.g.delta, err = m.s.newDelta(m.g, schema)
	require.NoError(t, err)
	return m
}

// change applies n changes to keys below limit.
func (m *patchModel) change(n, limit int, source valueSource) {
	changes := make([]change, n)
	first, deletes, pattern := m.rng.IntN(limit), m.rng.IntN(5), m.rng.IntN(5)
	for i := range changes {
		key := []int{m.rng.IntN(limit), m.rng.IntN(limit) &^ (keyStride - 1), first + i, first, first + i%300}[pattern]
		m.ts++
		c := change{key: intKey(key), commitTS: m.ts, row: deleted}
		if m.rng.IntN(4) >= deletes || m.rng.IntN(50) == 0 {
			c.row, c.value = undecoded, source.next(m.rng)
		}
		changes[i], m.versions[key] = c, append(m.versions[key], modelVersion{m.ts, c.value})
	}
	require.NoError(m.t, m.g.delta.apply(changes))
	m.seen["split run"] = m.seen["split run"] || len(m.g.delta.runs) > 1
	m.seen["hot key"] = m.seen["hot key"] || len(m.versions[first]) > runEntriesMax
}

// check compares the blocks of the keys in [from, to) with the model.
func (m *patchModel) check(ts uint64, from, to int) {
	var keys []int
	var rows [][]byte
	for _, key := range slices.Sorted(maps.Keys(m.versions)) {
		versions := m.versions[key]
		n, _ := slices.BinarySearchFunc(versions, ts+1, func(v modelVersion, ts uint64) int { return cmp.Compare(v.ts, ts) })
		if from <= key && key < to && n > 0 && versions[n-1].row != nil {
			keys, rows = append(keys, key), append(rows, versions[n-1].row)
		}
	}
	v := m.s.newView(m.g, m.g.order)
	v.state = m.g.delta.state(m.g.order)
	p := patcher{g: m.g, cache: m.s.cache, state: v.state, opts: committedAt(ts)}
	patches, err := p.patches(intKey(from), intKey(to))
	require.NoError(m.t, err)
	m.seen["overflowing block"] = m.seen["overflowing block"] || len(patches) > len(v.state.runs)
	for _, b := range v.blocks(patches) {
		n := b.Rows()
		require.True(m.t, n > 0 && n <= min(column.BatchSize, len(rows)), "block of %d rows with %d left", n, len(rows))
		start, end := b.Bounds()
		require.True(m.t, bytes.Compare(start, intKey(keys[0])) <= 0 && bytes.Compare(intKey(keys[n-1]), end) < 0, "bounds lack rows")
		require.True(m.t, n == len(keys) || bytes.Compare(end, intKey(keys[n])) <= 0, "bounds include the next row")
		m.checkBlock(b, rows[:n])
		keys, rows = keys[n:], rows[n:]
	}
	require.Empty(m.t, keys)
}

func (m *patchModel) checkBlock(b *Block, rows [][]byte) {
	want := (&schema{types: kindTypes}).newBuilders()
	for _, row := range rows {
		m.decoder.append(row, want)
	}
	for col := range want {
		buf := &m.buffers[col]
		m.checkSelected(b, col, want[col].Array())
		got, err := b.Column(col, buf)
		require.NoError(m.t, err)
		if b.DeltaRows() > 0 && len(b.patch.copies) > 0 {
			base, err := b.baseColumn(col, nil, nil)
			require.NoError(m.t, err)
			m.seen[encodingName(base)+" to "+encodingName(got)] = true
		}
		requireSame(m.t, want[col].Array(), column.Plain(got, &buf.Buffer, nil))
		checkBlockZone(m.t, b, col, want[col].Array())
		if p, ok := got.(*column.Packed); ok { // operators rely on the order of the numbers
			z := zoneOf(want[col].Kind, want[col].Array())
			above := p.IsSigned() && z.Min.Int64 >= int64(p.Base) || !p.IsSigned() && z.Min.Uint64 >= p.Base
			require.True(m.t, above || !z.Bounded, "%+v is below the base %d", z.Min, p.Base)
		}
	}
}

// checkSelected reads two random selections, so that the second one and the whole column follow a partial result in the buffer.
func (m *patchModel) checkSelected(b *Block, col int, want arrow.Array) {
	buf := &m.buffers[col]
	for range 2 {
		sel, oneIn := []int32{}, pick(m.rng, []int{2, 2 * sparseStrings, 2 * sparseStrings, b.Rows()})
		for row := range int32(b.Rows()) {
			if m.rng.IntN(oneIn) == 0 {
				sel = append(sel, row)
			}
		}
		got, err := b.Selected(col, sel, buf)
		require.NoError(m.t, err)
		require.Equal(m.t, b.Rows(), got.Len())
		if len(sel) > 0 {
			requireSame(m.t, column.Gather(want, sel), column.Gather(column.Plain(got, &buf.Buffer, sel), sel))
			m.seen["selected strings"] = m.seen["selected strings"] || !b.IsStored() && buf.partial
		}
	}
}

func encodingName(a arrow.Array) string {
	switch a := a.(type) {
	case *column.Packed:
		return fmt.Sprint("packed ", a.Width)
	case *column.Coded:
		return "dictionary"
	}
	return "plain"
}

// Patched blocks have the rows of the snapshot, for all kinds and encodings, whether or not the added values fit the encoding.
func TestPatchedBlocksMatchModel(t *testing.T) {
	seen := map[string]bool{}
	rapid.Check(t, func(t *rapid.T) {
		rng := rand.New(rand.NewPCG(rapid.Uint64().Draw(t, "seed"), 0))
		source := valueSource{
			base: pick(rng, []uint64{0, 1000, 1<<63 - 2, math.MaxUint64 - 1}), span: pick(rng, valueSpans),
			shift: pick(rng, []int{0, 0, 5, 41}), nulls: pick(rng, []int{0, 0, 0, 1, 1, 4}),
		}
		rows := pick(rng, []int{1, 9, 9, 70, 70, 300, 300, column.BatchSize})
		m := newPatchModel(t, rng, rows, source)
		m.seen = seen
		limit := (rows + 2) * keyStride
		for range 3 {
			added := source
			switch rng.IntN(8) {
			case 0:
				added.span = pick(rng, valueSpans)
			case 1:
				added.base -= pick(rng, []uint64{1, 1 << source.shift})
			case 2:
				added.nulls = rng.IntN(5)
			}
			m.change(pick(rng, []int{1, 1, 3, 3, 20, 20, 20, 400, 400, runEntriesMax + 500}), limit, added)
			m.check(m.ts, 0, math.MaxInt)
			from := rng.IntN(limit)
			m.check(rng.Uint64N(m.ts+1), from, from+1+rng.IntN(2*limit))
		}
	})
	if testing.Short() {
		return // too few cases to meet every event
	}
	for _, event := range []string{
		"split run", "hot key", "overflowing block", "plain to plain", "dictionary to dictionary", "dictionary to plain",
		"packed 0 to packed 0", "packed 1 to packed 1", "packed 2 to packed 2", "packed 4 to packed 4",
		"packed 0 to plain", "packed 1 to plain", "selected strings",
	} {
		require.True(t, seen[event], event)
	}
}

// A dictionary takes new strings up to its capacity, and then gives way to plain strings.
func TestDictionaryOverflow(t *testing.T) {
	m := newPatchModel(t, rand.New(rand.NewPCG(1, 0)), 2000, valueSource{span: 1})
	for entries := 2; entries <= entriesMax+1; entries++ {
		m.ts++
		key, row := entries*keyStride, binary.BigEndian.AppendUint64(nil, uint64(entries))
		m.versions[key] = append(m.versions[key], modelVersion{m.ts, row})
		require.NoError(t, m.g.delta.apply([]change{{key: intKey(key), commitTS: m.ts, row: undecoded, value: row}}))
		if entries >= entriesMax {
			m.check(m.ts, 0, math.MaxInt)
			require.True(t, m.seen["dictionary to dictionary"])
			require.Equal(t, entries > entriesMax, m.seen["dictionary to plain"])
		}
	}
}

// Inserts that overflow blocks and runs are merged into full blocks and segments.
func TestMergeOfLargeDelta(t *testing.T) {
	f := newTable(t, column.BatchSize+100, Options{SegmentBlocks: 2})
	f.loadAll(testColumns...)
	f.put(column.BatchSize+50, 4*column.BatchSize+10, "second")
	f.put(10, 20, "")
	require.Equal(t, "PPPPP", f.shape(testColumns...))
	require.NoError(t, f.merge(tableStart, tableEnd, f.clock))
	require.Equal(t, "BBBB", f.shape(testColumns...))
	require.Len(t, f.s.Segments(nil, nil), 2)
}

// Readers share the cached patches of a run only if they treat its locks alike.
func TestCachedPatchesRespectLocks(t *testing.T) {
	f := newTable(t, 10, Options{BlockRows: 5})
	f.loadAll("value")
	f.put(0, 1, "second")
	prewrite := func(keys ...int) uint64 {
		lock := mvcc.Lock{Type: mvcc.LockPut, Primary: intKey(keys[0]), StartTS: f.tick()}
		var mods []storage.Modify
		for _, i := range keys {
			lock.ShortValue = fmt.Append(nil, "locked ", i)
			mods = append(mods, putMod(storage.CFLock, mvcc.EncodeKey(intKey(i)), lock.Append(nil)))
		}
		f.write(&testWrite{mods: mods})
		return lock.StartTS
	}
	// firstPatch compares a scan with the row store.
	firstPatch := func(o mvcc.ReadOptions) *patch {
		scan := tableScan(o.TS, "value")
		scan.Options = &o
		p := f.plan(scan)
		defer p.Close()
		f.checkPlan(p, scan, f.expectedRows(scan))
		require.True(t, p.MetNewer)
		return p.Spans[0].Blocks[0].patch
	}
	requireBlocked := func(o mvcc.ReadOptions, startTS uint64) {
		_, err := f.s.Plan(&Scan{Start: tableStart, End: tableEnd, Columns: []ColumnKey{"value"}, Options: &o})
		var locked *mvcc.LockedError
		require.ErrorAs(t, err, &locked)
		require.Equal(t, startTS, locked.Info.LockVersion)
	}
	before := f.clock
	first, ts := []uint64{prewrite(1, 2, 7)}, f.clock+100
	ignoring, reading := mvcc.ReadOptions{TS: ts, BypassLocks: first}, mvcc.ReadOptions{TS: ts, AccessLocks: first}
	ignored, read := firstPatch(ignoring), firstPatch(reading)
	require.Len(t, ignored.added, 1)
	require.Len(t, read.added, 3)
	require.Same(t, ignored, firstPatch(ignoring))
	require.Same(t, read, firstPatch(reading))
	require.Same(t, ignored, firstPatch(mvcc.ReadOptions{TS: before}))
	require.Empty(t, firstPatch(mvcc.ReadOptions{TS: before - 1}).added)
	requireBlocked(mvcc.ReadOptions{TS: ts}, first[0])

	second := []uint64{prewrite(3)}
	require.Len(t, firstPatch(mvcc.ReadOptions{TS: ts, AccessLocks: first, BypassLocks: second}).added, 3)
	require.Len(t, firstPatch(mvcc.ReadOptions{TS: ts, AccessLocks: slices.Concat(first, second)}).added, 4)
	require.Len(t, firstPatch(mvcc.ReadOptions{TS: ts, AccessLocks: second, BypassLocks: first}).added, 2)
	requireBlocked(reading, second[0])
}
