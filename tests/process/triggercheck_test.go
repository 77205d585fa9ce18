package process

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// triggerCases are BEFORE INSERT triggers of the account app#, which has all privileges on the database test but the revoked ones,
// and none on the database closed. Each has the tables t# and u#, and the view v# of t#. code is the error of an insert into t#.
var triggerCases = []struct{ code, revoked, body, setup string }{
	{body: "SET NEW.v = NEW.id + (SELECT COUNT(*) FROM t# FOR SHARE)"},
	{body: "SET NEW.v = (SELECT COUNT(*) FROM t#, u# FOR UPDATE OF u#)"},
	{body: "SET NEW.v = (WITH t# AS (SELECT 1) SELECT COUNT(*) FROM t# FOR UPDATE)"},
	{body: "UPDATE u# JOIN t# USING (id) SET u#.v = 1"},
	{body: "BEGIN CREATE TEMPORARY TABLE own (i INT); INSERT INTO own VALUES (1); END"},
	{body: "INSERT INTO u# VALUES (2, DEFAULT)", setup: "CREATE TRIGGER other# AFTER DELETE ON u# FOR EACH ROW DELETE FROM t#"},
	{body: "SET NEW.v = f#()", setup: "CREATE FUNCTION f#() RETURNS INT BEGIN INSERT INTO closed.log VALUES (1); RETURN 1; END"},
	{body: "CALL p#(0)", setup: "CREATE PROCEDURE p#(n INT) IF n > 0 THEN CALL p#(n - 1); END IF"},
	{revoked: "INSERT", body: "BEGIN CREATE TEMPORARY TABLE own# (i INT); INSERT INTO own# VALUES (1); END"},
	{revoked: "DROP", body: "BEGIN CREATE TEMPORARY TABLE own# (i INT); DROP TEMPORARY TABLE own#; END"},
	{body: "BEGIN CREATE TEMPORARY TABLE closed.o# (i INT); INSERT closed.o# VALUES (1); END",
		setup: "GRANT CREATE TEMPORARY TABLES ON closed.* TO app#"},
	{revoked: "SELECT", body: "CALL p#(NEW.v)", setup: "CREATE PROCEDURE p#(OUT n INT) SET n = 1"},

	{code: "1142", revoked: "TRIGGER", body: "SET NEW.v = 1"},
	{code: "1143", revoked: "UPDATE", body: "SET NEW.v = 1"},
	{code: "1143", revoked: "UPDATE", body: "CALL p#(NEW.v)", setup: "CREATE PROCEDURE p#(OUT n INT) SET n = 1"},
	{code: "1143", revoked: "SELECT", body: "WHILE NEW.v > 5 DO SET @a = 1; END WHILE"},
	{code: "1143", revoked: "SELECT", body: "INSERT INTO u# VALUES (1, 1) ON DUPLICATE KEY UPDATE v = VALUES(v)"},
	{code: "1142", body: "BEGIN DECLARE EXIT HANDLER FOR SQLSTATE '45000' DELETE FROM closed.log; SIGNAL SQLSTATE '45000'; END"},
	{code: "1142", body: "CALL p#()", setup: "CREATE PROCEDURE p#() SQL SECURITY INVOKER DELETE FROM closed.log"},
	{code: "1370", revoked: "EXECUTE", body: "SET NEW.v = f#()", setup: "CREATE FUNCTION f#() RETURNS INT RETURN 1"},
	{code: "1449", body: "SET NEW.v = 1", setup: "DROP USER app#"},

	{code: "1442", body: "SET NEW.v = (SELECT COUNT(*) FROM t# FOR UPDATE)"},
	{code: "1442", body: "BEGIN DECLARE n INT DEFAULT 1; SELECT v INTO n FROM t# WHERE id < NEW.id LIMIT n FOR UPDATE; END"},
	{code: "1442", body: "BEGIN DECLARE n INT; SELECT v INTO n FROM t# WHERE id = NEW.id - 1 FOR UPDATE; END"},
	{code: "1442", body: "BEGIN DECLARE c CURSOR FOR SELECT v FROM v# FOR UPDATE; OPEN c; END"},
	{code: "1442", body: "INSERT INTO u# VALUES (2, (SELECT MAX(v) FROM t# FOR UPDATE))"},
	{code: "1442", body: "IF NEW.id < 0 THEN SET @a = 1; ELSE UPDATE v# SET v = 1; END IF"},
	{code: "1442", body: "SET NEW.v = f#()", setup: "CREATE FUNCTION f#() RETURNS INT RETURN (SELECT SUM(v) FROM t# FOR UPDATE)"},
	{code: "1442", revoked: "INSERT", body: "BEGIN CREATE TEMPORARY TABLE o# (i INT); INSERT o# VALUES (1); DELETE FROM t#; END"},
	{code: "1442", body: "DELETE FROM u#", setup: "CREATE TRIGGER other# AFTER DELETE ON u# FOR EACH ROW DELETE FROM t#"},
}

// `ctl upgrade` names exactly the triggers that fail, with the errors of their execution, and runs none of them.
func TestUpgradeNamesFailingTriggers(t *testing.T) {
	parallel(t, light, 5)
	p := start(t, t.TempDir(), "--port-offset", freeOffset(t))
	db := p.open(t)
	mustExec(t, db, "CREATE DATABASE closed", "CREATE TABLE closed.log (n INT)")
	for i, c := range triggerCases {
		statements := []string{
			"CREATE TABLE t# (id INT PRIMARY KEY, v INT) SELECT 1 id, 0 v", "CREATE TABLE u# (id INT PRIMARY KEY, v INT) SELECT 1 id, 0 v",
			"CREATE VIEW v# AS SELECT * FROM t#", "CREATE USER app#", "GRANT ALL ON test.* TO app#",
			"CREATE DEFINER = app# TRIGGER trigger# BEFORE INSERT ON t# FOR EACH ROW " + c.body,
		}
		if c.revoked != "" {
			statements = append(statements, "REVOKE "+c.revoked+" ON test.* FROM app#")
		}
		if c.setup != "" {
			statements = append(statements, c.setup)
		}
		for _, text := range statements {
			mustExec(t, db, strings.ReplaceAll(text, "#", fmt.Sprint(i)))
		}
	}
	named := failingTriggers(t, p)
	var logged int
	require.NoError(t, db.QueryRow("SELECT COUNT(*) FROM closed.log").Scan(&logged))
	require.Zero(t, logged)
	for i, c := range triggerCases {
		assert.Equal(t, c.code, named[fmt.Sprint("trigger", i)], c.body)
		if _, err := db.Exec(fmt.Sprintf("INSERT INTO t%d VALUES (2, 0)", i)); c.code == "" {
			assert.NoError(t, err, c.body)
		} else {
			assert.ErrorContains(t, err, "Error "+c.code, c.body)
		}
	}
}

var failingTrigger = regexp.MustCompile(`trigger "(\w+)" of table "\S+" can fail with error (\d+)`)

// failingTriggers returns the error codes that `ctl upgrade` reports, by trigger.
func failingTriggers(t *testing.T, p *process) map[string]string {
	t.Helper()
	_, stderr, code := scree(t, "ctl", "--pd", p.pd, "upgrade")
	require.Zero(t, code, stderr)
	require.NotContains(t, stderr, "triggers are not checked")
	codes := map[string]string{}
	for _, m := range failingTrigger.FindAllStringSubmatch(stderr, -1) {
		codes[m[1]] = m[2]
	}
	return codes
}
