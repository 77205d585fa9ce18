package pd

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"net/http"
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
// store. It is cancelled if the displaced store returns in time: the new one may have started on a disk that was not mounted.

// RemoveStore starts decommissioning a store.
func (c *Core) RemoveStore(ctx context.Context, id uint64) error {
	if err := c.enter(); err != nil {
		return err
	}
	defer c.mu.Unlock()
	s, err := c.member(id)
	if err != nil {
		return err
	}
	if s.Serving() {
		if err := c.checkRemoval(id); err != nil {
			return err
		}
	}
	if err := c.changeDirectory(ctx, id, func(d *directory) { d.Displaced = false }); err != nil || !s.Serving() {
		return err
	}
	return c.setState(ctx, s, metapb.StoreState_Offline, metapb.NodeState_Removing)
}

// displace starts the removal of a dead store whose address another store has now.
func (g storeRegistry) displace(ctx context.Context, s *cluster.Store) error {
	if err := g.changeDirectory(ctx, s.Meta.Id, func(d *directory) { d.Displaced = true }); err != nil {
		return err
	}
	return g.setState(ctx, s, metapb.StoreState_Offline, metapb.NodeState_Removing)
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
		if other == id || !o.Serving() || !isRegistered(o) || o.Meta.Address != s.Meta.Address {
			continue
		}
		if !c.isGone(o) {
			return refuse(pdpb.ErrorType_INVALID_VALUE, "cannot cancel the removal of store %d: store %d has its address %s now",
				id, other, o.Meta.Address)
		}
		if err := c.displace(ctx, o); err != nil {
			return err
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
	case g.isRemoved(id):
		return nil, noStoreError(
			fmt.Sprintf("store %d has been removed; to use its machine again, start a store with an empty directory", id))
	case s == nil:
		return nil, noStoreError(fmt.Sprintf("the cluster has no store %d", id))
	}
	return s, nil
}

// checkRemoval rejects the removal of a store if the other stores are too few or too full for its replicas, or if placement rules
// or evictions need it. A dead store without replicas can always be removed.
func (c *Core) checkRemoval(id uint64) error {
	if c.regions.Held(id).Count == 0 && c.isGone(c.stores[id]) && c.regions.AllLed() {
		return nil
	}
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
	if reason := cmp.Or(c.placementObstacle(id), c.evictionObstacle(id)); reason != "" {
		return refuse(pdpb.ErrorType_INVALID_VALUE, "store %d cannot be removed: %s", id, reason)
	}
	return nil
}

// evictionObstacle explains why no other store could take the leaders of a store. It returns "" if one may.
func (c *Core) evictionObstacle(id uint64) string {
	if evicted := c.currentSteering().Evicted; len(evicted) > 0 && !c.anotherMayLead(id, evicted) {
		return "the leaders of all other stores are evicted; cancel that for one of them: scree ctl evict-leaders ID --cancel"
	}
	return ""
}

// anotherMayLead reports whether a store besides id is in state Up and not evicted.
func (g storeRegistry) anotherMayLead(id uint64, evicted []uint64) bool {
	for other, s := range g.stores {
		if other != id && s.Serving() && !slices.Contains(evicted, other) {
			return true
		}
	}
	return false
}

// placementObstacle explains why placement rules keep a voter on a store. It returns "" if all voters can move.
func (c *Core) placementObstacle(id uint64) (reason string) {
	if len(c.placement.places) == 0 {
		return ""
	}
	c.regions.Ascend(nil, func(r *cluster.Region) bool {
		p, spec := r.PeerOn(id), c.placement.places.Of(r.Meta)
		if p != nil && p.Role != metapb.PeerRole_Learner && spec != nil && !c.canReplace(r, id, spec) {
			reason = fmt.Sprintf("no other store meets the placement policy of region %d; start or label a store that does, "+
				"or change the policy (SHOW PLACEMENT)", r.Meta.Id)
		}
		return reason == ""
	})
	return reason
}

