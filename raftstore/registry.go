package raftstore

import (
	"bytes"
	"cmp"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/pingcap/kvproto/pkg/metapb"

	"github.com/scree-db/scree/internal/invariants"
	"github.com/scree-db/scree/storage"
)

// registry finds the peers of a store by region and by range. Ranges of different regions never overlap: that of a
// region is entered before its data, and leaves after it. Safe for concurrent use.
type registry struct {
	mu     sync.RWMutex
	byID   map[uint64]*peer
	ranges []*metapb.Region          // by start key
	held   map[uint64]*metapb.Region // the same, by id
	former map[uint64]*metapb.Region // what regions had before their present reservation: a snapshot is about to clear it

	// reshapes counts the published changes of ranges other than by snapshots. Their data is committed, but may not be durable.
	reshapes atomic.Uint64
}

func newRegistry() *registry {
	return &registry{byID: map[uint64]*peer{}, held: map[uint64]*metapb.Region{}, former: map[uint64]*metapb.Region{}}
}

func (r *registry) get(id uint64) *peer {
	r.mu.RLock()
	defer r.mu.RUnlock()
	return r.byID[id]
}

// all lists the peers in no order.
func (r *registry) all() []*peer {
	r.mu.RLock()
	defer r.mu.RUnlock()
	peers := make([]*peer, 0, len(r.byID))
	for _, p := range r.byID {
		peers = append(peers, p)
	}
	return peers
}

// add enters a peer, replacing one of the same region.
func (r *registry) add(p *peer) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.byID[p.regionID] = p
}

// unlist takes p out, but not its range.
func (r *registry) unlist(p *peer) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.byID[p.regionID] == p {
		delete(r.byID, p.regionID)
	}
}

// remove takes p out, if it is still the peer of its region, and its range.
func (r *registry) remove(p *peer) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.byID[p.regionID] == p {
		delete(r.byID, p.regionID)
	}
	r.dropRange(p.regionID)
	delete(r.former, p.regionID)
}

// reserve enters region's range in place of its former one, unless another region's overlaps. The former one stays closed to others
// until region is published, or the reservation released.
func (r *registry) reserve(region *metapb.Region) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.overlapping(region.StartKey, region.EndKey, region.Id) != nil {
		return false
	}
	if former := r.held[region.Id]; former != nil {
		r.former[region.Id] = former
	}
	r.putRange(region)
	return true
}

// release takes back a reservation: the region's range is region's again, or none if nil.
func (r *registry) release(id uint64, region *metapb.Region) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.dropRange(id)
	delete(r.former, id)
	if region != nil {
		r.putRange(region)
	}
}

// shaped is a peer with its new descriptor.
type shaped struct {
	p      *peer
	region *metapb.Region
	isNew  bool // to be listed
	isGone bool // to be listed no more, nor its range: another one has that now. region is not looked at
}

// publish makes the descriptors current together: of the peers, and of the ranges.
func (r *registry) publish(list ...shaped) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, c := range list {
		if held := r.held[c.p.regionID]; c.isGone || held.GetRegionEpoch().GetVersion() != c.region.GetRegionEpoch().GetVersion() {
			r.reshapes.Add(1)
		}
		r.dropRange(c.p.regionID)
		delete(r.former, c.p.regionID)
		if c.isGone {
			delete(r.byID, c.p.regionID)
			continue
		}
		c.p.region.Store(c.region)
		if c.isNew {
			r.byID[c.p.regionID] = c.p
		}
	}
	for _, c := range list {
		if !c.isGone {
			r.putRange(c.region)
		}
	}
}

// overlaps tells whether a region other than id has a part of [start, end).
func (r *registry) overlaps(start, end []byte, id uint64) bool {
	r.mu.RLock()
	defer r.mu.RUnlock()
	return r.overlapping(start, end, id) != nil
}

// at returns the region that contains an encoded key, nil if it is not here.
func (r *registry) at(key []byte) *metapb.Region {
	r.mu.RLock()
	defer r.mu.RUnlock()
	i, found := r.search(key)
	if !found {
		i--
	}
	if i < 0 || !contains(r.ranges[i], key) {
		return nil
	}
	return r.ranges[i]
}

