package agg

import (
	"math"
	"math/bits"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/decimal128"
	"github.com/apache/arrow/go/v17/arrow/decimal256"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/value"
)

// avg is AVG: a sum and the number of values that went into it. The quotient of an exact sum has the scale of the result
// type (MySQL: four digits more than the argument), rounded half away from zero, but cut where that scale ends with one of the
// words of nine digits in which MySQL divides.
type avg struct {
	summer
	count count
	sum   *tipb.FieldType // of the partial state
	out   *tipb.FieldType
}

func newAvg(f *tipb.Expr, args []*tipb.FieldType) (Accumulator, error) {
	in := args[0]
	if Merges(f) {
		if len(args) < 2 {
			return nil, unsupported(f, "of a state without a sum")
		}
		in = args[1]
	}
	s, state, err := newSummer(f, in)
	return &avg{summer: s, sum: state, out: f.FieldType}, err
}

func (a *avg) Resize(groups int) {
	a.summer.Resize(groups)
	a.count.Resize(groups)
}

func (a *avg) Bytes() int64 { return a.summer.Bytes() + a.count.Bytes() }

func (a *avg) Update(groups []uint32, args []arrow.Array) error {
	if err := a.count.Update(groups, args[:1]); err != nil {
		return err
	}
	return a.add(groups, args[0])
}

func (a *avg) Merge(groups []uint32, state []arrow.Array) error {
	if err := a.count.Merge(groups, state[:1]); err != nil {
		return err
	}
	return a.add(groups, state[1])
}

func (a *avg) Partial(from, to int) ([]arrow.Array, error) {
	s, err := a.column(from, to, a.sum)
	if err != nil {
		return nil, err
	}
	return []arrow.Array{integers(bigint(), a.count.counts[from:to]), s}, nil
}

func (a *avg) Final(from, to int) (arrow.Array, error) {
	b := column.NewBuilder(a.out, to-from)
	for g := from; g < to; g++ {
		n := a.count.counts[g]
		if n == 0 {
			b.AppendNull()
			continue
		}
		var err error
		switch s := a.summer.(type) {
		case *realSum:
			err = appendReal(b, s.sums.rounded(g)/float64(n))
		case *exactSum:
			err = s.appendMean(b, g, n)
		}
		if err != nil {
			return nil, err
		}
	}
	return b.Detach(), nil
}

func (s *exactSum) appendMean(b *column.Builder, g int, n int64) error {
	scale := s.scale + 4
	if isDecimal(b.Kind) {
		scale = column.Scale(b.Type)
	}
	scale = min(max(scale, s.scale), column.MaxScale)
	cut := value.QuotientDigits(s.scale, 0, scale-s.scale) == scale
	if mean, ok := s.shortMean(g, scale-s.scale, uint64(n), cut); ok && column.Scale(b.Type) == scale {
		switch b.Kind {
		case column.Decimal64:
			b.AppendInt64(mean)
			return nil
		case column.Decimal128:
			b.AppendDecimal128(decimal128.FromI64(mean))
			return nil
		}
	}
	coef, ok := divide(s.total(g), scale-s.scale, uint64(n), cut)
	if !ok {
		return outOfRange(b.Type)
	}
	return appendNumber(b, value.Decimal{Coef: coef, Scale: int32(scale)})
}

// shortMean is divide for the sum of a group that fits a word, also with the digits that it gets.
func (s *exactSum) shortMean(g, digits int, n uint64, cut bool) (mean int64, ok bool) {
	sum := &s.sums[g]
	num := int64(sum.lo)
	if s.wide != nil || sum.hi != num>>63 || digits > 18 || num == math.MinInt64 {
		return 0, false
	}
	negative := num < 0
	if negative {
		num = -num
	}
	hi, lo := bits.Mul64(uint64(num), uint64(value.Pow10Int64(digits)))
	if hi != 0 || lo > math.MaxInt64 {
		return 0, false
	}
	q, rem := lo/n, lo%n
	if rem >= n-rem && !cut {
		q++
	}
	if mean = int64(q); negative {
		mean = -mean
	}
	return mean, true
}

// divide is num·10^digits / n, cut or rounded half away from zero; ok is false if the product does not fit.
func divide(num decimal256.Num, digits int, n uint64, cut bool) (q decimal256.Num, ok bool) {
	negative := num.Sign() < 0
	if negative {
		num = num.Negate()
	}
	w := num.Array()
	for ; digits > 0; digits -= min(digits, 19) {
		var carry uint64
		m := uint64(value.Pow10Int64(min(digits, 18)))
		if digits >= 19 {
			m *= 10
		}
		for i := range w {
			hi, lo := bits.Mul64(w[i], m)
			var c uint64
			w[i], c = bits.Add64(lo, carry, 0)
			carry = hi + c
		}
		if carry != 0 || w[3]>>63 != 0 {
			return q, false
		}
	}
	var rem uint64
	for i := len(w) - 1; i >= 0; i-- {
		w[i], rem = bits.Div64(rem, w[i], n)
	}
	q = decimal256.New(w[3], w[2], w[1], w[0])
	if rem >= n-rem && !cut {
		q = q.Add(decimal256.FromI64(1))
	}
	if negative {
		q = q.Negate()
	}
	return q, true
}
