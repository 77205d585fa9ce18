package session_test

import (
	"database/sql"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/stretchr/testify/require"
	"golang.org/x/sync/errgroup"
)

// printed returns what TestScripts prints for a statement.
func printed(conn *sql.Conn, text string) string {
	var out strings.Builder
	runStatement(conn, text, false, &out)
	return strings.TrimSpace(out.String())
}

// Comments of later versions are skipped before a text is split, under the SQL mode of each statement, and in prepared statements.
func TestLaterCommentsAreSkipped(t *testing.T) {
	parallel(t)
	conn, err := open(t, "?multiStatements=true").Conn(t.Context())
	require.NoError(t, err)
	defer conn.Close()
	require.Equal(t, "1\n2", printed(conn, "SELECT 1 /*!90000 ; ' */; SELECT 2 /*!80401 + 1 */"))
	const changesMode = `SET sql_mode = 'NO_BACKSLASH_ESCAPES'; SET @a = '\', @b = '/*!90000 b */' /*!90000 , @a = 1 */`
	require.Equal(t, "ok", printed(conn, changesMode))
	require.Equal(t, `\ | /*!90000 b */`, printed(conn, "SELECT @a, @b"))
	var n int
	require.NoError(t, conn.QueryRowContext(t.Context(), "SELECT ? /*!80400 + 1 */ /*!90000 + ? */", 1).Scan(&n))
	require.Equal(t, 2, n)
}

// A change of the mode reaches the new sessions of all gateways at once. Open sessions and existing definitions keep what they
// have, although the sessions share cached plans.
func TestAdoptCompatibility(t *testing.T) {
	parallel(t)
	other := secondGateway(t)
	session := func(s *Server) *sql.Conn {
		db, err := sql.Open("mysql", fmt.Sprintf("root@tcp(%s)/test", s.Addr()))
		require.NoError(t, err)
		conn, err := db.Conn(t.Context())
		require.NoError(t, err)
		cleanup(t, func() { require.NoError(t, errors.Join(conn.Close(), db.Close())) })
		return conn
	}
	const none = "8.0.11-Scree-test | none | utf8mb4_bin | ROW"
	const mysqlMode = "8.4.0-Scree-test | mysql | utf8mb4_0900_ai_ci | TRADITIONAL"
	state := func(conn *sql.Conn) string {
		return printed(conn, "SELECT VERSION(), @@scree_compatibility, @@collation_server, @@explain_format")
	}
	old := session(other)
	for _, text := range []string{
		"CREATE TABLE t (s VARCHAR(5) CHARSET utf8 PRIMARY KEY, g INT AS (CONVERT(s USING latin1) = 'A'), KEY (g))",
		"INSERT INTO t (s) VALUES ('a'), ('A')",
		"CREATE FUNCTION f(s CHAR(1) CHARSET latin1) RETURNS INT DETERMINISTIC RETURN (s = 'A') /*!90000 + 10 */",
	} {
		require.Equal(t, "ok", printed(old, text))
	}
	require.Equal(t, "ok", printed(session(serverOf(t)), "SET GLOBAL scree_compatibility = 'mysql'"))
	adopted := session(other)
	require.Equal(t, none, state(old))
	require.Equal(t, "mysql", printed(old, "SELECT @@global.scree_compatibility"))
	require.Equal(t, mysqlMode, state(adopted))
	require.Equal(t, mysqlMode, state(session(serverOf(t))))
	for range 3 {
		const query = "SELECT s, g, COLLATION(s), f(s) FROM t WHERE s = 'a'"
		require.Equal(t, "a | 0 | utf8_bin | 10", printed(old, query))
		require.Equal(t, "a | 0 | utf8mb3_bin | 10", printed(adopted, query))
	}
	require.Equal(t, "ok", printed(adopted, "ADMIN CHECK TABLE t"))

	cfg := other.cfg
	cfg.GatewayID, cfg.ServerVersion = "later", "9.1.0"
	require.Equal(t, strings.Replace(mysqlMode, "8.4.0", "9.1.0", 1), state(session(startGateway(t, cfg))))

	require.Equal(t, "ok", printed(adopted, "SET GLOBAL scree_compatibility = DEFAULT"))
	require.Equal(t, none, state(session(serverOf(t))))
	require.Equal(t, mysqlMode, state(adopted))
	for text, code := range map[string]uint16{
		"SET scree_compatibility = 'mysql'":          mysql.ErrGlobalVariable,
		"SET INSTANCE scree_compatibility = 'mysql'": mysql.ErrNotSupportedYet,
		"SET GLOBAL scree_compatibility = 'oracle'":  mysql.ErrWrongValueForVar,
	} {
		_, err := old.ExecContext(t.Context(), text)
		requireCode(t, code, err)
	}
}

// An insert gets a greater id than those that have returned before it, also at other gateways and under contention.
func TestAutoIncrementIncreasesAcrossGateways(t *testing.T) {
	parallel(t)
	root := mustLogin(t, serverOf(t), "root", "", "test")
	servers := []*Server{serverOf(t), secondGateway(t)}
	runAll(t, root, "create table t (id int primary key auto_increment)", "insert into t values ()")
	runAll(t, mustLogin(t, servers[1], "root", "", "test"), "insert into t values ()")
	var returned atomic.Int64
	var clients errgroup.Group
	for i := range 6 {
		db := mustLogin(t, servers[i%2], "root", "", "test")
		clients.Go(func() error {
			for range 25 {
				before := returned.Load()
				res, err := db.ExecContext(t.Context(), "insert into t values ()")
				if err != nil {
					return err
				}
				id, err := res.LastInsertId()
				if err != nil || id <= before {
					return errors.Join(err, fmt.Errorf("the id %d follows %d", id, before))
				}
				returned.Store(id)
			}
			return nil
		})
	}
	require.NoError(t, clients.Wait())

	// A rebuilt table does not reuse the ids of deleted rows, whichever gateway has generated them.
	for i, server := range servers {
		runAll(t, mustLogin(t, server, "root", "", "test"), "insert into t values ()")
		last := queryString(t, root, "select max(id) from t")
		runAll(t, root, "delete from t", fmt.Sprint("alter table t partition by hash (id) partitions ", i+2),
			"insert into t values ()")
		require.Equal(t, "1", queryString(t, root, "select id > "+last+" from t"))
	}
}
