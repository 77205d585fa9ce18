package sql

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/go-sql-driver/mysql"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/internal/tpch"
	"github.com/scree-db/scree/tests/lib/sqltest"
	"github.com/scree-db/scree/tests/lib/testcluster"
)

// TestComputed runs random DML on tables with random generated columns, indexes on them, expression indexes and a CHECK constraint.
// A plain table receives the same DML, and queries on it inline the generation expressions. Results must match whichever index is
// used. With -judge the plain table is on the reference server.
func TestComputed(t *testing.T) {
	parallelSlow(t)
	cluster := testcluster.Start(t, testcluster.Options{})
	for i := range *keysTables {
		seed := *keysSeed + uint64(i)
		t.Run(fmt.Sprintf("seed=%d", seed), func(t *testing.T) {
			c := &computedTest{T: t, r: rand.New(rand.NewPCG(seed, 1))}
			c.ours = connectKeyed(t, cluster.DB)
			c.reference = c.ours
			if *judge != "" {
				c.reference = connectKeyed(t, server(t))
			}
			c.run()
		})
	}
}

// formula is a generation expression and its column type. cast, if set, converts the expression to that type in a query.
type formula struct{ columnType, text, cast string }

var formulas = []formula{
	{"INT", "a + b", ""},
	{"BIGINT", "a * 3 - b", ""},
	{"DECIMAL(12,2)", "a / 4", "CAST(%s AS DECIMAL(12,2))"},
	{"VARCHAR(60)", "CONCAT(s, '-', a)", ""},
	{"VARCHAR(20)", "LOWER(s)", ""},
	{"INT", "CHAR_LENGTH(s)", ""},
	{"INT", "YEAR(d)", ""},
	{"DATE", "d + INTERVAL a DAY", ""},
	{"INT", "CAST(j->>'$.n' AS SIGNED)", ""},
	{"VARCHAR(20)", "j->>'$.t'", ""},
	{"INT", "a > b", ""},
	{"INT", "COALESCE(a, b, 0)", ""},
	{"INT", "CASE WHEN a > 2 THEN b END", ""},
	{"CHAR(8)", "LEFT(s, 3)", "TRIM(TRAILING FROM %s)"},
	{"YEAR", "2000 + a", ""},
}

type computedTest struct {
	*testing.T
	r               *rand.Rand
	ours, reference *sql.Conn
	definition      string
	generated       []string // the expressions of columns g0, g1 ...
	check           string
	id              int
}

func (c *computedTest) run() {
	c.create()
	plain := "CREATE TABLE plain (id INT PRIMARY KEY, a INT, b INT, s VARCHAR(20), d DATE, j JSON)"
	require.NoError(c, exec(c.ours, c.definition), c.definition)
	require.NoError(c, exec(c.reference, plain))
	for range 60 {
		c.change()
		c.compare(c.condition())
	}
	for i := range c.generated { // covers all entries of each index
		c.compare(fmt.Sprintf("(%s IS NULL OR %[1]s IS NOT NULL)", c.column(i)))
	}
}

// create generates a random table definition. A generated column may refer to the previous one.
func (c *computedTest) create() {
	def := []string{"id INT PRIMARY KEY", "a INT", "b INT", "s VARCHAR(20)", "d DATE", "j JSON"}
	var keys []string
	for i := range 5 {
		f := formulas[c.r.IntN(len(formulas))]
		text, expr := f.text, f.text
		if f.cast != "" {
			expr = fmt.Sprintf(f.cast, expr)
		}
		if i > 0 && c.r.IntN(4) == 0 {
			f.columnType, text = "VARCHAR(90)", fmt.Sprintf("CONCAT('<', g%d, '>')", i-1)
			expr = "CONCAT('<', " + c.generated[i-1] + ", '>')"
		}
		def = append(def, fmt.Sprintf("g%d %s AS (%s) %s", i, f.columnType, text, []string{"VIRTUAL", "STORED"}[c.r.IntN(2)]))
		c.generated = append(c.generated, "("+expr+")")
		switch c.r.IntN(4) {
		case 0:
			keys = append(keys, fmt.Sprintf("KEY k%d (g%[1]d)", i))
		case 1:
			keys = append(keys, fmt.Sprintf("KEY k%d (g%[1]d, a)", i))
		}
	}
	keys = append(keys, "KEY e1 ((a * 2), b)", "KEY e2 ((UPPER(s)))")
	c.check = []string{"a < 9", "a + b < 17", "s <> 'zz'", "g0 IS NULL OR a <> 8"}[c.r.IntN(4)]
	c.definition = "CREATE TABLE computed (" + strings.Join(slices.Concat(def, keys),
		", ") + ", CONSTRAINT ck CHECK (" + c.check + "))"
}

func (c *computedTest) column(i int) string { return fmt.Sprintf("g%d", i) }

// plain rewrites SQL text for the plain table by inlining the generation expressions.
func (c *computedTest) plain(text string) string {
	for i, expr := range c.generated {
		text = strings.ReplaceAll(text, c.column(i), expr)
	}
	return text
}

