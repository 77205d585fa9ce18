package sql

import (
	"context"
	"database/sql"
	"errors"
	"flag"
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/go-sql-driver/mysql"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/internal/tpch"
	"github.com/scree-db/scree/tests/lib/sqltest"
	"github.com/scree-db/scree/tests/lib/testcluster"
)

var alterTables = flag.Int("altered", 30, "how many random tables TestAlter changes")

// TestAlter applies random ALTER TABLE statements to random tables and checks the indexes after each. With -judge, a reference
// server runs the same statements, and rows, columns and errors must match.
func TestAlter(t *testing.T) {
	parallel(t)
	cluster := testcluster.Start(t, testcluster.Options{})
	for i := range *alterTables {
		seed := *keysSeed + uint64(i)
		t.Run(fmt.Sprintf("seed=%d", seed), func(t *testing.T) {
			a := &alterTest{T: t, r: rand.New(rand.NewPCG(seed, 1)), ours: connectAltered(t, cluster.DB)}
			if *judge != "" {
				a.reference = connectAltered(t, server(t))
			}
			a.run()
		})
	}
}

func connectAltered(t *testing.T, db *sql.DB) *sql.Conn {
	conn, err := db.Conn(t.Context())
	require.NoError(t, err)
	t.Cleanup(func() { conn.Close() })
	sqltest.Exec(t, conn, "DROP DATABASE IF EXISTS altered",
		"CREATE DATABASE altered DEFAULT CHARACTER SET utf8mb4 COLLATE utf8mb4_bin", "USE altered")
	return conn
}

type alterTest struct {
	*testing.T
	r               *rand.Rand
	ours, reference *sql.Conn
	columns         []string
	last            int // number of the most recently added column
	log             []string
}

// Column types and values. Each type accepts some of the values unchanged, converts some, and rejects others.
var (
	alterTypes = strings.Split(`tinyint|smallint unsigned|int|bigint|bigint unsigned|decimal(5,2)|decimal(12,4)|double|char(4)|`+
		`varchar(3)|varchar(20)|`+
		`varchar(20) collate utf8mb4_general_ci|text|varbinary(12)|date|datetime|datetime(3)|timestamp null|time|year|`+
		`enum('a','b','12')|enum('12','a','x')|set('a','b')`, "|")
	alterValues = strings.Split(`NULL|NULL|0|1|7|12|-5|300|70000|5000000000|1.5|2.345|''|'a'|'b'|'A'|'abc'|'12'|' 7 '|'1.5x'|`+
		`'2020-01-02'|'2020-01-02 03:04:05.678'|`+
		`'10:11:12'|'some longer text'|'a '|'x'|2021|20240131`, "|")
)

func (a *alterTest) pick(list []string) string { return list[a.r.IntN(len(list))] }

func (a *alterTest) run() {
	a.both("SET time_zone = '+00:00', sql_mode = ''")
	def := []string{"id int not null"}
	for i := range 2 + a.r.IntN(3) {
		name := fmt.Sprintf("c%d", i)
		a.columns = append(a.columns, name)
		def = append(def, name+" "+a.pick(alterTypes))
	}
	switch a.r.IntN(4) {
	case 0:
		def = append(def, "primary key (id)")
	case 1:
		def = append(def, "unique key (id)")
	}
	a.both("CREATE TABLE t (" + strings.Join(def, ", ") + ")")
	for i := range a.r.IntN(7) {
		vals := []string{fmt.Sprint(i + 1)}
		for range a.columns {
			vals = append(vals, a.pick(alterValues))
		}
		a.both("INSERT INTO t VALUES (" + strings.Join(vals, ", ") + ")")
	}
	for range 8 {
		// NO_ZERO_DATE is omitted: it makes MySQL refuse to copy a table that has zero dates in unchanged columns.
		mode := a.pick([]string{"", "STRICT_TRANS_TABLES"})
		a.both("SET sql_mode = '" + mode + "'")
		columns := slices.Clone(a.columns)
		a.r.Shuffle(len(columns), func(i, j int) { columns[i], columns[j] = columns[j], columns[i] })
		clauses := make([]string, 1+a.r.IntN(2))
		for i := range clauses {
			clauses[i] = a.clause(columns[i], i)
		}
		if a.both("ALTER TABLE t "+strings.Join(clauses, ", ")) == "" {
			a.columns = slices.DeleteFunc(a.columns,
				func(name string) bool { return slices.Contains(clauses, "drop column "+name) })
		}
		if len(a.columns) < 2 {
			return
		}
		a.compare()
	}
}

