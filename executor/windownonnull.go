package executor

import (
	"context"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
)

// IgnoreNulls is the val of LEAD, LAG, FIRST_VALUE, LAST_VALUE or NTH_VALUE with IGNORE NULLS. It extends tipb.
const IgnoreNulls = "ignore nulls"

// nonNullValue is a value function with IGNORE NULLS. Its result is the n-th value that is not NULL, counted from the start or the
// end of a range of rows: the frame, or for LEAD and LAG the rows of the partition after or before the current one. Both bounds of
// the ranges ascend, so the function reads each row once and keeps at most n values.
type nonNullValue struct {
	*rowValue
	bounds  func(s *span, i int) (from, to int64)
	n       int64
	fromEnd bool
	next    int64      // the first row that has not been read
	found   []rowDatum // the candidates among the rows that were read, in row order
	bytes   int64      // of found
	charged int64
	charge  func(delta int64) error
}

type rowDatum struct {
	row int64
	datum.Datum
}

// rowDatumBytes estimates the memory of a rowDatum without the bytes of a string.
const rowDatumBytes = 64

// ignoringNulls turns r, the function f with RESPECT NULLS, into the one with IGNORE NULLS. count is its second argument.
func (w *window) ignoringNulls(f *tipb.Expr, r *rowValue, count int64) windowFunc {
	v := &nonNullValue{rowValue: r, n: count, charge: w.chargeState}
	v.fromEnd = f.Tp == tipb.ExprType_Lag || f.Tp == tipb.ExprType_LastValue
	switch f.Tp {
	case tipb.ExprType_Lead:
		w.ahead.partition = true
		v.bounds = func(s *span, i int) (int64, int64) { return s.base + int64(i) + 1, s.partTo[i] }
	case tipb.ExprType_Lag:
		v.bounds = func(s *span, i int) (int64, int64) { return s.partFrom[i], s.base + int64(i) }
	default:
		v.bounds = func(s *span, i int) (int64, int64) { return s.from[i], s.to[i] }
	}
	return v
}

func (v *nonNullValue) keepFrom(next int64) int64 {
	v.rows.forget(v.next)
	return min(next, v.next)
}

func (v *nonNullValue) eval(ctx context.Context, s *span) (arrow.Array, error) {
	v.out.Reset()
	for i := range s.batch.Rows {
		from, to := v.bounds(s, i)
		if err := v.advance(ctx, from, to); err != nil {
			return nil, err
		}
		if int64(len(v.found)) < v.n {
			v.appendDefault(s, i)
			continue
		}
		d := v.found[pick(v.fromEnd, 0, v.n-1)]
		if len(v.out.Data)+len(d.Bytes()) > column.MaxData {
			return nil, errColumnTooLarge()
		}
		if err := d.AppendTo(v.out); err != nil {
			return nil, err
		}
	}
	return v.out.Array(), nil
}

// advance makes found the first or the last n values of the rows [from, to) that are not NULL.
func (v *nonNullValue) advance(ctx context.Context, from, to int64) error {
	for len(v.found) > 0 && v.found[0].row < from {
		v.dropFirst()
	}
	for v.next = max(v.next, from); v.next < to && (v.fromEnd || int64(len(v.found)) < v.n); v.next++ {
		b, at, err := v.rows.at(v.next)
		if err == nil && at == 0 {
			err = v.startBatch(ctx)
		}
		if err != nil {
			return err
		}
		if b.Cols[v.place].IsNull(at) {
			continue
		}
		d := datum.FromColumn(b.Cols[v.place], at, v.out.Type).Clone()
		v.found, v.bytes = append(v.found, rowDatum{v.next, d}), v.bytes+int64(len(d.Bytes())+rowDatumBytes)
		if int64(len(v.found)) > v.n {
			v.dropFirst()
		}
	}
	return nil
}

func (v *nonNullValue) dropFirst() {
	v.bytes -= int64(len(v.found[0].Bytes()) + rowDatumBytes)
	v.found[0], v.found = rowDatum{}, v.found[1:]
}

// startBatch releases the batches that were read, charges the memory of found, and checks for cancellation.
func (v *nonNullValue) startBatch(ctx context.Context) error {
	v.rows.forget(v.next)
	delta := v.bytes - v.charged
	v.charged = v.bytes
	if err := v.charge(delta); err != nil {
		return err
	}
	return ctx.Err()
}
