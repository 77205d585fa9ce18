package session_test

import (
	"testing"

	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/stretchr/testify/require"
)

// All connections can read a table with a READ lock. Only the holder can use a table with a WRITE lock. This applies on all
// gateways.
func TestLockTables(t *testing.T) {
	if testing.Short() {
		t.Skip("waits for timers")
	}
	parallel(t)
	other := secondGateway(t)
	a, b, c := connect(t, serverOf(t)), connect(t, serverOf(t)), connect(t, other)
	a.exec(t, "create database locked")
	defer a.exec(t, "drop database locked")
	for _, x := range []*client{a, b, c} {
		x.exec(t, "use locked")
	}
	a.exec(t, "create table r (id int primary key)")
	a.exec(t, "create table w (id int primary key)")
	a.exec(t, "create table n (id int primary key)")
	a.exec(t, "create view v as select * from n")

	a.exec(t, "lock tables r read, w write")
	refused(t, a.Conn, mysql.ErrTableNotLocked, "'n' was not locked", "select * from n")
	refused(t, a.Conn, mysql.ErrTableNotLocked, "'n' was not locked", "select * from v")
	refused(t, a.Conn, mysql.ErrTableNotLockedForWrite, "'r' was locked with a READ lock", "insert into r values (1)")
	a.exec(t, "insert into w select id + 1 from r")
	require.Equal(t, int64(0), a.ask(t, "select count(*) from r, w"))
	for _, x := range []*client{b, c} {
		require.Equal(t, int64(0), x.ask(t, "select count(*) from r"))
		x.exec(t, "set lock_wait_timeout = 1")
		refused(t, x.Conn, mysql.ErrLockWaitTimeout, "the table is locked by connection", "insert into r values (1)")
		refused(t, x.Conn, mysql.ErrLockWaitTimeout, "the table is locked by connection", "select * from w")
		refused(t, x.Conn, mysql.ErrLockWaitTimeout, "the table is locked by connection", "alter table r add a int")
		x.exec(t, "set lock_wait_timeout = default")
	}
	b.exec(t, "lock tables r read") // READ locks are shared
	b.exec(t, "unlock tables")

	inserted, counted := b.start(t, "insert into r values (1)"), c.start(t, "select count(*) from w")
	a.exec(t, "insert into w values (5)")
	a.exec(t, "unlock tables")
	require.NoError(t, <-inserted)
	require.NoError(t, <-counted)
	require.Equal(t, int64(1), a.ask(t, "select count(*) from r, w"))
}

// Table locks are released by the next LOCK TABLES, by UNLOCK TABLES, by START TRANSACTION, and when the connection closes.
func TestTableLocksAreReleased(t *testing.T) {
	parallel(t)
	a, b := connect(t, serverOf(t)), connect(t, serverOf(t))
	a.exec(t, "create database ended")
	defer b.exec(t, "drop database ended")
	a.exec(t, "create table ended.t (id int primary key)")
	a.exec(t, "create table ended.u (id int primary key)")
	b.exec(t, "set lock_wait_timeout = 60")
	for _, end := range []string{"lock tables ended.u write", "begin", "unlock tables", "start transaction read only"} {
		a.exec(t, "lock tables ended.t write")
		waits := b.start(t, "select * from ended.t")
		a.exec(t, end)
		require.NoError(t, <-waits, end)
	}
	a.exec(t, "lock tables ended.t write")
	waits := b.start(t, "select * from ended.t")
	require.NoError(t, a.Close())
	require.NoError(t, <-waits)
}

// TestLockTablesOfDumps runs the statements that mysqldump writes around a table's rows.
func TestLockTablesOfDumps(t *testing.T) {
	parallel(t)
	c := sessions(t, 1)[0]
	do(t, c, "create table p (id int primary key)", "create table t (id int primary key, p int, foreign key (p) references p (id))",
		"insert into p values (1)", "lock tables t write", "/*!40000 alter table t disable keys */", "insert into t values (1, 1)",
		"/*!40000 alter table t enable keys */", "unlock tables")
	require.Equal(t, []string{"1|1"}, lines(t, c, "select * from t"))
	do(t, c, "drop table t")
}
