package session_test

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// planShape summarizes the output of EXPLAIN FORMAT=JSON without its estimates. Members appear in a fixed order, and tables as
// name:access_type:key.
func planShape(t *testing.T, v any) string {
	t.Helper()
	switch v := v.(type) {
	case []any:
		parts := make([]string, len(v))
		for i, e := range v {
			parts[i] = planShape(t, e)
		}
		return "[" + strings.Join(parts, " ") + "]"
	case map[string]any:
		var parts []string
		for _, name := range []string{
			"insert_from", "ordering_operation", "grouping_operation", "duplicates_removal", "windowing", "union_result",
			"query_specifications", "nested_loop", "materialized_from_subquery", "optimized_away_subqueries", "query_block",
		} {
			if v[name] != nil {
				parts = append(parts, name+planShape(t, v[name]))
			}
		}
		if table, ok := v["table"].(map[string]any); ok {
			key, _ := table["key"].(string)
			text := table["table_name"].(string) + ":" + table["access_type"].(string) + ":" + key
			if from := table["materialized_from_subquery"]; from != nil {
				text += planShape(t, from)
			}
			parts = append([]string{text}, parts...)
		}
		if message, ok := v["message"].(string); ok {
			parts = append(parts, message)
		}
		return "(" + strings.Join(parts, " ") + ")"
	}
	t.Fatalf("unexpected JSON value of type %T", v)
	return ""
}

// The output has the layout of MySQL 9.7 with explain_json_format_version = 1.
func TestExplainJSON(t *testing.T) {
	parallel(t)
	c := sessions(t, 1)[0]
	do(t, c, "create table p (id int primary key, a int, key a (a))", "create table c (id int primary key, pid int, key pid (pid))")
	for query, want := range map[string]string{
		"select * from p where id = 1":                       "(p:const:PRIMARY)",
		"select a from p where a = 1":                        "(p:ref:a)",
		"select a from p where a > 1 order by id":            "(ordering_operation(p:range:a))",
		"select a, count(*) from p group by a order by 2":    "(ordering_operation(grouping_operation(p:ALL:)))",
		"select * from p join c on c.pid = p.id where p.a=1": "(nested_loop[(p:ref:a) (c:ref:pid)])",
		"select id from p union all select id from c": "(union_result(query_specifications[" +
			"(query_block(p:ALL:)) (query_block(c:ALL:))]))",
		"select 1": "(No tables used)",
		"select id, rank() over (order by a) from p": "(windowing(ordering_operation(p:ALL:)))",
		"select a from p where id = (select max(id) from c)": "(p:const:PRIMARY " +
			"optimized_away_subqueries[(query_block(c:index:PRIMARY))])",
		"update p set a = 1 where id > 2":            "(p:range:PRIMARY)",
		"insert into p values (1, 2)":                "(p:ALL:)",
		"insert into p select * from c where id > 5": "(p:ALL: insert_from(c:range:PRIMARY))",
	} {
		var plan map[string]any
		require.NoError(t, json.Unmarshal([]byte(lines(t, c, "explain format = json "+query)[0]), &plan), query)
		require.Equal(t, want, planShape(t, plan["query_block"]), query)
	}
	block := map[string]any{}
	text := lines(t, c, "explain format = json select a from p where a + 1 = 5 and id <> 3")[0]
	require.NoError(t, json.Unmarshal([]byte(text), &block))
	table := block["query_block"].(map[string]any)["table"].(map[string]any)
	require.Equal(t, "(((`p`.`a` + 1) = 5) and (`p`.`id` <> 3))", table["attached_condition"])
	for _, name := range []string{"rows_examined_per_scan", "rows_produced_per_join", "filtered", "cost_info", "used_columns"} {
		require.Contains(t, table, name)
	}
}

// FORMAT='named' calls computed columns by their aliases or their expressions. Other formats keep the numbers.
func TestExplainNamed(t *testing.T) {
	parallel(t)
	c := sessions(t, 1)[0]
	do(t, c, "create table t (id int primary key, a int, d date, s text)")
	for query, want := range map[string]string{
		"select year(d) y, sum(a) as `all a` from t group by 1 order by 2, 1":                  "`all a`, y",
		"select year(d) from t group by 1 having avg(a) > 2":                                   "gt(avg(t.a), 2",
		"select r from (select rank() over (order by a + 1) + 1 n, id r from t) x order by n":  "plus(rank(), 1)",
		"select a + 1 from t union select id from t order by 1":                                "group by:union.column1",
		"with recursive r (n) as (select 1 union all select n + 1 from r where n < 9) table r": "lt(r.column1, 9)",
		"select year(d), count(*) from t group by year(d) with rollup order by 1":              "year(t.d)",
		"select a from t where a in (select id + 1 from t) or id = 1":                          "or(",
	} {
		named := strings.Join(lines(t, c, "explain format = 'named' "+query), "\n")
		require.Contains(t, named, want, query)
		require.NotContains(t, named, "Column#", query)
		require.Contains(t, strings.Join(lines(t, c, "explain format=row "+query), "\n"), "Column#", query)
	}
	const constant = "select count(*) n from t where s in ('Column#5', 'Column#6')"
	require.Contains(t, strings.Join(lines(t, c, "explain format = 'named' "+constant), "\n"), `"Column#5", "Column#6"`)
}
