package estimates

import (
	"fmt"
	"math"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/tests/lib/testcluster"
)

// TestAdaptiveReoptimization joins tables whose predicates select the same few rows, so that the first plan underestimates them.
// The query is planned again exactly if that has no visible effect. It is not parallel, because it counts the restarts of the
// process.
func TestAdaptiveReoptimization(t *testing.T) {
	db := testcluster.Start(t, testcluster.Options{ColumnsRowsMin: math.MaxInt64}).DB
	db.SetMaxOpenConns(1)
	const users, kinds, admins, logins = 2000, 200, 100, 20
	rows := map[string][]string{}
	for i := range kinds {
		rows["team"] = append(rows["team"], fmt.Sprintf("(%d,'name %d')", i, i))
	}
	rows["site"] = rows["team"]
	for i := range users {
		kind := 0
		if i >= admins {
			kind = 1 + i%(kinds-1)
		}
		rows["person"] = append(rows["person"], fmt.Sprintf("(%d,%d,%d)", i, kind, kind))
		for k := range logins {
			rows["login"] = append(rows["login"], fmt.Sprintf("(%d,%d)", i, k))
		}
	}
	run(t, db, "CREATE TABLE team (id INT PRIMARY KEY, name VARCHAR(20))")
	run(t, db, "CREATE TABLE site LIKE team")
	run(t, db, "CREATE TABLE person (id INT PRIMARY KEY, team INT, site INT)")
	run(t, db, "CREATE TABLE login (person INT, day INT, PRIMARY KEY (person, day))")
	fill(t, db, rows)
	run(t, db, "SET scree_disabled_optimizations = 'join_sampling,size_thresholds'")

	const from = ` FROM team t, site s, person p, login l
		WHERE t.name = 'name 0' AND s.name = 'name 0' AND p.team = t.id AND p.site = s.id AND l.person = p.id`
	value := func(query string) (v string) {
		require.NoError(t, db.QueryRowContext(t.Context(), query).Scan(&v), query)
		return v
	}
	check := func(query string, want int, restarts uint64) {
		t.Helper()
		before := optimization.AdaptiveReoptimization.Applications()
		require.Equal(t, fmt.Sprint(want), value(query), query)
		require.Equal(t, restarts, optimization.AdaptiveReoptimization.Applications()-before, query)
	}
	const all = admins * logins
	for range 3 { // later runs use a cached first plan
		check("SELECT COUNT(*)"+from, all, 1)
	}
	check("SELECT COUNT(*) + '0x'"+from, all, 1)
	require.Equal(t, "1", value("SELECT @@warning_count"))

	run(t, db, "SET @n = 0")
	check("SELECT COUNT(*)"+from+" AND (@n := @n + 1) > 0", all, 0)
	require.Equal(t, fmt.Sprint(all), value("SELECT @n"))
	check("SELECT /*+ LEADING(t, p, s, l) */ COUNT(*)"+from, all, 0)
	check("SELECT 1 UNION ALL SELECT COUNT(*)"+from, 1, 0)
	check("SELECT (SELECT COUNT(*)"+from+") FROM team WHERE id = 1", all, 0)

	// A restart keeps the writes of the transaction.
	run(t, db, "BEGIN")
	run(t, db, "INSERT INTO login VALUES (0, -1)")
	check("SELECT COUNT(*)"+from, all+1, 1)
	check("SELECT COUNT(*)"+from+" FOR UPDATE", all+1, 0)
	run(t, db, "COMMIT")
	check("SELECT COUNT(*)"+from, all+1, 1)

	// The observed rows change the plan that EXPLAIN ANALYZE shows.
	second := text(explain(t, db, "SELECT COUNT(*)"+from))
	run(t, db, "SET scree_disabled_optimizations = 'join_sampling,size_thresholds,adaptive_reoptimization'")
	check("SELECT COUNT(*)"+from, all+1, 0)
	require.NotEqual(t, text(explain(t, db, "SELECT COUNT(*)"+from)), second)
}
