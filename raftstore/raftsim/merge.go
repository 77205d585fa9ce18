package raftsim

import (
	"bytes"
	"slices"
	"time"

	"github.com/pingcap/kvproto/pkg/metapb"
	"github.com/pingcap/kvproto/pkg/pdpb"

	"github.com/scree-db/scree/raftstore"
)

// Reshape has regions split and merged all the time, beside what else happens. What it returns ends it.
func (c *Cluster) Reshape(o Mischief) (end func()) {
	over := false
	pause := func() time.Duration { return time.Duration(c.w.rng.Int64N(int64(o.Pause))) }
	c.w.Every(pause, func() {
		switch {
		case over:
		case c.w.rng.IntN(2) == 0:
			c.split(o)
		default:
			c.merge(o)
		}
	})
	return func() { over = true }
}

// merge merges a region into a neighbour, or has that one's leader lead it, too.
func (c *Cluster) merge(Mischief) {
	c.order("merge", func(r raftstore.RegionStatus) *pdpb.RegionHeartbeatResponse {
		for _, other := range c.Led() {
			before := len(r.Region.StartKey) > 0 && bytes.Equal(other.Region.EndKey, r.Region.StartKey)
			after := len(r.Region.EndKey) > 0 && bytes.Equal(other.Region.StartKey, r.Region.EndKey)
			if !after && (!before || c.w.rng.IntN(2) == 0) {
				continue
			}
			return c.mergeOrder(r.Region, other.Region)
		}
		return nil
	})
}

// mergeOrder returns the next operator for the source of a merge, which needs both leaders on one store.
func (c *Cluster) mergeOrder(source, target *metapb.Region) *pdpb.RegionHeartbeatResponse {
	m, _ := c.Leader(source.Id)
	if to, _ := c.Leader(target.Id); to != m && to != nil {
		return &pdpb.RegionHeartbeatResponse{TransferLeader: &pdpb.TransferLeader{Peer: peerOn(source, to.ID)}}
	}
	return &pdpb.RegionHeartbeatResponse{Merge: &pdpb.Merge{Target: target}}
}

// RaceMerges has regions split, and merged while other orders for them arrive. What it returns ends it.
func (c *Cluster) RaceMerges(o Mischief) (end func()) {
	over := false
	c.w.Every(func() time.Duration { return o.Pause / 4 }, func() {
		switch {
		case over:
		case len(c.Led()) < 2 || c.w.rng.IntN(2) == 0:
			c.split(o)
		default:
			c.mergeInRace()
		}
	})
	return func() { over = true }
}

// mergeInRace gathers the leaders of two neighbours and merges them. Shortly before or after that, the leader of one is moved, or
// the target is merged into its other neighbour. Merges are too short for orders at random times to meet them.
func (c *Cluster) mergeInRace() {
	led := c.Led()
	if c.w.rng.IntN(2) == 0 {
		slices.Reverse(led)
	}
	led = led[c.w.rng.IntN(len(led)-1):]
	led = led[:min(len(led), 2+c.w.rng.IntN(2))]
	const gathered, overlap = 300 * time.Millisecond, 30 * time.Millisecond
	soon := func(order func()) { c.w.After(gathered+time.Duration(c.w.rng.Int64N(int64(overlap))), order) }
	host, _ := c.Leader(led[0].Region.Id)
	for i, r := range led[1:] {
		if to := peerOn(r.Region, host.ID); to != nil {
			c.give(r, "gather the leaders", &pdpb.RegionHeartbeatResponse{TransferLeader: &pdpb.TransferLeader{Peer: to}})
		}
		soon(func() { c.give(led[i], "merge", &pdpb.RegionHeartbeatResponse{Merge: &pdpb.Merge{Target: r.Region}}) })
	}
	r := led[c.w.rng.IntN(2)]
	to := r.Region.Peers[c.w.rng.IntN(len(r.Region.Peers))]
	soon(func() {
		c.give(r, "move the leader", &pdpb.RegionHeartbeatResponse{TransferLeader: &pdpb.TransferLeader{Peer: to}})
	})
}
