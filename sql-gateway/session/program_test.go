package session_test

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/sql-gateway/jobs"
	"github.com/scree-db/scree/tests/lib/sqltest"
)

// KILL QUERY stops a procedure in an infinite loop, even if the procedure has a handler for all errors.
func TestKillProcedure(t *testing.T) {
	parallel(t)
	db := open(t, "")
	ctx := context.Background()
	mustExec(t, db, "create procedure forever() begin declare continue handler for sqlexception begin end; "+
		"loop set @a = 1; end loop; end")
	victim, err := db.Conn(ctx)
	require.NoError(t, err)
	defer victim.Close()
	id := sqltest.Value[int64](t, victim, "select connection_id()")
	failed := make(chan error)
	go func() {
		_, err := victim.ExecContext(ctx, "call forever()")
		failed <- err
	}()
	require.Eventually(t, func() bool {
		var n int
		err := db.QueryRow("select count(*) from information_schema.processlist where id = ? and info = 'call forever()'", id).Scan(&n)
		return err == nil && n == 1
	}, time.Minute, time.Millisecond)
	mustExec(t, db, fmt.Sprintf("kill query %d", id))
	requireCode(t, mysql.ErrQueryInterrupted, <-failed)
	sqltest.Exec(t, victim, "do 1")
}

// A trigger counts all rows that are inserted concurrently, in autocommit mode and in explicit transactions.
func TestConcurrentTriggers(t *testing.T) {
	parallel(t)
	db := open(t, "")
	execAll(t, db, "create table t (id int auto_increment primary key, n int)",
		"create table counts (id int primary key, n int)", "insert into counts values (1, 0)",
		"create trigger tr after insert on t for each row update counts set n = n + new.n where id = 1")
	const workers, each = 4, 10
	done := make(chan error)
	for range workers {
		go func() {
			for i := range each {
				if i%2 == 0 {
					if _, err := db.Exec("insert into t (n) values (1), (2)"); err != nil {
						done <- err
						return
					}
					continue
				}
				tx, err := db.Begin()
				if err == nil {
					_, err = tx.Exec("insert into t (n) values (3)")
				}
				if err == nil {
					err = tx.Commit()
				}
				if err != nil {
					done <- err
					return
				}
			}
			done <- nil
		}()
	}
	for range workers {
		require.NoError(t, <-done)
	}
	var n, sum int
	require.NoError(t, db.QueryRow("select n, (select sum(n) from t) from counts").Scan(&n, &sum))
	require.Equal(t, workers*each*3, sum)
	require.Equal(t, sum, n)
}

// Triggers and routines run with their definer's privileges. Calling a routine requires EXECUTE.
func TestProgramPrivileges(t *testing.T) {
	parallel(t)
	db := open(t, "")
	name := "db_testprogramprivileges"
	execAll(t, db, "create table t (a int)", "create table secret (a int)",
		"create trigger tr after insert on t for each row insert into secret values (new.a)",
		"create procedure d() select count(*) from secret", "create procedure i() sql security invoker select count(*) from secret",
		"create user programs_user", "grant insert on "+name+".t to programs_user")
	cleanup(t, func() { mustExec(t, db, "drop user programs_user") })
	user := mustLogin(t, serverOf(t), "programs_user", "", name)
	do := func(text string) error {
		_, err := user.ExecContext(t.Context(), text)
		return err
	}
	require.NoError(t, do("insert into t values (1)"))
	requireCode(t, mysql.ErrProcaccessDenied, do("call d()"))
	mustExec(t, db, "grant execute on "+name+".* to programs_user")
	n := sqltest.Value[int](t, user, "call d()")
	require.Equal(t, 1, n)
	requireCode(t, mysql.ErrTableaccessDenied, user.QueryRowContext(t.Context(), "call i()").Scan(&n))
	requireCode(t, mysql.ErrTableaccessDenied, do("create trigger other before insert on t for each row set new.a = 2"))
	requireCode(t, mysql.ErrDBaccessDenied, do("create procedure mine() select 1"))
}

