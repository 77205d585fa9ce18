package process

import (
	"database/sql"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/tso"
	"github.com/scree-db/scree/internal/files/objectstore/objectstoretest"
)

// startThreeNodes starts a new cluster of nodes.
func startThreeNodes(t *testing.T, flags ...string) (*nodeCluster, []*process) {
	c := newNodeCluster(t)
	c.flags = []string{"--join", strings.Join([]string{c.addr(2379, 0), c.addr(2379, 1), c.addr(2379, 2)}, ",")}
	c.flags = append(c.flags, flags...)
	nodes := []*process{c.launch(0), c.launch(1), c.launch(2)}
	c.await(nodes...)
	return c, nodes
}

// A node that starts during a restore which has closed the schema waits for it, because the restore needs the node's store.
func TestNodeWaitsForRestore(t *testing.T) {
	parallel(t, light, 10)
	backup, c := makeBackup(t), newNodeCluster(t)
	files, err := filepath.Glob(filepath.Join(backup, "*.zst"))
	require.NoError(t, err)
	last := files[len(files)-1]
	require.NoError(t, os.Rename(last, last+".away"))
	_, stderr, code := scree(t, "playground", "--data-dir", c.dirOf(0), "--port-offset", strconv.Itoa(c.offset), "--restore", backup)
	require.Equal(t, 1, code, stderr)
	require.NoError(t, os.Rename(last+".away", last))

	c.flags = []string{"--join", c.addr(2379, 0)}
	node := c.launch(0)
	c.awaitNotice(node, "waiting for the end of a restore")
	_, stderr, code = scree(t, "restore", backup, "--pd", c.addr(2379, 0))
	require.Zero(t, code, stderr)
	c.await(node)
	require.Equal(t, "100", queryString(t, node.open(t), "SELECT SUM(v) FROM t1"))
}

// scheduleRow has some columns of SHOW BACKUP SCHEDULES.
type scheduleRow struct{ state, earliest, latest, owner string }

// awaitRestorable waits until the only schedule can restore everything that has been committed.
func awaitRestorable(t *testing.T, db *sql.DB) (row scheduleRow) {
	t.Helper()
	txn, err := db.Begin()
	require.NoError(t, err)
	var ts uint64 // the cluster's time, which may be ahead of the clock after a crash
	require.NoError(t, errors.Join(txn.QueryRow("SELECT @@tidb_current_ts").Scan(&ts), txn.Rollback()))
	now := tso.Time(ts).UTC().Format("2006-01-02T15:04:05.000Z")
	require.EventuallyWithT(t, func(t *assert.CollectT) {
		var earliest, latest, owner, ignored sql.NullString
		require.NoError(t, db.QueryRow("SHOW BACKUP SCHEDULES").Scan(
			&ignored, &ignored, &row.state, &earliest, &latest, &ignored, &ignored, &owner, &ignored, &ignored))
		row.earliest, row.latest, row.owner = earliest.String, latest.String, owner.String
		require.True(t, row.state == "running" && row.latest > now && row.owner != "", "%+v", row)
	}, patience, commandTick)
	return row
}

// The backups of three nodes have no gap after the death of their owner and a restart of all nodes. A time between the two is
// restored into three other running nodes, which all serve its rows, accounts and settings.
func TestScheduledBackupOfNodes(t *testing.T) {
	parallel(t, light, 50)
	s3 := objectstoretest.Start(t)
	url, config := s3.URL("bucket/shop"), s3.Config(t)
	c, nodes := startThreeNodes(t, "--config", config)
	db := nodes[0].open(t)
	mustExec(t, db, "CREATE TABLE t (id INT AUTO_INCREMENT PRIMARY KEY, v CHAR(36), KEY (v))", "INSERT INTO t (v) VALUES (UUID())",
		"CREATE BACKUP SCHEDULE s TO '"+url+"' FULL EVERY 1 DAY LOG EVERY 1 SECOND RETENTION 1 DAY")
	const double, checksum = "INSERT INTO t (v) SELECT UUID() FROM t", "SELECT CONCAT(COUNT(*), ' ', SUM(CRC32(CONCAT(id, v)))) FROM t"
	mustExec(t, db, double, double)
	first := awaitRestorable(t, db)
	awaitReplicas(t, nodes[0])
	owner := slices.IndexFunc(nodes, func(p *process) bool { return strings.HasSuffix(first.owner, p.mysql) })
	mustExec(t, db, double)
	nodes[owner].kill(t)
	db = nodes[(owner+1)%3].open(t)
	mustExec(t, db, double, "DELETE FROM t WHERE id % 3 = 0", "CREATE USER joe IDENTIFIED BY 'pw'", "GRANT SELECT ON test.* TO joe",
		"SET GLOBAL max_connections = 77")
	want, second := queryString(t, db, checksum), awaitRestorable(t, db)
	require.NotEqual(t, first.owner, second.owner)

	mustExec(t, db, "DELETE FROM t", "DROP USER joe")
	for i := range nodes {
		if i != owner {
			nodes[i].kill(t)
		}
	}
	nodes = []*process{c.launch(0), c.launch(1), c.launch(2)}
	c.await(nodes...)
	require.Equal(t, first.earliest, awaitRestorable(t, nodes[0].open(t)).earliest)
	for _, p := range nodes {
		p.kill(t)
	}
	logs, err := filepath.Glob(filepath.Join(c.dir, "*", "*.log"))
	require.NoError(t, err)
	require.NotEmpty(t, logs)
	for _, file := range logs {
		text, err := os.ReadFile(file)
		require.NoError(t, err)
		require.NotContains(t, string(text), objectstoretest.SecretKey, file)
	}
	out, stderr, code := scree(t, "backup", "verify", url)
	require.Zero(t, code, stderr)
	require.Equal(t, 1, strings.Count(out, "full backup of"), out)

	_, nodes = startThreeNodes(t, "--config", config)
	_, stderr, code = scree(t, "restore", url, "--at", second.latest, "--pd", nodes[0].pd)
	require.Zero(t, code, stderr)
	for _, p := range nodes {
		joe, err := sql.Open("mysql", fmt.Sprintf("joe:pw@tcp(%s)/test", p.mysql))
		require.NoError(t, err)
		require.Equal(t, want, queryString(t, joe, checksum))
		require.Eventually(t, func() bool { return queryString(t, joe, "SELECT @@global.max_connections") == "77" }, patience, tick)
		require.NoError(t, joe.Close())
	}
	db = nodes[1].open(t)
	mustExec(t, db, double, "ADMIN CHECK TABLE t")
	_, err = db.Exec("CREATE BACKUP SCHEDULE s TO '" + url + "' RETENTION 1 DAY")
	require.ErrorContains(t, err, "has backups of another cluster")
}
