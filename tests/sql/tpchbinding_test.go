package sql

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/internal/tpch"
	"github.com/scree-db/scree/tests/lib/testcluster"
)

// askPinned pins the plans of all queries, and then makes the statistics wrong. The queries must keep their results, and their
// indexes, join orders and join methods.
func askPinned(t *testing.T, c *testcluster.Cluster) {
	ctx := t.Context()
	conn, err := c.DB.Conn(ctx)
	require.NoError(t, err)
	defer conn.Close()
	runTPCH := func(text string) []string {
		rows, err := tpch.Rows(ctx, conn, text)
		require.NoError(t, err, text)
		return rows
	}
	decisions := func(query string) (list []string) {
		for _, row := range runTPCH("EXPLAIN FORMAT=ROW " + query) {
			if cells := strings.Split(row, "\t"); strings.HasPrefix(cells[3], "table:") {
				list = append(list, cells[3])
			} else if strings.Contains(cells[0], "IndexHashJoin") {
				list = append(list, "index join")
			}
		}
		return list
	}
	runTPCH("USE tpch")
	before := map[string][]string{}
	for _, q := range tpch.Queries() {
		before[q.Name] = decisions(q.Text)
		runTPCH("CREATE GLOBAL BINDING USING " + q.Text)
		assert.Equal(t, before[q.Name], decisions(q.Text), q.Name)
	}
	runTPCH("SET GLOBAL tidb_enable_auto_analyze = OFF")
	for _, name := range []string{"nation", "supplier", "customer"} {
		table, err := c.Gateway.Catalog().Current().Table("tpch", name)
		require.NoError(t, err)
		c.Gateway.Catalog().AddRows(map[int64]int64{table.ID: 1_000_000})
	}
	askTPCH(ctx, t, conn)
	changed := 0
	for _, q := range tpch.Queries() {
		assert.Equal(t, before[q.Name], decisions(q.Text), "%s with wrong statistics", q.Name)
		runTPCH("DROP GLOBAL BINDING FOR " + q.Text)
		if !assert.ObjectsAreEqual(before[q.Name], decisions(q.Text)) {
			changed++
		}
	}
	require.Greater(t, changed, 5, "the statistics must matter")
}
