package kvclient

import (
	"context"
	"errors"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"github.com/pingcap/kvproto/pkg/metapb"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// conflictStore refuses the prewrite of one region, and records rollbacks.
type conflictStore struct {
	*stubCluster
	refused    int
	slow       int // the region whose prewrite never returns, or -1
	mu         sync.Mutex
	rolledBack []string
}

func (s *conflictStore) Dial(context.Context, string) (Store, error) { return s, nil }

func (s *conflictStore) KvPrewrite(ctx context.Context, r *kvrpcpb.PrewriteRequest) (*kvrpcpb.PrewriteResponse, error) {
	switch int(r.Context.RegionId) - 1 {
	case s.refused:
		time.Sleep(time.Millisecond) // the others come first
		return &kvrpcpb.PrewriteResponse{Errors: []*kvrpcpb.KeyError{{Conflict: &kvrpcpb.WriteConflict{}}}}, nil
	case s.slow:
		<-ctx.Done()
		return nil, ctx.Err()
	}
	return &kvrpcpb.PrewriteResponse{}, nil
}

func (s *conflictStore) KvBatchRollback(
	_ context.Context, r *kvrpcpb.BatchRollbackRequest,
) (*kvrpcpb.BatchRollbackResponse, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, key := range r.Keys {
		s.rolledBack = append(s.rolledBack, string(key))
	}
	return &kvrpcpb.BatchRollbackResponse{}, nil
}

func TestOnlyKeysThatMayBeLockedAreRolledBack(t *testing.T) {
	for _, test := range []struct {
		regions, refused, slow int
		want                   []string
	}{
		{1, 0, -1, nil},
		{3, 1, -1, []string{"k00000", "k00000b", "k00002", "k00002b"}},
		{2, 0, -1, []string{"k00000", "k00001", "k00001b"}}, // the primary decides
		{2, 0, 1, []string{"k00000", "k00001", "k00001b"}},  // a request without an answer may have locked them
	} {
		synctest.Test(t, func(t *testing.T) {
			s := &conflictStore{stubCluster: newStub(test.regions), refused: test.refused, slow: test.slow}
			for i, r := range s.regions {
				r.Peers[0].StoreId = uint64(i + 1)
			}
			c := New(stubPlacement{s.stubCluster}, s, Options{})
			txn, err := c.Begin(t.Context())
			require.NoError(t, err)
			for i := range test.regions {
				require.NoError(t, errors.Join(txn.Set(stubKey(i), []byte("v")), txn.Set(append(stubKey(i), 'b'), []byte("v"))))
			}
			require.ErrorAs(t, txn.Commit(t.Context()), new(*WriteConflictError))
			require.NoError(t, c.Close())
			require.ElementsMatch(t, test.want, s.rolledBack)
		})
	}
}

func TestFullBacklogSlowsItsCaller(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, begin := New(stubPlacement{newStub(1)}, nil, Options{Concurrency: 1}), time.Now()
		const keys = backlogMax/4 - requestWeight
		done := make(chan struct{})
		hang := func(ctx context.Context) {
			select {
			case <-done:
			case <-ctx.Done():
			}
		}
		for range 4 {
			c.addToBacklog(keys, hang)
		}
		c.addToBacklog(hugeTxn, hang)
		require.Zero(t, time.Since(begin))
		c.addToBacklog(1, hang)
		require.Equal(t, releaseMax, time.Since(begin))
		time.AfterFunc(time.Hour, func() { close(done) })
		c.addToBacklog(hugeTxn, hang)
		require.Equal(t, releaseMax+time.Hour, time.Since(begin))
		require.NoError(t, c.Close())
		require.Zero(t, c.backlog.Load()+c.hugeBacklog.Load())
	})
}

// slowPlacement takes a millisecond for each request, and counts them.
type slowPlacement struct {
	stubPlacement
	regionRequests, storeRequests atomic.Int64
}

func (p *slowPlacement) Region(ctx context.Context, key []byte) (*metapb.Region, *metapb.Peer, error) {
	p.regionRequests.Add(1)
	if time.Sleep(time.Millisecond); ctx.Err() != nil {
		return nil, nil, ctx.Err()
	}
	at := slices.IndexFunc(p.regions, func(r *metapb.Region) bool { return len(r.EndKey) == 0 || string(r.EndKey) > string(key) })
	return p.regions[at], p.regions[at].Peers[0], nil
}

func (p *slowPlacement) Store(ctx context.Context, id uint64) (*metapb.Store, error) {
	p.storeRequests.Add(1)
	time.Sleep(time.Millisecond)
	return p.stubPlacement.Store(ctx, id)
}

// A thousand readers of different keys ask once for each region and store. One that gives up fails no other.
func TestConcurrentLookupsShareRequests(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const regions = 10
		s := newStub(regions)
		p := &slowPlacement{stubPlacement: stubPlacement{s}}
		c := New(p, s, Options{})
		var readers sync.WaitGroup
		ctx, cancel := context.WithCancel(t.Context())
		readers.Go(func() {
			_, err := c.Snapshot(1).Get(ctx, stubKey(0))
			assert.ErrorIs(t, err, context.Canceled)
		})
		synctest.Wait()
		for i := range 1000 {
			readers.Go(func() {
				_, err := c.Snapshot(1).Get(t.Context(), append(stubKey(i%regions), byte(i/regions)))
				assert.NoError(t, err)
			})
		}
		synctest.Wait()
		cancel()
		readers.Wait()
		require.NoError(t, c.Close())
		require.EqualValues(t, 1+regions, p.regionRequests.Load())
		require.EqualValues(t, 1, p.storeRequests.Load())
	})
}

// The operations of a client that all fail make a bounded number of attempts together.
func TestRetriesHaveBudget(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const operations, period = 500, 10 * time.Second
		c := New(stubPlacement{newStub(1)}, nil, Options{Concurrency: 1})
		ctx, cancel := context.WithTimeout(t.Context(), period)
		defer cancel()
		var attempts atomic.Int64
		var all sync.WaitGroup
		for range operations {
			all.Go(func() {
				for bo := c.newBackoff(time.Hour); bo.wait(ctx, backoffLeader, errNoRegion) == nil; {
					attempts.Add(1)
				}
			})
		}
		all.Wait()
		require.NoError(t, c.Close())
		require.InEpsilon(t, retryRate*period.Seconds(), attempts.Load(), 0.3)
	})
}
