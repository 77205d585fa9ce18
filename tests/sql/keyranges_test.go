package sql

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/tests/lib/testcluster"
)

// TestKeyRangesOfAllTypes checks that selective predicates read few rows, whatever the type and collation of the key.
func TestKeyRangesOfAllTypes(t *testing.T) {
	parallel(t)
	c := testcluster.Start(t, testcluster.Options{})
	c.Exec(`CREATE TABLE t (id BIGINT UNSIGNED PRIMARY KEY, ts TIMESTAMP NULL, e ENUM('new', 'done', 'failed'), b BIT(1), f FLOAT,
		d DECIMAL(9, 2), ci VARCHAR(40) COLLATE utf8mb4_0900_ai_ci, p TEXT COLLATE utf8mb4_unicode_520_ci, ok BOOL, k INT, v INT,
		KEY (ts), KEY (e), KEY (b), KEY (f), KEY (d), KEY (ci), KEY (p(10)), KEY (ok), KEY (k))`)
	insertMany(c, "t", 3000, func(i int) string {
		return fmt.Sprintf("(%d, FROM_UNIXTIME(1714521600 + 3600 * %[1]d), IF(%[1]d = 7, 'new', 'done'), %[1]d = 7, %[1]d, %[1]d, "+
			"CONCAT('_', MD5(%[1]d)), MD5(%[1]d), %[1]d <> 7, NULLIF(%[1]d, 7), 0)", i)
	})
	c.Exec("ANALYZE TABLE t")
	conn, err := c.DB.Conn(t.Context())
	require.NoError(t, err)
	defer conn.Close()
	for _, where := range []string{
		"ts < '2024-05-02'", "ts = FROM_UNIXTIME(1714521600)",
		"ts IN (SELECT ts FROM t WHERE id = 9)", "e = 'new'", "e IN ('new', 'failed')",
		"e <> 'done'", "e NOT IN ('done', 'failed')", "b = 1", "b", "f < 5", "d < 5.555", `ci LIKE '\_AB%'`, "p = MD5(5)",
		"p LIKE 'AB%'", "NOT ok", "ok IS FALSE", "k <=> 5", "k <=> NULL", "k = 5e0", "k IN (5e0, 6e0)", "id > 2990",
		"id > 2000 ORDER BY id LIMIT 5", "1 ORDER BY id DESC LIMIT 5", "e = 'done' AND id > 2000 ORDER BY id LIMIT 5",
		"1 ORDER BY ts DESC, id DESC LIMIT 5", "1 ORDER BY ok, id LIMIT 1 FOR UPDATE SKIP LOCKED", "k > 1000 LIMIT 1",
		"k > 1000 LIMIT 1 FOR UPDATE SKIP LOCKED",
	} {
		query := "SELECT id, v FROM t WHERE " + where
		got := answers(t, conn, "SET time_zone = 'Europe/Berlin'", []string{query, "EXPLAIN ANALYZE FORMAT=ROW " + query})
		assert.NotEmpty(t, got[0], where)
		assert.Less(t, sumOf(t, scannedRows, got[1]), 200, where)
	}
}

// A rare prefix is found through the index also in a table that is large enough for columnar scans.
func TestKeyRangesOfLikeInLargeTable(t *testing.T) {
	parallelSlow(t)
	c := testcluster.Start(t, testcluster.Options{})
	c.Exec("CREATE TABLE t (id INT PRIMARY KEY, v INT, name CHAR(32), KEY (name))")
	insertMany(c, "t", 70_000, func(i int) string { return fmt.Sprintf("(%d, 0, '%x')", i, uint32(i)*2654435761) })
	conn, err := c.DB.Conn(t.Context())
	require.NoError(t, err)
	defer conn.Close()
	plan := answers(t, conn, "ANALYZE TABLE t", []string{"EXPLAIN FORMAT=ROW SELECT * FROM t WHERE name LIKE '8f14%'"})[0]
	require.Contains(t, strings.Join(plan, "\n"), "IndexRangeScan")
}

