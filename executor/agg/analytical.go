package agg

import (
	"errors"
	"fmt"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/value"
)

// The aggregate functions that extend tipb, besides TypeWasm. Gateways and stores exchange the numbers, so they must never change.
const (
	// The bivariate statistics take (y, x) as DOUBLE and ignore rows with a NULL.
	TypeCorr          tipb.ExprType = 1_000_010
	TypeCovarPop      tipb.ExprType = 1_000_011
	TypeCovarSamp     tipb.ExprType = 1_000_012
	TypeRegrAvgX      tipb.ExprType = 1_000_013
	TypeRegrAvgY      tipb.ExprType = 1_000_014
	TypeRegrIntercept tipb.ExprType = 1_000_015
	TypeRegrR2        tipb.ExprType = 1_000_016
	TypeRegrSlope     tipb.ExprType = 1_000_017
	TypeRegrSXX       tipb.ExprType = 1_000_018
	TypeRegrSXY       tipb.ExprType = 1_000_019
	TypeRegrSYY       tipb.ExprType = 1_000_020

	// TypeMaxBy and TypeMinBy take (value, key).
	TypeMaxBy tipb.ExprType = 1_000_030
	TypeMinBy tipb.ExprType = 1_000_031

	// The percentiles take one argument. The val of the expression is a marshalled Percentile.
	TypePercentileCont   tipb.ExprType = 1_000_040
	TypePercentileDisc   tipb.ExprType = 1_000_041
	TypeApproxPercentile tipb.ExprType = 1_000_042
)

// IsBivariate reports whether tp is CORR, a covariance or a regression function.
func IsBivariate(tp tipb.ExprType) bool { return tp >= TypeCorr && tp <= TypeRegrSYY }

// IsPercentile reports whether tp is an exact or approximate percentile.
func IsPercentile(tp tipb.ExprType) bool {
	return tp >= TypePercentileCont && tp <= TypeApproxPercentile
}

// IsAnalytical reports whether tp is one of the functions above. The partial state of each is one column of AnalyticalStateType
// or ExactStateType.
func IsAnalytical(tp tipb.ExprType) bool {
	return IsBivariate(tp) || IsPercentile(tp) || tp == TypeMaxBy || tp == TypeMinBy
}

// AnalyticalStateType returns the type of the partial state of an analytical function: a binary string, NULL for no rows.
func AnalyticalStateType() *tipb.FieldType {
	return &tipb.FieldType{Tp: column.TypeLongBlob, Flen: column.MaxData, Flag: column.FlagBinary, Collate: -63}
}

func newAnalytical(f *tipb.Expr, args []*tipb.FieldType) (Accumulator, error) {
	want := 2
	if Merges(f) || IsPercentile(f.Tp) {
		want = 1
	}
	switch {
	case len(args) != want:
		return nil, unsupported(f, "with this number of arguments")
	case Merges(f) && column.KindOf(args[0]) != column.Bytes:
		return nil, unsupported(f, "with a state that is not a string")
	case IsBivariate(f.Tp):
		return newBivariate(f, args)
	case IsPercentile(f.Tp):
		return newPercentile(f, args[0])
	}
	return newExtremeBy(f, args)
}

// isPartial reports whether the result of f is partial state.
func isPartial(f *tipb.Expr) bool {
	mode := f.GetAggFuncMode()
	return mode == tipb.AggFunctionMode_Partial1Mode || mode == tipb.AggFunctionMode_Partial2Mode
}

// errDamagedState rejects partial state that Partial cannot have produced.
var errDamagedState = errors.New("agg: damaged partial state")

// eachState calls merge for each state of a column of strings that is not NULL. what names the states in errors.
func eachState(groups []uint32, states arrow.Array, what string, merge func(group uint32, state []byte) error) error {
	col, ok := states.(*array.Binary)
	if !ok {
		return fmt.Errorf("agg: %s in a column of %s", what, states.DataType())
	}
	for i, g := range groups {
		if col.IsNull(i) {
			continue
		}
		if err := merge(g, col.Value(i)); err != nil {
			return err
		}
	}
	return nil
}

// stateColumn builds the states of groups [from, to). If encode appends nothing, as for a group without rows, the state is NULL.
func stateColumn(ft *tipb.FieldType, from, to int, encode func(dst []byte, group int) []byte) ([]arrow.Array, error) {
	b := column.NewBuilder(ft, to-from)
	var state []byte
	for g := from; g < to; g++ {
		if state = encode(state[:0], g); len(state) == 0 {
			b.AppendNull()
		} else if err := appendString(b, state); err != nil {
			return nil, err
		}
	}
	return []arrow.Array{b.Detach()}, nil
}

// appendString appends s to a column of strings, unless that would exceed the size of a column.
func appendString(b *column.Builder, s []byte) error {
	if len(b.Data)+len(s) > column.MaxData {
		return value.Errorf(value.CodeMemoryQuota,
			"Your query has been cancelled due to exceeding the allowed memory limit: 2 GiB of strings in one column")
	}
	b.AppendBytes(s)
	return nil
}
