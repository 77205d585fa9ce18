package main

import (
	"bufio"
	"context"
	"database/sql"
	"errors"
	"fmt"
	"io"
	"strings"
)

// serveBatch stands in for DuckDB's own program with -batch -quote, as far as internal/bench/runner uses it. Each statement is
// followed by a line ".print TEXT". Its rows are written as SQL literals, and then TEXT. An error goes to messages before that.
func serveBatch(db *sql.DB, in io.Reader, out, messages io.Writer) error {
	conn, err := db.Conn(context.Background())
	if err != nil {
		return err
	}
	defer conn.Close()
	lines, w := bufio.NewReader(in), bufio.NewWriter(out)
	var statement strings.Builder
	for {
		line, err := lines.ReadString('\n')
		if errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return err
		}
		marker, ended := strings.CutPrefix(line, ".print ")
		if !ended {
			statement.WriteString(line)
			continue
		}
		if err := printLiterals(conn, strings.TrimSuffix(statement.String(), ";\n"), w); err != nil {
			fmt.Fprintln(messages, err)
		}
		statement.Reset()
		w.WriteString(marker)
		if err := w.Flush(); err != nil {
			return err
		}
	}
}

// printLiterals runs a statement. DuckDB converts the values of a query to text, as it does for its own program.
func printLiterals(conn *sql.Conn, text string, w *bufio.Writer) error {
	if strings.HasPrefix(text, "SELECT") {
		text = "SELECT COLUMNS(*)::VARCHAR FROM (" + text + "\n)"
	}
	rows, err := conn.QueryContext(context.Background(), text)
	if err != nil {
		return err
	}
	defer rows.Close()
	columns, err := rows.Columns()
	if err != nil {
		return err
	}
	fields, into := make([]sql.NullString, len(columns)), make([]any, len(columns))
	for i := range fields {
		into[i] = &fields[i]
	}
	for rows.Next() {
		if err := rows.Scan(into...); err != nil {
			return err
		}
		for i, f := range fields {
			if i > 0 {
				w.WriteByte(',')
			}
			w.WriteString(literal(f))
		}
		w.WriteByte('\n')
	}
	return rows.Err()
}

func literal(f sql.NullString) string {
	switch {
	case !f.Valid:
		return "NULL"
	case f.String != "" && strings.Trim(f.String, "-.0123456789") == "":
		return f.String
	}
	return "'" + strings.ReplaceAll(f.String, "'", "''") + "'"
}
