package txn

import (
	"context"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/storage/kvclient"
)

// commitCounter is a dialer that counts a client's commit requests, the second phase of two-phase commit.
type commitCounter struct {
	kvclient.Dialer
	n atomic.Int64
}

type countingStore struct {
	kvclient.Store
	n *atomic.Int64
}

func (d *commitCounter) Dial(ctx context.Context, addr string) (kvclient.Store, error) {
	s, err := d.Dialer.Dial(ctx, addr)
	return countingStore{s, &d.n}, err
}

func (s countingStore) KvCommit(ctx context.Context, req *kvrpcpb.CommitRequest) (*kvrpcpb.CommitResponse, error) {
	s.n.Add(1)
	return s.Store.KvCommit(ctx, req)
}

// TestOnePhaseOverRegions checks that transactions commit in one phase across regions whose only replica is on the same store. The
// transactions use early lock release, and readers must see all counters change atomically.
func TestOnePhaseOverRegions(t *testing.T) {
	t.Parallel()
	ctx, cluster := context.Background(), startCluster(t, 1)
	dialer := &commitCounter{Dialer: cluster.Dialer()}
	c := kvclient.New(cluster.Placement(), dialer, kvclient.Options{})
	t.Cleanup(func() { require.NoError(t, c.Close()) })
	counters := []string{"a", "h", "p"}
	require.NoError(t, c.Split(ctx, keys("h", "p")))
	put(t, c, "a", "0", "h", "0", "p", "0") // it may take two phases, because the regions are new
	unlocked(t, c)
	dialer.n.Store(0)

	increment := func() {
		txn := beginPessimistic(t, c)
		txn.Internal().AcceptEarlyLocks()
		for _, key := range counters {
			require.NoError(t, txn.LockRead(ctx, keys(key), time.Minute))
			val, err := txn.Get(ctx, []byte(key))
			require.NoError(t, err)
			n, err := strconv.Atoi(string(val))
			require.NoError(t, err)
			require.NoError(t, txn.Set([]byte(key), []byte(strconv.Itoa(n+1))))
		}
		require.NoError(t, txn.Commit(ctx))
	}
	const workers, rounds = 8, 30
	var writers, readers sync.WaitGroup
	done := make(chan struct{})
	for range workers {
		writers.Go(func() {
			for range rounds {
				increment()
			}
		})
	}
	for range 2 {
		readers.Go(func() {
			for {
				got, err := begin(t, c).BatchGet(ctx, keys(counters...))
				require.NoError(t, err)
				require.Equal(t, [2]string{string(got["a"]), string(got["a"])}, [2]string{string(got["h"]), string(got["p"])})
				select {
				case <-done:
					return
				default:
				}
			}
		})
	}
	writers.Wait()
	close(done)
	readers.Wait()
	for _, key := range counters {
		require.Equal(t, strconv.Itoa(workers*rounds), get(t, c, key))
	}
	require.Zero(t, dialer.n.Load())
}
