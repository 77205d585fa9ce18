package catalog

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/sql-gateway/kv/kvutil"
)

// A job or load that is still running may publish an incomplete copy later, so its table is reported too.
func TestChangesSinceReportsRunningJobs(t *testing.T) {
	ctx, f := t.Context(), newFixture(t)
	then := f.run(t, "create table a (id int primary key)", "create table b (id int primary key)")
	a, err := f.Current().Table("test", "a")
	require.NoError(t, err)
	b, err := f.Current().Table("test", "b")
	require.NoError(t, err)
	stage, err := f.Stage(ctx, b, 1, "load data")
	require.NoError(t, err)
	defer stage.Discard(ctx)
	job := &Job{ID: 999, State: JobRunning, OldID: a.ID, Table: a}
	require.NoError(t, inTxn(ctx, f.store, func(txn Txn) error { return kvutil.SetJSON(txn, metaKey(jobPrefix, job.ID), job) }))

	changes, err := ChangesSince(ctx, f.store, then)
	require.NoError(t, err)
	require.Equal(t, []string{
		"test.a: a DDL job is running: ADMIN CANCEL DDL JOBS 999", "test.b: a load is running: kill it, and run it again",
	}, changes.Tables)
	require.Contains(t, changes.FlashbackObstacle, "running")
}
