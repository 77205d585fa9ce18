package session_test

import (
	"database/sql"
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/tests/lib/sqltest"
)

func grantsOf(t *testing.T, conn *sql.Conn) []string {
	t.Helper()
	return sqltest.Column[string](t, conn, "show grants")
}

// Privileges on individual routines are granted and shown as in MySQL 9.7. A routine's creator receives them automatically, and
// dropping the routine revokes them.
func TestRoutineGrants(t *testing.T) {
	parallel(t)
	db := openAdmin(t, "caller", "maker", "may_call")
	name := sqltest.Value[string](t, db, "select database()")
	sqltest.Exec(t, db,
		"create user caller, maker", "create role may_call",
		"create procedure p() select 1", "create procedure q() select 2", "create function f() returns int deterministic return 3",
		"grant execute on procedure p to caller", "grant execute, alter routine on function f to caller with grant option",
		fmt.Sprintf("grant create routine on %s.* to maker", name))
	caller, maker := mustLogin(t, serverOf(t), "caller", "", name), mustLogin(t, serverOf(t), "maker", "", name)
	require.Equal(t, []string{
		"GRANT USAGE ON *.* TO `caller`@`%`",
		"GRANT EXECUTE ON PROCEDURE `" + name + "`.`p` TO `caller`@`%`",
		"GRANT EXECUTE, ALTER ROUTINE ON FUNCTION `" + name + "`.`f` TO `caller`@`%` WITH GRANT OPTION",
	}, grantsOf(t, caller))
	require.NoError(t, tryExec(t, caller, "call p()"))
	require.Equal(t, "3", queryString(t, caller, "select f()"))
	requireCode(t, 1370, tryExec(t, caller, "call q()"))
	requireCode(t, 1370, tryExec(t, caller, "drop procedure p"))
	require.NoError(t, tryExec(t, caller, "grant execute on function f to maker"))
	requireCode(t, 1370, tryExec(t, maker, "call p()"))
	require.Equal(t, "3", queryString(t, maker, "select f()"))

	for stmt, code := range map[string]uint16{
		"grant select on procedure p to caller": 1144, "grant execute on procedure nope to caller": 1305,
		"grant execute on function p to caller":  1305,
		"grant execute on procedure * to caller": 1144, "revoke alter routine on procedure p from caller": 1403,
	} {
		_, err := db.Exec(stmt)
		requireCode(t, code, err)
	}

	require.NoError(t, tryExec(t, maker, "create procedure own() select 4"))
	require.Contains(t, grantsOf(t, maker), "GRANT EXECUTE, ALTER ROUTINE ON PROCEDURE `"+name+"`.`own` TO `maker`@`%`")
	require.NoError(t, tryExec(t, maker, "call own()"))
	require.NoError(t, tryExec(t, maker, "drop procedure own"))
	require.Len(t, grantsOf(t, maker), 3)

	mustExec(t, db, "grant execute on procedure q to may_call")
	mustExec(t, db, "grant may_call to caller")
	require.NoError(t, tryExec(t, caller, "set role may_call"))
	require.NoError(t, tryExec(t, caller, "call q()"))
	mustExec(t, db, "revoke execute on procedure p from caller")
	requireCode(t, 1370, tryExec(t, caller, "call p()"))
	mustExec(t, db, "drop function f")
	mustExec(t, db, "create function f() returns int deterministic return 5")
	requireCode(t, 1370, caller.QueryRowContext(t.Context(), "select f()").Scan(new(string)))
}

// A trigger needs no SELECT on a column that it passes to an OUT parameter.
func TestTriggerColumnAsArgument(t *testing.T) {
	parallel(t)
	db := openAdmin(t, "assigner")
	sqltest.Exec(t, db,
		"create user assigner", "create table t (a int)", "grant trigger, update (a) on t to assigner",
		"create procedure sets(out x int) set x = 66", "create procedure adds(inout x int) set x = x + 1",
		"grant execute on procedure sets to assigner", "grant execute on procedure adds to assigner",
		"create definer = assigner trigger inserts before insert on t for each row call sets(new.a)",
		"create definer = assigner trigger updates before update on t for each row call adds(new.a)",
		"insert into t values (0)")
	_, err := db.Exec("update t set a = 1")
	requireCode(t, 1143, err)
	require.Equal(t, 66, sqltest.Value[int](t, db, "select a from t"))
}
