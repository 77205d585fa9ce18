package agg

import (
	"math/bits"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/apache/arrow/go/v17/arrow/decimal128"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
)

var (
	_ RunAccumulator = (*count)(nil)
	_ RunAccumulator = (*sum)(nil)
	_ RunAccumulator = (*avg)(nil)
	_ RunAccumulator = (*extreme[int64])(nil)
)

// valid returns the run without the rows in which a is NULL.
func (r Run) valid(a arrow.Array) Run {
	if a.NullN() == 0 {
		return r
	}
	rows, n, bitmap := make([]int32, r.N), 0, a.NullBitmapBytes()
	for k := range rows { // branch-free, because NULLs are unpredictable
		i := r.at(k)
		rows[n] = i
		n += int(bitmap[i>>3] >> (i & 7) & 1)
	}
	return Run{Group: r.Group, Rows: rows[:n], N: n}
}

// countValid returns the number of rows of the run in which a is not NULL.
func (r Run) countValid(a arrow.Array) (n int) {
	if a.NullN() == 0 {
		return r.N
	}
	bitmap := a.NullBitmapBytes()
	for k := range r.N {
		i := r.at(k)
		n += int(bitmap[i>>3] >> (i & 7) & 1)
	}
	return n
}

// at returns the k-th row of the run.
func (r Run) at(k int) int32 {
	if r.Rows == nil {
		return int32(k)
	}
	return r.Rows[k]
}

// UpdateRun implements RunAccumulator.
func (c *count) UpdateRun(run Run, args []arrow.Array) error {
	if len(args) == 1 {
		c.counts[run.Group] += int64(run.countValid(args[0]))
		return nil
	}
	for _, a := range args {
		run = run.valid(a)
	}
	c.counts[run.Group] += int64(run.N)
	return nil
}

// UpdateRun implements RunAccumulator.
func (s *sum) UpdateRun(run Run, args []arrow.Array) error {
	return s.addRun(run.valid(args[0]), args[0])
}

// UpdateRun implements RunAccumulator.
func (a *avg) UpdateRun(run Run, args []arrow.Array) error {
	run = run.valid(args[0])
	a.count.counts[run.Group] += int64(run.N)
	return a.addRun(run, args[0])
}

// UpdateRun implements RunAccumulator.
func (e *extreme[T]) UpdateRun(run Run, args []arrow.Array) error {
	if run = run.valid(args[0]); run.N == 0 {
		return nil
	}
	vals, g := e.values(args[0]), run.Group
	best := vals[run.at(0)]
	if e.seen[g] {
		best = e.best[g]
	}
	if run.Rows == nil && e.foldDense != nil {
		best = e.foldDense(best, vals[:run.N])
	} else {
		for k := range run.N {
			if v := vals[run.at(k)]; e.better(v, best) {
				best = v
			}
		}
	}
	e.best[g], e.seen[g] = best, true
	return nil
}

// TakesEncoded reports whether UpdateRun accepts encoded arguments for f.
func TakesEncoded(f *tipb.Expr) bool {
	switch f.Tp {
	case tipb.ExprType_Count, tipb.ExprType_Sum, tipb.ExprType_Avg:
		return !f.HasDistinct && !Merges(f)
	case tipb.ExprType_Min, tipb.ExprType_Max:
		return !Merges(f) && len(f.Children) == 1 && f.Children[0].FieldType != nil && !isNumber(f.Children[0].FieldType)
	}
	return false
}

func (s *exactSum) addRun(run Run, a arrow.Array) error {
	to := &s.sums[run.Group]
	switch a := a.(type) {
	case *column.Packed:
		to.addPacked(a, run)
	case *array.Int64:
		if run.Rows == nil {
			to.addAll(a.Int64Values())
		} else {
			to.addRows(a.Int64Values(), run.Rows)
		}
	case *array.Uint64:
		for k := range run.N {
			s.addNum(run.Group, decimal128.FromU64(a.Value(int(run.at(k)))))
		}
	case *array.Decimal128:
		for k := range run.N {
			s.addNum(run.Group, a.Value(int(run.at(k))))
		}
	case *array.Decimal256:
		for k := range run.N {
			if err := s.addWide(run.Group, a.Value(int(run.at(k)))); err != nil {
				return err
			}
		}
	}
	return nil
}

// addRows is addAll for the listed rows.
func (s *sum128) addRows(vals []int64, rows []int32) {
	var lo uint64
	var hi int64
	for _, r := range rows {
		v := vals[r]
		lo += uint64(uint32(v))
		hi += v >> 32
	}
	s.addHalves(lo, hi, len(rows))
}

// addPacked sums a frame-of-reference packed column without decoding it: the sum of the offsets, shifted, plus N times the base.
func (s *sum128) addPacked(p *column.Packed, run Run) {
	hi, lo := bits.Mul64(p.SumNumbers(run.Rows), 1<<p.Shift)
	s.add128(hi, lo)
	hi, lo = bits.Mul64(p.Base, uint64(run.N))
	if p.IsSigned() && int64(p.Base) < 0 {
		hi -= uint64(run.N)
	}
	s.add128(hi, lo)
	s.n += int64(run.N)
}

func (s *sum128) add128(hi, lo uint64) {
	var carry uint64
	s.lo, carry = bits.Add64(s.lo, lo, 0)
	s.hi += int64(hi + carry)
}
