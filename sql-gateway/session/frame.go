package session

import (
	"sync"
	"time"

	"github.com/pingcap/tidb/pkg/parser/ast"

	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/internal/inline"
	"github.com/scree-db/scree/internal/invariants"
	"github.com/scree-db/scree/sql-gateway/kv/transaction"
	"github.com/scree-db/scree/sql-gateway/parse/dialect"
	"github.com/scree-db/scree/sql-gateway/parse/effect"
	"github.com/scree-db/scree/sql-gateway/planner"
)

// frame is the memory of a statement's first attempt. Small statements pass it on through a pool (optimization.WorkspaceReuse),
// so that it stays in the CPU's caches. A frame carries no state from one statement to the next, because it is zeroed in between.
type frame struct {
	measurement
	execution inline.Value[execution]
	inputs    inline.Value[planInputs]
	binding   inline.Value[planner.Binding]
	change    inline.Value[change]
	// first is the execution that lies in the frame, or nil. now returns its time.
	first *execution
	now   func() time.Time
}

var frames = sync.Pool{New: func() any {
	f := new(frame)
	f.now = func() time.Time { return f.first.now }
	return f
}}

// newMeasurement begins to measure a statement, which gets a frame. The caller may call release when the statement has succeeded.
func newMeasurement() *measurement {
	f := frames.Get().(*frame)
	f.frame, f.begin = f, time.Now()
	return &f.measurement
}

// newExecution returns a zero execution, and a function that returns its field now. f may be nil.
func (f *frame) newExecution() (*execution, func() time.Time) {
	if f == nil || f.first != nil {
		e := new(execution)
		return e, func() time.Time { return e.now }
	}
	f.first = f.execution.New()
	return f.first, f.now
}

// frameRowsMax is the number of rows up to which a statement counts as small.
const frameRowsMax = 1024

// isUnreferenced reports whether nothing can refer to the frame after its statement has succeeded. A new plan may keep the inputs
// of the planner. Goroutines and timers may outlive a statement that has a resource group, has queued for memory, reads a
// materialized view or commits in batches.
func (f *frame) isUnreferenced() bool {
	e := f.first
	if e == nil || f.governed || f.memory.Load() != &e.memory || e.memory.Used() != 0 {
		return false
	}
	if f.admission.ticket.Used() || e.reads.Views != nil || e.reads.Mode == transaction.Bulk || f.affected > frameRowsMax {
		return false
	}
	switch stmt := e.node.(type) {
	case *dialect.BeginStmt, *ast.CommitStmt:
		return true
	case *ast.InsertStmt:
		return stmt.Select == nil && len(stmt.Lists) <= frameRowsMax
	case *ast.SelectStmt:
		return f.cached && e.rowSink == nil
	default:
		return f.cached && e.effect == effect.WritesRows
	}
}

// release returns the frame of a statement that has succeeded to the pool, if nothing refers to it.
func (f *frame) release() {
	if !f.isUnreferenced() || !f.first.expr.Enabled(optimization.WorkspaceReuse) {
		return
	}
	f.measurement, f.first = measurement{}, nil
	f.execution.Reset()
	f.inputs.Reset()
	f.binding.Reset()
	f.change.Reset()
	if !invariants.Enabled { // otherwise it stays zero, so that a late use panics
		frames.Put(f)
	}
}

func (f *frame) newInputs() *planInputs {
	if f == nil {
		return new(planInputs)
	}
	return f.inputs.New()
}

func (f *frame) newBinding() *planner.Binding {
	if f == nil {
		return new(planner.Binding)
	}
	return f.binding.New()
}

func (f *frame) newChange() *change {
	if f == nil {
		return new(change)
	}
	return f.change.New()
}
