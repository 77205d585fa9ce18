package raftsim_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/pingcap/kvproto/pkg/eraftpb"
	"github.com/pingcap/kvproto/pkg/metapb"
	"github.com/pingcap/kvproto/pkg/pdpb"
	"github.com/pingcap/kvproto/pkg/raft_serverpb"
	"github.com/stretchr/testify/assert"

	"github.com/scree-db/scree/raftstore"
	"github.com/scree-db/scree/raftstore/raftsim"
	"github.com/scree-db/scree/storage"
)

// An idle region hibernates on all stores, wakes for each kind of event, and then hibernates again.
func TestHibernation(t *testing.T) {
	cfg := raftstore.Config{TickInterval: 100 * time.Millisecond, HousekeepInterval: time.Second, HibernateAfter: time.Second}
	for name, use := range map[string]func(*raftsim.Cluster, *raftsim.World) error{
		"its leader dies": func(c *raftsim.Cluster, w *raftsim.World) error {
			took, err := failover(c, w)
			if err == nil && took > 3*time.Second {
				err = fmt.Errorf("failover took %v", took)
			}
			return err
		},
		"a follower dies": func(c *raftsim.Cluster, w *raftsim.World) error {
			leader := leaderOf(c)
			c.Machines()[leader.ID%replicas].CrashFor(5 * time.Second)
			return w.Run("the leader to notice", 2*time.Second, func() bool { return !hibernates(leader) })
		},
		"it is written to":   writeOnce,
		"a follower is read": readFollower,
		"its store reads it": readInBackground,
		"a replica leaves":   removeReplica,
	} {
		t.Run(name, func(t *testing.T) {
			for seed := range repetitions(10) {
				simulateWith(t, seed, cfg, func(c *raftsim.Cluster, w *raftsim.World) error {
					return errors.Join(allHibernate(c, w), use(c, w), allHibernate(c, w))
				})
			}
		})
	}
}

// A store with many others sends no more heartbeats than one with four. Their interval exceeds the election timeout, but the region
// stays asleep until its leader dies.
func TestHibernationAmongManyStores(t *testing.T) {
	const stores, length, heartbeatsPerSecond = 25, 12, 4 * 5
	cfg := raftstore.Config{TickInterval: 100 * time.Millisecond, HousekeepInterval: time.Second, HibernateAfter: time.Second}
	simulateOn(t, 1, stores, cfg, func(c *raftsim.Cluster, w *raftsim.World) error {
		if err := errors.Join(pass(w, 10*time.Second), allHibernate(c, w)); err != nil {
			return err
		}
		var heartbeats, awake atomic.Int64
		leader := leaderOf(c).ID
		c.DropMessages(func(m *raft_serverpb.RaftMessage) bool {
			if m.RegionId != 0 {
				awake.Add(1)
			} else if m.ExtraMsg != nil && m.FromPeer.StoreId == leader {
				heartbeats.Add(1)
			}
			return false
		})
		err := pass(w, length*time.Second)
		assert.InEpsilon(t, length*heartbeatsPerSecond, heartbeats.Load(), 0.11)
		assert.Zero(t, awake.Load(), "messages of the region")
		took, failed := failover(c, w)
		assert.Less(t, took, 5*time.Second)
		return errors.Join(err, failed)
	})
}

// Clients that find the leader dead ask the followers. Those then do not wait for the long timeout of its store's heartbeats.
func TestRequestWakesFollowers(t *testing.T) {
	const stores = 33
	cfg := raftstore.Config{TickInterval: 100 * time.Millisecond, HousekeepInterval: time.Second, HibernateAfter: time.Second}
	simulateOn(t, 1, stores, cfg, func(c *raftsim.Cluster, w *raftsim.World) error {
		if err := errors.Join(pass(w, 10*time.Second), allHibernate(c, w)); err != nil {
			return err
		}
		ask := func(m *raftsim.Machine) {
			_, err := m.Raft.Snapshot(context.Background(), storage.Region{ID: 1}, storage.ReadOptions{})
			assert.Error(t, err)
		}
		leader := leaderOf(c)
		ask(c.Machines()[leader.ID%stores])
		if err := errors.Join(pass(w, time.Second), allHibernate(c, w)); err != nil {
			return err
		}
		assert.Same(t, leader, leaderOf(c), "a request to a follower has replaced a healthy leader")
		leader.CrashFor(time.Minute)
		for _, m := range c.Machines() {
			if m != leader {
				ask(m)
			}
		}
		return w.Run("another leader", 1400*time.Millisecond, func() bool { return leaderOf(c) != nil })
	})
}

func hibernates(m *raftsim.Machine) bool {
	r, there := m.Raft.Region(1)
	return !there || r.Hibernates
}

func allHibernate(c *raftsim.Cluster, w *raftsim.World) error {
	return w.Run("all to hibernate", time.Minute, func() bool {
		return !slices.ContainsFunc(c.Machines(), func(m *raftsim.Machine) bool { return !m.Up() || !hibernates(m) })
	})
}

func writeOnce(c *raftsim.Cluster, w *raftsim.World) error {
	put := storage.Modify{Op: storage.OpPut, CF: storage.CFRaw, Key: []byte("k"), Value: []byte("v")}
	written, err := leaderOf(c).Raft.Submit(storage.Region{ID: 1}, []storage.Modify{put}, storage.WriteOptions{})
	if err != nil {
		return err
	}
	if err := w.Run("a write", 100*time.Millisecond, func() bool { return len(written) > 0 }); err != nil {
		return err
	}
	return <-written
}

func readFollower(c *raftsim.Cluster, w *raftsim.World) error {
	m, tasks := c.Machines()[leaderOf(c).ID%replicas], w.NewTasks("reader")
	answered := make(chan error, 1)
	tasks.Go(func() {
		snap, err := m.Raft.Snapshot(context.Background(), storage.Region{ID: 1}, storage.ReadOptions{ReplicaRead: true})
		if err == nil {
			err = snap.Close()
		}
		answered <- err
	})
	if err := w.Run("a read", 300*time.Millisecond, func() bool { return len(answered) > 0 }); err != nil {
		return err
	}
	return <-answered
}

// readInBackground writes once and then issues background reads, which must not keep the region awake.
func readInBackground(c *raftsim.Cluster, w *raftsim.World) error {
	ctx, cancel := context.WithCancel(context.Background())
	m, tasks := leaderOf(c), w.NewTasks("tracker")
	defer func() { cancel(); tasks.Drain() }()
	if err := writeOnce(c, w); err != nil {
		return err
	}
	tasks.Go(func() {
		for ctx.Err() == nil && !hibernates(m) {
			if snap, err := m.Raft.Snapshot(ctx, storage.Region{ID: 1}, storage.ReadOptions{Background: true}); err == nil {
				_ = snap.Close()
			}
			tasks.Sleep(ctx, 700*time.Millisecond)
		}
	})
	return allHibernate(c, w)
}

func removeReplica(c *raftsim.Cluster, w *raftsim.World) error {
	leader, r := c.Leader(1)
	gone := r.Region.Peers[slices.IndexFunc(r.Region.Peers, func(p *metapb.Peer) bool { return p.Id != r.PeerID })]
	leader.Raft.Operator(&pdpb.RegionHeartbeatResponse{
		RegionId: 1, RegionEpoch: r.Region.RegionEpoch,
		ChangePeer: &pdpb.ChangePeer{ChangeType: eraftpb.ConfChangeType_RemoveNode, Peer: gone},
	})
	return w.Run("a replica to leave", time.Second, func() bool {
		_, there := c.Machines()[gone.StoreId-1].Raft.Region(1)
		return !there
	})
}
