package isolation

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// rowLockCases are scripts in which connections lock rows of the parent table p and of its child tables c and d. Each line has a
// connection name, a statement and, after =>, the expected outcome: "rows" with their values, "ok" with the affected row count, an
// error code, or "waits". The outcome of a waiting statement is on that connection's next line, which has no statement. The
// expected outcomes are those of MySQL 9.7.
//
// A child also shares the record of a parent that it references by a unique key; see testSharersOfUniqueEntry. MySQL does not.
//
// Older transactions get a lock first, and deferred_snapshot can make one count as older than it is. A transaction that must be the
// youngest therefore starts with a consistent snapshot.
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
x select v from p where id = 1 for update nowait => 3572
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
x select id from p where id < 3 order by id for share skip locked => rows 1 2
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
b start transaction with consistent snapshot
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

var rowLockTables = &tables{
	create: []string{
		"drop table if exists c, d, p",
		"create table p (id int primary key, v int, u int, unique key (u))",
		"create table c (id int primary key, pid int, foreign key (pid) references p (id))",
		"create table d (id int primary key, pu int, foreign key (pu) references p (u))",
		"split table p by (2), (3)",
	},
	fill: []string{"delete from c", "delete from d", "delete from p", "insert into p values (1, 1, 10), (2, 2, 20), (3, 3, 30)"},
}

func testRowLocks(t *testing.T, s *site) {
	for _, text := range strings.Split(strings.TrimSpace(rowLockCases), "\n\n") {
		name, steps, _ := strings.Cut(text, "\n")
		t.Run(strings.Trim(name, "# "), func(t *testing.T) {
			r := s.newScript(t)
			r.reset(rowLockTables)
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
func testDeadlocksOfSharedRowLocks(t *testing.T, s *site) {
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
			r := s.newScript(t)
			r.reset(rowLockTables)
			pair := [2]*session{r.conn("a"), r.conn("b")}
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

// testDataLocks inspects locks through performance_schema, as MySQL's tools do.
func testDataLocks(t *testing.T, s *site) {
	r := s.newScript(t)
	r.reset(rowLockTables)
	for _, name := range []string{"a", "b"} {
		do(t, r.conn(name).Conn, "begin", "insert into c values ("+fmt.Sprint(len(r.conns))+", 1)")
	}
	do(t, r.conn("a").Conn, "insert into d values (1, 20)")
	r.step(r.conn("x"), "delete from p where id = 1", "waits")
	locks := []string{
		"c|PRIMARY|X,REC_NOT_GAP|GRANTED|1", "c|PRIMARY|X,REC_NOT_GAP|GRANTED|2", "d|PRIMARY|X,REC_NOT_GAP|GRANTED|1",
		"p|PRIMARY|S,REC_NOT_GAP|GRANTED|1", "p|PRIMARY|S,REC_NOT_GAP|GRANTED|1", "p|PRIMARY|S,REC_NOT_GAP|GRANTED|2",
		"p|PRIMARY|X,REC_NOT_GAP|WAITING|1", "p|u|S,REC_NOT_GAP|GRANTED|20",
	}
	r.await(locks, `select object_name, index_name, lock_mode, lock_status, lock_data from performance_schema.data_locks
		where object_schema = database() order by 1, 2, 3, 5`)
	r.await([]string{"S,REC_NOT_GAP|1|1", "S,REC_NOT_GAP|1|1"},
		`select b.lock_mode, b.thread_id = w.blocking_thread_id, r.thread_id = w.requesting_thread_id
		from performance_schema.data_lock_waits w join performance_schema.data_locks b on b.engine_lock_id = w.blocking_engine_lock_id
		join performance_schema.data_locks r on r.engine_lock_id = w.requesting_engine_lock_id`)
	do(t, r.conn("a").Conn, "rollback")
	do(t, r.conn("b").Conn, "rollback")
	r.step(r.conn("x"), "", "ok 1")
}

// Statements that find rows by a unique key lock the rows that have that key when the lock is granted.
func testLocksByUniqueKey(t *testing.T, s *site) {
	const swap = "update p set u = -u where id in (1, 3); update p set u = 40 + u where id in (1, 3)"
	r := s.newScript(t)
	for _, tc := range []struct{ change, waits, want, after string }{
		{"update p set u = 11 where id = 1", "select id from p where u = 10 for update", "rows", "1|1|11 2|2|20 3|3|30"},
		{"update p set u = id + 9 where id < 3 order by id desc", "select id from p where u = 10 for update",
			"rows 1", "1|1|10 2|2|11 3|3|30"},
		{swap, "select id from p where u = 10 for update", "rows 3", "1|1|30 2|2|20 3|3|10"},
		{swap, "update p set v = 7 where u = 10", "ok 1", "1|1|30 2|2|20 3|7|10"},
		{swap, "delete from p where u in (10, 20)", "ok 2", "1|1|30"},
		{"delete from p where id = 1", "update p set v = 7 where u = 10", "ok 0", "2|2|20 3|3|30"},
	} {
		for range 3 { // the later iterations use cached plans
			r.reset(rowLockTables)
			r.step(r.conn("x"), "begin", "ok 0")
			do(t, r.conn("x").Conn, strings.Split(tc.change, "; ")...)
			r.step(r.conn("a"), "begin", "ok 0")
			r.step(r.conn("a"), tc.waits, "waits")
			r.step(r.conn("x"), "commit", "ok 0")
			r.step(r.conn("a"), "", tc.want)
			r.step(r.conn("a"), "commit", "ok 0")
			require.Equal(t, tc.after, strings.Join(lines(t, r.conn("a").Conn, "select id, v, u from p order by id"), " "), tc.waits)
		}
	}
}

// A transaction that begins after DDL can lock a row of the table, although its node has kept a timestamp from before the DDL.
func testLocksAfterDDL(t *testing.T, s *site) {
	r := s.newScript(t)
	do(t, r.admin, "create table altered (id int primary key, v int)", "insert into altered values (1, 0)")
	for _, name := range []string{"a", "b", "x"} {
		c := r.conn(name)
		do(t, c.Conn, "begin", "update altered set v = v + 1 where id = 1", "commit", "alter table altered add key (v)", "begin")
		r.step(c, "select id from altered where id = 1 for update", "rows 1")
		do(t, c.Conn, "commit")
	}
}
