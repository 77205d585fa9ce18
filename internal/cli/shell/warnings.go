package shell

import (
	"context"
	"fmt"
)

// warningsShown is the number of warnings printed after a statement. SHOW WARNINGS lists them all.
const warningsShown = 3

// printWarnings prints the warnings of the last statement, such as those about values that the server changed.
func (s *shell) printWarnings(ctx context.Context) error {
	var count int64
	if err := s.conn.QueryRowContext(ctx, "SHOW COUNT(*) WARNINGS").Scan(&count); err != nil || count == 0 {
		return err
	}
	rows, err := s.conn.QueryContext(ctx, fmt.Sprintf("SHOW WARNINGS LIMIT %d", warningsShown))
	if err != nil {
		return err
	}
	defer rows.Close()
	for rows.Next() {
		var level, message string
		var code int
		if err := rows.Scan(&level, &code, &message); err != nil {
			return err
		}
		fmt.Fprintf(s.out, "%s (code %d): %s\n", level, code, message)
	}
	if count > warningsShown {
		fmt.Fprintf(s.out, "%d more: SHOW WARNINGS\n", count-warningsShown)
	}
	fmt.Fprintln(s.out)
	return rows.Err()
}
