// Package sqlscript has the notation of statements and answers in the scripts of testdata/sql.
package sqlscript

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"regexp"
	"strings"

	"github.com/go-sql-driver/mysql"

	"github.com/scree-db/scree/internal/tpch"
)

// Statements splits at semicolons that end a line.
func Statements(text string) []string {
	var out []string
	for _, s := range strings.Split(text+"\n", ";\n") {
		if s = strings.TrimSpace(s); s != "" {
			out = append(out, s)
		}
	}
	return out
}

var integerKeyed = regexp.MustCompile(`(?i)^CREATE TABLE (\w+) \(\s*\w+ (BIG)?INT [\w ]*PRIMARY KEY`)

// SplitAfter returns a statement that gives a new table two regions. It returns "" unless stmt creates an unpartitioned table whose
// first column is an integer key.
func SplitAfter(stmt string) string {
	m := integerKeyed.FindStringSubmatch(stmt)
	if m == nil || strings.Contains(strings.ToUpper(stmt), "PARTITION BY") {
		return ""
	}
	return "SPLIT TABLE " + m[1] + " BY (2)"
}

// Answer runs a statement, and writes its rows, the number of affected rows, or its error.
func Answer(out *strings.Builder, conn *sql.Conn, stmt string) {
	ctx := context.Background()
	switch strings.ToUpper(strings.Fields(stmt)[0]) {
	case "SELECT", "SHOW", "WITH", "(SELECT", "(WITH", "VALUES", "TABLE", "DESC", "DESCRIBE", "EXPLAIN", "EXECUTE":
		rows, err := tpch.Rows(ctx, conn, stmt)
		for _, r := range rows {
			fmt.Fprintln(out, r)
		}
		if err != nil {
			fmt.Fprintln(out, Describe(err))
		} else if len(rows) == 0 {
			fmt.Fprintln(out, "no rows")
		}
	default:
		res, err := conn.ExecContext(ctx, stmt)
		if err != nil {
			fmt.Fprintln(out, Describe(err))
			return
		}
		n, err := res.RowsAffected()
		if err != nil {
			fmt.Fprintln(out, Describe(err))
			return
		}
		if strings.HasPrefix(strings.ToUpper(stmt), "ALTER") {
			n = 0 // which ones copy rows, and count them, is up to the server
		}
		fmt.Fprintf(out, "OK, %d rows affected\n", n)
	}
}

// Describe returns the answer for an error.
func Describe(err error) string {
	var my *mysql.MySQLError
	if errors.As(err, &my) {
		return fmt.Sprintf("ERROR %d", my.Number)
	}
	return "ERROR " + err.Error()
}
