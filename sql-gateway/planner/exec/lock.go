package exec

import (
	"github.com/pingcap/tidb/pkg/parser/ast"

	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/planner/physical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// RowLock is what a locking clause wants of the rows that a plan gives it.
type RowLock struct {
	Tables []LockedTable
	Clause *ast.SelectLockInfo
	// Offset and Count are the LIMIT under SKIP LOCKED, where a row of several tables counts if all of its rows are free.
	Offset, Count uint64
}

// LockedTable is a table whose rows are locked.
type LockedTable struct {
	Table *schema.Table
	// Handle are the positions of what identifies a row, see logical.LockedTable.
	Handle []int
}

func (o *opener) lock(p *physical.Lock) (executor.Operator, error) {
	at := scalar.OffsetsOf(p.Child.Basics().Cols)
	l := &RowLock{Clause: p.Node.Clause, Offset: p.Node.Offset, Count: p.Node.Count}
	for _, t := range p.Node.Tables {
		handle := make([]int, len(t.Handle))
		for i, c := range t.Handle {
			handle[i] = at[c]
		}
		l.Tables = append(l.Tables, LockedTable{t.Table, handle})
	}
	rows, err := o.open(p.Child)
	if err != nil {
		return nil, err
	}
	return o.rt.Lock(l, rows)
}
