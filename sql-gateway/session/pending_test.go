package session_test

import (
	"errors"
	"io"
	"net"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/sql-gateway/connections"
)

// Clients that connect but never log in do not lock others out, and are disconnected after connect_timeout.
func TestHalfOpenConnections(t *testing.T) {
	parallel(t)
	db := open(t, "")
	dial := func() net.Conn {
		conn, err := net.Dial("tcp", serverOf(t).Addr().String())
		require.NoError(t, err)
		cleanup(t, func() { conn.Close() })
		_, err = conn.Read(make([]byte, 1)) // the greeting shows that the server has accepted the connection
		require.NoError(t, err)
		return conn
	}
	ended := func(conn net.Conn) {
		require.NoError(t, conn.SetReadDeadline(time.Now().Add(time.Minute)))
		_, err := io.Copy(io.Discard, conn)
		var timeout net.Error
		require.False(t, err != nil && errors.As(err, &timeout) && timeout.Timeout(), "the connection was not closed")
	}
	first := dial()
	for range connections.PendingMax {
		dial()
	}
	ended(first)
	mustLogin(t, serverOf(t), "root", "", "")
	mustExec(t, db, "set global connect_timeout = 2")
	defer mustExec(t, db, "set global connect_timeout = default")
	ended(dial())
}
