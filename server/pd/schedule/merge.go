package schedule

import (
	"bytes"

	"github.com/pingcap/kvproto/pkg/metapb"
	"github.com/pingcap/kvproto/pkg/pdpb"

	"github.com/scree-db/scree/server/pd/cluster"
)

// This file implements the merge checker. It merges small regions, such as those of a dropped or shrunken table, into an adjacent
// region. All replicas of both regions must be healthy voters, so regions with learners are not merged. The source's replicas first
// move to the target's stores. The settings are those of TiKV's placement driver.

// BusyBytes is the volume of writes between two heartbeats (about a minute) at which a region is too busy to be merged: it benefits
// from having its own leader.
const BusyBytes = 1 << 20

// mergeRegion returns the operator that merges a region into an adjacent one, or the next preparatory step. hasTarget reports
// whether there is a merge target. If so, balancing must leave the region alone until the merge.
func (p planner) mergeRegion(r *cluster.Region) (op *operator, hasTarget bool) {
	t := p.mergeTarget(r)
	switch {
	case t == nil:
		return nil, false
	case p.runningMerges() >= p.cfg.MergeScheduleLimit:
		return nil, true
	case !onSameStores(r.Meta, t.Meta):
		op = p.colocate(r, t)
	case r.Leader.StoreId != t.Leader.StoreId:
		op = transferLeader("merge-region", r.PeerOn(t.Leader.StoreId))
		op.into = t.Meta.Id
	default:
		op = &operator{desc: "merge-region", command: &pdpb.RegionHeartbeatResponse{Merge: &pdpb.Merge{Target: t.Meta}}}
		op.into = t.Meta.Id
	}
	return op, true
}

// mergeTarget returns the adjacent region into which r should be merged, or nil if r should not be merged now.
func (p planner) mergeTarget(r *cluster.Region) *cluster.Region {
	if p.cfg.MergeScheduleLimit <= 0 || p.isPaused(MergeChecker) || r.Size > p.cfg.MaxMergeRegionSize || !p.mayMerge(r) ||
		p.Now.Sub(r.BusyAt) < p.cfg.SplitMergeInterval {
		return nil
	}
	for _, t := range []*cluster.Region{p.Regions.Next(r), p.Regions.FindPrev(r.Meta.StartKey)} {
		if t != nil && p.mayMerge(t) && r.Size+t.Size <= 2*p.cfg.MaxMergeRegionSize && !p.isActive(t) && p.moves[t.Meta.Id] == nil &&
			len(r.Meta.Peers) == len(t.Meta.Peers) && !p.isRequiredBoundary(sharedBoundary(r.Meta, t.Meta)) {
			return t
		}
	}
	return nil
}

// colocate moves one replica of r to a store of the merge target t.
func (p planner) colocate(r, t *cluster.Region) *operator {
	var from, to uint64
	for _, m := range r.Meta.Peers {
		if t.PeerOn(m.StoreId) == nil && (from == 0 || from == r.Leader.StoreId) {
			from = m.StoreId
		}
	}
	for _, m := range t.Meta.Peers {
		if to == 0 && p.canReceive(m.StoreId, p.Stores[m.StoreId], r) {
			to = m.StoreId
		}
	}
	if to == 0 || !p.mayMove(r, to) {
		return nil
	}
	op := p.moveReplica("merge-region", from, to)
	op.move.into = t.Meta.Id
	return op
}

// mayMerge reports whether a region can be the source or the target of a merge. Size 0 means that its store has not measured it
// yet. The regions of a large table stay as balanceTable has made them.
func (p planner) mayMerge(r *cluster.Region) bool {
	if r.Leader == nil || len(r.Learners) > 0 || r.Size == 0 || len(r.Down) > 0 || r.Meta.IsInFlashback ||
		p.Now.Sub(r.SplitAt) < p.cfg.SplitMergeInterval || p.isMergeTarget(r) || p.isEvicted(r.Leader.StoreId) {
		return false
	}
	for _, m := range r.Meta.Peers {
		s := p.Stores[m.StoreId]
		if !isVoter(m) || r.IsPending(m.Id) || s == nil || !p.Connected(s) {
			return false
		}
	}
	return p.largeTableOf(r) == nil
}

func onSameStores(a, b *metapb.Region) bool {
	for _, m := range a.Peers {
		if cluster.PeerOn(b, m.StoreId) == nil {
			return false
		}
	}
	return len(a.Peers) == len(b.Peers)
}

// awaitsMerge reports whether a merge operator is still valid: the target's leader is on the store where the source's leader is or
// will be, and, for the merge step itself, the target's epoch is unchanged.
func (p planner) awaitsMerge(op *operator, r *cluster.Region) bool {
	t := p.Regions.Get(op.into)
	if t == nil || t.Leader == nil {
		return false
	}
	if m := op.command.Merge; m != nil {
		return cluster.SameEpoch(t.Meta, m.Target) && t.Leader.StoreId == r.Leader.StoreId
	}
	return t.Leader.StoreId == op.to
}

// isMergeTarget reports whether an adjacent region is being merged into r.
func (p planner) isMergeTarget(r *cluster.Region) bool {
	for _, n := range []*cluster.Region{p.Regions.Next(r), p.Regions.FindPrev(r.Meta.StartKey)} {
		if n == nil {
			continue
		}
		if m := p.moves[n.Meta.Id]; m != nil && m.into == r.Meta.Id || p.isActive(n) && p.operators[n.Meta.Id].into == r.Meta.Id {
			return true
		}
	}
	return false
}

// runningMerges returns the number of active merge operators.
func (p planner) runningMerges() (n int) {
	for id, op := range p.operators {
		if r := p.Regions.Get(id); op.into != 0 && r != nil && p.isActive(r) {
			n++
		}
	}
	return n
}

// sharedBoundary returns the key at which two adjacent regions meet.
func sharedBoundary(a, b *metapb.Region) []byte {
	if len(a.EndKey) > 0 && bytes.Equal(a.EndKey, b.StartKey) {
		return a.EndKey
	}
	return a.StartKey
}

// isRequiredBoundary reports whether key must remain a region boundary.
func (p planner) isRequiredBoundary(key []byte) bool {
	return isKeyspaceBound(key) || p.Places.IsBound(key)
}

// isKeyspaceBound reports whether key is the start of an API V2 keyspace: the encoding of just a mode byte and a three-byte
// keyspace ID. Regions are never merged across keyspaces.
func isKeyspaceBound(key []byte) bool {
	const encoded, lastByte = 9, 0xFF - 4
	return len(key) == encoded && key[encoded-1] == lastByte && (key[0] == 'r' || key[0] == 'x')
}
