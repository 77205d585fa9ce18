package sampler

import (
	"context"
	"sync"
	"time"

	"github.com/pingcap/kvproto/pkg/kvrpcpb"

	"github.com/scree-db/scree/internal/overload"
	"github.com/scree-db/scree/internal/waits"
	"github.com/scree-db/scree/sql-gateway/connections"
)

// requestTimeout bounds each round of requests for a sample.
const requestTimeout = 300 * time.Millisecond

func withTimeout(ctx context.Context) (context.Context, context.CancelFunc) {
	return context.WithTimeout(ctx, overload.Stretch(requestTimeout))
}

type lockQueues interface {
	GetLockWaitInfo(context.Context, *kvrpcpb.GetLockWaitInfoRequest) (*kvrpcpb.GetLockWaitInfoResponse, error)
}

// findQueued changes the state of those sessions whose requests wait for a row lock inside a store.
func (s *Sampler) findQueued(ctx context.Context, running []connections.Session, now time.Time) {
	byTxn, stores := map[uint64]*connections.Session{}, map[uint64]bool{}
	for i, ses := range running {
		commits := ses.State == waits.Commit && now.Sub(ses.Since) >= remoteAfter // it may wait for a range lock
		if ses.StartTS != 0 && (commits || ses.State == waits.Store || ses.State == waits.RowLock && ses.Lock.Holder == 0) {
			byTxn[ses.StartTS] = &running[i]
			for _, id := range ses.Stores {
				stores[id] = true
			}
		}
	}
	ctx, cancel := withTimeout(ctx)
	defer cancel()
	var mu sync.Mutex
	var requests sync.WaitGroup
	for id := range stores {
		requests.Go(func() {
			var resp *kvrpcpb.GetLockWaitInfoResponse
			store, err := s.Client.Store(ctx, id)
			if queues, ok := store.(lockQueues); ok {
				resp, err = queues.GetLockWaitInfo(ctx, new(kvrpcpb.GetLockWaitInfoRequest))
			}
			if err != nil {
				s.Log.Debug("cannot read the lock waits of a store", "store", id, "err", err)
			}
			mu.Lock()
			defer mu.Unlock()
			for _, w := range resp.GetEntries() {
				if ses := byTxn[w.Txn]; ses != nil && (ses.Lock.Holder == 0 || w.WaitForTxn < ses.Lock.Holder) {
					ses.SetQueued(waits.Lock{Key: w.Key, Holder: w.WaitForTxn})
				}
			}
		})
	}
	requests.Wait()
}
