package session_test

import (
	"database/sql"
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"
	"time"

	driver "github.com/go-sql-driver/mysql"
	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/internal/sqlclient"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// awaitLines returns the result of a query once it has rows.
func awaitLines(t *testing.T, conn *sql.Conn, query string, args ...any) (got []string) {
	t.Helper()
	hasRows := func() bool { got = lines(t, conn, query, args...); return len(got) > 0 }
	require.Eventually(t, hasRows, time.Minute, 5*time.Millisecond, query)
	return got
}

// data_locks has one row for a range lock, with its bounds as values.
func TestDataLocksShowRanges(t *testing.T) {
	parallel(t)
	c := clientsIn(t, "ranges", serverOf(t))[0]
	do(t, c.Conn, `create table t (id int primary key, k int, s varchar(9) collate utf8mb4_bin, d datetime, n decimal(4, 2), u int,
			key k (k), key sk (s, k), key d (d), key n (n), unique key u (u))`,
		"create table c (a varchar(9) collate utf8mb4_bin, b int, primary key (a, b))", "split table t by (15)",
		"create table q (id bigint unsigned primary key, k int, key k (k))", "insert into q values (7, 1), (8, 1)")
	const locks = `select index_name, lock_mode, lock_data from performance_schema.data_locks
		where object_schema = 'ranges' and lock_status = 'GRANTED' order by 1, 2, 3`
	index := func(name, where string) string {
		return "select * from t force index (" + name + ") where " + where + " for update"
	}
	for _, tc := range [][2]string{
		{"select * from t for update", "PRIMARY|X|(infimum, supremum)"},
		{"select * from t where id >= 10 and id < 20 for share", "PRIMARY|S|[10, 20)"},
		{"delete from t where id > 10", "PRIMARY|X|[11, supremum)"},
		{"delete from t where id between 10 and 255", "PRIMARY|X|[10, 255]"},
		{index("k", "k = 5"), "k|X|[5, 6)"},
		{index("k", "k < 5"), "k|X|(NULL, 5)"},
		{index("k", "k > 5"), "k|X|[6, supremum)"},
		{index("sk", "s = 'a'"), "sk|X|['a', 'a']"},
		{index("sk", "s = 'a' and k >= 3"), "sk|X|[('a', 3), 'a']"},
		{index("d", "d between '2020-01-01' and '2020-02-01'"), "d|X|['2020-01-01 00:00:00', '2020-02-01 00:00:00']"},
		{index("n", "n between 1.5 and 1.99"), "n|X|[1.50, 1.99]"},
		{index("u", "u = 4"), "u|X,REC_NOT_GAP|4"},
		{"select * from c where a = 'x' and b < 3 for update", "PRIMARY|X|(('x', NULL), ('x', 3))"},
		{"select * from q force index (k) where k = 1 limit 1 for update", "k|X|[1, (1, 7)]; PRIMARY|X,REC_NOT_GAP|7"},
		{"insert into q values (9, 2)", "PRIMARY|X,REC_NOT_GAP|9"},
	} {
		do(t, c.Conn, "begin", tc[0])
		assert.ElementsMatch(t, strings.Split(tc[1], "; "), lines(t, c.Conn, locks), tc[0])
		do(t, c.Conn, "rollback")
	}
	require.Empty(t, lines(t, c.Conn, locks))

	values := make([]string, 2500) // more than a store returns at once
	for i := range values {
		values[i] = fmt.Sprint(2 * i)
	}
	do(t, c.Conn, "create user stranger", "begin", index("k", "k in ("+strings.Join(values, ",")+")"))
	require.Len(t, lines(t, c.Conn, locks), len(values))
	require.Empty(t, lines(t, mustLogin(t, serverOf(t), "stranger", "", ""), locks))
	do(t, c.Conn, "rollback")
}

// Each kind of wait that involves a range is listed, names the statement that took the lock, and ends by KILL and by its timeout.
func TestRangeWaitsAreLockWaits(t *testing.T) {
	parallel(t)
	c := clientsIn(t, "waits", serverOf(t), serverOf(t), secondGateway(t))
	holder := c[0]
	do(t, holder.Conn, "create table t (id int primary key, k int, key k (k))", "insert into t values (1, 1), (30, 30), (40, 40)")
	const (
		byID   = "select * from t where id between 10 and 19 for update"
		byK    = "select k from t force index (k) where k = 15 for share"
		idText = "select * from `t` where `id` between ? and ? for update"
		kText  = "select `k` from `t` where `k` = ? for share"
	)
	for i, tc := range []struct {
		name, held, heldText, before, waits string
		locks                               string // the modes and data of the request and the lock
	}{
		{"range", byID, idText, "begin", "select * from t where id > 14 for share", "S|15|X|[10, 20)"},
		{"row lock", byID, idText, "begin", "select * from t where id = 15 for update", "X,INSERT_INTENTION|15|X|[10, 20)"},
		{"insert", byK, kText, "begin", "insert into t values (50, 15)", "X,INSERT_INTENTION|15|S|[15, 16)"},
		{"autocommit", byID, idText, "", "insert into t values (15, 0)", "X,INSERT_INTENTION|15|X|[10, 20)"},
		{"commit", byK, kText, "begin; update t set k = 15 where id = 30", "commit", "X,INSERT_INTENTION|15|S|[15, 16)"},
		{"range for row", "delete from t where id = 30", "delete from `t` where `id` = ?", "begin",
			"select * from t where id > 20 for update", "X|30|X,REC_NOT_GAP|30"},
		{"range for intent", "insert into t values (50, 15)", "insert into `t` values ( ... )", "begin",
			byK, "S|15|X,INSERT_INTENTION|15"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			waiter := c[1+i%2]
			prepare := func(timeout int) {
				do(t, waiter.Conn, "rollback", fmt.Sprint("set innodb_lock_wait_timeout = ", timeout))
				if tc.before != "" {
					do(t, waiter.Conn, strings.Split(tc.before, "; ")...)
				}
			}
			do(t, holder.Conn, "begin", "delete from t where id = 1", tc.held, "delete from t where id = 2")
			defer do(t, holder.Conn, "rollback")
			defer do(t, waiter.Conn, "rollback")
			prepare(3600)
			done := make(chan error, 1)
			go func() { done <- tryExec(t, waiter.Conn, tc.waits) }()
			assert.Equal(t, []string{tc.heldText}, awaitLines(t, holder.Conn, `select blocker_lock_statement
				from performance_schema.session_waits
				where thread_id = ? and blocker_conn_id = ? and blocker_lock_statement is not null`, waiter.id, holder.id))
			assert.Equal(t, []string{tc.locks}, awaitLines(t, holder.Conn, `select r.lock_mode, r.lock_data, b.lock_mode, b.lock_data
				from performance_schema.data_lock_waits w
				join performance_schema.data_locks r on r.engine_lock_id = w.requesting_engine_lock_id and r.lock_status = 'WAITING'
				join performance_schema.data_locks b on b.engine_lock_id = w.blocking_engine_lock_id`))
			assert.Equal(t, []string{fmt.Sprintf("%d|%d|t|%s", waiter.id, holder.id, strings.Split(tc.locks, "|")[0])},
				awaitLines(t, holder.Conn, "select waiting_pid, blocking_pid, locked_table_name, waiting_lock_mode from sys.innodb_lock_waits"))
			require.Eventually(t, func() bool {
				return strings.Contains(lines(t, holder.Conn, "show engine innodb status")[0], " waits for ")
			}, time.Minute, 5*time.Millisecond)
			do(t, holder.Conn, fmt.Sprint("kill query ", waiter.id))
			requireCode(t, mysql.ErrQueryInterrupted, <-done)

			prepare(1)
			if err := tryExec(t, waiter.Conn, tc.waits); tc.waits == "commit" { // it has rolled back
				requireCode(t, mysql.ErrLockDeadlock, err)
			} else {
				requireCode(t, mysql.ErrLockWaitTimeout, err)
			}
			if strings.HasPrefix(tc.waits, "select") {
				prepare(3600)
				requireCode(t, mysql.ErrLockAcquireFailAndNoWaitSet, tryExec(t, waiter.Conn, tc.waits+" nowait"))
			}
		})
	}
}

