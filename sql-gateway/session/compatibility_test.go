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

// A change of the default collations reaches the new sessions of all gateways at once. Open sessions and existing definitions keep
// what they have, although the sessions share cached plans.
func TestDefaultCollations(t *testing.T) {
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
	const (
		state = "SELECT @@scree_default_collations, @@collation_server, COLLATION(CONVERT('a' USING latin1))"
		text  = `CONCAT_WS(' ', COLLATION(CONVERT('a' USING latin1)), COLLATION(_utf8mb4'a'), COLLATION(USER()), COLLATION(UUID()),
			COLLATION(CAST('a' AS CHAR CHARACTER SET ascii)))`
	)
	// define returns a query of the objects that it creates.
	define := func(conn *sql.Conn, n string) string {
		do(t, conn, "CREATE VIEW v"+n+" AS SELECT "+text+" c",
			"CREATE FUNCTION f"+n+"(s CHAR(1) CHARSET latin1) RETURNS TEXT NO SQL RETURN CONCAT(COLLATION(s), ' ', "+text+")",
			"CREATE FUNCTION inlined"+n+"(s CHAR(1)) RETURNS INT DETERMINISTIC RETURN CONVERT(s USING latin1) = _latin1'A'",
			"CREATE TABLE t"+n+" (c TEXT)", "CREATE TRIGGER g"+n+" BEFORE INSERT ON t"+n+" FOR EACH ROW SET NEW.c = "+text)
		return strings.ReplaceAll("SELECT c, f#('a'), inlined#('a'), (SELECT GROUP_CONCAT(DISTINCT c) FROM t#) FROM v#", "#", n)
	}
	caseless := session(other)
	first := define(caseless, "1")
	do(t, session(serverOf(t)), "SET GLOBAL scree_default_collations = 'binary'")
	binary := session(other)
	second := define(binary, "2")
	do(t, binary, "SET GLOBAL default_collation_for_utf8mb4 = utf8mb4_general_ci")
	for _, conn := range []*sql.Conn{caseless, binary, session(other), caseless} {
		do(t, conn, "INSERT INTO t1 VALUES ()", "INSERT INTO t2 VALUES ()")
		want := "latin1_swedish_ci utf8mb4_0900_ai_ci utf8mb3_general_ci utf8mb3_general_ci ascii_general_ci"
		require.Equal(t, want+" | latin1_swedish_ci "+want+" | 1 | "+want, printed(conn, first))
		want = "latin1_bin utf8mb4_general_ci utf8mb4_general_ci utf8mb4_general_ci ascii_bin" // the connection's are general_ci
		require.Equal(t, want+" | latin1_bin "+want+" | 0 | "+want, printed(conn, second))
	}
	require.Equal(t, "mysql | utf8mb4_0900_ai_ci | latin1_swedish_ci", printed(caseless, state))
	require.Equal(t, "binary | utf8mb4_bin | latin1_bin", printed(binary, state))

	do(t, binary, "CREATE TABLE dumped (a INT) COLLATE latin1_swedish_ci")
	require.Contains(t, printed(binary, "SHOW CREATE TABLE dumped"), "CHARSET=latin1 COLLATE=latin1_swedish_ci")
	require.NotContains(t, printed(caseless, "SHOW CREATE TABLE dumped"), "COLLATE")

	do(t, binary, "SET GLOBAL scree_default_collations = DEFAULT")
	require.Equal(t, "mysql | utf8mb4_0900_ai_ci | latin1_swedish_ci", printed(session(serverOf(t)), state))
	for text, code := range map[string]uint16{
		"SET scree_default_collations = 'mysql'":          mysql.ErrGlobalVariable,
		"SET INSTANCE scree_default_collations = 'mysql'": mysql.ErrNotSupportedYet,
		"SET GLOBAL scree_default_collations = 'oracle'":  mysql.ErrWrongValueForVar,
		"SET GLOBAL scree_compatibility = 'none'":         mysql.ErrUnknownSystemVariable,
		"SET scree_range_locks = OFF":                     mysql.ErrUnknownSystemVariable,
	} {
		_, err := binary.ExecContext(t.Context(), text)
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
