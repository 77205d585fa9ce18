package rewrite

import (
	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// ctePredicates collects the predicates on the references to shared queries.
type ctePredicates struct {
	// byReference holds, for each reference seen so far, its predicate over the columns of the query.
	byReference map[*logical.SharedQuery][]*scalar.Expr
	unfiltered  map[*logical.SharedQuery]bool // some reference has no predicate
}

// RestrictShared filters each materialized CTE or view by the disjunction of its references' predicates (rule
// cte_predicate_pushdown). The query runs once for all references, so it need not produce rows that none of them accepts. The
// references keep their own predicates. roots are all plans of the statement.
//
// Precondition: the query has several references, and each has a non-volatile predicate on the query's columns alone.
//
//	WITH c AS (q) ... Select[year = 2000](c) ... Select[year = 2001](c)
//	=>  WITH c AS (Select[year = 2000 OR year = 2001](q)) ... Select[year = 2000](c) ... Select[year = 2001](c)
func RestrictShared(roots []logical.Node) {
	u := ctePredicates{map[*logical.SharedQuery][]*scalar.Expr{}, map[*logical.SharedQuery]bool{}}
	for _, n := range roots {
		u.visit(n, nil)
	}
	for q, wants := range u.byReference {
		if q.Uses > 1 && len(wants) == q.Uses && !u.unfiltered[q] {
			optimization.CTEPredicatePushdown.Applied()
			q.Node = logical.NewSelect(q.Node, []*scalar.Expr{scalar.JoinOr(dedupAll(wants))})
		}
	}
}

// visit descends a plan as Push does, without changing it. conds are the predicates that the rows of n must satisfy to affect the
// result.
func (u *ctePredicates) visit(n logical.Node, conds []*scalar.Expr) {
	switch n := n.(type) {
	case *logical.Shared:
		u.addReference(n, conds)
	case *logical.Select:
		u.visit(n.Child, append(conds[:len(conds):len(conds)], n.Conds...))
	case *logical.Project:
		u.visit(n.Child, restatePredicates(conds, n.Mapping()))
	case *logical.Aggregate:
		u.visit(n.Child, u.onKeys(n, conds))
	case *logical.Sort:
		u.visit(n.Child, conds)
	case *logical.Union:
		for _, c := range n.Children {
			m := map[*scalar.Column]*scalar.Expr{}
			for i, col := range c.Columns() {
				m[n.Out[i]] = scalar.Ref(col)
			}
			u.visit(c, substituteAll(conds, m))
		}
	case *logical.Join:
		u.visitJoin(n, conds)
	case *logical.Apply:
		u.visitJoin(&n.Join, conds)
	default:
		for _, in := range n.Inputs() {
			u.visit(in, nil)
		}
	}
}

func (u *ctePredicates) visitJoin(n *logical.Join, conds []*scalar.Expr) {
	switch n.Kind {
	case logical.JoinInner:
		conds = append(conds[:len(conds):len(conds)], n.On...)
		u.visit(n.Left, conds)
		u.visit(n.Right, conds)
	case logical.JoinSemi:
		u.visit(n.Left, append(conds[:len(conds):len(conds)], n.On...))
		u.visit(n.Right, n.On)
	case logical.JoinFull:
		u.visit(n.Left, nil)
		u.visit(n.Right, nil)
	default:
		u.visit(n.Left, conds)
		u.visit(n.Right, n.On)
	}
}

// onKeys returns the predicates among conds that reject whole groups of n, expressed over the input of n.
func (u *ctePredicates) onKeys(n *logical.Aggregate, conds []*scalar.Expr) (list []*scalar.Expr) {
	m := map[*scalar.Column]*scalar.Expr{}
	for i, c := range n.KeyCols {
		m[c] = n.Keys[i]
	}
	keys := scalar.SetOf(n.KeyCols)
	for _, c := range conds {
		if referencesOnly(c, keys) && c.RespectsEquality(keys) {
			list = append(list, c)
		}
	}
	return restatePredicates(list, m)
}

func (u *ctePredicates) addReference(n *logical.Shared, conds []*scalar.Expr) {
	own, m := scalar.SetOf(n.Out), map[*scalar.Column]*scalar.Expr{}
	for i, c := range n.Out {
		m[c] = scalar.Ref(n.Q.Cols[i])
	}
	var wanted []*scalar.Expr
	for _, c := range conds {
		if referencesOnly(c, own) {
			wanted = append(wanted, c.Substitute(m))
		}
	}
	visited := u.unfiltered[n.Q] || len(u.byReference[n.Q]) > 0
	if len(wanted) == 0 {
		u.unfiltered[n.Q] = true
	} else {
		u.byReference[n.Q] = append(u.byReference[n.Q], scalar.JoinAnd(wanted))
	}
	switch {
	case n.Q.Inlined(): // the query will replace this reference
		u.visit(n.Q.Node, wanted)
	case !visited:
		u.visit(n.Q.Node, nil)
	}
}

// referencesOnly reports whether c is non-volatile and references at least one column, all of them in set.
func referencesOnly(c *scalar.Expr, set scalar.ColumnSet) bool {
	columns := scalar.ColumnSet{}
	columns.AddColumns(c)
	for col := range columns {
		if !set[col] {
			return false
		}
	}
	return len(columns) > 0 && !c.IsVolatile()
}

// restatePredicates substitutes m in conds. It omits the predicates that this would inflate, which only weakens the filter.
func restatePredicates(conds []*scalar.Expr, m map[*scalar.Column]*scalar.Expr) (out []*scalar.Expr) {
	for _, c := range conds {
		if !c.Inflates(m, maxPushdownGrowth) {
			out = append(out, c.Substitute(m))
		}
	}
	return out
}

func substituteAll(conds []*scalar.Expr, m map[*scalar.Column]*scalar.Expr) []*scalar.Expr {
	out := make([]*scalar.Expr, len(conds))
	for i, c := range conds {
		out[i] = c.Substitute(m)
	}
	return out
}
