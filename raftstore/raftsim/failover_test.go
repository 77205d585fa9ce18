package raftsim_test

import (
	"context"
	"errors"
	"runtime"
	"slices"
	"testing"
	"testing/cryptotest"
	"testing/synctest"
	"time"

	"github.com/pingcap/kvproto/pkg/eraftpb"
	"github.com/pingcap/kvproto/pkg/metapb"
	"github.com/pingcap/kvproto/pkg/pdpb"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/raftstore"
	"github.com/scree-db/scree/raftstore/raftsim"
	"github.com/scree-db/scree/storage"
)

// When a leader's machine dies, another one leads soon, whatever the chances of the election. Time is that of the simulation.
func TestFailover(t *testing.T) {
	var took []time.Duration
	for n := range uint64(50) {
		simulate(t, n, func(c *raftsim.Cluster, w *raftsim.World) error {
			d, err := failover(c, w)
			took = append(took, d)
			return err
		})
	}
	slices.Sort(took)
	t.Log("median", took[len(took)/2], "longest", took[len(took)-1])
	require.Less(t, took[len(took)-1], 3*time.Second)
}

// simulate runs f on a cluster with a leader, some time after its election.
func simulate(t *testing.T, seed uint64, f func(*raftsim.Cluster, *raftsim.World) error) {
	simulateWith(t, seed, raftstore.Config{TickInterval: 100 * time.Millisecond, HousekeepInterval: time.Second}, f)
}

func simulateWith(t *testing.T, seed uint64, cfg raftstore.Config, f func(*raftsim.Cluster, *raftsim.World) error) {
	simulateOn(t, seed, replicas, cfg, f)
}

// simulateOn begins with one region that has a peer on each of the stores.
func simulateOn(t *testing.T, seed uint64, stores int, cfg raftstore.Config, f func(*raftsim.Cluster, *raftsim.World) error) {
	cryptotest.SetGlobalRandom(t, seed)
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	synctest.Test(t, func(t *testing.T) {
		w := raftsim.NewWorld(seed, raftsim.Bubble{Wait: synctest.Wait, Sleep: time.Sleep, Now: time.Now})
		c := raftsim.NewCluster(w, raftsim.Options{Machines: stores, Raft: cfg})
		err := c.Start(regionOn(stores))
		if err == nil {
			err = w.Run("a leader", time.Minute, func() bool { return leaderOf(c) != nil })
		}
		if err == nil {
			err = errors.Join(pass(w, time.Second+time.Duration(w.Rand().Int64N(int64(time.Second)))), f(c, w))
		}
		require.NoError(t, errors.Join(err, c.Close()), "seed %d", seed)
	})
}

func leaderOf(c *raftsim.Cluster) *raftsim.Machine {
	m, _ := c.Leader(1)
	return m
}

// pass lets time pass.
func pass(w *raftsim.World, d time.Duration) error {
	until := w.Now() + d
	return w.Run("time to pass", d+time.Second, func() bool { return w.Now() >= until })
}

func failover(c *raftsim.Cluster, w *raftsim.World) (took time.Duration, err error) {
	leaderOf(c).Crash()
	begin := w.Now()
	err = w.Run("another leader", time.Minute, func() bool { return leaderOf(c) != nil })
	return w.Now() - begin, err
}

// A leader goes on writing when it is told to hand over to a store that does not respond, or one that refuses: the placement
// driver does not learn of that at once.
func TestTransferToUnfitStore(t *testing.T) {
	for name, spoil := range map[string]func(*raftsim.Machine){
		"silent": func(m *raftsim.Machine) { m.Stall(time.Minute) },
		"stopping": func(m *raftsim.Machine) {
			ctx, cancel := context.WithCancel(context.Background())
			cancel() // it leads nothing that would have to move
			m.Raft.EvacuateLeaders(ctx)
		},
	} {
		t.Run(name, func(t *testing.T) {
			simulate(t, 1, func(c *raftsim.Cluster, w *raftsim.World) error { return transferTo(c, w, spoil) })
		})
	}
}

// transferTo orders the transfer to a spoiled store, and writes.
func transferTo(c *raftsim.Cluster, w *raftsim.World, spoil func(*raftsim.Machine)) error {
	leader, r := c.Leader(1)
	to := r.Region.Peers[0]
	if to.Id == r.PeerID {
		to = r.Region.Peers[1]
	}
	spoil(c.Machines()[to.StoreId-1])
	if err := pass(w, time.Second); err != nil {
		return err
	}
	leader.Raft.Operator(&pdpb.RegionHeartbeatResponse{
		RegionId: 1, RegionEpoch: r.Region.RegionEpoch, TransferLeader: &pdpb.TransferLeader{Peer: to},
	})
	if err := pass(w, 100*time.Millisecond); err != nil {
		return err
	}
	put := storage.Modify{Op: storage.OpPut, CF: storage.CFRaw, Key: []byte("k"), Value: []byte("v")}
	written, err := leader.Raft.Submit(storage.Region{ID: 1}, []storage.Modify{put}, storage.WriteOptions{})
	if err != nil {
		return err
	}
	if err := w.Run("a write", 300*time.Millisecond, func() bool { return len(written) > 0 }); err != nil {
		return err
	}
	return <-written
}

// A transfer right after a membership change succeeds at once, although the successor may not have applied that change yet.
func TestTransferAfterMembershipChange(t *testing.T) {
	for seed := range repetitions(40) {
		simulate(t, seed, func(c *raftsim.Cluster, w *raftsim.World) error {
			leader, r := c.Leader(1)
			followers := slices.DeleteFunc(slices.Clone(r.Region.Peers), func(p *metapb.Peer) bool { return p.Id == r.PeerID })
			leader.Raft.Operator(&pdpb.RegionHeartbeatResponse{
				RegionId: 1, ChangePeer: &pdpb.ChangePeer{Peer: followers[0], ChangeType: eraftpb.ConfChangeType_RemoveNode},
			})
			successor := c.Machines()[followers[1].StoreId-1]
			err := w.Run("the removal", time.Second, func() bool {
				now, _ := leader.Raft.Region(1)
				return len(now.Region.Peers) < replicas
			})
			successor.Stall(50 * time.Millisecond) // it receives the commit index together with the offer
			leader.Raft.Operator(&pdpb.RegionHeartbeatResponse{RegionId: 1, TransferLeader: &pdpb.TransferLeader{Peer: followers[1]}})
			return errors.Join(err, w.Run("the transfer", 300*time.Millisecond, func() bool { return leaderOf(c) == successor }))
		})
	}
}
