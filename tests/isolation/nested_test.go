package isolation

import (
	"database/sql"
	"fmt"
	"io"
	"strings"
	"testing"

	"github.com/go-sql-driver/mysql"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/tests/lib/sqltest"
)

// nestedSchema has functions that count the rows of c. Each table's trigger stores that count in @n.
var nestedSchema = []string{
	"CREATE TABLE p (id INT PRIMARY KEY, k INT, n INT, KEY (k))", "CREATE TABLE c (v INT)", "CREATE TABLE d (v INT)",
	"CREATE TABLE numbered (v INT)", "CREATE TABLE child (p INT, FOREIGN KEY (p) REFERENCES p (id))", "CREATE TABLE handled (v INT)",
	"INSERT INTO p VALUES (1, 1, 0)", "INSERT INTO d VALUES (0)",
	"CREATE FUNCTION counted() RETURNS INT READS SQL DATA BEGIN SELECT COUNT(*) INTO @n FROM c; RETURN @n; END",
	"CREATE FUNCTION guarded() RETURNS INT DETERMINISTIC BEGIN SELECT n INTO @p FROM p WHERE id = 1 FOR UPDATE; RETURN counted(); END",
	`CREATE FUNCTION growth() RETURNS INT DETERMINISTIC BEGIN
		DECLARE earlier INT DEFAULT counted(); SET @growth = guarded() - earlier; RETURN 0; END`,
	"CREATE PROCEDURE twice() BEGIN DECLARE x INT; SET x = counted(); SET x = guarded(); END",
	"CREATE TRIGGER numbered BEFORE INSERT ON numbered FOR EACH ROW SET NEW.v = guarded()",
	"CREATE TRIGGER p BEFORE UPDATE ON p FOR EACH ROW SELECT COUNT(*) INTO @n FROM c",
	"CREATE TRIGGER child AFTER INSERT ON child FOR EACH ROW DO counted()",
	`CREATE TRIGGER handled AFTER INSERT ON handled FOR EACH ROW BEGIN
		DECLARE CONTINUE HANDLER FOR SQLEXCEPTION BEGIN END; UPDATE p SET n = n + 1 WHERE id = 1; END`,
}

// testNestedReads has a holder lock the row of p and insert one into c. Each statement waits for that lock before a plain query of
// its trigger or function, which must then see the new row.
func testNestedReads(t *testing.T, at *site) {
	mysql.RegisterReaderHandler("zero", func() io.Reader { return strings.NewReader("0\n") })
	at.resetDatabase(t)
	s := &sessions{site: at, watch: map[string]*sql.Conn{}, conns: map[string]*sql.Conn{}, started: map[string]chan string{}}
	holder, waiter := s.conn(t, "holder"), s.conn(t, "waiter")
	do(t, holder, nestedSchema...)
	rows := 0
	run := func(level, begin, statement string) string {
		name := fmt.Sprint(level, "; ", begin, "; ", statement)
		do(t, holder, "BEGIN", "SELECT n INTO @p FROM p WHERE id = 1 FOR UPDATE", "INSERT INTO c VALUES (1)")
		ask(t, holder, "SELECT COUNT(*) FROM c") // a snapshot waits for the intent of a row without a key
		do(t, waiter, "SET SESSION TRANSACTION ISOLATION LEVEL "+level, "SET @n = 0, @growth = -1", begin)
		assert.Equal(t, "waits", s.start(t, "waiter", waiter, statement), name)
		do(t, holder, "COMMIT")
		rows++
		assert.NotContains(t, <-s.started["waiter"], "ERROR", name)
		do(t, waiter, "COMMIT")
		return name
	}
	check := func(level, begin, statement string) {
		name := run(level, begin, statement)
		assert.Equal(t, fmt.Sprint(rows), ask(t, waiter, "SELECT @n"), name)
	}
	for _, begin := range []string{"DO 0", "BEGIN"} {
		for _, statement := range []string{
			"INSERT INTO numbered VALUES (0)", "INSERT INTO d SELECT guarded()", "UPDATE d SET v = guarded() LIMIT 1",
			"SET @x = guarded()", "DO guarded()", "SELECT guarded()", "INSERT INTO child VALUES (1)",
			"UPDATE p SET n = n + 1 WHERE id = 1", "UPDATE p FORCE INDEX (k) SET n = n + 1 WHERE k = 1", "UPDATE p SET n = n + 1",
			"INSERT INTO p VALUES (1, 1, 0) ON DUPLICATE KEY UPDATE n = n + 1", "DELETE FROM p WHERE id = 1 AND counted() < n - n",
			"LOAD DATA LOCAL INFILE 'Reader::zero' INTO TABLE numbered",
		} {
			for _, level := range []string{"READ COMMITTED", "REPEATABLE READ", "SERIALIZABLE"} {
				check(level, begin, statement)
			}
		}
		check("SERIALIZABLE", begin, "INSERT INTO d VALUES (counted())")
		check("SERIALIZABLE", begin, "SET @x = counted()")
		check("READ COMMITTED", begin, "CALL twice()")
	}

	for _, statement := range []string{ // each has read c before it waits, and keeps that snapshot
		"SELECT growth()", "SET @x = growth()", "INSERT INTO d VALUES (growth())",
		"SELECT MAX(IF(v, guarded(), 0)) - COUNT(*) INTO @growth FROM c",
	} {
		name := run("READ COMMITTED", "BEGIN", statement)
		assert.Equal(t, "0", ask(t, waiter, "SELECT @growth"), name)
	}

	do(t, holder, "BEGIN", "SELECT n INTO @p FROM p WHERE id = 1 FOR UPDATE")
	do(t, waiter, "SET innodb_lock_wait_timeout = 1")
	_, err := waiter.ExecContext(t.Context(), "INSERT INTO handled VALUES (1)")
	require.EqualValues(t, 1205, sqltest.Code(err), "no handler of a trigger catches a lock timeout")
	do(t, holder, "COMMIT")
}
