package sql

import (
	"database/sql"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/sql-gateway/planclient"
	"github.com/scree-db/scree/tests/lib/sqltest"
	"github.com/scree-db/scree/tests/lib/testcluster"
)

// These tests check that inlined stored functions behave as interpreted ones do, in SQL and in plans.

// session is one connection.
type session struct {
	t    *testing.T
	conn *sql.Conn
}

func openSession(t *testing.T, db *sql.DB) session {
	s := session{t, sqltest.Connect(t, db)}
	s.exec("USE test", "SET time_zone = 'Europe/Berlin'")
	return s
}

func (s session) exec(statements ...string) {
	s.t.Helper()
	sqltest.Exec(s.t, s.conn, statements...)
}

// outcome is all that a client sees of a statement. After an error it has nothing else.
type outcome struct {
	types, rows, warnings []string
	err                   string
}

func (s session) query(text string) (out outcome, err error) {
	r, err := sqltest.Read(s.conn.QueryContext(s.t.Context(), text))
	for _, ct := range r.Types {
		precision, scale, _ := ct.DecimalSize()
		out.types = append(out.types, fmt.Sprint(ct.DatabaseTypeName(), precision, scale))
	}
	out.rows = r.Lines(" ", "NULL")
	return out, err
}

func (s session) run(text string) outcome {
	out, err := s.query(text)
	if err != nil {
		return outcome{err: err.Error()}
	}
	warnings, err := s.query("SHOW WARNINGS")
	require.NoError(s.t, err)
	out.warnings = slices.Sorted(slices.Values(warnings.rows))
	return out
}

// both runs a statement with and without inlining, and requires the same outcome.
func (s session) both(text string) outcome {
	s.t.Helper()
	s.exec("SET scree_disabled_optimizations = 'function_inlining'")
	interpreted := s.run(text)
	s.exec("SET scree_disabled_optimizations = ''")
	require.Equal(s.t, interpreted, s.run(text), text)
	return interpreted
}

func (s session) inlines(text string) bool {
	plan, err := s.query("EXPLAIN FORMAT=ROW " + text)
	require.NoError(s.t, err, text)
	return !strings.Contains(strings.Join(plan.rows, "\n"), "stored function")
}

func TestInlining(t *testing.T) {
	c := testcluster.Start(t, testcluster.Options{})
	s := openSession(t, c.Remote())
	s.exec("CREATE TABLE t (id INT PRIMARY KEY, n BIGINT, price DECIMAL(8,2), name VARCHAR(9), day DATE, KEY (n))",
		"INSERT INTO t VALUES (1, 1, 9.99, 'ab', '2024-01-31'), (2, 100, 0.05, 'Äö', '2024-02-29'), (3, NULL, NULL, NULL, NULL)",
		"CREATE FUNCTION odd(x INT) RETURNS INT RETURN x * 2 + 1",
		"CREATE FUNCTION tiny(x INT) RETURNS TINYINT BEGIN RETURN odd(x); END",
		"CREATE FUNCTION gross(net DECIMAL(8,2)) RETURNS DECIMAL(8,2) RETURN net * 1.19",
		"CREATE FUNCTION tag(s VARCHAR(9)) RETURNS VARCHAR(9) RETURN CONCAT('<', UPPER(TRIM(s)), '>')",
		"CREATE FUNCTION due(d DATE) RETURNS DATE RETURN d + INTERVAL 1 MONTH",
		"CREATE FUNCTION zero(x DOUBLE) RETURNS DOUBLE RETURN x - x",
		"CREATE FUNCTION counted(x INT) RETURNS INT BEGIN SET @calls = @calls + 1; RETURN x; END")
	for _, test := range []struct {
		name string
		run  func(session, *testcluster.Cluster)
	}{
		{"values", testValues}, {"refusals", testRefusals}, {"settings", testSettings}, {"privileges", testPrivileges},
		{"redefinition", testRedefinition}, {"plans", testPlans}, {"generated", testGenerated},
	} {
		t.Run(test.name, func(t *testing.T) { test.run(session{t, s.conn}, c) })
	}
}

