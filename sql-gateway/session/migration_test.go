package session_test

import (
	"fmt"
	"io"
	"strings"
	"testing"

	driver "github.com/go-sql-driver/mysql"
	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/sql-gateway/parse/redact"
	"github.com/scree-db/scree/tests/lib/sqltest"
)

func TestCreateUserAsMySQLShowsIt(t *testing.T) {
	parallel(t)
	db := openAdmin(t, "shown")
	mustExec(t, db, "CREATE USER shown IDENTIFIED BY 'x' REQUIRE NONE PASSWORD EXPIRE DEFAULT ACCOUNT UNLOCK "+
		"PASSWORD HISTORY DEFAULT PASSWORD REUSE INTERVAL DEFAULT PASSWORD REQUIRE CURRENT DEFAULT")
	mustExec(t, db, "ALTER USER shown PASSWORD REQUIRE CURRENT DEFAULT")
	require.Equal(t, "shown@%", queryString(t, mustLogin(t, serverOf(t), "shown", "x", ""), "SELECT CURRENT_USER()"))
}

// DEFAULT ROLE is shown as MySQL shows it, and the statement is logged with the clause but without its password.
func TestCreateUserWithDefaultRoles(t *testing.T) {
	parallel(t)
	db := openAdmin(t, "cast_member")
	execAll(t, db, "CREATE ROLE lead_role, minor_role")
	cleanup(t, func() { mustExec(t, db, "DROP ROLE lead_role, minor_role") })
	const text = "CREATE USER cast_member IDENTIFIED BY 'x' DEFAULT ROLE lead_role, `minor_role`@`%` ACCOUNT UNLOCK"
	mustExec(t, db, text)
	shown := queryString(t, mustLogin(t, serverOf(t), "root", "", ""), "SHOW CREATE USER cast_member")
	require.Contains(t, shown, "' DEFAULT ROLE `lead_role`@`%`,`minor_role`@`%` REQUIRE NONE")
	execAll(t, db, "DROP USER cast_member", shown)
	conn := mustLogin(t, serverOf(t), "cast_member", "x", "")
	require.Equal(t, "`lead_role`@`%`,`minor_role`@`%`", queryString(t, conn, "SELECT CURRENT_ROLE()"))

	redacted := redact.Statement(parseStatement(t, text), text, 0)
	require.Equal(t, "CREATE USER `cast_member`@`%` IDENTIFIED BY '<secret>' DEFAULT ROLE `lead_role`@`%`, `minor_role`@`%` "+
		"ACCOUNT UNLOCK", redacted)
}

// Views from MySQL name root@localhost as their definer, where the cluster has root@%.
func TestViewDefinerMatchesHostPattern(t *testing.T) {
	parallel(t)
	db := openAdmin(t, "viewer")
	name := sqltest.Value[string](t, db, "SELECT DATABASE()")
	sqltest.Exec(t, db,
		"CREATE TABLE t AS SELECT 7 AS a", "CREATE DEFINER = root@localhost VIEW v AS SELECT a FROM t",
		"CREATE DEFINER = missing@localhost VIEW w AS SELECT a FROM t", "CREATE USER viewer", "GRANT SELECT ON v TO viewer",
		"GRANT SELECT ON w TO viewer")
	viewer := mustLogin(t, serverOf(t), "viewer", "", name)
	require.Equal(t, "7", queryString(t, viewer, "SELECT a FROM v"))
	requireCode(t, mysql.ErrNoSuchUser, tryExec(t, viewer, "SELECT a FROM w"))
}

func TestLoadKeepsGenerated(t *testing.T) {
	parallel(t)
	const rows = 70_000 // enough to be loaded in parts, and staged
	var text strings.Builder
	for i := range rows {
		fmt.Fprintf(&text, "%d\t-1\t-2\t-3\n", i)
	}
	driver.RegisterReaderHandler("generated", func() io.Reader { return strings.NewReader(text.String()) })
	defer driver.DeregisterReaderHandler("generated")
	db := openAdmin(t, "loader")
	name := sqltest.Value[string](t, db, "SELECT DATABASE()")
	mustExec(t, db, "CREATE TABLE t (id INT PRIMARY KEY, a INT AS (1) STORED, b INT AS (2) STORED, "+
		"unnamed INT AS (a * 10) STORED, virt INT AS (3) VIRTUAL, KEY (a), KEY (virt))")
	mustExec(t, db, "CREATE USER loader")
	mustExec(t, db, "GRANT ALL ON "+name+".* TO loader")
	const load = "LOAD DATA LOCAL INFILE 'Reader::generated' INTO TABLE t (id, a, @b, virt) SET b = @b * 2 WITH keep_generated"
	requireCode(t, mysql.ErrSpecificAccessDenied, tryExec(t, mustLogin(t, serverOf(t), "loader", "", name), load))
	mustExec(t, db, "GRANT REPLICATION_APPLIER ON *.* TO loader")
	loader := mustLogin(t, serverOf(t), "loader", "", name)
	require.NoError(t, tryExec(t, loader, load))
	require.Equal(t, fmt.Sprint(rows),
		queryString(t, loader, "SELECT COUNT(*) FROM t FORCE INDEX (a) WHERE a = -1 AND b = -4 AND unnamed = -10 AND virt = 3"))
}
