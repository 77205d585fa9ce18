package replica

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/go-mysql-org/go-mysql/client"
	binlog "github.com/go-mysql-org/go-mysql/mysql"
)

const connectTimeout = 10 * time.Second

// sessionSettings override the source's global variables that would end a query or change its result. All sources have those of
// the first statement.
var sessionSettings = []string{
	"SET NAMES utf8mb4, sql_mode = '', sql_quote_show_create = 1, autocommit = 1, sql_big_selects = 1, " +
		"sql_select_limit = 9223372036854775807",
	"SET max_execution_time = 0", "SET max_statement_time = 0", "SET show_gipk_in_create_table_and_information_schema = ON",
}

// configureSession applies sessionSettings. The connection that reads the log needs them too, for the queries of its handshake.
func configureSession(conn *client.Conn) error {
	for i, statement := range sessionSettings {
		if _, err := conn.Execute(statement); err != nil && (i == 0 || sourceCode(err) != binlog.ER_UNKNOWN_SYSTEM_VARIABLE) {
			return err
		}
	}
	return nil
}

// configureScreeDump is configureSession for reading the log of a Scree cluster, which can put a time in its heartbeats.
func configureScreeDump(conn *client.Conn) error {
	if _, err := conn.Execute("SET @scree_heartbeat_time = 1"); err != nil {
		return err
	}
	return configureSession(conn)
}

// sourceConn is a connection for queries to the source. It keeps its first error, after which queries have no rows.
type sourceConn struct {
	conn *client.Conn // nil if it has failed to connect
	err  error
}

func connect(ctx context.Context, ch *Channel) *sourceConn {
	conn, err := client.ConnectWithContext(ctx, ch.Addr(), ch.User, ch.Password, "", connectTimeout, func(c *client.Conn) error {
		c.SetTLSConfig(tlsOf(ch))
		c.ReadTimeout = readTimeout(ch)
		return nil
	})
	if err != nil {
		return &sourceConn{err: err}
	}
	return &sourceConn{conn, configureSession(conn)}
}

// Close implements SourceCatalog.
func (c *sourceConn) Close() error {
	if c.conn == nil {
		return nil
	}
	defer c.conn.Close() // Quit does not if it fails
	return c.conn.Quit()
}

// takeError returns the error of the queries so far, and allows further ones.
func (c *sourceConn) takeError() (err error) {
	err, c.err = c.err, nil
	return err
}

// query runs a statement, and returns the rows of its result by column name.
func (c *sourceConn) query(text string) (rows []map[string]string) {
	if c.err != nil {
		return nil
	}
	res, err := c.conn.Execute(text)
	if c.err = err; err != nil || res.Resultset == nil {
		return nil
	}
	defer res.Close()
	for i := range res.Values {
		row := make(map[string]string)
		for j, field := range res.Fields {
			val, err := res.GetString(i, j)
			row[string(field.Name)], c.err = strings.Clone(val), cmp.Or(c.err, err) // Close releases its memory
		}
		rows = append(rows, row)
	}
	return rows
}

// row returns the row of a result that must have one.
func (c *sourceConn) row(query string) map[string]string {
	rows := c.query(query)
	if len(rows) != 1 {
		c.err = cmp.Or(c.err, fmt.Errorf("the source has sent %d rows for %s", len(rows), query))
		return nil
	}
	return rows[0]
}

// value returns the value of an expression.
func (c *sourceConn) value(expr string) string { return c.row("SELECT " + expr + " AS value")["value"] }
