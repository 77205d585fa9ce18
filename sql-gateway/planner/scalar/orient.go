package scalar

import (
	"slices"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
)

// Orient puts the columns own first in their comparisons with other values, also below AND and OR, because only that form gives a
// key range. It returns c itself if nothing changes.
//
//	outer.x + 1 < a  =>  a > outer.x + 1
func Orient(c *Expr, own ColumnSet) *Expr {
	if c.Kind != KindFunc {
		return c
	}
	out := *c
	if IsOr(c) || c.Sig == tipb.ScalarFuncSig_LogicalAnd {
		if out.Args = []*Expr{Orient(c.Args[0], own), Orient(c.Args[1], own)}; out.Args[0] == c.Args[0] && out.Args[1] == c.Args[1] {
			return c
		}
		return &out
	}
	info, compares := CmpOpOf(c.Sig)
	if !compares || !c.Args[1].IsCol() || !own[c.Args[1].Col] || c.Args[0].Touches(own) || c.Args[0].IsVolatile() {
		return c
	}
	return Recompare(c, CmpSwapped[info.Op], c.Args[1], c.Args[0])
}

// Recompare returns the comparison c with another operator. l and r are its operands, in either order.
func Recompare(c *Expr, op CmpOp, l, r *Expr) *Expr {
	info, _ := CmpOpOf(c.Sig)
	out := *c
	out.Sig, out.Name, out.Args = CmpSig(op, info.Eval), cmpNames[op], []*Expr{l, r}
	return &out
}

// RangeForm returns a condition that c implies, and from which key ranges of the columns own can be cut for each outer row.
//
//	a <=> outer.x  =>  a = outer.x OR a IS NULL
//	a IN (outer.x, outer.y)  =>  a = outer.x OR a = outer.y
func RangeForm(c *Expr, own ColumnSet) *Expr {
	switch {
	case IsOr(c), c.Kind == KindFunc && c.Sig == tipb.ScalarFuncSig_LogicalAnd:
		out := *c
		if out.Args = []*Expr{RangeForm(c.Args[0], own), RangeForm(c.Args[1], own)}; !slices.Equal(out.Args, c.Args) {
			return &out
		}
		return c
	case c.Kind != KindFunc || len(c.Args) < 2:
		return c
	}
	c = Orient(c, own)
	col, values := c.Args[0], c.Args[1:]
	differs := func(v *Expr) bool { return EvalOf(v.Type) != EvalOf(col.Type) || v.Type.Collate != col.Type.Collate }
	if !col.IsCol() || !own[col.Col] || !slices.ContainsFunc(values, func(v *Expr) bool { return !v.IsConst() }) {
		return c
	}
	info, compares := CmpOpOf(c.Sig)
	switch {
	case EvalOf(col.Type) == EvalJSON || EvalOf(col.Type) == EvalString && slices.ContainsFunc(values, differs):
	case compares && info.Op == CmpNullEQ:
		return OrNull(Recompare(c, CmpEQ, col, values[0]), col)
	case c.Name == "in" && c.Sig == InSigs[EvalOf(col.Type)]:
		equality, branches := *c, make([]*Expr, len(values))
		equality.Sig = CmpSig(CmpEQ, EvalOf(col.Type))
		for i, v := range values {
			branches[i] = Recompare(&equality, CmpEQ, col, v)
		}
		return JoinOr(branches)
	}
	return c
}

// OrNull returns c OR e IS NULL.
func OrNull(c, e *Expr) *Expr {
	ft := WithFlag(BoolType(), column.FlagNotNull, 0)
	isNull := &Expr{Kind: KindFunc, Sig: isNullSigs[EvalOf(e.Type)], Name: "isnull", Type: ft, Args: []*Expr{e}, Coercion: c.Coercion}
	return JoinOr([]*Expr{c, isNull})
}
