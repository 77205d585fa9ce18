package vectorindex

import "math"

const (
	// samplesMin is the number of lists that a search reads in any case.
	samplesMin = 4
	// missedShare is how many lists with a result a search may expect to miss for each that it has read, at an effort of 100. It
	// falls with the square of the effort.
	missedShare = 0.1
	// negligible is the number of scales from which the probability of a list is taken as 0.
	negligible = 10
)

// readList is the outcome of reading a list.
type readList struct {
	rank float64 // its score in Search.lists
	best float64 // the least bound of its rows
	unit float64 // its radius
}

// isComplete reports whether the unread lists are unlikely to improve the result.
//
// The lists that have been read show how far the best row of a list is from its rank, relative to its radius. A logistic
// distribution of that offset gives each unread list a probability of having a row within kth. Their sum is compared with the
// number of lists that did have one. The search thus ends soon if kth stands out, and goes on if it does not, as when a filter
// rejects the query's surroundings.
//
// Ending at a multiple of the rows up to the last improvement would be simpler. It reads about half as many rows again for the
// same recall, and misses whole clusters, because their rows improve the result all at once.
func (s *Search) isComplete() bool {
	mean, scale, ok := s.offsets()
	if !ok || math.IsInf(s.kth, 1) {
		return false
	}
	hits := 0
	for _, l := range s.history {
		if l.best <= s.kth {
			hits++
		}
	}
	effort := float64(max(s.query.Effort, 1)) / 100
	allowed := missedShare * float64(max(hits, 1)) / (effort * effort)
	exhausts := func(rank, unit float64) bool {
		if excess := rank + mean*unit - s.kth; excess < negligible*scale*unit {
			allowed -= 1 / (1 + math.Exp(excess/(scale*unit)))
		}
		return allowed < 0
	}
	for _, list := range s.lists {
		if exhausts(list.score, float64(s.indexes[list.index].radii[max(list.n, ^list.n)])) {
			return false
		}
	}
	for n := range s.indexes {
		radii, perUnit := s.indexes[n].radii, negligible*scale-mean
		for list, rank := range s.indexes[n].ranks {
			if unit := float64(radii[list]); rank < s.kth+perUnit*unit && exhausts(rank, unit) {
				return false
			}
		}
	}
	return true
}

// offsets returns the parameters of the logistic distribution. It omits the first quarter of the lists, whose rows may surround the
// query. ok is false if there are too few lists.
func (s *Search) offsets() (mean, scale float64, ok bool) {
	var n, squares float64
	for _, l := range s.history[len(s.history)/4:] {
		if l.unit > 0 {
			offset, before := (l.best-l.rank)/l.unit, mean
			n++
			mean += (offset - before) / n
			squares += (offset - before) * (offset - mean)
		}
	}
	return mean, math.Sqrt(3*squares/(n-1)) / math.Pi, n > 1
}
