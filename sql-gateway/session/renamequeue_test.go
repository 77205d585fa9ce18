package session_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/stretchr/testify/require"
)

// clientsIn returns a connection to each of the gateways, which uses a new database.
func clientsIn(t *testing.T, name string, gateways ...*Server) (clients []*client) {
	t.Helper()
	admin := connect(t, serverOf(t))
	admin.exec(t, "create database "+name)
	cleanup(t, func() { do(t, admin.Conn, "drop database "+name) })
	for _, g := range gateways {
		c := connect(t, g)
		c.exec(t, "use "+name)
		clients = append(clients, c)
	}
	return clients
}

// awaitPending waits until performance_schema shows a request of waiter for a metadata lock.
func (c *client) awaitPending(t *testing.T, waiter *client) {
	t.Helper()
	const query = "select count(*) from performance_schema.metadata_locks where lock_status = 'PENDING' and owner_thread_id = ?"
	require.Eventually(t, func() bool { return c.ask(t, query, waiter.id) > 0 }, time.Minute, time.Millisecond)
}

// In gh-ost's cut-over, the RENAME waits although its new name is taken, and runs before the writes that waited longer.
func TestRenameOvertakesWaitingWrites(t *testing.T) {
	parallel(t)
	here, there := serverOf(t), secondGateway(t)
	c := clientsIn(t, "cutover", here, there, here, there, here)
	locker, renamer, writers, observer := c[0], c[1], c[2:4], c[4]
	do(t, locker.Conn, "create table t (a int)", "create table shadow (a int, b int)", "create table old (a int)",
		"lock tables t write, old write")
	var written []<-chan error
	for _, w := range writers {
		written = append(written, w.start(t, "insert into t (a) values (1)"))
		observer.awaitPending(t, w)
	}
	renamed := renamer.start(t, "rename table t to old, shadow to t")
	observer.awaitPending(t, renamer)
	do(t, locker.Conn, "insert into t values (0)", "drop table old")
	require.Equal(t, []string{
		fmt.Sprintf("SHARED_NO_READ_WRITE|GRANTED|%d", locker.id), fmt.Sprintf("EXCLUSIVE|PENDING|%d", renamer.id),
	}, lines(t, observer.Conn, `select lock_type, lock_status, owner_thread_id from performance_schema.metadata_locks
		where object_schema = 'cutover' and object_name = 't' and lock_type <> 'SHARED' order by 2`))
	require.Equal(t, []string{fmt.Sprint(locker.id)}, lines(t, observer.Conn,
		"select blocking_pid from sys.schema_table_lock_waits where object_name = 't' and waiting_pid = ?", renamer.id))

	// This transaction delays the RENAME beyond the unlock. It cannot use the table either, and has to give way.
	do(t, observer.Conn, "begin", "select * from shadow")
	locker.exec(t, "unlock tables")
	refused(t, observer.Conn, mysql.ErrLockDeadlock, "Deadlock", "insert into t (a) values (2)")
	require.NoError(t, <-renamed)
	for _, w := range written {
		require.NoError(t, <-w)
	}
	require.Equal(t, []string{"0"}, lines(t, observer.Conn, "select a from old"))
	require.Equal(t, []string{"1|", "1|"}, lines(t, observer.Conn, "select * from t"))
	require.Equal(t, []string{"1|1"}, lines(t, observer.Conn, `select sum(count_write) >= 3, sum(sum_timer_write) > 0
		from performance_schema.table_lock_waits_summary_by_table where object_schema = 'cutover'`))
}

// A statement that starts while LOCK TABLES still waits holds no lock that the RENAME of a cut-over would have to wait for.
func TestWriteDuringLockTablesYieldsToRename(t *testing.T) {
	parallel(t)
	g := serverOf(t)
	c := clientsIn(t, "yielding", g, g, g, g, g, g, g)
	locker, renamer, observer, reader, writers := c[0], c[1], c[2], c[3], c[4:]
	do(t, locker.Conn, "create table t (a int)", "create table shadow (a int)", "create table old (a int)",
		"create table other (a int)")
	do(t, reader.Conn, "begin", "select * from t")
	locked := locker.start(t, "lock tables t write, old write")
	observer.awaitPending(t, locker)
	do(t, writers[1].Conn, "begin")
	do(t, writers[2].Conn, "begin", "insert into other values (1)")
	var written []<-chan error
	for _, w := range writers {
		written = append(written, w.start(t, "insert into t values (1)"))
		observer.awaitPending(t, w) // new writers do not overtake LOCK TABLES
	}
	reader.exec(t, "commit")
	require.NoError(t, <-locked)
	renamed := renamer.start(t, "rename table t to old, shadow to t")
	observer.awaitPending(t, renamer)
	do(t, locker.Conn, "drop table old", "unlock tables")
	require.NoError(t, <-renamed)
	for i, w := range writers {
		require.NoError(t, <-written[i])
		w.exec(t, "commit")
	}
	require.Equal(t, []string{"3|0"}, lines(t, observer.Conn, "select count(*), (select count(*) from old) from t"))
}

