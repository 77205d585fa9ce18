package session

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"

	"github.com/scree-db/scree/sql-gateway/exec/dml"
	"github.com/scree-db/scree/sql-gateway/kv/transaction"
	"github.com/scree-db/scree/sql-gateway/meta/privilege"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/planner/bind"
)

// An INSERT that runs again after a conflict uses the AUTO_INCREMENT values of its earlier attempt, which would otherwise be a gap.
// It thus behaves as in MySQL, where it gets its values and then waits for the lock.
//
// That is not so if it has read other rows before. Its values must then follow its locks on those; see dml.Constraints. The
// same holds for the triggers of an UPDATE or DELETE, which therefore avoids a second attempt by locking its rows in the first.

// autoIncRun is a run of n values from first on that a statement has got.
type autoIncRun struct {
	table    *schema.Table
	first, n uint64
}

// attemptIDs implements dml.IDs for one attempt.
type attemptIDs struct{ *execution }

// NextAutoInc implements dml.IDs.
func (a attemptIDs) NextAutoInc(ctx context.Context, t *schema.Table, n uint64) (uint64, error) {
	if a.autoIncRunsUsed == 0 && !a.insertsWithoutReads(t) {
		return a.s.gw.Catalog.NextAutoInc(ctx, t, n)
	}
	m, at := a.m, a.autoIncRunsUsed
	if at == len(m.autoIncRuns) || m.autoIncRuns[at].table != t || m.autoIncRuns[at].n != n {
		first, err := a.s.gw.Catalog.NextAutoInc(ctx, t, n)
		if err != nil {
			return 0, err
		}
		if m.autoIncRuns == nil {
			m.autoIncRuns = m.autoIncRoom[:0]
		}
		m.autoIncRuns = append(m.autoIncRuns[:at], autoIncRun{t, first, n})
	}
	a.autoIncRunsUsed++
	return m.autoIncRuns[at].first, nil
}

// BumpAutoInc implements dml.IDs.
func (a attemptIDs) BumpAutoInc(ctx context.Context, t *schema.Table, v uint64) error {
	return a.s.gw.Catalog.BumpAutoInc(ctx, t, v)
}

// NextRowID implements dml.IDs.
func (a attemptIDs) NextRowID(ctx context.Context, t *schema.Table, n uint64) (int64, error) {
	return a.s.gw.Catalog.NextRowID(ctx, t, n)
}

// insertsWithoutReads reports whether the statement is an INSERT of values into t, and the attempt has so far used no other table,
// and has run no trigger or stored function.
func (e *execution) insertsWithoutReads(t *schema.Table) bool {
	stmt, ok := e.node.(*ast.InsertStmt)
	if bulk, isBulk := e.node.(*dml.BulkInsert); isBulk {
		stmt, ok = bulk.InsertStmt, true
	}
	isOther := func(u privilege.Use) bool {
		return !strings.EqualFold(u.Table, t.Name) || !strings.EqualFold(u.DB, t.DB)
	}
	return ok && stmt.Select == nil && e.beforeNested.IsZero() && len(e.calls) == 0 && !slices.ContainsFunc(e.uses, isOther)
}

// errLockFirst ends a planned attempt, so that the statement begins again in a pessimistic transaction.
var errLockFirst = errors.New("the statement has to lock its rows before its triggers run")

// mustLockFirst reports whether the statement is an optimistic UPDATE or DELETE whose triggers may generate AUTO_INCREMENT values.
func (e *execution) mustLockFirst(p *plan) bool {
	if !e.rerunnable || e.reads.Mode != transaction.Optimistic || e.txn.Pessimistic || !e.updatesOrDeletes() {
		return false
	}
	event := schema.OnDelete
	if _, updates := e.node.(*ast.UpdateStmt); updates {
		event = schema.OnUpdate
	}
	return slices.ContainsFunc(p.Tables, func(target bind.DMLTable) bool {
		if len(target.Table.Triggers) == 0 {
			return false
		}
		f := e.s.newFootprint()
		f.AddChange(target.Table, event)
		return f.WritesAny(func(t *schema.Table) bool { return t.ID != target.Table.ID && t.AutoColumn() != nil })
	})
}
