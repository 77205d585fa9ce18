package pd

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/pingcap/kvproto/pkg/metapb"
	"github.com/pingcap/kvproto/pkg/pdpb"

	"github.com/scree-db/scree/server/pd/claim"
	"github.com/scree-db/scree/server/pd/cluster"
)

// This file admits only the current directory of each store, and only one process on it. Package claim describes the protocol.

// directories holds the placement driver's knowledge of the stores' directories. The Core's lock guards it.
type directories struct {
	records map[uint64]directory
	unsaved map[uint64]struct{} // records that Tick has to write
	// removed holds the stores whose tombstones were deleted.
	removed map[uint64]bool
	// connected holds the stores whose process has announced itself on a heartbeat stream that is still open.
	connected map[uint64]bool
	loaded    time.Time
}

// directory is the persistent record of a store's directory.
type directory struct {
	Stamp claim.Stamp `json:"stamp"`
	// Legacy is set while the store runs a release without claims.
	Legacy bool `json:"legacy,omitempty"`
	// Displaced is set if the store is being removed only because a new store has its address.
	Displaced bool `json:"displaced,omitempty"`
}

func directoryKey(id uint64) string { return fmt.Sprintf("%s%020d", keyDirectories, id) }
func removedKey(id uint64) string   { return fmt.Sprintf("%s%020d", keyRemoved, id) }

func (g storeRegistry) loadDirectories(ctx context.Context) error {
	g.dirs = directories{
		records: map[uint64]directory{}, unsaved: map[uint64]struct{}{}, removed: map[uint64]bool{}, connected: map[uint64]bool{},
		loaded: g.now(),
	}
	err := loadByID(ctx, g.state, keyRemoved, func(id uint64, _ []byte) error {
		g.dirs.removed[id] = true
		return nil
	})
	if err != nil {
		return err
	}
	return loadByID(ctx, g.state, keyDirectories, func(id uint64, value []byte) error {
		var d directory
		err := json.Unmarshal(value, &d)
		g.dirs.records[id] = d
		return err
	})
}

// loadByID calls each for the keys that consist of prefix and an id.
func loadByID(ctx context.Context, s State, prefix string, each func(id uint64, value []byte) error) error {
	pairs, err := s.Load(ctx, prefix)
	if err != nil {
		return err
	}
	for _, p := range pairs {
		id, err := strconv.ParseUint(strings.TrimPrefix(p.Key, prefix), 10, 64)
		if err == nil {
			err = each(id, p.Value)
		}
		if err != nil {
			return fmt.Errorf("stored %s: %w", p.Key, err)
		}
	}
	return nil
}

// changeDirectory changes a record, durably.
func (g storeRegistry) changeDirectory(ctx context.Context, id uint64, change func(*directory)) error {
	d := g.dirs.records[id]
	if change(&d); d == g.dirs.records[id] {
		return nil
	}
	value, err := json.Marshal(d)
	if err != nil {
		return err
	}
	if err := g.state.Save(ctx, Pair{directoryKey(id), value}); err != nil {
		return err
	}
	g.dirs.records[id] = d
	return nil
}

// flushDirectories writes the stamps that were reported since the last call. It holds the lock, so that it cannot overwrite a newer
// record.
func (g storeRegistry) flushDirectories(ctx context.Context) error {
	g.mu.Lock()
	defer g.mu.Unlock()
	for ids := range slices.Chunk(slices.Sorted(maps.Keys(g.dirs.unsaved)), saveMax) {
		pairs := make([]Pair, len(ids))
		for i, id := range ids {
			value, err := json.Marshal(g.dirs.records[id])
			if err != nil {
				return err
			}
			pairs[i] = Pair{directoryKey(id), value}
		}
		if err := g.state.Save(ctx, pairs...); err != nil {
			return fmt.Errorf("save the stamps of stores: %w", err)
		}
	}
	clear(g.dirs.unsaved)
	return nil
}

// isRemoved reports whether a store has left the cluster permanently.
func (k *known) isRemoved(id uint64) bool {
	s := k.stores[id]
	return k.dirs.removed[id] || s != nil && s.Meta.State == metapb.StoreState_Tombstone
}

// makesClaims reports whether a store is known to run a release with claims.
func (k *known) makesClaims(id uint64) bool {
	d := k.dirs.records[id]
	return !d.Legacy && d.Stamp.Run != 0
}

var errTombstone = refuse(pdpb.ErrorType_STORE_TOMBSTONE, "store is tombstone")

// reconnectTime is how long running stores may take to find a new leader of the placement drivers.
const reconnectTime = 3 * time.Second

