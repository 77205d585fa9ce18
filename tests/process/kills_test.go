package process

import (
	"context"
	"database/sql"
	"flag"
	"fmt"
	"path/filepath"
	"slices"
	"strconv"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/sync/errgroup"

	"github.com/scree-db/scree/internal/tpch"
)

var killQueries = flag.Int("kill-queries", 0, "how many queries TestQueriesSurviveKills runs at least; 0 skips it")

// killedQueries have each kind of pushed plan. The order of their rows is not compared.
var killedQueries = []string{
	"SELECT id, s FROM f WHERE v < 100",
	"SELECT k, COUNT(*), SUM(v), MAX(s) FROM f GROUP BY k",
	"SELECT id FROM f ORDER BY v DESC, id LIMIT 2000",
	"SELECT f.id, d.name FROM f JOIN d ON f.k = d.id WHERE d.id % 10 = 0",
	"SELECT a.k, COUNT(*), SUM(b.v) FROM f a JOIN f b ON a.id = b.id + 1 GROUP BY a.k",
	"SELECT COUNT(DISTINCT s), COUNT(DISTINCT v) FROM f",
	"SELECT k, SUM(n * v) FROM (SELECT k, v, ROW_NUMBER() OVER (PARTITION BY k ORDER BY v) n FROM f) w GROUP BY k",
	"SELECT SUM(id * n) FROM (SELECT id, ROW_NUMBER() OVER () n FROM (SELECT id FROM f ORDER BY s, id) o) w",
	"SELECT k, v % 3 m, SUM(id) FROM f GROUP BY k, m WITH ROLLUP",
	"SELECT k % 7 m, MEDIAN(v) FROM f GROUP BY m",
	"SELECT SUM(v) FROM f FORCE INDEX (k) WHERE k < 50",
}

// TestQueriesSurviveKills kills one of three stores every 10 seconds, and restarts it, while clients run queries with and without
// exchanges. Two more clients are in the middle of a large result at each kill. No query fails, and all answers are right.
func TestQueriesSurviveKills(t *testing.T) {
	if *killQueries == 0 {
		t.Skip("needs -kill-queries")
	}
	const (
		interval = 10 * time.Second
		killsMin = 6
	)
	parallel(t, heavy, 120)
	dir, offset := t.TempDir(), freeOffset(t)
	port, err := strconv.Atoi(offset)
	require.NoError(t, err)
	pd := startRole(t, "pd", filepath.Join(dir, "pd"), "--port-offset", offset)
	start := func(i int) *process {
		return startRole(t, "store", filepath.Join(dir, strconv.Itoa(i)), "--pd", pd.pd, "--port-offset", strconv.Itoa(port+i))
	}
	stores := []*process{start(0), start(1), start(2)}
	db := startRole(t, "gateway", filepath.Join(dir, "gateway"), "--pd", pd.pd, "--port-offset", offset).open(t)
	mustExec(t, db, "CREATE TABLE f (id INT PRIMARY KEY, k INT, v INT, s VARCHAR(40), KEY (k))",
		"CREATE TABLE d (id INT PRIMARY KEY, name TEXT, page TEXT)",
		"INSERT INTO f SELECT i, i * 7 % 1000, i * 13 % 997, MD5(i % 9000) FROM generate_series(1, 40000) g (i)",
		"INSERT INTO d SELECT i, MD5(i), REPEAT(MD5(i), 40) FROM generate_series(0, 999) g (i)",
		"DELETE FROM f WHERE id % 17 = 0",
		"SPLIT TABLE f BETWEEN (0) AND (40000) REGIONS 9", "ANALYZE TABLE f, d")
	awaitReplicas(t, pd)
	first, err := db.Conn(t.Context())
	require.NoError(t, err)
	defer first.Close()
	want := make([][]string, len(killedQueries))
	for i, q := range killedQueries {
		want[i], err = sortedRows(t.Context(), first, q)
		require.NoError(t, err)
	}

	var queries, kills atomic.Int64
	clients, ctx := errgroup.WithContext(t.Context())
	connect := func(set string) *sql.Conn {
		conn, err := db.Conn(t.Context())
		require.NoError(t, err)
		t.Cleanup(func() { conn.Close() })
		_, err = conn.ExecContext(t.Context(), set)
		require.NoError(t, err)
		return conn
	}
	const exchanges, noExchanges = "SET tidb_enforce_mpp = ON", "SET tidb_allow_mpp = OFF"
	slow := []*sql.Conn{connect(exchanges), connect(noExchanges)}
	for _, set := range []string{exchanges, exchanges, noExchanges} {
		conn := connect(set)
		clients.Go(func() error {
			for queries.Load() < int64(*killQueries) || kills.Load() < killsMin {
				i := int(queries.Add(1)) % len(killedQueries)
				if got, err := sortedRows(ctx, conn, killedQueries[i]); err != nil {
					return fmt.Errorf("%s; %s: %w", set, killedQueries[i], err)
				} else if !slices.Equal(got, want[i]) {
					return fmt.Errorf("%s; %s: wrong answer of %d rows, want %d", set, killedQueries[i], len(got), len(want[i]))
				}
			}
			return nil
		})
	}
	done := make(chan error, 1)
	go func() { done <- clients.Wait() }()
	for tick := time.Tick(interval); ; {
		select {
		case err := <-done:
			require.NoError(t, err)
			t.Logf("%d queries, %d kills", queries.Load(), kills.Load())
			return
		case <-tick:
			i := int(kills.Load()) % len(stores)
			finish := []func(){beginLargeResult(t, slow[0]), beginLargeResult(t, slow[1])}
			stores[i].kill(t)
			stores[i] = start(i)
			for _, f := range finish {
				f()
			}
			kills.Add(1)
		}
	}
}

// beginLargeResult reads the first row of a join whose result exceeds all network buffers. finish checks that each row comes once.
func beginLargeResult(t *testing.T, conn *sql.Conn) (finish func()) {
	const all = 40000 - 40000/17
	rows, err := conn.QueryContext(t.Context(), "SELECT f.id, d.page FROM f JOIN d ON f.k = d.id")
	require.NoError(t, err)
	require.True(t, rows.Next(), rows.Err())
	return func() {
		defer rows.Close()
		seen := map[int]bool{}
		for more := true; more; more = rows.Next() {
			var id int
			var page sql.RawBytes
			require.NoError(t, rows.Scan(&id, &page))
			require.False(t, seen[id], "row %d came twice", id)
			seen[id] = true
		}
		require.NoError(t, rows.Err())
		require.Equal(t, all, len(seen))
	}
}

func sortedRows(ctx context.Context, conn *sql.Conn, query string) ([]string, error) {
	rows, err := tpch.Rows(ctx, conn, query)
	slices.Sort(rows)
	return rows, err
}
