package sql

import (
	"database/sql"
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/tests/lib/sqltest"
)

// Answers depend neither on the regions and workers that compute them, nor on the memory that a query may use.
func TestStableAnswers(t *testing.T) {
	conn := connect(t, server(t), "CREATE DATABASE script")
	sqltest.Exec(t, conn, "SET sql_mode = ''")
	sqltest.Exec(t, conn, "CREATE TABLE s (id INT PRIMARY KEY, g INT, k INT, x DOUBLE, odd INT, body VARCHAR(300), KEY (k))",
		`INSERT INTO s SELECT n, n % 7, CRC32(n) % 1000, CRC32(-n) % 100000 / 100, IF(n < 1000 OR n % 2 = 0, NULL, n),
		REPEAT(SHA2(n, 256), 4) FROM generate_series(0, 5999) AS g (n)`)
	floats := []string{
		"SELECT g, SUM(x), AVG(x), VAR_POP(x), STDDEV_SAMP(id), CORR(x, id), REGR_AVGX(id, x) FROM s GROUP BY g WITH ROLLUP ORDER BY g",
		"SELECT SUM(DISTINCT x), SUM(POW(-1.1, id % 900)), COUNT(*) FROM s",
		"SELECT id DIV 700 d, SUM(x) FROM s GROUP BY d HAVING SUM(x) > 350000 ORDER BY d",
		"SELECT b.g, SUM(a.x) FROM s a JOIN s b ON b.id = a.k GROUP BY b.g ORDER BY 1",
	}
	inOneRegion := answers(t, conn, "DO 0", floats)
	sqltest.Exec(t, conn, "SPLIT TABLE s BETWEEN (0) AND (6000) REGIONS 6")
	for _, disabled := range []string{"all", "size_thresholds", ""} {
		assert.Equal(t, inOneRegion, answers(t, conn, "SET scree_disabled_optimizations = '"+disabled+"'", floats), disabled)
	}
	for name, test := range map[string]func(*testing.T, *sql.Conn){
		"groups": testGroupsShowOneRow, "pages": testPagesWithoutOrder, "spills": testStoredRowsSpill, "statements": testPlainMeanings,
	} {
		t.Run(name, func(t *testing.T) { test(t, conn) })
	}
}

func expectRows(t *testing.T, conn *sql.Conn, want map[string]string) {
	for query, rows := range want {
		assert.Equal(t, rows, strings.Join(answers(t, conn, "DO 0", []string{query})[0], ","), query)
	}
}

func testGroupsShowOneRow(t *testing.T, conn *sql.Conn) {
	const isRow = "SELECT COUNT(*), SUM(odd <=> IF(id < 1000 OR id %% 2 = 0, NULL, id)) FROM (%s) x"
	expectRows(t, conn, map[string]string{
		fmt.Sprintf(isRow, "SELECT id, odd FROM s WHERE id < 1000 OR id % 2 GROUP BY g"):                                     "7\t7",
		fmt.Sprintf(isRow, "SELECT id, odd, COUNT(*) FROM s WHERE body > '' AND (id = 5 OR id % 2000 = 1999)"):               "1\t1",
		fmt.Sprintf(isRow, "SELECT * FROM (SELECT * FROM s WHERE id < 99 UNION ALL SELECT * FROM s WHERE odd) u GROUP BY g"): "7\t7",
		"SELECT id, COUNT(*) FROM s WHERE odd = 5999":                                                                        "5999\t1",
	})
}

