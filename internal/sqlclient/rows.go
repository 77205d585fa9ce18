package sqlclient

import "database/sql"

// ScanRows calls visit for each row and closes rows. NULL is a nil slice. A row is valid only during the call.
func ScanRows(rows *sql.Rows, visit func(row []sql.RawBytes) error) error {
	defer rows.Close()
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
