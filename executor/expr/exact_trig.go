package expr

import (
	"math"
	"sync"
)

// Trigonometric functions in double-double precision, so that they round as MySQL's do. See exact.go.

// halfPiRest is the difference between pi/2 and its float64 value.
var halfPiRest = doubleDouble{6.123233995736766e-17, -1.4973849048591698e-33}

// reducedMax bounds the arguments for which range reduction with a three-part pi/2 is accurate. Package math computes larger ones.
const reducedMax = 1 << 50

func (a doubleDouble) neg() doubleDouble { return doubleDouble{-a.hi, -a.lo} }

// stepSines holds the sine and cosine of j/steps, for angles up to 1.5.
var stepSines = sync.OnceValue(func() *[3 * steps / 2][2]doubleDouble {
	const terms = 32
	var table [3 * steps / 2][2]doubleDouble
	for j := range table {
		term := doubleDouble{1, 0}
		for n := range terms { // the Taylor series: even powers add to the cosine, odd ones to the sine
			sum, signed := &table[j][1-n%2], term
			if n%4 >= 2 {
				signed = term.neg()
			}
			*sum = sum.add(signed)
			term = term.mul(doubleDouble{float64(j) / steps, 0}).div(doubleDouble{float64(n + 1), 0})
		}
	}
	return &table
})

// sinCos returns the sine and cosine of x, whose magnitude is below reducedMax.
func sinCos(x float64) (sin, cos doubleDouble) {
	quadrant := math.RoundToEven(x * (2 / math.Pi))
	whole := doubleDouble{quadrant, 0}.mul(doubleDouble{math.Pi / 2, 0})
	r := twoSum(x-whole.hi, -whole.lo).add(halfPiRest.mul(doubleDouble{-quadrant, 0}))
	if r.hi < 0 {
		sin, cos = smallSinCos(r.neg())
		sin = sin.neg()
	} else {
		sin, cos = smallSinCos(r)
	}
	for range int64(quadrant) & 3 {
		sin, cos = cos, sin.neg()
	}
	return sin, cos
}

// smallSinCos splits x into the nearest table angle and a remainder, and applies the angle addition formulas.
func smallSinCos(x doubleDouble) (sin, cos doubleDouble) {
	j := int(x.hi*steps + 0.5)
	r := twoSum(x.hi-float64(j)/steps, x.lo)
	q := r.hi * r.hi
	sinR := r.add(doubleDouble{-r.hi * q * (1.0/6 - q*(1.0/120-q/5040)), 0})
	cosR := fastTwoSum(1, -q*(1.0/2-q*(1.0/24-q/720)))
	step := &stepSines()[j]
	return step[0].mul(cosR).add(step[1].mul(sinR)), step[1].mul(cosR).add(step[0].mul(sinR).neg())
}

// reducible reports whether sinCos applies to x. Zero is excluded to preserve its sign.
func reducible(x float64) bool { return x != 0 && math.Abs(x) < reducedMax }

func exactSin(x float64) float64 {
	if !reducible(x) {
		return math.Sin(x)
	}
	sin, _ := sinCos(x)
	return sin.hi
}

func exactCos(x float64) float64 {
	if !reducible(x) {
		return math.Cos(x)
	}
	_, cos := sinCos(x)
	return cos.hi
}

func exactTan(x float64) float64 {
	if !reducible(x) {
		return math.Tan(x)
	}
	sin, cos := sinCos(x)
	return sin.div(cos).hi
}

// refinedAtan2 returns the arc tangent of y/x: the estimate of package math, improved by one step of Newton's method.
func refinedAtan2(y, x doubleDouble) float64 {
	const smallest = 1e-150 // products of smaller numbers lose digits
	a := math.Atan2(y.hi, x.hi)
	if size := max(math.Abs(x.hi), math.Abs(y.hi)); !(math.Abs(a) > smallest && size > smallest && size < 1/smallest) {
		return a
	}
	sin, cos := sinCos(a)
	return a + y.mul(cos).add(x.mul(sin).neg()).hi/(x.hi*cos.hi+y.hi*sin.hi)
}

// sqrtOneMinusSquare returns the square root of 1 - x*x.
func sqrtOneMinusSquare(x float64) doubleDouble {
	square := twoSum(1, x).mul(twoSum(1, -x))
	root := math.Sqrt(square.hi)
	if root == 0 {
		return doubleDouble{}
	}
	return fastTwoSum(root, (math.FMA(-root, root, square.hi)+square.lo)/(2*root))
}

func exactAtan(x float64) float64     { return exactAtan2(x, 1) }
func exactAtan2(y, x float64) float64 { return refinedAtan2(doubleDouble{y, 0}, doubleDouble{x, 0}) }
func exactAsin(x float64) float64     { return refinedAtan2(doubleDouble{x, 0}, sqrtOneMinusSquare(x)) }
func exactAcos(x float64) float64     { return refinedAtan2(sqrtOneMinusSquare(x), doubleDouble{x, 0}) }