// between returns the regions that overlap [start, end), in key order. An empty end is open.
func (r *registry) between(start, end []byte) (out []*metapb.Region) {
	r.mu.RLock()
	defer r.mu.RUnlock()
	at, _ := r.search(start)
	for _, region := range r.ranges[max(at-1, 0):] {
		if len(end) > 0 && bytes.Compare(region.StartKey, end) >= 0 {
			break
		}
		if overlap(region, start, end) {
			out = append(out, region)
		}
	}
	return out
}

// siblings returns region and up to n regions that end where it begins, the next to the left and so on: where a split
// may have left keys that region had.
func (r *registry) siblings(region *metapb.Region, n int) []*metapb.Region {
	r.mu.RLock()
	defer r.mu.RUnlock()
	out := []*metapb.Region{region}
	at, _ := r.search(region.StartKey)
	for start := region.StartKey; at > 0 && n > 0 && len(start) > 0; n-- {
		at--
		left := r.ranges[at]
		if !bytes.Equal(left.EndKey, start) {
			break
		}
		out, start = append(out, left), left.StartKey
	}
	return out
}

func (r *registry) search(start []byte) (int, bool) {
	return slices.BinarySearchFunc(r.ranges, start, func(e *metapb.Region, k []byte) int {
		return bytes.Compare(e.StartKey, k)
	})
}

func (r *registry) overlapping(start, end []byte, id uint64) *metapb.Region {
	for _, e := range r.former {
		if e.Id != id && overlap(e, start, end) {
			return e
		}
	}
	at, _ := r.search(start)
	for at = max(0, at-1); at < len(r.ranges); at++ {
		e := r.ranges[at]
		if len(end) > 0 && bytes.Compare(e.StartKey, end) >= 0 {
			break
		}
		if e.Id != id && (len(e.EndKey) == 0 || bytes.Compare(start, e.EndKey) < 0) {
			return e
		}
	}
	return nil
}

func (r *registry) putRange(region *metapb.Region) {
	r.dropRange(region.Id)
	at, _ := r.search(region.StartKey)
	r.ranges = slices.Insert(r.ranges, at, region)
	r.held[region.Id] = region
	if invariants.Enabled {
		r.assertDisjoint()
	}
}

func (r *registry) dropRange(id uint64) {
	region := r.held[id]
	if region == nil {
		return
	}
	delete(r.held, id)
	if at, found := r.search(region.StartKey); found {
		r.ranges = slices.Delete(r.ranges, at, at+1)
	}
}

// contains tells whether an encoded key is in region.
func contains(region *metapb.Region, key []byte) bool {
	return bytes.Compare(key, region.StartKey) >= 0 && (len(region.EndKey) == 0 || bytes.Compare(key, region.EndKey) < 0)
}

func (r *registry) sortedPeers() []*peer {
	peers := r.all()
	slices.SortFunc(peers, func(a, b *peer) int { return cmp.Compare(a.regionID, b.regionID) })
	return peers
}

// checkEpoch compares the version: keys are where the caller believes. Who else has a replica does not matter to it.
func (r *registry) checkEpoch(region *metapb.Region, at storage.Region) error {
	if at.Epoch != nil && at.Epoch.Version != region.RegionEpoch.Version {
		return r.epochNotMatch(region, at.Epoch.Version)
	}
	return nil
}

// siblingsMax bounds the regions told in an error.
const siblingsMax = 16

func (r *registry) epochNotMatch(region *metapb.Region, version uint64) error {
	n := 0
	if v := region.RegionEpoch.Version; v > version {
		n = int(min(v-version, siblingsMax))
	}
	regions := r.siblings(region, n)
	if isReadable(region) { // and so is its client, perhaps, a transactional one
		regions = slices.DeleteFunc(regions, func(r *metapb.Region) bool { return !isReadable(r) })
	}
	return errEpochNotMatch(region.Id, regions)
}
