package changes_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// logged runs statements, and returns the transactions that they log.
func (r *fixture) logged(statements string) string {
	r.Helper()
	r.exec(statements + "; CREATE DATABASE mark; DROP DATABASE mark")
	var out []string
	for text := r.next(); !strings.HasPrefix(text, "mark:"); text = r.next() {
		out = append(out, strings.Join(strings.Fields(strings.ReplaceAll(strings.TrimPrefix(text, "test: "), "`", "")), " "))
	}
	r.next()
	return strings.Join(out, " | ")
}

func TestSchemaChangesAreGeneratedFromDefinitions(t *testing.T) {
	t.Parallel()
	r := newFixture(t, 1)
	defer r.startWriter(r.log)()
	r.logged("CREATE TABLE Orders (id INT PRIMARY KEY, ts TIMESTAMP NULL); INSERT INTO orders VALUES (1, '2020-07-15 10:00:00');" +
		"CREATE TABLE k (id INT PRIMARY KEY) PARTITION BY KEY (id) PARTITIONS 2; INSERT INTO k VALUES (1), (2), (3), (4);" +
		"CREATE TABLE p (id INT) PARTITION BY RANGE (id) (PARTITION a VALUES LESS THAN (10), PARTITION b VALUES LESS THAN (20))")
	var inP1 string
	deletes := r.db.QueryRow("SELECT GROUP_CONCAT('k ', id, '>-' ORDER BY id SEPARATOR '; ') FROM k PARTITION (p1)")
	require.NoError(t, deletes.Scan(&inP1))
	const alter, definer = "ALTER TABLE Orders ", "DEFINER=root@% "
	for _, c := range [][2]string{
		{"ALTER TABLE ORDERS ADD COLUMN IF NOT EXISTS a INT FIRST", alter + "ADD COLUMN a int(11) DEFAULT NULL FIRST"},
		{"ALTER TABLE orders ADD COLUMN IF NOT EXISTS a INT", ""},
		{"CREATE INDEX IF NOT EXISTS i ON orders (a, id)", alter + "ADD KEY i (a,id)"},
		{"ALTER TABLE orders DROP a", alter + "DROP KEY i, DROP COLUMN a, ADD KEY i (id)"},
		{"SET time_zone = 'Europe/Berlin'; ALTER TABLE orders MODIFY ts DATETIME; SET time_zone = 'UTC'",
			"TRUNCATE TABLE Orders /* reload */ | " + alter + "CHANGE COLUMN ts ts datetime DEFAULT NULL | Orders ->1,.*:00:00"},
		{"ALTER TABLE orders DROP ts, ADD u BINARY(36) DEFAULT (UUID())", "TRUNCATE TABLE Orders /* reload */ | " + alter +
			"DROP COLUMN ts, ADD COLUMN u binary(36) DEFAULT NULL | " +
			alter + "MODIFY COLUMN u binary(36) DEFAULT (uuid()) | Orders ->1,.*"},
		{"SET timestamp = 1800000000.25; ALTER TABLE orders ADD n TIMESTAMP(2) DEFAULT NOW(2); SET timestamp = 0",
			alter + "ADD COLUMN n timestamp(2) NULL DEFAULT '2027-01-15 08:00:00.25' | " +
				alter + "MODIFY COLUMN n timestamp(2) NULL DEFAULT CURRENT_TIMESTAMP(2)"},
		{"ALTER TABLE orders ADD x TEXT COLLATE utf8mb4_0900_ai_ci DEFAULT 'a'", alter + "ADD COLUMN x text CHARACTER SET utf8mb4 " +
			"/*!80000 COLLATE utf8mb4_0900_ai_ci */ /*M! COLLATE utf8mb4_unicode_520_nopad_ci */ DEFAULT (_utf8mb4'a')"},
		{"CREATE TABLE c (a INT REFERENCES k (id), FOREIGN KEY (a) REFERENCES ORDERS (id))",
			"CREATE TABLE c ( a int(11) DEFAULT NULL, .* REFERENCES Orders (id) ) .*"},
		{"CREATE TEMPORARY TABLE tmp (a INT); DROP TABLE tmp, C", "DROP TABLE c"},
		{"CREATE VIEW v AS SELECT ORDERS.id FROM orders", ": CREATE USER .*'root'@'%' ACCOUNT LOCK .* | : GRANT ALL .* | " +
			"CREATE ALGORITHM=UNDEFINED " + definer + "SQL SECURITY DEFINER VIEW v (id) AS SELECT Orders.id FROM Orders"},
		{"CREATE TRIGGER tr BEFORE INSERT ON ORDERS FOR EACH ROW SET @a = 1",
			"CREATE " + definer + "TRIGGER tr BEFORE INSERT ON Orders FOR EACH ROW SET @a = 1"},
		{"CREATE PROCEDURE f() DO 1; CREATE OR REPLACE PROCEDURE f() DO 2",
			"CREATE " + definer + "PROCEDURE f() DO 1 | DROP PROCEDURE IF EXISTS f | CREATE " + definer + "PROCEDURE f() DO 2"},
		{"ALTER TABLE k TRUNCATE PARTITION p1", inP1},
		{"ALTER TABLE p TRUNCATE PARTITION A", "ALTER TABLE p TRUNCATE PARTITION a"},
		{"ALTER TABLE p DROP PARTITION IF EXISTS a, z", "ALTER TABLE p DROP PARTITION a"},
		{"ALTER TABLE p ADD PARTITION NO_WRITE_TO_BINLOG (PARTITION c VALUES LESS THAN (30))", ""},
		{"RENAME TABLE P TO q, Q TO r", "RENAME TABLE p TO q, q TO r"},
	} {
		quote := strings.NewReplacer(".*", `\E.*\Q`)
		require.Regexp(t, `^\Q`+quote.Replace(c[1])+`\E$`, r.logged(c[0]), c[0])
	}
}

