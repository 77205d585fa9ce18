package process

import (
	"database/sql"
	"path/filepath"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"
)

// awaitView waits until a condition holds for the status of the only materialized view.
func awaitView(t *testing.T, conn *sql.Conn, condition string) {
	t.Helper()
	require.Eventually(t, func() bool {
		return askInt(t, conn, "SELECT COUNT(*) FROM information_schema.materialized_views WHERE "+condition) == 1
	}, 2*patience, commandTick, condition)
}

// A materialized view stays exact when its maintaining gateway is killed, and the other one applies each change once. After a
// restore into a new cluster, it is exact at once, and built again.
func TestMaterializedViewFailoverAndRestore(t *testing.T) {
	parallel(t, light, 30)
	dir, offset := t.TempDir(), freeOffset(t)
	port, err := strconv.Atoi(offset)
	require.NoError(t, err)
	elected := filepath.Join(dir, "elected")
	pd := startRole(t, "pd", filepath.Join(dir, "pd"), "--port-offset", offset)
	startRole(t, "store", filepath.Join(dir, "store"), "--pd", pd.pd, "--port-offset", offset)
	first := startRole(t, "gateway", elected, "--pd", pd.pd, "--port-offset", offset)
	mustExec(t, first.open(t), "CREATE TABLE t (id INT PRIMARY KEY, x INT)",
		"CREATE MATERIALIZED VIEW v AS SELECT SUM(x) total FROM t", "INSERT INTO t VALUES (1, 1)")
	awaitView(t, connect(t, first), "applied_changes = 1")
	second := startRole(t, "gateway", filepath.Join(dir, "other"), "--pd", pd.pd, "--port-offset", strconv.Itoa(port+1))
	db, conn := second.open(t), connect(t, second)

	mustExec(t, db, "INSERT INTO t VALUES (2, 10)")
	first.kill(t)
	mustExec(t, db, "INSERT INTO t VALUES (3, 100)")
	require.Equal(t, int64(111), askInt(t, conn, "SELECT total FROM v"))
	awaitView(t, conn, "applied_changes = 3 AND builds = 1")
	mustExec(t, db, "DELETE FROM t WHERE id = 1")
	require.Equal(t, int64(110), askInt(t, conn, "SELECT total FROM v"))
	awaitView(t, conn, "gateway_reads = 2")

	backup, restored := filepath.Join(dir, "backup"), freeOffset(t)
	_, stderr, code := scree(t, "backup", backup, "--pd", pd.pd)
	require.Zero(t, code, stderr)
	pd = startRole(t, "pd", filepath.Join(dir, "new-pd"), "--port-offset", restored)
	startRole(t, "store", filepath.Join(dir, "new-store"), "--pd", pd.pd, "--port-offset", restored)
	_, stderr, code = scree(t, "restore", backup, "--pd", pd.pd)
	require.Zero(t, code, stderr)
	conn = connect(t, startRole(t, "gateway", filepath.Join(dir, "new-gateway"), "--pd", pd.pd, "--port-offset", restored))
	require.Equal(t, int64(110), askInt(t, conn, "SELECT total FROM v"))
	awaitView(t, conn, "state = 'ready' AND builds = 2")
	require.Equal(t, int64(110), askInt(t, conn, "SELECT total FROM v"))
}
