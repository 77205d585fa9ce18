package rewrite

import (
	"math"
	"slices"

	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

const (
	// spreadLeast is how many rows a UNION ALL must have for its joins to be worth spreading.
	spreadLeast = 16 << 10
	// spreadTimes is how many times more rows it must have than all copies of the other side together.
	spreadTimes = 8
)

// Spread joins each part of a UNION ALL by itself with what the union is joined with, if that is small: (a UNION ALL b) JOIN d is a JOIN d UNION ALL
// b JOIN d. Stores can then join the rows where they are, and group them.
func (r *Rewriter) Spread(n logical.Node) logical.Node {
	logical.MapInputs(n, r.Spread)
	j, ok := n.(*logical.Join)
	if !ok || j.Straight || j.Kind == logical.JoinFull || !r.Enabled(optimization.JoinBelowUnion) {
		return n
	}
	if u, ok := j.Left.(*logical.Union); ok {
		if out := r.spreadJoin(j, u, j.Right); out != nil {
			return out
		}
	}
	if u, ok := j.Right.(*logical.Union); ok && j.Kind == logical.JoinInner {
		if out := r.spreadJoin(j, u, j.Left); out != nil {
			return out
		}
	}
	return n
}

// spreadJoin gives nil where the join is to stay above the union.
func (r *Rewriter) spreadJoin(j *logical.Join, u *logical.Union, other logical.Node) logical.Node {
	rows, each := r.Estimate(u).Rows, math.Max(r.scanned(other), r.Estimate(other).Rows)
	if rows < r.MinRows(spreadLeast) || float64(len(u.Children))*each > rows/spreadTimes || scalar.AnyVolatile(j.On) {
		return nil
	}
	joined := *j
	joined.Left = u
	added := joined.Columns()[len(u.Out):]
	if j.Right == logical.Node(u) {
		joined.Right, added = other, other.Columns()
	}
	out := &logical.Union{Out: append(u.Out[:len(u.Out):len(u.Out)], added...)}
	for _, c := range u.Children {
		copied := copyOf(other)
		if copied == nil {
			return nil
		}
		part := joined
		part.Right = copied
		out.Children = append(out.Children, joinPart(&part, u, c, added))
	}
	r.Known[out] = r.Estimate(j)
	return r.applied(optimization.JoinBelowUnion, out)
}

// joinPart joins a part of a union. What the part computes is computed of the joined rows: stores join rows as they read them.
func joinPart(j *logical.Join, u *logical.Union, part logical.Node, added []*scalar.Column) logical.Node {
	out := &logical.Project{Out: part.Columns()}
	out.Out = out.Out[:len(out.Out):len(out.Out)]
	for _, c := range out.Out {
		out.Exprs = append(out.Exprs, scalar.Ref(c))
	}
	for {
		p, ok := part.(*logical.Project)
		if !ok || scalar.AnyVolatile(p.Exprs) {
			break
		}
		part, out.Exprs = p.Child, substituteAll(out.Exprs, p.Mapping())
	}
	m := make(map[*scalar.Column]*scalar.Expr, len(u.Out))
	for i, c := range u.Out {
		m[c] = out.Exprs[i]
	}
	for _, c := range added {
		out.Exprs, out.Out = append(out.Exprs, scalar.Ref(c)), append(out.Out, c)
	}
	j.Left, j.On, j.NullAware = part, substituteAll(j.On, m), substituteAll(j.NullAware, m)
	out.Child = j
	return out
}

// scanned is how many rows the tables have that a query reads.
func (r *Rewriter) scanned(n logical.Node) (sum float64) {
	if s, ok := n.(*logical.Scan); ok {
		rows, _ := r.TableRows(s.Table)
		return rows
	}
	for _, in := range n.Inputs() {
		sum += r.scanned(in)
	}
	return sum
}

// copyOf copies the nodes of a query that gives the same rows each time, and costs little more than reading them; nil for others.
func copyOf(n logical.Node) logical.Node {
	switch n := n.(type) {
	case *logical.Scan:
		if !scalar.AnyVolatile(n.Conds) {
			c := *n
			c.Conds = slices.Clip(c.Conds)
			return &c
		}
	case *logical.Shared:
		return n
	case *logical.Select:
		if c := copyOf(n.Child); c != nil && !scalar.AnyVolatile(n.Conds) {
			return &logical.Select{Child: c, Conds: n.Conds}
		}
	case *logical.Project:
		if c := copyOf(n.Child); c != nil && !scalar.AnyVolatile(n.Exprs) {
			return &logical.Project{Child: c, Exprs: append([]*scalar.Expr(nil), n.Exprs...), Out: n.Out}
		}
	case *logical.Join:
		c := *n
		if c.Left, c.Right = copyOf(n.Left), copyOf(n.Right); c.Left != nil && c.Right != nil && !scalar.AnyVolatile(slices.Concat(n.On, n.NullAware)) {
			return &c
		}
	}
	return nil
}
