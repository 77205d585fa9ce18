package executor

import (
	"slices"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor/agg"
	"github.com/scree-db/scree/executor/expr"
)

// sideComparison is a join condition that compares an expression over the build side with one over the probe side. Both values are
// mapped to 64-bit normalized keys. If the values satisfy the comparison, their keys satisfy it too or are equal. Comparing keys
// therefore yields false positives, but no false negatives.
type sideComparison struct {
	order        int // the build value must be less than (-1), equal to (0) or greater than (1) the probe value
	build, probe normalizedKeys
	strict       bool // equal values do not satisfy it
	// exact means that it compares two columns whose keys are equal only if their values are. Evaluating it has no side effect.
	exact bool
}

// normalizedKeys computes the normalized keys of an expression over one side of a join.
type normalizedKeys struct {
	expr   expr.Expr
	cols   []arrow.Array // the columns of both sides; only this side's are set
	first  int           // index in cols of this side's first column
	hasher *agg.Hasher   // for string equality; else nil
	spec   sortSpec
	keys   []uint64 // by row
	valid  []byte
}

// eval computes the keys of a batch of this side and reports whether it succeeded. It discards an evaluation error: the join
// condition reports it if it is ever evaluated on that row.
func (s *normalizedKeys) eval(b Batch) bool {
	copy(s.cols[s.first:], b.Cols)
	b.Cols = s.cols
	values, err := s.expr.Eval(b)
	if err != nil {
		return false
	}
	if s.valid = column.NullBits(values); s.hasher != nil {
		s.keys = s.hasher.Hash([]arrow.Array{values}, b.Rows, s.keys)
		return true
	}
	s.keys = slices.Grow(s.keys[:0], b.Rows)[:b.Rows]
	s.spec.putWords(s.keys, values, allWords)
	return true
}

// comparisonOrders maps the integer signature of each comparison to the order that it requires of its first argument relative to
// the second. In tipb the signatures for reals, decimals, strings, times and durations follow the integer one.
var comparisonOrders = map[tipb.ScalarFuncSig]int{
	tipb.ScalarFuncSig_LTInt: -1, tipb.ScalarFuncSig_LEInt: -1,
	tipb.ScalarFuncSig_EQInt: 0,
	tipb.ScalarFuncSig_GEInt: 1, tipb.ScalarFuncSig_GTInt: 1,
}

func comparisonOrder(e *tipb.Expr) (order int, ok bool) {
	if e.Tp != tipb.ExprType_ScalarFunc || len(e.Children) != 2 {
		return 0, false
	}
	for first, order := range comparisonOrders {
		if hasOperator(e, first) {
			return order, true
		}
	}
	return 0, false
}

// hasOperator reports whether e is the comparison whose integer signature is first, for any of the types that follow it.
func hasOperator(e *tipb.Expr, first tipb.ScalarFuncSig) bool {
	return e.Sig >= first && e.Sig-first <= tipb.ScalarFuncSig_LTDuration-tipb.ScalarFuncSig_LTInt
}

// joinSides extracts sideComparisons from join conditions. The conditions see the left side's columns followed by the right side's.
type joinSides struct {
	fields    []*tipb.FieldType
	left      int // number of left columns
	buildLeft bool
	quiet     *expr.Context // discards warnings
	constants bool          // an argument that reads no column may stand for either side
}

func (j *hashJoin) sides() *joinSides {
	quiet := *j.env.Expr
	quiet.Warnings = nil
	return &joinSides{
		fields: slices.Concat(j.left.Fields(), j.right.Fields()), left: len(j.left.Fields()),
		buildLeft: j.buildLeft, quiet: &quiet,
	}
}

// comparisons returns the comparisons among the conjuncts of conds: the equalities if equal is set, else the inequalities.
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

// operands flattens nested calls of sig, which is AND or OR, into their operands.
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

// inEqualities maps each signature of IN to the equality of the same type.
var inEqualities = map[tipb.ScalarFuncSig]tipb.ScalarFuncSig{
	tipb.ScalarFuncSig_InInt:      tipb.ScalarFuncSig_EQInt,
	tipb.ScalarFuncSig_InReal:     tipb.ScalarFuncSig_EQReal,
	tipb.ScalarFuncSig_InDecimal:  tipb.ScalarFuncSig_EQDecimal,
	tipb.ScalarFuncSig_InString:   tipb.ScalarFuncSig_EQString,
	tipb.ScalarFuncSig_InTime:     tipb.ScalarFuncSig_EQTime,
	tipb.ScalarFuncSig_InDuration: tipb.ScalarFuncSig_EQDuration,
}

