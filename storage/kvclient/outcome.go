package kvclient

import (
	"context"
	"errors"
	"math"

	"github.com/pingcap/kvproto/pkg/errorpb"
	"github.com/pingcap/kvproto/pkg/kvrpcpb"
)

// outcome returns what became of a transaction whose commit failed with cause: its commit timestamp if it is committed, cause
// if nothing is written, and *UndeterminedError if neither can be learned.
//
// A request that may have committed the transaction, and whose answer got lost, leaves the decision to the primary key. The
// question rolls back what is not committed, so that a request still under way cannot commit it later.
func (cm *committer) outcome(ctx context.Context, cause error) (commitTS uint64, err error) {
	if !cm.open || refused(cause) && !cm.checksKeys {
		return 0, cause
	}
	st, err := txnStatus{}, ctx.Err()
	if err == nil {
		st, err = cm.askPrimary(ctx, cm.c.newBackoff(cm.c.opts.ReadBudget))
	}
	if ctx.Err() != nil {
		// The statement was interrupted, but its client still waits for the answer.
		st, err = cm.askPrimary(cm.c.ctx, cm.c.newBackoff(lockTTLMin))
	}
	switch {
	case err != nil:
		return 0, &UndeterminedError{Cause: errors.Join(cause, err)}
	case st.alive:
		return 0, &UndeterminedError{Cause: cause}
	case st.commitTS == 0:
		return 0, cause
	}
	return st.commitTS, nil
}

// askPrimary gets the transaction's status as of the end of time, when every lock has expired.
func (cm *committer) askPrimary(ctx context.Context, bo *Backoff) (txnStatus, error) {
	return cm.c.resolver.statusAt(ctx, bo, 0, math.MaxUint64, &kvrpcpb.LockInfo{PrimaryLock: cm.primary, LockVersion: cm.startTS})
}

// refused reports whether a store decided against the transaction, which it does after it looked for its commit. A key that is only
// checked has no commit record, so it can fail the repetition of a request that has committed.
func refused(err error) bool {
	var conflict *WriteConflictError
	var exists *KeyExistsError
	return errors.As(err, &conflict) || errors.As(err, &exists) || errors.Is(err, ErrRolledBack)
}

// maybeApplied reports whether a request may have been carried out though it was answered with neither success nor a refusal
// of its keys: without an answer, or with a region error that a store returns after it has written.
func maybeApplied(regionErr *errorpb.Error, err error) bool {
	return err != nil || regionErr.GetStaleCommand() != nil || regionErr.GetUndeterminedResult() != nil
}
