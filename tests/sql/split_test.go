package sql

import (
	"context"
	"fmt"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/go-sql-driver/mysql"
	"github.com/pingcap/kvproto/pkg/errorpb"
	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/internal/tpch"
	"github.com/scree-db/scree/sql-gateway/meta/catalog"
	"github.com/scree-db/scree/sql-gateway/meta/placement"
	"github.com/scree-db/scree/storage/kvclient"
	"github.com/scree-db/scree/tests/lib/testcluster"
)

// SPLIT TABLE divides the rows of tables with composite and non-integer keys where it is asked to, and queries still find them.
func TestSplitTableByClusteredKey(t *testing.T) {
	c := testcluster.Start(t, testcluster.Options{})
	conn, err := c.DB.Conn(t.Context())
	require.NoError(t, err)
	defer conn.Close()
	query := func(format string, args ...any) []string {
		rows, err := tpch.Rows(t.Context(), conn, fmt.Sprintf(format, args...))
		require.NoError(t, err, args...)
		return rows
	}
	query("SET time_zone = '+05:00'")
	for i, test := range []struct {
		sqlType, value, split string // of column a, for n from 0 to 7; each has a row with b = 1 and b = 2
		want                  []int  // rows of each region
	}{
		{"INT", "n", "BY (5), (2, 2), ('5')", []int{5, 5, 6}},
		{"INT", "n - 4", "BETWEEN (-4) AND (4) REGIONS 4", []int{4, 4, 4, 4}},
		{"INT UNSIGNED", "n", "BETWEEN (0, 0) AND (7, 9) REGIONS 3", []int{6, 4, 6}},
		{"INT", "n", "BETWEEN (3, 0) AND (3, 4) REGIONS 2", []int{7, 9}},
		{"VARCHAR(9) COLLATE utf8mb4_general_ci", "CHAR(97 + n)", "BY ('C', 2), ('f')", []int{5, 5, 6}},
		{"VARCHAR(9) COLLATE utf8mb4_bin", "CHAR(97 + n)", "BETWEEN ('a') AND ('h') REGIONS 2", []int{8, 8}},
		{"DECIMAL(8,2)", "n", "BY (1, 2), (6.5)", []int{3, 11, 2}},
		{"TIMESTAMP", "'2026-01-01' + INTERVAL n HOUR", "BY ('2026-01-01 01:00', 2)", []int{3, 13}},
	} {
		name := fmt.Sprint("t", i)
		query("CREATE TABLE %s (b INT, a %s, PRIMARY KEY (a, b))", name, test.sqlType)
		query("SPLIT TABLE %s %s", name, test.split)
		query("INSERT INTO %s WITH RECURSIVE s (n) AS (SELECT 0 UNION SELECT n + 1 FROM s WHERE n < 7) "+
			"SELECT b, %s FROM s, (SELECT 1 AS b UNION SELECT 2) x", name, test.value)
		require.Equal(t, test.want, rowsByRegion(t, c, name), test.split)
		query("ANALYZE TABLE %s", name)
		require.Equal(t, []string{"32\t8"}, query("SELECT COUNT(*), COUNT(DISTINCT a) FROM %s x JOIN %[1]s y USING (a)", name))
	}
	for split, want := range map[string]string{
		"BY (1), (1, 2, 3)": "value count at row 2", "BY ()": "value count at row 1", "BY (1, 'x')": "for column 'b'",
		"BY (NULL)": "cannot be null", "BETWEEN (2, 1) AND (1, 9) REGIONS 2": "less than the upper value",
	} {
		_, err := conn.ExecContext(t.Context(), "SPLIT TABLE t0 "+split)
		require.ErrorContains(t, err, want)
	}
}

// A large load replaces the empty table, and keeps its region boundaries even if another gateway has made them.
func TestLargeLoadKeepsRegions(t *testing.T) {
	c := testcluster.Start(t, testcluster.Options{})
	var file strings.Builder
	for i := range 66_000 {
		fmt.Fprintf(&file, "%d\n", i)
	}
	mysql.RegisterReaderHandler("split", func() io.Reader { return strings.NewReader(file.String()) })
	defer mysql.DeregisterReaderHandler("split")
	c.Exec("CREATE TABLE test.t (id INT PRIMARY KEY)", "SELECT * FROM test.t") // caches the region
	_, err := c.Remote().ExecContext(t.Context(), "SPLIT TABLE t BY (1000), (61000), (65000)")
	require.NoError(t, err)
	c.Exec("LOAD DATA LOCAL INFILE 'Reader::split' INTO TABLE test.t")
	require.Equal(t, []int{1000, 60_000, 4000, 1000}, rowsByRegion(t, c, "t"))
}

