package session_test

import (
	"context"
	"database/sql"
	sqldriver "database/sql/driver"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	driver "github.com/go-sql-driver/mysql"
	"github.com/stretchr/testify/require"
	"golang.org/x/sync/errgroup"
)

// rowLockCases are scripts in which connections lock rows of the parent table p and of its child tables c and d. Each line has a
// connection name, a statement and, after =>, the expected outcome: "rows" with their values, "ok" with the affected row count, an
// error code, or "waits". The outcome of a waiting statement is on that connection's next line, which has no statement. The
// expected outcomes are those of MySQL 9.7.
const rowLockCases = `
# children and removal
a begin
b begin
a insert into c values (1,1) => ok 1
b insert into c values (2,1) => ok 1
x begin
x delete from p where id = 1 => waits
a commit
b commit
x => 1451
x delete from p where id = 2 => ok 1
x commit

# removal commits first
x begin
x delete from p where id = 1 => ok 1
a insert into c values (1,1) => waits
x commit
a => 1452

# removal is rolled back
x begin
x delete from p where id = 1 => ok 1
a begin
a insert into c values (1,1) => waits
x rollback
a => ok 1
a commit

# removal by itself
a begin
a insert into c values (1,1) => ok 1
x delete from p where id = 1 => waits
a rollback
x => ok 1

# child waits for change
x begin
x update p set v = 5 where id = 1 => ok 1
a insert into c values (1,1) => waits
x commit
a => ok 1

# change waits for child
a begin
a insert into c values (1,1) => ok 1
x update p set v = 7 where id = 1 => waits
a commit
x => ok 1

# child by unique key
a begin
a insert into d values (1,10) => ok 1
x update p set v = 7 where id = 1 => ok 1
x update p set u = 11 where id = 1 => waits
a commit
x => 1451

# share and update
a begin
b begin
a select id from p where id = 1 for share => rows 1
b select id from p where id = 1 lock in share mode => rows 1
x begin
x select id from p where id = 1 for update nowait => 3572
x select id from p where id < 3 for update skip locked => rows 2
x select id from p where id < 3 for share skip locked => rows 1 2
x select id from p where id = 1 for share nowait => rows 1
x commit
x update p set v = 9 where id = 1 => waits
a commit
b commit
x => ok 1

# share waits
a begin
a select id from p where id = 1 for update => rows 1
b begin
b select id from p where id = 1 for share nowait => 3572
b select id from p where id < 3 and v > 0 for share skip locked => rows 2
b select v from p where id = 1 for share => waits
a update p set v = 100 where id = 1 => ok 1
a commit
b => rows 100
b commit

# upgrade
a begin
a select id from p where id = 1 for share => rows 1
a update p set v = 2 where id = 1 => ok 1
b select id from p where id = 1 for share nowait => 3572
a commit

# sharing queues
a begin
a select id from p where id = 1 for share => rows 1
x begin
x update p set v = 2 where id = 1 => waits
b begin
b select v from p where id = 1 for share => waits
a commit
x => ok 1
x commit
b => rows 2
b commit

# timeout of removal
a begin
a insert into c values (1,1) => ok 1
x set innodb_lock_wait_timeout = 1
x begin
x update p set v = 20 where id = 2 => ok 1
x delete from p where id = 1 => 1205
x select v from p where id = 2 => rows 20
x commit
a commit

# timeout of a child
x begin
x delete from p where id = 1 => ok 1
a set innodb_lock_wait_timeout = 1
a insert into c values (1,1) => 1205
x rollback

# serializable
a set session transaction isolation level serializable
a begin
a select v from p where id = 1 => rows 1
b select v from p where id = 1 for share => rows 1
x update p set v = 3 where id = 1 => waits
a commit
x => ok 1

# a locking subquery in SET
a begin
a set @v = (select v from p where id = 1 for update)
a select @v => rows 1
x update p set v = 3 where id = 1 => waits
a commit
x => ok 1

# missing parents
a begin
a insert into c values (1,9) => 1452
a insert ignore into c values (1,9),(2,1),(3,2) => ok 2
x delete from p where id = 2 => waits
a commit
x => 1451

# upgrade passes others
a begin
a select id from p where id = 1 for share => rows 1
x begin
x update p set v = 2 where id = 1 => waits
a update p set v = 3 where id = 1 => ok 1
a commit
x => ok 1
x rollback
`

var rowLockTables = []string{
	"drop table if exists c, d, p",
	"create table p (id int primary key, v int, u int, unique key (u))", "insert into p values (1, 1, 10), (2, 2, 20), (3, 3, 30)",
	"create table c (id int primary key, pid int, foreign key (pid) references p (id))",
	"create table d (id int primary key, pu int, foreign key (pu) references p (u))",
}

