package agg

import (
	"context"
	"errors"
	"math/bits"
	"slices"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/executor/scheduler"
)

// index is a table of words that takes all keys at once. It is an array of places, and each key belongs to one. Disjoint ranges of
// places can be filled concurrently.
type index interface {
	finder
	places() int
	// locate writes the place of each word to out.
	locate(words, out []uint64)
	// insert initializes the places of p with its keys, and returns how many are distinct.
	insert(p *indexPart) int
	// numbering is called after all inserts. number, unless it is nil, numbers the keys of a part from its firstKey on, in an order
	// that does not depend on the parts. byRow means that the number of each key is its row then.
	numbering(keys int, unique bool) (number func(*indexPart), byRow bool)
}

// indexBuild fills an index by radix partitioning. Each step is a parallel loop, which reads each key once:
//
//	chunks of rows     encode the keys as words, and sort them by part
//	parts of the index insert the keys; number them; list the rows of each key
//
// The sort is stable, so a part sees its rows in ascending order. One worker has one part, and nothing to sort.
type indexBuild struct {
	ctx       context.Context
	workers   scheduler.Query
	cols      []arrow.Array
	rows      int
	chunkRows int
	chunks    []keyChunk
	parts     []indexPart
}

// keyChunk has the keys of consecutive rows.
type keyChunk struct {
	keyRun
	starts []int32 // of each part in words, and the end; nil if there is one part
}

// keyRun has some keys of a chunk. That of words[i] is in the row first+offsets[i].
type keyRun struct {
	words   []uint64
	offsets []uint16
	first   int32
}

func (r keyRun) row(i int) int32 { return r.first + int32(r.offsets[i]) }

// indexPart is the places [from, to) of an index. The parts before it have firstRow rows, and firstKey distinct keys.
type indexPart struct {
	build              *indexBuild
	number, from, to   int
	rows, keys         int
	firstRow, firstKey int
}

const (
	// indexChunkRows is the number of keys that are partitioned together. They fit in the CPU cache.
	indexChunkRows = 1 << 15
	// partsPerWorker evens out parts of different sizes.
	partsPerWorker = 4
	partsMax       = 256
)

// chunkOffsets is 0, 1, 2 ...
var chunkOffsets = func() (list [indexChunkRows]uint16) {
	for i := range list {
		list[i] = uint16(i)
	}
	return list
}()

func chunkRows(x *expr.Context) int { return expr.Threshold(x, indexChunkRows, 16) }

func newIndexBuild(ctx context.Context, q scheduler.Query, x *expr.Context, cols []arrow.Array, rows int) *indexBuild {
	b := &indexBuild{ctx: ctx, cols: cols, rows: rows, chunkRows: chunkRows(x)}
	b.chunks = make([]keyChunk, max((rows+b.chunkRows-1)/b.chunkRows, 1))
	if b.workers = q.AtMost(len(b.chunks)); b.workers.Width() > 1 {
		optimization.ParallelJoin.Applied()
	}
	return b
}

// forEach is scheduler.Query.ForEach, without its cost for a single task.
func forEach(ctx context.Context, q scheduler.Query, n int, f func(worker, task int) error) error {
	if n == 1 && ctx.Err() == nil {
		return f(0, 0)
	}
	return q.ForEach(ctx, n, f)
}

// columnsOf returns the key columns of a chunk.
func (b *indexBuild) columnsOf(chunk int) (cols []arrow.Array, rows int) {
	if len(b.chunks) == 1 {
		return b.cols, b.rows
	}
	from, to := chunk*b.chunkRows, min((chunk+1)*b.chunkRows, b.rows)
	for _, a := range b.cols {
		s, ok := a.(*array.Binary)
		if !ok {
			cols = append(cols, array.NewSlice(a, int64(from), int64(to)))
			continue
		}
		offsets := slices.Clone(s.ValueOffsets()[from : to+1]) // kernels want them to begin with 0
		first := offsets[0]
		for i := range offsets {
			offsets[i] -= first
		}
		cols = append(cols, column.Binary(to-from, offsets, s.ValueBytes()[first:][:offsets[to-from]], nil, 0))
	}
	return cols, to - from
}

