package vectorindex

import (
	"math"
	"math/bits"
	"slices"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/scree-db/scree/internal/simd"
)

// Metric is a distance function. Its values are stored.
type Metric uint8

// The metrics.
const (
	Euclidean Metric = iota
	Cosine
	NegativeInnerProduct
	// Metrics is their number.
	Metrics
)

// paddedDimensions returns the dimensions of rotated vectors and of codes.
func paddedDimensions(n int) int { return (n + simd.NibbleGroup - 1) &^ (simd.NibbleGroup - 1) }

// Vectors whose squared norm is outside this range are not quantized, because estimates in float32 would overflow or underflow.
const squaredNormMin, squaredNormMax = 1e-24, 1e24

// rotate sets dst to a fixed rotation of v, which spreads its energy evenly over the dimensions. For the cosine it also normalizes,
// so that the squared Euclidean distance is twice the cosine distance. It reports whether v can be quantized.
func rotate(dst []float64, v []byte, m Metric) bool {
	squared, scale := simd.Dot(v, v), 1.0
	if isInRange := squared >= squaredNormMin && squared <= squaredNormMax; !isInRange && (squared != 0 || m == Cosine) {
		return false
	}
	if m == Cosine {
		scale = 1 / math.Sqrt(squared)
	}
	clear(dst[len(v)/4:])
	for i := range len(v) / 4 {
		dst[i] = scale * simd.Element(v, i)
	}
	n := 1 << (bits.Len(uint(len(dst))) - 1)
	hadamard(dst[:n], 0)
	if n < len(dst) {
		hadamard(dst[len(dst)-n:], 1)
	}
	return true
}

// hadamard applies pseudo-random signs and the orthonormal Walsh-Hadamard transform. The length of x is a power of two.
func hadamard(x []float64, seed uint64) {
	scale := math.Float64bits(1 / math.Sqrt(float64(len(x))))
	for at := 0; at < len(x); at += 64 {
		signs := simd.HashWord(seed<<32 | uint64(at))
		for i, e := range x[at : at+64] {
			x[at+i] = e * math.Float64frombits(scale|signs>>i<<63)
		}
	}
	h := 1
	for ; 4*h <= len(x); h *= 4 {
		for at := 0; at < len(x); at += 4 * h {
			a, b, c, d := x[at:][:h], x[at+h:][:h], x[at+2*h:][:h], x[at+3*h:][:h]
			for i := range a {
				p, q, r, s := a[i]+b[i], a[i]-b[i], c[i]+d[i], c[i]-d[i]
				a[i], b[i], c[i], d[i] = p+r, q+s, p-r, q-s
			}
		}
	}
	for i := range len(x) - h {
		x[i], x[i+h] = x[i]+x[i+h], x[i]-x[i+h]
	}
}

// center sets dst to x minus mean.
func center(dst []float32, x []float64, mean []float32) {
	for i, m := range mean {
		dst[i] = float32(x[i] - float64(m))
	}
}

func asBytes(v []float32) []byte { return arrow.Float32Traits.CastToBytes(v) }

// codes are quantized points. A point x near a centroid c has the residual r = x - c, which is approximated by
// scale * (nibbles - nibbleZero). The scale makes the error orthogonal to r, so that for a query u:
//
//	|u - x|² = |u - c|² + offset - 2 * scale * <nibbles - nibbleZero, u> ± 2 * slack * |u - c|
//	  <u, x> = <u, c> + scale * <nibbles - nibbleZero, u> ± slack * |u|
//
// These bounds are certain. The direction of the error is as good as random, so its standard deviation is smaller by the square
// root of the dimensions.
type codes struct {
	nibbles []byte    // in the layout of simd.NibbleDots
	factors []float32 // offset, scale and slack of each point
}

const (
	nibbleZero = 7.5
	// nibbleStep is the best distance between 16 equidistant levels for a standard normal distribution.
	nibbleStep      = 0.3352
	factorsPerPoint = 3
	// slackRatio bounds the norm of an approximated residual as a multiple of its slack.
	slackRatio = 16
	// typicalSlackRatio is about the norm of a residual as a multiple of its slack.
	typicalSlackRatio = 10
)

func (c *codes) len() int { return len(c.factors) / factorsPerPoint }

// radius returns about the norm of the residual of a point.
func (c *codes) radius(point int) float32 {
	return typicalSlackRatio * c.factors[point*factorsPerPoint+2]
}

func (c *codes) slice(from, to, padded int) codes {
	return codes{c.nibbles[from*padded/2 : to*padded/2], c.factors[from*factorsPerPoint : to*factorsPerPoint]}
}

