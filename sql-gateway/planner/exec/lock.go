package exec

import (
	"github.com/pingcap/tidb/pkg/parser/ast"

	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/planner/physical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// RowLock describes the locks that a locking read acquires for its input rows; see Runtime.Lock.
type RowLock struct {
	// OneByOne means that each row is locked and returned before the next one is read from the input.
	OneByOne bool
	Tables   []LockedTable
	Clause   *ast.SelectLockInfo
	// Count is the number of rows after which a SKIP LOCKED read stops. A joined row counts only if all of its table rows can be
	// locked.
	Count uint64
}

// LockedTable is a table whose rows are locked.
type LockedTable struct {
	Table *schema.Table
	// Handle lists the positions of the handle columns in the input; see logical.LockedTable.
	Handle []int
}

// RangeLocker is a Runtime that may lock the key ranges that it reads.
type RangeLocker interface {
	// BeforeLock is called before the input of a lock is opened.
	BeforeLock(l *RowLock)
	// LocksRanges reports whether all that is read of a table gets locked, so that reading ahead would block other transactions.
	LocksRanges(t *schema.Table) bool
}

func (o *opener) locksRanges(t *schema.Table) bool {
	locker, ok := o.rt.(RangeLocker)
	return ok && locker.LocksRanges(t)
}

func (o *opener) lock(p *physical.Lock) (executor.Operator, error) {
	at := scalar.OffsetsOf(p.Child.Basics().Cols)
	l := &RowLock{Clause: p.Node.Clause, Count: p.Node.Count}
	step := o.interleavedStep()
	l.OneByOne = p.Node.Expected > 0 || step != nil && step == firstStep(p)
	for _, t := range p.Node.Tables {
		handle := make([]int, len(t.Handle))
		for i, c := range t.Handle {
			handle[i] = at[c]
		}
		l.Tables = append(l.Tables, LockedTable{t.Table, handle})
	}
	if locker, ok := o.rt.(RangeLocker); ok {
		locker.BeforeLock(l)
	}
	rows, err := o.open(p.Child)
	if err != nil {
		return nil, err
	}
	return o.rt.Lock(l, rows)
}
