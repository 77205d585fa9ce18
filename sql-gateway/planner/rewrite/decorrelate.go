package rewrite

import (
	"slices"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/planner/access"
	"github.com/scree-db/scree/sql-gateway/planner/cost"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// Decorrelate turns applies into joins where it can, innermost first. A correlated subquery mostly refers to the outer
// row in conditions alone; those are pulled up through the subquery's operators until they stand at its top, where they
// become the conditions of a join:
//
//	EXISTS, IN            semi, anti or mark join on them
//	scalar aggregate      the aggregate is grouped by the inner sides of the equalities, left join on them; an outer row
//	                      without a group gets what the aggregate of no rows is (COUNT 0, else NULL)
//	scalar row            left join, if the equalities cover a unique key (else nothing says that there is one row only)
//
// What remains an Apply is run row by row, unless Push finds that it has so many that it is worth unnesting.
func (r *Rewriter) Decorrelate(n logical.Node) (logical.Node, error) {
	var err error
	logical.MapInputs(n, func(c logical.Node) logical.Node {
		if err == nil {
			c, err = r.Decorrelate(c)
		}
		return c
	})
	a, ok := n.(*logical.Apply)
	if !ok || err != nil || a.Keep {
		return n, err
	}
	if t := r.try(optimization.JSONTableUnnesting, func() logical.Node { return unnestJSON(a) }); t != nil {
		return t, nil
	}
	if !r.Enabled(optimization.Decorrelation) || logical.IsRandom(a.Right) { // each outer row gets its own random values
		return n, nil
	}
	if a.Keep = r.searchesSpatialIndex(a.Right, scalar.SetOf(a.Left.Columns())); a.Keep {
		return n, nil
	}
	decorrelate := r.decorrelateApply
	if a.Failure != nil {
		decorrelate = r.decorrelateDeferring
	}
	joined, err := decorrelate(a)
	if err != nil || joined == n {
		return n, err
	}
	return r.applied(optimization.Decorrelation, joined), nil
}

// searchesSpatialIndex reports whether a subquery can search a spatial index around a value of the outer row, and has no selective
// equality with that row. As a join it would compare all pairs, or all with equal keys.
func (r *Rewriter) searchesSpatialIndex(n logical.Node, outer scalar.ColumnSet) bool {
	sel, ok := n.(*logical.Select)
	if !ok || scanBelow(sel.Child) == nil {
		return len(n.Inputs()) == 1 && r.searchesSpatialIndex(n.Inputs()[0], outer)
	}
	scan := scanBelow(sel.Child)
	own := scalar.SetOf(scan.Cols)
	isKey := func(c *scalar.Expr) bool {
		_, key, ok := cost.EquiPair(c, outer, own)
		return ok && key.IsCol() && r.Estimate(scan).Rows <= access.WindowRows*r.Estimate(scan).NdvOf(key.Col)
	}
	return slices.ContainsFunc(scan.Table.Indexes, func(ix *schema.Index) bool {
		if !scan.Table.IsSpatial(ix) || !scan.Hints.Allow(ix) {
			return false
		}
		conds := r.normalize(sel.Conds)
		_, window, ok := r.WindowOn(scan, ix, conds)
		return ok && window.Part.Touches(outer) && !slices.ContainsFunc(conds, isKey)
	})
}

// decorrelateApply returns the join that replaces a, or a itself.
func (r *Rewriter) decorrelateApply(a *logical.Apply) (logical.Node, error) {
	outer := scalar.SetOf(a.Left.Columns())
	if _, total := totalOf(a.Right); a.Kind == logical.JoinLeft || a.Kind == logical.JoinInner && total != nil {
		return r.unnestScalar(a, outer)
	}
	right := a.Right
	if l, ok := right.(*logical.Limit); ok && a.Kind != logical.JoinInner && len(a.On)+len(a.NullAware) == 0 && l.Offset == 0 && l.Count > 0 {
		right = l.Child
	}
	pulled, conds, ok := r.pull(right, outer)
	if !ok {
		return a, nil
	}
	j := a.Join
	j.Right = pulled
	j.On = append(j.On[:len(j.On):len(j.On)], conds...)
	return &j, nil
}

func correlatedWith(n logical.Node, outer scalar.ColumnSet) bool {
	for c := range logical.FreeColumns(n) {
		if outer[c] {
			return true
		}
	}
	return false
}

// pull takes the conditions that touch outer out of n. The columns they need of n are in the result's columns.
func (r *Rewriter) pull(n logical.Node, outer scalar.ColumnSet) (_ logical.Node, conds []*scalar.Expr, ok bool) {
	if !correlatedWith(n, outer) {
		return n, nil, true
	}
	switch n := n.(type) {
	case *logical.Select:
		child, conds, ok := r.pull(n.Child, outer)
		var keep []*scalar.Expr
		for _, c := range r.normalize(n.Conds) { // x = outer AND a OR x = outer AND b is x = outer AND (a OR b)
			if c.Touches(outer) {
				conds = append(conds, c)
			} else {
				keep = append(keep, c)
			}
		}
		return logical.NewSelect(child, keep), conds, ok
	case *logical.Project:
		return r.pullProject(n, outer)
	case *logical.Aggregate:
		if len(n.Keys) == 0 {
			return nil, nil, false
		}
		return r.pullAgg(n, outer)
	case *logical.Join:
		return r.pullJoin(n, outer)
	case *logical.Sort:
		return r.pull(n.Child, outer)
	}
	return nil, nil, false
}

func (r *Rewriter) pullProject(n *logical.Project, outer scalar.ColumnSet) (logical.Node, []*scalar.Expr, bool) {
	for _, e := range n.Exprs {
		if e.Touches(outer) {
			return nil, nil, false
		}
	}
	child, conds, ok := r.pull(n.Child, outer)
	if !ok {
		return nil, nil, false
	}
	out := &logical.Project{Child: child, Exprs: n.Exprs[:len(n.Exprs):len(n.Exprs)], Out: n.Out[:len(n.Out):len(n.Out)]}
	have, needed := scalar.SetOf(n.Out), scalar.ColumnSet{}
	needed.AddColumns(conds...)
	for _, c := range child.Columns() {
		if needed[c] && !have[c] {
			have[c] = true
			out.Exprs = append(out.Exprs, scalar.Ref(c))
			out.Out = append(out.Out, c)
		}
	}
	return out, conds, true
}

func (r *Rewriter) pullJoin(n *logical.Join, outer scalar.ColumnSet) (logical.Node, []*scalar.Expr, bool) {
	if n.Kind != logical.JoinInner {
		if correlatedWith(n.Right, outer) || n.Kind == logical.JoinFull && correlatedWith(n.Left, outer) {
			return nil, nil, false
		}
		for _, c := range append(n.On[:len(n.On):len(n.On)], n.NullAware...) {
			if c.Touches(outer) {
				return nil, nil, false
			}
		}
	}
	left, conds, ok := r.pull(n.Left, outer)
	if !ok {
		return nil, nil, false
	}
	right, more, ok := r.pull(n.Right, outer)
	if !ok {
		return nil, nil, false
	}
	conds = append(conds, more...)
	out := *n
	out.Left, out.Right, out.On = left, right, nil
	for _, c := range n.On {
		if c.Touches(outer) {
			conds = append(conds, c)
		} else {
			out.On = append(out.On, c)
		}
	}
	return &out, conds, true
}

// pullAgg groups in addition by the inner sides of the pulled conditions, which must be equalities with outer sides.
func (r *Rewriter) pullAgg(n *logical.Aggregate, outer scalar.ColumnSet) (logical.Node, []*scalar.Expr, bool) {
	// The aggregation then also computes groups that no outer row refers to, and must not fail for those.
	movable := true
	logical.Expressions(n, func(e *scalar.Expr) { movable = movable && !e.Touches(outer) && r.CanSpeculate(e) })
	if !movable {
		return nil, nil, false
	}
	child, conds, ok := r.pull(n.Child, outer)
	if !ok {
		return nil, nil, false
	}
	out := &logical.Aggregate{Child: child, Keys: n.Keys[:len(n.Keys):len(n.Keys)], KeyCols: n.KeyCols[:len(n.KeyCols):len(n.KeyCols)], Aggs: n.Aggs}
	inner := scalar.SetOf(child.Columns())
	for i, c := range conds {
		rewritten, ok := r.groupOn(out, c, inner, outer)
		if !ok {
			return nil, nil, false
		}
		conds[i] = rewritten
	}
	return out, conds, true
}

// groupOn adds the inner side of an equality to the keys and rewrites the equality to use it.
func (r *Rewriter) groupOn(a *logical.Aggregate, cond *scalar.Expr, inner, outer scalar.ColumnSet) (*scalar.Expr, bool) {
	info, ok := scalar.CmpOpOf(cond.Sig)
	if cond.Kind != scalar.KindFunc || !ok || info.Op != scalar.CmpEQ {
		return nil, false
	}
	for side, e := range cond.Args {
		other := cond.Args[1-side]
		if e.Touches(outer) || !e.Touches(inner) || other.Touches(inner) {
			continue
		}
		col := r.keyFor(a, scalar.WithCollation(e))
		c := *cond
		c.Args = append([]*scalar.Expr(nil), cond.Args...)
		c.Args[side] = scalar.Ref(col)
		return &c, true
	}
	return nil, false
}

func (r *Rewriter) keyFor(a *logical.Aggregate, e *scalar.Expr) *scalar.Column {
	for i, k := range a.Keys {
		if scalar.SameExpr(k, e) {
			return a.KeyCols[i]
		}
	}
	col := e.Col
	if !e.IsCol() {
		col = r.NewColumn(e.Type, "")
	}
	a.Keys = append(a.Keys, e)
	a.KeyCols = append(a.KeyCols, col)
	return col
}

// unnestScalar makes a left join of the apply of a scalar subquery.
func (r *Rewriter) unnestScalar(a *logical.Apply, outer scalar.ColumnSet) (logical.Node, error) {
	if !correlatedWith(a.Right, outer) {
		j := a.Join
		if a.Single {
			j.Right = &logical.Single{Child: a.Right}
		}
		return &j, nil
	}
	proj, total := totalOf(a.Right)
	if total == nil {
		return r.unnestRow(a, outer)
	}
	grouped, conds, ok := r.pullAgg(total, outer)
	if !ok || hasBitAggregate(total) {
		return a, nil
	}
	return r.joinGroups(a.Left, proj, grouped.(*logical.Aggregate), conds)
}

// totalOf takes a query apart that is an aggregate without keys, and so has exactly one row. The projection above it may be nil; both are for other queries.
func totalOf(n logical.Node) (*logical.Project, *logical.Aggregate) {
	proj, _ := n.(*logical.Project)
	if proj != nil {
		n = proj.Child
	}
	if a, ok := n.(*logical.Aggregate); ok && len(a.Keys) == 0 {
		return proj, a
	}
	return nil, nil
}

// joinGroups gives each left row the results of its group, or what a projection makes of them.
func (r *Rewriter) joinGroups(left logical.Node, proj *logical.Project, g *logical.Aggregate, on []*scalar.Expr) (logical.Node, error) {
	results := g.Aggs
	// A group that is missing has the value of no rows, which only COUNT tells from NULL.
	empty := map[*scalar.Column]*scalar.Expr{}
	aggs := make([]*logical.AggFunc, len(g.Aggs))
	for i, f := range g.Aggs {
		aggs[i] = f
		if f.Tp != tipb.ExprType_Count && f.Tp != tipb.ExprType_ApproxCountDistinct {
			continue
		}
		inner := *f
		inner.Out = r.NewColumn(scalar.Nullable(f.Out.Type), "")
		aggs[i] = &inner
		e, err := r.IfNull(scalar.Ref(inner.Out), scalar.WithNotNull(scalar.IntConst(0)))
		if err != nil {
			return nil, err
		}
		empty[f.Out] = e
	}
	g.Aggs = aggs
	j := &logical.Join{Kind: logical.JoinLeft, Left: left, Right: g, On: on}
	out := &logical.Project{Child: j, Exprs: refsOf(left.Columns()), Out: slices.Clone(left.Columns())}
	if proj == nil {
		for _, f := range results {
			out.Exprs, out.Out = append(out.Exprs, scalar.Ref(f.Out).Substitute(empty)), append(out.Out, f.Out)
		}
		return out, nil
	}
	for i, e := range proj.Exprs {
		out.Exprs, out.Out = append(out.Exprs, e.Substitute(empty)), append(out.Out, proj.Out[i])
	}
	return out, nil
}

func hasBitAggregate(a *logical.Aggregate) bool {
	for _, f := range a.Aggs {
		switch f.Tp {
		case tipb.ExprType_Agg_BitAnd, tipb.ExprType_Agg_BitOr, tipb.ExprType_Agg_BitXor:
			return true
		}
	}
	return false
}

// unnestRow joins a scalar subquery that is no aggregate, if at most one row can match.
func (r *Rewriter) unnestRow(a *logical.Apply, outer scalar.ColumnSet) (logical.Node, error) {
	for _, e := range projected(a.Right) {
		if !e.IsCol() || outer[e.Col] {
			return a, nil // it need not be NULL where no row matches
		}
	}
	right, conds, ok := r.pull(a.Right, outer)
	if !ok || a.Single && !r.uniqueOn(right, conds) {
		return a, nil
	}
	j := a.Join
	j.Right = right
	j.On = append(j.On[:len(j.On):len(j.On)], conds...)
	return &j, nil
}

func projected(n logical.Node) []*scalar.Expr {
	if p, ok := n.(*logical.Project); ok {
		return p.Exprs
	}
	return nil
}

// uniqueOn reports whether at most one row of n satisfies the equalities among conds for any values of their other
// sides: n is one table, filtered and projected, and they cover a unique key.
func (r *Rewriter) uniqueOn(n logical.Node, conds []*scalar.Expr) bool {
	for {
		switch x := n.(type) {
		case *logical.Project:
			n = x.Child
			continue
		case *logical.Select:
			conds = append(conds[:len(conds):len(conds)], x.Conds...)
			n = x.Child
			continue
		case *logical.Scan:
			conds = append(conds[:len(conds):len(conds)], x.Conds...)
			return r.IsKey(x.Table, cost.EquatedOffsets(x, conds))
		}
		return false
	}
}