func (c *codes) append(other codes) {
	c.nibbles, c.factors = append(c.nibbles, other.nibbles...), append(c.factors, other.factors...)
}

// add appends the code of x relative to a centroid.
func (c *codes) add(x, centroid []float32) {
	const half = simd.NibbleGroup / 2
	squared := simd.SquaredDistance(asBytes(x), asBytes(centroid))
	var perStep, onResidual, onCentroid, onItself, scale float64
	if squared > 0 {
		perStep = 1 / (nibbleStep * math.Sqrt(squared/float64(len(x))))
	}
	from := len(c.nibbles)
	c.nibbles = append(c.nibbles, make([]byte, len(x)/2)...)
	nibbles := c.nibbles[from:]
	for i, e := range x {
		r := float64(e) - float64(centroid[i])
		level := min(max(int(r*perStep+nibbleZero+0.5), 0), 15)
		nibbles[uint(i)/simd.NibbleGroup*half+uint(i)%half] |= byte(level) << (uint(i) / half % 2 * 4)
		value := float64(level) - nibbleZero
		onResidual, onCentroid, onItself = onResidual+value*r, onCentroid+value*float64(centroid[i]), onItself+value*value
	}
	if onResidual > 0 {
		scale = squared / onResidual
	}
	approximated := scale * scale * onItself
	slack := math.Sqrt(max(approximated-squared, approximated/(slackRatio*slackRatio)))
	c.factors = append(c.factors, float32(squared+2*scale*onCentroid), float32(scale), float32(slack))
}

// probe is a query, rounded to 8 bits for simd.NibbleDots.
type probe struct {
	point   []float32
	rounded []int8
	step    float32 // of rounded
	zero    float32 // the inner product of rounded with nibbleZero
	squared float64 // norm of point
	// roundoff is added to the distances by which slacks are multiplied. It covers the rounding of the query.
	roundoff float64
	// innerProduct means that scores are negative inner products instead of squared distances.
	innerProduct bool

	dots   []int32
	bounds []float32
}

func (p *probe) set(point []float32) {
	var largest, lost, perStep float32
	for _, e := range point {
		if e = math.Float32frombits(math.Float32bits(e) &^ (1 << 31)); e > largest {
			largest = e
		}
	}
	if p.point, p.step = point, largest/math.MaxInt8; largest > squaredNormMin {
		perStep = 1 / p.step
	}
	p.rounded = slices.Grow(p.rounded[:0], len(point))[:len(point)]
	sum := 0
	for i, e := range point {
		n := int(e*perStep+128.5) - 128
		d := e - float32(n)*p.step
		p.rounded[i], sum, lost = int8(n), sum+n, lost+d*d
	}
	p.zero, p.squared = nibbleZero*float32(sum), simd.Dot(asBytes(point), asBytes(point))
	p.roundoff = slackRatio*math.Sqrt(float64(lost)) + 1e-4*math.Sqrt(p.squared)
}

// score returns the exact score of a point.
func (p *probe) score(x []float32) float64 {
	if p.innerProduct {
		return -simd.Dot(asBytes(p.point), asBytes(x))
	}
	return simd.SquaredDistance(asBytes(p.point), asBytes(x))
}

// originScore is the score of the origin, which is the centroid for the codes of centroids.
func (p *probe) originScore() float64 {
	if p.innerProduct {
		return 0
	}
	return p.squared
}

// lowerBounds returns bounds for the scores of points, less the score of their centroid. They allow for an error of so many
// standard deviations, and are valid until the next call.
func (p *probe) lowerBounds(c codes, centroidScore, deviations float64) []float32 {
	n := c.len()
	p.dots, p.bounds = slices.Grow(p.dots[:0], n)[:n], slices.Grow(p.bounds[:0], n)[:n]
	simd.NibbleDots(p.dots, c.nibbles, p.rounded)
	perOffset, twice, squared := float32(1), 2.0, centroidScore
	if p.innerProduct {
		perOffset, twice, squared = 0, 1, p.squared
	}
	perSlack := float32(twice * (math.Sqrt(squared) + p.roundoff) * min(deviations/math.Sqrt(float64(len(p.point))), 1))
	perDot, zero, bounds := float32(twice)*p.step, p.zero, p.bounds
	for i, dot := range p.dots {
		f := c.factors[factorsPerPoint*i:][:factorsPerPoint]
		bounds[i] = perOffset*f[0] - perDot*f[1]*(float32(dot)-zero) - perSlack*f[2]
	}
	return bounds
}
