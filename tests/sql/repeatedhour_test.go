package sql

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/tests/lib/testcluster"
)

// A copy of a TIMESTAMP in the hour that repeats when clocks are set back keeps its instant, or else the statement warns.
func TestCopyRepeatedHour(t *testing.T) {
	parallel(t)
	c := testcluster.Start(t, testcluster.Options{})
	conn, err := c.DB.Conn(t.Context())
	require.NoError(t, err)
	defer conn.Close()
	const first, second = "2026-10-25 00:30:00", "2026-10-25 01:30:00"
	const rows = " VALUES (1, '" + first + "'), (2, '" + second + "')"
	answers(t, conn, "SET time_zone = '+00:00'; CREATE TABLE a (k INT PRIMARY KEY, v TIMESTAMP NULL, KEY (v)); INSERT INTO a"+rows+
		"; CREATE TABLE p (k INT, v TIMESTAMP PRIMARY KEY, KEY (k)); INSERT INTO p"+rows+
		"; CREATE TABLE h (k INT, v TIMESTAMP NULL) PARTITION BY HASH (k) PARTITIONS 2; INSERT INTO h"+rows+
		"; CREATE VIEW va AS SELECT * FROM a; CREATE TABLE b (k INT PRIMARY KEY, v TIMESTAMP NULL, w TIMESTAMP(3) NULL)", nil)
	const into, keys = "INSERT INTO b (k, v) ", "INSERT INTO b (k) VALUES (1), (2); "
	const swapped = "INSERT INTO b SELECT a.k, p.v, a.v FROM a JOIN p ON a.k <> p.k; "
	run := func(statement string) (warnings, values []string) {
		got := answers(t, conn, "DELETE FROM b; SET time_zone = 'Europe/Berlin'; "+statement, []string{"SELECT @@warning_count"})
		return got[0], answers(t, conn, "SET time_zone = '+00:00'", []string{"SELECT v FROM b ORDER BY k"})[0]
	}
	for _, statement := range []string{
		into + "SELECT * FROM a", into + "SELECT * FROM p", into + "SELECT * FROM h", into + "TABLE va",
		into + "SELECT * FROM a FORCE INDEX (v) WHERE v > '2026-10-25 02:00' ORDER BY v DESC LIMIT 5",
		into + "SELECT * FROM p FORCE INDEX (k) WHERE k > 0 FOR UPDATE",
		into + "SELECT * FROM a WHERE k = 1; " + into + "SELECT * FROM a WHERE k = 2",
		into + "SELECT a.k, d.v FROM a LEFT JOIN (SELECT * FROM h LIMIT 9) d ON a.k = d.k WHERE a.k IN (SELECT k FROM p)",
		into + "SELECT * FROM a WHERE k = 1 UNION ALL SELECT * FROM p WHERE k = 2",
		into + "SELECT ROW_NUMBER() OVER (ORDER BY k), v FROM a",
		into + "WITH w AS (SELECT * FROM a) SELECT * FROM w",
		"REPLACE INTO b (k, v) SELECT * FROM a", "IMPORT INTO b (k, v) FROM SELECT * FROM a",
		"CREATE TABLE n AS SELECT * FROM a; " + into + "SELECT * FROM n",
		keys + into + "SELECT * FROM a ON DUPLICATE KEY UPDATE v = VALUES(v)",
		keys + "INSERT INTO b (k) SELECT k FROM a ON DUPLICATE KEY UPDATE b.v = a.v",
		keys + "UPDATE b JOIN a USING (k) SET b.v = a.v",
		keys + "UPDATE b SET v = (SELECT v FROM a WHERE a.k = b.k)",
		swapped + "UPDATE b SET v = w", swapped + "UPDATE b SET v = NULL, v = COALESCE(v, w)",
		swapped + "UPDATE b SET v = w WHERE k = 1; UPDATE b SET v = w WHERE k = 2",
	} {
		warnings, values := run(statement)
		assert.Equal(t, []string{first, second}, values, statement)
		assert.Equal(t, []string{"0"}, warnings, statement)
	}
	for _, statement := range []string{
		into + "SELECT k, MAX(v) FROM a GROUP BY k", into + "SELECT DISTINCT * FROM h", into + "SELECT k, COALESCE(v, v) FROM a",
		into + "VALUES (1, (SELECT v FROM a WHERE k = 1)), (2, (SELECT v FROM a WHERE k = 2))",
		keys + "UPDATE b SET v = (SELECT v FROM a WHERE k = 2)",
	} {
		warnings, values := run(statement)
		assert.Equal(t, []string{first, first}, values, statement)
		assert.Equal(t, []string{"2"}, warnings, statement)
	}
}
