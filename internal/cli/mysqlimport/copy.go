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

// Options configures Copy, CatchUp, Verify and Switch.
type Options struct {
	Source *Source
	// Server is a gateway of the target cluster. It must not name a default database.
	Server *mysql.Config
	// Connections is the number of tables that are copied concurrently.
	Connections int
	// Users also copies accounts and their privileges.
	Users bool
	// Follow makes the cluster replicate from the source's binary log after the copy.
	Follow bool
	// Progress receives the bytes copied so far and the estimated total. It is called concurrently.
	Progress func(done, total int64)
}

// Result summarizes a copy.
type Result struct {
	Databases []string
	Tables    int
	Rows      int64
	// Problems lists the objects other than tables, such as views and accounts, that could not be copied, each with the reason.
	Problems []string
	Channel  string
}

// copier is the state of one Copy call, whose goroutine owns it. The workers of copyRows update only the atomic counters; the other
// fields do not change while they run.
type copier struct {
	Options
	from, to *sql.DB
	tables   []*table
	result   Result

	done, total atomic.Int64
	rows        atomic.Int64
}

// Copy copies databases from the source to the cluster. It fails if one of them already has tables in the cluster.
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

// plan lists the tables to copy and checks the preconditions of the copy.
func (c *copier) plan(ctx context.Context) (err error) {
	if err := c.to.PingContext(ctx); err != nil {
		return err
	}
	if c.result.Databases, err = c.Source.databases(ctx, c.from); err != nil {
		return fmt.Errorf("source: %w", err)
	}
	if c.Follow {
		if err := checkBinlogFormat(ctx, c.from); err != nil {
			return err
		}
	}
	for _, db := range c.result.Databases {
		have, err := queryStrings(ctx, c.to,
			"SELECT table_name FROM information_schema.tables WHERE table_schema = "+quoteText(db)+" LIMIT 1")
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
	slices.SortStableFunc(c.tables, func(a, b *table) int { return cmp.Compare(b.bytes, a.bytes) }) // largest first
	return nil
}

// run takes a snapshot of the source, which briefly blocks its writes, and copies table definitions, rows, accounts and stored
// programs. Triggers are created after the rows, so that loading does not fire them.
func (c *copier) run(ctx context.Context) error {
	target, err := c.targetConn(ctx)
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
	if err := d.createTables(ctx); err != nil {
		return err
	}
	if err := c.copyRows(ctx, snap.conns); err != nil {
		return err
	}
	var grants []*program
	if c.Users {
		if grants, err = d.copyUsers(ctx); err != nil {
			return err
		}
	}
	if err := d.copyPrograms(ctx); err != nil {
		return err
	}
	if err := d.applyGrants(ctx, grants); err != nil {
		return err
	}
	if c.Follow {
		return c.startReplication(ctx, target, snap.at)
	}
	return nil
}

// targetSettings make the cluster either store a value exactly as the source has it or reject it.
var targetSettings = []string{
	"SET time_zone = '+00:00'", "SET foreign_key_checks = 0",
	"SET sql_mode = 'STRICT_ALL_TABLES,NO_AUTO_VALUE_ON_ZERO,ALLOW_INVALID_DATES'",
}

func (c *copier) targetConn(ctx context.Context) (*sql.Conn, error) {
	conn, err := c.to.Conn(ctx)
	if err != nil {
		return nil, err
	}
	if err := exec(ctx, conn, targetSettings...); err != nil {
		return nil, errors.Join(err, conn.Close())
	}
	return conn, nil
}

// copyRows copies the rows of all tables, with one worker for each connection.
func (c *copier) copyRows(ctx context.Context, conns []*sql.Conn) error {
	todo := make(chan *table, len(c.tables))
	for _, t := range c.tables {
		todo <- t
	}
	close(todo)
	g, ctx := errgroup.WithContext(ctx)
	for _, from := range conns {
		g.Go(func() error {
			to, err := c.targetConn(ctx)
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

// copyTable streams the rows of a table through a pipe into LOAD DATA.
func (c *copier) copyTable(ctx context.Context, from, to *sql.Conn, t *table) error {
	name := "copy-" + t.db + "." + t.name
	in, out := io.Pipe()
	mysql.RegisterReaderHandler(name, func() io.Reader { return in })
	defer mysql.DeregisterReaderHandler(name)
	written := make(chan error, 1)
	go func() {
		err := c.writeRows(ctx, from, t, out)
		out.CloseWithError(err) // a nil error signals EOF
		written <- err
	}()
	err := exec(ctx, to, t.loadStatement(name))
	in.CloseWithError(errors.Join(err, io.ErrClosedPipe)) // unblocks the writer if the cluster rejected the rows
	if werr := <-written; werr != nil && !errors.Is(werr, io.ErrClosedPipe) {
		return werr
	}
	if err != nil {
		return err
	}
	warning, err := queryRow(ctx, to, "SHOW WARNINGS")
	if err == nil && warning["Message"] != "" {
		err = fmt.Errorf("the cluster changed values while loading the rows: %s (%s)", warning["Message"], warning["Code"])
	}
	return err
}

// writeRows writes the rows of a table in the input format of LOAD DATA.
func (c *copier) writeRows(ctx context.Context, from *sql.Conn, t *table, to io.Writer) error {
	rows, err := from.QueryContext(ctx, t.selectStatement())
	if err != nil {
		return fmt.Errorf("source: %w", err)
	}
	defer rows.Close()
	w := bufio.NewWriterSize(to, 256<<10)
	row, into := make([]sql.RawBytes, len(t.storedColumns())), make([]any, len(t.storedColumns()))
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
			c.reportProgress(n)
			n = 0
		}
	}
	if err := rows.Err(); err != nil {
		return fmt.Errorf("source: %w", err)
	}
	return w.Flush()
}

func (c *copier) reportProgress(n int64) {
	done := c.done.Add(n)
	if c.Progress != nil {
		c.Progress(done, c.total.Load())
	}
}
