package files

import (
	"fmt"
	"strings"

	"github.com/stretchr/testify/assert"
)

// A row after the sample changes the types, and every kind of statement has the effects of one run with these.
func testGuesses(w *world, s session) {
	const rows = 20_000 // several batches precede the last
	w.write("guess.csv", "id,price,refund\n"+strings.Repeat("1,2.5,\n", rows-2)+"2,2.25,99\n3,0.125,491\n")
	const file, sums = "read_csv('guess.csv', sample_size = 100)", "SELECT COUNT(*), SUM(price), MAX(refund) FROM "
	const want = "20000|49997.375|491"
	s.want(sums+file, want)
	s.want(sums+"read_csv('guess.csv', sample_size = 100, ignore_errors = true)", want)
	s.want("SELECT price FROM "+file, strings.Repeat("2.500; ", rows-2)+"2.250; 0.125")
	s.do("EXPLAIN ANALYZE "+sums+file, "SET NAMES latin1", "CREATE VIEW guesses AS SELECT * FROM "+file, "SET NAMES DEFAULT")
	s.want(sums+"guesses", want)

	s.do("CREATE TABLE guessed AS SELECT * FROM "+file, "CREATE TEMPORARY TABLE own_guess AS SELECT * FROM "+file,
		"COPY (SELECT * FROM "+file+") TO 'guess.parquet'", "CREATE TABLE added LIKE guessed", "CREATE TABLE loaded LIKE guessed",
		"IMPORT INTO loaded FROM SELECT * FROM "+file,
		"BEGIN", "INSERT INTO added VALUES (0, 0, 0)", "INSERT INTO added SELECT * FROM "+file)
	s.want("SELECT COUNT(*) FROM added WHERE id = 0", "1")
	s.do("DELETE FROM added WHERE id = 0", "COMMIT")
	for _, from := range []string{"guessed", "own_guess", "read_parquet('guess.parquet')", "added", "loaded"} {
		s.want(sums+from, want)
	}

	s.do("SET @calls = 0, @most = (SELECT MAX(refund) FROM "+file+")",
		"CREATE PROCEDURE guessing() BEGIN SET @calls = @calls + 1; SELECT MIN(price) INTO @least FROM "+file+"; END",
		"CREATE FUNCTION most_refunded() RETURNS INT READS SQL DATA RETURN (SELECT MAX(refund) FROM "+file+")",
		"CALL guessing()", "SET @seen = 0", "SELECT @seen := @seen + 1, price FROM "+file)
	s.want("SELECT @calls, @most, @least, most_refunded(), @seen", "1|491|0.125|491|20000")
}

// Instants of all years are instants, in every session and after an export.
func testInstants(w *world, s session) {
	w.write("terms.csv", "id,t\n1,1960-03-01T12:00:00Z\n2,2026-03-01T12:00:00.123456789Z\n3,2099-12-31T00:00:00Z\n")
	defer s.do("SET time_zone = DEFAULT")
	s.do("SET time_zone = '+09:00'", "COPY (SELECT * FROM read_csv('terms.csv')) TO 'terms.parquet' (ROW_GROUP_SIZE 1)")
	for zone, hours := range map[string][3]int{"+00:00": {12, 12, 0}, "+09:00": {21, 21, 9}, "Europe/Berlin": {13, 13, 1}} {
		s.do("SET time_zone = '" + zone + "'")
		first, last := fmt.Sprintf("1960-03-01 %02d:00:00.000000", hours[0]), fmt.Sprintf("2099-12-31 %02d:00:00.000000", hours[2])
		for _, file := range []string{"read_csv('terms.csv')", "read_parquet('terms.parquet')"} {
			s.want("SELECT HOUR(t) FROM "+file+" ORDER BY t", fmt.Sprintf("%d; %d; %d", hours[0], hours[1], hours[2]))
			s.want("SELECT MIN(t), MAX(t), COUNT(DISTINCT t) FROM "+file, first+"|"+last+"|3")
			s.want("SELECT id FROM "+file+" WHERE t = '"+last+"' OR t < '1961-01-01' ORDER BY id", "1; 3")
			fine := fmt.Sprintf("'2026-03-01 %02d:00:00.123456789'", hours[1])
			s.want("SELECT id FROM "+file+" WHERE t = "+fine+" AND t IN ("+fine+", '2000-01-01') AND t BETWEEN "+fine+" AND "+fine, "2")
			s.do("SET @fine = "+fine, `PREPARE fine FROM "SELECT id FROM `+file+` WHERE t = ? AND t IN (?, ?) AND t BETWEEN ? AND ?"`)
			s.want("EXECUTE fine USING @fine, @fine, @fine, @fine, @fine", "2")
			s.want("SELECT id FROM (SELECT id, t AS u FROM "+file+" UNION SELECT id, t FROM "+file+") d WHERE "+fine+" = u", "2")
			s.want("SELECT FLOOR(UNIX_TIMESTAMP(t)) FROM "+file+" WHERE t > '2050-01-01'", "4102358400")
			s.want("SELECT MAX(COALESCE(t, t)) FROM (SELECT t FROM "+file+" UNION SELECT t FROM "+file+") u", last)
			s.want("SELECT COUNT(*) FROM "+file+" a JOIN read_parquet('terms.parquet') b USING (t)", "3")
			const create = "CREATE TABLE terms AS SELECT * FROM "
			if zone != "+00:00" { // a DATETIME would lose the zone
				s.fails(1292, create+file)
				continue
			}
			s.do(create + file)
			s.want("SELECT MIN(t), MAX(t) FROM terms", first+"|"+last)
			s.do("DROP TABLE terms")
		}
	}
}

