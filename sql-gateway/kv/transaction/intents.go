package transaction

import (
	"context"
	"errors"
	"time"

	"github.com/scree-db/scree/sql-gateway/kv/record"
	"github.com/scree-db/scree/sql-gateway/meta/sysvar"
	"github.com/scree-db/scree/storage/kvclient"
)

// With range locks, a pessimistic statement takes intents on the keys that it writes without locking them, so that searches wait
// for its rows; see kvclient.InternalTxn.DeclareWrite. If it makes another lock request, it takes them at the same time.
//
// An UPDATE or DELETE by primary key has its lock before it knows the index entries, and would need a second round trip. It takes
// the intents in the background instead. To other transactions that is as if the statement had run a moment later. Its own
// transaction could tell the difference only by a new snapshot, a search that keeps no ranges, or a user-level lock, so it waits
// for its intents before those. An autocommit statement takes them at once, as a timeout of its commit would count as a deadlock.

// exposeWrites precedes an attempt. Unless that keeps its ranges or reads only by key, it takes intents on all earlier writes, also
// those of the enclosing statements. Otherwise two transactions could each write a row, and then each miss the other's.
func (s *Statement) exposeWrites(ctx context.Context) error {
	t := s.Txn
	if t.declaredTo = min(t.declaredTo, s.UndoTo); s.enclosing == nil {
		t.declaredTo = s.UndoTo
	}
	hidden := t.DeclaresWrites() && (t.noGapLocks || s.Purpose == SkipLocked) && (t.declaredTo < s.UndoTo || t.HasPendingIntents())
	if !hidden || s.readsOnlyByKey() {
		return nil
	}
	s.SetWaiting(true)
	defer s.SetWaiting(false)
	return t.takeDeferredLocks(ctx, s.enclosing, s.IntentWait)
}

// takeDeferredLocks takes the locks that InnoDB would hold by now: the intents of earlier statements, and for a running statement
// and those around it, what they have searched and written. running may be nil.
func (t *Transaction) takeDeferredLocks(ctx context.Context, running *Statement, wait time.Duration) error {
	if running == nil {
		return t.LockIntents(ctx, wait, nil)
	}
	if outdated, err := running.holdSearches(ctx); outdated || err != nil {
		return err
	}
	err := t.EachWrittenSince(min(t.declaredTo, t.Savepoint()), func(keys [][]byte) error {
		for _, key := range keys {
			t.DeclareWrite(key)
		}
		return ctx.Err()
	})
	if err != nil {
		return err
	}
	t.declaredTo = t.Savepoint()
	return t.LockIntents(ctx, wait, nil)
}

// holdSearches locks what a running statement and those around it have searched, until they end. Contenders then queue for ranges
// before they have intents in them. It reports whether one of the statements will run again. s may be nil.
func (s *Statement) holdSearches(ctx context.Context) (outdated bool, err error) {
	if s == nil {
		return false, nil
	}
	if outdated, err = s.enclosing.holdSearches(ctx); outdated || err != nil {
		return outdated, err
	}
	s.Search.locker.HoldAwaited()
	s.Search.failure = s.Search.protect(ctx, rowsWithRanges, false)
	if errors.As(s.Search.failure, new(*kvclient.WriteConflictError)) { // the nested statement must not retry in its place
		return true, nil
	}
	return false, s.Search.failure
}

func (s *Statement) readsOnlyByKey() bool {
	if s.Query == nil {
		return s.InsertsValues()
	}
	_, entries := s.Query.Entries()
	return len(entries)+len(s.Query.Records()) > 0
}

// lockWritten locks the keys that the attempt has written or found, and takes the intents that it has declared.
func (s *Statement) lockWritten(ctx context.Context, keys record.Keys) error {
	txn := s.Txn.Txn
	lock := func() error { return s.Lock.AcquireAll(ctx, txn, keys) }
	intents := s.Search != nil && txn.Internal().HasPendingIntents()
	if keys.Empty() && !intents {
		return nil
	}
	s.SetWaiting(true)
	defer s.SetWaiting(false)
	switch {
	case !intents:
		return lock()
	case s.Search.requested || s.Rerunnable || !keys.HeldBy(txn):
		return txn.Internal().LockIntents(ctx, s.Lock.Wait, lock)
	}
	txn.Internal().LockIntentsLater()
	return nil
}

// DeclaresWrites reports whether statements have to declare the keys that they write without locks.
func (t *Transaction) DeclaresWrites() bool { return t.ranges && t.Pessimistic }

// HasDeferredLocks reports whether TakeDeferredLocks has to precede a plain query, which may get a new snapshot.
func (s *State) HasDeferredLocks() bool {
	t := s.txn
	return t != nil && t.DeclaresWrites() && !t.snap.isFixed() && (t.searching != nil || t.HasPendingIntents())
}

// TakeDeferredLocks takes the locks that earlier and enclosing statements have left for later.
func (s *State) TakeDeferredLocks(ctx context.Context) error {
	return s.LockError(ctx, s.txn.takeDeferredLocks(ctx, s.txn.searching, s.vars.At(sysvar.InnodbLockWaitTimeout).Seconds()))
}

// LockIntents takes the intents that the open transaction, if there is one, has left to the background.
func (s *State) LockIntents(ctx context.Context) error {
	if s.txn == nil || !s.txn.HasPendingIntents() {
		return nil
	}
	return s.LockError(ctx, s.txn.LockIntents(ctx, s.vars.At(sysvar.InnodbLockWaitTimeout).Seconds(), nil))
}
