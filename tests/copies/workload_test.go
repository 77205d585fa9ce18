package copies

import (
	"database/sql"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/go-sql-driver/mysql"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// tableCount is the number of tables that a workload changes.
const tableCount = 5

// workload runs random statements in one database of the origin.
type workload struct {
	*random
	t        *testing.T
	origin   *server
	database string
	conn     *sql.Conn
	tables   []*table
	// dateMode is part of every sql_mode. If it changed, MySQL would reset invalid dates whenever ALTER TABLE copies a table.
	dateMode string
	// leastKeyChecks is 1 to keep foreign_key_checks on. Without it, the two sides of a key may get different character sets.
	leastKeyChecks int
	names          int // the number of names generated

	script             strings.Builder // all statements; the rejected ones are comments
	accepted, rejected int
}

// newWorkload creates the database, which is dropped from both servers when the test ends.
func newWorkload(t *testing.T, seed uint64, origin, target *server) *workload {
	w := &workload{t: t, origin: origin, database: fmt.Sprint("copies_", seed)}
	w.random = &random{Rand: rand.New(rand.NewPCG(seed, 0)), mariaDB: origin.kind == mariaDB || target.kind == mariaDB}
	w.typedJSON, w.binaryJSON = !w.mariaDB, true
	w.zonedColumns = target.kind != mySQL // a MySQL replica recomputes stored columns in its own zone
	w.dateMode = pick(w.random, "", "ALLOW_INVALID_DATES,")
	var err error
	w.conn, err = origin.db.Conn(t.Context())
	require.NoError(t, err)
	scriptFile := filepath.Join(t.ArtifactDir(), "script.sql") // before Cleanup, so that the directory outlives it
	t.Cleanup(func() {
		assert.NoError(t, w.conn.Close())
		assert.NoError(t, os.WriteFile(scriptFile, []byte(w.script.String()), 0o600))
		t.Logf("%d statements accepted, %d rejected", w.accepted, w.rejected)
		for _, s := range []*server{origin, target} {
			s.exec(t, "DROP DATABASE IF EXISTS "+w.database)
		}
	})
	w.must("CREATE DATABASE " + w.database + w.collation().String())
	w.must("USE " + w.database)
	return w
}

// run runs one round of statements.
func (w *workload) run() {
	w.changeSession()
	for range *steps {
		for attempt := 0; len(w.tables) < tableCount; attempt++ {
			require.Less(w.t, attempt, 100, "the origin rejects the tables")
			w.createTable()
		}
		switch t, n := pick(w.random, w.tables...), w.IntN(20); {
		case n < 2:
			w.changeSession()
		case n < 6:
			w.changeSchema(t)
		case n < 9:
			w.transaction()
		default:
			w.changeRows(t)
		}
	}
	require.Greater(w.t, w.accepted, w.rejected, "the origin rejects most statements")
}

// changeSession sets the variables that affect stored values or the format of the binary log.
func (w *workload) changeSession() {
	zones := []string{"SYSTEM", "+00:00", "+05:45", "-08:00", "+13:00"}
	if w.origin.kind == scree { // the others may lack time zone tables
		zones = append(zones, "Europe/Berlin")
	}
	w.must(fmt.Sprintf("SET time_zone = '%s', timestamp = %d.%06d, foreign_key_checks = %d, sql_mode = '%s%s'",
		pick(w.random, zones...), 1_600_000_000+w.IntN(1e8), w.IntN(64)*15625, max(min(w.IntN(8), 1), w.leastKeyChecks), w.dateMode,
		pick(w.random, "", "", "STRICT_ALL_TABLES", "STRICT_ALL_TABLES,NO_AUTO_VALUE_ON_ZERO", "TRADITIONAL")))
	if w.origin.kind != scree {
		w.must("SET explicit_defaults_for_timestamp = " + pick(w.random, "ON", "ON", "OFF"))
		w.must("SET binlog_row_image = " + pick(w.random, "'FULL'", "'FULL'", "'MINIMAL'", "'NOBLOB'"))
	}
	if w.origin.kind == mySQL {
		w.must("SET binlog_transaction_compression = " + pick(w.random, "ON", "OFF"))
	}
}

// try runs a statement that the origin may reject, for a duplicate key for example, and reports whether it was accepted.
func (w *workload) try(statement string) bool {
	_, err := w.conn.ExecContext(w.t.Context(), statement)
	if err == nil {
		w.accepted++
		fmt.Fprintf(&w.script, "%s;\n", statement)
		return true
	}
	var rejection *mysql.MySQLError
	require.ErrorAs(w.t, err, &rejection, statement)
	w.rejected++
	fmt.Fprintf(&w.script, "-- %q: %s\n", err, statement)
	return false
}

func (w *workload) must(statement string) {
	_, err := w.conn.ExecContext(w.t.Context(), statement)
	require.NoError(w.t, err, statement)
	fmt.Fprintf(&w.script, "%s;\n", statement)
}

// currentTimestamp returns a timestamp of a Scree origin that is later than all commits so far.
func (w *workload) currentTimestamp() (ts string) {
	w.must("START TRANSACTION WITH CONSISTENT SNAPSHOT")
	require.NoError(w.t, w.conn.QueryRowContext(w.t.Context(), "SELECT @@tidb_current_ts").Scan(&ts))
	w.must("COMMIT")
	return ts
}
