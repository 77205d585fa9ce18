package kvclient

import (
	"context"

	"golang.org/x/sync/errgroup"

	"github.com/scree-db/scree/internal/net/mux"
)

// The requests of an operation are batched by store if there are at most batchedRequestsMax of them, with batchedKeysMax keys in
// all.
const batchedRequestsMax, batchedKeysMax = 32, 1024

// regionRequest is the part of an operation that goes to one region in one request.
type regionRequest interface {
	target() *Region
	size() int // in keys
}

// fanOut runs do on requests concurrently, and cancels the others when one fails. Those of a small operation all start at once, and
// each store gets its share in one message. They then also share a round of replication and a sync.
func fanOut[R regionRequest](
	ctx context.Context, c *router, bo *Backoff, all []R, do func(context.Context, *Backoff, R) error,
) error {
	if len(all) == 1 {
		return do(ctx, bo, all[0])
	}
	g, ctx := errgroup.WithContext(ctx)
	keys, perStore := 0, map[uint64]int{}
	for _, r := range all {
		keys += r.size()
		perStore[r.target().Leader.GetStoreId()]++
	}
	batches := map[uint64]context.Context{}
	if len(all) > batchedRequestsMax || keys > batchedKeysMax {
		g.SetLimit(c.opts.Concurrency)
	} else {
		for store, n := range perStore {
			batches[store] = mux.WithBatch(ctx, n)
		}
	}
	for _, r := range all {
		call, batched := batches[r.target().Leader.GetStoreId()]
		if !batched {
			call = ctx
		}
		g.Go(func() error { return do(call, bo.Fork(), r) })
	}
	return g.Wait()
}

func (b batch) target() *Region     { return b.region }
func (b batch) size() int           { return len(b.keys) }
func (b itemBatch) target() *Region { return b.region }

// size counts a long value as the keys that would have its bytes.
func (b itemBatch) size() int { return max(len(b.items), b.bytes>>10) }
