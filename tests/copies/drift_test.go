package copies

import (
	"net"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/tests/lib/launch"
	"github.com/scree-db/scree/tests/lib/sqltest"
)

// channelWarnings returns the warnings of the cluster's channel.
func (s *server) channelWarnings(t *testing.T) (all string) {
	conn, err := s.db.Conn(t.Context())
	require.NoError(t, err)
	defer conn.Close()
	sqltest.Exec(t, conn, "SHOW REPLICA STATUS")
	for _, row := range sqltest.Query(t, conn, "SHOW WARNINGS").Texts(null) {
		all += row[2] + "\n"
	}
	return all
}

// testSchemaDrift shows that a definition that differs after DDL stops the channel, and that a skip accepts the difference without
// losing a transaction.
func testSchemaDrift(t *testing.T, peer, cluster *server) {
	start := peer.endOfLog(t)
	w := newWorkload(t, 0, peer, cluster)
	w.must("CREATE TABLE t (id INT PRIMARY KEY, a INT DEFAULT 1); SET sql_log_bin = 0; ALTER TABLE t ALTER a SET DEFAULT 2")
	w.must("SET sql_log_bin = 1")
	cluster.follow(t, peer, start)
	const difference = "Schema drift in table copies_0.t: the default of column a is 2 at the source, 1 in the cluster"
	require.Contains(t, cluster.awaitEnd(t, peer), "1535: "+difference)

	w.must("SET binlog_row_image = MINIMAL; INSERT INTO t (id) VALUES (1); ALTER TABLE t ADD b INT")
	cluster.exec(t, "SET GLOBAL sql_replica_skip_counter = 1")
	cluster.exec(t, "START REPLICA")
	require.Empty(t, cluster.records(t, "SHOW REPLICA STATUS")[0]["Last_SQL_Error"])
	cluster.catchUp(t, peer)
	require.Len(t, cluster.records(t, "SELECT b FROM copies_0.t"), 1)
	warnings := cluster.channelWarnings(t)
	require.Contains(t, warnings, difference)
	require.Contains(t, warnings, "The log omits columns of copies_0.t")
}

// testUncheckedTable shows that a channel that cannot see a table warns, and goes on.
func testUncheckedTable(t *testing.T, peer, cluster *server) {
	peer.exec(t, "SET sql_log_bin = 0; CREATE USER blind@'127.0.0.1'; GRANT REPLICATION SLAVE ON *.* TO blind@'127.0.0.1'")
	defer peer.exec(t, "SET sql_log_bin = 0; DROP USER blind@'127.0.0.1'")
	cluster.follow(t, peer, peer.endOfLog(t))
	cluster.exec(t, "STOP REPLICA; CHANGE REPLICATION SOURCE TO SOURCE_USER = 'blind'")
	newWorkload(t, 0, peer, cluster).must("CREATE TABLE t (a INT)")
	cluster.exec(t, "START REPLICA")
	cluster.catchUp(t, peer)
	require.Regexp(t, "table copies_0.t was not compared .* blind needs SELECT", cluster.channelWarnings(t))
}

// testDanglingKey shows that the import and --verify report a foreign key that names its parent in another letter case.
func testDanglingKey(t *testing.T, peer, cluster *server) {
	w := newWorkload(t, 0, peer, cluster)
	w.must("CREATE TABLE Users (id INT PRIMARY KEY); SET foreign_key_checks = 0")
	w.must("CREATE TABLE c (u INT, CONSTRAINT k FOREIGN KEY (u) REFERENCES users (id) ON DELETE CASCADE)")
	_, port, err := net.SplitHostPort(cluster.addr)
	require.NoError(t, err)
	for _, mode := range []string{"--once", "--verify"} {
		source := "mysql://root@" + peer.addr + "/" + w.database
		cmd := launch.CommandContext(t.Context(), launch.Scree(t), "import", "--port", port, "--no-users", mode, source)
		out, err := cmd.CombinedOutput()
		require.Error(t, err, mode)
		require.Contains(t, string(out), "foreign key k refers to copies_0.users, which is no table at the source", mode)
	}
}

// testExchangedTables shows that the channel stops if MariaDB has exchanged the names of temporary tables only.
func testExchangedTables(t *testing.T, peer, cluster *server) {
	start := peer.endOfLog(t)
	w := newWorkload(t, 0, peer, cluster)
	w.must("CREATE TABLE t (i INT); CREATE TABLE fresh LIKE t; RENAME TABLE t TO old, fresh TO t; DROP TABLE old")
	w.must("CREATE TABLE a (i INT); CREATE TABLE b (i INT); INSERT INTO a VALUES (1)")
	w.must("CREATE TEMPORARY TABLE a (i INT); CREATE TEMPORARY TABLE b (i INT)")
	w.must("RENAME TABLE a TO x, b TO a, x TO b")
	cluster.follow(t, peer, start)
	require.Regexp(t, "Table copies_0.[ab] differs", cluster.awaitEnd(t, peer))
}
