package pd

import (
	"bytes"
	"context"
	"slices"
	"time"

	"github.com/pingcap/kvproto/pkg/metapb"
	"github.com/pingcap/kvproto/pkg/pdpb"
	pdhttp "github.com/tikv/pd/client/http"

	"github.com/scree-db/scree/server/pd/cluster"
)

// unsafeRecovery is the state of an unsafe recovery, which restores regions whose quorum was on permanently lost stores:
//
//   - GiveUpStores marks the failed stores as tombstones and drops the cached state of the affected regions.
//   - Heartbeat responses list the failed stores. Leaderless replicas on the other stores continue without them, and report their
//     regions again.
//   - If the catalog may be rolled back, the recovery epoch advances first, and the schema leases expire (recoveryepoch.go).
//   - A region without any surviving replica is replaced by an empty region, once all remaining stores are up and none has reported
//     it.
//
// The Core's lock guards it.
type unsafeRecovery struct {
	since   time.Time                 // when the recovery began, or this leader learned of it; zero if there is none
	pending map[uint64]*pendingRegion // pending empty regions, by the ID of the region that each replaces
}

// pendingRegion is an empty region that a store has been asked to create.
type pendingRegion struct {
	region *metapb.Region
	store  uint64
	since  time.Time
}

const (
	// recoveryWait is how long stores have to report a region before an empty one replaces it. It is also how long a store has to
	// create the empty region.
	recoveryWait = 30 * time.Second
	// maxPendingRegions limits how many empty regions are being created at a time.
	maxPendingRegions = 100
)

// GiveUpStores starts an unsafe recovery: it removes dead stores immediately, without waiting for their replicas to be rebuilt. It
// returns the regions that lost their quorum, each with its surviving replicas. A region without any has lost its data.
//
// Further stores extend a recovery that has not ended. If the latest recovery has given up all of the stores, the call only
// returns its regions again, provided that this leader knows them.
func (c *Core) GiveUpStores(ctx context.Context, ids []uint64) ([]pdhttp.RegionInfo, error) {
	if err := c.enter(); err != nil {
		return nil, err
	}
	defer c.mu.Unlock()
	pending := slices.DeleteFunc(slices.Clone(ids), func(id uint64) bool {
		return c.isRemoved(id) && slices.Contains(c.recovery.Stores, id)
	})
	if len(pending) == 0 {
		return survivors(c.affected, c.recovery.Stores), nil
	}
	metas, err := c.checkFailedStores(pending)
	if err != nil {
		return nil, err
	}
	record, before := c.recovery, c.affected
	if record.Done {
		// Replicas on the stores of earlier recoveries may not have been replaced yet. They count as lost in this one too.
		earlier := slices.DeleteFunc(c.failedStores(), func(id uint64) bool { return c.regions.Held(id).Count == 0 })
		record, before = recoveryRecord{Stores: earlier}, nil
	}
	record.Stores = slices.Compact(slices.Sorted(slices.Values(slices.Concat(record.Stores, pending))))
	record.Unknown = record.Unknown || !c.allReportComplete(pending)
	affected := c.regionsWithoutQuorum(before, record.Stores)
	list := survivors(affected, record.Stores)
	record.Regions, record.Lost = max(record.Regions, len(list)), max(record.Lost, countLost(list))
	if err := c.revokeHistoryTokens(ctx); err != nil {
		return nil, err
	}
	if !c.catalogKeepsQuorum(record.Stores) {
		if err := c.advanceEpoch(ctx); err != nil {
			return nil, err
		}
		record.NotBefore = c.leasesExpireAt(record.Stores)
	}
	if err := c.saveRecovery(ctx, record); err != nil {
		return nil, err
	}
	if err := c.saveMeta(ctx, metas...); err != nil {
		return nil, err
	}
	c.rescue, c.affected = unsafeRecovery{since: c.now(), pending: map[uint64]*pendingRegion{}}, affected
	c.resetRegions(affected, record.Stores)
	return list, nil
}

// checkFailedStores returns the tombstone metadata for the given stores. It rejects a store that may still be running, and a
// request that would leave no store.
func (c *Core) checkFailedStores(ids []uint64) (metas []*metapb.Store, err error) {
	v, left := c.view(), c.serving()
	for _, id := range slices.Compact(slices.Sorted(slices.Values(ids))) {
		s, err := c.member(id)
		if err != nil {
			return nil, err
		}
		if v.Reports(s) && (!s.Stats.GetIsStopping() || c.dirs.connected[id]) {
			return nil, refuse(pdpb.ErrorType_INVALID_VALUE,
				"store %d may still run: its last heartbeat was %s ago. Stop it permanently, and try again after 20 seconds",
				id, v.Now.Sub(s.LastHeartbeat).Truncate(time.Second))
		}
		if s.Serving() {
			left--
		}
		meta := cloneStore(s.Meta)
		meta.State, meta.NodeState, meta.PhysicallyDestroyed = metapb.StoreState_Tombstone, metapb.NodeState_Removed, true
		metas = append(metas, meta)
	}
	if left == 0 {
		return nil, refuse(pdpb.ErrorType_INVALID_VALUE, "no store would be left: restore a backup into a new cluster")
	}
	return metas, nil
}

