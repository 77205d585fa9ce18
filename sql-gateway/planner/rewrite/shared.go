package rewrite

import (
	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// A shared query is run once for all of its uses, before any of them. What none of them wants need not be in it: if each use has conditions on its
// columns, one of these must hold for each row.

// sharedUses gathers the conditions on the uses of shared queries.
type sharedUses struct {
	// wants has what each use met so far asks of the query's columns; a use that takes all rows ends that.
	wants map[*logical.SharedQuery][]*scalar.Expr
	all   map[*logical.SharedQuery]bool
}

// RestrictShared puts conditions that the uses of shared queries have in common into these. roots are all plans of a statement.
func RestrictShared(roots []logical.Node) {
	u := sharedUses{map[*logical.SharedQuery][]*scalar.Expr{}, map[*logical.SharedQuery]bool{}}
	for _, n := range roots {
		u.visit(n, nil)
	}
	for q, wants := range u.wants {
		if q.Uses > 1 && len(wants) == q.Uses && !u.all[q] {
			optimization.CTEPredicatePushdown.Applied()
			q.Node = logical.NewSelect(q.Node, []*scalar.Expr{scalar.JoinOr(dedupAll(wants))})
		}
	}
}

// visit goes down a plan with the conditions that hold for the rows that are wanted of n, as Push does.
func (u *sharedUses) visit(n logical.Node, conds []*scalar.Expr) {
	switch n := n.(type) {
	case *logical.Shared:
		u.use(n, conds)
	case *logical.Select:
		u.visit(n.Child, append(conds[:len(conds):len(conds)], n.Conds...))
	case *logical.Project:
		u.visit(n.Child, substituteAll(conds, n.Mapping()))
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
		u.join(n, conds)
	case *logical.Apply:
		u.join(&n.Join, conds)
	default:
		for _, in := range n.Inputs() {
			u.visit(in, nil)
		}
	}
}

func (u *sharedUses) join(n *logical.Join, conds []*scalar.Expr) {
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

// onKeys are the conditions that drop whole groups.
func (u *sharedUses) onKeys(n *logical.Aggregate, conds []*scalar.Expr) (list []*scalar.Expr) {
	m := map[*scalar.Column]*scalar.Expr{}
	for i, c := range n.KeyCols {
		m[c] = n.Keys[i]
	}
	keys := scalar.SetOf(n.KeyCols)
	for _, c := range conds {
		if isOver(c, keys) && c.RespectsEquality(keys) {
			list = append(list, c.Substitute(m))
		}
	}
	return list
}

func (u *sharedUses) use(n *logical.Shared, conds []*scalar.Expr) {
	own, m := scalar.SetOf(n.Out), map[*scalar.Column]*scalar.Expr{}
	for i, c := range n.Out {
		m[c] = scalar.Ref(n.Q.Cols[i])
	}
	var wanted []*scalar.Expr
	for _, c := range conds {
		if isOver(c, own) {
			wanted = append(wanted, c.Substitute(m))
		}
	}
	met := u.all[n.Q] || len(u.wants[n.Q]) > 0
	if len(wanted) == 0 {
		u.all[n.Q] = true
	} else {
		u.wants[n.Q] = append(u.wants[n.Q], scalar.JoinAnd(wanted))
	}
	switch {
	case n.Q.Inlined(): // it is as if the query stood here
		u.visit(n.Q.Node, wanted)
	case !met:
		u.visit(n.Q.Node, nil)
	}
}

// isOver reports whether a condition is about columns of a set alone.
func isOver(c *scalar.Expr, set scalar.ColumnSet) bool {
	columns := scalar.ColumnSet{}
	columns.AddColumns(c)
	for col := range columns {
		if !set[col] {
			return false
		}
	}
	return len(columns) > 0 && !c.IsVolatile()
}

func substituteAll(conds []*scalar.Expr, m map[*scalar.Column]*scalar.Expr) []*scalar.Expr {
	out := make([]*scalar.Expr, len(conds))
	for i, c := range conds {
		out[i] = c.Substitute(m)
	}
	return out
}
