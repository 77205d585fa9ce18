// Command duckdb wraps DuckDB in a process that benchmarks drive. It runs each input line as a SQL statement, reads the whole
// result, and prints "ok" with the row count, or "error" with the message. If the line starts with "rows ", each row is printed
// first, as "row" followed by its tab-separated fields, with NULL as \N. With -second, a second connection reads statements
// from file descriptor 3 and replies on 4.
package main

import (
	"bufio"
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
	second := flag.Bool("second", false, "serve a second connection on file descriptors 3 and 4")
	flag.Parse()
	if err := run(*file, *second); err != nil {
		log.Fatal(err)
	}
}

func run(file string, second bool) error {
	db, err := sql.Open("duckdb", file)
	if err != nil {
		return err
	}
	defer db.Close()
	if !second {
		return serve(db, os.Stdin, os.Stdout)
	}
	ended := make(chan error)
	go func() {
		out := os.NewFile(4, "replies")
		ended <- errors.Join(serve(db, os.NewFile(3, "statements"), out), out.Close())
	}()
	if err := serve(db, os.Stdin, os.Stdout); err != nil {
		return err
	}
	return <-ended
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
