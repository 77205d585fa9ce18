package sim

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/pingcap/kvproto/pkg/metapb"

	"github.com/scree-db/scree/raftstore/raftsim"
)

// TestStores simulates stores that join, leave and crash, briefly or for longer than the down-store timeout, while clients write.
// No data may be lost, and soon after the last change the replicas must be balanced across the remaining stores.
func TestStores(t *testing.T) {
	eachSeed(t, runStores)
}

const (
	stores     = 7 // three of them are members at the start
	storeDown  = 8 * time.Second
	evenWithin = 2 * time.Minute
)

func runStores(w *raftsim.World) error {
	c, err := newCluster(w, size{machines: stores, joined: 3, replicas: 3, regions: 12, down: storeDown})
	if err != nil {
		return err
	}
	return runChaos(c, c.changeStores(), c.checkBalance)
}

// changeStores adds, removes and crashes stores at random until end is called.
func (c *cluster) changeStores() (end func()) {
	over := false
	rng := c.w.Fork()
	acts := []func(id uint64){c.join, c.join, c.leave, c.leave, c.stay, c.crash, c.crash}
	c.w.Every(func() time.Duration { return time.Duration(rng.Int64N(int64(3 * time.Second))) }, func() {
		if over || c.silent {
			return
		}
		acts[rng.IntN(len(acts))](1 + rng.Uint64N(stores))
	})
	return func() { over = true }
}

// join adds the next store, if any is left.
func (c *cluster) join(uint64) {
	if id := uint64(len(c.joined) + 1); id <= stores {
		c.w.Note("store %d: joins", id)
		c.joined[id] = true
		c.w.Fail(c.pd.PutStore(context.Background(), meta(id)))
	}
}

// leave starts removing a store, unless too few would remain.
func (c *cluster) leave(id uint64) {
	if c.joined[id] {
		c.w.Note("store %d: leaves: %v", id, c.pd.RemoveStore(context.Background(), id))
	}
}

// stay cancels the removal of a store, unless it is already a tombstone.
func (c *cluster) stay(id uint64) {
	c.w.Note("store %d: stays: %v", id, c.pd.KeepStore(context.Background(), id))
}

// crash powers a store off, possibly for so long that its replicas are replaced.
func (c *cluster) crash(id uint64) {
	if m := c.Machines()[id-1]; m.Up() {
		m.CrashFor(time.Duration(c.w.Rand().Int64N(int64(2 * storeDown))))
	}
}

// checkBalance returns nil if every region is fully replicated on stores that are up, and the replica counts of those stores differ
// by at most two.
func (c *cluster) checkBalance() error {
	held := map[uint64]int{}
	for _, r := range c.Led() {
		if len(r.Region.Peers) != c.replicas {
			return fmt.Errorf("region %v does not have %d replicas", r.Region, c.replicas)
		}
		for _, p := range r.Region.Peers {
			held[p.StoreId]++
		}
	}
	all, err := c.pd.Stores(false)
	if err != nil {
		return err
	}
	least, most := 1<<30, 0
	for _, s := range all {
		switch n := held[s.Id]; s.State {
		case metapb.StoreState_Up:
			least, most = min(least, n), max(most, n)
		case metapb.StoreState_Offline:
			return fmt.Errorf("store %d is still leaving with %d replicas", s.Id, n)
		default:
			if n > 0 {
				return fmt.Errorf("store %d is a tombstone but has %d replicas", s.Id, n)
			}
		}
	}
	if most > least+2 {
		return fmt.Errorf("replicas are uneven: %v", held)
	}
	return nil
}
