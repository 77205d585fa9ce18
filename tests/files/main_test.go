// Package files tests the table functions that read files, through SQL. Package filescan has the tests of formats and options.
package files

import (
	"bufio"
	"bytes"
	"database/sql"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/go-sql-driver/mysql"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/internal/files/export"
	"github.com/scree-db/scree/internal/sqlclient"
	"github.com/scree-db/scree/tests/lib/testcluster"
)

// world is a cluster with a directory of files.
type world struct {
	*testcluster.Cluster
	t   *testing.T
	dir string
}

func start(t *testing.T, o testcluster.Options) *world {
	o.Files = t.TempDir()
	return &world{testcluster.Start(t, o), t, o.Files}
}

func (w *world) write(name, text string) {
	path := filepath.Join(w.dir, name)
	require.NoError(w.t, os.MkdirAll(filepath.Dir(path), 0o700))
	require.NoError(w.t, os.WriteFile(path, []byte(text), 0o600))
}

// session is one connection.
type session struct {
	t    *testing.T
	conn *sql.Conn
}

func connect(t *testing.T, db *sql.DB) session {
	conn, err := db.Conn(t.Context())
	require.NoError(t, err)
	t.Cleanup(func() { conn.Close() })
	return session{t, conn}
}

func (w *world) login(user string) session {
	db, err := sql.Open("mysql", strings.Replace(w.DSN("test"), "root", user, 1))
	require.NoError(w.t, err)
	w.t.Cleanup(func() { db.Close() })
	return connect(w.t, db)
}

// try returns the rows of a statement, with | between values and ; between rows.
func (s session) try(text string) (string, error) {
	var rows []string
	err := sqlclient.Query(s.t.Context(), s.conn, text, func(fields []sql.RawBytes) error {
		rows = append(rows, strings.Join(export.Strings(fields), "|"))
		return nil
	})
	return strings.Join(rows, "; "), err
}

// do runs statements, and returns the rows of the last.
func (s session) do(texts ...string) (rows string) {
	s.t.Helper()
	for _, text := range texts {
		var err error
		rows, err = s.try(text)
		require.NoError(s.t, err, text)
	}
	return rows
}

func (s session) want(text, rows string) {
	s.t.Helper()
	got, err := s.try(text)
	if assert.NoError(s.t, err, text) {
		assert.Equal(s.t, rows, got, text)
	}
}

// fails returns the message of an error with the given code.
func (s session) fails(code int, text string) string {
	s.t.Helper()
	_, err := s.try(text)
	refusal, ok := errors.AsType[*mysql.MySQLError](err)
	if !assert.True(s.t, ok, "%s: %v", text, err) {
		return ""
	}
	assert.EqualValues(s.t, code, refusal.Number, "%s: %v", text, err)
	return refusal.Message
}

// binaryLog returns the events of the binary log, once they mention a word.
func (s session) binaryLog(word string) (events string) {
	require.Eventually(s.t, func() bool {
		events, _ = s.try("SHOW BINLOG EVENTS") // it fails until the first file exists
		return strings.Contains(events, word)
	}, time.Minute, 10*time.Millisecond)
	return events
}

// parquet returns the result of a query as a Parquet file.
func (s session) parquet(query string) []byte {
	rows, err := s.conn.QueryContext(s.t.Context(), query)
	require.NoError(s.t, err)
	defer rows.Close()
	columns, err := export.ColumnsOf(rows)
	require.NoError(s.t, err)
	var file bytes.Buffer
	out := bufio.NewWriter(&file)
	w := export.NewParquet(out, export.ParquetOptions{})
	require.NoError(s.t, w.Head(columns))
	cells, into := make([]sql.RawBytes, len(columns)), make([]any, len(columns))
	for i := range cells {
		into[i] = &cells[i]
	}
	for rows.Next() {
		require.NoError(s.t, errors.Join(rows.Scan(into...), w.Row(cells)))
	}
	require.NoError(s.t, errors.Join(rows.Err(), w.End(), out.Flush()))
	return file.Bytes()
}

// numbers returns a CSV file with the columns n and m = n % 7.
func numbers(from, to int) string {
	var text strings.Builder
	text.WriteString("n,m\n")
	for n := from; n <= to; n++ {
		fmt.Fprintf(&text, "%d,%d\n", n, n%7)
	}
	return text.String()
}
