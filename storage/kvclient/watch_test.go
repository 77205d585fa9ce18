package kvclient_test

import (
	"bytes"
	"fmt"
	"testing"

	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/storage/kvclient"
)

var watched = kvclient.KeyRange{Start: []byte("w/"), End: []byte("w0")}

// A Watch that is restarted from ResolvedTS after every batch sees each change once, in commit order.
func TestWatchResumes(t *testing.T) {
	client := openCluster(t, kvrpcpb.APIVersion_V1)
	require.NoError(t, client.Split(t.Context(), [][]byte{[]byte("w/b")}))
	from, err := client.TS(t.Context())
	require.NoError(t, err)
	const rounds = 20
	var got, want []string
	for i := range rounds {
		require.NoError(t, client.Update(t.Context(), func(txn *kvclient.Txn) error {
			require.NoError(t, txn.Set([]byte("other"), []byte("x")))
			require.NoError(t, txn.Set([]byte("w/a"), fmt.Append(nil, i)))
			if i%2 == 1 {
				return txn.Delete([]byte("w/c"))
			}
			return txn.Set([]byte("w/c"), []byte("x"))
		}))
		old := ""
		if i > 0 {
			old = fmt.Sprint(i - 1)
		}
		want = append(want, fmt.Sprintf("w/a %s>%d", old, i), []string{"w/c >x", "w/c x>"}[i%2])
		if i%4 != 3 {
			continue
		}
		for batch, err := range client.Watch(t.Context(), watched, from) {
			require.NoError(t, err)
			for _, c := range batch.Changes {
				require.Greater(t, c.CommitTS, from)
				require.LessOrEqual(t, c.CommitTS, batch.ResolvedTS)
				got = append(got, fmt.Sprintf("%s %s>%s", c.Key, c.OldValue, c.Value))
			}
			if from = batch.ResolvedTS; len(got) >= len(want) {
				break
			}
		}
	}
	require.Equal(t, want, got)
}

// A transaction beyond the buffer comes in parts, between its neighbours, and ResolvedTS passes it only at its end.
func TestWatchLargeTransaction(t *testing.T) {
	client := openCluster(t, kvrpcpb.APIVersion_V1)
	from, err := client.TS(t.Context())
	require.NoError(t, err)
	sizes := []int{1, 40, 1}
	for n, keys := range sizes {
		require.NoError(t, client.Update(t.Context(), func(txn *kvclient.Txn) error {
			for i := range keys {
				require.NoError(t, txn.Set(fmt.Appendf(nil, "w/%d/%02d", len(sizes)-n, i), bytes.Repeat([]byte{'v'}, 1<<20)))
			}
			return nil
		}))
	}
	var order []byte
	for batch, err := range client.Watch(t.Context(), watched, from) {
		require.NoError(t, err)
		require.LessOrEqual(t, len(batch.Changes), 32)
		for _, c := range batch.Changes {
			require.Greater(t, c.CommitTS, from, "an earlier ResolvedTS promised this change")
			order = append(order, c.Key[len("w/")])
		}
		if from = batch.ResolvedTS; bytes.HasSuffix(order, []byte("1")) {
			break
		}
	}
	require.Equal(t, "3"+string(bytes.Repeat([]byte("2"), 40))+"1", string(order))
}
