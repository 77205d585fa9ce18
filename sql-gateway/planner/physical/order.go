package physical

import (
	"math"

	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// readFirst chooses how the table below a sort is read of which only the first count rows are wanted: an index in that order may end the reading
// early.
func (pl *Planner) readFirst(n *logical.Sort, count uint64) {
	s, by := scanBelow(n.Child, n.By)
	if s == nil || NeverHolds(s.Conds) {
		return
	}
	if path := pl.FirstPath(s, by, float64(count), pl.ChoosePath(s, true)); path != nil {
		pl.first[s] = path
	}
}

// scanBelow is the scan below projections, with an order restated over its columns; nil if there is something else.
func scanBelow(n logical.Node, by []logical.OrderItem) (*logical.Scan, []logical.OrderItem) {
	for {
		switch x := n.(type) {
		case *logical.Scan:
			return x, by
		case *logical.Project:
			n, by = x.Child, below(by, x.Exprs, x.Out)
		default:
			return nil, nil
		}
	}
}

// orderedRead makes a reader keep the order of its keys if that is the order asked for. An index look-up does so only where the first rows are
// wanted: it has to sort what it has read at a time.
func (pl *Planner) orderedRead(p Node, by []logical.OrderItem, first bool) bool {
	r, l := inKeyOrder(p, by), (*Lookup)(nil)
	if r == nil && first {
		if l, by = lookupBelow(p, by); l != nil && l.Merged == nil && l.Index.Order == nil && l.Index.Scan.Path.Follows(l.Table.Scan.Scan, by) {
			r = l.Index
		}
	}
	if r == nil || !r.Scan.Path.Pruning.One() {
		return false
	}
	if may, _ := r.Scan.Scan.Hints.Orders(r.Scan.Path.Index); !may || !pl.Apply(optimization.SortElimination) {
		return false
	}
	r.Order = &scanOrder{Desc: by[0].Desc}
	r.Scan.Order = r.Order
	if l != nil {
		l.Order = by
	}
	return true
}

// inKeyOrder is the reader below p whose keys are in an order within each partition; nil if there is none.
func inKeyOrder(p Node, by []logical.OrderItem) *Reader {
	if pr, ok := p.(*Project); ok {
		return inKeyOrder(pr.Child, pr.below(by))
	}
	r, ok := p.(*Reader)
	if !ok || r.Order != nil {
		return nil
	}
	switch r.Child.(type) {
	case *Scan, *Select:
	default:
		return nil
	}
	if !r.Scan.Path.Follows(r.Scan.Scan, by) {
		return nil
	}
	return r
}

// lookupBelow is the index look-up below projections, with an order restated over its columns; nil if there is something else.
func lookupBelow(p Node, by []logical.OrderItem) (*Lookup, []logical.OrderItem) {
	for {
		switch x := p.(type) {
		case *Lookup:
			return x, by
		case *Project:
			p, by = x.Child, x.below(by)
		default:
			return nil, by
		}
	}
}

// belowProjection is a sort by columns that a projection has as they are, or as constants, restated for the rows below it; nil for others. Then only the
// rows that are wanted have to be computed.
func belowProjection(n *logical.Sort) (logical.Node, *logical.Project) {
	p, ok := n.Child.(*logical.Project)
	if !ok {
		return nil, nil
	}
	s := &logical.Sort{Child: p.Child}
	for _, o := range below(n.By, p.Exprs, p.Out) {
		switch {
		case o.Expr.IsConst():
		case o.Expr.IsCol():
			s.By = append(s.By, o)
		default:
			return nil, nil
		}
	}
	switch {
	case scalar.AnyVolatile(p.Exprs):
		return nil, nil
	case len(s.By) == 0:
		return p.Child, p
	}
	return s, p
}

// firstOfLeft moves a sort of which only the first count rows are wanted below an outer join as well, if it is about the left side: each row of
// that side is in the result.
func (pl *Planner) firstOfLeft(n *logical.Sort, count uint64) *logical.Sort {
	j, ok := n.Child.(*logical.Join)
	if !ok || j.Kind != logical.JoinLeft && j.Kind != logical.JoinMark || pl.Estimate(j.Left).Rows <= float64(count) {
		return n
	}
	left := scalar.SetOf(j.Left.Columns())
	for _, o := range n.By {
		used := scalar.ColumnSet{}
		used.AddColumns(o.Expr)
		for c := range used {
			if !left[c] {
				return n
			}
		}
		if o.Expr.IsVolatile() {
			return n
		}
	}
	if !pl.Apply(optimization.TopNBelowJoin) {
		return n
	}
	below := *j
	below.Left = &logical.Limit{Count: count, Child: &logical.Sort{Child: j.Left, By: n.By}}
	return &logical.Sort{Child: &below, By: n.By}
}

// firstOfParts has the stores give the first rows of each part of a union.
func (pl *Planner) firstOfParts(u *Union, by []logical.OrderItem, count uint64) {
	for _, part := range u.Parts {
		cols := part.Basics().Cols
		exprs := make([]*scalar.Expr, len(cols))
		for i, c := range cols {
			if exprs[i] = scalar.Ref(c); scalar.EvalOf(c.Type) == scalar.EvalString && c.Type.Collate != u.Cols[i].Type.Collate {
				return
			}
		}
		own := below(by, exprs, u.Cols)
		for p, ok := part.(*Project); ok && !scalar.AnyVolatile(p.Exprs); p, ok = part.(*Project) {
			part, own = p.Child, p.below(own)
		}
		if rows := part.Basics().Rows; rows > float64(count) {
			pl.pushTopN(part, &logical.Sort{By: own}, count, float64(count))
		}
	}
}

// expectFirst corrects what a reader is expected to read if only so many of its rows are wanted.
func (p *Reader) expectFirst(count float64) {
	all := p.Child.Basics().Rows
	if len(p.Joins()) > 0 || !passesRows(p.Child) || all <= count {
		return
	}
	p.Scan.Rows = math.Max(p.Scan.Rows*count/all, 1)
	if s, ok := p.Child.(*Select); ok {
		s.Rows = count
	}
}

// Grows reports whether nobody knows how many of a reader's first rows are wanted: it reads some, and then more.
func (p *Reader) Grows() bool {
	switch p.Child.(type) {
	case *Scan, *Select: // a repeated read must return the same first rows
		return p.Order != nil && p.Scan.Path.First > 0 && !scalar.AnyVolatile(p.Scan.Scan.Conds)
	}
	return false
}

// FirstRows is the reader's plan for so many rows.
func (p *Reader) FirstRows(count uint64) Node {
	return &Limit{Base: Base{name: "Limit", Cols: p.Child.Basics().Cols, Rows: float64(count)}, Child: p.Child, Count: count}
}

// inOrder plans the rows below a lock that skips locked ones until it has enough: where an index has their order, they come one after another. It gives nil
// for other nodes, and where all rows have to be sorted first.
func (pl *Planner) inOrder(n, child logical.Node) (Node, error) {
	l, ok := n.(*logical.Lock)
	s, sorts := child.(*logical.Sort)
	if !ok || !sorts || l.Count == math.MaxUint64 || s.First > 0 {
		return nil, nil
	}
	pl.readFirst(s, l.Offset+l.Count)
	p, err := pl.under(false, s.Child)
	if err != nil || !pl.orderedRead(p, s.By, true) {
		return nil, err
	}
	return p, nil
}
