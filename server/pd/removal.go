package pd

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/pingcap/kvproto/pkg/metapb"
	"github.com/pingcap/kvproto/pkg/pdpb"

	"github.com/scree-db/scree/server/pd/cluster"
)

// A store is decommissioned through these states:
//
//	Up --RemoveStore--> Offline (replicas move to other stores) --no replica left--> Tombstone (may not rejoin)
//	Up <---KeepStore--- Offline
//
// Live and dead stores follow the same steps. A new store that registers at the address of a dead one starts the removal of that
// store.

// RemoveStore starts decommissioning a store.
func (c *Core) RemoveStore(ctx context.Context, id uint64) error {
	if err := c.enter(); err != nil {
		return err
	}
	defer c.mu.Unlock()
	s, err := c.member(id)
	if err != nil || !s.Serving() {
		return err
	}
	if err := c.checkRemoval(id); err != nil {
		return err
	}
	return c.setState(ctx, s, metapb.StoreState_Offline, metapb.NodeState_Removing)
}

// KeepStore cancels RemoveStore, unless the store is already a tombstone.
func (c *Core) KeepStore(ctx context.Context, id uint64) error {
	if err := c.enter(); err != nil {
		return err
	}
	defer c.mu.Unlock()
	s, err := c.member(id)
	if err != nil || s.Serving() {
		return err
	}
	for other, o := range c.stores {
		if other != id && o.Serving() && o.Meta.Address == s.Meta.Address {
			return refuse(pdpb.ErrorType_INVALID_VALUE, "cannot cancel the removal of store %d: store %d has its address %s now",
				id, other, o.Meta.Address)
		}
	}
	return c.setState(ctx, s, metapb.StoreState_Up, metapb.NodeState_Serving)
}

// noStoreError reports an unknown or removed store.
type noStoreError string

func (e noStoreError) Error() string { return string(e) }

// Is makes the error match errNotFound.
func (noStoreError) Is(target error) bool { return target == errNotFound }

// member returns a store that is known and not a tombstone.
func (g storeRegistry) member(id uint64) (*cluster.Store, error) {
	s := g.stores[id]
	switch {
	case s == nil:
		return nil, noStoreError(fmt.Sprintf("the cluster has no store %d", id))
	case s.Meta.State == metapb.StoreState_Tombstone:
		return nil, noStoreError(
			fmt.Sprintf("store %d has been removed; to use its machine again, start a store with an empty directory", id))
	}
	return s, nil
}

// checkRemoval rejects the removal of a store if the other stores are too few or too full for its replicas.
func (c *Core) checkRemoval(id uint64) error {
	others, free, v := 0, uint64(0), c.view()
	for other, s := range c.stores {
		if other != id && v.Connected(s) {
			others++
			free += s.Stats.GetAvailable()
		}
	}
	want := min(c.cfg.MaxReplicas, c.serving())
	if others < want {
		return refuse(pdpb.ErrorType_INVALID_VALUE,
			"store %d cannot be removed: regions have %d replicas, and without it %d of the stores are up; "+
				"start another store first, or set pd.max-replicas to %d", id, want, others, max(others, 1))
	}
	if held := uint64(c.regions.Held(id).Bytes); free > 0 && free < held {
		return refuse(pdpb.ErrorType_INVALID_VALUE,
			"store %d cannot be removed: it has %s of data, and other stores have only %s free; start another store first",
			id, sizeText(held), sizeText(free))
	}
	return nil
}

// serving returns the number of stores in state Up, whether or not they are running.
func (g storeRegistry) serving() (n int) {
	for _, s := range g.stores {
		if s.Serving() {
			n++
		}
	}
	return n
}

func (g storeRegistry) setState(ctx context.Context, s *cluster.Store, state metapb.StoreState, node metapb.NodeState) error {
	meta := cloneStore(s.Meta)
	meta.State, meta.NodeState = state, node
	return g.saveMeta(ctx, meta)
}

