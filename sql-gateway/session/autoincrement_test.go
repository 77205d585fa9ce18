package session_test

import (
	"database/sql"
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/sync/errgroup"
)

// Gateways that take turns leave no gap, follow each other's given values, and show the same next value.
func TestAutoIncrementHasOneOwner(t *testing.T) {
	parallel(t)
	conns := []*sql.Conn{mustLogin(t, serverOf(t), "root", "", "test"), mustLogin(t, secondGateway(t), "root", "", "test")}
	runAll(t, conns[0], "create table t (id int primary key auto_increment, v int)")
	for i, step := range []struct {
		statement string
		next      int
	}{
		{"insert into t values ()" + strings.Repeat(", ()", 69), 71},
		{"insert into t values ()", 72},
		{"insert into t values (75, 0)", 76},
		{"replace into t values ()", 77},
		{"update t set id = 90 where id = 1", 91},
		{"insert into t (v) select v from t where id < 5", 94},
		{"insert into t values (2, 0) on duplicate key update id = 100", 101},
		{"delete from t where id > 80", 101},
		{"alter table t modify v varchar(9)", 101},
		{"insert into t values (), ()", 103},
		{"rename table t to u, u to t", 103},
		{"delete from t where id > 10", 103},
		{"alter table t auto_increment = 1", 11},
		{"insert into t values (20, 0)", 21}, // below a value that this gateway has seen
		{"insert into t values (30, 0)", 31},
		{"truncate table t", 1},
		{"insert into t values ()", 2},
	} {
		runAll(t, conns[i%2], step.statement)
		for _, conn := range conns {
			next := queryString(t, conn, "select auto_increment from information_schema.tables where table_name = 't'")
			require.Equal(t, fmt.Sprint(step.next), next, step.statement)
		}
	}
}

// The value of a row that is not inserted passes to the next one. The results are those of MySQL 9.7.
func TestDuplicatesLeaveNoGapWithinInsert(t *testing.T) {
	parallel(t)
	conn := mustLogin(t, serverOf(t), "root", "", "test")
	const upsert = "insert into t (n) values ('a'), ('o'), ('b') on duplicate key update u = u + 1"
	for statements, want := range map[string]string{
		upsert: "1o,2a,3b",
		"insert ignore into t (n) values ('o'), ('a'), ('o'), ('b'), ('a'), ('c')":                    "1o,2a,3b,4c",
		"insert ignore into t (n) select 'a' union all select 'o' union all select 'b'":               "1o,2a,3b",
		"insert ignore into t (id, n) values (null, 'o'), (50, 'a'), (null, 'b'), (0, 'o'), (0, 'c')": "1o,50a,51b,52c",
		"insert ignore into t (id, n) values (null, 'o'), (-4, 'a'), (null, 'b')":                     "-4a,1o,2b",
		"insert ignore into t (id, n) values (null, 'o'), (2, 'a'), (null, 'b')":                      "1o,2a,3b",
		"insert into t (n) values ('o'), ('a') on duplicate key update id = values(id)":               "2o,3a",
		"create trigger g before insert on t for each row set new.u = 5;" + upsert:                    "1o,2a,3b",
		"set auto_increment_increment = 10;" + upsert + "; set auto_increment_increment = 1":          "1o,11a,21b",
	} {
		runAll(t, conn, "create table t (id int primary key auto_increment, n char(1) unique, u int)", "insert into t (n) values ('o')")
		runAll(t, conn, strings.Split(statements, ";")...)
		require.Equal(t, want, queryString(t, conn, "select group_concat(id, n order by id) from t"), statements)
		runAll(t, conn, "admin check table t", "drop table t")
	}
	runAll(t, conn, "create table t (id int primary key auto_increment, n int unique)", "set cte_max_recursion_depth = 3000",
		"insert ignore into t (n) with recursive s (i) as (select 0 union all select i + 1 from s where i < 2999) select i div 3 from s")
	require.Equal(t, "1000 1000", queryString(t, conn, "select concat(count(*), ' ', max(id)) from t"), "over several chunks")
}

