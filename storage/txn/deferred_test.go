package txn

import (
	"context"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"github.com/pingcap/kvproto/pkg/metapb"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/storage"
	"github.com/scree-db/scree/storage/storagetest"
)

// deferringStore is a replicated region that applies deferrable writes only when they are flushed.
type deferringStore struct {
	*storagetest.Store
	mu       sync.Mutex
	deferred []func()
}

type replicatedSnapshot struct{ storage.Snapshot }

func (s replicatedSnapshot) Region() *metapb.Region {
	r := *s.Snapshot.Region()
	r.Peers = append(slices.Clone(r.Peers), &metapb.Peer{Id: 8, StoreId: 9})
	return &r
}

func (s *deferringStore) Snapshot(ctx context.Context, at storage.Region, o storage.ReadOptions) (storage.Snapshot, error) {
	snap, err := s.Store.Snapshot(ctx, at, o)
	return replicatedSnapshot{snap}, err
}

func (s *deferringStore) Submit(at storage.Region, mods []storage.Modify, o storage.WriteOptions) (<-chan error, error) {
	if !o.Deferrable {
		return s.Store.Submit(at, mods, o)
	}
	outcome := make(chan error, 1)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.deferred = append(s.deferred, func() { outcome <- s.Write(context.Background(), at, mods, o) })
	return outcome, nil
}

func (s *deferringStore) FlushDeferred() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, write := range s.deferred {
		write()
	}
	s.deferred = nil
}

// A background commit is deferred for deferralMax, unless another transaction wants its key, before or after it has arrived.
func TestDeferredCommit(t *testing.T) {
	for _, c := range []struct {
		source, lockRequest string
		want                time.Duration
	}{
		{storage.BackgroundCommitSource, "", deferralMax},
		{storage.BackgroundCommitSource, "before", 0},
		{storage.BackgroundCommitSource, "after", 0},
		{"", "", 0},
	} {
		store, _ := newManager(t)
		synctest.Test(t, func(t *testing.T) {
			w, key := waitTest{t, NewManager(&deferringStore{Store: store}, NewConcurrency(), ManagerOptions{})}, []byte("a")
			prewritten, err := w.m.Prewrite(t.Context(), &kvrpcpb.PrewriteRequest{
				Context: storagetest.Context(), StartVersion: 10, PrimaryLock: key, LockTtl: 3000,
				Mutations: []*kvrpcpb.Mutation{{Op: kvrpcpb.Op_Put, Key: key, Value: []byte("v")}},
			})
			require.NoError(t, err)
			require.Empty(t, prewritten.Errors)
			begin := time.Now() // of the bubble's clock
			var requests sync.WaitGroup
			lock := func(when string) {
				if when == c.lockRequest {
					requests.Go(func() { require.Nil(t, w.lock(20, 60_000, "a")) })
				}
				synctest.Wait()
			}
			lock("before")
			requests.Go(func() {
				req := &kvrpcpb.CommitRequest{Context: storagetest.Context(), StartVersion: 10, CommitVersion: 11, Keys: [][]byte{key}}
				req.Context.RequestSource = c.source
				resp, err := w.m.Commit(t.Context(), req)
				require.NoError(t, err)
				require.Nil(t, resp.Error)
			})
			synctest.Wait()
			lock("after")
			requests.Wait()
			require.Equal(t, c.want, time.Since(begin), "%+v", c)
		})
	}
}
