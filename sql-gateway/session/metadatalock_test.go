package session_test

import (
	"context"
	"database/sql"
	"fmt"
	"testing"
	"time"

	"github.com/go-sql-driver/mysql"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/tests/lib/sqltest"
)

// An ALTER TABLE that waits for a transaction does not block readers and writers. The process list, METADATA_LOCKS and the timeout
// error show the wait and the blocking connection.
func TestAlterWaitsForTransaction(t *testing.T) {
	parallel(t)
	db, ctx := open(t, ""), context.Background()
	conn := func() (c *sql.Conn, id uint64) {
		c, err := db.Conn(ctx)
		require.NoError(t, err)
		cleanup(t, func() { require.NoError(t, c.Close()) })
		require.NoError(t, c.QueryRowContext(ctx, "SELECT CONNECTION_ID()").Scan(&id))
		return c, id
	}
	exec := func(c *sql.Conn, q string) {
		_, err := c.ExecContext(ctx, q)
		require.NoError(t, err, q)
	}
	idle, idleID := conn()
	alter, alterID := conn()
	other, _ := conn()
	exec(other, "CREATE TABLE busy (a INT PRIMARY KEY)")
	exec(idle, "BEGIN")
	exec(idle, "INSERT INTO busy VALUES (1)")
	exec(alter, "SET lock_wait_timeout = 3")
	done := make(chan error, 1)
	go func() {
		_, err := alter.ExecContext(ctx, "ALTER TABLE busy ADD COLUMN b INT")
		done <- err
	}()
	locks := func() []string {
		return sqltest.Column[string](t, other,
			`SELECT CONCAT_WS(' ', LOCK_TYPE, LOCK_STATUS, SESSION_ID) FROM information_schema.METADATA_LOCKS
			WHERE OBJECT_NAME = 'busy' ORDER BY 1`)
	}
	want := []string{fmt.Sprintf("EXCLUSIVE PENDING %d", alterID), fmt.Sprintf("SHARED GRANTED %d", idleID)}
	require.Eventually(t, func() bool { return len(locks()) == 2 }, time.Minute, time.Millisecond)
	require.Equal(t, want, locks())
	var state string
	require.NoError(t, other.QueryRowContext(ctx,
		"SELECT STATE FROM information_schema.PROCESSLIST WHERE ID = ?", alterID).Scan(&state))
	require.Equal(t, "Waiting for table metadata lock", state)
	exec(other, "SET lock_wait_timeout = 1")
	exec(other, "INSERT INTO busy VALUES (2)")
	require.Equal(t, want, locks(), "the ALTER TABLE is still waiting")

	var e *mysql.MySQLError
	require.ErrorAs(t, <-done, &e)
	require.EqualValues(t, 1205, e.Number)
	require.Contains(t, e.Message, fmt.Sprintf("used by connection %d", idleID))
	exec(idle, "COMMIT")
	exec(alter, "ALTER TABLE busy ADD COLUMN b INT")
	exec(other, "DROP TABLE busy")
}
