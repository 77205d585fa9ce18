package agg

import (
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/executor/wasm"
)

// TypeWasm extends tipb with aggregate functions in WebAssembly. The val of the expression is a marshalled wasm.Function. Gateways
// and stores exchange the number, so it must never change.
const TypeWasm tipb.ExprType = 1_000_001

func newWasm(f *tipb.Expr, args []*tipb.FieldType, ctx *expr.Context) (Accumulator, error) {
	function, err := wasm.ParseFunction(f.Val)
	if err != nil {
		return nil, err
	}
	if !isPartial(f) && column.KindOf(f.FieldType) != column.KindOf(function.Returns) {
		return nil, unsupported(f, "with another type than the function's result")
	}
	return wasm.NewAggregate(function, args, Merges(f), ctx.Wasm)
}
