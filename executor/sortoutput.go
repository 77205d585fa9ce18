package executor

import (
	"context"
	"errors"
	"io"
	"slices"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/executor/scheduler"
)

// sortLayout describes the rows of a sort.
type sortLayout struct {
	x      *expr.Context
	specs  []sortSpec
	types  []*tipb.FieldType
	places []int // of the sort keys among the columns
}

// rowRange is the rows [from, to) of dense, lasting columns.
type rowRange struct {
	cols     []arrow.Array
	from, to int
}

// keyRange has all rows whose sort keys lie between two bounds. Equal ones are in their original order.
type keyRange struct {
	pieces []rowRange
	wanted int   // the number of its first rows that are returned
	sorted bool  // the pieces need only be concatenated
	bytes  int64 // the memory that it holds, unless its source accounts for that
}

// rangeSorter sorts the ascending key ranges of a rangeSort or a merger.
type rangeSorter struct {
	sortLayout
	next    func(context.Context) (keyRange, error) // io.EOF ends
	workers []rangeWorker
}

// rangeWorker is the memory that a worker reuses.
type rangeWorker struct {
	cols   []*column.Builder
	order  []int32
	words  []uint64
	sorter *sorter
}

// emptyColumns returns the worker's columns without rows.
func (w *rangeWorker) emptyColumns(types []*tipb.FieldType) []*column.Builder {
	if w.cols == nil {
		w.cols = newBuilders(types)
	}
	resetAll(w.cols)
	return w.cols
}

// batchShape describes the batches that sorted rows are copied to.
type batchShape struct{ rows, columns int }

// morsels returns the remaining ranges as a pipeline, of which so many are sorted at a time.
func (r *rangeSorter) morsels(fields []*tipb.FieldType, width int, shape batchShape) *Morsels {
	r.workers = make([]rangeWorker, width)
	return &Morsels{fields: fields, width: width, next: func(ctx context.Context) (morsel, error) {
		keys, err := r.next(ctx)
		return morsel{bytes: keys.bytes, open: func(w *Worker) (Operator, error) {
			batches, err := r.sortRange(w.team.ctx, keys, &r.workers[w.Number], shape)
			return NewValues(fields, batches...), err
		}}, err
	}}
}

// sortNext sorts the next ranges, at most count, and returns their wanted rows. It returns no batch only after the last range.
func (r *rangeSorter) sortNext(ctx context.Context, count int, workers scheduler.Query, shape batchShape) ([]Batch, error) {
	var ranges []keyRange
	for len(ranges) < count {
		keys, err := r.next(ctx)
		if errors.Is(err, io.EOF) {
			break
		} else if err != nil {
			return nil, err
		}
		ranges = append(ranges, keys)
	}
	for len(r.workers) < min(workers.Width(), len(ranges)) {
		r.workers = append(r.workers, rangeWorker{})
	}
	sorted := make([][]Batch, len(ranges))
	err := workers.ForEach(ctx, len(ranges), func(worker, i int) (err error) {
		sorted[i], err = r.sortRange(ctx, ranges[i], &r.workers[worker], shape)
		return err
	})
	return slices.Concat(sorted...), err
}

func (r *rangeSorter) sortRange(ctx context.Context, keys keyRange, w *rangeWorker, shape batchShape) (sorted []Batch, err error) {
	for i, b := range w.emptyColumns(r.types) {
		for _, p := range keys.pieces {
			if s, ok := p.cols[i].(*array.Binary); ok && len(b.Data)+int(s.ValueOffsets()[p.to]-s.ValueOffsets()[p.from]) > column.MaxData {
				return nil, errColumnTooLarge()
			}
			b.AppendRuns(p.cols[i], []column.Run{{Start: int32(p.from), End: int32(p.to)}})
		}
	}
	cols := arrays(w.cols)
	w.order = w.order[:0]
	for _, p := range keys.pieces {
		for range p.to - p.from {
			w.order = append(w.order, int32(len(w.order)))
		}
	}
	if !keys.sorted {
		s := newSorter(ctx, r.x, r.specs, elementsAt(cols, r.places))
		if last := w.sorter; last != nil {
			s.items, s.byWords.spare, s.keys = last.items, last.byWords.spare, last.keys
		}
		w.sorter = s
		if s.sort(w.order, 0); s.stop.err != nil {
			return nil, s.stop.err
		}
	}
	for rows := range slices.Chunk(w.order[:keys.wanted], shape.rows) {
		sorted = append(sorted, batchOfRows(cols[:shape.columns], rows))
	}
	return sorted, nil
}
