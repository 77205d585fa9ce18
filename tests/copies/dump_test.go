package copies

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/tests/lib/dumptest"
)

// testDump dumps a database of the cluster after each round, and loads it into the target, which may be the cluster itself.
func testDump(t *testing.T, seed uint64, cluster, target *server) {
	w := newWorkload(t, seed, cluster, target)
	// A dump of MySQL does not keep these either: it has JSON as text, is loaded in UTC, and does not allow invalid dates.
	w.typedJSON, w.binaryJSON, w.zonedColumns, w.dateMode = false, false, false, ""
	w.leastKeyChecks = 1
	var flags []string
	if w.noVectors = target.kind == mySQL || seed%2 == 0; !w.noVectors {
		flags = []string{"--hex-blob"}
	}
	name := w.database + "_loaded"
	for range rounds {
		w.run()
		dump := dumptest.Dump(t, cluster.dsn(), w.database, flags...)
		require.NoError(t, os.WriteFile(filepath.Join(t.ArtifactDir(), "dump.sql"), []byte(dump), 0o600))
		loadDump(t, target, name, dump)
		requireCopy(t, read(t, cluster, w.database, false), target, name, false)
	}
}

// testDumpScripts copies the results of scripts under another name. The copy must work without the original.
func testDumpScripts(t *testing.T, cluster, target *server) {
	forEachScript(t, "dumps", target, func(t *testing.T, script string) {
		w := newWorkload(t, 0, cluster, target)
		w.must(script)
		original, dump, name := read(t, cluster, w.database, false), dumptest.Dump(t, cluster.dsn(), w.database), w.database+"_loaded"
		w.must("DROP DATABASE " + w.database)
		loadDump(t, target, name, dump)
		copied := read(t, target, name, false)
		require.Len(t, copied, len(original))
		for table, want := range original { // the servers differ in the types of expressions
			require.Equal(t, want.rows, copied[table].rows, table)
		}
		for _, key := range target.records(t, "SELECT referenced_table_name AS parent FROM information_schema.referential_constraints "+
			"WHERE constraint_schema = '"+name+"'") {
			require.Contains(t, copied, key["parent"])
		}
	})
}

// loadDump replaces a database by a dump. The target need not have the cluster's accounts.
func loadDump(t *testing.T, target *server, database, dump string) {
	t.Cleanup(func() { target.exec(t, "DROP DATABASE IF EXISTS "+database) })
	target.exec(t, "DROP DATABASE IF EXISTS "+database+"; CREATE DATABASE "+database)
	dumptest.Load(t, target.dsn(), database, dumptest.WithoutDefiners(dump))
}
