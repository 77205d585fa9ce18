package process

import (
	"context"
	"database/sql"
	"fmt"
	"path/filepath"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/tests/lib/leaks"
	"github.com/scree-db/scree/tests/lib/sqltest"
)

// gatewayPair is a cluster with two gateways.
type gatewayPair struct {
	dir                      string
	port                     int
	pd, store, first, second *process
}

func startPair(t *testing.T) *gatewayPair {
	port, err := strconv.Atoi(freeOffset(t))
	require.NoError(t, err)
	p := &gatewayPair{dir: t.TempDir(), port: port}
	p.start(t)
	return p
}

// start starts all processes, for the first time or again.
func (p *gatewayPair) start(t *testing.T) {
	t.Helper()
	role := func(name string, i int, flags ...string) *process {
		return startRole(t, name, filepath.Join(p.dir, name+strconv.Itoa(i)), append(flags, "--port-offset", strconv.Itoa(p.port+i))...)
	}
	p.pd = role("pd", 0)
	p.store = role("store", 0, "--pd", p.pd.pd)
	p.first, p.second = role("gateway", 0, "--pd", p.pd.pd), role("gateway", 1, "--pd", p.pd.pd)
}

// connect opens one connection to a gateway.
func connect(t *testing.T, p *process) *sql.Conn {
	t.Helper()
	conn, err := p.open(t).Conn(t.Context())
	require.NoError(t, err)
	return conn
}

var askInt = sqltest.Value[int64]

// Two gateways are one MySQL server to their clients: for user-level locks, which are freed when their gateway is killed, for KILL,
// and for global variables, which outlive all processes.
func TestGateways(t *testing.T) {
	parallel(t, light, 20)
	pair := startPair(t)
	a, b := connect(t, pair.first), connect(t, pair.second)
	id := askInt(t, a, "SELECT CONNECTION_ID()")
	require.Equal(t, int64(1), askInt(t, a, "SELECT GET_LOCK('migration', 10)"))
	require.Equal(t, int64(0), askInt(t, b, "SELECT GET_LOCK('migration', 0)"))
	require.Equal(t, id, askInt(t, b, "SELECT IS_USED_LOCK('migration')"))

	killed := make(chan error, 1)
	go func() {
		_, err := a.ExecContext(context.Background(), "DO SLEEP(600)")
		killed <- err
	}()
	running := "SELECT COUNT(*) FROM information_schema.cluster_processlist WHERE id = ? AND info LIKE 'DO SLEEP%'"
	require.Eventually(t, func() bool { return askInt(t, b, running, id) == 1 }, patience, time.Millisecond)
	mustExec(t, b, fmt.Sprint("KILL QUERY ", id))
	require.ErrorContains(t, <-killed, "interrupted")

	mustExec(t, a, "SET GLOBAL wait_timeout = 4321")
	require.Eventually(t, func() bool { return askInt(t, connect(t, pair.second), "SELECT @@wait_timeout") == 4321 }, patience, time.Millisecond)

	pair.first.kill(t)
	require.Equal(t, int64(1), askInt(t, b, "SELECT GET_LOCK('migration', 60)"))
	for _, p := range []*process{pair.second, pair.store, pair.pd} {
		require.Equal(t, 0, p.stop(t))
	}
	pair.start(t)
	require.Equal(t, int64(4321), askInt(t, connect(t, pair.first), "SELECT @@wait_timeout"))
}

// A gateway closes the connections over which it asks another one for the holder of a lock, or for the rows of a CLUSTER_ table.
func TestGatewaysCloseConnections(t *testing.T) {
	parallel(t, light, 4)
	pair := startPair(t)
	all := launched(pair.pd, pair.store, pair.first, pair.second)
	level := leaks.Measure(t, all...)
	first, second := pair.first.open(t), pair.second.open(t)
	first.SetMaxIdleConns(0)
	second.SetMaxIdleConns(0)
	mustExec(t, first, "CREATE TABLE t (id INT PRIMARY KEY, v INT)", "INSERT INTO t VALUES (1, 0)")

	holder, err := second.Begin()
	require.NoError(t, err)
	id := sqltest.Value[int64](t, holder, "SELECT CONNECTION_ID() FROM t WHERE id = 1 FOR UPDATE")
	updated := make(chan error, 1)
	go func() { updated <- execOnce(first, "UPDATE t SET v = 1 WHERE id = 1") }()
	watcher, err := first.Conn(t.Context())
	require.NoError(t, err)
	const blocked = "SELECT COUNT(*) FROM performance_schema.session_waits WHERE blocker_conn_id = ?"
	require.Eventually(t, func() bool { return askInt(t, watcher, blocked, id) == 1 }, patience, loadInterval)
	require.EqualValues(t, 1, askInt(t, watcher, "SELECT COUNT(*) FROM information_schema.cluster_processlist WHERE id = ?", id))
	require.NoError(t, holder.Commit())
	require.NoError(t, <-updated)
	require.NoError(t, watcher.Close())
	level.Check(t, all...)
}
