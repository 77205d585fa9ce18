package expr

import (
	"math"
	"sync"
)

// MySQL's POW, EXP and LN come from a C library that errs by hardly more than half of the last digit, where package math may err by a whole one:
// POW(9, 1.5) would be 27.000000000000004, and 28 once it is rounded up. So they are computed with twice the digits here.

// twofold is the sum of two numbers, the second of which is below the last digit of the first.
type twofold struct{ hi, lo float64 }

// sumOf is a + b without loss.
func sumOf(a, b float64) twofold {
	s := a + b
	t := s - a
	return twofold{s, (a - (s - t)) + (b - t)}
}

// normal is a + b where a is the greater one.
func normal(a, b float64) twofold {
	s := a + b
	return twofold{s, b - (s - a)}
}

func (a twofold) add(b twofold) twofold {
	s := sumOf(a.hi, b.hi)
	return normal(s.hi, s.lo+a.lo+b.lo)
}

func (a twofold) mul(b twofold) twofold {
	p := a.hi * b.hi
	return normal(p, math.FMA(a.hi, b.hi, -p)+(a.hi*b.lo+a.lo*b.hi))
}

func (a twofold) div(b twofold) twofold {
	q := a.hi / b.hi
	r := a.add(b.mul(twofold{-q, 0}))
	return normal(q, (r.hi+r.lo)/b.hi)
}

func (a twofold) scale(f float64) twofold { return twofold{a.hi * f, a.lo * f} }

var (
	ln2   = twofold{math.Ln2, 2.3190468138462996e-17}
	third = twofold{1, 0}.div(twofold{3, 0})
	fifth = twofold{1, 0}.div(twofold{5, 0})
	sixth = twofold{1, 0}.div(twofold{6, 0})
)

// logarithm is that of x > 0: of its exponent, and of a fraction m near 1 as 2·artanh((m-1)/(m+1)).
func logarithm(x float64) twofold {
	m, exp := math.Frexp(x)
	if m < math.Sqrt2/2 {
		m, exp = 2*m, exp-1
	}
	s := sumOf(m, -1).div(sumOf(m, 1))
	square := s.mul(s)
	rest := 0.0
	for _, factor := range [...]float64{1. / 31, 1. / 29, 1. / 27, 1. / 25, 1. / 23, 1. / 21, 1. / 19, 1. / 17, 1. / 15, 1. / 13, 1. / 11, 1. / 9, 1. / 7} {
		rest = rest*square.hi + factor
	}
	series := square.mul(fifth.add(square.scale(rest)))
	series = square.mul(third.add(series))
	return ln2.mul(twofold{float64(exp), 0}).add(s.add(s.mul(series)).scale(2))
}

// smallExponential is e to the power of x, which is less than 1.
func smallExponential(x twofold) twofold {
	const halvings = 8
	r := x.scale(1.0 / (1 << halvings))
	rest := r.hi * (1.0/24 + r.hi*(1.0/120+r.hi*(1.0/720+r.hi/5040)))
	t := sixth.add(twofold{rest, 0}).mul(r).add(twofold{0.5, 0})
	t = r.add(r.mul(r).mul(t)) // e^r - 1
	for range halvings {
		t = t.scale(2).add(t.mul(t))
	}
	return t.add(twofold{1, 0})
}

// steps is how many values from 1 to 2 have their logarithms in a table, and how many powers of two between these. Close to one of them a few terms of a series
// are enough.
const steps = 128

var (
	stepLogs = sync.OnceValue(func() *[2 * steps]twofold {
		var logs [2 * steps]twofold
		for j := steps / 2; j < len(logs); j++ {
			logs[j] = logarithm(float64(j) / steps)
		}
		return &logs
	})
	stepPowers = sync.OnceValue(func() *[steps]twofold {
		var powers [steps]twofold
		for j := range powers {
			powers[j] = smallExponential(ln2.mul(twofold{float64(j) / steps, 0}))
		}
		return &powers
	})
)

// exponential is e to the power of x, which is in the range of exponents.
func exponential(x twofold) float64 {
	k := math.RoundToEven(x.hi * (steps / math.Ln2))
	r := x.add(ln2.mul(twofold{-k / steps, 0}))
	rest := r.hi * r.hi * (1.0/2 + r.hi*(1.0/6+r.hi*(1.0/24+r.hi*(1.0/120+r.hi*(1.0/720)))))
	power := stepPowers()[int(k)&(steps-1)]
	whole := int(k) >> 7 // steps are 2^7
	return power.add(power.mul(normal(r.hi, r.lo+rest))).hi * math.Float64frombits(uint64(whole+1023)<<52)
}

// maxExponent is where results are neither infinite nor short of digits.
const maxExponent = 709.7

// minExponent is its counterpart below 0.
const minExponent = -700

func exactExp(x float64) float64 {
	if !(x > minExponent && x < maxExponent) {
		return math.Exp(x)
	}
	return exponential(twofold{x, 0})
}

func exactLog(x float64) float64 {
	if !(x > 0) || math.IsInf(x, 1) {
		return math.Log(x)
	}
	return quickLogarithm(x).hi
}

func exactLog2(x float64) float64 { return quickLogarithm(x).div(ln2).hi }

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

// quickLogarithm is logarithm by a table, with enough digits for one rounding.
func quickLogarithm(x float64) twofold {
	m, exp := math.Frexp(x)
	if m < 0.75 {
		m, exp = 2*m, exp-1
	}
	j := int(m*steps + 0.5)
	step := float64(j) / steps
	r := twofold{m - step, 0}.div(twofold{step, 0})
	q := r.hi
	rest := q * q * q * (1.0/3 - q*(1.0/4-q*(1.0/5-q*(1.0/6-q*(1.0/7-q*(1.0/8-q*(1.0/9)))))))
	near := r.add(r.mul(r).scale(-0.5)).add(twofold{rest, 0})
	return ln2.mul(twofold{float64(exp), 0}).add(stepLogs()[j]).add(near)
}

func exactPow(x, y float64) float64 {
	if y == 2 { // one rounding
		return x * x
	}
	p := math.Pow(x, y)
	if p == 0 || math.IsInf(p, 0) || math.IsNaN(p) || math.Abs(p) == 1 {
		return p
	}
	log := logarithm(math.Abs(x)).mul(twofold{y, 0})
	if !(log.hi > minExponent && log.hi < maxExponent) {
		return p
	}
	return math.Copysign(exponential(log), p)
}
