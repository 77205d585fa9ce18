package executor

import (
	"slices"

	"github.com/scree-db/scree/executor/agg"
	"github.com/scree-db/scree/executor/optimization"
)

// mergeMoving aggregates moving frames in constant time for each, whatever their width (optimization.IncrementalWindow). It is the
// algorithm of van Herk, Gil and Werman. Pivots divide the rows into blocks, so that each frame contains one pivot. A frame is then
// a running total from the pivot backwards, and one from the pivot forwards:
//
//	rows     . . . . | . . . . | . . . .
//	frame        <---|--->
//
// Precondition: the function is an agg.Runner, p has no fold, and a.args has its rows. Nothing is subtracted, so MIN and MAX
// qualify and floating-point errors do not accumulate.
func (a *frameAgg) mergeMoving(out agg.Accumulator, p *framePart) error {
	a.usage.Record(optimization.IncrementalWindow)
	n := int(p.leaves())
	backward, forward := &a.halves[0], &a.halves[1]
	backward.reset(n)
	forward.reset(n)
	pivot := -1
	for i := p.first; i <= p.last; i++ {
		from, to := int(p.span.from[i]-p.lo), int(p.span.to[i]-p.lo)
		if from >= to {
			continue
		}
		if from > pivot {
			pivot = to
			backward.restarts[n-pivot], forward.restarts[pivot] = true, true
		}
		if from < pivot {
			backward.add(i, n-1-from)
		}
		if to > pivot {
			forward.add(i, to-1)
		}
	}
	order := numbered(n, 0)
	if err := a.mergeHalves(out, forward, order); err != nil {
		return err
	}
	slices.Reverse(order)
	return a.mergeHalves(out, backward, order)
}

// frameHalves lists the parts of frames on one side of their pivots. Rows are numbered in the direction of the running totals.
type frameHalves struct {
	restarts []bool   // by row: it is next to a pivot
	frames   []uint32 // rows of the span
	ends     []int32  // for each of frames, the row that is farthest from the pivot
}

func (h *frameHalves) reset(rows int) {
	h.restarts, h.frames, h.ends = append(h.restarts[:0], make([]bool, rows+1)...), h.frames[:0], h.ends[:0]
}

func (h *frameHalves) add(frame, end int) {
	h.frames, h.ends = append(h.frames, uint32(frame)), append(h.ends, int32(end))
}

// mergeHalves computes running totals, in which row i of a.args is number order[i], and merges them into their frames.
func (a *frameAgg) mergeHalves(out agg.Accumulator, h *frameHalves, order []uint32) error {
	if len(h.frames) == 0 {
		return nil
	}
	totals, err := a.leavesIn(order)
	if err != nil {
		return err
	}
	if err := totals.(agg.Runner).Run(h.restarts[:len(order)], nil, 0); err != nil {
		return err
	}
	state, err := totals.Partial(0, len(order))
	if err != nil {
		return err
	}
	return out.Merge(h.frames, gatherAll(nil, state, h.ends))
}
