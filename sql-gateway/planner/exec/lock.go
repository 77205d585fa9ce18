package exec

import (
	"github.com/pingcap/tidb/pkg/parser/ast"

	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/physical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// RowLock describes the locks that a locking read acquires for its input rows; see Runtime.Lock.
type RowLock struct {
	// OneByOne means that each row is locked and returned before the next one is read from the input.
	OneByOne bool
	// InBatches means the same for each batch of the input.
	InBatches bool
	Tables    []LockedTable
	Clause    *ast.SelectLockInfo
	// Count is the number of rows after which a SKIP LOCKED read stops. A joined row counts only if all of its table rows can be
	// locked.
	Count uint64
}

// LockedTable is a table whose rows are locked.
type LockedTable struct {
	Table *schema.Table
	// Handle lists the positions of the handle columns in the input; see logical.LockedTable.
	Handle []int
	// Covered is set if a shared search reads only a secondary index of the table.
	Covered bool
}

// RangeLocker is a Runtime that may lock the key ranges that it reads.
type RangeLocker interface {
	// LocksRanges reports whether all that is read of a table in a role gets locked, so that reading ahead would block others.
	LocksRanges(t *schema.Table, role logical.Role) bool
}

func (o *opener) locksRanges(s *physical.Scan) bool {
	locker, ok := o.rt.(RangeLocker)
	return ok && locker.LocksRanges(s.Path.Table, s.Scan.Locking())
}

func (o *opener) lock(p *physical.Lock) (executor.Operator, error) {
	at := scalar.OffsetsOf(p.Child.Basics().Cols)
	l := &RowLock{Clause: p.Node.Clause, Count: p.Node.Count}
	step := o.interleavedStep()
	l.OneByOne = p.Node.Expected > 0 || step != nil && step == firstStep(p)
	l.InBatches = !l.OneByOne && o.paceOf(p).applies()
	for i, t := range p.Node.Tables {
		handle := make([]int, len(t.Handle))
		for k, c := range t.Handle {
			handle[k] = at[c]
		}
		l.Tables = append(l.Tables, LockedTable{t.Table, handle, p.Covered[i]})
	}
	rows, err := o.open(p.Child)
	if err != nil {
		return nil, err
	}
	return o.rt.Lock(l, rows)
}
