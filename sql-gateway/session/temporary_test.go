package session_test

import (
	"context"
	"testing"

	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/stretchr/testify/require"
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
	for _, text := range []string{
		"create temporary table t (id int primary key)", "insert into t values (1), (2)", "begin", "insert into t values (3)",
	} {
		_, err := a.ExecContext(ctx, text)
		require.NoError(t, err)
	}
	_, err = b.ExecContext(ctx, "insert into t values (1)")
	requireCode(t, mysql.ErrNoSuchTable, err)
	_, err = b.ExecContext(ctx, "create temporary table t (v varchar(10))")
	require.NoError(t, err)
	_, err = b.ExecContext(ctx, "insert into t values ('own')")
	require.NoError(t, err)
	var n int
	require.NoError(t, a.QueryRowContext(ctx, "select count(*) from t").Scan(&n))
	require.Equal(t, 3, n)
	_, err = a.ExecContext(ctx, "rollback")
	require.NoError(t, err)
	require.NoError(t, a.QueryRowContext(ctx, "select count(*) from t").Scan(&n))
	require.Equal(t, 2, n)
	_, err = b.ExecContext(ctx, "create table t (id int)")
	require.NoError(t, err)
	_, err = b.ExecContext(ctx, "drop table t")
	require.NoError(t, err)
	require.NoError(t, b.QueryRowContext(ctx, "select count(*) from t").Scan(&n))
	require.Zero(t, n)
}
