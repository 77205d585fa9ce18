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

var consistentSchema = []string{
	`CREATE TABLE account (id INT PRIMARY KEY, n INT, note TEXT, tags JSON, FULLTEXT (note),
		KEY tags ((CAST(tags AS UNSIGNED ARRAY))))`,
	`CREATE TABLE entry (id INT PRIMARY KEY, account INT, v INT, u INT UNIQUE, KEY by_v (v),
		FOREIGN KEY (account) REFERENCES account (id))`,
	"CREATE VIEW total AS SELECT account, SUM(v) v FROM entry GROUP BY account",
	`CREATE FUNCTION balance() RETURNS INT READS SQL DATA BEGIN DECLARE x INT;
		SELECT (SELECT SUM(v) FROM entry WHERE account = a.id) INTO x FROM account a WHERE id = 1 FOR UPDATE; RETURN x; END`,
	"INSERT INTO account VALUES (1, 0, 'before', '[1]')", "INSERT INTO entry VALUES (1, 1, 10, 1)",
}

// testConsistentReads shows that the tables of a locking read to which no locking clause applies are read from the snapshot.
func testConsistentReads(t *testing.T, at *site) {
	at.resetDatabase(t)
	s := &sessions{site: at, watch: map[string]*sql.Conn{}, conns: map[string]*sql.Conn{}, started: map[string]chan string{}}
	rival, reader := s.conn(t, "rival"), s.conn(t, "reader")
	do(t, rival, consistentSchema...)

	do(t, reader, "BEGIN")
	ask(t, reader, "SELECT COUNT(*) FROM entry")
	do(t, rival, "UPDATE entry SET v = 11", "UPDATE account SET n = 1, note = 'afterwards', tags = '[2]'",
		"CREATE TABLE later (v INT)")
	for query, want := range map[string]string{
		"SELECT CONCAT(n, ' ', (SELECT SUM(v) FROM entry)) FROM account FOR UPDATE":                                          "1 10",
		"SELECT CONCAT(n, ' ', (SELECT v FROM entry WHERE id = a.id)) FROM account a FOR SHARE":                              "1 10",
		"SELECT CONCAT(n, ' ', (SELECT v FROM entry WHERE u = 1)) FROM account WHERE id = 1 FOR UPDATE":                      "1 10",
		"SELECT CONCAT(n, ' ', (SELECT MAX(n) FROM account)) FROM account FOR UPDATE":                                        "1 0",
		"SELECT CONCAT(n, ' ', v) FROM account a JOIN entry e ON e.account = a.id FOR UPDATE OF a":                           "1 10",
		"SELECT CONCAT(n, ' ', v) FROM account a JOIN entry e ON e.id = a.id WHERE a.id = 1 FOR UPDATE OF e":                 "0 11",
		"SELECT CONCAT(n, ' ', v) FROM account a JOIN total t ON t.account = a.id FOR UPDATE":                                "1 10",
		"SELECT CONCAT(n, ' ', v) FROM account a JOIN (SELECT * FROM entry) e ON e.account = a.id FOR UPDATE":                "1 10",
		"SELECT CONCAT(n, ' ', (SELECT v FROM entry FOR SHARE)) FROM account":                                                "0 11",
		"SELECT COUNT(*) FROM account WHERE id IN (SELECT account FROM entry FORCE INDEX (by_v) WHERE v = 10) FOR UPDATE":    "1",
		"SELECT COUNT(*) FROM account WHERE NOT EXISTS (SELECT * FROM entry WHERE v = 11) FOR UPDATE SKIP LOCKED":            "1",
		"SELECT COUNT(*) FROM account WHERE MATCH (note) AGAINST ('afterwards' IN BOOLEAN MODE) FOR UPDATE":                  "1",
		"SELECT COUNT(*) FROM account WHERE 2 MEMBER OF (tags) AND EXISTS (SELECT * FROM entry WHERE v = 10) FOR UPDATE":     "1",
		"SELECT COUNT(*) FROM entry WHERE account IN (SELECT id FROM account WHERE 1 MEMBER OF (tags)) AND v > 10 FOR SHARE": "1",
		"SELECT balance()": "10",
	} {
		assert.Equal(t, want, ask(t, reader, query), query)
	}
	_, err := reader.ExecContext(t.Context(), "SELECT (SELECT COUNT(*) FROM later WHERE v > 0) FROM account FOR UPDATE")
	assert.EqualValues(t, 1412, sqltest.Code(err))
	do(t, reader, "UPDATE entry SET u = 2") // its own version replaces that of the snapshot, also in an index
	assert.Equal(t, "11", ask(t, reader, "SELECT (SELECT SUM(v) FROM entry FORCE INDEX (by_v) WHERE v > 0) FROM account FOR UPDATE"))
	do(t, reader, "ROLLBACK")

	// Without a snapshot, the statement takes it after its lock. The rival only shares the account, and leaves no version of it.
	sum := 11
	for _, level := range []string{"READ COMMITTED", "REPEATABLE READ"} {
		for _, begin := range []string{"DO 0", "BEGIN"} {
			for _, query := range []string{
				"SELECT (SELECT SUM(v) FROM entry WHERE account = a.id) INTO @sum FROM account a WHERE id = 1 FOR UPDATE",
				"SELECT SUM(v) INTO @sum FROM account a STRAIGHT_JOIN entry e ON e.account = a.id FOR UPDATE OF a",
				"SELECT balance() INTO @sum",
				"UPDATE account SET n = (@sum := (SELECT SUM(v) FROM entry WHERE account = 1)) WHERE id = 1",
				"UPDATE account a SET n = (@sum := (SELECT SUM(v) FROM entry WHERE account = a.id)) WHERE n >= 0",
			} {
				name := fmt.Sprint(level, "; ", begin, "; ", query)
				do(t, rival, "BEGIN", fmt.Sprintf("INSERT INTO entry VALUES (%d, 1, 1, NULL)", sum))
				do(t, reader, "SET SESSION TRANSACTION ISOLATION LEVEL "+level, begin)
				require.Equal(t, "waits", s.start(t, "reader", reader, query), name)
				do(t, rival, "COMMIT")
				sum++
				assert.NotContains(t, <-s.started["reader"], "ERROR", name)
				assert.Equal(t, fmt.Sprint(sum), ask(t, reader, "SELECT @sum"), name)
				do(t, reader, "COMMIT")
			}
		}
	}

	do(t, reader, "BEGIN")
	assert.Equal(t, fmt.Sprint(sum), ask(t, reader, "SELECT (SELECT SUM(v) FROM entry) FROM account FOR UPDATE"))
	do(t, rival, "UPDATE entry SET v = 0")
	assert.Equal(t, fmt.Sprint(sum), ask(t, reader, "SELECT SUM(v) FROM entry"), "later queries keep that snapshot")
	do(t, reader, "COMMIT")
	testProvisionalSnapshot(t, reader, rival)
	do(t, rival, "UPDATE entry SET v = 2")
	do(t, reader, "BEGIN", "SELECT n FROM account")
	do(t, rival, "UPDATE entry SET v = 3", "ALTER TABLE entry ADD KEY added (u, v)")
	assert.Equal(t, "2", ask(t, reader, "SELECT (SELECT v FROM entry WHERE id = 1) FROM account FOR UPDATE"), "beside a new index")
	do(t, reader, "COMMIT")
}

