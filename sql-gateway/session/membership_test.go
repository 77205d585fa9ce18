package session_test

import (
	"context"
	"database/sql"
	"fmt"
	"testing"
	"time"

	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/stretchr/testify/require"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/scree-db/scree/sql-gateway/observe/insight"
	"github.com/scree-db/scree/tests/lib/ports"
	"github.com/scree-db/scree/tests/lib/sqltest"
)

// secondGateway starts another gateway of the tests' cluster.
func secondGateway(t *testing.T) *Server {
	t.Helper()
	cfg := serverOf(t).cfg
	cfg.GatewayID, cfg.SlowLog = t.Name(), insight.LogFile{}
	return startGateway(t, cfg)
}

// client is a connection, with its id.
type client struct {
	*sql.Conn
	id int64
}

func connect(t *testing.T, s *Server) *client {
	t.Helper()
	db, err := sql.Open("mysql", fmt.Sprintf("root@tcp(%s)/", s.Addr()))
	require.NoError(t, err)
	db.SetMaxIdleConns(-1) // Close ends the connection
	conn, err := db.Conn(t.Context())
	require.NoError(t, err)
	cleanup(t, func() {
		conn.Close() // a test may have killed it
		require.NoError(t, db.Close())
	})
	c := &client{Conn: conn}
	require.Equal(t, int64(1), c.ask(t, "select connection_id() > 0"))
	c.id = c.ask(t, "select connection_id()")
	return c
}

// ask returns the only value of a query, -1 for NULL.
func (c *client) ask(t *testing.T, query string, args ...any) int64 {
	t.Helper()
	if n := sqltest.Value[sql.NullInt64](t, c, query, args...); n.Valid {
		return n.Int64
	}
	return -1
}

func (c *client) exec(t *testing.T, text string) {
	t.Helper()
	sqltest.Exec(t, c, text)
}

// start runs a statement in the background, and returns once the process list has it, or it is over.
func (c *client) start(t *testing.T, text string) <-chan error {
	t.Helper()
	failed := make(chan error, 1)
	go func() {
		rows, err := c.QueryContext(context.Background(), text)
		if err == nil {
			err = rows.Close()
		}
		failed <- err
	}()
	observer := connect(t, serverOf(t))
	require.Eventually(t, func() bool {
		return len(failed) > 0 || observer.ask(t, "select count(*) from information_schema.cluster_processlist where id = ? and info = ?", c.id, text) == 1
	}, time.Minute, time.Millisecond)
	return failed
}

// A user-level lock excludes connections of all gateways. It belongs to the connection: neither transactions nor planning alone
// have a say in it, and it ends with COM_RESET_CONNECTION or the connection.
func TestUserLocks(t *testing.T) {
	parallel(t)
	other := secondGateway(t)
	a, b := connect(t, serverOf(t)), connect(t, other)
	require.NotEqual(t, a.id, b.id)
	require.Equal(t, int64(1), a.ask(t, "select get_lock('Migrate', 0)"))
	require.Equal(t, int64(0), b.ask(t, "select get_lock('migrate', 0)"))
	require.Equal(t, int64(0), b.ask(t, "select get_lock('migrate', '0.01')"))
	require.Equal(t, int64(0), b.ask(t, "select is_free_lock('MIGRATE')"))
	require.Equal(t, a.id, b.ask(t, "select is_used_lock('MIGRATE')"))
	require.Equal(t, int64(0), b.ask(t, "select release_lock('migrate')"))

	sqltest.Exec(t, a, "begin", "rollback", "begin", "commit", "prepare p from 'select get_lock(\"migrate\", 0)'")
	require.Equal(t, int64(0), b.ask(t, "select get_lock('migrate', 0)"))
	require.Equal(t, int64(1), a.ask(t, "select get_lock(?, ?)", "migrate", 10), "a prepared statement")
	require.Equal(t, int64(2), a.ask(t, "select release_all_locks()"), "PREPARE takes no lock")
	require.Equal(t, int64(1), b.ask(t, "select get_lock('migrate', 0)"))

	waiting := make(chan int64)
	go func() { waiting <- a.ask(t, "select get_lock('migrate', -1)") }()
	require.NoError(t, b.Close())
	require.Equal(t, int64(1), <-waiting)
}

// Errors of user-level locks: a deadlock between gateways, and KILL of a connection that waits.
func TestUserLockErrors(t *testing.T) {
	parallel(t)
	other := secondGateway(t)
	a, b := connect(t, serverOf(t)), connect(t, other)
	require.Equal(t, int64(1), a.ask(t, "select get_lock('a', 0)"))
	require.Equal(t, int64(1), b.ask(t, "select get_lock('b', 0)"))
	failed := a.start(t, "select get_lock('b', 600)")
	require.Eventually(t, func() bool { // until a is in the queue
		var got int
		err := b.QueryRowContext(t.Context(), "select get_lock('a', 0.02)").Scan(&got)
		if err == nil {
			return false
		}
		requireCode(t, 3058, err)
		return true
	}, time.Minute, time.Millisecond)
	connect(t, serverOf(t)).exec(t, fmt.Sprintf("kill query %d", a.id))
	requireCode(t, mysql.ErrQueryInterrupted, <-failed)
	require.Equal(t, int64(1), a.ask(t, "select release_lock('a')"), "the connection and its locks live on")
}

