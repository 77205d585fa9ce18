package views

import (
	"fmt"
	"log/slog"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/server/sqlgateway"
	"github.com/scree-db/scree/sql-gateway/sqlserver"
	"github.com/scree-db/scree/tests/lib/sqltest"
	"github.com/scree-db/scree/tests/lib/testcluster"
)

// startSource starts a cluster whose gateway serves a binary log, and returns a session there, its address and its directory.
func startSource(t *testing.T) (_ *session, addr, dir string) {
	files, err := sqlgateway.OpenFiles(t.TempDir())
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, files.Close()) })
	g, err := sqlgateway.Start(testcluster.Start(t, testcluster.Options{}).Nodes, sqlserver.Config{
		Addr: "127.0.0.1:0", GatewayID: "logging", LogBin: true, Files: files, Logger: slog.New(slog.DiscardHandler),
	})
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, g.Close()) })
	db := sqltest.Open(t, fmt.Sprintf("root@tcp(%s)/test", g.SQL.Addr()))
	return connect(t, db), g.SQL.Addr().String(), files.Dir()
}

// A view at a replica follows replicated rows and DDL. A change that breaks it does not stop replication.
func TestReplicationIntoViews(t *testing.T) {
	t.Parallel()
	source, addr, _ := startSource(t)
	s := connect(t, testcluster.Start(t, testcluster.Options{}).DB)
	host, port, _ := strings.Cut(addr, ":")
	s.exec("SET GLOBAL replica_parallel_workers = 1") // or a mark could become visible before the changes that precede it
	s.exec(fmt.Sprintf("CHANGE REPLICATION SOURCE TO source_host = '%s', source_port = %s, source_user = 'root', "+
		"source_log_file = 'binlog.000001', source_log_pos = 4", host, port), "START REPLICA")
	source.exec("CREATE TABLE marks (n INT PRIMARY KEY)")
	marks := 0
	replicate := func(statements ...string) {
		marks++
		source.exec(append(statements, fmt.Sprintf("INSERT INTO marks VALUES (%d)", marks))...)
		require.Eventually(t, func() bool {
			_, rows, _ := s.query("SELECT n FROM marks") // the table may not exist yet
			return len(rows) == marks
		}, time.Minute, 10*time.Millisecond)
	}
	createTotals(source)
	replicate()
	s.expectStored("v", "SELECT * FROM v", "1|2|30", "2|1|5")
	s.exec("CREATE MATERIALIZED VIEW own AS " + totals)
	replicate("UPDATE t SET g = 2 WHERE id = 1", "DELETE FROM t WHERE id = 2", "INSERT INTO t (id, g, x) VALUES (4, 4, 4)")
	s.expectStored("own", "SELECT * FROM own", "2|2|15", "4|1|4")
	replicate("TRUNCATE t", "INSERT INTO t (id, g, x) VALUES (5, 5, 5)")
	s.expect("SELECT * FROM own", "5|1|5")
	replicate("DROP MATERIALIZED VIEW v", "ALTER TABLE t DROP COLUMN x")
	s.fails("SELECT * FROM own", "1356")
}

// MySQL gets an ordinary view, and none of its stored rows. A backup has the definition, and the restored view is built again.
func TestBinaryLogAndBackup(t *testing.T) {
	t.Parallel()
	s, _, dir := startSource(t)
	createTotals(s)
	backup := filepath.Join(dir, "backup")
	s.exec("UPDATE t SET x = 1", "REFRESH MATERIALIZED VIEW v", "BACKUP DATABASE test TO '"+backup+"'", "DROP MATERIALIZED VIEW v")

	var events string
	require.Eventually(t, func() bool {
		events = strings.Join(s.rows("SHOW BINLOG EVENTS"), "\n")
		return strings.Contains(events, "DROP VIEW `v`")
	}, time.Minute, 10*time.Millisecond)
	require.Contains(t, events, "CREATE ALGORITHM=TEMPTABLE")
	require.Regexp(t, `DEFINER \n/\*M!999999 scree MATERIALIZED \(.*\) \*/ VIEW`, events)
	require.Equal(t, 2, strings.Count(events, "Table_map"), "only the two changes of t have rows: %s", events)

	s.exec("DROP DATABASE test", "RESTORE DATABASE test FROM '"+backup+"'", "USE test")
	s.expect("SELECT * FROM v", "1|2|2", "2|1|1")
	s.await("v", "state = 'ready'")
	s.expectStored("v", "SELECT * FROM v", "1|2|2", "2|1|1")
}

// A restored view keeps its rules for collations. By those of release 0.6.0, the text of a UUID would distinguish case.
func TestBackupKeepsCollationRules(t *testing.T) {
	t.Parallel()
	s, _, dir := startSource(t)
	const uuid = "'0A1B2C3D-0000-4000-8000-00000000ABCD'"
	const insert = "INSERT INTO device (g, u) VALUES (1, UUID_TO_BIN(" + uuid + "))"
	backup := filepath.Join(dir, "backup")
	s.exec("SET NAMES utf8mb4 COLLATE utf8mb4_general_ci",
		"CREATE TABLE device (id INT AUTO_INCREMENT PRIMARY KEY, g INT, u BINARY(16))", insert,
		"CREATE MATERIALIZED VIEW v AS SELECT g, COUNT(*) n FROM device WHERE BIN_TO_UUID(u) = "+uuid+" GROUP BY g")
	s.expect("SELECT * FROM v", "1|1")

	s.exec("BACKUP DATABASE test TO '"+backup+"'", "DROP DATABASE test", "RESTORE DATABASE test FROM '"+backup+"'", "USE test")
	s.await("v", "state = 'ready'")
	s.expectStored("v", "SELECT * FROM v", "1|1")
	s.exec(insert, "REFRESH MATERIALIZED VIEW v")
	s.expectStored("v", "SELECT * FROM v", "1|2")
}
