package session_test

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// LOCK_DATA shows the values of a locked key, also of strings whose key is a case-insensitive sort key.
func TestLockDataShowsValues(t *testing.T) {
	parallel(t)
	c := clientsIn(t, "lockdata", serverOf(t))[0]
	do(t, c.Conn, "set time_zone = '+02:00', transaction_isolation = 'read-committed'") // which keeps no ranges
	defer do(t, c.Conn, "set time_zone = default")
	const locks = "select index_name, lock_data from performance_schema.data_locks where object_schema = 'lockdata' order by 1, 2"
	for _, tc := range []struct{ columns, row, want string }{
		{"a bigint unsigned primary key", "18446744073709551615", "18446744073709551615"},
		{"a int, b varchar(9) collate utf8mb4_bin, primary key (a desc, b)", "-1, 'é'", "-1, 'é'"},
		{"a varchar(9) collate utf8mb4_0900_ai_ci, b decimal(4, 2), primary key (a, b)", "'Ärger', 1.5", "'Ärger', 1.50"},
		{"a timestamp, b date, c time, primary key (a, b, c)", "'2020-07-01 10:00:00', '2020-01-02', '1:00'",
			"'2020-07-01 10:00:00', '2020-01-02', '01:00:00'"},
		{"a enum('x', 'y') collate utf8mb4_general_ci, b binary(2), primary key (a, b)", "'y', 0xFF00", "'y', 0xFF00"},
		{"a varchar(9) charset latin1 collate latin1_bin, b int, primary key (a, b)) partition by hash (b) partitions 2 (",
			"'é', 3", "'é', 3"},
	} {
		definition, _ := strings.CutSuffix("create table t ("+tc.columns+")", " ()")
		do(t, c.Conn, definition, "insert into t values ("+tc.row+")", "begin", "select * from t for update")
		assert.Equal(t, []string{"PRIMARY|" + tc.want}, lines(t, c.Conn, locks), tc.columns)
		do(t, c.Conn, "rollback", "drop table t")
	}
	do(t, c.Conn, "create table p (id int primary key, u varchar(9) collate utf8mb4_general_ci, unique key u (u))",
		"create table c (id int primary key, u varchar(9) collate utf8mb4_general_ci, foreign key (u) references p (u))",
		"insert into p values (1, 'Ab')", "begin", "insert into c values (5, 'aB')")
	require.Equal(t, []string{"PRIMARY|1", "PRIMARY|5", "u|'Ab'"}, lines(t, c.Conn, locks))
	do(t, c.Conn, "rollback", "begin", "insert into p values (2, 'Cd')")
	require.Equal(t, []string{"PRIMARY|2", "u|0x00430044"}, lines(t, c.Conn, locks), "nothing but the sort key is stored yet")
	do(t, c.Conn, "rollback")
}

// Another gateway shows the mode of a waiting request, and when the wait began rather than the statement or the transaction.
func TestLockWaitHasModeAndStart(t *testing.T) {
	parallel(t)
	c := clientsIn(t, "waited", serverOf(t), secondGateway(t))
	do(t, c[0].Conn, "create table t (id int primary key) partition by hash (id) partitions 2", "insert into t values (1)")
	for clause, mode := range map[string]string{"update": "X,REC_NOT_GAP", "share": "S,REC_NOT_GAP"} {
		do(t, c[0].Conn, "begin", "select * from t where id = 1 for update")
		do(t, c[1].Conn, "begin", "select * from t")
		do(t, c[0].Conn, "set @before = now(6)")
		done := c[1].start(t, "select * from t where id = 1 for "+clause)
		var got []string
		require.Eventually(t, func() bool {
			got = lines(t, c[0].Conn, `select waiting_lock_mode, wait_started between @before and sysdate(6), wait_age_secs >= 0,
				locked_table_name from sys.innodb_lock_waits where locked_table_schema = 'waited'`)
			return len(got) > 0
		}, time.Minute, time.Millisecond)
		require.Equal(t, []string{mode + "|1|1|t"}, got)
		require.Equal(t, []string{"p1", "p1"},
			lines(t, c[0].Conn, "select partition_name from performance_schema.data_locks where object_schema = 'waited'"))
		do(t, c[0].Conn, "rollback")
		require.NoError(t, <-done)
		do(t, c[1].Conn, "rollback")
	}
}