func (c *computedTest) value(column string) string {
	if c.r.IntN(8) == 0 {
		return "NULL"
	}
	switch column {
	case "a", "b":
		return fmt.Sprint(c.r.IntN(11) - 1)
	case "s":
		return []string{"''", "'x'", "'Ab c'", "'zz'", "'ab C'", "'é'", "'Q9'"}[c.r.IntN(7)]
	case "d":
		return fmt.Sprintf("'%d-02-28'", 2019+c.r.IntN(3))
	default:
		return fmt.Sprintf(`'{"n": %d, "t": "T%d"}'`, c.r.IntN(5), c.r.IntN(5))
	}
}

// condition returns a random predicate on a generated column, an indexed expression or a base column.
func (c *computedTest) condition() string {
	op := []string{"=", "<", ">=", "<>"}[c.r.IntN(4)]
	switch n := c.r.IntN(8); {
	case n < 5:
		var text sql.NullString
		row := c.reference.QueryRowContext(context.Background(), "SELECT "+c.generated[n]+" FROM plain ORDER BY RAND() LIMIT 1")
		if err := row.Scan(&text); err != nil || !text.Valid {
			return c.column(n) + " IS NULL"
		}
		return c.column(n) + " " + op + " '" + text.String + "'"
	case n == 5:
		return fmt.Sprintf("a * 2 %s %d", op, c.r.IntN(20))
	case n == 6:
		return fmt.Sprintf("UPPER(s) %s %s", op, strings.ToUpper(c.value("s")))
	default:
		return "a " + op + " " + c.value("a")
	}
}

// change runs a random DML statement on both tables. A statement that violates the constraint must fail without effect.
func (c *computedTest) change() {
	var stmt string
	switch c.r.IntN(6) {
	case 0:
		stmt = "DELETE FROM computed WHERE " + c.condition() + " AND id % 3 = 0"
	case 1, 2:
		col := []string{"a", "b", "s", "d", "j"}[c.r.IntN(5)]
		stmt = fmt.Sprintf("UPDATE computed SET %s = %s WHERE %s", col, c.value(col), c.condition())
	default:
		rows := make([]string, 1+c.r.IntN(3))
		for i := range rows {
			c.id++
			rows[i] = fmt.Sprintf("(%d, %s, %s, %s, %s, %s)", c.id, c.value("a"), c.value("b"), c.value("s"), c.value("d"),
				c.value("j"))
		}
		stmt = "INSERT INTO computed (id, a, b, s, d, j) VALUES " + strings.Join(rows, ", ")
	}
	failure := exec(c.ours, stmt)
	require.NoError(c, exec(c.reference, "BEGIN"))
	require.NoError(c, exec(c.reference, strings.Replace(c.plain(stmt), "computed", "plain", 1)), stmt)
	broken := c.rows(c.reference, "SELECT id FROM plain WHERE NOT ("+c.plain(c.check)+")")
	if failure == nil {
		require.Empty(c, broken, "%s\n%s", c.definition, stmt)
		require.NoError(c, exec(c.reference, "COMMIT"))
		return
	}
	var e *mysql.MySQLError
	require.True(c, errors.As(failure, &e) && e.Number == 3819, "%s\n%s\n%v", c.definition, stmt, failure)
	require.NotEmpty(c, broken, "%s\n%s", c.definition, stmt)
	require.NoError(c, exec(c.reference, "ROLLBACK"))
}

// compare checks that a predicate selects the same rows in both tables.
func (c *computedTest) compare(where string) {
	query := "SELECT id, a, b, s, d, g0, g1, g2, g3, g4 FROM %s WHERE " + where
	got := c.rows(c.ours, fmt.Sprintf(query, "computed"))
	want := c.rows(c.reference, c.plain(fmt.Sprintf(query, "plain")))
	slices.Sort(got)
	slices.Sort(want)
	require.Equal(c, want, got, "%s\n%s", c.definition, where)
}

func (c *computedTest) rows(conn *sql.Conn, query string) []string {
	rows, err := tpch.Rows(context.Background(), conn, query)
	require.NoError(c, err, "%s\n%s", c.definition, query)
	return rows
}

var exec = sqltest.Try

// TestExpressionsFindIndexes checks that a predicate on an indexed expression becomes an index range scan.
func TestExpressionsFindIndexes(t *testing.T) {
	parallel(t)
	conn := connectKeyed(t, testcluster.Start(t, testcluster.Options{}).DB)
	require.NoError(t, exec(conn, "CREATE TABLE t (id INT PRIMARY KEY, a INT, s VARCHAR(20), j JSON, v INT AS (a * 2), "+
		"KEY kv (v), KEY ks ((LOWER(s))), KEY kj ((CAST(j->>'$.n' AS UNSIGNED))))"))
	for condition, index := range map[string]string{
		"v = 40":         "kv",
		"a * 2 < 40":     "kv",
		"LOWER(s) = 'x'": "ks",
		"CAST(JSON_UNQUOTE(JSON_EXTRACT(j, '$.n')) AS UNSIGNED) BETWEEN 3 AND 5": "kj",
	} {
		plan, err := tpch.Rows(context.Background(), conn, "EXPLAIN FORMAT=ROW SELECT * FROM t FORCE INDEX ("+index+") WHERE "+condition)
		require.NoError(t, err)
		require.Contains(t, strings.Join(plan, "\n"), "IndexRangeScan", condition)
	}
}