// keyCase is a key column with its values, and further values to compare it with. Lists are separated by |.
type keyCase struct{ column, prefix, values, others string }

const (
	keyTexts = "''|' '|'a'|'A '|'a\t'|'a b'|'a  c'|'ab'|'abc'|'abcd'|'ÀBCe'|'a\u0301bcd'|'aß'|'assx'|'aßx'|" +
		"'l·l'|'и\u0306'|'й'|'a_'|'😀x'"
	// The stored values are in UTC, around the skipped and the repeated hour of Berlin.
	keyInstants = "0|'1970-01-01 00:00:01'|'2024-03-31 00:59:59'|'2024-03-31 01:00'|'2024-03-31 01:30'|'2024-10-26 23:59:59'|" +
		"'2024-10-27 00:00'|'2024-10-27 00:30'|'2024-10-27 01:00'|'2024-10-27 01:30'|'2024-10-27 02:00'|'2038-01-19 03:14:07'"
)

var keyCases = []keyCase{
	{"TIMESTAMP NULL", "", keyInstants,
		"'2024-03-31 02:30'|'2024-03-31 03:00'|'2024-10-27 02:30'|'2024-10-27 02:15'|'2024-10-27 03:00'|'2024-10-00'|'9999-12-31'"},
	{"ENUM('b', 'a', 'c') COLLATE utf8mb4_general_ci", "", "'a'|'b'|'c'|'invalid'", "'A'|'b '|''|1"},
	{"ENUM('b', '', 'a')", "", "'a'|'b'|''|'invalid'", "'A'|0"},
	{"BIT(64)", "", "0|1|2|9223372036854775808|18446744073709551615", "-1|b'1'|1e0|1.5"},
	{"FLOAT", "", "0|-0e0|0.1|0.5|-1|16777217", "16777216|1e300|0.10000000149011612e0"},
	{"DECIMAL(4, 2)", "", "0|0.55|0.56|-0.55|-0.56|99.99", "0.551|0.559|-0.555|99.999|1000"},
	{"BIGINT", "", "0|1|-1|9007199254740991|9007199254740992|9007199254740993", "1e0|-0e0|0.5e0|9007199254740992e0"},
	{"VARCHAR(9) COLLATE utf8mb4_0900_ai_ci", "", keyTexts, "'и'"},
	{"VARCHAR(9) COLLATE utf8mb4_0900_as_cs", "(3)", keyTexts, "'и'"},
	{"VARCHAR(9) COLLATE utf8mb4_unicode_520_ci", "(3)", keyTexts, "'abce'"},
	{"TEXT COLLATE utf8mb4_general_ci", "(3)", keyTexts, "'a \t'"},
	{"VARCHAR(9) COLLATE utf8mb4_bin", "(2)", keyTexts, "'a \t'"},
	{"VARCHAR(9) COLLATE gbk_bin", "", "CHAR(63 USING utf8mb4)|'b'|'中'", "'😀'"},
	{"BLOB", "(3)", keyTexts, "'a\\0'"},
}

var keyHandles = strings.Split("0|5|255|9223372036854775807|9223372036854775808|18446744073709551600|18446744073709551615|-1", "|")

