package agg

import (
	"slices"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/apache/arrow/go/v17/arrow/decimal128"
	"github.com/apache/arrow/go/v17/arrow/decimal256"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor/expr"
)

// StateOfRows returns the partial state of f for groups of one row each, which partial aggregation bypass sends instead of
// grouping. The result is the same as that of Partial after Update or Merge has seen the rows as groups 0, 1, 2 and so on. types
// are the argument types. The result may alias cols.
func StateOfRows(
	f *tipb.Expr, types []*tipb.FieldType, cols []arrow.Array, groups []uint32, ctx *expr.Context,
) ([]arrow.Array, error) {
	if state := rowsAsState(f, types, cols, len(groups)); state != nil {
		return state, nil
	}
	acc, err := New(f, types, ctx)
	if err != nil {
		return nil, err
	}
	acc.Resize(len(groups))
	if Merges(f) {
		err = acc.Merge(groups, cols)
	} else {
		err = acc.Update(groups, cols)
	}
	if err != nil {
		return nil, err
	}
	return acc.Partial(0, len(groups))
}

// rowsAsState is the fast path of StateOfRows, which needs no accumulator. It applies to COUNT, SUM, AVG, MIN, MAX and FIRST if the
// state is a count or a widening of the argument. Otherwise it returns nil.
func rowsAsState(f *tipb.Expr, types []*tipb.FieldType, cols []arrow.Array, rows int) []arrow.Array {
	if hasExactState(f) {
		return nil
	}
	switch f.Tp {
	case tipb.ExprType_Count:
		if !Merges(f) {
			return []arrow.Array{countsOfRows(f.FieldType, cols, rows)}
		}
		if cols[0].NullN() > 0 {
			return nil
		}
	case tipb.ExprType_Avg:
		if Merges(f) || !isNumber(types[0]) {
			return nil
		}
		if sum := widened(cols[0], types[0], sumType(types[0])); sum != nil {
			return []arrow.Array{countsOfRows(bigint(), cols[:1], rows), sum}
		}
		return nil
	case tipb.ExprType_Sum:
		if !isNumber(types[0]) {
			return nil
		}
	case tipb.ExprType_Min, tipb.ExprType_Max, tipb.ExprType_First:
	default:
		return nil
	}
	if state := widened(cols[0], types[0], f.FieldType); state != nil {
		return []arrow.Array{state}
	}
	return nil
}

// countsOfRows returns a column with 1 for each row, or 0 where an argument is NULL.
func countsOfRows(out *tipb.FieldType, cols []arrow.Array, rows int) arrow.Array {
	counts := slices.Repeat([]int64{1}, rows)
	for _, a := range cols {
		valid := column.NullBits(a)
		if valid == nil {
			continue
		}
		for i := range counts {
			counts[i] &= int64(valid[i>>3] >> (i & 7) & 1)
		}
	}
	return integers(out, counts)
}

// widened converts a column from type in to type out. out must have the same physical kind, or be a wider decimal of the same
// scale. Otherwise it returns nil.
func widened(a arrow.Array, in, out *tipb.FieldType) arrow.Array {
	from, to := column.KindOf(in), column.KindOf(out)
	if isDecimal(to) && column.Scale(out) != scaleOf(in) {
		return nil
	}
	words, ok := a.(*array.Int64)
	switch {
	case from == to:
		return a
	case ok && (from == column.Int64 || from == column.Decimal64) && (to == column.Decimal128 || to == column.Decimal256):
		return wideDecimals(words, to)
	}
	return nil
}

// wideDecimals returns a column of the kind Decimal128 or Decimal256 with the given coefficients.
func wideDecimals(a *array.Int64, kind column.Kind) arrow.Array {
	if kind == column.Decimal128 {
		vals := make([]decimal128.Num, a.Len())
		for i, v := range a.Int64Values() {
			vals[i] = decimal128.FromI64(v)
		}
		return column.Primitive(kind, len(vals), arrow.Decimal128Traits.CastToBytes(vals), column.NullBits(a), a.NullN())
	}
	vals := make([]decimal256.Num, a.Len())
	for i, v := range a.Int64Values() {
		vals[i] = decimal256.FromI64(v)
	}
	return column.Primitive(kind, len(vals), arrow.Decimal256Traits.CastToBytes(vals), column.NullBits(a), a.NullN())
}
