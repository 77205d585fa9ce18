package sqlclient

import (
	"context"
	"database/sql"
	"errors"
)

// Query runs a query and calls visit for each row; see ScanRows.
func Query(ctx context.Context, q Querier, query string, visit func(row []sql.RawBytes) error) error {
	rows, err := q.QueryContext(ctx, query)
	if err != nil {
		return err
	}
	return ScanRows(rows, visit)
}

// ScanRows calls visit for each row and closes rows. NULL is a nil slice. A row is valid only during the call.
func ScanRows(rows *sql.Rows, visit func(row []sql.RawBytes) error) error {
	defer rows.Close()
	return EachRow(rows, visit)
}

// EachRow is like ScanRows, but leaves rows open. Closing them would read all remaining rows and results.
func EachRow(rows *sql.Rows, visit func(row []sql.RawBytes) error) error {
	names, err := rows.Columns()
	if err != nil {
		return err
	}
	row, into := make([]sql.RawBytes, len(names)), make([]any, len(names))
	for i := range row {
		into[i] = &row[i]
	}
	for rows.Next() {
		if err := rows.Scan(into...); err != nil {
			return err
		}
		if err := visit(row); err != nil {
			return err
		}
	}
	return rows.Err()
}

// Table returns the column names and rows of a small result. NULL is the empty string.
func Table(ctx context.Context, q Querier, query string) (names []string, out [][]string, err error) {
	rows, err := q.QueryContext(ctx, query)
	if err != nil {
		return nil, nil, err
	}
	if names, err = rows.Columns(); err != nil {
		return nil, nil, errors.Join(err, rows.Close())
	}
	err = ScanRows(rows, func(row []sql.RawBytes) error {
		texts := make([]string, len(row))
		for i, v := range row {
			texts[i] = string(v)
		}
		out = append(out, texts)
		return nil
	})
	return names, out, err
}

// Records is like Table, and returns each row by column name.
func Records(ctx context.Context, q Querier, query string) (records []map[string]string, err error) {
	names, rows, err := Table(ctx, q, query)
	for _, row := range rows {
		record := map[string]string{}
		for i, name := range names {
			record[name] = row[i]
		}
		records = append(records, record)
	}
	return records, err
}
