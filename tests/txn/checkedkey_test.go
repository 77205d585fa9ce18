package txn

import (
	"context"
	"log/slog"
	"sync"
	"testing"

	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/storage/kvclient"
)

// A key that is inserted and then deleted is only checked, so it has no lock and no record of the transaction's outcome. These
// tests show that Commit reports what readers see nevertheless.

// prewriteHook is a client's view of the stores, in which prewrite handles each prewrite, and rollbacks are lost.
type prewriteHook struct {
	kvclient.Store
	dialer   kvclient.Dialer
	prewrite func(context.Context, kvclient.Store, *kvrpcpb.PrewriteRequest) (*kvrpcpb.PrewriteResponse, error)
}

func (h prewriteHook) Dial(ctx context.Context, addr string) (_ kvclient.Store, err error) {
	h.Store, err = h.dialer.Dial(ctx, addr)
	return h, err
}

func (h prewriteHook) KvPrewrite(ctx context.Context, req *kvrpcpb.PrewriteRequest) (*kvrpcpb.PrewriteResponse, error) {
	return h.prewrite(ctx, h.Store, req)
}

func (prewriteHook) KvBatchRollback(context.Context, *kvrpcpb.BatchRollbackRequest) (*kvrpcpb.BatchRollbackResponse, error) {
	return &kvrpcpb.BatchRollbackResponse{}, nil
}

// commitWithCheck commits a transaction that sets one key, and inserts and deletes another.
func commitWithCheck(t *testing.T, c cluster, hook prewriteHook, written, checked string) error {
	hook.dialer = c.Dialer()
	client := kvclient.New(c.Placement(), hook, kvclient.Options{Logger: slog.New(slog.DiscardHandler)})
	defer func() { require.NoError(t, client.Close()) }()
	txn := begin(t, client)
	require.NoError(t, txn.Set([]byte(written), []byte("new")))
	require.NoError(t, txn.Insert([]byte(checked), []byte("new")))
	require.NoError(t, txn.Delete([]byte(checked)))
	return txn.Commit(t.Context())
}

func TestOutcomeWithCheckedKey(t *testing.T) {
	t.Parallel()
	cluster := startCluster(t, 3)
	c := connect(t, cluster)
	put(t, c, "a", "old", "z", "old")
	require.NoError(t, c.Split(t.Context(), [][]byte{[]byte("b")}))

	t.Run("the check fails after the last lock is written", func(t *testing.T) {
		locked := make(chan struct{})
		signal := sync.OnceFunc(func() { close(locked) })
		hook := prewriteHook{prewrite: func(ctx context.Context, s kvclient.Store, req *kvrpcpb.PrewriteRequest) (
			*kvrpcpb.PrewriteResponse, error,
		) {
			if req.Mutations[0].Op == kvrpcpb.Op_CheckNotExists {
				<-locked
				return s.KvPrewrite(ctx, req)
			}
			req.LockTtl = 1
			resp, err := s.KvPrewrite(ctx, req)
			if err != nil || resp.RegionError == nil {
				signal()
			}
			return resp, err
		}}
		require.ErrorAs(t, commitWithCheck(t, cluster, hook, "a", "z"), new(*kvclient.KeyExistsError))
		require.Equal(t, "old", get(t, c, "a"))
	})

	t.Run("the key is written between a commit and its repetition", func(t *testing.T) {
		lost := false
		hook := prewriteHook{prewrite: func(ctx context.Context, s kvclient.Store, req *kvrpcpb.PrewriteRequest) (
			*kvrpcpb.PrewriteResponse, error,
		) {
			resp, err := s.KvPrewrite(ctx, req)
			if lost || resp.GetOnePcCommitTs() == 0 {
				return resp, err
			}
			lost = true
			put(t, c, "m", "other")
			return nil, errLost
		}}
		assert.NoError(t, commitWithCheck(t, cluster, hook, "n", "m"))
		require.True(t, lost)
		require.Equal(t, "new", get(t, c, "n"))
	})
}
