package agg

import (
	"math"
	"math/bits"
	"slices"
)

// term is the number ±mantissa·2^exp. It holds any finite float64, and either half of a product of two terms.
type term struct {
	mantissa uint64
	exp      int
	negative bool
}

// termOf converts a finite number.
func termOf(x float64) term {
	const fractionBits, bias = 52, 1075
	b := math.Float64bits(x)
	t, biased := term{mantissa: b & (1<<fractionBits - 1), negative: x < 0}, int(b>>fractionBits&0x7ff)
	if biased > 0 {
		t.mantissa |= 1 << fractionBits
	}
	t.exp = max(biased, 1) - bias
	return t
}

// times returns two terms whose sum is the product.
func (t term) times(u term) (high, low term) {
	hi, lo := bits.Mul64(t.mantissa, u.mantissa)
	exp, negative := t.exp+u.exp, t.negative != u.negative
	return term{hi, exp + 64, negative}, term{lo, exp, negative}
}

func (t term) negated() term { return term{t.mantissa, t.exp, !t.negative} }

// fixedPoint is a sum of terms that is never rounded: Σ limbs[i]·2^(32·(first+i)). It has only the limbs that its terms have
// reached. The zero value is 0.
//
// Invariant: no limb exceeds adds·2^32 in magnitude, so additions need no carries.
type fixedPoint struct {
	limbs       []int64
	first, adds int
}

const (
	limbBits = 32
	limbMask = 1<<limbBits - 1
	// addsMax is the number of additions after which the carries are propagated.
	addsMax = 1 << 30
)

func (f *fixedPoint) reset() { f.limbs, f.adds = f.limbs[:0], 0 }

func (f *fixedPoint) add(t term) {
	if t.mantissa == 0 {
		return
	}
	at, shift := t.exp>>5, uint(t.exp&(limbBits-1))
	if at < f.first || at+3 > f.first+len(f.limbs) {
		f.cover(at, at+3)
	}
	low, high, sign := t.mantissa<<shift, t.mantissa>>(64-shift), int64(1)
	if t.negative {
		sign = -1
	}
	limbs := f.limbs[at-f.first:][:3]
	limbs[0] += sign * int64(low&limbMask)
	limbs[1] += sign * int64(low>>limbBits)
	limbs[2] += sign * int64(high)
	if f.adds++; f.adds >= addsMax {
		terms := f.appendTerms(nil)
		f.reset()
		f.addAll(terms)
	}
}

func (f *fixedPoint) addAll(terms []term) {
	for _, t := range terms {
		f.add(t)
	}
}

// addTimes adds the product of the sum of terms and a factor.
func (f *fixedPoint) addTimes(terms []term, factor term) {
	for _, t := range terms {
		high, low := t.times(factor)
		f.add(high)
		f.add(low)
	}
}

// cover makes room for the limbs [from, to).
func (f *fixedPoint) cover(from, to int) {
	if len(f.limbs) == 0 {
		f.first = from
	}
	if n, old := f.first-from, len(f.limbs); n > 0 {
		f.limbs, f.first = append(f.limbs, make([]int64, n)...), from
		copy(f.limbs[n:], f.limbs[:old])
		clear(f.limbs[:n])
	}
	f.limbs = append(f.limbs, make([]int64, max(to-f.first-len(f.limbs), 0))...)
}

// appendTerms appends terms whose sum is f.
func (f *fixedPoint) appendTerms(terms []term) []term {
	for i, limb := range f.limbs {
		if limb != 0 {
			terms = append(terms, term{uint64(max(limb, -limb)), limbBits * (f.first + i), limb < 0})
		}
	}
	return terms
}

// flush resets f, and returns its value as x·2^exp, rounded to the nearest number of 53 bits.
func (f *fixedPoint) flush() (x float64, exp int) {
	defer f.reset()
	f.limbs = append(f.limbs, 0, 0) // for the carries
	sign := 1.0
	if propagateCarries(f.limbs) < 0 {
		for i := range f.limbs {
			f.limbs[i] = -f.limbs[i]
		}
		propagateCarries(f.limbs)
		sign = -1
	}
	top := len(f.limbs) - 1
	for top >= 0 && f.limbs[top] == 0 {
		top--
	}
	if top < 0 {
		return 0, 0
	}
	var leading [3]uint64
	for i := range min(len(leading), top+1) {
		leading[i] = uint64(f.limbs[top-i])
	}
	shift := bits.LeadingZeros32(uint32(leading[0]))
	next := leading[2] << shift
	mantissa := (leading[0]<<limbBits|leading[1])<<shift | next>>limbBits
	if next&limbMask != 0 || slices.ContainsFunc(f.limbs[:max(top-2, 0)], func(limb int64) bool { return limb != 0 }) {
		mantissa |= 1 // the sticky bit decides a tie
	}
	return sign * float64(mantissa), limbBits*(f.first+top-1) - shift
}

// flushOver is flush for the quotient by n, as a plain number.
func (f *fixedPoint) flushOver(n float64) float64 {
	x, exp := f.flush()
	return math.Ldexp(x/n, exp)
}

// propagateCarries brings all limbs into [0, 2^32), and returns the last carry.
func propagateCarries(limbs []int64) (carry int64) {
	for i, limb := range limbs {
		limb += carry
		limbs[i], carry = limb&limbMask, limb>>limbBits
	}
	return carry
}
