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
	// ridge is added to the sum of squares of the radii, in units of their squared mean. It damps the slope if they are alike.
	ridge = 0.01
	// extrapolationPenalty multiplies the variance of the slope. The lists that were read are no random sample, and say little
	// about much wider ones. It raises the recall of queries outside the data from 0.89 to 0.97. Others read up to 50 % more.
	extrapolationPenalty = 10
)

// readList is the outcome of reading a list.
type readList struct {
	rank   float64 // its score in Search.lists
	best   float64 // the least bound of its rows
	radius float64
	unit   float64 // see searchedIndex.unit
}

// unit returns the scale on which the best row of a list differs from its rank.
func (in *searchedIndex) unit(list int32) float64 {
	if in.perRadius == 0 {
		return 1
	}
	return in.reach(list)
}

// isComplete reports whether the unread lists are unlikely to improve the result.
//
// The lists that have been read show how far the best row of a list is from its rank; see offsetModel. That gives each unread list
// a probability of having a row within kth. Their sum is compared with the number of lists that did have one. The search thus ends
// soon if kth stands out, and goes on if it does not, as when a filter rejects the query's surroundings.
//
// Ending at a multiple of the rows up to the last improvement would be simpler. It reads about half as many rows again for the
// same recall, and misses whole clusters, because their rows improve the result all at once.
func (s *Search) isComplete() bool {
	model, ok := fitOffsets(s.history[len(s.history)/4:]) // the rows of the first lists may surround the query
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
	exhausts := func(in *searchedIndex, list int32, rank float64) bool {
		allowed -= model.probability(s.kth-rank, float64(in.radii[list]), in.unit(list))
		return allowed < 0
	}
	for _, list := range s.lists {
		if exhausts(&s.indexes[list.index], max(list.n, ^list.n), list.score) {
			return false
		}
	}
	for n := range s.indexes {
		for list, rank := range s.indexes[n].ranks {
			if exhausts(&s.indexes[n], int32(list), rank) {
				return false
			}
		}
	}
	return true
}

// offsetModel predicts by how many units the best row of a list exceeds its rank: a linear regression on its radius, with logistic
// errors. The radius matters for a query outside the data, whose nearest rows are in the widest lists.
type offsetModel struct {
	radius, offset float64 // means
	slope          float64
	// The squared scale of the errors is base, plus leverage for the squared difference from the mean radius.
	base, leverage float64
}

// fitOffsets returns the least-squares model of lists. ok is false if they are too few.
func fitOffsets(lists []readList) (m offsetModel, ok bool) {
	var n, xx, xy, yy float64
	for _, l := range lists {
		if l.unit > 0 {
			offset := (l.best - l.rank) / l.unit
			x, y := l.radius-m.radius, offset-m.offset
			n++
			m.radius, m.offset = m.radius+x/n, m.offset+y/n
			xx, xy, yy = xx+x*(l.radius-m.radius), xy+x*(offset-m.offset), yy+y*(offset-m.offset)
		}
	}
	xx += ridge*m.radius*m.radius + math.SmallestNonzeroFloat32
	m.slope = xy / xx
	m.base = 3 / (math.Pi * math.Pi) * max(yy-m.slope*xy, 0) / (n - 1)
	m.leverage = extrapolationPenalty * m.base / xx
	return m, n > 1
}

// probability returns the chance that the best row of a list exceeds its rank by at most margin.
func (m *offsetModel) probability(margin, radius, unit float64) float64 {
	x := radius - m.radius
	excess, squared := (m.offset+m.slope*x)*unit-margin, (m.base+m.leverage*x*x)*unit*unit
	if excess >= 0 && excess*excess >= negligible*negligible*squared {
		return 0
	}
	return 1 / (1 + math.Exp(excess/math.Sqrt(squared)))
}