// testProvisionalSnapshot shows what follows a locking read that may not need its unlocked tables. InnoDB has taken the snapshot
// if its plan has read one. Scree gives an answer only if it is right in both cases.
func testProvisionalSnapshot(t *testing.T, reader, rival *sql.Conn) {
	const (
		unread = "SELECT (SELECT SUM(v) FROM entry) FROM account WHERE n < 0 FOR UPDATE"
		read   = "SELECT COUNT(*) FROM account WHERE id IN (SELECT account FROM entry WHERE v = 7) GROUP BY id FOR UPDATE"
	)
	for i, query := range []string{
		unread,
		"SELECT IF(n < 0, (SELECT SUM(v) FROM entry), 0) FROM account FOR UPDATE",
		"SELECT id FROM account WHERE n >= 0 OR EXISTS (SELECT * FROM entry WHERE v = n) FOR UPDATE",
		"SELECT SUM((SELECT SUM(v) FROM entry)) FROM account WHERE n < 0 FOR UPDATE",
	} {
		do(t, reader, "BEGIN", query, query)
		do(t, rival, fmt.Sprintf("INSERT INTO later VALUES (%d)", i))
		assert.Equal(t, fmt.Sprint(i+1), ask(t, reader, "SELECT COUNT(*) FROM later"), "another table has changed after %s", query)
	}
	for _, c := range []struct{ first, second, onInnoDB string }{
		{unread, "SELECT MAX(v) FROM entry", "7"},
		{read, "SELECT MAX(v) FROM entry", "0"},
		{read, "SELECT (SELECT MAX(v) FROM entry) FROM account FOR UPDATE", "0"},
	} {
		do(t, reader, "COMMIT")
		do(t, rival, "UPDATE entry SET v = 0")
		do(t, reader, "BEGIN", c.first)
		do(t, rival, "UPDATE entry SET v = 7")
		var got string
		if err := reader.QueryRowContext(t.Context(), c.second).Scan(&got); err != nil {
			assert.EqualValues(t, 1213, sqltest.Code(err), c)
		} else {
			assert.Equal(t, c.onInnoDB, got, c)
		}
	}
	do(t, reader, "COMMIT")
}

