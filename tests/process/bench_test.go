package process

import (
	"database/sql"
	"encoding/json"
	"io"
	"net"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/internal/tpch"
	"github.com/scree-db/scree/tests/lib/mariadbtest"
)

// `scree bench` runs each of its workloads, and says so when an answer is wrong.
func TestBench(t *testing.T) {
	parallel(t, heavy, 4)
	p := start(t, t.TempDir(), "--port-offset", freeOffset(t))
	host, port, err := net.SplitHostPort(p.mysql)
	require.NoError(t, err)
	bench := func(args ...string) (stdout, stderr string, code int) {
		return scree(t, append([]string{"bench", "--host", host, "--port", port, "--format", "json"}, args...)...)
	}

	db := p.open(t)
	mustExec(t, db, "CREATE DATABASE scree_bench")
	for _, c := range []struct{ table, column, foreign, own string }{
		{"point", "payload CHAR(120)", "(0, 'mine')", "(0, REPEAT('0', 119)), (1, LPAD(654435747, 119, '0'))"},
		{"bank", "balance BIGINT", "(0, 7)", "(0, 990), (1, 1010)"},
	} {
		table := "scree_bench." + c.table
		for _, column := range []string{"other TEXT", c.column} {
			mustExec(t, db, "DROP TABLE IF EXISTS "+table)
			mustExec(t, db, "CREATE TABLE "+table+" (id BIGINT PRIMARY KEY, "+column+" NOT NULL)")
			mustExec(t, db, "INSERT INTO "+table+" VALUES "+c.foreign)
			_, stderr, code := bench(c.table, "--time", "1ms", "--warmup", "0s")
			require.Equal(t, 1, code)
			require.Contains(t, stderr, "rename or drop "+table)
			requireTableSize(t, db, table, 1)
		}
		if c.table == "point" { // the first workload of a report
			report := filepath.Join(t.TempDir(), "report.html")
			require.NoError(t, os.WriteFile(report, []byte("earlier"), 0o600))
			_, stderr, _ := bench("--report", report)
			require.Contains(t, stderr, "rename or drop "+table)
			text, err := os.ReadFile(report)
			require.NoError(t, err)
			require.Equal(t, "earlier", string(text))
		}
		mustExec(t, db, "REPLACE INTO "+table+" VALUES "+c.own) // as 0.6 has left it, so the next run replaces it
	}

	for _, workload := range [][]string{{"point", "--rows", "2000"}, {"bank", "--accounts", "50"}} {
		out, stderr, code := bench(append(workload, "--clients", "4", "--time", "1s", "--warmup", "0s")...)
		require.Equal(t, 0, code, stderr)
		var report struct {
			Clients, Operations, Conflicts int
			Mean                           float64 `json:"mean ms"`
			Max                            float64 `json:"max ms"`
		}
		require.NoError(t, json.Unmarshal([]byte(out), &report), out)
		require.Equal(t, 4, report.Clients)
		require.Positive(t, report.Operations)
		require.LessOrEqual(t, report.Mean, report.Max)
	}

	for _, workload := range [][]string{{"point", "--rows", "0"}, {"bank", "--accounts", "1"}, {"bank", "--clients", "0"}, {"point", "--time", "0s"}} {
		_, stderr, code := bench(workload...)
		require.Equal(t, 1, code, "%v: %s", workload, stderr)
	}

	mustExec(t, db, "UPDATE scree_bench.point SET payload = 'nonsense'")
	_, stderr, code := bench("point", "--rows", "2000", "--time", "1s", "--warmup", "0s")
	require.NotZero(t, code)
	require.Contains(t, stderr, "wrong answer: row ")
}

// The queries of TPC-H run over rows that are loaded first, and their answers are held against the recorded ones.
func TestBenchTPCH(t *testing.T) {
	parallel(t, heavy, 5)
	p := start(t, t.TempDir(), "--port-offset", freeOffset(t))
	host, port, err := net.SplitHostPort(p.mysql)
	require.NoError(t, err)
	run := []string{"bench", "tpch", "--host", host, "--port", port, "--scale", "0.01", "--runs", "1", "--query", "q06,q13"}
	db := p.open(t)
	mustExec(t, db, "CREATE DATABASE tpch")
	mustExec(t, db, "CREATE TABLE tpch.Orders (a INT)")
	mustExec(t, db, "INSERT INTO tpch.Orders VALUES (7)")
	mustExec(t, db, "CREATE VIEW tpch.customer AS SELECT 1")
	load := func() error { return tpch.Load(t.Context(), db, "tpch", interruptedSource{}, nil) }
	require.ErrorContains(t, load(), "rename or drop tpch.Orders, tpch.customer")
	mustExec(t, db, "RENAME TABLE tpch.Orders TO tpch.mine")
	mustExec(t, db, "DROP VIEW tpch.customer")
	require.ErrorIs(t, load(), io.ErrUnexpectedEOF)

	out, stderr, code := scree(t, run...)
	require.Equal(t, 0, code, stderr)
	require.Regexp(t, `(?m)^q06 +1 .* right *$`, out)
	require.Regexp(t, `(?m)^q13 +32 .* right *$`, out)

	requireTableSize(t, db, "tpch.mine", 1)

	// A table without the mark, as 0.6 has loaded it, is queried but not replaced.
	mustExec(t, db, "ALTER TABLE tpch.orders COMMENT ''")
	require.ErrorContains(t, load(), "rename or drop tpch.orders")
	mustExec(t, db, "DELETE FROM tpch.orders LIMIT 100")
	_, stderr, code = scree(t, run...)
	require.NotZero(t, code)
	require.Contains(t, stderr, "q13: wrong answer")

	mustExec(t, db, "DROP TABLE tpch.orders")
	_, stderr, code = scree(t, "load", "tpch:0.001", "--host", host, "--port", port)
	require.Equal(t, 0, code, stderr)
	requireTableSize(t, db, "tpch.supplier", 10)
	requireTableSize(t, db, "tpch.mine", 1)
}

// The server of --beside may be MariaDB. The second run finds the mark of the first.
func TestBenchOnMariaDB(t *testing.T) {
	parallel(t, heavy, 2)
	addr := mariadbtest.Start(t)
	mariadbtest.Connect(t, addr) // waits until it listens
	host, port, err := net.SplitHostPort(addr)
	require.NoError(t, err)
	for range 2 {
		_, stderr, code := scree(t, "bench", "point", "--host", host, "-P", port, "--rows", "10", "-t", "1ms", "--warmup", "0s")
		require.Equal(t, 0, code, stderr)
	}
}

// interruptedSource is a tpch.Source that fails before its first row.
type interruptedSource struct{}

func (interruptedSource) Generate([]string, map[string]io.Writer) error { return io.ErrUnexpectedEOF }

func requireTableSize(t *testing.T, db *sql.DB, table string, want int) {
	t.Helper()
	var rows int
	require.NoError(t, db.QueryRow("SELECT COUNT(*) FROM "+table).Scan(&rows))
	require.Equal(t, want, rows, table)
}
