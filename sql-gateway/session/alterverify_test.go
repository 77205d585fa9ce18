package session_test

import (
	"bytes"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/memcmp"
	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/sql-gateway/kv/transaction"
	"github.com/scree-db/scree/sql-gateway/meta/catalog"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
	"github.com/scree-db/scree/storage/kvclient"
)

// onlineRows exceeds the first batch of a backfill, and the size from which ANALYZE builds a columnar replica.
const onlineRows = 8300

// atCatchUp has the job call do once, after it has closed its first segment and before it reads it. The result reports whether it
// has.
func (d *idleStores) atCatchUp(t *testing.T, do func()) *atomic.Bool {
	called := new(atomic.Bool)
	d.beforeScan = func(start []byte) {
		def := serverOf(t).catalog.Current().ByID(d.table)
		if def == nil || def.JobID == 0 {
			return
		}
		if bytes.Equal(start, catalog.ChangeLogRange(def.ID, def.ChangeLog-1).Start) && !called.Swap(true) {
			do()
		}
	}
	return called
}

// alterOn runs ALTER TABLE t on srv.
func alterOn(t *testing.T, srv *Server, clause string) error {
	owner := connect(t, srv)
	owner.exec(t, "use "+databaseOf(t))
	_, err := owner.ExecContext(t.Context(), "alter table t "+clause)
	return err
}

// A columnar replica does not hide a commit below its timestamp, as idleStores makes one after an analysis. It would give CHECK
// TABLE other rows than those from which the index was built.
func TestCheckSeesCommitBelowColumnarReplica(t *testing.T) {
	parallel(t)
	c, stores := newIdleTable(t, onlineRows)
	c.exec(t, "alter table t add index (a)")
	w := stores.stall(t, stores.startGateway(t, ""), transaction.Optimistic, asyncCommit, "update t set a = -a where id = 1000")
	c.exec(t, "analyze table t")
	w.resume(t)
	stores.awaitUnlocked(t)
	assert.Equal(t, int64(1), c.ask(t, "select count(*) from t force index (a) where a < 0"), "in the index")
	assert.Equal(t, int64(1), c.ask(t, "select count(*) from t use index () where a < 0"), "in the table")
	requireTableConsistent(t, c)
}

// changeUnlogged changes rows of a table directly in the store, so that a job does not find them in its change log.
func changeUnlogged(t *testing.T, table int64, change func(txn *kvclient.Txn, keys, values [2][]byte) error) error {
	ctx := t.Context()
	txn, err := serverOf(t).client.Begin(ctx)
	if err != nil {
		return err
	}
	defer txn.Rollback()
	var keys, values [2][]byte
	for i := range keys {
		keys[i] = memcmp.AppendInt64(tablekey.RecordPrefix(table), int64(i+1))
		if values[i], err = txn.Get(ctx, keys[i]); err != nil {
			return err
		}
	}
	if err := change(txn, keys, values); err != nil {
		return err
	}
	return txn.Commit(ctx)
}

// A job that has missed a write fails and is rolled back. The statement succeeds when it is run again.
func TestAlterRejectsMissedWrite(t *testing.T) {
	parallel(t)
	swap := func(txn *kvclient.Txn, keys, values [2][]byte) error {
		if err := txn.Set(keys[0], values[1]); err != nil {
			return err
		}
		return txn.Set(keys[1], values[0])
	}
	remove := func(txn *kvclient.Txn, keys, _ [2][]byte) error { return txn.Delete(keys[0]) }
	for name, test := range map[string]struct {
		clause, want string
		change       func(*kvclient.Txn, [2][]byte, [2][]byte) error
	}{
		"swap":   {"add index (a)", "New index 'a' does not match the table's rows: other values", swap},
		"delete": {"add unique index u (a)", "New index 'u' does not match the table's rows: 8300 entries, not 8299", remove},
		"copy":   {"modify a varchar(20)", "The copy does not match the table's rows: other values", swap},
	} {
		t.Run(name, func(t *testing.T) {
			c, stores := newIdleTable(t, onlineRows)
			stores.atCatchUp(t, func() { assert.NoError(t, changeUnlogged(t, stores.table, test.change)) })
			requireRejected(t, c, alterOn(t, stores.startGateway(t, ""), test.clause), test.want)
			c.exec(t, "alter table t "+test.clause)
			requireTableConsistent(t, c)
		})
	}
}

