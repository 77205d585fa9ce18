package executor

import (
	"cmp"
	"context"
	"errors"
	"io"
	"math"
	"slices"
	"sort"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor/scheduler"
)

// merger cuts sorted inputs into ascending key ranges, which are then sorted like those of a rangeSort, each by itself.
//
//	input 1   | a c f | k m ...
//	input 2   | b d e g h | n ...      =>   (a c f, b d e)   (g h)   ...
//
// A range ends with the first of the current batches to end, so no later row can belong to it. Finding its rows takes a binary search
// in each batch. Equal rows come in the order of the inputs.
type merger struct {
	sortLayout
	inputs   []*mergeInput
	left     int             // the number of rows that are still wanted
	anyOrder bool            // only the range that reaches the limit is sorted
	readers  scheduler.Query // if there are several, they read the next batches of all inputs together
}

// mergeInput has the columns of a sortReader.
type mergeInput struct {
	Operator
	rest  rowRange // of the current batch
	ahead Batch    // the next batch, if it has been read
	err   error    // that has ended the input
}

// NewMerge returns the first limit rows of inputs, each of which is sorted by items. It reads no further than these rows need, and
// does not close the inputs.
//
//	Sort(a, b, ...)  =>  Merge(Sort(a), Sort(b), ...)
func NewMerge(items []*tipb.ByItem, limit uint64, fields []*tipb.FieldType, inputs []Operator, env *Env) (Operator, error) {
	s, err := newSorted(items, NewValues(fields), env)
	if err != nil {
		return nil, err
	}
	s.ready, s.count, s.merge = true, nil, &merger{sortLayout: s.sortLayout, left: int(min(limit, math.MaxInt))}
	s.ranges = &rangeSorter{sortLayout: s.sortLayout, next: s.merge.next}
	for _, in := range inputs {
		r, err := newSortReader(items, in, env)
		if err != nil {
			return nil, err
		}
		s.merge.inputs = append(s.merge.inputs, &mergeInput{Operator: r})
	}
	return sortOp{s}, nil
}

// NewUnorderedMerge returns the rows of NewMerge in any order. Only those near the limit are sorted.
func NewUnorderedMerge(by []*tipb.ByItem, limit uint64, fields []*tipb.FieldType, inputs []Operator, env *Env) (Operator, error) {
	op, err := NewMerge(by, limit, fields, inputs, env)
	if err == nil {
		op.(sortOp).merge.anyOrder = true
	}
	return op, err
}

// readAhead reads the next batch, unless that has been done.
func (in *mergeInput) readAhead(ctx context.Context) {
	if in.ahead.Rows > 0 || in.err != nil {
		return
	}
	if in.ahead, in.err = in.Next(ctx); in.err == nil {
		in.ahead = retainDense(in.ahead, in.Operator)
	}
}

// refill gives a batch to each input that has none and has not ended, and returns the inputs that have one.
func (m *merger) refill(ctx context.Context) (active []*mergeInput, err error) {
	for _, in := range m.inputs {
		if in.rest.from == in.rest.to {
			if in.ahead.Rows == 0 && in.err == nil && m.readers.Width() > 1 { // most of the others will need one soon
				err = m.readers.ForEach(ctx, len(m.inputs), func(_, i int) error {
					m.inputs[i].readAhead(ctx)
					return nil
				})
			}
			if in.readAhead(ctx); in.err != nil && !errors.Is(in.err, io.EOF) || err != nil {
				return nil, cmp.Or(err, in.err)
			}
			in.rest, in.ahead = rowRange{cols: in.ahead.Cols, to: in.ahead.Rows}, Batch{}
		}
		if in.rest.from < in.rest.to {
			active = append(active, in)
		}
	}
	return active, nil
}

// compareRows compares row i of a with the last row of b.
func (m *merger) compareRows(a rowRange, i int, b rowRange) (c int) {
	for k := 0; k < len(m.specs) && c == 0; k++ {
		c = m.specs[k].compareAt(a.cols[m.places[k]], i, b.cols[m.places[k]], b.to-1)
	}
	return c
}

// next returns the next range, or io.EOF.
func (m *merger) next(ctx context.Context) (r keyRange, err error) {
	if m.left == 0 {
		return r, io.EOF
	}
	active, err := m.refill(ctx)
	if len(active) == 0 {
		return r, cmp.Or(err, io.EOF)
	}
	first := slices.MinFunc(active, func(a, b *mergeInput) int { return m.compareRows(a.rest, a.rest.to-1, b.rest) })
	bound, least := first.rest, 1 // the least result of a comparison that excludes a row
	for _, in := range active {
		piece := in.rest
		piece.to = piece.from + sort.Search(piece.to-piece.from, func(i int) bool { return m.compareRows(piece, piece.from+i, bound) >= least })
		if in.rest.from = piece.to; in == first {
			least = 0 // its next batch may begin with equal rows
		}
		if piece.from < piece.to {
			r.pieces, r.wanted = append(r.pieces, piece), r.wanted+piece.to-piece.from
			r.bytes += column.Size(Batch{Cols: piece.cols}) * int64(piece.to-piece.from) / int64(in.rest.to)
		}
	}
	r.sorted = len(r.pieces) == 1 || m.anyOrder && r.wanted <= m.left
	r.wanted = min(r.wanted, m.left)
	m.left -= r.wanted
	return r, nil
}
