package catalog

import (
	"bytes"
	"context"
	"errors"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/tablekey"
)

// The delayed cleanup of a job that was rolled back does not delete the index that the next job has built.
func TestCleanupKeepsIndexOfNextJob(t *testing.T) {
	f, ctx := newGateways(t, 1)[0], t.Context()
	f.addRow(t, f.table(t))
	var failed Job
	copier := f.newCopier
	f.newCopier = func(_ context.Context, job *Job) (Copier, error) {
		failed = *job
		return nil, errors.New("injected failure")
	}
	_, err := f.exec("alter table t add index i (a)")
	require.Error(t, err)
	f.newCopier = copier
	_, err = f.exec("alter table t add index i (a)")
	require.NoError(t, err)

	failed.State, f.store.deleted = JobCancelled, nil
	require.NoError(t, f.inTxn(ctx, func(txn Txn) error { return setJSON(txn, metaKey(jobPrefix, failed.ID), &failed) }))
	require.NoError(t, f.cleanUpJob(ctx, &failed))
	require.NotEmpty(t, f.store.deleted)
	index := tablekey.IndexRange(f.table(t).ID, f.table(t).Key("i").ID)
	for _, r := range f.store.deleted {
		require.False(t, bytes.Compare(r.Start, index.End) < 0 && bytes.Compare(index.Start, r.End) < 0, "the new index was deleted")
	}
}
