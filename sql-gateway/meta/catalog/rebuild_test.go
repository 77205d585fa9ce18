package catalog

import (
	"bytes"
	"context"
	"errors"
	"math"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/sql-gateway/kv/kvutil"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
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
	require.NoError(t, f.inTxn(ctx, func(txn Txn) error { return kvutil.SetJSON(txn, metaKey(jobPrefix, failed.ID), &failed) }))
	require.NoError(t, f.cleanUpJob(ctx, &failed))
	require.NotEmpty(t, f.store.deleted)
	index := tablekey.IndexRange(f.table(t).ID, f.table(t).Key("i").ID)
	for _, r := range f.store.deleted {
		require.False(t, bytes.Compare(r.Start, index.End) < 0 && bytes.Compare(index.Start, r.End) < 0, "the new index was deleted")
	}
}

// A gateway that stalls before it restarts a job deletes nothing that the next owner has published. The restarted job writes other
// ranges than its first attempt, whose data is left to garbage collection.
func TestRestartByFormerOwner(t *testing.T) {
	for _, clause := range []string{
		"add index i (a)", "modify a varchar(9)", "reorganize partition p into (partition q values less than (99))",
	} {
		t.Run(clause, func(t *testing.T) {
			f, ctx := newFixture(t), t.Context()
			table := mustExec(t, f, "create table t (id int, a int) partition by range (id) (partition p values less than (9))")
			f.addRow(t, &schema.Table{ID: table.PhysicalIDs()[0]})
			var first, second Job
			f.newCopier = func(_ context.Context, job *Job) (Copier, error) {
				if first.ID == 0 {
					first = *job
					return nil, errJobLost
				}
				second = *job
				return &fakeCopier{f, job}, nil
			}
			_, err := f.exec("alter table t " + clause)
			require.ErrorIs(t, err, errJobLost)
			adopted, stalled := first, first
			require.NoError(t, f.adoptJob(ctx, &adopted))
			require.Equal(t, second.Table.PhysicalIDs(), f.table(t).PhysicalIDs())
			for _, id := range second.Build {
				require.Equal(t, id, f.table(t).Key("i").ID)
				require.Equal(t, id, f.table(t).MaxIndexID)
			}

			require.ErrorIs(t, f.restartJob(ctx, &stalled), errJobLost)
			require.Equal(t, first, stalled)
			require.Empty(t, f.store.deleted)
			require.NoError(t, f.Purge(ctx, math.MaxUint64))
			require.Subset(t, f.store.deleted, first.WrittenRanges())
			for _, live := range second.WrittenRanges() {
				for _, r := range f.store.deleted {
					require.False(t, bytes.Compare(r.Start, live.End) < 0 && bytes.Compare(live.Start, r.End) < 0)
				}
			}
		})
	}
}
