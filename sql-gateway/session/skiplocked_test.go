package session_test

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/tests/lib/sqltest"
)

// sessions are connections to one database.
func sessions(t *testing.T, n int) []*sql.Conn {
	t.Helper()
	db := open(t, "")
	out := make([]*sql.Conn, n)
	for i := range out {
		out[i] = sqltest.Connect(t, db)
	}
	return out
}

// rowsFrom is "(from), (from+step), ..." below to.
func rowsFrom(from, to, step int) string {
	var list []string
	for i := from; i < to; i += step {
		list = append(list, fmt.Sprintf("(%d)", i))
	}
	return strings.Join(list, ", ")
}

func TestSkipLocked(t *testing.T) {
	parallel(t)
	c := sessions(t, 4)
	do(t, c[0], "create table q (id int primary key)", "insert into q values "+rowsFrom(1, 13, 1))
	for _, conn := range c[:3] {
		do(t, conn, "begin")
	}
	lines(t, c[0], "select * from q where id in (1, 3) for update")
	require.Equal(t, []string{"2", "4"}, lines(t, c[1], "select * from q order by id limit 2 for update skip locked"))
	require.Equal(t, []string{"5", "6"}, lines(t, c[2], "select * from q order by id limit 2 for share skip locked"))
	require.Equal(t, []string{"2", "4", "7"}, lines(t, c[1], "select * from q order by id limit 3 for update skip locked"), "own locks are free")
	require.Equal(t, []string{"9"}, lines(t, c[1], "select * from q where id > 7 order by id limit 1, 1 for update skip locked"))
	require.Empty(t, lines(t, c[1], "select * from q where id in (1, 3, 5, 6) for update skip locked"))
	require.Empty(t, lines(t, c[1], "select * from q limit 0 for update skip locked"))

	// Outside of a transaction, too; and nothing stays locked.
	require.Equal(t, []string{"10", "11", "12"}, lines(t, c[3], "select * from q order by id for update skip locked"))
	require.Equal(t, []string{"10"}, lines(t, c[2], "select * from q where id = 10 for update nowait"))

	do(t, c[0], "delete from q where id = 1", "commit")
	require.Equal(t, []string{"3"}, lines(t, c[2], "select * from q where id < 4 order by id for update skip locked"))
	require.Equal(t, []string{"6"}, lines(t, c[2], "select count(*) from q for update skip locked"), "of 11, but for 2, 4 and 7 to 9")
	for _, conn := range c[1:3] {
		do(t, conn, "rollback")
	}
}

func TestSkipLockedOfJoins(t *testing.T) {
	parallel(t)
	c := sessions(t, 2)
	do(t, c[0], "create table a (id int primary key)", "create table b (id int primary key)",
		"insert into a values "+rowsFrom(0, 2000, 1), "insert into b values "+rowsFrom(0, 2000, 2),
		"set transaction isolation level read committed", "begin") // which locks only the selected rows
	lines(t, c[0], "select * from b where id % 3 = 0 for update")
	do(t, c[1], "begin")
	rows := lines(t, c[1], "select a.id, b.id from a left join b using (id) order by a.id for update skip locked")
	var want []string
	for i := range 2000 {
		switch {
		case i%2 == 1:
			want = append(want, fmt.Sprintf("%d|", i)) // no row of b
		case i%3 != 0:
			want = append(want, fmt.Sprintf("%d|%d", i, i))
		}
	}
	require.Equal(t, want, rows)
	rows = lines(t, c[1], "select a.id from a join b using (id) order by a.id limit 2, 2 for update of a skip locked")
	require.Equal(t, []string{"4", "6"}, rows, "b is not looked at")
	do(t, c[0], "rollback")
	do(t, c[1], "rollback")
}

// TestSkipLockedQueue: workers take jobs from a table, and none gets what another has.
func TestSkipLockedQueue(t *testing.T) {
	parallel(t)
	const workers, jobs = 4, 60
	c := sessions(t, workers)
	do(t, c[0], "create table jobs (id int primary key)", "insert into jobs values "+rowsFrom(0, jobs, 1))
	var (
		wg   sync.WaitGroup
		mu   sync.Mutex
		done []int
		errs []error
	)
	for _, conn := range c {
		wg.Go(func() {
			for {
				id, err := takeJob(conn)
				mu.Lock()
				if err != nil && !errors.Is(err, sql.ErrNoRows) {
					errs = append(errs, err)
				}
				if err == nil {
					done = append(done, id)
				}
				mu.Unlock()
				if err != nil {
					return
				}
			}
		})
	}
	wg.Wait()
	require.NoError(t, errors.Join(errs...))
	slices.Sort(done)
	require.Len(t, done, jobs)
	require.Len(t, slices.Compact(done), jobs)
}

// takeJob deletes the first job that nobody else is at.
func takeJob(conn *sql.Conn) (id int, err error) {
	tx, err := conn.BeginTx(context.Background(), nil)
	if err != nil {
		return 0, err
	}
	if err := tx.QueryRow("select id from jobs order by id limit 1 for update skip locked").Scan(&id); err != nil {
		return 0, errors.Join(err, tx.Rollback())
	}
	if _, err := tx.Exec("delete from jobs where id = ?", id); err != nil {
		return 0, errors.Join(err, tx.Rollback())
	}
	return id, tx.Commit()
}

// Rows that others change between the read and the locks of a statement are skipped. The statement is not repeated.
func TestSkipLockedSkipsChangedRows(t *testing.T) {
	parallel(t)
	c := sessions(t, 3)
	do(t, c[0], "create table q (id int primary key, v int)", "insert into q (id) values "+rowsFrom(1, 8, 1),
		"do get_lock('skip_gate', 0)")
	do(t, c[1], "begin", "select id from q where id = 2 for update")
	do(t, c[2], "begin")
	var taken string
	done := make(chan error, 1)
	go func() {
		done <- c[2].QueryRowContext(t.Context(), "select group_concat(id order by id) from (select id from q "+
			"where get_lock('skip_started', 0) + get_lock('skip_gate', 600) order by id limit 3 for update skip locked) f").Scan(&taken)
	}()
	require.Eventually(t, func() bool { return lines(t, c[0], "select is_free_lock('skip_started')")[0] == "0" },
		time.Minute, time.Millisecond)
	do(t, c[0], "update q set v = 1 where id = 3", "delete from q where id = 4", "do release_lock('skip_gate')")
	require.NoError(t, <-done)
	require.Equal(t, "1,5,6", taken)
	require.Equal(t, []string{"3", "7"}, lines(t, c[0], "select id from q order by id for update skip locked"))
	do(t, c[1], "rollback")
	do(t, c[2], "rollback", "do release_all_locks()")
}