func testValues(s session, _ *testcluster.Cluster) {
	for text, want := range map[string]string{
		"SELECT odd(n), gross(price), tag(name), due(day) FROM t ORDER BY id": "3 11.89 <AB> 2024-02-29,201 0.06 <ÄÖ> 2024-03-29," +
			"NULL NULL NULL NULL",
		"SELECT odd(price) FROM t WHERE id = 1":                       "21",
		"SELECT SUM(IF(n < 50, tiny(n), 0)) FROM t":                   "3",
		"SELECT id FROM t WHERE tiny(n) > 0 AND name LIKE '_b'":       "1",
		"SELECT a.id FROM t a JOIN t b ON a.id = b.n WHERE tiny(a.n)": "1",
		"SELECT a.id FROM t a JOIN t b ON a.id = b.n AND tiny(a.n)":   "1",
		"SELECT tiny(n) FROM t ORDER BY price DESC LIMIT 1":           "3",
		"SELECT tiny(n) FROM t LIMIT 1":                               "3",
		"SELECT tiny(100) FROM t WHERE n < 0":                         "",
		"SELECT SUM(zero(RAND())) FROM t":                             "0",
	} {
		require.True(s.t, s.inlines(text), text)
		out := s.both(text)
		require.Equal(s.t, want, out.err+strings.Join(out.rows, ","), text)
	}
	require.Equal(s.t, []string{"1"}, s.run("SELECT id FROM t FORCE INDEX (n) WHERE tiny(n) AND price > 1").rows)
	require.Contains(s.t, s.both("SELECT tiny(n) FROM t").err, "1264 (22003): Out of range value for column 'tiny()'")
	require.Contains(s.t, s.both("SELECT odd(n * 1e9) FROM t WHERE id = 2").err, "Out of range value for column 'x'")
	require.Len(s.t, s.both("SELECT gross(price + 0.001) FROM t WHERE id = 1").warnings, 2)

	plan := strings.Join(s.run("EXPLAIN FORMAT=ROW SELECT SUM(tiny(n)) FROM t WHERE gross(price) > 1").rows, "\n")
	require.Regexp(s.t, `cop\[.*test\.tiny\(.*\n.*cop\[.*test\.gross\(`, plan)

	// Parameters and results have their declared types in the interpreter, too. The values are MySQL's.
	s.exec("CREATE FUNCTION single(x FLOAT) RETURNS FLOAT RETURN x", "CREATE FUNCTION bits(x BIT(8)) RETURNS BIT(8) RETURN x",
		"CREATE FUNCTION shown(x DECIMAL(5,2)) RETURNS TEXT RETURN TRIM(COALESCE(x, 1))",
		"CREATE FUNCTION label(x ENUM('a', 'b')) RETURNS TEXT RETURN x")
	require.Equal(s.t, []string{"1234567 1 1.00 a"},
		s.both("SELECT CAST(single(n * 1234567) + 0 AS SIGNED), bits(n) + 0, shown(NULL), label(n) FROM t WHERE id = 1").rows)

	s.exec("CREATE TABLE encoded (l VARCHAR(3) CHARSET latin1, b VARBINARY(3))", "INSERT INTO encoded VALUES ('é', x'E9')",
		"CREATE FUNCTION recoded(b VARBINARY(3), l VARCHAR(3) CHARSET latin1) RETURNS TEXT RETURN CONCAT(HEX(b), l)")
	require.Equal(s.t, []string{"E9é"}, s.both("SELECT MAX(recoded(l, b)) FROM encoded").rows)

	s.exec("SET @calls = 0")
	require.Equal(s.t, []string{"0", "0", "0"}, s.run("SELECT zero(counted(id)) FROM t").rows)
	require.Equal(s.t, []string{"3"}, s.run("SELECT @calls").rows)
}

func testRefusals(s session, _ *testcluster.Cluster) {
	for i, body := range []string{
		"RETURN x + RAND() * 0", "RETURN x + @a", "RETURN x + @@auto_increment_offset", "RETURN (SELECT MAX(id) FROM t)",
		"RETURN x + YEAR(NOW()) * 0", "RETURN LENGTH(CURRENT_USER())", "RETURN x + SLEEP(0)", "RETURN counted(x)", "RETURN missing(x)",
		"RETURN ROUND(1.25, x)", "RETURN odd(x, x)",
		"RETURN refused(x)", "BEGIN DECLARE CONTINUE HANDLER FOR 1264 RETURN 0; RETURN x * 1e20; END",
	} {
		s.exec("CREATE FUNCTION refused(x INT) RETURNS INT " + body)
		require.False(s.t, s.inlines("SELECT refused(id) FROM t"), body)
		require.Empty(s.t, s.both("SELECT IF(id < 0, refused(id), 0) FROM t").err, i)
		s.exec("DROP FUNCTION refused")
	}
	s.exec("CREATE FUNCTION twice0(x INT) RETURNS INT RETURN x")
	for i := range 9 {
		s.exec(fmt.Sprintf("CREATE FUNCTION twice%d(x INT) RETURNS INT RETURN twice%d(x) + twice%[2]d(x)", i+1, i))
	}
	require.True(s.t, s.inlines("SELECT twice7(id) FROM t"))
	require.False(s.t, s.inlines("SELECT twice9(id) FROM t"))
	require.Equal(s.t, []string{"512"}, s.both("SELECT twice9(id) FROM t WHERE id = 1").rows)
}

