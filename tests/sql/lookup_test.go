package sql

import (
	"context"
	"database/sql"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/sync/errgroup"

	"github.com/scree-db/scree/tests/lib/testcluster"
)

// requireAsScanned checks that a query returns the same rows with and without index k; %s in the query is replaced by the index
// hint. It returns the EXPLAIN ANALYZE output of the index lookup.
func requireAsScanned(t *testing.T, conn *sql.Conn, query string) (plan string) {
	t.Helper()
	byIndex := fmt.Sprintf(query, "FORCE INDEX (k)")
	got := answers(t, conn, "DO 1", []string{fmt.Sprintf(query, "IGNORE INDEX (k)"), byIndex, "EXPLAIN ANALYZE FORMAT=ROW " + byIndex})
	require.NotEmpty(t, got[0], query)
	slices.Sort(got[0])
	slices.Sort(got[1])
	require.Equal(t, got[0], got[1], query)
	return strings.Join(got[2], "\n")
}

// TestLookUpInStore checks index lookup pushdown: the index's store fetches the rows that it holds, in any region, and the gateway
// fetches the rest.
func TestLookUpInStore(t *testing.T) {
	parallelSlow(t)
	t.Run("one store", func(t *testing.T) { testLookUpInStore(t, 1) })
	t.Run("three stores", func(t *testing.T) { testLookUpInStore(t, 3) })
}

func testLookUpInStore(t *testing.T, stores int) {
	c := testcluster.Start(t, testcluster.Options{Stores: stores})
	c.Exec("SET GLOBAL tidb_enable_auto_analyze = OFF", "CREATE TABLE t (id INT PRIMARY KEY, k INT, v VARCHAR(9), KEY (k))")
	insertMany(c, "t", 6000, func(i int) string { return fmt.Sprintf("(%d, %d, 'v%d')", i, i%500, i) })
	c.Exec("SPLIT TABLE t BETWEEN (0) AND (6000) REGIONS 6", "ANALYZE TABLE t")
	conn, err := c.Remote().Conn(context.Background())
	require.NoError(t, err)
	defer conn.Close()
	for _, from := range []string{"follower", "leader"} {
		answers(t, conn, "SET tidb_replica_read = '"+from+"'", nil)
		plan := requireAsScanned(t, conn, "SELECT * FROM t %s WHERE k = 7")
		require.Regexp(t, `TableRowIDScan\S*\t[\d.]+\t12\t`, plan)
		if stores == 1 {
			require.Contains(t, plan, "in_store:12")
		}
		requireAsScanned(t, conn, "SELECT v FROM t %s WHERE k IN (1, 499) AND k + id > 900 AND v LIKE 'v%%9'")
		requireAsScanned(t, conn, "SELECT b.v FROM t a JOIN t b %s ON b.k = a.id WHERE a.id < 3")
	}
	answers(t, conn, "BEGIN; UPDATE t SET v = 'mine' WHERE id = 507", nil)
	require.NotContains(t, requireAsScanned(t, conn, "SELECT * FROM t %s WHERE k = 7"), "in_store")
	answers(t, conn, "ROLLBACK; UPDATE t SET k = 7 WHERE id % 2 = 0", nil)
	require.NotContains(t, requireAsScanned(t, conn, "SELECT * FROM t %s WHERE k = 7"), "in_store",
		"many more entries than expected")
}

// TestLookUpInStoreByAllKeys checks that stores encode row keys like the gateway, for all primary key types.
func TestLookUpInStoreByAllKeys(t *testing.T) {
	parallel(t)
	c := testcluster.Start(t, testcluster.Options{})
	conn, err := c.DB.Conn(context.Background())
	require.NoError(t, err)
	defer conn.Close()
	for kind, id := range map[string]string{
		"BIGINT UNSIGNED": "18446744073709551615", "INT": "-5", "VARCHAR(9)": "'Äb '", "CHAR(4) COLLATE utf8mb4_bin": "'aB'",
		"BINARY(3)":    "'a'",
		"DECIMAL(9,3)": "-1.5", "DOUBLE": "0.1", "FLOAT": "0.1", "DATE": "'2020-02-03'", "TIMESTAMP(3)": "'2020-02-03 04:05:06.789'",
		"TIME(2)": "'-1:02:03.04'", "YEAR": "2020", "BIT(9)": "257", "ENUM('b', 'a')": "'a'", "SET('b', 'a')": "'a,b'",
	} {
		for _, key := range []string{"PRIMARY KEY (id)", "PRIMARY KEY (n, id)", "UNIQUE KEY (id)"} {
			answers(t, conn, "SET time_zone = '+05:00'; DROP TABLE IF EXISTS t; "+
				"CREATE TABLE t (id "+kind+", n INT, k INT, v INT, "+key+", KEY (k)); "+
				"INSERT INTO t VALUES ("+id+", 1, 2, 3)", nil)
			require.Contains(t, requireAsScanned(t, conn, "SELECT * FROM t %s WHERE k = 2"), "in_store:1", "%s, %s", kind, key)
		}
	}
}