// The text of a table that is created from a file has the table's collation, and can be indexed unless it is long.
func testCreatedTables(w *world, s session) {
	s.do("CREATE DATABASE created COLLATE utf8mb4_0900_ai_ci", "CREATE TABLE created.lands (code CHAR(2) PRIMARY KEY)",
		"INSERT INTO created.lands VALUES ('no')", "SET NAMES utf8mb4 COLLATE utf8mb4_general_ci")
	defer s.do("SET NAMES DEFAULT")
	for _, format := range []string{"csv", "parquet"} {
		s.do("COPY (SELECT 'NO' code, REPEAT('x', n) note, 'a' kind FROM generate_series(1, 300) g (n)) TO 'visits/"+format+
			"' (FORMAT "+format+", PARTITION_BY (kind))",
			fmt.Sprintf("CREATE TABLE created.visits AS SELECT *, LOWER(code) lower FROM read_%s('visits/%[1]s/*/*')", format),
			"CREATE INDEX i ON created.visits (code, kind)")
		s.want("SELECT COUNT(*), MAX(LENGTH(note)) FROM created.visits v JOIN created.lands l ON v.code = l.code AND lower = l.code",
			"300|300")
		s.do("DROP TABLE created.visits")
	}
}

// COPY of a table has its invisible columns.
func testWholeRows(_ *world, s session) {
	s.do("CREATE TABLE batches (id INT, batch CHAR(4) INVISIBLE, n INT)", "INSERT INTO batches (id, batch, n) VALUES (1, 'b-17', 2)",
		"COPY batches TO 'batches.csv'", "COPY (SELECT * FROM batches) TO 'visible.csv'")
	s.want("SELECT * FROM read_csv('batches.csv')", "1|b-17|2")
	s.want("SELECT * FROM read_csv('visible.csv')", "1|2")
}

// The bounds of decimals beyond 64 bits skip row groups.
func testWideKeys(w *world, s session) {
	s.do("COPY (SELECT CAST(CONCAT(n, REPEAT('0', 20)) AS DECIMAL(38, 2)) id FROM generate_series(-3, 2) g (n) ORDER BY n) " +
		"TO 'wide.parquet' (ROW_GROUP_SIZE 2)")
	for condition, want := range map[string][2]string{"= 0": {"1", "2"}, "< -0.5": {"3", "1"}, "> 100000000000000000000": {"1", "2"}} {
		query := "SELECT COUNT(*) FROM read_parquet('wide.parquet') WHERE id " + condition
		s.want(query, want[0])
		assert.Contains(w.t, s.do("EXPLAIN ANALYZE FORMAT = 'row' "+query), "skipped row groups: "+want[1])
	}
}
