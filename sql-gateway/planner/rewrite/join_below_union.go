package rewrite

import (
	"math"
	"slices"

	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

const (
	// largeUnionRows is the minimum size of a UNION ALL for a join to be pushed below it.
	largeUnionRows = 16 << 10
	// unionSizeRatio is the factor by which the union must be larger than all copies of the other join input together.
	unionSizeRatio = 8
)

// PushJoinsBelowUnions distributes joins over UNION ALL throughout a plan (rule join_below_union). The stores can then join and
// aggregate the rows of each operand locally.
//
// Precondition: the union is large, and the other input is small and can be copied. The union is the left input of any join but a
// full outer join, or the right input of an inner join. The join is not a STRAIGHT_JOIN, and its conditions are not volatile.
//
//	Join(Union(a, b), d)  =>  Union(Join(a, d), Join(b, d))
func (r *Rewriter) PushJoinsBelowUnions(n logical.Node) logical.Node {
	logical.MapInputs(n, r.PushJoinsBelowUnions)
	j, ok := n.(*logical.Join)
	if !ok || j.Straight || j.Kind == logical.JoinFull || !r.Enabled(optimization.JoinBelowUnion) {
		return n
	}
	if u, ok := j.Left.(*logical.Union); ok {
		if out := r.distributeJoin(j, u, j.Right); out != nil {
			return out
		}
	}
	if u, ok := j.Right.(*logical.Union); ok && j.Kind == logical.JoinInner {
		if out := r.distributeJoin(j, u, j.Left); out != nil {
			return out
		}
	}
	return n
}

// distributeJoin joins each operand of u with a copy of other. It returns nil if the join must stay above the union.
func (r *Rewriter) distributeJoin(j *logical.Join, u *logical.Union, other logical.Node) logical.Node {
	rows, each := r.Estimate(u).Rows, math.Max(r.scannedRows(other), r.Estimate(other).Rows)
	if rows < r.MinRows(largeUnionRows) || float64(len(u.Children))*each > rows/unionSizeRatio || scalar.AnyVolatile(j.On) {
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
		out.Children = append(out.Children, joinOperand(&part, u, c, added))
	}
	r.Known[out] = r.Estimate(j)
	return r.applied(optimization.JoinBelowUnion, out)
}

// joinOperand makes part, an operand of u, the left input of j. It moves the operand's projections above the join, because the
// stores can only join rows as they scan them. added are the columns that the join adds.
func joinOperand(j *logical.Join, u *logical.Union, part logical.Node, added []*scalar.Column) logical.Node {
	out := &logical.Project{Out: part.Columns()}
	out.Out = out.Out[:len(out.Out):len(out.Out)]
	for _, c := range out.Out {
		out.Exprs = append(out.Exprs, scalar.Ref(c))
	}
	for {
		p, ok := part.(*logical.Project)
		if !ok || scalar.AnyVolatile(p.Exprs) || anyInflates(out.Exprs, p.Mapping(), maxPushdownGrowth) {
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

// scannedRows returns the total number of rows of the tables that n reads.
func (r *Rewriter) scannedRows(n logical.Node) (sum float64) {
	if s, ok := n.(*logical.Scan); ok {
		rows, _ := r.TableRows(s.Table)
		return rows
	}
	for _, in := range n.Inputs() {
		sum += r.scannedRows(in)
	}
	return sum
}

// copyOf copies a plan that is deterministic and cheap to evaluate twice: one that consists of scans, references to shared queries,
// filters, projections and joins, without volatile expressions. The copy has the same output columns. It returns nil for other
// plans.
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
		c.Left, c.Right = copyOf(n.Left), copyOf(n.Right)
		if c.Left != nil && c.Right != nil && !scalar.AnyVolatile(slices.Concat(n.On, n.NullAware)) {
			return &c
		}
	}
	return nil
}
