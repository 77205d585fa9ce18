package shell

import (
	"bufio"
	"context"
	"database/sql"
	"errors"
	"fmt"
	"syscall"
	"time"

	"github.com/scree-db/scree/internal/files/export"
	"github.com/scree-db/scree/internal/sqlclient"
)

// printRows prints one result set. shown is false if the result has no columns, like the final result of CALL.
func (s *shell) printRows(ctx context.Context, rows *sql.Rows, st statement, start time.Time) (shown bool, err error) {
	columns, err := export.ColumnsOf(rows)
	if err != nil || len(columns) == 0 {
		return false, err
	}
	for _, c := range columns {
		if s.format == Parquet && c.Rounded() {
			s.warn(fmt.Sprintf("the server rounds column %s to %d decimals. CAST it AS DOUBLE for all digits", c.Name, c.Scale))
		}
	}
	sink, err := s.openSink(ctx)
	if err != nil {
		return false, err
	}
	out := bufio.NewWriterSize(sink, 1<<16)
	p, err := s.newPrinter(out, sink, st.vertical)
	if err != nil {
		return false, errors.Join(err, sink.Close())
	}
	if !s.format.machineReadable() {
		p = export.AbbreviateVectors(abbreviateModules(p, columns))
	}
	n, err := s.copyRows(rows, columns, p, out)
	took, complete := time.Since(start), true           // excludes the wait for the pager to close
	if errors.Is(err, syscall.EPIPE) && sink.paging() { // the user has quit the pager
		var skipped int64
		skipped, complete, err = s.skipRows(ctx, rows, st)
		n += skipped
	}
	if ferr := out.Flush(); err == nil && !errors.Is(ferr, syscall.EPIPE) {
		err = ferr
	}
	if err = errors.Join(err, sink.Close()); err != nil || s.format.machineReadable() {
		return true, err
	}
	summary := plural(n) + " in set"
	switch {
	case !complete:
		summary = "Query cancelled after " + plural(n) + " because the pager was closed"
	case n == 0:
		summary = "Empty set"
	}
	_, err = fmt.Fprintf(s.out, "%s (%.2f sec)\n\n", summary, took.Seconds())
	return true, err
}

func (s *shell) copyRows(rows *sql.Rows, columns []export.Column, p export.Writer, out *bufio.Writer) (n int64, err error) {
	if err := p.Head(columns); err != nil {
		return 0, err
	}
	err = sqlclient.EachRow(rows, func(cells []sql.RawBytes) error {
		s.stopElapsed()
		n++
		if err := p.Row(cells); err != nil {
			return fmt.Errorf("row %d: %w", n, err)
		}
		_, err := out.Write(nil) // returns the error of an earlier write
		return err
	})
	s.stopElapsed()
	if err != nil {
		return n, err
	}
	return n, p.End()
}

// skipWait is how long the shell counts the remaining rows of a query after the user has quit the pager.
const skipWait = 2 * time.Second

// cancellable are the first words of statements that exist for their rows. Others, such as CALL, always run to their end.
var cancellable = map[string]bool{"SELECT": true, "WITH": true, "TABLE": true, "VALUES": true, "SHOW": true}

// skipRows counts the remaining rows of a result, and kills a query that does not end within s.skipWait. It must read the error of
// the killed query itself: the driver does not remember an error that it meets while it discards rows, and waits for more.
func (s *shell) skipRows(ctx context.Context, rows *sql.Rows, st statement) (n int64, complete bool, err error) {
	killed := make(chan error, 1)
	stop := func() bool { return true }
	if cancellable[st.first] {
		stop = time.AfterFunc(s.skipWait, func() { killed <- s.killQuery(ctx) }).Stop
	}
	for rows.Next() {
		n++
	}
	if err = rows.Err(); stop() {
		return n, err == nil, err
	}
	if killErr := <-killed; killErr == nil && errors.Is(err, errInterrupted) {
		return n, false, nil
	}
	return n, err == nil, err
}

// Format is an output format for results.
type Format string

// The output formats. Table and Vertical are for people; the others are machine-readable.
const (
	Table     Format = "table"
	Vertical  Format = "vertical"
	TSV       Format = "tsv"
	CSV       Format = "csv"
	JSON      Format = "json"
	JSONLines Format = "jsonl"
	Markdown  Format = "markdown"
	Parquet   Format = "parquet"
)

// Formats lists all formats in the order of the documentation.
var Formats = []Format{Table, Vertical, TSV, CSV, JSON, JSONLines, Markdown, Parquet}

// machineReadable reports whether the format prints only results: no row counts or timings, and warnings on standard error.
func (f Format) machineReadable() bool { return f != Table && f != Vertical }

func (s *shell) newPrinter(out *bufio.Writer, sink *sink, vertical bool) (export.Writer, error) {
	switch {
	case vertical && !s.format.machineReadable(), s.format == Vertical:
		return &verticalPrinter{out: out, hex: s.interactive}, nil
	case s.format == Table && s.interactive:
		return &adaptivePrinter{out: out, sink: sink, s: s}, nil
	case s.format == Table:
		return &boxPrinter{out: out, terminal: isTerminal(s.Out)}, nil
	case s.format == TSV:
		return export.NewTSV(out, s.Raw, s.NoNames), nil
	case s.format == CSV:
		return export.NewCSV(out, export.CSVOptions{NoNames: s.NoNames, Spreadsheet: s.Spreadsheet}), nil
	case s.format == Markdown:
		return export.NewMarkdown(out), nil
	case s.format == JSON:
		return export.NewJSON(out), nil
	case s.format == JSONLines:
		return export.NewJSONLines(out), nil
	case s.format == Parquet:
		if s.results++; s.results > 1 {
			return nil, errors.New("a Parquet file holds one result: run one query")
		}
		return export.NewParquet(out, export.ParquetOptions{Decimals: s.Decimals, Warn: s.warn}), nil
	}
	return nil, fmt.Errorf("unknown format %q", s.format)
}
