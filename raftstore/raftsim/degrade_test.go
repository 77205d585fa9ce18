package raftsim_test

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/pingcap/kvproto/pkg/eraftpb"
	"github.com/pingcap/kvproto/pkg/pdpb"
	"github.com/pingcap/kvproto/pkg/raft_serverpb"

	"github.com/scree-db/scree/internal/overload"
	"github.com/scree-db/scree/raftstore"
	"github.com/scree-db/scree/raftstore/raftsim"
	"github.com/scree-db/scree/storage"
)

var wrongMTU = raftsim.Degradation{SendBytesMax: 1400, ReceiveBytesMax: 1400}

// degradeLeader runs f on settled clusters whose leader has just got a degradation. Idle regions hibernate.
func degradeLeader(t *testing.T, d raftsim.Degradation, f func(*raftsim.Cluster, *raftsim.World, *raftsim.Machine) error) {
	cfg := raftstore.Config{TickInterval: 100 * time.Millisecond, HousekeepInterval: time.Second, HibernateAfter: time.Second}
	for seed := range repetitions(3) {
		simulateWith(t, seed, cfg, func(c *raftsim.Cluster, w *raftsim.World) error {
			if err := pass(w, 5*time.Second); err != nil {
				return err
			}
			leader := leaderOf(c)
			leader.Degrade(d)
			return f(c, w, leader)
		})
	}
}

// expectCommits starts a write of 2 KiB every 100 ms for some seconds. The share of them that commit before the next one starts
// must be within the bounds.
func expectCommits(c *raftsim.Cluster, w *raftsim.World, seconds int, least, most float64) error {
	put := storage.Modify{Op: storage.OpPut, CF: storage.CFRaw, Key: []byte("k"), Value: make([]byte, 2048)}
	committed := 0
	for range 10 * seconds {
		var outcome <-chan error
		var refusal error
		if m := leaderOf(c); m != nil {
			outcome, refusal = m.Raft.Submit(storage.Region{ID: 1}, []storage.Modify{put}, storage.WriteOptions{})
		}
		if err := pass(w, 100*time.Millisecond); err != nil {
			return err
		}
		if refusal == nil && len(outcome) > 0 && <-outcome == nil {
			committed++
		}
	}
	if share := float64(committed) / float64(10*seconds); share < least || share > most {
		return fmt.Errorf("%.2f of the writes have committed in time: want %.2f to %.2f", share, least, most)
	}
	return nil
}

// expectSlow checks that no machine but the given one, which may be nil, reports being slow, and that it does and does not lead.
func expectSlow(c *raftsim.Cluster, slow *raftsim.Machine) error {
	for _, m := range c.Machines() {
		if h := m.Raft.Health(); h.Slow() != (m == slow) || m == slow && m == leaderOf(c) {
			return fmt.Errorf("store %d: health %+v, leads: %v", m.ID, h, m == leaderOf(c))
		}
	}
	return nil
}

// offerLeadership orders a transfer to a machine, and gives it time.
func offerLeadership(c *raftsim.Cluster, w *raftsim.World, to *raftsim.Machine) error {
	leader, r := c.Leader(1)
	for _, p := range r.Region.GetPeers() {
		if p.StoreId == to.ID {
			leader.Raft.Operator(&pdpb.RegionHeartbeatResponse{RegionId: 1, TransferLeader: &pdpb.TransferLeader{Peer: p}})
		}
	}
	return pass(w, 500*time.Millisecond)
}

// Ten simulated seconds after any degradation of the leader, writes commit as before. The store stays slow while it is idle and
// leads nothing, and may lead again after the repair.
func TestSlowLeaderIsEvicted(t *testing.T) {
	for name, d := range map[string]raftsim.Degradation{
		"wrong MTU":          wrongMTU,
		"wrong MTU outbound": {SendBytesMax: 1400},
		"wrong MTU inbound":  {ReceiveBytesMax: 1400},
		"loss":               {Loss: 150},
		"latency":            {Latency: 60 * time.Millisecond},
		"slow disk":          {Sync: 90 * time.Millisecond},
	} {
		t.Run(name, func(t *testing.T) {
			degradeLeader(t, d, func(c *raftsim.Cluster, w *raftsim.World, slow *raftsim.Machine) error {
				err := errors.Join(expectCommits(c, w, 10, 0, 1), expectCommits(c, w, 2, 0.8, 1), expectSlow(c, slow),
					pass(w, 15*time.Second), offerLeadership(c, w, slow), expectSlow(c, slow))
				slow.Degrade(raftsim.Degradation{})
				return errors.Join(err, pass(w, 20*time.Second), expectSlow(c, nil), offerLeadership(c, w, slow),
					w.Run("the repaired store to lead", time.Second, func() bool { return leaderOf(c) == slow }))
			})
		})
	}
}

