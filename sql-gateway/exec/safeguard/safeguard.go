// Package safeguard implements the system variables that forbid otherwise authorized statements: sql_require_primary_key,
// sql_safe_updates and max_join_size.
package safeguard

import (
	"math"
	"slices"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/meta/account"
	"github.com/scree-db/scree/sql-gateway/meta/privilege"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/meta/sysvar"
	"github.com/scree-db/scree/sql-gateway/planner"
	"github.com/scree-db/scree/sql-gateway/planner/bind"
	"github.com/scree-db/scree/sql-gateway/planner/keyrange"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/physical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

const codePrimaryKeyRequired = 3750 // MySQL's code

// RequirePrimaryKey rejects DDL that violates sql_require_primary_key.
func RequirePrimaryKey(c *bind.Context, node ast.StmtNode) error {
	if !losesPrimaryKey(c, node) {
		return nil
	}
	return sqlerr.Errorf(codePrimaryKeyRequired, "Unable to create or change a table without a primary key, "+
		"when the system variable 'sql_require_primary_key' is set. "+
		"Add a primary key to the table or unset this variable to avoid this message")
}

// losesPrimaryKey reports whether DDL creates a table without a primary key, or drops a primary key without adding another.
func losesPrimaryKey(c *bind.Context, node ast.StmtNode) bool {
	switch stmt := node.(type) {
	case *ast.CreateTableStmt:
		if stmt.ReferTable != nil { // CREATE TABLE ... LIKE
			g, err := c.Table(stmt.ReferTable, privilege.Use{Need: account.Select, Rule: privilege.WholeTable})
			return err == nil && g.Table.Index(mysql.PrimaryKeyName) == nil
		}
		for _, col := range stmt.Cols {
			for _, o := range col.Options {
				if o.Tp == ast.ColumnOptionPrimaryKey {
					return false
				}
			}
		}
		return !addsPrimaryKey(stmt.Constraints)
	case *ast.AlterTableStmt:
		dropped := false
		for _, spec := range stmt.Specs {
			if spec.Constraint != nil && addsPrimaryKey([]*ast.Constraint{spec.Constraint}) {
				return false
			}
			dropped = dropped || spec.Tp == ast.AlterTableDropPrimaryKey
		}
		return dropped
	}
	return false
}

func addsPrimaryKey(list []*ast.Constraint) bool {
	return slices.ContainsFunc(list, func(c *ast.Constraint) bool { return c.Tp == ast.ConstraintPrimaryKey })
}

// CheckPlan rejects a plan that violates sql_safe_updates or max_join_size.
func CheckPlan(vars sysvar.Values, node ast.Node, p *planner.Plan) error {
	if !vars.At(sysvar.SQLBigSelects).On && examinedRows(p.Root) > float64(vars.Int("max_join_size")) {
		return sqlerr.Errorf(mysql.ErrTooBigSelect, "The SELECT would examine more than MAX_JOIN_SIZE rows; "+
			"check your WHERE and use SET SQL_BIG_SELECTS=1 or SET MAX_JOIN_SIZE=# if the SELECT is okay")
	}
	if len(p.Tables) == 0 || !vars.At(sysvar.SQLSafeUpdates).On || hasLimit(node) {
		return nil
	}
	for _, t := range p.Tables {
		if !usesKey(p.Root, t.Table) {
			return mysql.NewErr(mysql.ErrUpdateWithoutKeyInSafeMode)
		}
	}
	return nil
}

// examinedRows returns the largest estimated row count of any node in a plan.
func examinedRows(n physical.Node) float64 {
	rows := n.Basics().Rows
	for _, in := range n.Inputs() {
		rows = math.Max(rows, examinedRows(in))
	}
	return rows
}

func hasLimit(node ast.Node) bool {
	switch stmt := node.(type) {
	case *ast.UpdateStmt:
		return stmt.Limit != nil
	case *ast.DeleteStmt:
		return stmt.Limit != nil
	default:
		return false
	}
}

// usesKey reports whether every scan of t in a plan has a condition on one of t's keys.
func usesKey(n physical.Node, t *schema.Table) bool {
	switch n := n.(type) {
	case *physical.Scan:
		return n.Scan.Table.ID != t.ID || n.Path != nil && n.Path.IsRestricted() || hasKeyCondition(n.Scan)
	case *physical.Join:
		if n.Lookup != nil { // the inner side is read by key
			outer := n.Left
			if n.Lookup.Inner == outer {
				outer = n.Right
			}
			return usesKey(outer, t)
		}
	}
	return !slices.ContainsFunc(n.Inputs(), func(in physical.Node) bool { return !usesKey(in, t) })
}

// hasKeyCondition reports whether the scan's conditions restrict the first column of a key. The branches of an OR may restrict
// different keys.
func hasKeyCondition(s *logical.Scan) bool {
	if restrictsKey(s, s.Conds) {
		return true
	}
	return slices.ContainsFunc(s.Conds, func(c *scalar.Expr) bool {
		alternatives := scalar.SplitOr(nil, c)
		return len(alternatives) > 1 &&
			!slices.ContainsFunc(alternatives, func(a *scalar.Expr) bool { return !restrictsKey(s, scalar.SplitAnd(nil, a)) })
	})
}

func restrictsKey(s *logical.Scan, conds []*scalar.Expr) bool {
	own := scalar.SetOf(s.Cols)
	restricted := func(offset int) bool {
		col := s.ColumnAt(offset)
		if col == nil {
			return false
		}
		_, ok := keyrange.Restrict(col, conds, own)
		return ok
	}
	if handle := s.Table.HandleColumns(); len(handle) > 0 && restricted(handle[0]) {
		return true
	}
	return slices.ContainsFunc(s.Table.Indexes, func(ix *schema.Index) bool { return restricted(ix.Columns[0].Offset) })
}
