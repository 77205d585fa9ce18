package raftstore_test

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/pingcap/kvproto/pkg/eraftpb"
	"github.com/pingcap/kvproto/pkg/metapb"
	"github.com/pingcap/kvproto/pkg/pdpb"
	"github.com/stretchr/testify/require"
	"golang.org/x/sync/errgroup"

	"github.com/scree-db/scree/raftstore"
	"github.com/scree-db/scree/storage"
)

// atomicKeys are in three different regions after splitInThree.
var atomicKeys = []string{"a", "h", "p"}

func splitInThree(t *testing.T, m *machine) {
	whole := storage.Region{ID: 1, Epoch: &metapb.RegionEpoch{ConfVer: 1, Version: 1}}
	regions, err := m.store.SplitRegion(context.Background(), whole, [][]byte{mce("h"), mce("p")})
	require.NoError(t, err)
	for _, r := range regions {
		awaitLeader(t, m.store, r.Id)
	}
	require.NoError(t, m.data.Flush()) // makes the split durable before any crash
}

// putAtomic writes the same value to each region in one atomic write.
func (m *machine) putAtomic(name, value string) error {
	var writes []storage.RegionWrite
	for _, key := range atomicKeys {
		at := m.store.Locate(mce(key))
		writes = append(writes, storage.RegionWrite{
			At: storage.Region{ID: at.Id, Epoch: at.RegionEpoch}, Mods: []storage.Modify{put(string(mce(key+name)), value)},
		})
	}
	outcome, err := m.store.SubmitWhole(writes)
	if err != nil {
		return err
	}
	return <-outcome
}

// awaitAtomicWrites waits until the write loop knows that all admin commands are applied. Until then atomic writes fail with
// ErrApart.
func (m *machine) awaitAtomicWrites() {
	require.Eventually(m.t, func() bool { return !errors.Is(m.putAtomic("settled", "1"), storage.ErrApart) },
		time.Minute, time.Millisecond)
}

// values returns the value of name in each region.
func (m *machine) values(name string) (values []string) {
	for _, key := range atomicKeys {
		values = append(values, get(m.t, m.store, m.store.Locate(mce(key)).Id, string(mce(key+name))))
	}
	return values
}

// After a power failure at a random moment, each write is present in all regions or in none, and acknowledged writes are present.
func TestAtomicWritesSurvivePowerFailure(t *testing.T) {
	fs, rng := vfs.NewCrashableMem(), rand.New(rand.NewPCG(3, 4))
	m, _ := bootDriven(t, fs, raftstore.Config{})
	splitInThree(t, m)
	m.awaitAtomicWrites()
	const rounds, writers, writes = 5, 4, 60
	for round := range rounds {
		var mu sync.Mutex
		acknowledged, cut := map[string]bool{}, make(chan *vfs.MemFS, 1)
		var wg sync.WaitGroup
		after := rng.IntN(writers * writes)
		for writer := range writers {
			wg.Go(func() {
				for i := range writes {
					name := fmt.Sprintf("%d.%d.%d", round, writer, i)
					require.NoError(t, m.putAtomic(name, name))
					mu.Lock()
					if len(cut) == 0 {
						acknowledged[name] = true
					}
					if len(acknowledged) > after && len(cut) == 0 {
						cut <- fs.CrashClone(vfs.CrashCloneCfg{UnsyncedDataPercent: 50, RNG: rand.New(rand.NewPCG(uint64(round), 1))})
					}
					mu.Unlock()
				}
			})
		}
		wg.Wait()
		m.stop()
		fs = <-cut
		m, _ = bootDriven(t, fs, raftstore.Config{})
		for _, key := range atomicKeys {
			awaitLeader(t, m.store, m.store.Locate(mce(key)).Id)
		}
		m.awaitAtomicWrites()
		for writer := range writers {
			for i := range writes {
				name := fmt.Sprintf("%d.%d.%d", round, writer, i)
				values := m.values(name)
				if acknowledged[name] {
					require.Equal(t, []string{name, name, name}, values)
				}
				require.Equal(t, []string{values[0], values[0], values[0]}, values, "write %s", name)
			}
		}
	}
	m.stop()
}