// isRunning reports whether a process other than the one that registers as store seems to be that store. c may be nil.
func (g storeRegistry) isRunning(store *metapb.Store, c *claim.Claim) bool {
	s, v := g.stores[store.Id], g.liveness()
	switch {
	case s == nil || !v.Reports(s):
		return false
	case g.dirs.connected[store.Id]:
		return true
	case c == nil || s.Meta.Address == store.Address:
		return false
	case s.Heard:
		return !s.Stats.GetIsStopping()
	}
	return !c.Embedded && v.Now.Sub(g.dirs.loaded) < reconnectTime
}

// liveness returns a view that is good only for View.Reports.
func (k *known) liveness() *cluster.View {
	return &cluster.View{Now: k.now(), MaxStoreDownTime: time.Hour}
}

// checkDirectory rejects a registration from a copy of a store's directory. c is nil for a store of an earlier release.
func (g storeRegistry) checkDirectory(store *metapb.Store, c *claim.Claim) error {
	running := (c == nil || c.Starting) && g.isRunning(store, c)
	if c != nil && !c.AcceptOld {
		if err := g.checkStamp(store.Id, c.Stamp, running); err != nil {
			return err
		}
	}
	if running {
		return refuse(pdpb.ErrorType_DUPLICATED_ENTRY, "store %d is already running at %s: stop it first, or, if this directory is "+
			"a copy, use an empty one to add a store", store.Id, g.stores[store.Id].Meta.Address)
	}
	return nil
}

// checkOrder makes a starting store wait for others that may know more than it, or than this placement driver.
func (c *Core) checkOrder(id uint64, cl *claim.Claim) error {
	if cl == nil || !cl.CanWait || cl.Inventory == nil || cl.Inventory.MaxID == 0 {
		return nil
	}
	if missing := c.missingWitnesses(); len(missing) > 0 {
		return holdFor(missing, "because the placement driver has lost its records of stores")
	}
	if cl.AcceptOld {
		return c.awaitTurn(id, cl.Stamp)
	}
	return nil
}

// checkStamp rejects a stamp that is older than the last one of the store.
func (g storeRegistry) checkStamp(id uint64, stamp claim.Stamp, running bool) error {
	last, s := g.dirs.records[id].Stamp, g.stores[id]
	if s == nil || !stamp.Before(last) {
		return nil
	}
	if !isRegistered(s) || last.Seq == claim.RevokedSeq {
		return refuse(pdpb.ErrorType_DATA_COMPACTED, "another store knows a later state of store %d", id)
	}
	if running {
		return refuse(pdpb.ErrorType_DATA_COMPACTED, "store %d is already running at %s, in %s", id, s.Meta.Address, s.Meta.DeployPath)
	}
	return refuse(pdpb.ErrorType_DATA_COMPACTED, "store %d was in a later state at %s UTC, at %s in %s", id,
		time.UnixMilli(Timestamp(last.Time).Physical()).UTC().Format(time.DateTime), s.Meta.Address, s.Meta.DeployPath)
}

// ReportClaim records the claim of a running store. The first stamp of a process is durable when it returns, later ones after the
// next Tick.
func (c *Core) ReportClaim(ctx context.Context, id uint64, cl claim.Claim) error {
	if err := c.catchUp(ctx, id, cl); err != nil {
		return err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	switch {
	case c.isRemoved(id):
		return errTombstone
	case !isRegistered(c.stores[id]):
		return refuse(pdpb.ErrorType_ENTRY_NOT_FOUND, "store %d has not registered", id)
	}
	if err := c.learnVersion(ctx, c.stores[id].Meta, &cl); err != nil {
		return err
	}
	if err := c.hearWitness(ctx, id, cl); err != nil {
		return err
	}
	if err := c.checkStamp(id, cl.Stamp, false); err != nil {
		return err
	}
	if d := c.dirs.records[id]; d.Stamp.Run != cl.Stamp.Run {
		if cl.From != nil {
			if err := c.saveStarts(ctx, id, c.starts[id].With(claim.Start{From: *cl.From, Run: cl.Stamp.Run})); err != nil {
				return err
			}
		}
		if err := c.changeDirectory(ctx, id, func(d *directory) { d.Stamp, d.Legacy = cl.Stamp, false }); err != nil {
			return err
		}
	} else if d.Stamp.Seq != cl.Stamp.Seq {
		d.Stamp, d.Legacy = cl.Stamp, false
		c.dirs.records[id], c.dirs.unsaved[id] = d, struct{}{}
	}
	if cl.Complete == nil {
		return nil
	}
	return c.noteComplete(ctx, *cl.Complete)
}
