package session_test

import (
	"context"
	"database/sql"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// pointConditions holds pairs of equivalent conditions. The first of each pair resolves to record keys, and the second needs
// operators.
var pointConditions = [][2]string{
	{"a = %[1]d and b = '%[2]s'", "a + 0 = %[1]d and concat(b) = '%[2]s'"},
	{
		"(a, b) in ((%[1]d, '%[2]s'), (%[3]d, 'y'), (2, '%[2]s'))",
		"(a + 0, concat(b)) in ((%[1]d, '%[2]s'), (%[3]d, 'y'), (2, '%[2]s'))",
	},
	{"a in (%[1]d, %[3]d) and b = '%[2]s'", "a + 0 in (%[1]d, %[3]d) and concat(b) = '%[2]s'"},
	{"c = %[1]d7", "c + 0 = %[1]d7"}, // a unique key
	{"c in (%[3]d7, %[1]d4, null, %[1]d7)", "c + 0 in (%[3]d7, %[1]d4, null, %[1]d7)"},
}

var pointStatements = []string{
	"update %s set c = c + 10 where %s",
	"update %s set c = c - 3, d = d + 1.125 where %s",
	"update %s set c = c + 9223372036854775807, d = d - 1 where %s",
	"update %s set d = d + 99999999.5 where %s",
	"update %s set d = d * 1.5, e = 'as it was' where %s",
	"update %s set e = concat(e, c), c = default where %s",
	"update %s set c = %[3]d where %[2]s", // may cause a duplicate key
	"update %s set b = 'y' where %s",      // changes the primary key, possibly to a duplicate
	"update %s set f = '2024-02-30' where %s",
	"update %s set e = null, c = e where %s",
	"update ignore %s set d = 'twelve', c = 1 where %s",
	"delete from %s where %s",
	"select * from %s where %s",
	"select d, a from %s where %s for update",
}

// TestPointAccessMatchesOperators is a differential test. It runs the same statements on two tables, on one by record key and on
// the other through operators, inside and outside transactions. Rows, counts, warnings and errors must be equal.
func TestPointAccessMatchesOperators(t *testing.T) {
	parallel(t)
	conn := sessions(t, 1)[0]
	for _, table := range []string{"fast", "slow"} {
		do(t, conn, "create table "+table+` (a int, b varchar(5), c int default 7, d decimal(10, 2), e varchar(40) not null, f datetime,
			seen timestamp default '2024-01-01 00:00:00', primary key (a, b), unique key c (c), key (d))`)
	}
	random := rand.New(rand.NewPCG(5, 5))
	inTxn := false
	for i := range 600 {
		a, b, other := random.IntN(5), []string{"x", "Y", "y", "z "}[random.IntN(4)], random.IntN(5)
		where, change := pointConditions[random.IntN(len(pointConditions))], pointStatements[random.IntN(len(pointStatements))]
		steps := [2]string{}
		for k, table := range []string{"fast", "slow"} {
			if i%3 == 0 {
				steps[k] = fmt.Sprintf("insert into %s (a, b, c, d, e, f) values (%d, '%s', %d, %d.25, 'é', '2024-05-05 05:05:05')",
					table, a, b, random.IntN(100), a)
				continue
			}
			cond := fmt.Sprintf(where[k], a, b, other)
			if strings.Contains(change, "%[3]d") {
				steps[k] = fmt.Sprintf(change, table, cond, 10*other)
			} else {
				steps[k] = fmt.Sprintf(change, table, cond)
			}
		}
		if i%3 == 0 {
			steps[1] = strings.Replace(steps[0], "fast", "slow", 1)
		}
		if random.IntN(8) == 0 {
			do(t, conn, map[bool]string{false: "begin", true: "commit"}[inTxn])
			inTxn = !inTxn
		}
		fast, slow := outcome(t, conn, steps[0]), outcome(t, conn, steps[1])
		require.Equal(t, slow, strings.ReplaceAll(fast, "fast", "slow"), steps[0])
	}
	require.Equal(t, lines(t, conn, "select a, b, c, d, e from slow order by a, b"),
		lines(t, conn, "select a, b, c, d, e from fast order by a, b"))
	do(t, conn, "commit", "admin check table fast")
}

// outcome runs a statement and returns everything that the client observes, as text.
func outcome(t *testing.T, conn *sql.Conn, text string) string {
	t.Helper()
	if strings.HasPrefix(text, "select") {
		out := lines(t, conn, text)
		return strings.Join(out, "\n")
	}
	res, err := conn.ExecContext(context.Background(), text)
	if err != nil && strings.Contains(err.Error(), "Duplicate entry") {
		return "duplicate" // with several duplicates, an autocommit statement may report any one
	} else if err != nil && strings.Contains(strings.ToLower(err.Error()), "out of range") {
		return "out of range" // operators evaluate a value for all rows before they store the first
	} else if err != nil {
		return err.Error()
	}
	n, err := res.RowsAffected()
	require.NoError(t, err)
	return fmt.Sprint(n, lines(t, conn, "show warnings"))
}

// Updates by record key follow ORDER BY, so that a row can take the unique key that another row has just vacated.
func TestPointUpdatesFollowOrderBy(t *testing.T) {
	parallel(t)
	conn := sessions(t, 1)[0]
	do(t, conn, "create table moved (id int primary key, u int, unique key (u))", "insert into moved values (1, 1), (2, 2), (3, 3)")
	for range 2 {
		for _, key := range []string{"id", "u"} {
			do(t, conn, "update moved set "+key+" = "+key+" + 1 where "+key+" in (1, 2, 3) order by "+key+" desc",
				"update moved set "+key+" = "+key+" - 1 where "+key+" in (4, 2, 3) order by "+key)
		}
	}
	require.Equal(t, []string{"1|1", "2|2", "3|3"}, lines(t, conn, "select * from moved"))
	refused(t, conn, 1062, "Duplicate entry", "update moved set id = id + 1 where id in (1, 2, 3) order by id")
}

// UPDATE evaluates its assignments row by row, and each assignment sees the earlier ones, whichever access path finds the rows.
// Warnings come in the same order. The expected values are MySQL's.
func TestAssignmentsInOrder(t *testing.T) {
	parallel(t)
	conn := sessions(t, 1)[0]
	do(t, conn, "create table marks (id int primary key, a int, b int, c varchar(3) default '')")
	for _, where := range []string{"id in (1, 2, 3, 4, 5)", "id + 0 > 0"} {
		do(t, conn, "delete from marks", "insert into marks (id) values (1), (2), (3), (4), (5)", "set @i = 0",
			"update marks set a = (@i := @i + 1), b = @i where "+where+" order by id")
		require.Equal(t, []string{"1|1|1|", "2|2|2|", "3|3|3|", "4|4|4|", "5|5|5|"}, lines(t, conn, "select * from marks"), where)
		do(t, conn, "update marks set a = id * 2, b = a + 1 where "+where)
		require.Equal(t, []string{"1|2|3|", "2|4|5|", "3|6|7|", "4|8|9|", "5|10|11|"}, lines(t, conn, "select * from marks"), where)
		do(t, conn, "update ignore marks set a = concat('x', id), c = concat('long', id) where "+where+" and id < 3")
		require.Equal(t, []string{
			"Warning|1366|Incorrect integer value: 'x1' for column 'a' at row 1", "Warning|1265|Data truncated for column 'c' at row 1",
			"Warning|1366|Incorrect integer value: 'x2' for column 'a' at row 2", "Warning|1265|Data truncated for column 'c' at row 2",
		}, lines(t, conn, "show warnings"), where)
	}
}
