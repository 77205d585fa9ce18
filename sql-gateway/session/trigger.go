package session

import (
	"cmp"
	"context"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/sql-gateway/exec/dml"
	"github.com/scree-db/scree/sql-gateway/exec/program"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// triggerRunner runs the triggers of a statement's rows.
type triggerRunner struct{ e *execution }

var _ dml.Triggers = triggerRunner{}

// Run implements dml.Triggers.
func (t triggerRunner) Run(ctx context.Context, table *schema.Table, timing, event string, old, now []datum.Datum) error {
	s := t.e.s
	leave := t.enter("trigger")
	defer leave()
	for _, tr := range table.Triggers {
		if tr.Timing != timing || tr.Event != event {
			continue
		}
		p, err := s.compiledTrigger(table, tr)
		if err != nil {
			return err
		}
		err = s.runAs(&tr.Origin, table.DB, true, func() error {
			_, err := p.Run(ctx, s.programHost(ctx, nil, t.e), &program.Frame{Old: old, New: now})
			return err
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// enter begins to run programs inside of the statement, until the function is called that it returns. What the statement has left for later ones to ask
// stays as it is.
func (t triggerRunner) enter(kind string) (leave func()) {
	s := t.e.s
	t.e.keepVars()
	before, leaveTxn, outer := s.diagnostics, s.txn.Enter(), s.programs.inside
	s.programs.around, s.programs.inside = append(s.programs.around, surrounding{t.e, s.db}), kind
	return func() {
		before.warnings = append(before.warnings, s.warnings...)
		s.diagnostics = before
		s.programs.around, s.programs.inside = s.programs.around[:len(s.programs.around)-1], outer
		leaveTxn()
	}
}

// Writes implements dml.Triggers. A trigger cannot change what the statements around it use.
func (t triggerRunner) Writes(table *schema.Table) error {
	for _, other := range t.e.s.programs.around {
		if other.execution != t.e && other.uses(table) {
			return errCode(mysql.ErrCantUpdateUsedTableInSfOrTrg, table.Name)
		}
	}
	return nil
}

// uses reports whether the statement names a table.
func (s surrounding) uses(table *schema.Table) bool {
	return names(s.node, func(name *ast.TableName) bool {
		return strings.EqualFold(name.Name.O, table.Name) && strings.EqualFold(cmp.Or(name.Schema.O, s.db), table.DB)
	})
}

// hasTriggers reports whether the statement names a table with triggers.
func (e *execution) hasTriggers() bool {
	now := e.s.srv.catalog.Current()
	return names(e.node, func(name *ast.TableName) bool {
		t, err := now.Table(cmp.Or(name.Schema.O, e.s.db), name.Name.O)
		return err == nil && len(t.Triggers) > 0
	})
}

// names reports whether a statement names a table for which a condition holds.
func names(node ast.Node, holds func(*ast.TableName) bool) bool {
	v := &tableFinder{holds: holds}
	if bulk, ok := node.(*dml.BulkInsert); ok {
		node = bulk.InsertStmt
	}
	node.Accept(v)
	return v.found
}

type tableFinder struct {
	holds func(*ast.TableName) bool
	found bool
}

// Enter implements ast.Visitor.
func (v *tableFinder) Enter(n ast.Node) (ast.Node, bool) {
	if name, ok := n.(*ast.TableName); ok {
		v.found = v.found || v.holds(name)
	}
	return n, v.found
}

// Leave implements ast.Visitor.
func (v *tableFinder) Leave(n ast.Node) (ast.Node, bool) { return n, true }
