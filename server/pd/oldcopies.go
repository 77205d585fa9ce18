package pd

import (
	"slices"
	"time"

	"github.com/pingcap/kvproto/pkg/pdpb"

	"github.com/scree-db/scree/server/pd/claim"
	"github.com/scree-db/scree/server/pd/cluster"
)

// Stores on older copies that the operator has accepted have forgotten votes and entries. If two of them elected a leader, they
// would reuse terms and indexes that a newer store has committed, and raft could not tell the two histories apart. They therefore
// wait until every other store runs, waits too, or was given up. Then they start one at a time, the newest first, and the regions
// elect leaders in between. To those leaders, an older copy is a replica that has been down since the copy was made.

const (
	// copyExpiry is how long a waiting store counts as waiting after it has last asked.
	copyExpiry = 5 * time.Second
	// copyElections is how long the running stores have for their elections if some region needs a further store for a majority.
	copyElections = 15 * time.Second
)

// oldCopies is the queue of accepted copies. The Core's lock guards it.
type oldCopies struct {
	waiting map[uint64]waitingCopy
	changed time.Time // when a store last joined or left the queue, or was missing
}

type waitingCopy struct {
	made  uint64 // timestamp
	asked time.Time
}

// hold returns the refusal after which a starting store asks again.
func hold(format string, args ...any) error {
	return refuse(pdpb.ErrorType_REGIONS_NOT_CONTAIN_ALL_KEY_RANGE, format, args...)
}

func holdFor(missing []uint64, why string) error {
	return hold("stores %v, %s: start them or, if they are lost, give them up with scree ctl recover stores ID...", missing, why)
}

// awaitTurn returns nil if an accepted copy may start now.
func (c *Core) awaitTurn(id uint64, stamp claim.Stamp) error {
	q, now := &c.copies, c.now()
	waits := func(id uint64) bool { return now.Sub(q.waiting[id].asked) < copyExpiry }
	if !waits(id) {
		q.changed = now
	}
	q.waiting[id] = waitingCopy{stamp.Time, now}
	if missing := c.membersExcept(func(id uint64) bool { return waits(id) || c.isPresent(id) }); len(missing) > 0 {
		q.changed = now
		return holdFor(missing, "which may have later data than this copy")
	}
	newer := func(other uint64) bool {
		made := q.waiting[other].made
		return waits(other) && (made > stamp.Time || made == stamp.Time && other < id)
	}
	if slices.ContainsFunc(c.membersExcept(func(other uint64) bool { return other == id }), newer) {
		return hold("stores with newer copies to start")
	}
	running := c.membersExcept(waits)
	if len(running) > 1 && now.Sub(q.changed) < copyElections && (!c.regions.AllLed() || len(c.unledRegions(id)) > 0) {
		return hold("stores with newer copies to elect leaders")
	}
	delete(q.waiting, id)
	q.changed = now
	return nil
}

// acceptOldDirectory prepares for a store whose regions may be older than the cached ones. Its next stamp becomes the latest.
func (c *Core) acceptOldDirectory(id uint64, stamp claim.Stamp) {
	if stamp.Before(c.dirs.records[id].Stamp) {
		c.log.Warn("accepting an older copy of a store's directory, as the operator has asked", "store", id)
	}
	c.dropUnledRegions(id)
}

// dropUnledRegions drops a store's unledRegions from the cache, because reports of older epochs would be rejected.
func (c *Core) dropUnledRegions(store uint64) {
	for _, id := range c.unledRegions(store) {
		c.dropRegion(id)
	}
}

// unledRegions returns the cached regions of a store whose leader does not run, or has no running majority.
func (c *Core) unledRegions(store uint64) (ids []uint64) {
	absent := append(c.membersExcept(c.isPresent), store)
	c.regions.Ascend(nil, func(r *cluster.Region) bool {
		if r.PeerOn(store) == nil {
			return true
		}
		lost := slices.Clone(absent)
		for _, p := range r.Meta.Peers {
			if c.isRemoved(p.StoreId) {
				lost = append(lost, p.StoreId)
			}
		}
		if _, quorum := survivingVoters(r, lost); !quorum || r.Leader == nil || slices.Contains(lost, r.Leader.StoreId) {
			ids = append(ids, r.Meta.Id)
		}
		return true
	})
	return ids
}

// isPresent reports whether a store's process runs and has been admitted.
func (c *Core) isPresent(id uint64) bool {
	s := c.stores[id]
	return c.dirs.connected[id] || !c.makesClaims(id) && s != nil && s.Heard && !c.isGone(s)
}

// membersExcept returns, in order, the stores that are neither removed nor skipped.
func (c *Core) membersExcept(skip func(id uint64) bool) (ids []uint64) {
	for id := range c.stores {
		if !c.isRemoved(id) && !skip(id) {
			ids = append(ids, id)
		}
	}
	slices.Sort(ids)
	return ids
}
