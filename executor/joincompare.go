package executor

import (
	"slices"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/executor/agg"
	"github.com/scree-db/scree/executor/expr"
)

// sideComparison is a condition of a join that compares something of the build side with something of the probe side. Both are brought to words that meet the
// comparison, or are equal, whenever the values meet it.
type sideComparison struct {
	order        int // the build side's value is less (-1), equal (0) or greater (1)
	build, probe sideWords
}

// sideWords makes the words of an expression over one side of a join.
type sideWords struct {
	of     expr.Expr
	cols   []arrow.Array // of both sides
	first  int           // of them, that is of this side
	hasher *agg.Hasher   // of strings that are to be equal; else nil
	spec   sortSpec
	words  []uint64 // by row
	valid  []byte
}

// eval makes the words of a batch of the side, and reports whether it could. An error is for the condition itself to tell, if it comes to that row.
func (s *sideWords) eval(b Batch) bool {
	copy(s.cols[s.first:], b.Cols)
	b.Cols = s.cols
	values, err := s.of.Eval(b)
	if err != nil {
		return false
	}
	if s.valid = column.NullBits(values); s.hasher != nil {
		s.words = s.hasher.Hash([]arrow.Array{values}, b.Rows, s.words)
		return true
	}
	s.words = slices.Grow(s.words[:0], b.Rows)[:b.Rows]
	s.spec.putWords(s.words, values)
	return true
}

// comparisonOrders has the first signature of each comparison, that of integers, and how it orders its first argument to the second. Those of reals,
// decimals, strings, times and durations follow.
var comparisonOrders = map[tipb.ScalarFuncSig]int{
	tipb.ScalarFuncSig_LTInt: -1, tipb.ScalarFuncSig_LEInt: -1, tipb.ScalarFuncSig_EQInt: 0, tipb.ScalarFuncSig_GEInt: 1, tipb.ScalarFuncSig_GTInt: 1,
}

func comparisonOrder(e *tipb.Expr) (order int, ok bool) {
	if e.Tp != tipb.ExprType_ScalarFunc || len(e.Children) != 2 {
		return 0, false
	}
	for first, order := range comparisonOrders {
		if e.Sig >= first && e.Sig-first <= tipb.ScalarFuncSig_LTDuration-tipb.ScalarFuncSig_LTInt {
			return order, true
		}
	}
	return 0, false
}

// joinSides finds the comparisons among conditions over the columns of both sides, left ones first.
type joinSides struct {
	fields    []*tipb.FieldType
	left      int // how many of them
	buildLeft bool
	quiet     *expr.Context // whose warnings nobody sees
}

// comparisons are those of the conditions, or of their operands if they are ANDs, that are equalities, or that are not.
func (s *joinSides) comparisons(conds []*tipb.Expr, equal bool) (list []*sideComparison) {
	for _, e := range operands(conds, tipb.ScalarFuncSig_LogicalAnd) {
		if order, ok := comparisonOrder(e); ok && (order == 0) == equal {
			if c := s.comparison(e, order); c != nil {
				list = append(list, c)
			}
		}
	}
	return list
}

// operands takes expressions apart that are calls of AND, or of OR.
func operands(list []*tipb.Expr, sig tipb.ScalarFuncSig) (out []*tipb.Expr) {
	for _, e := range list {
		if e.Tp == tipb.ExprType_ScalarFunc && e.Sig == sig {
			out = append(out, operands(e.Children, sig)...)
		} else {
			out = append(out, e)
		}
	}
	return out
}

// inEqualities are the signatures of equalities by those of IN.
var inEqualities = map[tipb.ScalarFuncSig]tipb.ScalarFuncSig{
	tipb.ScalarFuncSig_InInt: tipb.ScalarFuncSig_EQInt, tipb.ScalarFuncSig_InReal: tipb.ScalarFuncSig_EQReal, tipb.ScalarFuncSig_InDecimal: tipb.ScalarFuncSig_EQDecimal,
	tipb.ScalarFuncSig_InString: tipb.ScalarFuncSig_EQString, tipb.ScalarFuncSig_InTime: tipb.ScalarFuncSig_EQTime, tipb.ScalarFuncSig_InDuration: tipb.ScalarFuncSig_EQDuration,
}

