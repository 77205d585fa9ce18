package main

import (
	"bufio"
	"context"
	"database/sql"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"strings"
	"sync/atomic"

	"github.com/go-sql-driver/mysql"
	"golang.org/x/sync/errgroup"
)

const (
	sparseTableCount  = 4
	sparseConnections = 8
	insertedRows      = 20 // by one statement
)

// sparseTables are tables like those of sysbench, but with even IDs, so that inserts of odd IDs fall between all old rows.
// Access is uniform.
type sparseTables struct {
	db       *sql.DB
	rows     int // of each table
	inserted atomic.Int64
}

func sparseTable(i int) string { return fmt.Sprintf("sparse.t%d", i) }

// digitGroups returns n groups of 11 random digits, as sysbench has in its text columns.
func digitGroups(n int) string {
	groups := make([]string, n)
	for i := range groups {
		groups[i] = fmt.Sprintf("%011d", rand.Int64N(1e11))
	}
	return strings.Join(groups, "-")
}

func (t *sparseTables) anyID() int { return 2 * (1 + rand.IntN(t.rows)) }

func (t *sparseTables) load(ctx context.Context) error {
	if _, err := t.db.ExecContext(ctx, "CREATE DATABASE sparse"); err != nil {
		return err
	}
	mysql.RegisterReaderHandler("sparse", t.generate)
	defer mysql.DeregisterReaderHandler("sparse")
	return t.onEach(ctx, "CREATE TABLE %s (id INT PRIMARY KEY, k INT NOT NULL, c CHAR(120) NOT NULL, pad CHAR(60) NOT NULL)",
		"LOAD DATA LOCAL INFILE 'Reader::sparse' INTO TABLE %s", "CREATE INDEX k ON %s (k)")
}

// generate returns the rows of a table. The driver closes the reader.
func (t *sparseTables) generate() io.Reader {
	r, w := io.Pipe()
	go func() {
		out := bufio.NewWriter(w)
		for i := range t.rows {
			if _, err := fmt.Fprintf(out, "%d\t%d\t%s\t%s\n", 2*(i+1), t.anyID(), digitGroups(10), digitGroups(5)); err != nil {
				break // Flush returns it
			}
		}
		w.CloseWithError(out.Flush())
	}()
	return r
}

func (t *sparseTables) addIndex(ctx context.Context) error {
	return t.onEach(ctx, "CREATE INDEX pad ON %s (pad(16))")
}

// onEach runs statements for each table, whose name replaces %s.
func (t *sparseTables) onEach(ctx context.Context, statements ...string) error {
	for i := range sparseTableCount {
		for _, format := range statements {
			if _, err := t.db.ExecContext(ctx, fmt.Sprintf(format, sparseTable(i))); err != nil {
				return err
			}
		}
	}
	return nil
}

// run performs an operation n times in all, on several connections and on random tables.
func (t *sparseTables) run(ctx context.Context, n int, operation func(*preparedConn, string) error) error {
	var begun atomic.Int64
	g, ctx := errgroup.WithContext(ctx)
	for range sparseConnections {
		g.Go(func() error {
			conn, err := t.db.Conn(ctx)
			if err != nil {
				return err
			}
			c := &preparedConn{ctx: ctx, conn: conn, statements: map[string]*sql.Stmt{}}
			for err == nil && begun.Add(1) <= int64(n) {
				const deadlock = 1213 // its transaction is rolled back
				err = operation(c, sparseTable(rand.IntN(sparseTableCount)))
				if failure := new(mysql.MySQLError); errors.As(err, &failure) && failure.Number == deadlock {
					err = nil
				}
			}
			return errors.Join(err, c.close())
		})
	}
	return g.Wait()
}

func (t *sparseTables) pointRead(c *preparedConn, table string) error {
	return c.exec("SELECT c FROM "+table+" WHERE id = ?", t.anyID())
}

// writeOnly is the transaction of sysbench's oltp_write_only.
func (t *sparseTables) writeOnly(c *preparedConn, table string) error {
	id := t.anyID()
	for _, s := range []struct {
		text string
		args []any
	}{
		{"BEGIN", nil},
		{"UPDATE " + table + " SET k = k + 1 WHERE id = ?", []any{t.anyID()}},
		{"UPDATE " + table + " SET c = ? WHERE id = ?", []any{digitGroups(10), t.anyID()}},
		{"DELETE FROM " + table + " WHERE id = ?", []any{id}},
		{"INSERT INTO " + table + " VALUES (?, ?, ?, ?)", []any{id, t.anyID(), digitGroups(10), digitGroups(5)}},
		{"COMMIT", nil},
	} {
		if err := c.exec(s.text, s.args...); err != nil {
			return err
		}
	}
	return nil
}

func (t *sparseTables) insert(c *preparedConn, table string) error {
	const prime = 2_147_483_647 // its multiples visit each ID once
	rows := make([]string, insertedRows)
	for i := range rows {
		id := 2*(t.inserted.Add(1)*prime%int64(t.rows)) + 1
		rows[i] = fmt.Sprintf("(%d, %d, '%s', '%s')", id, t.anyID(), digitGroups(10), digitGroups(5))
	}
	_, err := c.conn.ExecContext(c.ctx, "INSERT INTO "+table+" VALUES "+strings.Join(rows, ", "))
	return err
}

// preparedConn is a connection that prepares each statement once.
type preparedConn struct {
	ctx        context.Context
	conn       *sql.Conn
	statements map[string]*sql.Stmt
}

func (c *preparedConn) exec(text string, args ...any) (err error) {
	s := c.statements[text]
	if s == nil {
		if s, err = c.conn.PrepareContext(c.ctx, text); err != nil {
			return err
		}
		c.statements[text] = s
	}
	_, err = s.ExecContext(c.ctx, args...)
	return err
}

func (c *preparedConn) close() (err error) {
	for _, s := range c.statements {
		err = errors.Join(err, s.Close())
	}
	return errors.Join(err, c.conn.Close())
}
