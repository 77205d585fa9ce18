package columnar

import (
	"context"
	"errors"
	"math"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/storage/columnar/vectorindex"
	"github.com/scree-db/scree/storage/mvcc"
)

const testDimensions = 12

func testVector(seed uint32) []byte {
	v, random := make([]float32, testDimensions), rand.New(rand.NewPCG(uint64(seed), 0))
	for i := range v {
		v[i] = float32(random.NormFloat64())
	}
	return arrow.Float32Traits.CastToBytes(v)
}

var (
	searchedColumns = append([]ColumnKey{"vector"}, testColumns...)
	testIndex       = VectorIndex{"vector", vectorindex.Cosine}
	testQuery       = vectorindex.Query{Metric: vectorindex.Cosine, Vector: testVector(1), K: 10, DistanceMax: math.Inf(1)}
)

func grantMemory(int64) bool { return true }

// newIndexedTable returns a table of 1,000 rows in one indexed segment.
func newIndexedTable(t *testing.T) *fixture {
	f := newTable(t, 1000, Options{BlockRows: 100, SegmentBlocks: 12})
	f.loadAll(searchedColumns...)
	f.buildIndexes()
	return f
}

func (f *fixture) buildIndexes() {
	for _, g := range f.s.Segments(nil, nil) {
		require.NoError(f.t, f.s.BuildIndex(context.Background(), g.Start, testIndex, testPacer{}))
	}
}

func blocksOf(p *Plan) (blocks []*Block) {
	for _, span := range p.Spans {
		blocks = append(blocks, span.Blocks...)
	}
	return blocks
}

// searchAll checks that a search which accepts nothing returns each row once, and that gathering gives the values of the blocks. It
// returns the number of rows that have an index.
func (f *fixture) searchAll(scan *Scan) (rows int) {
	p := f.plan(scan)
	defer p.Close()
	f.checkPlan(p, scan, f.expectedRows(scan))
	s, _ := NewSearch(blocksOf(p), 0, testQuery, grantMemory)
	if s == nil {
		return 0
	}
	defer s.Close()
	seen := map[Row]bool{}
	for batch := s.Next(nil, 50, math.Inf(1)); len(batch) > 0; batch = s.Next(batch, 50, math.Inf(1)) {
		for _, row := range batch {
			require.False(f.t, seen[row])
			seen[row] = true
		}
	}
	types := testDecoder(scan.Columns).Types()
	for _, b := range s.Blocks {
		rows += b.Rows()
		var sel []int32
		for row := rows % 3; row < b.Rows(); row += 1 + row%4 {
			sel = append(sel, int32(row))
		}
		for col, ft := range types {
			g := Gatherer{Values: column.NewBuilder(ft, 0)}
			require.NoError(f.t, g.Gather(b, col, sel, column.Ascending(len(sel))))
			whole, err := b.Column(col, nil)
			require.NoError(f.t, err)
			require.True(f.t, array.Equal(column.Gather(column.Plain(whole, nil, nil), sel), g.Values.Array()), scan.Columns[col])
		}
	}
	require.Len(f.t, seen, rows)
	return rows
}

// coldScan leaves the cache empty, so that vectors are read by their locations.
func (f *fixture) coldScan() *Scan {
	scan := tableScan(f.clock, searchedColumns...)
	scan.NoFillCache = true
	return scan
}

// An index serves patched blocks, ranges, own writes and the parts of a cut segment. Merges pass it on without training.
func TestIndexFollowsSegments(t *testing.T) {
	f := newIndexedTable(t)
	f.put(90, 130, "")
	f.put(300, 310, "second")
	f.put(1000, 1100, "new")
	require.Equal(t, 1060, f.searchAll(f.coldScan()))
	part := f.coldScan()
	part.Start, part.End = intKey(250), intKey(750)
	part.Writes = []mvcc.Mutation{{Key: intKey(260)}, {Key: intKey(261), Value: []byte("own")}}
	require.Equal(t, 499, f.searchAll(part))

	require.NoError(t, f.merge(tableStart, tableEnd, f.clock))
	require.Equal(t, 1060, f.searchAll(f.coldScan()))
	require.Equal(t, []IndexInfo{{VectorIndex: testIndex}}, f.s.Segments(nil, nil)[0].Indexes)

	f.put(1100, 6000, "new") // more than a patch holds
	require.Equal(t, 5960, f.searchAll(f.coldScan()))
	require.NoError(t, f.merge(tableStart, tableEnd, f.clock))
	require.Equal(t, 5960, f.searchAll(f.coldScan()))
	require.Equal(t, []IndexInfo{{testIndex, true}}, f.s.Segments(nil, nil)[2].Indexes)
	f.buildIndexes()
	require.Equal(t, []IndexInfo{{testIndex, false}}, f.s.Segments(nil, nil)[2].Indexes)

	require.NoError(t, f.load(intKey(555), tableEnd, f.clock, LoadOptions{Columns: searchedColumns}))
	f.loadAll(searchedColumns...)
	require.Equal(t, 5960, f.searchAll(f.coldScan()))
}

