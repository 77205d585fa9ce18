package transaction

import (
	"context"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// This file applies the table of policy.go at each step of a statement, except for the attempts of Statement.Run.

// Access describes how one statement uses its transaction.
type Access struct {
	Purpose Purpose
	// opens is true if no transaction was open when the statement started, so that its snapshot is already current.
	opens bool
}

// NewAccess returns the Access of a statement that starts now.
func (s *State) NewAccess(purpose Purpose) Access {
	if s.hasStatementSnapshots() {
		s.txn.snap.release()
		s.txn.overtaken.since = s.txn.Savepoint()
	}
	return Access{purpose, s.txn == nil}
}

// hasStatementSnapshots reports whether the running statement is outermost, and has a snapshot of its own for its nested queries.
func (s *State) hasStatementSnapshots() bool {
	return !s.Inner() && s.txn != nil && s.txn.readCommitted && s.txn.ranges
}

// situation returns the facts that follow from the transaction and the purpose.
func (t *Transaction) situation(purpose Purpose) situation {
	in := situation{pessimistic: t.Pessimistic, ranges: t.ranges, noGapLocks: t.noGapLocks, purpose: purpose, fixed: t.snap.isFixed()}
	if t.readCommitted {
		in.level = readCommitted
	} else if t.Serializable() {
		in.level = serializable
	}
	return in
}

// KeepsNoRanges reports whether the transaction only waits for the ranges that it searches, as under READ COMMITTED.
func (t *Transaction) KeepsNoRanges() bool { return t.ranges && t.noGapLocks }

// LockKind returns how the transaction protects the rows that are read with the given purpose.
func (t *Transaction) LockKind(purpose Purpose) LockKind { return t.situation(purpose).policy().lock }

// timestampFor chooses the read timestamp in the open transaction for a purpose that does not lock.
func (s *State) timestampFor(purpose Purpose) timestamp {
	in := s.txn.situation(purpose)
	in.nested, in.fixed = s.Inner(), in.fixed || !s.MultiStatement()
	return in.policy().timestamp
}

// readAt sets the read timestamp. Only State.BeginStatement can apply renewedSnapshot in full; here it means snapshot.
func (t *Transaction) readAt(ctx context.Context, ts timestamp) error {
	if ts == snapshot || ts == renewedSnapshot {
		t.noteRead() // a statement that was only planned may have advanced the read timestamp
	}
	return t.snap.readAt(ctx, ts)
}

// AwaitsFirstQuery reports whether a plain query that starts now would determine the snapshot of a multi-statement transaction.
// Otherwise Incidental, Query and Unsettled are equivalent, and the caller need not distinguish them.
func (s *State) AwaitsFirstQuery() bool {
	if s.hasStatementSnapshots() {
		return false
	}
	return (!s.Inner() || s.txn != nil && s.txn.DeclaresWrites()) && s.MultiStatement() && (s.txn == nil || !s.txn.snap.isFixed())
}

// BeginStatement sets the read timestamp of the open transaction, if there is one, for a statement that is not known to lock rows.
func (s *State) BeginStatement(ctx context.Context, purpose Purpose) error {
	if s.txn == nil {
		return nil
	}
	ts := s.timestampFor(purpose)
	if err := s.txn.readAt(ctx, ts); err != nil || ts != renewedSnapshot {
		return err
	}
	return s.renewSnapshot(ctx)
}

// Settle turns an Unsettled statement into a plain query. The session calls it if the plan locks nothing.
func (s *State) Settle(ctx context.Context, a *Access) error {
	if a.Purpose != Unsettled {
		return nil
	}
	if a.Purpose = Query; s.txn == nil || s.timestampFor(Query) != renewedSnapshot {
		return nil
	}
	return s.renewSnapshot(ctx)
}

// BeginSubquery sets the read timestamp for a subquery outside of any query or DML. wanted is Latest or Incidental. If latest is
// true, the caller ends the subquery with Transaction.EndStatement.
func (s *State) BeginSubquery(ctx context.Context, a *Access, wanted Purpose) (latest bool, err error) {
	if s.Historical() || s.txn != nil && s.timestampFor(wanted) != newest {
		wanted = Incidental
	}
	if wanted == Incidental && s.Inner() && s.txn != nil && s.txn.searching == nil {
		wanted = Query
	}
	if a.Purpose <= Latest {
		a.Purpose = wanted
	}
	return wanted == Latest, s.BeginStatement(ctx, wanted)
}

// EndStatement returns to the transaction's snapshot after a statement that read the latest rows. t may be nil.
func (t *Transaction) EndStatement() {
	if t != nil {
		t.noteRead()
		t.snap.read()
	}
}

// OpenForRead is Open for a statement that is about to read at the transaction's read timestamp, which is then no longer deferred.
func (s *State) OpenForRead(ctx context.Context, single Mode, purpose Purpose) (*Transaction, error) {
	if s.txn != nil {
		if err := s.txn.snap.ensure(ctx); err != nil {
			return nil, err
		}
	}
	return s.OpenForGets(ctx, single, purpose)
}

// OpenForGets is OpenForRead for reads by Get and BatchGet, which need no snapshot for locked keys.
func (s *State) OpenForGets(ctx context.Context, single Mode, purpose Purpose) (*Transaction, error) {
	txn, err := s.Open(ctx, single)
	if err == nil {
		txn.RecordRead(purpose)
	}
	return txn, err
}

// RecordRead fixes the snapshot if a read with the given purpose makes the client depend on it. That is so for all reads of an
// optimistic transaction. In a pessimistic one, the purposes above Query read the latest rows, or may yet do so.
func (t *Transaction) RecordRead(purpose Purpose) {
	t.recordAction(anyRead, purpose)
	if !t.Pessimistic || purpose <= Query {
		t.snap.fix()
	}
}

// RecordAction records an action in the open transaction, if there is one.
func (s *State) RecordAction(a Action) {
	if s.txn != nil {
		s.txn.recordAction(a, Incidental)
	}
}

func (t *Transaction) recordAction(a Action, purpose Purpose) {
	if t.situation(purpose).reliesOnLocks(a) {
		t.RelyOnLocks()
	}
}

// Speculate lets an optimistic change read its only record without a new timestamp; see kvclient.Txn.ReadSpeculatively. It does
// nothing if q reads anything else. The statement must be one that can be run again.
func (t *Transaction) Speculate(ctx context.Context, q Plan) error {
	if records := q.Records(); len(records) == 1 {
		return t.snap.speculate(ctx, records[0])
	}
	return nil
}

// renewSnapshot moves the open transaction's snapshot to the present. The running statement must not have read rows yet.
func (s *State) renewSnapshot(ctx context.Context) error {
	return s.LockError(ctx, s.txn.snap.renew(ctx, s.gateway.Catalog.Current()))
}

// Knows reports whether def is known to have existed under its name when the snapshot was taken. If not, the schema at the
// snapshot's timestamp decides, because the gateway may have lagged behind it. Views and temporary tables need not have existed.
func (t *Transaction) Knows(def *schema.Table) bool {
	if t.Snapshot != nil || def.View != nil || schema.IsTemporary(def.ID) {
		return true
	}
	old := t.snap.schema().EntryByID(def.ID)
	return old != nil && old.Name == def.Name && old.DB == def.DB
}

// Reach is the outcome of ReachDefinition.
type Reach uint8

const (
	// Reached means that the statement can read the table with its current definition.
	Reached Reach = iota
	// LeftSnapshot is like Reached, provided that the statement does change or lock rows. A query would read past its snapshot.
	LeftSnapshot
	// NotReached means that the statement has to read the snapshot, with a definition that matches it.
	NotReached
)

// ReachDefinition moves the read timestamp of the open transaction, if it may, to where the data matches def, which the snapshot is
// not known to do. locks reports whether the statement seems to change or lock rows, and underway whether it may have read some.
func (s *State) ReachDefinition(ctx context.Context, def *schema.Table, locks, underway bool) (Reach, error) {
	switch t := s.txn; {
	case !underway && !t.snap.isFixed() && !s.Inner():
		return Reached, s.renewSnapshot(ctx)
	case !t.Pessimistic || !t.readCommitted && !locks:
		return NotReached, nil
	case !underway && t.readCommitted:
		return Reached, s.LockError(ctx, t.readAt(ctx, newest))
	case !underway:
		return LeftSnapshot, s.LockError(ctx, t.readAt(ctx, newest))
	case t.ReadTS() >= def.SchemaTS:
		return Reached, nil
	default: // a later timestamp would hide conflicts on the rows that have been read
		return Reached, errOutdatedRead
	}
}

// CheckDefinition is the last check before a read: it fails if the data at the read timestamp does not match def. t may be nil.
func (t *Transaction) CheckDefinition(ctx context.Context, def *schema.Table) error {
	if t == nil || t.ReadTS() >= def.SchemaTS {
		return nil
	}
	// A deferred snapshot may be older than DDL that ended before the transaction began.
	if err := t.snap.ensure(ctx); err != nil {
		return err
	}
	if t.ReadTS() < def.SchemaTS {
		return sqlerr.New(mysql.ErrTableDefChanged)
	}
	return nil
}
