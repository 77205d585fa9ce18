package expr

import (
	"slices"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor/lifetime"
)

// Expr is a compiled expression. It keeps buffers between calls: one goroutine, and a result lives until the next Eval.
type Expr interface {
	// Type is the result's field type.
	Type() *tipb.FieldType
	// Eval computes the expression for the selected rows of b. The result has b.Rows rows, Offset 0, and is defined at
	// the selected rows only. Errors are *value.Error with a MySQL code.
	Eval(b column.Batch) (arrow.Array, error)
	// EvalEncoded is Eval for a receiver that takes a column.Encoded, and decimals of any type in an Int64 array: they are
	// then all of so few digits.
	EvalEncoded(b column.Batch) (arrow.Array, error)
	// LoadFrom lets batches have columns that are nil: from sets those that are looked at.
	LoadFrom(from Loader)
}

// MaxDepth is the greatest depth of an expression tree (TiKV's limit).
const MaxDepth = 1000

// maxNodes is the greatest number of nodes in one expression.
const maxNodes = 1 << 20

// UnsupportedError names a signature or expression kind that this build does not evaluate.
type UnsupportedError struct{ What string }

func (e *UnsupportedError) Error() string { return "expression is not supported: " + e.What }

// Compile checks and compiles e over input columns of the given types. Depth is bounded by MaxDepth; an unknown
// signature is an *UnsupportedError.
func Compile(e *tipb.Expr, input []*tipb.FieldType, ctx *Context) (Expr, error) {
	if ctx == nil {
		ctx = &Context{}
	}
	ctx.Buffers.recount()
	root, err := compileNode(e, input, ctx)
	if err != nil {
		return nil, err
	}
	return &program{ctx: ctx, root: root, guard: lifetime.NewGuard()}, nil
}

// EvalConst evaluates an expression without columns to one row. Nothing changes the result later.
func EvalConst(e *tipb.Expr, ctx *Context) (arrow.Array, error) {
	return (&compiler{ctx: ctx, unfolded: e}).evalConst()
}

// FoldConst is EvalConst for constants that are values of this process, such as variables. As in a column, their JSON is neither
// validated nor copied, so a lookup does not read the whole document. The result may alias e.
func FoldConst(e *tipb.Expr, ctx *Context) (arrow.Array, error) {
	return (&compiler{ctx: ctx, unfolded: e, ownConstants: true}).evalConst()
}

func (cc *compiler) evalConst() (arrow.Array, error) {
	if cc.ctx == nil {
		cc.ctx = &Context{}
	}
	cc.ctx.Buffers.recount()
	root, err := cc.compile(cc.unfolded, 1)
	if err != nil {
		return nil, err
	}
	out, err := (&program{ctx: cc.ctx, root: root}).Eval(column.Batch{Rows: 1})
	if err == nil && cc.ownConstants {
		bytes := 0
		if call, ok := root.(*callNode); ok {
			bytes = call.res.charged.bytes
		}
		cc.ctx.Buffers.noteConstant(cc.unfolded, bytes)
	}
	return out, err
}

// Supported reports whether Compile knows the signature (for the planner's push-down and EXPLAIN).
func Supported(sig tipb.ScalarFuncSig) bool { return registry()[sig] != nil }

// IsSingleUse reports whether the compiled form of e belongs to one statement: it is volatile, or holds a WebAssembly instance.
func IsSingleUse(e *tipb.Expr) bool { return IsVolatile(e) || callsWasm(e) }

func callsWasm(e *tipb.Expr) bool {
	return e.GetSig() == SigWasmCall || slices.ContainsFunc(e.GetChildren(), callsWasm)
}
