package vectorindex

import (
	"math"
	"sync"

	"github.com/scree-db/scree/internal/simd"
)

// Query describes a search.
type Query struct {
	Metric Metric
	Vector []byte
	// K is the number of rows that the caller wants.
	K int
	// Effort is how many more rows a search reads after the last one that has improved the result, in percent of those up to it.
	// The positions of the true neighbours in the order of reading follow about a power law, so the recall depends little on the
	// data or on filters.
	Effort int
	// DistanceMax is the distance beyond which the caller rejects all rows, or +Inf.
	DistanceMax float64
	// SkipNulls means that the caller rejects NULLs. Otherwise they are the first candidates, as they are in SQL's order.
	SkipNulls bool
}

// Candidate is a row of the index with the given position in the calls of AddIndex.
type Candidate struct{ Index, Row int32 }

// Loose is the Candidate.Index of the rows of AddRow.
const Loose = -1

const (
	// rowDeviations and centroidDeviations are the errors that bounds allow for, in standard deviations.
	rowDeviations      = 3.5
	centroidDeviations = 1
	// A search reads at least firstLists for each index, and firstRowsPerK for each wanted row, before Query.Effort applies.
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
	// lists are unread. n is the list while the score is a bound, and its complement once it is exact.
	lists heap
	pool  heap // rows that have been read but not returned

	kth        float64 // score of the K-th accepted row
	read       int     // rows in the lists that have been read
	improvedAt int     // read when kth last fell
}

type searchedIndex struct {
	*Index
	probe probe
	// meanScore is added to the probe's scores, and tolerance is subtracted from bounds.
	meanScore, tolerance float64
}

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
	*s = Search{indexes: s.indexes[:0], lists: s.lists[:0], pool: s.pool[:0], tail: s.tail, tailBounds: s.tailBounds}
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
	in.Index = x
	in.set(x.mean, x.metric, s.rotated)
	origin := in.probe.originScore()
	for list, bound := range in.probe.lowerBounds(x.coarse, origin, centroidDeviations) {
		s.lists = append(s.lists, item{in.meanScore + origin + float64(bound), int32(n), int32(list)})
	}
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
		in.meanScore, in.tolerance = 0, precision*(p.squared+precision*precision*squaredMean)
		return
	}
	for i, e := range query {
		point[i] = float32(e)
	}
	p.set(point)
	in.meanScore, in.tolerance = p.score(mean), precision*math.Sqrt(p.squared*squaredMean)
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
	if kth = s.scoreOf(kth); kth < s.kth {
		s.kth, s.improvedAt = kth, s.read
	}
	if dst = dst[:0]; math.IsInf(kth, -1) {
		return dst
	}
	if dst = s.appendUnranked(dst, n); len(dst) > 0 {
		return dst
	}
	if s.read == 0 {
		s.lists.init()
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
	if !math.IsInf(s.kth, 1) {
		until = min(until, max(first, s.improvedAt)*(100+s.query.Effort)/100)
	}
	if len(s.lists) == 0 || s.read >= until {
		return false
	}
	for len(s.lists) > 0 && s.read < until {
		top := &s.lists[0]
		in := &s.indexes[top.index]
		if top.n < 0 {
			s.readList(in, s.lists.pop())
			continue
		}
		top.score, top.n = in.meanScore+in.probe.score(in.centroid(int(top.n))), ^top.n
		s.lists.down(0)
	}
	return true
}

func (s *Search) readList(in *searchedIndex, list item) {
	from, to := int(in.starts[^list.n]), int(in.starts[^list.n+1])
	limit, deviations := min(s.kth, s.scoreOf(s.query.DistanceMax)), rowDeviations
	if limit < s.kth { // each row within DistanceMax may be needed to make up K
		deviations = math.Inf(1)
	}
	base := list.score - precision*math.Abs(list.score) - in.tolerance
	for i, bound := range in.probe.lowerBounds(in.codes.slice(from, to, in.padded()), list.score, deviations) {
		if score := base + float64(bound); score <= limit {
			s.pool = append(s.pool, item{score, list.index, int32(in.rows[from+i])})
		}
	}
	s.read += to - from
}
