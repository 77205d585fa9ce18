package schedule

import (
	"bytes"
	"cmp"
	"slices"
	"time"

	"github.com/pingcap/kvproto/pkg/pdpb"

	"github.com/scree-db/scree/codec/memcmp"
	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/server/hotspot"
	"github.com/scree-db/scree/server/pd/cluster"
)

// This file balances the leaders of each large table by themselves, so that all stores share a scan of it. Balancing by the totals
// of each store does that only for a table with many regions.
//
// A store that leads too much of a table hands a region to a store that stays within the tolerance with it. If none of its regions
// is small enough for that, the largest is split in half. A table thus gets few regions for each store. Each move narrows the gap
// between two stores, so balancing terminates. One step runs at a time for each table.
//
// Only regions that hold nothing but records of the table count. Gateways split off a large table's records when they first scan
// them.

const (
	// minTableBytes is the size from which a table is balanced by itself. minSplitBytes is the smallest region that is split for it.
	minTableBytes = 32 << 20
	minSplitBytes = 16 << 20
	// tableTolerance is the factor by which a store may exceed an equal share of a table.
	tableTolerance = 1.15
	// A table with more than tableRegionsPerStore regions for each store, or more than maxTableRegions, is left to general balancing.
	tableRegionsPerStore = 16
	maxTableRegions      = 256
	// sizeDelay is how long the stores get to report the sizes of regions after a split.
	sizeDelay = 5 * time.Second

	tableDesc      = "balance-table"
	tableSplitDesc = "split-table"
)

// largeTable is the set of regions that lie within the records of one table.
type largeTable struct {
	regions []*cluster.Region
	bytes   uint64
}

// recordRange returns the encoded bounds of the records that contain r. ok is false if r has other keys too.
func recordRange(r *cluster.Region) (start, end []byte, ok bool) {
	key, _, err := memcmp.DecodeBytes(r.Meta.StartKey, nil)
	if err != nil {
		return nil, nil, false
	}
	records := tablekey.RecordRange(tablekey.TableID(key))
	start, end = memcmp.AppendBytes(nil, records.Start), memcmp.AppendBytes(nil, records.End)
	return start, end, bytes.HasPrefix(key, records.Start) && !cluster.EndsAfter(r.Meta.EndKey, end)
}

// largeTableOf returns the table that r is a region of, or nil if there is none that is balanced by itself.
func (p planner) largeTableOf(r *cluster.Region) *largeTable {
	if len(p.Stores) < 2 {
		return nil
	}
	start, end, ok := recordRange(r)
	if !ok {
		return nil
	}
	t, most := &largeTable{}, min(tableRegionsPerStore*len(p.Stores), maxTableRegions)
	p.Regions.Ascend(start, func(next *cluster.Region) bool {
		if cluster.EndsAfter(next.Meta.EndKey, end) {
			return false
		}
		if bytes.Compare(next.Meta.StartKey, start) >= 0 {
			t.regions, t.bytes = append(t.regions, next), t.bytes+next.Size
		}
		return len(t.regions) <= most
	})
	if t.bytes < minTableBytes || len(t.regions) > most {
		return nil
	}
	return t
}

// tableShare is the part of a table that a store leads.
type tableShare struct {
	store uint64
	bytes uint64
}

// balanceTable returns the next step that evens out the leaders of t, if that concerns its region r.
func (p planner) balanceTable(r *cluster.Region, t *largeTable) *operator {
	if slices.ContainsFunc(t.regions, p.isUnsettled) || !p.mayLeave(r) {
		return nil
	}
	shares, from := p.tableShares(t), r.Leader.StoreId
	at := slices.IndexFunc(shares, func(s tableShare) bool { return s.store == from })
	if at < 0 {
		return nil
	}
	even := t.bytes / uint64(len(shares))
	limit := uint64(float64(even) * tableTolerance)
	if shares[at].bytes <= limit {
		return nil
	}
	// target returns a store to which a region of the same leader can move, or 0.
	target := func(r *cluster.Region) uint64 {
		switch {
		case r.Size < even/(2*tableRegionsPerStore): // not worth a move
			return 0
		case r.Size < minSplitBytes || p.isPaused(SplitChecker): // any clear improvement will do
			return p.tableTarget(r, shares, r.Size, max(limit, shares[at].bytes-r.Size/2))
		}
		return p.tableTarget(r, shares, r.Size, limit)
	}
	switch to := target(r); {
	case to != 0 && r.PeerOn(to) != nil:
		return transferLeader(tableDesc, r.PeerOn(to))
	case to != 0:
		stores := append(storeIDs(r, from), to)
		p.scatters[r.Meta.Id] = &scatter{desc: tableDesc, stores: stores, leader: to, since: p.Now, storeCount: len(p.Stores)}
		op, _ := p.scatterRegion(r)
		return op
	}
	// Splitting helps only if some store could take a part.
	if r.Size < minSplitBytes || p.isPaused(SplitChecker) || p.tableTarget(r, shares, 0, even) == 0 {
		return nil
	}
	for _, other := range t.regions {
		if other = p.votersOf(other); other.Leader.StoreId == from && p.mayLeave(other) && p.scatters[other.Meta.Id] == nil &&
			(other.Size > r.Size || target(other) != 0) {
			return nil
		}
	}
	return &operator{desc: tableSplitDesc, version: r.Meta.GetRegionEpoch().GetVersion(), command: &pdpb.RegionHeartbeatResponse{
		SplitRegion: &pdpb.SplitRegion{Policy: pdpb.CheckPolicy_APPROXIMATE},
	}}
}

// isUnsettled reports whether the leader or the size of a region is unknown or about to change.
func (p planner) isUnsettled(r *cluster.Region) bool {
	id := r.Meta.Id
	return r.Leader == nil || r.Size == 0 || p.Now.Sub(r.SplitAt) < sizeDelay ||
		p.isActive(r) || p.moves[id] != nil || p.isScattering(id)
}

// mayLeave reports whether the leader of a region may move for the sake of scans. One that is hot with writes or small reads is
// placed by balanceLoad or followWorkload.
func (p planner) mayLeave(r *cluster.Region) bool {
	if b := p.Loads.Of(r.Meta.Id); b != nil {
		small := *b
		if small.Read.Bytes = 0; small.Cost() >= hotspot.ReportMin && p.isHeavy(&small) {
			return false
		}
	}
	return p.isHealthy(r) && !p.isPinned(r)
}

// tableShares returns the shares of the stores that can lead regions, smallest first.
func (p planner) tableShares(t *largeTable) (shares []tableShare) {
	led := map[uint64]uint64{}
	for _, r := range t.regions {
		led[r.Leader.StoreId] += r.Size
	}
	for id, s := range p.Stores {
		if p.Connected(s) && s.Accepts() && !p.isEvicted(id) {
			shares = append(shares, tableShare{id, led[id]})
		}
	}
	slices.SortFunc(shares, func(a, b tableShare) int { return cmp.Or(cmp.Compare(a.bytes, b.bytes), cmp.Compare(a.store, b.store)) })
	return shares
}

// tableTarget returns a store that can lead r, and whose share plus size is at most limit, or 0. It prefers a store that has a
// replica.
func (p planner) tableTarget(r *cluster.Region, shares []tableShare, size, limit uint64) (to uint64) {
	for _, s := range shares {
		switch {
		case s.bytes+size > limit:
			return to
		case p.canLead(r, s.store):
			return s.store
		case to == 0 && !p.isPaused(BalanceRegion) && p.canMoveLeaderReplica(r, s.store):
			to = s.store
		}
	}
	return to
}
