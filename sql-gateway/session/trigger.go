package session

import (
	"cmp"
	"context"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/sql-gateway/exec/dml"
	"github.com/scree-db/scree/sql-gateway/exec/interpreter"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/parse/astutil"
)

// triggerRunner runs the triggers for the rows that a statement modifies.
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
			if err := s.authorizeAll(p.uses); err != nil {
				return err
			}
			host := s.programHost(ctx, nil, t.e)
			host.table = table
			_, err := interpreter.Run(ctx, p.Program, host, &interpreter.Frame{Old: old, New: now})
			return err
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// enter sets up the session to run triggers or functions inside the statement, until leave is called. leave restores the
// diagnostics, such as ROW_COUNT() and LAST_INSERT_ID(), but keeps new warnings.
func (t triggerRunner) enter(kind string) (leave func()) {
	s := t.e.s
	t.e.saveUserVars()
	before, leaveTxn, outer := s.diagnostics, s.txn.Enter(), s.programs.innermostKind
	s.programs.enclosing, s.programs.innermostKind = append(s.programs.enclosing, enclosingStatement{t.e, s.db}), kind
	return func() {
		before.warnings = append(before.warnings, s.warnings...)
		s.diagnostics = before
		s.programs.enclosing, s.programs.innermostKind = s.programs.enclosing[:len(s.programs.enclosing)-1], outer
		leaveTxn()
	}
}

// Writes implements dml.Triggers. A trigger or function must not modify a table that an enclosing statement uses.
func (t triggerRunner) Writes(table *schema.Table) error {
	for _, other := range t.e.s.programs.enclosing {
		if other.execution != t.e && other.uses(table) {
			return errCode(mysql.ErrCantUpdateUsedTableInSfOrTrg, table.Name)
		}
	}
	return nil
}

// uses reports whether the statement references table.
func (s enclosingStatement) uses(table *schema.Table) bool {
	return astutil.Contains(s.node, func(name *ast.TableName) bool {
		return strings.EqualFold(name.Name.O, table.Name) && strings.EqualFold(cmp.Or(name.Schema.O, s.db), table.DB)
	})
}

// hasTriggers reports whether the statement references a table that has triggers.
func (e *execution) hasTriggers() bool {
	now := e.s.srv.catalog.Current()
	return astutil.Contains(e.node, func(name *ast.TableName) bool {
		t, err := now.Table(cmp.Or(name.Schema.O, e.s.db), name.Name.O)
		return err == nil && len(t.Triggers) > 0
	})
}
