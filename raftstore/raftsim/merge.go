package raftsim

import (
	"bytes"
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
