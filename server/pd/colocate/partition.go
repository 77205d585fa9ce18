package colocate

import (
	"math"
	"slices"

	"github.com/scree-db/scree/internal/invariants"
)

// RegionsMax bounds the regions of a group.
const RegionsMax = 256

// The unit of load is the work of a leader for one commit in one phase.
const (
	// distributedCost is the additional load of a commit that spans stores, over all of them.
	distributedCost = 5
	// requestCost is the load of any other request. It is small because nodes read their own replicas.
	requestCost = 0.02
	// byteCost is the load of a byte that is scanned or loaded. It lies between those of rows and of columnar replicas.
	byteCost = 1.0 / (256 << 10)
)

// The coupling of a cluster to another one is the fraction of its commits that they share. Its cohesion is the fraction that it
// shares with none. Bounds of load are multiples of an equal share for each store.
const (
	// samplesMin is the number of sampled commits from which a link is not taken for noise.
	samplesMin = 5
	// Clusters merge up to grainLoad plus the load that the merge saves, but not above loadMax. They then stay together up to
	// keptLoadMax, and down to keptCoupling.
	grainLoad, loadMax, keptLoadMax = 0.25, 1.1, 1.35
	keptCoupling                    = 0.01
	// Two clusters with a mutual coupling of inseparable merge whatever their load, because both stores would work for each commit.
	inseparable = 0.75
	// A region stays in its cluster while it shares keptMembership of its commits with the other members.
	keptMembership = 0.25
	// Clusters with a cohesion below looseCohesion may be united without the others that they are connected to.
	looseCohesion = 0.5
	// A cluster is a group from groupCohesion and groupRate commits a second. The regions of others are balanced one by one.
	groupCohesion, groupRate = 0.25, 0.5
	// hysteresis is the factor by which other thresholds give way to the previous decision.
	hysteresis = 1.3
	// significance is the number of standard errors by which the samples must pass a threshold that changes a settled group.
	significance = 3
)

// couplings are the thresholds of successive merges. Strong links go first, before weak ones have used up the bounds.
var couplings = []float64{0.5, 0.2, 0.05}

// Group is a set of regions to be placed as a unit.
type Group struct {
	Regions []uint64 // ascending; at least 2 and at most RegionsMax
	Load    float64
}

// Partition is the result of Graph.Partition. It is immutable.
type Partition struct {
	// Groups are disjoint, and the heaviest is first.
	Groups  []Group
	origins map[uint64]origin // by region
}

// origin is the previous decision on a region.
type origin struct {
	cluster int  // numbers the clusters of the first step from 1
	united  bool // in the second step
	age     int  // the runs in a row that have put it in a group
}

// Partition returns the groups for a number of stores. previous is its last result, or the zero value.
func (g *Graph) Partition(stores int, previous Partition) Partition {
	g.edges = slices.DeleteFunc(g.edges, g.isHopeless)
	p := partitioner{clustering: newClustering(g), stores: float64(max(stores, 1))}
	for v, r := range g.Regions {
		p.of[v].origin = previous.origins[r.ID]
	}
	for _, a := range p.live() {
		p.fair += a.load / p.stores
	}
	p.releaseStrays()
	p.agglomerate(p.mayRejoin)
	if len(previous.origins) == 0 { // the placement is all that remains of a predecessor's decisions
		previous = p.adoptPlaces(g)
	}
	for _, coupling := range couplings {
		p.agglomerate(func(a *cluster, l link) bool { return p.mayMerge(a, l, coupling) })
	}
	out := Partition{origins: make(map[uint64]origin, len(g.Regions))}
	for i, a := range p.live() {
		for _, v := range a.vertices {
			out.origins[g.Regions[v].ID] = origin{cluster: i + 1}
		}
	}
	united := p.unite()
	for _, a := range slices.Backward(p.live()) {
		if p.isGroup(a) {
			out.add(g, a, united[a], previous)
		}
	}
	return out
}

func (p *Partition) add(g *Graph, a *cluster, united bool, previous Partition) {
	group := Group{Load: a.load}
	for _, v := range a.vertices {
		id := g.Regions[v].ID
		if invariants.Enabled && (p.origins[id].age > 0 || len(a.vertices) > RegionsMax) {
			invariants.Failf("region %d is in two groups, or in one of %d regions", id, len(a.vertices))
		}
		group.Regions, p.origins[id] = append(group.Regions, id), origin{p.origins[id].cluster, united, previous.origins[id].age + 1}
	}
	slices.Sort(group.Regions)
	p.Groups = append(p.Groups, group)
}

type partitioner struct {
	*clustering
	stores float64
	fair   float64 // an equal share of the load
}

