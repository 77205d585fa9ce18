package agg

import (
	"encoding/binary"
	"math"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
)

// moments is the state of the variances and the bivariate statistics: the number of rows, and the exact sums of one or two
// variables and of their products. Differences are taken before anything is rounded, so a large mean costs no digits.
type moments struct {
	in       []*tipb.FieldType // of the variables
	state    *tipb.FieldType
	n        []uint64
	products []product
	// sums has those of the variables. Then it has two for each product: of its rounded values, and of their rounding errors.
	sums []floatSums

	// Scratch space.
	groups []uint32
	vals   [2][]float64
	halves [2][]float64
	terms  [2][]term
	total  fixedPoint
}

// product names two variables. Its place is the position of their co-moment in a rounded state, after the means.
type product struct{ a, b, place int }

func newMoments(f *tipb.Expr, in []*tipb.FieldType, products ...product) (m moments, err error) {
	state, err := PartialTypes(f)
	if err != nil {
		return m, err
	}
	return moments{in: in, state: state[0], products: products, sums: make([]floatSums, len(in)+2*len(products))}, nil
}

func (m *moments) Resize(groups int) {
	m.n = grow(m.n, groups)
	for i := range m.sums {
		m.sums[i].resize(groups)
	}
}

func (m *moments) Bytes() int64 {
	bytes := int64(8 * cap(m.n))
	for i := range m.sums {
		bytes += m.sums[i].bytes()
	}
	return bytes
}

// sumsOf returns the two sums of the i-th product.
func (m *moments) sumsOf(i int) []floatSums { return m.sums[len(m.in)+2*i:][:2] }

// Update ignores the rows with a NULL.
func (m *moments) Update(groups []uint32, args []arrow.Array) error {
	var vals [2][]float64
	valid := column.NullBits(args[0])
	if len(m.in) > 1 && args[1].NullN() > 0 {
		valid, _ = validity(len(groups), func(i int) bool { return !anyNull(args, i) })
	}
	for v, ft := range m.in {
		if vals[v] = floats(args[v], ft)[:len(groups)]; valid != nil {
			m.vals[v] = keepValid(m.vals[v], vals[v], valid)
			vals[v] = m.vals[v]
		}
	}
	if valid != nil {
		m.groups = keepValid(m.groups, groups, valid)
		groups = m.groups
	}
	for _, g := range groups {
		m.n[g]++
	}
	for v := range m.in {
		m.sums[v].addEach(groups, vals[v])
	}
	for i, p := range m.products {
		m.addProducts(m.sumsOf(i), groups, vals[p.a], vals[p.b])
	}
	return nil
}

func (m *moments) addProducts(to []floatSums, groups []uint32, xs, ys []float64) {
	const least = 0x1p-960 // the rounding error of a smaller product may underflow
	rounded, errs := grow(m.halves[0], len(xs)), grow(m.halves[1], len(xs))
	m.halves = [2][]float64{rounded, errs}
	for i, x := range xs {
		p := float64(x * ys[i])
		rounded[i], errs[i] = p, math.FMA(x, ys[i], -p)
		if size := math.Abs(p); !(size >= least && size <= math.MaxFloat64) && (p != 0 || x != 0 && ys[i] != 0) {
			rounded[i], errs[i] = 0, 0
			to[0].addProduct(groups[i], 1, x, ys[i])
		}
	}
	to[0].addEach(groups, rounded)
	to[1].addEach(groups, errs)
}

// mean returns that of variable v in a group with rows. The mean of equal values is that value.
func (m *moments) mean(g, v int) float64 {
	if !m.sums[v].isDefined(g) {
		return math.NaN()
	}
	n := float64(m.n[g])
	m.terms[0] = m.sums[v].appendTerms(m.terms[0][:0], g)
	m.total.addAll(m.terms[0])
	estimate := max(-math.MaxFloat64, min(m.total.flushOver(n), math.MaxFloat64))
	m.total.addAll(m.terms[0])
	m.total.addTimes([]term{termOf(-estimate)}, term{mantissa: m.n[g]})
	return estimate + m.total.flushOver(n)
}