// survivingVoters returns the voters of a region that are not on the lost stores, and whether they are a quorum.
func survivingVoters(r *cluster.Region, lost []uint64) (left []pdhttp.RegionPeer, quorum bool) {
	left = slices.DeleteFunc(regionInfo(r).Peers, func(p pdhttp.RegionPeer) bool { return p.IsLearner })
	majority := len(left)/2 + 1
	left = slices.DeleteFunc(left, func(p pdhttp.RegionPeer) bool { return slices.Contains(lost, uint64(p.StoreID)) })
	return left, len(left) >= majority
}

// survivors describes regions with only their surviving voters.
func survivors(regions []*cluster.Region, lost []uint64) (list []pdhttp.RegionInfo) {
	for _, r := range regions {
		info := regionInfo(r)
		info.Peers, _ = survivingVoters(r, lost)
		list = append(list, info)
	}
	return list
}

func countLost(regions []pdhttp.RegionInfo) (n int) {
	for _, r := range regions {
		if len(r.Peers) == 0 {
			n++
		}
	}
	return n
}

// regionsWithoutQuorum returns the cached regions that have no quorum without the lost stores, and the other regions of before, in
// key order.
func (c *Core) regionsWithoutQuorum(before []*cluster.Region, lost []uint64) (list []*cluster.Region) {
	listed := map[uint64]bool{}
	c.regions.Ascend(nil, func(r *cluster.Region) bool {
		if _, quorum := survivingVoters(r, lost); !quorum {
			list, listed[r.Meta.Id] = append(list, r), true
		}
		return true
	})
	list = append(list, slices.DeleteFunc(slices.Clone(before), func(r *cluster.Region) bool { return listed[r.Meta.Id] })...)
	slices.SortStableFunc(list, func(a, b *cluster.Region) int { return bytes.Compare(a.Meta.StartKey, b.Meta.StartKey) })
	return list
}

// resetRegions drops regions without a quorum from the cache, because their surviving replicas may be older than the cached state.
// Regions without any surviving replica stay cached, or return to the cache, until they are replaced.
func (c *Core) resetRegions(regions []*cluster.Region, lost []uint64) {
	for _, r := range regions {
		switch left, _ := survivingVoters(r, lost); {
		case len(left) > 0 && c.regions.Get(r.Meta.Id) == r:
			c.dropRegion(r.Meta.Id)
		case len(left) == 0 && len(c.regions.Overlaps(r.Meta.StartKey, r.Meta.EndKey)) == 0:
			c.accept(r)
		}
	}
}

// failedStores returns the stores that GiveUpStores removed. It returns nil once no region has a replica on them and all regions
// have leaders.
func (c *Core) failedStores() (ids []uint64) {
	missed := false
	for id, s := range c.stores {
		if s.Meta.State == metapb.StoreState_Tombstone && s.Meta.PhysicallyDestroyed {
			ids = append(ids, id)
			missed = missed || c.regions.Held(id).Count > 0
		}
	}
	if len(ids) == 0 || !missed && c.regions.AllLed() {
		return nil
	}
	slices.Sort(ids)
	return ids
}

// hasRecovered reports whether every region has a leader and a quorum without the lost stores. It does not wait for their replicas
// to be replaced, which placement rules or a lack of stores can prevent indefinitely.
func (c *Core) hasRecovered(lost []uint64) bool {
	if len(lost) == 0 {
		return true
	}
	ok := c.regions.AllLed()
	c.regions.Ascend(nil, func(r *cluster.Region) bool {
		ok = ok && worksWithout(r, lost)
		return ok
	})
	return ok
}

// worksWithout reports whether a region that has a leader is known to be available without the lost stores. That is unknown during
// a membership change that involves them, because its next step may have been committed without being reported.
func worksWithout(r *cluster.Region, lost []uint64) bool {
	onLost, changing := false, false
	for _, p := range r.Meta.Peers {
		isLost := slices.Contains(lost, p.StoreId)
		onLost = onLost || isLost
		changing = changing || p.Role != metapb.PeerRole_Voter && (isLost || p.Role != metapb.PeerRole_Learner)
	}
	if !onLost {
		return true
	}
	_, quorum := survivingVoters(r, lost)
	return quorum && !changing && !slices.Contains(lost, r.Leader.StoreId)
}

// unmetGroups returns the ids of the placement rule groups that too few stores satisfy.
func (c *Core) unmetGroups() (ids []string) {
	for id, g := range c.placement.groups {
		places := c.placement.places.Within(g.Rules[0].StartKey, g.Rules[0].EndKey)
		if slices.ContainsFunc(places, func(p cluster.Place) bool { return !c.canPlace(p.Spec) }) {
			ids = append(ids, id)
		}
	}
	slices.Sort(ids)
	return ids
}

