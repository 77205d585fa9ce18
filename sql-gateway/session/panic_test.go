package session_test

import (
	"context"
	"testing"

	"github.com/stretchr/testify/require"
)

// A panic fails and undoes only its statement. The session continues with its transaction.
func TestPanicFailsStatement(t *testing.T) {
	parallel(t)
	db := open(t, "")
	_, err := db.Exec("create table t (id int primary key)")
	require.NoError(t, err)
	var name string
	require.NoError(t, db.QueryRow("select database()").Scan(&name))
	ctx := context.Background()
	ses := serverOf(t).gw.NewSession()
	defer ses.Close()
	require.NoError(t, ses.Use(ctx, name))
	run := func(text string, onRows func()) error { return ses.Execute(ctx, text, onRows) }
	require.NoError(t, run("begin", nil))
	require.NoError(t, run("insert into t values (1)", nil))
	err = run("select * from t", func() { panic("a bug") })
	require.ErrorContains(t, err, "internal error: a bug")
	require.NoError(t, run("insert into t values (2)", nil))
	require.NoError(t, run("commit", nil))
	conn, err := db.Conn(ctx)
	require.NoError(t, err)
	defer conn.Close()
	require.Equal(t, []string{"1", "2"}, lines(t, conn, "select id from t order by id"))
}
