package process

import (
	"bytes"
	"database/sql"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"runtime"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/go-sql-driver/mysql"
	"github.com/stretchr/testify/require"
	"golang.org/x/sync/errgroup"
)

// container is the memory of a small container. A process takes 70 % of it as its memory limit.
const container, containerConfig = 512 << 20, `memory-limit = "358MiB"`

// A process in a container of 512 MiB answers 64 groupings, joins and windows at the same time, each of which would like to hold
// some 10 MiB: they wait for their turn, share a quarter of the limit and put the rest into files. None is refused, their answers
// are right, and the process never has more than the container.
func TestManyLargeQueries(t *testing.T) {
	parallel(t, heavy, 10)
	if runtime.GOOS != "linux" {
		t.Skip("reads /proc")
	}
	p := start(t, t.TempDir(), "--config", tempFile(t, "scree.toml", containerConfig), "--port-offset", freeOffset(t))
	db := p.open(t)
	fillBig(t, db)
	requireAnswers(t, db, 64, grouping,
		"SELECT COUNT(*), COUNT(*), SUM(b.v) FROM big a JOIN big b ON a.k = b.k WHERE LENGTH(a.k) + LENGTH(b.k) > 0",
		"SELECT COUNT(*), MAX(r), SUM(v) FROM (SELECT v, ROW_NUMBER() OVER (ORDER BY k) r FROM big) x")
	peak := peakMemory(t, p.Pid())
	t.Logf("peak of %d MiB", peak>>20)
	require.Less(t, peak, int64(container))
}

// Groupings all succeed although the store has memory for only a few at a time. The gateway, in another process, has plenty.
func TestQueriesWaitForStoreMemory(t *testing.T) {
	parallel(t, heavy, 10)
	offset := freeOffset(t)
	pd := startRole(t, "pd", t.TempDir(), "--port-offset", offset)
	config := tempFile(t, "scree.toml", `query-memory-limit = "4MiB"`)
	startRole(t, "store", t.TempDir(), "--pd", pd.pd, "--config", config, "--port-offset", offset)
	db := startRole(t, "gateway", t.TempDir(), "--pd", pd.pd, "--port-offset", offset).open(t)
	fillBig(t, db)
	requireAnswers(t, db, 24, grouping)
}

const (
	bigRows  = 1 << 15
	grouping = "SELECT COUNT(*), SUM(n), SUM(s) FROM (SELECT k, COUNT(*) n, SUM(v) s FROM big GROUP BY k) x"
)

func fillBig(t *testing.T, db *sql.DB) {
	mustExec(t, db, "CREATE TABLE big (id INT PRIMARY KEY, k VARCHAR(100), v INT)",
		"INSERT INTO big VALUES (0, CONCAT(REPEAT('k', 80), '0'), 0)")
	for n := 1; n < bigRows; n *= 2 {
		const double = "INSERT INTO big SELECT id + %[1]d, CONCAT(REPEAT('k', 80), id + %[1]d), (id + %[1]d) %% 1000 FROM big"
		mustExec(t, db, fmt.Sprintf(double, n))
	}
}

// requireAnswers starts so many queries at once. Each must return the number of rows of big twice, and the sum of v.
func requireAnswers(t *testing.T, db *sql.DB, queries int, statements ...string) {
	sum := 0
	for i := range bigRows {
		sum += i % 1000
	}
	barrier, err := db.Conn(t.Context())
	require.NoError(t, err)
	defer barrier.Close()
	mustExec(t, barrier, "LOCK TABLES big WRITE")
	var group errgroup.Group
	for i := range queries {
		group.Go(func() error {
			stmt := statements[i%len(statements)]
			var n, m, s int
			if err := db.QueryRow(stmt).Scan(&n, &m, &s); err != nil {
				return fmt.Errorf("%s: %w", stmt, err)
			}
			if n != bigRows || m != bigRows || s != sum {
				return fmt.Errorf("%s: %d, %d, %d", stmt, n, m, s)
			}
			return nil
		})
	}
	require.Eventually(t, func() bool {
		const count = "SELECT COUNT(*) FROM information_schema.processlist WHERE state = 'Waiting for table metadata lock'"
		var waiting int
		return db.QueryRow(count).Scan(&waiting) == nil && waiting == queries
	}, patience, 20*time.Millisecond)
	mustExec(t, barrier, "UNLOCK TABLES")
	require.NoError(t, group.Wait())
}

