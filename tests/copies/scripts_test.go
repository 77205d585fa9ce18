package copies

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// forEachScript runs test for the scripts in a directory of testdata. The line "-- only: MariaDB" or "-- only: MySQL" restricts a
// script to that peer. A file may have several scripts, each after a line "-- case: NAME".
func forEachScript(t *testing.T, dir string, peer *server, test func(t *testing.T, script string)) {
	paths, err := filepath.Glob(filepath.Join("testdata", dir, "*.sql"))
	require.NoError(t, err)
	require.NotEmpty(t, paths)
	for _, path := range paths {
		text, err := os.ReadFile(path)
		require.NoError(t, err)
		cases := strings.Split(string(text), "-- case: ")
		for _, script := range cases[min(1, len(cases)-1):] {
			name := strings.TrimSuffix(filepath.Base(path), ".sql")
			if len(cases) > 1 {
				name, script, _ = strings.Cut(script, "\n")
			}
			if only := directive(script, "only"); only == "" || (only == "MariaDB") == (peer.kind == mariaDB) {
				t.Run(name, func(t *testing.T) { test(t, strings.TrimSuffix(strings.TrimSpace(script), ";")) })
			}
		}
	}
}

// directive returns the text after "-- name: " in a script, or "".
func directive(script, name string) string {
	if m := regexp.MustCompile(`(?m)^-- ` + name + `: (.*)$`).FindStringSubmatch(script); m != nil {
		return m[1]
	}
	return ""
}

// testScripts runs scripts that are reduced from faults.
func testScripts(t *testing.T, peer, cluster *server) {
	// The cluster replicates these from the peer, and then imports their result.
	forEachScript(t, "", peer, func(t *testing.T, script string) {
		w := replicateScript(t, script, peer, cluster)
		cluster.exec(t, "DROP DATABASE "+w.database)
		importDatabase(t, w, cluster, "--once", "--no-users")
		requireCopy(t, read(t, peer, w.database, w.mariaDB), cluster, w.database, w.mariaDB)
	})
	// The peer replicates these from the cluster.
	forEachScript(t, "source", peer, func(t *testing.T, script string) { replicateScript(t, script, cluster, peer) })
	// These stop the cluster's channel, with an error that has the text of their line "-- error: ". The line "-- equal: " names
	// the peers that compute the same values as the cluster, so that the channel goes on.
	forEachScript(t, "stops", peer, func(t *testing.T, script string) {
		if strings.Contains(directive(script, "equal"), map[serverKind]string{mySQL: "MySQL", mariaDB: "MariaDB"}[peer.kind]) {
			replicateScript(t, script, peer, cluster)
			return
		}
		start := peer.endOfLog(t)
		newWorkload(t, 0, peer, cluster).must(script)
		cluster.follow(t, peer, start)
		require.NotEmpty(t, directive(script, "error"))
		require.Contains(t, cluster.awaitEnd(t, peer), directive(script, "error"))
	})
	t.Run("filters", func(t *testing.T) { testFilters(t, peer, cluster) })
	t.Run("default engine", func(t *testing.T) { testDefaultEngine(t, peer, cluster) })
	t.Run("schema drift", func(t *testing.T) { testSchemaDrift(t, peer, cluster) })
	t.Run("verification", func(t *testing.T) { testVerification(t, peer, cluster) })
	t.Run("unchecked table", func(t *testing.T) { testUncheckedTable(t, peer, cluster) })
	t.Run("dangling key", func(t *testing.T) { testDanglingKey(t, peer, cluster) })
	if peer.kind == mariaDB {
		t.Run("failed replacement", func(t *testing.T) { testFailedReplacement(t, peer, cluster) })
		t.Run("exchanged tables", func(t *testing.T) { testExchangedTables(t, peer, cluster) })
	}
}

func replicateScript(t *testing.T, script string, source, replica *server) *workload {
	start := source.endOfLog(t)
	w := newWorkload(t, 0, source, replica)
	w.must(script)
	t.Run("replica", func(t *testing.T) {
		replica.follow(t, source, start)
		requireReplicated(t, w, replica)
	})
	return w
}
