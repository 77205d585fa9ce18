package expr

import (
	"encoding/binary"
	"fmt"
	"slices"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/executor/optimization"
)

// compiler turns one tree into nodes, counting them.
type compiler struct {
	input []*tipb.FieldType
	ctx   *Context
	nodes int
	scope *scopeNode // that encloses the current node; nil: none
	sole  int        // the one column that the node compiled last depends on, or noColumn, or manyColumns

	grains map[*tipb.Expr]timeGrain // of the calls that have one

	arguments []node // of the inlined function whose body is being compiled

	unfolded *tipb.Expr // a call that is evaluated only once, so that folding would gain nothing

	ownConstants bool // see FoldConst
}

func compileNode(e *tipb.Expr, input []*tipb.FieldType, ctx *Context) (node, error) {
	if ctx == nil {
		ctx = &Context{}
	}
	c := &compiler{input: input, ctx: ctx}
	return c.compile(e, 1)
}

func (c *compiler) compile(e *tipb.Expr, depth int) (node, error) {
	c.nodes++
	c.sole = noColumn
	switch {
	case e == nil:
		return nil, fmt.Errorf("expr: missing expression")
	case depth > MaxDepth:
		return nil, fmt.Errorf("expr: expression is deeper than %d", MaxDepth)
	case c.nodes > maxNodes:
		return nil, fmt.Errorf("expr: expression has more than %d nodes", maxNodes)
	case e.Tp == tipb.ExprType_ScalarFunc && e.Sig == SigParameter:
		return c.parameter(e)
	case e.Tp == tipb.ExprType_ScalarFunc:
		return c.markedCall(e, depth)
	case e.Tp == tipb.ExprType_ColumnRef:
		return c.columnRef(e)
	default:
		return c.constant(e)
	}
}

func (c *compiler) columnRef(e *tipb.Expr) (node, error) {
	if len(e.Val) < 8 {
		return nil, fmt.Errorf("expr: column reference of %d bytes", len(e.Val))
	}
	offset := decodeInt(e.Val)
	if offset < 0 || offset >= int64(len(c.input)) {
		return nil, fmt.Errorf("expr: column %d of %d", offset, len(c.input))
	}
	c.sole = int(offset)
	ft := c.input[offset]
	return &columnNode{ft: ft, kind: column.KindOf(ft), offset: int(offset), out: vec{scale: scaleOf(ft)}}, nil
}

// callSite is a function call whose arguments are compiled and of the types that the function wants.
type callSite struct {
	*compiler
	fn   *function
	expr *tipb.Expr
	args []node
}

func (c *compiler) call(e *tipb.Expr, depth int) (node, error) {
	if e.Sig == SigInlinedCall {
		return c.inlinedCall(e, depth)
	}
	fn := registry()[e.Sig]
	if fn == nil {
		return nil, &UnsupportedError{What: e.Sig.String()}
	}
	if e.FieldType == nil {
		return nil, fmt.Errorf("expr: %s has no field type", e.Sig)
	}
	if !fn.accepts(len(e.Children)) {
		return nil, fmt.Errorf("expr: %s with %d arguments", e.Sig, len(e.Children))
	}
	if !resultFits(fn.result(), e.FieldType) {
		return nil, fmt.Errorf("expr: %s cannot give type %d", e.Sig, e.FieldType.Tp)
	}
	children := e.Children
	if isIntegerList(e) && c.ctx.Enabled(optimization.InListHashing) {
		c.nodes, children = c.nodes+len(children)-1, children[:1]
	}
	site := &callSite{compiler: c, fn: fn, expr: e, args: make([]node, len(children))}
	sole := noColumn
	if fn.volatile {
		sole = manyColumns
	}
	for k, child := range children {
		arg, err := c.compile(child, depth+1)
		if err != nil {
			return nil, err
		}
		sole = mergeSoleColumn(sole, c.sole)
		if site.args[k], err = coerce(arg, fn.letter(k)); err != nil {
			return nil, fmt.Errorf("expr: argument %d of %s: %w", k+1, e.Sig, err)
		}
	}
	n, err := site.node()
	if err != nil {
		return nil, err
	}
	if c.sole = sole; sole >= 0 {
		n = site.withTimeMemo(n)
	}
	return site.withDictionary(site.fold(n), sole), nil
}

func (s *callSite) node() (node, error) {
	if s.fn.build != nil {
		return s.fn.build(s)
	}
	return s.plainCall(s.fn, s.args...)
}

// plainCall makes the call a callNode that runs the row function or the kernel of fn.
func (s *callSite) plainCall(fn *function, args ...node) (node, error) {
	n := new(callNode).init(s.ctx, fn, s.expr, args)
	var err error
	if fn.row != nil {
		n.run = eachRow(fn.row)
	} else if n.run, err = fn.bind(&n.frame); err != nil {
		return nil, err
	}
	if !s.ctx.Enabled(optimization.NarrowDecimals) {
		n.words = nil
	}
	n.run = n.memoized()
	return n, nil
}

