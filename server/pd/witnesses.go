package pd

import (
	"context"
	"maps"
	"slices"

	"github.com/pingcap/kvproto/pkg/metapb"

	"github.com/scree-db/scree/server/pd/claim"
)

// Stores are witnesses of each other's stamps and removals; see claim.Peers. A state that was recreated, or that a witness has
// shown to be older, is incomplete: it may admit a directory that has to be refused. Stores therefore do not start raft until all
// have testified, or until those that kept running lead all regions.

// witnesses tracks the testimonies of stores. The Core's lock guards it.
type witnesses struct {
	incomplete bool            // persistent
	heard      map[uint64]bool // by this leader
}

func (c *Core) loadWitnesses(ctx context.Context) error {
	pairs, err := c.state.Load(ctx, keyIncomplete)
	c.witnesses = witnesses{incomplete: len(pairs) > 0, heard: map[uint64]bool{}}
	return err
}

// Peers returns the stamps and removals for stores to keep.
func (c *Core) Peers() claim.Peers {
	c.mu.Lock()
	defer c.mu.Unlock()
	p := claim.Peers{Stamps: map[uint64]claim.Stamp{}, Removed: slices.Collect(maps.Keys(c.dirs.removed))}
	for id := range c.stores {
		if s := c.dirs.records[id].Stamp; c.isRemoved(id) {
			p.Removed = append(p.Removed, id)
		} else if s.Run != 0 {
			p.Stamps[id] = claim.Stamp{Run: s.Run, Seq: s.Seq}
		}
	}
	slices.Sort(p.Removed)
	return p
}

// hearWitness learns what a store knows of the others, if the claim has an inventory.
func (c *Core) hearWitness(ctx context.Context, from uint64, cl claim.Claim) error {
	if cl.Inventory == nil {
		return nil
	}
	if err := c.checkHistory(ctx, from, cl); err != nil {
		return err
	}
	for _, id := range cl.Peers.Removed {
		if err := c.learnRemoval(ctx, from, id); err != nil {
			return err
		}
	}
	for _, id := range slices.Sorted(maps.Keys(cl.Peers.Stamps)) {
		if err := c.learnStamp(ctx, from, id, cl.Peers.Stamps[id]); err != nil {
			return err
		}
	}
	c.witnesses.heard[from] = true
	return c.noteInventory(ctx, from, cl.Inventory)
}

func (c *Core) learnStamp(ctx context.Context, from, id uint64, stamp claim.Stamp) error {
	known := c.dirs.records[id].Stamp
	if c.isRemoved(id) || !known.Before(stamp) {
		return nil
	}
	if known.Run != stamp.Run { // a run is durable before any store learns of it
		if err := c.markIncomplete(ctx, from); err != nil {
			return err
		}
	}
	if err := c.expectStore(ctx, id); err != nil {
		return err
	}
	if stamp.Seq == claim.RevokedSeq { // the store stops, so its starts are no reason to refuse a witness
		if err := c.saveStarts(ctx, id, nil); err != nil {
			return err
		}
	}
	stamp.Time = max(known.Time, stamp.Run)
	return c.changeDirectory(ctx, id, func(d *directory) { d.Stamp = stamp })
}

func (c *Core) learnRemoval(ctx context.Context, from, id uint64) error {
	if c.isRemoved(id) {
		return nil
	}
	if err := c.markIncomplete(ctx, from); err != nil {
		return err
	}
	if err := c.expectStore(ctx, id); err != nil {
		return err
	}
	if c.isPresent(id) {
		c.log.Error("a removed store was admitted, because this placement driver had lost the record of its removal. It is removed "+
			"again; writes that only removed stores have acknowledged are lost. Restart the gateways", "store", id, "witness", from)
	}
	if err := c.setState(ctx, c.stores[id], metapb.StoreState_Tombstone, metapb.NodeState_Removed); err != nil {
		return err
	}
	c.dropUnledRegions(id)
	return nil
}

func (c *Core) markIncomplete(ctx context.Context, witness uint64) error {
	if c.witnesses.incomplete {
		return nil
	}
	c.log.Warn("a store knows of starts or removals that this placement driver does not: its state is older", "store", witness)
	if err := c.state.Save(ctx, Pair{keyIncomplete, []byte("1")}); err != nil {
		return err
	}
	c.witnesses.incomplete = true
	return nil
}

// missingWitnesses returns the stores that an incomplete state has yet to hear. A store of an earlier release only has to run.
func (c *Core) missingWitnesses() []uint64 {
	if !c.witnesses.incomplete || c.regions.AllLed() {
		return nil
	}
	return c.membersExcept(func(id uint64) bool { return c.witnesses.heard[id] || !c.makesClaims(id) && c.isPresent(id) })
}

// completeState ends the wait for witnesses once all regions have leaders.
func (c *Core) completeState(ctx context.Context) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !c.witnesses.incomplete || !c.regions.AllLed() {
		return nil
	}
	if err := c.state.Save(ctx, Pair{Key: keyIncomplete}); err != nil {
		return err
	}
	c.witnesses.incomplete = false
	return nil
}
