package session

import (
	"math"
	"slices"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/kv/transaction"
	"github.com/scree-db/scree/sql-gateway/meta/account"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/meta/sysvar"
	"github.com/scree-db/scree/sql-gateway/planner"
	"github.com/scree-db/scree/sql-gateway/planner/keyrange"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/physical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// This file implements the system variables that forbid otherwise authorized statements: read-only modes, sql_require_primary_key,
// sql_safe_updates and max_join_size.

const (
	codePrimaryKeyRequired = 3750 // MySQL's code
)

// checkWrite rejects a writing statement if the server or the transaction is read-only, or if the statement violates
// sql_require_primary_key.
func (s *Session) checkWrite(st *statement) error {
	accounts := changesAccounts(st.node)
	switch st.effect {
	case readsRows, writesRows, definesSchema:
	default:
		if !accounts {
			return nil
		}
	}
	st.readOnly = s.txn.ReadOnly()
	switch {
	case st.effect == readsRows:
		return nil
	case s.conn.ForbidsWrites():
		return errCode(mysql.ErrCantExecuteInReadOnlyTransaction)
	case s.srv.readOnly() && !s.isPeer():
		return transaction.ErrReadOnly
	case s.srv.globals.On("read_only") && !s.access().Has(account.Super, account.ConnectionAdmin):
		return errCode(mysql.ErrOptionPreventsStatement, "--read-only")
	case accounts:
		return nil
	case st.readOnly && (st.effect != writesRows || !s.temporary.Exist()): // else tables.Table decides
		return errCode(mysql.ErrCantExecuteInReadOnlyTransaction)
	case s.vars.At(sysvar.SQLRequirePrimaryKey).On && s.losesPrimaryKey(st.node):
		return sqlError(codePrimaryKeyRequired, "Unable to create or change a table without a primary key, "+
			"when the system variable 'sql_require_primary_key' is set. "+
			"Add a primary key to the table or unset this variable to avoid this message")
	}
	return nil
}

// readOnly reports whether super_read_only forbids writes for all clients. By contrast, read_only exempts accounts with SUPER or
// CONNECTION_ADMIN.
func (s *Server) readOnly() bool { return s.globals.On("super_read_only") }

// losesPrimaryKey reports whether DDL creates a table without a primary key, or drops a primary key without adding another.
func (s *Session) losesPrimaryKey(node ast.StmtNode) bool {
	switch stmt := node.(type) {
	case *ast.CreateTableStmt:
		if stmt.ReferTable != nil { // CREATE TABLE ... LIKE
			db := stmt.ReferTable.Schema.O
			if db == "" {
				db = s.db
			}
			t, err := s.srv.catalog.Current().Table(db, stmt.ReferTable.Name.O)
			return err == nil && t.Index(mysql.PrimaryKeyName) == nil
		}
		for _, c := range stmt.Cols {
			for _, o := range c.Options {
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
	for _, c := range list {
		if c.Tp == ast.ConstraintPrimaryKey {
			return true
		}
	}
	return false
}

// checkPlan rejects a plan that violates sql_safe_updates or max_join_size.
func (e *execution) checkPlan(node ast.Node, p *planner.Plan) error {
	vars := e.s.vars
	if !vars.At(sysvar.SQLBigSelects).On && examinedRows(p.Root) > float64(vars.Int("max_join_size")) {
		return sqlError(mysql.ErrTooBigSelect, "The SELECT would examine more than MAX_JOIN_SIZE rows; "+
			"check your WHERE and use SET SQL_BIG_SELECTS=1 or SET MAX_JOIN_SIZE=# if the SELECT is okay")
	}
	if len(p.Tables) == 0 || !vars.At(sysvar.SQLSafeUpdates).On || hasLimit(node) {
		return nil
	}
	for _, t := range p.Tables {
		if !usesKey(p.Root, t.Table) {
			return errCode(mysql.ErrUpdateWithoutKeyInSafeMode)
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
	for _, in := range n.Inputs() {
		if !usesKey(in, t) {
			return false
		}
	}
	return true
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
