package session_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// The sys views can be queried, but SHOW DATABASES omits sys so that dumps do not copy it.
func TestSysViews(t *testing.T) {
	parallel(t)
	c := sessions(t, 2)
	do(t, c[0], "create table r (id int unsigned auto_increment primary key, a int, b int, key a (a), key ab (a, b))",
		"insert into r (a) values (1)")
	for _, view := range []string{
		"version", "processlist", "innodb_lock_waits", "schema_auto_increment_columns", "schema_redundant_indexes", "statement_analysis",
	} {
		lines(t, c[0], "select * from sys."+view)
	}
	require.Equal(t, []string{"a|ab"}, lines(t, c[0],
		`select redundant_index_name, dominant_index_name from sys.schema_redundant_indexes
		where table_schema = database()`))
	require.Equal(t, []string{"id|4294967295|2"}, lines(t, c[0],
		"select column_name, max_value, auto_increment from sys.schema_auto_increment_columns where table_schema = database()"))
	require.NotContains(t, lines(t, c[0], "show databases"), "sys")

	do(t, c[0], "begin", "update r set b = 1")
	do(t, c[1], "begin")
	waiting := make(chan []string)
	go func() { waiting <- lines(t, c[1], "select b from r where id = 1 for update") }()
	require.Eventually(t, func() bool {
		return len(lines(t, c[0], `select 1 from sys.innodb_lock_waits where blocking_pid = connection_id() and locked_table like '%r_'
			and waiting_query like 'select b from r%'`)) == 1
	}, time.Minute, time.Millisecond)
	do(t, c[0], "commit")
	require.Equal(t, []string{"1"}, <-waiting)
	do(t, c[1], "rollback")
}
