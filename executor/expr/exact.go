package expr

import "math"

// MySQL's POW, EXP and LN come from a C library whose error is barely above 0.5 ulp, whereas package math may be off by 1 ulp:
// POW(9, 1.5) would be 27.000000000000004, and its ceiling 28. This file therefore computes them in double-double arithmetic.

// doubleDouble is a number with about twice the precision of a float64: the unevaluated sum hi + lo, where lo is below the last bit
// of hi.
type doubleDouble struct{ hi, lo float64 }

// twoSum returns a + b exactly (Knuth's TwoSum).
func twoSum(a, b float64) doubleDouble {
	s := a + b
	t := s - a
	return doubleDouble{s, (a - (s - t)) + (b - t)}
}

// fastTwoSum returns a + b exactly, provided that |a| >= |b| (Dekker's Fast2Sum).
func fastTwoSum(a, b float64) doubleDouble {
	s := a + b
	return doubleDouble{s, b - (s - a)}
}

func (a doubleDouble) add(b doubleDouble) doubleDouble {
	s := twoSum(a.hi, b.hi)
	return fastTwoSum(s.hi, s.lo+a.lo+b.lo)
}

func (a doubleDouble) mul(b doubleDouble) doubleDouble {
	p := float64(a.hi * b.hi) // the conversion prevents fusing the product into the sum, as arm64 would
	return fastTwoSum(p, math.FMA(a.hi, b.hi, -p)+(a.hi*b.lo+a.lo*b.hi))
}

func (a doubleDouble) div(b doubleDouble) doubleDouble {
	q := a.hi / b.hi
	r := a.add(b.mul(doubleDouble{-q, 0}))
	return fastTwoSum(q, (r.hi+r.lo)/b.hi)
}

func (a doubleDouble) scale(f float64) doubleDouble { return doubleDouble{a.hi * f, a.lo * f} }

var (
	ln2   = doubleDouble{math.Ln2, 2.3190468138462996e-17}
	third = doubleDouble{1, 0}.div(doubleDouble{3, 0})
	fifth = doubleDouble{1, 0}.div(doubleDouble{5, 0})
	sixth = doubleDouble{1, 0}.div(doubleDouble{6, 0})
)

// seriesLog returns ln(x) for x > 0. It splits x into a binary exponent and a fraction m near 1, and sums the series of ln(m) =
// 2·artanh((m-1)/(m+1)).
func seriesLog(x float64) doubleDouble {
	m, exp := math.Frexp(x)
	if m < math.Sqrt2/2 {
		m, exp = 2*m, exp-1
	}
	s := twoSum(m, -1).div(twoSum(m, 1))
	square := s.mul(s)
	rest := 0.0
	for _, factor := range [...]float64{
		1. / 31, 1. / 29, 1. / 27, 1. / 25, 1. / 23, 1. / 21, 1. / 19, 1. / 17, 1. / 15, 1. / 13, 1. / 11, 1. / 9, 1. / 7,
	} {
		rest = rest*square.hi + factor
	}
	series := square.mul(fifth.add(square.scale(rest)))
	series = square.mul(third.add(series))
	return ln2.mul(doubleDouble{float64(exp), 0}).add(s.add(s.mul(series)).scale(2))
}

// seriesExp returns e^x for |x| < 1.
func seriesExp(x doubleDouble) doubleDouble {
	const halvings = 8
	r := x.scale(1.0 / (1 << halvings))
	rest := r.hi * (1.0/24 + r.hi*(1.0/120+r.hi*(1.0/720+r.hi/5040)))
	t := sixth.add(doubleDouble{rest, 0}).mul(r).add(doubleDouble{0.5, 0})
	t = r.add(r.mul(r).mul(t)) // e^r - 1
	for range halvings {
		t = t.scale(2).add(t.mul(t))
	}
	return t.add(doubleDouble{1, 0})
}

