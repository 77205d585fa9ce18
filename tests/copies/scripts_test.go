package copies

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// testScripts runs the scripts in testdata at the source. They are reduced from seeds that have found faults. The cluster
// replicates each, and then imports its result. The line "-- only: MariaDB" restricts a script to that source.
func testScripts(t *testing.T, source, cluster *server) {
	paths, err := filepath.Glob("testdata/*.sql")
	require.NoError(t, err)
	for _, path := range paths {
		text, err := os.ReadFile(path)
		require.NoError(t, err)
		if source.kind != mariaDB && strings.Contains(string(text), "-- only: MariaDB\n") {
			continue
		}
		t.Run(strings.TrimSuffix(filepath.Base(path), ".sql"), func(t *testing.T) {
			start := source.endOfLog(t)
			w := newWorkload(t, 0, source, cluster)
			w.must(strings.TrimSuffix(string(text), ";\n"))
			t.Run("replica", func(t *testing.T) {
				cluster.follow(t, source, start)
				requireReplicated(t, w, cluster)
			})
			cluster.exec(t, "DROP DATABASE "+w.database)
			importDatabase(t, w, cluster, "--once", "--no-users")
			requireCopy(t, read(t, source, w.database, w.mariaDB), cluster, w.database, w.mariaDB)
		})
	}
}
