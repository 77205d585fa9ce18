package copies

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// testFilters shows that excluded objects neither change nor hide changes of replicated ones.
func testFilters(t *testing.T, peer, cluster *server) {
	// start replicates a table t under a filter. The database other exists on both sides.
	start := func(t *testing.T, filter string) *workload {
		cluster.follow(t, peer, peer.endOfLog(t))
		cluster.exec(t, "STOP REPLICA")
		cluster.exec(t, "CHANGE REPLICATION FILTER "+filter)
		cluster.exec(t, "START REPLICA")
		w := newWorkload(t, 0, peer, cluster)
		t.Cleanup(func() {
			peer.exec(t, "DROP DATABASE IF EXISTS other")
			cluster.exec(t, "DROP DATABASE IF EXISTS other")
		})
		cluster.exec(t, "CREATE DATABASE other; CREATE TABLE other.own (a INT)")
		w.must("CREATE TABLE t (v INT); INSERT INTO t VALUES (1); CREATE DATABASE other; CREATE TABLE other.t (v INT)")
		return w
	}
	const onlyCopies = "REPLICATE_WILD_DO_TABLE = ('copies%.%')"
	for _, filter := range []string{onlyCopies, "REPLICATE_WILD_IGNORE_TABLE = ('oth%.%')", "REPLICATE_DO_TABLE = (copies_0.t)"} {
		t.Run("excluded database", func(t *testing.T) {
			w := start(t, filter)
			w.must("SET binlog_format = STATEMENT; INSERT INTO other.t SELECT ABS(v) FROM t; DROP DATABASE other")
			requireReplicated(t, w, cluster)
			require.Len(t, cluster.records(t, "SHOW TABLES FROM other"), 1)
		})
	}
	t.Run("excluded table", func(t *testing.T) {
		w := start(t, "REPLICATE_IGNORE_DB = (other), REPLICATE_IGNORE_TABLE = (copies_0.own)")
		cluster.catchUp(t, peer)
		cluster.exec(t, "CREATE TABLE copies_0.own (a INT)")
		w.must("DROP DATABASE copies_0")
		require.Contains(t, cluster.awaitEnd(t, peer), "database of copies_0.own, which the replication filter excludes")
		require.Len(t, cluster.records(t, "SHOW TABLES FROM copies_0"), 2)
	})
	const function = "CREATE FUNCTION other.f() RETURNS INT DETERMINISTIC BEGIN UPDATE copies_0.t SET v = 2; RETURN 1; END; "
	for _, c := range []struct{ script, reason string }{
		{function + "INSERT INTO other.t VALUES (other.f())", "function other.f"},
		{function + "USE other; INSERT INTO t VALUES (f())", "function other.f"},
		{"CREATE VIEW other.v AS SELECT v FROM t; UPDATE other.v SET v = 2", "view other.v"},
		{"INSERT INTO other.t VALUES (0); CREATE TRIGGER other.g AFTER INSERT ON other.t FOR EACH ROW UPDATE copies_0.t SET v = 2; " +
			"INSERT INTO other.t VALUES (1)", "trigger of other.t"},
	} {
		t.Run("indirect write", func(t *testing.T) {
			start(t, onlyCopies).must("SET binlog_format = STATEMENT; " + c.script)
			require.Contains(t, cluster.awaitEnd(t, peer), c.reason)
		})
	}
}

// testDefaultEngine shows that a foreign key does not cascade if the source's default engine ignores it.
func testDefaultEngine(t *testing.T, peer, cluster *server) {
	peer.exec(t, "SET GLOBAL default_storage_engine = MyISAM")
	defer peer.exec(t, "SET GLOBAL default_storage_engine = InnoDB")
	replicateScript(t, `CREATE TABLE p (id INT PRIMARY KEY) ENGINE = InnoDB;
		CREATE TABLE c (p INT, FOREIGN KEY (p) REFERENCES p (id) ON DELETE CASCADE);
		INSERT INTO p VALUES (1); INSERT INTO c VALUES (1); DELETE FROM p`, peer, cluster)
}

// testFailedReplacement shows that the table that a failed CREATE OR REPLACE has dropped is dropped in the cluster.
func testFailedReplacement(t *testing.T, peer, cluster *server) {
	cluster.follow(t, peer, peer.endOfLog(t))
	w := newWorkload(t, 0, peer, cluster)
	w.must("CREATE TABLE kept (a INT); CREATE TABLE t (a INT)")
	require.False(t, w.try("CREATE OR REPLACE TABLE t (id INT PRIMARY KEY) SELECT 1 AS id UNION ALL SELECT 1"))
	requireReplicated(t, w, cluster)
}
