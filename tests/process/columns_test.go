package process

import (
	"database/sql"
	"fmt"
	"os"
	"path/filepath"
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
