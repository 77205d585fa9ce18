package process

import (
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/pingcap/tipb/go-tipb"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/executor/dagjson"
	"github.com/scree-db/scree/storage/kvclient"
	"github.com/scree-db/scree/tests/lib/launch"
)

func tempFile(t *testing.T, name, text string) string {
	path := filepath.Join(t.TempDir(), name)
	require.NoError(t, os.WriteFile(path, []byte(text), 0o600))
	return path
}

// runDAG runs scree dag, which must succeed.
func runDAG(t *testing.T, p *process, text string, flags ...string) string {
	t.Helper()
	out, stderr, code := scree(t, append([]string{"dag", "--pd", p.pd, "-f", tempFile(t, "plan.json", text)}, flags...)...)
	require.Equal(t, 0, code, stderr)
	return out
}

// testPlanOutput checks the CSV and JSON of plans, and that the DAG requests which --tipb prints for them are valid.
func testPlanOutput(t *testing.T, p *process) {
	queryShell(t, p, shopFixture)
	const grouped = `{"from": "shop.orders", "where": "amount > 12.5", "group_by": ["city"], "select": ["city", "AVG(amount)"]}`
	require.Equal(t, "ok\n", runDAG(t, p, runDAG(t, p, grouped, "--tipb"), "--check"))

	queryShell(t, p, `CREATE TABLE shop.kinds (u BIGINT UNSIGNED, d DECIMAL(30,2), f FLOAT, y YEAR, b BIT(9), j JSON, e ENUM('7'),
			s TEXT, raw BLOB, at DATETIME(1));
		INSERT INTO shop.kinds VALUES (~0, 1.5, 0.1, 2026, 257, '{"a": [1]}', '7', '12', x'ff00', '2026-01-02 03:04:05.6'),
			(NULL, NULL, NULL, NULL, NULL, NULL, NULL, '', '', NULL)`)
	want, stderr, code := scree(t, shellArgs(t, p, "--format", "jsonl", "-e", "SELECT *, UNHEX(s), HEX(raw), NULL FROM shop.kinds")...)
	require.Equal(t, 0, code, stderr)
	const kinds = `{"from": "shop.kinds", "select": ["*", "UNHEX(s)", "HEX(raw)", "NULL"]}`
	require.Equal(t, want, runDAG(t, p, kinds, "--format", "jsonl"))

	putOrderKey(t, p)
	const plan = `{"from": {"prefix": "order/"}, "select": ["COUNT(*) AS n", "SUM(value->'$.amount') AS total"]}`
	require.Equal(t, "n,total\n1,2.5\n", runDAG(t, p, plan, "--format", "csv"))
	const nulls = `{"from": {"prefix": "order/"}, "select": ["NULL AS a", "'NULL' AS b", "'' AS c"]}`
	require.Equal(t, "a,b,c\n,NULL,\"\"\n", runDAG(t, p, nulls, "--format", "csv"))
	require.Contains(t, runDAG(t, p, runDAG(t, p, plan, "--tipb"), "--format", "csv"), "2.5")
	sum, stderr, code := scree(t, shellArgs(t, p, "-NBr", "-e", "EXPLAIN FORMAT='dag' SELECT SUM(d + 1e0) FROM shop.kinds")...)
	require.Equal(t, 0, code, stderr)
	require.Equal(t, "c0\n2.5\n", runDAG(t, p, sum, "--format", "csv"))
}

// testDocuments checks how scree dag treats several documents and wrong ones. document scans column 2 of test.orders.
func testDocuments(t *testing.T, p *process, document string) {
	const union = "EXPLAIN FORMAT='dag' SELECT amount FROM orders WHERE id < 2 " +
		"UNION ALL SELECT amount FROM orders WHERE id BETWEEN 2 AND 3"
	documents, stderr, code := scree(t, shellArgs(t, p, "-NBr", "-D", "test", "-e", union)...)
	require.Equal(t, 0, code, stderr)
	require.Equal(t, "c0\n10\nc0\n20\n30\n", runDAG(t, p, documents, "--format", "csv"))
	require.Contains(t, queryShell(t, p, "USE test; "+union+"; SHOW WARNINGS"), "only a fragment")
	require.NotContains(t, queryShell(t, p, "EXPLAIN FORMAT='dag' SELECT amount FROM test.orders; SHOW WARNINGS"), "only a fragment")

	for wrong, want := range map[string]string{
		`"columnId": "7", "tp": 8`:                   "columns[0].columnId: test.orders has no column 7; it has 1 (id), 2 (amount)",
		`"columnId": "2", "tp": 8, "flag": 32`:       "columns[0].flag: got 32",
		`"columnId": "2", "tp": 8, "pkHandle": true`: "columns[0].pkHandle: got true, want false for amount",
	} {
		file := tempFile(t, "q.json", strings.Replace(document, `"columnId": "2", "tp": 8`, wrong, 1))
		_, stderr, code := scree(t, "dag", "--pd", p.pd, "-f", file, "--check")
		require.Equal(t, 1, code)
		require.Contains(t, stderr, want)
	}
}

// byteCounter counts what is written to it.
type byteCounter int64

func (c *byteCounter) Write(p []byte) (int, error) {
	*c += byteCounter(len(p))
	return len(p), nil
}

// A result of twice the store's memory limit streams through the store and the command.
func TestLargeDAGResultStreams(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("reads /proc")
	}
	parallel(t, heavy, 8)
	const limit, rows, width = 320 << 20, 1 << 14, 40_000
	p := start(t, t.TempDir(), "--config", tempFile(t, "scree.toml", `memory-limit = "320MiB"`), "--port-offset", freeOffset(t))
	mustExec(t, p.open(t), "CREATE TABLE wide (k INT PRIMARY KEY)", "INSERT INTO wide WITH RECURSIVE n (i) AS "+
		"(SELECT 0 UNION ALL SELECT i + 1 FROM n WHERE i < 127) SELECT a.i * 128 + b.i FROM n a, n b")
	// The planner would compute a projection in the client, so the expression is taken from a filter.
	const filter = `{"from": "test.wide", "where": "CRC32(REPEAT('x', k % 2 + 40000))"}`
	doc, err := dagjson.Unmarshal([]byte(runDAG(t, p, filter, "--tipb")))
	require.NoError(t, err)
	repeat := doc.DAG.Executors[1].Selection.Conditions[0].Children
	doc.DAG.Executors[1] = &tipb.Executor{Tp: tipb.ExecType_TypeProjection, Projection: &tipb.Projection{Exprs: repeat}}
	doc.Fields = nil
	text, err := dagjson.Marshal(doc)
	require.NoError(t, err)
	plan := tempFile(t, "plan.json", string(text))
	var printed byteCounter
	cmd := launch.CommandContext(t.Context(), launch.Scree(t), "dag", "--pd", p.pd, "-f", plan)
	cmd.Stdout = &printed
	require.NoError(t, cmd.Run())
	require.Greater(t, int64(printed), int64(rows*width))
	require.Less(t, peakMemory(t, p.Pid()), int64(limit))
}

// putOrderKey writes the key that the plans of the test read.
func putOrderKey(t *testing.T, p *process) {
	client, err := kvclient.Open(t.Context(), p.pd, kvclient.Options{})
	require.NoError(t, err)
	defer func() { require.NoError(t, client.Close()) }()
	require.NoError(t, client.Update(t.Context(), func(txn *kvclient.Txn) error {
		return txn.Set([]byte("order/1"), []byte(`{"city": "Oslo", "amount": 2.5}`))
	}))
}