// RescuePlan returns a store's part of the current unsafe recovery, or nil if no recovery is in progress.
func (c *Core) RescuePlan(store uint64) *pdpb.RecoveryPlan {
	c.mu.Lock()
	defer c.mu.Unlock()
	lost := c.failedStores()
	if lost == nil {
		return nil
	}
	if c.now().Before(c.recovery.NotBefore) {
		return &pdpb.RecoveryPlan{} // stores ask again soon
	}
	plan := &pdpb.RecoveryPlan{ForceLeader: &pdpb.ForceLeader{FailedStores: lost}}
	for _, m := range c.rescue.pending {
		if m.store == store {
			plan.Creates = append(plan.Creates, m.region)
		}
	}
	return plan
}

// replaceLostRegions plans empty regions to replace those that have no surviving replica.
func (c *Core) replaceLostRegions(ctx context.Context) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	lost, now := c.failedStores(), c.now()
	switch {
	case c.hasRecovered(lost):
		c.rescue = unsafeRecovery{}
		return c.endRecovery(ctx)
	case c.rescue.since.IsZero():
		c.rescue = unsafeRecovery{since: now, pending: map[uint64]*pendingRegion{}}
	}
	for id, m := range c.rescue.pending {
		if c.regions.Get(id) == nil || now.Sub(m.since) > recoveryWait {
			delete(c.rescue.pending, id)
		}
	}
	stores := c.servingStoresIfAllReport()
	if len(stores) == 0 || now.Sub(c.rescue.since) < recoveryWait {
		return nil
	}
	for _, r := range c.regionsToReplace(lost) {
		last, err := c.ids.next(ctx, 2)
		if err != nil {
			return err
		}
		store := stores[len(c.rescue.pending)%len(stores)]
		c.rescue.pending[r.Id] = &pendingRegion{since: now, store: store, region: &metapb.Region{
			Id: last - 1, StartKey: r.StartKey, EndKey: r.EndKey, Peers: []*metapb.Peer{{Id: last, StoreId: store}},
			RegionEpoch: &metapb.RegionEpoch{Version: r.RegionEpoch.GetVersion() + 1, ConfVer: 1},
		}}
	}
	return nil
}

// regionsToReplace returns regions whose replicas were all on lost stores and that have no pending replacement.
func (c *Core) regionsToReplace(lost []uint64) (list []*metapb.Region) {
	c.regions.Ascend(nil, func(r *cluster.Region) bool {
		left := slices.ContainsFunc(r.Meta.Peers, func(p *metapb.Peer) bool { return !slices.Contains(lost, p.StoreId) })
		if !left && c.rescue.pending[r.Meta.Id] == nil {
			list = append(list, r.Meta)
		}
		return len(list)+len(c.rescue.pending) < maxPendingRegions
	})
	return list
}

// servingStoresIfAllReport returns the stores in state Up. It returns nil if any non-tombstone store is unavailable, because that
// store may hold a missing region.
func (c *Core) servingStoresIfAllReport() (stores []uint64) {
	v := c.view()
	for id, s := range c.stores {
		switch {
		case s.Meta.State == metapb.StoreState_Tombstone:
		case !v.Reports(s) || s.Stats == nil || s.Stats.GetIsStopping():
			return nil
		case s.Serving():
			stores = append(stores, id)
		}
	}
	slices.Sort(stores)
	return stores
}

// Rescue is the progress of an unsafe recovery.
type Rescue struct {
	Done bool `json:"done"`
	// Missing lists the stores that send no heartbeats and may hold replicas of leaderless regions.
	Missing []uint64 `json:"missing_stores"`
	// Regions is the number of regions that lost their quorum, and Lost the number of those that lost all replicas.
	Regions int `json:"regions"`
	Lost    int `json:"lost_regions"`
	// Complete is the timestamp up to which the other regions have every commit. It is 0 if unknown, and until Done.
	Complete uint64 `json:"complete_ts"`
	// AwaitsLeases is set while the recovery waits for the schema leases of gateways to expire.
	AwaitsLeases bool `json:"awaits_leases,omitempty"`
	// UnmetGroups lists the placement rule groups that the remaining stores cannot satisfy. It is empty until Done.
	UnmetGroups []string `json:"unmet_groups,omitempty"`
}

// RescueStatus returns the progress of the unsafe recovery.
func (c *Core) RescueStatus() (status Rescue) {
	c.mu.Lock()
	defer c.mu.Unlock()
	status.Regions, status.Lost = c.recovery.Regions, c.recovery.Lost
	if status.Done = c.recovery.Done || c.hasRecovered(c.failedStores()); status.Done {
		status.UnmetGroups = c.unmetGroups()
		if !c.recovery.Unknown {
			status.Complete = c.recovery.Complete
		}
		return status
	}
	v := c.view()
	status.AwaitsLeases = v.Now.Before(c.recovery.NotBefore)
	for id, s := range c.stores {
		if s.Meta.State != metapb.StoreState_Tombstone && !v.Reports(s) {
			status.Missing = append(status.Missing, id)
		}
	}
	slices.Sort(status.Missing)
	return status
}
