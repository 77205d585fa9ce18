package session_test

import (
	"testing"

	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/stretchr/testify/require"
)

// The statements of a multi-statement text run one at a time. Those before a syntax error take effect, and each is parsed with the
// settings that the previous ones left.
func TestMultiStatements(t *testing.T) {
	parallel(t)
	db := open(t, "?multiStatements=true")
	mustExec(t, db, "create table t (id int primary key); insert into t values (1); insert into t values (2)")
	_, err := db.Exec("insert into t values (3); insert into t valeus (4); insert into t values (5)")
	requireCode(t, mysql.ErrParse, err)
	var n int
	require.NoError(t, db.QueryRow("select count(*) from t").Scan(&n))
	require.Equal(t, 3, n)

	rows, err := db.Query(
		`set sql_mode = 'ANSI_QUOTES'; select "id" from t where id = 2; set sql_mode = default; select "id"; -- the end`)
	require.NoError(t, err)
	defer rows.Close()
	var got []string
	for more := true; more; more = rows.NextResultSet() {
		for rows.Next() {
			var s string
			require.NoError(t, rows.Scan(&s))
			got = append(got, s)
		}
	}
	require.NoError(t, rows.Err())
	require.Equal(t, []string{"2", "id"}, got)
}
