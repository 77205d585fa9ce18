package transaction

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/cluster/liveness"
	"github.com/scree-db/scree/sql-gateway/exec/dml"
	"github.com/scree-db/scree/sql-gateway/kv/kvutil"
	"github.com/scree-db/scree/sql-gateway/kv/record"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
	"github.com/scree-db/scree/storage/kvclient"
)

// batches commits what a long statement writes in one transaction after the other, each in the background while rows for
// the next are made. The statement is a transaction by itself. Its tables are kept until it ends.
type batches struct {
	state *State
	mode  Mode
	env   *dml.Env
	kv    *kvclient.Txn // being committed, or nil
	done  chan error    // of capacity 1: gets the outcome
}

// CommitInBatches has env commit in batches.
func (s *State) CommitInBatches(env *dml.Env, mode Mode) {
	b := &batches{state: s, mode: mode, env: env}
	env.Flush, env.Settle = b.flush, b.settle
}

// flush begins to commit what is buffered. One commit at a time is under way; an error of the one before is returned here.
func (b *batches) flush(ctx context.Context) error {
	if err := b.await(ctx); err != nil {
		return err
	}
	if err := b.state.applyLogBin(ctx, b.env.Txn); err != nil {
		return err
	}
	writes := b.env.Txn.Len()
	if writes > 0 {
		b.kv, b.done, b.state.hasBatches = b.env.Txn, make(chan error, 1), true
		go func(kv *kvclient.Txn, done chan<- error) { done <- kv.Commit(ctx) }(b.kv, b.done)
	}
	if err := b.renew(ctx); err != nil {
		return errors.Join(b.await(ctx), err)
	}
	b.env.Txn.Internal().Reserve(writes + writes/8) // the next batch is much like this one
	return nil
}

// settle waits for the commit and starts a transaction that sees it, in place of one without writes.
func (b *batches) settle(ctx context.Context) error {
	if err := b.await(ctx); err != nil {
		return err
	}
	return b.renew(ctx)
}

// await waits for the commit, also when ctx has ended: then it ends soon, and nothing is left behind.
func (b *batches) await(ctx context.Context) error {
	kv := b.kv
	if kv == nil {
		return nil
	}
	b.kv = nil
	if err := <-b.done; err != nil {
		return b.state.commitFailed(ctx, kv, err)
	}
	return nil
}

func (b *batches) renew(ctx context.Context) error {
	txn, err := b.state.Renew(ctx, b.mode)
	if err == nil {
		b.env.Txn = txn.Txn
	}
	return b.state.batchError(err)
}

// batchError keeps the loss of the lease from asking the client to repeat a statement of which a part may be committed.
func (s *State) batchError(err error) error {
	if !s.hasBatches || !errors.Is(err, liveness.ErrEnded) || kvutil.IsUndetermined(err) {
		return err
	}
	return sqlerr.Errorf(mysql.ErrErrorDuringCommit, "The load has stopped, and its earlier batches remain: %s", liveness.ErrEnded)
}

// ConfirmDuplicates waits for the transactions that are changing keys which txn has found taken, and clears keys. A statement that
// commits in batches cannot run again, so it fails with *kvclient.SerializationError if one of the keys is then free.
func (s *State) ConfirmDuplicates(ctx context.Context, txn *kvclient.Txn, keys *record.Keys, wait time.Duration) error {
	defer keys.Clear()
	return s.LockError(ctx, keys.Each(func(found [][]byte) error {
		stored, err := withoutOwnKeys(ctx, txn, found)
		if err != nil || len(stored) == 0 {
			return err
		}
		locks := make([]kvclient.RangeLock, len(stored))
		for i, key := range stored {
			locks[i].KeyRange = kvclient.PointRange(key)
		}
		locker := txn.Internal().RangeLocker()
		defer locker.Close()
		if err := locker.Await(ctx, locks, txn.ReadTS(), wait); !errors.As(err, new(*kvclient.WriteConflictError)) {
			return err
		}
		return s.requireTaken(ctx, stored)
	}))
}

// withoutOwnKeys returns those of the taken keys that txn has not inserted itself.
func withoutOwnKeys(ctx context.Context, txn *kvclient.Txn, taken [][]byte) ([][]byte, error) {
	taken = slices.DeleteFunc(slices.Clone(taken), func(key []byte) bool { _, own := txn.Internal().Written(key); return own })
	if !txn.Flushed() || len(taken) == 0 {
		return taken, nil
	}
	stored, err := txn.Snapshot().BatchGet(ctx, taken) // flushed keys are neither in the buffer nor in the snapshot
	return slices.DeleteFunc(taken, func(key []byte) bool { return stored[string(key)] == nil }), err
}

func (s *State) requireTaken(ctx context.Context, keys [][]byte) error {
	latest, err := s.gateway.Client.Begin(ctx)
	if err != nil {
		return err
	}
	defer latest.Rollback()
	taken, err := latest.BatchGet(ctx, keys)
	if i := slices.IndexFunc(keys, func(key []byte) bool { return taken[string(key)] == nil }); err == nil && i >= 0 {
		return &kvclient.SerializationError{Key: keys[i]}
	}
	return err
}
