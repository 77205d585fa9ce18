package rewrite

import (
	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// smallSideRatio is the factor by which a relation must shrink to count as small: relative to the join above it for early
// projection, and relative to its unfiltered table for semi-join reduction.
const smallSideRatio = 4

// earlyProjection is the state of projectEarly for one aggregation.
type earlyProjection struct {
	*Rewriter
	agg   *logical.Aggregate
	moved map[string]*scalar.Column // the columns of the moved expressions, by expression identity
	added map[*logical.Project]bool // the projections that the rule has added
}

// projectEarly moves subexpressions of an aggregation below the join that is its input (rule early_projection). They are then
// evaluated once per row of a small table instead of once per joined row. It changes a in place.
//
// Precondition: the subexpression never fails and references only one join input. That input is not NULL-extended by an outer join,
// and is smallSideRatio times smaller than the join.
//
//	Aggregate[; SUM(IF(day.name = 'Sunday', price, 0))](Join(sale, day))
//	=>  Aggregate[; SUM(IF(c, price, 0))](Join(sale, Project[day.*, day.name = 'Sunday' AS c](day)))
func (r *Rewriter) projectEarly(a *logical.Aggregate) {
	c := earlyProjection{r, a, map[string]*scalar.Column{}, map[*logical.Project]bool{}}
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

// move pushes e below the join and returns a reference to its result. It returns e itself if the rule does not apply.
func (c *earlyProjection) move(e *scalar.Expr) *scalar.Expr {
	if e.Kind != scalar.KindFunc || !e.NeverFails() {
		return e
	}
	used := scalar.ColumnSet{}
	if used.AddColumns(e); len(used) == 0 {
		return e
	}
	name := e.Identity()
	if col := c.moved[name]; col != nil {
		return scalar.Ref(col)
	}
	at := findJoinInput(&c.agg.Child, used)
	if at == nil || smallSideRatio*c.Estimate(*at).Rows > c.Estimate(c.agg.Child).Rows || !c.Apply(optimization.EarlyProjection) {
		return e
	}
	p, ok := (*at).(*logical.Project)
	if !ok || !c.added[p] {
		p = &logical.Project{Child: *at}
		for _, col := range logical.VisibleColumns(*at) {
			p.Exprs, p.Out = append(p.Exprs, scalar.Ref(col)), append(p.Out, col)
		}
		*at, c.added[p] = p, true
	}
	col := c.ColumnOf(e)
	p.Exprs, p.Out = append(p.Exprs, e), append(p.Out, col)
	c.moved[name] = col
	return scalar.Ref(col)
}

// findJoinInput returns a pointer to the input of the join tree *at that produces all columns in used. It returns nil if there is
// no such input, if an outer join may NULL-extend it, or if *at contains no join.
func findJoinInput(at *logical.Node, used scalar.ColumnSet) *logical.Node {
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