// testSemiConsistentUpdates shows which statements wait for an uncommitted row under READ COMMITTED, and then change it.
func testSemiConsistentUpdates(t *testing.T, at *site) {
	at.resetDatabase(t)
	s := &sessions{site: at, watch: map[string]*sql.Conn{}, conns: map[string]*sql.Conn{}, started: map[string]chan string{}}
	rival, writer := s.conn(t, "rival"), s.conn(t, "writer")
	do(t, rival, "CREATE TABLE users (id INT PRIMARY KEY, banned INT)", "INSERT INTO users VALUES (1, 1), (2, 0)",
		"CREATE TABLE logins (id INT PRIMARY KEY, user INT, active INT, at INT)", "CREATE TABLE indexed LIKE logins",
		"ALTER TABLE indexed ADD KEY (user)")
	do(t, writer, "SET SESSION TRANSACTION ISOLATION LEVEL READ COMMITTED")
	for _, begin := range []string{"DO 0", "BEGIN"} {
		for _, c := range []struct{ table, where string }{
			{"indexed", "active = 1 AND user IN (SELECT id FROM users WHERE banned = 1)"},
			{"logins", "EXISTS (SELECT 1 FROM users u WHERE u.id = user AND banned = 1)"},
			{"logins", "user = 1 AND active = 1 ORDER BY at LIMIT 100"},
		} {
			insert := "INSERT INTO " + c.table + " VALUES "
			do(t, rival, "DELETE FROM "+c.table, insert+"(1, 1, 1, 1), (2, 2, 1, 2), (3, 2, 1, 3), (4, 2, 0, 4)")
			do(t, rival, "BEGIN", insert+"(9, 1, 1, 9)")
			do(t, writer, begin)
			require.Equal(t, "waits", s.start(t, "writer", writer, "UPDATE "+c.table+" SET active = 0 WHERE "+c.where), c)
			do(t, rival, "COMMIT")
			assert.NotContains(t, <-s.started["writer"], "ERROR", c)
			do(t, writer, "COMMIT")
			assert.Equal(t, "0", ask(t, rival, "SELECT SUM(active) FROM "+c.table+" WHERE user = 1"), c)
		}
	}
}

// viewLocks has the queries of views, and whether a locking clause on the view locks the rows of t and of u.
var viewLocks = map[string]string{
	"SELECT * FROM t": "t", "TABLE t": "t", "(SELECT v FROM t) ORDER BY v": "t", "SELECT v, RAND() r FROM t": "t",
	"SELECT MAX(v) FROM t": "t", "SELECT COUNT(*) FROM t, u": "tu", "SELECT * FROM highest": "t", "SELECT MAX(v) FROM plain": "t",
	"SELECT v, RANK() OVER (ORDER BY v) r FROM t": "t", "SELECT v FROM t ORDER BY RANK() OVER (ORDER BY v)": "t",
	"SELECT u.id FROM u LEFT JOIN highest h ON u.v = h.v": "tu", "SELECT u.id FROM u LEFT JOIN plain p ON u.v = p.v": "tu",
	"SELECT id, x FROM t, JSON_TABLE('[1]', '$[*]' COLUMNS (x INT PATH '$')) j": "t",
	"WITH d AS (SELECT * FROM u) SELECT t.id FROM d, t":                         "t",
	"SELECT t.id FROM t, LATERAL (SELECT * FROM u WHERE u.id = t.id) d":         "t",
	"SELECT * FROM t WHERE v IN (SELECT v FROM u FOR UPDATE)":                   "t",
	"SELECT (SELECT MAX(v) FROM u) FROM t":                                      "t",

	"SELECT v FROM t GROUP BY v": "", "SELECT v FROM t HAVING v > 0": "", "SELECT DISTINCT v FROM t": "",
	"SELECT v FROM t LIMIT 5":   "",
	"(SELECT v FROM t) LIMIT 5": "", "(SELECT v FROM t ORDER BY v) ORDER BY v": "", "SELECT v FROM t UNION SELECT v FROM u": "",
	"SELECT * FROM (SELECT * FROM t) d": "", "SELECT * FROM copied": "", "SELECT DISTINCT v FROM t FOR UPDATE": "",
}

