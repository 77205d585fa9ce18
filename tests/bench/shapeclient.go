package main

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/scree-db/scree/internal/tpch"
)

// shapeDatabase is the current database of a shape. Its other databases and its users have this prefix.
const shapeDatabase = "shape"

// shapeClient runs the statements of one shape on one server. After the first error its methods do nothing, and failure returns
// that error. run, runOn and failure are safe for concurrent use.
type shapeClient struct {
	ctx    context.Context
	server server
	limit  time.Duration // of a statement
	pools  map[string]*sql.DB
	conns  []*sql.Conn // the first is that of run

	mu  sync.Mutex
	err error
}

// newShapeClient connects to a new database that has the table thousand, with the numbers 0 to 999.
func newShapeClient(ctx context.Context, s server) (*shapeClient, error) {
	if err := execute(ctx, s, "CREATE DATABASE "+shapeDatabase+" CHARACTER SET utf8mb4 COLLATE utf8mb4_bin"); err != nil {
		return nil, err
	}
	c := &shapeClient{ctx: ctx, server: s, limit: 5 * runMax, pools: make(map[string]*sql.DB)}
	if c.open("root"); c.err != nil {
		return nil, errors.Join(c.err, c.close())
	}
	c.run("CREATE TABLE thousand (n INT PRIMARY KEY)", "INSERT INTO thousand VALUES "+listed(1000, ", ", "(#)"))
	return c, nil
}

func (c *shapeClient) fail(err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.err == nil {
		c.err = err
	}
}

func (c *shapeClient) failure() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.err
}

// dial returns a new connection, or nil after an error.
func (c *shapeClient) dial(user string) *sql.Conn {
	if c.failure() != nil {
		return nil
	}
	if c.pools[user] == nil {
		db, err := sql.Open("mysql", fmt.Sprintf("%s@tcp(127.0.0.1:%d)/%s", user, c.server.port(), shapeDatabase))
		if c.fail(err); err != nil {
			return nil
		}
		db.SetMaxIdleConns(0)
		c.pools[user] = db
	}
	conn, err := c.pools[user].Conn(c.ctx)
	c.fail(err)
	return conn
}

// open is dial for a connection that lasts as long as the client.
func (c *shapeClient) open(user string) *sql.Conn {
	conn := c.dial(user)
	if conn != nil {
		c.conns = append(c.conns, conn)
	}
	return conn
}

// login returns an operation that connects, runs a statement and disconnects.
func (c *shapeClient) login(user, statement string) operation {
	return func() []string {
		conn := c.dial(user)
		if conn == nil {
			return nil
		}
		defer conn.Close()
		return c.runOn(conn, statement)
	}
}

// run executes statements and returns the rows of the last.
func (c *shapeClient) run(statements ...string) []string { return c.runOn(c.conns[0], statements...) }

func (c *shapeClient) runOn(conn *sql.Conn, statements ...string) (rows []string) {
	for _, text := range statements {
		if c.failure() != nil {
			return nil
		}
		ctx, cancel := context.WithTimeout(c.ctx, c.limit)
		var err error
		rows, err = tpch.Rows(ctx, conn, text)
		if cancel(); err != nil {
			c.fail(fmt.Errorf("%.200s: %w", text, err))
		}
	}
	return rows
}

// op returns an operation that runs statements.
func (c *shapeClient) op(statements ...string) operation {
	return func() []string { return c.run(statements...) }
}

// repeat runs statements n times, with the numbers 0 to n-1 in place of #.
func (c *shapeClient) repeat(n int, statements ...string) {
	for i := range n {
		for _, text := range statements {
			c.run(numbered(text, i))
		}
	}
}

// fill inserts count rows. columns are expressions of i, which counts from 0.
func (c *shapeClient) fill(table, columns string, count int) {
	const batch = 10_000
	for first := 0; first < count; first += batch {
		c.run(fmt.Sprintf("INSERT INTO %s SELECT %s FROM (SELECT %d + a.n * 1000 + b.n AS i FROM thousand a, thousand b "+
			"WHERE a.n < %d AND a.n * 1000 + b.n < %d) numbers", table, columns, first, batch/1000, count-first))
	}
}

// load creates a table from its name and definition, fills it and analyzes it.
func (c *shapeClient) load(table, definition, columns string, count int) {
	c.run("CREATE TABLE " + table + " " + definition)
	c.fill(table, columns, count)
	c.run("ANALYZE TABLE " + table)
}

// close disconnects, and drops the shape's databases and users.
func (c *shapeClient) close() (err error) {
	for _, conn := range c.conns {
		_ = conn.Close() // fails if a statement has timed out
	}
	for _, db := range c.pools {
		err = errors.Join(err, db.Close())
	}
	db, failure := connect(c.ctx, c.server)
	if failure != nil {
		return errors.Join(err, failure)
	}
	defer db.Close()
	conn, failure := db.Conn(c.ctx)
	if failure != nil {
		return errors.Join(err, failure)
	}
	defer conn.Close()
	admin := &shapeClient{ctx: c.ctx, limit: 5 * runMax, conns: []*sql.Conn{conn}}
	for _, id := range admin.run("SELECT id FROM information_schema.processlist WHERE db = '" + shapeDatabase + "' AND info <> ''") {
		_, _ = conn.ExecContext(c.ctx, "KILL "+id) // a statement that has timed out; it may have ended meanwhile
	}
	for _, name := range admin.run("SHOW DATABASES LIKE '" + shapeDatabase + "%'") {
		admin.run("DROP DATABASE " + name)
	}
	if users := admin.run("SELECT user FROM mysql.user WHERE user LIKE '" + shapeDatabase + "%'"); len(users) > 0 {
		admin.run("DROP USER " + strings.Join(users, ", "))
	}
	return errors.Join(err, admin.failure())
}

// numbered replaces # in text with i.
func numbered(text string, i int) string { return strings.ReplaceAll(text, "#", fmt.Sprint(i)) }

// listed joins n copies of item, with the numbers 0 to n-1 in place of #.
func listed(n int, separator, item string) string {
	return listedBy(n, separator, func(i int) string { return numbered(item, i) })
}

func listedBy(n int, separator string, item func(i int) string) string {
	items := make([]string, n)
	for i := range items {
		items[i] = item(i)
	}
	return strings.Join(items, separator)
}
