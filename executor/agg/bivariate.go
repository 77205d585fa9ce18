package agg

import (
	"math"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
)

// bivariate is CORR, COVAR_POP, COVAR_SAMP and the REGR functions.
type bivariate struct {
	moments
	tp  tipb.ExprType
	out *tipb.FieldType
}

// coMoments are the number of pairs, their means, and the sums of the products of their distances from the means.
type coMoments struct {
	n                           uint64
	meanX, meanY, sxx, syy, sxy float64
}

func newBivariate(f *tipb.Expr, args []*tipb.FieldType) (Accumulator, error) {
	if !isPartial(f) && column.KindOf(f.FieldType) != column.Float64 {
		return nil, unsupported(f, "with a result that is not DOUBLE")
	}
	if !Merges(f) && (column.KindOf(args[0]) != column.Float64 || column.KindOf(args[1]) != column.Float64) {
		return nil, unsupported(f, "with an argument that is not DOUBLE")
	}
	m, err := newMoments(f, []*tipb.FieldType{args[0], args[len(args)-1]}, productsOf(f.Tp)...)
	return &bivariate{moments: m, tp: f.Tp, out: f.FieldType}, err
}

// productsOf returns the products that a function needs.
func productsOf(tp tipb.ExprType) []product {
	const y, x = 0, 1
	xx, yy, xy := product{x, x, 0}, product{y, y, 1}, product{x, y, 2}
	switch tp {
	case TypeRegrAvgX, TypeRegrAvgY:
		return nil
	case TypeCovarPop, TypeCovarSamp, TypeRegrSXY:
		return []product{xy}
	case TypeRegrSXX:
		return []product{xx}
	case TypeRegrSYY:
		return []product{yy}
	case TypeRegrSlope, TypeRegrIntercept:
		return []product{xx, xy}
	}
	return []product{xx, yy, xy}
}

func (v *bivariate) Final(from, to int) (arrow.Array, error) {
	b := column.NewBuilder(v.out, to-from)
	withMeans := v.tp == TypeRegrAvgX || v.tp == TypeRegrAvgY || v.tp == TypeRegrIntercept
	for g := from; g < to; g++ {
		r := math.NaN()
		if v.n[g] > 0 {
			m := v.rounded(g, withMeans)
			r = (&coMoments{v.n[g], m[0], m[1], m[2], m[3], m[4]}).result(v.tp)
		}
		if isFinite(r) {
			b.AppendFloat64(r)
		} else {
			b.AppendNull()
		}
	}
	return b.Detach(), nil
}

// result returns the value of function tp. It is not finite if the function is undefined or a co-moment has overflowed.
func (m *coMoments) result(tp tipb.ExprType) float64 {
	switch tp {
	case TypeCovarPop:
		return m.sxy / float64(m.n)
	case TypeCovarSamp:
		return m.sxy / (float64(m.n) - 1)
	case TypeRegrAvgX:
		return m.meanX
	case TypeRegrAvgY:
		return m.meanY
	case TypeRegrSXX:
		return m.sxx
	case TypeRegrSXY:
		return m.sxy
	case TypeRegrSYY:
		return m.syy
	case TypeRegrSlope:
		return m.slope()
	case TypeRegrIntercept:
		return m.meanY - float64(m.slope()*m.meanX) // the conversion prevents a fused multiply-add, which has other digits
	case TypeRegrR2:
		if m.syy == 0 && m.sxx != 0 { // a horizontal line fits exactly
			return 1
		}
		r := m.correlation()
		return r * r
	}
	return m.correlation()
}

func (m *coMoments) slope() float64 {
	if !isFinite(m.sxx) {
		return math.NaN()
	}
	return m.sxy / m.sxx
}

func (m *coMoments) correlation() float64 {
	norm := math.Sqrt(m.sxx * m.syy)
	if norm < 1e-150 || math.IsInf(norm, 0) { // the product is out of range
		norm = math.Sqrt(m.sxx) * math.Sqrt(m.syy)
	}
	if norm == 0 || !isFinite(norm) {
		return math.NaN()
	}
	return max(-1, min(1, m.sxy/norm))
}
