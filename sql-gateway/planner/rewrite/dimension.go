package rewrite

import (
	"slices"

	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// onceTimes is how many times fewer rows a table must have than the join that it is in for expressions over its columns to be computed before the join.
const onceTimes = 4

// ComputeOnce has groupings over joins compute what depends on a small table alone once for each of its rows, and not for each row of the join: in
// SUM(CASE WHEN day.name = 'Sunday' THEN sale.price END) it is the comparison.
func (r *Rewriter) ComputeOnce(n logical.Node) logical.Node {
	logical.MapInputs(n, r.ComputeOnce)
	a, ok := n.(*logical.Aggregate)
	if !ok {
		return n
	}
	if p := r.try(optimization.AggregationElimination, func() logical.Node { return r.ungroup(a) }); p != nil {
		return p
	}
	if p := r.try(optimization.DistinctAggregateSplit, func() logical.Node { return r.countApart(a) }); p != nil {
		return p
	}
	var above []*logical.Project
	for _, restate := range []func(*logical.Aggregate) *logical.Project{r.numberLabels, r.sumVariances} {
		if p := restate(a); p != nil {
			above = append(above, p)
		}
	}
	out := r.computeGroups(a)
	for _, p := range slices.Backward(above) {
		p.Child, out = out, p
	}
	return out
}

// computeGroups is ComputeOnce for one grouping.
func (r *Rewriter) computeGroups(a *logical.Aggregate) logical.Node {
	if _, ok := a.Child.(*logical.Join); ok {
		if p := r.try(optimization.EagerAggregation, func() logical.Node { return r.inTwoSteps(a, r.groupFirst) }); p != nil {
			return p
		}
		rows := r.Estimate(a) // from the expressions as they are
		r.computeOnce(a)
		r.Known[a] = rows
	}
	if slices.ContainsFunc(a.Keys, makesText) {
		if p := r.try(optimization.PreAggregation, func() logical.Node { return r.inTwoSteps(a, r.groupColumns) }); p != nil {
			return p
		}
	}
	return r.shareSums(a)
}

// computedOnce are the expressions that were moved, by what they are.
type computedOnce struct {
	*Rewriter
	under *logical.Aggregate
	made  map[string]*scalar.Column
	on    map[*logical.Project]bool // the projections that compute them
}

func (r *Rewriter) computeOnce(a *logical.Aggregate) {
	c := computedOnce{r, a, map[string]*scalar.Column{}, map[*logical.Project]bool{}}
	for i, k := range a.Keys {
		a.Keys[i] = k.Rewrite(c.move)
	}
	for i, f := range a.Aggs {
		own := *f
		own.Args = make([]*scalar.Expr, len(f.Args))
		for k, arg := range f.Args {
			own.Args[k] = arg.Rewrite(c.move)
		}
		a.Aggs[i] = &own
	}
}

// move gives the column that carries an expression from now on, or the expression itself.
func (c *computedOnce) move(e *scalar.Expr) *scalar.Expr {
	if e.Kind != scalar.KindFunc || !e.NeverFails() {
		return e
	}
	used := scalar.ColumnSet{}
	if used.AddColumns(e); len(used) == 0 {
		return e
	}
	name := e.Identity()
	if col := c.made[name]; col != nil {
		return scalar.Ref(col)
	}
	at := smallSide(&c.under.Child, used)
	if at == nil || onceTimes*c.Estimate(*at).Rows > c.Estimate(c.under.Child).Rows || !c.Apply(optimization.EarlyProjection) {
		return e
	}
	p, ok := (*at).(*logical.Project)
	if !ok || !c.on[p] {
		p = &logical.Project{Child: *at}
		for _, col := range logical.VisibleColumns(*at) {
			p.Exprs, p.Out = append(p.Exprs, scalar.Ref(col)), append(p.Out, col)
		}
		*at, c.on[p] = p, true
	}
	col := c.ColumnOf(e)
	p.Exprs, p.Out = append(p.Exprs, e), append(p.Out, col)
	c.made[name] = col
	return scalar.Ref(col)
}

// smallSide finds what is below the joins at a place that gives all columns in used, and not NULL for rows without a match; nil if nothing does.
func smallSide(at *logical.Node, used scalar.ColumnSet) *logical.Node {
	joined := false
	for {
		switch n := (*at).(type) {
		case *logical.Select:
			at = &n.Child
			continue
		case *logical.Join:
			joined = true
			switch {
			case n.Kind != logical.JoinFull && covers(n.Left, used):
				at = &n.Left
				continue
			case n.Kind == logical.JoinInner && covers(n.Right, used):
				at = &n.Right
				continue
			}
			return nil
		}
		if !joined || !covers(*at, used) {
			return nil
		}
		return at
	}
}
