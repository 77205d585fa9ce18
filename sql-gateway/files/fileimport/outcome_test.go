package fileimport_test

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/go-sql-driver/mysql"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/sql-gateway/files/fileimport"
	"github.com/scree-db/scree/sql-gateway/files/tabular"
	"github.com/scree-db/scree/tests/lib/testcluster"
)

// dyingConn loses the response to a statement that contains the text last, and then marks the gateway as down.
type dyingConn struct {
	net.Conn
	last string
	sent bool
	down *bool
}

func (c *dyingConn) Write(b []byte) (int, error) {
	c.sent = c.sent || bytes.Contains(b, []byte(c.last))
	return c.Conn.Write(b)
}

func (c *dyingConn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	if c.sent {
		*c.down = true
		return 0, io.EOF
	}
	return n, err
}

// If the gateway dies after a step has taken effect, the import says what is known and names every table that it leaves.
func TestGatewayDies(t *testing.T) {
	c := testcluster.Start(t, testcluster.Options{})
	path := filepath.Join(t.TempDir(), "t.csv")
	require.NoError(t, os.WriteFile(path, []byte("n\n41\n42\n"), 0o600))
	for i, step := range []struct {
		mode       fileimport.Mode
		exists     bool
		last, want string
		complete   bool
		rows       int
	}{
		{fileimport.Append, true, "INSERT INTO", "unknown .*all 2 rows were appended or none", false, 2},
		{fileimport.Append, true, "CREATE TABLE", "staging table could not be dropped", false, 0},
		{fileimport.Append, true, "DROP TABLE", "complete, but the staging table", true, 2},
		{fileimport.Replace, true, "RENAME TABLE", "unknown .*either its old rows or all new ones", false, 2},
		{fileimport.Replace, false, "RENAME TABLE `t_import_", "unknown .*exists now, it has all rows", false, 2},
		{fileimport.Replace, true, "DROP TABLE", "complete, but the old table", true, 2},
		{fileimport.Create, false, "CREATE TABLE", "unknown .*an empty table", false, 0},
		{fileimport.Create, false, "SELECT COUNT(*)", "unknown .*returns 2", false, 2},
	} {
		database, down, message := fmt.Sprint("d", i), false, ""
		c.Exec("CREATE DATABASE " + database)
		if step.exists {
			c.Exec("CREATE TABLE " + database + ".t (n INT)")
		}
		server := mysql.NewConfig()
		server.Net, server.Addr, server.User, server.Logger = "tcp", c.Gateway.Addr().String(), "root", &mysql.NopLogger{}
		server.DialFunc = func(ctx context.Context, network, addr string) (net.Conn, error) {
			if down {
				return nil, syscall.ECONNREFUSED
			}
			conn, err := new(net.Dialer).DialContext(ctx, network, addr)
			return &dyingConn{Conn: conn, last: step.last, down: &down}, err
		}
		o := fileimport.Options{Server: server, Database: database, Mode: step.mode, Files: []tabular.File{tabular.OnDisk(path)}}
		o.Warn = func(warning string) { message = warning }
		plan, err := fileimport.Plan(t.Context(), o)
		require.NoError(t, err)
		if err = plan.Import(t.Context(), o); err != nil {
			message = err.Error()
		}
		require.Equal(t, step.complete, err == nil, message)
		require.Regexp(t, step.want, message)
		var rows int
		var left string
		require.NoError(t, c.DB.QueryRow("SELECT COUNT(*), (SELECT IFNULL(MAX(TABLE_NAME), '') FROM information_schema.TABLES "+
			"WHERE TABLE_SCHEMA = '"+database+"' AND TABLE_NAME <> 't') FROM "+database+".t").Scan(&rows, &left))
		require.Equal(t, step.rows, rows, message)
		require.Contains(t, message, left)
	}
}
