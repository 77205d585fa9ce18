package sql

import (
	"database/sql"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

// testSpilledBytes checks that the column disk of EXPLAIN ANALYZE names the operators that wrote temporary files, and no others.
// The stores of conn must have too little memory for the rows of l.
func testSpilledBytes(t *testing.T, conn *sql.Conn) {
	const wide = "(SELECT id, u, CONCAT(id, REPEAT(s, 60)) x FROM l) y"
	spilled := regexp.MustCompile(`(?m)^\P{L}*(\pL+)_\d+\S*\t\S+\t\d+\t(\pL+).*\t[\d.]+ (?:Bytes|KB|MB)$`)
	spillers := func(settings, query string) (list []string) {
		plan := answers(t, conn, settings, []string{"EXPLAIN ANALYZE FORMAT=ROW " + query})[0]
		for _, m := range spilled.FindAllStringSubmatch(strings.Join(plan, "\n"), -1) {
			list = append(list, m[1]+" "+m[2])
		}
		return list
	}
	for query, want := range map[string]string{
		"SELECT x FROM " + wide + " ORDER BY x":                                           "Sort root",
		"SELECT COUNT(*) FROM " + wide + " GROUP BY x":                                    "HashAgg root",
		"SELECT MAX(x) FROM " + wide + " JOIN l ON x = CONCAT(l.id, REPEAT(l.s, 60))":     "HashJoin root",
		"SELECT id FROM " + wide + " QUALIFY RANK() OVER (PARTITION BY x ORDER BY u) = 1": "Sort root",
	} {
		const settings = atGateway + ", scree_disabled_optimizations = 'aggregation_pushdown,broadcast_join', tidb_mem_quota_query = "
		assert.Empty(t, spillers(settings+"DEFAULT", query), query)
		assert.Equal(t, []string{want}, spillers(settings+"1500000", query), query)
	}
	answers(t, conn, "SET scree_disabled_optimizations = '', tidb_mem_quota_query = DEFAULT", nil)
	awaitPlan(t, conn, "EXPLAIN ANALYZE FORMAT=ROW SELECT id, s, w, d, t FROM l ORDER BY s, w, id",
		`(?m)Sort\S*\t\S+\t5000\tcop\[scree\]\t.* KB$`)
	awaitPlan(t, conn, "EXPLAIN ANALYZE FORMAT=TREE SELECT id, s, w, d, t FROM l ORDER BY s, w, id", `Sort.* \(spilled \S+ KB\)`)
}
