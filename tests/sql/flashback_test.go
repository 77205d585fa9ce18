package sql

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/pingcap/kvproto/pkg/errorpb"
	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/codec/tso"
	"github.com/scree-db/scree/sql-gateway/meta/catalog"
	"github.com/scree-db/scree/storage/kvclient"
	"github.com/scree-db/scree/tests/lib/sqltest"
	"github.com/scree-db/scree/tests/lib/testcluster"
)

// now is a timestamp of the cluster: what is committed before lies below, what begins later above.
func now(t *testing.T, c *testcluster.Cluster) uint64 {
	ts, err := c.Client.TS(context.Background())
	require.NoError(t, err)
	return ts
}

// balances reads the table as of now, by rows and by the index, which have to agree.
func balances(t *testing.T, db *sql.DB) string {
	read := func(hint string) (all string) {
		require.NoError(t, db.QueryRow("SELECT GROUP_CONCAT(CONCAT(id, '=', balance) ORDER BY id) FROM accounts "+hint).Scan(&all))
		return all
	}
	rows := read("IGNORE INDEX (by_balance)")
	require.Equal(t, rows, read("FORCE INDEX (by_balance)"))
	return rows
}

// The whole cluster goes back in time while two gateways write, and forth again: rows, indexes and definitions.
func TestFlashbackCluster(t *testing.T) {
	parallel(t)
	c := testcluster.Start(t, testcluster.Options{})
	other := c.Remote()
	c.Exec("CREATE TABLE accounts (id INT PRIMARY KEY, balance INT, KEY by_balance (balance))")
	for id := range 20 {
		c.Exec(fmt.Sprintf("INSERT INTO accounts VALUES (%d, 100)", id))
	}
	table := sqltest.Value[int64](t, c.DB, "SELECT tidb_table_id FROM information_schema.tables WHERE table_name = 'accounts'")
	var cuts [][]byte
	for id := int64(5); id < 20; id += 5 {
		cuts = append(cuts, tablekey.AppendRecordKey(nil, table, tablekey.IntHandle(id)))
	}
	require.NoError(t, c.Client.Split(context.Background(), cuts))

	stop, done := writeAccounts(c.DB, other)
	done.waitFor(t, 20)
	then := now(t, c)
	done.waitFor(t, 20)
	c.Exec("CREATE TABLE later (id INT PRIMARY KEY)", "INSERT INTO later VALUES (1)", "ALTER TABLE accounts ADD COLUMN note INT")
	done.waitFor(t, 20)
	c.Exec(fmt.Sprintf("FLASHBACK CLUSTER TO TSO %d", then))
	for _, db := range []*sql.DB{c.DB, other} {
		_, err := db.Exec("SELECT note FROM accounts")
		require.ErrorContains(t, err, "Unknown column")
		_, err = db.Exec("SELECT * FROM later")
		require.ErrorContains(t, err, "doesn't exist")
	}
	done.waitFor(t, 20)
	stop()
	for _, db := range []*sql.DB{c.DB, other} {
		var sum, n int
		require.NoError(t, db.QueryRow("SELECT SUM(balance), COUNT(*) FROM accounts").Scan(&sum, &n))
		require.Equal(t, []int{2000, 20}, []int{sum, n})
	}

	after, latest := balances(t, c.DB), now(t, c)
	c.Exec(fmt.Sprintf("SET @@tidb_snapshot = '%d'", then))
	want := balances(t, c.DB)
	c.Exec("SET @@tidb_snapshot = ''")
	require.NotEqual(t, want, after)
	c.Exec(fmt.Sprintf("FLASHBACK CLUSTER TO TSO %d", then))
	require.Equal(t, want, balances(t, c.DB))
	require.Equal(t, want, balances(t, other))
	sqltest.Exec(t, other, fmt.Sprintf("FLASHBACK CLUSTER TO TSO %d", latest))
	require.Equal(t, after, balances(t, c.DB), "history is kept")
}

// What cannot be brought back is refused, before anything has changed.
func TestFlashbackRefusals(t *testing.T) {
	parallel(t)
	c := testcluster.Start(t, testcluster.Options{})
	c.DB.SetMaxOpenConns(1)
	c.Exec("CREATE TABLE gone (id INT PRIMARY KEY)", "CREATE TABLE t (id INT PRIMARY KEY, a INT, KEY by_a (a))", "INSERT INTO t VALUES (1, 1)")
	first := now(t, c)
	c.Exec("DROP TABLE gone")
	second := now(t, c)
	c.Exec("ALTER TABLE t DROP INDEX by_a")
	third := now(t, c)
	c.Exec("UPDATE t SET a = 2")
	for statement, text := range map[string]string{
		fmt.Sprintf("FLASHBACK CLUSTER TO TSO %d", first):       "index by_a of table test.t has been dropped",
		fmt.Sprintf("FLASHBACK CLUSTER TO TSO %d", second):      "index by_a of table test.t has been dropped",
		"FLASHBACK CLUSTER TO TIMESTAMP '2099-01-01 00:00:00'":  "future",
		"FLASHBACK TABLE t TO TIMESTAMP '2020-01-01 00:00:00'":  "support",
		fmt.Sprintf("FLASHBACK DATABASE test TO TSO %d", third): "support",
	} {
		_, err := c.DB.Exec(statement)
		require.ErrorContains(t, err, text, statement)
	}
	a := sqltest.Value[int](t, c.DB, "SELECT a FROM t")
	require.Equal(t, 2, a)
	c.Exec(fmt.Sprintf("FLASHBACK CLUSTER TO TSO %d", third), "UPDATE t SET id = id + 1")
	require.NoError(t, c.DB.QueryRow("SELECT a FROM t WHERE id = 2").Scan(&a))
	require.Equal(t, 1, a)
}

