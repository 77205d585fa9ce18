package judge

import (
	"bufio"
	"context"
	"database/sql"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/go-sql-driver/mysql"
	"github.com/stretchr/testify/require"
)

// The privilege test runs statements as an account with various grants, and compares the access-denied errors with those recorded
// from the oracle.

const privilegesFile = "testdata/privileges.jsonl"

// privilegeVerdict is a line of privilegesFile. It groups the grants of one statement by outcome: an access-denied code, or 0.
type privilegeVerdict struct {
	SQL    string              `json:"sql"`
	Grants map[uint16][]string `json:"grants"`
}

// accessDeniedCodes are the errors of a failed privilege check. Any other error means that the statement was allowed.
var accessDeniedCodes = []uint16{1044, 1045, 1142, 1143, 1227, 1345, 1356}

// privilegeSetup creates the objects that the statements refer to.
var privilegeSetup = []string{
	"DROP DATABASE IF EXISTS priv_d", "CREATE DATABASE priv_d",
	"CREATE TABLE priv_d.t (a INT PRIMARY KEY, b INT)", "CREATE TABLE priv_d.t2 (a INT PRIMARY KEY, c INT)",
	"CREATE VIEW priv_d.v AS SELECT a, b FROM priv_d.t", "CREATE SQL SECURITY INVOKER VIEW priv_d.w AS SELECT a FROM priv_d.t",
	"INSERT INTO priv_d.t VALUES (1, 1)", "DROP USER IF EXISTS priv_u, priv_v", "CREATE USER priv_u", "CREATE USER priv_v",
}

// privilegeStatements are independent of each other: those that would change the schema name missing or already existing objects.
var privilegeStatements = strings.Split(strings.TrimSpace(`
SELECT a FROM priv_d.t
SELECT b FROM priv_d.t
SELECT * FROM priv_d.t
SELECT t.* FROM priv_d.t
SELECT COUNT(*) FROM priv_d.t
SELECT 1 FROM priv_d.t WHERE b = 1
SELECT a FROM priv_d.t ORDER BY b
SELECT a AS b FROM priv_d.t ORDER BY b
SELECT a, COUNT(*) FROM priv_d.t GROUP BY a HAVING MAX(b) > 0
SELECT x.a FROM priv_d.t AS x JOIN priv_d.t2 AS y ON x.a = y.a
SELECT a FROM priv_d.t WHERE EXISTS (SELECT 1 FROM priv_d.t2 WHERE t2.a = t.b)
SELECT * FROM (SELECT a FROM priv_d.t) AS x
WITH t AS (SELECT a FROM priv_d.t) SELECT * FROM t
SELECT a FROM priv_d.t UNION SELECT c FROM priv_d.t2
SELECT a FROM priv_d.v
SELECT a FROM priv_d.w
SELECT a FROM priv_d.nothing
SELECT @x := (SELECT MAX(a) FROM priv_d.t)
SET @x = (SELECT MAX(b) FROM priv_d.t)
DO (SELECT MAX(a) FROM priv_d.t)
EXPLAIN SELECT a FROM priv_d.t
EXPLAIN SELECT a FROM priv_d.v
INSERT INTO priv_d.t VALUES (1, 1)
INSERT INTO priv_d.t (a) VALUES (1)
INSERT INTO priv_d.t (b, a) VALUES (1, 1)
INSERT IGNORE INTO priv_d.t (a) SELECT c FROM priv_d.t2
INSERT INTO priv_d.t (a) VALUES (1) ON DUPLICATE KEY UPDATE b = 1
INSERT INTO priv_d.t (a) VALUES (1) ON DUPLICATE KEY UPDATE b = b
INSERT INTO priv_d.t (a) VALUES (1) ON DUPLICATE KEY UPDATE b = VALUES(a)
REPLACE INTO priv_d.t VALUES (1, 1)
REPLACE INTO priv_d.t (a) VALUES (1)
UPDATE priv_d.t SET b = 1
UPDATE priv_d.t SET b = b
UPDATE priv_d.t SET b = 1 WHERE a = 1
UPDATE priv_d.t SET a = 1 ORDER BY b LIMIT 1
UPDATE priv_d.t AS x JOIN priv_d.t2 AS y ON x.a = y.a SET x.b = 1
DELETE FROM priv_d.t LIMIT 0
DELETE FROM priv_d.t WHERE a = 5
DELETE priv_d.t FROM priv_d.t JOIN priv_d.t2 ON t.a = t2.a
TRUNCATE TABLE priv_d.nothing
CREATE DATABASE priv_d
CREATE DATABASE IF NOT EXISTS priv_d
ALTER DATABASE priv_d CHARACTER SET utf8mb4
DROP DATABASE IF EXISTS priv_nothing
CREATE TABLE priv_d.t (a INT)
CREATE TABLE priv_d.t LIKE priv_d.t2
ALTER TABLE priv_d.t COMMENT 'x'
ALTER TABLE priv_d.nothing RENAME priv_d.t2
RENAME TABLE priv_d.nothing TO priv_d.t2
DROP TABLE priv_d.nothing
DROP VIEW priv_d.nothing
CREATE INDEX i ON priv_d.t (nothing)
DROP INDEX nothing ON priv_d.t
CREATE VIEW priv_d.t AS SELECT 1
CREATE VIEW priv_d.t AS SELECT a FROM priv_d.t2
SHOW CREATE TABLE priv_d.t
SHOW CREATE VIEW priv_d.v
SHOW CREATE DATABASE priv_d
SHOW COLUMNS FROM priv_d.t
SHOW INDEX FROM priv_d.t
SHOW TABLES FROM priv_d
SHOW TABLE STATUS FROM priv_d
SHOW GRANTS
SHOW GRANTS FOR priv_v
SHOW BINARY LOGS
USE priv_d
ANALYZE TABLE priv_d.t
CHECK TABLE priv_d.t
LOCK TABLES priv_d.t READ
UNLOCK TABLES
SET GLOBAL max_connections = DEFAULT
FLUSH TABLES
CREATE USER priv_v
DROP USER priv_nobody
ALTER USER priv_nobody IDENTIFIED BY 'x'
RENAME USER priv_nobody TO priv_v
SET PASSWORD FOR priv_v = ''
GRANT SELECT ON priv_d.t TO priv_v
GRANT SELECT ON priv_d.* TO priv_v
GRANT SELECT ON *.* TO priv_v
GRANT SELECT (a) ON priv_d.t TO priv_v
REVOKE INSERT ON priv_d.t FROM priv_v
SELECT COUNT(*) > 0 FROM information_schema.TABLES
SELECT COUNT(*) FROM mysql.user
`), "\n")

