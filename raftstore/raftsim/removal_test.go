package raftsim_test

import (
	"slices"
	"testing"
	"time"

	"github.com/pingcap/kvproto/pkg/eraftpb"
	"github.com/pingcap/kvproto/pkg/metapb"
	"github.com/pingcap/kvproto/pkg/pdpb"

	"github.com/scree-db/scree/raftstore/raftsim"
)

// The last replica can become leader alone even if it crashes just as the other replica learns of its own removal.
func TestCrashAfterRemoval(t *testing.T) {
	for n := range repetitions(60) {
		simulate(t, n, func(c *raftsim.Cluster, w *raftsim.World) error {
			var leader *raftsim.Machine
			for range replicas - 1 {
				var err error
				if leader, err = removeFollower(c, w); err != nil {
					return err
				}
			}
			leader.CrashFor(time.Second)
			return w.Run("a leader after the crash", time.Minute, func() bool { return leaderOf(c) != nil })
		})
	}
}

// removeFollower removes a follower and waits until that follower has learned of its removal.
func removeFollower(c *raftsim.Cluster, w *raftsim.World) (leader *raftsim.Machine, err error) {
	leader, r := c.Leader(1)
	i := slices.IndexFunc(r.Region.Peers, func(p *metapb.Peer) bool { return p.Id != r.PeerID })
	gone := r.Region.Peers[i]
	leader.Raft.Operator(&pdpb.RegionHeartbeatResponse{
		RegionId: 1, RegionEpoch: r.Region.RegionEpoch,
		ChangePeer: &pdpb.ChangePeer{Peer: gone, ChangeType: eraftpb.ConfChangeType_RemoveNode},
	})
	return leader, w.Run("the removal", time.Minute, func() bool {
		now, there := c.Machines()[gone.StoreId-1].Raft.Region(1)
		return !there || !slices.ContainsFunc(now.Region.Peers, func(p *metapb.Peer) bool { return p.Id == gone.Id })
	})
}
