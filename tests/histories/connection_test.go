package histories

import (
	"cmp"
	"context"
	"database/sql"
	"errors"
	"slices"

	"github.com/scree-db/scree/tests/lib/sqltest"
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
func (o outcome) code() uint16 { return sqltest.Code(o.err) }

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
		var set sqltest.Result
		set, err = sqltest.ReadSet(cursor)
		o.results = append(o.results, set.Lines("|", "NULL"))
	}
	o.err = errors.Join(cmp.Or(err, cursor.Err()), cursor.Close())
	return o
}