// leeway returns the factor by which a threshold is relaxed.
func leeway(decidedBefore bool) float64 {
	if decidedBefore {
		return hysteresis
	}
	return 1
}

// discount returns the lower confidence bound of a number of samples, as a fraction of it. It matters in a large cluster, which has
// few samples for each region.
func discount(samples float64) float64 { return max(0, 1-significance/math.Sqrt(samples)) }

// releaseStrays frees the regions that are now written with others than their previous cluster. No clusters have merged yet.
func (p partitioner) releaseStrays() {
	for _, a := range p.clusters {
		isFellow := func(v int32) bool { return p.of[v] != a && p.of[v].origin.cluster == a.origin.cluster }
		shared, samples := 0.0, 0
		for _, i := range a.edges {
			if samples += p.edges[i].samples; slices.ContainsFunc(p.edges[i].vertices, isFellow) {
				shared += p.edges[i].rate
			}
		}
		if shared < keptMembership*a.touching*discount(keptMembership*float64(samples)) {
			a.origin.cluster = 0
		}
	}
}

func (p partitioner) mayRejoin(a *cluster, l link) bool {
	return a.origin.cluster != 0 && a.origin.cluster == l.to.origin.cluster && l.rate >= keptCoupling*a.touching &&
		(a.load+l.to.load <= keptLoadMax*p.fair || hysteresis*l.rate >= inseparable*max(a.touching, l.to.touching))
}

// adoptPlaces merges regions that are together already, and returns a partition in which they are settled. No clusters have
// merged yet.
func (p partitioner) adoptPlaces(g *Graph) Partition {
	for _, a := range p.clusters {
		place, inPlace := g.Regions[a.vertices[0]].Place, 0.0
		for _, i := range a.edges {
			if !slices.ContainsFunc(p.edges[i].vertices, func(v int32) bool { return g.Regions[v].Place != place }) {
				inPlace += p.edges[i].rate
			}
		}
		if inPlace >= keptMembership*a.touching {
			a.place = place
		}
	}
	for _, coupling := range couplings {
		p.agglomerate(func(a *cluster, l link) bool {
			l.samples *= samplesMin // the common place is evidence enough
			return a.place != 0 && a.place == l.to.place && p.mayMerge(a, l, coupling)
		})
	}
	adopted := Partition{origins: make(map[uint64]origin)}
	for v, a := range p.of {
		if len(a.vertices) > 1 {
			a.origin.age = windowReports + 1
			adopted.origins[g.Regions[v].ID] = a.origin
		}
	}
	return adopted
}

// mayMerge is stricter for groups that are older than the window, or else noise would sooner or later pass any near threshold.
func (p partitioner) mayMerge(a *cluster, l link, coupling float64) bool {
	bound := min(grainLoad*p.fair+distributedCost*l.rate, loadMax*p.fair)
	if min(a.origin.age, l.to.origin.age) > windowReports {
		bound, coupling = bound/hysteresis, 2*coupling
		l.rate *= discount(float64(l.samples))
	}
	return l.samples >= samplesMin && l.rate >= coupling*a.touching &&
		(a.load+l.to.load <= bound || l.rate >= inseparable*max(a.touching, l.to.touching))
}

// unite is the second step. It tries each connected component whole, and then its loose clusters. It returns the clusters that it
// has formed.
func (p partitioner) unite() map[*cluster]bool {
	united := make(map[*cluster]bool)
	isLoose := func(a *cluster) bool { return p.internal(a).rate < looseCohesion*leeway(a.origin.united)*a.commits }
	for _, include := range []func(*cluster) bool{func(*cluster) bool { return true }, isLoose} {
		for _, component := range p.components(include) {
			if len(component) > 1 && p.paysToUnite(component) {
				for _, a := range component[1:] {
					p.merge(a, component[0])
				}
				united[component[0]] = true
			}
		}
	}
	return united
}

// paysToUnite compares the load of one store that leads all of a component with that of the busiest store if it is spread.
func (p partitioner) paysToUnite(component []*cluster) bool {
	regions, together, mean, heaviest, before := 0, 0.0, p.fair, 0.0, false
	for _, a := range component {
		overhead := distributedCost * (a.commits - p.internal(a).rate)
		mean, heaviest = mean+(overhead+a.scans)/p.stores, max(heaviest, a.load+overhead)
		regions, together, before = regions+len(a.vertices), together+a.load+a.scans, before || a.origin.united
	}
	return regions <= RegionsMax && together <= leeway(before)*max(mean, heaviest)
}

func (p partitioner) isGroup(a *cluster) bool {
	w := p.internal(a)
	if a.origin.age > 0 {
		return w.rate >= max(groupCohesion*a.commits/2, groupRate/8)
	}
	return w.rate >= max(groupCohesion*a.commits, groupRate) && w.samples >= samplesMin
}
