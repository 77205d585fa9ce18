package agg

import (
	"encoding/binary"
	"math"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/internal/simd"
)

// bivariate is CORR, COVAR_POP, COVAR_SAMP and the REGR functions. It updates co-moments by Welford's recurrence and merges them by
// the formula of Chan et al., so a large mean costs no digits.
//
// Each product that is added to something is converted to float64. That keeps the compiler from fusing the two operations, as it
// does on arm64, so all platforms compute the same digits.
type bivariate struct {
	tp    tipb.ExprType
	out   *tipb.FieldType
	state []coMoments
}

// coMoments are the number of pairs, their means, and the sums of the products of their distances from the means.
type coMoments struct {
	n                           uint64
	meanX, meanY, sxx, syy, sxy float64
}

// coMomentsSize is the size of coMoments in memory and as partial state: its fields in order, little-endian.
const coMomentsSize = 48

func newBivariate(f *tipb.Expr, args []*tipb.FieldType) (Accumulator, error) {
	if !isPartial(f) && column.KindOf(f.FieldType) != column.Float64 {
		return nil, unsupported(f, "with a result that is not DOUBLE")
	}
	if !Merges(f) && (column.KindOf(args[0]) != column.Float64 || column.KindOf(args[1]) != column.Float64) {
		return nil, unsupported(f, "with an argument that is not DOUBLE")
	}
	return &bivariate{tp: f.Tp, out: f.FieldType}, nil
}

func (v *bivariate) Resize(groups int) { v.state = grow(v.state, groups) }
func (v *bivariate) Bytes() int64      { return int64(coMomentsSize * cap(v.state)) }

func (v *bivariate) Update(groups []uint32, args []arrow.Array) error {
	simd.Prefetch(v.state, groups)
	ys, validY := float64s(args[0]), column.NullBits(args[0])
	xs, validX := float64s(args[1]), column.NullBits(args[1])
	for i, g := range groups {
		if column.IsValid(validY, i) && column.IsValid(validX, i) {
			v.state[g].add(xs[i], ys[i])
		}
	}
	return nil
}

func (m *coMoments) add(x, y float64) {
	m.n++
	dx, dy, n := x-m.meanX, y-m.meanY, float64(m.n)
	m.meanX += dx / n
	m.meanY += dy / n
	m.sxx += float64(dx * (x - m.meanX))
	m.syy += float64(dy * (y - m.meanY))
	m.sxy += float64(dx * (y - m.meanY))
}

func (m *coMoments) merge(o coMoments) {
	if m.n == 0 {
		*m = o
		return
	}
	dx, dy := o.meanX-m.meanX, o.meanY-m.meanY
	share := float64(o.n) / float64(m.n+o.n)
	weight := float64(m.n) * share
	m.sxx += o.sxx + float64(dx*dx*weight)
	m.syy += o.syy + float64(dy*dy*weight)
	m.sxy += o.sxy + float64(dx*dy*weight)
	m.meanX += float64(dx * share)
	m.meanY += float64(dy * share)
	m.n += o.n
}

func (v *bivariate) Merge(groups []uint32, state []arrow.Array) error {
	return eachState(groups, state[0], "partial state", func(g uint32, b []byte) error {
		if len(b) != coMomentsSize {
			return errDamagedState
		}
		n := binary.LittleEndian.Uint64(b)
		v.state[g].merge(coMoments{n, moment(b, 0), moment(b, 1), moment(b, 2), moment(b, 3), moment(b, 4)})
		return nil
	})
}

func (v *bivariate) Partial(from, to int) ([]arrow.Array, error) {
	return stateColumn(AnalyticalStateType(), from, to, func(dst []byte, g int) []byte {
		m := &v.state[g]
		if m.n == 0 {
			return dst
		}
		return appendMoments(dst, m.n, m.meanX, m.meanY, m.sxx, m.syy, m.sxy)
	})
}

func (v *bivariate) Final(from, to int) (arrow.Array, error) {
	b := column.NewBuilder(v.out, to-from)
	for i := from; i < to; i++ {
		if r := v.state[i].result(v.tp); v.state[i].n == 0 || !isFinite(r) {
			b.AppendNull()
		} else {
			b.AppendFloat64(r)
		}
	}
	return b.Detach(), nil
}

func isFinite(f float64) bool { return !math.IsNaN(f) && !math.IsInf(f, 0) }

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
		return m.meanY - float64(m.slope()*m.meanX)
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
