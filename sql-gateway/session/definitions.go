package session

import (
	"cmp"
	"errors"
	"slices"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/kv/transaction"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/parse/astutil"
	"github.com/scree-db/scree/sql-gateway/parse/effect"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
	"github.com/scree-db/scree/storage/kvclient"
)

// DDL waits for the transactions that have used its table, but may finish between another transaction's snapshot and its first use
// of the table. That snapshot lacks the entries of new indexes and the rows of a new or copied table (see schema.Table.SchemaTS),
// so either the read timestamp or the definition has to give way:
//
//	nothing depends on the snapshot yet   the snapshot moves to the present; see transaction.State.ReachDefinition
//	the statement changes or locks rows   pessimistic: it reads the latest rows; optimistic: error 1412, except for a plain INSERT
//	any other query                       it reads the snapshot without the new indexes, or with the table's former definition;
//	                                      error 1412 if the table was created, truncated or replaced

// definitionUse records a statement's use of table definitions.
type definitionUse struct {
	resolved bool // a table has been resolved
	running  bool // planning is over
	outdated bool // a definition is not the current one
	advanced bool // the read timestamp has left the snapshot, because the statement seems to change or lock rows
}

// underway reports whether the statement may have read rows, as when DML resolves the other table of a foreign key.
func (u definitionUse) underway() bool { return u.running && u.resolved }

func errDefinitionChanged() error { return sqlerr.New(mysql.ErrTableDefChanged) }

// readable returns the definition with which the statement can read a table whose current definition is def.
func (t tables) readable(def *schema.Table) (*schema.Table, error) {
	e, state := t.e, t.e.s.txn
	txn, underway := state.Current(), e.definitions.underway()
	e.definitions.resolved = true
	switch {
	case t.inSnapshot(def):
		return def, nil
	case txn.Snapshot != nil:
		return nil, errDefinitionChanged()
	}
	reach, err := state.ReachDefinition(e.ctx, def, e.changesOrLocks(), underway)
	switch {
	case err != nil:
		return nil, err
	case reach == transaction.NotReached:
		return t.definitionInSnapshot(def)
	case reach == transaction.LeftSnapshot:
		e.definitions.advanced = true
	}
	return def, nil
}

// inSnapshot reports whether the snapshot of the open transaction, if there is one, is known to have the data that def describes.
func (t tables) inSnapshot(def *schema.Table) bool {
	txn := t.e.s.txn.Current()
	return txn == nil || txn.SnapshotTS() >= def.SchemaTS && txn.Knows(def)
}

// definitionInSnapshot returns a definition that matches the data in the transaction's snapshot. Garbage collection keeps that data
// while the transaction is open.
func (t tables) definitionInSnapshot(def *schema.Table) (*schema.Table, error) {
	e, txn := t.e, t.e.s.txn.Current()
	if e.plainInsert() != nil && !def.InForeignKey() {
		return def, nil // COMMIT finds the duplicates that the snapshot lacks
	}
	past, err := e.s.gw.Catalog.At(e.ctx, txn.SnapshotTS())
	if err != nil {
		return nil, err
	}
	old := formerDefinition(past, def)
	switch {
	case old == nil:
		return nil, errDefinitionChanged()
	case txn.SnapshotTS() >= def.SchemaTS:
		return def, nil
	case e.changesOrLocks():
		return nil, errDefinitionChanged()
	}
	e.definitions.outdated = true
	if hasSameKeys(old, def) {
		same := def.WithIndexesOf(old)
		same.SchemaTS = old.SchemaTS
		return same, nil
	}
	written := func(id int64) bool { return txn.HasWrites(kvclient.TableRange(id)) }
	if old.Name != def.Name || old.DB != def.DB || slices.ContainsFunc(slices.Concat(def.PhysicalIDs(), old.PhysicalIDs()), written) {
		return nil, errDefinitionChanged()
	}
	return old, nil
}

// SnapshotDefinition implements read.Session.
func (r readSession) SnapshotDefinition(def *schema.Table, index *schema.Index) (*schema.Table, error) {
	stored := cmp.Or(r.e.TableByID(def.ID), def) // def may stand for a FULLTEXT or multi-valued index
	if tables(r).inSnapshot(stored) {
		return def, nil
	}
	ts := r.e.s.txn.Current().SnapshotTS()
	past, err := r.e.s.gw.Catalog.At(r.e.ctx, ts)
	if err != nil {
		return nil, err
	}
	old := formerDefinition(past, stored)
	switch {
	case old != nil && ts >= stored.SchemaTS:
		return def, nil
	case old == nil || def.Inverted || !hasSameKeys(old, stored),
		index != nil && !slices.ContainsFunc(old.Keys(), func(ix *schema.Index) bool { return ix.ID == index.ID }):
		return nil, errDefinitionChanged()
	}
	same := def.WithIndexesOf(old)
	same.SchemaTS = old.SchemaTS
	return same, nil
}

// hasSameKeys reports whether def can read the rows that old has written, and the entries of the indexes that both have.
func hasSameKeys(old, def *schema.Table) bool {
	return slices.Equal(old.PhysicalIDs(), def.PhysicalIDs()) && old.HasSupersededCollation() == def.HasSupersededCollation()
}

// formerDefinition returns the table of the past schema from which def was derived by ALTER TABLE or RENAME TABLE. It returns nil
// if def was created or truncated since, or has taken the name of another table.
func formerDefinition(past *schema.Snapshot, def *schema.Table) *schema.Table {
	same := past.ByID(def.ID)
	named, err := past.BaseTable(def.DB, def.Name)
	switch {
	case err != nil: // no table had the name
		return same
	case same == nil && def.SchemaTS != 0: // a copy
		return named
	case same != nil && same.ID == named.ID:
		return same
	default:
		return nil
	}
}

// changesOrLocks reports whether the statement changes or locks rows. Unlike Purpose.Locks, it is known before planning.
func (e *execution) changesOrLocks() bool {
	if e.reads.Purpose.Locks() || e.s.txn.LocksReads() {
		return true
	}
	return astutil.Contains(e.node, func(s *ast.SelectStmt) bool {
		return s.LockInfo != nil && s.LockInfo.LockType != ast.SelectLockNone
	})
}

// checkOutdatedPlan converts the outcome of planning with outdated definitions. A statement that needs a new column or index gets
// error 1412, as in MySQL. So does one that locks rows through a view.
func checkOutdatedPlan(p *plan, err error) (*plan, error) {
	var known *sqlerr.Error
	lacking := []uint16{mysql.ErrBadField, mysql.ErrKeyDoesNotExist, mysql.ErrFtMatchingKeyNotFound, mysql.ErrUnknownPartition}
	if err == nil && p.Locks || errors.As(err, &known) && slices.Contains(lacking, known.Code) {
		return nil, errDefinitionChanged()
	}
	return p, err
}

// checkAdvancedPlan fails a query that would read past its snapshot although its locking clause turned out to lock nothing.
func (e *execution) checkAdvancedPlan(p *plan) error {
	if _, explains := e.node.(*ast.ExplainStmt); e.definitions.advanced && e.effect != effect.WritesRows && !explains && !p.Locks {
		return errDefinitionChanged()
	}
	return nil
}
