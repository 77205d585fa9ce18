package process

import (
	"context"
	"database/sql"
	"fmt"
	"math/rand"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/tests/lib/sqltest"
)

// batchRows is large enough for the stores to ingest a batch as an SST file.
const batchRows = 8000

func insertBatch(db *sql.DB, batch int) error {
	_, err := db.Exec(fmt.Sprintf(`SET cte_max_recursion_depth = 100000;
		INSERT INTO t WITH RECURSIVE n (i) AS (SELECT 0 UNION ALL SELECT i + 1 FROM n WHERE i < %d)
		SELECT %d + i, %d, i * 7919 %% 8009, REPEAT(i, 40) FROM n`, batchRows-1, batch*batchRows, batch))
	return err
}

// TestKillDuringIngest kills a process during large transactions and during an index build, both of which the stores ingest as SST
// files. Acknowledged transactions are durable, all others are atomic, and the index build completes after the restart.
func TestKillDuringIngest(t *testing.T) {
	parallel(t, heavy, 12)
	for _, stores := range []int{1, 3} {
		t.Run(fmt.Sprintf("%d stores", stores), func(t *testing.T) {
			seed := rand.Int63()
			t.Log("seed", seed)
			rng := rand.New(rand.NewSource(seed))
			dir := t.TempDir()
			config := filepath.Join(t.TempDir(), "scree.toml")
			require.NoError(t, os.WriteFile(config,
				[]byte("[raft]\nregion-split-size = \"4MiB\"\nregion-max-size = \"4MiB\"\n"), 0o644))
			flags := []string{"--config", config, "--port-offset", freeOffset(t), "--stores", fmt.Sprint(stores)}

			p := start(t, dir, flags...)
			db := p.openMulti(t)
			mustExec(t, db, "CREATE TABLE t (id INT PRIMARY KEY, batch INT, a INT, pad VARCHAR(400))")
			acked := 0
			for range 2 {
				acked = insertUntilKilled(t, p, db, acked, 1+rng.Intn(3))
				p = start(t, dir, flags...)
				db = p.openMulti(t)
				checkBatches(t, db, acked)
				acked = nextBatch(t, db)
			}
			killIndexBuild(t, p, db, time.Duration(rng.Intn(500))*time.Millisecond)
			p = start(t, dir, flags...)
			checkIndexes(t, p.openMulti(t))
			require.Equal(t, 0, p.stop(t))
		})
	}
}

func (p *process) openMulti(t *testing.T) *sql.DB {
	db, err := sql.Open("mysql", fmt.Sprintf("root@tcp(%s)/test?multiStatements=true", p.mysql))
	require.NoError(t, err)
	t.Cleanup(func() { db.Close() })
	return db
}

// insertUntilKilled inserts more batches, then kills the process during the next one. It returns the number of acknowledged
// batches.
func insertUntilKilled(t *testing.T, p *process, db *sql.DB, acked, more int) int {
	for range more {
		require.NoError(t, insertBatch(db, acked))
		acked++
	}
	last := make(chan error, 1)
	go func() { last <- insertBatch(db, acked) }()
	p.kill(t)
	if <-last == nil {
		acked++
	}
	return acked
}

func checkBatches(t *testing.T, db *sql.DB, acked int) {
	found := map[int]bool{}
	for scan := range sqltest.Each(t, db, "SELECT batch, COUNT(*), COUNT(DISTINCT pad) FROM t GROUP BY batch") {
		var batch, n, texts int
		scan(&batch, &n, &texts)
		require.Equal(t, []int{batchRows, batchRows}, []int{n, texts}, "batch %d", batch)
		found[batch] = true
	}
	for b := range acked {
		require.True(t, found[b], "batch %d was acknowledged", b)
	}
}

func nextBatch(t *testing.T, db *sql.DB) (n int) {
	require.NoError(t, db.QueryRow("SELECT MAX(batch) + 1 FROM t").Scan(&n))
	return n
}

// killIndexBuild starts an index build and kills the process the given time after the job appears.
func killIndexBuild(t *testing.T, p *process, db *sql.DB, after time.Duration) {
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		// fails with the kill, unless it has finished
		_, _ = db.ExecContext(context.Background(), "ALTER TABLE t ADD INDEX (a), ADD UNIQUE INDEX (pad, id)")
	}()
	require.Eventually(t, func() bool { return jobState(t, db) != "" }, patience, time.Millisecond)
	time.Sleep(after) // the job may be in any phase by then
	p.kill(t)
	<-ended
}

// jobState returns the state of the latest DDL job, or "" if there is none.
func jobState(t *testing.T, db *sql.DB) string {
	jobs := sqltest.Query(t, db, "ADMIN SHOW DDL JOBS 1")
	if len(jobs.Rows) == 0 {
		return ""
	}
	state := jobs.Rows[0][slices.Index(jobs.Names, "STATE")]
	require.True(t, state.Valid)
	return state.String
}

func checkIndexes(t *testing.T, db *sql.DB) {
	require.Eventually(t, func() bool { return jobState(t, db) == "synced" }, 5*patience, 10*time.Millisecond)
	var name, op, kind, text string
	require.NoError(t, db.QueryRow("CHECK TABLE t").Scan(&name, &op, &kind, &text))
	require.Equal(t, "OK", text)
	var indexes int
	const count = "SELECT COUNT(DISTINCT index_name) FROM information_schema.statistics WHERE table_name = 't'"
	require.NoError(t, db.QueryRow(count).Scan(&indexes))
	require.Equal(t, 3, indexes)
}
