package agg

import (
	"math"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/value"
)

// ExactStateType returns the type of a partial state that holds unrounded sums of floating-point numbers: a binary string, NULL for
// no values.
//
// It is the state of each function for which SumsFloats holds, with one exception: a partial aggregation rounds its states unless
// the function has this result type. A client can thus add up the DOUBLE sums of the regions. A function that merges states keeps
// their type.
func ExactStateType() *tipb.FieldType {
	return &tipb.FieldType{Tp: column.TypeBlob, Flen: math.MaxUint16, Flag: column.FlagBinary, Collate: -63}
}

// IsExactState reports whether ft, the type of a partial state of a function that SumsFloats, is ExactStateType.
func IsExactState(ft *tipb.FieldType) bool { return ft.GetTp() == column.TypeBlob }

// SumsFloats reports whether the function tp with a last argument of type arg adds up floating-point numbers.
func SumsFloats(tp tipb.ExprType, arg *tipb.FieldType) bool {
	if tp == tipb.ExprType_Sum || tp == tipb.ExprType_Avg {
		return arg != nil && (column.KindOf(arg) == column.Float64 || IsExactState(arg))
	}
	return IsVariance(tp) || IsBivariate(tp)
}

// hasExactState reports whether the partial state of f has ExactStateType.
func hasExactState(f *tipb.Expr) bool {
	if len(f.Children) == 0 {
		return false
	}
	switch arg := f.Children[len(f.Children)-1].GetFieldType(); {
	case !SumsFloats(f.Tp, arg):
		return false
	case Merges(f):
		return IsExactState(arg)
	}
	return !isPartial(f) || IsExactState(f.FieldType)
}

// AsPartial returns f for an aggregation that emits partial states, whatever the mode of f says.
func AsPartial(f *tipb.Expr) *tipb.Expr {
	if Merges(f) || !hasExactState(f) {
		return f
	}
	partial := *f
	partial.AggFuncMode = new(tipb.AggFunctionMode_Partial1Mode)
	return &partial
}

// realSum sums floats, or the exact states of such sums.
type realSum struct {
	sums   floatSums
	seen   []bool // the group has a value
	groups []uint32
	vals   []float64
}

func (s *realSum) Resize(groups int) {
	s.sums.resize(groups)
	s.seen = grow(s.seen, groups)
}

func (s *realSum) Bytes() int64 { return s.sums.bytes() + int64(cap(s.seen)) }

func (s *realSum) add(groups []uint32, a arrow.Array) error {
	if a.DataType().ID() != arrow.FLOAT64 {
		return eachState(groups, a, "sums", func(g uint32, state []byte) error {
			s.seen[g] = true
			return s.sums.addState(g, state)
		})
	}
	vals := float64s(a)
	if valid := column.NullBits(a); valid != nil {
		s.groups, s.vals = keepValid(s.groups, groups, valid), keepValid(s.vals, vals[:len(groups)], valid)
		groups, vals = s.groups, s.vals
	}
	s.sums.addEach(groups, vals)
	for _, g := range groups {
		s.seen[g] = true
	}
	return nil
}

// keepValid returns the values whose bits are set, in the memory of dst.
func keepValid[T any](dst, vals []T, valid []byte) []T {
	dst = grow(dst[:cap(dst)], len(vals))
	n := 0
	for i, v := range vals { // branch-free, because NULLs are unpredictable
		dst[n] = v
		n += int(valid[i>>3] >> (i & 7) & 1)
	}
	return dst[:n]
}

func (s *realSum) addRun(run Run, a arrow.Array) error {
	vals := float64s(a)
	if run.Rows != nil {
		s.vals = grow(s.vals[:cap(s.vals)], run.N)
		for k, row := range run.Rows[:run.N] {
			s.vals[k] = vals[row]
		}
		vals = s.vals
	}
	s.sums.addAll(run.Group, vals[:run.N])
	s.seen[run.Group] = s.seen[run.Group] || run.N > 0
	return nil
}

func (s *realSum) run(restart []bool, before summer, at int) error {
	from, _ := before.(*realSum)
	for g, again := range restart {
		if from != nil && !again {
			s.sums.addSum(uint32(g), &from.sums, at)
			s.seen[g] = s.seen[g] || from.seen[at]
		}
		from, at = s, g
	}
	return nil
}

func (s *realSum) column(from, to int, out *tipb.FieldType) (arrow.Array, error) {
	b := column.NewBuilder(out, to-from)
	var state []byte
	for g := from; g < to; g++ {
		var err error
		switch {
		case !s.seen[g]:
			b.AppendNull()
		case IsExactState(out):
			state = s.sums.appendState(state[:0], g)
			err = appendString(b, state)
		default:
			err = appendReal(b, s.sums.rounded(g))
		}
		if err != nil {
			return nil, err
		}
	}
	return b.Detach(), nil
}

func appendReal(b *column.Builder, v float64) error {
	if !isFinite(v) {
		return outOfRange(b.Type)
	}
	if b.Kind == column.Float64 {
		b.AppendFloat64(v)
		return nil
	}
	d, err := value.DecimalFromFloat64(v)
	if err != nil {
		return err
	}
	return appendNumber(b, d)
}
