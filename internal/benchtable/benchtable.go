// Package benchtable creates the tables of benchmarks on a server that may have other data. A comment marks each table as a
// benchmark's, and no other table is dropped.
package benchtable

import (
	"context"
	"database/sql"
	"fmt"
	"slices"
	"strings"

	"github.com/scree-db/scree/internal/sqlclient"
	"github.com/scree-db/scree/internal/sqlquote"
)

// Table is a table of a benchmark.
type Table struct {
	Name       string
	Definition string // the columns and keys, in parentheses
	// Recognize, if not nil, reports whether an existing table without a comment is the benchmark's. Releases up to 0.6 set no mark.
	Recognize func(context.Context, *sql.DB) (bool, error)
}

// mark includes the name, so it is not valid for a copy of the table or after a rename.
func (t Table) mark(database string) string {
	return "Benchmark data: scree may replace " + database + "." + t.Name
}

func (t Table) in(database string) string {
	return sqlquote.Identifier(database) + "." + sqlquote.Identifier(t.Name)
}

// Recreate creates empty tables, and their database if it is missing. It first drops those of an earlier call, in the given order.
// If any of the names belongs to another table or to a view, it fails and changes nothing.
func Recreate(ctx context.Context, db *sql.DB, database string, tables ...Table) error {
	if err := sqlclient.Exec(ctx, db, "CREATE DATABASE IF NOT EXISTS "+sqlquote.Identifier(database)); err != nil {
		return err
	}
	old, err := Existing(ctx, db, database, tables...)
	if err != nil {
		return err
	}
	var statements []string
	if len(old) > 0 {
		statements = append(statements, "DROP TABLE "+strings.Join(old, ", "))
	}
	for _, t := range tables {
		statements = append(statements, "CREATE TABLE "+t.in(database)+" "+t.Definition+" COMMENT "+sqlquote.Text(t.mark(database)))
	}
	return sqlclient.Exec(ctx, db, statements...)
}

// codeNoSuchDatabase is ER_BAD_DB_ERROR.
const codeNoSuchDatabase = 1049

// Existing returns the qualified names of those tables that exist. It fails if any of them is not the benchmark's.
func Existing(ctx context.Context, db *sql.DB, database string, tables ...Table) (names []string, err error) {
	all, err := sqlclient.Records(ctx, db, "SHOW TABLE STATUS FROM "+sqlquote.Identifier(database))
	if err != nil && !sqlclient.IsCode(err, codeNoSuchDatabase) {
		return nil, fmt.Errorf("list the tables of %s: %w", database, err)
	}
	var foreign []string
	for _, t := range tables {
		for _, status := range all {
			if !strings.EqualFold(status["Name"], t.Name) { // some servers ignore case
				continue
			}
			own := status["Comment"] == t.mark(database)
			if status["Comment"] == "" && status["Name"] == t.Name && t.Recognize != nil {
				if own, err = t.Recognize(ctx, db); err != nil {
					return nil, fmt.Errorf("inspect %s: %w", t.in(database), err)
				}
			}
			if own {
				names = append(names, t.in(database))
			} else {
				foreign = append(foreign, database+"."+status["Name"])
			}
		}
	}
	if slices.Sort(foreign); len(foreign) > 0 {
		return nil, fmt.Errorf("tables that are not marked as benchmark data are never replaced: rename or drop %s",
			strings.Join(foreign, ", "))
	}
	return names, nil
}
