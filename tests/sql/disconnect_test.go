package sql

import (
	"context"
	"database/sql"
	"net"
	"testing"
	"time"

	"github.com/go-sql-driver/mysql"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/tests/lib/sqltest"
	"github.com/scree-db/scree/tests/lib/testcluster"
)

// TestDisconnect: whatever a statement does or waits for, it ends when its client closes the connection, and gives up what it held.
func TestDisconnect(t *testing.T) {
	parallel(t)
	c := testcluster.Start(t, testcluster.Options{})
	ctx := context.Background()
	sqltest.Exec(t, c.DB, "CREATE TABLE t (id INT PRIMARY KEY, v INT)", "INSERT INTO t VALUES (1, 0)")
	// One session has what the others wait for.
	holder, err := c.DB.Conn(ctx)
	require.NoError(t, err)
	defer holder.Close()
	sqltest.Exec(t, holder, "DO GET_LOCK('taken', 0)", "BEGIN", "UPDATE t SET v = 1 WHERE id = 1")
	for name, text := range map[string]string{
		"sleep":           "SELECT SLEEP(1000)",
		"user lock":       "SELECT GET_LOCK('taken', 1000)",
		"row lock":        "UPDATE t SET v = 2 WHERE id = 1",
		"DDL":             "ALTER TABLE t ADD COLUMN w INT",
		"explain analyze": "EXPLAIN ANALYZE FORMAT=ROW SELECT SLEEP(1000) FROM t",
	} {
		t.Run(name, func(t *testing.T) {
			client, hangUp := dial(t, c)
			id := connectionID(t, client)
			ended := make(chan error, 1)
			go func() {
				_, err := client.ExecContext(ctx, "/* "+name+" */ "+text)
				ended <- err
			}()
			requireProcess(t, c.DB, id, "Query")
			hangUp()
			require.Error(t, <-ended)
			requireProcess(t, c.DB, id, "")
		})
	}
}

// dial opens a connection and returns what cuts it, as the death of a client's process would.
func dial(t *testing.T, c *testcluster.Cluster) (client *sql.Conn, hangUp func()) {
	cfg, err := mysql.ParseDSN(c.DSN("test"))
	require.NoError(t, err)
	var raw net.Conn
	cfg.DialFunc = func(ctx context.Context, network, addr string) (net.Conn, error) {
		raw, err = new(net.Dialer).DialContext(ctx, network, addr)
		return raw, err
	}
	cfg.Logger = &mysql.NopLogger{}
	connector, err := mysql.NewConnector(cfg)
	require.NoError(t, err)
	db := sql.OpenDB(connector)
	t.Cleanup(func() { db.Close() })
	client, err = db.Conn(context.Background())
	require.NoError(t, err)
	return client, func() { raw.Close() }
}

func connectionID(t *testing.T, conn *sql.Conn) (id int64) {
	require.NoError(t, conn.QueryRowContext(context.Background(), "SELECT CONNECTION_ID()").Scan(&id))
	return id
}

// requireProcess waits until the process list has a connection with the given command, or, for "", has it no more.
func requireProcess(t *testing.T, db *sql.DB, id int64, command string) {
	t.Helper()
	require.Eventually(t, func() bool {
		var now string
		err := db.QueryRow("SELECT COMMAND FROM information_schema.PROCESSLIST WHERE ID = ?", id).Scan(&now)
		if err != nil {
			require.ErrorIs(t, err, sql.ErrNoRows)
		}
		return now == command
	}, time.Minute, 5*time.Millisecond)
}
