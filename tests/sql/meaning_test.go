package sql

import (
	"database/sql"
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/tests/lib/sqlgen/corner"
	"github.com/scree-db/scree/tests/lib/sqltest"
	"github.com/scree-db/scree/tests/lib/testcluster"
)

var meaningExprs = flag.Int("expressions", 150, "the number of generated expressions in TestOneMeaning")

// onceDiffering are expressions that tables of 0.8.0 compute otherwise than queries do.
var onceDiffering = []string{
	"FIND_IN_SET('b', c_se)", "JSON_ARRAY(c_n1 / 3)", "GREATEST(c_gc, UPPER(c_gc))", "TIMEDIFF(c_dt, c_da)", "c_tm < '9'",
	"c_js BETWEEN 0 AND 2", "WEIGHT_STRING(c_vb AS BINARY(4))", "CHARSET(CONVERT(c_n1 USING utf8mb3))",
	"CASE c_yr WHEN 24 THEN 1 ELSE 0 END", "c_tm = TIMESTAMP '2001-01-01 12:30:00'", "(c_s1, 1) IN ((0, 1), (12, 1))",
}

// TestOneMeaning computes generated expressions in a query, and expects the same values from virtual and stored columns, their
// indexes, a check, a default, a view and a materialized view.
func TestOneMeaning(t *testing.T) {
	parallelSlow(t)
	cluster := testcluster.Start(t, testcluster.Options{})
	conn := sqltest.Connect(t, cluster.DB, "SET NAMES utf8mb4", "SET sql_mode = ''", "SET time_zone = '+00:00'")
	statements := corner.NewTable().Statements()
	sqltest.Exec(t, conn, statements...)
	r := rand.New(rand.NewPCG(*keysSeed, 9))
	exprs, g := slices.Clone(onceDiffering), corner.New(r)
	for range *meaningExprs {
		exprs = append(exprs, g.Expression(corner.Templates[r.IntN(len(corner.Templates))], r.IntN(2)))
	}
	var stored []string
	for i, e := range exprs {
		if e = "MD5(CONCAT(" + e + "))"; compareInTable(t, conn, statements[0], e) {
			stored = append(stored, e)
		} else {
			require.GreaterOrEqual(t, i, len(onceDiffering), "%s cannot be stored", e)
		}
	}
	require.Greater(t, len(stored), len(exprs)*2/3)
	for batch := range slices.Chunk(stored, 20) {
		compareInViews(t, conn, batch)
	}
}

// compareInTable reports whether a table may have the expression e, and a query computes it for all rows.
// create makes the table corner.
func compareInTable(t *testing.T, conn *sql.Conn, create, e string) bool {
	if _, err := sqltest.Read(conn.QueryContext(t.Context(), "SELECT "+e+" FROM corner")); err != nil {
		return false
	}
	create = strings.Replace(strings.TrimSuffix(create, ")"), "corner", "computed", 1) + strings.ReplaceAll(`, want CHAR(32),
		v CHAR(32) AS (EXPR) VIRTUAL, s CHAR(32) AS (EXPR) STORED, d CHAR(32) DEFAULT (EXPR), KEY by_v (v), KEY by_e ((EXPR)),
		CHECK (CAST(EXPR AS BINARY) <=> want))`, "EXPR", e)
	switch err := sqltest.Try(conn, create); sqltest.Code(err) {
	case 3102, 3763: // not deterministic
		return false
	default:
		require.NoError(t, err, e)
	}
	defer sqltest.Exec(t, conn, "DROP TABLE computed")
	columns := "id, " + strings.Join(corner.ColumnNames(), ", ")
	err := sqltest.Try(conn, fmt.Sprintf("INSERT INTO computed (%s, want) SELECT %[1]s, %s FROM corner", columns, e))
	if sqltest.Code(err) == 1235 || !assert.NoError(t, err, e) { // 1235: the value depends on the current date
		return false
	}
	want := sqltest.Query(t, conn, "SELECT id, want FROM computed WHERE want >= '' ORDER BY id").Lines(" ", "NULL")
	for _, query := range []string{
		"SELECT id, v FROM computed IGNORE INDEX (by_v, by_e) WHERE v >= ''",
		"SELECT id, v FROM computed FORCE INDEX (by_v) WHERE v >= ''",
		"SELECT id, s FROM computed WHERE s >= ''", "SELECT id, d FROM computed WHERE d >= ''",
		"SELECT id, " + e + " FROM computed FORCE INDEX (by_e) WHERE " + e + " >= ''",
	} {
		assert.Equal(t, want, sqltest.Query(t, conn, query+" ORDER BY id").Lines(" ", "NULL"), "%s: %s", e, query)
	}
	assert.NoError(t, sqltest.Try(conn, "ADMIN CHECK TABLE computed"), e)
	return true
}

func compareInViews(t *testing.T, conn *sql.Conn, exprs []string) {
	query := "SELECT id"
	for i, e := range exprs {
		query += fmt.Sprintf(", %s AS e%d", e, i)
	}
	query += " FROM corner"
	want := sqltest.Query(t, conn, query+" ORDER BY id").Texts("NULL")
	for _, kind := range []string{"VIEW", "MATERIALIZED VIEW"} {
		sqltest.Exec(t, conn, "CREATE "+kind+" computed AS "+query)
		got := sqltest.Query(t, conn, "SELECT * FROM computed ORDER BY id").Texts("NULL")
		require.Len(t, got, len(want))
		for i, e := range exprs {
			same := func(a, b []string) bool { return a[i+1] == b[i+1] }
			assert.True(t, slices.EqualFunc(want, got, same), "%s in a %s", e, kind)
		}
		sqltest.Exec(t, conn, "DROP "+kind+" computed")
	}
}
