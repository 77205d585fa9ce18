package raftstore

import (
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/pingcap/kvproto/pkg/metapb"

	"github.com/scree-db/scree/storage/engine"
)

// A table that cannot be read costs the replicas that have data in it, and nothing else:
//
//	a read meets the damage        -> the client is told to try again: ServerIsBusy
//	the replicas are marked        -> they give up leadership (evacuate.go), and the placement driver hears of them
//	it removes them                -> their ranges stay taken, so that no new replica gets data among the damaged
//	all of them are removed        -> the table is dropped without being read, the ranges are cleared and free
//	it adds new replicas           -> which get their data by snapshots
//
// The only replica of a region stays: what can be read of it is.

// errDamaged is in the errors of reads that another replica can serve.
var errDamaged = errServerIsBusy("data files are damaged; another replica is about to lead the region")

// repairs are the clearings of removed replicas that wait for damaged tables to be dropped.
type repairs struct {
	log     *slog.Logger
	data    *engine.Engine
	sup     *supervisor
	regions *registry
	// discarded is set once a consistency check has marked a replica as damaged.
	discarded atomic.Bool

	mu      sync.Mutex // guards waiting; acquired before the lock of regions
	waiting []repair
}

type repair struct {
	region *metapb.Region
	clear  func()
}

// uses reports whether a region may have data in a table.
func uses(region *metapb.Region, t engine.DamagedTable) bool {
	return t.Overlaps(dataRanges(region)) || t.Overlaps(localRanges(region.Id))
}

// clearLater has the data of a removed replica cleared by a worker, once no damaged table has a part of it.
func (r *repairs) clearLater(p *peer, region *metapb.Region, clear func()) {
	if !p.damaged.Load() {
		r.sup.enqueue(clear)
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.waiting = append(r.waiting, repair{region, clear})
}

// checkDamage marks replicas with data in damaged tables, and drops tables that no other replica has data in.
func (r *repairs) checkDamage() {
	tables := r.data.DamagedTables()
	for _, t := range tables {
		for _, p := range r.regions.all() {
			if region := p.region.Load(); region != nil && !p.damaged.Load() && uses(region, t) {
				p.damaged.Store(true)
				p.loop.post(func(l *writeLoop) { l.touch(p) })
				r.log.Error("replica is damaged", "region", p.regionID, "peer", p.id)
			}
		}
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	tables = slices.DeleteFunc(tables, r.dropTable)
	r.waiting = slices.DeleteFunc(r.waiting, func(w repair) bool {
		if slices.ContainsFunc(tables, func(t engine.DamagedTable) bool { return uses(w.region, t) }) {
			return false
		}
		r.sup.enqueue(w.clear)
		return true
	})
}

// dropTable drops a damaged table, unless replicas have data in it that are not removed. Its caller holds the lock of repairs.
func (r *repairs) dropTable(t engine.DamagedTable) (dropped bool) {
	r.regions.mu.Lock() // no range is taken meanwhile
	defer r.regions.mu.Unlock()
	for _, region := range r.regions.held {
		removed := func(w repair) bool { return w.region.Id == region.Id }
		if uses(region, t) && !slices.ContainsFunc(r.waiting, removed) {
			return false
		}
	}
	if err := r.data.DropDamaged(t); err != nil {
		r.log.Error("cannot drop a damaged data file", "err", err)
		return false
	}
	r.log.Info("dropped a damaged data file")
	return true
}

// damagedRegions lists the regions whose replicas are damaged, and have others.
func (r *repairs) damagedRegions() (ids []uint64) {
	if len(r.data.DamagedTables()) == 0 && !r.discarded.Load() {
		return nil
	}
	for _, p := range r.regions.all() {
		if p.damaged.Load() && len(p.region.Load().GetPeers()) > 1 {
			ids = append(ids, p.regionID)
		}
	}
	slices.Sort(ids)
	return ids
}
