package session_test

import (
	"database/sql"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/tests/lib/sqltest"
)

// partitionings are the partitioning schemes of TestPartitionedMatchesUnpartitioned. Each has a partition for every possible row.
var partitionings = []struct {
	by      string
	columns string // the columns that every unique key must include
}{
	{"RANGE (k) (PARTITION p0 VALUES LESS THAN (0), PARTITION p1 VALUES LESS THAN (40), PARTITION p2 VALUES LESS THAN MAXVALUE)", "k"},
	{"RANGE (a) (PARTITION p0 VALUES LESS THAN (10), PARTITION p1 VALUES LESS THAN (11), " +
		"PARTITION p2 VALUES LESS THAN MAXVALUE)", "a"},
	{"RANGE (YEAR(d)) (PARTITION p0 VALUES LESS THAN (2001), PARTITION p1 VALUES LESS THAN (2003), " +
		"PARTITION p2 VALUES LESS THAN MAXVALUE)", "d"},
	{"RANGE (TO_DAYS(d)) (PARTITION p0 VALUES LESS THAN (TO_DAYS('2001-05-01')), PARTITION p1 VALUES LESS THAN MAXVALUE)", "d"},
	{"RANGE (UNIX_TIMESTAMP(t)) (PARTITION p0 VALUES LESS THAN (UNIX_TIMESTAMP('2001-07-01')), " +
		"PARTITION p1 VALUES LESS THAN MAXVALUE)", "t"},
	{"RANGE COLUMNS (d) (PARTITION p0 VALUES LESS THAN ('2001-05-01'), PARTITION p1 VALUES LESS THAN ('2003-01-01'), " +
		"PARTITION p2 VALUES LESS THAN (MAXVALUE))", "d"},
	{"RANGE COLUMNS (a, s) (PARTITION p0 VALUES LESS THAN (20, 'c'), PARTITION p1 VALUES LESS THAN (20, MAXVALUE), " +
		"PARTITION p2 VALUES LESS THAN (MAXVALUE, MAXVALUE))", "a, s"},
	{"LIST (a % 3) (PARTITION p0 VALUES IN (0, NULL), PARTITION p1 VALUES IN (1, -1), PARTITION p2 VALUES IN (2, -2))", "a"},
	{"LIST COLUMNS (s) (PARTITION p0 VALUES IN ('a', 'b', NULL), PARTITION p1 VALUES IN ('c', 'd'), " +
		"PARTITION p2 VALUES IN ('e'))", "s"},
	{"HASH (k) PARTITIONS 5", "k"},
	{"HASH (a + k) PARTITIONS 4", "a, k"},
	{"KEY (s, k) PARTITIONS 3", "s, k"},
}

// partitionedRows generates random statements for the test table.
type partitionedRows struct {
	*rand.Rand
	primary string // lists the columns besides k that cannot be NULL
}

func (r partitionedRows) value(col byte) string {
	switch {
	case col != 'k' && !strings.ContainsRune(r.primary, rune(col)) && r.IntN(10) == 0:
		return "NULL"
	case col == 'd':
		return fmt.Sprintf("'200%d-%02d-%02d'", r.IntN(5), 1+r.IntN(12), 1+r.IntN(28))
	case col == 't':
		return fmt.Sprintf("'200%d-%02d-%02d %02d:00:00'", r.IntN(5), 1+r.IntN(12), 1+r.IntN(28), r.IntN(24))
	case col == 's':
		return "'" + []string{"a", "b", "c", "D", "E"}[r.IntN(5)] + "'"
	}
	return fmt.Sprint(r.IntN(80) - 20)
}

func (r partitionedRows) condition() string {
	col := "kkadts"[r.IntN(6)]
	v := func() string { return r.value(col) }
	switch r.IntN(8) {
	case 7:
		n := r.IntN(40)
		return fmt.Sprintf("k IN (%d, %d, %d)", n, n+1, n+2) // adjacent in key order
	case 0:
		return fmt.Sprintf("%c IN (%s, %s, %s)", col, v(), v(), v())
	case 1:
		return fmt.Sprintf("%c BETWEEN %s AND %s", col, v(), v())
	case 2:
		return fmt.Sprintf("%c IS NULL", col)
	case 3:
		return "(" + r.condition() + " AND " + r.condition() + ")"
	case 4:
		return "(" + r.condition() + " OR " + r.condition() + ")"
	case 5:
		return fmt.Sprintf("%c %s %s", col, []string{"<", "<=", ">", ">="}[r.IntN(4)], v())
	}
	return fmt.Sprintf("%c = %s", col, v())
}

func (r partitionedRows) rows(n int) string {
	rows := make([]string, n)
	for i := range rows {
		var values []string
		for _, col := range []byte("kadts") {
			values = append(values, r.value(col))
		}
		rows[i] = "(" + strings.Join(values, ", ") + ")"
	}
	return strings.Join(rows, ", ")
}

