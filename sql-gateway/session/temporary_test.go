package session_test

import (
	"context"
	"testing"

	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/tests/lib/sqltest"
)

// A temporary table is visible only to the session that created it.
func TestTemporaryTablesBelongToASession(t *testing.T) {
	parallel(t)
	ctx := context.Background()
	db := open(t, "")
	a, err := db.Conn(ctx)
	require.NoError(t, err)
	defer a.Close()
	b, err := db.Conn(ctx)
	require.NoError(t, err)
	defer b.Close()
	sqltest.Exec(t, a,
		"create temporary table t (id int primary key)", "insert into t values (1), (2)", "begin", "insert into t values (3)")
	_, err = b.ExecContext(ctx, "insert into t values (1)")
	requireCode(t, mysql.ErrNoSuchTable, err)
	sqltest.Exec(t, b, "create temporary table t (v varchar(10))")
	sqltest.Exec(t, b, "insert into t values ('own')")
	n := sqltest.Value[int](t, a, "select count(*) from t")
	require.Equal(t, 3, n)
	sqltest.Exec(t, a, "rollback")
	require.NoError(t, a.QueryRowContext(ctx, "select count(*) from t").Scan(&n))
	require.Equal(t, 2, n)
	sqltest.Exec(t, b, "create table t (id int)")
	sqltest.Exec(t, b, "drop table t")
	require.NoError(t, b.QueryRowContext(ctx, "select count(*) from t").Scan(&n))
	require.Zero(t, n)
}
