package session_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/tests/lib/sqltest"
)

// ddlTest has a transaction, and another connection that alters table t while it is open.
type ddlTest struct {
	t          *testing.T
	db         string
	txn, other *client
}

func newDDLTest(t *testing.T) *ddlTest {
	d := &ddlTest{t: t, txn: connect(t, serverOf(t)), other: connect(t, serverOf(t))}
	d.db = fmt.Sprint("ddl_", d.txn.id)
	sqltest.Exec(t, d.other,
		"create database "+d.db, "use "+d.db,
		"create table t (id int primary key, a int, b varchar(20), j json)", "create table other (id int primary key, n int)",
		"insert into t values (1, 10, 'one', '[1]'), (2, 20, 'two', '[2]')", "insert into other values (1, 0)")
	d.txn.exec(t, "use "+d.db)
	return d
}

func (d *ddlTest) run(c *client, statements string) {
	d.t.Helper()
	for text := range strings.SplitSeq(statements, ";") {
		c.exec(d.t, text)
	}
}

func (d *ddlTest) want(rows, text string) {
	d.t.Helper()
	require.Equal(d.t, rows, strings.TrimSpace(strings.ReplaceAll(query(d.t, d.txn.Conn, text), "\n", " ")), text)
}

func (d *ddlTest) fails(code uint16, text string) {
	d.t.Helper()
	_, err := d.txn.ExecContext(d.t.Context(), text)
	requireCode(d.t, code, err)
}

var onlineChanges = []string{
	"add index ia (a)", "add unique ia (a)", "add index ia ((a + 1))", "modify a varchar(10)", "add check (a > 0)",
	"drop primary key, add primary key (id, a)", "partition by hash (id) partitions 2",
}

// As in MySQL, a transaction that has only changed rows has no snapshot that DDL could invalidate.
func TestDDLBeforeFirstQuery(t *testing.T) {
	parallel(t)
	for _, change := range onlineChanges {
		for _, first := range []string{"begin pessimistic; update other set n = 1", "begin optimistic"} {
			d := newDDLTest(t)
			d.run(d.txn, first)
			d.run(d.other, "update t set a = 21 where id = 2; alter table t "+change)
			d.want("1|10 2|21", "select id, a from t order by a")
			d.run(d.other, "update t set a = 22 where id = 2")
			d.want("2", "select id from t where a = 21")
			if strings.Contains(first, "pessimistic") {
				d.run(d.txn, "update t set a = a + 1 where id = 1")
			}
			d.run(d.txn, "insert into t values (3, 30, 'three', null); commit; admin check table t")
		}
	}
}

// Queries keep their snapshot, and statements that change or lock rows read the latest ones.
func TestDDLAfterFirstQuery(t *testing.T) {
	parallel(t)
	for _, change := range onlineChanges {
		for _, first := range []string{"begin; select * from other", "start transaction with consistent snapshot"} {
			d := newDDLTest(t)
			d.run(d.txn, first)
			d.run(d.other, "update t set a = 21 where id = 2; alter table t "+change)
			for range 2 { // the second time from the plan cache
				d.want("1|10 2|20", "select id, a from t order by a")
				d.want("2", "select id from t where a = 20")
				d.want("2", "select id from t where a + 1 = 21")
				d.want("20", "select a from t where id = 2")
				d.want("21", "select a from t where id = 2 for update")
				d.want("2", "select id from t where a = 21 for update")
			}
			d.run(d.txn, "explain select * from t for update")
			d.want("20", "select a from t where id = 2")
			d.run(d.txn, "update t set a = a + 1 where a = 21; delete from t where id = 1; commit; admin check table t")
			d.want("2|22", "select id, a from t")
		}
	}
}

