package vectorindex

import (
	"math"
	"slices"
	"sync"

	"github.com/scree-db/scree/internal/simd"
)

// Query describes a search.
type Query struct {
	Metric Metric
	Vector []byte
	// K is the number of rows that the caller wants.
	K int
	// Effort trades time for recall; see isComplete.
	Effort int
	// ExhaustiveRows is the number of indexed rows up to which all lists are read.
	ExhaustiveRows int
	// DistanceMax is the distance beyond which the caller rejects all rows, or +Inf.
	DistanceMax float64
	// SkipNulls means that the caller rejects NULLs. Otherwise they are the first candidates, as they are in SQL's order.
	SkipNulls bool
	// BreaksTies means that the caller has more sort keys. K rows whose distance is NULL then do not end the search: it needs all.
	BreaksTies bool
}

// Candidate is a row of the index with the given position in the calls of AddIndex.
type Candidate struct{ Index, Row int32 }

// Loose is the Candidate.Index of the rows of AddRow.
const Loose = -1

const (
	// rowDeviations and centroidDeviations are the errors that bounds allow for, in standard deviations.
	rowDeviations      = 3.5
	centroidDeviations = 1
	// boundEffort is the effort above which the error bounds of rows widen; see Search.deviations.
	boundEffort = 200
	// reachDeviations is the inner product with the query that is expected of a list's longest residual, in standard deviations.
	reachDeviations = 2
	// The first round reads firstLists for each index, and at least firstRowsPerK for each wanted row.
	firstLists    = 2
	firstRowsPerK = 32
	// growth is the factor by which each round extends the rows that have been read.
	growth = 1.25
	// precision covers the rounding of scores to float32.
	precision = 1e-6
)

// Search returns each row at most once, and ends early only after the caller has accepted K rows. It is not safe for concurrent
// use.
//
// It works with scores, which order rows like distances: squared Euclidean distances of rotated vectors, or negative inner
// products.
type Search struct {
	query   Query
	rotated []float64
	indexes []searchedIndex

	tail       searchedIndex // without an index
	tailBounds []float64

	unranked []unrankedRows
	// lists are unread, and ranked by the score of their centroid less their reach. n is the list while that is a bound, and its
	// complement once it is exact.
	lists heap
	// horizons ascend. The lists whose rank exceeds the first are not in the heap yet; see hasList.
	horizons []float64
	pool     heap // rows that have been read but not returned

	kth     float64 // score of the K-th accepted row
	rows    int     // of the indexes
	read    int     // rows in the lists that have been read
	history []readList
}

type searchedIndex struct {
	*Index
	probe probe
	// meanScore is added to the probe's scores, and tolerance is subtracted from bounds.
	meanScore, tolerance float64
	// perRadius converts the radius of a list to its reach.
	perRadius float64
	// ranks are bounds for the lists that are not in Search.lists yet, and +Inf for the others.
	ranks []float64
}

// reach returns by how much the best row of a list typically beats its centroid. Inner products grow with the norms of the rows, so
// a list with one long vector must be read early. Distances do not fall with them, and have no reach.
func (in *searchedIndex) reach(list int32) float64 { return in.perRadius * float64(in.radii[list]) }

// unrankedRows have no codes.
type unrankedRows struct {
	index int32
	rows  []uint32
}

var searches = sync.Pool{New: func() any { return new(Search) }}

// NewSearch returns a search without rows, or nil if the query cannot be compared with codes. Add all rows before calling Next.
func NewSearch(q Query) *Search {
	if len(q.Vector) == 0 || len(q.Vector)%4 != 0 {
		return nil
	}
	rotated := make([]float64, paddedDimensions(len(q.Vector)/4))
	if !rotate(rotated, q.Vector, q.Metric) {
		return nil
	}
	s := searches.Get().(*Search)
	s.query, s.rotated, s.kth = q, rotated, math.Inf(1)
	return s
}

// Close ends the use of the search.
func (s *Search) Close() {
	for i := range s.indexes {
		s.indexes[i].Index = nil // the probe's memory is reused
	}
	*s = Search{
		indexes: s.indexes[:0], lists: s.lists[:0], pool: s.pool[:0], history: s.history[:0],
		tail: s.tail, tailBounds: s.tailBounds,
	}
	searches.Put(s)
}

// AddIndex adds the rows of an index, and reports whether it has the query's metric and dimensions.
func (s *Search) AddIndex(x *Index) bool {
	if x.metric != s.query.Metric || 4*x.dimensions != len(s.query.Vector) {
		return false
	}
	n := len(s.indexes)
	if n == cap(s.indexes) {
		s.indexes = append(s.indexes, searchedIndex{})
	}
	s.indexes = s.indexes[:n+1]
	in := &s.indexes[n]
	in.Index, s.rows = x, s.rows+x.Rows()
	in.set(x.mean, x.metric, s.rotated)
	origin := in.probe.originScore()
	ranks, base := slices.Grow(in.ranks[:0], x.lists())[:x.lists()], in.meanScore+origin
	for list, bound := range in.probe.lowerBounds(x.coarse, origin, centroidDeviations) {
		ranks[list] = base + float64(bound)
	}
	for list := 0; in.perRadius > 0 && list < len(ranks); list++ {
		ranks[list] -= in.reach(int32(list))
	}
	in.ranks = ranks
	if !s.query.SkipNulls {
		s.unranked = append(s.unranked, unrankedRows{int32(n), x.rowsOf(x.nullList())})
	}
	s.unranked = append(s.unranked, unrankedRows{int32(n), x.rowsOf(x.unquantizedList())})
	return true
}