// A flashback that cannot close all regions opens those that it has closed.
func TestFlashbackIsCalledOff(t *testing.T) {
	parallel(t)
	ctx := context.Background()
	c := testcluster.Start(t, testcluster.Options{})
	c.Exec("CREATE TABLE t (id INT PRIMARY KEY)", "INSERT INTO t VALUES (1)")
	ranges := []kvclient.KeyRange{{Start: []byte("t"), End: []byte("u")}}
	then := now(t, c)
	c.Exec("INSERT INTO t VALUES (2)")
	err := c.Client.Flashback(ctx, kvclient.Flashback{Ranges: ranges, Version: then, Prepared: func(ctx context.Context) error {
		_, err := c.DB.Exec("INSERT INTO t VALUES (3)")
		return err // the region is closed
	}})
	require.ErrorContains(t, err, "FLASHBACK CLUSTER")
	c.Exec("INSERT INTO t VALUES (4)")
	require.Equal(t, "1,2,4", sqltest.Value[string](t, c.DB, "SELECT GROUP_CONCAT(id ORDER BY id) FROM t"))
}

// Regions that a flashback has left closed are opened by another one, and by nothing less.
func TestFlashbackIsResumed(t *testing.T) {
	parallel(t)
	ctx := context.Background()
	c := testcluster.Start(t, testcluster.Options{})
	c.Exec("CREATE TABLE t (id INT PRIMARY KEY)", "INSERT INTO t VALUES (1)")
	then := now(t, c)
	c.Exec("INSERT INTO t VALUES (2)")
	rows := kvclient.KeyRange{Start: []byte("t"), End: []byte("u")}
	require.NoError(t, c.Client.Split(ctx, [][]byte{rows.Start, rows.End}))
	start := now(t, c)
	require.NoError(t, c.Client.Do(ctx, rows.Start, func(s kvclient.Store, pb *kvrpcpb.Context) (*errorpb.Error, error) {
		resp, err := s.KvPrepareFlashbackToVersion(ctx, &kvrpcpb.PrepareFlashbackToVersionRequest{Context: pb, Version: then, StartTs: start})
		return resp.GetRegionError(), err
	}))
	failed := errors.New("failed")
	err := c.Client.Flashback(ctx, kvclient.Flashback{Ranges: []kvclient.KeyRange{rows}, Version: then, Prepared: func(context.Context) error { return failed }})
	require.ErrorIs(t, err, failed)
	_, err = c.DB.Exec("INSERT INTO t VALUES (3)")
	require.ErrorContains(t, err, "FLASHBACK CLUSTER")
	c.Exec(fmt.Sprintf("FLASHBACK CLUSTER TO TSO %d", then), "INSERT INTO t VALUES (4)")
	require.Equal(t, "1,4", sqltest.Value[string](t, c.DB, "SELECT GROUP_CONCAT(id ORDER BY id) FROM t"))
}

// counter counts what writers have done.
type counter struct{ atomic.Int64 }

// waitFor waits until that many more are done.
func (n *counter) waitFor(t *testing.T, more int64) {
	from := n.Load()
	require.Eventually(t, func() bool { return n.Load() >= from+more }, 2*time.Minute, time.Millisecond)
}

// writeAccounts moves money about in all gateways until stop is called. Statements may fail.
func writeAccounts(gateways ...*sql.DB) (stop func(), done *counter) {
	ctx, cancel := context.WithCancel(context.Background())
	done = new(counter)
	var writers sync.WaitGroup
	for _, db := range gateways {
		for range 2 {
			writers.Go(func() {
				for ctx.Err() == nil {
					if transfer(db) == nil {
						done.Add(1)
					}
				}
			})
		}
	}
	return func() { cancel(); writers.Wait() }, done
}

func transfer(db *sql.DB) error {
	txn, err := db.Begin()
	if err != nil {
		return err
	}
	defer txn.Rollback()
	for _, s := range []string{"- 1", "+ 1"} {
		if _, err := txn.Exec(fmt.Sprintf("UPDATE accounts SET balance = balance %s WHERE id = %d", s, rand.IntN(20))); err != nil {
			return err
		}
	}
	return txn.Commit()
}

