package cluster

import (
	"maps"
	"slices"
	"time"

	"github.com/scree-db/scree/server/hotspot"
)

// Affinities assigns regions to the nodes whose sessions use them, from the nodes' reports (hotspot.Demand). A node is identified
// by its store.
//
// A region gets an affinity when one node has sent hotspot.DominantShare of its requests in affinityReports reports in a row. It
// keeps it down to keepShare, and through pauses of affinityTTL. A region that serves mostly scans or loads has none, since their
// work is worth spreading.
type Affinities struct {
	nodes   map[uint64]*nodeDemand // by store
	regions map[uint64]affinity
}

type affinity struct {
	store   uint64
	expires time.Time
	minor   int // consecutive reports in which the node had less than keepShare
}

// nodeDemand holds the moving averages of one node's reports.
type nodeDemand struct {
	serving    bool // see IsServing
	member     string
	at         time.Time
	cpu        float64
	overloaded bool
	queries    float64 // to the reported regions
	dominant   int     // consecutive reports in which the node had the dominant share of the cluster's requests
	regions    map[uint64]regionDemand
}

type regionDemand struct {
	hotspot.Flow
	dominant int // consecutive reports in which the node had the dominant share
}

const (
	affinityReports = 2
	keepShare       = 0.5
	affinityTTL     = 10 * time.Minute
	// inheritedTTL lets the parts of a split region keep its affinity until their own use has been reported.
	inheritedTTL = 30 * time.Second

	// A node is overloaded from overloadedCPU until it is back at relievedCPU. It then keeps only regions with requests of up to
	// smallRequestBytes: for those, a remote call would cost it more than serving them does.
	overloadedCPU, relievedCPU = 0.9, 0.7
	smallRequestBytes          = 2 << 10

	// A node is dominant in the cluster after dominantReports reports in a row with at least dominantQueries requests a second.
	dominantReports, dominantQueries = 3, 100
	// servingQueries is a rate of requests that background work does not reach.
	servingQueries = 20
)

// NewAffinities returns an empty set.
func NewAffinities() *Affinities {
	return &Affinities{nodes: make(map[uint64]*nodeDemand), regions: make(map[uint64]affinity)}
}

// Of returns the store that should lead a region, or 0 if there is none.
func (a *Affinities) Of(now time.Time, region uint64) uint64 {
	if a == nil || !now.Before(a.regions[region].expires) {
		return 0
	}
	return a.regions[region].store
}

// Drop removes the affinity of a region.
func (a *Affinities) Drop(region uint64) {
	if a != nil {
		delete(a.regions, region)
	}
}

// Split passes the affinity of a region to the parts that it was split into.
func (a *Affinities) Split(now time.Time, parts []uint64) {
	var store uint64
	for _, id := range parts {
		store = max(store, a.Of(now, id))
	}
	for _, id := range parts {
		if store != 0 {
			a.regions[id] = affinity{store: store, expires: now.Add(inheritedTTL)}
		}
	}
}

// Dominant returns the store and the placement driver of the node that sends most of the cluster's requests, or zero values.
func (a *Affinities) Dominant(now time.Time) (store uint64, member string) {
	for id, n := range a.nodes {
		if n.dominant >= dominantReports && now.Sub(n.at) < DisconnectAfter {
			return id, n.member
		}
	}
	return 0, ""
}

// IsServing reports whether a node or a hot region gets more requests than in an idle cluster. a and loads may be nil.
func (a *Affinities) IsServing(now time.Time, loads *Loads) bool {
	if a != nil {
		for _, n := range a.nodes {
			if n.serving && now.Sub(n.at) < DisconnectAfter {
				return true
			}
		}
	}
	if loads != nil {
		for _, b := range loads.byRegion {
			if b.Reports > 0 && b.Total().Queries >= servingQueries {
				return true
			}
		}
	}
	return false
}

// Usage is the traffic to a region.
type Usage struct {
	hotspot.Flow
	// Store is that of the region's affinity, or 0.
	Store uint64
}

// Usage returns the traffic of all regions that have any on record. a and loads may be nil.
func (a *Affinities) Usage(now time.Time, loads *Loads) map[uint64]Usage {
	all := make(map[uint64]Usage)
	if a == nil {
		return all
	}
	for _, store := range slices.Sorted(maps.Keys(a.nodes)) {
		for id, own := range a.nodes[store].regions {
			all[id] = Usage{Flow: all[id].Add(own.Flow, 1)}
		}
	}
	if loads != nil {
		for id, b := range loads.byRegion {
			all[id] = Usage{Flow: withLeaderReport(all[id].Flow, b)}
		}
	}
	for id := range a.regions {
		all[id] = Usage{all[id].Flow, a.Of(now, id)}
	}
	return all
}