// steps is the resolution of the lookup tables: they hold ln(j/steps) and 2^(j/steps). Near a table entry, a few terms of a series
// suffice.
const steps = 128

var (
	stepLogs = func() (logs [2 * steps]doubleDouble) {
		for j := steps / 2; j < len(logs); j++ {
			logs[j] = seriesLog(float64(j) / steps)
		}
		return logs
	}()
	stepPowers = func() (powers [steps]doubleDouble) {
		for j := range powers {
			powers[j] = seriesExp(ln2.mul(doubleDouble{float64(j) / steps, 0}))
		}
		return powers
	}()
)

// tableExp returns e^x for x between minExponent and maxExponent.
func tableExp(x doubleDouble) float64 {
	k := math.RoundToEven(x.hi * (steps / math.Ln2))
	r := x.add(ln2.mul(doubleDouble{-k / steps, 0}))
	rest := r.hi * r.hi * (1.0/2 + r.hi*(1.0/6+r.hi*(1.0/24+r.hi*(1.0/120+r.hi*(1.0/720)))))
	power := stepPowers[int(k)&(steps-1)]
	whole := int(k) >> 7 // steps is 2^7
	return power.add(power.mul(fastTwoSum(r.hi, r.lo+rest))).hi * math.Float64frombits(uint64(whole+1023)<<52)
}

// maxExponent is the bound below which e^x does not overflow.
const maxExponent = 709.7

// minExponent is the bound above which e^x loses no precision to underflow.
const minExponent = -700

func exactExp(x float64) float64 {
	if !(x > minExponent && x < maxExponent) {
		return math.Exp(x)
	}
	if y, ok := approximateExp(x); ok {
		return y
	}
	return tableExp(doubleDouble{x, 0})
}

func exactLog(x float64) float64 {
	if y, ok := approximateLog(x); ok {
		return y
	}
	if !(x > 0) || math.IsInf(x, 1) {
		return math.Log(x)
	}
	return tableLog(x).hi
}

func exactLog2(x float64) float64 { return tableLog(x).div(ln2).hi }

// exactLog10 adds the logarithms of the binary exponent and the fraction in the order of the C library, which is exact for powers
// of ten but not always correctly rounded. The conversions prevent fused operations.
func exactLog10(x float64) float64 {
	const log2High, log2Low = 3.01029995663611771306e-01, 3.69423907715893078616e-13 // their sum is log10(2)
	m, exp := math.Frexp(x)
	if exp > 0 {
		m, exp = 2*m, exp-1
	}
	k := float64(exp)
	return float64(float64(k*log2Low)+float64(math.Log10E*exactLog(m))) + float64(k*log2High)
}

// tableLog is the table-driven form of seriesLog. It is precise enough for one rounding to float64.
func tableLog(x float64) doubleDouble {
	m, exp := math.Frexp(x)
	if m < 0.75 {
		m, exp = 2*m, exp-1
	}
	j := int(m*steps + 0.5)
	step := float64(j) / steps
	r := doubleDouble{m - step, 0}.div(doubleDouble{step, 0})
	q := r.hi
	rest := q * q * q * (1.0/3 - q*(1.0/4-q*(1.0/5-q*(1.0/6-q*(1.0/7-q*(1.0/8-q*(1.0/9)))))))
	near := r.add(r.mul(r).scale(-0.5)).add(doubleDouble{rest, 0})
	return ln2.mul(doubleDouble{float64(exp), 0}).add(stepLogs[j]).add(near)
}

func exactPow(x, y float64) float64 {
	if y == 2 { // a product is rounded only once
		return x * x
	}
	p := math.Pow(x, y)
	if p == 0 || math.IsInf(p, 0) || math.IsNaN(p) || math.Abs(p) == 1 {
		return p
	}
	log := seriesLog(math.Abs(x)).mul(doubleDouble{y, 0})
	if !(log.hi > minExponent && log.hi < maxExponent) {
		return p
	}
	return math.Copysign(tableExp(log), p)
}
