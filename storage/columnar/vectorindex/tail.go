package vectorindex

import (
	"math"
	"slices"
	"sync"
	"sync/atomic"
)

// Tail has codes for a growing sequence of rows that are in no index. They are in no lists either, so a search reads all codes, but
// these are an eighth of the vectors. Searches quantize the new rows. The zero value is empty. It is safe for concurrent use.
type Tail struct {
	mu    sync.Mutex
	mean  []float32 // the center of all codes
	codes codes     // only grows
	bytes atomic.Int64
}

// tailStep is the number of rows that one search quantizes at most. Each takes as long as a dozen exact distances.
const tailStep = 128

// Bytes returns the memory of the codes.
func (t *Tail) Bytes() int64 { return t.bytes.Load() }

// extend quantizes more of the given rows, and returns the codes.
func (t *Tail) extend(x *Index, rows int, vector func(row int) []byte) (mean []float32, c codes) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.mean == nil {
		t.mean = slices.Clone(x.mean)
	}
	if rows = min(rows, t.codes.len()+tailStep); rows <= t.codes.len() {
		return t.mean, t.codes
	}
	rotated, point, origin := make([]float64, x.padded()), make([]float32, x.padded()), make([]float32, x.padded())
	for row := t.codes.len(); row < rows; row++ {
		if v := vector(row); len(v) == 4*x.dimensions && rotate(rotated, v, x.metric) {
			center(point, rotated, t.mean)
			t.codes.add(point, origin)
		} else {
			t.codes.append(codes{make([]byte, x.padded()/2), []float32{0, float32(math.NaN()), 0}})
		}
	}
	t.bytes.Store(int64(cap(t.codes.nibbles) + 4*cap(t.codes.factors)))
	return t.mean, t.codes
}

// TailBounds returns bounds for AddBounded of the first rows of a tail, which are valid until the next call. It is NaN for a row
// without a code. x has been added to the search. All searches of the tail have the same metric and dimensions.
func (s *Search) TailBounds(t *Tail, x *Index, rows int, vector func(row int) []byte) []float64 {
	mean, c := t.extend(x, rows, vector)
	in, deviations := &s.tail, s.deviations()
	if !math.IsInf(s.query.DistanceMax, 1) {
		deviations = math.Inf(1)
	}
	in.set(mean, s.query.Metric, s.rotated)
	origin := in.probe.originScore()
	base := in.meanScore + origin - in.tolerance
	s.tailBounds = s.tailBounds[:0]
	for _, bound := range in.probe.lowerBounds(c, origin, deviations) {
		s.tailBounds = append(s.tailBounds, base+float64(bound))
	}
	return s.tailBounds
}

// AddBounded is AddRow for a row that has a bound.
func (s *Search) AddBounded(row int32, bound float64) {
	s.pool = append(s.pool, item{bound, Loose, row})
}
