package sql

import (
	"database/sql"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/tests/lib/sqltest"
	"github.com/scree-db/scree/tests/lib/testcluster"
)

// TestInsertPrivileges checks that neither a CTE nor a row alias hides a table from the privilege check of an INSERT.
func TestInsertPrivileges(t *testing.T) {
	parallel(t)
	c := testcluster.Start(t, testcluster.Options{})
	connect(t, c.DB, "CREATE DATABASE script", "CREATE TABLE script.t (id INT PRIMARY KEY, a INT, secret INT)",
		"CREATE TABLE script.other (id INT PRIMARY KEY)", "CREATE USER writer",
		"GRANT INSERT (id), SELECT (id), UPDATE (a) ON script.t TO writer")
	db, err := sql.Open("mysql", strings.Replace(c.DSN("script"), "root@", "writer@", 1))
	require.NoError(t, err)
	t.Cleanup(func() { db.Close() })
	const withCTE = " (id) WITH other AS (SELECT 1) SELECT * FROM other ON DUPLICATE KEY UPDATE "
	for stmt, code := range map[string]string{
		"INSERT INTO other" + withCTE + "id = 2":                                    "1142",
		"INSERT INTO t" + withCTE + "a = (SELECT COUNT(*) FROM other)":              "1142",
		"INSERT INTO t (id) VALUES (1) AS new ON DUPLICATE KEY UPDATE a = t.secret": "1143",
	} {
		_, err := db.ExecContext(t.Context(), stmt)
		require.ErrorContains(t, err, code, stmt)
	}
	sqltest.Exec(t, db,
		"INSERT INTO t"+withCTE+"a = 2", "INSERT INTO t (id) VALUES (1) AS new ON DUPLICATE KEY UPDATE a = new.id")
}
