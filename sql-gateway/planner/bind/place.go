package bind

import (
	"cmp"
	"slices"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/opcode"
	"github.com/pingcap/tidb/pkg/parser/test_driver"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/sql-gateway/parse/astutil"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// A parameter of a prepared statement takes its type from its place, by the rules that MySQL's manual gives under PREPARE:
//
//   - Beside other operands, as in a + ?, a IN (?) or LEAST(a, ?), it has their type.
//   - As an argument of a function or a cast, it has the type that these take, and in an assignment that of the column.
//   - An expression whose type would come from parameters alone, such as ? * ?, is untyped. It passes its own place on to them.
//
// The place of an untyped expression is recorded before that is built. Its typed peers are therefore built first.

// place is where a parameter stands.
type place struct {
	ft *tipb.FieldType // nil: the parameter keeps the type of its value
	// assigned is set if the parameter is all that a column is assigned, which converts it by its own rules.
	assigned bool
	// forwarded is set if the parameter becomes a column of a query, or goes into a function of several rows. ft is nil.
	forwarded bool
	// aggregated is set in the second case, in which the column that receives the result does not decide the type.
	aggregated bool
	// keepsDecimal is set where MySQL rounds a decimal to a DOUBLE or not, depending on the other parameters of the statement.
	keepsDecimal bool
	// operand is set in arithmetic, where ft is the type of the other operand or of the result.
	operand bool
	// result is set for a value that IF, CASE or COALESCE may return. Beside JSON it is a document, and not a string.
	result bool
	// preferred applies instead of ft if it holds the value. Among strings and other types, it is the type of the first.
	preferred    *tipb.FieldType
	amongStrings bool
	// amongIntegers is set if all typed peers are integers. ft is a decimal if they differ in their signs.
	amongIntegers bool
	// truncated is set if the parameter is compared with the truncated times of a file.
	truncated bool
}

// PlaceType returns the type of the place of a parameter in what has been bound, or nil if it has none.
func (c *Context) PlaceType(marker int) *tipb.FieldType {
	p := c.places[marker]
	switch {
	case p.operand:
		return scalar.OperandPlace(p.ft)
	case p.amongIntegers && scalar.EvalOf(p.ft) == scalar.EvalDecimal:
		return scalar.IntType()
	}
	return cmp.Or(p.preferred, p.ft)
}

// Assigns declares that node, which is bound next, is assigned to a column of type ft.
func (c *Context) Assigns(node ast.ExprNode, ft *tipb.FieldType) {
	if m, ok := astutil.Unparen(node).(*test_driver.ParamMarkerExpr); ok {
		c.setPlace(m, place{ft: ft, assigned: true})
	} else {
		c.place(node, ft)
	}
}

// place gives node the type ft if it is untyped. ft may be nil.
func (c *Context) place(node ast.ExprNode, ft *tipb.FieldType) {
	if ft != nil && ft.Tp != column.TypeNull && c.isUntyped(node) {
		c.passPlace(node, place{ft: ft})
	}
}

func (c *Context) passPlace(node ast.ExprNode, p place) {
	if m, ok := node.(*test_driver.ParamMarkerExpr); ok {
		c.setPlace(m, p)
		return
	}
	operands, numeric := typeSources(node)
	p.operand = p.operand || numeric
	for _, operand := range operands {
		c.passPlace(operand, p)
	}
}

// forward declares that the value of node is passed on as it is, if node is untyped and has no other place.
func (c *Context) forward(node ast.ExprNode) { c.forwardTo(node, place{forwarded: true}) }

// aggregate is forward for the argument of a function of several rows.
func (c *Context) aggregate(node ast.ExprNode) {
	c.forwardTo(node, place{forwarded: true, aggregated: true})
}

func (c *Context) forwardTo(node ast.ExprNode, p place) {
	if m, ok := node.(*test_driver.ParamMarkerExpr); ok && c.places[m.Order].ft == nil {
		c.setPlace(m, p)
	}
	if !c.isUntyped(node) {
		return
	}
	if operands, numeric := typeSources(node); !numeric {
		for _, operand := range operands {
			c.forwardTo(operand, p)
		}
	}
}

// placeAggregated gives the arguments of an aggregate function their places.
func (b *builder) placeAggregated(function tipb.ExprType, args []ast.ExprNode) {
	for _, arg := range args {
		switch {
		case !b.ctx.isUntyped(arg):
		case returnsArgument(function) || function == tipb.ExprType_GroupConcat:
			b.ctx.aggregate(arg)
		case function == tipb.ExprType_Sum || function == tipb.ExprType_Avg:
			b.ctx.passPlace(arg, place{ft: scalar.RealType(), keepsDecimal: true})
		}
	}
}

func (c *Context) setPlace(m *test_driver.ParamMarkerExpr, p place) {
	if c.Markers != scalar.ClientMarkers || m.Order < 0 || m.Order >= len(c.Params) {
		return
	}
	if c.places == nil {
		c.places = map[int]place{} // each row of a long INSERT is bound in a copy of c, and has few markers
	}
	c.places[m.Order] = p
}

// inPlace converts a parameter for its place, which has a type and is not an assignment.
func (b *builder) inPlace(e *scalar.Expr, at place) (*scalar.Expr, error) {
	if at.keepsDecimal && scalar.EvalOf(e.Type) == scalar.EvalDecimal {
		return e, nil
	}
	if at.truncated {
		e = b.TruncatedTime(e)
	}
	if at.operand {
		return b.InArithmetic(e, at.ft)
	}
	if at.result && scalar.EvalOf(at.ft) == scalar.EvalJSON && scalar.EvalOf(e.Type) == scalar.EvalString && !e.IsNull() {
		if document, err := b.As(b.MarkerAsText(e), scalar.EvalJSON); err != nil || document.IsConst() {
			return document, err
		}
	}
	if !at.result && at.preferred == nil && at.ft.Tp == column.TypeDuration && e.Type.Tp == column.TypeDatetime {
		return b.As(e, scalar.EvalDuration) // some drivers send a time of day with a date, such as 1970-01-01
	}
	if at.preferred != nil && !e.IsNull() && !(at.amongStrings && scalar.LosesDigitsIn(e, at.preferred)) {
		if out, err := b.InPlace(e, at.preferred); err != nil || out.IsConst() && scalar.EvalOf(out.Type) != scalar.EvalString {
			return out, err
		}
	}
	return b.InPlace(e, at.ft)
}

// isUntyped reports whether the type of node would come from parameters alone.
func (c *Context) isUntyped(node ast.ExprNode) bool {
	if c.Markers != scalar.ClientMarkers || len(c.Params) == 0 {
		return false
	}
	if _, ok := node.(*test_driver.ParamMarkerExpr); ok {
		return true
	}
	operands, _ := typeSources(node)
	for _, operand := range slices.Backward(operands) { // a chain is deep on its left
		if !c.isUntyped(operand) {
			return false
		}
	}
	return len(operands) > 0
}

// typeSources returns the operands from which node has its type, and whether it converts them to numbers.
func typeSources(node ast.ExprNode) (operands []ast.ExprNode, numeric bool) {
	switch n := node.(type) {
	case *ast.ParenthesesExpr:
		return []ast.ExprNode{n.Expr}, false
	case *ast.UnaryOperationExpr:
		if n.Op == opcode.Minus || n.Op == opcode.Plus {
			return []ast.ExprNode{n.V}, n.Op == opcode.Minus
		}
	case *ast.BinaryOperationExpr:
		if isArithmetic(n.Op) {
			return []ast.ExprNode{n.L, n.R}, true
		}
	case *ast.CaseExpr:
		for _, w := range n.WhenClauses {
			operands = append(operands, w.Result)
		}
		if n.ElseClause != nil {
			operands = append(operands, n.ElseClause)
		}
	case *ast.FuncCallExpr:
		if n.Schema.L == "" && n.FnName.L == ast.Abs {
			return n.Args, true
		}
		if n.Schema.L == "" && n.FnName.L == ast.AnyValue {
			return n.Args, false
		}
		if first, ok := firstPeer(n); ok && n.FnName.L != ast.Field && n.FnName.L != ast.Interval {
			return n.Args[first:], false
		}
	}
	return operands, false
}

func isArithmetic(op opcode.Op) bool {
	switch op {
	case opcode.Plus, opcode.Minus, opcode.Mul, opcode.Div, opcode.IntDiv, opcode.Mod:
		return true
	}
	return false
}

// firstPeer returns the position from which the arguments of a function share a type. ok is false if they do not.
func firstPeer(n *ast.FuncCallExpr) (position int, ok bool) {
	switch n.FnName.L {
	case ast.If:
		position = 1
	case ast.Ifnull, ast.Nullif, ast.Coalesce, ast.Greatest, ast.Least, ast.Field, ast.Interval:
	default:
		return 0, false
	}
	return position, n.Schema.L == "" && position < len(n.Args)
}

// peers builds operands that share a type: add builds the typed ones, and finish the others.
type peers struct {
	c       *clause
	numeric bool // the operands are converted to numbers
	chosen  bool // one of the operands is returned, and they are not compared
	// lossless: a value that the shared type does not hold keeps its own.
	lossless bool
	// firstCollates: only the first typed operand determines the collation.
	firstCollates bool
	// bounds: the operands are those of a BETWEEN, which compares texts beside a date as dates.
	bounds  bool
	typed   []*scalar.Expr
	untyped []ast.ExprNode
	results []**scalar.Expr // of untyped
}

// add sets *result, at the latest in finish.
func (p *peers) add(node ast.ExprNode, result **scalar.Expr) (err error) {
	if p.c.b.ctx.isUntyped(node) {
		p.untyped, p.results = append(p.untyped, node), append(p.results, result)
		return nil
	}
	*result, err = p.c.build(node)
	if err == nil && p.c.b.ctx.Markers == scalar.ClientMarkers && (*result).Type.Tp != column.TypeNull {
		p.typed = append(p.typed, *result)
	}
	return err
}

func (p *peers) finish() (err error) {
	if len(p.untyped) == 0 {
		return nil
	}
	var ft *tipb.FieldType
	for i, e := range p.typed {
		if i == 0 {
			ft = e.Type
		} else {
			ft = scalar.MergeTypes(ft, e.Type)
		}
	}
	at := place{ft: ft, operand: p.numeric, result: p.chosen}
	at.amongIntegers = !slices.ContainsFunc(p.typed, func(e *scalar.Expr) bool { return scalar.EvalOf(e.Type) != scalar.EvalInt })
	if len(p.typed) > 1 && scalar.EvalOf(ft) == scalar.EvalString && !column.IsVector(ft) && !column.IsGeometry(ft) {
		collating := p.typed
		if p.firstCollates {
			collating = collating[:1]
		}
		at.ft = p.c.b.TextType(scalar.DisplayLen(ft), collating...)
		if first := p.typed[0].Type; scalar.EvalOf(first) != scalar.EvalString {
			at.preferred, at.amongStrings = first, true
		}
		isNumber := func(e *scalar.Expr) bool { return scalar.IsNumeric(e.Type) }
		if p.bounds && scalar.EvalOf(p.typed[0].Type) == scalar.EvalTime && !slices.ContainsFunc(p.typed, isNumber) {
			at = place{ft: p.typed[0].Type}
		}
	}
	if len(p.typed) > 1 && scalar.EvalOf(ft) == scalar.EvalTime && scalar.EvalOf(p.typed[0].Type) == scalar.EvalDuration {
		at.ft, at.preferred = p.typed[0].Type, ft // what is no date may be a TIME
	}
	if p.lossless && ft != nil && scalar.EvalOf(ft) != scalar.EvalString {
		at.ft, at.preferred = p.c.b.ConnType, ft
	}
	at.truncated = !p.chosen && slices.ContainsFunc(p.typed, (*scalar.Expr).IsTruncated)
	for i, node := range p.untyped {
		if ft != nil {
			p.c.b.ctx.passPlace(node, at)
		}
		if *p.results[i], err = p.c.build(node); err != nil {
			return err
		}
		*p.results[i] = scalar.LikePeers(*p.results[i], p.typed)
	}
	return nil
}

// buildPeers is buildAll for operands that share a type, from the position first on. p has only options.
func (c *clause) buildPeers(nodes []ast.ExprNode, first int, p peers) ([]*scalar.Expr, error) {
	if !slices.ContainsFunc(nodes[first:], c.b.ctx.isUntyped) {
		return c.buildAll(nodes)
	}
	out, err := c.buildAll(nodes[:first])
	if err != nil {
		return nil, err
	}
	out = append(out, make([]*scalar.Expr, len(nodes)-first)...)
	p.c = c
	for i := first; i < len(nodes); i++ {
		if err := p.add(nodes[i], &out[i]); err != nil {
			return nil, err
		}
	}
	return out, p.finish()
}

// buildOperands builds the operands of arithmetic, of a bit operation or of XOR. A bit operation takes integers or binary strings.
func (c *clause) buildOperands(n *ast.BinaryOperationExpr) (out []*scalar.Expr, err error) {
	nodes, ctx := []ast.ExprNode{n.L, n.R}, c.b.ctx
	switch {
	case isArithmetic(n.Op):
		if m, ok := n.L.(*test_driver.ParamMarkerExpr); ok && n.Op == opcode.Div && ctx.places[m.Order].ft == nil {
			ctx.place(n, scalar.RealType()) // an exact ? / ? would show only four fraction digits
		}
		return c.buildPeers(nodes, 0, peers{numeric: true})
	case n.Op == opcode.LeftShift || n.Op == opcode.RightShift:
		ctx.place(n.R, scalar.IntType())
		return c.buildAll(nodes)
	case n.Op == opcode.LogicXor || ctx.isUntyped(n.L) == ctx.isUntyped(n.R):
		return c.buildAll(nodes)
	}
	typed, untyped := 0, 1
	if ctx.isUntyped(n.L) {
		typed, untyped = 1, 0
	}
	out = make([]*scalar.Expr, len(nodes))
	if out[typed], err = c.build(nodes[typed]); err != nil {
		return nil, err
	}
	switch ft := out[typed].Type; {
	case out[typed].Hex: // the operation decides between bytes and a number
	case scalar.EvalOf(ft) == scalar.EvalString:
		ctx.place(nodes[untyped], ft)
	case scalar.EvalOf(ft) == scalar.EvalTime || scalar.EvalOf(ft) == scalar.EvalDuration:
		ctx.passPlace(nodes[untyped], place{ft: ft, operand: true})
	default:
		ctx.place(nodes[untyped], scalar.IntType())
	}
	out[untyped], err = c.build(nodes[untyped])
	return out, err
}

// buildArguments builds the arguments of a call.
func (c *clause) buildArguments(n *ast.FuncCallExpr) ([]*scalar.Expr, error) {
	if n.FnName.L == ast.Nullif && len(n.Args) == 2 && c.b.ctx.isUntyped(n.Args[0]) { // which is returned, not only compared
		p, out := peers{c: c, lossless: true}, make([]*scalar.Expr, len(n.Args))
		for i, arg := range n.Args {
			if err := p.add(arg, &out[i]); err != nil {
				return nil, err
			}
		}
		return out, p.finish()
	}
	if first, ok := firstPeer(n); ok {
		name := n.FnName.L
		chosen := name == ast.If || name == ast.Ifnull || name == ast.Coalesce
		return c.buildPeers(n.Args, first, peers{chosen: chosen, firstCollates: name == ast.Field})
	}
	for i, arg := range n.Args {
		if c.b.ctx.isUntyped(arg) {
			c.b.ctx.place(arg, scalar.ArgumentPlace(n.FnName.L, i))
		}
	}
	return c.buildAll(n.Args)
}

// placeBeside gives node, a value or a row, the types of the values that it is compared with.
func (c *Context) placeBeside(node ast.ExprNode, values []*scalar.Expr) {
	if c.Markers != scalar.ClientMarkers {
		return
	}
	row, ok := astutil.Unparen(node).(*ast.RowExpr)
	switch {
	case !ok && len(values) == 1 && values[0].IsTruncated() && c.isUntyped(node):
		c.passPlace(node, place{ft: values[0].Type, truncated: true})
	case !ok && len(values) == 1:
		c.place(node, values[0].Type)
	case ok && len(row.Values) == len(values):
		for i, field := range row.Values {
			c.placeBeside(field, values[i:i+1])
		}
	}
}

// comparands builds both sides of a comparison. If the left row has an untyped field, the rows are built pair by pair.
func (c *clause) comparands(ln, rn ast.ExprNode) (l comparand, r []*scalar.Expr, err error) {
	left, right := flatRow(ln), flatRow(rn)
	if len(left) != len(right) || !slices.ContainsFunc(left, c.b.ctx.isUntyped) {
		if l, err = c.operand(ln); err == nil {
			r, err = c.operandLike(l, rn)
		}
		return l, r, err
	}
	for i := range left {
		pair, err := c.buildPeers([]ast.ExprNode{left[i], right[i]}, 0, peers{})
		if err != nil {
			return l, nil, err
		}
		l.values, l.shape, r = append(l.values, pair[0]), append(l.shape, nil), append(r, pair[1])
	}
	return l, r, nil
}

// flatRow returns the fields of a row in which none can be a row itself, and nil for any other node.
func flatRow(node ast.ExprNode) []ast.ExprNode {
	row, ok := astutil.Unparen(node).(*ast.RowExpr)
	if !ok {
		return nil
	}
	for _, field := range row.Values {
		switch astutil.Unparen(field).(type) {
		case *ast.RowExpr, *ast.SubqueryExpr:
			return nil
		}
	}
	return row.Values
}

// isUntypedOperand is isUntyped for a value or a row.
func (c *Context) isUntypedOperand(node ast.ExprNode) bool {
	if row, ok := astutil.Unparen(node).(*ast.RowExpr); ok {
		return !slices.ContainsFunc(row.Values, func(field ast.ExprNode) bool { return !c.isUntyped(field) })
	}
	return c.isUntyped(node)
}

// placeDateArith gives a date and the amount of an interval their types. An amount in several units is text.
func (c *Context) placeDateArith(date, amount ast.ExprNode, unit ast.TimeUnitType) {
	if c.Markers != scalar.ClientMarkers {
		return
	}
	c.place(date, scalar.TimeType(column.TypeDatetime, scalar.MaxFsp))
	switch {
	case unit == ast.TimeUnitSecond:
		c.place(amount, scalar.ClassType(scalar.EvalDecimal))
	case unit <= ast.TimeUnitYear:
		c.place(amount, scalar.IntType())
	}
}
