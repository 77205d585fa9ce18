package cluster

import (
	"maps"
	"time"

	"github.com/scree-db/scree/server/hotspot"
)

// Affinities assigns regions to the nodes whose sessions use them, from the nodes' reports (hotspot.Demand). A node is identified
// by its store.
//
// A region gets an affinity when one node has sent hotspot.DominantShare of its requests in affinityReports reports in a row. It
// keeps it down to keepShare, and through pauses of affinityTTL. A region that serves mostly scans or loads has none, since their
// work is worth spreading.
//
// A region that several nodes write together with other regions gets a shared affinity, to the hub. Its transactions then commit in
// one phase.
type Affinities struct {
	nodes   map[uint64]*nodeDemand // by store
	regions map[uint64]affinity
	hub     uint64
}

type affinity struct {
	store   uint64
	expires time.Time
	minor   int // consecutive reports in which the node had less than keepShare
	shared  bool
}

// nodeDemand holds the moving averages of one node's reports.
type nodeDemand struct {
	member     string
	at         time.Time
	cpu        float64
	overloaded bool
	queries    float64 // to all regions
	dominant   int     // consecutive reports in which the node had the dominant share of the cluster's requests
	regions    map[uint64]regionDemand
}

type regionDemand struct {
	hotspot.Flow
	dominant int     // consecutive reports in which the node had the dominant share
	commits  float64 // that span several regions, per second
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

	// A region gets a shared affinity if it has sharedCommitsMin commits a second that span regions, and these are at least
	// sharedCommitShare of its requests.
	sharedCommitsMin, sharedCommitShare = 5, 0.02

	// A node is dominant in the cluster after dominantReports reports in a row with at least dominantQueries requests a second.
	dominantReports, dominantQueries = 3, 100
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
	var shared bool
	for _, id := range parts {
		if own := a.Of(now, id); own > store {
			store, shared = own, a.regions[id].shared
		}
	}
	for _, id := range parts {
		if store != 0 {
			a.regions[id] = affinity{store: store, expires: now.Add(inheritedTTL), shared: shared}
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

// SetHub names the node that leads the regions with a shared affinity, or none with 0.
func (a *Affinities) SetHub(store uint64) {
	if a.hub != store {
		a.hub = store
		maps.DeleteFunc(a.regions, func(_ uint64, r affinity) bool { return r.shared })
	}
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
		if r := a.regions[id]; own.dominant >= affinityReports && (r.store != store || r.shared) {
			a.regions[id] = affinity{store: store}
		}
	}
	if store == a.hub {
		a.gather(now, loads)
	}
	for id, r := range a.regions {
		if r.store == store {
			a.review(now, id, n, loads)
		}
	}
	a.rank(n, loads)
}

// gather gives or renews the shared affinities.
func (a *Affinities) gather(now time.Time, loads *Loads) {
	commits, claimed := map[uint64]float64{}, map[uint64]bool{}
	for _, n := range a.nodes {
		for id, own := range n.regions {
			commits[id] += own.commits
			claimed[id] = claimed[id] || own.dominant > 0
		}
	}
	for id, rate := range commits {
		if r, has := a.regions[id]; (r.shared || !has && !claimed[id]) &&
			rate >= max(sharedCommitsMin, sharedCommitShare*a.total(id, loads).Queries) {
			a.regions[id] = affinity{store: a.hub, expires: now.Add(affinityTTL), shared: true}
		}
	}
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
		n.regions[r.ID] = regionDemand{flow, own.dominant, float64(r.Commits)}
		n.queries += flow.Queries
	}
}

// total returns the traffic of all clients to a region. Its leader sees all of it, but reports only hot regions.
func (a *Affinities) total(region uint64, loads *Loads) (sum hotspot.Flow) {
	for _, n := range a.nodes {
		sum = sum.Add(n.regions[region].Flow, 1)
	}
	if b := loads.Of(region); b != nil && b.Reports > 0 {
		sum.Queries, sum.Bytes = max(sum.Queries, b.Total().Queries), max(sum.Bytes, b.Total().Bytes)
	}
	return sum
}

// review renews or ends a region's affinity to the node n, which has just reported. One report below keepShare does not end it:
// nodes report the end of a workload at different times.
func (a *Affinities) review(now time.Time, region uint64, n *nodeDemand, loads *Loads) {
	r, total := a.regions[region], a.total(region, loads)
	if own, used := n.regions[region]; !r.shared {
		if used {
			r.expires = now.Add(affinityTTL)
		}
		r.minor = streak(r.minor, own.Queries < keepShare*total.Queries)
	}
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
