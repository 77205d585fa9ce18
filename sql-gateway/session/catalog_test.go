package session_test

import (
	"testing"

	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/tests/lib/sqltest"
)

// The tables about roles and attributes show an account its own roles, and nothing about other accounts.
func TestRoleTables(t *testing.T) {
	parallel(t)
	db := openAdmin(t, "holder", "outer_role", "inner_role", "idle_role", "foreign_role")
	sqltest.Exec(t, db,
		`create user holder attribute '{"a": 1}'`, "create role outer_role, inner_role, idle_role, foreign_role",
		"create table t (a int, b int)", "create procedure p() select 1",
		"grant select, insert on t to inner_role", "grant update (b) on t to outer_role with grant option",
		"grant execute on procedure p to outer_role", "grant delete on t to idle_role, foreign_role",
		"grant inner_role to outer_role", "grant outer_role to holder with admin option", "grant idle_role to holder",
		"set default role outer_role to holder")
	holder := mustLogin(t, serverOf(t), "holder", "", "information_schema")
	for query, want := range map[string][]string{
		"select * from enabled_roles": {"outer_role|%|YES|NO"},
		"select grantee, role_name, is_grantable, is_default from applicable_roles order by 1, 2": {
			"holder|idle_role|NO|NO", "holder|outer_role|YES|YES", "outer_role|inner_role|NO|NO",
		},
		"select user, role_name from administrable_role_authorizations":                                {"holder|outer_role"},
		"select grantor, grantee, privilege_type from role_table_grants where grantee <> 'outer_role'": {"root|inner_role|Select,Insert"},
		"select grantee, column_name, privilege_type, is_grantable from role_column_grants":            {"outer_role|b|Update|YES"},
		"select grantee, routine_name, privilege_type from role_routine_grants":                        {"outer_role|p|Execute"},
		"select user, attribute->>'$.a' from user_attributes":                                          {"holder|1"},
	} {
		require.Equal(t, want, lines(t, holder, query), query)
	}
}

// An account sees the current types of a view without privileges on what the view uses, but not the names of those objects.
func TestViewsInCatalogOfRestrictedAccount(t *testing.T) {
	parallel(t)
	db := openAdmin(t, "viewer")
	name := sqltest.Value[string](t, db, "select database()")
	sqltest.Exec(t, db,
		"create user viewer", "create table t (a int, b int)", "create table open (c int)",
		"create function f() returns date deterministic return '2020-01-01'",
		"create sql security invoker view v as select a, b, f() as d from t, open", "alter table t modify a bigint",
		"grant select (a, d) on v to viewer", "grant select on open to viewer")
	viewer := mustLogin(t, serverOf(t), "viewer", "", name)
	require.Equal(t, []string{"a|bigint", "d|date"}, lines(t, viewer,
		"select column_name, data_type from information_schema.columns where table_schema = database() and table_name = 'v' order by 1"))
	const used = "select table_name from information_schema.view_table_usage where view_schema = database()"
	require.Empty(t, lines(t, viewer, used))
	mustExec(t, db, "grant show view on v to viewer")
	require.Equal(t, []string{"open"}, lines(t, viewer, used))
	require.Empty(t, lines(t, viewer, "select * from information_schema.view_routine_usage"))
}

// IF EXISTS and IGNORE UNKNOWN USER each turn one kind of error into a warning. The rest of the statement applies.
func TestOptionalRevoke(t *testing.T) {
	parallel(t)
	db := openAdmin(t, "has_it", "lacks_it", "revoked_role")
	admin, err := db.Conn(t.Context())
	require.NoError(t, err)
	defer admin.Close()
	do(t, admin, "create user has_it, lacks_it", "create role revoked_role", "create table t (a int)",
		"grant select, insert on t to has_it", "grant revoked_role to has_it")
	requireCode(t, mysql.ErrNonexistingGrant, tryExec(t, admin, "revoke if exists select on t from has_it, missing"))
	requireCode(t, mysql.ErrNonexistingTableGrant, tryExec(t, admin, "revoke select on t from has_it, lacks_it ignore unknown user"))
	requireCode(t, mysql.ErrSpecificAccessDenied,
		tryExec(t, mustLogin(t, serverOf(t), "lacks_it", "", ""), "revoke if exists revoked_role from has_it"))
	for stmt, warnings := range map[string]string{
		"revoke if exists select on t from lacks_it, has_it, missing ignore unknown user": "2",
		"revoke if exists no_role, revoked_role from has_it":                              "1",
		"revoke revoked_role from missing ignore unknown user":                            "1",
	} {
		do(t, admin, stmt)
		require.Equal(t, warnings, queryString(t, admin, "show count(*) warnings"), stmt)
	}
	grants := lines(t, admin, "show grants for has_it")
	require.Len(t, grants, 2)
	require.Contains(t, grants[1], "GRANT INSERT ON ")
}
