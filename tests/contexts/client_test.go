package contexts

import (
	"context"
	"database/sql"
	"errors"

	"github.com/scree-db/scree/tests/lib/sqltest"
)

// client sends statements over one protocol.
type client interface {
	exec(ctx context.Context, text string) result
	// query returns the rows of all result sets as text. A protocol without text formats them like the given columns.
	query(ctx context.Context, text string, like []column) result
}

// mysqlClient uses MySQL's text protocol.
type mysqlClient struct{ conn *sql.Conn }

func (c *mysqlClient) exec(ctx context.Context, text string) result {
	return affectedRows(c.conn.ExecContext(ctx, text))
}

func (c *mysqlClient) query(ctx context.Context, text string, _ []column) result {
	return readRows(c.conn.QueryContext(ctx, text))
}

// preparedClient uses MySQL's binary protocol. It prepares each text once.
type preparedClient struct {
	conn       *sql.Conn
	statements map[string]*sql.Stmt
	// parameters splits a text into a statement with placeholders and their values.
	parameters func(text string) (string, []any)
}

func (c *preparedClient) prepare(ctx context.Context, text string) (s *sql.Stmt, args []any, err error) {
	text, args = c.parameters(text)
	if s = c.statements[text]; s == nil {
		if s, err = c.conn.PrepareContext(ctx, text); err == nil {
			c.statements[text] = s
		}
	}
	return s, args, err
}

func (c *preparedClient) exec(ctx context.Context, text string) result {
	s, args, err := c.prepare(ctx, text)
	if err != nil {
		return result{err: err}
	}
	return affectedRows(s.ExecContext(ctx, args...))
}

func (c *preparedClient) query(ctx context.Context, text string, _ []column) result {
	s, args, err := c.prepare(ctx, text)
	if err != nil {
		return result{err: err}
	}
	return readRows(s.QueryContext(ctx, args...))
}

func (c *preparedClient) close() (err error) {
	for _, s := range c.statements {
		err = errors.Join(err, s.Close())
	}
	return err
}

func affectedRows(r sql.Result, err error) result {
	if err != nil {
		return result{err: err}
	}
	n, err := r.RowsAffected()
	return result{affected: n, err: err}
}

func readRows(rows *sql.Rows, err error) (r result) {
	if err != nil {
		return result{err: err}
	}
	defer rows.Close()
	for more := true; more; more = rows.NextResultSet() {
		set, err := sqltest.ReadSet(rows)
		r.columns, r.rows = make([]column, len(set.Types)), append(r.rows, set.Rows...)
		for i, t := range set.Types {
			_, scale, _ := t.DecimalSize()
			r.columns[i] = column{t.DatabaseTypeName(), int(scale)}
		}
		if r.err = err; err != nil {
			return r
		}
	}
	r.err = rows.Err()
	return r
}