// TestLookUpByTimestamp checks index lookups with a TIMESTAMP primary key, including the repeated hour at the end of daylight
// saving time.
func TestLookUpByTimestamp(t *testing.T) {
	parallel(t)
	c := testcluster.Start(t, testcluster.Options{})
	conn, err := c.DB.Conn(context.Background())
	require.NoError(t, err)
	defer conn.Close()
	for _, index := range []string{"(k)", "(k, at)"} {
		answers(t, conn, "SET time_zone = '+00:00'; DROP TABLE IF EXISTS t; CREATE TABLE t (at TIMESTAMP "+
			"PRIMARY KEY, k INT, j INT, v INT, KEY k "+index+", KEY (j)); "+
			"INSERT INTO t VALUES ('2024-10-27 00:30', 1, 5, 1), ('2024-10-27 01:30', 2, 6, 2), "+
			"('2024-10-28 00:00', 2, 7, 3); SET time_zone = 'Europe/Berlin'", nil)
		for _, query := range []string{
			"SELECT * FROM t %s WHERE k = 1", "SELECT * FROM t %s WHERE k = 2",
			"SELECT v FROM t %s WHERE k = 2 AND at > '2024-10-28 00:30'",
			"SELECT * FROM t %s WHERE k = 2 ORDER BY at DESC LIMIT 1",
			"SELECT * FROM t %s WHERE k > 0 AND HOUR(at) = 2 ORDER BY k LIMIT 2",
			"SELECT * FROM t %s WHERE k > 0 ORDER BY at DESC LIMIT 1",
		} {
			requireAsScanned(t, conn, query)
		}
		require.Equal(t, [][]string{{"1", "2"}},
			answers(t, conn, "DO 1", []string{"SELECT /*+ USE_INDEX_MERGE(t) */ v FROM t WHERE k = 1 OR j = 6 ORDER BY v"}))
		require.Equal(t, [][]string{{"1", "12", "13"}},
			answers(t, conn, "UPDATE t FORCE INDEX (k) SET v = v + 10 WHERE k = 2", []string{"SELECT v FROM t ORDER BY v"}))
		require.Equal(t, [][]string{{"1"}}, answers(t, conn, "DELETE FROM t WHERE k = 2", []string{"SELECT v FROM t"}))
	}
	answers(t, conn, "SET time_zone = '+00:00'; INSERT INTO t VALUES ('2024-10-27 01:30', 1, 5, 1); "+
		"SET time_zone = 'Europe/Berlin'", nil)
	require.Equal(t, [][]string{{"2", "2"}}, answers(t, conn, "UPDATE t SET v = v + 1", []string{"SELECT v FROM t"}),
		"both primary keys have the same local time")
	require.Equal(t, [][]string{{"0", "0"}}, answers(t, conn, "SET time_zone = '+00:00'; UPDATE t SET v = 0",
		[]string{"SELECT v FROM t"}))
}

// TestLookUpInStoreDuringWrites checks that index entries and rows in several regions are read from one snapshot during concurrent
// commits.
func TestLookUpInStoreDuringWrites(t *testing.T) {
	parallelSlow(t)
	c := testcluster.Start(t, testcluster.Options{Stores: 3})
	c.Exec("CREATE TABLE t (id INT PRIMARY KEY, k INT, v INT, KEY (k))",
		"INSERT INTO t VALUES (1, 1, 0), (101, 1, 0), (201, 2, 0), (301, 2, 0)",
		"SPLIT TABLE t BETWEEN (0) AND (400) REGIONS 4")
	var written atomic.Bool
	var writer errgroup.Group
	writer.Go(func() error {
		defer written.Store(true)
		for range 100 {
			if _, err := c.DB.Exec("UPDATE t SET k = 3 - k, v = v + 1"); err != nil {
				return err
			}
		}
		return nil
	})
	for !written.Load() {
		var rows, versions, keys int
		require.NoError(t, c.DB.QueryRow("SELECT COUNT(*), COUNT(DISTINCT v), SUM(k + 0 * v) FROM t FORCE INDEX (k) "+
			"WHERE k = 1").Scan(&rows, &versions, &keys))
		require.Equal(t, []int{2, 1, 2}, []int{rows, versions, keys})
	}
	require.NoError(t, writer.Wait())
}