// testLocksThroughViews shows which tables of a view a locking clause reaches.
func testLocksThroughViews(t *testing.T, at *site) {
	at.resetDatabase(t)
	reader, rival := at.connect(t, 0), at.connect(t, 1)
	do(t, reader, "CREATE TABLE t (id INT PRIMARY KEY, v INT)", "INSERT INTO t VALUES (1, 1), (2, 2)", "CREATE TABLE u LIKE t",
		"INSERT INTO u SELECT * FROM t", "CREATE VIEW plain AS SELECT * FROM t", "CREATE VIEW highest AS SELECT MAX(v) v FROM t",
		"CREATE ALGORITHM = TEMPTABLE VIEW copied AS SELECT * FROM t")
	for query, want := range viewLocks {
		do(t, reader, "CREATE OR REPLACE VIEW w AS "+query, "BEGIN", "SELECT * FROM w FOR UPDATE")
		locked := ""
		for _, table := range []string{"t", "u"} {
			if ask(t, rival, "SELECT COUNT(*) FROM (SELECT id FROM "+table+" FOR UPDATE SKIP LOCKED) free") == "0" {
				locked += table
			}
		}
		assert.Equal(t, want, locked, query)
		do(t, reader, "ROLLBACK")
	}
}

// testReusedUniqueValue shows a transaction whose snapshot has another row with a unique value that it has written. InnoDB finds
// one of them by that key. Scree may fail instead, but must not find both.
func testReusedUniqueValue(t *testing.T, at *site) {
	at.resetDatabase(t)
	reader, rival := at.connect(t, 0), at.connect(t, 1)
	do(t, rival, "CREATE TABLE users (id INT PRIMARY KEY, email VARCHAR(20), n INT, UNIQUE (email))",
		"CREATE TABLE payments (email VARCHAR(20), amount INT)", "INSERT INTO payments VALUES ('ä@x', 100)")
	for _, reuse := range []struct{ rival, own string }{
		{"DELETE FROM users WHERE id = 1", "INSERT INTO users VALUES (3, 'Ä@x', 0)"},
		{"UPDATE users SET email = IF(id = 1, NULL, 'ä@x') ORDER BY id", "UPDATE users SET n = 1 WHERE id = 2"},
	} {
		for query, want := range map[string]string{
			"SELECT COUNT(n) FROM users WHERE email = 'ä@x'":                     "1",
			"SELECT COUNT(*) FROM users WHERE email IN ('ä@x', 'c@x')":           "1",
			"SELECT SUM(amount) FROM payments JOIN users USING (email)":          "100",
			"SELECT SUM(amount + 0 * n) FROM payments NATURAL JOIN users":        "100",
			"SELECT (SELECT 1 FROM users WHERE email = p.email) FROM payments p": "1",
		} {
			do(t, rival, "DELETE FROM users", "INSERT INTO users VALUES (1, 'ä@x', 0), (2, 'b@x', 0)")
			do(t, reader, "ANALYZE TABLE users", "BEGIN", "SELECT * FROM payments") // a scan of so few rows is the cheapest plan
			do(t, rival, reuse.rival)
			do(t, reader, reuse.own, "INSERT INTO payments VALUES ('own', 1)")
			assert.Equal(t, "2", ask(t, reader, "SELECT COUNT(n) FROM users IGNORE INDEX (email) WHERE email = 'ä@x'"), "a scan")
			assert.Equal(t, "0", ask(t, reader, "SELECT COUNT(n) FROM users WHERE email = 'c@x'"), "another value")
			var got string
			if err := reader.QueryRowContext(t.Context(), query).Scan(&got); err != nil {
				assert.EqualValues(t, 1213, sqltest.Code(err), query)
				assert.Equal(t, "1", ask(t, reader, "SELECT COUNT(*) FROM payments"), "the transaction is rolled back")
			} else {
				assert.Equal(t, want, got, query)
			}
			do(t, reader, "ROLLBACK")
		}
	}
}

