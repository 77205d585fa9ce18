package estimates

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/sql-gateway/planner/cost"
	"github.com/scree-db/scree/tests/lib/testcluster"
)

// TestRoleReversal joins a table with an intermediate result that is estimated to be smaller, but is much larger. Each kind of join
// that gathers its build side must then build the table instead, and return the same rows.
func TestRoleReversal(t *testing.T) {
	t.Parallel()
	db := testcluster.Start(t, testcluster.Options{ColumnsRowsMin: math.MaxInt64}).DB
	db.SetMaxOpenConns(1)
	const accounts, payments, shops = 1000, 24_000, 5000
	rows, sum := map[string][]string{}, 0
	for i := range accounts {
		rows["account"] = append(rows["account"], fmt.Sprintf("(%d,'name %d',%d)", i, i, shops))
	}
	for i := range shops {
		rows["shop"] = append(rows["shop"], fmt.Sprintf("(%d,%d,'shop %d')", i, i, i))
	}
	for i := range payments {
		account := 0 // has all payments but one of each other account
		if i < accounts {
			account = i
		}
		if account == 0 {
			sum += i % shops
		}
		rows["payment"] = append(rows["payment"], fmt.Sprintf("(%d,%d,%d)", i, account, i%shops))
	}
	run(t, db, "CREATE TABLE account (id INT PRIMARY KEY, name VARCHAR(20), shops INT)")
	run(t, db, "CREATE TABLE shop (id INT PRIMARY KEY, code INT, name VARCHAR(20))")
	run(t, db, "CREATE TABLE payment (id INT PRIMARY KEY, account INT, shop INT)")
	fill(t, db, rows)

	// Only the condition of the last join uses a.shops, which the join below must not prune.
	const from = " FROM account a, payment p, shop s WHERE a.name = 'name 0' AND p.account = a.id AND s.code < a.shops AND "
	want := fmt.Sprintf("%d %d name 0 shop 999", payments-accounts+1, sum)
	check := func(disabled, hint, key, operator string, reverses bool) {
		t.Helper()
		run(t, db, "SET scree_disabled_optimizations = 'join_sampling"+disabled+"'")
		query := "SELECT /*+ LEADING(a, p, s) " + hint + " */ CONCAT_WS(' ', COUNT(*), SUM(s.code), MIN(a.name), MAX(s.name))" +
			from + key
		var got string
		require.NoError(t, db.QueryRowContext(t.Context(), query).Scan(&got))
		require.Equal(t, want, got, query)
		plan := explain(t, db, query)
		last := plan[slices.IndexFunc(plan, func(n node) bool { return strings.Contains(n.id, "Join") })]
		require.Contains(t, last.id, "─"+operator, text(plan))
		require.Equal(t, reverses, strings.Contains(last.execution, "role_reversal:true"), "%s\n%s", query, text(plan))
	}
	check("", "", "s.id = p.shop", "IndexHashJoin", true)
	check("", "", "s.code = p.shop", "HashJoin", true)
	check(",broadcast_join", "", "s.code = p.shop", "HashJoin", true)
	check("", "HASH_JOIN_PROBE(s)", "s.code = p.shop", "HashJoin", false)
	check(",role_reversal", "", "s.id = p.shop", "IndexHashJoin", false)
}

// TestRuntimeFilterOfIndexJoinFallback checks that the filter of a later join reaches a table that an index join reads whole.
func TestRuntimeFilterOfIndexJoinFallback(t *testing.T) {
	t.Parallel()
	db := testcluster.Start(t, testcluster.Options{ColumnsRowsMin: math.MaxInt64}).DB
	const owners, files, kinds = 500, 10_000, 100
	rows := map[string][]string{}
	for i := range owners {
		rows["owner"] = append(rows["owner"], fmt.Sprintf("(%d,%d,%d)", i, i, i))
	}
	for i := range kinds {
		rows["kind"] = append(rows["kind"], fmt.Sprintf("(%d,'kind %d')", i, i))
	}
	for i := range files {
		rows["file"] = append(rows["file"], fmt.Sprintf("(%d,%d,%d)", i, i%owners, i%kinds))
	}
	run(t, db, "CREATE TABLE owner (id INT PRIMARY KEY, a INT, b INT)")
	run(t, db, "CREATE TABLE kind (id INT PRIMARY KEY, name VARCHAR(20))")
	run(t, db, "CREATE TABLE file (id INT PRIMARY KEY, owner INT, kind INT, KEY (owner))")
	fill(t, db, rows)
	plan := explain(t, db, `SELECT /*+ LEADING(o, f, k) HASH_JOIN_BUILD(k) */ f.id FROM owner o, file f, kind k
		WHERE o.a = o.b AND o.a + 1 = o.b + 1 AND f.owner = o.id AND k.id = f.kind AND k.name = 'kind 7'`)
	join := slices.IndexFunc(plan, func(n node) bool { return strings.Contains(n.id, "IndexHashJoin") })
	require.Positive(t, join, text(plan))
	require.Contains(t, text(plan[join:]), "TableFullScan")
	require.EqualValues(t, files/kinds, plan[join].found, text(plan))
}

// TestIndexJoinExpectsCacheMisses joins fewer keys than would cost as much as the scan if all their rows were cached.
func TestIndexJoinExpectsCacheMisses(t *testing.T) {
	t.Parallel()
	db := testcluster.Start(t, testcluster.Options{ColumnsRowsMin: math.MaxInt64}).DB
	var picks []string
	for i := range 400 {
		picks = append(picks, fmt.Sprintf("(%d,%d)", i, i*150))
	}
	run(t, db, "CREATE TABLE pick (id INT PRIMARY KEY, item INT)")
	run(t, db, "CREATE TABLE item (id INT PRIMARY KEY, price INT)")
	fill(t, db, map[string][]string{"pick": picks})
	run(t, db, "INSERT INTO item SELECT a.id * 400 + b.id, b.id FROM pick a, pick b WHERE a.id < 170")
	run(t, db, "ANALYZE TABLE item")
	looksUp := func(hint string, keys int) bool {
		plan := explain(t, db, fmt.Sprintf(
			"SELECT %s i.price FROM pick p LEFT JOIN item i ON i.id = p.item AND i.price >= 0 WHERE p.id < %d", hint, keys))
		join := slices.IndexFunc(plan, func(n node) bool { return strings.Contains(n.id, "IndexHashJoin") })
		require.GreaterOrEqual(t, join, 0, text(plan))
		require.EqualValues(t, keys, plan[join].found)
		return byKeys(plan[join:])
	}
	require.True(t, looksUp("", 250))
	require.False(t, looksUp("", 300))
	require.True(t, looksUp("/*+ INL_JOIN(i) */", 300))
}

// In a table of three million rows, 300 keys are looked up if each has one row, but not if each has 150.
func TestColdLookupsCountTheirRows(t *testing.T) {
	const rows, scan, keys = 3e6, 60e3, 300.0
	require.Greater(t, cost.ColdLookupsMax(scan, rows, 1/rows, 3), keys)
	require.Less(t, cost.ColdLookupsMax(scan, rows, 150/rows, 3), keys)
}
