package session

import (
	"slices"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"

	"github.com/scree-db/scree/sql-gateway/exec/interpreter"
	"github.com/scree-db/scree/sql-gateway/meta/compat"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/planner/bind"
)

func (s *Session) newFootprint() *interpreter.Footprint {
	return interpreter.NewFootprint(s.gw.Catalog.Current(), &s.programs.compiled)
}

// footprint returns the footprint of the targets and functions that the statement has resolved so far.
func (e *execution) footprint() *interpreter.Footprint {
	if e.reach == nil || e.reach.Schema != e.s.gw.Catalog.Current() {
		if e.reach = e.s.newFootprint(); e.node != nil {
			e.reach.AddCalls(e.s.db, e.syntax())
		}
		if insert, ok := e.node.(*ast.InsertStmt); ok && !e.definitions.running { // its query is bound before a view that it writes
			_, _ = bind.InsertTarget(e.unlockedContext(), insert) // the execution reports an error
		}
	}
	for _, u := range e.uses {
		if u.Writes && !u.Private {
			e.reach.AddTable(u.DB, u.Table, true)
		}
	}
	for _, r := range e.calls {
		e.reach.AddRoutine(r)
	}
	return e.reach
}

// functionsUseTables reports whether a stored function that the statement calls may use a table.
func (e *execution) functionsUseTables() bool {
	f := e.s.newFootprint()
	f.AddCalls(e.s.db, e.node)
	return len(f.Tables) > 0
}

// functionReads implements dml.Env.FunctionReads.
func (e *execution) functionReads(name string, t *schema.Table) bool {
	event := interpreter.AnyEvent
	if insert, ok := e.node.(*ast.InsertStmt); ok && !insert.IsReplace && len(insert.OnDuplicate) == 0 {
		event = schema.OnInsert
	}
	change := e.s.newFootprint()
	change.AddChange(t, event)
	for used := range e.s.functionFootprint(name).Tables {
		if change.Tables[used]&(interpreter.Written|interpreter.Cascaded) != 0 {
			return true
		}
	}
	return false
}

// FunctionWrites implements bind.FunctionWriters.
func (f functions) FunctionWrites(name string) bool {
	used := f.e.s.functionFootprint(name)
	return used.Changes || len(used.Assigned) > 0
}

// FunctionLocks implements bind.FunctionWriters.
func (f functions) FunctionLocks(name string) bool {
	used := f.e.s.functionFootprint(name)
	return used.Changes || used.Locks
}

// ProgramsAssign implements bind.FunctionWriters.
func (f functions) ProgramsAssign(variable string) bool {
	variable = compat.FoldName(variable)
	return slices.ContainsFunc(f.e.footprint().Assigned, func(name string) bool { return compat.FoldName(name) == variable })
}

// functionFootprint returns the footprint of the function with a qualified name.
func (s *Session) functionFootprint(full string) *interpreter.Footprint {
	f := s.newFootprint()
	db, name, _ := strings.Cut(full, ".")
	f.AddRoutine(f.Schema.Routine(schema.FunctionKind, db, name))
	return f
}
