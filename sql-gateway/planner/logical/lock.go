package logical

import (
	"github.com/pingcap/tidb/pkg/parser/ast"

	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// Lock locks the rows of tables that its child's rows come of, as FOR UPDATE and FOR SHARE ask for. Conditions do not move past it: it
// locks what its query block finds.
type Lock struct {
	Child  Node
	Tables []LockedTable
	Clause *ast.SelectLockInfo
	// Offset and Count are the LIMIT under SKIP LOCKED: rows that are skipped do not count.
	Offset, Count uint64
}

// LockedTable is a table whose rows are locked, with the columns that identify them.
type LockedTable struct {
	Table *schema.Table
	// Handle are the table's handle columns, in the order of Table.HandleColumns, or the hidden row id; behind them is the physical
	// table id of a partitioned table. An outer join without a row of this table leaves NULL there.
	Handle []*scalar.Column
}

// Columns implements Node.
func (n *Lock) Columns() []*scalar.Column { return n.Child.Columns() }

// Inputs implements Node.
func (n *Lock) Inputs() []Node { return []Node{n.Child} }

// Needed are the columns that identify rows.
func (n *Lock) Needed() (cols []*scalar.Column) {
	for _, t := range n.Tables {
		cols = append(cols, t.Handle...)
	}
	return cols
}

// Skips reports whether a locking clause says SKIP LOCKED.
func Skips(lock *ast.SelectLockInfo) bool {
	return lock != nil && (lock.LockType == ast.SelectLockForUpdateSkipLocked || lock.LockType == ast.SelectLockForShareSkipLocked)
}
