package raftstore_test

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/pingcap/kvproto/pkg/metapb"
	"github.com/pingcap/kvproto/pkg/pdpb"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/raftstore"
	"github.com/scree-db/scree/storage"
)

// parted is a store whose region 1 was split at keys 30 and 60 of a hundred.
func parted(t *testing.T, fs vfs.FS) (*machine, *driver, []*metapb.Region) {
	m, d := bootDriven(t, fs, raftstore.Config{})
	whole := storage.Region{ID: 1}
	for i := range 100 {
		require.NoError(t, m.store.Write(context.Background(), whole, []storage.Modify{put(mceKey(i), fmt.Sprint(i))}, storage.WriteOptions{}))
	}
	regions, err := m.store.SplitRegion(context.Background(), whole, [][]byte{mce("key000030"), mce("key000060")})
	require.NoError(t, err)
	for _, r := range regions {
		awaitLeader(t, m.store, r.Id)
	}
	return m, d, regions
}

// merge merges two regions once their leaders, who may be new, can do it.
func (m *machine) merge(t *testing.T, source, target *metapb.Region) {
	require.Eventually(t, func() bool {
		return m.store.MergeRegion(context.Background(), atEpoch(source), target) == nil
	}, time.Minute, time.Millisecond)
}

func atEpoch(r *metapb.Region) storage.Region { return storage.Region{ID: r.Id, Epoch: r.RegionEpoch} }

// Neighbours of either side are merged; the keys are written and read in the region that is left, and the others are gone, also
// after a crash that takes the data back to before the merge, and after one that does not.
func TestMerge(t *testing.T) {
	fs := vfs.NewCrashableMem()
	m, d, regions := parted(t, fs)
	ctx := context.Background()
	m.merge(t, regions[0], regions[1])
	left, _ := m.store.Region(regions[1].Id)
	require.Empty(t, left.Region.StartKey)
	require.Equal(t, regions[1].EndKey, left.Region.EndKey)
	m.merge(t, regions[2], left.Region)

	check := func() {
		t.Helper()
		all := m.store.Regions()
		require.Len(t, all, 1)
		require.Equal(t, regions[1].Id, all[0].Region.Id)
		require.Empty(t, all[0].Region.StartKey)
		require.Empty(t, all[0].Region.EndKey)
		for i := range 100 {
			require.Equal(t, fmt.Sprint(i), get(t, m.store, regions[1].Id, mceKey(i)))
		}
		_, err := m.store.Snapshot(ctx, atEpoch(regions[0]), storage.ReadOptions{})
		require.NotNil(t, regionError(t, err).Pb.RegionNotFound)
	}
	check()
	require.NoError(t, m.store.Write(ctx, storage.Region{ID: regions[1].Id}, []storage.Modify{put(mceKey(7), "7")}, storage.WriteOptions{}))
	require.Eventually(t, func() bool {
		d.mu.Lock()
		defer d.mu.Unlock()
		return len(d.regions[regions[1].Id].GetRegion().GetStartKey())+len(d.regions[regions[1].Id].GetRegion().GetEndKey()) == 0
	}, time.Minute, time.Millisecond, "the driver is told")

	reboot := func() {
		t.Helper()
		fs = fs.CrashClone(vfs.CrashCloneCfg{})
		m.stop()
		m = boot(t, fs, raftstore.Config{StoreID: 1, HousekeepInterval: 5 * time.Millisecond}, raftstore.Deps{Placement: d})
		require.NoError(t, m.store.Start())
		awaitLeader(t, m.store, regions[1].Id)
		require.Eventually(t, func() bool { return len(m.store.Regions()) == 1 }, time.Minute, time.Millisecond, "the logs are applied again")
	}
	reboot()
	check()
	require.NoError(t, m.data.Flush())
	reboot()
	check()
	m.stop()
}

// What has changed since it was described is not merged, nor what is no neighbour; the source goes on.
func TestMergeIsRefused(t *testing.T) {
	m, _, regions := parted(t, vfs.NewMem())
	defer m.stop()
	ctx := context.Background()
	require.Error(t, m.store.MergeRegion(ctx, atEpoch(regions[0]), regions[2]), "not neighbours")
	_, err := m.store.SplitRegion(ctx, atEpoch(regions[1]), [][]byte{mce("key000045")})
	require.NoError(t, err)
	require.Error(t, m.store.MergeRegion(ctx, atEpoch(regions[0]), regions[1]), "split since")
	require.Error(t, m.store.MergeRegion(ctx, atEpoch(regions[1]), regions[2]), "split since")
	require.NoError(t, m.store.PrepareFlashback(ctx, atEpoch(regions[2]), 100))
	now, _ := m.store.Region(regions[1].Id)
	require.Error(t, m.store.MergeRegion(ctx, atEpoch(now.Region), regions[2]), "in flashback")
	require.NoError(t, m.store.Write(ctx, atEpoch(now.Region), []storage.Modify{put(mceKey(50), "new")}, storage.WriteOptions{}))
	require.NoError(t, m.store.Write(ctx, atEpoch(regions[0]), []storage.Modify{put(mceKey(0), "new")}, storage.WriteOptions{}))
}

