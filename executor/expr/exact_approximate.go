package expr

import "math"

// This file has the first phase of EXP and LN (A. Ziv, "Fast evaluation of elementary mathematical functions with correctly rounded
// last bit", TOMS 1991). It computes about 66 bits at a fraction of the cost of exact.go. If all values within the error bound
// round to the same float64, that is the result. Otherwise exact.go decides, which is rare.
//
// Conversions to float64 keep the compiler from fusing a product whose rounding error is computed or assumed.

const (
	// approximationError bounds the absolute error of a logarithm, and of an exponential before it is scaled by a power of two.
	approximationError = 0x1p-66
	// ln2High has 32 significant bits, so its products with exponents and table indexes are exact.
	ln2High = 0x1.62e42feep-1
	ln2Low  = math.Ln2 - ln2High
)

// stepInverses holds steps/j.
var stepInverses = func() (inverses [2 * steps]float64) {
	for j := steps / 2; j < len(inverses); j++ {
		inverses[j] = steps / float64(j)
	}
	return inverses
}()

// roundIfCertain rounds hi + lo, and reports whether an error of approximationError cannot change the result.
func roundIfCertain(hi, lo float64) (_ float64, ok bool) {
	y := hi + (lo - approximationError)
	return y, y == hi+(lo+approximationError)
}

// approximateLog returns the correctly rounded ln(x), or false.
func approximateLog(x float64) (_ float64, ok bool) {
	if !(x >= 0x1p-1022 && x <= math.MaxFloat64) {
		return 0, false
	}
	const threeQuarters = 0x3fe8 << 48
	exp := int64(math.Float64bits(x)-threeQuarters) >> 52
	m := math.Float64frombits(math.Float64bits(x) - uint64(exp)<<52) // in [0.75, 1.5)
	rounded := m + 0x1.8p52/steps                                    // its last bits are the nearest table index
	j, step := uint8(math.Float64bits(rounded)), rounded-0x1.8p52/steps
	inverse := stepInverses[j]
	q := float64((m - step) * inverse) // m = step * (1 + q + qLow), and |q| <= 1/192
	qLow := math.FMA(-q, step, m-step) * inverse
	q2 := q * q
	series := q2 * ((-1.0/2 + q*(1.0/3)) + q2*((-1.0/4+q*(1.0/5))+q2*((-1.0/6+q*(1.0/7))+q2*(-1.0/8))))
	a := fastTwoSum(float64(exp)*ln2High, stepLogs[j].hi)
	b := fastTwoSum(a.hi, q)
	return roundIfCertain(b.hi, (a.lo+b.lo)+(stepLogs[j].lo+float64(exp)*ln2Low)+(qLow-q*qLow)+series)
}

// approximateExp returns the correctly rounded e^x, or false. x must be between minExponent and maxExponent.
func approximateExp(x float64) (_ float64, ok bool) {
	const roundToInteger = 0x1.8p52
	k := float64(x*(steps/math.Ln2)+roundToInteger) - roundToInteger
	r := twoSum(x-k*(ln2High/steps), float64(-k*(ln2Low/steps))) // x = k*ln(2)/steps + r, and |r| < 1/360
	r2 := r.hi * r.hi
	series := r.lo + r2*((1.0/2+r.hi*(1.0/6))+r2*((1.0/24+r.hi*(1.0/120))+r2*(1.0/720)))
	power := stepPowers[int(k)&(steps-1)]
	product := float64(power.hi * r.hi)
	sum := fastTwoSum(power.hi, product)
	y, ok := roundIfCertain(sum.hi, (sum.lo+math.FMA(power.hi, r.hi, -product))+(power.lo+power.lo*r.hi)+power.hi*series)
	return y * math.Float64frombits(uint64(int(k)>>7+1023)<<52), ok // steps is 2^7
}
