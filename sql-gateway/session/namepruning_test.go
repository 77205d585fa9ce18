package session_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// information_schema generates rows only for the tables whose names satisfy the predicates, and returns the same rows as without
// that.
func TestNamePruning(t *testing.T) {
	parallel(t)
	conn := pastConn(t)
	do(t, conn, "drop table mark")
	do(t, conn, "create table a1 (x int)", "create table A2 (x int, y int)", "create table `7` (x int, y int, z int, w int)")
	for cond, generated := range map[string]string{
		"table_name like 'a%'":                             "3",
		"binary table_name like 'a%'":                      "1",
		"table_name regexp '2$' and column_name = 'y'":     "2",
		"(table_schema, table_name) = (database(), 'a2')":  "2",
		"concat(table_schema, '.', table_name) like '%.7'": "4",
		"table_name not in ('a1', null)":                   "0",
		"table_name = 'a1' or column_name = 'y'":           "7",
		"table_name = 7":                                   "7", // warns
		"table_name > if(rand() < 2, 'a', '')":             "7",
	} {
		query := "select table_name, column_name from information_schema.columns where table_schema like database() and (" + cond + ")"
		plan := lines(t, conn, "explain analyze format=row "+query)
		require.Equal(t, generated, strings.Split(plan[len(plan)-1], "|")[2], "%s: %s", cond, plan)
		got := lines(t, conn, query)
		do(t, conn, "set scree_disabled_optimizations = 'name_pruning'")
		require.Equal(t, lines(t, conn, query), got, cond)
		do(t, conn, "set scree_disabled_optimizations = ''")
	}
	// No table has a trigger, so the predicate is evaluated for no row.
	for _, cond := range []string{"event_object_table = 7", "json_valid(json_extract(event_object_table, '$'))"} {
		require.Empty(t, lines(t, conn, "select 1 from information_schema.triggers where trigger_schema = database() and "+cond))
		require.Empty(t, lines(t, conn, "show warnings"), cond)
	}
}

// The tables about accounts generate rows only for the users that satisfy the predicates.
func TestNamePruningOfAccounts(t *testing.T) {
	parallel(t)
	mustExec(t, openAdmin(t, "pruned1", "pruned2", "prunedrole"), "create user pruned1, pruned2, prunedrole")
	conn := pastConn(t)
	do(t, conn, "grant prunedrole to pruned1, pruned2", "set default role all to pruned1, pruned2")
	for query, generated := range map[string]string{
		"select user from mysql.user where user = 'pruned2'":                                               "1",
		"select user from mysql.user where user like 'pruned%' and host = '%'":                             "3",
		"select to_user from mysql.role_edges where to_user like 'pruned_' and from_user = 'prunedrole'":   "2",
		"select user from mysql.default_roles where user = 'pruned1' and default_role_user = 'prunedrole'": "1",
		`select privilege_type from information_schema.user_privileges where grantee = "'pruned1'@'%'"`:    "1",
	} {
		plan := lines(t, conn, "explain analyze format=row "+query)
		require.Equal(t, generated, strings.Split(plan[len(plan)-1], "|")[2], "%s: %s", query, plan)
		got := lines(t, conn, query)
		require.NotEmpty(t, got, query)
		do(t, conn, "set scree_disabled_optimizations = 'name_pruning'")
		require.Equal(t, lines(t, conn, query), got, query)
		do(t, conn, "set scree_disabled_optimizations = ''")
	}
}
