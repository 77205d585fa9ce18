package planner

import (
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// materializeFiles makes shared queries of the scans of small files that would run for each row of an apply, or for each round of
// a recursion. Each run would fetch and decode them again. repeats is true if n runs many times.
func (o *optimizer) materializeFiles(n logical.Node, repeats bool) (_ logical.Node, err error) {
	var inner logical.Node
	switch n := n.(type) {
	case *logical.Scan:
		if repeats && logical.ReadsSmallFiles(n, o.Ctx.Vars) {
			return o.materializeScan(n)
		}
	case *logical.Apply:
		inner = n.Right
	case *logical.Recursive:
		inner = n.Step
	}
	logical.MapInputs(n, func(in logical.Node) logical.Node {
		if err == nil {
			in, err = o.materializeFiles(in, repeats || in == inner)
		}
		return in
	})
	return n, err
}

// materializeScan returns a plan that applies the correlated and volatile conditions of a scan to its materialized rows.
func (o *optimizer) materializeScan(s *logical.Scan) (logical.Node, error) {
	once, own := *s, scalar.SetOf(s.Cols)
	once.Conds, once.Out = nil, nil
	q := &logical.SharedQuery{Name: s.Alias, Node: &once, Cols: s.Cols, Uses: 1, Materialized: true}
	each := &logical.Select{Child: &logical.Shared{Q: q, Out: s.Cols}}
	for _, c := range s.Conds {
		if len(own.With(c)) == len(own) && !c.IsVolatile() {
			once.Conds = append(once.Conds, c)
		} else {
			each.Conds = append(each.Conds, c)
		}
	}
	out := &logical.Project{Child: each, Out: s.Columns()}
	if len(each.Conds) == 0 {
		out.Child = each.Child
	}
	for _, c := range out.Out {
		out.Exprs = append(out.Exprs, scalar.Ref(c))
	}
	return out, o.planShared(q)
}