func TestRowLocks(t *testing.T) {
	parallel(t)
	db := open(t, "")
	defer mustExec(t, db, rowLockTables[0])
	for _, text := range strings.Split(strings.TrimSpace(rowLockCases), "\n\n") {
		name, steps, _ := strings.Cut(text, "\n")
		t.Run(strings.Trim(name, "# "), func(t *testing.T) {
			r := rowLockTest{T: t, db: db, conns: make(map[string]*rowLockConn)}
			for _, statement := range rowLockTables {
				mustExec(t, db, statement)
			}
			for _, step := range strings.Split(steps, "\n") {
				who, rest, _ := strings.Cut(step, " ")
				statement, want, _ := strings.Cut(rest, "=> ")
				r.step(r.conn(who), strings.TrimSpace(statement), want)
			}
		})
	}
}

// Two transactions each hold a lock that the other waits for. Whichever of them closes the cycle, one receives a deadlock error and
// the other continues.
func TestDeadlocksOfSharedRowLocks(t *testing.T) {
	parallel(t)
	db := open(t, "")
	defer mustExec(t, db, rowLockTables[0])
	for _, tc := range []struct {
		name       string
		has, wants [2]string
	}{
		{"upgrades", [2]string{"select id from p where id = 1 for share", "select id from p where id = 1 for share"},
			[2]string{"update p set v = 2 where id = 1", "update p set v = 3 where id = 1"}},
		{"children change their parent", [2]string{"insert into c values (1, 1)", "insert into c values (2, 1)"},
			[2]string{"update p set v = v + 1 where id = 1", "update p set v = v + 1 where id = 1"}},
		{"removals of parents", [2]string{"insert into c values (1, 1)", "insert into c values (2, 2)"},
			[2]string{"delete from p where id = 2", "delete from p where id = 1"}},
	} {
		t.Run(tc.name, func(t *testing.T) {
			r := rowLockTest{T: t, db: db, conns: make(map[string]*rowLockConn)}
			for _, statement := range rowLockTables {
				mustExec(t, db, statement)
			}
			pair := [2]*rowLockConn{r.conn("a"), r.conn("b")}
			for i, c := range pair {
				require.Equal(t, "ok 0", c.run("begin"))
				require.Regexp(t, "^(ok|rows) 1$", c.run(tc.has[i]))
			}
			for i, c := range pair {
				go func() { c.outcome <- c.run(tc.wants[i]) }()
			}
			require.ElementsMatch(t, []string{"1213", "ok 1"}, []string{<-pair[0].outcome, <-pair[1].outcome})
			for _, c := range pair {
				require.Equal(t, "ok 0", c.run("rollback"))
			}
		})
	}
}

type rowLockTest struct {
	*testing.T
	db    *sql.DB
	conns map[string]*rowLockConn
}

// rowLockConn is a connection with a channel for the outcome of its running statement.
type rowLockConn struct {
	*sql.Conn
	outcome chan string
	waits   bool
}

func (r rowLockTest) conn(name string) *rowLockConn {
	if r.conns[name] == nil {
		conn, err := r.db.Conn(context.Background())
		require.NoError(r, err)
		r.Cleanup(func() { // discard the connection, so that its settings do not return to the pool
			_ = conn.Raw(func(any) error { return sqldriver.ErrBadConn })
		})
		r.conns[name] = &rowLockConn{Conn: conn, outcome: make(chan string, 1)}
	}
	return r.conns[name]
}

const rowLockTimeout = time.Minute

// step runs a statement and checks its outcome. If statement is empty, it checks the outcome of the connection's waiting statement.
func (r rowLockTest) step(c *rowLockConn, statement, want string) {
	if statement != "" {
		go func() { c.outcome <- c.run(statement) }()
	}
	c.waits = want == "waits"
	if c.waits {
		r.awaitWaits(c, statement)
		return
	}
	select {
	case got := <-c.outcome:
		if want != "" {
			require.Equal(r, want, got, statement)
		} else {
			require.Regexp(r, "^ok", got, statement)
		}
	case <-time.After(rowLockTimeout):
		require.Fail(r, "the statement did not finish", statement)
	}
}

// awaitWaits returns when the expected number of transactions are waiting for locks.
func (r rowLockTest) awaitWaits(c *rowLockConn, statement string) {
	want := 0
	for _, conn := range r.conns {
		if conn.waits {
			want++
		}
	}
	for deadline := time.Now().Add(rowLockTimeout); ; {
		var n int
		require.NoError(r, r.db.QueryRow("select count(distinct trx_id) from information_schema.data_lock_waits").Scan(&n))
		if n == want {
			return
		}
		select {
		case got := <-c.outcome:
			require.Fail(r, "the statement finished instead of waiting", "%s: %s", statement, got)
		case <-time.After(time.Millisecond):
		}
		require.True(r, time.Now().Before(deadline), "%s: %d transactions are waiting, want %d", statement, n, want)
	}
}