// privilegeGrants returns each privilege at each level, and some combinations that depend on the seed.
func privilegeGrants(seed uint64) []string {
	columns := []string{"SELECT", "INSERT", "UPDATE", "REFERENCES"}
	tables := append([]string{"DELETE", "CREATE", "DROP", "INDEX", "ALTER", "CREATE VIEW", "SHOW VIEW", "TRIGGER"}, columns...)
	databases := append([]string{"LOCK TABLES", "CREATE TEMPORARY TABLES", "EXECUTE", "EVENT"}, tables...)
	global := append([]string{"RELOAD", "PROCESS", "FILE", "SHOW DATABASES", "SUPER", "CREATE USER", "REPLICATION SLAVE",
		"USAGE"}, databases...)
	var out []string
	for on, list := range map[string][]string{"*.*": global, "priv_d.*": databases, "priv_d.t": tables} {
		for _, p := range list {
			out = append(out, p+" ON "+on)
		}
		r := rand.New(rand.NewPCG(uint64(len(list)), seed))
		for range 6 {
			r.Shuffle(len(list), func(i, j int) { list[i], list[j] = list[j], list[i] })
			some := slices.Clone(list[:2+r.IntN(2)])
			out = append(out, strings.Join(slices.DeleteFunc(some, func(p string) bool { return p == "USAGE" }), ", ")+" ON "+on)
		}
		out = append(out, "ALL ON "+on, "SELECT ON "+on+" WITH GRANT OPTION")
	}
	for _, p := range columns {
		out = append(out, p+" (a) ON priv_d.t", p+" (a, b) ON priv_d.t")
	}
	slices.Sort(out)
	return slices.Compact(out)
}

// tryPrivileges runs all statements with each of the grants.
func tryPrivileges(t *testing.T, at gateways, seed uint64) []privilegeVerdict {
	ctx := context.Background()
	root := open(t, "root", at[0])
	require.NoError(t, root.exec(ctx, privilegeSetup...))
	all := make([]privilegeVerdict, len(privilegeStatements))
	for i, text := range privilegeStatements {
		all[i] = privilegeVerdict{text, make(map[uint16][]string)}
	}
	for n, grant := range privilegeGrants(seed) {
		on, option, _ := strings.Cut(grant, " WITH ")
		if option != "" {
			option = " WITH " + option
		}
		require.NoError(t, root.exec(ctx, "REVOKE ALL PRIVILEGES, GRANT OPTION FROM priv_u", "GRANT "+on+" TO priv_u"+option,
			"GRANT INSERT ON priv_d.t TO priv_v", "CREATE TABLE IF NOT EXISTS priv_d.t2 (a INT PRIMARY KEY, c INT)"))
		conn := open(t, "user", at.login(t, n, "priv_u", "").FormatDSN())
		for i, text := range privilegeStatements {
			code := accessDeniedCode(ctx, t, conn.conn, text)
			all[i].Grants[code] = append(all[i].Grants[code], grant)
		}
		require.NoError(t, conn.conn.Close())
	}
	require.NoError(t, root.exec(ctx, "DROP DATABASE priv_d", "DROP USER priv_u, priv_v"))
	return all
}

