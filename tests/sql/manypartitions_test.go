package sql

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/tests/lib/testcluster"
)

// TestOrderAcrossRangePartitions checks that ORDER BY the partitioning column reads only the first rows, and that the results are
// those of a sort. They are so over several regions, after own writes, and when the IDs of the partitions no longer ascend.
func TestOrderAcrossRangePartitions(t *testing.T) {
	parallel(t)
	c := testcluster.Start(t, testcluster.Options{})
	bounds := make([]string, 40)
	for i := range bounds {
		bounds[i] = fmt.Sprintf("PARTITION p%d VALUES LESS THAN (%d)", i, i*100-500)
	}
	partitions := " PARTITION BY RANGE (at) (" + strings.Join(bounds, ", ") + ")"
	c.Exec("SET GLOBAL tidb_enable_auto_analyze = OFF", "CREATE TABLE k (at INT PRIMARY KEY, v INT, w INT, KEY (v))"+partitions,
		"CREATE TABLE x (at INT, v INT, w INT, KEY (at), KEY (v, at))"+partitions,
		"CREATE TABLE d (at INT, v INT, w INT, KEY (at DESC))"+partitions)
	for _, table := range []string{"k", "x", "d"} {
		insertMany(c, table, 3000, func(i int) string { return fmt.Sprintf("(%d, %d, %d)", i-400, i%3, i*7919%3001) })
	}
	c.Exec("INSERT INTO x VALUES (NULL, 1, 0)", "ANALYZE TABLE k, x, d")
	conn, err := c.DB.Conn(t.Context())
	require.NoError(t, err)
	defer conn.Close()
	for partition, at := range map[string]int64{"p2": -395, "p31": 2595} {
		var id int64
		require.NoError(t, conn.QueryRowContext(t.Context(), "SELECT tidb_partition_id FROM information_schema.partitions "+
			"WHERE table_name = 'k' AND partition_name = ?", partition).Scan(&id))
		require.NoError(t, c.Client.Split(t.Context(), [][]byte{tablekey.AppendRecordKey(nil, id, tablekey.IntHandle(at))}))
	}
	ordered := []string{
		"SELECT * FROM k ORDER BY at LIMIT 150", "SELECT * FROM k ORDER BY at DESC LIMIT 150",
		"SELECT at + 1 FROM k WHERE at > 90 ORDER BY at LIMIT 20", "SELECT at FROM x ORDER BY at LIMIT 150",
		"SELECT * FROM x WHERE v = 1 ORDER BY at DESC LIMIT 40", "SELECT MIN(at), MAX(at) FROM x",
	}
	others := []string{
		"SELECT * FROM k ORDER BY at DESC", "SELECT * FROM x ORDER BY at", "SELECT at FROM x ORDER BY at DESC",
		"SELECT v, at FROM x ORDER BY v, at LIMIT 50", "SELECT v, at FROM k ORDER BY v DESC, at DESC LIMIT 50",
		"SELECT at FROM d ORDER BY at LIMIT 150", "SELECT at FROM d ORDER BY at DESC LIMIT 150",
	}
	compare := func(before string) {
		queries := append(others[:len(others):len(others)], ordered...)
		answers(t, conn, before, nil)
		want := answers(t, conn, "SET scree_disabled_optimizations = 'sort_elimination'", queries)
		for _, disabled := range []string{"size_thresholds", ""} {
			require.Equal(t, want, answers(t, conn, "SET scree_disabled_optimizations = '"+disabled+"'", queries), before)
		}
	}
	compare("DO 1")
	for _, query := range ordered {
		read, plan := 0, answers(t, conn, "DO 1", []string{"EXPLAIN ANALYZE FORMAT=ROW " + query})[0]
		for _, m := range scannedRows.FindAllStringSubmatch(strings.Join(plan, "\n"), -1) {
			n, err := strconv.Atoi(m[1])
			require.NoError(t, err)
			read += n
		}
		require.Positive(t, read, query)
		require.Less(t, read, 1500, query)
	}
	compare("BEGIN; DELETE FROM k WHERE at IN (-399, 2599); INSERT INTO k VALUES (-900, 1, 1), (3300, 1, 1); " +
		"UPDATE x SET at = 3000 WHERE at = -399")
	compare("ROLLBACK; ALTER TABLE k REBUILD PARTITION p2; ALTER TABLE x REBUILD PARTITION p2")
}

var readPartitions = regexp.MustCompile(`partition:([\w,]*\w)`)

// TestShortRangesPruneHashPartitions checks that a range of a few integers reads only their partitions, and finds all rows.
func TestShortRangesPruneHashPartitions(t *testing.T) {
	parallel(t)
	c := testcluster.Start(t, testcluster.Options{})
	conn, err := c.DB.Conn(t.Context())
	require.NoError(t, err)
	defer conn.Close()
	for i, def := range []string{"BIGINT) PARTITION BY HASH", "SMALLINT) PARTITION BY KEY", "INT UNSIGNED) PARTITION BY LINEAR HASH"} {
		table := fmt.Sprint("t", i)
		c.Exec("CREATE TABLE "+table+" (a "+def+" (a) PARTITIONS 13", "INSERT INTO "+table+" VALUES (NULL)")
		first := map[bool]int{true: 0, false: -300}[strings.Contains(def, "UNSIGNED")]
		insertMany(c, table, 600, func(i int) string { return fmt.Sprintf("(%d)", first+i) })
		var queries []string
		for _, from := range []int{-258, -3, -1, 0, 250, 253, 255, 256} {
			for _, where := range []string{"a BETWEEN %d AND %d", "a > %d AND a < %d", "a >= %d.5 AND a <= %d.5"} {
				queries = append(queries, fmt.Sprintf("SELECT a FROM %s WHERE "+where+" ORDER BY a", table, from, from+3))
			}
		}
		queries = append(queries, "SELECT COUNT(*) FROM "+table+" WHERE a < 2", "SELECT COUNT(*) FROM "+table+" WHERE a BETWEEN 1 AND 40")
		want := answers(t, conn, "SET scree_disabled_optimizations = 'partition_pruning'", queries)
		require.Equal(t, want, answers(t, conn, "SET scree_disabled_optimizations = ''", queries), def)
		plan := answers(t, conn, "DO 1", []string{"EXPLAIN FORMAT=ROW SELECT a FROM " + table + " WHERE a BETWEEN 253 AND 255"})
		read := readPartitions.FindStringSubmatch(strings.Join(plan[0], "\n"))
		require.NotNil(t, read, plan)
		require.Regexp(t, `^p\d+(,p\d+){0,2}$`, read[1], def)
	}
}
