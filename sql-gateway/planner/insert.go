package planner

import (
	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/parse/dialect"
	"github.com/scree-db/scree/sql-gateway/planner/bind"
	"github.com/scree-db/scree/sql-gateway/planner/exec"
)

// RowQuery and RowEvaluator evaluate expressions with subqueries over rows that the caller supplies.
type (
	RowQuery     = exec.RowQuery
	RowEvaluator = exec.RowEvaluator
)

// planInsert plans the query of an INSERT ... SELECT. See bind.InsertSource.
func planInsert(ctx *Context, stmt *ast.InsertStmt, try Trial) (*Plan, error) {
	b, source, err := bind.InsertSource(ctx, stmt)
	if err != nil {
		return nil, err
	}
	keepDigits(b)
	positions := make([]int, len(b.Cols))
	for i := range positions {
		positions[i] = i
	}
	instants, calls := b.AddInstants(positions), b.Calls()
	q, err := plan(b, try)
	if err != nil {
		return nil, err
	}
	q.KeepsKeyOrder = true
	return &Plan{Query: q, Source: source, Instants: instants, Reads: b.Reads, Functions: b.Exprs.Functions, Calls: calls}, nil
}

// PlanRow plans an expression with subqueries over the given columns. The arguments are those of BuildScalar.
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

// BindReturning binds the RETURNING clause of an INSERT or REPLACE. See bind.Returning.
func BindReturning(ctx *Context, insert *ast.InsertStmt, stmt *dialect.ReturningStmt) ([]Field, []*RowRun, error) {
	return bind.Returning(ctx, insert, stmt)
}

// HasSubquery reports whether an expression contains a subquery. Such an expression needs PlanRow; BuildScalar rejects it.
func HasSubquery(node ast.ExprNode) bool { return bind.HasSubquery(node) }

// ReadsAssigned reports whether a part of stmt reads a user variable, or LAST_INSERT_ID(), that another part assigns.
func ReadsAssigned(part, stmt ast.Node) bool { return bind.ReadsAssigned(part, stmt) }

// RowExprs and RowExpr are the bound generated columns and CHECK constraints of a table.
type (
	RowExprs = bind.RowExprs
	RowExpr  = bind.RowExpr
)

// TableExprs binds the expressions in a table's definition. See bind.TableExprs.
func TableExprs(t *schema.Table) (*RowExprs, error) { return bind.TableExprs(t) }

// DefaultExpr binds the DEFAULT (expr) of a column. See bind.DefaultExpr.
func DefaultExpr(ctx *Context, t *schema.Table, col *schema.Column) (*RowExpr, error) {
	return bind.DefaultExpr(ctx, t, col)
}

// ExprType returns the type of an expression that DDL is adding to a table's definition. It implements catalog.TypeExpr.
func ExprType(t *schema.Table, text, collation string) (*tipb.FieldType, error) {
	return bind.ExprType(t, text, collation)
}

// ExprCollation returns the collation to record for an expression of a table. See bind.ExprCollation.
func ExprCollation(t *schema.Table, text, collation string) (string, error) {
	return bind.ExprCollation(t, text, collation)
}

// Target is the table that an INSERT or LOAD DATA writes, and ViewCheck the CHECK OPTION of a view.
type (
	Target    = bind.Target
	ViewCheck = bind.ViewCheck
)

// InsertTarget resolves the target of an INSERT or REPLACE. See bind.InsertTarget.
func InsertTarget(ctx *Context, stmt *ast.InsertStmt) (*Target, error) {
	return bind.InsertTarget(ctx, stmt)
}

// LoadTarget resolves the target of LOAD DATA. See bind.LoadTarget.
func LoadTarget(ctx *Context, stmt *ast.LoadDataStmt) (*Target, error) {
	return bind.LoadTarget(ctx, stmt)
}

// InsertedTable returns the name of the table or view in an INSERT.
func InsertedTable(stmt *ast.InsertStmt) *ast.TableName { return bind.InsertedTable(stmt) }

// UpdateCheck binds the CHECK OPTION of a view that an UPDATE changes. See bind.UpdateCheck.
func UpdateCheck(ctx *Context, view *schema.Table) (*ViewCheck, error) {
	return bind.UpdateCheck(ctx, view)
}

// ResolveChange resolves and authorizes the names of an INSERT, UPDATE or DELETE without planning it. The values of an INSERT are
// resolved only when it runs.
func ResolveChange(ctx *Context, node ast.Node) (err error) {
	switch stmt := node.(type) {
	case *ast.InsertStmt:
		if _, err = bind.InsertTarget(ctx, stmt); err == nil && stmt.Select != nil {
			_, _, err = bind.InsertSource(ctx, stmt)
		}
	case *ast.UpdateStmt:
		_, err = bind.Update(ctx, stmt)
	case *ast.DeleteStmt:
		_, err = bind.Delete(ctx, stmt)
	}
	return err
}
