package plans

import (
	"encoding/json"
	"fmt"
	"log/slog"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/storage/kvclient"
	"github.com/scree-db/scree/tests/testcluster"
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
		for b.Loop() {
			rows, err := run(b.Context(), client, `{"from": {"prefix": "order/"}, "select": ["CAST(SUM(value->'$.amount') AS SIGNED)"]}`)
			require.NoError(b, err)
			require.Equal(b, []string{strconv.Itoa(want)}, rows)
		}
	})
	b.Run("scan", func(b *testing.B) {
		for b.Loop() {
			require.Equal(b, want, sumInClient(b, client))
		}
	})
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
