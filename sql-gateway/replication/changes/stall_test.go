package changes_test

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"testing"
	"time"

	driver "github.com/go-sql-driver/mysql"
	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/sql-gateway/replication/changes"
)

// waitingStatements wait for the log's writer.
var waitingStatements = []string{
	"SHOW BINARY LOG STATUS", "SHOW BINLOG EVENTS", "SELECT @@gtid_executed", "SELECT @@global.gtid_purged",
	"SET @a = @@gtid_executed", "CREATE TABLE copied SELECT @@gtid_executed AS g",
}

// failingSizer fails while broken is set.
type failingSizer struct {
	plainSizer
	broken *atomic.Bool
}

func (s failingSizer) Size(ctx context.Context, t *changes.Transaction) (uint64, error) {
	if s.broken.Load() {
		return 0, errors.New("injected failure")
	}
	return s.plainSizer.Size(ctx, t)
}

// Waits end with the error of a writer at another gateway that keeps failing, and succeed again once it has recovered.
func TestWaitsEndWhileWriterFails(t *testing.T) {
	t.Parallel()
	r := newServingFixture(t, time.Second)
	var broken atomic.Bool
	broken.Store(true)
	writer := r.open("writer")
	writer.Sizer = failingSizer{broken: &broken}
	r.exec("CREATE TABLE t (id INT PRIMARY KEY)")
	defer r.startWriter(writer)()
	_, err := r.db.Exec("SHOW BINARY LOG STATUS")
	require.ErrorContains(t, err, "gateway writer cannot write it: ")
	require.ErrorContains(t, err, "injected failure")
	_, err = r.db.Exec("SELECT @@gtid_executed")
	require.ErrorContains(t, err, "gateway writer cannot write it; see its log")
	broken.Store(false)
	require.Eventually(t, func() bool {
		_, err := r.log.State(t.Context())
		return err == nil
	}, time.Minute, time.Millisecond)
	ts, err := r.client.TS(t.Context())
	require.NoError(t, err)
	checkpoint, err := r.client.Snapshot(ts).Get(t.Context(), []byte("m_yc"))
	require.NoError(t, err)
	require.NotContains(t, string(checkpoint), "failure")
}

// Without a writer, every statement that waits for it ends with an error.
func TestWaitsEndWithoutWriter(t *testing.T) {
	t.Parallel()
	r := newServingFixture(t, 100*time.Millisecond)
	for _, statement := range waitingStatements { // the first one outlasts the lease of the log's creator
		_, err := r.db.Exec(statement)
		require.ErrorContains(t, err, "no gateway writes it", statement)
	}
}

// KILL and max_execution_time end the wait of every statement.
func TestWaitsAreInterrupted(t *testing.T) {
	t.Parallel()
	r := newServingFixture(t, time.Hour)
	conn, err := r.db.Conn(t.Context())
	require.NoError(t, err)
	defer func() { require.NoError(t, conn.Close()) }()
	var id int64
	require.NoError(t, conn.QueryRowContext(t.Context(), "SELECT CONNECTION_ID()").Scan(&id))
	run := func(statement string) error {
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		_, err := conn.ExecContext(ctx, statement)
		return err
	}
	for _, statement := range waitingStatements {
		ended := make(chan error, 1)
		go func() { ended <- run(statement) }()
		require.Eventually(t, func() bool {
			const running = "SELECT id FROM information_schema.processlist WHERE id = ? AND info = ?"
			return r.db.QueryRow(running, id, statement).Scan(new(int64)) == nil
		}, time.Minute, time.Millisecond, statement)
		r.exec(fmt.Sprint("KILL QUERY ", id))
		require.ErrorIs(t, <-ended, &driver.MySQLError{Number: mysql.ErrQueryInterrupted}, statement)
	}
	require.NoError(t, run("SET max_execution_time = 20"))
	for _, statement := range waitingStatements {
		require.ErrorIs(t, run(statement), &driver.MySQLError{Number: mysql.ErrMaxExecTimeExceeded}, statement)
	}
}