// Only a row that is stored uses a value up or moves the counter. The results are those of MySQL 9.7.
func TestAutoIncrementFollowsStoredRows(t *testing.T) {
	parallel(t)
	conn := mustLogin(t, serverOf(t), "root", "", "test")
	const rows = "select group_concat(id, ':', u order by id separator ' ') from t"
	const update = " on duplicate key update "
	for _, c := range []struct{ statement, want, refusal string }{
		{"insert into t (u) values (1), (2), (3)" + update + "id = 3", "1:1 2:2", "1869"},
		{"insert ignore into t (u) values (1), (3), (4)" + update + "id = 4", "1:1 2:2", "1869"},
		{"insert into t (u) values (1), (3), (2), (4), (5)" + update + "id = id + 100", "3:3 4:4 5:5 101:1 102:2", ""},
		{"insert into t values (5, 1), (null, 11), (null, 2), (6, 13)" + update + "u = u + 20", "1:21 2:22 3:11 6:13", ""},
		{"insert into t values (3, 2), (null, 11), (4, 1)" + update + "u = u + 20", "1:21 2:22 3:11", ""},
		{"insert into t values (null, 1), (null, 11), (3, 12)" + update + "u = u + 20", "1:21 2:2 3:31", ""},
		{"insert into t values (1, 1), (null, 3)" + update + "id = 50", "2:2 50:1 51:3", ""},
		{"insert into t values (null, 3), (1, 1), (null, 4)" + update + "id = 50", "2:2 3:3 4:4 50:1", ""},
		{"insert ignore into t values (null, 1), (9, 2), (null, 3)", "1:1 2:2 3:3", ""},
		{"insert into t values (null, 3), (4, 4), (null, 5), (10, 6), (null, 7)", "1:1 2:2 3:3 4:4 5:5 10:6 11:7", ""},
		{"replace into t values (null, 1), (4, 2), (null, 3)", "3:1 4:2 5:3", ""},
		{"set insert_id = 10; insert ignore into t (u) values (1), (8), (9)", "1:1 2:2 10:8 11:9", ""},
		{"set insert_id = 2; replace into t (u) values (7)", "1:1 2:2", "1062"},
	} {
		runAll(t, conn, "create table t (id int primary key auto_increment, u int unique)", "insert into t values (1, 1), (2, 2)")
		statements := strings.Split(c.statement, ";")
		runAll(t, conn, statements[:len(statements)-1]...)
		if _, err := conn.ExecContext(t.Context(), statements[len(statements)-1]); c.refusal == "" {
			require.NoError(t, err, c.statement)
		} else {
			require.ErrorContains(t, err, "Error "+c.refusal, c.statement)
		}
		require.Equal(t, c.want, queryString(t, conn, rows), c.statement)
		runAll(t, conn, "set insert_id = 0", "admin check table t", "drop table t")
	}
	runAll(t, conn, "create table t (id int auto_increment, u int, primary key (id, u)) "+
		"partition by list (u) (partition p values in (0, 1))", "insert ignore into t (u) values (9), (1), (9), (0)")
	require.Equal(t, "1:1 2:0", queryString(t, conn, rows), "rows without a partition")
}

// Statements that conflict on a row, and so may run again, leave no gap.
func TestConflictsLeaveNoAutoIncrementGap(t *testing.T) {
	parallel(t)
	root := mustLogin(t, serverOf(t), "root", "", "test")
	for statement, trigger := range map[string]string{
		"insert into log values ()":             "after insert on log for each row update hot set n = n + 1",
		"update hot set n = n + 1 where id = 1": "after update on hot for each row insert into log values ()",
	} {
		runAll(t, root, "create table hot (id int primary key, n int)", "insert into hot values (1, 0)",
			"create table log (id int primary key auto_increment)", "create trigger g "+trigger)
		var clients errgroup.Group
		for range 4 {
			conn := mustLogin(t, serverOf(t), "root", "", "test")
			clients.Go(func() (err error) {
				for i := 0; i < 20 && err == nil; i++ {
					_, err = conn.ExecContext(t.Context(), statement)
				}
				return err
			})
		}
		require.NoError(t, clients.Wait())
		require.Equal(t, "80 80", queryString(t, root, "select concat(count(*), ' ', max(id)) from log"), statement)
		runAll(t, root, "drop table hot, log")
	}
}

// The counter of a rebuilt table follows the numbers in its AUTO_RANDOM column, and not their shard bits.
func TestAutoRandomContinuesAfterRebuild(t *testing.T) {
	parallel(t)
	conn := mustLogin(t, serverOf(t), "root", "", "test")
	runAll(t, conn, "create table t (id bigint auto_random primary key, v int)", "set allow_auto_random_explicit_insert = on",
		"insert into t values (3 << 58 | 7, 1)", "alter table t modify v varchar(9)", "insert into t (v) values (2)")
	require.Equal(t, "8", queryString(t, conn, "select id & 0xffffffff from t where v = 2"))
}