// errKeyTooLarge is the result of encode if some key does not fit the grouper's form.
var errKeyTooLarge = errors.New("agg: a key does not fit in a word")

// encode sets the words of all chunks to the keys in the form of g.
func (b *indexBuild) encode(g *Grouper) error {
	if all, ok := IntegersOf(b.cols[0]); ok && g.form == formWord {
		for i := range b.chunks {
			b.chunks[i].words = all[i*b.chunkRows : min((i+1)*b.chunkRows, b.rows)]
		}
		return nil
	}
	return forEach(b.ctx, b.workers, len(b.chunks), func(_, i int) error {
		encoder := Grouper{cols: g.cols, form: g.form, lanes: g.lanes}
		cols, rows := b.columnsOf(i)
		keys, ok := encoder.encode(cols, rows, false)
		if b.chunks[i].words = keys.words; !ok {
			return errKeyTooLarge
		}
		return nil
	})
}

// IntegersOf returns the bits of the values of an integer column.
func IntegersOf(a arrow.Array) (words []uint64, ok bool) {
	switch a := a.(type) {
	case *array.Int64:
		return arrow.Uint64Traits.CastFromBytes(arrow.Int64Traits.CastToBytes(a.Int64Values())), true
	case *array.Uint64:
		return a.Uint64Values(), true
	}
	return nil, false
}

// fill puts the words of the chunks into an empty table. keys is the number of distinct ones.
func (b *indexBuild) fill(t index) (lists RowLists, keys int, err error) {
	if err := b.partition(t); err != nil {
		return lists, 0, err
	}
	if err := b.eachPart(func(p *indexPart) { p.keys = t.insert(p) }); err != nil {
		return lists, 0, err
	}
	for i := range b.parts {
		b.parts[i].firstKey, keys = keys, keys+b.parts[i].keys
	}
	number, byRow := t.numbering(keys, keys == b.rows)
	if number != nil {
		err = b.eachPart(number)
	}
	if err != nil || byRow {
		return lists, keys, err
	}
	lists = RowLists{Starts: column.Uninitialized[int32](keys + 1), Rows: column.Uninitialized[int32](b.rows)}
	lists.Starts[0] = 0
	err = b.eachPart(func(p *indexPart) { p.list(t.finder(), lists) })
	if ranks, ok := t.(*rankTable); ok && keys == b.rows {
		ranks.numbers, lists = lists.Rows, RowLists{}
	}
	return lists, keys, err
}

// eachPart is a step. After a cancellation, f may have seen only some keys of its part.
func (b *indexBuild) eachPart(f func(*indexPart)) error {
	return forEach(b.ctx, b.workers, len(b.parts), func(_, i int) error {
		f(&b.parts[i])
		return b.ctx.Err()
	})
}

// partition divides the places of t into parts, and sorts each chunk by them.
func (b *indexBuild) partition(t index) error {
	wanted := 1
	if width := b.workers.Width(); width > 1 {
		wanted = min(partsPerWorker*width, partsMax)
	}
	shift := bits.Len(uint((t.places() - 1) / wanted))
	b.parts = make([]indexPart, (t.places()-1)>>shift+1)
	for i := range b.chunks {
		words := b.chunks[i].words
		b.chunks[i] = keyChunk{keyRun: keyRun{words, chunkOffsets[:len(words)], int32(i * b.chunkRows)}}
	}
	if len(b.parts) > 1 {
		scratch := make([][]uint64, b.workers.Width())
		err := b.workers.ForEach(b.ctx, len(b.chunks), func(worker, i int) error {
			c := &b.chunks[i]
			scratch[worker] = resize(scratch[worker], len(c.words))
			t.locate(c.words, scratch[worker])
			c.sort(scratch[worker], shift, len(b.parts))
			return nil
		})
		if err != nil {
			return err
		}
	}
	before := 0
	for i := range b.parts {
		p := &b.parts[i]
		*p = indexPart{build: b, number: i, from: i << shift, to: min((i+1)<<shift, t.places()), firstRow: before}
		for c := range b.chunks {
			p.rows += len(b.chunks[c].of(i).words)
		}
		before += p.rows
	}
	return nil
}

