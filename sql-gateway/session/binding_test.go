package session_test

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// A binding changes the cached plans of prepared statements at another gateway, and a new gateway loads it.
func TestBindings(t *testing.T) {
	parallel(t)
	root := mustLogin(t, serverOf(t), "root", "", "test")
	runAll(t, root, "create table t (id int primary key, a int, b int, key ka (a), key kb (b))", "create user app",
		"grant all on test.* to app", "insert into t select generate_series, generate_series, 1 from generate_series(1, 500)",
		"analyze table t", "create database other", "create table other.t like t")
	app := mustLogin(t, secondGateway(t), "app", "", "test")
	const query = "select id from t where a = 7 and b = 1"
	require.Equal(t, "7", queryString(t, root, query))
	runAll(t, root, "set @plan = (select max(plan_digest) "+
		"from information_schema.cluster_statement_history where plan like '%:ka(%')")
	prepared, err := app.PrepareContext(t.Context(), "SELECT id FROM t WHERE a = ? AND b = ?")
	require.NoError(t, err)
	defer prepared.Close()
	requireIndex := func(index, bound string) {
		t.Helper()
		runAll(t, root, "truncate performance_schema.table_io_waits_summary_by_index_usage")
		for a := 1; a <= 3; a++ {
			var id int
			require.Equal(t, "7", queryString(t, app, query))
			require.NoError(t, prepared.QueryRow(a, 1).Scan(&id))
			require.Equal(t, a, id)
		}
		require.Equal(t, "1"+bound, queryString(t, app, "select concat(@@last_plan_from_cache, @@last_plan_from_binding)"))
		require.Equal(t, index, queryString(t, root, `select group_concat(index_name)
			from performance_schema.table_io_waits_summary_by_index_usage where count_fetch > 0`))
	}
	requireIndex("ka", "0")
	runAll(t, root, "create global binding for "+query+" using select id from t force index (kb) where a = 1 and b = 1")
	requireIndex("kb", "1")
	runAll(t, app, "set tidb_use_plan_baselines = off")
	requireIndex("ka", "0")
	runAll(t, app, "set tidb_use_plan_baselines = on")
	cfg := serverOf(t).cfg
	cfg.GatewayID = "third"
	third := startGateway(t, cfg)
	require.Contains(t, queryString(t, mustLogin(t, third, "app", "", "test"), "explain format=tree "+query), "kb")
	runAll(t, root, "use other", query)
	require.Equal(t, "0", queryString(t, root, "select @@last_plan_from_binding"))
	runAll(t, root, "create global binding from history using plan digest @plan", "use test")
	requireIndex("ka", "1")
	runAll(t, root, "alter table t alter index ka invisible", query)
	require.Contains(t, firstWarning(t, root), "has no key 'ka'")
	refused(t, root, 1176, "index ka of test.t", "create global binding from history using plan digest @plan")
	runAll(t, root, "alter table t alter index ka visible", "drop global binding for "+query)
	requireIndex("ka", "0")

	runAll(t, root, "create global binding using update /*+ use_index(t, kb) */ test.t set b = 2 where a = 1", "use other")
	require.Contains(t, queryString(t, root, "explain format=tree update test.t set b = 3 where a = 9"), "kb")

	for _, text := range []string{"create global binding using " + query, "drop global binding for " + query, "show global bindings"} {
		refused(t, app, 1227, "SUPER", text)
	}
	for text, message := range map[string]string{
		"create binding using " + query:                                            "SESSION bindings",
		"set binding disabled for " + query:                                        "support",
		"create global binding for " + query + " using select 1 from t":            "must differ only",
		"create global binding using select /*+ use_index(t, none) */ a from t":    "doesn't exist",
		"create global binding using select /*+ hash_join(none) */ a from t":       "no matching table",
		"create global binding using select /*+ max_execution_time(1) */ a from t": "MAX_EXECUTION_TIME",
		"create global binding using select 1":                                     "no access to a table",
		"create global binding from history using plan digest 'abc'":               "no plan with the digest",
	} {
		require.ErrorContains(t, tryExec(t, root, text), message, text)
	}
}

func TestWarningsSayWhyAShortcutIsUnused(t *testing.T) {
	parallel(t)
	root := mustLogin(t, serverOf(t), "root", "", "test")
	runAll(t, root, "create table v (id int primary key, e vector(2) not null, f vector(2), vector index near (e))",
		"create table t (g int, x int)", "create materialized view m as select g, sum(x) from t where x > 0 group by g")
	const search, hinted = "select id from v order by ", "select /*+ MV_REWRITE(m) */ "
	for query, want := range map[string]string{
		search + "vec_l2_distance(e, '[1,1]') limit 1":                                      "^$",
		search + "vec_l2_distance(f, '[1,1]') limit 1":                                      "^$",
		"select id from v ignore index (near) order by vec_l2_distance(e, '[1,1]') limit 1": "^$",
		"select vec_l2_distance(e, '[1,1]') d from v order by d":                            "'near' is not used: the order has no LIMIT",

		search + "vec_cosine_distance(e, '[1,1]') limit 1":  "query uses the cosine distance",
		search + "vec_l2_distance(e, '[1,1]') desc limit 1": "descending",
		search + "1 + vec_l2_distance(e, '[1,1]') limit 1":  "an expression of the distance",
		search + "vec_l2_distance(e, f) limit 1":            "not the same for all rows",
		hinted + "sum(x) from t":                            "the view m does not match: it has a condition that the query lacks",
		hinted + "max(x) from t where x > 0":                "does not store what MAX needs",
		hinted + "sum(x) from t where x > 0 group by x":     "t.x does not follow from its GROUP BY",
		hinted + "x from t":                                 "neither GROUP BY nor",
		hinted + "count(*) from v":                          "the same tables",
	} {
		runAll(t, root, query)
		require.Regexp(t, want, firstWarning(t, root), query)
	}
}
