package shell

import (
	"cmp"
	"context"
	"database/sql"
	"fmt"
	"io"
	"strings"

	"github.com/scree-db/scree/internal/sqlclient"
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
	rows, err := sqlclient.Records(ctx, s.conn, fmt.Sprintf("SHOW WARNINGS LIMIT %d", warningsShown))
	if err != nil {
		return err
	}
	var text strings.Builder
	for _, row := range rows {
		fmt.Fprintf(&text, "%s (code %s): %s\n", row["Level"], row["Code"], row["Message"])
	}
	if count > warningsShown {
		fmt.Fprintf(&text, "%d more: SHOW WARNINGS\n", count-warningsShown)
	}
	if !s.format.machineReadable() {
		fmt.Fprintln(s.out, text.String())
		return nil
	}
	for line := range strings.Lines(text.String()) {
		fmt.Fprintln(s.Err, visible(strings.TrimSuffix(line, "\n")))
	}
	return nil
}

// warn prints a warning of the shell itself on standard error.
func (s *shell) warn(message string) {
	if !s.quiet {
		fmt.Fprintf(s.Err, "Warning: %s.\n", visible(message))
	}
}

// warningSummary counts the warnings of a dump and keeps the first ones.
type warningSummary struct {
	count int
	first []string
	// capped is true if a statement may have had more warnings than the server keeps.
	capped bool
	// pending is the last statement if its warnings have not been read. skipped is the first line whose warnings were never read.
	pending *statement
	skipped int
}

// summaryShown is the number of warnings that a summary prints.
const summaryShown = 10

// collect adds the warnings of the pending statement, unless reading them would change the result of the next one. It skips the
// notes of IF EXISTS and IF NOT EXISTS.
func (w *warningSummary) collect(ctx context.Context, conn *sql.Conn, next string) (err error) {
	st := w.pending
	if w.pending = nil; st == nil {
		return nil
	}
	if next = strings.ToLower(next); strings.Contains(next, "row_count(") || strings.Contains(next, "found_rows(") {
		w.skipped = cmp.Or(w.skipped, st.line)
		return nil
	}
	rows, err := sqlclient.Records(ctx, conn, "SHOW WARNINGS")
	for i, row := range rows {
		level, code, message := row["Level"], row["Code"], row["Message"]
		exists := code == codeTableExists || code == codeDatabaseExists
		if level == "Note" && (st.first == "DROP" || st.first == "CREATE" && exists) {
			continue
		}
		w.count, w.capped = w.count+1, w.capped || i+1 == sqlclient.WarningsMax
		if len(w.first) < summaryShown {
			w.first = append(w.first, fmt.Sprintf("%s (code %s) at line %d: %s", level, code, st.line, message))
		}
	}
	return err
}

// ER_DB_CREATE_EXISTS and ER_TABLE_EXISTS_ERROR.
const (
	codeDatabaseExists = "1007"
	codeTableExists    = "1050"
)

func (w *warningSummary) print(out io.Writer) {
	if w.skipped > 0 {
		fmt.Fprintf(out, "The warnings of line %d are unknown: reading them would change ROW_COUNT() or FOUND_ROWS()\n", w.skipped)
	}
	if w.count == 0 {
		return
	}
	total := fmt.Sprint(w.count)
	if w.capped {
		total = "at least " + total
	}
	if w.count > len(w.first) {
		total += fmt.Sprintf(", of which the first %d follow", len(w.first))
	}
	fmt.Fprintln(out, "Warnings:", total)
	for _, line := range w.first {
		fmt.Fprintln(out, visible(line))
	}
}
