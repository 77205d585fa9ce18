package session_test

import (
	"database/sql"
	"fmt"
	"io"
	"strings"
	"testing"

	driver "github.com/go-sql-driver/mysql"
	"github.com/stretchr/testify/require"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/scree-db/scree/tests/lib/sqltest"
)

// When the gateway's epoch ends, a session fails exactly if it has lost something.
func TestEndOfEpoch(t *testing.T) {
	parallel(t)
	ctx, s := t.Context(), serverOf(t)
	db, err := sql.Open("mysql", fmt.Sprintf("root@tcp(%s)/test?multiStatements=true", s.Addr()))
	require.NoError(t, err)
	defer db.Close()
	_, err = db.Exec("CREATE TABLE t (id INT PRIMARY KEY, v INT); CREATE TABLE u LIKE t; INSERT INTO t VALUES (1, 0), (2, 0), (3, 0)")
	require.NoError(t, err)
	const aborted, closed = "Error 1213 (40001)", "connection"
	cases := []struct{ before, after, err string }{
		{"SELECT * FROM t", "INSERT INTO t VALUES (9, 0)", ""},
		{"BEGIN; SELECT * FROM t", "SELECT * FROM t; COMMIT", ""},
		{"BEGIN; SELECT * FROM t", "INSERT INTO t VALUES (8, 1)", aborted},
		{"BEGIN; UPDATE t SET v = 1 WHERE id = 1", "COMMIT", aborted},
		{"BEGIN; SELECT * FROM t WHERE id = 2 FOR UPDATE", "SELECT * FROM t", aborted},
		{"BEGIN OPTIMISTIC; INSERT INTO t VALUES (7, 1)", "COMMIT", aborted},
		{"DO GET_LOCK('x', 0)", "UPDATE t SET v = 1 WHERE id = 3", closed},
		{"LOCK TABLES u WRITE", "INSERT INTO u VALUES (1, 1)", closed},
		{"LOCK INSTANCE FOR BACKUP", "SELECT * FROM t", closed},
	}
	conns := make([]*sql.Conn, len(cases))
	for i, c := range cases {
		conns[i], err = db.Conn(ctx)
		require.NoError(t, err)
		defer conns[i].Close()
		_, err = conns[i].ExecContext(ctx, c.before)
		require.NoError(t, err, c.before)
	}
	endEpoch(t, s)

	for i, c := range cases {
		if _, err := conns[i].ExecContext(ctx, c.after); c.err == "" {
			require.NoError(t, err, c.before)
		} else {
			require.ErrorContains(t, err, c.err, c.before)
		}
		if c.err != closed {
			var sum int
			require.NoError(t, conns[i].QueryRowContext(ctx, "SELECT SUM(v) FROM t").Scan(&sum), c.before)
			require.Zero(t, sum, c.before)
		}
	}
	require.Zero(t, sqltest.Value[int](t, db, "SELECT SUM(v) FROM (TABLE t UNION ALL TABLE u) x"))
}

func endEpoch(t *testing.T, s *Server) {
	epoch, err := s.catalog.AwaitEpoch(t.Context())
	require.NoError(t, err)
	_, err = s.cfg.Etcd.Revoke(t.Context(), clientv3.LeaseID(epoch.ID()))
	require.NoError(t, err)
	<-epoch.Context().Done()
}

// A load of several batches leaves no rows, so clients may retry it.
func TestEndOfEpochDuringLoad(t *testing.T) {
	parallel(t)
	s := serverOf(t)
	db, err := sql.Open("mysql", fmt.Sprintf("root@tcp(%s)/test?multiStatements=true", s.Addr()))
	require.NoError(t, err)
	defer db.Close()
	sqltest.Exec(t, db, "CREATE TABLE t (v TEXT); INSERT INTO t VALUES ('')")
	file, rows := io.Pipe()
	driver.RegisterReaderHandler(t.Name(), func() io.Reader { return file })
	loaded := make(chan error, 1)
	go func() {
		_, err := db.Exec("LOAD DATA LOCAL INFILE 'Reader::" + t.Name() + "' INTO TABLE t")
		loaded <- err
	}()
	chunk := strings.Repeat(strings.Repeat("ü", 500)+"\n", 1000)
	for range 24 { // more than a batch and the buffers of the connection
		_, err := io.WriteString(rows, chunk)
		require.NoError(t, err)
	}
	endEpoch(t, s)
	_, err = io.WriteString(rows, "last\n")
	require.NoError(t, err)
	require.NoError(t, rows.Close())
	require.ErrorContains(t, <-loaded, "Error 1213")
	require.Equal(t, 1, sqltest.Value[int](t, db, "SELECT COUNT(*) FROM t"))
}