// The first statement of a transaction releases the other tables of a RENAME and runs after it.
func TestFirstStatementYieldsToRename(t *testing.T) {
	parallel(t)
	g := serverOf(t)
	c := clientsIn(t, "restarted", g, g, g)
	locker, renamer, user := c[0], c[1], c[2]
	do(t, locker.Conn, "create table t (a int)", "create table shadow (a int)", "insert into t values (1)",
		"insert into shadow values (2)")
	for _, begin := range []string{"do 0", "begin"} {
		for _, statement := range []string{"select * from shadow, t", "update shadow, t set t.a = t.a + 0 * shadow.a"} {
			locker.exec(t, "lock tables t write")
			user.exec(t, begin)
			done := user.start(t, statement)
			renamer.awaitPending(t, user)
			renamed := renamer.start(t, "rename table t to old, shadow to t, old to shadow")
			locker.awaitPending(t, renamer)
			locker.exec(t, "unlock tables")
			require.NoError(t, <-done, statement)
			require.NoError(t, <-renamed)
			user.exec(t, "commit")
		}
	}
}

// A RENAME that fails or is killed after it has waited leaves its tables usable.
func TestFailedRenameLeavesQueue(t *testing.T) {
	parallel(t)
	c := clientsIn(t, "aborted", serverOf(t), serverOf(t), serverOf(t))
	locker, renamer, other := c[0], c[1], c[2]
	do(t, locker.Conn, "create table t (a int)", "create table old (a int)")
	for _, code := range []uint16{mysql.ErrTableExists, mysql.ErrQueryInterrupted} {
		locker.exec(t, "lock tables t write, old write")
		renamed := renamer.start(t, "rename table t to old")
		other.awaitPending(t, renamer)
		if code == mysql.ErrQueryInterrupted {
			other.exec(t, fmt.Sprintf("kill query '%d'", renamer.id))
			requireCode(t, code, <-renamed)
		}
		if locker.exec(t, "unlock tables"); code == mysql.ErrTableExists {
			requireCode(t, code, <-renamed)
		}
		require.Empty(t, lines(t, other.Conn, "select * from performance_schema.metadata_locks where object_schema = 'aborted'"))
		other.exec(t, "insert into t values (1)")
	}
}

// LOCK INSTANCE blocks the DDL of other connections at all gateways, and nothing else, until it is released.
func TestLockInstance(t *testing.T) {
	parallel(t)
	servers := []*Server{serverOf(t), serverOf(t), secondGateway(t)}
	c := clientsIn(t, "instance", servers...)
	holder, others := c[0], c[1:]
	do(t, holder.Conn, "lock instance for backup", "lock instance for backup", "create table t (a int)")
	var created []<-chan error
	for i, other := range others {
		do(t, other.Conn, "insert into t values (1)", "create temporary table own (a int)", "drop table own")
		created = append(created, other.start(t, fmt.Sprintf("create table u%d (a int)", i)))
		holder.awaitPending(t, other)
	}
	require.Equal(t, []string{"t"}, lines(t, holder.Conn, "show tables"))
	holder.exec(t, "unlock instance")
	for _, done := range created {
		require.NoError(t, <-done)
	}

	for _, statement := range []string{"create user backed_up", "drop user backed_up", "optimize table t", "repair table t"} {
		holder.exec(t, "lock instance for backup")
		done := make(chan error, 1)
		go func() { // start would look for the text in the process list, which hides that of CREATE USER
			_, err := others[1].ExecContext(t.Context(), statement)
			done <- err
		}()
		holder.awaitPending(t, others[1])
		holder.exec(t, "unlock instance")
		require.NoError(t, <-done)
	}

	holder.exec(t, "lock instance for backup")
	refused(t, others[1].Conn, 4085, "LOCK INSTANCE", "purge binary logs before '2000-01-01'")
	for _, s := range servers {
		_, expires := s.BeginLogExpiry()
		require.False(t, expires)
	}
	dropped := others[1].start(t, "drop table t")
	holder.awaitPending(t, others[1])
	require.NoError(t, holder.Close())
	require.NoError(t, <-dropped)
}
