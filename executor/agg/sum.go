package agg

import (
	"math/bits"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/apache/arrow/go/v17/arrow/decimal128"
	"github.com/apache/arrow/go/v17/arrow/decimal256"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/internal/simd"
)

// exactSum sums integers and decimals in 128 bits a group, which 2^63 values of 64 bits cannot overflow. Wider values
// can: what does not fit spills to the group's 256-bit sum, and the 128 bits start again.
type exactSum struct {
	in    *tipb.FieldType
	scale int
	sums  []sum128
	wide  []decimal256.Num // allocated with the first spill; as long as sums or nil
}

// sum128 is a group's sum: hi·2^64 + lo over n values.
type sum128 struct {
	lo uint64
	hi int64
	n  int64
}

func (s *sum128) add(v int64) {
	var carry uint64
	s.lo, carry = bits.Add64(s.lo, uint64(v), 0)
	s.hi += v>>63 + int64(carry)
	s.n++
}

func (s *exactSum) Resize(groups int) {
	s.sums = grow(s.sums, groups)
	if s.wide != nil {
		s.wide = grow(s.wide, groups)
	}
}

func (s *exactSum) Bytes() int64 { return int64(24*cap(s.sums) + 32*cap(s.wide)) }

// add adds the values of a column. counts, if not nil, says for how many values each stands.
func (s *exactSum) add(groups []uint32, a arrow.Array) error {
	simd.Prefetch(s.sums, groups)
	valid := column.NullBits(a)
	switch a := a.(type) {
	case *array.Int64:
		s.addInt64(groups, a.Int64Values(), valid)
	case *array.Uint64:
		for i, v := range a.Uint64Values() {
			if column.IsValid(valid, i) {
				s.addNum(groups[i], decimal128.FromU64(v))
			}
		}
	case *array.Decimal128:
		for i, v := range a.Values() {
			if column.IsValid(valid, i) {
				s.addNum(groups[i], v)
			}
		}
	case *array.Decimal256:
		for i, v := range a.Values() {
			if column.IsValid(valid, i) {
				if err := s.addWide(groups[i], v); err != nil {
					return err
				}
			}
		}
	}
	return nil
}

func (s *exactSum) addInt64(groups []uint32, vals []int64, valid []byte) {
	switch {
	case valid != nil:
		for i, v := range vals {
			if column.IsValid(valid, i) {
				s.sums[groups[i]].add(v)
			}
		}
	case len(s.sums) == 1:
		s.sums[0].addAll(vals)
	default:
		sums := s.sums
		for i, g := range groups {
			sums[g].add(vals[i])
		}
	}
}

// addAll adds the halves of the values apart, each sum safe in 64 bits for up to 2^31 values.
func (s *sum128) addAll(vals []int64) {
	lo, hi := simd.SumHalves(vals)
	s.addHalves(lo, hi, len(vals))
}

// addHalves adds lo + hi·2^32, which n values came to.
func (s *sum128) addHalves(lo uint64, hi int64, n int) {
	s.add128(0, lo)
	s.add128(uint64(hi>>32), uint64(hi)<<32)
	s.n += int64(n)
}

func (s *exactSum) addNum(g uint32, v decimal128.Num) {
	sum := &s.sums[g]
	lo, carry := bits.Add64(sum.lo, v.LowBits(), 0)
	hi, _ := bits.Add64(uint64(sum.hi), uint64(v.HighBits()), carry)
	if overflow := (sum.hi ^ int64(hi)) & (v.HighBits() ^ int64(hi)); overflow < 0 {
		s.spill(g)
		lo, hi = v.LowBits(), uint64(v.HighBits())
	}
	sum.lo, sum.hi = lo, int64(hi)
	sum.n++
}

// spill moves a group's 128 bits to its 256.
func (s *exactSum) spill(g uint32) {
	if s.wide == nil {
		s.wide = make([]decimal256.Num, len(s.sums))
	}
	sum := &s.sums[g]
	s.wide[g] = s.wide[g].Add(decimal256.FromDecimal128(decimal128.New(sum.hi, sum.lo)))
	sum.lo, sum.hi = 0, 0
}

// addWide adds a 256-bit value. A sum beyond 65 digits is an error at once, so that it cannot wrap.
func (s *exactSum) addWide(g uint32, v decimal256.Num) error {
	if narrow, ok := column.Coef128(v); ok {
		s.addNum(g, narrow)
		return nil
	}
	s.spill(g)
	sum := s.wide[g].Add(v)
	if !(value.Decimal{Coef: sum}).FitsIn(column.MaxPrecision, 0) {
		return outOfRange(s.in)
	}
	s.wide[g] = sum
	s.sums[g].n++
	return nil
}

