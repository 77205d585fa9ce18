package raftsim_test

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/pingcap/kvproto/pkg/eraftpb"
	"github.com/pingcap/kvproto/pkg/metapb"
	"github.com/pingcap/kvproto/pkg/pdpb"

	"github.com/scree-db/scree/raftstore/raftsim"
	"github.com/scree-db/scree/storage"
)

// Pending reads complete when the last follower is removed, although no peer remains to confirm the leader's read index.
func TestReadWhileReplicaLeaves(t *testing.T) {
	simulate(t, 1, func(c *raftsim.Cluster, w *raftsim.World) error {
		c.SetWeather(raftsim.Weather{Late: 300, LateBy: 50 * time.Millisecond})
		for round := range 30 {
			for _, voters := range []int{2, 1} {
				if err := readWhileChanging(c, w, voters); err != nil {
					return fmt.Errorf("round %d, to %d voters: %w", round, voters, err)
				}
			}
		}
		return nil
	})
}

// readWhileChanging changes the region to the given number of voters while reading continuously.
func readWhileChanging(c *raftsim.Cluster, w *raftsim.World, voters int) error {
	ctx, cancel := context.WithCancel(context.Background())
	tasks, reading, done := w.NewTasks("readers"), 0, false
	defer func() { done = true; cancel(); tasks.Drain() }()
	read := func() {
		defer func() { reading-- }()
		for !done {
			if m, r := c.Leader(1); m != nil {
				if snap, err := m.Raft.Snapshot(ctx, storage.Region{ID: r.Region.Id}, storage.ReadOptions{}); err == nil {
					_ = snap.Close()
				}
			}
			tasks.Sleep(ctx, 100*time.Microsecond)
		}
	}
	for range 3 {
		reading++
		tasks.Go(read)
	}
	err := w.Run("a change of members", time.Minute, func() bool {
		m, r := c.Leader(1)
		if m != nil && len(r.Region.Peers) != voters {
			order := &pdpb.ChangePeer{ChangeType: eraftpb.ConfChangeType_RemoveNode, Peer: r.Region.Peers[0]}
			if r.Region.Peers[0].Id == r.PeerID {
				order.Peer = r.Region.Peers[len(r.Region.Peers)-1]
			}
			if to := order.Peer; voters == 1 && w.Rand().IntN(2) == 0 { // a new leader has no lease yet
				m.Raft.Operator(&pdpb.RegionHeartbeatResponse{
					RegionId: 1, RegionEpoch: r.Region.RegionEpoch, TransferLeader: &pdpb.TransferLeader{Peer: to},
				})
			}
			if len(r.Region.Peers) < voters {
				order = &pdpb.ChangePeer{Peer: &metapb.Peer{Id: 1000 + w.Step(), StoreId: m.ID%replicas + 1}}
			}
			m.Raft.Operator(&pdpb.RegionHeartbeatResponse{RegionId: 1, RegionEpoch: r.Region.RegionEpoch, ChangePeer: order})
		}
		return m != nil && len(r.Region.Peers) == voters && r.Region.Peers[voters-1].Role == metapb.PeerRole_Voter
	})
	err = errors.Join(err, pass(w, 10*time.Millisecond))
	done = true
	return errors.Join(err, w.Run("the readers", time.Minute, func() bool { return reading == 0 }))
}
