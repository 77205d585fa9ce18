package catalog

import (
	"bytes"
	"context"
	"math"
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

// After EXCHANGE PARTITION, no index of either table has the key range of a dropped index that awaits garbage collection.
func TestExchangeReusesNoDroppedIndex(t *testing.T) {
	for name, history := range map[string][]string{
		"dropped from the partition": {"alter table t add index i (a)", "alter table t drop index i"},
		"dropped from the table":     {"alter table u add index i (a)", "alter table u drop index i"},
		"other index ids": {
			"alter table t add index i (a)", "alter table u add index i (a)", "alter table u drop index i",
			"alter table u add index i (a)",
		},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFixture(t)
			f.run(t, "create table u (id int primary key, a int)",
				"create table t (id int primary key, a int) partition by range (id) (partition p values less than (9))")
			f.run(t, history...)
			f.run(t, "alter table t exchange partition p with table u without validation",
				"alter table t add index j (a, id)", "alter table u add index j (a, id)")
			require.NoError(t, f.Purge(t.Context(), math.MaxUint64))
			require.NotEmpty(t, f.store.deleted)
			for _, table := range f.Current().Tables("test") {
				for _, ix := range table.Indexes {
					live := kvclient.IndexRange(table.PhysicalIDs()[0], ix.ID)
					for _, r := range f.store.deleted {
						overlaps := bytes.Compare(r.Start, live.End) < 0 && bytes.Compare(live.Start, r.End) < 0
						require.False(t, overlaps, "%s.%s was deleted", table.Name, ix.Name)
					}
				}
			}
		})
	}
}

// After EXCHANGE PARTITION, a new column does not get the id under which the exchanged rows have the values of a dropped one.
func TestExchangeReusesNoDroppedColumn(t *testing.T) {
	f := newFixture(t)
	f.run(t, "create table t (id int primary key)",
		"create table u (id int primary key, a int) partition by range (id) (partition p values less than (9))")
	dropped := f.Current().Entry("test", "u").Table().Columns[1].ID
	f.run(t, "alter table u drop a", "alter table u exchange partition p with table t without validation", "alter table t add b int")
	require.Greater(t, f.table(t).Columns[1].ID, dropped)
}
