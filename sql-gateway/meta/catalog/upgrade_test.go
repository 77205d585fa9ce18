package catalog

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/tso"
	"github.com/scree-db/scree/internal/feature"
	"github.com/scree-db/scree/sql-gateway/kv/kvutil"
)

// olderGateway simulates a gateway of the first release until the test ends, by renewing a member record without a property list.
// If follows is set, it tracks the schema version and drains all tables immediately. Otherwise it stays on an old schema and never
// gets to use its leases.
func olderGateway(t *testing.T, f *fixture, id string, follows bool) {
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
			if follows {
				if rec.Version, err = getInt(ctx, txn, versionKey); err != nil {
					return err
				}
				changes, err := exclusions(ctx, txn)
				if err != nil {
					return err
				}
				rec.Drained = make(map[int64]uint64)
				for x, ids := range changes {
					for _, id := range ids {
						rec.Drained[id] = x.TS
					}
				}
			}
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

// At cluster version 0.1, changes that a gateway of the first release would fail to read or would misread are rejected. ALTER TABLE
// works without a change log.
func TestChangesUnreadableByOlderGatewayAreRejected(t *testing.T) {
	f := newGateways(t, 1)[0]
	keepsLease(t, f)
	olderGateway(t, f, "old", true)
	f.features = feature.NewGate(1, nil)
	_, err := f.exec("create table plain (a int primary key, b varchar(10))")
	require.NoError(t, err)
	refused := []string{
		"create table p (a int) partition by hash (a) partitions 2", "create table c (a int, check (a > 0))",
		"create table g (a int, b int as (a))",
		"alter table plain add constraint foreign key (a) references plain (a)", "create table l (a varchar(10) character set latin2)",
	}
	for _, text := range refused {
		_, err := f.exec(text)
		require.ErrorContains(t, err, "cluster version 0.2 is required", text)
	}
	_, err = f.exec("alter table t add index (a)")
	require.NoError(t, err)
	requireReadable(t, f)

	f.features.Advance(2)
	for _, text := range refused {
		_, err := f.exec(text)
		require.NoError(t, err, text)
	}
}

// Before cluster version 0.5, an index with mixed directions is stored in ascending order, and stays so afterwards.
func TestDescendingIndexNeedsAllProcesses(t *testing.T) {
	f := newGateways(t, 1)[0]
	keepsLease(t, f)
	run := func(text, name string) (descending bool, notes int) {
		warnings, err := f.exec(text)
		require.NoError(t, err, text)
		table, err := f.Current().Table("test", name)
		require.NoError(t, err)
		return slices.Contains(table.GuardedNeeds(), feature.DescendingIndexes.String()), len(warnings)
	}
	requireAscending := func(text, name string, notes int) {
		descending, got := run(text, name)
		require.False(t, descending, text)
		require.Equal(t, notes, got, text)
	}
	const partitioned = " (a int, b int, key k (a desc, b)) partition by hash (a) partitions 2"
	f.features = feature.NewGate(4, nil)
	requireAscending("create table p"+partitioned, "p", 1)
	requireAscending("create table u (a int, b int, key k (a, b desc))", "u", 1)
	f.features.Advance(5)

	requireAscending("alter table u modify b varchar(20)", "u", 0)
	requireAscending("create table v (a int, b int, primary key (a, b desc), key (b desc, a desc))", "v", 0)
	for _, text := range []string{"alter table u drop key k, add key k (a, b desc)", "alter table u modify b varchar(30)"} {
		descending, _ := run(text, "u")
		require.True(t, descending, text)
	}

	// A table adopts the stored order of the partition that it is exchanged for, which it can do only while it is empty.
	run("create table x (a int, b int, key k (a desc, b))", "x")
	requireAscending("alter table p exchange partition p0 with table x without validation", "x", 0)
}

// While a job builds a descending index, older gateways cannot read its table, so none of them can resume the job.
func TestDescendingIndexJobIsGuarded(t *testing.T) {
	f := newGateways(t, 1)[0]
	_, err := f.exec("alter table t add extra int")
	require.NoError(t, err)
	f.addRow(t, f.table(t))
	var during []string
	f.newCopier = func(_ context.Context, job *Job) (Copier, error) {
		during = f.table(t).GuardedNeeds()
		record, err := json.Marshal(job)
		require.NoError(t, err)
		require.Error(t, json.Unmarshal(record, new(plainJob)), "release 0.4.0 cannot read the job")
		var read Job
		require.NoError(t, json.Unmarshal(record, &read))
		require.True(t, read.ID == job.ID && read.Table.HasDescendingIndex())
		return nil, errors.New("injected failure")
	}
	_, err = f.exec("alter table t add index (a, extra desc)")
	require.ErrorContains(t, err, "injected")
	require.Contains(t, during, feature.DescendingIndexes.String())
	require.Empty(t, f.table(t).GuardedNeeds())
}

// requireReadable checks that the first release can decode all table records.
func requireReadable(t *testing.T, f *fixture) {
	require.NoError(t, f.inTxn(t.Context(), func(txn Txn) error {
		return scanRecords(t.Context(), txn, tablePrefix, func(_ []byte, v *json.RawMessage) error {
			return json.Unmarshal(*v, new(struct {
				ID int64 `json:"id"`
			}))
		})
	}))
}

// A gateway that can no longer load the schema does not block schema changes.
func TestStuckGatewayDoesNotBlockDDL(t *testing.T) {
	f := newGateways(t, 1)[0]
	keepsLease(t, f)
	olderGateway(t, f, "lost", false)
	for _, text := range []string{"create table a (a int)", "alter table t add index (a)", "drop table a"} {
		_, err := f.exec(text)
		require.NoError(t, err)
	}
	require.Len(t, f.table(t).Indexes, 1)
}

// A table cannot get a VECTOR column before cluster version 0.5.
func TestVectorColumnNeedsAllProcesses(t *testing.T) {
	f := newGateways(t, 1)[0]
	keepsLease(t, f)
	const create = "create table v (e vector(3))"
	f.features = feature.NewGate(4, nil)
	_, err := f.exec(create)
	require.ErrorContains(t, err, "cluster version 0.5 is required for VECTOR columns, but the cluster has version 0.4")
	f.features.Advance(5)

	_, err = f.exec(create)
	require.NoError(t, err)
	table, err := f.Current().Table("test", "v")
	require.NoError(t, err)
	require.Contains(t, table.GuardedNeeds(), feature.VectorColumns.String())
}
