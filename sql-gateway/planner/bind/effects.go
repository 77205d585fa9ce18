package bind

import (
	"math"
	"slices"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// isolateEffects moves expressions with side effects into logical.Stepwise nodes, which evaluate them one row at a time.
//
//	Project[@n := @n + 1](x)  =>  Stepwise[@n := @n + 1](x)
//
// Those of a select list are evaluated after ORDER BY and LIMIT, for the result rows in their order, unless the order depends on
// them. Those of conditions are not evaluated once LIMIT has its rows.
func (b *builder) isolateEffects(n logical.Node) logical.Node {
	if l, ok := n.(*logical.Lock); ok {
		n = b.lockBeforeEffects(l)
	}
	if l, ok := n.(*logical.Limit); ok {
		l.Child = sortBeforeEffects(l.Child, true)
	}
	n = sortBeforeEffects(n, false)
	n = pullUpEffects(n)
	logical.MapInputs(n, b.isolateEffects)
	switch n := n.(type) {
	case *logical.Project:
		if !scalar.AnyEffect(n.Exprs) {
			break
		}
		s := &logical.Stepwise{Child: n.Child, Exprs: n.Exprs, Out: n.Out}
		if filter, ok := n.Child.(*logical.Stepwise); ok && !scalar.AnyEffect(filter.Exprs) {
			s.Child, s.Conds = filter.Child, filter.Conds
		}
		return s
	case *logical.Select:
		if rows, effects := splitFilter(n); effects != nil {
			s := passStepwise(rows)
			s.Conds = effects
			return s
		}
	case *logical.Limit:
		limitEffects(n)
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

// splitFilter separates the conditions with side effects from n, if it is a filter. They are evaluated for the rows that pass the
// others.
func splitFilter(n logical.Node) (rows logical.Node, effects []*scalar.Expr) {
	filter, ok := n.(*logical.Select)
	if !ok {
		return n, nil
	}
	var plain []*scalar.Expr
	for _, c := range filter.Conds {
		if c.HasEffect() {
			effects = append(effects, c)
		} else {
			plain = append(plain, c)
		}
	}
	return logical.NewSelect(filter.Child, plain), effects
}

// passStepwise returns a Stepwise that passes on all columns of n.
func passStepwise(n logical.Node) *logical.Stepwise {
	s := &logical.Stepwise{Child: n}
	for _, c := range n.Columns() {
		s.Exprs, s.Out = append(s.Exprs, scalar.Ref(c)), append(s.Out, c)
	}
	return s
}

// limitEffects makes the conditions with side effects below l stop at the last row that l needs.
func limitEffects(l *logical.Limit) {
	n := l.Child
	for p, ok := n.(*logical.Project); ok; p, ok = n.(*logical.Project) {
		n = p.Child
	}
	if s, ok := n.(*logical.Stepwise); ok && s.Conds != nil && l.Found != logical.FoundAll && l.Offset+l.Count >= l.Count {
		s.Count = l.Offset + l.Count
	}
}

// sortBeforeEffects moves n, if it is a sort, below the conditions with side effects. They are then evaluated in its order, and a
// LIMIT stops them. limited means that there is one.
//
//	Sort(Project(Select[plain AND effect](x)))  =>  Project(Select[effect](Sort(Select[plain](x))))
//
// MySQL has this effect where it reads an index in order. UPDATE and DELETE, which have no projection here, get it only with LIMIT,
// but for any order, so that a claim reports the row that it changes. That needs conditions that read no variable, which would
// depend on the order of evaluation.
func sortBeforeEffects(n logical.Node, limited bool) logical.Node {
	sort, ok := n.(*logical.Sort)
	if !ok {
		return n
	}
	top, filter, by := &n, sort.Child, slices.Clone(sort.By)
	p, isQuery := filter.(*logical.Project)
	if isQuery {
		top, filter = &p.Child, p.Child
		for i := range by {
			by[i].Expr = by[i].Expr.Substitute(p.Mapping())
		}
	}
	rows, effects := splitFilter(filter)
	if effects == nil || !isQuery && !limited ||
		slices.ContainsFunc(by, func(o logical.OrderItem) bool { return o.Expr.HasEffect() }) ||
		!isIndexed(rows, by) && (isQuery || slices.ContainsFunc(effects, readsVariable)) {
		return n
	}
	n = sort.Child
	*top = &logical.Select{Child: &logical.Sort{Child: rows, By: by}, Conds: effects}
	return n
}

// lockBeforeEffects moves a lock below conditions that change something, so that they are evaluated only for rows that the
// statement holds. As in MySQL, the rows that they reject stay locked.
//
//	Lock(Limit(Project(Select[effect](x))))  =>  Limit(Project(Select[effect](Lock(x))))
func (b *builder) lockBeforeEffects(l *logical.Lock) logical.Node {
	body := &l.Child
	limit, limited := l.Child.(*logical.Limit)
	if limited {
		body = &limit.Child
	}
	*body = sortBeforeEffects(*body, false)
	n := *body
	sort, sortsLast := n.(*logical.Sort)
	if sortsLast {
		n = sort.Child
	}
	p, ok := n.(*logical.Project)
	if !ok || sortsLast && !logical.Skips(l.Clause) {
		return l
	}
	rows, effects := splitFilter(p.Child)
	if !slices.ContainsFunc(effects, b.changesState) {
		return l
	}
	top := l.Child
	if l.Count != math.MaxUint64 {
		limit, limited = &logical.Limit{Child: top, Count: l.Count}, true
		top = limit
	}
	below := &logical.Lock{Child: rows, Tables: l.Tables, Clause: l.Clause, Count: math.MaxUint64}
	if limited && !sortsLast {
		below.Expected = max(limit.Offset+limit.Count, 1)
	}
	p.Child = &logical.Select{Child: below, Conds: effects}
	return top
}

// changesState reports whether e has a side effect, other than calls of stored functions that only read.
func (b *builder) changesState(e *scalar.Expr) bool {
	return e.Sig == tipb.ScalarFuncSig_SetVar || e.Sig == tipb.ScalarFuncSig_Lock || b.callsWriter(e) ||
		slices.ContainsFunc(e.Args, b.changesState)
}

// readsVariable reports whether e reads a user variable that the statement assigns, or calls a subquery that may.
func readsVariable(e *scalar.Expr) bool {
	return e.Sig == tipb.ScalarFuncSig_GetVar || e.Sig == expr.SigSubquery || slices.ContainsFunc(e.Args, readsVariable)
}

// isIndexed reports whether n reads one table, and one of its keys has all items of by.
func isIndexed(n logical.Node, by []logical.OrderItem) bool {
	switch n := n.(type) {
	case *logical.Select, *logical.Project:
		return isIndexed(n.Inputs()[0], by)
	case *logical.Scan:
		hasAll := func(ix *schema.Index) bool {
			return !slices.ContainsFunc(by, func(o logical.OrderItem) bool {
				i := slices.Index(n.Cols, o.Expr.Col)
				return i < 0 || !slices.Contains(n.Table.HandleColumns(), n.Offsets[i]) && (ix == nil || !ix.Has(n.Offsets[i]))
			})
		}
		return hasAll(nil) || slices.ContainsFunc(n.Table.Indexes, hasAll)
	}
	return false
}

// computeBelow adds a Stepwise above n that computes the expressions of list that have side effects. It replaces them in list by
// column references.
func (b *builder) computeBelow(n logical.Node, list []*scalar.Expr) logical.Node {
	if !scalar.AnyEffect(list) {
		return n
	}
	s := passStepwise(n)
	for i, e := range list {
		if e.HasEffect() {
			out := b.NewColumn(e.Type, "")
			s.Exprs, s.Out = append(s.Exprs, e), append(s.Out, out)
			list[i] = scalar.Ref(out)
		}
	}
	return s
}

// pullUpEffects moves the side effects of a projection above the Sort, Limit and Lock directly on top of it. It requires that no
// sort key depends on them.
//
//	Limit(Sort(Project[a, effect](x)))  =>  Project[a, effect](Limit(Sort(Project[a](x))))
func pullUpEffects(n logical.Node) logical.Node {
	rest := &n
	if lock, ok := n.(*logical.Lock); ok {
		rest = &lock.Child
	}
	if limit, ok := (*rest).(*logical.Limit); ok {
		if rest == &n && alternates(limit) {
			return n
		}
		rest = &limit.Child
	}
	var by []logical.OrderItem
	if sort, ok := (*rest).(*logical.Sort); ok {
		rest, by = &sort.Child, sort.By
	}
	p, ok := (*rest).(*logical.Project)
	if !ok || rest == &n || !scalar.AnyEffect(p.Exprs) {
		return n
	}
	below, above, effects := splitEffects(p)
	if slices.ContainsFunc(by, func(o logical.OrderItem) bool { return o.Expr.Touches(effects) }) {
		return n
	}
	*rest, above.Child = below, n
	return above
}

// alternates reports whether the select list below l is evaluated in turns with conditions that have side effects, for exactly the
// rows that l returns.
func alternates(l *logical.Limit) bool {
	p, ok := l.Child.(*logical.Project)
	if !ok || l.Offset > 0 || l.Found == logical.FoundAll {
		return false
	}
	_, effects := splitFilter(p.Child)
	return effects != nil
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
