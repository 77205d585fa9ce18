// Package sqltest is the SQL client of tests.
//
// A function that takes a test fails it on any error, and reports the caller's line. Statements have no deadline and do not use the
// test's context, so they also run in cleanup functions. Unlike sqlclient.Settings, the package sets no session variables.
package sqltest

import (
	"context"
	"database/sql"
	"errors"
	"iter"
	"testing"

	"github.com/go-sql-driver/mysql"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/internal/sqlclient"
)

// Querier is a connection pool, a connection or a transaction.
type Querier interface {
	sqlclient.Querier
	QueryRowContext(ctx context.Context, query string, args ...any) *sql.Row
}

// Open returns a connection pool that is closed when the test ends.
func Open(t testing.TB, dsn string) *sql.DB {
	t.Helper()
	db, err := sql.Open("mysql", dsn)
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, db.Close()) })
	return db
}

// Connect holds a connection of the pool until the test ends, and executes the statements on it.
func Connect(t testing.TB, db *sql.DB, statements ...string) *sql.Conn {
	t.Helper()
	conn, err := db.Conn(context.Background())
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, conn.Close()) })
	Exec(t, conn, statements...)
	return conn
}

// Exec executes statements.
func Exec(t testing.TB, q Querier, statements ...string) {
	t.Helper()
	for _, s := range statements {
		require.NoError(t, Try(q, s), s)
	}
}

// Try executes a statement that may fail.
func Try(q Querier, statement string, args ...any) error {
	_, err := q.ExecContext(context.Background(), statement, args...)
	return err
}

// Value returns the first row of a query with one column. NULL fails the test, unless V can hold it.
func Value[V any](t testing.TB, q Querier, query string, args ...any) (v V) {
	t.Helper()
	require.NoError(t, q.QueryRowContext(context.Background(), query, args...).Scan(&v), query)
	return v
}

// Column is like Value, and returns all rows.
func Column[V any](t testing.TB, q Querier, query string, args ...any) (values []V) {
	t.Helper()
	for scan := range Each(t, q, query, args...) {
		t.Helper() // the body of the loop is a function of its own
		var v V
		scan(&v)
		values = append(values, v)
	}
	return values
}

// Each runs a query. For each row, it yields a function that works like sql.Rows.Scan.
func Each(t testing.TB, q Querier, query string, args ...any) iter.Seq[func(into ...any)] {
	return func(yield func(func(...any)) bool) {
		t.Helper()
		rows, err := q.QueryContext(context.Background(), query, args...)
		require.NoError(t, err, query)
		defer rows.Close()
		scan := func(into ...any) {
			t.Helper()
			require.NoError(t, rows.Scan(into...), query)
		}
		for rows.Next() && yield(scan) {
		}
		require.NoError(t, errors.Join(rows.Err(), rows.Close()), query)
	}
}

// Code returns the code of a server's error, or 0 for nil and for other errors.
func Code(err error) uint16 {
	if e, ok := errors.AsType[*mysql.MySQLError](err); ok {
		return e.Number
	}
	return 0
}

// RequireCode fails the test unless err is a server's error with the code.
func RequireCode(t testing.TB, code uint16, err error) {
	t.Helper()
	var e *mysql.MySQLError
	require.ErrorAs(t, err, &e)
	require.Equal(t, code, e.Number, e.Message)
}
