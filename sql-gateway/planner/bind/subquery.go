package bind

import (
	"slices"
	"strconv"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/pingcap/tidb/pkg/parser/opcode"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/sql-gateway/parse/astutil"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// subquery builds the query of a subquery expression, which may refer to the clause's names.
func (c *clause) subquery(node ast.ExprNode) (*rel, error) {
	r, at, err := c.bindSubquery(node)
	if err != nil {
		return nil, err
	}
	return r, c.checkEarlySubquery(node, r, at)
}

// bindSubquery is subquery without checkEarlySubquery. It also returns the subquery's position.
func (c *clause) bindSubquery(node ast.ExprNode) (*rel, position, error) {
	sub, ok := astutil.Unparen(node).(*ast.SubqueryExpr)
	if !ok {
		return nil, position{}, sqlerr.NotSupported("%T as a subquery", node)
	}
	owner, at := c.scope.owner, c.b.position
	c.scope.owner, c.b.position = c, position{skippable: c.maySkip(), outerBranch: at.branch || at.outerBranch}
	defer func() { c.scope.owner, c.b.position = owner, at }()
	r, err := c.b.query(sub.Query, c.scope, c.scope.ctes)
	if err == nil && hasHint(sub.Query, "no_decorrelate") {
		if c.b.keeps == nil {
			c.b.keeps = map[logical.Node]bool{}
		}
		c.b.keeps[r.node] = true
	}
	return r, at, err
}

// isIndependent reports whether a query refers to nothing outside of it but results of other independent subqueries.
func (b *builder) isIndependent(n logical.Node) bool { return len(b.outerReferences(n)) == 0 }

// outerReferences returns the columns of enclosing queries that n refers to.
func (b *builder) outerReferences(n logical.Node) scalar.ColumnSet {
	free := logical.FreeColumns(n)
	for _, s := range b.scalars {
		for _, c := range s.Out {
			delete(free, c)
		}
	}
	return free
}

// scalar gives the single row of a subquery: constants, if it is independent, else columns of an apply under the clause's plan.
func (c *clause) scalar(r *rel) ([]*scalar.Expr, error) {
	sole := soleExpression(r)
	if sole != nil && sole.IsConst() { // as in MySQL, (SELECT 0x31) is still a number, and (SELECT 20) a year of two digits
		return []*scalar.Expr{sole}, nil
	}
	out := make([]*scalar.Expr, len(r.cols))
	// Each row of a select list or SET clause gets its own random value. A predicate gets one for all rows: MySQL's result for
	// id = (SELECT id FROM t ORDER BY RAND() LIMIT 1), any number of rows in quadratic time, is of no use.
	perRow := c.plan != nil && c.where == "field list" && logical.IsRandom(r.node)
	if c.b.isIndependent(r.node) && !perRow {
		if err := c.b.plainValues(r); err != nil {
			return nil, err
		}
		s := &logical.ScalarSubquery{Node: r.node, Deferred: c.maySkip()}
		for i, col := range r.cols {
			from := col
			if col.Exact != nil {
				from = col.Exact
			}
			value := c.b.NewColumn(scalar.Nullable(from.Type), "ScalarQueryCol#"+strconv.Itoa(len(c.b.scalars)+1))
			value.InheritCoercion(scalar.Ref(from))
			s.Cols, s.Out = append(s.Cols, from), append(s.Out, value)
			out[i] = scalar.Ref(value)
			if from != col {
				var err error
				if out[i], err = c.b.Rounded(value, col.Type); err != nil {
					return nil, err
				}
			}
		}
		c.b.scalars = append(c.b.scalars, s)
		return out, nil
	}
	if c.plan == nil {
		return nil, sqlerr.NotSupported("correlated subquery in %s", c.where)
	}
	a := &logical.Apply{
		Join: logical.Join{Kind: logical.JoinLeft, Right: r.node}, Keep: c.b.keeps[r.node],
		Scalar: true, Single: !logical.AtMostOneRow(r.node),
	}
	for _, col := range withExact(r.cols) {
		col.Type = scalar.Nullable(col.Type)
	}
	for i, col := range r.cols {
		if out[i] = scalar.Ref(col); sole != nil { // (SELECT c) is c
			continue
		}
		var err error
		if out[i], err = c.b.plainValue(out[i]); err != nil {
			return nil, err
		}
	}
	c.place(a, &a.Join)
	return out, c.deferErrors(a, out)
}

// plainValues converts the columns of a scalar subquery. As in MySQL, an ENUM or SET becomes a string without a number, and
// ZEROFILL is dropped.
func (b *builder) plainValues(r *rel) error {
	changes := func(c *scalar.Column) bool { return scalar.IsEnumSet(c.Type) || c.Type.Flag&column.FlagZerofill != 0 }
	if !slices.ContainsFunc(r.cols, changes) {
		return nil
	}
	var exprs []*scalar.Expr
	for _, c := range withExact(r.cols) {
		e, err := b.plainValue(scalar.Ref(c))
		if err != nil {
			return err
		}
		exprs = append(exprs, e)
	}
	p := b.newProject(r.node, exprs)
	r.node, r.cols = p, p.Out[:len(r.cols)]
	return nil
}

func (b *builder) plainValue(e *scalar.Expr) (*scalar.Expr, error) {
	if e.Type.Flag&column.FlagZerofill != 0 && e.Type.Tp != column.TypeYear {
		return b.Cast(e, scalar.WithFlag(e.Type, 0, column.FlagZerofill))
	}
	return b.enumAsText(e)
}

func (b *builder) enumAsText(e *scalar.Expr) (*scalar.Expr, error) {
	if !scalar.IsEnumSet(e.Type) {
		return e, nil
	}
	return b.Cast(e, scalar.StringType(scalar.DisplayLen(e.Type), e.Type))
}

func (c *clause) scalarSubquery(n *ast.SubqueryExpr) (*scalar.Expr, error) {
	r, args, err := c.valueSubquery(n)
	if err != nil {
		return nil, err
	}
	if len(r.cols) != 1 {
		return nil, sqlerr.New(mysql.ErrOperandColumns, 1)
	}
	if args != nil {
		return c.b.callSubquery(r, args, false)
	}
	if e := c.inlinedEffect(r); e != nil {
		return c.b.enumAsText(e)
	}
	row, err := c.scalar(r)
	if err != nil {
		return nil, err
	}
	return row[0], nil
}

// inlinedEffect returns the expression with side effects that replaces the scalar subquery r, or nil. As in MySQL, the effects then
// happen when, and as often as, the enclosing expression needs the value.
func (c *clause) inlinedEffect(r *rel) *scalar.Expr {
	if e := soleExpression(r); e != nil && e.HasEffect() && (c.where == "field list" || !c.b.isIndependent(r.node)) {
		return e
	}
	return nil
}

// soleExpression returns e if r is SELECT e without any clause, and otherwise nil.
func soleExpression(r *rel) *scalar.Expr {
	p, ok := r.node.(*logical.Project)
	if !ok || len(p.Exprs) != 1 {
		return nil
	}
	if v, ok := p.Child.(*logical.Values); !ok || len(v.Rows) != 1 || len(v.Out) > 0 {
		return nil
	}
	return p.Exprs[0]
}

// conjunct joins a subquery that is a condition of its own: EXISTS, IN and their negations. It reports false for
// anything else.
func (c *clause) conjunct(node ast.ExprNode) (joined bool, err error) {
	not := false
	for {
		node = astutil.Unparen(node)
		u, ok := node.(*ast.UnaryOperationExpr)
		if !ok || u.Op != opcode.Not && u.Op != opcode.Not2 {
			break
		}
		not, node = !not, u.V
	}
	if c.plan == nil {
		return false, nil
	}
	if !not {
		if cond, ok, err := c.matchConjunct(node); ok || err != nil {
			*c.plan = logical.NewSelect(*c.plan, []*scalar.Expr{cond})
			return ok, err
		}
	}
	switch n := node.(type) {
	case *ast.ExistsSubqueryExpr:
		if !c.readsAssignment(n.Sel) {
			return c.existsJoin(n, not != n.Not)
		}
	case *ast.PatternInExpr:
		if sel := subqueryOfIn(n); sel != nil && !c.readsAssignment(sel) {
			return true, c.inJoin(n.Expr, sel, not != n.Not)
		}
	case *ast.CompareSubqueryExpr:
		switch {
		case c.readsAssignment(n.R):
		case n.Op == opcode.EQ && !n.All:
			return true, c.inJoin(n.L, n.R, not)
		case n.Op == opcode.NE && n.All:
			return true, c.inJoin(n.L, n.R, !not)
		}
	}
	return false, nil
}

// attach joins the clause's plan with a subquery. It returns the apply if the subquery is correlated, and nil otherwise.
func (c *clause) attach(j logical.Join) *logical.Apply {
	outer := (*c.plan).Columns()
	if c.windows != nil {
		outer = slices.Concat(outer, scalar.SortedColumns(c.windows.outs))
	}
	if !logical.IsCorrelated(j.Right, outer) {
		c.place(&j, &j)
		return nil
	}
	a := &logical.Apply{Join: j, Keep: c.b.keeps[j.Right]}
	c.place(a, &a.Join)
	return a
}

// place makes the clause's plan the left side of n, whose join is j. A join that uses window functions goes above the windows.
func (c *clause) place(n logical.Node, j *logical.Join) {
	if c.windows != nil && c.windows.postpone(n, j) {
		return
	}
	j.Left, *c.plan = *c.plan, n
}

func semiKind(not bool) logical.JoinKind {
	if not {
		return logical.JoinAnti
	}
	return logical.JoinSemi
}

// existsJoin joins an EXISTS; an independent one is a condition on all rows at once.
func (c *clause) existsJoin(n *ast.ExistsSubqueryExpr, not bool) (bool, error) {
	c.b.ignoreStar(n)
	r, err := c.subquery(n.Sel)
	if err != nil {
		return false, err
	}
	c.b.lockFirstOnly(r.node)
	if !c.b.isIndependent(r.node) {
		c.attach(logical.Join{Kind: semiKind(not), Right: r.node})
		return true, nil
	}
	e := c.existsConst(r)
	if not {
		if e, err = c.b.Not(e); err != nil {
			return false, err
		}
	}
	*c.plan = logical.NewSelect(*c.plan, []*scalar.Expr{e})
	return true, nil
}

// existsConst is the outcome of an independent EXISTS, known before the plan opens.
func (c *clause) existsConst(r *rel) *scalar.Expr {
	b := c.b
	s := &logical.ScalarSubquery{Node: &logical.Limit{Child: r.node, Count: 1}, Exists: true, Deferred: c.maySkip()}
	s.Out = []*scalar.Column{b.NewColumn(scalar.WithFlag(scalar.BoolType(), column.FlagNotNull, 0), "ScalarQueryCol#"+strconv.Itoa(len(b.scalars)+1))}
	b.scalars = append(b.scalars, s)
	return scalar.Ref(s.Out[0])
}

func (c *clause) exists(n *ast.ExistsSubqueryExpr, not bool) (*scalar.Expr, error) {
	c.b.ignoreStar(n)
	r, args, err := c.valueSubquery(n.Sel)
	if err != nil {
		return nil, err
	}
	c.b.lockFirstOnly(r.node)
	var e *scalar.Expr
	switch {
	case args != nil:
		e, err = c.b.callSubquery(r, args, true)
	case c.b.isIndependent(r.node):
		e = c.existsConst(r)
	default:
		e, err = c.mark(logical.Join{Right: r.node})
	}
	if err != nil {
		return nil, err
	}
	if not != n.Not {
		return c.b.Not(e)
	}
	return e, nil
}

// mark attaches a join whose outcome is a column.
func (c *clause) mark(j logical.Join) (*scalar.Expr, error) {
	if c.plan == nil {
		return nil, sqlerr.NotSupported("correlated subquery in %s", c.where)
	}
	j.Kind, j.Mark = logical.JoinMark, c.b.NewColumn(scalar.BoolType(), "")
	out := []*scalar.Expr{scalar.Ref(j.Mark)}
	if a := c.attach(j); a != nil {
		if err := c.deferErrors(a, out); err != nil {
			return nil, err
		}
	}
	return out[0], nil
}

// inPairs builds the two sides of IN and the equalities between them.
func (c *clause) inPairs(left, sel ast.ExprNode) (*rel, []*scalar.Expr, error) {
	row, err := c.operand(left)
	if err != nil {
		return nil, nil, err
	}
	r, err := c.subquery(sel)
	if err != nil {
		return nil, nil, err
	}
	if err := row.shape.check(flatShape(len(r.cols))); err != nil {
		return nil, nil, err
	}
	l := row.values
	pairs := make([]*scalar.Expr, len(l))
	for i := range l {
		if l[i], err = c.finish(l[i]); err != nil {
			return nil, nil, err
		}
		right := scalar.Ref(r.cols[i])
		if sole := soleExpression(r); sole != nil && sole.IsConst() && (sole.Hex || l[i].Type.Tp == column.TypeYear) {
			right = sole // see clause.scalar
		}
		if pairs[i], err = c.b.Compare(scalar.CmpEQ, c.oncePerRow(l[i]), right); err != nil {
			return nil, nil, err
		}
	}
	return r, pairs, nil
}

// oncePerRow computes a random operand below the join with a subquery, which would evaluate it for each pair of rows.
func (c *clause) oncePerRow(e *scalar.Expr) *scalar.Expr {
	if c.plan == nil || !e.IsVolatile() || e.HasEffect() || c.windows != nil && e.Touches(c.windows.outs) {
		return e
	}
	col := c.b.ColumnOf(e)
	*c.plan = logical.WithColumn(*c.plan, col, e)
	return scalar.Ref(col)
}

func (c *clause) inJoin(left, sel ast.ExprNode, not bool) error {
	r, pairs, err := c.inPairs(left, sel)
	if err != nil {
		return err
	}
	j := logical.Join{Kind: semiKind(not), Right: r.node}
	for _, p := range pairs {
		if not && !scalar.NotNull(p.Type) {
			j.NullAware = append(j.NullAware, p)
		} else {
			j.On = append(j.On, p)
		}
	}
	c.attach(j)
	return nil
}

// subqueryOfIn returns the subquery that n searches, or nil if it has a list. The parser takes IN ((SELECT ...)) for a list.
func subqueryOfIn(n *ast.PatternInExpr) ast.ExprNode {
	if len(n.List) == 1 {
		if sel, ok := astutil.Unparen(n.List[0]).(*ast.SubqueryExpr); ok {
			return sel
		}
	}
	return n.Sel
}

func (c *clause) inMark(left, sel ast.ExprNode, not bool) (*scalar.Expr, error) {
	e, err := c.isIn(left, sel)
	if err != nil || !not {
		return e, err
	}
	return c.b.Not(e)
}

func (c *clause) isIn(left, sel ast.ExprNode) (*scalar.Expr, error) {
	if c.readsAssignment(sel) {
		return c.compareOnDemand(left, scalar.CmpEQ, false, sel)
	}
	r, pairs, err := c.inPairs(left, sel)
	if err != nil {
		return nil, err
	}
	return c.mark(logical.Join{Right: r.node, NullAware: pairs})
}

// compareSubquery is x op ANY/ALL (subquery). Orders compare with the extreme, equality with both of them, and mind emptiness and NULLs
// by counts.
func (c *clause) compareSubquery(n *ast.CompareSubqueryExpr) (*scalar.Expr, error) {
	switch {
	case n.Op == opcode.EQ && !n.All:
		return c.inMark(n.L, n.R, false)
	case n.Op == opcode.NE && n.All:
		return c.inMark(n.L, n.R, true)
	case n.Op == opcode.NullEQ:
		return nil, sqlerr.NotSupported("%s with ANY or ALL", n.Op)
	case c.readsAssignment(n.R):
		return c.compareOnDemand(n.L, scalar.OpcodeCmp[n.Op], n.All, n.R)
	}
	left, err := c.build(n.L)
	if err != nil {
		return nil, err
	}
	r, err := c.subquery(n.R)
	if err != nil {
		return nil, err
	}
	if len(r.cols) != 1 {
		return nil, sqlerr.New(mysql.ErrOperandColumns, 1)
	}
	return c.b.EvaluateOnce([]*scalar.Expr{left}, func(once []*scalar.Expr) (*scalar.Expr, error) { return c.compareQuantified(n, once[0], r) })
}

// compareQuantified compares left with the extreme values of the subquery r.
func (c *clause) compareQuantified(n *ast.CompareSubqueryExpr, left *scalar.Expr, r *rel) (*scalar.Expr, error) {
	if n.Op == opcode.EQ || n.Op == opcode.NE {
		return c.equalsAll(left, r, n.Op == opcode.NE)
	}
	op := scalar.OpcodeCmp[n.Op]
	extreme := ast.AggFuncMax
	if (op == scalar.CmpLT || op == scalar.CmpLE) == n.All {
		extreme = ast.AggFuncMin
	}
	found, err := c.extremes(left, r, extreme)
	if err != nil {
		return nil, err
	}
	cmp, err := c.b.Compare(op, left, found[0])
	if err != nil {
		return nil, err
	}
	return c.b.quantified(cmp, found[1], found[2], n.All)
}

// equalsAll is left = ALL (subquery), and its opposite, left <> ANY (subquery).
func (c *clause) equalsAll(left *scalar.Expr, r *rel, not bool) (*scalar.Expr, error) {
	found, err := c.extremes(left, r, ast.AggFuncMin, ast.AggFuncMax)
	if err != nil {
		return nil, err
	}
	both := make([]*scalar.Expr, 2)
	for i := range both {
		if both[i], err = c.b.Compare(scalar.CmpEQ, left, found[i]); err != nil {
			return nil, err
		}
	}
	e, err := c.b.quantified(scalar.JoinAnd(both), found[2], found[3], true)
	if err != nil || !not {
		return e, err
	}
	return c.b.Not(e)
}

// extremes aggregates a one-column subquery to its least or greatest value or both, its rows and its values. The order is the one in
// which left is compared with them: '9' is above '10', but not where numbers are compared.
func (c *clause) extremes(left *scalar.Expr, r *rel, which ...string) ([]*scalar.Expr, error) {
	compared, err := c.b.AsComparedWith(scalar.Ref(r.cols[0]), left)
	if err != nil {
		return nil, err
	}
	node, exprs, err := c.b.summarize(r.node, compared, which...)
	if err != nil {
		return nil, err
	}
	p := c.b.newProject(node, exprs)
	return c.scalar(&rel{node: p, cols: p.Out})
}

// summarize aggregates the rows of n to the named functions of e, the number of rows and the number of values.
func (b *builder) summarize(n logical.Node, e *scalar.Expr, which ...string) (logical.Node, []*scalar.Expr, error) {
	g := &grouping{b: b, agg: &logical.Aggregate{Child: n}, funcs: map[string]*logical.AggFunc{}}
	value := []*scalar.Expr{e}
	var funcs []*logical.AggFunc
	for _, name := range which {
		funcs = append(funcs, &logical.AggFunc{Tp: aggTypes[name], Name: name, Args: slices.Clone(value)})
	}
	funcs = append(funcs,
		&logical.AggFunc{Tp: tipb.ExprType_Count, Name: "count", Args: []*scalar.Expr{scalar.WithNotNull(scalar.IntConst(1))}},
		&logical.AggFunc{Tp: tipb.ExprType_Count, Name: "count", Args: value})
	exprs := make([]*scalar.Expr, len(funcs))
	for i, f := range funcs {
		var err error
		if exprs[i], err = g.add(f); err != nil {
			return nil, nil, err
		}
	}
	return g.agg, exprs, nil
}

// quantified decides ANY or ALL by the comparison with the extreme and the counts of rows and of values.
func (b *builder) quantified(cmp, rows, values *scalar.Expr, all bool) (*scalar.Expr, error) {
	zero, verdict := scalar.WithNotNull(scalar.IntConst(0)), scalar.IntConst(0)
	decided := cmp
	if all {
		verdict = scalar.IntConst(1)
		var err error
		if decided, err = b.Not(cmp); err != nil {
			return nil, err
		}
	}
	empty, err := b.Compare(scalar.CmpEQ, rows, zero)
	if err != nil {
		return nil, err
	}
	nulls, err := b.Compare(scalar.CmpNE, rows, values)
	if err != nil {
		return nil, err
	}
	outcome := map[bool]*scalar.Expr{true: scalar.IntConst(0), false: scalar.IntConst(1)}[all]
	result, err := b.CaseOf([]*scalar.Expr{empty, verdict, decided, outcome, nulls, scalar.NullConst(), cmp})
	if err != nil {
		return nil, err
	}
	boolean := *result
	boolean.Type = scalar.WithFlag(result.Type, column.FlagIsBoolean, 0)
	return &boolean, nil
}
