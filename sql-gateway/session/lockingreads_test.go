package session_test

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// TestSerializable checks from a second connection which rows the queries of a SERIALIZABLE transaction have locked.
func TestSerializable(t *testing.T) {
	parallel(t)
	c := sessions(t, 2)
	const free = "select * from q order by id for update skip locked"
	do(t, c[0], "create table q (id int primary key)", "insert into q values "+rowsFrom(1, 7, 1),
		"set session transaction isolation level serializable")
	lines(t, c[0], "select * from q")
	require.Len(t, lines(t, c[1], free), 6, "an autocommit query locks nothing")
	do(t, c[1], "create function total() returns int reads sql data return (select sum(id) from q)", "begin", "delete from q")
	require.Equal(t, []string{"21"}, lines(t, c[0], "select total()"), "nor do its functions wait")
	do(t, c[1], "rollback")

	do(t, c[0], "begin")
	require.Equal(t, []string{"1"}, lines(t, c[0], "select * from q where id = 1"))
	require.Equal(t, []string{"2"}, lines(t, c[0], "select count(*) from q where id in (2, 3)"))
	require.Equal(t, []string{"1"}, lines(t, c[0], "select 1 from (select id from q where id = 4) d"))
	require.Equal(t, []string{"5", "6"}, lines(t, c[1], free))
	do(t, c[0], "commit")
	require.Len(t, lines(t, c[1], free), 6)

	do(t, c[0], "set tidb_skip_isolation_level_check = on", "begin")
	lines(t, c[0], "select * from q")
	require.Len(t, lines(t, c[1], free), 6)
	do(t, c[0], "rollback", "set session transaction isolation level repeatable read", "begin")
	lines(t, c[0], "select * from q")
	require.Len(t, lines(t, c[1], free), 6, "the plan cached under SERIALIZABLE is not reused")
	do(t, c[0], "rollback", "set tidb_skip_isolation_level_check = off", "set transaction isolation level serializable")
	lines(t, c[0], "select @@version")
	do(t, c[0], "begin")
	lines(t, c[0], "select * from q")
	require.Empty(t, lines(t, c[1], free), "a query without tables does not consume SET TRANSACTION")
	do(t, c[0], "rollback", "begin")
	lines(t, c[0], "select * from q")
	require.Len(t, lines(t, c[1], free), 6)
	do(t, c[0], "rollback")
}

// With NOWAIT, an autocommit query also fails if another transaction has locked its rows.
func TestNoWait(t *testing.T) {
	parallel(t)
	c := sessions(t, 2)
	do(t, c[0], "create table q (id int primary key)", "insert into q values "+rowsFrom(1, 4, 1), "begin")
	lines(t, c[0], "select * from q where id = 2 for update")
	for _, clause := range []string{"for update nowait", "for share nowait"} {
		_, err := c[1].ExecContext(t.Context(), "select * from q "+clause)
		requireCode(t, 3572, err)
		require.Equal(t, []string{"3"}, lines(t, c[1], "select * from q where id = 3 "+clause))
	}
	do(t, c[0], "rollback")
}