// A process keeps within its memory limit while it takes many rows, analyzes them, and groups and joins them: what is written, read
// and computed shares the limit.
func TestMemoryLimit(t *testing.T) {
	parallel(t, heavy, 20)
	if runtime.GOOS != "linux" {
		t.Skip("reads /proc")
	}
	const limit, step, rows = 320 << 20, 1 << 16, 1 << 18
	dir := t.TempDir()
	config := filepath.Join(dir, "scree.toml")
	require.NoError(t, os.WriteFile(config, []byte(`memory-limit = "320MiB"`), 0o600))
	p := start(t, filepath.Join(dir, "data"), "--config", config, "--port-offset", freeOffset(t))
	db := p.open(t)
	mustExec(t, db, "CREATE TABLE long_rows (id INT PRIMARY KEY, k VARCHAR(300))",
		"INSERT INTO long_rows VALUES (0, CONCAT(REPEAT('k', 250), '0'))")
	for n := 1; n < rows; n += min(n, step) {
		mustExec(t, db, fmt.Sprintf("INSERT INTO long_rows SELECT id + %d, CONCAT(REPEAT('k', 250), id + %d) FROM long_rows WHERE id < %d", n, n, step))
	}
	mustExec(t, db, "ANALYZE TABLE long_rows")
	var groups, pairs int
	require.NoError(t, db.QueryRow("SELECT COUNT(*) FROM (SELECT k FROM long_rows GROUP BY k) x").Scan(&groups))
	require.NoError(t, db.QueryRow("SELECT COUNT(*) FROM long_rows a JOIN long_rows b ON a.k = b.k").Scan(&pairs))
	require.Equal(t, [2]int{rows, rows}, [2]int{groups, pairs})
	peak := peakMemory(t, p.Pid())
	t.Logf("peak of %d MiB", peak>>20)
	const slack = 4 // the limit is a soft one: a quarter more would be a part that does not know of it
	require.Less(t, peak, int64(limit+limit/slack))
}

// Statements that write more rows than fit in memory keep within the limit: a load with unordered keys and indexes,
// CREATE TABLE ... SELECT and INSERT ... SELECT.
func TestLoadsKeepToMemoryLimit(t *testing.T) {
	parallel(t, heavy, 10)
	if runtime.GOOS != "linux" || testing.Short() {
		t.Skip("reads /proc, and fills large tables")
	}
	const limit, rows = 320 << 20, 100_000
	p := start(t, t.TempDir(), "--config", tempFile(t, "scree.toml", `memory-limit = "320MiB"`), "--port-offset", freeOffset(t))
	db := p.open(t)
	var text []byte
	for i := range rows {
		text = fmt.Appendf(text, "%d\t%0500d\n", i*7919%rows, i)
	}
	mysql.RegisterReaderHandler(t.Name(), func() io.Reader { return bytes.NewReader(text) })
	defer mysql.DeregisterReaderHandler(t.Name())
	mustExec(t, db, "CREATE TABLE loaded (id INT PRIMARY KEY, k VARCHAR(500) COLLATE utf8mb4_bin, INDEX (k))",
		"LOAD DATA LOCAL INFILE 'Reader::"+t.Name()+"' INTO TABLE loaded",
		"CREATE TABLE created SELECT * FROM loaded", "INSERT INTO created SELECT * FROM loaded")
	var n, sum int
	require.NoError(t, db.QueryRow("SELECT COUNT(*), SUM(id) FROM created").Scan(&n, &sum))
	require.Equal(t, [2]int{2 * rows, rows * (rows - 1)}, [2]int{n, sum})
	peak := peakMemory(t, p.Pid())
	t.Logf("peak of %d MiB", peak>>20)
	require.Less(t, peak, int64(limit+limit/8))
}

// peakMemory is the most resident memory that a process has had, in bytes.
func peakMemory(t *testing.T, pid int) int64 {
	status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
	require.NoError(t, err)
	_, rest, ok := strings.Cut(string(status), "VmHWM:")
	require.True(t, ok)
	kib, err := strconv.ParseInt(strings.Fields(rest)[0], 10, 64)
	require.NoError(t, err)
	return kib << 10
}
