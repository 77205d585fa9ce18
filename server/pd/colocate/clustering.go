package colocate

import (
	"cmp"
	"slices"
)

// clustering is a partition of a graph's vertices that becomes coarser. Each vertex is in exactly one cluster.
type clustering struct {
	edges    []edge
	of       []*cluster // by vertex
	clusters []*cluster // including those that a merge has emptied
	visit    int        // numbers the edges that linksOf has visited
}

type cluster struct {
	vertices []int32
	edges    []int32 // those with a vertex in it, ascending
	touching float64 // their rate
	commits  float64 // its share of them: each commit is divided equally among its regions
	load     float64 // commits and weighted requests
	scans    float64 // further load, which comes in bursts: it keeps clusters from being united, but moves no group
	origin   origin
	place    uint64 // that of its regions if their commits gain from it, or 0

	// These belong to linksOf.
	link  weight
	visit int
}

// link has the commits that a cluster shares with another one.
type link struct {
	to *cluster
	weight
}

// newClustering returns a cluster for each vertex.
func newClustering(g *Graph) *clustering {
	c := &clustering{edges: g.edges, of: make([]*cluster, len(g.Regions))}
	for v, r := range g.Regions {
		c.of[v] = &cluster{vertices: []int32{int32(v)}, load: requestCost * r.Requests, scans: byteCost * r.Bytes}
	}
	for i, e := range g.edges {
		share := e.rate / float64(len(e.vertices))
		for _, v := range e.vertices {
			a := c.of[v]
			a.edges, a.touching, a.commits, a.load = append(a.edges, int32(i)), a.touching+e.rate, a.commits+share, a.load+share
		}
	}
	c.clusters = slices.Clone(c.of)
	return c
}

// live returns the clusters that have commits, lightest first.
func (c *clustering) live() []*cluster {
	c.clusters = slices.DeleteFunc(c.clusters, func(a *cluster) bool { return len(a.edges) == 0 })
	slices.SortFunc(c.clusters, func(a, b *cluster) int {
		return cmp.Or(cmp.Compare(a.load, b.load), cmp.Compare(a.vertices[0], b.vertices[0]))
	})
	return c.clusters
}

// linksOf returns the links of a, in the memory of links.
func (c *clustering) linksOf(a *cluster, links []link) []link {
	links = links[:0]
	first := c.visit + 1
	for _, i := range a.edges {
		c.visit++
		for _, v := range c.edges[i].vertices {
			b := c.of[v]
			if b == a || b.visit == c.visit {
				continue
			}
			if b.visit < first {
				b.link, links = weight{}, append(links, link{to: b})
			}
			b.visit = c.visit
			b.link.add(c.edges[i].weight)
		}
	}
	for i := range links {
		links[i].weight = links[i].to.link
	}
	return links
}

// agglomerate merges each cluster along its heaviest link that allowed accepts, until there is none.
func (c *clustering) agglomerate(allowed func(*cluster, link) bool) {
	var links []link
	for merged := true; merged; {
		merged = false
		grown := make(map[*cluster]bool) // these wait for the next pass, so that lighter clusters choose first
		for _, a := range c.live() {
			if grown[a] {
				continue
			}
			var best link
			links = c.linksOf(a, links)
			for _, l := range links {
				if l.rate > best.rate && len(a.vertices)+len(l.to.vertices) <= RegionsMax && allowed(a, l) {
					best = l
				}
			}
			if best.to != nil {
				c.merge(a, best.to)
				merged, grown[best.to] = true, true
			}
		}
	}
}

// merge moves the vertices of from to into.
func (c *clustering) merge(from, into *cluster) {
	for _, v := range from.vertices {
		c.of[v] = into
	}
	edges, rest := make([]int32, 0, len(from.edges)+len(into.edges)), into.edges
	for _, e := range from.edges {
		at, shared := slices.BinarySearch(rest, e)
		if edges, rest = append(edges, rest[:at]...), rest[at:]; !shared {
			edges, into.touching = append(edges, e), into.touching+c.edges[e].rate
		}
	}
	into.vertices, into.edges = append(into.vertices, from.vertices...), append(edges, rest...)
	into.commits, into.load, into.scans = into.commits+from.commits, into.load+from.load, into.scans+from.scans
	into.origin.age, into.origin.united = max(into.origin.age, from.origin.age), into.origin.united || from.origin.united
	*from = cluster{}
}

// internal returns the commits that have all their regions in a.
func (c *clustering) internal(a *cluster) (w weight) {
	for _, i := range a.edges {
		if e := c.edges[i]; !slices.ContainsFunc(e.vertices, func(v int32) bool { return c.of[v] != a }) {
			w.add(e.weight)
		}
	}
	return w
}

// components returns the connected components among the clusters that include accepts.
func (c *clustering) components(include func(*cluster) bool) (all [][]*cluster) {
	open := make(map[*cluster]bool)
	for _, a := range c.live() {
		open[a] = include(a)
	}
	var links []link
	for _, a := range c.clusters {
		if !open[a] {
			continue
		}
		open[a] = false
		component := []*cluster{a}
		for i := 0; i < len(component); i++ {
			links = c.linksOf(component[i], links)
			for _, l := range links {
				if open[l.to] {
					open[l.to], component = false, append(component, l.to)
				}
			}
		}
		all = append(all, component)
	}
	return all
}