// DEADLOCKS has both waits of a cycle through range locks.
func TestRangeDeadlockIsRecorded(t *testing.T) {
	parallel(t)
	c := clientsIn(t, "cycle", serverOf(t), serverOf(t))
	do(t, c[0].Conn, "create table t (id int primary key)", "begin", "select * from t for share")
	do(t, c[1].Conn, "begin", "select * from t for share")
	done := c[0].start(t, "insert into t values (1)")
	awaitLines(t, c[1].Conn, "select 1 from information_schema.data_lock_waits")
	victim := tryExec(t, c[1].Conn, "delete from t")
	if other := <-done; victim == nil {
		victim = other
	}
	requireCode(t, mysql.ErrLockDeadlock, victim)
	require.Len(t, lines(t, c[0].Conn, "select key_info from information_schema.deadlocks"), 2)
	do(t, c[0].Conn, "rollback")
	do(t, c[1].Conn, "rollback")
}

// Statements that insert into the range that they read queue for it. Each would otherwise share it, and wait for the other.
func TestInsertsIntoTheirSourceQueue(t *testing.T) {
	parallel(t)
	c := clientsIn(t, "sources", serverOf(t), serverOf(t), serverOf(t))
	const next = "insert into t select max(id) + 1 from t"
	do(t, c[0].Conn, "create table t (id int primary key)", "insert into t values (1)", "begin", "select * from t for share")
	done := make(chan error, 2)
	for i, waiter := range c[1:] {
		do(t, waiter.Conn, "begin")
		go func() { done <- sqlclient.Exec(t.Context(), waiter.Conn, next, "commit") }()
		awaitLines(t, c[0].Conn, "select count(distinct trx_id) n from information_schema.data_lock_waits having n > ?", i)
	}
	do(t, c[0].Conn, "commit")
	require.NoError(t, errors.Join(<-done, <-done))
	require.Equal(t, []string{"1", "2", "3"}, lines(t, c[0].Conn, "select id from t order by id"))
}