// An event runs exactly once when it is due, and is dropped after its last run.
func TestEvents(t *testing.T) {
	parallel(t)
	db := open(t, "")
	mustExec(t, db, "create table log (n int auto_increment primary key, what varchar(20))")
	mustExec(t, db, "create event every_hour on schedule every 1 hour starts '2040-01-01 00:30:00' ends '2040-01-01 03:00:00' "+
		"do insert into log (what) values ('hour')")
	mustExec(t, db, "create event once on schedule at '2040-01-01 01:00:00' "+
		"do begin insert into log (what) values ('once'); select 1; end")
	mustExec(t, db, "create event idle on schedule at '2040-01-01 01:00:00' disable do insert into log (what) values ('never')")
	at := func(hour, minute int) time.Time { return time.Date(2040, 1, 1, hour, minute, 0, 0, time.Local) }
	for _, step := range [][2]time.Time{
		{at(0, 0), at(0, 20)}, {at(0, 20), at(0, 40)}, {at(0, 20), at(0, 40)},
		{at(0, 40), at(1, 10)}, {at(1, 10), at(1, 40)}, {at(3, 10), at(4, 0)},
	} {
		jobs.RunDueEvents(context.Background(), serverOf(t).gw, step[0], step[1])
	}
	count := func(query string) (n int) {
		require.NoError(t, db.QueryRow(query).Scan(&n))
		return n
	}
	require.Eventually(t, func() bool { return count("select count(*) from log") == 3 }, time.Minute, time.Millisecond)
	require.Equal(t, 2, count("select count(*) from log where what = 'hour'"))
	require.Equal(t, 2, count("select count(*) from information_schema.events where event_schema = database()"))
	mustExec(t, db, "alter event every_hour disable rename to other")
	require.Equal(t, 1, count("select count(*) from information_schema.events "+
		"where event_schema = database() and event_name = 'other' and status = 'DISABLED'"))

	// SHOW CREATE EVENT escapes the interval string, so that it cannot inject SQL into a dump.
	mustExec(t, db, "create event odd on schedule every '1'' do drop table log; -- 2' hour_minute disable do select 1")
	var text string
	var ignored any
	require.NoError(t, db.QueryRow("show create event odd").Scan(&ignored, &ignored, &ignored, &text, &ignored, &ignored, &ignored))
	require.Contains(t, text, "EVERY '1'' do drop table log; -- 2' HOUR_MINUTE")
}

// An event that is due in the second of its creation runs, and runs once.
func TestEventDueAtCreation(t *testing.T) {
	parallel(t)
	c := sessions(t, 1)[0]
	do(t, c, "create table log (what varchar(20))", "create event once on schedule at now() do insert into log values ('once')",
		"create event daily on schedule every 1 day do insert into log values ('daily')",
		"create event past on schedule at now() - interval 1 second do insert into log values ('past')")
	for range 2 {
		now := time.Now()
		jobs.RunDueEvents(context.Background(), serverOf(t).gw, now, now)
	}
	const query = "select what from log order by 1"
	require.Eventually(t, func() bool { return len(lines(t, c, query)) >= 2 }, time.Minute, time.Millisecond)
	require.Equal(t, []string{"daily", "once"}, lines(t, c, query))
}

// A prepared CALL accepts parameter markers for OUT parameters. A client without CLIENT_PS_MULTI_RESULTS receives only the result
// sets.
func TestOutParameters(t *testing.T) {
	parallel(t)
	db := open(t, "")
	mustExec(t, db, "create procedure p(in a int, out b varchar(10), inout c int) "+
		"begin select a, c; set b = concat('<', a, '>'), c = c + a; end")
	rows, err := db.Query("call p(?, ?, ?)", 5, nil, 7)
	require.NoError(t, err)
	defer rows.Close()
	var a, c int
	require.True(t, rows.Next())
	require.NoError(t, rows.Scan(&a, &c))
	require.Equal(t, [2]int{5, 7}, [2]int{a, c})
	require.False(t, rows.Next())
	require.False(t, rows.NextResultSet())
	require.NoError(t, rows.Err())
}