// rowCall makes the node of a call for which a build has chosen the row function and its arguments.
func (s *callSite) rowCall(row rowFn, args []node) (node, error) {
	fn := *s.fn
	fn.row = row
	return s.plainCall(&fn, args...)
}

// foldedBytesMax is the longest constant worth keeping in place of the call that makes it.
const foldedBytesMax = 64 << 10

// fold replaces a call of constants by its value, unless evaluation fails or warns: that belongs to the rows.
func (s *callSite) fold(n node) node {
	if s.fn.volatile || s.expr == s.unfolded || slices.ContainsFunc(s.args, varies) {
		return n
	}
	kept := s.ctx.Warnings
	s.ctx.Warnings = &Warnings{}
	v, err := n.eval(&input{rowset: rowset{n: 1}})
	warned := s.ctx.Warnings.Count > 0
	s.ctx.Warnings = kept
	if err != nil || warned || v.kind == column.Bytes && len(v.str(0)) > foldedBytesMax {
		return n
	}
	c := newConst(n.typ())
	if !v.null(0) {
		out := c.notNull()
		out.copyRow(0, v)
	}
	return c
}

// evalTypes are the letters of the classes of values.
var evalTypes = [...]etype{
	column.EvalInt: etInt, column.EvalReal: etReal, column.EvalDecimal: etDecimal, column.EvalString: etString,
	column.EvalTime: etTime, column.EvalDuration: etDuration, column.EvalJSON: etJSON, column.EvalVector: etVector,
}

// evalType is the way values of a field type are computed with.
func evalType(ft *tipb.FieldType) etype { return evalTypes[column.EvalOf(ft)] }

func isEnum(ft *tipb.FieldType) bool {
	return ft.Tp == column.TypeEnum || ft.Tp == column.TypeSet
}

func resultFits(want etype, ft *tipb.FieldType) bool {
	return want == etAny || evalType(ft) == want && !isEnum(ft)
}

// coerce fits an argument to the evaluation type that a function wants. Types must agree but for what MySQL does without
// a cast: NULL has every type, ENUM and SET are numbers where numbers and names where strings are wanted.
func coerce(n node, want etype) (node, error) {
	ft := n.typ()
	switch have := evalType(ft); {
	case want == etAny:
		return n, nil
	case ft.Tp == column.TypeNull || isNullConst(n) && have != want:
		return newConst(etypes[want].null), nil
	case want == etFloats && column.IsVector(ft):
		return n, nil
	case want == etFloats && have == etVector:
		return withoutHeader(n), nil
	case isEnum(ft) && want == etString:
		return newNames(n), nil
	case isEnum(ft) && want == etInt:
		return asNumber(n), nil
	case isEnum(ft):
		return nil, fmt.Errorf("fieldType is ENUM or SET, want %s", etypes[want].name)
	case have != want:
		return nil, fmt.Errorf("fieldType.tp is %d, %s; want %s", ft.Tp, etypes[have].name, etypes[want].name)
	}
	return n, nil
}

func isNullConst(n node) bool {
	c, ok := n.(*constNode)
	return ok && c.out.null(0)
}

// asNumber gives an ENUM or SET the type of its number.
func asNumber(n node) node {
	ft := &tipb.FieldType{Tp: column.TypeLongLong, Flen: 20, Flag: column.FlagUnsigned}
	switch n := n.(type) {
	case *columnNode:
		return &columnNode{ft: ft, kind: n.kind, offset: n.offset}
	case *constNode:
		return &constNode{ft: ft, out: n.out}
	default:
		return &typedNode{node: n, ft: ft}
	}
}

// typedNode is a node under another type of the same physical form.
type typedNode struct {
	node
	ft *tipb.FieldType
}

func (t *typedNode) typ() *tipb.FieldType { return t.ft }

// newNames turns ENUM and SET numbers to their names.
func newNames(n node) node {
	ft := n.typ()
	out := &tipb.FieldType{Tp: column.TypeVarString, Flen: ft.Flen, Collate: ft.Collate, Charset: ft.Charset}
	return newUnary(&function{spec: "x:s", row: func(f *frame, i int) error {
		num := f.a[0].uint(i)
		if ft.Tp == column.TypeEnum {
			return f.put(i, []byte(value.EnumName(ft.Elems, num)))
		}
		return f.putAppended(i, value.AppendSetNames(f.out.data, ft.Elems, num))
	}}, out, n)
}

// newUnary makes a call that the compiler itself adds.
func newUnary(fn *function, ret *tipb.FieldType, arg node) node {
	call := new(callNode).init(&Context{}, fn, &tipb.Expr{FieldType: ret}, []node{arg})
	call.run = eachRow(fn.row)
	return call
}

func decodeInt(b []byte) int64 { return int64(binary.BigEndian.Uint64(b) ^ 1<<63) }
