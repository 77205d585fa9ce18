package txn

import (
	"context"
	"fmt"
	"log/slog"
	"sync/atomic"
	"testing"

	"github.com/pingcap/kvproto/pkg/errorpb"
	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"github.com/stretchr/testify/require"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/scree-db/scree/storage/kvclient"
)

// lockCounter is a dialer whose stores count the requests that resolve pessimistic locks, and those that meet a lock.
type lockCounter struct {
	kvclient.Dialer
	requests, blocked atomic.Int64
	restricted        atomic.Bool // lock scans of a whole region are refused, as for a client with rights to some keys
}

func (c *lockCounter) Dial(ctx context.Context, addr string) (kvclient.Store, error) {
	s, err := c.Dialer.Dial(ctx, addr)
	return lockCountingStore{s, c}, err
}

type lockCountingStore struct {
	kvclient.Store
	c *lockCounter
}

func (s lockCountingStore) KvCheckTxnStatus(
	ctx context.Context, req *kvrpcpb.CheckTxnStatusRequest,
) (*kvrpcpb.CheckTxnStatusResponse, error) {
	s.c.requests.Add(1)
	return s.Store.KvCheckTxnStatus(ctx, req)
}

func (s lockCountingStore) KvPessimisticLock(
	ctx context.Context, req *kvrpcpb.PessimisticLockRequest,
) (*kvrpcpb.PessimisticLockResponse, error) {
	resp, err := s.Store.KvPessimisticLock(ctx, req)
	if len(resp.GetErrors()) > 0 {
		s.c.blocked.Add(1)
	}
	return resp, err
}

func (s lockCountingStore) KVPessimisticRollback(
	ctx context.Context, req *kvrpcpb.PessimisticRollbackRequest,
) (*kvrpcpb.PessimisticRollbackResponse, error) {
	s.c.requests.Add(1)
	return s.Store.KVPessimisticRollback(ctx, req)
}

func (s lockCountingStore) KvScanLock(ctx context.Context, req *kvrpcpb.ScanLockRequest) (*kvrpcpb.ScanLockResponse, error) {
	if s.c.restricted.Load() && len(req.StartKey) == 0 {
		return nil, status.Error(codes.PermissionDenied, "no rights to the range")
	}
	return s.Store.KvScanLock(ctx, req)
}

// The pessimistic locks of a dead client are resolved in batches, however they are met. Those of the same transaction that name
// a live primary stay.
func TestOrphanedLocksAreResolvedInBatches(t *testing.T) {
	t.Parallel()
	const count, others = 3000, 5 // keys; transactions that have one each
	ctx, c := t.Context(), startCluster(t, 1)
	counter := &lockCounter{Dialer: c.Dialer()}
	client := kvclient.New(c.Placement(), counter, kvclient.Options{Logger: slog.New(slog.DiscardHandler)})
	t.Cleanup(func() { require.NoError(t, client.Close()) })
	lock := func(t *testing.T, startTS, ttl uint64, keys [][]byte) {
		req := &kvrpcpb.PessimisticLockRequest{PrimaryLock: keys[0], StartVersion: startTS, ForUpdateTs: startTS, LockTtl: ttl}
		for _, k := range keys {
			req.Mutations = append(req.Mutations, &kvrpcpb.Mutation{Op: kvrpcpb.Op_PessimisticLock, Key: k})
		}
		require.NoError(t, client.Do(ctx, keys[0], func(st kvclient.Store, rpc *kvrpcpb.Context) (*errorpb.Error, error) {
			req.Context = rpc
			resp, err := st.KvPessimisticLock(ctx, req)
			require.Empty(t, resp.GetErrors())
			return resp.GetRegionError(), err
		}))
	}
	for name, meet := range map[string]func(t *testing.T, keys [][]byte){
		"one statement": func(t *testing.T, keys [][]byte) {
			require.NoError(t, beginPessimistic(t, client).Lock(ctx, keys, kvclient.NoWait))
		},
		"restricted rights": func(t *testing.T, keys [][]byte) {
			counter.restricted.Store(true)
			defer counter.restricted.Store(false)
			// Such a client resolves the range of each request, so it is blocked once a request. These keys fit in one.
			require.NoError(t, beginPessimistic(t, client).Lock(ctx, keys[:500], kvclient.NoWait))
		},
		"key by key": func(t *testing.T, keys [][]byte) {
			txn := beginPessimistic(t, client)
			for i := len(keys) - 1; i >= 0; i -= 10 {
				require.NoError(t, txn.Lock(ctx, keys[i:i+1], kvclient.NoWait))
			}
		},
		"optimistic commit": func(t *testing.T, keys [][]byte) {
			txn := begin(t, client)
			for _, k := range keys {
				require.NoError(t, txn.Set(k, []byte("v")))
			}
			require.NoError(t, txn.Commit(ctx))
		},
	} {
		t.Run(name, func(t *testing.T) {
			var orphans [][]byte
			for i := range count {
				orphans = append(orphans, fmt.Appendf(nil, "%s/%04d", name, i))
			}
			now, err := client.TS(ctx)
			require.NoError(t, err)
			startTS := now - 1000<<18 // a second ago
			live := keys(name + "/0001 live")
			lock(t, startTS, 1, orphans[:count-others])
			for i := range others {
				lock(t, startTS+1+uint64(i), 1, orphans[count-1-i:count-i])
			}
			lock(t, startTS, 3_600_000, live)
			counter.requests.Store(0)
			counter.blocked.Store(0)
			meet(t, orphans)
			require.Less(t, counter.requests.Load(), int64(count/50))
			require.LessOrEqual(t, counter.blocked.Load(), int64(1), "each blocked request waits at the store")
			require.ErrorIs(t, beginPessimistic(t, client).Lock(ctx, live, kvclient.NoWait), kvclient.ErrLockNoWait)
		})
	}
}

// Skipping the primary lock of a live transaction takes no request for its status. Skipping its other locks does.
func TestSkippedPrimaryNeedsNoStatus(t *testing.T) {
	t.Parallel()
	ctx, c := t.Context(), startCluster(t, 1)
	counter := &lockCounter{Dialer: c.Dialer()}
	client := kvclient.New(c.Placement(), counter, kvclient.Options{Logger: slog.New(slog.DiscardHandler)})
	t.Cleanup(func() { require.NoError(t, client.Close()) })
	require.NoError(t, beginPessimistic(t, client).Lock(ctx, keys("a", "b"), kvclient.NoWait))
	for requests, key := range []string{"a", "b"} {
		held, err := beginPessimistic(t, client).TryLock(ctx, keys(key))
		require.NoError(t, err)
		require.Equal(t, keys(key), held)
		require.Equal(t, int64(requests), counter.requests.Load())
	}
}
