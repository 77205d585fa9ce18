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

// Whatever users create is the same at every gateway, also after all background work has passed over it, after changes elsewhere, after a
// restart of all processes, and in a restored backup. testdata/objects.sql makes one of each kind; objects.queries look at them and use them.
func TestObjectsAreKept(t *testing.T) {
	pair := startPair(t)
	first, second := pair.first.open(t), pair.second.open(t)
	makeObjects(t, first)
	requireObjects(t, first, "where they were made")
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

// Routines and events that the release of commit bcf81b7 had stored are found, beside its reservations of temporary tables, and stay. The
// archive was made by running format-1.sql and objects.sql on that release, which was killed within the three seconds after which it deletes routines.
func TestObjectsOfEarlierRelease(t *testing.T) {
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

// makeObjects runs objects.sql, a statement a line.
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

// requireObjectsWith takes the collation of the views: that of the connection that created them, or utf8mb4_bin if a release did not record it.
func requireObjectsWith(t *testing.T, db *sql.DB, viewCollation, when string) {
	t.Helper()
	want, err := os.ReadFile("testdata/objects.expected")
	require.NoError(t, err)
	require.Equal(t, strings.ReplaceAll(string(want), "{view collation}", viewCollation), answers(t, db, "testdata/objects.queries"), when)
}

// awaitSweep waits until a gateway has looked for what is abandoned. It does so each time after it has saved the row counts that it knows:
// when a second count is there the work behind the first one is done.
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