// A body keeps the SQL mode, collation and database of its creation, and is not subject to the rules of a calling write.
func testSettings(s session, _ *testcluster.Cluster) {
	s.exec("CREATE DATABASE other", "USE other", "SET sql_mode = 'PIPES_AS_CONCAT', collation_connection = utf8mb4_general_ci",
		"CREATE FUNCTION odd(x INT) RETURNS TINYINT RETURN x || 1",
		"CREATE FUNCTION lenient(x INT) RETURNS VARCHAR(20) RETURN odd(x) || ':' || (HEX(x) = '1' AND 'a' = 'A') || IFNULL(x / 0, '')",
		"CREATE FUNCTION undated(x INT) RETURNS DATE RETURN CAST(x * 0 AS DATE)",
		"SET sql_mode = DEFAULT, collation_connection = utf8mb4_bin", "USE test", "CREATE TABLE copy (s VARCHAR(20))")
	const text = "SELECT other.lenient(n) FROM t WHERE id < 3"
	require.True(s.t, s.inlines(text))
	require.Equal(s.t, []string{"11:1", "127:0"}, s.both(text).rows)
	require.Equal(s.t, []string{"0000-00-00"}, s.both("SELECT other.undated(id) FROM t WHERE id = 1").rows)
	s.exec("INSERT INTO copy " + text)
	require.Equal(s.t, []string{"11:1", "127:0"}, s.run("SELECT s FROM copy ORDER BY s").rows)
}

func testPrivileges(s session, c *testcluster.Cluster) {
	s.exec("CREATE USER caller, author", "GRANT SELECT ON test.* TO caller",
		"CREATE DEFINER = author FUNCTION as_definer(x INT) RETURNS INT RETURN odd(x)",
		"CREATE FUNCTION as_invoker(x INT) RETURNS INT SQL SECURITY INVOKER RETURN odd(x)")
	db, err := sql.Open("mysql", strings.Replace(c.DSN("test"), "root", "caller", 1))
	require.NoError(s.t, err)
	s.t.Cleanup(func() { require.NoError(s.t, db.Close()) })
	caller := openSession(s.t, db)
	const definer, invoker = "SELECT SUM(as_definer(id)) FROM t", "SELECT SUM(as_invoker(id)) FROM t"
	require.Contains(s.t, caller.both(definer).err, "execute command denied to user 'caller'")
	s.exec("GRANT EXECUTE ON FUNCTION as_definer TO caller", "GRANT EXECUTE ON FUNCTION as_invoker TO caller")
	require.Contains(s.t, caller.both(definer).err, "execute command denied to user 'author'")
	s.exec("GRANT EXECUTE ON FUNCTION odd TO author")
	require.True(s.t, caller.inlines(definer))
	require.Equal(s.t, []string{"15"}, caller.both(definer).rows)
	require.Contains(s.t, caller.both(invoker).err, "execute command denied to user 'caller'")
	s.exec("DROP USER author")
	require.Contains(s.t, caller.both(definer).err, "1449")
}

func testRedefinition(s session, _ *testcluster.Cluster) {
	s.exec("CREATE FUNCTION step(x INT) RETURNS INT RETURN x + 1", "CREATE FUNCTION outermost(x INT) RETURNS INT RETURN step(x)",
		"PREPARE p FROM 'SELECT outermost(id), outermost(?) FROM t WHERE id = 1'", "SET @a = 5")
	for range 3 {
		require.Equal(s.t, []string{"2 6"}, s.run("EXECUTE p USING @a").rows)
	}
	s.exec("DROP FUNCTION step")
	require.Contains(s.t, s.run("EXECUTE p USING @a").err, "1305")
	s.exec("CREATE FUNCTION step(x INT) RETURNS INT RETURN x + 10")
	require.Equal(s.t, []string{"11 15"}, s.run("EXECUTE p USING @a").rows)
}

func testPlans(s session, c *testcluster.Cluster) {
	txn, err := c.Client.Begin(s.t.Context())
	require.NoError(s.t, err)
	require.NoError(s.t, txn.Set([]byte("order/1"), []byte(`{"net": 100}`)))
	require.NoError(s.t, txn.Commit(s.t.Context()))
	s.exec("CREATE FUNCTION endless(x INT) RETURNS INT RETURN endless(x)")
	for plan, want := range map[string]string{
		`"test.t", "where": "odd(n) < 9", "select": ["CONCAT(SUM(tiny(n)))"]`:    `["3"]`,
		`"test.t", "where": "id < 3", "select": ["other.lenient(n)"]`:            `["11:1" "127:0"]`,
		`{"prefix": "order/"}, "select": ["CONCAT(test.gross(value->'$.net'))"]`: `["119.00"]`,
		`{"prefix": "order/"}, "select": ["odd(1)"]`:                             "FUNCTION odd does not exist",
		`"test.t", "select": ["tiny(n)"]`:                                        "Out of range value",
		`"test.t", "select": ["counted(n)"]`:                                     "is not one RETURN",
		`"test.t", "select": ["endless(n)"]`:                                     "Recursive stored functions",
	} {
		got := ""
		for record, err := range planclient.Run(s.t.Context(), c.Client, `{"from": `+plan+`}`) {
			if err != nil {
				got = err.Error()
				break
			}
			got += record.Column(0).String()
		}
		require.Contains(s.t, got, want, plan)
	}
}
