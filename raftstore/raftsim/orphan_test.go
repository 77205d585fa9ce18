package raftsim_test

import (
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/pingcap/kvproto/pkg/eraftpb"
	"github.com/pingcap/kvproto/pkg/metapb"
	"github.com/pingcap/kvproto/pkg/pdpb"

	"github.com/scree-db/scree/raftstore"
	"github.com/scree-db/scree/raftstore/raftsim"
)

// A store removes a replica whose region has moved to other stores and been merged away while the store was down.
func TestOrphanOfMergedRegion(t *testing.T) {
	const down, last = 3, 4
	cfg := raftstore.Config{TickInterval: 100 * time.Millisecond, HousekeepInterval: 200 * time.Millisecond}
	simulateOn(t, 1, last, cfg, func(c *raftsim.Cluster, w *raftsim.World) error {
		s := scheduler{c, w}
		err := errors.Join(s.remove(last), s.until("a split", func(r *metapb.Region) *pdpb.RegionHeartbeatResponse {
			if len(r.StartKey)+len(r.EndKey) > 0 {
				return nil
			}
			return &pdpb.RegionHeartbeatResponse{
				SplitRegion: &pdpb.SplitRegion{Policy: pdpb.CheckPolicy_USEKEY, Keys: [][]byte{[]byte("m")}},
			}
		}), waitFor(w, "replicas to agree", c.Agree), c.Machines()[down-1].Flush())
		if err != nil {
			return err
		}
		c.Machines()[down-1].CrashFor(2 * time.Minute)
		err = errors.Join(s.remove(down), s.add(last), s.remove(1), s.remove(2), s.mergeAll())
		if err == nil && c.Machines()[down-1].Up() {
			err = errors.New("the store has returned before the merge")
		}
		return errors.Join(err, pass(w, 2*time.Minute), waitFor(w, "replicas to agree", c.Agree))
	})
}

// scheduler sends operators to all regions.
type scheduler struct {
	c *raftsim.Cluster
	w *raftsim.World
}

// until repeats the operators that next returns until all keys have a leader, and no region has an operator.
func (s scheduler) until(what string, next func(*metapb.Region) *pdpb.RegionHeartbeatResponse) error {
	for range 50 {
		led := s.c.Led()
		done := len(led) > 0 && len(led[0].Region.StartKey) == 0 && len(led[len(led)-1].Region.EndKey) == 0
		for _, r := range led {
			if o := next(r.Region); o != nil {
				o.RegionId, o.RegionEpoch, done = r.Region.Id, r.Region.RegionEpoch, false
				leader, _ := s.c.Leader(r.Region.Id)
				leader.Raft.Operator(o)
			}
		}
		if done {
			return nil
		}
		if err := pass(s.w, time.Second); err != nil {
			return err
		}
	}
	return errors.New("timeout waiting for " + what)
}

func peerOn(r *metapb.Region, store uint64) *metapb.Peer {
	if i := slices.IndexFunc(r.Peers, func(p *metapb.Peer) bool { return p.StoreId == store }); i >= 0 {
		return r.Peers[i]
	}
	return nil
}

func changePeer(p *metapb.Peer, change eraftpb.ConfChangeType) *pdpb.RegionHeartbeatResponse {
	return &pdpb.RegionHeartbeatResponse{ChangePeer: &pdpb.ChangePeer{Peer: p, ChangeType: change}}
}

func (s scheduler) remove(store uint64) error {
	return s.until("a removal", func(r *metapb.Region) *pdpb.RegionHeartbeatResponse {
		p := peerOn(r, store)
		if p == nil {
			return nil
		}
		if leader, _ := s.c.Leader(r.Id); leader.ID == store {
			to := r.Peers[(slices.Index(r.Peers, p)+1)%len(r.Peers)]
			return &pdpb.RegionHeartbeatResponse{TransferLeader: &pdpb.TransferLeader{Peer: to}}
		}
		return changePeer(p, eraftpb.ConfChangeType_RemoveNode)
	})
}

func (s scheduler) add(store uint64) error {
	return s.until("a new voter", func(r *metapb.Region) *pdpb.RegionHeartbeatResponse {
		const firstID = 1_000_000 // above the IDs of splits
		p := &metapb.Peer{Id: firstID + r.Id, StoreId: store}
		switch old := peerOn(r, store); {
		case old == nil:
			p.Role = metapb.PeerRole_Learner
			return changePeer(p, eraftpb.ConfChangeType_AddLearnerNode)
		case old.Role == metapb.PeerRole_Learner:
			return changePeer(p, eraftpb.ConfChangeType_AddNode)
		}
		return nil
	})
}

func (s scheduler) mergeAll() error {
	return s.until("a merge", func(r *metapb.Region) *pdpb.RegionHeartbeatResponse {
		if len(r.EndKey) == 0 {
			return nil
		}
		led := s.c.Led()
		return &pdpb.RegionHeartbeatResponse{Merge: &pdpb.Merge{Target: led[len(led)-1].Region}}
	})
}