// Indexes survive restarts and crashes, and their files end with them.
func TestIndexFiles(t *testing.T) {
	f := newIndexedTable(t)
	disk := f.s.Stats().DiskBytes
	for _, end := range []func(){f.restart, func() { f.s.Save(); f.crash(vfs.CrashCloneCfg{}) }} {
		end()
		f.loadAll(searchedColumns...)
		require.Equal(t, 1000, f.searchAll(f.coldScan()))
		require.Equal(t, disk, f.s.Stats().DiskBytes)
	}
	f.s.DropIndex(tableStart, tableEnd, testIndex)
	require.Zero(t, f.searchAll(f.coldScan()))
	require.Len(t, f.files(), 1)
	f.buildIndexes()
	require.Len(t, f.files(), 2)
	f.s.Drop(tableStart, tableEnd)
	require.Empty(t, f.files())
}

func (f *fixture) flipByte(name string, offset int64) {
	file, err := f.opts.FS.OpenReadWrite(name, vfs.WriteCategoryUnspecified)
	require.NoError(f.t, err)
	var b [1]byte
	_, err = file.ReadAt(b[:], offset)
	require.NoError(f.t, err)
	b[0]++
	_, err = file.WriteAt(b[:], offset)
	require.NoError(f.t, errors.Join(err, file.Close()))
}

// A damaged index is dropped, and its segment is searched exactly. A damaged vector drops the segment.
func TestDamagedIndex(t *testing.T) {
	f := newIndexedTable(t)
	index := f.s.segments[0].columns["vector"].indexes[testIndex.Metric].Load().file
	f.flipByte(index.name, index.bytes-1)
	f.restart()
	f.loadAll(searchedColumns...)
	require.Zero(t, f.searchAll(f.coldScan()))
	require.Empty(t, f.s.Segments(nil, nil)[0].Indexes)

	f.buildIndexes()
	c := f.s.segments[0].columns["vector"]
	f.flipByte(c.file.name, c.blocks[0].offset+int64(c.blocks[0].length)-1)
	p := f.plan(f.coldScan())
	defer p.Close()
	s, _ := NewSearch(blocksOf(p), 0, testQuery, grantMemory)
	defer s.Close()
	g := Gatherer{Values: column.NewBuilder(column.VectorType(0), 0)}
	require.ErrorContains(t, g.Gather(s.Blocks[0], 0, column.Ascending(100), column.Ascending(100)), "checksum of a vector")
	require.Empty(t, f.s.Segments(nil, nil))
}

// Without room in the cache, builds fail, searches need the query's memory, and wide values come from the row store.
func TestIndexWithinMemory(t *testing.T) {
	f := newTable(t, 0, Options{BlockRows: 1000})
	f.put(0, 1000, strings.Repeat("wide", 100))
	f.loadAll(searchedColumns...)
	f.buildIndexes()
	f.opts.CacheMax = 16 << 10
	f.restart()
	f.loadAll(searchedColumns...)
	require.ErrorContains(t, f.s.BuildIndex(t.Context(), tableStart, testIndex, testPacer{}), "does not fit")
	require.Equal(t, 1000, f.searchAll(f.coldScan()))
	p := f.plan(f.coldScan())
	defer p.Close()
	s, rest := NewSearch(blocksOf(p), 0, testQuery, func(int64) bool { return false })
	require.Nil(t, s)
	g := Gatherer{Values: column.NewBuilder(kindTypes[column.Bytes], 0), Get: func(key []byte) ([]byte, error) { return key, nil }}
	require.NoError(t, g.Gather(rest[0], 2, []int32{7}, []int32{0}))
	require.Equal(t, intKey(7), g.Values.Data)
}
