package agg

import (
	"math"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
)

// variance is VAR_POP, VAR_SAMP and their square roots.
type variance struct {
	moments
	out    *tipb.FieldType
	sample bool // divide by n-1
	root   bool
}

// IsVariance reports whether tp is a variance or a standard deviation.
func IsVariance(tp tipb.ExprType) bool {
	switch tp {
	case tipb.ExprType_Std, tipb.ExprType_Stddev, tipb.ExprType_StddevPop, tipb.ExprType_StddevSamp, tipb.ExprType_VarPop,
		tipb.ExprType_VarSamp, tipb.ExprType_Variance:
		return true
	}
	return false
}

// momentsType is the type of the rounded state of a variance.
func momentsType() *tipb.FieldType {
	return &tipb.FieldType{Tp: column.TypeVarString, Flen: 24, Flag: column.FlagBinary, Collate: -63}
}

func newVariance(f *tipb.Expr, args []*tipb.FieldType) (_ Accumulator, err error) {
	v := &variance{out: f.FieldType}
	if !isPartial(f) && column.KindOf(f.FieldType) != column.Float64 {
		return nil, unsupported(f, "with a result that is not DOUBLE")
	}
	if !Merges(f) && !isNumber(args[0]) {
		return nil, unsupported(f, "of strings")
	}
	switch f.Tp {
	case tipb.ExprType_VarSamp:
		v.sample = true
	case tipb.ExprType_StddevSamp:
		v.sample, v.root = true, true
	case tipb.ExprType_Std, tipb.ExprType_Stddev, tipb.ExprType_StddevPop:
		v.root = true
	}
	v.moments, err = newMoments(f, args[:1], product{})
	return v, err
}

func (v *variance) Final(from, to int) (arrow.Array, error) {
	b := column.NewBuilder(v.out, to-from)
	for g := from; g < to; g++ {
		n := float64(v.n[g])
		if v.sample {
			n--
		}
		if n <= 0 {
			b.AppendNull()
			continue
		}
		r := v.coMoment(g, 0) / n
		if v.root {
			r = math.Sqrt(r)
		}
		if err := appendReal(b, r); err != nil {
			return nil, err
		}
	}
	return b.Detach(), nil
}
