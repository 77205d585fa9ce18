package plans

import (
	"encoding/json"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strconv"
	"syscall"
	"testing"
	"time"

	"github.com/go-sql-driver/mysql"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/executor/wasm/wasmtest"
	"github.com/scree-db/scree/storage/kvclient"
	"github.com/scree-db/scree/tests/lib/testcluster"
)

// BenchmarkSumOverKeys sums a JSON field of a million transactional keys: in the store, and in a client that scans them over gRPC.
func BenchmarkSumOverKeys(b *testing.B) {
	const keys, batch = 1_000_000, 20_000
	c := testcluster.Start(b, testcluster.Options{})
	client, err := kvclient.Open(b.Context(), c.Nodes.PDAddr(), kvclient.Options{Logger: slog.New(slog.DiscardHandler)})
	require.NoError(b, err)
	defer func() { require.NoError(b, client.Close()) }()
	want := 0
	for from := 0; from < keys; from += batch {
		txn, err := client.Begin(b.Context())
		require.NoError(b, err)
		for id := from; id < from+batch; id++ {
			want += id % 1000
			require.NoError(b, txn.Set(fmt.Appendf(nil, "order/%07d", id),
				fmt.Appendf(nil, `{"id": %d, "city": "city %d", "status": "shipped", "amount": %d, "tags": ["a", "b"]}`, id, id%50, id%1000)))
		}
		require.NoError(b, txn.Commit(b.Context()))
	}
	b.Run("plan", func(b *testing.B) {
		defer reportCPU(b, processCPU(b))
		for b.Loop() {
			rows, err := run(b.Context(), client, `{"from": {"prefix": "order/"}, "select": ["CAST(SUM(value->'$.amount') AS SIGNED)"]}`)
			require.NoError(b, err)
			require.Equal(b, []string{strconv.Itoa(want)}, rows)
		}
	})
	b.Run("scan", func(b *testing.B) {
		defer reportCPU(b, processCPU(b))
		for b.Loop() {
			require.Equal(b, want, sumInClient(b, client))
		}
	})
}

// processCPU returns the CPU time that the store and the client have used.
func processCPU(b *testing.B) time.Duration {
	var usage syscall.Rusage
	require.NoError(b, syscall.Getrusage(syscall.RUSAGE_SELF, &usage))
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}

func reportCPU(b *testing.B, before time.Duration) {
	b.ReportMetric(float64((processCPU(b)-before).Milliseconds())/float64(b.N), "cpu-ms/op")
}

func sumInClient(b *testing.B, client *kvclient.Client) (sum int) {
	ts, err := client.TS(b.Context())
	require.NoError(b, err)
	it := client.Snapshot(ts).Scan(b.Context(), kvclient.KeyRange{Start: []byte("order/"), End: []byte("order0")}, false)
	defer it.Close()
	for {
		_, value, ok, err := it.Next()
		var o struct{ Amount int }
		if err == nil && ok {
			err = json.Unmarshal(value, &o)
		}
		if err != nil || !ok {
			require.NoError(b, err)
			return sum
		}
		sum += o.Amount
	}
}

// BenchmarkWasmFunction sums a function of ten million integers, written out and in WebAssembly.
func BenchmarkWasmFunction(b *testing.B) {
	c := testcluster.Start(b, testcluster.Options{})
	c.Exec(exampleFunctions(wasmtest.Build(b, wasmtest.Example))...)
	file := filepath.Join(b.TempDir(), "numbers.csv")
	r, text, want := rand.New(rand.NewPCG(1, 2)), []byte(nil), int64(0)
	for id := range 10_000_000 {
		x := r.Int64N(1 << 30)
		text, want = fmt.Appendf(text, "%d\t%d\n", id, x), want+x*2+1
	}
	require.NoError(b, os.WriteFile(file, text, 0o600))
	mysql.RegisterLocalFile(file)
	c.Exec("CREATE TABLE numbers (id BIGINT PRIMARY KEY, x BIGINT)", "LOAD DATA LOCAL INFILE '"+file+"' INTO TABLE numbers",
		"ANALYZE TABLE numbers")
	for _, query := range []string{"SUM(x*2+1)", "SUM(x+x+1)", "SUM(score(x))"} {
		b.Run(query, func(b *testing.B) {
			sum := func() {
				var got int64
				require.NoError(b, c.DB.QueryRowContext(b.Context(), "SELECT "+query+" FROM numbers").Scan(&got))
				require.Equal(b, want, got)
			}
			sum()
			defer reportCPU(b, processCPU(b))
			for b.Loop() {
				sum()
			}
		})
	}
}