// While evictions are paused, a leader that loses large messages stays and commits nothing.
func TestPausedEviction(t *testing.T) {
	degradeLeader(t, wrongMTU, func(c *raftsim.Cluster, w *raftsim.World, _ *raftsim.Machine) error {
		c.EvictionPaused = true
		err := expectCommits(c, w, 15, 0, 0)
		c.EvictionPaused = false
		return errors.Join(err, pass(w, 5*time.Second), expectCommits(c, w, 2, 0.8, 1))
	})
}

// The followers of a hibernating region replace a slow leader that never learns of the verdict.
func TestUninformedLeaderIsEvicted(t *testing.T) {
	degradeLeader(t, wrongMTU, func(c *raftsim.Cluster, w *raftsim.World, slow *raftsim.Machine) error {
		c.DropMessages(func(m *raft_serverpb.RaftMessage) bool {
			return m.RegionId == 0 && m.Message != nil && m.ToPeer.StoreId == slow.ID
		})
		return errors.Join(pass(w, 10*time.Second), expectCommits(c, w, 2, 0.8, 1))
	})
}

// A slow store leads if no other wins an election.
func TestSlowStoreLeadsAsLastResort(t *testing.T) {
	latency := raftsim.Degradation{Latency: 30 * time.Millisecond}
	degradeLeader(t, latency, func(c *raftsim.Cluster, w *raftsim.World, slow *raftsim.Machine) error {
		c.DropMessages(func(m *raft_serverpb.RaftMessage) bool {
			kind := m.GetMessage().GetMsgType()
			return m.FromPeer.StoreId != slow.ID &&
				(kind == eraftpb.MessageType_MsgRequestPreVote || kind == eraftpb.MessageType_MsgRequestVote)
		})
		return errors.Join(pass(w, 25*time.Second), expectCommits(c, w, 15, 0.8, 1),
			w.Run("the leader to be slow", time.Second, func() bool { return slow.Raft.Health().Slow() }))
	})
}

// A degradation of all machines makes none of them slow.
func TestCommonDegradationEvictsNoStore(t *testing.T) {
	for _, d := range []raftsim.Degradation{wrongMTU, {Latency: 40 * time.Millisecond}, {Sync: 90 * time.Millisecond}} {
		degradeLeader(t, d, func(c *raftsim.Cluster, w *raftsim.World, _ *raftsim.Machine) (err error) {
			for _, m := range c.Machines() {
				m.Degrade(d)
			}
			for range 12 {
				err = errors.Join(err, expectCommits(c, w, 1, 0, 1), expectSlow(c, nil))
			}
			return err
		})
	}
}

// Followers with enough CPU time keep a leader that lacks it, although its heartbeats are late by up to 300 ms.
func TestOverloadedLeaderStays(t *testing.T) {
	cfg := raftstore.Config{TickInterval: 100 * time.Millisecond, HousekeepInterval: time.Second, HibernateAfter: time.Hour}
	for seed := range repetitions(3) {
		simulateWith(t, seed, cfg, func(c *raftsim.Cluster, w *raftsim.World) error {
			err := pass(w, 5*time.Second)
			leader, preVotes := leaderOf(c), 0
			leader.Overload(overload.FactorMax)
			c.DropMessages(func(m *raft_serverpb.RaftMessage) bool {
				if m.GetMessage().GetMsgType() == eraftpb.MessageType_MsgRequestPreVote {
					preVotes++
				}
				return false
			})
			c.EvictionPaused = true
			for range 10 {
				leader.Degrade(raftsim.Degradation{Latency: 300 * time.Millisecond})
				err = errors.Join(err, pass(w, 2*time.Second))
				leader.Degrade(raftsim.Degradation{})
				err = errors.Join(err, pass(w, 2*time.Second))
			}
			if preVotes > 0 || leaderOf(c) != leader {
				err = errors.Join(err, fmt.Errorf("the followers have sent %d pre-votes", preVotes))
			}
			return err
		})
	}
}
