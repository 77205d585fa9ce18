package vectorindex

import (
	"math"
	"slices"
)

// A search reads about one list in a hundred, and a heap of all lists would take as long to build as those take to read. Lists
// therefore enter the heap in stages, each up to a horizon.

// setHorizons chooses the horizons from a sample of the ranks.
func (s *Search) setHorizons() {
	const samples = 64
	var sample [samples]float64
	for i := 0; i < samples && len(s.indexes) > 0; i++ {
		ranks := s.indexes[i%len(s.indexes)].ranks
		sample[i] = ranks[i*len(ranks)/samples]
	}
	slices.Sort(sample[:])
	s.horizons = []float64{math.Inf(-1), sample[samples/16], sample[samples/4], math.Inf(1)}
}

// hasList reports whether a list is unread. The one with the least rank is then at the top of the heap.
func (s *Search) hasList() bool {
	for len(s.horizons) > 1 && (len(s.lists) == 0 || s.lists[0].score > s.horizons[0]) {
		s.horizons = s.horizons[1:]
		horizon := min(s.horizons[0], math.MaxFloat64)
		for n := range s.indexes {
			ranks := s.indexes[n].ranks
			for list, rank := range ranks {
				if rank <= horizon {
					s.lists, ranks[list] = append(s.lists, item{rank, int32(n), int32(list)}), math.Inf(1)
				}
			}
		}
		s.lists.init()
	}
	return len(s.lists) > 0
}
