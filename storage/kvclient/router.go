package kvclient

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"

	"github.com/pingcap/kvproto/pkg/errorpb"
	"github.com/pingcap/kvproto/pkg/metapb"

	"github.com/scree-db/scree/internal/waits"
)

// router routes requests to regions, and retries with back-off after region errors and connection failures. A Client has one router
// per key encoding. It is safe for concurrent use: its fields are constant or atomic, and the caches have their own locks.
type router struct {
	opts    Options
	stores  *stores
	regions *regionCache
	metrics *metrics

	sleepers, lockSleepers atomic.Int64 // see sleepersOf
}

// onRegionError updates the region cache after a region error, and backs off if the error calls for it. If it returns nil, the
// caller locates the region again and retries.
func (c *router) onRegionError(ctx context.Context, bo *Backoff, r *Region, e *errorpb.Error) error {
	c.metrics.regionErrors.WithLabelValues(regionErrorName(e)).Inc()
	cause := fmt.Errorf("region %d: %s", r.Meta.Id, e)
	switch {
	case e.NotLeader != nil:
		if e.NotLeader.Leader.GetId() != 0 {
			c.regions.setLeader(r, e.NotLeader.Leader)
			return bo.hint(ctx, backoffLeader, cause)
		}
		c.regions.drop(r)
		return bo.wait(ctx, backoffLeader, cause)
	case e.EpochNotMatch != nil:
		return c.onEpochNotMatch(ctx, bo, r, e.EpochNotMatch, cause)
	case e.ServerIsBusy != nil:
		return bo.wait(ctx, backoffBusy, cause)
	case e.DiskFull != nil:
		return &DiskFullError{Stores: e.DiskFull.StoreId}
	case e.StoreNotMatch != nil:
		c.stores.forget(r.Leader.GetStoreId())
	case e.RaftEntryTooLarge != nil:
		return cause
	case e.FlashbackInProgress != nil:
		return fmt.Errorf("%w: %w", ErrInFlashback, cause)
	case e.FlashbackNotPrepared != nil:
		return fmt.Errorf("%w: %w", errNotInFlashback, cause)
	case e.StaleCommand != nil, e.MaxTimestampNotSynced != nil, e.ReadIndexNotReady != nil,
		e.ProposalInMergingMode != nil, e.DataIsNotReady != nil:
		return bo.wait(ctx, backoffRegion, cause)
	case e.RegionNotInitialized != nil: // a replica without data is not the leader, and may wait long for its snapshot
		c.regions.nextPeer(r)
		return bo.wait(ctx, backoffRegion, cause)
	}
	c.regions.drop(r)
	return bo.wait(ctx, backoffRegion, cause)
}

// onEpochNotMatch replaces r in the cache with the regions that the store reports for its range.
func (c *router) onEpochNotMatch(ctx context.Context, bo *Backoff, r *Region, e *errorpb.EpochNotMatch, cause error) error {
	c.regions.drop(r)
	if len(e.CurrentRegions) == 0 {
		return bo.wait(ctx, backoffRegion, cause)
	}
	for _, meta := range e.CurrentRegions {
		fresh, err := c.regions.keys.region(meta, leaderOn(meta, r.Leader.GetStoreId()))
		if err == nil {
			c.regions.insert(fresh)
		}
	}
	// Always back off: the client would spin if the store reported the same epoch that it has just rejected.
	return bo.wait(ctx, backoffLeader, cause)
}

func leaderOn(meta *metapb.Region, store uint64) *metapb.Peer {
	for _, p := range meta.Peers {
		if p.StoreId == store {
			return p
		}
	}
	return nil
}

func unavailable(key []byte, err error) error {
	if err == nil {
		return nil
	}
	var spent *budgetError
	if errors.As(err, &spent) {
		return &RegionUnavailableError{Key: key, Cause: err}
	}
	return err
}

