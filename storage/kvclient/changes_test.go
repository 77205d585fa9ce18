package kvclient_test

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"testing"

	"github.com/pingcap/kvproto/pkg/cdcpb"
	"github.com/pingcap/kvproto/pkg/errorpb"
	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/storage/kvclient"
)

// history accumulates the changes of consecutive timestamp windows and checks that none is missing: each old value equals the
// result of the previous change, and each transaction has as many keys as its values state.
type history struct {
	*testing.T
	c      *kvclient.Client
	ranges []kvclient.KeyRange
	upTo   uint64
	values map[string][]byte
	txns   int
}

// follow reads the changes committed since the previous call.
func (h *history) follow(ctx context.Context) {
	to, err := h.c.TS(ctx)
	require.NoError(h, err)
	var rows []*cdcpb.Event_Row
	require.NoError(h, h.c.Changes(ctx, h.ranges, h.upTo, to, func(list []*cdcpb.Event_Row) error {
		rows = append(rows, list...)
		return nil
	}))
	slices.SortFunc(rows, func(a, b *cdcpb.Event_Row) int {
		return cmp.Or(cmp.Compare(a.CommitTs, b.CommitTs), cmp.Compare(a.StartTs, b.StartTs), bytes.Compare(a.Key, b.Key))
	})
	keys := map[uint64]int{}
	sizes := map[uint64]int{}
	for _, r := range rows {
		require.Greater(h, r.CommitTs, h.upTo)
		require.LessOrEqual(h, r.CommitTs, to)
		require.Equal(h, string(h.values[string(r.Key)]), string(r.OldValue), "%s at %d", r.Key, r.CommitTs)
		h.values[string(r.Key)] = r.Value
		keys[r.StartTs]++
		if r.OpType == cdcpb.Event_Row_PUT {
			n := 0
			_, err := fmt.Sscanf(string(r.Value), "%d", &n)
			require.NoError(h, err)
			sizes[r.StartTs] = n
		}
	}
	for txn, size := range sizes {
		require.Equal(h, size, keys[txn], "keys of transaction %d", txn)
	}
	h.txns += len(keys)
	h.upTo = to
}

// Changes delivers every change of concurrent small, large and bulk transactions over several regions exactly once.
func TestChangesDeliversEachChangeOnce(t *testing.T) {
	ctx := context.Background()
	c, err := kvclient.Open(ctx, pdAddr, kvclient.Options{})
	require.NoError(t, err)
	defer c.Close()
	key := func(n int) []byte { return fmt.Appendf(nil, "changes/%03d", n) }
	require.NoError(t, c.Split(ctx, [][]byte{key(0), key(20), key(40), key(60)}))
	from, err := c.TS(ctx)
	require.NoError(t, err)
	ranges := []kvclient.KeyRange{{Start: key(0), End: key(50)}, {Start: key(50), End: key(999)}}
	h := &history{T: t, c: c, upTo: from, values: map[string][]byte{}, ranges: ranges}

	var writers sync.WaitGroup
	committed := make(chan int, 4)
	for w := range cap(committed) {
		writers.Go(func() {
			rnd, done := rand.New(rand.NewPCG(1, uint64(w))), 0
			for n := range 60 {
				size := []int{1, 2, 5, 30, 80}[rnd.IntN(5)]
				begin := c.Begin
				if n%10 == 9 {
					begin = c.BeginBulk
				}
				txn, err := begin(ctx)
				if err != nil {
					t.Error(err)
					return
				}
				for _, k := range rnd.Perm(80)[:size] {
					if err := txn.Set(key(k), fmt.Appendf(nil, "%d keys %s", size, bytes.Repeat([]byte("x"), rnd.IntN(4000)))); err != nil {
						t.Error(err)
					}
				}
				if txn.Commit(ctx) == nil {
					done++
				}
				txn.Rollback()
			}
			committed <- done
		})
	}
	finished := make(chan struct{})
	go func() { writers.Wait(); close(finished) }()
	for running := true; running; {
		select {
		case <-finished:
			running = false
		default:
		}
		h.follow(ctx)
	}
	total := 0
	for range cap(committed) {
		total += <-committed
	}
	require.Equal(t, total, h.txns)
	require.Greater(t, total, 20)
	it := c.Snapshot(h.upTo).Scan(ctx, kvclient.KeyRange{Start: key(0), End: key(999)}, false)
	defer it.Close()
	for n := 0; ; n++ {
		k, v, ok, err := it.Next()
		require.NoError(t, err)
		if !ok {
			require.Len(t, h.values, n)
			break
		}
		require.Equal(t, string(v), string(h.values[string(k)]))
	}
	h.follow(ctx)
	require.Equal(t, total, h.txns, "no change is delivered twice")
}

// After Changes has read a window, a prewritten transaction can no longer commit inside it.
func TestChangesPushesMinCommitTS(t *testing.T) {
	ctx := context.Background()
	c, err := kvclient.Open(ctx, pdAddr, kvclient.Options{})
	require.NoError(t, err)
	defer c.Close()
	ts := func() uint64 {
		ts, err := c.TS(ctx)
		require.NoError(t, err)
		return ts
	}
	key := []byte("changes meet locks")
	from, start := ts(), ts()
	require.NoError(t, c.Do(ctx, key, func(st kvclient.Store, at *kvrpcpb.Context) (*errorpb.Error, error) {
		resp, err := st.KvPrewrite(ctx, &kvrpcpb.PrewriteRequest{
			Context: at, PrimaryLock: key, StartVersion: start, LockTtl: 60_000, MinCommitTs: start + 1,
			Mutations: []*kvrpcpb.Mutation{{Key: key, Value: []byte("v")}},
		})
		require.Empty(t, resp.GetErrors())
		return resp.GetRegionError(), err
	}))
	commit, to := ts(), ts()
	ranges := []kvclient.KeyRange{{Start: key, End: append(key, 0)}}
	require.NoError(t, c.Changes(ctx, ranges, from, to, func([]*cdcpb.Event_Row) error {
		t.Error("got changes before the commit")
		return nil
	}))
	require.NoError(t, c.Do(ctx, key, func(st kvclient.Store, at *kvrpcpb.Context) (*errorpb.Error, error) {
		resp, err := st.KvCommit(ctx, &kvrpcpb.CommitRequest{
			Context: at, StartVersion: start, Keys: [][]byte{key}, CommitVersion: commit,
		})
		require.Greater(t, resp.GetError().GetCommitTsExpired().GetMinCommitTs(), to)
		return resp.GetRegionError(), err
	}))
}
