// Package copies checks that replication in both directions, scree import, backups and dumps copy databases exactly. Each seed
// generates tables, values, DML and DDL. The test drives a scree binary, and compares both sides value by value without any of
// Scree's code.
//
// MariaDB is started if it is installed. A MySQL server is used if SCREE_TEST_MYSQL is set to its address. It needs a binary log,
// gtid_mode = ON, root without a password, and no other users.
//
// `make copies` runs many seeds. With -artifacts, go test keeps the statements of each seed in script.sql.
package copies

import (
	"flag"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/tests/lib/mariadbtest"
)

var (
	first = flag.Uint64("first", 1, "the first seed")
	seeds = flag.Uint64("seeds", 2, "the number of seeds")
	steps = flag.Int("steps", 40, "statements or transactions between two comparisons")
)

// rounds is the number of comparisons for each seed and way of copying.
const rounds = 3

func TestCopies(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	t.Run("MariaDB", func(t *testing.T) {
		t.Parallel()
		addr := mariadbtest.Start(t, "--log-bin=bin", "--binlog-format=ROW", "--server-id=7", "--default-time-zone=+03:00")
		testWith(t, connect(t, mariaDB, addr))
	})
	t.Run("MySQL", func(t *testing.T) {
		addr := os.Getenv("SCREE_TEST_MYSQL")
		if addr == "" {
			t.Skip("SCREE_TEST_MYSQL is not set")
		}
		t.Parallel()
		testWith(t, connect(t, mySQL, addr))
	})
	t.Run("Scree", func(t *testing.T) {
		t.Parallel()
		dir := t.TempDir()
		cluster := startScree(t, clusterZone, "--secure-file-priv", dir)
		forEachSeed(t, "backup", func(t *testing.T, seed uint64) { testBackup(t, seed, cluster, filepath.Join(dir, fmt.Sprint(seed))) })
		forEachSeed(t, "dump", func(t *testing.T, seed uint64) { testDump(t, seed, cluster, cluster) })
		t.Run("dump scripts", func(t *testing.T) { testDumpScripts(t, cluster, cluster) })
	})
}

func forEachSeed(t *testing.T, name string, test func(t *testing.T, seed uint64)) {
	t.Run(name, func(t *testing.T) {
		for seed := *first; seed < *first+*seeds; seed++ {
			t.Run(fmt.Sprint(seed), func(t *testing.T) { test(t, seed) })
		}
	})
}

func testWith(t *testing.T, other *server) {
	cluster := startScree(t, clusterZone, "--log-bin")
	t.Run("scripts", func(t *testing.T) { testScripts(t, other, cluster) })
	forEachSeed(t, "replica", func(t *testing.T, seed uint64) { testReplication(t, seed, other, cluster) })
	forEachSeed(t, "import", func(t *testing.T, seed uint64) { testImport(t, seed, other, cluster) })
	forEachSeed(t, "source", func(t *testing.T, seed uint64) { testReplication(t, seed, cluster, other) })
	if other.kind == mySQL {
		forEachSeed(t, "dump", func(t *testing.T, seed uint64) { testDump(t, seed, cluster, other) })
		t.Run("dump scripts", func(t *testing.T) { testDumpScripts(t, cluster, other) })
	}
}

func testReplication(t *testing.T, seed uint64, source, replica *server) {
	start := source.endOfLog(t)
	w := newWorkload(t, seed, source, replica)
	replica.follow(t, source, start)
	for range rounds {
		w.run()
		requireReplicated(t, w, replica)
	}
}

func requireReplicated(t *testing.T, w *workload, replica *server) {
	t.Helper()
	replica.catchUp(t, w.origin)
	if replica.kind == scree {
		require.NotContains(t, replica.channelWarnings(t), "not verified")
	}
	requireCopy(t, read(t, w.origin, w.database, w.mariaDB), replica, w.database, w.mariaDB)
}

// testImport copies a database, and then changes it while the cluster follows.
func testImport(t *testing.T, seed uint64, source, cluster *server) {
	w := newWorkload(t, seed, source, cluster)
	// The import reports as not copied: binary strings in JSON, and zone-dependent columns of rows with decimals or dates in JSON.
	w.binaryJSON, w.typedJSON, w.zonedColumns = false, w.typedJSON && seed%2 == 1, w.mariaDB || seed%2 == 0
	for range rounds - 1 {
		w.run()
	}
	cluster.removeChannelAtEnd(t)
	importDatabase(t, w, cluster, "--no-users")
	requireCopy(t, read(t, source, w.database, w.mariaDB), cluster, w.database, w.mariaDB)
	w.run()
	requireReplicated(t, w, cluster)
	importDatabase(t, w, cluster, "--verify")
}

func importDatabase(t *testing.T, w *workload, cluster *server, flags ...string) {
	t.Helper()
	_, port, err := net.SplitHostPort(cluster.addr)
	require.NoError(t, err)
	command(t, append([]string{"import", "--port", port, "mysql://root@" + w.origin.addr + "/" + w.database}, flags...)...)
}

// testBackup writes a full backup and a log of later changes. It restores each round's state into the same cluster under another
// name, and the last state into a new cluster in another zone.
func testBackup(t *testing.T, seed uint64, cluster *server, place string) {
	w := newWorkload(t, seed, cluster, cluster)
	var states []contents
	var times []string
	for round := range rounds {
		w.run()
		states = append(states, read(t, cluster, w.database, false))
		if round == 0 {
			command(t, "backup", "log", place, "--once", "--pd", cluster.pd)
		}
		times = append(times, w.currentTimestamp())
	}
	command(t, "backup", "log", place, "--once", "--hold", "10s", "--pd", cluster.pd)
	command(t, "backup", "verify", place)
	for i, state := range states {
		name := fmt.Sprintf("%s_%d", w.database, i)
		cluster.exec(t, fmt.Sprintf("RESTORE DATABASE %s AS %s FROM '%s' RESTORED_TS = '%s'", w.database, name, place, times[i]))
		t.Cleanup(func() { cluster.exec(t, "DROP DATABASE "+name) })
		requireCopy(t, state, cluster, name, false)
	}
	requireCopy(t, states[rounds-1], startScree(t, otherZone, "--restore", place), w.database, false)
}
