package files

import (
	"fmt"
	"math/rand/v2"
	"strings"

	"github.com/stretchr/testify/assert"
)

// A time with a zone is the same instant in every session, in the hour that repeats too, and beside times that no TIMESTAMP holds.
func testZones(w *world, s session) {
	s.do("SET time_zone = '+00:00'", "CREATE TABLE instants (id INT PRIMARY KEY, t TIMESTAMP NULL)",
		"INSERT INTO instants VALUES (1, '2025-10-26 00:30:00'), (2, '2025-10-26 01:30:00'), (3, NULL)",
		"SET time_zone = 'Europe/Berlin'", "CREATE TABLE returned LIKE instants")
	defer s.do("SET time_zone = DEFAULT")
	const seconds, want = "SELECT FLOOR(UNIX_TIMESTAMP(t)) FROM %s ORDER BY t", "NULL; 1761438600; 1761442200"
	for _, format := range []string{"parquet", "csv"} {
		file := fmt.Sprintf("read_%s('instants.%[1]s')", format)
		s.do("COPY instants TO 'instants."+format+"'", "DELETE FROM returned", "INSERT INTO returned SELECT * FROM "+file,
			"COPY (SELECT * FROM "+file+") TO 'again.parquet' (OVERWRITE)")
		for _, from := range []string{file, "returned", "read_parquet('again.parquet')"} {
			s.want(fmt.Sprintf(seconds, from), want)
		}
		s.want("SELECT id FROM "+file+" WHERE UNIX_TIMESTAMP(t) = 1761442200", "2")
		wide := strings.Replace(file, ")", ", types = {'t': 'DATETIME(6)'})", 1)
		s.want("SELECT COUNT(*) FROM "+wide+" WHERE t = '2025-10-26 02:30:00'", "2")
	}
	w.write("far.csv", "t\n2025-06-01T03:00:00Z\n9999-12-31T00:00:00Z\n")
	s.want("SELECT t FROM read_csv('far.csv')", "2025-06-01 05:00:00; 9999-12-31 01:00:00")
	w.write("late.csv", "t\n2025-06-01T23:00:00Z\n9999-12-31T23:59:59Z\n")
	assert.Contains(w.t, s.fails(1105, "SELECT t FROM read_csv('late.csv')"), "SET time_zone")
	w.write("evening.csv", "t\n2025-06-01T23:00:00Z\n")
	s.want("SELECT t FROM read_csv('evening.csv', types = {'t': 'DATE'})", "2025-06-02")

	s.do("COPY (SELECT TIMESTAMP '2025-06-01 05:00:00' t) TO 'local.parquet'", "COPY (SELECT '2025-06-01 05:00:00' t) TO 'local.csv'")
	for _, file := range []string{"read_parquet('local.parquet'", "read_csv('local.csv'"} {
		s.want(fmt.Sprintf(seconds, file+", types = {'t': 'TIMESTAMP WITH TIME ZONE'})"), "1748746800")
	}
}

// read_csv needs no option for what COPY has written.
func testRoundTrip(_ *world, s session) {
	cells := []string{`NULL`, `'NULL'`, `''`, `'\\N'`, `'C:\\temp\\new'`, `'say "hi"'`, `'"'`, `'a\nb'`, `'a\\nb'`, `'a\tb'`,
		`'Total'`, `'# x'`, `' é '`, `'a,b'`, `'c;d'`, `'e|f'`, `'Source: x'`, `'kg'`}
	rng := rand.New(rand.NewPCG(1, 2))
	s.do("CREATE TABLE awkward (a TEXT, n INT, b TEXT)")
	for range 40 {
		var rows []string
		for n := range 1 + rng.IntN(6) {
			rows = append(rows, fmt.Sprintf("(%s, %d, %s)", cells[rng.IntN(len(cells))], n, cells[rng.IntN(len(cells))]))
		}
		const query = "SELECT HEX(a), n, HEX(b) FROM %s ORDER BY n"
		want := s.do("DELETE FROM awkward", "INSERT INTO awkward VALUES "+strings.Join(rows, ", "), fmt.Sprintf(query, "awkward"))
		for _, name := range []string{"'awkward.csv'", "'awkward.tsv'"} {
			s.do("COPY awkward TO " + name + " (OVERWRITE)")
			got, err := s.try(fmt.Sprintf(query, "read_csv("+name+")"))
			assert.NoError(s.t, err, "%s %s", name, rows)
			assert.Equal(s.t, want, got, "%s %s", name, rows)
		}
	}
	s.do("COPY (SELECT 'a;b' UNION ALL SELECT 'c;d') TO 'column.csv' (HEADER false)")
	s.want("SELECT * FROM read_csv('column.csv', header = false)", "a;b; c;d")
}

// Each scan decodes its files again, so neither the rows of an outer query nor the uses of a CTE repeat one.
func testRepeatedScans(w *world, s session) {
	w.write("inner.csv", numbers(1, 5000))
	w.write("outer.csv", numbers(1, 100))
	const lookups = "SELECT SUM((SELECT m FROM read_csv('inner.csv') i WHERE i.n = o.n * 7 + 1)) FROM read_csv('outer.csv') o"
	s.want(lookups, "100")
	assert.NotContains(w.t, s.do("EXPLAIN FORMAT = 'row' "+lookups), "Apply")

	s.do("CREATE TABLE inner_rows AS SELECT * FROM read_csv('inner.csv')")
	for _, query := range []string{
		"SELECT SUM((SELECT COUNT(*) FROM %s i WHERE i.n > o.n * 9 AND m <> 3)) FROM read_csv('outer.csv') o",
		"SELECT SUM(x.n) FROM read_csv('outer.csv') o, LATERAL (SELECT n FROM %s i WHERE i.m < o.m ORDER BY n DESC LIMIT 2) x",
		"WITH RECURSIVE r (n) AS (SELECT 1 UNION ALL SELECT i.n + m + 1 FROM r JOIN %s i USING (n) WHERE n < 90) SELECT SUM(n) FROM r",
	} {
		ofFile := fmt.Sprintf(query, "read_csv('inner.csv')")
		s.want(ofFile, s.do(fmt.Sprintf(query, "inner_rows")))
		assert.Regexp(w.t, `, files: 1,[^;]*inner\.csv`, s.do("EXPLAIN ANALYZE FORMAT = 'row' "+ofFile), "the count is that of all runs")
	}

	w.write("long.csv", "n,s\n"+strings.Repeat("1,"+strings.Repeat("x", 20_000)+"\n", 1500))
	s.want("SELECT /*+ MEMORY_QUOTA(24 MB) */ SUM((SELECT COUNT(*) FROM read_csv('long.csv') i WHERE LENGTH(i.s) > o.n)) "+
		"FROM read_csv('outer.csv') o WHERE n < 3", "3000")

	chain := "WITH c0 AS (SELECT * FROM read_csv('inner.csv') LIMIT 3)"
	for i := range 10 {
		chain += fmt.Sprintf(", c%d AS (SELECT a.* FROM c%d a JOIN c%[2]d b USING (n))", i+1, i)
	}
	chain += " SELECT COUNT(*) FROM c10"
	s.want(chain, "3")
	assert.Equal(w.t, 2, strings.Count(s.do("EXPLAIN FORMAT = 'row' "+chain), "FileScan"))
}
