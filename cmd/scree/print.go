package main

import (
	"bufio"
	"context"
	"database/sql"
	"encoding/csv"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"text/tabwriter"
	"unicode/utf8"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/internal/files/export"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// printFunc writes all rows of an operator, whose columns have the given names.
type printFunc func(ctx context.Context, w io.Writer, names []string, rows executor.Operator) error

// printer is the function for a format by its name.
func printer(format string) (printFunc, error) {
	switch format {
	case "table":
		return printTable, nil
	case "csv":
		return printCSV, nil
	case "json":
		return printJSON, nil
	case "jsonl":
		return printJSONLines, nil
	}
	return nil, fmt.Errorf("unknown format %q: want table, csv, json or jsonl", format)
}

// eachRow calls visit with the texts of each row, nil for NULL.
func eachRow(ctx context.Context, rows executor.Operator, visit func(row []sql.RawBytes) error) error {
	fields := rows.Fields()
	row := make([]sql.RawBytes, len(fields))
	for {
		b, err := rows.Next(ctx)
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
		for i := range b.Len() {
			for c, ft := range fields {
				row[c] = nil
				if d := datum.FromColumn(b.Cols[c], b.Row(i), ft); !d.IsNull() {
					row[c] = cellText(d, ft)
				}
			}
			if err := visit(row); err != nil {
				return err
			}
		}
	}
}

func cellText(d datum.Datum, ft *tipb.FieldType) []byte {
	if column.IsVector(ft) {
		return value.AppendVectorText(nil, d.Bytes(), value.VectorExact)
	}
	return d.AppendText([]byte{}, ft)
}

// alignedBytes is how much of a table is buffered to align its columns. A longer table is aligned in sections.
const alignedBytes = 8 << 20

func printTable(ctx context.Context, w io.Writer, names []string, rows executor.Operator) error {
	tw := tabwriter.NewWriter(w, 0, 8, 2, ' ', 0)
	buffered := 0
	line := func(cells []string) error {
		n, err := fmt.Fprintln(tw, strings.Join(cells, "\t"))
		if buffered += n; err != nil || buffered < alignedBytes {
			return err
		}
		buffered = 0
		return tw.Flush()
	}
	if err := line(names); err != nil {
		return err
	}
	count := 0
	err := eachRow(ctx, rows, func(row []sql.RawBytes) error {
		count++
		return line(export.Strings(row))
	})
	if err := errors.Join(err, tw.Flush()); err != nil {
		return err
	}
	_, err = fmt.Fprintf(w, "(%d rows)\n", count)
	return err
}

func printCSV(ctx context.Context, w io.Writer, names []string, rows executor.Operator) error {
	cw := csv.NewWriter(w)
	if err := cw.Write(names); err != nil {
		return err
	}
	warned := false
	err := eachRow(ctx, rows, func(row []sql.RawBytes) error {
		if !warned && slices.ContainsFunc(row, func(s sql.RawBytes) bool { return string(s) == "NULL" }) {
			warned = true
			fmt.Fprintln(os.Stderr, "warning: the text NULL looks like a null value in CSV; use --format json")
		}
		return cw.Write(export.Strings(row))
	})
	cw.Flush()
	return errors.Join(err, cw.Error())
}

// printPlanCSV writes CSV as scree sql does: NULL is an empty cell, and the empty string a pair of quotes.
func printPlanCSV(ctx context.Context, w io.Writer, names []string, rows executor.Operator) error {
	bw := bufio.NewWriter(w)
	asText := func(*tipb.FieldType) string { return "VARCHAR" }
	return errors.Join(exportRows(ctx, export.NewCSV(bw, export.CSVOptions{}), names, rows, asText), bw.Flush())
}

// printJSONLines writes one object a line, as scree sql does: numbers and JSON keep their types, and bytes are base64.
func printJSONLines(ctx context.Context, w io.Writer, names []string, rows executor.Operator) error {
	bw := bufio.NewWriter(w)
	return errors.Join(exportRows(ctx, export.NewJSONLines(bw), names, rows, exportKind), bw.Flush())
}

func exportRows(
	ctx context.Context, out export.Writer, names []string, rows executor.Operator, kind func(*tipb.FieldType) string,
) error {
	columns := make([]export.Column, len(names))
	for i, ft := range rows.Fields() {
		columns[i] = export.Column{Name: names[i], Kind: kind(ft)}
	}
	if err := out.Head(columns); err != nil {
		return err
	}
	return errors.Join(eachRow(ctx, rows, out.Row), out.End())
}

// exportKind returns the export.Column.Kind of a type. The types of a DAG request have a collation, but no character set.
func exportKind(ft *tipb.FieldType) string {
	const binaryCollation = 63
	if column.IsVector(ft) { // cellText makes an array of it
		return "JSON"
	}
	named := tipb.FieldType{Tp: ft.Tp}
	if ft.Tp == column.TypeVarString {
		named.Tp = column.TypeVarchar
	}
	if max(ft.Collate, -ft.Collate) == binaryCollation {
		named.Charset = "binary"
	}
	return strings.ToUpper(schema.TypeName(&named))
}

// printJSON writes one array of strings and nulls a line.
func printJSON(ctx context.Context, w io.Writer, _ []string, rows executor.Operator) error {
	bw := bufio.NewWriter(w)
	enc := json.NewEncoder(bw)
	warned := false
	err := eachRow(ctx, rows, func(row []sql.RawBytes) error {
		if !warned && slices.ContainsFunc(row, func(s sql.RawBytes) bool { return !utf8.Valid(s) }) {
			warned = true
			fmt.Fprintln(os.Stderr, "warning: bytes that are not UTF-8 are replaced in JSON; use HEX() or --format csv")
		}
		texts := make([]any, len(row))
		for i, cell := range row {
			if cell != nil {
				texts[i] = string(cell)
			}
		}
		return enc.Encode(texts)
	})
	return errors.Join(err, bw.Flush())
}