// Report records the demand of a node. loads adds the requests of clients other than nodes.
func (a *Affinities) Report(now time.Time, store uint64, d *hotspot.Demand, loads *Loads) {
	maps.DeleteFunc(a.nodes, func(_ uint64, n *nodeDemand) bool { return now.Sub(n.at) > loadTTL })
	maps.DeleteFunc(a.regions, func(_ uint64, r affinity) bool { return !now.Before(r.expires) || a.nodes[r.store] == nil })
	n := a.nodes[store]
	if n == nil {
		n = new(nodeDemand)
		a.nodes[store] = n
	}
	n.update(now, d)
	for id, own := range n.regions {
		own.dominant = streak(own.dominant, own.Queries >= hotspot.DominantShare*a.total(id, loads).Queries)
		n.regions[id] = own
		if own.dominant >= affinityReports && a.regions[id].store != store {
			a.regions[id] = affinity{store: store}
		}
	}
	for id, r := range a.regions {
		if r.store == store {
			a.review(now, id, n, loads)
		}
	}
	a.rank(n, loads)
}

func streak(n int, continues bool) int {
	if !continues {
		return 0
	}
	return n + 1
}

// update adds a report to the moving averages, and forgets the regions that it lacks.
func (n *nodeDemand) update(now time.Time, d *hotspot.Demand) {
	part := min(now.Sub(n.at).Seconds()/smoothing, 1)
	n.member, n.at, n.cpu = d.Member, now, n.cpu+part*(d.CPU-n.cpu)
	n.overloaded = n.cpu >= overloadedCPU || n.overloaded && n.cpu > relievedCPU
	before := n.regions
	n.queries, n.regions = 0, make(map[uint64]regionDemand, len(d.Regions))
	for _, r := range d.Regions {
		flow := hotspot.Flow{Queries: float64(r.Queries), Bytes: float64(r.Bytes)}
		own, known := before[r.ID]
		if known {
			flow = own.Add(own.Flow, -part).Add(flow, part)
		}
		n.regions[r.ID] = regionDemand{flow, own.dominant}
		n.queries += flow.Queries
	}
	n.serving = max(n.queries, d.Queries) >= servingQueries // nodes of 0.6 report only their busiest regions
}

// total returns the traffic of all clients to a region. Its leader sees all of it, but reports only hot regions.
func (a *Affinities) total(region uint64, loads *Loads) (sum hotspot.Flow) {
	for _, n := range a.nodes {
		sum = sum.Add(n.regions[region].Flow, 1)
	}
	return withLeaderReport(sum, loads.Of(region))
}

// withLeaderReport raises the traffic that nodes have reported to that which the leader has seen. b may be nil.
func withLeaderReport(sum hotspot.Flow, b *Busy) hotspot.Flow {
	if b != nil && b.Reports > 0 {
		sum.Queries, sum.Bytes = max(sum.Queries, b.Total().Queries), max(sum.Bytes, b.Total().Bytes)
	}
	return sum
}

// review renews or ends a region's affinity to the node n, which has just reported. One report below keepShare does not end it:
// nodes report the end of a workload at different times.
func (a *Affinities) review(now time.Time, region uint64, n *nodeDemand, loads *Loads) {
	r, total := a.regions[region], a.total(region, loads)
	own, used := n.regions[region]
	if used {
		r.expires = now.Add(affinityTTL)
	}
	r.minor = streak(r.minor, own.Queries < keepShare*total.Queries)
	if r.minor >= affinityReports || total.IsBulk() || n.overloaded && total.Bytes > smallRequestBytes*total.Queries {
		delete(a.regions, region)
	} else {
		a.regions[region] = r
	}
}

// rank updates whether n is dominant in the cluster.
func (a *Affinities) rank(n *nodeDemand, loads *Loads) {
	var ofNodes, ofLeaders float64
	for _, other := range a.nodes {
		ofNodes += other.queries
	}
	for _, b := range loads.byRegion {
		if b.Reports > 0 {
			ofLeaders += b.Total().Queries
		}
	}
	for _, other := range a.nodes {
		if other.queries < max(hotspot.DominantShare*max(ofNodes, ofLeaders), dominantQueries) {
			other.dominant = 0
		} else if other == n {
			n.dominant++
		}
	}
}