// A replica must not give the values of deleted rows again, although the log has only the remaining ones.
func TestRecoveredTableKeepsItsCounter(t *testing.T) {
	t.Parallel()
	r := newFixture(t, 1)
	defer r.startWriter(r.log)()
	r.logged("CREATE TABLE t (id INT AUTO_INCREMENT PRIMARY KEY); INSERT INTO t VALUES (1), (70000); DELETE FROM t WHERE id > 1;" +
		"DROP TABLE t")
	logged := r.logged("RECOVER TABLE t")
	_, option, _ := strings.Cut(logged, "AUTO_INCREMENT=")
	var next int
	_, err := fmt.Sscan(option, &next)
	require.NoError(t, err, logged)
	require.Greater(t, next, 70000)
}

// A reload that is larger than a segment follows its statements, and is readable from any of them.
func TestLargeReload(t *testing.T) {
	t.Parallel()
	r := newFixture(t, 1)
	defer r.startWriter(r.log)()
	r.logged("CREATE TABLE t (id INT PRIMARY KEY, v TEXT);" +
		"INSERT INTO t WITH RECURSIVE n AS (SELECT 1 i UNION ALL SELECT i + 1 FROM n WHERE i < 30) SELECT i, REPEAT('x', 50000) FROM n")
	before, err := r.log.State(t.Context())
	require.NoError(t, err)
	logged := strings.Split(r.logged("ALTER TABLE t ADD u DOUBLE DEFAULT (RAND())"), " | ")
	require.Len(t, logged, 4)
	require.Equal(t, 30, strings.Count(logged[3], "t ->"))
	r.reader, err = r.log.Read(t.Context(), before.Next+3)
	require.NoError(t, err)
	require.Equal(t, logged[3], r.next())
}

func TestUpdatesOfUniqueKeysStayUpdates(t *testing.T) {
	t.Parallel()
	r := newFixture(t, 1)
	defer r.startWriter(r.log)()
	r.logged("CREATE TABLE t (id INT PRIMARY KEY, u VARCHAR(5) COLLATE utf8mb4_general_ci, UNIQUE (u(1)));" +
		"INSERT INTO t VALUES (1, 'a'), (2, 'b'), (3, 'c')")
	for _, c := range [][2]string{
		{"3=x 1=y", "t 1,a>1,y; t 3,c>3,x"},
		{"3=d 2=X2 1=B2", "t 3,x>3,d; t 2,b>2,X2; t 1,y>1,B2"},          // a chain, under the collation and the prefix
		{"1=t 2=b 1=x 3=e", "t 3,d>3,e; t 1,B2>-; t 2,X2>2,b; t ->1,x"}, // a swap
	} {
		text := "BEGIN;"
		for set := range strings.FieldsSeq(c[0]) {
			text += fmt.Sprintf("UPDATE t SET u = '%s' WHERE id = %s;", set[2:], set[:1])
		}
		require.Equal(t, c[1], r.logged(text+"COMMIT"), c[0])
	}
}

// Without a key that identifies its rows, a MySQL replica would apply a chain of updates in any order.
func TestUniqueKeysOfTablesWithoutRowKey(t *testing.T) {
	t.Parallel()
	r := newFixture(t, 1)
	defer r.startWriter(r.log)()
	const shift = "BEGIN; UPDATE t SET u = 3 WHERE u = 2; UPDATE t SET u = 2 WHERE u = 1; COMMIT"
	for column, want := range map[string]string{
		"u INT UNIQUE":          "t 1>-; t 2>-; t ->2; t ->3",
		"u INT NOT NULL UNIQUE": "t 2>3; t 1>2",
	} {
		r.logged("CREATE TABLE t (" + column + "); INSERT INTO t VALUES (1), (2)")
		require.Equal(t, want, r.logged(shift), column)
		r.logged("DROP TABLE t")
	}
}
