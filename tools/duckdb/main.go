// Command duckdb wraps DuckDB in a process that benchmarks drive. It runs each input line as a SQL statement, reads the whole
// result, and prints "ok" with the row count, or "error" with the message. If the line starts with "rows ", each row is printed
// first, as "row" followed by its tab-separated fields, with NULL as \N.
//
// With -batch or -version it stands in for DuckDB's own program, whose releases reach conda-forge later than the Go module.
package main

import (
	"bufio"
	"cmp"
	"context"
	"database/sql"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io"
	"log"
	"os"
	"strings"
	"time"

	"github.com/duckdb/duckdb-go/v2"
)

// lineMax is the maximum length of a statement.
const lineMax = 1 << 20

func main() {
	file := flag.String("file", "", "database file; empty: in memory")
	batch := flag.Bool("batch", false, "read and print as DuckDB's own program does; the argument is the database file")
	version := flag.Bool("version", false, "print the version of DuckDB")
	const implied = "ignored; for -batch"
	flag.String("init", "", implied)
	flag.String("separator", "", implied)
	flag.Bool("quote", false, implied)
	flag.Bool("noheader", false, implied)
	flag.Parse()
	db, err := sql.Open("duckdb", cmp.Or(*file, flag.Arg(0)))
	if err != nil {
		log.Fatal(err)
	}
	switch {
	case *version:
		var text string
		err = db.QueryRow("SELECT version()").Scan(&text)
		fmt.Println(text)
	case *batch:
		err = serveBatch(db, os.Stdin, os.Stdout, os.Stderr)
	default:
		err = serve(db, os.Stdin, os.Stdout)
	}
	if err := errors.Join(err, db.Close()); err != nil {
		log.Fatal(err)
	}
}

// serve runs the statements of in until its end.
func serve(db *sql.DB, in io.Reader, out io.Writer) error {
	conn, err := db.Conn(context.Background()) // one connection, so that settings persist
	if err != nil {
		return err
	}
	defer conn.Close()
	lines := bufio.NewScanner(in)
	lines.Buffer(nil, lineMax)
	for lines.Scan() {
		text, isShown := strings.CutPrefix(lines.Text(), "rows ")
		show := io.Discard
		if isShown {
			show = out
		}
		answer := "error"
		if n, err := runStatement(conn, text, show); err != nil {
			answer += " " + strings.ReplaceAll(err.Error(), "\n", " ")
		} else {
			answer = fmt.Sprintf("ok %d", n)
		}
		if _, err := fmt.Fprintln(out, answer); err != nil {
			return err
		}
	}
	return lines.Err()
}

// runStatement runs a statement, reads its rows, and writes them unless out is io.Discard.
func runStatement(conn *sql.Conn, text string, out io.Writer) (n int, err error) {
	rows, err := conn.QueryContext(context.Background(), text)
	if err != nil {
		return 0, err
	}
	defer rows.Close()
	columns, err := rows.Columns()
	if err != nil {
		return 0, err
	}
	fields, into := make([]any, len(columns)), make([]any, len(columns))
	for i := range fields {
		into[i] = &fields[i]
	}
	for ; rows.Next(); n++ {
		if out == io.Discard {
			continue
		}
		if err := rows.Scan(into...); err != nil {
			return 0, err
		}
		if err := writeRow(out, fields); err != nil {
			return 0, err
		}
	}
	return n, rows.Err()
}

func writeRow(out io.Writer, fields []any) error {
	texts := make([]string, len(fields))
	for i, f := range fields {
		switch f := f.(type) {
		case nil:
			texts[i] = `\N`
		case time.Time:
			texts[i] = strings.TrimSuffix(f.Format(time.DateTime), " 00:00:00")
		case duckdb.Decimal:
			texts[i] = f.String()
		case map[string]any: // a JSON document
			text, err := json.Marshal(f)
			if err != nil {
				return err
			}
			texts[i] = string(text)
		default:
			texts[i] = fmt.Sprint(f)
		}
	}
	_, err := fmt.Fprintln(out, "row", strings.ReplaceAll(strings.Join(texts, "\t"), "\n", " "))
	return err
}