// Merges and splits by the driver's orders, under load: no acknowledged write is lost.
func TestMergeUnderLoad(t *testing.T) {
	m, _ := bootDriven(t, vfs.NewMem(), raftstore.Config{})
	defer m.stop()
	stop, done := make(chan struct{}), make(chan map[string]string)
	go func() {
		acked := map[string]string{}
		for i := 0; ; i++ {
			select {
			case <-stop:
				done <- acked
				return
			default:
			}
			key, value := mceKey(i%100), fmt.Sprint(i)
			writeAnywhere(t, m.store, key, value)
			acked[key] = value
		}
	}()
	for range 20 {
		r, _ := m.store.RegionAt(mce("key000050"))
		_, err := m.store.SplitRegion(context.Background(), atEpoch(r.Region), [][]byte{mce("key000050")})
		require.NoError(t, err)
		right, _ := m.store.RegionAt(mce("key000050"))
		left, _ := m.store.RegionAt(nil)
		awaitLeader(t, m.store, left.Region.Id)
		merge := &pdpb.RegionHeartbeatResponse{
			RegionId: left.Region.Id, RegionEpoch: left.Region.RegionEpoch, Merge: &pdpb.Merge{Target: right.Region},
		}
		require.Eventually(t, func() bool {
			m.store.Operator(merge) // it can be refused, as the placement driver's, which repeats it
			return len(m.store.Regions()) == 1
		}, time.Minute, time.Millisecond)
	}
	close(stop)
	for key, value := range <-done {
		r, _ := m.store.RegionAt([]byte(key))
		require.Equal(t, value, get(t, m.store, r.Region.Id, key))
	}
}

// Replicated regions merge while a store is down part of the time, and none of them is left over anywhere.
func TestReplicatedMerge(t *testing.T) {
	c := replicated(t, raftstore.Config{})
	for round := range 4 {
		key := mceKey(10 * round)
		c.eventually("split", func() bool {
			m, r := c.regionOf(mceKey(50))
			if m == nil {
				return false
			}
			_, err := m.store.SplitRegion(context.Background(), atEpoch(r), [][]byte{mce("key000050")})
			return err == nil
		})
		c.eventually("write", func() bool { return c.tryAnywhere(key, fmt.Sprint(round)) })
		if round%2 == 1 {
			c.crash(uint64(round%3 + 1))
		}
		c.eventually("merge", func() bool {
			m, source := c.regionOf(mceKey(0))
			n, target := c.regionOf(mceKey(50))
			switch {
			case m == nil || n == nil:
				return false
			case source.Id == target.Id:
				return true
			case m != n:
				m.store.Operator(&pdpb.RegionHeartbeatResponse{
					RegionId: source.Id, TransferLeader: &pdpb.TransferLeader{Peer: peerAt(source, n.id())},
				})
				return false
			}
			ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
			defer cancel()
			return m.store.MergeRegion(ctx, atEpoch(source), target) == nil
		})
		c.eventually("one region everywhere", func() bool {
			for _, m := range c.live {
				if len(m.store.Regions()) != 1 {
					return false
				}
			}
			return len(c.live) == 3 && c.led() == 1
		})
		_, r := c.regionOf(key)
		require.NotNil(t, r)
		require.Equal(t, fmt.Sprint(round), c.read(r.Id, key))
	}
}

// A merge does not begin after a failed handover. If it is interrupted, the store that resumes it has both regions hand over again.
func TestMergeHandsOver(t *testing.T) {
	c := replicated(t, raftstore.Config{ElectionTicks: 100})
	var source, target *metapb.Region
	c.eventually("split", func() bool {
		m, r := c.regionOf(mceKey(50))
		if m != nil {
			_, _ = m.store.SplitRegion(t.Context(), atEpoch(r), [][]byte{mce("key000050")}) // the bounds show the outcome
		}
		_, source = c.regionOf(mceKey(0))
		_, target = c.regionOf(mceKey(50))
		return source != nil && target != nil && source.Id != target.Id
	})
	// move orders a transfer, and reports whether it has been made.
	move := func(r *metapb.Region, to uint64) bool {
		m := c.leader(r.Id)
		if m != nil && m.id() != to {
			order := &pdpb.TransferLeader{Peer: peerAt(r, to)}
			m.store.Operator(&pdpb.RegionHeartbeatResponse{RegionId: r.Id, TransferLeader: order})
		}
		return m != nil && m.id() == to
	}
	mergeUntil := func(want error) {
		c.eventually(want.Error(), func() bool {
			return move(source, 1) && move(target, 1) &&
				errors.Is(c.live[1].store.MergeRegion(t.Context(), atEpoch(source), target), want)
		})
	}
	onHandOver := func(f func(region uint64) error) {
		c.watch.mu.Lock()
		defer c.watch.mu.Unlock()
		c.watch.onHandOver = f
	}

	failure := errors.New("no handover")
	onHandOver(func(uint64) error { return failure })
	mergeUntil(failure)
	c.write(source.Id)

	var mu sync.Mutex
	var handed []uint64
	onHandOver(func(region uint64) error {
		mu.Lock()
		merging := region == target.Id && len(handed) > 0 && handed[len(handed)-1] == source.Id && c.leader(source.Id) == c.live[1]
		handed = append(handed, region)
		mu.Unlock()
		if merging { // the witness seals nothing, so the target can leave
			c.eventually("the target has moved", func() bool { return move(target, 2) })
		}
		return nil
	})
	mergeUntil(storage.ErrUndetermined)
	c.eventually("the regions are one", func() bool { return len(c.live[2].store.Regions()) == 1 })
	mu.Lock()
	defer mu.Unlock()
	require.Equal(t, []uint64{source.Id, target.Id}, handed[len(handed)-2:], "of %v", handed)
}

func peerAt(r *metapb.Region, store uint64) *metapb.Peer {
	for _, p := range r.Peers {
		if p.StoreId == store {
			return p
		}
	}
	return nil
}
