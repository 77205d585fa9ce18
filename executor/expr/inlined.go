package expr

import (
	"fmt"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/dag"
)

const (
	// SigInlinedCall calls a stored function whose body is part of the expression. Its children are the function's name and SQL
	// mode as constants, the arguments, and the body. Each argument is evaluated once, in the caller's context. The body is
	// evaluated as by a query in the function's SQL mode, unless that has ModeStrictResult.
	SigInlinedCall tipb.ScalarFuncSig = 1_000_051
	// SigParameter stands for an argument in the body. Its child is a constant: the argument's position, from 0. A body has no
	// column references, so code that collects or renumbers them need not know about calls.
	SigParameter tipb.ScalarFuncSig = 1_000_052
)

// ModeStrictResult is a bit in the SQL mode of an inlined call. The body is then evaluated as by an UPDATE in strict mode.
const ModeStrictResult uint64 = 1 << 62

// BodyContext returns the context in which the body of a function with the given SQL mode is evaluated.
func (c *Context) BodyContext(mode uint64) Context {
	const (
		ofWrites  = dag.FlagIgnoreTruncate | dag.FlagInInsert | dag.FlagInUpdateOrDelete | dag.FlagInLoadData
		ofQueries = dag.FlagInSelect | dag.FlagTruncateAsWarning | dag.FlagOverflowAsWarning | dag.FlagDivideByZeroAsWarning
	)
	body := *c
	body.Flags, body.SQLMode = c.Flags&^ofWrites|ofQueries, mode
	if mode&ModeStrictResult != 0 {
		body.EvaluateStrictly()
	}
	return body
}

// EvaluateStrictly makes truncation, overflow and invalid arguments errors, as they are for an UPDATE in strict mode.
func (c *Context) EvaluateStrictly() {
	const lenient = dag.FlagInSelect | dag.FlagTruncateAsWarning | dag.FlagOverflowAsWarning | dag.FlagDivideByZeroAsWarning
	c.Flags = c.Flags&^lenient | dag.FlagInUpdateOrDelete
}

// inlinedNode evaluates the body over a batch whose columns are the arguments.
type inlinedNode struct {
	args   []node
	body   node
	caller *Context
	ctx    Context // of the body; follows caller, whose owner may change it between batches
	// repeatable is true if the arguments may be evaluated again.
	repeatable bool
	views      []column.RowView
	in         input
}

func (c *compiler) inlinedCall(e *tipb.Expr, depth int) (node, error) {
	const leading = 2 // name and SQL mode
	last := len(e.Children) - 1
	if last < leading || e.FieldType == nil {
		return nil, fmt.Errorf("expr: inlined call without a type, name, SQL mode or body")
	}
	mode, ok := integerConstant(e.Children[1])
	if !ok {
		return nil, fmt.Errorf("expr: the SQL mode of an inlined call is not an integer constant")
	}
	n := &inlinedNode{caller: c.ctx, ctx: c.ctx.BodyContext(uint64(mode)), repeatable: !IsVolatile(e)}
	inner := &compiler{ctx: &n.ctx}
	sole := noColumn
	for _, child := range e.Children[leading:last] {
		arg, err := c.compile(child, depth+1)
		if err != nil {
			return nil, err
		}
		sole = mergeSoleColumn(sole, c.sole)
		n.args, inner.input = append(n.args, arg), append(inner.input, arg.typ())
	}
	var err error
	inner.arguments, inner.nodes = n.args, c.nodes
	if n.body, err = inner.compile(e.Children[last], depth+1); err != nil {
		return nil, err
	}
	if ft := n.body.typ(); ft.Tp != e.FieldType.Tp || column.KindOf(ft) != column.KindOf(e.FieldType) {
		return nil, fmt.Errorf("expr: the body of an inlined call does not have the call's type")
	}
	if c.nodes, c.sole = inner.nodes, sole; !n.repeatable {
		c.sole = manyColumns
	}
	n.views, n.in.cols = make([]column.RowView, len(n.args)), make([]arrow.Array, len(n.args))
	return (&callSite{compiler: c, args: n.args}).withDictionary(n, c.sole), nil
}

func integerConstant(e *tipb.Expr) (_ int64, ok bool) {
	if e.GetTp() != tipb.ExprType_Int64 || len(e.Val) < 8 {
		return 0, false
	}
	return decodeInt(e.Val), true
}

// parameter compiles SigParameter.
func (c *compiler) parameter(e *tipb.Expr) (node, error) {
	if len(e.Children) != 1 {
		return nil, fmt.Errorf("expr: parameter with %d arguments", len(e.Children))
	}
	k, ok := integerConstant(e.Children[0])
	if !ok || k < 0 || k >= int64(len(c.arguments)) {
		return nil, fmt.Errorf("expr: parameter is not one of the %d of an inlined call", len(c.arguments))
	}
	if constant, ok := c.arguments[k].(*constNode); ok {
		return constant, nil
	}
	return c.columnRef(e.Children[0])
}

func (n *inlinedNode) typ() *tipb.FieldType { return n.body.typ() }

// eval fails with the error of the first row that has one, as the interpreter does. A batch finds that of the first operator.
func (n *inlinedNode) eval(in *input) (*vec, error) {
	v, err := n.evalBatch(in)
	if err == nil || in.len() <= 1 || !n.repeatable || n.caller.Ended() != nil {
		return v, err
	}
	warnings := n.caller.Warnings
	n.caller.Warnings = nil
	defer func() { n.caller.Warnings = warnings }()
	for k := range in.len() {
		if _, first := n.evalBatch(in.on([]int32{int32(in.at(k))})); first != nil {
			return nil, first
		}
	}
	return nil, err
}

func (n *inlinedNode) evalBatch(in *input) (*vec, error) {
	for k, arg := range n.args {
		if _, ok := arg.(*constNode); ok {
			continue
		}
		v, err := arg.eval(in)
		if err != nil {
			return nil, err
		}
		if v.isConst() {
			return nil, fmt.Errorf("expr: argument %d of an inlined call is not an assignment", k+1)
		}
		n.in.cols[k] = v.array(in.n, &n.views[k])
	}
	n.ctx, n.in.rowset = n.caller.BodyContext(n.ctx.SQLMode), in.rowset
	return n.body.eval(&n.in)
}
