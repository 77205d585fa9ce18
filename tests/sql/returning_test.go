package sql

import (
	"context"
	"database/sql"
	"fmt"
	"net"
	"strings"
	"testing"

	"github.com/cockroachdb/datadriven"
	"github.com/go-sql-driver/mysql"
	"github.com/stretchr/testify/require"
	"golang.org/x/sync/errgroup"

	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/tests/lib/sqlscript"
	"github.com/scree-db/scree/tests/lib/sqltest"
	"github.com/scree-db/scree/tests/lib/testcluster"
)

// TestReturning checks the column names and rows of statements with a RETURNING clause. The judge of testdata/returning is MariaDB.
func TestReturning(t *testing.T) {
	parallel(t)
	conn := opener(t)(t)
	datadriven.RunTest(t, "../../testdata/returning", func(t *testing.T, d *datadriven.TestData) string {
		if d.Cmd == "ours" && *judge != "" {
			return d.Expected
		}
		var out strings.Builder
		for _, stmt := range sqlscript.Statements(d.Input) {
			lines, err := namesAndRows(conn.QueryContext(t.Context(), stmt))
			if err != nil {
				lines = append(lines, sqlscript.Describe(err))
				if strings.Contains(err.Error(), "Error 1235") {
					lines = []string{err.Error()}
				}
			}
			for _, line := range lines {
				fmt.Fprintln(&out, line)
			}
		}
		return out.String()
	})
}

// namesAndRows returns a line with the column names of a result and a line for each row, or no lines if there is no result set.
// After an error it returns no lines from the judge, which may have sent some of the rows.
func namesAndRows(rows *sql.Rows, err error) ([]string, error) {
	r, err := sqltest.Read(rows, err)
	if len(r.Names) == 0 || err != nil && *judge != "" {
		return nil, err
	}
	return append([]string{"[" + strings.Join(r.Names, ", ") + "]"}, r.Lines("\t", `\N`)...), err
}

