package process

import (
	"context"
	"database/sql"
	"database/sql/driver"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"syscall"
	"testing"
	"time"

	"github.com/go-sql-driver/mysql"
	"github.com/stretchr/testify/require"
)

// TestGracefulStop sends SIGTERM to a gateway with connected clients. An open transaction can continue until it commits. Meanwhile
// idle connections are closed, new ones are refused, and /status returns 503.
func TestGracefulStop(t *testing.T) {
	parallel(t, light, 1)
	dir, flags := t.TempDir(), []string{"--port-offset", freeOffset(t), "--graceful-wait-before-shutdown", "1m"}
	p := start(t, dir, flags...)
	db := p.open(t)
	mustExec(t, db, "CREATE TABLE t (id INT PRIMARY KEY)")
	idle, busy := connect(t, p), connect(t, p)
	txn, err := busy.BeginTx(t.Context(), nil)
	require.NoError(t, err)
	mustExec(t, txn, "INSERT INTO t VALUES (1)")
	require.Equal(t, http.StatusOK, p.health(t))

	require.NoError(t, p.Signal(syscall.SIGTERM))
	require.Eventually(t, func() bool { return p.health(t) == http.StatusServiceUnavailable }, patience, tick)
	require.Eventually(t, func() bool { return idle.PingContext(context.Background()) != nil }, patience, tick)
	require.Error(t, p.open(t).Ping())
	for i := range 3 {
		_, err = txn.Exec("INSERT INTO t VALUES (?)", i+2)
		require.NoError(t, err)
	}
	require.NoError(t, txn.Commit())
	require.Equal(t, 0, p.wait(t))
	require.Equal(t, int64(4), askInt(t, connect(t, start(t, dir, flags...)), "SELECT COUNT(*) FROM t"))
}

// health returns the HTTP status code of /status, which load balancers poll.
func (p *process) health(t *testing.T) int {
	t.Helper()
	resp, err := http.Get(p.console + "status")
	require.NoError(t, err)
	require.NoError(t, resp.Body.Close())
	return resp.StatusCode
}

// TestGracefulStopTimeout checks that statements still running after the grace period fail with error 1053, and that open
// transactions are rolled back.
func TestGracefulStopTimeout(t *testing.T) {
	parallel(t, light, 1)
	dir, flags := t.TempDir(), []string{"--port-offset", freeOffset(t), "--graceful-wait-before-shutdown", "10ms"}
	p := start(t, dir, flags...)
	mustExec(t, p.open(t), "CREATE TABLE t (id INT PRIMARY KEY)")
	waiting, err := connect(t, p).BeginTx(t.Context(), nil)
	require.NoError(t, err)
	mustExec(t, waiting, "INSERT INTO t VALUES (1)")
	asleep := make(chan error, 1)
	sleeper := connect(t, p)
	go func() { asleep <- execOn(sleeper, "DO SLEEP(600)") }()
	watcher := connect(t, p)
	require.Eventually(t, func() bool {
		return askInt(t, watcher, "SELECT COUNT(*) FROM information_schema.processlist WHERE info = 'DO SLEEP(600)'") == 1
	}, patience, tick)

	require.Equal(t, 0, p.stop(t))
	var e *mysql.MySQLError
	require.ErrorAs(t, <-asleep, &e)
	require.Equal(t, uint16(1053), e.Number)
	_, err = waiting.Exec("INSERT INTO t VALUES (2)")
	require.Error(t, err)
	require.False(t, errors.Is(err, driver.ErrBadConn), "ErrBadConn would make the driver retry outside the transaction")
	require.Equal(t, int64(0), askInt(t, connect(t, start(t, dir, flags...)), "SELECT COUNT(*) FROM t"))
}

func execOn(conn *sql.Conn, text string) error {
	_, err := conn.ExecContext(context.Background(), text)
	if err != nil {
		return fmt.Errorf("%s: %w", text, err)
	}
	return nil
}

// A client that connects to any port and sends nothing, such as a health check or a process that hangs, does not hold up a stop.
func TestStopWithSilentClients(t *testing.T) {
	parallel(t, light, 15)
	for _, secure := range []bool{false, true} {
		c := newNodeCluster(t)
		c.flags = []string{"--join", c.addr(2379, 0)}
		if secure {
			c.secure()
		}
		node := c.launch(0)
		c.await(node)
		for _, port := range []int{2379, 2380, 4000, 8815, 10080, 12321, 20160, 20180} {
			connectSilently(t, c.addr(port, 0))
		}
		require.Zero(t, node.stop(t), "TLS: %v", secure)
	}
}

// connectSilently opens a connection until the test ends, and returns when the server has accepted it. Servers accept in order, so
// any reaction to a second connection shows that.
func connectSilently(t *testing.T, addr string) {
	t.Helper()
	silent, err := net.Dial("tcp", addr)
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, silent.Close()) })
	second, err := net.Dial("tcp", addr)
	require.NoError(t, err)
	defer second.Close()
	require.NoError(t, second.SetDeadline(time.Now().Add(patience)))
	_, err = io.WriteString(second, "GET / HTTP/1.0\r\nUser-Agent: test\r\n\r\n")
	require.NoError(t, err)
	if _, err := second.Read(make([]byte, 1)); !errors.Is(err, io.EOF) && !errors.Is(err, syscall.ECONNRESET) {
		require.NoError(t, err, addr)
	}
}
