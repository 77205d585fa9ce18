package mysqlimport

import (
	"bufio"
	"cmp"
	"context"
	"database/sql"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync/atomic"

	"github.com/go-sql-driver/mysql"
	"golang.org/x/sync/errgroup"
)

// Options say how databases are copied.
type Options struct {
	Source *Source
	// Server is a gateway of the cluster, without a database.
	Server *mysql.Config
	// Connections is how many tables are copied at a time.
	Connections int
	// Users: accounts and their privileges are copied, too.
	Users bool
	// Follow has the cluster follow the source's log afterwards.
	Follow bool
	// Progress is told how many bytes of how many have been copied. It is called by several goroutines.
	Progress func(done, total int64)
}

// Result is what a copy has brought.
type Result struct {
	Databases []string
	Tables    int
	Rows      int64
	// Problems are what could not be copied beside the tables, such as a view or an account, and why.
	Problems []string
	Channel  string
}

// copier is one copy under way.
type copier struct {
	Options
	from, to *sql.DB
	tables   []*table
	result   Result

	done, total atomic.Int64
	rows        atomic.Int64
}

// Copy copies databases that the cluster does not have.
func Copy(ctx context.Context, o Options) (*Result, error) {
	c := &copier{Options: o}
	var err error
	if c.from, err = open(o.Source.Server); err != nil {
		return nil, err
	}
	defer c.from.Close()
	if c.to, err = open(o.Server); err != nil {
		return nil, err
	}
	defer c.to.Close()
	if err := c.plan(ctx); err != nil {
		return nil, err
	}
	if err := c.run(ctx); err != nil {
		return nil, err
	}
	c.result.Tables, c.result.Rows = len(c.tables), c.rows.Load()
	return &c.result, nil
}

// plan finds out what there is to copy, and whether it can be.
func (c *copier) plan(ctx context.Context) (err error) {
	if err := c.to.PingContext(ctx); err != nil {
		return err
	}
	if c.result.Databases, err = c.Source.databases(ctx, c.from); err != nil {
		return fmt.Errorf("source: %w", err)
	}
	if c.Follow {
		if err := checkLog(ctx, c.from); err != nil {
			return err
		}
	}
	for _, db := range c.result.Databases {
		have, err := texts(ctx, c.to, "SELECT table_name FROM information_schema.tables WHERE table_schema = "+quoteText(db)+" LIMIT 1")
		if err != nil {
			return err
		}
		if len(have) > 0 {
			return fmt.Errorf("the cluster has a database %s with tables: drop it, or copy into another cluster", db)
		}
		list, err := tables(ctx, c.from, db)
		if err != nil {
			return fmt.Errorf("source: %w", err)
		}
		for _, t := range list {
			c.total.Add(t.bytes)
		}
		c.tables = append(c.tables, list...)
	}
	slices.SortStableFunc(c.tables, func(a, b *table) int { return cmp.Compare(b.bytes, a.bytes) }) // the longest first
	return nil
}

// run copies definitions, rows and programs, in this order: indexes and keys are there before the rows, triggers come after them.
func (c *copier) run(ctx context.Context) error {
	target, err := c.target(ctx)
	if err != nil {
		return err
	}
	defer target.Close()
	snap, err := takeSnapshot(ctx, c.from, c.tables, max(c.Connections, 1), nil)
	if err != nil {
		return fmt.Errorf("source: %w", err)
	}
	defer snap.close()
	d := definitions{copier: c, from: snap.conns[0], to: target}
	if err := d.tables(ctx); err != nil {
		return err
	}
	if err := c.copyRows(ctx, snap.conns); err != nil {
		return err
	}
	var grants []*program
	if c.Users {
		if grants, err = d.users(ctx); err != nil {
			return err
		}
	}
	if err := d.programs(ctx); err != nil {
		return err
	}
	if err := d.grant(ctx, grants); err != nil {
		return err
	}
	if c.Follow {
		return c.follow(ctx, target, snap.at)
	}
	return nil
}

// targetSettings have values be taken as the source has them, or refused.
var targetSettings = []string{
	"SET time_zone = '+00:00'", "SET foreign_key_checks = 0", "SET sql_mode = 'STRICT_ALL_TABLES,NO_AUTO_VALUE_ON_ZERO,ALLOW_INVALID_DATES'",
}

func (c *copier) target(ctx context.Context) (*sql.Conn, error) {
	conn, err := c.to.Conn(ctx)
	if err != nil {
		return nil, err
	}
	if err := exec(ctx, conn, targetSettings...); err != nil {
		return nil, errors.Join(err, conn.Close())
	}
	return conn, nil
}

// copyRows copies the rows of all tables, as many tables at a time as there are connections.
func (c *copier) copyRows(ctx context.Context, conns []*sql.Conn) error {
	todo := make(chan *table, len(c.tables))
	for _, t := range c.tables {
		todo <- t
	}
	close(todo)
	g, ctx := errgroup.WithContext(ctx)
	for _, from := range conns {
		g.Go(func() error {
			to, err := c.target(ctx)
			if err != nil {
				return err
			}
			defer to.Close()
			for t := range todo {
				if err := c.copyTable(ctx, from, to, t); err != nil {
					return fmt.Errorf("table %s.%s: %w", t.db, t.name, err)
				}
			}
			return nil
		})
	}
	return g.Wait()
}

// copyTable sends the rows of a table through a pipe.
func (c *copier) copyTable(ctx context.Context, from, to *sql.Conn, t *table) error {
	name := "copy-" + t.db + "." + t.name
	in, out := io.Pipe()
	mysql.RegisterReaderHandler(name, func() io.Reader { return in })
	defer mysql.DeregisterReaderHandler(name)
	written := make(chan error, 1)
	go func() {
		err := c.write(ctx, from, t, out)
		out.CloseWithError(err) // nil is the end of the file
		written <- err
	}()
	err := exec(ctx, to, t.load(name))
	in.CloseWithError(errors.Join(err, io.ErrClosedPipe)) // the writer may still be at work if the cluster has refused the rows
	if werr := <-written; werr != nil && !errors.Is(werr, io.ErrClosedPipe) {
		return werr
	}
	if err != nil {
		return err
	}
	warning, err := oneRow(ctx, to, "SHOW WARNINGS")
	if err == nil && warning["Message"] != "" {
		err = fmt.Errorf("the cluster has taken the rows with changes: %s (%s)", warning["Message"], warning["Code"])
	}
	return err
}

// write writes the rows of a table as a file for LOAD DATA.
func (c *copier) write(ctx context.Context, from *sql.Conn, t *table, to io.Writer) error {
	rows, err := from.QueryContext(ctx, t.query())
	if err != nil {
		return fmt.Errorf("source: %w", err)
	}
	defer rows.Close()
	w := bufio.NewWriterSize(to, 256<<10)
	row, into := make([]sql.RawBytes, len(t.stored())), make([]any, len(t.stored()))
	for i := range row {
		into[i] = &row[i]
	}
	var buf []byte
	for n := int64(0); rows.Next(); {
		if err := rows.Scan(into...); err != nil {
			return err
		}
		buf = appendRow(buf[:0], row)
		if _, err := w.Write(buf); err != nil {
			return err
		}
		c.rows.Add(1)
		if n += int64(len(buf)); n > 1<<20 {
			c.report(n)
			n = 0
		}
	}
	if err := rows.Err(); err != nil {
		return fmt.Errorf("source: %w", err)
	}
	return w.Flush()
}

func (c *copier) report(n int64) {
	done := c.done.Add(n)
	if c.Progress != nil {
		c.Progress(done, c.total.Load())
	}
}
