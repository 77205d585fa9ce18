package rewrite

import (
	"slices"

	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// asAnti makes an anti join of a left join if a condition above it keeps none but the rows without a match: that a column is NULL which no match
// has as NULL. All columns of the right side are NULL then. It gives nil if there is no such condition, and else also the other ones.
func asAnti(n *logical.Join, preds []*scalar.Expr) (_ *logical.Project, rest []*scalar.Expr) {
	if n.Kind != logical.JoinLeft {
		return nil, nil
	}
	right := scalar.SetOf(n.Right.Columns())
	at := slices.IndexFunc(preds, func(p *scalar.Expr) bool {
		return p.Kind == scalar.KindFunc && p.Name == "isnull" && p.Args[0].IsCol() && right[p.Args[0].Col] && matchesNotNull(n, p.Args[0].Col)
	})
	if at < 0 {
		return nil, nil
	}
	anti := *n
	anti.Kind = logical.JoinAnti
	out := &logical.Project{Child: &anti}
	for _, c := range n.Left.Columns() {
		out.Exprs, out.Out = append(out.Exprs, scalar.Ref(c)), append(out.Out, c)
	}
	for _, c := range n.Right.Columns() {
		out.Exprs, out.Out = append(out.Exprs, scalar.Const(datum.Datum{}, scalar.Nullable(c.Type))), append(out.Out, c)
	}
	return out, slices.Concat(preds[:at], preds[at+1:])
}

// failsForNulls computes a condition on nothing but some columns for the case that all of them are NULL: COALESCE(total, 0) > 100 does not hold then.
func (r *Rewriter) failsForNulls(c *scalar.Expr, cols scalar.ColumnSet) bool {
	if scalar.EvalOf(c.Type) != scalar.EvalInt || !isOver(c, cols) || !c.NeverFails() {
		return false
	}
	e, err := r.Refold(c.Rewrite(func(x *scalar.Expr) *scalar.Expr {
		if x.IsCol() {
			return scalar.Const(datum.Datum{}, scalar.Nullable(x.Type))
		}
		return x
	}))
	return err == nil && e.IsConst() && !e.Is(func(d datum.Datum) bool { return !d.IsNull() && isTrue(d) })
}

// matchesNotNull reports whether a column of the right side is not NULL in any match of a join.
func matchesNotNull(n *logical.Join, c *scalar.Column) bool {
	only := scalar.ColumnSet{c: true}
	return slices.ContainsFunc(n.On, func(on *scalar.Expr) bool { return scalar.RejectsNull(on, only) }) || isNotNull(n.Right, c)
}

// isNotNull reports whether a column that n gives is never NULL.
func isNotNull(n logical.Node, c *scalar.Column) bool {
	switch n := n.(type) {
	case *logical.Scan:
		i := slices.Index(n.Cols, c)
		return i >= 0 && (n.Offsets[i] < 0 || scalar.NotNull(n.Table.Columns[n.Offsets[i]].Type))
	case *logical.Select:
		only := scalar.ColumnSet{c: true}
		return slices.ContainsFunc(n.Conds, func(e *scalar.Expr) bool { return scalar.RejectsNull(e, only) }) || isNotNull(n.Child, c)
	case *logical.Project:
		i := slices.Index(n.Out, c)
		return i >= 0 && n.Exprs[i].IsCol() && isNotNull(n.Child, n.Exprs[i].Col)
	case *logical.Aggregate:
		i := slices.Index(n.KeyCols, c)
		return i >= 0 && n.Keys[i].IsCol() && isNotNull(n.Child, n.Keys[i].Col)
	case *logical.Union:
		i := slices.Index(n.Out, c)
		return i >= 0 && !slices.ContainsFunc(n.Children, func(part logical.Node) bool { return !isNotNull(part, part.Columns()[i]) })
	case *logical.Sort, *logical.Window:
		return isNotNull(n.Inputs()[0], c)
	case *logical.Single:
		return n.Count != nil && isNotNull(n.Child, c)
	case *logical.Join:
		return n.Kind != logical.JoinFull && isNotNull(n.Left, c) || n.Kind == logical.JoinInner && isNotNull(n.Right, c)
	}
	return false
}
