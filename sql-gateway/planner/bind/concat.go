package bind

import (
	"math"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// maxComputedVarchar is the greatest length with which GROUP_CONCAT, or a new column for computed text, is a VARCHAR, as in MySQL.
const maxComputedVarchar = 512

// concatType converts the arguments of GROUP_CONCAT and returns its type. As in MySQL, DISTINCT without ORDER BY orders by the
// arguments. Volatile ones are not evaluated again for that.
func (b *builder) concatType(f *logical.AggFunc) (*tipb.FieldType, error) {
	values := f.Args[:len(f.Args)-1]
	sorts := f.Distinct && len(f.OrderBy) == 0 && !scalar.AnyVolatile(values)
	for i, arg := range f.Args {
		arg = arg.FirstForm() // MySQL concatenates copies of the values, which have lost the padding of an IF
		// The function prints integers itself. With the order among its arguments, the stores can remove the duplicates.
		if !sorts || scalar.EvalOf(arg.Type) != scalar.EvalInt || arg.Type.Tp == column.TypeBit {
			var err error
			if f.Args[i], err = b.AsText(arg); err != nil {
				return nil, err
			}
		}
		if scalar.EvalOf(arg.Type) == scalar.EvalJSON { // has no sort key
			arg = f.Args[i]
		}
		if sorts && !arg.IsConst() {
			f.OrderBy = append(f.OrderBy, logical.OrderItem{Expr: arg})
		}
	}
	length := math.MaxInt32
	if x := b.Ctx.Expr; x != nil && x.GroupConcatMaxLen > 0 {
		length = int(min(x.GroupConcatMaxLen, math.MaxInt32))
	}
	ft := b.TextType(length, values...)
	for i, arg := range f.Args {
		var err error
		if f.Args[i], err = b.Recoded(arg, ft); err != nil {
			return nil, err
		}
	}
	switch size := scalar.ByteLen(ft); {
	case length <= maxComputedVarchar:
	case size < 1<<16:
		ft.Tp = column.TypeBlob
	case size < 1<<24:
		ft.Tp = column.TypeMedBlob
	}
	return ft, nil
}

// checkConcat makes a result of GROUP_CONCAT fail where it is used, if it is too long and must not be cut. The aggregation itself
// must not fail: it also computes groups that LIMIT or a join drops.
func (b *builder) checkConcat(list *scalar.Expr) (*scalar.Expr, error) {
	x := b.Ctx.Expr
	if x == nil || !x.RejectsLongConcat() {
		return list, nil
	}
	b.checksConcat = true
	return b.UnlessLonger(list, int64(min(x.GroupConcatMaxLen, math.MaxInt64)))
}