// saveMeta persists and replaces the metadata of known stores. It does not count as a heartbeat.
func (g storeRegistry) saveMeta(ctx context.Context, metas ...*metapb.Store) error {
	var msgs []message
	for _, m := range metas {
		msgs = append(msgs, message{storeKey(m.Id), m})
	}
	pairs, err := marshalPairs(msgs...)
	if err != nil {
		return err
	}
	if err := g.state.Save(ctx, pairs...); err != nil {
		return err
	}
	for _, m := range metas {
		info := *g.stores[m.Id]
		info.Meta = m
		g.stores[m.Id] = &info
	}
	return nil
}

// updateStoreStates applies the state changes that are due. An Offline store without replicas becomes a tombstone, and a dead store
// of an outdated release is marked as destroyed.
func (c *Core) updateStoreStates(ctx context.Context) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	var changed []*metapb.Store
	v := c.view()
	for id, s := range c.stores {
		meta := cloneStore(s.Meta)
		switch {
		case meta.State == metapb.StoreState_Offline && c.regions.Held(id).Count == 0 && c.regions.AllLed():
			meta.State, meta.NodeState = metapb.StoreState_Tombstone, metapb.NodeState_Removed
		case meta.State != metapb.StoreState_Tombstone && !meta.PhysicallyDestroyed && v.DownTooLong(s) && c.isOutdated(s):
			meta.PhysicallyDestroyed = true
		default:
			continue
		}
		changed = append(changed, meta)
	}
	if len(changed) == 0 {
		return nil
	}
	return c.saveMeta(ctx, changed...)
}

// A store of an older release prevents the others from writing formats that it cannot read. If it is dead, they do not wait for it
// indefinitely: it is marked as physically destroyed, and may then rejoin only with the release of the other stores.

// isOutdated reports whether all other stores run a newer release than s.
func (g storeRegistry) isOutdated(s *cluster.Store) bool {
	own, err := cluster.ParseVersion(s.Meta.Version)
	least := g.leastVersion(s.Meta.Id)
	return err == nil && least != (cluster.Version{}) && own.Compare(least) < 0
}

// RemoveTombstones deletes the records of all tombstone stores.
func (g storeRegistry) RemoveTombstones(ctx context.Context) error {
	if err := g.enter(); err != nil {
		return err
	}
	defer g.mu.Unlock()
	for id, s := range g.stores {
		if s.Meta.State != metapb.StoreState_Tombstone {
			continue
		}
		if err := g.state.Save(ctx, Pair{Key: storeKey(id)}); err != nil {
			return err
		}
		delete(g.stores, id)
	}
	return nil
}

// predecessor returns the dead store whose address a new store reuses, or nil if there is none. It rejects an address that belongs
// to a live store. A known store has no predecessor: its identity moves with its data directory, and it may have swapped addresses
// with another store.
func (g storeRegistry) predecessor(store *metapb.Store) (*cluster.Store, error) {
	v := &cluster.View{Now: g.now(), MaxStoreDownTime: time.Hour}
	for _, id := range slices.Sorted(maps.Keys(g.stores)) {
		other := g.stores[id]
		if id == store.Id || other.Meta.Address != store.Address || other.Meta.State == metapb.StoreState_Tombstone {
			continue
		}
		gone := !v.Reports(other) || other.Heard && other.Stats.GetIsStopping()
		switch isNew := g.stores[store.Id] == nil; {
		case !gone && (other.Heard || isNew):
			return nil, refuse(pdpb.ErrorType_DUPLICATED_ENTRY, "duplicated store address: id %d address %s, already registered by id %d, "+
				"whose last heartbeat was %s ago", store.Id, store.Address, id, v.Now.Sub(other.LastHeartbeat).Truncate(time.Second))
		case gone && isNew && other.Serving():
			return other, nil
		}
	}
	return nil, nil
}
