package judge

import (
	"testing"

	wireclient "github.com/go-mysql-org/go-mysql/client"
	"github.com/go-sql-driver/mysql"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/tests/lib/sqlgen/corner"
)

// testTimeOfDay compares a TIME with DATETIME parameters, whose dates do not count.
func testTimeOfDay(t *testing.T, dsn string) {
	config := must(mysql.ParseDSN(dsn))
	conn, err := wireclient.Connect(config.Addr, config.User, config.Passwd, "")
	require.NoError(t, err)
	defer conn.Close()
	const query = "SELECT CONCAT(t = ?, t > ?, t BETWEEN ? AND ?) FROM (SELECT TIME'09:30:00' AS t LIMIT 1) d"
	for clock, want := range map[string]string{"09:30:00": "101", "23:00:00": "000", "08:00:00": "010"} {
		v := packedTime(corner.Value{Literal: "TIMESTAMP'1970-01-01 " + clock + "'"})
		result, err := conn.Execute(query, v, v, v, v)
		require.NoError(t, err)
		assert.Equal(t, want, must(result.GetString(0, 0)), clock)
	}
}

// testWindowCounts passes the counts of window functions as text, as many drivers do.
func testWindowCounts(c *client) {
	const query = `SELECT SUM(n) OVER (w ROWS ? PRECEDING), NTILE(?) OVER w, LAG(n, ?) OVER w, NTH_VALUE(n, ?) OVER w
		FROM (SELECT 1 AS n UNION SELECT 2 UNION SELECT 3) t WINDOW w AS (ORDER BY n) ORDER BY n`
	run := func(rows string) string {
		return c.outcome(c.conn.QueryContext(c.t.Context(), query, rows, "2", "2", "2"))
	}
	assert.Equal(c.t, "[1|1|NULL|NULL 3|1|NULL|2 5|2|1|2]", run("1"))
	for _, invalid := range []string{"-1", "1.5", "x"} {
		assert.Contains(c.t, run(invalid), "error", invalid)
	}
}

// testStoredExpressions checks that a generated GREATEST has the value of a query's, and that its index is usable.
func testStoredExpressions(c *client) {
	c.must("CREATE TABLE pairs (a VARCHAR(9), b VARCHAR(9), g VARCHAR(9) AS (GREATEST(a, b)), KEY by_greatest (g))",
		"INSERT INTO pairs (a, b) VALUES ('a', 'A')")
	const query = "SELECT g, GREATEST(a, b) FROM pairs FORCE INDEX (by_greatest) WHERE GREATEST(a, b) = 'a'"
	assert.Equal(c.t, "[A|A]", c.try(query))
	assert.Regexp(c.t, `IndexRangeScan|\|ref\|`, c.try("EXPLAIN "+query))
}

// testBinaryData passes bytes that are not text through a derived table, where MySQL loses or refuses them.
func testBinaryData(c *client) {
	c.must("PREPARE p FROM 'SELECT HEX(x) FROM (SELECT ? AS x UNION SELECT ?) d ORDER BY 1'")
	for _, pair := range [][2]string{{"61", "FF"}, {"01", "02"}} {
		c.must("SET @a = x'" + pair[0] + "', @b = x'" + pair[1] + "'")
		assert.Equal(c.t, "["+pair[0]+" "+pair[1]+"]", c.try("EXECUTE p USING @a, @b"))
	}
}