// A flashback that removes tables says so, and another one undoes it until the schema changes again.
func TestFlashbackIsUndone(t *testing.T) {
	parallel(t)
	c := testcluster.Start(t, testcluster.Options{})
	conn, err := c.DB.Conn(t.Context())
	require.NoError(t, err)
	defer conn.Close()
	flashback := func(ts uint64) error {
		_, err := conn.ExecContext(t.Context(), fmt.Sprintf("FLASHBACK CLUSTER TO TSO %d", ts))
		return err
	}
	c.Exec("CREATE TABLE old (v INT)", "INSERT INTO old VALUES (1)")
	before := now(t, c)
	c.Exec("TRUNCATE old", "INSERT INTO old VALUES (20)", "ALTER TABLE old ADD KEY (v)",
		"CREATE TABLE later (v INT)", "INSERT INTO later VALUES (300)")
	after := now(t, c)
	require.ErrorContains(t, catalog.FinishFlashback(t.Context(), catalog.FromClient(c.Client), before), "at a gateway")

	require.NoError(t, flashback(before))
	var level, code, message string
	require.NoError(t, conn.QueryRowContext(t.Context(), "SHOW WARNINGS").Scan(&level, &code, &message))
	require.Contains(t, message, "test.later: created")
	require.NoError(t, flashback(after))
	c.Exec("INSERT INTO later VALUES (4000)", "ADMIN CHECK TABLE old")
	require.Equal(t, 4320, sqltest.Value[int](t, c.DB, "SELECT (SELECT SUM(v) FROM old) + (SELECT SUM(v) FROM later)"))

	require.NoError(t, flashback(before))
	c.Exec("CREATE TABLE other (v INT)")
	require.ErrorContains(t, flashback(after), "FLASHBACK is not possible")
}

// interruptedStore ends a flashback with its regions closed, after it has been recorded.
type interruptedStore struct {
	catalog.Store
	client *kvclient.Client
}

var errInterrupted = errors.New("interrupted")

func (s interruptedStore) Flashback(ctx context.Context, f kvclient.Flashback) error {
	rows := f.Ranges[len(f.Ranges)-1]
	if err := s.client.Split(ctx, [][]byte{rows.Start, rows.End}); err != nil {
		return err
	}
	start, err := s.client.TS(ctx)
	if err != nil {
		return err
	}
	err = s.client.Do(ctx, rows.Start, func(st kvclient.Store, pb *kvrpcpb.Context) (*errorpb.Error, error) {
		request := &kvrpcpb.PrepareFlashbackToVersionRequest{Context: pb, Version: f.Version, StartTs: start}
		resp, err := st.KvPrepareFlashbackToVersion(ctx, request)
		return resp.GetRegionError(), err
	})
	return errors.Join(err, f.Prepared(ctx), errInterrupted)
}

// An interrupted flashback may have rewritten some rows only, so no flashback goes to a time between it and the next one.
func TestFlashbackRefusesTornStates(t *testing.T) {
	parallel(t)
	c := testcluster.Start(t, testcluster.Options{})
	c.Exec("CREATE TABLE t (id INT PRIMARY KEY)", "INSERT INTO t VALUES (1)")
	then := now(t, c)
	c.Exec("INSERT INTO t VALUES (2)")
	require.ErrorIs(t, catalog.PutBack(t.Context(), interruptedStore{catalog.FromClient(c.Client), c.Client}, then), errInterrupted)
	toTorn := fmt.Sprintf("FLASHBACK CLUSTER TO TSO %d", now(t, c))
	_, err := c.DB.Exec(toTorn)
	require.ErrorContains(t, err, fmt.Sprintf("go to TSO %d to finish it", then))
	c.Exec(fmt.Sprintf("FLASHBACK CLUSTER TO TSO %d", then), "INSERT INTO t VALUES (3)")
	_, err = c.DB.Exec(toTorn)
	require.ErrorContains(t, err, "rewritten only some rows")
	c.Exec(fmt.Sprintf("FLASHBACK CLUSTER TO TSO %d", now(t, c)))
}

// A stale read in the future must not raise the store's maximum read timestamp, above which later transactions commit.
func TestStaleReadInTheFutureIsRefused(t *testing.T) {
	parallel(t)
	c := testcluster.Start(t, testcluster.Options{})
	future := c.Client.BeginAt(tso.Add(now(t, c), time.Hour))
	defer future.Rollback()
	_, err := future.Get(t.Context(), []byte("key"))
	require.ErrorContains(t, err, "ahead of the placement driver's")
}

// Rows that a flashback returns are below the next AUTO_INCREMENT value, although ALTER TABLE has lowered the counter since.
func TestFlashbackUndoesCounterReset(t *testing.T) {
	parallel(t)
	c := testcluster.Start(t, testcluster.Options{})
	c.Exec("CREATE TABLE t (id INT AUTO_INCREMENT PRIMARY KEY); INSERT INTO t VALUES (), (), (), (), (), ()")
	then := now(t, c)
	c.Exec("DELETE FROM t; ALTER TABLE t AUTO_INCREMENT = 1; INSERT INTO t VALUES (), (), ()")
	c.Exec(fmt.Sprint("FLASHBACK CLUSTER TO TSO ", then))
	c.Exec("REPLACE INTO t VALUES (), ()")
	require.Equal(t, 8, sqltest.Value[int](t, c.DB, "SELECT COUNT(*) FROM t"))
}
