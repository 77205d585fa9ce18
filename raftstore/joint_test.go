package raftstore_test

import (
	"slices"
	"testing"

	"github.com/pingcap/kvproto/pkg/eraftpb"
	"github.com/pingcap/kvproto/pkg/metapb"
	"github.com/pingcap/kvproto/pkg/pdpb"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/raftstore"
)

// A learner replaces a voter. The region has three voters before and after, and the old replica is deleted from its store.
func TestReplacePeer(t *testing.T) {
	c := newCluster(t, 4, raftstore.Config{})
	c.addVoter(1, 2)
	c.addVoter(1, 3)
	c.write(1, put("key", "value"))
	in := &metapb.Peer{Id: c.pd.id(), StoreId: 4, Role: metapb.PeerRole_Learner}
	c.change(1, eraftpb.ConfChangeType_AddLearnerNode, in, func(r *metapb.Region) bool { return len(r.Peers) == 4 })

	var out *metapb.Peer
	c.eventually("the learner has replaced a voter", func() bool {
		m := c.leader(1)
		if m == nil {
			return false
		}
		r, _ := m.store.Region(1)
		if len(r.Region.Peers) == 3 {
			return true
		}
		for _, p := range r.Region.Peers {
			if out == nil && p.Role == metapb.PeerRole_Voter && p.Id != r.PeerID {
				out = p
			}
		}
		m.store.Operator(&pdpb.RegionHeartbeatResponse{RegionId: 1, RegionEpoch: r.Region.RegionEpoch, ChangePeerV2: &pdpb.ChangePeerV2{
			Changes: []*pdpb.ChangePeer{{Peer: in}, {Peer: out, ChangeType: eraftpb.ConfChangeType_RemoveNode}},
		}})
		return false
	})
	r, _ := c.leader(1).store.Region(1)
	for _, p := range r.Region.Peers {
		require.Equal(t, metapb.PeerRole_Voter, p.Role)
		require.NotEqual(t, out.Id, p.Id)
	}
	c.eventually("the old replica is gone", func() bool { _, there := c.live[out.StoreId].store.Region(1); return !there })
	require.Equal(t, "value", c.read(1, "key"))
}

// A leader that is to be removed transfers its leadership to a voter that is alive.
func TestLeaderIsRemovedWhileVoterIsDown(t *testing.T) {
	c := newCluster(t, 4, raftstore.Config{})
	for store := uint64(2); store <= 4; store++ {
		c.addVoter(1, store)
	}
	c.write(1, put("key", "value"))
	r, _ := c.awaitLeader(1).store.Region(1)
	peers := r.Region.Peers
	leader := peers[slices.IndexFunc(peers, func(p *metapb.Peer) bool { return p.Id == r.PeerID })]
	c.halt(peers[slices.IndexFunc(peers, func(p *metapb.Peer) bool { return p != leader })].StoreId)
	c.change(1, eraftpb.ConfChangeType_RemoveNode, leader, func(r *metapb.Region) bool { return len(r.Peers) == 3 })
	require.Equal(t, "value", c.read(1, "key"))
}

// A region in a joint configuration needs a majority of each voter set.
func TestJointMajority(t *testing.T) {
	region := &metapb.Region{Peers: []*metapb.Peer{
		{Id: 1, StoreId: 1}, {Id: 2, StoreId: 2},
		{Id: 3, StoreId: 3, Role: metapb.PeerRole_DemotingVoter}, {Id: 4, StoreId: 4, Role: metapb.PeerRole_IncomingVoter},
	}}
	for _, test := range []struct {
		lost  []uint64
		lacks bool
	}{{[]uint64{1}, false}, {[]uint64{3, 4}, false}, {[]uint64{1, 3}, true}, {[]uint64{1, 4}, true}, {[]uint64{1, 2}, true}} {
		require.Equal(t, test.lacks, raftstore.LacksMajority(region, test.lost), "without %v", test.lost)
	}
}