// disjuncts are conditions of which one holds where c does: the operands of OR, and the equalities of IN.
func disjuncts(c *tipb.Expr) (list []*tipb.Expr) {
	for _, e := range operands([]*tipb.Expr{c}, tipb.ScalarFuncSig_LogicalOr) {
		equal, isIn := inEqualities[e.Sig]
		if !isIn || e.Tp != tipb.ExprType_ScalarFunc || len(e.Children) < 2 {
			list = append(list, e)
			continue
		}
		for _, item := range e.Children[1:] {
			list = append(list, &tipb.Expr{Tp: e.Tp, Sig: equal, FieldType: e.FieldType, Children: []*tipb.Expr{e.Children[0], item}})
		}
	}
	return list
}

func (s *joinSides) comparison(e *tipb.Expr, order int) *sideComparison {
	args, firsts := slices.Clone(e.Children), []int{0, s.left}
	if s.sidesOf(args[0]) == onRight {
		slices.Reverse(args)
		order = -order
	}
	if s.sidesOf(args[0]) != onLeft || s.sidesOf(args[1]) != onRight {
		return nil
	}
	if !s.buildLeft {
		slices.Reverse(args)
		slices.Reverse(firsts)
		order = -order
	}
	sides, ok := s.wordsOf(e, args, order == 0)
	if !ok {
		return nil
	}
	for i := range sides {
		sides[i].cols, sides[i].first = make([]arrow.Array, len(s.fields)), firsts[i]
	}
	return &sideComparison{order: order, build: sides[0], probe: sides[1]}
}

const (
	onLeft = 1 << iota
	onRight
)

// sidesOf tells of which sides an expression has columns.
func (s *joinSides) sidesOf(e *tipb.Expr) (sides int) {
	if at := columnRefs([]*tipb.Expr{e}, len(s.fields))[0]; at >= s.left {
		return onRight
	} else if at >= 0 {
		return onLeft
	}
	for _, arg := range e.Children {
		sides |= s.sidesOf(arg)
	}
	return sides
}

// wordsOf compiles the arguments of a comparison. Numbers of different forms become the nearest floats, and strings their hashes, or their heads where the order matters.
func (s *joinSides) wordsOf(e *tipb.Expr, args []*tipb.Expr, equal bool) (sides [2]sideWords, ok bool) {
	compiled, err := compileAll(args, s.fields, &Env{Expr: s.quiet})
	if err != nil {
		return sides, false
	}
	a, b := compiled[0].Type(), compiled[1].Type()
	sides[0].of, sides[1].of = compiled[0], compiled[1]
	switch kind, class := column.KindOf(a), column.EvalOf(a); {
	case class != column.EvalOf(b):
		return sides, false
	case class == column.EvalString:
		if kind != column.Bytes || column.KindOf(b) != kind || e.FieldType.Collate == 0 {
			return sides, false
		}
		if equal {
			sides[0].hasher, err = agg.NewHasher([]*tipb.FieldType{{Tp: column.TypeVarString, Collate: e.FieldType.Collate}})
		} else {
			sides[0].spec.coll, err = value.CollatorByID(e.FieldType.Collate)
		}
		sides[1].hasher, sides[1].spec = sides[0].hasher, sides[0].spec
		return sides, err == nil
	case samePhysical(a, b) && kind != column.Decimal128 && kind != column.Decimal256:
		return sides, kind != column.Bytes
	case class == column.EvalInt:
		return s.wordsOf(e, asReals(args, tipb.ScalarFuncSig_CastIntAsReal), equal)
	case class == column.EvalDecimal:
		return s.wordsOf(e, asReals(args, tipb.ScalarFuncSig_CastDecimalAsReal), equal)
	}
	return sides, false
}

func asReals(args []*tipb.Expr, cast tipb.ScalarFuncSig) []*tipb.Expr {
	out := make([]*tipb.Expr, len(args))
	for i, arg := range args {
		out[i] = &tipb.Expr{Tp: tipb.ExprType_ScalarFunc, Sig: cast, Children: []*tipb.Expr{arg}, FieldType: &tipb.FieldType{Tp: column.TypeDouble, Flen: -1, Decimal: -1}}
	}
	return out
}
