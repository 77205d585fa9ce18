package histories

import (
	"context"
	"database/sql"
	"errors"
	"slices"
	"strings"

	"github.com/go-sql-driver/mysql"
)

// connection is a session on one server. It keeps its prepared statements, so that they run again after other statements and DDL.
type connection struct {
	conn     *sql.Conn
	prepared map[string]*sql.Stmt
}

// outcome is a server's answer to a statement, or to several queries.
type outcome struct {
	err      error
	affected int64
	results  []rows
}

// rows is a result set. The values of a row are joined by "|".
type rows []string

func (r rows) sorted() rows { return slices.Sorted(slices.Values(r)) }

// code returns the server's error code, or 0.
func (o outcome) code() uint16 {
	if refusal, ok := errors.AsType[*mysql.MySQLError](o.err); ok {
		return refusal.Number
	}
	return 0
}

func (o outcome) answered() bool { return o.err == nil || o.code() != 0 }

// run sends a step's statement, whose text for this server is given.
func (c *connection) run(s step, text string) outcome {
	if s.template == "" {
		if s.kind == query {
			return c.query(text)
		}
		return c.exec(text)
	}
	stmt := c.prepared[s.template]
	if stmt == nil {
		var err error
		if stmt, err = c.conn.PrepareContext(context.Background(), s.template); err != nil {
			return outcome{err: err}
		}
		c.prepared[s.template] = stmt
	}
	if s.kind == query {
		return readRows(stmt.Query(s.args...))
	}
	return readCount(stmt.Exec(s.args...))
}

func (c *connection) exec(text string) outcome {
	return readCount(c.conn.ExecContext(context.Background(), text))
}

func (c *connection) query(text string) outcome {
	return readRows(c.conn.QueryContext(context.Background(), text))
}

func readCount(result sql.Result, err error) (o outcome) {
	if err != nil {
		return outcome{err: err}
	}
	o.affected, o.err = result.RowsAffected()
	return o
}

func readRows(cursor *sql.Rows, err error) (o outcome) {
	if err != nil {
		return outcome{err: err}
	}
	for more := true; more && err == nil; more = cursor.NextResultSet() {
		var result rows
		result, err = readResultSet(cursor)
		o.results = append(o.results, result)
	}
	o.err = errors.Join(err, cursor.Err(), cursor.Close())
	return o
}

func readResultSet(cursor *sql.Rows) (result rows, err error) {
	names, err := cursor.Columns()
	if err != nil {
		return nil, err
	}
	values, targets, texts := make([]sql.NullString, len(names)), make([]any, len(names)), make([]string, len(names))
	for i := range values {
		targets[i] = &values[i]
	}
	for cursor.Next() {
		if err := cursor.Scan(targets...); err != nil {
			return nil, err
		}
		for i, v := range values {
			if texts[i] = v.String; !v.Valid {
				texts[i] = "NULL"
			}
		}
		result = append(result, strings.Join(texts, "|"))
	}
	return result, nil
}
