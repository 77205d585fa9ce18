package agg

import (
	"cmp"
	"encoding/binary"
	"math"
	"math/bits"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/codec/value"
)

// FractionDigits is the number of decimal digits of Percentile.Fraction, in which fractionOne stands for 1. The fraction is decimal
// so that ranks are exact: in floating point, 0.1 * 30 is greater than 3.
const (
	FractionDigits = 18
	fractionOne    = 1_000_000_000_000_000_000
)

// Percentile holds the parameters of a percentile function.
type Percentile struct {
	// Fraction is between 0 and 1, scaled by FractionDigits.
	Fraction uint64
	// Descending counts ranks from the greatest value.
	Descending bool
	// Input is the type of the argument, which the partial state does not include.
	Input *tipb.FieldType
}

// Marshal returns the val of the function's expression: the fraction as 8 bytes little-endian, a byte for Descending, and the type.
func (p Percentile) Marshal() ([]byte, error) {
	val := append(binary.LittleEndian.AppendUint64(nil, p.Fraction), 0)
	if p.Descending {
		val[8] = 1
	}
	input, err := p.Input.Marshal()
	return append(val, input...), err
}

// parsePercentile returns the parameters of f, after checking them against its argument and result types.
func parsePercentile(f *tipb.Expr, arg *tipb.FieldType) (p Percentile, err error) {
	p.Input = new(tipb.FieldType)
	if len(f.Val) < 9 || f.Val[8] > 1 || binary.LittleEndian.Uint64(f.Val) > fractionOne || p.Input.Unmarshal(f.Val[9:]) != nil {
		return p, unsupported(f, "with invalid parameters")
	}
	p.Fraction, p.Descending = binary.LittleEndian.Uint64(f.Val), f.Val[8] == 1
	switch {
	case !Merges(f) && !sameEncoding(arg, p.Input):
		return p, unsupported(f, "with parameters for another argument type")
	case isPartial(f):
	case f.Tp == TypePercentileCont && !canInterpolate(p.Input, f.FieldType),
		f.Tp != TypePercentileCont && !sameEncoding(p.Input, f.FieldType):
		return p, unsupported(f, "with this result type")
	}
	return p, nil
}

// scaled returns the integer and the fractional part of Fraction * n.
func (p *Percentile) scaled(n uint64) (whole, rest uint64) {
	hi, lo := bits.Mul64(p.Fraction, n)
	return bits.Div64(hi, lo, fractionOne)
}

// discreteRank returns the ascending rank, from 0, of the first of n values whose cumulative distribution reaches the fraction.
func (p *Percentile) discreteRank(n uint64) uint64 {
	rank, rest := p.scaled(n)
	if rest == 0 && rank > 0 {
		rank--
	}
	if p.Descending {
		return n - 1 - rank
	}
	return rank
}

// continuousRank returns the ascending rank of the fraction among n values, and its distance from there to the next rank.
func (p *Percentile) continuousRank(n uint64) (rank, distance uint64) {
	ascending := *p
	if p.Descending {
		ascending.Fraction = fractionOne - p.Fraction
	}
	return ascending.scaled(n - 1)
}

// percentileResult computes the result of a percentile function from order statistics.
type percentileResult[T cmp.Ordered] struct {
	Percentile
	items      itemCodec[T]
	out        *tipb.FieldType
	neighbours *column.Builder // the two values to interpolate between; nil for a discrete percentile
}

func newPercentileResult[T cmp.Ordered](f *tipb.Expr, p Percentile, items itemCodec[T]) percentileResult[T] {
	r := percentileResult[T]{Percentile: p, items: items, out: f.FieldType}
	if f.Tp == TypePercentileCont {
		r.neighbours = column.NewBuilder(p.Input, 2)
	}
	return r
}

// appendTo appends the percentile of n items to b. at returns the item of an ascending rank.
func (r *percentileResult[T]) appendTo(b *column.Builder, n uint64, at func(rank uint64) T) error {
	if n == 0 {
		b.AppendNull()
		return nil
	}
	if r.neighbours == nil {
		return r.items.appendValue(b, at(r.discreteRank(n)))
	}
	rank, distance := r.continuousRank(n)
	r.neighbours.Reset()
	for _, i := range [...]uint64{rank, rank + min(distance, 1)} {
		if err := r.items.appendValue(r.neighbours, at(i)); err != nil {
			return err
		}
	}
	return r.interpolate(b, distance)
}

// canInterpolate reports whether a continuous percentile of type in can have a result of type out.
func canInterpolate(in, out *tipb.FieldType) bool {
	switch eval := column.EvalOf(in); eval {
	case column.EvalInt:
		return column.EvalOf(out) == column.EvalReal
	case column.EvalReal, column.EvalDecimal, column.EvalTime, column.EvalDuration:
		return column.EvalOf(out) == eval
	}
	return false
}