// disjuncts splits c into the operands of OR and expands IN into equalities. If c holds, at least one of them holds.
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

// comparison converts e to a sideComparison. It returns nil unless each argument reads a different side and both can be normalized.
func (s *joinSides) comparison(e *tipb.Expr, order int) *sideComparison {
	args, firsts := slices.Clone(e.Children), []int{0, s.left}
	if s.sidesOf(args[0]) == onRight || s.sidesOf(args[1]) == onLeft {
		slices.Reverse(args)
		order = -order
	}
	if l, r := s.sidesOf(args[0]), s.sidesOf(args[1]); l&onRight != 0 || r&onLeft != 0 || !s.constants && (l == 0 || r == 0) {
		return nil
	}
	if !s.buildLeft {
		slices.Reverse(args)
		slices.Reverse(firsts)
		order = -order
	}
	sides, ok := s.compileKeys(e, args, order == 0)
	if !ok {
		return nil
	}
	for i := range sides {
		sides[i].cols, sides[i].first = make([]arrow.Array, len(s.fields)), firsts[i]
	}
	return &sideComparison{order: order, build: sides[0], probe: sides[1], strict: isStrict(e), exact: s.comparesWords(args)}
}

// isStrict reports whether the comparison e is < or >.
func isStrict(e *tipb.Expr) bool {
	return hasOperator(e, tipb.ScalarFuncSig_LTInt) || hasOperator(e, tipb.ScalarFuncSig_GTInt)
}

// comparesWords reports whether args are two columns of 64-bit integers, times or decimals with the same representation.
func (s *joinSides) comparesWords(args []*tipb.Expr) bool {
	refs := columnRefs(args, len(s.fields))
	if slices.Min(refs) < 0 {
		return false
	}
	a, b := s.fields[refs[0]], s.fields[refs[1]]
	kind := column.KindOf(a)
	return sameForm(a, b) && (kind == column.Int64 || kind == column.Uint64 || kind == column.Decimal64)
}

const (
	onLeft = 1 << iota
	onRight
)

// sidesOf returns the sides whose columns e reads, as a mask of onLeft and onRight.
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

// compileKeys compiles the arguments of the comparison e into normalized keys. Integers and decimals without a common 64-bit
// representation become the nearest floats. Strings become hashes for an equality, and sort-key prefixes for an inequality.
func (s *joinSides) compileKeys(e *tipb.Expr, args []*tipb.Expr, equal bool) (sides [2]normalizedKeys, ok bool) {
	compiled, err := compileAll(args, s.fields, &Env{Expr: s.quiet})
	if err != nil {
		return sides, false
	}
	a, b := compiled[0].Type(), compiled[1].Type()
	sides[0].expr, sides[1].expr = compiled[0], compiled[1]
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
			err = sides[0].spec.setCollation(e.FieldType.Collate)
		}
		sides[1].hasher, sides[1].spec = sides[0].hasher, sides[0].spec
		return sides, err == nil
	case sameForm(a, b) && kind != column.Decimal128 && kind != column.Decimal256:
		return sides, kind != column.Bytes
	case class == column.EvalInt:
		return s.compileKeys(e, asReals(args, tipb.ScalarFuncSig_CastIntAsReal), equal)
	case class == column.EvalDecimal:
		return s.compileKeys(e, asReals(args, tipb.ScalarFuncSig_CastDecimalAsReal), equal)
	}
	return sides, false
}

func asReals(args []*tipb.Expr, cast tipb.ScalarFuncSig) []*tipb.Expr {
	out := make([]*tipb.Expr, len(args))
	for i, arg := range args {
		out[i] = &tipb.Expr{
			Tp: tipb.ExprType_ScalarFunc, Sig: cast, Children: []*tipb.Expr{arg},
			FieldType: &tipb.FieldType{Tp: column.TypeDouble, Flen: -1, Decimal: -1},
		}
	}
	return out
}
