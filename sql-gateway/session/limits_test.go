package session_test

import (
	"context"
	"database/sql"
	"fmt"
	"testing"
	"time"

	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/stretchr/testify/require"
)

// max_connections and max_user_connections limit new connections as soon as they are set globally.
func TestConnectionLimits(t *testing.T) {
	parallel(t)
	c := connect(t, serverOf(t))
	c.exec(t, "create user limited")
	mustLogin(t, serverOf(t), "limited", "", "")
	for name, code := range map[string]uint16{
		"max_connections": mysql.ErrConCount, "max_user_connections": mysql.ErrTooManyUserConnections,
	} {
		c.exec(t, fmt.Sprintf("set global %s = 1", name))
		db, err := sql.Open("mysql", fmt.Sprintf("limited@tcp(%s)/", serverOf(t).Addr()))
		require.NoError(t, err)
		err = db.PingContext(context.Background())
		c.exec(t, fmt.Sprintf("set global %s = default", name))
		requireCode(t, code, err)
		require.NoError(t, db.Close())
	}
}

// One administrator gets in beyond max_connections, also if that was lowered below the number of clients. No other account does.
func TestExtraConnectionIsForAdministrators(t *testing.T) {
	parallel(t)
	srv := serverOf(t)
	root := connect(t, srv)
	for _, text := range []string{
		"create user app, operator", "grant process on *.* to app", "grant connection_admin on *.* to operator",
	} {
		root.exec(t, text)
	}
	refused := func(user string) {
		_, err := login(t, srv, user, "", "", "")
		requireCode(t, mysql.ErrConCount, err)
	}
	mustLogin(t, srv, "app", "", "")
	mustLogin(t, srv, "app", "", "")
	for _, limit := range []int{3, 1} {
		root.exec(t, fmt.Sprint("set global max_connections = ", limit))
		refused("app")
		id := queryString(t, mustLogin(t, srv, "operator", "", ""), "select connection_id()")
		refused("root")
		root.exec(t, "kill "+id)
		require.Eventually(t, func() bool { return root.ask(t, "select count(*) from information_schema.processlist") == 3 },
			time.Minute, time.Millisecond)
	}
}

// A connection is closed when its open transaction has been idle for too long, and after COMMIT RELEASE.
func TestIdleTimeoutAndReleaseCloseConnection(t *testing.T) {
	parallel(t)
	for _, last := range []string{"set tidb_idle_transaction_timeout = 1", "commit release"} {
		c := connect(t, serverOf(t))
		id := c.ask(t, "select connection_id()")
		c.exec(t, "begin")
		c.exec(t, last)
		watch := connect(t, serverOf(t))
		require.Eventually(t, func() bool {
			return watch.ask(t, fmt.Sprintf("select count(*) from information_schema.processlist where id = %d", id)) == 0
		}, time.Minute, 10*time.Millisecond, last)
	}
}

// A connection that has ended no longer counts towards its account's limit.
func TestClosedConnectionFreesUserLimit(t *testing.T) {
	parallel(t)
	db := openAdmin(t, "single")
	mustExec(t, db, "create user single with max_user_connections 1")
	id := queryString(t, mustLogin(t, serverOf(t), "single", "", ""), "select connection_id()")
	_, err := login(t, serverOf(t), "single", "", "", "")
	requireCode(t, mysql.ErrTooManyUserConnections, err)
	mustExec(t, db, "kill "+id)
	require.Eventually(t, func() bool {
		_, err := login(t, serverOf(t), "single", "", "", "")
		return err == nil
	}, time.Minute, 10*time.Millisecond)
}
