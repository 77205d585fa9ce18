package raftsim_test

import (
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/pingcap/kvproto/pkg/eraftpb"
	"github.com/pingcap/kvproto/pkg/metapb"
	"github.com/pingcap/kvproto/pkg/pdpb"
	"github.com/pingcap/kvproto/pkg/raft_serverpb"

	"github.com/scree-db/scree/raftstore"
	"github.com/scree-db/scree/raftstore/raftsim"
	"github.com/scree-db/scree/storage"
)

// partners is two regions with an applied atomic write. The left one cannot replicate its decision, and the store behind has missed
// the part of the right one.
type partners struct {
	leader, behind *raftsim.Machine
	left, right    *metapb.Region
	rightIsCut     bool
}

func withPartners(t *testing.T, f func(*raftsim.Cluster, *raftsim.World, *partners) error) {
	cfg := raftstore.Config{
		TickInterval: 100 * time.Millisecond, HousekeepInterval: 200 * time.Millisecond, LogKeepBytes: 1, LogBytesMax: 2,
	}
	simulateWith(t, 1, cfg, func(c *raftsim.Cluster, w *raftsim.World) error {
		p := &partners{leader: leaderOf(c), rightIsCut: true}
		p.behind = c.Machines()[p.leader.ID%replicas]
		split := &pdpb.SplitRegion{Policy: pdpb.CheckPolicy_USEKEY, Keys: [][]byte{[]byte("m")}}
		p.leader.Raft.Operator(&pdpb.RegionHeartbeatResponse{RegionId: 1, SplitRegion: split})
		if err := pass(w, 3*time.Second); err != nil {
			return err
		}
		led := c.Led()
		p.left, p.right = led[0].Region, led[1].Region
		isDecision := func(e *eraftpb.Entry) bool { return e.Index > led[0].LastIndex+1 }
		c.DropMessages(func(m *raft_serverpb.RaftMessage) bool {
			if m.RegionId == p.left.Id {
				return slices.ContainsFunc(m.GetMessage().GetEntries(), isDecision)
			}
			return p.rightIsCut && m.ToPeer.StoreId == p.behind.ID
		})
		outcome, err := p.submit()
		if err == nil {
			err = w.Run("the write", time.Second, func() bool { return len(outcome) > 0 })
		}
		if err != nil {
			return err
		}
		return errors.Join(<-outcome, f(c, w, p))
	})
}

func (p *partners) submit() (outcome <-chan error, err error) {
	part := func(region *metapb.Region, key string) storage.RegionWrite {
		put := storage.Modify{Op: storage.OpPut, CF: storage.CFRaw, Key: []byte(key), Value: []byte{1}}
		return storage.RegionWrite{At: storage.Region{ID: region.Id}, Mods: []storage.Modify{put}}
	}
	return p.leader.Raft.SubmitWhole([]storage.RegionWrite{part(p.left, "a"), part(p.right, "z")})
}

// A replica that skips a part by a snapshot still has the outcome for the other region.
func TestSnapshotCarriesPartners(t *testing.T) {
	withPartners(t, func(_ *raftsim.Cluster, w *raftsim.World, p *partners) error {
		applied := func() bool {
			value, err := p.behind.Data.Get(storage.CFRaw, []byte("a"))
			w.Fail(err)
			return value != nil
		}
		if err := errors.Join(p.leader.Flush(), pass(w, 8*time.Second)); err != nil {
			return err
		}
		own, _ := p.behind.Raft.Region(p.right.Id)
		if leader, _ := p.leader.Raft.Region(p.right.Id); applied() || leader.FirstIndex <= own.LastIndex+1 {
			return errors.New("the store needs no snapshot to apply the write")
		}
		p.rightIsCut = false
		return w.Run("the left part", 10*time.Second, applied)
	})
}

// A region keeps its replicas until its partner has recorded the outcome.
func TestMembershipWaitsForPartners(t *testing.T) {
	withPartners(t, func(c *raftsim.Cluster, w *raftsim.World, p *partners) error {
		at := slices.IndexFunc(p.right.Peers, func(m *metapb.Peer) bool { return m.StoreId == p.behind.ID })
		remove := &pdpb.ChangePeer{ChangeType: eraftpb.ConfChangeType_RemoveNode, Peer: p.right.Peers[at]}
		p.leader.Raft.Operator(&pdpb.RegionHeartbeatResponse{RegionId: p.right.Id, ChangePeer: remove})
		removed := func() bool {
			r, _ := p.leader.Raft.Region(p.right.Id)
			return len(r.Region.Peers) < replicas
		}
		if err := pass(w, time.Second); err != nil || removed() {
			return errors.Join(err, errors.New("the replica is removed before the decision"))
		}
		c.DropMessages(nil)
		return w.Run("the removal", time.Second, removed)
	})
}
