package process

import (
	"database/sql"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/internal/files/objectstore/objectstoretest"
	"github.com/scree-db/scree/tests/lib/sqltest"
)

// restorePoint is a point in time and the checksum of the tables at that time.
type restorePoint struct{ at, want string }

const checksumQuery = "SELECT CONCAT_WS(' ', COUNT(*), SUM(balance), SUM(CRC32(CONCAT(id, ':', balance))), " +
	"(SELECT CONCAT(COUNT(*), ' ', SUM(CRC32(CONCAT(id, text)))) FROM journal)) FROM accounts"

// TestRestoreToAnyTime runs a log backup during DML and DDL, and restores it to random points in time. Each restored checksum must
// equal that of a historical read of the source cluster. $RESTORES sets the number of restores, and $SEED reproduces the chosen
// times.
func TestRestoreToAnyTime(t *testing.T) {
	parallel(t, heavy, 4)
	p := start(t, filepath.Join(t.TempDir(), "data"), "--port-offset", freeOffset(t))
	db := p.open(t)
	mustExec(t, db,
		"CREATE TABLE accounts (id INT PRIMARY KEY, balance BIGINT)",
		"INSERT INTO accounts WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 1000) SELECT i, 100 FROM n",
		"CREATE TABLE journal (id INT AUTO_INCREMENT PRIMARY KEY, text VARCHAR(99))", "CREATE TABLE gone (id INT PRIMARY KEY)",
		"CREATE TABLE steady (id INT PRIMARY KEY, text VARCHAR(99))", "INSERT INTO steady SELECT id, id FROM accounts")
	server := objectstoretest.Start(t)
	location := server.URL("bucket/shop")
	log := startCommand(t, "backup", "log", location, "--pd", p.pd, "--every", "100ms")
	awaitLog(t, server, log)

	stop := startTransfers(t, db)
	from, to := runMixedChanges(t, db)
	require.NotZero(t, stop())
	points := randomRestorePoints(t, db, from, to, envInt(t, "RESTORES", 2))
	require.Equal(t, 0, log.stop(t), log.Stderr())
	mustExec(t, db, "SET GLOBAL max_connections = 78")
	out, stderr, code := scree(t, "backup", "log", location, "--pd", p.pd, "--once")
	require.Zero(t, code, stderr)
	require.Contains(t, out, "has all changes up to")
	last := restorePoint{want: queryString(t, db, checksumQuery)}
	require.Equal(t, 0, p.stop(t))

	out, stderr, code = scree(t, "backup", "verify", location)
	require.Zero(t, code, stderr)
	require.Contains(t, out, "all files are complete and undamaged")
	for _, m := range append(points, last) {
		restored := start(t, filepath.Join(t.TempDir(), "data"), "--port-offset", freeOffset(t), "--restore", location,
			"--restore-at", m.at)
		db := restored.open(t)
		require.Equal(t, m.want, queryString(t, db, checksumQuery), m.at)
		require.True(t, strings.HasPrefix(m.want, "1000 100000 "), "money was lost: %s", m.want)
		require.Equal(t, "1000 500500 500500",
			queryString(t, db, "SELECT CONCAT_WS(' ', COUNT(*), SUM(id), ROUND(SUM(text))) FROM steady"), m.at)
		mustExec(t, db, "ADMIN CHECK TABLE accounts, journal, steady", "INSERT INTO journal (text) VALUES ('new')")
		if m.at == "" {
			require.Equal(t, "78", queryString(t, db, "SELECT @@max_connections"))
		}
		require.Equal(t, 0, restored.stop(t))
	}
}

// envInt returns the integer value of an environment variable, or fallback if it is not set.
func envInt(t *testing.T, name string, fallback int64) int64 {
	text, ok := os.LookupEnv(name)
	if !ok {
		return fallback
	}
	n, err := strconv.ParseInt(text, 10, 64)
	require.NoError(t, err, name)
	return n
}

// awaitLog waits for the first log segment, which is written after the full backup.
func awaitLog(t *testing.T, server *objectstoretest.Server, log *process) {
	begun := func(name string) bool { return strings.HasPrefix(name, "bucket/shop/log/") }
	for begin := time.Now(); !slices.ContainsFunc(server.Objects(), begun); time.Sleep(10 * time.Millisecond) {
		require.Less(t, time.Since(begin), patience)
		select {
		case <-log.Exited():
			require.FailNow(t, "the log backup exited early", log.Stderr())
		default:
		}
	}
}

// runMixedChanges runs a mix of DML and DDL and returns its start and end times on the cluster's clock.
func runMixedChanges(t *testing.T, db *sql.DB) (from, to time.Time) {
	now := func() time.Time {
		at, err := time.Parse(time.DateTime, queryString(t, db, "SELECT CAST(UTC_TIMESTAMP(3) AS CHAR)"))
		require.NoError(t, err)
		return at
	}
	from = now()
	for i, change := range []string{
		"ALTER TABLE accounts ADD INDEX (balance)", "DELETE FROM journal WHERE id % 7 = 0", "DROP TABLE gone",
		"ALTER TABLE steady MODIFY text INT NOT NULL", "UPDATE journal SET text = UPPER(text)",
		"CREATE TABLE copy SELECT * FROM journal",
		"TRUNCATE TABLE copy", "ALTER TABLE journal ADD UNIQUE (text)", "DELETE FROM journal WHERE id < 50",
		"CREATE VIEW v AS SELECT * FROM journal",
		"ALTER TABLE steady PARTITION BY HASH (id) PARTITIONS 4", "DROP TABLE copy",
	} {
		for n := range 20 {
			mustExec(t, db, fmt.Sprintf("INSERT INTO journal (text) VALUES ('entry %d')", 20*i+n))
		}
		mustExec(t, db, change)
	}
	return from, now()
}

// randomRestorePoints chooses n random times between from and to, and reads the checksum at each with a historical read.
func randomRestorePoints(t *testing.T, db *sql.DB, from, to time.Time, n int64) (points []restorePoint) {
	seed := envInt(t, "SEED", time.Now().UnixNano())
	t.Log("SEED", seed)
	rng := rand.New(rand.NewPCG(uint64(seed), 0))
	conn, err := db.Conn(t.Context())
	require.NoError(t, err)
	mustExec(t, conn, "SET time_zone = '+00:00'")
	for range n {
		at := from.Add(time.Duration(rng.Int64N(to.Sub(from).Milliseconds()+1)) * time.Millisecond)
		m := restorePoint{at: at.Format("2006-01-02 15:04:05.000")}
		mustExec(t, conn, "SET tidb_snapshot = '"+m.at+"'")
		require.NoError(t, conn.QueryRowContext(t.Context(), checksumQuery).Scan(&m.want))
		points = append(points, m)
	}
	_, err = conn.ExecContext(t.Context(), "SET tidb_snapshot = ''")
	require.NoError(t, errors.Join(err, conn.Close()))
	return points
}

var queryString = sqltest.Value[string]
