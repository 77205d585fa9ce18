package raftstore

import (
	"errors"
	"math"
	"sync"

	"github.com/pingcap/kvproto/pkg/metapb"
	"github.com/pingcap/kvproto/pkg/raft_serverpb"
)

// The end of a source. Its peers are removed where the target's peers apply the merge. A peer whose store was without a peer of the
// target by then hears of it when it asks others for their votes (writeLoop.onMerged).

// mergedAway are the peers of sources whose logs are still there.
type mergedAway struct {
	mu    sync.Mutex
	peers []*peer
}

func (m *mergedAway) add(peers ...*peer) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.peers = append(m.peers, peers...)
}

func (m *mergedAway) take() []*peer {
	m.mu.Lock()
	defer m.mu.Unlock()
	peers := m.peers
	m.peers = nil
	return peers
}

// buryMerged removes the logs of merged regions whose end is durable in the data. With flush it sees to it that the others' will be.
func (mg *merger) buryMerged(flush bool) {
	byLoop, early := map[*writeLoop][]*peer{}, []*peer(nil)
	for _, p := range mg.mergedAway.take() {
		raw, err := mg.data.GetDurable(cfLocal, regionStateKey(p.regionID))
		if err != nil {
			mg.log.Warn("cannot determine whether a merge is durable", "region", p.regionID, "err", err)
		}
		if err == nil && isMergedAway(raw) {
			byLoop[p.loop] = append(byLoop[p.loop], p)
		} else {
			early = append(early, p)
		}
	}
	mg.mergedAway.add(early...)
	for _, l := range mg.router.writeLoops {
		if peers := byLoop[l]; peers != nil {
			l.post(func(l *writeLoop) { l.buryAll(peers) })
		}
	}
	if flush && len(early) > 0 {
		if err := mg.data.AsyncFlush(); err != nil {
			mg.log.Warn("cannot flush to finish merges", "err", err)
		}
	}
}

// isMergedAway tells whether a region's state is that of one whose keys another region has.
func isMergedAway(state []byte) bool {
	st, err := decodeLocalState(state)
	return err == nil && st.State == raft_serverpb.PeerState_Tombstone
}

// buryAll replaces the logs of merged regions by tombstones, in one synced batch, and then removes what the data says of them.
func (l *writeLoop) buryAll(peers []*peer) {
	s := l.store
	ids := make([]uint64, len(peers))
	for i, p := range peers {
		ids[i] = p.regionID
		if err := s.disk.writeMergeTombstone(l.batch, p.log, p.region.Load(), p.merge.prepared.Load(), p.born.Load()); err != nil {
			s.sup.fail(err)
			return
		}
		delete(l.peers, p.regionID)
	}
	if err := errors.Join(l.commit(), s.disk.deleteMergedState(ids...)); err != nil {
		s.sup.fail(err)
	}
}

// tellMerged tells a peer that its region has been merged into another.
func (l *writeLoop) tellMerged(msg *raft_serverpb.RaftMessage, target *metapb.Region) {
	l.store.transport.Send(&raft_serverpb.RaftMessage{
		RegionId: msg.RegionId, FromPeer: msg.ToPeer, ToPeer: msg.FromPeer, IsTombstone: true, MergeTarget: target,
		RegionEpoch: &metapb.RegionEpoch{ConfVer: math.MaxUint64, Version: math.MaxUint64},
	})
}

// onMerged removes a peer whose region was merged into target, unless the target's peer here has still to take its data.
func (l *writeLoop) onMerged(p *peer, target *metapb.Region) {
	if l.mayTakeSource(target) {
		return
	}
	confVer := uint64(0)
	if r := p.region.Load(); r != nil {
		confVer = r.RegionEpoch.ConfVer
	}
	l.destroy(p, confVer)
}

// mayTakeSource reports whether the peer of target on this store may still apply a CommitMerge at the epoch of target.
func (l *writeLoop) mayTakeSource(target *metapb.Region) bool {
	if peerOnStore(target, l.store.cfg.StoreID) == nil {
		return false
	}
	if t := l.store.regions.get(target.Id); t != nil && t.initialized() {
		at := t.region.Load().RegionEpoch
		return isBehind(at, target.RegionEpoch) || sameEpoch(at, target.RegionEpoch)
	}
	m, err := l.store.disk.loadTombstone(target)
	return err != nil || m == nil // a split will make it
}
