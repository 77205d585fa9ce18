package catalog

import (
	"context"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/storage/kvclient"
)

// Data that DDL makes obsolete stays in the stores until the GC safe point passes it, so historical reads find all of it.
func TestObsoleteDataIsDeletedAfterSafePoint(t *testing.T) {
	ctx, f := context.Background(), newFixture(t)
	f.run(t, "create table a (id int primary key, x int, key (x))",
		"create table p (id int primary key) partition by range (id) "+
			"(partition p0 values less than (5), partition p1 values less than (9))")
	a, err := f.Current().Table("test", "a")
	require.NoError(t, err)
	p, err := f.Current().Table("test", "p")
	require.NoError(t, err)
	ts, err := f.store.TS(ctx)
	require.NoError(t, err)
	lost := func() string {
		t.Helper()
		name, err := LostSince(ctx, f.store, ts)
		require.NoError(t, err)
		return name
	}
	whole := func(id int64) kvclient.KeyRange { return kvclient.KeyRange(tablekey.TableRange(id)) }
	index := kvclient.KeyRange(tablekey.IndexRange(a.ID, a.Indexes[1].ID))
	gone := []kvclient.KeyRange{index, whole(a.ID), whole(p.PhysicalIDs()[0]), whole(p.PhysicalIDs()[1])}

	f.run(t, "alter table a drop index x", "alter table p truncate partition p0", "alter table p drop partition p1")
	f.run(t, "alter table a modify x varchar(9)") // rewrites the rows
	f.run(t, "drop table p")
	require.Empty(t, lost())
	require.NoError(t, f.Purge(ctx, ts))
	require.Empty(t, lost())
	for _, r := range gone {
		require.NotContains(t, f.store.deleted, r)
	}
	f.store.pass(2 * commitMax)
	now, err := f.store.TS(ctx)
	require.NoError(t, err)
	require.NoError(t, f.Purge(ctx, now))
	for _, r := range gone {
		require.Contains(t, f.store.deleted, r)
	}
	require.NotEmpty(t, lost())
	count := len(f.store.deleted)
	require.NoError(t, f.Purge(ctx, now))
	require.Len(t, f.store.deleted, count)
}
