package session_test

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// A subquery in a function reads what the calling query does. One in a procedure's expression reads the latest rows, as in MySQL.
func TestProgramExpressionsFollowIsolation(t *testing.T) {
	parallel(t)
	c := sessions(t, 2)
	do(t, c[0], "create table q (v int)", "insert into q values (1)",
		"create function total() returns int reads sql data return (select sum(v) from q)",
		"create procedure p() begin declare n int default (select sum(v) from q); set @n = n; end")
	for level, want := range map[string]string{"read committed": "2", "repeatable read": "1"} {
		do(t, c[0], "update q set v = 1", "set transaction isolation level "+level, "begin")
		require.Equal(t, []string{"1"}, lines(t, c[0], "select total()"))
		do(t, c[1], "update q set v = 2")
		do(t, c[0], "call p()")
		require.Equal(t, []string{want + "|2"}, lines(t, c[0], "select total(), @n"), level)
		do(t, c[0], "commit")
	}
}