// testMemoryTableTakesNoSnapshot shows that a transaction may read its parameters from such a table before it takes its locks.
func testMemoryTableTakesNoSnapshot(t *testing.T, at *site) {
	at.resetDatabase(t)
	reader, rival := at.connect(t, 0), at.connect(t, 1)
	do(t, reader, "CREATE TABLE t (v INT)", "INSERT INTO t VALUES (0)",
		"CREATE TEMPORARY TABLE m (id INT PRIMARY KEY, k INT, v INT, KEY (k)) ENGINE = MEMORY", "INSERT INTO m VALUES (1, 1, 1)")
	for i, where := range []string{"id = 1", "k = 1", "v = 1"} {
		do(t, reader, "BEGIN")
		assert.Equal(t, "1", ask(t, reader, "SELECT v FROM m WHERE "+where))
		do(t, rival, "UPDATE t SET v = v + 1")
		assert.Equal(t, fmt.Sprint(i+1), ask(t, reader, "SELECT v FROM t"), where)
		do(t, reader, "COMMIT")
	}
	do(t, reader, "DROP TEMPORARY TABLE m")
}

// testLevelOfNestedBegin shows that a BEGIN within a transaction keeps the level of SET TRANSACTION, and a COMMIT ends it.
func testLevelOfNestedBegin(t *testing.T, at *site) {
	at.resetDatabase(t)
	reader, rival := at.connect(t, 0), at.connect(t, 1)
	do(t, reader, "CREATE TABLE t (id INT PRIMARY KEY)", "INSERT INTO t VALUES (1)", "SET TRANSACTION ISOLATION LEVEL SERIALIZABLE")
	for _, free := range []string{"0", "1"} {
		do(t, reader, "BEGIN", "BEGIN", "SELECT * FROM t")
		assert.Equal(t, free, ask(t, rival, "SELECT COUNT(*) FROM (SELECT id FROM t FOR UPDATE SKIP LOCKED) free"))
		do(t, reader, "COMMIT")
	}
}

// testLoadReplacesParent shows that an autocommit load which has waited for a new child row applies the foreign key's action to it.
func testLoadReplacesParent(t *testing.T, at *site) {
	at.resetDatabase(t)
	s := &sessions{site: at, watch: map[string]*sql.Conn{}, conns: map[string]*sql.Conn{}, started: map[string]chan string{}}
	rival, loader := s.conn(t, "rival"), s.conn(t, "loader")
	mysql.RegisterReaderHandler("parent", func() io.Reader { return strings.NewReader("1\t1\n") })
	do(t, rival, "CREATE TABLE parent (id INT PRIMARY KEY, v INT)", "INSERT INTO parent VALUES (1, 0)",
		"CREATE TABLE child (id INT PRIMARY KEY, parent INT, FOREIGN KEY (parent) REFERENCES parent (id) ON DELETE CASCADE)",
		"BEGIN", "INSERT INTO child VALUES (1, 1)")
	require.Equal(t, "waits", s.start(t, "loader", loader, "LOAD DATA LOCAL INFILE 'Reader::parent' REPLACE INTO TABLE parent"))
	do(t, rival, "COMMIT")
	assert.NotContains(t, <-s.started["loader"], "ERROR")
	assert.Equal(t, "0", ask(t, rival, "SELECT COUNT(*) FROM child"))
}

// testSavepointBeforeFirstRead shows that a rollback to such a savepoint gives up the snapshot and the locks, but goes on.
func testSavepointBeforeFirstRead(t *testing.T, at *site) {
	at.resetDatabase(t)
	reader, rival := at.connect(t, 0), at.connect(t, 1)
	do(t, rival, "CREATE TABLE t (id INT PRIMARY KEY, v INT)", "INSERT INTO t VALUES (1, 0)")
	for i, begin := range []string{"BEGIN", "SET autocommit = 0"} {
		do(t, reader, begin, "SAVEPOINT first", "SAVEPOINT second")
		_, err := reader.ExecContext(t.Context(), "SELECT * FROM absent")
		require.Error(t, err)
		do(t, reader, "SELECT * FROM t", "UPDATE t SET v = -1", "ROLLBACK TO second")
		do(t, rival, "SELECT * FROM t FOR UPDATE NOWAIT", "UPDATE t SET v = v + 1")
		assert.Equal(t, fmt.Sprint(i+1), ask(t, reader, "SELECT v FROM t"), begin)
		do(t, reader, "DELETE FROM t", "ROLLBACK TO first", "ROLLBACK TO first", "DELETE FROM t", "ROLLBACK")
		assert.Equal(t, fmt.Sprint(i+1), ask(t, rival, "SELECT v FROM t"), begin)
	}
	do(t, reader, "SAVEPOINT first", "SET SESSION TRANSACTION ISOLATION LEVEL SERIALIZABLE", "SELECT * FROM t")
	assert.Equal(t, "0", ask(t, rival, "SELECT COUNT(*) FROM (SELECT id FROM t FOR UPDATE SKIP LOCKED) free"))
	do(t, reader, "COMMIT", "SET autocommit = 1")
}
