package bind

import (
	"slices"
	"strconv"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// A subquery normally runs before the expression that contains it: once, or as a join. One that exchanges values with its query
// through user variables cannot, as in this walk to the root of a tree:
//
//	SELECT @n AS node, (SELECT @n := parent FROM tree WHERE id = node) FROM (SELECT @n := 3) s, tree WHERE @n <> 0
//
// It runs on demand instead. The expression calls it like a function with side effects, so a logical.Stepwise evaluates it in its
// turn. The arguments are its outer references, and the variables that it only reads, by which it can then search an index.

// subqueryArgs collects the arguments of a subquery that runs on demand.
type subqueryArgs struct {
	params []*scalar.Column
	values []*scalar.Expr
}

// pass makes e an argument, and returns the reference to it inside the subquery.
func (a *subqueryArgs) pass(b *builder, e *scalar.Expr) *scalar.Expr {
	at := slices.IndexFunc(a.values, func(v *scalar.Expr) bool { return v == e })
	if at < 0 {
		at, a.params, a.values = len(a.params), append(a.params, b.ColumnOf(e)), append(a.values, e)
	}
	return scalar.Ref(a.params[at])
}

// throughAlias returns what a subquery of c reads for the alias of the select item e.
func (c *clause) throughAlias(e *scalar.Expr) *scalar.Expr {
	if c.args == nil || !readsVariable(e) && !assignsVariable(e) {
		return e
	}
	return c.args.pass(c.b, e)
}

// readsAssignment reports whether a subquery of c reads a variable that the rest of the statement assigns, and can run on demand.
func (c *clause) readsAssignment(sub ast.Node) bool {
	return c.canRunOnDemand() && usesOf(sub).readsFrom(c.b.vars.find())
}

// canRunOnDemand reports whether the statement assigns variables, and c is a clause of a SELECT or is below its aggregation.
func (c *clause) canRunOnDemand() bool {
	return (c.query != nil || c.aliasLate) && c.b.vars != nil && c.b.vars.find().writes != nil
}

// selectsOneValue reports whether the syntax shows that a subquery has one column.
func selectsOneValue(sub *ast.SubqueryExpr) bool {
	s, ok := sub.Query.(*ast.SelectStmt)
	return ok && s.Fields != nil && len(s.Fields.Fields) == 1 && s.Fields.Fields[0].WildCard == nil
}

// valueSubquery is subquery for one that can run on demand. args is nil unless it has to run on demand.
func (c *clause) valueSubquery(sub ast.ExprNode) (r *rel, args *subqueryArgs, err error) {
	if !c.canRunOnDemand() {
		r, err = c.subquery(sub)
		return r, nil, err
	}
	args = new(subqueryArgs)
	defer func(outer *subqueryArgs) { c.args = outer }(c.args)
	c.args = args
	r, at, err := c.bindSubquery(sub)
	if err != nil {
		return nil, nil, err
	}
	own := usesOf(sub)
	if args.params == nil && (c.inlinedEffect(r) != nil || !c.readsAssignment(sub) && !c.assignsForEachRow(own, r)) {
		return r, nil, c.checkEarlySubquery(sub, r, at)
	}
	if len(c.b.Functions) == 0 { // a stored function may assign any variable
		args.passVariables(c.b, r.node, own)
	}
	return r, args, nil
}

// assignsForEachRow reports whether the rest of the statement can tell when a subquery with the plan r assigns its variables.
func (c *clause) assignsForEachRow(own *variableUses, r *rel) bool {
	all := c.b.vars.find()
	for name, writes := range own.writes {
		varies := own.reads[name] > 0 || all.writes[name] > writes || !c.b.isIndependent(r.node)
		if varies && (all.reads[name] > own.reads[name] || c.where == "field list" && assignsInSelectList(r)) {
			return true
		}
	}
	return false
}

func assignsInSelectList(r *rel) bool {
	for n := r.node; len(n.Inputs()) == 1; n = n.Inputs()[0] {
		if p, ok := n.(*logical.Project); ok && slices.ContainsFunc(p.Exprs, assignsVariable) {
			return true
		}
	}
	return false
}

// passVariables replaces the reads of variables in n by arguments, unless the subquery assigns them.
func (a *subqueryArgs) passVariables(b *builder, n logical.Node, own *variableUses) {
	logical.MapExpressions(n, func(e *scalar.Expr) *scalar.Expr {
		return e.Rewrite(func(x *scalar.Expr) *scalar.Expr {
			read := x
			if x.Name == "cast" && len(x.Args) == 1 { // to the variable's type
				read = x.Args[0]
			}
			if read.Sig != tipb.ScalarFuncSig_GetVar || own.writes[string(read.Args[0].Value().Bytes())] > 0 {
				return x
			}
			return a.pass(b, x)
		})
	})
	for _, in := range n.Inputs() {
		a.passVariables(b, in, own)
	}
}

// callSubquery returns the call of a scalar subquery with one column, or of an EXISTS, that runs on demand.
func (b *builder) callSubquery(r *rel, args *subqueryArgs, exists bool) (*scalar.Expr, error) {
	s := &logical.ScalarSubquery{Exists: exists, OnDemand: true, Repeatable: !logical.IsVolatile(r.node)}
	name := "ScalarQueryCol#" + strconv.Itoa(len(b.scalars)+1)
	if exists {
		s.Node = &logical.Limit{Child: r.node, Count: 1}
		s.Out = []*scalar.Column{b.NewColumn(scalar.WithFlag(scalar.BoolType(), column.FlagNotNull, 0), name)}
	} else {
		if err := b.plainValues(r); err != nil {
			return nil, err
		}
		s.Node, s.Cols, s.Out = r.node, r.cols, []*scalar.Column{b.NewColumn(scalar.Nullable(r.cols[0].Type), name)}
		s.Out[0].InheritCoercion(scalar.Ref(r.cols[0]))
	}
	for _, outer := range scalar.SortedColumns(b.outerReferences(s.Node)) {
		if !slices.Contains(args.params, outer) {
			args.params, args.values = append(args.params, outer), append(args.values, scalar.Ref(outer))
		}
	}
	s.Params, b.scalars = args.params, append(b.scalars, s)
	return b.SubqueryCall(len(b.scalars)-1, s.Out[0], args.values)
}

// compareOnDemand builds left op ANY (sub), or op ALL, for a subquery that readsAssignment. It becomes a scalar subquery that has
// left among its arguments, and aggregates the comparisons.
func (c *clause) compareOnDemand(left ast.ExprNode, op scalar.CmpOp, all bool, sub ast.ExprNode) (*scalar.Expr, error) {
	row, err := c.operand(left)
	if err != nil {
		return nil, err
	}
	r, args, err := c.valueSubquery(sub)
	if err != nil {
		return nil, err
	}
	if args == nil { // the subquery is one expression with side effects
		args = new(subqueryArgs)
	}
	if (op != scalar.CmpEQ || all) && len(row.values) != 1 {
		return nil, sqlerr.New(mysql.ErrOperandColumns, 1)
	}
	if err := row.shape.check(flatShape(len(r.cols))); err != nil {
		return nil, err
	}
	operands, pairs := new(subqueryArgs), make([]*scalar.Expr, len(r.cols))
	for i, e := range row.values {
		if e, err = c.finish(e); err != nil {
			return nil, err
		}
		if !e.IsConst() {
			e = operands.pass(c.b, e)
		}
		if pairs[i], err = c.b.Compare(op, e, scalar.Ref(r.cols[i])); err != nil {
			return nil, err
		}
	}
	// The left side is evaluated first, as it may assign a variable that the subquery reads.
	operands.params, operands.values = append(operands.params, args.params...), append(operands.values, args.values...)
	extreme := ast.AggFuncMax
	if all {
		extreme = ast.AggFuncMin
	}
	node, found, err := c.b.summarize(r.node, scalar.JoinAnd(pairs), extreme)
	if err != nil {
		return nil, err
	}
	verdict, err := c.b.quantified(found[0], found[1], found[2], all)
	if err != nil {
		return nil, err
	}
	p := c.b.newProject(node, []*scalar.Expr{verdict})
	return c.b.callSubquery(&rel{node: p, cols: p.Out}, operands, false)
}

// assignsVariable reports whether e assigns a user variable, or calls a subquery that may.
func assignsVariable(e *scalar.Expr) bool {
	return e.Sig == tipb.ScalarFuncSig_SetVar || e.Sig == expr.SigSubquery || slices.ContainsFunc(e.Args, assignsVariable)
}