// coMoment returns the sum of the products of the distances from the means, for the i-th product in a group with rows. That is
// (n·Σab - Σa·Σb) / n, whose numerator is rounded once.
func (m *moments) coMoment(g, i int) float64 {
	p, sums := m.products[i], m.sumsOf(i)
	a, b := &m.sums[p.a], &m.sums[p.b]
	if !a.isDefined(g) || !b.isDefined(g) || !sums[0].isDefined(g) || !sums[1].isDefined(g) {
		return math.NaN()
	}
	m.terms[0] = sums[1].appendTerms(sums[0].appendTerms(m.terms[0][:0], g), g)
	m.total.addTimes(m.terms[0], term{mantissa: m.n[g]})
	m.terms[0], m.terms[1] = a.appendTerms(m.terms[0][:0], g), b.appendTerms(m.terms[1][:0], g)
	for _, t := range m.terms[1] {
		m.total.addTimes(m.terms[0], t.negated())
	}
	return m.total.flushOver(float64(m.n[g]))
}

// An exact state is the number of rows in 8 bytes, and then each sum after its length in 2 bytes. A rounded state is that number,
// the means and the co-moments, in 8 bytes each: (n, mean, m2) or (n, mean x, mean y, sxx, syy, sxy). All are little-endian.

// roundedMoments returns the number of means and co-moments in a rounded state.
func (m *moments) roundedMoments() int { return len(m.in) * (len(m.in) + 3) / 2 }

// meanPlace returns the position of the mean of a variable in a rounded state. The arguments are (y, x).
func (m *moments) meanPlace(v int) int { return len(m.in) - 1 - v }

func (m *moments) Partial(from, to int) ([]arrow.Array, error) {
	le := binary.LittleEndian
	return stateColumn(m.state, from, to, func(dst []byte, g int) []byte {
		if m.n[g] == 0 {
			return dst
		}
		if dst = le.AppendUint64(dst, m.n[g]); !IsExactState(m.state) {
			rounded := m.rounded(g, true)
			for _, x := range rounded[:m.roundedMoments()] {
				dst = le.AppendUint64(dst, math.Float64bits(x))
			}
			return dst
		}
		for i := range m.sums {
			at := len(dst)
			dst = m.sums[i].appendState(append(dst, 0, 0), g)
			le.PutUint16(dst[at:], uint16(len(dst)-at-2))
		}
		return dst
	})
}

// rounded returns the numbers of the rounded state of a group with rows. Those that the function does not use are zero.
func (m *moments) rounded(g int, withMeans bool) (out [5]float64) {
	for v := 0; withMeans && v < len(m.in); v++ {
		out[m.meanPlace(v)] = m.mean(g, v)
	}
	for i, p := range m.products {
		out[len(m.in)+p.place] = m.coMoment(g, i)
	}
	return out
}

func (m *moments) Merge(groups []uint32, state []arrow.Array) error {
	merge := m.mergeRounded
	if IsExactState(m.state) {
		merge = m.mergeExact
	}
	return eachState(groups, state[0], "moments", func(g uint32, b []byte) error {
		if len(b) < 8 {
			return errDamagedState
		}
		n := binary.LittleEndian.Uint64(b)
		m.n[g] += n
		return merge(g, n, b[8:])
	})
}

func (m *moments) mergeExact(g uint32, _ uint64, b []byte) error {
	for i := range m.sums {
		if len(b) < 2 {
			return errDamagedState
		}
		end := 2 + int(binary.LittleEndian.Uint16(b))
		if end > len(b) {
			return errDamagedState
		}
		if err := m.sums[i].addState(g, b[2:end]); err != nil {
			return err
		}
		b = b[end:]
	}
	if len(b) > 0 {
		return errDamagedState
	}
	return nil
}

func (m *moments) mergeRounded(g uint32, n uint64, b []byte) error {
	if len(b) != 8*m.roundedMoments() {
		return errDamagedState
	}
	at := func(place int) float64 { return math.Float64frombits(binary.LittleEndian.Uint64(b[8*place:])) }
	for v := range m.in {
		m.sums[v].addProduct(g, n, at(m.meanPlace(v)), 1)
	}
	for i, p := range m.products {
		sum := &m.sumsOf(i)[0]
		sum.addProduct(g, n, at(m.meanPlace(p.a)), at(m.meanPlace(p.b)))
		sum.add(g, at(len(m.in)+p.place))
	}
	return nil
}