// Under READ COMMITTED, a search in a trigger or function first takes the locks of the statement around it. That statement runs
// again if they show a change.
func TestNestedSearchHidesNoConflict(t *testing.T) {
	parallel(t)
	c := clientsIn(t, "nested", serverOf(t), serverOf(t))
	do(t, c[0].Conn, "create table t (id int primary key)", "insert into t values (1), (5), (9)", "create table u (v int, key (v))",
		"create table child (id int, foreign key (id) references t (id))",
		"create trigger g after insert on child for each row delete from u where v < 0",
		"create function f(n int) returns int modifies sql data begin delete from u where v < 0; return n; end")
	do(t, c[1].Conn, "set session transaction isolation level read committed")
	during := func(change, statement string) error {
		do(t, c[0].Conn, "begin", change)
		do(t, c[1].Conn, "begin", "insert into u values (1)")
		defer do(t, c[1].Conn, "rollback")
		done := c[1].start(t, statement)
		awaitLines(t, c[0].Conn, "select 1 from information_schema.data_lock_waits")
		do(t, c[0].Conn, "commit")
		return <-done
	}
	assert.NoError(t, during("insert into t values (7)", "set @sum = f((select sum(id) from t))"))
	assert.Equal(t, []string{"22"}, lines(t, c[1].Conn, "select @sum"))
	requireCode(t, mysql.ErrNoReferencedRow2, during("delete from t where id = 5", "insert into child values (5)"))
}

// A load does not skip a duplicate that another transaction is deleting.
func TestLoadWaitsForItsDuplicates(t *testing.T) {
	parallel(t)
	c := clientsIn(t, "duplicates", serverOf(t), serverOf(t))
	driver.RegisterReaderHandler(t.Name(), func() io.Reader { return strings.NewReader("1\n2\n") })
	load := "load data local infile 'Reader::" + t.Name() + "' into table t"
	do(t, c[0].Conn, "create table t (id int primary key)", "insert into t values (1)", "begin", "delete from t where id = 1")
	do(t, c[1].Conn, "set innodb_lock_wait_timeout = 1")
	requireCode(t, mysql.ErrLockWaitTimeout, tryExec(t, c[1].Conn, load))
	do(t, c[0].Conn, "rollback")
	require.Equal(t, []string{"1"}, lines(t, c[1].Conn, "select id from t"))
}

// An optimistic COMMIT that needs several requests soon gives way to a lock, whose holder may wait for those of the other requests.
func TestOptimisticCommitYields(t *testing.T) {
	parallel(t)
	c := clientsIn(t, "yields", serverOf(t), serverOf(t))
	do(t, c[0].Conn, "create table t (id int primary key, v mediumtext)", "insert into t values (1, '')", "split table t by (2)",
		"begin pessimistic", "select * from t where id = 1 for update")
	do(t, c[1].Conn, "begin optimistic", "update t set v = 'x' where id = 1",
		"insert into t values (2, repeat('x', 1 << 20)), (3, repeat('x', 1 << 20))")
	requireCode(t, sqlerr.CodeWriteConflict, tryExec(t, c[1].Conn, "commit"))
	do(t, c[0].Conn, "rollback")
}
