package session_test

import (
	"context"
	"database/sql"
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"
)

// unlockedIDs returns the ids of the rows of a table that no other session has locked.
func unlockedIDs(t *testing.T, c *sql.Conn, table string) []string {
	t.Helper()
	return lines(t, c, "select id from "+table+" order by id for update skip locked")
}

// A locking clause locks the rows of its own query block, wherever that block is. The expected unlocked rows are those of MySQL
// 9.7. Under READ COMMITTED, they do not depend on the ranges that a plan searches.
func TestLockingClauseOfEachQueryBlock(t *testing.T) {
	parallel(t)
	c := sessions(t, 2)
	do(t, c[0], "set transaction_isolation = 'read-committed'")
	do(t, c[0], "create table p (id int primary key, a int, key (a))", "insert into p values (1, 1), (2, 2), (3, 3)",
		"create table c (id int primary key, pid int, key (pid))", "insert into c values (10, 1), (20, 2), (30, 3)",
		"create view v as select * from p where id < 3", "create view vv as select * from v",
		"create view joined as select p.id, c.id cid from p join c on c.pid = p.id",
		"create view grouped as select a, count(*) n from p group by a", "create view limited as select * from p limit 1",
		"create view counted as select * from p where (select count(*) from c where c.pid = p.id) = 1",
		"create view extended as select p.id, n from p left join grouped g on g.a = p.a",
		"create algorithm = temptable view copied as select * from p where id = 2")
	for _, tc := range []struct {
		query string
		p, c  []string
	}{
		{"select count(*) from (select 1 from p where id = 2 for update) x", []string{"1", "3"}, nil},
		{"select * from p where id = (select max(id) from p for update)", []string{"1", "2"}, nil},
		{"select * from p where id = (select min(a) from p for update)", []string{"2", "3"}, nil},
		{"select * from c where pid in (select id from p where id = 2 for update)", []string{"1", "3"}, nil},
		{"select * from c where exists (select 1 from p where p.id = c.pid and p.id = 2 for update)", []string{"1", "3"}, nil},
		{"select (select a from p where p.id = c.pid for update) from c where id = 20", []string{"1", "3"}, nil},
		{"select exists (select 1 from p for update)", []string{"2", "3"}, nil},
		{"with x as (select * from p where id = 1 for update) select * from x, x y", []string{"2", "3"}, nil},
		{"(select id from p where id = 1 for update) union (select id from c where id = 10)", []string{"2", "3"}, nil},
		{"select id from p where id = 1 union select id from c where id = 10 for update", nil, []string{"20", "30"}},
		{"select count(*) from p where id = 1 for update", []string{"2", "3"}, nil},
		{"select distinct a from p where id < 3 for update", []string{"3"}, nil},
		{"insert into c select id, a from p where id = 2 for update", []string{"1", "3"}, []string{"10", "20", "30"}},
		{"insert into c select id, a from p where id = 2", nil, []string{"10", "20", "30"}},
		{"delete from c where pid = (select a from p where id = 3 for update)", []string{"1", "2"}, []string{"10", "20"}},
		// A query's locking clause does not extend to its subqueries and derived tables, but it does extend to mergeable views.
		{"select * from (select * from p where id = 1) x for update", nil, nil},
		{"with x as (select * from p where id = 1) select * from x for update", nil, nil},
		{"select * from p where id = (select min(pid) from c) for update", []string{"2", "3"}, nil},
		{"select * from vv for update", []string{"3"}, nil},
		{"select count(*) from v where id = 1 for update", []string{"2", "3"}, nil},
		{"select * from joined where id = 1 for update", []string{"2", "3"}, []string{"20", "30"}},
		{"select * from v x, c where c.id = 20 and x.id = 1 for update of x", []string{"2", "3"}, nil},
		{"select * from v, c where c.id = 20 for update of c", nil, []string{"10", "30"}},
		{"select * from counted where id = 1 for update", []string{"2", "3"}, nil},
		{"select * from extended where id = 1 for update", []string{"2", "3"}, nil},
		{"select * from grouped for update", nil, nil},
		{"select * from limited for update", nil, nil},
		{"select * from copied for update", nil, nil},
	} {
		if tc.p == nil {
			tc.p = []string{"1", "2", "3"}
		}
		if tc.c == nil {
			tc.c = []string{"10", "20", "30"}
		}
		do(t, c[0], "begin", tc.query)
		require.Equal(t, tc.p, unlockedIDs(t, c[1], "p"), tc.query)
		require.Equal(t, tc.c, unlockedIDs(t, c[1], "c"), tc.query)
		do(t, c[0], "rollback")
	}
}

// Workers claim jobs from a queue with one UPDATE that has SKIP LOCKED in a derived table, both in a transaction and in autocommit
// mode.
func TestClaimJobsInOneStatement(t *testing.T) {
	parallel(t)
	c := sessions(t, 3)
	do(t, c[0], "create table jobs (id int primary key, worker int)", "insert into jobs (id) values (1), (2), (3)", "begin")
	const claim = "update jobs set worker = %d where id in " +
		"(select id from (select id from jobs where worker is null order by id limit 1 for update skip locked) x)"
	do(t, c[0], fmt.Sprintf(claim, 10))
	do(t, c[1], "begin", fmt.Sprintf(claim, 11))
	do(t, c[2], fmt.Sprintf(claim, 12))
	do(t, c[1], "commit")
	do(t, c[0], "commit")
	require.Equal(t, []string{"1|10", "2|11", "3|12"}, lines(t, c[0], "select id, worker from jobs order by id"))
}

// A locking subquery waits for other transactions and then reads the latest committed rows.
func TestLockingSubqueryReadsLatestRows(t *testing.T) {
	parallel(t)
	c := sessions(t, 2)
	do(t, c[0], "create table n (id int primary key, v int)", "insert into n values (1, 1)", "begin", "update n set v = 2")
	do(t, c[1], "begin")
	require.Equal(t, []string{"1"}, lines(t, c[1], "select v from n"))
	got := make(chan string, 1)
	go func() {
		var v string
		err := c[1].QueryRowContext(context.Background(), "select (select v from n where id = 1 for update)").Scan(&v)
		if err != nil {
			v = err.Error()
		}
		got <- v
	}()
	do(t, c[0], "commit")
	require.Equal(t, "2", <-got)
	do(t, c[1], "rollback")
}

// An optimistic transaction checks the locks of its locking reads at commit, even if their plans came from the plan cache.
func TestOptimisticLocksWithCachedPlans(t *testing.T) {
	parallel(t)
	c := sessions(t, 2)
	do(t, c[0], "create table o (id int primary key, v int)", "insert into o values (1, 1), (2, 1)")
	for range 3 {
		do(t, c[0], "begin optimistic")
		lines(t, c[0], "select v from o where id = 1 for update")
		do(t, c[1], "update o set v = v + 1 where id = 1")
		do(t, c[0], "update o set v = 10 where id = 2")
		refused(t, c[0], 9007, "Write conflict", "commit")
	}
	require.Equal(t, []string{"1|4", "2|1"}, lines(t, c[0], "select * from o"))
}
