package kvclient

import (
	"context"
	"iter"
	"slices"
	"time"
)

// regionsForOnePhase returns the regions that one store must lead to commit the transaction in one phase, or nil if no store could.
// A region may occur several times. It uses the memory of room.
func (cm *committer) regionsForOnePhase(ctx context.Context, bo *Backoff, batches []itemBatch, room []*Region) ([]*Region, error) {
	if cm.buf.bytes > wholeBytesMax || !cm.onePC && !cm.mayValidateInStore() {
		return nil, nil
	}
	for _, b := range batches {
		room = append(room, b.region)
	}
	for _, read := range cm.storeReads() {
		r, err := cm.c.regions.locateFirst(ctx, bo, KeyRange{read.Start, read.End})
		if err != nil {
			return nil, err
		}
		room = append(room, r)
	}
	return room, nil
}

// haveOneLeader reports whether there are regions, and one store leads them all.
func haveOneLeader(regions []*Region) bool {
	return len(regions) > 0 &&
		!slices.ContainsFunc(regions, func(r *Region) bool { return r.Leader.GetStoreId() != regions[0].Leader.GetStoreId() })
}

// reportRegions passes the result of regionsForOnePhase to the local store, so that those regions can be colocated.
func (cm *committer) reportRegions(regions []*Region, batches []itemBatch) {
	local := &cm.c.opts.LocalStore
	if len(regions) < 2 || !cm.opts.MultiRegionCommit || local.NoteCommitRegions == nil && local.NoteMultiRegionCommit == nil {
		return
	}
	ids := make([]uint64, len(regions))
	for i, r := range regions {
		ids[i] = r.Meta.Id
	}
	slices.Sort(ids)
	if ids = slices.Compact(ids); len(ids) < 2 || len(ids) > wholeRegionsMax {
		return
	}
	if local.NoteCommitRegions != nil {
		local.NoteCommitRegions(ids, keysOf(cm.buf, batches))
		cm.c.refreshReplicas(regions)
	}
	if local.NoteMultiRegionCommit != nil {
		for _, id := range ids {
			local.NoteMultiRegionCommit(id)
		}
	}
}

// keysOf returns the keys of batches, each with the ID of its region.
func keysOf(buf *buffer, batches []itemBatch) iter.Seq2[uint64, []byte] {
	return func(yield func(uint64, []byte) bool) {
		for _, b := range batches {
			for _, item := range b.items {
				if !yield(b.region.Meta.Id, buf.entries[item].key) {
					return
				}
			}
		}
	}
}

// replicaRefreshInterval limits the rate at which refreshReplicas makes a client ask the placement driver.
const replicaRefreshInterval = 100 * time.Millisecond

// refreshReplicas drops regions from the cache if only their followers seem to rule out a one-phase commit. No request fails
// when a follower moves, so the cache would never learn that they have been colocated.
func (c *Client) refreshReplicas(regions []*Region) {
	differs := func(r *Region) bool { return !r.sharesStores(regions[0]) }
	if !haveOneLeader(regions) || !slices.ContainsFunc(regions, differs) || c.replicaRefresh.active(c.opts.Now) {
		return
	}
	c.replicaRefresh.begin(c.opts.Now().Add(replicaRefreshInterval))
	for _, r := range regions {
		c.regions.drop(r)
	}
}
