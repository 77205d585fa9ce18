package bind

import (
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// isolateEffects moves expressions with side effects into logical.Stepwise nodes, which evaluate them one row at a time.
//
//	Project[@n := @n + 1](x)  =>  Stepwise[@n := @n + 1](x)
//
// Those of a select list are evaluated after ORDER BY and LIMIT, for the result rows in their order, unless the order depends on
// them.
func (b *builder) isolateEffects(n logical.Node) logical.Node {
	n = pullUpEffects(n)
	logical.MapInputs(n, b.isolateEffects)
	switch n := n.(type) {
	case *logical.Project:
		if scalar.AnyEffect(n.Exprs) {
			return &logical.Stepwise{Child: n.Child, Exprs: n.Exprs, Out: n.Out}
		}
	case *logical.Select:
		return b.isolateFilterEffects(n)
	case *logical.Sort:
		by := make([]*scalar.Expr, len(n.By))
		for i, o := range n.By {
			by[i] = o.Expr
		}
		n.Child = b.computeBelow(n.Child, by)
		for i := range n.By {
			n.By[i].Expr = by[i]
		}
	case *logical.Aggregate:
		n.Child = b.computeBelow(n.Child, n.Keys)
		for _, f := range n.Aggs {
			n.Child = b.computeBelow(n.Child, f.Args)
		}
	case *logical.Shared:
		n.Q.Node = b.isolateEffects(n.Q.Node)
	}
	return n
}

// isolateFilterEffects evaluates conditions with side effects only for the rows that pass the other conditions.
//
//	Select[plain AND effect](x)  =>  Project(Select[c](Stepwise[c = effect](Select[plain](x))))
func (b *builder) isolateFilterEffects(n *logical.Select) logical.Node {
	var plain, effects []*scalar.Expr
	for _, c := range n.Conds {
		if c.HasEffect() {
			effects = append(effects, c)
		} else {
			plain = append(plain, c)
		}
	}
	if effects == nil {
		return n
	}
	child := logical.NewSelect(n.Child, plain)
	computed := b.computeBelow(child, effects)
	return passColumns(&logical.Select{Child: computed, Conds: effects}, child.Columns())
}

// computeBelow adds a Stepwise above n that computes the expressions of list that have side effects. It replaces them in list by
// column references.
func (b *builder) computeBelow(n logical.Node, list []*scalar.Expr) logical.Node {
	if !scalar.AnyEffect(list) {
		return n
	}
	s := &logical.Stepwise{Child: n}
	for _, c := range n.Columns() {
		s.Exprs, s.Out = append(s.Exprs, scalar.Ref(c)), append(s.Out, c)
	}
	for i, e := range list {
		if e.HasEffect() {
			out := b.NewColumn(e.Type, "")
			s.Exprs, s.Out = append(s.Exprs, e), append(s.Out, out)
			list[i] = scalar.Ref(out)
		}
	}
	return s
}

// pullUpEffects moves the side effects of a projection above the Sort and Limit directly on top of it. It requires that no sort key
// depends on them.
//
//	Limit(Sort(Project[a, effect](x)))  =>  Project[a, effect](Limit(Sort(Project[a](x))))
func pullUpEffects(n logical.Node) logical.Node {
	rest := n
	limit, _ := rest.(*logical.Limit)
	if limit != nil {
		rest = limit.Child
	}
	sort, _ := rest.(*logical.Sort)
	if sort != nil {
		rest = sort.Child
	}
	p, ok := rest.(*logical.Project)
	if !ok || rest == n || !scalar.AnyEffect(p.Exprs) {
		return n
	}
	below, above, effects := splitEffects(p)
	if sort != nil {
		for _, o := range sort.By {
			if o.Expr.Touches(effects) {
				return n
			}
		}
		sort.Child = below
	} else {
		limit.Child = below
	}
	above.Child = n
	return above
}

// splitEffects splits a projection into two. The upper one computes the expressions with side effects, whose output columns are
// effects.
func splitEffects(p *logical.Project) (below, above *logical.Project, effects scalar.ColumnSet) {
	below, above, effects = &logical.Project{Child: p.Child}, &logical.Project{Out: p.Out}, scalar.ColumnSet{}
	have := scalar.ColumnSet{}
	pass := func(e *scalar.Expr, out *scalar.Column) {
		if !have[out] {
			have[out] = true
			below.Exprs, below.Out = append(below.Exprs, e), append(below.Out, out)
		}
	}
	used := scalar.ColumnSet{}
	for i, e := range p.Exprs {
		if e.HasEffect() {
			effects[p.Out[i]] = true
			used.AddColumns(e)
			above.Exprs = append(above.Exprs, e)
			continue
		}
		pass(e, p.Out[i])
		above.Exprs = append(above.Exprs, scalar.Ref(p.Out[i]))
	}
	for _, c := range p.Child.Columns() {
		if used[c] {
			pass(scalar.Ref(c), c)
		}
	}
	return below, above, effects
}
