package logical

import (
	"cmp"

	"github.com/pingcap/tidb/pkg/parser/ast"

	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// Lock locks the table rows from which the rows of Child derive, for FOR UPDATE and FOR SHARE. It returns the rows and columns of
// Child, so a rule that does not know it may treat it as a barrier. The binder inserts it after all decisions that depend on the
// shape of the plan.
type Lock struct {
	Child  Node
	Tables []LockedTable
	Clause *ast.SelectLockInfo
	// Implicit means that the query block has no locking clause of its own, and needs locks only for the rows that the enclosing
	// blocks use. Predicates are pushed below such a lock only.
	Implicit bool
	// Count is the number of rows after which a SKIP LOCKED read stops. Skipped rows do not count.
	Count uint64
	// Expected, unless it is 0, estimates how many rows the operators above need. Each row is then locked when they ask for it.
	Expected uint64
}

// LockedTable is a table whose rows are locked, with the columns that identify them.
type LockedTable struct {
	Table *schema.Table
	// Handle lists the handle columns in the order of Table.HandleColumns, or the hidden row ID. For a partitioned table, the
	// physical table ID follows. They are NULL if an outer join has no row of this table.
	Handle []*scalar.Column
}

// Role says what a statement does with the rows of one reference to a table, and so how it locks what it reads there. Other
// references to the same table have their own. The zero value is for a source, which the statement only reads.
type Role struct {
	// Target is set if an UPDATE or DELETE changes the rows.
	Target bool
	// Clause is the locking clause that applies to them, or nil.
	Clause *ast.SelectLockInfo
}

// Locking returns the role of a scan. The entries of an inverted index have that of their table's scan.
func (s *Scan) Locking() Role { return cmp.Or(s.EntriesOf, s).Role }

// Columns implements Node.
func (n *Lock) Columns() []*scalar.Column { return n.Child.Columns() }

// Inputs implements Node.
func (n *Lock) Inputs() []Node { return []Node{n.Child} }

// Needed returns the handle columns of all locked tables.
func (n *Lock) Needed() (cols []*scalar.Column) {
	for _, t := range n.Tables {
		cols = append(cols, t.Handle...)
	}
	return cols
}

// Skips reports whether a locking clause has SKIP LOCKED.
func Skips(lock *ast.SelectLockInfo) bool {
	return lock != nil && (lock.LockType == ast.SelectLockForUpdateSkipLocked || lock.LockType == ast.SelectLockForShareSkipLocked)
}
