package sqltest

import (
	"context"
	"database/sql"
	"errors"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// Result is a result set as text. Without rows, Rows and the slices that the methods return are nil.
type Result struct {
	Names []string
	Types []*sql.ColumnType
	Rows  [][]sql.NullString
}

// Query returns the first result set of a query.
func Query(t testing.TB, q Querier, query string, args ...any) Result {
	t.Helper()
	rows, err := q.QueryContext(context.Background(), query, args...)
	require.NoError(t, err, query)
	r, err := ReadSet(rows)
	require.NoError(t, errors.Join(err, rows.Close()), query)
	return r
}

// Read takes the return values of a query that may fail. It reads the first result set and discards the others.
func Read(rows *sql.Rows, err error) (Result, error) {
	if err != nil {
		return Result{}, err
	}
	defer rows.Close()
	return ReadSet(rows)
}

// ReadSet reads the current result set, and does not close rows. With an error, it returns the rows that preceded it.
func ReadSet(rows *sql.Rows) (r Result, err error) {
	if r.Types, err = rows.ColumnTypes(); err != nil {
		return r, err
	}
	for _, column := range r.Types {
		r.Names = append(r.Names, column.Name())
	}
	into := make([]any, len(r.Names))
	for rows.Next() {
		row := make([]sql.NullString, len(into))
		for i := range row {
			into[i] = &row[i]
		}
		if err := rows.Scan(into...); err != nil {
			return r, err
		}
		r.Rows = append(r.Rows, row)
	}
	return r, rows.Err()
}

// Texts returns the rows, with null in place of NULL.
func (r Result) Texts(null string) (rows [][]string) {
	for _, row := range r.Rows {
		texts := make([]string, len(row))
		for i, v := range row {
			if texts[i] = v.String; !v.Valid {
				texts[i] = null
			}
		}
		rows = append(rows, texts)
	}
	return rows
}

// Lines is like Texts, and joins the values of each row.
func (r Result) Lines(separator, null string) (lines []string) {
	for _, row := range r.Texts(null) {
		lines = append(lines, strings.Join(row, separator))
	}
	return lines
}

// Records is like Texts, and returns each row by column name.
func (r Result) Records(null string) (records []map[string]string) {
	for _, row := range r.Texts(null) {
		record := map[string]string{}
		for i, name := range r.Names {
			record[name] = row[i]
		}
		records = append(records, record)
	}
	return records
}

// NotNull fails the test if a value is NULL. It returns r.
func (r Result) NotNull(t testing.TB) Result {
	t.Helper()
	for _, row := range r.Rows {
		for i, v := range row {
			require.True(t, v.Valid, "column %s is NULL", r.Names[i])
		}
	}
	return r
}

// First fails the test if there are no rows. It returns r with only its first row.
func (r Result) First(t testing.TB) Result {
	t.Helper()
	require.NotEmpty(t, r.Rows, "the result has no rows")
	r.Rows = r.Rows[:1]
	return r
}
