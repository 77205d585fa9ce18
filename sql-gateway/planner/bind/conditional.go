package bind

import (
	"slices"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/opcode"

	"github.com/scree-db/scree/sql-gateway/parse/astutil"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// position describes whether the expression being built is evaluated conditionally. The errors of a scalar subquery in such a
// position are deferred until its value is needed.
type position struct {
	// first is the only operand that the current expression always evaluates, or nil if it evaluates all of them.
	first ast.ExprNode
	// branch is set inside an operand that the clause skips for some rows.
	branch bool
	// skippable is set if the statement may never evaluate the expression: in a branch of this or of an enclosing query, and in a
	// condition that follows another.
	skippable bool
	// outerBranch is set inside a subquery in a branch.
	outerBranch bool
}

// enter returns the position of node, an operand of the current expression.
func (p position) enter(node ast.ExprNode) position {
	conditional := p.first != nil && node != p.first
	p.first, p.branch, p.skippable = firstOperand(node), p.branch || conditional, p.skippable || conditional
	return p
}

// firstOperand returns the operand that a short-circuiting expression always evaluates, and nil for other expressions.
func firstOperand(node ast.ExprNode) ast.ExprNode {
	switch n := node.(type) {
	case *ast.CaseExpr:
		if n.Value != nil {
			return n.Value
		}
		return n.WhenClauses[0].Expr
	case *ast.FuncCallExpr:
		switch n.FnName.L {
		case ast.If, ast.Ifnull, ast.Coalesce, ast.Nullif:
			if len(n.Args) > 0 {
				return n.Args[0]
			}
		}
	case *ast.BinaryOperationExpr:
		if n.Op != opcode.LogicAnd && n.Op != opcode.LogicOr {
			return nil
		}
		for { // clause.chain builds all operands of a AND b AND c at one level
			left, ok := astutil.Unparen(n.L).(*ast.BinaryOperationExpr)
			if !ok || left.Op != n.Op {
				return n.L
			}
			n = left
		}
	}
	return nil
}

// maySkip reports whether the statement may succeed without evaluating an independent subquery at the current position. The first
// condition on the rows of a table counts as always evaluated: MySQL evaluates it while it chooses an index.
func (c *clause) maySkip() bool {
	return c.b.position.skippable || c.where != "where clause" && c.where != "on clause"
}

// deferErrors defers the errors of a correlated subquery until its results are evaluated. It applies if the subquery is in a
// conditional branch and can fail, or if LIMIT may drop a row whose GROUP_CONCAT is too long.
func (c *clause) deferErrors(a *logical.Apply, results []*scalar.Expr) error {
	b := c.b
	limited := c.where == "field list" && c.query != nil && c.query.s.Limit != nil
	if !b.position.branch && (!limited || !b.checksConcat) {
		return nil
	}
	if a.Fallible = b.mayFail(a.Right); !a.Fallible && !a.Single {
		return nil
	}
	// A statement with side effects cannot start again with a fallback plan.
	a.Keep = a.Keep || a.Fallible && (b.ctx.RowByRow || b.Acts)
	a.Failure = b.NewColumn(scalar.IntType(), "")
	if b.failures == nil {
		b.failures = scalar.ColumnSet{}
	}
	b.failures[a.Failure] = true
	for i, e := range results {
		var err error
		if results[i], err = b.UnlessFailed(a.Failure, e); err != nil {
			return err
		}
	}
	return nil
}

// mayFail reports whether running n may raise an error that depends on the data.
func (b *builder) mayFail(n logical.Node) bool {
	fails := false
	switch n := n.(type) {
	case *logical.Apply:
		fails = n.Single
	case *logical.Recursive, *logical.JSONTable, *logical.Series:
		fails = true
	}
	logical.Expressions(n, func(e *scalar.Expr) { fails = fails || b.MayFail(e) })
	return fails || slices.ContainsFunc(n.Inputs(), b.mayFail)
}

// nullIf builds NULLIF(a, subquery), which does not evaluate the subquery where a is NULL.
func (c *clause) nullIf(n *ast.FuncCallExpr) (*scalar.Expr, error) {
	args, err := c.buildArguments(n)
	if err != nil {
		return nil, err
	}
	first := args[0]
	out, err := c.b.Function(ast.Nullif, args)
	if err != nil || first.IsVolatile() || scalar.NotNull(first.Type) {
		return out, err
	}
	null, err := c.b.IsNull(first)
	if err != nil {
		return nil, err
	}
	return c.b.CaseOf([]*scalar.Expr{null, scalar.NullConst(), out})
}