// canReplace reports whether a region can do without its voter on a store: it has enough others, or another store would satisfy a
// further rule.
func (c *Core) canReplace(r *cluster.Region, leaving uint64, spec *cluster.Spec) bool {
	var staying []*cluster.Store
	for _, p := range r.Meta.Peers {
		if p.StoreId != leaving && p.Role != metapb.PeerRole_Learner {
			staying = append(staying, c.stores[p.StoreId])
		}
	}
	if len(staying) >= spec.Voters() {
		return true
	}
	met := spec.Met(staying)
	for id, s := range c.stores {
		if id != leaving && s.Serving() && !slices.Contains(staying, s) && spec.Met(append(staying, s)) > met {
			return true
		}
	}
	return false
}

// removalStatus answers GET store/{id}/removal with what the removal of a store waits for.
func removalStatus(c *Core, r *http.Request) (any, error) {
	id, err := parseID(r.PathValue("id"))
	if err != nil {
		return nil, err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	obstacle := cmp.Or(c.placementObstacle(id), c.memberObstacle(id), c.scheduler.RemovalObstacle(c.view(), id))
	return map[string]string{"obstacle": obstacle}, nil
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

// updateStoreStates makes a tombstone of each Offline store without replicas, once its node has no member.
func (c *Core) updateStoreStates(ctx context.Context) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	var changed []*metapb.Store
	for id, s := range c.stores {
		if s.Meta.State == metapb.StoreState_Offline && c.regions.Held(id).Count == 0 && c.regions.AllLed() && !c.runsMember(id) {
			meta := cloneStore(s.Meta)
			meta.State, meta.NodeState = metapb.StoreState_Tombstone, metapb.NodeState_Removed
			changed = append(changed, meta)
		}
	}
	if len(changed) == 0 {
		return nil
	}
	return c.saveMeta(ctx, changed...)
}

// RemoveTombstones deletes the records of tombstone stores, except those that an unsafe recovery still needs. Only their ids
// remain, so that they cannot rejoin.
func (c *Core) RemoveTombstones(ctx context.Context) error {
	if err := c.enter(); err != nil {
		return err
	}
	defer c.mu.Unlock()
	needed := c.failedStores()
	for id, s := range c.stores {
		if s.Meta.State != metapb.StoreState_Tombstone || slices.Contains(needed, id) {
			continue
		}
		err := c.state.Save(ctx, Pair{Key: storeKey(id)}, Pair{Key: directoryKey(id)}, Pair{Key: startsKey(id)},
			Pair{Key: nodeKey(id)}, Pair{removedKey(id), []byte{}})
		if err != nil {
			return err
		}
		c.dirs.removed[id] = true
		delete(c.stores, id)
		delete(c.starts, id)
		delete(c.nodes.byStore, id)
		delete(c.dirs.records, id)
		delete(c.dirs.unsaved, id)
	}
	return nil
}

// isGone reports whether a store's process has stopped or is silent.
func (g storeRegistry) isGone(s *cluster.Store) bool {
	return !g.liveness().Reports(s) || s.Heard && s.Stats.GetIsStopping()
}

// predecessor returns the dead store whose address a new or displaced store reuses, or nil if there is none. It rejects an address
// that belongs to a live store. Other known stores have no predecessor: a store's identity moves with its data directory, and it
// may have swapped addresses with another store.
func (g storeRegistry) predecessor(store *metapb.Store) (*cluster.Store, error) {
	isNew := !isRegistered(g.stores[store.Id])
	displaces := isNew || g.dirs.records[store.Id].Displaced
	for _, id := range slices.Sorted(maps.Keys(g.stores)) {
		other := g.stores[id]
		if id == store.Id || other.Meta.Address != store.Address || other.Meta.State == metapb.StoreState_Tombstone {
			continue
		}
		switch gone := g.isGone(other); {
		case !gone && (other.Heard || isNew):
			return nil, refuse(pdpb.ErrorType_DUPLICATED_ENTRY, "duplicated store address: id %d address %s, already registered by id %d, "+
				"whose last heartbeat was %s ago", store.Id, store.Address, id, g.now().Sub(other.LastHeartbeat).Truncate(time.Second))
		case displaces && other.Serving():
			return other, nil
		}
	}
	return nil, nil
}
