package planner

import (
	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/planner/bind"
	"github.com/scree-db/scree/sql-gateway/planner/exec"
)

// RowQuery and RowEvaluator compute expressions with subqueries over given rows.
type (
	RowQuery     = exec.RowQuery
	RowEvaluator = exec.RowEvaluator
)

// planInsert plans the query of an INSERT ... SELECT, see bind.InsertSource.
func planInsert(ctx *Context, stmt *ast.InsertStmt, try Trial) (*Plan, error) {
	b, source, err := bind.InsertSource(ctx, stmt)
	if err != nil {
		return nil, err
	}
	keepDigits(b)
	q, err := plan(b, try)
	return &Plan{Query: q, Source: source}, err
}

// PlanRow plans an expression with subqueries over the given columns, see BuildScalar.
func PlanRow(ctx *Context, node ast.ExprNode, columns []Field, values map[string]int) (*RowQuery, error) {
	b, given, err := bind.RowQuery(ctx, node, columns, values)
	if err != nil {
		return nil, err
	}
	q, err := plan(b, nil)
	if err != nil {
		return nil, err
	}
	return &RowQuery{Query: q, Given: given}, nil
}

// HasSubquery reports whether an expression has a subquery: PlanRow computes it, and BuildScalar cannot.
func HasSubquery(node ast.ExprNode) bool { return bind.HasSubquery(node) }

// RowExprs and RowExpr are what a table computes for each row, and checks.
type (
	RowExprs = bind.RowExprs
	RowExpr  = bind.RowExpr
)

// TableExprs types the expressions of a table's definition, see bind.TableExprs.
func TableExprs(t *schema.Table) (*RowExprs, error) { return bind.TableExprs(t) }

// DefaultExpr types the DEFAULT (expr) of a column, see bind.DefaultExpr.
func DefaultExpr(ctx *Context, t *schema.Table, col *schema.Column) (*RowExpr, error) {
	return bind.DefaultExpr(ctx, t, col)
}

// ExprType is the type of an expression that is to belong to the definition of a table: a catalog.TypeExpr.
func ExprType(t *schema.Table, text, collation string) (*tipb.FieldType, error) {
	return bind.ExprType(t, text, collation)
}

// ExprCollation returns the collation to record for an expression of a table, see bind.ExprCollation.
func ExprCollation(t *schema.Table, text, collation string) (string, error) {
	return bind.ExprCollation(t, text, collation)
}

// ViewTarget is the table behind a view that a statement changes, see bind.FindViewTarget.
type ViewTarget = bind.ViewTarget

// ChecksRows reports whether a view, or one below it, has a CHECK OPTION.
func ChecksRows(ctx *Context, view *schema.Table) bool { return bind.ChecksRows(ctx, view) }

// FindInsertTarget finds the table behind a view that an INSERT is for, see bind.FindInsertTarget.
func FindInsertTarget(ctx *Context, view *schema.Table, stmt *ast.InsertStmt) (*ViewTarget, error) {
	return bind.FindInsertTarget(ctx, view, stmt)
}

// FindViewTarget finds the table behind a view.
func FindViewTarget(ctx *Context, view *schema.Table, kind string) (*ViewTarget, error) {
	return bind.FindViewTarget(ctx, view, kind)
}