// TestKeyRangesAgainstScans compares reads through keys that do not store the compared values, or not in their order, with scans
// of a table without keys. Statements repeat with other values, and so use cached plans.
func TestKeyRangesAgainstScans(t *testing.T) {
	parallel(t)
	c := testcluster.Start(t, testcluster.Options{})
	conn, err := c.DB.Conn(t.Context())
	require.NoError(t, err)
	defer conn.Close()
	r := rand.New(rand.NewPCG(*keysSeed, 0))
	pick := func(list ...string) string { return list[r.IntN(len(list))] }
	for n, k := range keyCases {
		stored := strings.Split(k.values+"|NULL", "|")
		var rows []string
		for i := range uint64(90) {
			id := 3 * i
			if (uint64(n)+*keysSeed)%3 > 0 { // around 0 and 2^63
				id = i%2<<63 + i/2 - 20
			}
			rows = append(rows, fmt.Sprintf("(%d, %s, '%s')", id, pick(stored...), pick("a", "ab", "abc")))
		}
		columns := "(id BIGINT UNSIGNED, x " + k.column + ", y VARCHAR(3)"
		answers(t, conn, "SET sql_mode = '', time_zone = '+00:00'", []string{
			"DROP TABLE IF EXISTS keyed, plain", "CREATE TABLE plain " + columns + ")",
			fmt.Sprintf("CREATE TABLE keyed %s, PRIMARY KEY (id), KEY a (x%s), KEY b (x%[2]s, y), KEY c (y, x%[2]s DESC))",
				columns, k.prefix),
			"INSERT INTO plain VALUES " + strings.Join(rows, ", "), "INSERT INTO keyed VALUES " + strings.Join(rows, ", "),
			"ANALYZE TABLE keyed", "SET time_zone = 'Europe/Berlin'",
		})
		compared := append(stored, strings.Split(k.others, "|")...)
		for range 10 * *keysTables {
			where := pick("x = ?", "x = ?", "x IN (?, ?)", "x <=> ?", "x < ?", "x <= ?", "x > ?", "x >= ?", "x BETWEEN ? AND ?", "x <> ?",
				"x NOT IN (?, ?)", "x > ? AND x <> ?", "(x < ? OR x = ?)", "x", "NOT x", "x LIKE CONCAT(?, '%')", "id >= #",
				"(x, y) IN ((?, 'a'), (?, 'ab'))") +
				pick("", "", " AND y = 'a'", " AND y = 'ab'", " AND y LIKE 'a_'", " AND id > #", " AND id <= #", " AND id IN (#, #)")
			query := pick("SELECT id FROM $ WHERE % ORDER BY id", "SELECT id, y FROM $ WHERE % ORDER BY id DESC LIMIT 3",
				"SELECT id FROM $ WHERE % ORDER BY y, id LIMIT 2, 5", "SELECT MIN(id), MAX(id) FROM $ WHERE %",
				"SELECT id FROM $ WHERE % ORDER BY x DESC, id DESC LIMIT 9",
				"SELECT /*+ INL_JOIN(t) */ COUNT(*), SUM(t.id) FROM (SELECT x FROM plain WHERE %) o JOIN $ ON t.x = o.x",
				"SELECT (SELECT id FROM $ WHERE t.x = o.x ORDER BY id DESC LIMIT 1) FROM plain o WHERE % ORDER BY o.id LIMIT 5")
			keyed := "keyed t FORCE INDEX (" + pick("a", "a", "b", "c", "PRIMARY") + ")"
			answers(t, conn, "SET scree_disabled_optimizations = '"+pick("", "size_thresholds")+"'", nil)
			for range 4 {
				text := strings.Replace(query, "%", where, 1)
				for strings.ContainsAny(text, "?#") {
					text = strings.Replace(strings.Replace(text, "?", pick(compared...), 1), "#", pick(keyHandles...), 1)
				}
				got := answers(t, conn, "DO 1", []string{strings.Replace(text, "$", "plain t", 1), strings.Replace(text, "$", keyed, 1)})
				assert.Equal(t, got[0], got[1], "%s%s, %s: %s", k.column, k.prefix, keyed, text)
			}
		}
	}
}