func (c *rowLockConn) run(statement string) string {
	if !strings.HasPrefix(statement, "select") {
		res, err := c.ExecContext(context.Background(), statement)
		if err != nil {
			return rowLockError(err)
		}
		n, err := res.RowsAffected()
		return fmt.Sprintf("ok %d", n) + rowLockError(err)
	}
	rows, err := c.QueryContext(context.Background(), statement)
	if err != nil {
		return rowLockError(err)
	}
	defer rows.Close()
	out := []string{"rows"}
	for rows.Next() {
		var v string
		if err := rows.Scan(&v); err != nil {
			return rowLockError(err)
		}
		out = append(out, v)
	}
	return strings.Join(out, " ") + rowLockError(rows.Err())
}

func rowLockError(err error) string {
	var e *driver.MySQLError
	switch {
	case err == nil:
		return ""
	case errors.As(err, &e):
		return fmt.Sprint(e.Number)
	}
	return err.Error()
}

// TestDataLocks inspects locks through performance_schema, as MySQL's tools do.
func TestDataLocks(t *testing.T) {
	parallel(t)
	r := rowLockTest{T: t, db: open(t, ""), conns: make(map[string]*rowLockConn)}
	for _, statement := range rowLockTables {
		mustExec(t, r.db, statement)
	}
	for _, name := range []string{"a", "b"} {
		do(t, r.conn(name).Conn, "begin", "insert into c values ("+fmt.Sprint(len(r.conns))+", 1)")
	}
	do(t, r.conn("a").Conn, "insert into d values (1, 20)")
	r.step(r.conn("x"), "delete from p where id = 1", "waits")
	r.await([]string{
		"c|PRIMARY|X,REC_NOT_GAP|GRANTED|1", "c|PRIMARY|X,REC_NOT_GAP|GRANTED|2", "d|PRIMARY|X,REC_NOT_GAP|GRANTED|1",
		"p|PRIMARY|S,REC_NOT_GAP|GRANTED|1", "p|PRIMARY|S,REC_NOT_GAP|GRANTED|1", "p|PRIMARY|X,REC_NOT_GAP|WAITING|1",
		"p|u|S,REC_NOT_GAP|GRANTED|20",
	}, `select object_name, index_name, lock_mode, lock_status, lock_data from performance_schema.data_locks
		where object_schema = database() order by 1, 2, 3, 5`)
	r.await([]string{"S,REC_NOT_GAP|1|1", "S,REC_NOT_GAP|1|1"},
		`select b.lock_mode, b.thread_id = w.blocking_thread_id, r.thread_id = w.requesting_thread_id
		from performance_schema.data_lock_waits w join performance_schema.data_locks b on b.engine_lock_id = w.blocking_engine_lock_id
		join performance_schema.data_locks r on r.engine_lock_id = w.requesting_engine_lock_id`)
	do(t, r.conn("a").Conn, "rollback")
	do(t, r.conn("b").Conn, "rollback")
	r.step(r.conn("x"), "", "ok 1")
	mustExec(t, r.db, rowLockTables[0])
}

// await repeats a query until it returns want. A waiting lock request is resent periodically, so it may be missing from one result.
func (r rowLockTest) await(want []string, query string) {
	var got []string
	for deadline := time.Now().Add(rowLockTimeout); time.Now().Before(deadline); time.Sleep(time.Millisecond) {
		if got = lines(r.T, r.conn("y").Conn, query); slices.Equal(want, got) {
			return
		}
	}
	require.Equal(r, want, got, query)
}

// Concurrent upserts of the same rows lose no updates, regardless of the order in which they list the rows.
func TestConcurrentUpsertsLoseNoUpdates(t *testing.T) {
	parallel(t)
	ctx := context.Background()
	db := open(t, "")
	_, err := db.ExecContext(ctx, "CREATE TABLE t (id INT AUTO_INCREMENT PRIMARY KEY, a INT UNIQUE, n INT)")
	require.NoError(t, err)
	const sessions, each = 4, 25
	var all errgroup.Group
	for i := range sessions {
		all.Go(func() error {
			for k := range each {
				tx, err := db.BeginTx(ctx, nil)
				if err != nil {
					return err
				}
				text := "INSERT INTO t (a, n) VALUES (1, 1), (2, 1) ON DUPLICATE KEY UPDATE n = n + 1"
				if (i+k)%2 == 0 {
					text = "INSERT INTO t (a, n) VALUES (2, 1), (1, 1) ON DUPLICATE KEY UPDATE n = n + 1"
				}
				if _, err = tx.ExecContext(ctx, text); err != nil {
					return errors.Join(err, tx.Rollback())
				}
				if err := tx.Commit(); err != nil {
					return err
				}
			}
			return nil
		})
	}
	require.NoError(t, all.Wait())
	var rows, least, most int
	require.NoError(t, db.QueryRowContext(ctx, "SELECT COUNT(*), MIN(n), MAX(n) FROM t").Scan(&rows, &least, &most))
	require.Equal(t, []int{2, sessions * each, sessions * each}, []int{rows, least, most})
}