// sort orders the keys by the bits of their places above shift.
func (c *keyChunk) sort(places []uint64, shift, parts int) {
	if slices.IsSorted(places) { // as the keys of a scan often are
		c.starts = make([]int32, parts+1)
		for p := range c.starts {
			at, _ := slices.BinarySearch(places, uint64(p)<<shift)
			c.starts[p] = int32(at)
		}
		return
	}
	var next [partsMax]int32
	for _, at := range places {
		next[at>>(shift&63)%partsMax]++
	}
	c.starts = make([]int32, parts+1)
	for p := range parts {
		c.starts[p+1], next[p] = c.starts[p]+next[p], c.starts[p]
	}
	words, offsets := column.Uninitialized[uint64](len(places)), column.Uninitialized[uint16](len(places))
	for i, k := range c.words {
		at := &next[places[i]>>(shift&63)%partsMax]
		words[*at], offsets[*at] = k, uint16(i)
		*at++
	}
	c.words, c.offsets = words, offsets
}

// of returns the keys of a part.
func (c *keyChunk) of(part int) keyRun {
	if c.starts == nil {
		return c.keyRun
	}
	from, to := c.starts[part], c.starts[part+1]
	return keyRun{c.words[from:to], c.offsets[from:to], c.first}
}

// runs yields the keys of the part in the order of rows, at most missedMax at a time. It ends early if the build is cancelled.
func (p *indexPart) runs(yield func(keyRun) bool) {
	for c := range p.build.chunks {
		all := p.build.chunks[c].of(p.number)
		if len(all.words) > missedMax && p.build.ctx.Err() != nil {
			return
		}
		for from := 0; from < len(all.words); from += missedMax {
			to := min(from+missedMax, len(all.words))
			if !yield(keyRun{all.words[from:to], all.offsets[from:to], all.first}) {
				return
			}
		}
	}
}

// list sorts the rows of the part by key number, into its range of lists.
func (p *indexPart) list(f finder, lists RowLists) {
	ids, keys := column.Uninitialized[int32](p.rows), new(batchKeys)
	next, at := lists.Starts[p.firstKey+1:][:p.keys], 0 // each becomes the end of its key's rows
	clear(next)
	for run := range p.runs {
		keys.words = run.words
		for i, id := range f.find(keys, ids[at:at]) {
			ids[at+i] = id - int32(p.firstKey)
			next[ids[at+i]]++
		}
		at += len(run.words)
	}
	if at < p.rows {
		return
	}
	start := int32(p.firstRow)
	for i, n := range next {
		next[i], start = start, start+n
	}
	for run := range p.runs {
		for i, id := range ids[:len(run.words)] {
			lists.Rows[next[id]] = run.row(i)
			next[id]++
		}
		ids = ids[len(run.words):]
	}
}

// IntegerRange has the bits of the least and the greatest value of a column. Known is false unless the column has integers.
type IntegerRange struct {
	Low, High        uint64
	Known, ascending bool
}

// RangeOf returns the range of a column without NULLs.
func RangeOf(ctx context.Context, q scheduler.Query, x *expr.Context, a arrow.Array) (IntegerRange, error) {
	words, _ := IntegersOf(a)
	if len(words) == 0 {
		return IntegerRange{}, nil
	}
	var sign uint64
	if _, signed := a.(*array.Int64); signed {
		sign = 1 << 63
	}
	size := chunkRows(x)
	ranges := make([]IntegerRange, (len(words)+size-1)/size)
	err := forEach(ctx, q, len(ranges), func(_, i int) error {
		chunk := words[max(i*size-1, 0):min((i+1)*size, len(words))] // with the value before it
		low, high, descents := chunk[0]^sign, chunk[0]^sign, uint64(0)
		for _, w := range chunk {
			low, high = min(low, w^sign), max(high, w^sign)
			descents |= high ^ w ^ sign
		}
		ranges[i] = IntegerRange{low, high, true, descents == 0}
		return nil
	})
	all := ranges[0]
	for _, r := range ranges {
		all = IntegerRange{min(all.Low, r.Low), max(all.High, r.High), true, all.ascending && r.ascending}
	}
	return IntegerRange{all.Low ^ sign, all.High ^ sign, true, all.ascending}, err
}