// TestPrefixIndexFindsEqualStrings compares look-ups through a prefix index with scans, for strings that are equal but spelled
// differently: with contractions, expansions and ignorable characters on both sides of the prefix's end.
func TestPrefixIndexFindsEqualStrings(t *testing.T) {
	parallel(t)
	c := testcluster.Start(t, testcluster.Options{})
	conn, err := c.DB.Conn(t.Context())
	require.NoError(t, err)
	defer conn.Close()
	r := rand.New(rand.NewPCG(*keysSeed, 0))
	unicode := [][]string{
		{"a", "Á", "a\u0301"}, {"ss", "ß"}, {"й", "и\u0306"}, {"ch", "CH"}, {"å", "aa"}, {"l", "l·"}, {"กเ", "เก"},
		{"", "\u200b\u200b\u200b\u200b"}, {" ", "\u00a0"},
	}
	for collation, spellings := range map[string][][]string{
		"utf8mb4_0900_ai_ci": unicode, "utf8mb4_unicode_ci": unicode, "utf8mb4_unicode_520_ci": unicode, "utf8mb4_czech_ci": unicode,
		"utf8mb4_da_0900_ai_ci": unicode, "utf8mb4_general_ci": unicode, "utf8mb4_bin": unicode,
		"latin1_german2_ci": {{"ae", "ä"}, {"ss", "ß"}, {"a", "A"}, {" ", " "}},
	} {
		var values, rows []string
		for word := range 40 {
			letters := rand.New(rand.NewPCG(*keysSeed, uint64(word))).Perm(len(spellings))[:1+word%4]
			for range 4 {
				text := ""
				for _, letter := range letters {
					text += spellings[letter][r.IntN(len(spellings[letter]))]
				}
				values, rows = append(values, text), append(rows, fmt.Sprintf("(%d, '%s')", len(rows), text))
			}
		}
		answers(t, conn, "DROP TABLE IF EXISTS t", []string{
			"CREATE TABLE t (id INT PRIMARY KEY, x VARCHAR(20) COLLATE " + collation + ", KEY a (x(1)), KEY b (x(2)), KEY c (x(4)))",
			"INSERT INTO t VALUES " + strings.Join(rows, ", "),
		})
		queries := []string{"SELECT /*+ INL_JOIN(t) */ o.id, t.id FROM t o JOIN t $ ON t.x = o.x ORDER BY 1, 2"}
		for range 10 {
			queries = append(queries, "SELECT id FROM t $ WHERE x = '"+values[r.IntN(len(values))]+"' ORDER BY id")
		}
		for _, query := range queries {
			var variants []string
			for _, hint := range []string{"IGNORE INDEX (a, b, c)", "FORCE INDEX (a)", "FORCE INDEX (b)", "FORCE INDEX (c)"} {
				variants = append(variants, strings.Replace(query, "$", hint, 1))
			}
			got := answers(t, conn, "DO 1", variants)
			for i := range got {
				assert.True(t, slices.Equal(got[0], got[i]), "%s: %+q", collation, variants[i])
			}
		}
	}
}

// A prefix index cannot tell the empty string from a value that begins with ignorable characters. It is not used if most rows are
// empty.
func TestPrefixIndexAmongEmptyStrings(t *testing.T) {
	parallel(t)
	c := testcluster.Start(t, testcluster.Options{})
	c.Exec("CREATE TABLE t (id INT PRIMARY KEY, x TEXT COLLATE utf8mb4_0900_ai_ci, y TEXT COLLATE utf8mb4_general_ci, " +
		"KEY (x(8)), KEY (y(8)))")
	insertMany(c, "t", 2000, func(i int) string { return fmt.Sprintf("(%d, IF(%[1]d < 100, MD5(%[1]d), ''), x)", i) })
	conn, err := c.DB.Conn(t.Context())
	require.NoError(t, err)
	defer conn.Close()
	got := answers(t, conn, "ANALYZE TABLE t", []string{
		"EXPLAIN FORMAT=ROW SELECT * FROM t WHERE x = MD5(7)", "EXPLAIN FORMAT=ROW SELECT * FROM t WHERE y = MD5(7)",
	})
	require.NotContains(t, strings.Join(got[0], "\n"), "IndexRangeScan")
	require.Contains(t, strings.Join(got[1], "\n"), "IndexRangeScan")
}
