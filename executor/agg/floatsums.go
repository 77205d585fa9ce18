package agg

import (
	"encoding/binary"
	"math"

	"github.com/scree-db/scree/internal/simd"
)

// floatSums has a sum of floating-point numbers for each group. Nothing is rounded before a sum is read, so the result does not
// depend on the order of the numbers, or on how they were divided into parts.
//
// A sum is high + low + rest. Each addition to high leaves its exact rounding error in low. Those two hold about 106 bits, which
// suffices for most data. The rounding errors of low, and numbers that would overflow high, go to rest.
type floatSums struct {
	pairs     []floatPair
	rests     []*fixedPoint // nil until a group needs one; then as long as pairs
	restBytes int64
	terms     []term     // scratch space
	total     fixedPoint // scratch space
}

// floatPair is the number high + low. high is NaN if the sum has got a number that is not finite.
type floatPair struct{ high, low float64 }

func isFinite(f float64) bool { return math.Abs(f) <= math.MaxFloat64 }

func (s *floatSums) resize(groups int) {
	if s.pairs = grow(s.pairs, groups); s.rests != nil {
		s.rests = grow(s.rests, groups)
	}
}

func (s *floatSums) bytes() int64 { return int64(16*cap(s.pairs)+8*cap(s.rests)) + s.restBytes }

// addEach adds each value to the sum of its group.
func (s *floatSums) addEach(groups []uint32, vals []float64) {
	pairs := s.pairs
	if vals = vals[:len(groups)]; len(pairs) == 1 {
		s.addAll(0, vals)
		return
	}
	simd.Prefetch(pairs, groups)
	for i, g := range groups {
		p := &pairs[g]
		high, e := simd.TwoSum(p.high, vals[i])
		if low, e := simd.TwoSum(p.low, e); e == 0 {
			*p = floatPair{high, low}
		} else {
			s.add(g, vals[i])
		}
	}
}

// addAll adds values to the sum of one group.
func (s *floatSums) addAll(g uint32, vals []float64) {
	var parts [simd.FloatParts]float64
	if len(vals) > 4*len(parts) && simd.SumFloats(&parts, vals) {
		vals = parts[:]
	}
	for _, x := range vals {
		s.add(g, x)
	}
}

// add adds one value.
func (s *floatSums) add(g uint32, x float64) {
	p := &s.pairs[g]
	high, e := simd.TwoSum(p.high, x)
	low, e := simd.TwoSum(p.low, e)
	if e != 0 { // low has room for more once high has taken its leading bits
		high, low = simd.TwoSum(high, low)
		low, e = simd.TwoSum(low, e)
	}
	switch {
	case e == 0:
		*p = floatPair{high, low}
	case isFinite(e):
		*p = floatPair{high, low}
		s.addTerm(g, termOf(e))
	case isFinite(x):
		s.addTerm(g, termOf(x))
	default:
		p.high = math.NaN()
	}
}

// addTerm adds to the rest of a group.
func (s *floatSums) addTerm(g uint32, t term) {
	const emptyBytes = 48
	if t.mantissa == 0 {
		return
	}
	if s.rests == nil {
		s.rests = make([]*fixedPoint, len(s.pairs))
	}
	if s.rests[g] == nil {
		s.rests[g], s.restBytes = new(fixedPoint), s.restBytes+emptyBytes
	}
	rest := s.rests[g]
	before := cap(rest.limbs)
	rest.add(t)
	s.restBytes += int64(8 * (cap(rest.limbs) - before))
}

// addProduct adds n·x·y, which may be out of the range of float64.
func (s *floatSums) addProduct(g uint32, n uint64, x, y float64) {
	if !isFinite(x) || !isFinite(y) {
		s.pairs[g].high = math.NaN()
		return
	}
	high, low := termOf(x).times(termOf(y))
	for _, half := range [...]term{high, low} {
		high, low := half.times(term{mantissa: n})
		s.addTerm(g, high)
		s.addTerm(g, low)
	}
}

// addSum adds the sum of group at of another.
func (s *floatSums) addSum(g uint32, of *floatSums, at int) {
	s.add(g, of.pairs[at].high)
	s.add(g, of.pairs[at].low)
	if of.hasRest(at) {
		s.terms = of.rests[at].appendTerms(s.terms[:0])
		for _, t := range s.terms {
			s.addTerm(g, t)
		}
	}
}

func (s *floatSums) hasRest(g int) bool { return s.rests != nil && s.rests[g] != nil }

// isDefined reports whether all values of a group were finite.
func (s *floatSums) isDefined(g int) bool { return !math.IsNaN(s.pairs[g].high) }

// appendTerms appends terms that add up to the sum of a group, which must be defined.
func (s *floatSums) appendTerms(terms []term, g int) []term {
	for _, x := range [...]float64{s.pairs[g].high, s.pairs[g].low} {
		if x != 0 {
			terms = append(terms, termOf(x))
		}
	}
	if s.hasRest(g) {
		terms = s.rests[g].appendTerms(terms)
	}
	return terms
}

// rounded returns the float64 that is nearest to the sum of a group. It is not finite if that is out of range or undefined.
func (s *floatSums) rounded(g int) float64 {
	if !s.hasRest(g) || !s.isDefined(g) {
		return s.pairs[g].high + s.pairs[g].low
	}
	s.terms = s.appendTerms(s.terms[:0], g)
	s.total.addAll(s.terms)
	return s.total.flushOver(1)
}

// The state of a sum is high, low and the terms of rest, little-endian. low is omitted if it is zero and there is no rest. A term
// is its mantissa, its exponent in two bytes, and a byte that is 1 if it is negative.
const (
	pairBytes = 16
	termBytes = 11
	// termExpMax bounds the exponents of terms: those of a product of two numbers and a count.
	termExpMax = 2400
)

// appendState appends the sum of a group.
func (s *floatSums) appendState(dst []byte, g int) []byte {
	le, p := binary.LittleEndian, s.pairs[g]
	if dst = le.AppendUint64(dst, math.Float64bits(p.high)); p.low == 0 && !s.hasRest(g) {
		return dst
	}
	if dst = le.AppendUint64(dst, math.Float64bits(p.low)); !s.hasRest(g) {
		return dst
	}
	s.terms = s.rests[g].appendTerms(s.terms[:0])
	for _, t := range s.terms {
		if dst = append(le.AppendUint16(le.AppendUint64(dst, t.mantissa), uint16(t.exp)), 0); t.negative {
			dst[len(dst)-1] = 1
		}
	}
	return dst
}

// addState adds a result of appendState.
func (s *floatSums) addState(g uint32, state []byte) error {
	le := binary.LittleEndian
	if len(state) != pairBytes/2 && (len(state) < pairBytes || (len(state)-pairBytes)%termBytes != 0) {
		return errDamagedState
	}
	if s.add(g, math.Float64frombits(le.Uint64(state))); len(state) < pairBytes {
		return nil
	}
	s.add(g, math.Float64frombits(le.Uint64(state[8:])))
	for state = state[pairBytes:]; len(state) > 0; state = state[termBytes:] {
		t := term{le.Uint64(state), int(int16(le.Uint16(state[8:]))), state[10] == 1}
		if max(t.exp, -t.exp) > termExpMax {
			return errDamagedState
		}
		s.addTerm(g, t)
	}
	return nil
}