// interpolate appends the value at a distance, scaled by FractionDigits, from the first neighbour towards the second.
func (r *percentileResult[T]) interpolate(b *column.Builder, distance uint64) error {
	pair, fsp := r.neighbours, int(max(r.out.Decimal, 0))
	switch column.EvalOf(r.Input) {
	case column.EvalDecimal:
		lo, hi := datum.FromBuilder(pair, 0).Decimal(), datum.FromBuilder(pair, 1).Decimal()
		d, err := interpolateDecimal(lo, hi, distance)
		if err != nil || datum.NewDecimal(d.Round(column.Scale(r.out))).AppendTo(b) != nil {
			return outOfRange(r.out)
		}
	case column.EvalTime:
		b.AppendUint64(uint64(interpolateTime(value.Time(pair.U64[0]), value.Time(pair.U64[1]), distance).Round(fsp)))
	case column.EvalDuration:
		b.AppendInt64(int64(value.Duration(interpolateInt(pair.I64[0], pair.I64[1], distance)).Round(fsp)))
	default:
		b.AppendFloat64(interpolateFloat(floatAt(pair, 0), floatAt(pair, 1), float64(distance)/fractionOne))
	}
	return nil
}

func floatAt(b *column.Builder, i int) float64 {
	switch b.Kind {
	case column.Float64:
		return b.F64[i]
	case column.Uint64:
		return float64(b.U64[i])
	}
	return float64(b.I64[i])
}

// interpolateFloat converts its products to float64 so that they are not fused with the additions.
func interpolateFloat(lo, hi, share float64) float64 {
	if gap := hi - lo; !math.IsInf(gap, 0) {
		return lo + float64(gap*share)
	}
	return float64(lo*(1-share)) + float64(hi*share)
}

// interpolateInt rounds to the nearest integer. lo is not greater than hi.
func interpolateInt(lo, hi int64, distance uint64) int64 {
	whole, rest := (&Percentile{Fraction: distance}).scaled(uint64(hi - lo))
	return lo + int64(whole+2*rest/fractionOne)
}

// interpolateTime returns lo if a bound is not a real date, such as the zero date.
func interpolateTime(lo, hi value.Time, distance uint64) value.Time {
	if lo.HasZeroInDate() || hi.HasZeroInDate() {
		return lo
	}
	if t, ok := lo.AddInterval(value.Interval{Micros: interpolateInt(0, max(hi.SubMicros(lo), 0), distance)}); ok {
		return t
	}
	return lo
}

func interpolateDecimal(lo, hi value.Decimal, distance uint64) (value.Decimal, error) {
	if distance == 0 {
		return lo, nil
	}
	digits := FractionDigits
	for ; distance%10 == 0; distance /= 10 {
		digits--
	}
	gap, err := hi.Sub(lo)
	if err == nil {
		gap, err = gap.Mul(value.DecimalFromScaled(int64(distance), digits))
	}
	if err != nil {
		return gap, err
	}
	return lo.Add(gap)
}

// itemCodec converts the values of a column to items of an ordered Go type: words for 64-bit values, and cells for all others.
type itemCodec[T cmp.Ordered] interface {
	// item returns row i of a, which is not NULL.
	item(a arrow.Array, i int) T
	appendValue(b *column.Builder, item T) error
	// encode and decode convert items to and from partial state.
	encode(dst []byte, item T) []byte
	decode(state []byte) (item T, rest []byte, err error)
	// size returns the size of a T, and heapSize that of the memory that item refers to.
	size() int
	heapSize(item T) int
}

type wordItems struct{}

func (wordItems) item(a arrow.Array, i int) uint64 { return orderedWord(a, i) }
func (wordItems) encode(dst []byte, word uint64) []byte {
	return binary.LittleEndian.AppendUint64(dst, word)
}
func (wordItems) size() int           { return 8 }
func (wordItems) heapSize(uint64) int { return 0 }

func (wordItems) appendValue(b *column.Builder, word uint64) error {
	appendOrderedWord(b, word)
	return nil
}

func (wordItems) decode(state []byte) (word uint64, rest []byte, err error) {
	if len(state) < 8 {
		return 0, nil, errDamagedState
	}
	return binary.LittleEndian.Uint64(state), state[8:], nil
}

type cellItems struct {
	keys sortKeyEncoder
	cell []byte
}

func (c *cellItems) item(a arrow.Array, i int) string {
	c.cell = endCell(c.keys.appendKey(c.cell[:0], a, i), a, i)
	return string(c.cell)
}

func (*cellItems) appendValue(b *column.Builder, cell string) error {
	return appendCellValue(b, []byte(cell))
}

func (*cellItems) size() int                { return 16 }
func (*cellItems) heapSize(cell string) int { return len(cell) }

func (*cellItems) encode(dst []byte, cell string) []byte {
	return append(binary.AppendUvarint(dst, uint64(len(cell))), cell...)
}

func (*cellItems) decode(state []byte) (cell string, rest []byte, err error) {
	size, n := binary.Uvarint(state)
	if n <= 0 || size > uint64(len(state)-n) {
		return "", nil, errDamagedState
	}
	return string(state[n:][:size]), state[n:][size:], nil
}
