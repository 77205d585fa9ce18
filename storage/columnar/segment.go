package columnar

import (
	"bytes"
	"maps"
	"slices"
	"sort"

	"github.com/scree-db/scree/codec/kvbatch"
	"github.com/scree-db/scree/storage/mvcc"
)

// keyRange is a non-empty range of user keys.
type keyRange struct {
	start, end   []byte
	lower, upper []byte // the same bounds, encoded as in the row store
}

func newKeyRange(start, end []byte) keyRange {
	return keyRange{bytes.Clone(start), bytes.Clone(end), mvcc.EncodeKey(start), mvcc.EncodeKey(end)}
}

// overlaps reports whether the range intersects the encoded range [lower, upper). An empty upper bound is open.
func (r *keyRange) overlaps(lower, upper []byte) bool {
	return (len(upper) == 0 || bytes.Compare(r.lower, upper) < 0) && bytes.Compare(lower, r.upper) < 0
}

// contains reports whether an encoded key, with or without a timestamp, is in the range.
func (r *keyRange) contains(key []byte) bool {
	return bytes.Compare(r.lower, key) <= 0 && bytes.Compare(key, r.upper) < 0
}

func (r *keyRange) equal(other *keyRange) bool {
	return bytes.Equal(r.start, other.start) && bytes.Equal(r.end, other.end)
}

// base is the immutable, stored part of a segment. Several segments may share one.
type base struct {
	ts      uint64 // of the snapshot
	blocks  *blockIndex
	keys    *storedColumn
	columns map[ColumnKey]*storedColumn
	order   []ColumnKey // the keys of columns
	files   []*segmentFile
	// smallRows is the block size that LoadOptions.SmallBlocks asked for, or 0.
	smallRows int
}

func (b *base) hasAll(columns []ColumnKey) bool {
	return !slices.ContainsFunc(columns, func(c ColumnKey) bool { return c != NoColumn && b.columns[c] == nil })
}

// addFile adds the columns of a file. It does not modify what the base shares with its copies.
func (b *base) addFile(f *segmentFile) {
	columns := make(map[ColumnKey]*storedColumn, len(b.columns)+len(f.columns))
	maps.Copy(columns, b.columns)
	b.columns, b.files, b.order = columns, append(slices.Clip(b.files), f), slices.Clip(b.order)
	for _, c := range f.columns {
		if c.key == "" {
			b.keys = c
			continue
		}
		if b.columns[c.key] == nil {
			b.order = append(b.order, c.key)
		}
		b.columns[c.key] = c
	}
}

// removeColumn hides a column, which stays in its file. It does not modify what the base shares with its copies.
func (b *base) removeColumn(key ColumnKey) {
	b.columns, b.order = maps.Clone(b.columns), slices.DeleteFunc(slices.Clone(b.order), func(c ColumnKey) bool { return c == key })
	delete(b.columns, key)
}

func (b *base) bytes() (n int64) {
	for _, f := range b.files {
		n += f.bytes + f.indexBytes
	}
	return n
}

// segment is the columnar copy of a key range. Attaching, detaching, cutting and merging replace it with another segment, so that
// a plan that has chosen it is not affected.
type segment struct {
	keyRange
	base
	clipped bool   // the base may have rows outside the range
	delta   *delta // nil: detached

	// Guarded by Store.mu.
	state   segmentState
	log     changeLog
	queued  bool      // in Store.dirty
	size    deltaSize // when the log was last applied
	charged int64     // the segment's share of Store.deltaBytes
	// collectedTS is the highest timestamp of a record that has been removed from the row store. If it is above ts, the row store
	// may have lost the evidence that a row of the base was deleted.
	collectedTS uint64
	until       uint64 // of a retired segment: the highest timestamp that it serves
	used        uint64 // Store.uses at the last plan
	caughtUp    uint64 // size.changes when it was installed
}

type segmentState uint8

const (
	segmentDropped segmentState = iota // or not installed yet
	segmentLive
	// segmentRetired is a segment that a newer base has replaced. It receives no more changes, and serves older snapshots.
	segmentRetired
)

// detached returns a detached copy of a part of the segment.
func (g *segment) detached(r keyRange) *segment {
	return &segment{keyRange: r, base: g.base, clipped: g.clipped || !r.equal(&g.keyRange), collectedTS: g.collectedTS, used: g.used}
}

// rows returns the number of base rows in the segment's range, which is an estimate if the segment is clipped.
func (g *segment) rows() int64 {
	if !g.clipped {
		return g.blocks.total
	}
	return min(int64(g.blocks.marksBetween(g.start, g.end))*MarkRows, g.blocks.total)
}

// MarkRows is the distance between the keys of a block that are kept in memory.
const MarkRows = 128

// blockIndex is the sparse index of a base. The sampled keys (marks) share one allocation, which the garbage collector need not
// scan. Its fields are exported for gob.
type blockIndex struct {
	Marks  kvbatch.Strings // every MarkRows-th key of each block, ascending
	Blocks []blockInfo
	total  int64 // rows
}

type blockInfo struct {
	Mark   int32 // index of the block's first key in Marks
	Rows   int32
	Prefix int32 // length of the prefix that the key column omits
}

func (x *blockIndex) add(rows, prefix int, marks *kvbatch.Strings) {
	x.Blocks = append(x.Blocks, blockInfo{Mark: int32(x.Marks.Len()), Rows: int32(rows), Prefix: int32(prefix)})
	for i := range marks.Len() {
		x.Marks.Append(marks.At(i))
	}
	x.total += int64(rows)
}

// starts returns the number of each block's first row in the base.
func (x *blockIndex) starts() []int32 {
	starts := make([]int32, len(x.Blocks))
	for i := 1; i < len(starts); i++ {
		starts[i] = starts[i-1] + x.Blocks[i-1].Rows
	}
	return starts
}

func (x *blockIndex) firstKey(block int) []byte { return x.Marks.At(int(x.Blocks[block].Mark)) }

func (x *blockIndex) marks(block int) kvbatch.Strings {
	b := x.Blocks[block]
	return x.Marks.Slice(int(b.Mark), int(b.Mark+(b.Rows+MarkRows-1)/MarkRows))
}

// blocksBefore returns the number of blocks whose first key is less than key.
func (x *blockIndex) blocksBefore(key []byte) int {
	return sort.Search(len(x.Blocks), func(i int) bool { return bytes.Compare(x.firstKey(i), key) >= 0 })
}

// marksBetween returns the number of marks in [start, end).
func (x *blockIndex) marksBetween(start, end []byte) int {
	before := func(key []byte) int {
		return sort.Search(x.Marks.Len(), func(i int) bool { return bytes.Compare(x.Marks.At(i), key) >= 0 })
	}
	return before(end) - before(start)
}