// A gateway that loses its lease closes the connections that hold user-level locks, and no others.
func TestLeaseLost(t *testing.T) {
	parallel(t)
	other := secondGateway(t)
	holder, bystander := connect(t, other), connect(t, other)
	require.Equal(t, int64(1), holder.ask(t, "select get_lock('lease', 0)"))
	etcd := serverOf(t).cfg.Etcd
	record, err := etcd.Get(t.Context(), fmt.Sprint("/scree/sql/gateway/", other.gw.Peers.Member.Number()))
	require.NoError(t, err)
	_, err = etcd.Revoke(t.Context(), clientv3.LeaseID(record.Kvs[0].Lease))
	require.NoError(t, err)
	require.Eventually(t, func() bool {
		_, err := holder.ExecContext(t.Context(), "do get_lock('other', 0)")
		return err != nil
	}, time.Minute, time.Millisecond)
	require.Equal(t, bystander.id, bystander.ask(t, "select connection_id()"))
	require.Equal(t, int64(1), connect(t, serverOf(t)).ask(t, "select get_lock('lease', 0)"))
}

// KILL and the tables about the cluster reach the connections of all gateways.
func TestKillElsewhere(t *testing.T) {
	parallel(t)
	other := secondGateway(t)
	killer, victim := connect(t, serverOf(t)), connect(t, other)
	failed := victim.start(t, "select sleep(600)")
	killer.exec(t, fmt.Sprint("kill query ", victim.id))
	requireCode(t, mysql.ErrQueryInterrupted, <-failed)
	failed = victim.start(t, "select sleep(600)")
	killer.exec(t, fmt.Sprint("kill ", victim.id))
	require.Error(t, <-failed)
	require.Eventually(t, func() bool {
		_, err := killer.ExecContext(t.Context(), fmt.Sprint("kill ", victim.id))
		return err != nil
	}, time.Minute, time.Millisecond)
	_, err := killer.ExecContext(t.Context(), fmt.Sprint("kill ", victim.id))
	requireCode(t, mysql.ErrNoSuchThread, err)
	for _, id := range []uint64{5, uint64(other.gw.Peers.Member.Number()+1000) << 21, 1 << 40} {
		_, err := killer.ExecContext(t.Context(), fmt.Sprint("kill ", id))
		requireCode(t, mysql.ErrNoSuchThread, err)
	}
}

// Tables about the cluster have the rows of every gateway, in the same form, and leave out the connections between gateways.
func TestClusterTables(t *testing.T) {
	parallel(t)
	other := secondGateway(t)
	a, b := connect(t, serverOf(t)), connect(t, other)
	b.exec(t, "start transaction with consistent snapshot")
	for _, name := range []string{"processlist", "statements_summary", "slow_query", "tidb_trx", "memory_usage"} {
		sqltest.Query(t, a, "select * from information_schema.cluster_"+name)
	}
	require.Equal(t, int64(2), a.ask(t, "select count(distinct instance) from information_schema.cluster_memory_usage"))
	require.Equal(t, int64(1), a.ask(t, "select count(*) from information_schema.cluster_processlist where id = ? and instance = ?",
		b.id, other.Addr().String()))
	require.Equal(t, int64(0), b.ask(t, "select count(*) from information_schema.cluster_processlist where user <> 'root'"))
	require.Equal(t, int64(2), a.ask(t, "select count(distinct server_id) from information_schema.cluster_info where type = 'tidb'"))
	// Times are the same in the zone of whoever asks.
	for _, zone := range []string{"+00:00", "-07:30"} {
		a.exec(t, "set time_zone = '"+zone+"'")
		require.Equal(t, int64(1), a.ask(t, `select count(*) from information_schema.cluster_statements_summary
			where instance = ? and digest_text like 'start transaction%' and abs(timestampdiff(second, last_seen, now())) < 600`, other.Addr().String()), zone)
	}
}

// A gateway that does not answer is left out of tables about the cluster, with a warning.
func TestUnreachableGateway(t *testing.T) {
	parallel(t)
	cfg := serverOf(t).cfg
	cfg.GatewayID, cfg.SlowLog, cfg.AdvertiseAddr = t.Name(), insight.LogFile{}, ports.Addr(t)
	lonely := connect(t, startGateway(t, cfg))
	a := connect(t, serverOf(t))
	require.Equal(t, int64(1), a.ask(t, "select count(*) from information_schema.cluster_memory_usage"))
	require.Equal(t, int64(1), a.ask(t, "select @@warning_count"))
	_, err := a.ExecContext(t.Context(), fmt.Sprint("kill ", lonely.id))
	require.ErrorContains(t, err, cfg.AdvertiseAddr)
}