// accessDeniedCode runs a statement and returns its access-denied error code, or 0 if it was allowed.
func accessDeniedCode(ctx context.Context, t *testing.T, conn *sql.Conn, text string) uint16 {
	rows, err := conn.QueryContext(ctx, text)
	if err == nil {
		for rows.Next() {
		}
		err = errors.Join(rows.Err(), rows.Close())
	}
	var e *mysql.MySQLError
	if err == nil || errors.As(err, &e) && !slices.Contains(accessDeniedCodes, e.Number) {
		return 0
	}
	require.ErrorAs(t, err, &e, text)
	return e.Number
}

// grantsSeed is the seed of the grants in privilegesFile.
const grantsSeed = 1

// testPrivileges compares Scree's privilege checks with MySQL's.
func testPrivileges(t *testing.T, ours gateways) {
	if testing.Short() {
		t.Skip("slow")
	}
	if *record {
		require.NotEmpty(t, *judgeDSN, "-record needs -judge")
		writeVerdicts(t, tryPrivileges(t, gateways{*judgeDSN}, grantsSeed))
	}
	compareVerdicts(t, readVerdicts(t), tryPrivileges(t, ours, grantsSeed), privilegeDifferences)
	if *judgeDSN != "" && !*record { // other grants
		compareVerdicts(t, tryPrivileges(t, gateways{*judgeDSN}, *seed), tryPrivileges(t, ours, *seed), privilegeDifferences)
	}
}

func readVerdicts(t *testing.T) (want []privilegeVerdict) {
	file, err := os.Open(privilegesFile)
	require.NoError(t, err)
	defer file.Close()
	lines := bufio.NewScanner(file)
	lines.Buffer(nil, 1<<20)
	for lines.Scan() {
		var v privilegeVerdict
		require.NoError(t, json.Unmarshal(lines.Bytes(), &v))
		want = append(want, v)
	}
	require.NoError(t, lines.Err())
	return want
}

func compareVerdicts(t *testing.T, want, got []privilegeVerdict, known map[string]string) {
	require.Len(t, got, len(want), "record the statements again with -record")
	for i, v := range got {
		for _, d := range differences(want[i], v) {
			if _, ok := known[v.SQL]; !ok {
				t.Errorf("%s\n  %s", v.SQL, d)
			}
		}
	}
}

// privilegeDifferences are statements that intentionally differ from the oracle, with the reasons.
var privilegeDifferences = map[string]string{
	"UPDATE priv_d.t AS x JOIN priv_d.t2 AS y ON x.a = y.a SET x.b = 1": "the error names the table, MySQL's the column",

	"CREATE USER priv_v":                       "INSERT on the mysql schema does not allow account management",
	"DROP USER priv_nobody":                    "nor does DELETE on it",
	"ALTER USER priv_nobody IDENTIFIED BY 'x'": "nor does UPDATE",
	"RENAME USER priv_nobody TO priv_v":        "nor does UPDATE",
}

// differences describes the grants for which two servers disagree.
func differences(want, got privilegeVerdict) (out []string) {
	codes := make(map[string]uint16)
	for code, grants := range want.Grants {
		for _, g := range grants {
			codes[g] = code
		}
	}
	for _, code := range slices.Sorted(maps.Keys(got.Grants)) {
		for _, g := range got.Grants[code] {
			if codes[g] != code {
				out = append(out, fmt.Sprintf("%s: %d, want %d", g, code, codes[g]))
			}
		}
	}
	return out
}

func writeVerdicts(t *testing.T, all []privilegeVerdict) {
	file, err := os.Create(privilegesFile)
	require.NoError(t, err)
	for _, v := range all {
		b, err := json.Marshal(v)
		require.NoError(t, err)
		_, err = file.Write(append(b, '\n'))
		require.NoError(t, err)
	}
	require.NoError(t, file.Close())
}
