package colocate

import (
	"encoding/binary"
	"slices"

	"github.com/scree-db/scree/server/hotspot"
)

// Graph is the hypergraph of sampled commits.
type Graph struct {
	// Regions are its vertices. The caller describes them before Partition.
	Regions []Region
	// Samples is the number of sampled commits.
	Samples int
	edges   []edge
}

// Region is a vertex of a Graph.
type Region struct {
	ID uint64
	// Class identifies the placement rules. Only regions of one class are grouped, and none of class 0.
	Class int
	// Place is equal for regions that have the same leader store and replica stores.
	Place uint64
	// Requests and Bytes are what it serves in a second, as far as that is known.
	Requests, Bytes float64
}

// edge stands for the commits that have the same regions.
type edge struct {
	vertices []int32
	weight
}

type weight struct {
	rate    float64 // commits per second
	samples int
}

func (w *weight) add(other weight) { w.rate, w.samples = w.rate+other.rate, w.samples+other.samples }

// NewGraph returns the graph of samples.
func NewGraph(samples []hotspot.CommitSample) *Graph {
	g, vertexOf, edgeOf := new(Graph), make(map[uint64]int32), make(map[string]int)
	var key []byte
	for _, s := range samples {
		g.Samples += len(s.Regions)
		for _, regions := range s.Regions {
			key = key[:0]
			for _, id := range regions {
				key = binary.AppendUvarint(key, id)
			}
			at, known := edgeOf[string(key)]
			if !known {
				at = len(g.edges)
				edgeOf[string(key)], g.edges = at, append(g.edges, edge{vertices: g.addVertices(vertexOf, regions)})
			}
			g.edges[at].add(weight{s.Rate / float64(len(s.Regions)), 1})
		}
	}
	return g
}

// IsSparse reports whether the mean region has too few samples for links that stand out from noise.
func (g *Graph) IsSparse() bool { return g.Samples < 2*samplesMin*len(g.Regions) }

func (g *Graph) addVertices(vertexOf map[uint64]int32, regions []uint64) []int32 {
	vertices := make([]int32, len(regions))
	for i, id := range regions {
		v, known := vertexOf[id]
		if !known {
			v = int32(len(g.Regions))
			vertexOf[id], g.Regions = v, append(g.Regions, Region{ID: id})
		}
		vertices[i] = v
	}
	slices.Sort(vertices)
	return slices.Compact(vertices)
}

// isHopeless reports whether no placement changes the way in which the commits of e are made.
func (g *Graph) isHopeless(e edge) bool {
	return len(e.vertices) < 2 || slices.ContainsFunc(e.vertices, func(v int32) bool {
		class := g.Regions[v].Class
		return class == 0 || class != g.Regions[e.vertices[0]].Class
	})
}
