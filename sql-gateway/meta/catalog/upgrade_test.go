package catalog

import (
	"context"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/tso"
	"github.com/scree-db/scree/sql-gateway/kv/kvutil"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// stuckGateway simulates a gateway that stays on an old schema and never gets to use its leases, until the test ends.
func stuckGateway(t *testing.T, f *fixture, id string) {
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan struct{})
	t.Cleanup(func() { cancel(); <-done })
	renew := func() error {
		return f.inTxn(ctx, func(txn Txn) error {
			now, err := f.store.TS(ctx)
			if err != nil {
				return err
			}
			rec := member{Expires: tso.Add(now, leaseTime)}
			return kvutil.SetJSON(txn, memberKey(id), rec)
		})
	}
	require.NoError(t, renew())
	go func() {
		defer close(done)
		tick := time.NewTicker(time.Millisecond)
		defer tick.Stop()
		for ctx.Err() == nil {
			_ = renew() // the next round retries after a conflict
			<-tick.C
		}
	}()
}

// An index with mixed directions that an earlier release has stored in ascending order stays so, until it is created again.
func TestAscendingIndexKeepsItsOrder(t *testing.T) {
	f := newGateways(t, 1)[0]
	keepsLease(t, f)
	run := func(text, name string) *schema.Table {
		_, err := f.exec(text)
		require.NoError(t, err, text)
		table, err := f.Current().Table("test", name)
		require.NoError(t, err)
		return table
	}
	createAscending := func(text, name string) {
		old := run(text, name).Clone()
		ix := *old.Indexes[0]
		ix.Columns = slices.Clone(ix.Columns)
		for i := range ix.Columns {
			ix.Columns[i].StoredDesc = false
		}
		old.Indexes[0] = &ix
		require.NoError(t, f.change(t.Context(), nil, func(e *edit) error { return e.putTable(old) }))
	}
	createAscending("create table p (a int, b int, key k (a desc, b)) partition by hash (a) partitions 2", "p")
	createAscending("create table u (a int, b int, key k (a, b desc))", "u")

	require.False(t, run("alter table u modify b varchar(20)", "u").HasDescendingIndex())
	require.False(t, run("create table v (a int, b int, primary key (a, b desc), key (b desc, a desc))", "v").HasDescendingIndex())
	for _, text := range []string{"alter table u drop key k, add key k (a, b desc)", "alter table u modify b varchar(30)"} {
		require.True(t, run(text, "u").HasDescendingIndex(), text)
	}

	// A table adopts the stored order of the partition that it is exchanged for, which it can do only while it is empty.
	run("create table x (a int, b int, key k (a desc, b))", "x")
	require.False(t, run("alter table p exchange partition p0 with table x without validation", "x").HasDescendingIndex())
}

// A gateway that can no longer load the schema does not block schema changes.
func TestStuckGatewayDoesNotBlockDDL(t *testing.T) {
	f := newGateways(t, 1)[0]
	keepsLease(t, f)
	stuckGateway(t, f, "lost")
	for _, text := range []string{"create table a (a int)", "alter table t add index (a)", "drop table a"} {
		_, err := f.exec(text)
		require.NoError(t, err)
	}
	require.Len(t, f.table(t).Indexes, 1)
}