// send sends a request to the region of key and retries until it gets through. do returns the response's region error, or the error
// of the call, which is retried unless it is permanent.
func (c *router) send(ctx context.Context, bo *Backoff, key []byte, do func(Store, *Region) (*errorpb.Error, error)) error {
	for {
		r, err := c.regions.locate(ctx, bo, key)
		if err != nil {
			return err
		}
		if done, err := c.sendTo(ctx, bo, r, do); done || err != nil {
			return unavailable(key, err)
		}
	}
}

// sendTo makes one attempt on r. done reports that the request got through. If done is false and err is nil, the caller must locate
// the region again and retry.
func (c *router) sendTo(
	ctx context.Context, bo *Backoff, r *Region, do func(Store, *Region) (*errorpb.Error, error),
) (done bool, err error) {
	if c.stores.isSlow(r.Leader.GetStoreId()) && c.opts.Now().Sub(r.since) > replicasAgeMax {
		c.regions.drop(r) // the leader has probably moved, and the slow store would take long to say so
		return false, nil
	}
	defer waits.EnterStore(ctx, r.Leader.GetStoreId()).Leave()
	st, err := c.stores.get(ctx, r.Leader.GetStoreId())
	if err != nil {
		return false, c.onStoreError(ctx, bo, r, err)
	}
	begin := c.opts.Now()
	regionErr, err := do(st, r)
	c.took(c.metrics.requests, begin)
	switch {
	case err != nil:
		return false, c.onStoreError(ctx, bo, r, err)
	case regionErr != nil:
		return false, c.onRegionError(ctx, bo, r, regionErr)
	}
	return true, nil
}

// permanent marks an error that must not be retried.
type permanent struct{ error }

func (p permanent) Unwrap() error { return p.error }

// Permanent marks an error of a Call so that it is returned to the caller without a retry.
func Permanent(err error) error { return permanent{err} }

func isPermanent(err error) bool {
	_, ok := err.(permanent) //nolint:errorlint // a wrapped mark belongs to another request
	return ok
}

func (c *router) onStoreError(ctx context.Context, bo *Backoff, r *Region, err error) error {
	if isPermanent(err) {
		return errors.Unwrap(err)
	}
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	c.stores.forget(r.Leader.GetStoreId())
	c.regions.nextPeer(r)
	return bo.wait(ctx, backoffStore, err)
}

// batch is the keys of an operation that belong to one region.
type batch struct {
	region *Region
	keys   [][]byte
}

// group splits ascending keys by region.
func (c *router) group(ctx context.Context, bo *Backoff, keys [][]byte) ([]batch, error) {
	var out []batch
	for len(keys) > 0 {
		r, err := c.regions.locateFirst(ctx, bo, KeyRange{keys[0], keys[len(keys)-1]})
		if err != nil {
			return nil, err
		}
		n := r.prefix(keys)
		out = append(out, batch{r, keys[:n]})
		keys = keys[n:]
	}
	return out, nil
}

// eachRegion splits ascending keys by region and into batches of at most limit keys, and runs do on the batches concurrently. do
// handles region errors itself, by calling eachRegion again for its keys.
func (c *router) eachRegion(
	ctx context.Context, bo *Backoff, keys [][]byte, limit int, do func(context.Context, *Backoff, batch) error,
) error {
	if len(keys) == 0 {
		return nil
	}
	first, err := c.regions.locateFirst(ctx, bo, KeyRange{keys[0], keys[len(keys)-1]})
	if err != nil {
		return err
	}
	n := first.prefix(keys)
	if n == len(keys) && n <= limit {
		return do(ctx, bo, batch{first, keys})
	}
	groups, err := c.group(ctx, bo, keys[n:])
	if err != nil {
		return err
	}
	var pieces []batch
	for _, b := range append([]batch{{first, keys[:n]}}, groups...) {
		for piece := range slices.Chunk(b.keys, limit) {
			pieces = append(pieces, batch{b.region, piece})
		}
	}
	return fanOut(ctx, c, bo, pieces, do)
}
