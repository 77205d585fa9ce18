package session_test

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// An index finds duplicates in UTC. REPLACE in another zone must not delete the row of another day.
func TestUniqueIndexOfLocalTime(t *testing.T) {
	parallel(t)
	c := sessions(t, 1)[0]
	do(t, c, "create table t (id int primary key, at timestamp, n int, day date as (date(at)), unique (day))",
		"create table other (at timestamp, unique ((at is null)), key ((date(at))))", "set time_zone = '+00:00'",
		"insert into t (id, at) values (1, '2030-01-01 10:00:00')", "set time_zone = '+09:00'")
	for _, text := range []string{
		"replace into t (id, at) values (2, '2030-01-02 01:00:00')", "insert into t (id, at) values (2, '2030-01-01 01:00:00')",
		"update t set at = '2030-01-02 01:00:00'",
	} {
		requireCode(t, 1235, tryExec(t, c, text))
	}
	do(t, c, "update t set n = 7", "insert into other values (now())")
	require.Equal(t, []string{"1|7"}, lines(t, c, "select id, n from t"))
	do(t, c, "delete from t")
}
