package kvclient

import (
	"context"
	"errors"

	"github.com/pingcap/kvproto/pkg/errorpb"
	"github.com/pingcap/kvproto/pkg/kvrpcpb"

	"github.com/scree-db/scree/storage"
)

// The second of two phases takes a commit timestamp, validates at it, and commits the primary key. A reader that meets a lock
// meanwhile pushes the primary's min_commit_ts above its own timestamp, and the phase must start again. So that readers cannot
// starve a commit, every attempt but the first pins min_commit_ts at its timestamp. Readers below that timestamp still pass the
// locks, and the others wait.
//
// Invariants:
//   - A validation reads at its commit timestamp, so it waits only for pins at lower ones. Pinned commits cannot deadlock.
//   - Only progress depends on a pin. It is lost when the leader changes.

// errPushed says that a reader has moved the transaction's min_commit_ts above the commit timestamp that it has chosen.
var errPushed = errors.New("the commit timestamp is below min_commit_ts")

// commitAttemptsMin is how often a commit tries even if that takes longer than Options.WriteBudget.
const commitAttemptsMin = 8

// commitPrimary makes the commit point of two phases. It fails with *WriteConflictError if readers keep pushing despite the pins.
func (cm *committer) commitPrimary(ctx context.Context, bo *Backoff) (uint64, error) {
	if cm.validates() {
		cm.keepLocksAlive()
	}
	deadline := cm.c.opts.Now().Add(cm.c.opts.WriteBudget)
	for attempt := 1; ; attempt++ {
		ts, err := cm.newCommitTS(ctx)
		if err == nil && attempt > 1 {
			err = cm.checkPushed(ctx, bo, ts, true)
		}
		if err == nil {
			err = cm.commitPrimaryAt(ctx, bo, ts)
		}
		switch {
		case err == nil:
			return ts, nil
		case !errors.Is(err, errPushed):
			return 0, err
		case attempt >= commitAttemptsMin && cm.c.opts.Now().After(deadline):
			return 0, &WriteConflictError{Conflict: &kvrpcpb.WriteConflict{
				StartTs: cm.startTS, ConflictCommitTs: ts, Key: cm.primary, Primary: cm.primary,
			}}
		}
	}
}

// checkPushed returns errPushed if min_commit_ts is above ts. With pin, it also raises min_commit_ts to ts and pins it.
func (cm *committer) checkPushed(ctx context.Context, bo *Backoff, ts uint64, pin bool) error {
	req := &kvrpcpb.CheckTxnStatusRequest{PrimaryKey: cm.primary, LockTs: cm.startTS}
	if pin {
		req.CallerStartTs, req.Context = ts-1, &kvrpcpb.Context{RequestSource: storage.PinCommitSource}
	}
	status, err := cm.c.resolver.checkPrimary(ctx, bo, req)
	if err == nil && status.minCommitTS > ts {
		return errPushed
	}
	return err
}

// commitPrimaryAt is one attempt of commitPrimary.
func (cm *committer) commitPrimaryAt(ctx context.Context, bo *Backoff, ts uint64) error {
	if err := cm.checkReferences(ctx, bo, ts); err != nil {
		return err
	}
	if err := cm.validateReads(ctx, ts); err != nil {
		return err
	}
	if err := cm.rangeLocks.check(ctx, cm.locked, ts); err != nil {
		return err
	}
	var resp *kvrpcpb.CommitResponse
	err := cm.c.send(ctx, bo, cm.primary, func(st Store, r *Region) (*errorpb.Error, error) {
		var err error
		resp, err = st.KvCommit(ctx, &kvrpcpb.CommitRequest{Context: cm.requestContext(r, nil), StartVersion: cm.startTS,
			Keys: [][]byte{cm.primary}, CommitVersion: ts})
		cm.open = cm.open || maybeApplied(resp.GetRegionError(), err)
		return resp.GetRegionError(), err
	})
	switch {
	case err != nil || resp.Error == nil:
		return err
	case resp.Error.CommitTsExpired != nil:
		return errPushed
	}
	return keyError(resp.Error)
}
