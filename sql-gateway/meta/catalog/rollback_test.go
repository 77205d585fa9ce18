package catalog

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/internal/recoveryepoch"
	"github.com/scree-db/scree/sql-gateway/kv/kvutil"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

func (s *memStore) recoveryEpoch(context.Context) (recoveryepoch.Epoch, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.epoch, nil
}

// rollBack is an unsafe recovery that loses the versions of the catalog after ts, and keeps all rows.
func (s *memStore) rollBack(ts uint64) {
	s.pass(leaseTime)
	s.mu.Lock()
	defer s.mu.Unlock()
	for key, versions := range s.data {
		if strings.HasPrefix(key, "m") {
			s.data[key] = slices.DeleteFunc(versions, func(v memValue) bool { return v.ts > ts })
		}
	}
	s.epoch = recoveryepoch.Epoch{Count: s.epoch.Count + 1, Time: int64(s.ts)}
}

func (f *fixture) putRow(t *testing.T, table int64, handle []byte) {
	key := tablekey.AppendRecordKey(nil, table, handle)
	require.NoError(t, inTxn(t.Context(), f.store, func(txn Txn) error { return txn.Set(key, []byte("row")) }))
}

// No id is allocated twice, whichever way a gateway learns of a recovery, and also if a second recovery loses the first repair.
func TestRollbackReusesNoID(t *testing.T) {
	for name, notice := range map[string]func(*testing.T, *fixture){
		"restart": func(t *testing.T, f *fixture) { f.reopen(t) },
		"lease":   func(t *testing.T, f *fixture) { require.NoError(t, f.renewLease(t.Context())) },
		"DDL":     func(*testing.T, *fixture) {},
		"command": func(t *testing.T, f *fixture) {
			require.NoError(t, RepairRollback(t.Context(), f.store, f.store.recoveryEpoch))
		},
	} {
		t.Run(name, func(t *testing.T) {
			f, ctx := newGateways(t, 1)[0], t.Context()
			kept, used := f.store.ts, map[string]bool{}
			allocated := func(kind string, id int64) {
				key := fmt.Sprint(kind, " ", id)
				require.False(t, used[key], key)
				used[key] = true
			}
			for range 3 {
				_, err := f.exec("create table late (a int)")
				if err != nil { // the gateway still has the table of the lost history
					require.NoError(t, f.reload(ctx))
					_, err = f.exec("create table late (a int)")
				}
				require.NoError(t, err)
				late, err := f.Current().Table("test", "late")
				require.NoError(t, err)
				allocated("table", late.ID)
				allocated("version", f.Current().Version)
				require.NoError(t, f.renewLease(ctx))
				table := mustExec(t, f, "alter table t add column b int, add index (a)")
				allocated("column", table.Columns[1].ID)
				allocated("index", table.Indexes[0].ID)
				row, err := f.NextRowID(ctx, table, 1)
				require.NoError(t, err)
				allocated("row", row)
				f.ids.Forget(table.ID)

				f.store.rollBack(kept)
				notice(t, f)
			}
		})
	}
}

// A running gateway discards its ranges and the lost schema, and its open transactions cannot commit.
func TestRollbackResetsRunningGateway(t *testing.T) {
	all, ctx := newGateways(t, 2), t.Context()
	f, other := all[0], all[1]
	kept := f.store.ts
	lostRow, err := f.NextRowID(ctx, f.table(t), 1)
	require.NoError(t, err)
	open := f.share(t)
	f.store.rollBack(kept)
	require.NoError(t, other.renewLease(ctx))
	unaware, err := UnawareOfRepair(ctx, f.store, []string{f.id, other.id})
	require.NoError(t, err)
	require.Equal(t, []string{f.id}, unaware)

	require.NoError(t, f.renewLease(ctx))
	require.ErrorIs(t, f.write(open), errSchemaChanged)
	require.NoError(t, f.write(f.share(t)))
	require.EqualValues(t, 1, generation(f.Current().Version), "one repair")
	row, err := f.NextRowID(ctx, f.table(t), 1)
	require.NoError(t, err)
	require.Greater(t, row, lostRow+1<<30)
}

// Generated values continue above those in the table, also in a dropped one, which can be recovered.
func TestRollbackSkipsStoredValues(t *testing.T) {
	const large, shard, next = 50_000_000, 1 << 58, 50_960_001
	common := func(v int64) []byte {
		key, err := datum.AppendKey(nil, datum.NewInt64(v), nil)
		require.NoError(t, err)
		return key
	}
	for columns, c := range map[string]struct {
		handle func(int64) []byte
		rows   []int64
		want   uint64
	}{
		"id tinyint primary key auto_increment":             {tablekey.IntHandle, []int64{7}, 8},
		"id int primary key auto_increment":                 {tablekey.IntHandle, []int64{1, large}, next},
		"id bigint primary key auto_random":                 {tablekey.IntHandle, []int64{1, shard + large, 2*shard + 1}, next},
		"id bigint auto_random, b int, primary key (id, b)": {common, []int64{1, shard + large, 2*shard + 1}, next},
	} {
		for _, dropped := range []bool{false, true} {
			f := newFixture(t)
			table := mustExec(t, f, "create table t ("+columns+")")
			if dropped {
				_, err := f.exec("drop table t")
				require.NoError(t, err)
			}
			for _, v := range c.rows {
				f.putRow(t, table.ID, c.handle(v))
			}
			f.store.rollBack(f.store.ts)
			f.reopen(t)
			got, err := f.NextAutoInc(t.Context(), table, 1)
			require.NoError(t, err)
			require.Equal(t, c.want, got, columns)
		}
	}
}

// DDL that began before the repair does not complete.
func TestRollbackAbortsDDL(t *testing.T) {
	f, ctx := newGateways(t, 1)[0], t.Context()
	table := f.table(t)
	job := &Job{ID: 500, State: JobRunning, OldID: table.ID, Table: table}
	require.NoError(t, inTxn(ctx, f.store, func(txn Txn) error { return kvutil.SetJSON(txn, metaKey(jobPrefix, job.ID), job) }))
	reserved, err := f.reserved.reserveIDs(ctx, 1, func(txn Txn) (int64, error) { return (&edit{ctx: ctx, txn: txn}).newID() })
	require.NoError(t, err)
	held, err := f.exclude(ctx, table.ID)
	require.NoError(t, err)
	defer held.release(ctx)
	f.store.rollBack(f.store.ts)

	require.ErrorIs(t, f.change(ctx, held, func(e *edit) error { return e.putTable(table) }), errSchemaChanged)
	require.ErrorIs(t, f.PublishTable(ctx, &schema.Table{ID: reserved, DB: "test", Name: "filled"}), errSchemaChanged)
	require.ErrorIs(t, inTxn(ctx, f.store, func(txn Txn) error { return job.Save(ctx, txn) }), errCancelledJob)
}