// If one part is rejected, no part is written. A region with more than one peer rejects atomic writes.
func TestAtomicWriteRejectsAllParts(t *testing.T) {
	m, _ := bootDriven(t, vfs.NewMem(), raftstore.Config{})
	defer m.stop()
	splitInThree(t, m)
	m.awaitAtomicWrites()
	require.NoError(t, m.putAtomic("", "1"))

	last := m.store.Locate(mce("p"))
	at := storage.Region{ID: last.Id}
	require.NoError(t, m.store.PrepareFlashback(context.Background(), at, 1))
	m.awaitAtomicWrites()
	require.NotNil(t, regionError(t, m.putAtomic("", "2")).Pb.FlashbackInProgress)
	require.NoError(t, m.store.FinishFlashback(context.Background(), at))
	m.awaitAtomicWrites()
	require.NoError(t, m.putAtomic("", "3"))

	m.store.Operator(&pdpb.RegionHeartbeatResponse{
		RegionId: last.Id, RegionEpoch: last.RegionEpoch, TargetPeer: last.Peers[0],
		ChangePeer: &pdpb.ChangePeer{
			ChangeType: eraftpb.ConfChangeType_AddLearnerNode, Peer: &metapb.Peer{Id: 4000, StoreId: 2, Role: metapb.PeerRole_Learner},
		},
	})
	require.Eventually(t, func() bool { return len(m.store.Locate(mce("p")).Peers) == 2 }, time.Minute, time.Millisecond)
	require.ErrorIs(t, m.putAtomic("", "4"), storage.ErrApart)
	require.Equal(t, []string{"3", "3", "3"}, m.values(""))
}

// An atomic write reaches regions of different apply loops, which count their time.
func TestAtomicWriteAcrossApplyLoops(t *testing.T) {
	m, _ := bootDriven(t, vfs.NewMem(), raftstore.Config{ApplyLoops: 64})
	defer m.stop()
	splitInThree(t, m)
	m.awaitAtomicWrites()
	require.NoError(t, m.putAtomic("", "1"))
	require.Equal(t, []string{"1", "1", "1"}, m.values(""))
	require.Eventually(t, func() bool { return raftstore.ApplyTime(m.store) > 0 }, time.Minute, time.Millisecond)
}

// Regions on different write loops do not share log batches, so they cannot be written atomically.
func TestAtomicWriteRequiresOneWriteLoop(t *testing.T) {
	m, _ := bootDriven(t, vfs.NewMem(), raftstore.Config{WriteLoops: 64})
	defer m.stop()
	splitInThree(t, m)
	require.ErrorIs(t, m.putAtomic("", "1"), storage.ErrApart)
	require.Equal(t, []string{"", "", ""}, m.values(""))
}

// Concurrent atomic writes to replicated regions reach all replicas. Unlike the simulation, this has real goroutines for the race
// detector.
func TestReplicatedAtomicWrites(t *testing.T) {
	c := replicated(t, raftstore.Config{})
	c.eventually("a split", func() bool {
		if m := c.leader(1); m != nil && m.store.Locate(mce("a")).GetId() == 1 {
			_, err := m.store.SplitRegion(t.Context(), storage.Region{ID: 1}, [][]byte{mce("h"), mce("p")})
			t.Log("split:", err)
		}
		return c.led() == len(atomicKeys) && c.live[1].store.Locate(mce("a")).GetId() != 1
	})
	const hubID = 1
	hub := c.live[hubID]
	gather := func() {
		for _, key := range atomicKeys {
			if m, r := c.regionOf(string(mce(key))); m != nil && m != hub {
				to := r.Peers[slices.IndexFunc(r.Peers, func(p *metapb.Peer) bool { return p.StoreId == hubID })]
				m.store.Operator(&pdpb.RegionHeartbeatResponse{RegionId: r.Id, TransferLeader: &pdpb.TransferLeader{Peer: to}})
			}
		}
	}
	const writers, writes = 4, 20
	for n := range writes {
		c.eventually("a round of writes", func() bool {
			gather()
			var round errgroup.Group
			for w := range writers {
				round.Go(func() error { return hub.putAtomic(fmt.Sprint(w), fmt.Sprint(n)) })
			}
			return round.Wait() == nil
		})
	}
	for _, key := range atomicKeys {
		for w := range writers {
			c.peersAgree(hub.store.Locate(mce(key)).Id, string(mce(fmt.Sprint(key, w))), fmt.Sprint(writes-1))
		}
	}
}
