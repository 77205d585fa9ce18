package executor

import (
	"context"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor/agg"
)

// slidingAgg is a percentile or a DISTINCT aggregate over each row's frame. Both bounds of the frames ascend, so each row enters
// the state once and leaves it at most once. The state cannot spill.
type slidingAgg struct {
	state      agg.Sliding
	from, to   int64   // the rows in state
	head, tail *cursor // read the rows that enter and leave
	fixedStart bool    // rows leave only at the end of their partition
	places     []int   // of the arguments in the log
	args       []arrow.Array
	results    *column.Builder // one for each different frame of a span
	charge     func(delta int64) error
	charged    int64
}

func (w *window) newSlidingAgg(f *tipb.Expr, env *Env) (_ windowFunc, err error) {
	a := &slidingAgg{
		head: w.log.newCursor(), tail: w.log.newCursor(), fixedStart: w.frame.fixedStart(), charge: w.chargeState,
		args: make([]arrow.Array, len(f.Children)), results: column.NewBuilder(f.FieldType, 0),
	}
	var types []*tipb.FieldType
	if a.places, types, err = w.eval.addAll(f.Children); err != nil {
		return nil, err
	}
	a.state, err = agg.NewSliding(f, types, env.Expr)
	return a, err
}

func (a *slidingAgg) keepFrom(next int64) int64 {
	if a.fixedStart {
		return min(next, a.to)
	}
	return min(next, a.from)
}

func (a *slidingAgg) eval(ctx context.Context, s *span) (arrow.Array, error) {
	a.results.Reset()
	picks := make([]int32, s.batch.Rows)
	for i := range picks {
		if from, to := s.from[i], max(s.from[i], s.to[i]); i == 0 || from != a.from || to != a.to {
			if err := a.slide(ctx, from, to); err != nil {
				return nil, err
			}
			if err := a.state.AppendResult(a.results); err != nil {
				return nil, err
			}
		}
		picks[i] = int32(a.results.Len() - 1)
	}
	out := column.NewBuilder(a.results.Type, len(picks))
	if err := appendBounded(out, a.results.Array(), picks); err != nil {
		return nil, err
	}
	return out.Detach(), nil
}

// slide changes the state to that of the rows [from, to).
func (a *slidingAgg) slide(ctx context.Context, from, to int64) error {
	if from > a.from && from >= a.to {
		a.state.Reset()
		a.from, a.to = from, from
	}
	if err := a.apply(ctx, a.tail, a.from, from, a.state.Remove); err != nil {
		return err
	}
	err := a.apply(ctx, a.head, a.to, to, a.state.Add)
	a.from, a.to = from, to
	return err
}

// apply passes the rows [from, to) to change, and charges the state's memory after each batch.
func (a *slidingAgg) apply(ctx context.Context, rows *cursor, from, to int64, change func(args []arrow.Array, i, j int)) error {
	return rows.each(ctx, from, to, func(b Batch, i, j int) error {
		for k, place := range a.places {
			a.args[k] = b.Cols[place]
		}
		change(a.args, i, j)
		from += int64(j - i)
		rows.forget(from)
		delta := a.state.Bytes() - a.charged
		if -stateChargeStep < delta && delta < stateChargeStep {
			return nil
		}
		a.charged += delta
		return a.charge(delta)
	})
}

// stateChargeStep is the least change of a function's state, in bytes, that is charged to the query.
const stateChargeStep = 16 << 10