// A job fails if its index has an entry that belongs to no row, whether it keeps the table locked or not.
func TestAlterRejectsStrayEntry(t *testing.T) {
	parallel(t)
	for name, test := range map[string]struct {
		rows int
		want string
	}{"locked": {10, "11 entries, not 10"}, "online": {onlineRows, "8301 entries, not 8300"}} {
		t.Run(name, func(t *testing.T) {
			c, stores := newIdleTable(t, test.rows)
			index := tablekey.IndexRange(stores.table, serverOf(t).catalog.Current().ByID(stores.table).MaxIndexID+1)
			stray := sync.OnceFunc(func() {
				assert.NoError(t, changeUnlogged(t, stores.table, func(txn *kvclient.Txn, _, _ [2][]byte) error {
					return txn.Set(append(bytes.Clone(index.Start), "stray"...), []byte("0"))
				}))
			})
			stores.beforeScan = func(start []byte) {
				if bytes.Equal(start, tablekey.RecordRange(stores.table).Start) && serverOf(t).catalog.Current().ByID(stores.table) != nil {
					stray()
				}
			}
			err := alterOn(t, stores.startGateway(t, ""), "add index (a)")
			requireRejected(t, c, err, "New index 'a' does not match the table's rows: "+test.want)
			now, err := serverOf(t).client.TS(t.Context())
			require.NoError(t, err)
			left, _, err := serverOf(t).client.Snapshot(now).Last(t.Context(), kvclient.KeyRange(index))
			require.NoError(t, err)
			require.Nil(t, left, "an entry of the rejected index")
		})
	}
}

// requireRejected checks that a job has failed its verification, and has left the table of newIdleTable as it was.
func requireRejected(t *testing.T, c *client, err error, want string) {
	requireCode(t, sqlerr.CodeInconsistent, err)
	require.ErrorContains(t, err, want)
	require.Equal(t, catalog.JobCancelled, latestJob(t, databaseOf(t)).State)
	require.Equal(t, int64(1), c.ask(t, "select count(*) from information_schema.columns "+
		"where table_schema = database() and column_name = 'a' and data_type = 'int' and column_key = ''"))
}

// A catch-up cannot find the keys that were computed from a volatile default, so a job with such keys locks the table. Other jobs
// with such a default stay online.
func TestAlterWithVolatileDefault(t *testing.T) {
	parallel(t)
	const add = "add u char(36) not null default (uuid()), "
	for name, test := range map[string]struct {
		clause string
		online bool
	}{
		"index":     {add + "add index (u)", false},
		"primary":   {add + "drop primary key, add primary key (u)", false},
		"generated": {add + "add g char(8) as (left(u, 8)), add index (g)", false},
		"unindexed": {add + "add index (a)", true},
		"constant":  {"add u int default (a + 1), add index (u)", true},
	} {
		t.Run(name, func(t *testing.T) {
			c, stores := newIdleTable(t, onlineRows)
			online := stores.atCatchUp(t, func() {
				_, err := c.ExecContext(t.Context(), "update t set a = -a where id = 1")
				assert.NoError(t, err)
			})
			require.NoError(t, alterOn(t, stores.startGateway(t, ""), test.clause))
			require.Equal(t, int64(onlineRows), c.ask(t, "select count(*) from t use index ()"))
			requireTableConsistent(t, c)
			require.Equal(t, test.online, online.Load())
		})
	}
}

// Each kind of job passes its verification after a catch-up, also if a row has violated the new definition in between.
func TestAlterVerifiesCatchUp(t *testing.T) {
	if testing.Short() {
		t.Skip("runs many jobs")
	}
	parallel(t)
	c, _ := newIdleTable(t, onlineRows)
	for i, clause := range []string{
		"add unique index u (a), add check (a is not null)",
		"drop index u, drop primary key", // assigns hidden row ids
		"add n int not null auto_increment, add index (n)",
		"partition by hash (id) partitions 3",
		"add index (a)",
		"coalesce partition 1",
		"remove partitioning",
		"add s varchar(20) as (concat('word', a)) stored, add fulltext index (s)",
	} {
		def, err := serverOf(t).catalog.Current().Table(databaseOf(t), "t")
		require.NoError(t, err)
		stores := &idleStores{Dialer: flushesOf(t).Dialer, table: def.ID}
		online := stores.atCatchUp(t, func() {
			for _, text := range []string{
				"update t set a = null where id = 1 and @i = 0", "update t set a = -@i - 1 where id = 1",
				"delete from t where id = 10 + @i", "insert into t (id, a) values (10000 + @i, 10000 + @i)",
			} {
				_, err := c.ExecContext(t.Context(), text)
				assert.NoError(t, err, text)
			}
		})
		c.exec(t, fmt.Sprintf("set @i = %d", i))
		require.NoError(t, alterOn(t, stores.startGateway(t, fmt.Sprint(i)), clause), clause)
		require.True(t, online.Load(), clause)
		requireTableConsistent(t, c)
	}
}