// clause returns a random ALTER TABLE clause for col, which may no longer exist. position is the clause's index in the statement.
func (a *alterTest) clause(col string, position int) string {
	null := a.pick([]string{"", "", " not null", " null"})
	switch a.r.IntN(14) {
	case 0:
		return "add primary key (" + a.pick([]string{"id", col, "id, " + col}) + ")"
	case 1:
		return "drop primary key"
	case 2:
		return "add unique key k_" + col + " (" + col + ")"
	case 3:
		return "add index i_" + col + " (" + col + ")"
	case 4:
		return "drop column " + col
	case 5:
		a.last++
		name := fmt.Sprintf("n%d", a.last)
		typ := a.pick([]string{
			"int auto_increment unique", "varchar(5) not null default 'x'", "int", "datetime default '2020-01-01'", "int not null",
		})
		return "add column " + name + " " + typ + a.pick([]string{"", " first", " after id"})
	case 6:
		if position > 0 {
			return "add index (id)" // not CONVERT: MySQL would size a TEXT column by its type before the first clause
		}
		return "convert to character set utf8mb4 collate " + a.pick([]string{"utf8mb4_general_ci", "utf8mb4_bin"})
	case 7:
		if position == 0 {
			return "modify id int not null auto_increment"
		}
		fallthrough
	default:
		typ := a.pick(alterTypes)
		if strings.HasSuffix(typ, " null") { // TIMESTAMP: a NULL may become the time of the statement
			return "modify " + col + " " + typ
		}
		return "modify " + col + " " + typ + null
	}
}

// both runs a statement on Scree and on the reference server, compares the errors, and returns Scree's.
func (a *alterTest) both(stmt string) string {
	a.Helper()
	got := a.outcome(a.ours, stmt)
	a.log = append(a.log, stmt+" -- "+got)
	if a.reference != nil {
		want := a.outcome(a.reference, stmt)
		require.Equal(a, comparableError(want), comparableError(got), "%s", strings.Join(a.log, ";\n"))
	}
	return got
}

func (a *alterTest) outcome(conn *sql.Conn, stmt string) string {
	_, err := conn.ExecContext(context.Background(), stmt)
	var e *mysql.MySQLError
	if errors.As(err, &e) {
		return fmt.Sprintf("%d %s", e.Number, e.Message)
	}
	require.NoError(a, err, "%s\n%s", strings.Join(a.log, ";\n"), stmt)
	return ""
}

var kindOfValue = regexp.MustCompile(`Incorrect \w+ value`)

// comparableError removes the parts of an error that differ between servers: the type name in "Incorrect ... value", and which of
// several duplicates is reported.
func comparableError(outcome string) string {
	if strings.HasPrefix(outcome, "1062 ") {
		return "1062"
	}
	return kindOfValue.ReplaceAllString(outcome, "Incorrect value")
}

var displayWidth = regexp.MustCompile(`(int|year)\(\d+\)`)

// compare checks the table's indexes against its rows, and its rows and columns against the reference server.
func (a *alterTest) compare() {
	a.Helper()
	for _, query := range []string{"SELECT * FROM t ORDER BY id", "SHOW COLUMNS FROM t"} {
		got := a.rows(a.ours, query)
		if a.reference != nil {
			require.Equal(a, a.rows(a.reference, query), got, "%s", strings.Join(a.log, ";\n"))
		}
	}
	require.Empty(a, a.outcome(a.ours, "ADMIN CHECK TABLE t"), "%s", strings.Join(a.log, ";\n"))
}

func (a *alterTest) rows(conn *sql.Conn, query string) string {
	a.Helper()
	rows, err := tpch.Rows(context.Background(), conn, query)
	require.NoError(a, err, "%s\n%s", strings.Join(a.log, ";\n"), query)
	return displayWidth.ReplaceAllString(strings.Join(rows, "\n"), "$1")
}
