package catalog

import (
	"context"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// Definitions go back; the schema's version and the ids given out only go forward.
func TestFlashback(t *testing.T) {
	ctx, f := context.Background(), newFixture(t)
	then := f.run(t, "create table a (id int primary key, x int)")
	f.run(t, "alter table a add column y int, add index k (y)", "create table b (id int)", "create database d")
	b, err := f.Current().Table("test", "b")
	require.NoError(t, err)
	version := f.Current().Version
	past, err := f.At(ctx, then)
	require.NoError(t, err)
	require.NoError(t, f.flashback(ctx, then, past))
	require.Equal(t, version+1, f.Current().Version)
	a, err := f.Current().Table("test", "a")
	require.NoError(t, err)
	require.Len(t, a.Columns, 2)
	_, err = f.Current().Table("test", "b")
	require.Error(t, err)
	_, err = f.Current().Database("d")
	require.Error(t, err)
	f.run(t, "create table c (id int)")
	c, err := f.Current().Table("test", "c")
	require.NoError(t, err)
	require.Greater(t, c.ID, b.ID)
}

// Procedures come back with a database that was dropped.
func TestFlashbackOfRoutines(t *testing.T) {
	ctx, f := context.Background(), newFixture(t)
	f.run(t, "create database d")
	require.NoError(t, f.CreateRoutine(ctx, "d", &schema.Routine{Name: "p", Kind: schema.ProcedureKind, Body: "SELECT 1"}, false))
	then := f.run(t)
	f.run(t, "drop database d")
	require.Nil(t, f.Current().Routine(schema.ProcedureKind, "d", "p"))
	past, err := f.At(ctx, then)
	require.NoError(t, err)
	require.NoError(t, f.flashback(ctx, then, past))
	require.NotNil(t, f.Current().Routine(schema.ProcedureKind, "d", "p"))
}

// Dropped tables come back as long as their rows are there. What has been deleted does not.
func TestFlashbackOfLostData(t *testing.T) {
	ctx, f := context.Background(), newFixture(t)
	first := f.run(t, "create table b (id int)", "create table a (id int primary key, x int, key k (x))")
	f.run(t, "drop table b")
	past, err := f.At(ctx, first)
	require.NoError(t, err)
	require.NoError(t, f.flashback(ctx, first, past))
	second := f.run(t, "drop table b")
	require.NoError(t, f.Purge(ctx, second))
	third := f.run(t, "alter table a drop index k")
	for ts, text := range map[uint64]string{first: "data of test.b is not kept", second: "index k of table test.a has been dropped"} {
		past, err := f.At(ctx, ts)
		require.NoError(t, err)
		version := f.Current().Version
		require.ErrorContains(t, f.flashback(ctx, ts, past), text)
		require.Equal(t, version, f.Current().Version)
	}
	past, err = f.At(ctx, third)
	require.NoError(t, err)
	require.NoError(t, f.flashback(ctx, third, past))
}

func (f *fixture) flashback(ctx context.Context, ts uint64, then *schema.Snapshot) error {
	_, err := f.Flashback(ctx, ts, then)
	return err
}

func TestFlashbackIntoAJobIsRefused(t *testing.T) {
	ctx, f := t.Context(), newFixture(t)
	ts := f.run(t, "create table a (id int primary key)")
	past, err := ReadAt(ctx, f.store, ts)
	require.NoError(t, err)
	a, err := past.Table("test", "a")
	require.NoError(t, err)
	a.JobID = 7
	require.ErrorContains(t, f.flashback(ctx, ts, past), "DDL job 7 was changing table test.a")
}