func TestIndexNewerThanSnapshot(t *testing.T) {
	parallel(t)
	d := newDDLTest(t)
	d.run(d.txn, "set optimizer_switch = 'use_invisible_indexes=on'; begin; select * from other")
	d.run(d.other, "update t set a = 21 where id = 2; alter table t add unique ia (a); alter table t add c int default 5")
	d.fails(mysql.ErrTableDefChanged, "select id from t force index (ia) where a = 20")
	d.want("2|5", "select id, c from t where a = 20")
	d.fails(1062, "insert into t (id, a) values (3, 21)")
	d.run(d.txn, "insert into t (id, a) values (3, 30)")
	d.want("10 20 30", "select a from t order by a")
	d.run(d.txn, "commit; admin check table t")
	d.want("10 21 30", "select a from t force index (ia) order by a")
}

func TestInvertedIndexNewerThanSnapshot(t *testing.T) {
	parallel(t)
	for _, change := range []string{"update t set j = '[3]'", "delete from t"} { // an empty table needs no job
		d := newDDLTest(t)
		d.run(d.txn, "begin; select * from other")
		d.run(d.other, change+"; create fulltext index ib on t (b); alter table t add index ij ((cast(j as signed array)))")
		d.fails(mysql.ErrTableDefChanged, "select id from t where match (b) against ('two')")
		d.want("2", "select id from t where 2 member of (j)")
		d.run(d.txn, "commit")
	}
}

// The copy has no past, and the former table lacks the transaction's writes.
func TestTableCopiedAfterSnapshot(t *testing.T) {
	parallel(t)
	d := newDDLTest(t)
	d.run(d.txn, "begin; select * from other")
	d.run(d.other, "alter table t modify a varchar(10), add c int")
	d.fails(mysql.ErrTableDefChanged, "select c from t")
	d.run(d.txn, "update t set c = 1")
	d.fails(mysql.ErrTableDefChanged, "select a from t")
	d.run(d.txn, "commit")
	d.want("2", "select sum(c) from t")
}

func TestDDLInReadCommitted(t *testing.T) {
	parallel(t)
	d := newDDLTest(t)
	d.run(d.txn, "set transaction isolation level read committed; begin; select * from other")
	d.run(d.other, "update t set a = 21 where id = 2; alter table t modify a varchar(10), add index ia (a)")
	d.want("2", "select id from t force index (ia) where a = '21'")
}

// The table of a foreign key is resolved while the statement runs.
func TestDDLOnTableOfForeignKey(t *testing.T) {
	parallel(t)
	for _, mode := range []string{"pessimistic", "optimistic"} {
		d := newDDLTest(t)
		d.run(d.other, "create table child (id int primary key, t int, n int, foreign key (t) references t (id));"+
			"insert into child values (1, 1, 0)")
		d.run(d.txn, fmt.Sprintf("begin %s; select * from other", mode))
		d.run(d.other, "alter table child modify n varchar(10)")
		if mode == "optimistic" {
			d.fails(mysql.ErrTableDefChanged, "delete from t where id = 1")
			d.run(d.txn, "rollback; begin optimistic")
		}
		d.fails(1451, "delete from t where id = 1")
		d.run(d.txn, "delete from t where id = 2; commit")
		d.want("1", "select id from t")
	}
}

// Whatever an optimistic transaction has read or written binds it to its snapshot.
func TestOptimisticTransactionKeepsSnapshot(t *testing.T) {
	parallel(t)
	firsts := []string{
		"select * from other", "select * from other for update", "update other set n = 1", "update other set n = 0 where id = 1",
		"insert ignore into other values (1, 1)",
	}
	for _, change := range []string{"add index ia (a)", "modify a varchar(10)"} {
		for _, first := range firsts {
			d := newDDLTest(t)
			d.run(d.txn, "begin optimistic; "+first)
			d.run(d.other, "update t set a = 9 where id = 1; delete from t where id = 2; alter table t "+change)
			for _, text := range []string{
				"update t set a = 9 where id = 1", "delete from t where id = 2", "replace into t (id, a) values (2, 21)",
				"select a from t where id = 1 for update", "insert into other select id + 1, a from t",
			} {
				d.fails(mysql.ErrTableDefChanged, text)
			}
			d.want("1|10 2|20", "select id, a from t order by id")
			d.run(d.txn, "insert into t (id, a) values (3, 30); commit; admin check table t")
			d.want("1|9 3|30", "select id, a from t order by id")
		}
	}
}

