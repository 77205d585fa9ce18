package cluster

import (
	"bytes"
	"slices"
	"time"

	"github.com/pingcap/kvproto/pkg/metapb"
	"github.com/pingcap/kvproto/pkg/pdpb"
)

// Region is the last reported state of a region.
type Region struct {
	Meta    *metapb.Region
	Leader  *metapb.Peer // nil until a leader has reported
	Term    uint64
	Down    []*pdpb.PeerStats
	Pending []*metapb.Peer // replicas that need entries which the leader's log no longer has
	Size    uint64         // approximate bytes; 0 if not yet known
	Keys    uint64
	SplitAt time.Time // when the region was last split, or first seen
	BusyAt  time.Time // when the region last had heavy write traffic
	// Learners holds the permanent learners that package schedule removes from Meta to consider the voters separately.
	Learners []*metapb.Peer
}

// Describe converts the region to its pdpb form.
func (r *Region) Describe() *pdpb.Region {
	return &pdpb.Region{Region: r.Meta, Leader: r.Leader, DownPeers: r.Down, PendingPeers: r.Pending}
}

// IsPending reports whether a replica still has to receive a snapshot.
func (r *Region) IsPending(peer uint64) bool {
	for _, p := range r.Pending {
		if p.Id == peer {
			return true
		}
	}
	return false
}

// DownFor returns how long a replica has been unresponsive to the leader, or 0 if it is not down.
func (r *Region) DownFor(p *metapb.Peer) time.Duration {
	for _, d := range r.Down {
		if d.GetPeer().GetId() == p.Id {
			return max(time.Duration(d.DownSeconds)*time.Second, 1)
		}
	}
	return 0
}

// IsOn reports whether a store has a replica of the region.
func (r *Region) IsOn(store uint64) bool {
	return r.PeerOn(store) != nil || slices.ContainsFunc(r.Learners, func(p *metapb.Peer) bool { return p.StoreId == store })
}

// PeerOn returns the region's replica on a store, or nil.
func (r *Region) PeerOn(store uint64) *metapb.Peer { return PeerOn(r.Meta, store) }

// PeerOn returns a region's replica on a store, or nil.
func PeerOn(region *metapb.Region, store uint64) *metapb.Peer {
	for _, p := range region.GetPeers() {
		if p.StoreId == store {
			return p
		}
	}
	return nil
}

// SameEpoch reports whether a and b have the same epoch, so that neither the key range nor the membership has changed.
func SameEpoch(a, b *metapb.Region) bool {
	x, y := a.GetRegionEpoch(), b.GetRegionEpoch()
	return x.GetVersion() == y.GetVersion() && x.GetConfVer() == y.GetConfVer()
}

// KeepsKeys reports whether the key range of now contains that of old.
func KeepsKeys(old, now *metapb.Region) bool {
	return bytes.Compare(now.StartKey, old.StartKey) <= 0 &&
		(len(now.EndKey) == 0 || len(old.EndKey) > 0 && bytes.Compare(now.EndKey, old.EndKey) >= 0)
}

// EndsAfter reports whether the exclusive end of a range is greater than key. An empty end means no upper bound.
func EndsAfter(end, key []byte) bool { return len(end) == 0 || bytes.Compare(end, key) > 0 }
