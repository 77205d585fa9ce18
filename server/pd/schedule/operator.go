package schedule

import (
	"time"

	"github.com/pingcap/kvproto/pkg/eraftpb"
	"github.com/pingcap/kvproto/pkg/metapb"
	"github.com/pingcap/kvproto/pkg/pdpb"

	"github.com/scree-db/scree/server/pd/cluster"
)

// operator is one scheduling step for a region. It is resent with every heartbeat until the region's membership or leader changes,
// or until it times out. Resending is necessary because messages may be lost, and safe because the epoch check rejects a second
// execution.
type operator struct {
	desc      string
	reason    string // see explain
	confVer   uint64 // the region's conf version when the operator was created
	leader    uint64 // the leader's peer ID at that time
	version   uint64 // for a split in half: the region's version
	to        uint64 // for a leader transfer: the target store
	move      *move  // the move that this step starts, or nil
	into      uint64 // for a merge: the target region
	command   *pdpb.RegionHeartbeatResponse
	since     time.Time
	sent      time.Time // when a patrol last sent it; initially since
	influence influence
}

// pendingInfluence returns the effect that a leader transfer will have on the two stores. It is nil for other operators.
func (o *operator) pendingInfluence(r *cluster.Region) influence {
	if o.to == 0 || o.to == r.Leader.StoreId {
		return nil
	}
	return influence{
		r.Leader.StoreId: {led: cluster.Weight{}.Add(r.Weight(), -1), transfers: 1},
		o.to:             {led: r.Weight(), transfers: 1},
	}
}

// done reports whether the region's membership or leader has changed since the operator was created.
func (o *operator) done(r *cluster.Region) bool {
	return r.Meta.GetRegionEpoch().GetConfVer() != o.confVer || r.Leader.GetId() != o.leader
}

// address returns a copy of a command with the region's current ID, epoch and leader filled in.
func address(command *pdpb.RegionHeartbeatResponse, r *cluster.Region) *pdpb.RegionHeartbeatResponse {
	out := *command
	out.RegionId, out.RegionEpoch, out.TargetPeer = r.Meta.Id, r.Meta.RegionEpoch, r.Leader
	return &out
}

func asVoter(p *metapb.Peer) *metapb.Peer {
	return &metapb.Peer{Id: p.Id, StoreId: p.StoreId, Role: metapb.PeerRole_Voter}
}

func changePeer(desc string, p *metapb.Peer, t eraftpb.ConfChangeType) *operator {
	return &operator{desc: desc, command: &pdpb.RegionHeartbeatResponse{ChangePeer: &pdpb.ChangePeer{Peer: p, ChangeType: t}}}
}

func removePeer(desc string, p *metapb.Peer) *operator {
	return changePeer(desc, p, eraftpb.ConfChangeType_RemoveNode)
}

func transferLeader(desc string, p *metapb.Peer) *operator {
	return &operator{desc: desc, to: p.StoreId,
		command: &pdpb.RegionHeartbeatResponse{TransferLeader: &pdpb.TransferLeader{Peer: p}}}
}
