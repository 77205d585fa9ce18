package node

import (
	"bytes"
	"context"
	"slices"
	"sort"

	"github.com/pingcap/kvproto/pkg/metapb"

	"github.com/scree-db/scree/raftstore"
	"github.com/scree-db/scree/server/pd/cluster"
)

// salvageOutdated finds the last replicas of regions that overlap newer regions on other stores, as after a missed split. The
// placement driver would never accept them, so it replaces each by regions for the keys that no newer one covers. It returns the
// ids of all such replicas.
func (s *Store) salvageOutdated(lost []uint64) (outdated map[uint64]bool, err error) {
	if len(s.raft.SoleSurvivors(lost)) == 0 {
		return nil, nil
	}
	ctx, cancel := context.WithTimeout(s.ctx, heartbeatTimeout)
	defer cancel()
	elsewhere, err := s.regionsLedElsewhere(ctx)
	if err != nil {
		return nil, err
	}
	outdated = map[uint64]bool{}
	for _, region := range s.raft.SoleSurvivors(lost) { // after the scan, so that a region's own splits are not newer than it
		newer := newerOverlaps(region, elsewhere)
		if len(newer) == 0 {
			continue
		}
		outdated[region.Id] = true
		if err := s.salvage(region, newer, lost); err != nil {
			return nil, err
		}
	}
	return outdated, nil
}

// regionsLedElsewhere returns, in key order, the regions whose last known leader is on another store.
func (s *Store) regionsLedElsewhere(ctx context.Context) (list []*metapb.Region, err error) {
	const pageSize = 1024
	for start := []byte(nil); ; {
		page, err := s.opts.PD.ScanRegions(ctx, start, nil, pageSize)
		if err != nil {
			return nil, err
		}
		for _, r := range page {
			if start = r.Region.EndKey; r.Leader.GetStoreId() != s.id {
				list = append(list, r.Region)
			}
		}
		if len(page) < pageSize || len(start) == 0 {
			return list, nil
		}
	}
}

// newerOverlaps returns those of the sorted regions that overlap region and have a later version.
func newerOverlaps(region *metapb.Region, sorted []*metapb.Region) (newer []*metapb.Region) {
	first := sort.Search(len(sorted), func(i int) bool { return cluster.EndsAfter(sorted[i].EndKey, region.StartKey) })
	for _, r := range sorted[first:] {
		if !cluster.EndsAfter(region.EndKey, r.StartKey) {
			break
		}
		if isNewer(r, region) {
			newer = append(newer, r)
		}
	}
	return newer
}

func isNewer(a, b *metapb.Region) bool {
	return a.GetRegionEpoch().GetVersion() > b.GetRegionEpoch().GetVersion()
}

// salvage replaces a replica by regions for the keys that the newer regions do not cover. They keep its version, so a newer
// replica that reports later takes precedence.
func (s *Store) salvage(region *metapb.Region, newer []*metapb.Region, lost []uint64) error {
	ctx, cancel := context.WithTimeout(s.ctx, heartbeatTimeout)
	defer cancel()
	parts := raftstore.Uncovered(region, newer)
	for i := 0; i < len(parts); { // scans omit the regions whose leader is unknown
		known, _, err := s.opts.PD.Region(ctx, parts[i].StartKey)
		if err != nil {
			return err
		}
		if !isNewer(known, region) {
			i++
			continue
		}
		newer = append(newer, known)
		slices.SortFunc(newer, func(a, b *metapb.Region) int { return bytes.Compare(a.StartKey, b.StartKey) })
		parts = raftstore.Uncovered(region, newer)
	}
	if len(parts) == 0 {
		if status, _ := s.raft.Region(region.Id); status.IsLeader { // a follower may yet catch up, or is removed as usual
			s.raft.Salvage(region, nil, lost)
		}
		return nil
	}
	for _, part := range parts {
		id, err := s.opts.PD.AllocID(ctx, 2)
		if err != nil {
			return err
		}
		part.Id, part.Peers = id, []*metapb.Peer{{Id: id + 1, StoreId: s.id}}
		part.RegionEpoch = &metapb.RegionEpoch{Version: region.RegionEpoch.GetVersion(), ConfVer: 1}
	}
	if err := s.reportComplete([]*metapb.Region{region}); err != nil {
		return err
	}
	s.raft.Salvage(region, parts, lost)
	return nil
}
