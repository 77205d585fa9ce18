package catalog

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/sql-gateway/kv/kvutil"
)

// A delayed cleanup deletes the change log of its own job, and keeps that of the next job on the table.
func TestCleanupKeepsLogOfNextJob(t *testing.T) {
	f, ctx := newGateways(t, 1)[0], t.Context()
	f.addRow(t, f.table(t))
	var keys [][]byte
	var first *Job
	copier := f.newCopier
	f.newCopier = func(ctx context.Context, job *Job) (Copier, error) {
		if first == nil {
			first = job
		}
		keys = append(keys, append(f.table(t).ChangeLogPrefix(), "row"...))
		return copier(ctx, job)
	}
	for range 2 {
		_, err := f.exec("alter table t add index (a)")
		require.NoError(t, err)
	}
	first.State = JobSynced
	require.NoError(t, f.inTxn(ctx, func(txn Txn) error {
		return errors.Join(txn.Set(keys[0], []byte{1}), txn.Set(keys[1], []byte{1}),
			kvutil.SetJSON(txn, metaKey(jobPrefix, first.ID), first))
	}))
	require.NoError(t, f.cleanUpJob(ctx, first))
	txn, err := f.store.Begin(ctx)
	require.NoError(t, err)
	for i, want := range [][]byte{nil, {1}} {
		val, err := txn.Get(ctx, keys[i])
		require.NoError(t, err)
		require.Equal(t, want, val, "log key of job %d", i)
	}
}

// Retained locks outlast their transaction until its fence has passed, although the lease is renewed.
func TestRetainedLocksEndWithFence(t *testing.T) {
	f := newGateways(t, 1)[0]
	h := f.share(t)
	f.RetainLocks(h)
	f.Locks().Release(h)
	for _, locks := range []int{1, 0} {
		f.store.pass(leaseTime/2 + time.Second)
		require.NoError(t, f.renewLease(t.Context()))
		require.Len(t, f.Locks().List(), locks)
	}
}
