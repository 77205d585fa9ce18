package process

import (
	"database/sql"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// TestSchemaObjectsPersist checks that schema objects are the same at every gateway: after background cleanup, after DDL at another
// gateway, after a restart of all processes, and in a restored backup. testdata/objects.sql creates one object of each kind, and
// objects.queries inspects and uses them.
func TestSchemaObjectsPersist(t *testing.T) {
	parallel(t, light, 15)
	pair := startPair(t)
	first, second := pair.first.open(t), pair.second.open(t)
	makeObjects(t, first)
	requireObjects(t, first, "at the creating gateway")
	awaitSweep(t, first, second)
	requireObjects(t, second, "at the other gateway")
	mustExec(t, second, "CREATE TABLE kept.later (id INT PRIMARY KEY)", "DROP TABLE kept.later")
	requireObjects(t, first, "after a change elsewhere")

	backup := filepath.Join(t.TempDir(), "backup")
	_, stderr, code := scree(t, "backup", backup, "--pd", pair.pd.pd)
	require.Zero(t, code, stderr)
	for _, p := range []*process{pair.first, pair.second, pair.store, pair.pd} {
		require.Equal(t, 0, p.stop(t))
	}
	pair.start(t)
	requireObjects(t, pair.second.open(t), "after a restart")
	restored := start(t, filepath.Join(t.TempDir(), "data"), "--port-offset", freeOffset(t), "--restore", backup)
	requireObjects(t, restored.open(t), "restored")
}

// TestObjectsOfEarlierRelease checks that routines and events stored by release bcf81b7, next to its temporary-table reservations,
// are found and survive cleanup. The archive was made by running format-1.sql and objects.sql on that release and killing it within
// three seconds, before it deleted the routines.
func TestObjectsOfEarlierRelease(t *testing.T) {
	parallel(t, light, 8)
	dir, flags := t.TempDir(), []string{"--port-offset", freeOffset(t)}
	unpack(t, "testdata/format-5.tar.zst", dir)
	p := start(t, dir, flags...)
	db := p.open(t)
	requireObjectsWith(t, db, "utf8mb4_bin", "after the upgrade")
	watcher := startRole(t, "gateway", t.TempDir(), "--pd", p.pd, "--port-offset", freeOffset(t))
	awaitSweep(t, db, watcher.open(t))
	require.Equal(t, 0, watcher.stop(t))
	require.Equal(t, 0, p.stop(t))
	requireObjectsWith(t, start(t, dir, flags...).open(t), "utf8mb4_bin", "after the sweep and a restart")
}

// makeObjects runs objects.sql, which has one statement per line.
func makeObjects(t *testing.T, db *sql.DB) {
	t.Helper()
	text, err := os.ReadFile("testdata/objects.sql")
	require.NoError(t, err)
	mustExec(t, db, strings.Split(strings.TrimSpace(string(text)), "\n")...)
}

func requireObjects(t *testing.T, db *sql.DB, when string) {
	t.Helper()
	requireObjectsWith(t, db, "utf8mb4_general_ci", when)
}

// requireObjectsWith compares the results of objects.queries with objects.expected. viewCollation is the collation of the
// connection that created the views, or utf8mb4_bin for releases that did not record it.
func requireObjectsWith(t *testing.T, db *sql.DB, viewCollation, when string) {
	t.Helper()
	want, err := os.ReadFile("testdata/objects.expected")
	require.NoError(t, err)
	require.Equal(t, strings.ReplaceAll(string(want), "{view collation}", viewCollation),
		answers(t, db, "testdata/objects.queries"), when)
}

// awaitSweep waits until a gateway has run its cleanup of abandoned objects. The cleanup follows each flush of row counts, so a
// second flushed count shows that the cleanup after the first has finished.
func awaitSweep(t *testing.T, gateway, watcher *sql.DB) {
	t.Helper()
	mustExec(t, gateway, "CREATE TABLE test.counted (id INT AUTO_INCREMENT PRIMARY KEY)")
	for want := 1; want <= 2; want++ {
		mustExec(t, gateway, "INSERT INTO test.counted VALUES ()")
		require.Eventually(t, func() bool {
			var n int
			err := watcher.QueryRow("SELECT table_rows FROM information_schema.tables WHERE table_name = 'counted'").Scan(&n)
			return err == nil && n == want
		}, patience, 10*time.Millisecond)
	}
	mustExec(t, gateway, "DROP TABLE test.counted")
}
