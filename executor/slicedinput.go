package executor

import (
	"context"
	"slices"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/executor/expr"
)

// batchSlicer hands out the selected rows of input batches a few at a time.
type batchSlicer struct {
	withhold func(delta int32) // see Env.Withhold
	input    Batch
	next     int // the first selected row of input that has not been output
	sel      []int32
}

// read returns up to n rows. It pulls another batch from in if the last one is used up.
func (s *batchSlicer) read(ctx context.Context, in Operator, n int) (b Batch, err error) {
	if s.next == 0 {
		if s.input, err = in.Next(ctx); err != nil {
			return Batch{}, err
		}
	}
	b, from := s.input, s.next
	to := min(from+n, b.Len())
	s.next = to % max(b.Len(), 1)
	if from == 0 && to == b.Len() {
		return b, nil
	}
	if s.withhold != nil && from == 0 {
		s.withhold(1)
	} else if s.withhold != nil && s.next == 0 {
		s.withhold(-1)
	}
	s.sel = selectedRows(s.sel, b, from, to)
	b.Sel = s.sel
	return b, nil
}

// slicedInput feeds an operator whose expressions generate long strings. Intermediate results are not charged to the query's
// memory, so few rows at a time keep them small.
type slicedInput struct {
	Operator
	slicer batchSlicer
}

const slicedRows = 64

func (s *slicedInput) Next(ctx context.Context) (Batch, error) {
	return s.slicer.read(ctx, s.Operator, slicedRows)
}

// generatesLongStrings reports whether an expression of e may build long strings from short arguments.
func generatesLongStrings(e *tipb.Executor) bool {
	group := e.GetAggregation()
	exprs := slices.Concat(e.GetSelection().GetConditions(), e.GetProjection().GetExprs(), group.GetGroupBy(), group.GetAggFunc())
	for _, item := range slices.Concat(e.GetTopN().GetOrderBy(), e.GetSort().GetByItems()) {
		exprs = append(exprs, item.GetExpr())
	}
	return slices.ContainsFunc(exprs, func(x *tipb.Expr) bool { return hasLongGenerator(x, expr.MaxDepth) })
}

var stringGenerators = []tipb.ScalarFuncSig{
	tipb.ScalarFuncSig_Repeat, tipb.ScalarFuncSig_Space,
	tipb.ScalarFuncSig_Lpad, tipb.ScalarFuncSig_LpadUTF8, tipb.ScalarFuncSig_Rpad, tipb.ScalarFuncSig_RpadUTF8,
}

func hasLongGenerator(x *tipb.Expr, depth int) bool {
	if slices.Contains(stringGenerators, x.GetSig()) && isWide(x) {
		return true
	}
	return depth > 0 && slices.ContainsFunc(x.GetChildren(), func(child *tipb.Expr) bool { return hasLongGenerator(child, depth-1) })
}
