package session_test

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// Every access path shows the rows that the transaction has written, and the snapshot's version of all others, as in MySQL.
func TestIndexesAfterWritesToNewerRows(t *testing.T) {
	parallel(t)
	for i := range 6 {
		d, key := newDDLTest(t), []string{"primary key (id)", "primary key (id, p)", "unique (id)"}[i/2]
		d.run(d.txn, "set scree_disabled_optimizations = '"+[]string{"", "size_thresholds"}[i%2]+"'")
		d.run(d.other, "create table w (id int, p char(1) default 'p', v int, w int, u int, key w (w), unique u (u), "+key+");"+
			"insert into w (id, v, w, u) values (1, 1, 1, 1), (2, 2, 2, 2), (3, 3, 3, 3), (4, 4, 4, 4), (5, 5, 5, 5)")
		d.run(d.txn, "begin; select * from other")
		d.run(d.other, "update w set w = w + 10, u = u + 10; insert into w (id, v, w, u) values (6, 6, 16, 5), (7, 7, 17, 17)")
		d.run(d.txn, "savepoint s; delete from w")
		d.want("0", "select count(*) from w force index (w) where w > 0")
		d.run(d.txn, "rollback to s")
		d.want("1 2 3 4 5", "select w from w force index (w) order by w")
		d.run(d.txn, "update w set v = 50 where id in (1, 7); update w set w = 99, u = 4 where id = 2; delete from w where id in (3, 6)")
		for _, hint := range []string{"force index (w, u)", "ignore index (w, u)"} {
			from := " from w " + hint
			d.want("4|4 5|5 1|11 7|17 2|99", "select id, w"+from+" where w > 0 order by w")
			d.want("99 17 11", "select w"+from+" where w > 0 order by w desc limit 3")
			d.want("1|50", "select id, v"+from+" where w in (1, 2, 3, 11, 12)")
			d.want("5", "select count(*)"+from+" where w > 0")
			d.want("1|11 2|4 4|4 5|5 7|17", "select id, u"+from+" where u > 0 order by id")
			d.want("", "select id"+from+" where u = 3")
			d.want("5", "select id"+from+" where u = 5")
			d.want("1", "select id"+from+" where u = 11")
		}
		d.run(d.txn, "commit; admin check table w")
		d.want("1|11 2|4 4|14 5|15 7|17", "select id, u from w force index (u) order by id")
	}
}

// A displaced entry is found among many written ones, also if its row was written when they were examined, and no longer is.
func TestDisplacedEntryAfterRollback(t *testing.T) {
	parallel(t)
	const first = "select id from w force index (u) where u < 1000 order by u limit 3"
	d := newDDLTest(t)
	d.run(d.other, "create table w (id int primary key, u int, unique u (u)); insert into w values (1, 1)")
	d.run(d.txn, "begin; select * from other")
	d.run(d.other, "update w set u = 2000")
	d.run(d.txn, "insert into w with recursive s (n) as (select 2 union all select n + 1 from s where n < 100) select n, n - 1 from s")
	d.run(d.txn, "savepoint s; delete from w where id = 1")
	d.want("2 3 4", first)
	d.run(d.txn, "rollback to s; insert into other values (2, 0), (3, 0), (4, 0), (5, 0), (6, 0)")
	d.want("2 1 3", first)
	d.run(d.txn, "delete from w where id = 1")
	d.want("2 3 4", first)
	d.run(d.txn, "commit; admin check table w")
}

// A large scan of an index sends its corrections to the stores, including a displaced unique entry.
func TestCorrectionsArePushedDown(t *testing.T) {
	parallel(t)
	const sums = "select count(*), sum(id), sum(u) from w force index (u) where u > 0"
	d := newDDLTest(t)
	d.run(d.other, "create table w (id int primary key, u int, unique u (u));"+
		"insert into w with recursive s (n) as (select 1 union all select n + 1 from s where n < 900) select n, n from s")
	d.run(d.other, "analyze table w")
	d.run(d.txn, "begin; select * from other")
	d.run(d.other, "update w set u = -u where id <= 2")
	d.run(d.txn, "update w set u = 2 where id = 1")
	d.want("900|405450|405451", sums)
	require.Contains(t, query(t, d.txn.Conn, "explain analyze format=row "+sums), "tot_proc_keys")
	d.run(d.txn, "commit")
}

func TestPartitionedIndexAfterWritesToNewerRows(t *testing.T) {
	parallel(t)
	d := newDDLTest(t)
	d.run(d.other, "alter table t add index ia (a); alter table t partition by hash (id) partitions 2")
	d.run(d.txn, "begin; select * from other")
	d.run(d.other, "update t set a = a + 1")
	d.run(d.txn, "update t set b = 'x'")
	d.want("11 21", "select a from t force index (ia) where a > 0 order by a")
	d.want("1|x", "select id, b from t force index (ia) where a in (11, 20)")
	d.run(d.txn, "commit")
}

func TestInvertedIndexesAfterWritesToNewerRows(t *testing.T) {
	parallel(t)
	d := newDDLTest(t)
	d.run(d.other, "create fulltext index ib on t (b); alter table t add index ij ((cast(j as signed array)))")
	d.run(d.txn, "begin; select * from other")
	d.run(d.other, "update t set b = 'three', j = '[3]' where id = 2")
	d.run(d.txn, "update t set a = 0 where id = 2")
	d.want("", "select id from t where match (b) against ('two')")
	d.want("2", "select id from t where match (b) against ('three')")
	d.want("", "select id from t force index (ij) where 2 member of (j)")
	d.want("2", "select id from t force index (ij) where 3 member of (j)")
	d.run(d.txn, "commit")
}