func (in *searchedIndex) set(mean []float32, m Metric, query []float64) {
	p := &in.probe
	point := append(p.point[:0], mean...)
	squaredMean := simd.Dot(asBytes(mean), asBytes(mean))
	if p.innerProduct = m == NegativeInnerProduct; !p.innerProduct {
		center(point, query, mean)
		p.set(point)
		in.meanScore, in.tolerance, in.perRadius = 0, precision*(p.squared+precision*precision*squaredMean), 0
		return
	}
	for i, e := range query {
		point[i] = float32(e)
	}
	p.set(point)
	in.meanScore, in.tolerance = p.score(mean), precision*math.Sqrt(p.squared*squaredMean)
	in.perRadius = reachDeviations * math.Sqrt(p.squared/float64(len(point)))
}

// AddRow adds a row that is in no index. v is empty for NULL.
func (s *Search) AddRow(row int32, v []byte) {
	score := math.NaN()
	switch q := &s.query; {
	case len(v) == 0 && q.SkipNulls:
		return
	case len(v) != len(q.Vector):
	case q.Metric == Euclidean:
		score = s.scoreOf(math.Sqrt(simd.SquaredDistance(v, q.Vector)))
	case q.Metric == Cosine:
		score = s.scoreOf(simd.CosineDistance(v, q.Vector))
	default:
		score = -simd.Dot(v, q.Vector)
	}
	if math.IsNaN(score) {
		score = math.Inf(-1)
	}
	s.pool = append(s.pool, item{score, Loose, row})
}

func (s *Search) scoreOf(distance float64) float64 {
	switch s.query.Metric {
	case Euclidean:
		return distance * math.Abs(distance)
	case Cosine:
		return 2 * distance
	}
	return distance
}

// Next returns up to n more candidates in the memory of dst, or none at the end. kth is the K-th smallest distance of the rows that
// the caller has accepted, whether they were candidates or not. It is +Inf while there are fewer, and -Inf for NULL.
func (s *Search) Next(dst []Candidate, n int, kth float64) []Candidate {
	s.kth = min(s.kth, s.scoreOf(kth))
	if dst = dst[:0]; math.IsInf(kth, -1) && !s.query.BreaksTies {
		return dst
	}
	if dst = s.appendUnranked(dst, n); len(dst) > 0 {
		return dst
	}
	if s.horizons == nil {
		s.setHorizons()
		s.widen()
		s.pool.init()
	}
	for limit := min(s.kth, s.scoreOf(s.query.DistanceMax)); ; s.pool.init() {
		for len(dst) < n && len(s.pool) > 0 && s.pool[0].score <= limit {
			top := s.pool.pop()
			dst = append(dst, Candidate{top.index, top.n})
		}
		if len(dst) > 0 {
			return dst
		}
		if s.pool = s.pool[:0]; !s.widen() {
			return dst
		}
	}
}

func (s *Search) appendUnranked(dst []Candidate, n int) []Candidate {
	for ; len(s.unranked) > 0; s.unranked = s.unranked[1:] {
		for u := &s.unranked[0]; len(u.rows) > 0; u.rows = u.rows[1:] {
			if len(dst) == n {
				return dst
			}
			dst = append(dst, Candidate{u.index, int32(u.rows[0])})
		}
	}
	return dst
}

// widen adds the rows of the next lists to the pool, and reports whether the search goes on.
func (s *Search) widen() bool {
	first := max(firstLists*listRows*len(s.indexes), firstRowsPerK*s.query.K)
	until := max(first, int(growth*float64(s.read)))
	if !s.hasList() || s.rows > s.query.ExhaustiveRows && s.read >= first*max(s.query.Effort, 100)/100 && s.isComplete() {
		return false
	}
	for (s.read < until || len(s.history) < samplesMin) && s.hasList() {
		top := &s.lists[0]
		in := &s.indexes[top.index]
		if top.n < 0 {
			s.readList(in, s.lists.pop())
			continue
		}
		top.score, top.n = in.meanScore+in.probe.score(in.centroid(int(top.n)))-in.reach(top.n), ^top.n
		s.lists.down(0)
	}
	return true
}

// deviations returns the error bound of a row in standard deviations. With a fixed one, no effort would reach full recall.
func (s *Search) deviations() float64 {
	return rowDeviations * math.Sqrt(max(float64(s.query.Effort)/boundEffort, 1))
}

func (s *Search) readList(in *searchedIndex, list item) {
	from, to := int(in.starts[^list.n]), int(in.starts[^list.n+1])
	limit, deviations := min(s.kth, s.scoreOf(s.query.DistanceMax)), s.deviations()
	if limit < s.kth { // each row within DistanceMax may be needed to make up K
		deviations = math.Inf(1)
	}
	reach, least := in.reach(^list.n), float32(math.Inf(1))
	centroid := list.score + reach
	base := centroid - precision*math.Abs(centroid) - in.tolerance
	for i, bound := range in.probe.lowerBounds(in.codes.slice(from, to, in.padded()), centroid, deviations) {
		if bound < least {
			least = bound
		}
		if score := base + float64(bound); score <= limit {
			s.pool = append(s.pool, item{score, list.index, int32(in.rows[from+i])})
		}
	}
	if s.read += to - from; to > from {
		s.history = append(s.history, readList{
			rank: list.score, best: base + float64(least), radius: float64(in.radii[^list.n]), unit: in.unit(^list.n),
		})
	}
}
