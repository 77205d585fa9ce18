package shell

import (
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/tests/lib/testcluster"
)

// A check finds the databases that a dump changes, refuses what cannot run, and changes nothing itself.
func TestCheck(t *testing.T) {
	c := testcluster.Start(t, testcluster.Options{})
	check := func(confined bool, text string) (*Outline, error) {
		checker := Checker{Database: "shop", Confined: confined}
		return checker.Check(t.Context(), Options{Server: serverOf(c), Input: io.NopCloser(strings.NewReader(text)), Out: io.Discard})
	}
	nested := filepath.Join(t.TempDir(), "nested.sql")
	require.NoError(t, os.WriteFile(nested, []byte("USE live;"), 0o600))

	t.Run("other databases", func(t *testing.T) {
		for _, text := range []string{
			"DROP DATABASE IF EXISTS live",
			"CREATE DATABASE /*!32312 IF NOT EXISTS*/ `live`",
			"USE `live`; CREATE TABLE t (n INT)",
			"use live\nTRUNCATE t",
			"\\u live\nTRUNCATE t",
			"source " + nested + "\nTRUNCATE t",
			"INSERT INTO live.t VALUES (1), (2)",
			`SET sql_mode = CONCAT(@@sql_mode, ',ANSI_QUOTES'); DROP TABLE "live"."t"`,
			"PREPARE s FROM 'DROP DATABASE live'; EXECUTE s",
			"SET @d = 'li'; SET @s = CONCAT('DROP DATABASE ', @d, 've'); PREPARE s FROM @s; EXECUTE s",
			"CALL live.p()",
			"CREATE PROCEDURE a() DROP TABLE live.t; CREATE PROCEDURE b() CALL a(); CALL b()",
			"DELIMITER //\nCREATE FUNCTION f(n INT) RETURNS INT BEGIN DELETE FROM live.t; RETURN n; END//\nSELECT f(1)",
			"CREATE TRIGGER r AFTER INSERT ON t FOR EACH ROW INSERT INTO live.t VALUES (NEW.n); INSERT INTO t VALUES (1)",
			"CREATE VIEW v AS SELECT * FROM live.t; DELETE FROM v",
			"CREATE VIEW v AS SELECT * FROM live.t; RENAME TABLE v TO w; DELETE FROM w",
			"CREATE TRIGGER r AFTER INSERT ON t FOR EACH ROW DELETE FROM live.t; ALTER TABLE t RENAME u; INSERT INTO u VALUES (1)",
			"DELIMITER //\nCREATE FUNCTION f() RETURNS INT BEGIN DELETE FROM live.t; RETURN 1; END//\n" +
				"CREATE VIEW v AS SELECT f()//\nSELECT * FROM v",
			"CREATE PROCEDURE p() DELETE FROM live.t; CREATE PROCEDURE IF NOT EXISTS p() SELECT 1; CALL p()",
		} {
			_, err := check(true, text)
			require.ErrorContains(t, err, "changes database live", text)
			outline, err := check(false, text)
			require.NoError(t, err, text)
			require.Contains(t, outline.Where(100), "live", text)
		}
	})

	t.Run("harmless", func(t *testing.T) {
		printed(t, c, TSV, "SET GLOBAL net_read_timeout = 55")
		for _, text := range []string{
			"DROP DATABASE IF EXISTS SHOP; CREATE DATABASE shop; USE shop; CREATE TABLE shop.t (n INT)",
			"INSERT INTO t SELECT * FROM live.t; INSERT INTO t VALUES ('USE live;'); -- DROP DATABASE live;",
			"USE mysql; SELECT 1; USE shop; DROP TABLE t",
			"CREATE TRIGGER r AFTER INSERT ON t FOR EACH ROW INSERT INTO live.t VALUES (NEW.n)",
			"CREATE PROCEDURE a() CALL a(); CALL a()",
			"/*M!999999\\- enable the sandbox mode */\n/*!99999 DROP DATABASE live */; DROP TABLE t",
			`SET @m = @@sql_mode, sql_mode = 'NO_BACKSLASH_ESCAPES'; INSERT t VALUES ('\'); SET sql_mode = @m; INSERT t VALUES ('\'')`,
			"SET NAMES latin1; CREATE TABLE caf\xe9 (n INT)",
			"SET GLOBAL wait_timeout = 77; SET @a = 1, GLOBAL wait_timeout = 77; DROP TABLE t",
			"SET PERSIST wait_timeout = 77; RESET PERSIST net_read_timeout; DROP TABLE t",
		} {
			outline, err := check(true, text)
			require.NoError(t, err, text)
			require.Equal(t, "in database shop", strings.ToLower(outline.Where(100)), text)
		}
		require.Equal(t, "w\tr\n28800\t55\n", string(printed(t, c, TSV, "SELECT @@global.wait_timeout w, @@global.net_read_timeout r")))
	})

	t.Run("invalid", func(t *testing.T) {
		for text, want := range map[string]string{
			"DROP TABLE t;\n\\c shop;\nCREATE TABLE t (a SERIAL, b BYTEA);":       "^this looks like a script for PostgreSQL",
			"DROP TABLE t;\n\\connect shop\n":                                     "PostgreSQL.*unknown command",
			"DROP TABLE t;\nSET search_path = app;":                               "PostgreSQL.*ERROR 1193 .* at line 2",
			"PRAGMA foreign_keys=OFF;\nBEGIN TRANSACTION;":                        "SQLite",
			"DROP TABLE t\nGO\nCREATE TABLE [dbo].[t] (n INT IDENTITY(1,1))\nGO":  "SQL Server",
			"DROP DATABASE live;\nCREATE SEQUENCE s":                              "PostgreSQL.*ERROR 1235",
			"SELECT pg_catalog.set_config('a', '', false)":                        "PostgreSQL.*ERROR 1305",
			"DROP TABLE t; CREATE TABLE t (k TEXT PRIMARY KEY)":                   "SQLite.*ERROR 1170",
			"DROP TABLE IF EXISTS [Album];":                                       "SQLite",
			"CREATE TABLE t (s VARCHAR2(10))":                                     "Oracle",
			"CREATE TABLE t (a SERIAL) ENGINE=InnoDB;\nINSERT t VALUES (1), ('a":  `^ERROR 1064 \(42000\) at line 2`,
			"INSERT INTO t VALUES (1), (2 3)":                                     "^ERROR 1064",
			"/*! INSERT INTO t VALUES (1), (2) */; /*! INSERT INTO t VALUES (1),": "^ERROR 1064.*end of the statement",
			"CREATE PROCEDURE p() SELEC 1":                                        "^ERROR 1064",
			"-- MySQL dump 10.13\nINSERT INTO t VALUES (1), (2)":                  "truncated",
			"system rm x\n":         "only when it is typed",
			"source /missing.sql\n": "missing.sql",
		} {
			_, err := check(true, text)
			require.Regexp(t, want, err, text)
		}
	})

	t.Run("reports", func(t *testing.T) {
		outline, err := check(false, "SELECT 1; DROP TABLE a, b; CREATE USER u; INSERT INTO c SELECT * FROM live.t;\n"+
			"SELECT s INTO @s FROM c; PREPARE s FROM @s;\nEXECUTE s; DROP DATABASE old")
		require.NoError(t, err)
		require.Equal(t, "without a change to a database", outline.Where(1))
		require.Equal(t, []string{"ran DROP for tables shop.a and shop.b"}, outline.Remarks(2, true))
		require.Equal(t, "in databases shop and old", outline.Where(8))
		require.Equal(t, []string{
			"ran DROP for database old", "changed accounts or settings of the cluster", "also reads or refers to database live",
			"runs unchecked statements at line 3, which may have changed any database",
		}, outline.Remarks(8, false))
	})

	t.Run("what runs later or elsewhere", func(t *testing.T) {
		c.Exec("CREATE DATABASE shop", "CREATE TABLE shop.t (n INT)", "CREATE VIEW shop.v AS SELECT * FROM shop.t",
			"CREATE TRIGGER shop.r BEFORE INSERT ON shop.t FOR EACH ROW SET @n = 1", "CREATE FUNCTION shop.f() RETURNS INT RETURN 1")
		const unchecked = "runs unchecked statements at line 1"
		for text, want := range map[string]string{
			"CREATE EVENT e ON SCHEDULE EVERY 1 DAY DO DELETE FROM live.t": "created events that will change database live",
			"-- MariaDB dump 10.19\nDROP TABLE t;\n":                       "may be truncated",
			"-- MariaDB dump 10.19\nDROP TABLE t;\n-- Dump completed\n":    "^$",
			"DELETE FROM v":            unchecked,
			"INSERT INTO t VALUES (1)": unchecked,
			"SELECT f()":               unchecked,
			"DROP TABLE t; CREATE TABLE t (n INT); INSERT INTO t VALUES (ABS(1))": "^$",
		} {
			outline, err := check(true, text)
			require.NoError(t, err, text)
			require.Regexp(t, want, strings.Join(outline.Remarks(100, false), "\n"), text)
		}
	})
}

// Only rows of literals are left out of a check.
func TestWithoutLaterRows(t *testing.T) {
	const head = "INSERT INTO t (a, b) VALUES (1, 'x')"
	require.Equal(t, head, withoutLaterRows(head+",\n(-2.5, _binary 'y'), (NULL, 0x1f)", "INSERT", 0))
	for _, rest := range []string{",", ", (1", ", (f(), 2)", ", (- 'a')", ", ()", ", (1) ON DUPLICATE KEY UPDATE a = f()", ", ('a)"} {
		require.Equal(t, head+rest, withoutLaterRows(head+rest, "INSERT", 0))
	}
}
