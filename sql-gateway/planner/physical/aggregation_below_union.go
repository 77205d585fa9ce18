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

// aggregateBelowUnion pushes a partial aggregation into each operand of a UNION ALL (rule aggregation_below_union). For an operand
// that is a reader, the partial aggregation runs in the stores.
//
// Precondition: all functions are decomposable and not DISTINCT, and no expression is volatile. All operands produce partial states
// of the same representation. The stores reduce the rows of at least one operand.
//
//	Aggregate(Union(Reader(a), Reader(b)))
//	=>  FinalAggregate(Union(Reader(PartialAggregate(a)), Reader(PartialAggregate(b))))
//
// It returns nil if the rule does not apply.
func (pl *Planner) aggregateBelowUnion(n *logical.Aggregate, child Node, rows float64) *Aggregate {
	u, _ := child.(*Union)
	parts := pl.unionParts(n, u)
	if parts == nil || !pl.Apply(optimization.AggregationBelowUnion) {
		return nil
	}
	var root *Aggregate
	var columns []*scalar.Column // the partial states and keys of the first operand
	for i, p := range parts {
		merging, part := pl.halves(p.n, math.Max(math.Min(rows, p.child.Basics().Rows), 1))
		cols := append(stateColumns(merging), p.n.KeyCols...)
		if i == 0 {
			root, columns = merging, cols
		}
		if states := p.rowStates(); states != nil && !p.reduces {
			u.Parts[i] = &Project{pl.newBase("Projection", cols, p.child.Basics().Rows), p.child, append(states, p.n.Keys...)}
		} else {
			u.Parts[i] = pl.Arrange(p.attach(part), cols)
		}
	}
	pl.mergeParts(root, n, u, columns)
	root.Cols, root.Rows = n.Columns(), rows
	return root
}

// unionParts expresses aggregation n over each operand of u. It returns nil if the precondition of aggregateBelowUnion does not
// hold.
func (pl *Planner) unionParts(n *logical.Aggregate, u *Union) []*unionPart {
	of, united := n.Child.(*logical.Union)
	if distinct, split := n.Shape(); u == nil || !united || distinct || !split || !pl.pushable(n.Keys) || !pl.pushableAggs(n.Aggs) {
		return nil
	}
	parts := make([]*unionPart, len(u.Parts))
	for i, p := range u.Parts {
		parts[i] = pl.partOf(n, u, p, of.Children[i])
		if parts[i] == nil || !sameStateTypes(parts[0].n, parts[i].n) {
			return nil
		}
	}
	if !slices.ContainsFunc(parts, func(p *unionPart) bool { return p.reduces }) {
		return nil
	}
	return parts
}

// stateColumns returns the partial states that a final aggregation merges, in the order of its functions' arguments.
func stateColumns(merging *Aggregate) (cols []*scalar.Column) {
	for _, f := range merging.Aggs {
		for _, a := range f.Args {
			cols = append(cols, a.Col)
		}
	}
	return cols
}

// mergeParts makes root the final aggregation over u. It gives u new columns with the types of like, the columns of the first
// operand.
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

// unionPart is an operand of a union with its partial aggregation.
type unionPart struct {
	n       *logical.Aggregate
	child   Node
	reader  *Reader // receives the partial aggregation; nil if that runs in the gateway
	reduces bool    // the stores aggregate the operand into fewer groups than rows
}

// rowStates returns the partial states for groups of one row, if each state is the function's argument itself. An operand that
// aggregation would hardly reduce can then skip it. It returns nil if a function needs a computed state.
func (p *unionPart) rowStates() []*scalar.Expr {
	states := []*scalar.Expr{}
	for _, f := range p.n.Aggs {
		switch f.Tp {
		case tipb.ExprType_Min, tipb.ExprType_Max, tipb.ExprType_First:
			if !sameRepresentation(f.Out.Type, f.Args[0].Type) {
				return nil
			}
			states = append(states, f.Args[0])
		default:
			return nil
		}
	}
	return states
}

// partOf expresses aggregation n over p, an operand of u whose logical plan is plan. It returns nil if a column of the operand has
// a different representation than the union's.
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
		if !sameRepresentation(c.Type, exprs[i].Type) {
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
	out.reduces = out.reader != nil && !pl.hasNearlyUniqueKey(out.n, out.reader.Rows) &&
		pl.partsReduce(out.n, out.reader, math.Min(pl.Estimate(n).Rows, out.reader.Rows))
	return out
}

// hasNearlyUniqueKey reports whether a key of n is known to have about as many distinct values as there are rows.
func (pl *Planner) hasNearlyUniqueKey(n *logical.Aggregate, rows float64) bool {
	below := pl.Estimate(n.Child)
	return slices.ContainsFunc(n.Keys, func(k *scalar.Expr) bool { return k.IsCol() && below.NdvOf(k.Col) > partShare*rows })
}

// attach puts the partial aggregation on top of the operand, inside its reader if it has one, and returns the new operand.
func (p *unionPart) attach(part *Aggregate) Node {
	if p.reader == nil {
		part.Child = p.child
		return part
	}
	part.Child = p.reader.Child
	p.reader.Child, p.reader.Cols, p.reader.Rows = part, part.Cols, part.Rows
	return p.reader
}

// sameStateTypes reports whether the partial states of two aggregations have the same representation. Only the sum of an AVG can
// differ.
func sameStateTypes(a, b *logical.Aggregate) bool {
	for i, f := range a.Aggs {
		for k, arg := range f.Args {
			other := b.Aggs[i].Args[k]
			if f.Tp == tipb.ExprType_Avg && !sameRepresentation(scalar.SumType(arg.Type), scalar.SumType(other.Type)) {
				return false
			}
		}
	}
	return true
}

// sameRepresentation reports whether values of two types are stored in the same way and have the same equality.
func sameRepresentation(a, b *tipb.FieldType) bool {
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
