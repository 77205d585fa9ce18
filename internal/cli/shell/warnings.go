package shell

import (
	"context"
	"fmt"
)

// warningsShown is how many warnings of a statement are printed. SHOW WARNINGS has them all.
const warningsShown = 3

// printWarnings prints what the server has to say about the last statement: values that it changed, above all.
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
