package rewrite

import (
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// pushWindow lets conditions on the partition alone through: they drop partitions as a whole. Conditions on row numbers stay,
// but tell the sort below how many rows of each partition are of use.
func (r *Rewriter) pushWindow(n *logical.Window, preds []*scalar.Expr) (logical.Node, error) {
	keys := scalar.ColumnSet{}
	for _, e := range n.Partition {
		if e.IsCol() && e.HasOwnCollation() {
			keys[e.Col] = true
		}
	}
	others := scalar.SetOf(n.Columns())
	for c := range keys {
		delete(others, c)
	}
	var below, above []*scalar.Expr
	for _, p := range preds {
		if p.Touches(keys) && !p.Touches(others) && p.RespectsEquality(keys) && r.Apply(optimization.PredicateBelowWindow) {
			below = append(below, p)
		} else {
			above = append(above, p)
		}
	}
	if s, ok := n.Child.(*logical.Sort); ok && r.Enabled(optimization.WindowTopN) {
		if s.First, s.Number = wanted(n, above); s.First > 0 {
			optimization.WindowTopN.Applied()
			s.Keys = len(n.Partition)
		}
	}
	child, err := r.Push(n.Child, below)
	n.Child = child
	return logical.NewSelect(n, dedup(above)), err
}

// wanted is the number up to which conditions let rows of a partition through, and what gives the number; 0 if that is not bounded, or if a function
// sees more of the partition than the rows before its own.
func wanted(n *logical.Window, conds []*scalar.Expr) (first uint64, by tipb.ExprType) {
	for _, f := range n.Funcs {
		switch f.Tp {
		case tipb.ExprType_RowNumber, tipb.ExprType_Rank, tipb.ExprType_DenseRank, tipb.ExprType_Lag:
		default:
			return 0, 0
		}
	}
	for _, number := range []tipb.ExprType{tipb.ExprType_RowNumber, tipb.ExprType_Rank, tipb.ExprType_DenseRank} { // the strictest first
		numbers := scalar.ColumnSet{}
		for _, f := range n.Funcs {
			if f.Tp == number {
				numbers[f.Out] = true
			}
		}
		for _, c := range conds {
			if k := rowBound(c, numbers); k > 0 && (first == 0 || k < first) {
				first = k
			}
		}
		if first > 0 {
			return first, number
		}
	}
	return 0, 0
}

// rowBound is the greatest number that a condition such as number <= 3 lets through; 0 if it is no such condition. It is 1 where
// none is let through.
func rowBound(c *scalar.Expr, numbers scalar.ColumnSet) uint64 {
	info, ok := scalar.CmpOpOf(c.Sig)
	if !ok || c.Kind != scalar.KindFunc {
		return 0
	}
	op, col, bound := info.Op, c.Args[0], c.Args[1]
	if bound.IsCol() {
		op, col, bound = scalar.CmpSwapped[op], bound, col
	}
	if !col.IsCol() || !numbers[col.Col] || !bound.IsConst() || scalar.EvalOf(bound.Type) != scalar.EvalInt || bound.IsNull() {
		return 0
	}
	k, ok := scalar.CountConst(bound)
	switch {
	case op != scalar.CmpLT && op != scalar.CmpLE && op != scalar.CmpEQ:
		return 0
	case !ok: // negative
		return 1
	case op == scalar.CmpLT:
		return max(k, 2) - 1
	}
	return max(k, 1)
}

func (r *Rewriter) pruneWindow(n *logical.Window, needed scalar.ColumnSet) {
	below := needed.With()
	var funcs []*logical.WindowFunc
	for _, f := range n.Funcs {
		if needed[f.Out] {
			funcs = append(funcs, f)
		}
		delete(below, f.Out)
	}
	n.Funcs = funcs
	n.Expressions(func(e *scalar.Expr) { below.AddColumns(e) })
	r.Prune(n.Child, below)
}
