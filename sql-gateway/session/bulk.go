package session

import (
	"slices"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/exec/dml"
	"github.com/scree-db/scree/sql-gateway/kv/transaction"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/meta/sysvar"
	"github.com/scree-db/scree/sql-gateway/planner/bind"
)

// The rows of a bulk write (pipelined DML) need not fit in memory; see kvclient.Txn.SwitchToBulk. A statement becomes one if
// tidb_dml_type requests it, or if it is an INSERT ... SELECT with many rows. bulkObstacle decides for both whether it can.

// beginRequestedBulk makes a planned statement a bulk write if tidb_dml_type requests it. If the statement is not eligible, it gets
// a warning and runs normally.
func (e *execution) beginRequestedBulk() error {
	if e.reads.Mode != transaction.Optimistic || e.s.vars.At(sysvar.TiDBDMLType).Text != "bulk" {
		return nil
	}
	if insert, ok := e.syntax().(*ast.InsertStmt); ok { // its plan, if it has one, is only that of the query
		if _, err := bind.InsertTarget(e.planContext(), insert); err != nil {
			return err
		}
	}
	if why := e.bulkObstacle(); why != "" {
		e.s.warn("Warning", mysql.ErrUnknown, "Pipelined DML can not be used for "+why+". Fallback to standard mode")
	} else if e.txn.SwitchToBulk() {
		e.reads.Mode = transaction.Bulk
	}
	return nil
}

// bulkObstacle describes what keeps a statement whose targets have been resolved from being a bulk write, or returns "". A bulk
// write does not show its rows to the scans of foreign keys, triggers and subqueries.
func (e *execution) bulkObstacle() string {
	f := e.footprint()
	insert, _ := e.syntax().(*ast.InsertStmt)
	switch {
	case e.s.txn.MultiStatement():
		return "a statement inside a transaction"
	case dml.Joins(e.node):
		return "an UPDATE or DELETE with several tables" // it holds the keys of all visited rows in memory
	case e.s.vars.At(sysvar.ForeignKeyChecks).On && f.WritesAny((*schema.Table).InForeignKey):
		return "a table with foreign keys"
	case f.WritesAny(func(t *schema.Table) bool { return len(t.Triggers) > 0 }):
		return "a table with triggers"
	case f.Changes:
		return "a stored function that changes tables"
	case insert != nil && slices.ContainsFunc(insert.OnDuplicate, func(a *ast.Assignment) bool { return bind.HasSubquery(a.Expr) }):
		return "ON DUPLICATE KEY UPDATE with a subquery"
	}
	return ""
}
