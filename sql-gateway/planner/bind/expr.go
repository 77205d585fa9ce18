package bind

import (
	"cmp"
	"slices"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/pingcap/tidb/pkg/parser/opcode"
	"github.com/pingcap/tidb/pkg/parser/test_driver"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/sql-gateway/parse/astutil"
	"github.com/scree-db/scree/sql-gateway/parse/dialect"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// clause is the place in a statement where an expression stands: what its names may mean, whether it may aggregate, and
// the plan below it, to which subqueries attach as joins.
type clause struct {
	b     *builder
	scope *scope
	where string // "where clause", as error messages call it
	plan  *logical.Node
	// group is set above an aggregation (select list, HAVING, ORDER BY): aggregate functions are allowed, and what is not
	// aggregated must come from the group's key.
	group *grouping
	// aliases are the select list's names, where this clause sees them.
	aliases *selectList
	// values are the columns of VALUES(col); nil forbids it.
	values map[string]*name
	// windows is set where window functions are allowed: in the select list and ORDER BY.
	windows *windowing
	// aliasLate: columns of FROM come before aliases, and aliases stand for what they were written as (GROUP BY).
	aliasLate bool
	// columnsFirst: columns of FROM come before aliases (inside of an expression of ORDER BY).
	columnsFirst bool
	item         int // number of the select item, for errors
	// query is the SELECT that the clause is one of; nil for other expressions.
	query *selectBuilder
	// args is set while a subquery that may run on demand is bound.
	args *subqueryArgs
}

func (c *clause) build(node ast.ExprNode) (*scalar.Expr, error) {
	e, err := c.buildNode(node)
	if built := c.b.ctx.Built; built != nil && err == nil {
		built(node, e)
	}
	return e, err
}

func (c *clause) buildNode(node ast.ExprNode) (*scalar.Expr, error) {
	if c.b.depth++; c.b.depth > sqlerr.MaxDepth {
		return nil, sqlerr.TooDeep()
	}
	outer := c.b.position
	c.b.position = outer.enter(node)
	defer func() { c.b.depth, c.b.position = c.b.depth-1, outer }()
	switch n := node.(type) {
	case *ast.ParenthesesExpr:
		return c.build(n.Expr)
	case *ast.ColumnNameExpr:
		return c.column(n.Name)
	case *ast.BinaryOperationExpr:
		return c.binary(n)
	case *ast.UnaryOperationExpr:
		return c.unary(n)
	case *ast.FuncCallExpr:
		if n.FnName.L == ast.Nullif && n.Schema.L == "" && len(n.Args) == 2 && HasSubquery(n.Args[1]) {
			return c.nullIf(n)
		}
		return c.callOrAggregate(n)
	case *ast.FuncCastExpr:
		return c.funcCast(n)
	case *ast.AggregateFuncExpr, *dialect.AggregateCall:
		return c.callOrAggregate(n)
	case *ast.WindowFuncExpr:
		return c.windowFunc(n.Name, &n.Spec, func(c *clause) (*logical.WindowFunc, error) { return c.windowCall(n) })
	case *dialect.JSONValue:
		return c.jsonValue(n)
	case *dialect.EscapedPattern:
		args, err := c.buildAll([]ast.ExprNode{n.Pattern, n.Escape})
		if err != nil {
			return nil, err
		}
		return c.b.LikePattern(args)
	case *ast.BetweenExpr:
		return c.between(n)
	case *ast.PatternInExpr:
		return c.in(n)
	case *ast.PatternLikeOrIlikeExpr:
		return c.like(n)
	case *ast.PatternRegexpExpr:
		return c.regexp(n)
	case *ast.IsNullExpr:
		return c.isNull(n)
	case *ast.IsTruthExpr:
		return c.isTruth(n)
	case *ast.CaseExpr:
		return c.caseWhen(n)
	case *ast.SubqueryExpr:
		return c.scalarSubquery(n)
	case *ast.ExistsSubqueryExpr:
		return c.exists(n, false)
	case *ast.CompareSubqueryExpr:
		return c.compareSubquery(n)
	default:
		return c.leaf(node)
	}
}

func (c *clause) leaf(node ast.ExprNode) (*scalar.Expr, error) {
	switch n := node.(type) {
	case *test_driver.ValueExpr:
		return c.b.literal(n)
	case *dialect.Introduced:
		return c.b.Introduced(n.Bytes, n.Charset)
	case *dialect.Grouping:
		return nil, sqlerr.NotSupported("%s other than as an item of GROUP BY", cmp.Or(strings.ToUpper(string(n.Kind)), "()"))
	case *dialect.NullsGreatest:
		return nil, sqlerr.NotSupported("NULLS FIRST and NULLS LAST other than in ORDER BY")
	case *test_driver.ParamMarkerExpr:
		return c.b.param(n)
	case *ast.VariableExpr:
		return c.variable(n)
	case *ast.ValuesExpr:
		return c.valuesOf(n)
	case *ast.SetCollationExpr:
		return c.collate(n)
	case *ast.PositionExpr:
		return c.position(n)
	case *ast.RowExpr:
		return nil, sqlerr.New(mysql.ErrOperandColumns, 1)
	case *ast.DefaultExpr:
		return c.defaultOf(n)
	case *ast.MatchAgainst:
		return c.matchAgainst(n)
	}
	return nil, sqlerr.NotSupported("%T", node)
}

// condition builds the conjuncts of a WHERE, ON or HAVING. Subqueries that are conjuncts of their own become joins.
func (c *clause) condition(node ast.ExprNode) ([]*scalar.Expr, error) {
	var conds []*scalar.Expr
	outer := c.b.position
	defer func() { c.b.position = outer }()
	for i, part := range splitAndAST(nil, node) {
		c.b.position.skippable = c.b.position.skippable || i > 0
		joined, err := c.conjunct(part)
		if err != nil {
			return nil, err
		}
		if joined {
			continue
		}
		e, err := c.build(part)
		if err != nil {
			return nil, err
		}
		if e, err = c.b.Truth(e); err != nil {
			return nil, err
		}
		if e, err = c.finish(e); err != nil {
			return nil, err
		}
		conds = scalar.SplitAnd(conds, e)
		if e, err = c.multiValuedIndexCond(e); err != nil {
			return nil, err
		}
		if e != nil {
			conds = append(conds, e)
		}
	}
	c.b.position = outer
	return c.hoistUserLocks(conds)
}

// splitAndAST appends the conjuncts of n.
func splitAndAST(dst []ast.ExprNode, n ast.ExprNode) []ast.ExprNode {
	if b, ok := astutil.Unparen(n).(*ast.BinaryOperationExpr); ok && b.Op == opcode.LogicAnd {
		return splitAndAST(splitAndAST(dst, b.L), b.R)
	}
	return append(dst, n)
}

func (b *builder) literal(v *test_driver.ValueExpr) (*scalar.Expr, error) {
	ft := b.Named(scalar.FromParserType(&v.Type, b.ConnType))
	switch v.Kind() {
	case test_driver.KindNull:
		return scalar.NullConst(), nil
	case test_driver.KindInt64:
		ft.Flag |= column.FlagNotNull | column.FlagBoundedLen
		return scalar.Const(datum.NewInt64(v.GetInt64()), ft), nil
	case test_driver.KindUint64:
		return scalar.Const(datum.NewUint64(v.GetUint64()), scalar.WithFlag(ft, column.FlagNotNull|column.FlagUnsigned, 0)), nil
	case test_driver.KindFloat32, test_driver.KindFloat64:
		return scalar.Const(datum.NewFloat64(v.GetFloat64()), scalar.WithFlag(scalar.RealType(), column.FlagNotNull, 0)), nil
	case test_driver.KindMysqlDecimal:
		text := v.GetMysqlDecimal().ToString()
		d, _, err := value.ParseDecimal(text)
		if err != nil {
			return nil, &sqlerr.Error{Code: mysql.ErrDataOutOfRange, Message: err.Error()}
		}
		if value.RoundsDecimal(text) {
			b.warn(value.CodeTruncatedWrong, "Truncated incorrect DECIMAL value: '"+string(text)+"'")
		}
		e := scalar.DecimalConst(d)
		e.Type = scalar.WithFlag(e.Type, column.FlagNotNull, 0)
		return e, nil
	case test_driver.KindString:
		if v.Type.GetFlag()&mysql.UnderScoreCharsetFlag != 0 {
			return b.Introduced([]byte(v.GetString()), v.Type.GetCharset())
		}
		if v.Type.GetCollate() == "" {
			ft.Collate, ft.Charset = b.ConnType.Collate, b.ConnType.Charset
		}
		ft.Flen = int32(len(v.GetString()))
		return scalar.Const(datum.NewString(v.GetString()), scalar.WithFlag(ft, column.FlagNotNull, 0)), nil
	case test_driver.KindBinaryLiteral, test_driver.KindBytes:
		raw := v.GetBytes()
		if v.Type.GetFlag()&mysql.UnderScoreCharsetFlag != 0 {
			return b.Introduced(raw, v.Type.GetCharset())
		}
		e := scalar.Const(datum.NewBytes(raw), scalar.WithFlag(scalar.BinaryType(len(raw)), column.FlagNotNull, 0))
		e.Hex = len(raw) <= 8
		e.Signed = e.Hex && len(raw) < 8 && !mysql.HasUnsignedFlag(v.Type.GetFlag()) && !b.Frozen
		return e, nil
	}
	return nil, sqlerr.NotSupported("literal")
}

func (b *builder) param(p *test_driver.ParamMarkerExpr) (*scalar.Expr, error) {
	if p.Order < 0 || p.Order >= len(b.ctx.Params) {
		return nil, sqlerr.New(mysql.ErrWrongArguments, "EXECUTE")
	}
	d := b.ctx.Params[p.Order]
	if !b.borrowsParams {
		d = d.Clone() // the plan outlives the caller's value
	}
	var ft *tipb.FieldType
	if p.Order < len(b.ctx.ParamTypes) {
		ft = b.ctx.ParamTypes[p.Order]
	}
	e := b.Marker(b.ctx.Markers, p.Order, d, ft)
	at := b.ctx.places[p.Order]
	if at.ft == nil && b.ctx.Markers == scalar.ClientMarkers {
		e = b.WithLength(e, scalar.ParameterLength)
	}
	switch {
	case at.ft != nil && !at.assigned:
		return b.inPlace(e, at)
	case at.forwarded && (b.fixesTypes || at.aggregated) && !b.ctx.DeclaresColumns: // a new column must hold other bytes too
		return b.ForwardedMarker(e), nil
	case b.ctx.Markers == scalar.ClientMarkers:
		return b.anyValue(e, scalar.ParameterLength)
	}
	return e, nil
}

func (c *clause) binary(n *ast.BinaryOperationExpr) (*scalar.Expr, error) {
	if op, ok := scalar.OpcodeCmp[n.Op]; ok {
		return c.comparison(op, n.L, n.R)
	}
	if n.Op == opcode.LogicAnd || n.Op == opcode.LogicOr {
		return c.chain(n)
	}
	operands, err := c.buildOperands(n)
	if err != nil {
		return nil, err
	}
	l, r := operands[0], operands[1]
	if n.Op == opcode.LogicXor {
		return c.b.Logic(tipb.ScalarFuncSig_LogicalXor, "xor", l, r)
	}
	return c.b.Arithmetic(n.Op, l, r)
}

// chain builds a AND b AND ..., or the same with OR, which programs write with thousands of operands: the parser's tree is
// as deep as the chain is long, the one built here is not.
func (c *clause) chain(n *ast.BinaryOperationExpr) (*scalar.Expr, error) {
	var nodes []ast.ExprNode
	for left := n; left != nil; {
		nodes = append(nodes, left.R)
		next, ok := astutil.Unparen(left.L).(*ast.BinaryOperationExpr)
		if !ok || next.Op != n.Op {
			nodes = append(nodes, left.L)
			next = nil
		}
		left = next
	}
	slices.Reverse(nodes)
	operands, err := c.buildAll(nodes)
	if err != nil {
		return nil, err
	}
	if n.Op == opcode.LogicAnd {
		return c.b.LogicAll(tipb.ScalarFuncSig_LogicalAnd, "and", operands)
	}
	return c.b.LogicAll(tipb.ScalarFuncSig_LogicalOr, "or", operands)
}

// byItem is what an item of ORDER BY or GROUP BY says. A number means a column also in parentheses. TRUE and FALSE are constants.
func byItem(it *ast.ByItem) ast.ExprNode {
	e := astutil.Unparen(it.Expr)
	if plus, ok := e.(*ast.UnaryOperationExpr); ok && plus.Op == opcode.Plus {
		e = astutil.Unparen(plus.V)
	}
	v, ok := e.(*test_driver.ValueExpr)
	if ok && v.Kind() == test_driver.KindInt64 && !mysql.HasIsBooleanFlag(v.Type.GetFlag()) {
		return &ast.PositionExpr{N: int(v.GetInt64())}
	}
	return it.Expr
}

func (c *clause) buildAll(nodes []ast.ExprNode) ([]*scalar.Expr, error) {
	out := make([]*scalar.Expr, len(nodes))
	for i, n := range nodes {
		e, err := c.build(n)
		if err != nil {
			return nil, err
		}
		out[i] = e
	}
	return out, nil
}

func (c *clause) unary(n *ast.UnaryOperationExpr) (*scalar.Expr, error) {
	if sub, ok := astutil.Unparen(n.V).(*ast.ExistsSubqueryExpr); ok && (n.Op == opcode.Not || n.Op == opcode.Not2) {
		return c.exists(sub, true)
	}
	v, err := c.build(n.V)
	if err != nil {
		return nil, err
	}
	switch n.Op {
	case opcode.Not, opcode.Not2:
		return c.b.Not(v)
	case opcode.Plus:
		return v, nil
	case opcode.Minus:
		return c.b.Negate(v)
	case opcode.BitNeg:
		return c.b.Invert(v)
	}
	return nil, sqlerr.NotSupported("operator %s", n.Op)
}
