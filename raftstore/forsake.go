package raftstore

import (
	"fmt"
	"slices"

	"github.com/pingcap/kvproto/pkg/metapb"
	"github.com/pingcap/kvproto/pkg/raft_serverpb"
	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
)

// Replicas whose majority is lost for good elect no leader. Forsake has them go on without the lost ones:
//
//	the lost peers leave raft's configuration, in the memory of the others -> these, or the only one, elect a leader
//	the leader commits all that is in its log, and removes the lost peers by entries, as it would remove any
//
// What the lost peers alone had is gone. A crash before the removal is in the log takes all of it back, and Forsake is to be called again.
// Nobody may call it while the lost peers live: they could go on without these.

// Orphans lists the regions here that have no leader, as most of their voters are on lost stores.
func (s *Store) Orphans(lost []uint64) (orphans []*metapb.Region) {
	for _, p := range s.regions.sortedPeers() {
		if region := p.region.Load(); p.role.Load().leader == nil && LacksMajority(region, lost) {
			orphans = append(orphans, region)
		}
	}
	return orphans
}

// LacksMajority reports whether a region has voters on other stores than the lost ones, but too few to elect a leader. Between two
// configurations that takes a majority of both, and those of the next one go on.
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

// Forsake has the peer of a region go on without those on lost stores, if it lacks a majority with them.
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
		s.log.Warn("a region goes on without the majority of its replicas", "region", region, "lost", lost, "applied", p.appliedIndex, "last", last)
		p.forsaken = lost
		p.dropForsaken()
		p.campaign()
		l.touch(p)
	})
}

// dropForsaken takes the lost peers out of raft's configuration, where entries of the log may have put them back.
func (p *peer) dropForsaken() {
	lost := p.lostPeers()
	if len(lost) == 0 {
		return
	}
	joint := len(p.rn.Status().Config.Voters[1]) > 0
	if joint { // raft removes nobody meanwhile. The leader is to end that state by an entry all the same
		p.rn.ApplyConfChange(raftpb.ConfChangeV2{})
		defer p.rn.ApplyConfChange(raftpb.ConfChangeV2{Transition: raftpb.ConfChangeTransitionJointExplicit})
	}
	for _, m := range lost {
		p.rn.ApplyConfChange(raftpb.ConfChange{Type: raftpb.ConfChangeRemoveNode, NodeID: m.Id})
	}
}

// lostPeers are the peers on forsaken stores that the region still has.
func (p *peer) lostPeers() (lost []*metapb.Peer) {
	if p.forsaken == nil {
		return nil
	}
	for _, m := range p.region.Load().GetPeers() {
		if slices.Contains(p.forsaken, m.StoreId) {
			lost = append(lost, m)
		}
	}
	return lost
}

// removeForsaken has the leader remove the lost peers from the region, one after another.
func (p *peer) removeForsaken() {
	lost := p.lostPeers()
	switch {
	case len(lost) == 0:
		p.forsaken = nil
	case p.changing != p.term:
		p.proposeChange(p.region.Load(), memberChange{peerID: lost[0].Id, storeID: lost[0].StoreId, change: removePeer})
	}
}

// Create makes a region without data, in a range of which no store has a replica any more. Calls follow one another.
func (s *Store) Create(region *metapb.Region) error {
	if peerOnStore(region, s.cfg.StoreID) == nil || region.RegionEpoch == nil {
		return fmt.Errorf("raftstore: create: region %d has no epoch, or no peer on store %d", region.GetId(), s.cfg.StoreID)
	}
	if s.regions.overlaps(region.StartKey, region.EndKey, 0) || !s.regions.reserve(region) {
		return fmt.Errorf("raftstore: create: the range of region %d is taken", region.Id)
	}
	log, err := s.disk.createDurably(region)
	if err != nil {
		s.regions.release(region.Id, nil)
		return fmt.Errorf("raftstore: create: %w", err)
	}
	state := regionState{RegionLocalState: raft_serverpb.RegionLocalState{Region: region}, at: applied{initialIndex, initialTerm}}
	s.router.loopOf(region.Id).post(func(l *writeLoop) {
		if err := s.load(state, log); err != nil {
			s.sup.fail(err)
			return
		}
		l.wakeUp(l.peers[region.Id])
	})
	return nil
}