func testPagesWithoutOrder(t *testing.T, conn *sql.Conn) {
	for _, query := range []string{
		"SELECT id FROM s WHERE g = 3", "SELECT SQL_CALC_FOUND_ROWS id FROM s WHERE g = 3",
		"SELECT id, x FROM s FORCE INDEX (k) WHERE k < 140", "SELECT id, x FROM s FORCE INDEX (k) WHERE k >= 0 AND g = 3",
		"SELECT id FROM s WHERE g = 3 AND id % 2 UNION ALL SELECT id FROM s WHERE g = 4 AND id % 2",
	} {
		var paged []string
		for offset := 0; offset < 1000; offset += 50 {
			paged = append(paged, answers(t, conn, "DO 0", []string{fmt.Sprintf("%s LIMIT 50 OFFSET %d", query, offset)})[0]...)
		}
		assert.ElementsMatch(t, answers(t, conn, "DO 0", []string{query})[0], paged, query)
	}
	// The first rows are cheaper by the index, and the last ones by a scan of the table.
	sqltest.Exec(t, conn, "CREATE TABLE paged (id INT PRIMARY KEY, k INT, u VARCHAR(20), KEY (k))",
		"INSERT INTO paged SELECT n, n * 7919 % 101, CONCAT('é', n) FROM generate_series(0, 599) AS g (n)", "ANALYZE TABLE paged")
	for _, query := range []string{"SELECT * FROM paged WHERE k > 5", "SELECT * FROM paged WHERE k BETWEEN 10 AND 30"} {
		var paged []string
		for offset := 0; offset < 600; offset += 8 {
			paged = append(paged, answers(t, conn, "DO 0", []string{fmt.Sprintf("%s LIMIT 8 OFFSET %d", query, offset)})[0]...)
		}
		assert.ElementsMatch(t, answers(t, conn, "DO 0", []string{query})[0], paged, query)
	}
}

func testStoredRowsSpill(t *testing.T, conn *sql.Conn) {
	sqltest.Exec(t, conn, "SET tidb_mem_quota_query = 1 << 20")
	defer sqltest.Exec(t, conn, "SET tidb_mem_quota_query = DEFAULT")
	const rounds = "WITH RECURSIVE r AS (SELECT id, body, 0 n FROM s UNION %s FROM r WHERE n < 3) " +
		"SELECT COUNT(*), SUM(LENGTH(body)) FROM r"
	const sums = "WITH c AS (SELECT body, SUM(g) n FROM s GROUP BY body) "
	expectRows(t, conn, map[string]string{
		sums + "SELECT COUNT(*) FROM c WHERE n > (SELECT AVG(n) FROM c WHERE body > '')":                          "3428",
		fmt.Sprintf(rounds, "ALL SELECT id, body, n + 1"):                                                         "24000\t6144000",
		fmt.Sprintf(rounds, "SELECT id, body, (n + 1) % 3"):                                                       "18000\t4608000",
		"SELECT SUM(body = last) FROM (SELECT body, MAX(body) OVER (PARTITION BY id DIV 2, g < 9) last FROM s) w": "3000",
		"SELECT SUM(body = last) FROM (SELECT body, MAX(body) OVER (PARTITION BY k) last FROM s) w":               "999",
	})
}

func testPlainMeanings(t *testing.T, conn *sql.Conn) {
	sqltest.Exec(t, conn, "CREATE TABLE j (id INT AUTO_INCREMENT PRIMARY KEY) AUTO_INCREMENT = 50 PARTITION BY HASH (id) PARTITIONS 2",
		"INSERT INTO j VALUES (), ()", "ALTER TABLE j TRUNCATE PARTITION p1, p0", "INSERT INTO j VALUES (), (), ()",
		"ALTER TABLE j TRUNCATE PARTITION p1", "INSERT INTO j VALUES ()", "SET time_zone = '+09:00'",
		"CREATE TABLE d (id INT PRIMARY KEY, body TEXT, FULLTEXT (body))", "INSERT INTO d VALUES (1, 'granite')", "ANALYZE TABLE d",
		"BEGIN", "INSERT INTO d SELECT id, 'sand' FROM s WHERE id BETWEEN 2 AND 100")
	const age = "SELECT DISTINCT TIMESTAMPDIFF(HOUR, create_time, NOW()) FROM information_schema.%s WHERE table_name = 'j'"
	expectRows(t, conn, map[string]string{
		"SELECT GROUP_CONCAT(id ORDER BY id) FROM j": "2,4", fmt.Sprintf(age, "tables"): "0", fmt.Sprintf(age, "partitions"): "0",
		"SELECT COUNT(*) FROM s WHERE id NOT IN ((SELECT id FROM j WHERE id < 0))":              "6000",
		"SELECT 4 IN (((SELECT id FROM j))), (2, 2) IN ((SELECT id, id FROM j))":                "1\t1",
		"SELECT MATCH (body) AGAINST ('granite') FROM d WHERE MATCH (body) AGAINST ('granite')": "4",
	})
	sqltest.Exec(t, conn, "ROLLBACK")
	_, err := sqltest.Read(conn.QueryContext(t.Context(), "EXPLAIN ANALYZE SELECT /*+ MAX_EXECUTION_TIME(20) */ SLEEP(30) FROM j"))
	require.ErrorContains(t, err, "3024")
}