// change returns a DML statement with %s for the table name. Its effect does not depend on the order of rows.
func (r partitionedRows) change() string {
	switch r.IntN(6) {
	case 0:
		return "DELETE FROM %s WHERE " + r.condition()
	case 1:
		return fmt.Sprintf("UPDATE %%s SET d = %s, s = %s WHERE %s", r.value('d'), r.value('s'), r.condition())
	case 2:
		return fmt.Sprintf("UPDATE %%s SET a = %s, t = %s WHERE %s", r.value('a'), r.value('t'), r.condition())
	case 3:
		return "REPLACE INTO %s VALUES " + r.rows(3)
	case 4:
		return "INSERT INTO %s VALUES " + r.rows(1) + " ON DUPLICATE KEY UPDATE a = VALUES(a), s = 'E'"
	}
	return "INSERT IGNORE INTO %s VALUES " + r.rows(10)
}

func (r partitionedRows) query() string {
	switch r.IntN(5) {
	case 0:
		return "SELECT COUNT(*), SUM(a), MIN(d), MAX(t) FROM %s WHERE " + r.condition()
	case 1:
		return "SELECT s, COUNT(*) FROM %s WHERE " + r.condition() + " GROUP BY s ORDER BY 1"
	case 2:
		return "SELECT x.k, y.a FROM %s x JOIN (SELECT 3 a UNION SELECT 17 UNION SELECT 30) y ON x.k = y.a ORDER BY 1, 2"
	case 3:
		return fmt.Sprintf("SELECT k, a, d, t, s FROM %%s WHERE %s ORDER BY k DESC, a, d, t, s LIMIT %d", r.condition(), 1+r.IntN(5))
	}
	return "SELECT k, a, d, t, s FROM %s WHERE " + r.condition() + " ORDER BY k, a, d, t, s"
}

// After the same changes, a partitioned table has the same rows and returns the same results as an unpartitioned one.
func TestPartitionedMatchesUnpartitioned(t *testing.T) {
	if testing.Short() {
		t.Skip("long random run")
	}
	parallel(t)
	db := open(t, "")
	db.SetMaxOpenConns(1)
	for i, p := range partitionings {
		r := partitionedRows{Rand: rand.New(rand.NewPCG(uint64(i), 7))}
		name := fmt.Sprintf("by%d", i)
		key := []string{
			", PRIMARY KEY (k" + otherColumns(p.columns, "k") + ") CLUSTERED",
			", UNIQUE KEY (a" + otherColumns(p.columns, "a") + "), KEY (k, s)",
			", PRIMARY KEY (k" + otherColumns(p.columns, "k") + ") CLUSTERED, KEY (a)",
			", UNIQUE KEY (k" + otherColumns(p.columns, "k") + ")",
			"",
		}[i%5]
		if strings.Contains(key, "PRIMARY") {
			r.primary = p.columns
		}
		columns := "(k INT NOT NULL, a INT, d DATE, t TIMESTAMP, s VARCHAR(5)" + key + ") COLLATE utf8mb4_general_ci"
		mustExec(t, db, "CREATE TABLE plain_"+name+" "+columns)
		mustExec(t, db, "CREATE TABLE "+name+" "+columns+" PARTITION BY "+p.by)
		for range 30 {
			change, query := r.change(), r.query()
			_, want := db.Exec(fmt.Sprintf(change, "plain_"+name))
			_, got := db.Exec(fmt.Sprintf(change, name))
			require.Equal(t, want == nil, got == nil, "%s by %s: %v, %v", change, p.by, want, got)
			require.Equal(t, partitionLines(t, db, fmt.Sprintf(query, "plain_"+name)),
				partitionLines(t, db, fmt.Sprintf(query, name)), "%s by %s", query, p.by)
		}
		all := "SELECT k, a, d, t, s FROM %s ORDER BY k, a, d, t, s"
		rows := partitionLines(t, db, fmt.Sprintf(all, "plain_"+name))
		require.NotEmpty(t, rows, p.by)
		require.Equal(t, rows, partitionLines(t, db, fmt.Sprintf(all, name)), p.by)
		require.Contains(t, partitionLines(t, db, "CHECK TABLE "+name)[0], "| status | OK")
		mustExec(t, db, "ALTER TABLE "+name+" REMOVE PARTITIONING")
		require.Equal(t, rows, partitionLines(t, db, fmt.Sprintf(all, name)), p.by)
		mustExec(t, db, "ALTER TABLE "+name+" PARTITION BY "+p.by)
		require.Equal(t, rows, partitionLines(t, db, fmt.Sprintf(all, name)), p.by)
	}
}

// otherColumns returns the columns of a comma-separated list except one, each preceded by a comma.
func otherColumns(list, except string) (out string) {
	for _, c := range strings.Split(list, ", ") {
		if c != except {
			out += ", " + c
		}
	}
	return out
}

// partitionLines returns a query's result with one line per row.
func partitionLines(t *testing.T, db *sql.DB, query string) []string {
	t.Helper()
	return sqltest.Query(t, db, query).Lines(" | ", "NULL")
}
