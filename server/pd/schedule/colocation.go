package schedule

import (
	"fmt"
	"slices"
	"time"

	"github.com/zeebo/xxh3"

	"github.com/scree-db/scree/server/hotspot"
	"github.com/scree-db/scree/server/pd/cluster"
	"github.com/scree-db/scree/server/pd/colocate"
)

// This file keeps regions that are written together on the same stores, with one leader store. Package colocate forms the groups,
// colocationtargets.go chooses a target for each, and joinGroup moves single regions there. Repairs and placement rules come
// first, and the other balancers leave grouped regions alone.
//
// Groups are only in memory. A new leader of the placement drivers forms them again, and takes their places for their targets.
// Until it has enough samples to recognize them, it moves nothing for balance.

const (
	colocateDesc = "colocate-region"
	// regroupInterval is the time between two runs. It grows by as much for each regroupSamples commits that a run has to read.
	regroupInterval = 10 * time.Second
	regroupSamples  = 250_000
	// siblingTTL lets the parts of a split region stay in its group until their own commits have been reported.
	siblingTTL = time.Minute
)

// colocation is the scheduler's state of groups.
type colocation struct {
	window         colocate.Window
	timestampStore uint64    // of the node with the leading placement driver, or 0
	due            time.Time // of the next run
	forming        bool      // it is the first one for the samples in window
	partition      colocate.Partition
	targets        map[uint64]*target // by region; the regions of a group share one
	siblings       map[uint64]sibling // by region
}

// target is the placement of a group. leader is one of stores.
type target struct {
	stores []uint64
	leader uint64
	waits  bool // until other groups have moved
}

type sibling struct {
	of      uint64
	expires time.Time
}

// ReportCommits records the commit sample of a store's node. hasTimestamps says that the leading placement driver runs there.
func (s *Scheduler) ReportCommits(now time.Time, store uint64, sample hotspot.CommitSample, hasTimestamps bool) {
	c := &s.colocation
	wasEmpty := c.window.IsEmpty()
	if c.window.Add(now, store, sample); wasEmpty && !c.window.IsEmpty() {
		c.due, c.forming = now.Add(regroupInterval), true // the other nodes report until then
	}
	if hasTimestamps {
		c.timestampStore = store
	}
}

// awaitsGroups reports whether the first groups are about to form. Balancing could take them apart meanwhile.
func (p planner) awaitsGroups() bool { return p.colocation.forming && !p.isPaused(FollowWorkload) }

// Split keeps the parts of a region in its group. One of them has its ID.
func (s *Scheduler) Split(now time.Time, parts []uint64) {
	c := &s.colocation
	if at := slices.IndexFunc(parts, func(id uint64) bool { return c.targets[id] != nil }); at >= 0 {
		for _, id := range parts {
			c.siblings[id] = sibling{parts[at], now.Add(siblingTTL)}
		}
	}
}

// Regroup forms and places the groups if that is due. Most of that needs no lock, so its caller holds none. locked must run a
// function under the lock of the scheduler. Calls must not overlap.
func (s *Scheduler) Regroup(locked func(func(*cluster.View))) {
	c, due := &s.colocation, false
	var samples []hotspot.CommitSample
	locked(func(v *cluster.View) {
		if p := (planner{v, s}); !v.Now.Before(c.due) && !p.isPaused(FollowWorkload) {
			samples = c.window.Samples(v.Now)
			due = (c.forming || len(samples)+len(c.targets) > 0) && p.isPrepared()
		}
	})
	if !due {
		return
	}
	graph, stores := colocate.NewGraph(samples), 0
	var usage map[uint64]cluster.Usage
	locked(func(v *cluster.View) {
		p := planner{v, s}
		if due = !c.forming || !graph.IsSparse() || v.Now.Sub(p.since) > colocate.WindowLength; !due {
			c.due = v.Now.Add(regroupInterval)
			return
		}
		usage, stores = v.Affinities.Usage(v.Now, v.Loads), len(p.stats().order)
		p.describe(graph.Regions, usage)
	})
	if !due {
		return
	}
	c.partition = graph.Partition(stores, c.partition)
	locked(func(v *cluster.View) {
		interval := regroupInterval * time.Duration(1+graph.Samples/regroupSamples)
		c.targets, c.forming, c.due = planner{v, s}.placeGroups(c.partition.Groups, usage, interval), false, v.Now.Add(interval)
		for id, part := range c.siblings {
			if v.Now.After(part.expires) {
				delete(c.siblings, id)
			}
		}
	})
}

// describe completes the vertices of a graph. Regions with learners never commit together in one phase.
func (p planner) describe(regions []colocate.Region, usage map[uint64]cluster.Usage) {
	bySpec, byRules := map[*cluster.Spec]int{}, map[string]int{} // tables with one policy have equal specs
	for i := range regions {
		r, use := p.Regions.Get(regions[i].ID), usage[regions[i].ID]
		if r == nil {
			continue
		}
		spec := p.Places.Of(r.Meta)
		if bySpec[spec] == 0 && (spec == nil || len(spec.Learners) == 0) {
			rules := fmt.Sprintf("%#v", spec)
			if byRules[rules] == 0 {
				byRules[rules] = len(byRules) + 1
			}
			bySpec[spec] = byRules[rules]
		}
		regions[i].Class, regions[i].Place, regions[i].Requests, regions[i].Bytes = bySpec[spec], hashPlace(r), use.Queries, use.Bytes
	}
}

// hashPlace returns a hash of a region's leader store and its set of stores.
func hashPlace(r *cluster.Region) uint64 {
	sum := r.Leader.GetStoreId()
	for _, m := range r.Meta.Peers {
		sum += xxh3.HashSeed(nil, m.StoreId)
	}
	return sum
}

// targetOf returns the target of a region's group, or nil if it is in none.
func (p planner) targetOf(r *cluster.Region) *target {
	c := &p.colocation
	if len(c.targets) == 0 || p.isPaused(FollowWorkload) {
		return nil
	}
	if t := c.targets[r.Meta.Id]; t != nil {
		return t
	}
	return c.targets[c.siblings[r.Meta.Id].of]
}

// isPinned reports whether the workload decides which store leads a region.
func (p planner) isPinned(r *cluster.Region) bool {
	return p.targetOf(r) != nil || p.affinityOf(r) != 0
}

// joinGroup returns the next step that brings a region to the target of its group, or nil if there is none to take now. The
// leader moves as early as it can, so that it moves only once.
func (p planner) joinGroup(r *cluster.Region, t *target) *operator {
	if delete(p.scatters, r.Meta.Id); t.waits {
		return nil
	}
	if from := r.Leader.StoreId; from != t.leader && p.canLead(r, t.leader) {
		if !p.mayTransfer(from, t.leader) {
			return nil
		}
		return transferLeader(colocateDesc, r.PeerOn(t.leader))
	}
	if !p.isHealthy(r) || p.isPaused(BalanceRegion) {
		return nil
	}
	for _, to := range append([]uint64{t.leader}, t.stores...) {
		if s := p.Stores[to]; s == nil || !p.canReceive(to, s, r) || !p.mayMove(r, to) {
			continue
		}
		for _, from := range append(storeIDs(r, r.Leader.StoreId), r.Leader.StoreId) {
			if !slices.Contains(t.stores, from) && p.keepsPlacement(p.stats(), p.Places.Of(r.Meta), r, from, to) {
				return p.moveReplica(colocateDesc, from, to)
			}
		}
	}
	return nil
}
