package executor

import (
	"context"
	"io"
	"slices"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/executor/scheduler"
)

// rangeSort is a sample sort of whole rows (optimization.ParallelSort).
//
//	chunks of rows -> sample -> splitters -> each chunk ordered by range -> each range collected from all chunks, and sorted
//
// A chunk and a range both fit in the CPU cache, so no step accesses the whole input at random, and no column has to grow. Ranges
// are sorted when their rows are asked for; those beyond a limit are dropped unsorted. All steps are stable, so the result does not
// depend on the splitters or on the number of workers.
//
// One goroutine calls the methods. Each worker has a chunk or a range to itself, and the chunks are read-only after split.
type rangeSort struct {
	sortLayout
	chunks []*sortChunk
	rows   int
	bytes  int64

	// The other fields are set by split.
	wanted []int // the number of rows to return from each range
	next   int   // the first range that has not been returned
}

// sortChunk holds consecutive rows of the input.
type sortChunk struct {
	pieces []Batch // dense and lasting; only one after reorder
	rows   int
	bytes  int64
	first  int      // the position of its first row in the input
	ranges []uint16 // the range of each row, until the rows are ordered by it
	starts []int32  // of the ranges in that order, and the end of the last
}

const (
	// A chunk of several pieces has at most sortChunkRows rows and sortChunkBytes bytes.
	sortChunkRows  = 64 << 10
	sortChunkBytes = 4 << 20
	// A range has about sortRangeRows rows or sortRangeBytes bytes, unless that would make more than sortRangesMax ranges.
	sortRangeRows  = 32 << 10
	sortRangeBytes = 2 << 20
	sortRangesMax  = 1 << 10
	// sortRowBytes is the memory of the keys and row numbers of a row while it is sorted.
	sortRowBytes = 48
)

func chunkRows(x *expr.Context) int { return expr.Threshold(x, sortChunkRows, 2*loweredBatchRows) }

// add keeps a batch that is dense, lasting and not empty, and holds so much memory.
func (r *rangeSort) add(b Batch, bytes int64) {
	n := len(r.chunks)
	if n == 0 || r.chunks[n-1].rows+b.Rows > chunkRows(r.x) || r.chunks[n-1].bytes+bytes > sortChunkBytes {
		r.chunks = append(r.chunks, &sortChunk{first: r.rows})
	}
	c := r.chunks[len(r.chunks)-1]
	c.pieces, c.rows, c.bytes = append(c.pieces, b), c.rows+b.Rows, c.bytes+bytes
	r.rows, r.bytes = r.rows+b.Rows, r.bytes+bytes
}

// reset forgets all rows.
func (r *rangeSort) reset() { *r = rangeSort{sortLayout: r.sortLayout} }

// rangeCount returns the number of ranges that split makes.
func (r *rangeSort) rangeCount() int {
	n := max(r.rows/expr.Threshold(r.x, sortRangeRows, samplesPerRange), int(r.bytes/sortRangeBytes))
	return max(min(n, sortRangesMax, r.rows/samplesPerRange), 2)
}

// rangeBytes estimates the memory that sorting one range takes.
func (r *rangeSort) rangeBytes() int64 {
	return (r.bytes+int64(sortRowBytes*r.rows))/int64(r.rangeCount()) + 1
}

// split orders each chunk by range, and drops the ranges that have none of the first limit rows. If it drops any, it returns the
// sort keys of a row that is not before any of those that remain.
func (r *rangeSort) split(ctx context.Context, limit int, workers scheduler.Query) (bound []arrow.Array, err error) {
	by, err := r.chooseSplitters(ctx)
	if err != nil {
		return nil, err
	}
	scratch := make([]rangeWorker, workers.Width())
	err = workers.ForEach(ctx, len(r.chunks), func(worker, i int) error {
		by.assign(r.chunks[i], r.places, &scratch[worker])
		return nil
	})
	if err != nil {
		return nil, err
	}
	r.wanted, r.next = nil, 0
	for i := 0; i < by.ranges() && limit > 0; i++ {
		size := 0
		for _, c := range r.chunks {
			size += int(c.starts[i+1] - c.starts[i])
		}
		r.wanted, limit = append(r.wanted, min(size, limit)), limit-size
	}
	if last := len(r.wanted) - 1; last >= 0 && last < len(by.positions) {
		bound = gatherAll(nil, by.keys, []int32{int32(last)})
	}
	return bound, r.reorder(ctx, workers, scratch)
}

// reorder moves the rows of the wanted ranges into their order within each chunk, and drops the others.
func (r *rangeSort) reorder(ctx context.Context, workers scheduler.Query, scratch []rangeWorker) error {
	err := workers.ForEach(ctx, len(r.chunks), func(worker, i int) error {
		r.chunks[i].reorder(len(r.wanted), r.types, &scratch[worker])
		return nil
	})
	if err != nil {
		return err
	}
	r.chunks = slices.DeleteFunc(r.chunks, func(c *sortChunk) bool { return c.rows == 0 })
	r.rows, r.bytes = 0, 0
	for _, c := range r.chunks {
		c.first, r.rows, r.bytes = r.rows, r.rows+c.rows, r.bytes+c.bytes
	}
	return nil
}

// reorder keeps the rows of the first ranges, in the order of these.
func (c *sortChunk) reorder(ranges int, types []*tipb.FieldType, w *rangeWorker) {
	w.order = slices.Grow(w.order[:0], len(c.ranges))[:len(c.ranges)]
	var next [sortRangesMax]int32
	copy(next[:], c.starts)
	for row, at := range c.ranges {
		place := &next[at%sortRangesMax]
		w.order[*place] = int32(row)
		*place++
	}
	kept := Batch{Cols: make([]arrow.Array, len(types)), Rows: int(c.starts[ranges])}
	for i, b := range w.emptyColumns(types) {
		whole := c.pieces[0].Cols[i]
		if len(c.pieces) > 1 {
			for _, p := range c.pieces {
				b.AppendRows(p.Cols[i], nil)
			}
			whole = b.Array()
		}
		kept.Cols[i] = column.Gather(whole, w.order[:kept.Rows])
	}
	c.pieces, c.rows, c.bytes, c.ranges = []Batch{kept}, kept.Rows, column.Size(kept), nil
}

// nextRange returns the next range that has wanted rows, or io.EOF.
func (r *rangeSort) nextRange(context.Context) (keys keyRange, err error) {
	for ; keys.wanted == 0; r.next++ {
		if r.next == len(r.wanted) {
			return keys, io.EOF
		}
		keys = keyRange{wanted: r.wanted[r.next]}
		for _, c := range r.chunks {
			keys.pieces = append(keys.pieces, rowRange{c.pieces[0].Cols, int(c.starts[r.next]), int(c.starts[r.next+1])})
		}
	}
	return keys, nil
}
