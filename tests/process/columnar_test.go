package process

import (
	"database/sql"
	"fmt"
	"path/filepath"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"
)

const coveredLeaders = `SELECT IFNULL(SUM(covered_leader_count) = SUM(leader_count) AND SUM(segment_rows) >= 40000, 0)
	FROM information_schema.columnar_replicas WHERE table_name = 't'`

// fillWithColumns creates table t and waits until COLUMNAR_REPLICAS shows it as covered.
func fillWithColumns(t *testing.T, db *sql.DB) {
	t.Helper()
	mustExec(t, db, "CREATE TABLE t (id INT PRIMARY KEY, v INT)", `INSERT INTO t
		WITH RECURSIVE n(i) AS (SELECT 0 UNION ALL SELECT i + 1 FROM n WHERE i < 199) SELECT a.i * 200 + b.i, b.i FROM n a, n b`)
	require.Eventually(t, func() bool {
		mustExec(t, db, "SELECT SUM(v) FROM t")
		return queryString(t, db, coveredLeaders) == "1"
	}, patience, tick)
}

func TestColumnarReplicasWithAuthorization(t *testing.T) {
	parallel(t, light, 3)
	fillWithColumns(t, startSecureCluster(t).gateway.open(t))
}

// A store that is down is left out of COLUMNAR_REPLICAS with a warning.
func TestColumnarReplicasWithDeadStore(t *testing.T) {
	parallel(t, heavy, 10)
	dir := t.TempDir()
	port, err := strconv.Atoi(freeOffset(t))
	require.NoError(t, err)
	role := func(name string, i int, flags ...string) *process {
		return startRole(t, name, filepath.Join(dir, fmt.Sprint(name, i)), append(flags, "--port-offset", strconv.Itoa(port+i))...)
	}
	pd := role("pd", 0)
	var stores []*process
	for i := range 3 {
		stores = append(stores, role("store", i, "--pd", pd.pd))
	}
	gateway := role("gateway", 0, "--pd", pd.pd)
	awaitReplicas(t, pd)
	fillWithColumns(t, gateway.open(t))

	conn := connect(t, gateway)
	const count = "SELECT COUNT(*) FROM information_schema.columnar_replicas WHERE table_name = 't'"
	require.EqualValues(t, 3, askInt(t, conn, count), "stores without segments are listed too")
	stores[2].kill(t)
	require.LessOrEqual(t, askInt(t, conn, count), int64(2))
	var level, message string
	var code int
	require.NoError(t, conn.QueryRowContext(t.Context(), "SHOW WARNINGS").Scan(&level, &code, &message))
	require.Contains(t, message, "cannot list the columnar replicas of store")
}