// total is the sum of group g.
func (s *exactSum) total(g int) decimal256.Num {
	sum := decimal256.FromDecimal128(decimal128.New(s.sums[g].hi, s.sums[g].lo))
	if s.wide != nil {
		sum = sum.Add(s.wide[g])
	}
	return sum
}

// column returns the sums of groups [from, to) as numbers of type out; groups without values are NULL.
func (s *exactSum) column(from, to int, out *tipb.FieldType) (arrow.Array, error) {
	kind := column.KindOf(out)
	if s.wide == nil && (kind == column.Decimal128 || kind == column.Decimal256) && column.Scale(out) == s.scale {
		return s.narrowColumn(s.sums[from:to], kind), nil
	}
	b := column.NewBuilder(out, to-from)
	for g := from; g < to; g++ {
		if s.sums[g].n == 0 {
			b.AppendNull()
		} else if err := appendNumber(b, value.Decimal{Coef: s.total(g), Scale: int32(s.scale)}); err != nil {
			return nil, err
		}
	}
	return b.Detach(), nil
}

// narrowColumn is column for sums of 128 bits that have the scale of the result.
func (s *exactSum) narrowColumn(sums []sum128, kind column.Kind) arrow.Array {
	valid, nulls := validity(len(sums), func(i int) bool { return sums[i].n > 0 })
	if kind == column.Decimal128 {
		vals := make([]decimal128.Num, len(sums))
		for i := range sums {
			vals[i] = decimal128.New(sums[i].hi, sums[i].lo)
		}
		return column.Primitive(kind, len(vals), arrow.Decimal128Traits.CastToBytes(vals), valid, nulls)
	}
	vals := make([]decimal256.Num, len(sums))
	for i := range sums {
		vals[i] = decimal256.FromDecimal128(decimal128.New(sums[i].hi, sums[i].lo))
	}
	return column.Primitive(kind, len(vals), arrow.Decimal256Traits.CastToBytes(vals), valid, nulls)
}

// appendNumber appends a number to a numeric column of any kind.
func appendNumber(b *column.Builder, d value.Decimal) error {
	switch b.Kind {
	case column.Int64:
		v, ok := d.Int64()
		if !ok {
			return outOfRange(b.Type)
		}
		b.AppendInt64(v)
	case column.Uint64:
		v, ok := d.Uint64()
		if !ok {
			return outOfRange(b.Type)
		}
		b.AppendUint64(v)
	case column.Float64:
		b.AppendFloat64(d.Float64())
	default:
		if scale := column.Scale(b.Type); int(d.Scale) != scale {
			d = d.Rescale(scale)
		}
		if !d.FitsIn(column.MaxPrecision, int(d.Scale)) || !b.AppendCoef(d.Coef) {
			return outOfRange(b.Type)
		}
	}
	return nil
}

// summer is what sum and average share.
type summer interface {
	Resize(groups int)
	Bytes() int64
	add(groups []uint32, a arrow.Array) error
	addRun(run Run, a arrow.Array) error
	column(from, to int, out *tipb.FieldType) (arrow.Array, error)
	// run is Runner's; before may be nil.
	run(restart []bool, before summer, at int) error
}

// newSummer returns the summer of f for values or states of type in, and the type of its state.
func newSummer(f *tipb.Expr, in *tipb.FieldType) (summer, *tipb.FieldType, error) {
	types, err := PartialTypes(f)
	if err != nil {
		return nil, nil, err
	}
	switch state := types[len(types)-1]; {
	case column.KindOf(in) == column.Float64 || Merges(f) && IsExactState(in):
		return new(realSum), state, nil
	case isNumber(in) && isNumber(state):
		return &exactSum{in: in, scale: scaleOf(in)}, state, nil
	}
	return nil, nil, unsupported(f, "of strings")
}

// sum is SUM. That of floating-point numbers is their exact sum, rounded once. The sum of no values is NULL.
type sum struct {
	summer
	state, out *tipb.FieldType
}

func newSum(f *tipb.Expr, args []*tipb.FieldType) (Accumulator, error) {
	s, state, err := newSummer(f, args[0])
	return &sum{summer: s, state: state, out: f.FieldType}, err
}

func (s *sum) Update(groups []uint32, args []arrow.Array) error { return s.add(groups, args[0]) }
func (s *sum) Merge(groups []uint32, state []arrow.Array) error { return s.add(groups, state[0]) }
func (s *sum) Final(from, to int) (arrow.Array, error)          { return s.column(from, to, s.out) }
func (s *sum) Partial(from, to int) ([]arrow.Array, error) {
	return oneColumn(s.column(from, to, s.state))
}
