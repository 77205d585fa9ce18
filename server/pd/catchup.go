package pd

import (
	"context"
	"time"

	"github.com/pingcap/kvproto/pkg/metapb"
	"google.golang.org/grpc/status"

	"github.com/scree-db/scree/server/pd/claim"
	"github.com/scree-db/scree/server/pd/cluster"
)

// A placement driver cannot see from its own state whether that is an older copy, or was recreated after a total loss. The stores
// can: this file moves ids, timestamps and the GC safe point past what they report, and adds the stores that the state lacks.

// reportTicks is the number of ticks for which a new leader holds back ids while it lacks reports.
const reportTicks = 10

// pendingReports tracks the stores that have not sent an inventory to this leader. The Core's lock guards it.
type pendingReports struct {
	stores map[uint64]bool
	ticks  int
}

func (c *Core) expectReports(context.Context) error {
	c.reports.stores = map[uint64]bool{}
	for id := range c.stores {
		if !c.isRemoved(id) {
			c.reports.stores[id] = true
		}
	}
	return nil
}

// knowsUsedIDs reports whether enough has been reported to allocate ids: all stores or all regions have reported, or reportTicks
// have passed.
func (c *Core) knowsUsedIDs() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	r := &c.reports
	if len(r.stores) > 0 && (r.ticks >= reportTicks || c.regions.Leaderless() == 0 && c.regions.AllLed()) {
		clear(r.stores)
	}
	return len(r.stores) == 0
}

// reportPoll is how often awaitUsedIDs checks.
const reportPoll = 20 * time.Millisecond

// awaitUsedIDs waits until knowsUsedIDs. Its error is a gRPC status.
func (r *leaderTerm) awaitUsedIDs(ctx context.Context) error {
	for !r.knowsUsedIDs() {
		select {
		case <-ctx.Done():
			return status.FromContextError(ctx.Err()).Err()
		case <-r.over:
			return errNotLeader
		case <-time.After(reportPoll):
		}
	}
	return nil
}

func (c *Core) tickReports() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.reports.ticks++
}

// catchUp moves ids, timestamps and the GC safe point past those of a claim.
func (c *Core) catchUp(ctx context.Context, store uint64, cl claim.Claim) error {
	if cl.Inventory != nil {
		store = max(store, cl.Inventory.MaxID)
	}
	if err := c.skipIDs(ctx, store); err != nil {
		return err
	}
	latest := cl.Stamp.Time
	for _, s := range cl.Peers.Stamps {
		latest = max(latest, s.Run)
	}
	if c.oracle.skip(Timestamp(latest), recoverAhead) {
		c.log.Warn("a store has seen a later timestamp than this placement driver; continuing above it", "timestamp", latest)
	}
	return c.recoverGCSafePoint(ctx, cl.Stamp.SafePoint)
}

// skipIDs ensures that an id in use is never allocated.
func (c *Core) skipIDs(ctx context.Context, used uint64) error {
	skipped, err := c.ids.skip(ctx, used, recoverIDs)
	if skipped {
		c.log.Warn("a store uses an id that this placement driver has not allocated: its directory is an older copy. "+
			"Continuing after a gap; check global variables and store labels", "id", used)
	}
	return err
}

// noteRegion learns the ids and stores of a reported region. The caller holds the lock.
func (c *Core) noteRegion(ctx context.Context, r *metapb.Region) error {
	used := r.Id
	for _, p := range r.Peers {
		used = max(used, p.Id, p.StoreId)
		if err := c.expectStore(ctx, p.StoreId); err != nil {
			return err
		}
	}
	return c.skipIDs(ctx, used)
}

// noteInventory learns the stores of an inventory, which may be nil. The caller holds the lock.
func (c *Core) noteInventory(ctx context.Context, from uint64, inventory *claim.Inventory) error {
	if inventory == nil {
		return nil
	}
	delete(c.reports.stores, from)
	for _, id := range inventory.Stores {
		if err := c.expectStore(ctx, id); err != nil {
			return err
		}
	}
	return nil
}

// expectStore adds a store that has replicas and no record as a disconnected store without an address. It then has the usual time
// to return before its replicas are replaced, and the operator can remove it.
func (c *Core) expectStore(ctx context.Context, id uint64) error {
	if c.stores[id] != nil || c.dirs.removed[id] {
		return nil
	}
	meta := &metapb.Store{Id: id, State: metapb.StoreState_Up, NodeState: metapb.NodeState_Serving}
	pairs, err := marshalPairs(message{storeKey(id), meta})
	if err != nil {
		return err
	}
	if err := c.state.Save(ctx, pairs...); err != nil {
		return err
	}
	c.stores[id] = &cluster.Store{Meta: meta, Expected: true, LastHeartbeat: c.now().Add(-cluster.DisconnectAfter - time.Second)}
	return nil
}

// isRegistered reports whether s is neither nil nor a store that expectStore has added.
func isRegistered(s *cluster.Store) bool { return s != nil && !s.Expected }

// adoptCluster marks the cluster as bootstrapped, for a state that is older than the cluster's first region. The caller holds the
// lock.
func (c *Core) adoptCluster(ctx context.Context) error {
	described := &metapb.Cluster{Id: c.clusterID, MaxPeerCount: uint32(c.cfg.MaxReplicas)}
	pairs, err := marshalPairs(message{keyCluster, described})
	if err != nil {
		return err
	}
	if err := c.state.Save(ctx, pairs...); err != nil {
		return err
	}
	c.cluster = described
	return nil
}
