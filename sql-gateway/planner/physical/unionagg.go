package physical

import (
	"math"
	"slices"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// unionAgg groups each part of a UNION ALL by itself, on the stores where these read it, and merges the groups. It gives nil where that is not possible,
// or saves nothing.
func (pl *Planner) unionAgg(n *logical.Aggregate, child Node, rows float64) *Aggregate {
	u, _ := child.(*Union)
	parts := pl.unionParts(n, u)
	if parts == nil || !pl.Apply(optimization.AggregationBelowUnion) {
		return nil
	}
	var root *Aggregate
	var columns []*scalar.Column // of the first part
	for i, p := range parts {
		merging, part := pl.halves(p.n, math.Max(math.Min(rows, p.child.Basics().Rows), 1))
		cols := append(stateColumns(merging), p.n.KeyCols...)
		if i == 0 {
			root, columns = merging, cols
		}
		if states := p.rowStates(); states != nil && !p.reduces {
			u.Parts[i] = &Project{pl.newBase("Projection", cols, p.child.Basics().Rows), p.child, append(states, p.n.Keys...)}
		} else {
			u.Parts[i] = pl.Arrange(p.grouped(part), cols)
		}
	}
	pl.mergeParts(root, n, u, columns)
	root.Cols, root.Rows = n.Columns(), rows
	return root
}

// unionParts restates a grouping for each part of a union; nil where it does not group a union, cannot be taken apart, or would not save anything.
func (pl *Planner) unionParts(n *logical.Aggregate, u *Union) []*unionPart {
	of, united := n.Child.(*logical.Union)
	if distinct, split := n.Shape(); u == nil || !united || distinct || !split || !pl.pushable(n.Keys) || !pl.pushableAggs(n.Aggs) {
		return nil
	}
	parts := make([]*unionPart, len(u.Parts))
	for i, p := range u.Parts {
		parts[i] = pl.partOf(n, u, p, of.Children[i])
		if parts[i] == nil || !sameForms(parts[0].n, parts[i].n) {
			return nil
		}
	}
	if !slices.ContainsFunc(parts, func(p *unionPart) bool { return p.reduces }) {
		return nil
	}
	return parts
}

// stateColumns are the partial aggregates that an aggregation merges, in the order in which its functions want them.
func stateColumns(merging *Aggregate) (cols []*scalar.Column) {
	for _, f := range merging.Aggs {
		for _, a := range f.Args {
			cols = append(cols, a.Col)
		}
	}
	return cols
}

// mergeParts has root merge what a union gives: columns like those of its first part.
func (pl *Planner) mergeParts(root *Aggregate, n *logical.Aggregate, u *Union, like []*scalar.Column) {
	u.Cols, u.Rows = make([]*scalar.Column, len(like)), 0
	refs := make([]*scalar.Expr, len(like))
	for i, c := range like {
		u.Cols[i] = pl.NewColumn(c.Type, "")
		refs[i] = scalar.Ref(u.Cols[i])
	}
	for _, p := range u.Parts {
		u.Rows += p.Basics().Rows
	}
	for k, f := range root.Aggs {
		root.Aggs[k] = &AggFunc{AggFunc: n.Aggs[k], Args: refs[:len(f.Args)], Out: n.Aggs[k].Out}
		refs = refs[len(f.Args):]
	}
	root.Keys, root.Child = refs, u
}

// unionPart is a part of a union with the grouping of its rows.
type unionPart struct {
	n       *logical.Aggregate
	child   Node
	reader  *Reader // that the grouping goes to; nil: it stays in the gateway
	reduces bool    // there are fewer groups than rows, and the stores make them
}

// rowStates are the partial aggregates of single rows, where these are the arguments: grouping nearly as many groups as rows is left to the root. They are
// nil for other functions.
func (p *unionPart) rowStates() []*scalar.Expr {
	states := []*scalar.Expr{}
	for _, f := range p.n.Aggs {
		switch f.Tp {
		case tipb.ExprType_Min, tipb.ExprType_Max, tipb.ExprType_First:
			if !sameForm(f.Out.Type, f.Args[0].Type) {
				return nil
			}
			states = append(states, f.Args[0])
		default:
			return nil
		}
	}
	return states
}

// partOf restates a grouping of a union for one of its parts, of which logical is the logical plan; nil if it says something else there.
func (pl *Planner) partOf(n *logical.Aggregate, u *Union, p Node, plan logical.Node) *unionPart {
	exprs := make([]*scalar.Expr, len(u.Cols))
	for i, c := range p.Basics().Cols {
		exprs[i] = scalar.Ref(c)
	}
	if project, ok := p.(*Project); ok && !scalar.AnyVolatile(project.Exprs) {
		exprs, p = project.Exprs, project.Child
	}
	m := make(map[*scalar.Column]*scalar.Expr, len(u.Cols))
	for i, c := range u.Cols {
		if !sameForm(c.Type, exprs[i].Type) {
			return nil
		}
		m[c] = exprs[i]
	}
	out := &unionPart{child: p, reader: pushTarget(p), n: &logical.Aggregate{Child: plan}}
	for _, k := range n.Keys {
		out.n.Keys, out.n.KeyCols = append(out.n.Keys, k.Substitute(m)), append(out.n.KeyCols, pl.NewColumn(k.Type, ""))
	}
	for _, f := range n.Aggs {
		own := *f
		own.Args = make([]*scalar.Expr, len(f.Args))
		for i, a := range f.Args {
			own.Args[i] = a.Substitute(m)
		}
		out.n.Aggs = append(out.n.Aggs, &own)
	}
	out.reduces = out.reader != nil && !pl.differs(out.n, out.reader.Rows) && pl.partsReduce(out.n, out.reader, math.Min(pl.Estimate(n).Rows, out.reader.Rows))
	return out
}

// differs reports whether one of the keys is known to have about as many values as there are rows.
func (pl *Planner) differs(n *logical.Aggregate, rows float64) bool {
	below := pl.Estimate(n.Child)
	return slices.ContainsFunc(n.Keys, func(k *scalar.Expr) bool { return k.IsCol() && below.NdvOf(k.Col) > partShare*rows })
}

// grouped puts the partial aggregation of a part where its rows are.
func (p *unionPart) grouped(part *Aggregate) Node {
	if p.reader == nil {
		part.Child = p.child
		return part
	}
	part.Child = p.reader.Child
	p.reader.Child, p.reader.Cols, p.reader.Rows = part, part.Cols, part.Rows
	return p.reader
}

// sameForms reports whether the partial aggregates of two groupings are values of the same form.
func sameForms(a, b *logical.Aggregate) bool {
	for i, f := range a.Aggs {
		for k, arg := range f.Args {
			if other := b.Aggs[i].Args[k]; f.Tp == tipb.ExprType_Avg && !sameForm(scalar.SumType(arg.Type), scalar.SumType(other.Type)) {
				return false
			}
		}
	}
	return true
}

// sameForm reports whether values of two types are stored alike, and equal alike.
func sameForm(a, b *tipb.FieldType) bool {
	if column.KindOf(a) != column.KindOf(b) {
		return false
	}
	switch scalar.EvalOf(a) {
	case scalar.EvalInt:
		return !scalar.IsEnumSet(a) && !scalar.IsEnumSet(b)
	case scalar.EvalReal:
		return true
	case scalar.EvalString:
		return a.Collate == b.Collate
	case scalar.EvalDecimal:
		return column.Scale(a) == column.Scale(b)
	}
	return a.Tp == b.Tp && a.Decimal == b.Decimal
}