// rowsByRegion counts the rows of a table in each region that has some, in key order.
func rowsByRegion(t *testing.T, c *testcluster.Cluster, name string) (counts []int) {
	tables, err := catalog.Read(t.Context(), catalog.FromClient(c.Client))
	require.NoError(t, err)
	table, err := tables.Table("test", name)
	require.NoError(t, err)
	ts, err := c.Client.TS(t.Context())
	require.NoError(t, err)
	rows := c.Client.Snapshot(ts).Scan(t.Context(), kvclient.KeyRange(tablekey.RecordRange(table.ID)), false)
	defer rows.Close()
	for last := uint64(0); ; counts[len(counts)-1]++ {
		key, _, ok, err := rows.Next()
		require.NoError(t, err)
		if !ok {
			return counts
		}
		require.NoError(t, c.Client.Do(t.Context(), key, func(_ kvclient.Store, at *kvrpcpb.Context) (*errorpb.Error, error) {
			if at.RegionId != last {
				last, counts = at.RegionId, append(counts, 0)
			}
			return nil, nil
		}))
	}
}

// Without ORDER BY, a change visits the rows of a scan in key order, as in MySQL, however many regions they are in.
func TestChangesVisitRegionsInKeyOrder(t *testing.T) {
	c := testcluster.Start(t, testcluster.Options{})
	conn, err := c.DB.Conn(t.Context())
	require.NoError(t, err)
	defer conn.Close()
	query := func(text string) []string {
		rows, err := tpch.Rows(t.Context(), conn, text)
		require.NoError(t, err, text)
		return rows
	}
	query("CREATE TABLE t (id INT PRIMARY KEY, v INT)")
	query("CREATE TABLE copy (n INT AUTO_INCREMENT PRIMARY KEY, id INT)")
	query("SPLIT TABLE t BETWEEN (0) AND (1000) REGIONS 20")
	query("INSERT INTO t WITH RECURSIVE r (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM r WHERE i < 1000) SELECT i, 0 FROM r")
	for range 5 {
		query("UPDATE t SET id = id - 1") // in any other order, a key is still taken
	}
	query("INSERT INTO copy (id) SELECT id FROM t")
	require.Equal(t, []string{"1000"}, query("SELECT COUNT(*) FROM copy WHERE id = n - 5"))
	query("DELETE FROM t WHERE v = 0 LIMIT 400")
	require.Equal(t, []string{"396"}, query("SELECT MIN(id) FROM t"))
}

// newLeader is a placement driver whose leader changes once it has accepted regions for scattering: the next knows none of them.
type newLeader struct{ placement.Driver }

func (d newLeader) IsScattering(ctx context.Context, region uint64) (bool, error) {
	const unknown = 1 << 40
	return d.Driver.IsScattering(ctx, region+unknown)
}

// The scattering of SPLIT TABLE does not fail when a new leader has not heard of the regions yet.
func TestScatterAcrossLeaderChange(t *testing.T) {
	t.Parallel()
	c := testcluster.Start(t, testcluster.Options{})
	regions, _, err := c.Client.SplitRegions(t.Context(), [][]byte{[]byte("a")})
	require.NoError(t, err)
	arrived, err := placement.Scatter(t.Context(), newLeader{c.Nodes.PD()}, regions, "group", time.Minute)
	require.NoError(t, err)
	require.Positive(t, arrived)
}

// Conditions with side effects see the rows in key order, and a constant seed gives one sequence. The answers are MySQL 9.7's.
func TestSideEffectsIgnoreRegions(t *testing.T) {
	conn, err := testcluster.Start(t, testcluster.Options{Stores: 3}).Remote().Conn(t.Context())
	require.NoError(t, err)
	defer conn.Close()
	answers(t, conn, "CREATE TABLE r (id INT PRIMARY KEY)",
		[]string{"INSERT INTO r SELECT * FROM generate_series(1, 12)", "SPLIT TABLE r BY (3), (5), (7), (9), (11)"})
	require.Equal(t, [][]string{{"2,3,6,7,8,9,12"}, {"3,6,9,12"}, nil, {"1,4,5,10,11"}}, answers(t, conn, "SET @n = 0", []string{
		"SELECT GROUP_CONCAT(id) FROM r WHERE RAND(7) < 0.5", "SELECT GROUP_CONCAT(id) FROM r WHERE (@n := @n + 1) % 3 = 0",
		"DELETE FROM r WHERE RAND(7) < 0.5", "SELECT GROUP_CONCAT(id ORDER BY id) FROM r",
	}))
}
