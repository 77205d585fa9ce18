package isolation

import (
	"database/sql"
	"errors"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// referenceCases are statements that refer to a table more than once, or read the table that they change. The other fields have a
// letter for each of the rows 10, 20, 30 and 40: X if it is locked exclusively, and S if it is shared. serializable is given only
// if it differs from repeatable.
var referenceCases = []struct{ statement, repeatable, committed, serializable string }{
	{"INSERT INTO t SELECT 5, 5, 5, v FROM t WHERE id = ?", "S...", "....", ""},
	{"INSERT INTO t SELECT 5, 5, 5, v FROM t WHERE k = ?", "S...", "....", ""},
	{"INSERT INTO t SELECT 5, 5, 5, v FROM t WHERE id = ? FOR SHARE", "S...", "S...", ""},
	{"INSERT INTO t SELECT 5, 5, 5, v FROM t WHERE id = ? FOR UPDATE", "X...", "X...", ""},
	{"INSERT INTO t SELECT 20, 5, 5, v FROM t s WHERE id = ? ON DUPLICATE KEY UPDATE v = 7", "SX..", ".X..", ""},
	{"INSERT IGNORE INTO t SELECT 20, 5, 5, v FROM t WHERE id = ?", "SS..", ".S..", ""},
	{"INSERT INTO t WITH c AS (SELECT v FROM t WHERE id = ?) SELECT 5, 5, 5, a.v + b.v FROM c a, c b", "S...", "....", ""},
	{"UPDATE t a JOIN t b ON b.id = a.parent SET a.v = b.v + 1 WHERE a.id = ?", "XS..", "XS..", ""},
	{"UPDATE t a JOIN t b ON b.k = a.parent SET b.v = a.v + 1 WHERE a.id = ?", "SX..", "SX..", ""},
	{"UPDATE t SET v = (SELECT m FROM (SELECT MAX(v) + 1 m FROM t WHERE id = 30) x) WHERE id = ?", "X.S.", "X...", ""},
	{"UPDATE t SET v = (SELECT m FROM (SELECT MAX(v) + 1 m FROM t WHERE id = 30 FOR SHARE) x) WHERE id = ?", "X.S.", "X.S.", ""},
	{"UPDATE plain a JOIN plain b ON b.id = a.parent SET a.v = b.v + 1 WHERE a.id = ?", "XS..", "XS..", ""},
	{"DELETE b FROM t a JOIN t b ON b.id = a.parent WHERE a.id = ?", "SX..", "SX..", ""},
	{"DELETE t FROM t JOIN (SELECT parent FROM t WHERE id = ? UNION SELECT parent FROM t WHERE id = 30) x ON t.id = x.parent",
		"SXSX", "SXSX", ""},
	{"SELECT 1 FROM t a JOIN t b ON b.id = a.parent WHERE a.id = ? FOR UPDATE OF b", ".X..", ".X..", "SX.."},
	{"SELECT 1 FROM plain a JOIN plain b ON b.id = a.parent WHERE a.id = ? FOR UPDATE OF a", "X...", "X...", "XS.."},
	{"SELECT 1 FROM t WHERE id = ? AND v = (SELECT v FROM t WHERE id = 30 FOR UPDATE) FOR SHARE", "S.X.", "S.X.", ""},
	{"(SELECT v FROM t WHERE id = ? FOR UPDATE) UNION ALL (SELECT v FROM t WHERE id = 30 FOR SHARE)", "X.S.", "X.S.", ""},
}

// testLocksByReference shows that each reference to a table locks its rows in its own mode, also in a cached plan.
func testLocksByReference(t *testing.T, at *site) {
	at.resetDatabase(t)
	holder, prober := at.connect(t, 0), at.connect(t, 1)
	do(t, holder, "CREATE TABLE t (id INT PRIMARY KEY, k INT, parent INT, v INT, KEY (k))", "CREATE VIEW plain AS SELECT * FROM t",
		"INSERT INTO t VALUES (10, 10, 20, 0), (20, 20, 30, 0), (30, 30, 40, 0), (40, 40, 50, 0)")
	for _, c := range referenceCases {
		if c.serializable == "" {
			c.serializable = c.repeatable
		}
		stmt, err := holder.PrepareContext(t.Context(), c.statement)
		require.NoError(t, err, c.statement)
		for _, run := range [][2]string{
			{"REPEATABLE READ", c.repeatable}, {"REPEATABLE READ", c.repeatable},
			{"READ COMMITTED", c.committed}, {"SERIALIZABLE", c.serializable},
		} {
			do(t, holder, "SET TRANSACTION ISOLATION LEVEL "+run[0], "BEGIN")
			_, err := stmt.ExecContext(t.Context(), 10)
			require.NoError(t, err, c.statement)
			assert.Equal(t, run[1], lockModes(t, prober), "%s: %s", run[0], c.statement)
			do(t, holder, "ROLLBACK")
		}
		require.NoError(t, stmt.Close())
	}

	// An autocommit change checks its ranges at the commit instead. It would time out if it needed row 10 for itself.
	do(t, holder, "BEGIN", "SELECT v FROM t WHERE id = 10 FOR SHARE")
	do(t, prober, "SET innodb_lock_wait_timeout = 1", "INSERT INTO t SELECT 5, 5, 5, v FROM t WHERE id = 10",
		"UPDATE t a JOIN t b ON b.id = a.parent SET b.v = a.v + 1 WHERE a.id = 10", "SET innodb_lock_wait_timeout = DEFAULT")
}

// lockModes returns how other transactions have locked the rows of referenceCases.
func lockModes(t *testing.T, conn *sql.Conn) string {
	free := func(clause string) []string {
		return lines(t, conn, "SELECT id FROM t FORCE INDEX (PRIMARY) WHERE id IN (10, 20, 30, 40) "+clause+" SKIP LOCKED")
	}
	do(t, conn, "BEGIN")
	sharable, unlocked := free("FOR SHARE"), free("FOR UPDATE")
	do(t, conn, "ROLLBACK")
	var modes strings.Builder
	for id := 10; id <= 40; id += 10 {
		switch row := strconv.Itoa(id); {
		case slices.Contains(unlocked, row):
			modes.WriteByte('.')
		case slices.Contains(sharable, row):
			modes.WriteByte('S')
		default:
			modes.WriteByte('X')
		}
	}
	return modes.String()
}

// testWritersOfSharedRangeQueue releases two statements at once that each write into the range that they share. InnoDB lets them
// deadlock.
func testWritersOfSharedRangeQueue(t *testing.T, at *site) {
	at.resetDatabase(t)
	r := at.newScript(t)
	do(t, r.admin, "CREATE TABLE t (id INT AUTO_INCREMENT PRIMARY KEY, number INT, KEY (number))", "INSERT INTO t VALUES (1, 1)",
		"INSERT INTO t VALUES (2, 0), (3, 0)")
	holder, writers := at.connect(t, 0), []*sql.Conn{at.connect(t, 1), at.connect(t, 2)}
	for _, statement := range []string{
		"UPDATE t SET number = (SELECT n FROM (SELECT MAX(number) + 1 n FROM t) x) WHERE id = 2 + ?",
		"INSERT INTO t SELECT 10 + ?, MAX(number) + 1 FROM t",
		"INSERT INTO t (number) SELECT MAX(number) + 1 FROM t WHERE number > ?",
	} {
		do(t, holder, "BEGIN", "INSERT INTO t VALUES (-1, 100)")
		errs := make(chan error, len(writers))
		for i, conn := range writers {
			do(t, conn, "BEGIN")
			go func() {
				_, err := conn.ExecContext(t.Context(), statement, i)
				_, ended := conn.ExecContext(t.Context(), "COMMIT")
				errs <- errors.Join(err, ended)
			}()
		}
		r.await([]string{"2"}, "SELECT COUNT(DISTINCT trx_id) FROM information_schema.data_lock_waits")
		do(t, holder, "ROLLBACK")
		assert.NoError(t, errors.Join(<-errs, <-errs), statement)
	}
	assert.Equal(t, "1,2,3,4,5,6,7", ask(t, holder, "SELECT GROUP_CONCAT(number ORDER BY number) FROM t"))
}