// TestReturningThroughDriver checks what a script cannot: the binary protocol, large results, conflicts and privileges.
func TestReturningThroughDriver(t *testing.T) {
	parallel(t)
	memory := executor.NewMemory(1 << 30)
	c, ctx := testcluster.Start(t, testcluster.Options{Memory: memory, StoreMemory: executor.NewMemory(1 << 30)}), t.Context()
	conn := connect(t, c.DB, "CREATE DATABASE script",
		"CREATE TABLE script.t (id INT PRIMARY KEY, n INT NOT NULL DEFAULT 0, d DECIMAL(6,2), uuid UUID DEFAULT UUID_v7())")
	run := func(t *testing.T, conn *sql.Conn, stmt string, args ...any) []string {
		lines, err := namesAndRows(conn.QueryContext(ctx, stmt, args...))
		require.NoError(t, err)
		return lines
	}

	t.Run("prepared statements answer as SELECT does", func(t *testing.T) {
		const list = "*, n AS alias, d / 3, id + ? AS sum"
		types := func(stmt string, args ...any) []*sql.ColumnType {
			rows, err := conn.QueryContext(ctx, stmt, args...)
			require.NoError(t, err)
			defer rows.Close()
			types, err := rows.ColumnTypes()
			require.NoError(t, err)
			return types
		}
		require.Equal(t, types("SELECT "+list+" FROM t", 5), types("INSERT INTO t (id) VALUES (?) RETURNING "+list, -1, 5))
		returned := run(t, conn, "INSERT INTO t (id, d) VALUES (?, ?) RETURNING "+list, -2, "1.239", 5)
		require.Equal(t, run(t, conn, "SELECT "+list+" FROM t WHERE id = -2", 5), returned)
	})

	t.Run("PREPARE describes the columns", func(t *testing.T) {
		cfg, err := mysql.ParseDSN(c.DSN("script"))
		require.NoError(t, err)
		tap := new(tappedConn)
		cfg.DialFunc = func(ctx context.Context, network, addr string) (_ net.Conn, err error) {
			tap.Conn, err = new(net.Dialer).DialContext(ctx, network, addr)
			return tap, err
		}
		connector, err := mysql.NewConnector(cfg)
		require.NoError(t, err)
		db := sql.OpenDB(connector)
		t.Cleanup(func() { db.Close() })
		conn := connect(t, db)
		describe := func(text string) []byte {
			tap.received = nil
			stmt, err := conn.PrepareContext(ctx, text)
			require.NoError(t, err)
			require.NoError(t, stmt.Close())
			const statementIDEnd = 9
			return tap.received[statementIDEnd:]
		}
		const list = "*, n AS alias, d / 3"
		require.Equal(t, describe("SELECT "+list+" FROM t WHERE n = ?"), describe("INSERT INTO t (id) VALUES (?) RETURNING "+list))
	})

	t.Run("a failed commit returns no rows and releases their memory", func(t *testing.T) {
		lines, err := namesAndRows(conn.QueryContext(ctx, "INSERT INTO t (id) VALUES (-9), (-8) RETURNING id"))
		require.NoError(t, err)
		require.Len(t, lines, 3)
		lines, err = namesAndRows(conn.QueryContext(ctx, "INSERT INTO t (id) VALUES (-7), (-8) RETURNING id"))
		require.ErrorContains(t, err, "1062")
		require.Empty(t, lines)
		require.Zero(t, memory.Used())
	})

	t.Run("a result that is larger than the memory limit", func(t *testing.T) {
		conn := connect(t, c.DB, "SET tidb_mem_quota_query = 4 << 20")
		defer run(t, conn, "SET tidb_mem_quota_query = DEFAULT")
		values, want := make([]string, 3000), []string{"[id, wide]"}
		for i := range values {
			values[i], want = fmt.Sprintf("(%d)", i+1), append(want, fmt.Sprintf("%d\t%s", i+1, strings.Repeat("x", 2000)))
		}
		got := run(t, conn, "INSERT INTO t (id) VALUES "+strings.Join(values, ",")+" RETURNING id, REPEAT('x', 2000 + n) AS wide")
		require.True(t, strings.Join(want, "\n") == strings.Join(got, "\n"), "%d rows", len(got)-1)
	})

	t.Run("retries return only the row that was committed", func(t *testing.T) {
		const clients, each = 4, 20
		const increment = "INSERT INTO t (id, n) VALUES (0, 1) ON DUPLICATE KEY UPDATE n = n + 1 RETURNING n"
		var group errgroup.Group
		returned := make(chan []string, clients*each)
		for range clients {
			conn := connect(t, c.DB)
			group.Go(func() error {
				for range each {
					lines, err := namesAndRows(conn.QueryContext(ctx, increment))
					if err != nil {
						return err
					}
					returned <- lines
				}
				return nil
			})
		}
		require.NoError(t, group.Wait())
		var want, got [][]string
		for i := range clients * each {
			want, got = append(want, []string{"[n]", fmt.Sprint(i + 1)}), append(got, <-returned)
		}
		require.ElementsMatch(t, want, got)
	})

	t.Run("privileges", func(t *testing.T) {
		c.Exec("CREATE USER writer", "GRANT INSERT, UPDATE ON script.t TO writer")
		cfg, err := mysql.ParseDSN(c.DSN("script"))
		require.NoError(t, err)
		cfg.User = "writer"
		db, err := sql.Open("mysql", cfg.FormatDSN())
		require.NoError(t, err)
		t.Cleanup(func() { db.Close() })
		writer := connect(t, db)
		refused := func(code, stmt string) {
			_, err := writer.ExecContext(ctx, stmt)
			require.ErrorContains(t, err, code, stmt)
		}
		refused("1142", "INSERT INTO t (id) VALUES (-3) RETURNING id")
		c.Exec("GRANT SELECT (id) ON script.t TO writer")
		refused("1142", "INSERT INTO t (id) VALUES (-3) RETURNING *")
		refused("1143", "INSERT INTO t (id) VALUES (-3) RETURNING n + 1")
		refused("1143", "INSERT INTO t (id) VALUES (0) AS new ON DUPLICATE KEY UPDATE d = 1 RETURNING t.n")
		refused("1143", "INSERT INTO t (id) WITH t AS (SELECT 0) SELECT * FROM t ON DUPLICATE KEY UPDATE d = 1 RETURNING n")
		require.Equal(t, []string{"[id]", "-3"}, run(t, writer, "INSERT INTO t (id) VALUES (-3) RETURNING id"))
	})
}

// tappedConn records what a client receives.
type tappedConn struct {
	net.Conn
	received []byte
}

func (c *tappedConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	c.received = append(c.received, p[:n]...)
	return n, err
}
