package rewrite

import (
	"slices"

	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// outerToAntiJoin converts a left outer join into an anti join (rule outer_to_anti_join).
//
// Precondition: one of preds, the predicates above the join, is c IS NULL for a right column c that is never NULL in a match. Only
// unmatched left rows pass that predicate, so all right columns become NULL constants.
//
//	Select[b.id IS NULL](LeftJoin[a.x = b.id](a, b))
//	=>  Project[a.*, NULL AS b.id](AntiJoin[a.x = b.id](a, b))
//
// It returns the replacement and the remaining predicates, or nil if the rule does not apply.
func outerToAntiJoin(n *logical.Join, preds []*scalar.Expr) (_ *logical.Project, rest []*scalar.Expr) {
	if n.Kind != logical.JoinLeft {
		return nil, nil
	}
	right := scalar.SetOf(n.Right.Columns())
	at := slices.IndexFunc(preds, func(p *scalar.Expr) bool {
		return p.Kind == scalar.KindFunc && p.Name == "isnull" && p.Args[0].IsCol() && right[p.Args[0].Col] &&
			notNullInMatches(n, p.Args[0].Col)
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

// failsForNulls reports whether c rejects the NULL-extended rows of an outer join, by evaluating c with NULL for all of cols. It
// recognizes predicates such as COALESCE(total, 0) > 100. It returns false if c references other columns.
func (r *Rewriter) failsForNulls(c *scalar.Expr, cols scalar.ColumnSet) bool {
	if scalar.EvalOf(c.Type) != scalar.EvalInt || !referencesOnly(c, cols) || !c.NeverFails() {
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

// notNullInMatches reports whether right column c is non-NULL in every match of the join.
func notNullInMatches(n *logical.Join, c *scalar.Column) bool {
	only := scalar.ColumnSet{c: true}
	return slices.ContainsFunc(n.On, func(on *scalar.Expr) bool { return scalar.RejectsNull(on, only) }) || isNotNull(n.Right, c)
}

// isNotNull reports whether output column c of n is known never to be NULL.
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