// The snapshot lacks the entries of the new index, so COMMIT has to find the duplicate.
func TestOptimisticInsertIntoNewIndex(t *testing.T) {
	parallel(t)
	for _, change := range []string{"add unique (a)", "modify a varchar(10), add unique (a)"} {
		d := newDDLTest(t)
		d.run(d.txn, "begin optimistic; select * from other")
		d.run(d.other, "alter table t "+change)
		d.run(d.txn, "insert into t (id, a) values (3, 10)")
		_, err := d.txn.ExecContext(t.Context(), "commit")
		require.Error(t, err, change)
		d.run(d.txn, "admin check table t")
		d.want("2", "select count(*) from t")
	}
}

func TestTableNewerThanSnapshot(t *testing.T) {
	parallel(t)
	const fill = "insert into t (id, a) values (1, 10)"
	const swap = "insert into u select * from t where id = 1; rename table t to v, u to t"
	for _, test := range []struct{ before, after string }{
		{"drop table t", "create table t (id int primary key, a int); " + fill},
		{"drop table t", "create table t as select 1 id, 10 a"},
		{"do 0", "truncate t; " + fill},
		{"do 0", "create table u like t; " + swap},
		{"create table u like t", swap},
	} {
		for _, mode := range []string{"pessimistic", "optimistic"} {
			d := newDDLTest(t)
			d.run(d.other, test.before)
			d.run(d.txn, fmt.Sprintf("begin %s; select * from other", mode))
			d.run(d.other, test.after)
			d.fails(mysql.ErrTableDefChanged, "select count(*) from t")
			d.fails(mysql.ErrTableDefChanged, "select a from t where id = 1")
			if mode == "optimistic" {
				d.fails(mysql.ErrTableDefChanged, "update t set a = a + 1")
				d.run(d.txn, "rollback")
			}
			d.run(d.txn, "update t set a = a + 1; commit")
			d.want("11", "select a from t")
		}
	}
}

func TestNewTableWithoutFixedSnapshot(t *testing.T) {
	parallel(t)
	for _, first := range []string{
		"begin; update other set n = 1", "set transaction isolation level read committed; begin; select * from other",
	} {
		d := newDDLTest(t)
		d.run(d.txn, first)
		d.run(d.other, "truncate t; insert into t (id) values (7)")
		d.want("7", "select id from t")
		d.run(d.txn, "commit")
	}
}

func TestRenamedAndTemporaryTablesStayReadable(t *testing.T) {
	parallel(t)
	d := newDDLTest(t)
	d.run(d.txn, "begin; select * from other")
	d.run(d.other, "delete from t; rename table t to u; create view v as select id from u")
	d.want("1 2", "select id from v order by id")
	d.run(d.txn, "create temporary table own (id int); insert into own select n from other")
	d.want("0", "select id from own")
	d.run(d.txn, "commit")
}

// An autocommit statement starts as an optimistic transaction. It is retried if its trigger meets a table that is newer than that.
func TestDDLDuringAutocommitStatement(t *testing.T) {
	parallel(t)
	d := newDDLTest(t)
	d.run(d.other, "do get_lock(concat(database(), 'resume'), 0)")
	d.other.exec(t, "create trigger later after update on other for each row begin "+
		"do get_lock(concat(database(), 'started'), 0), get_lock(concat(database(), 'resume'), 60); update t set a = a + 1; end")
	done := make(chan error, 1)
	go func() {
		_, err := d.txn.ExecContext(t.Context(), "update other set n = n + 1")
		done <- err
	}()
	require.Eventually(t, func() bool {
		return d.other.ask(t, "select is_free_lock(concat(database(), 'started'))") == int64(0)
	}, time.Minute, time.Millisecond)
	d.run(d.other, "update t set a = a + 1; alter table t add index ia (a); do release_all_locks()")
	require.NoError(t, <-done)
	d.want("1|12 1|22", "select n, a from other, t order by a")
}
