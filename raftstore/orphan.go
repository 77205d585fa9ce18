package raftstore

import (
	"bytes"
	"math"

	"github.com/pingcap/kvproto/pkg/metapb"
	"github.com/pingcap/kvproto/pkg/pdpb"
)

// An orphan is a peer that missed its own removal, and whose region has since been merged into another. The placement driver has
// forgotten the region's ID, and the stores that saw the merge may be unknown to the peer. Only the regions that now have its keys
// show that it is obsolete. Until it is removed, it keeps new replicas of those keys off its store.
//
// Invariant: no source is removed while a target on this store may still apply its CommitMerge. Every peer of a source has
// PrepareMerge in its log before CommitMerge is proposed, so a peer without one is part of no merge.

// removeIfOrphan destroys the peer if other regions have taken all its keys. The placement driver does not know region, which is
// the peer's descriptor.
func (p *peer) removeIfOrphan(region *metapb.Region) {
	successors, err := p.store.placement.ScanRegions(p.store.sup.ctx, region.StartKey, region.EndKey)
	if err != nil {
		p.store.log.Debug("cannot ask for the regions of a key range", "region", p.regionID, "err", err)
		return
	}
	if !isSuperseded(region, successors, p.store.cfg.StoreID) {
		return
	}
	p.loop.post(func(l *writeLoop) {
		if p.stopped || p.region.Load() != region || p.hasUnapplied() {
			return
		}
		targets, err := p.mergeTargets()
		if err != nil {
			l.store.sup.fail(err)
			return
		}
		for _, target := range targets {
			if l.mayTakeSource(target) {
				return
			}
		}
		l.destroy(p, region.RegionEpoch.ConfVer)
	})
}

// isSuperseded reports whether successors, in key order, are newer than region and cover it. A voter on the store counts against
// that, because it may be the result of a split or merge that the store has yet to apply. A learner may be one that cannot be
// created because of region.
func isSuperseded(region *metapb.Region, successors []*pdpb.Region, storeID uint64) bool {
	next := region.StartKey
	for _, s := range successors {
		r := s.GetRegion()
		if here := peerOnStore(r, storeID); here != nil && here.Role != metapb.PeerRole_Learner {
			return false
		}
		if r.Id == region.Id || r.RegionEpoch.GetVersion() <= region.RegionEpoch.Version || bytes.Compare(r.StartKey, next) > 0 {
			return false
		}
		if next = r.EndKey; len(next) == 0 || len(region.EndKey) > 0 && bytes.Compare(next, region.EndKey) >= 0 {
			return true
		}
	}
	return false
}

// mergeTargets returns the targets of the merge that the peer is prepared for, and of those in the unapplied part of its log.
func (p *peer) mergeTargets() (targets []*metapb.Region, err error) {
	if m := p.merge.prepared.Load(); m != nil {
		targets = append(targets, m.Target)
	}
	last, err := p.log.LastIndex()
	if err != nil || last <= p.appliedIndex {
		return targets, err
	}
	entries, err := p.log.Entries(p.appliedIndex+1, last+1, math.MaxUint64)
	if err != nil {
		return nil, err
	}
	for i := range entries {
		if kindOf(&entries[i]) != kindPrepareMerge {
			continue
		}
		target, _, err := decodeMerge(entries[i].Data[headerBytes:])
		if err != nil {
			return nil, err
		}
		targets = append(targets, target)
	}
	return targets, nil
}
