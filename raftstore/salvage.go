package raftstore

import (
	"bytes"
	"errors"
	"fmt"
	"slices"

	"github.com/pingcap/kvproto/pkg/metapb"
	"github.com/pingcap/kvproto/pkg/raft_serverpb"

	"github.com/scree-db/scree/raftstore/raftlog"
	"github.com/scree-db/scree/storage"
)

// The last replica of a region may have missed a split, of which some parts live on elsewhere. It cannot go on with its old range,
// but it has the only data of the other parts. Salvage replaces it by new regions for those, with the data in place:
//
//	stop and flush the peer -> clear the rest of its range -> replace its state by those of the parts, in one batch -> tombstone
//
// A crash before that batch brings the old peer back, and Salvage must be called again.

// SoleSurvivors returns the regions whose only voter outside the lost stores is on this store, and that no other store leads.
func (s *Store) SoleSurvivors(lost []uint64) (regions []*metapb.Region) {
	for _, p := range s.regions.sortedPeers() {
		if p.isSoleSurvivor(lost) {
			regions = append(regions, p.region.Load())
		}
	}
	return regions
}

func (p *peer) isSoleSurvivor(lost []uint64) bool {
	region, role := p.region.Load(), p.role.Load()
	isVoter := func(m *metapb.Peer) bool { return m != nil && m.Role != metapb.PeerRole_Learner }
	return (role.leader == nil || role.isLeader) && isVoter(peerByID(region, p.id)) &&
		!slices.ContainsFunc(region.Peers, func(m *metapb.Peer) bool {
			return m.Id != p.id && isVoter(m) && !slices.Contains(lost, m.StoreId)
		})
}

// Salvage asynchronously replaces the replica of one of the SoleSurvivors by parts: new regions within its range, in key order,
// with one peer on this store. Other data is deleted. It does nothing if the region has changed or has entries to apply.
func (s *Store) Salvage(region *metapb.Region, parts []*metapb.Region, lost []uint64) {
	p := s.regions.get(region.Id)
	if p == nil {
		return
	}
	p.loop.post(func(l *writeLoop) {
		if p.stopped || p.snapshots.applying != nil || p.region.Load() != region || !p.isSoleSurvivor(lost) || p.hasUnapplied() {
			return
		}
		s.log.Warn("unsafe recovery: replacing an outdated replica by regions for the keys that no other store has",
			"region", region.Id, "parts", len(parts), "applied", p.appliedIndex)
		l.retire(p, errPeerRemoved)
		m := mark{state: markTombstone, peerID: p.id, confVer: region.RegionEpoch.ConfVer}
		p.toApply(applyTask{p: p, destroy: &destruction{mark: m, parts: parts}})
	})
}

// finishSalvage replaces a peer that has stopped and whose data is flushed. m is its tombstone.
func (s *Store) finishSalvage(p *peer, m mark, parts []*metapb.Region) {
	logs, err := s.disk.replaceRegion(m.region, parts)
	if err != nil {
		s.sup.fail(fmt.Errorf("salvage region %d: %w", p.regionID, err))
		return
	}
	m.region = nil // the data stays
	p.loop.post(func(l *writeLoop) {
		l.bury(p, m)
		for _, part := range parts {
			if !s.regions.reserve(part) {
				s.sup.fail(fmt.Errorf("salvage region %d: the range of region %d is in use", p.regionID, part.Id))
				return
			}
		}
		s.sup.enqueue(func() { // a write loop must not wait for another one
			for i, part := range parts {
				s.startCreated(part, logs[i])
			}
		})
	})
}

// replaceRegion durably replaces a region by parts of it, and returns their logs.
func (rs *regionStorage) replaceRegion(old *metapb.Region, parts []*metapb.Region) (logs []*raftlog.Storage, err error) {
	if err := rs.cutCommitMapDurably(old, parts); err != nil {
		return nil, err
	}
	for _, rest := range Uncovered(old, parts) {
		err := rs.deleteObserved(allRecords(rest), func() error {
			return rs.data.Ingest(func(func(storage.CF, []byte, []byte) error) error { return nil }, dataRanges(rest))
		})
		if err != nil {
			return nil, err
		}
	}
	for _, part := range parts {
		log, err := rs.createLog(part.Id)
		if err != nil {
			return nil, err
		}
		logs = append(logs, log)
	}
	b := rs.data.NewBatch()
	for _, r := range localRanges(old.Id) {
		b.Delete(r.CF, r.Start)
	}
	for _, part := range parts {
		err = errors.Join(err, putRegion(b, part, initialApplied))
	}
	if err != nil {
		return nil, errors.Join(err, b.Close())
	}
	return logs, errors.Join(b.Commit(false), b.Close(), rs.data.Flush())
}

// Uncovered returns the key ranges of a region that none of the others covers, as regions that have only boundaries. The others
// must overlap the region and be sorted by start key.
func Uncovered(region *metapb.Region, others []*metapb.Region) (rest []*metapb.Region) {
	next := region.StartKey
	for _, o := range others {
		if bytes.Compare(next, o.StartKey) < 0 {
			rest = append(rest, &metapb.Region{StartKey: next, EndKey: o.StartKey})
		}
		if len(o.EndKey) == 0 {
			return rest
		}
		if bytes.Compare(next, o.EndKey) < 0 {
			next = o.EndKey
		}
	}
	if len(region.EndKey) == 0 || bytes.Compare(next, region.EndKey) < 0 {
		rest = append(rest, &metapb.Region{StartKey: next, EndKey: region.EndKey})
	}
	return rest
}

// startCreated starts the peer of a new region whose state is durable and whose range is reserved.
func (s *Store) startCreated(region *metapb.Region, log *raftlog.Storage) {
	state := regionState{RegionLocalState: raft_serverpb.RegionLocalState{Region: region}, at: initialApplied}
	s.router.loopOf(region.Id).post(func(l *writeLoop) {
		if err := s.load(state, log); err != nil {
			s.sup.fail(err)
			return
		}
		l.wakeUp(l.peers[region.Id])
	})
}
