package schedule

import (
	"cmp"
	"slices"
	"time"

	"github.com/scree-db/scree/server/pd/cluster"
)

// clusterStats caches the average weights of the serving stores, including running moves, and the order in which stores are tried.
// With a thousand stores, computing it costs more than all other decisions for a region. It is therefore reused for max(stores,
// statsMinUses) lookups or statsMaxAge, whichever ends first. The order may be slightly stale, but each move is evaluated with the
// current weights of its two stores.
type clusterStats struct {
	scale                                            // average replica weight
	leaders    scale                                 // average leader weight
	mean       float64                               // mean store score
	meanSpace  float64                               // bytes
	order      []uint64                              // store IDs, emptiest first
	locations  map[*cluster.Spec]map[uint64]location // see locationsFor; the nil key is for the cluster's labels
	candidates map[*cluster.Spec]*candidateSet

	at     time.Time
	uses   int
	stores int // number of stores in the view, including those being removed
}

const (
	statsMaxAge  = time.Second
	statsMinUses = 32
)

func (p planner) stats() *clusterStats {
	stats := p.cachedStats
	if stats == nil || stats.uses >= max(stats.stores, statsMinUses) || stats.stores != len(p.Stores) ||
		p.Now.Sub(stats.at) >= statsMaxAge {
		stats = p.computeStats()
		p.cachedStats = stats
	}
	stats.uses++
	return stats
}

func (p planner) computeStats() *clusterStats {
	stats := &clusterStats{at: p.Now, stores: len(p.Stores), candidates: make(map[*cluster.Spec]*candidateSet)}
	stats.locations = map[*cluster.Spec]map[uint64]location{nil: p.locations(p.LocationLabels)}
	var held, led cluster.Weight
	var sum uint64
	known := 0
	for id, s := range p.Stores {
		if !s.Serving() {
			continue
		}
		held, led = held.Add(p.held(id), 1), led.Add(p.led(id), 1)
		stats.order = append(stats.order, id)
		if n := space(s); n > 0 {
			sum, known = sum+n, known+1
		}
	}
	n := len(stats.order)
	stats.scale, stats.leaders = newScale(held, n), newScale(led, n)
	stats.mean = (float64(held.Count)/stats.count + float64(held.Bytes)/stats.bytes) / float64(max(n, 1))
	stats.meanSpace = float64(sum) / float64(max(known, 1))
	fullness := make(map[uint64]float64, n)
	for _, id := range stats.order {
		fullness[id] = stats.score(cluster.Weight{}, p.weightOf(stats, id))
	}
	slices.SortFunc(stats.order, func(a, b uint64) int { return cmp.Or(cmp.Compare(fullness[a], fullness[b]), cmp.Compare(a, b)) })
	return stats
}

// weightOf returns a store's replica weight and its share of the space.
func (p planner) weightOf(stats *clusterStats, id uint64) storeWeight {
	share := 1.0
	if n := space(p.Stores[id]); n > 0 && stats.meanSpace > 0 {
		share = float64(n) / stats.meanSpace
	}
	return storeWeight{p.held(id), share}
}
