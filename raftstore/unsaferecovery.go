package raftstore

import (
	"fmt"
	"math"
	"slices"

	"github.com/pingcap/kvproto/pkg/metapb"
	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
)

// Unsafe recovery. A region that has permanently lost a majority of its voters cannot elect a leader. Forsake restores its
// availability:
//
//	1. The survivors drop the lost peers from their in-memory raft configuration and elect a leader.
//	2. The leader commits its whole log, then removes the lost peers with ordinary configuration changes.
//
// Entries that only the lost peers had are gone. A crash before the removal reaches the log undoes step 1, and Forsake must be
// called again. It must not be called while the lost peers are alive, because they could form a second majority.

// Orphans returns the regions on this store that have no leader and whose quorum depends on the lost stores.
func (s *Store) Orphans(lost []uint64) (orphans []*metapb.Region) {
	for _, p := range s.regions.sortedPeers() {
		if region := p.region.Load(); p.role.Load().leader == nil && LacksMajority(region, lost) {
			orphans = append(orphans, region)
		}
	}
	return orphans
}

// CompleteTS returns the timestamp up to which this store's replicas of the regions have every commit. It is 0 if that is unknown
// for one of them, as after a restart. It must be read before Forsake: the safe timestamps of a new leader ignore what was lost.
func (s *Store) CompleteTS(regions []*metapb.Region) uint64 {
	least := uint64(math.MaxUint64)
	for _, r := range regions {
		status, _ := s.Region(r.Id)
		least = min(least, status.SafeTS)
	}
	return least
}

// LacksMajority reports whether a region has surviving voters, but too few to elect a leader. In a joint configuration an election
// needs a majority of both voter sets, and only voters of the incoming set count as survivors.
func LacksMajority(region *metapb.Region, lost []uint64) bool {
	cs := confState(region)
	alive := func(voters []uint64) (n int) {
		for _, id := range voters {
			if !slices.Contains(lost, peerByID(region, id).StoreId) {
				n++
			}
		}
		return n
	}
	next, last := alive(cs.Voters), alive(cs.VotersOutgoing)
	return next > 0 && (next <= len(cs.Voters)/2 || isJoint(region) && last <= len(cs.VotersOutgoing)/2)
}

// Forsake asynchronously starts unsafe recovery of a region's peer. It does nothing unless the peer has no leader and the region
// lacks a majority without the lost stores.
func (s *Store) Forsake(region uint64, lost []uint64) {
	p := s.regions.get(region)
	if p == nil {
		return
	}
	p.loop.post(func(l *writeLoop) {
		if p.stopped || p.leaderID != raft.None || !LacksMajority(p.region.Load(), lost) {
			return
		}
		last, _ := p.log.LastIndex()
		s.log.Warn("unsafe recovery: continuing without a majority of the region's replicas",
			"region", region, "lost", lost, "applied", p.appliedIndex, "last", last)
		p.members.beginRecovery(lost)
		p.owed.forgive()
		p.dropLostPeers()
		p.campaign()
		l.touch(p)
	})
}

// dropLostPeers removes the lost peers from raft's in-memory configuration. It must be repeated after applying a configuration
// change, which can add them again.
func (p *peer) dropLostPeers() {
	lost := p.members.lostPeers(p.region.Load())
	if len(lost) == 0 {
		return
	}
	joint := len(p.rn.Status().Config.Voters[1]) > 0
	if joint { // raft cannot remove peers in a joint configuration: leave it, then re-enter it for the leader to end by a log entry
		p.rn.ApplyConfChange(raftpb.ConfChangeV2{})
		defer p.rn.ApplyConfChange(raftpb.ConfChangeV2{Transition: raftpb.ConfChangeTransitionJointExplicit})
	}
	for _, m := range lost {
		p.rn.ApplyConfChange(raftpb.ConfChange{Type: raftpb.ConfChangeRemoveNode, NodeID: m.Id})
	}
}

// proposeLostPeerRemoval proposes the removal of one lost peer, unless a configuration change is pending. It ends unsafe recovery
// when no lost peer remains. Only the leader calls it.
func (p *peer) proposeLostPeerRemoval() {
	lost := p.members.lostPeers(p.region.Load())
	switch {
	case len(lost) == 0:
		p.members.endRecovery()
	case !p.members.changing(p.term):
		p.proposeChange(p.region.Load(), memberChange{peerID: lost[0].Id, storeID: lost[0].StoreId, change: removePeer})
	}
}

// Create creates an empty region for a key range that has lost all of its replicas. Calls must not be concurrent.
func (s *Store) Create(region *metapb.Region) error {
	if peerOnStore(region, s.cfg.StoreID) == nil || region.RegionEpoch == nil {
		return fmt.Errorf("raftstore: create: region %d has no epoch, or no peer on store %d", region.GetId(), s.cfg.StoreID)
	}
	if s.regions.overlaps(region.StartKey, region.EndKey, 0) || !s.regions.reserve(region) {
		return fmt.Errorf("raftstore: create: the range of region %d overlaps another region", region.Id)
	}
	log, err := s.disk.createDurably(region)
	if err != nil {
		s.regions.release(region.Id, nil)
		return fmt.Errorf("raftstore: create: %w", err)
	}
	s.startCreated(region, log)
	return nil
}
