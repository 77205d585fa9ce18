package shell

import (
	"context"
	"fmt"
	"strings"
)

// warningsShown is the number of warnings printed after a statement. SHOW WARNINGS lists them all.
const warningsShown = 3

// printWarnings prints the warnings of the last statement, such as those about values that the server changed. They go to
// standard error if the results are for a program.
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
	var text strings.Builder
	for rows.Next() {
		var level, message string
		var code int
		if err := rows.Scan(&level, &code, &message); err != nil {
			return err
		}
		fmt.Fprintf(&text, "%s (code %d): %s\n", level, code, message)
	}
	if count > warningsShown {
		fmt.Fprintf(&text, "%d more: SHOW WARNINGS\n", count-warningsShown)
	}
	if !s.format.machineReadable() {
		fmt.Fprintln(s.out, text.String())
		return rows.Err()
	}
	for line := range strings.Lines(text.String()) {
		fmt.Fprintln(s.Err, visible(strings.TrimSuffix(line, "\n")))
	}
	return rows.Err()
}
