package shell

import (
	"bufio"
	"context"
	"database/sql"
	"errors"
	"fmt"
	"strings"
	"syscall"
	"time"
)

// column describes a column of a result.
type column struct {
	name string
	kind string // as the driver names it, such as BIGINT or VARBINARY, without UNSIGNED
	// unsigned is known of integers.
	unsigned         bool
	precision, scale int64 // of DECIMAL; scale also of times
}

func columnsOf(rows *sql.Rows) ([]column, error) {
	types, err := rows.ColumnTypes()
	if err != nil {
		return nil, err
	}
	out := make([]column, len(types))
	for i, t := range types {
		out[i].name = t.Name()
		out[i].kind, out[i].unsigned = strings.CutPrefix(t.DatabaseTypeName(), "UNSIGNED ")
		out[i].precision, out[i].scale, _ = t.DecimalSize()
	}
	return out, nil
}

// numeric columns are aligned to the right.
func (c column) numeric() bool {
	switch c.kind {
	case "TINYINT", "SMALLINT", "MEDIUMINT", "INT", "BIGINT", "DECIMAL", "FLOAT", "DOUBLE", "YEAR":
		return true
	}
	return false
}

// binary columns have bytes that are no text.
func (c column) binary() bool {
	switch c.kind {
	case "BINARY", "VARBINARY", "TINYBLOB", "BLOB", "MEDIUMBLOB", "LONGBLOB", "GEOMETRY", "VECTOR":
		return true
	}
	return false
}

// printer writes one result. The cells of a row are valid until the next call; those that are NULL are nil. Errors of the writer that it was
// made for may wait until the end.
type printer interface {
	head(columns []column) error
	row(cells []sql.RawBytes) error
	end() error
}

// printRows prints one result set; shown is false if there is none, as behind the last one of CALL.
func (s *shell) printRows(ctx context.Context, rows *sql.Rows, vertical bool, start time.Time) (shown bool, err error) {
	columns, err := columnsOf(rows)
	if err != nil || len(columns) == 0 {
		return false, err
	}
	sink, err := s.openSink(ctx)
	if err != nil {
		return false, err
	}
	out := bufio.NewWriterSize(sink, 1<<16)
	p, err := s.newPrinter(out, sink, vertical)
	if err != nil {
		return false, errors.Join(err, sink.Close())
	}
	n, err := s.copyRows(rows, columns, p, out)
	took := time.Since(start)                           // without the time that the user looks at it
	if errors.Is(err, syscall.EPIPE) && sink.paging() { // the user has left the pager
		err = s.killQuery(ctx)
	}
	if ferr := out.Flush(); err == nil && !errors.Is(ferr, syscall.EPIPE) {
		err = ferr
	}
	if err = errors.Join(err, sink.Close()); err != nil || s.format.forPrograms() {
		return true, err
	}
	summary := plural(n) + " in set"
	if n == 0 {
		summary = "Empty set"
	}
	_, err = fmt.Fprintf(s.out, "%s (%.2f sec)\n\n", summary, took.Seconds())
	return true, err
}

func (s *shell) copyRows(rows *sql.Rows, columns []column, p printer, out *bufio.Writer) (n int64, err error) {
	cells := make([]sql.RawBytes, len(columns))
	dest := make([]any, len(columns))
	for i := range cells {
		dest[i] = &cells[i]
	}
	if err := p.head(columns); err != nil {
		return 0, err
	}
	for rows.Next() {
		s.stopElapsed()
		if err := rows.Scan(dest...); err != nil {
			return n, err
		}
		if err := p.row(cells); err != nil {
			return n, fmt.Errorf("row %d: %w", n+1, err)
		}
		if _, err := out.Write(nil); err != nil { // an earlier write has failed
			return n, err
		}
		n++
	}
	s.stopElapsed()
	if err := rows.Err(); err != nil {
		return n, err
	}
	return n, p.end()
}

// texts gives the cells as text, with NULL for those that are.
func texts(cells []sql.RawBytes) []string {
	out := make([]string, len(cells))
	for i, b := range cells {
		if b == nil {
			out[i] = "NULL"
		} else {
			out[i] = string(b)
		}
	}
	return out
}

// Format is a form of results.
type Format string

// The formats. Table and Vertical are for readers, the others for programs.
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

// Formats has all formats in the order in which they are documented.
var Formats = []Format{Table, Vertical, TSV, CSV, JSON, JSONLines, Markdown, Parquet}

// forPrograms formats have nothing but results: no counts, times and warnings.
func (f Format) forPrograms() bool { return f != Table && f != Vertical }

func (s *shell) newPrinter(out *bufio.Writer, sink *sink, vertical bool) (printer, error) {
	switch {
	case vertical && !s.format.forPrograms(), s.format == Vertical:
		return &cards{out: out, hex: s.interactive}, nil
	case s.format == Table && s.interactive:
		return &fitted{out: out, sink: sink, s: s}, nil
	case s.format == Table:
		return &box{out: out}, nil
	case s.format == TSV:
		return &lines{out: out, raw: s.Raw, noNames: s.NoNames}, nil
	case s.format == CSV:
		return &csvLines{out: out, noNames: s.NoNames}, nil
	case s.format == Markdown:
		return &markdown{out: out}, nil
	case s.format == JSON:
		return &objects{out: out, array: true}, nil
	case s.format == JSONLines:
		return &objects{out: out}, nil
	case s.format == Parquet:
		if s.results++; s.results > 1 {
			return nil, errors.New("a Parquet file holds one result: run one query")
		}
		return &parquetFile{out: out}, nil
	}
	return nil, fmt.Errorf("unknown format %q", s.format)
}
