package process

import (
	"database/sql"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// TestColumnarReplicasSurviveKill checks that encrypted columnar replicas are used right after a crash. Merged with the rows
// changed since they were built, they return the same result as a row scan.
func TestColumnarReplicasSurviveKill(t *testing.T) {
	parallel(t, light, 4)
	key, config := filepath.Join(t.TempDir(), "master.key"), filepath.Join(t.TempDir(), "scree.toml")
	_, stderr, code := scree(t, "encrypt", "key", key)
	require.Zero(t, code, stderr)
	require.NoError(t, os.WriteFile(config, fmt.Appendf(nil, "[security.encryption]\ndata-encryption-method = \"aes256-gcm\"\n"+
		"[security.encryption.master-key]\ntype = \"file\"\npath = %q\n", key), 0o600))
	dir, flags := t.TempDir(), []string{"--config", config, "--port-offset", freeOffset(t)}
	p := start(t, dir, flags...)
	db := p.open(t)
	mustExec(t, db, "CREATE TABLE t (id INT PRIMARY KEY, v INT)",
		"INSERT INTO t WITH RECURSIVE s(i) AS (SELECT 1 UNION ALL SELECT i+1 FROM s WHERE i < 1000) SELECT i, i*7919%1000 FROM s")
	for rows := 1000; rows < 64_000; rows *= 2 {
		mustExec(t, db, fmt.Sprintf("INSERT INTO t SELECT id + %d, v + 1 FROM t", rows))
	}
	before := sums(t, db)
	require.Eventually(t, func() bool {
		lists, err := filepath.Glob(filepath.Join(dir, "store-*", "columns", "segments.col*"))
		require.NoError(t, err)
		return len(lists) > 0
	}, patience, 10*time.Millisecond, "the segment manifest was not written")
	mustExec(t, db, "UPDATE t SET v = -5 WHERE id = 300", "DELETE FROM t WHERE id = 50000")
	want := sums(t, db)
	require.NotEqual(t, before, want)

	p.kill(t)
	p = start(t, dir, flags...)
	db = p.open(t)
	require.Equal(t, want, sums(t, db))
	var text string
	require.NoError(t, db.QueryRow("EXPLAIN ANALYZE FORMAT = 'tidb_json' "+sumsQuery).Scan(&text))
	require.Regexp(t, `columns:\{rows:[0-9]{5}`, text, "the first queries must use the columnar replica")
	p.kill(t)
	require.Equal(t, want, sums(t, start(t, dir, append(flags, "--columnar=false")...).open(t)), "rows")
}

const sumsQuery = "SELECT CONCAT_WS(' ', COUNT(*), SUM(v), SUM(id % 7 * v)) FROM t WHERE v < 900"

func sums(t *testing.T, db *sql.DB) (text string) {
	t.Helper()
	require.NoError(t, db.QueryRow(sumsQuery).Scan(&text))
	return text
}

// TestFollowersHaveColumnarReplicas checks that the first scan after a leader transfer, and after a restart of all stores, reads
// nothing from the row store and builds nothing from rows.
func TestFollowersHaveColumnarReplicas(t *testing.T) {
	parallel(t, heavy, 20)
	dir := t.TempDir()
	port, err := strconv.Atoi(freeOffset(t))
	require.NoError(t, err)
	role := func(name string, i int, flags ...string) *process {
		return startRole(t, name, filepath.Join(dir, fmt.Sprint(name, i)), append(flags, "--port-offset", strconv.Itoa(port+i))...)
	}
	pd := role("pd", 0)
	var stores [3]*process
	startStores := func() {
		for i := range stores {
			stores[i] = role("store", i, "--pd", pd.pd, "--labels", fmt.Sprint("host=h", i))
		}
	}
	startStores()
	db := role("gateway", 0, "--pd", pd.pd).open(t)
	fillWithColumns(t, db)
	require.Eventually(t, func() bool {
		sums(t, db)
		return queryString(t, db, `SELECT COUNT(*) FROM information_schema.columnar_replicas
			WHERE table_name = 't' AND segment_rows >= 40000
			AND column_count = (SELECT MAX(column_count) FROM information_schema.columnar_replicas WHERE table_name = 't')`) == "3"
	}, patience, tick, "followers must build the columns without being scanned")
	settled := func() bool { return columnCounters(t, port).Pending == 0 }

	// firstScan changes a row, so that no cached result can answer the scan.
	firstScan := func(when string, built int) {
		mustExec(t, db, "UPDATE t SET v = v + 1 WHERE id = 7")
		before := columnCounters(t, port)
		got := sums(t, db)
		after := columnCounters(t, port)
		require.Equal(t, before.RowsFromRows, after.RowsFromRows, when)
		require.GreaterOrEqual(t, after.RowsFromColumns-before.RowsFromColumns, 39_999, when)
		require.Equal(t, built, after.Built, when)
		const fromRows = "SELECT /*+ SET_VAR(scree_disabled_optimizations = 'columnar_replica') */"
		require.Equal(t, queryString(t, db, fromRows+sumsQuery[len("SELECT"):]), got, when)
	}
	for i := range stores {
		require.Eventually(t, settled, patience, tick)
		built, want := columnCounters(t, port).Built, storeAt(t, pd, port+20160+i)
		mustExec(t, db, fmt.Sprintf("CREATE PLACEMENT POLICY h%d LEADER_CONSTRAINTS='[+host=h%[1]d]' FOLLOWERS=2", i),
			fmt.Sprint("ALTER TABLE t PLACEMENT POLICY=h", i))
		require.Eventually(t, func() bool {
			leaders := column(ctl(t, pd, "regions", "table:test.t"), "leader_store")
			return len(leaders) == 1 && fmt.Sprint(leaders[0]) == want
		}, patience, tick)
		firstScan("after a transfer to store "+want, built)
	}
	for _, s := range stores {
		require.Zero(t, s.stop(t))
	}
	startStores()
	firstScan("after a restart", 0)
}

// storeColumns is a part of the status of a store's columnar replicas.
type storeColumns struct {
	Built, Pending  int
	RowsFromColumns int `json:"rows_from_columns"`
	RowsFromRows    int `json:"rows_from_rows"`
}

// columnCounters sums up three stores with consecutive port offsets.
func columnCounters(t *testing.T, offset int) (sum storeColumns) {
	for i := range 3 {
		resp, err := http.Get(fmt.Sprintf("http://127.0.0.1:%d/status", offset+20180+i))
		require.NoError(t, err)
		var doc struct{ Columns storeColumns }
		require.NoError(t, json.NewDecoder(resp.Body).Decode(&doc))
		require.NoError(t, resp.Body.Close())
		c := doc.Columns
		sum.Built, sum.Pending = sum.Built+c.Built, sum.Pending+c.Pending
		sum.RowsFromColumns, sum.RowsFromRows = sum.RowsFromColumns+c.RowsFromColumns, sum.RowsFromRows+c.RowsFromRows
	}
	return sum
}
