package physical

import (
	"math"
	"slices"

	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// chooseOrderedPath chooses the access path of the table below a sort of which only the first count rows are needed. If a path in
// the sort's order is cheaper because the scan can stop early, it records that path in pl.first.
func (pl *Planner) chooseOrderedPath(n *logical.Sort, count uint64) {
	s, by := scanBelow(n.Child, n.By)
	if s == nil || NeverHolds(s.Conds) || pl.first[s] != nil && pl.first[s].Offset > 0 {
		return
	}
	if path := pl.FirstPath(s, by, float64(count), pl.ChoosePath(s, true)); path != nil {
		pl.first[s] = path
	}
}

// scanBelow returns the scan below projections, and by expressed over the scan's columns. It returns nil if n is any other plan.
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

// useScanOrder makes the reader in p return its rows in key order, so that no sort is needed (rule sort_elimination). It reports
// whether it did.
//
// Precondition: p is a filtered scan, possibly below projections. Its key order, or the reverse, is by across all partitions, and
// no hint forbids using it. An index lookup qualifies only if first says that just the first rows are needed, because it must sort
// each batch of table rows.
//
//	Sort[id](Reader(Scan(t)))  =>  Reader(Scan[keep order](t))
func (pl *Planner) useScanOrder(p Node, by []logical.OrderItem, first bool) bool {
	var l *Lookup
	r, backward := inKeyOrder(p, by)
	if r == nil && first {
		if l, by = lookupBelow(p, by); l != nil && l.Merged == nil && l.Index.Order == nil {
			if reversed, ok := l.Index.Scan.Path.Direction(l.Table.Scan.Scan, by); ok {
				r, backward = l.Index, reversed
			}
		}
	}
	if r == nil || !ordersPartitions(p, r, l, by) {
		return false
	}
	if may, _ := r.Scan.Scan.Hints.Orders(r.Scan.Path.Index); !may || !pl.Apply(optimization.SortElimination) {
		return false
	}
	r.Order = &scanOrder{Desc: backward}
	r.Scan.Order = r.Order
	if l != nil {
		l.Order = by
	}
	return true
}

// inKeyOrder returns the reader below projections whose key order within each partition is by, or its reverse (backward). It
// returns nil if there is none, or if the reader already keeps an order.
func inKeyOrder(p Node, by []logical.OrderItem) (r *Reader, backward bool) {
	if pr, ok := p.(*Project); ok {
		return inKeyOrder(pr.Child, pr.below(by))
	}
	r, ok := p.(*Reader)
	if !ok || r.Order != nil {
		return nil, false
	}
	switch r.Child.(type) {
	case *Scan, *Select:
	default:
		return nil, false
	}
	if backward, ok = r.Scan.Path.Direction(r.Scan.Scan, by); !ok {
		return nil, false
	}
	return r, backward
}

// ordersPartitions reports whether reader r, which has the order by within each partition, has it overall. by is over the columns
// of l if r is the index of that lookup, and else over those of p.
func ordersPartitions(p Node, r *Reader, l *Lookup, by []logical.OrderItem) bool {
	switch {
	case r.Scan.Path.Pruning == nil:
		return true
	case l != nil:
		return r.Scan.Path.OrdersPartitions(l.Table.Scan.Scan, by)
	}
	_, by = lookupBelow(p, by)
	return r.Scan.Path.OrdersPartitions(r.Scan.Scan, by)
}

// lookupBelow returns the index lookup below projections, and by expressed over its columns. It returns nil if p is any other plan.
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

// sortBelowProjection swaps a top-N sort with the projection below it (rule late_projection). The projection is then evaluated only
// for the rows that remain.
//
// Precondition: the projection is not volatile, and each sort key is a constant, a column that the projection passes through, or a
// distance between vectors, which is then computed again. The sort would not have to copy a document for each of its items.
//
//	TopN[a](Project[a, f(b)](t))  =>  Project[a, f(b)](TopN[a](t))
//
// It returns the projection's new input, without a sort if all keys are constant, and the projection. It returns nil if the rule
// does not apply.
func sortBelowProjection(n *logical.Sort) (logical.Node, *logical.Project) {
	p, ok := n.Child.(*logical.Project)
	if !ok {
		return nil, nil
	}
	s := &logical.Sort{Child: p.Child}
	for _, o := range below(n.By, p.Exprs, p.Out) {
		switch {
		case o.Expr.IsConst():
		case o.Expr.IsCol(), isDistance(o.Expr):
			s.By = append(s.By, o)
		default:
			return nil, nil
		}
	}
	switch {
	case scalar.AnyVolatile(p.Exprs) || readsRepeatedValue(p):
		return nil, nil
	case len(s.By) == 0:
		return p.Child, p
	}
	return s, p
}

// readsRepeatedValue reports whether p has a call that uses a long value which a JSON_TABLE may have repeated.
func readsRepeatedValue(p *logical.Project) bool {
	return slices.ContainsFunc(p.Exprs, func(e *scalar.Expr) bool {
		return !e.IsCol() && slices.ContainsFunc(scalar.SortedColumns(scalar.SetOf().With(e)), logical.IsLong)
	}) && logical.HasJSONTable(p.Child)
}

// pushTopNBelowJoin also applies a top-N to the left side of an outer join (rule top_n_below_join). Every left row occurs in the
// result, so the first count results derive from the first count left rows.
//
// Precondition: the join is a left outer or mark join whose left side has more than count rows. The sort keys are not volatile and
// reference only that side.
//
//	TopN[a.x](LeftJoin(a, b))  =>  TopN[a.x](LeftJoin(TopN[a.x](a), b))
//
// It returns n if the rule does not apply.
func (pl *Planner) pushTopNBelowJoin(n *logical.Sort, count uint64) *logical.Sort {
	j, ok := n.Child.(*logical.Join)
	if !ok || j.Kind != logical.JoinLeft && j.Kind != logical.JoinMark || pl.Estimate(j.Left).Rows <= float64(count) {
		return n
	}
	if pl.locksAny(j) && pl.orderingScan(j, n.By) != nil { // lockedBatches stops sooner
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

// pushTopNBelowUnion pushes a top-N to the readers of each operand of a union (rule top_n_pushdown). It stops at the first operand
// that has a string column with a collation other than the union's.
//
//	TopN(Union(Reader(a), Reader(b)))  =>  TopN(Union(Reader(TopN(a)), Reader(TopN(b))))
func (pl *Planner) pushTopNBelowUnion(u *Union, by []logical.OrderItem, count uint64) {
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
			lower, input := p.below(own), scalar.SetOf(p.Child.Basics().Cols)
			computed := slices.DeleteFunc(slices.Clone(p.Cols), func(c *scalar.Column) bool { return input[c] })
			if slices.ContainsFunc(lower, func(o logical.OrderItem) bool { return o.Expr.Touches(scalar.SetOf(computed)) }) {
				break
			}
			part, own = p.Child, lower
		}
		if rows := part.Basics().Rows; rows > float64(count) {
			pl.pushTopN(part, &logical.Sort{By: own}, count, float64(count))
		}
	}
}

// scaleToLimit lowers the row estimates of a reader's scan and filter, given that only count rows are needed.
func (p *Reader) scaleToLimit(count float64) {
	all := p.Child.Basics().Rows
	if len(p.Joins()) > 0 || !passesRows(p.Child) || all <= count {
		return
	}
	p.Scan.Rows = math.Max(p.Scan.Rows*count/all, 1)
	if s, ok := p.Child.(*Select); ok {
		s.Rows = count
	}
}

// Grows reports whether the reader is an ordered scan of which an unknown number of first rows is needed. It is then run with a
// limit that grows until the consumer is satisfied.
func (p *Reader) Grows() bool {
	switch p.Child.(type) {
	case *Scan, *Select: // a repeated read must return the same first rows
		return p.Order != nil && p.Scan.Path.First > 0 && !scalar.AnyVolatile(p.Scan.Scan.Conds)
	}
	return false
}

// ReadsHalves reports whether the reader keeps the order of a handle that wraps; see access.Path.Wraps.
func (p *Reader) ReadsHalves() bool { return p.Order != nil && p.Scan.Path.Wraps() }

// FirstRows returns the reader's pushed plan with a limit of count rows.
func (p *Reader) FirstRows(count uint64) Node {
	return &Limit{Base: Base{name: "Limit", Cols: p.Child.Basics().Cols, Rows: float64(count)}, Child: p.Child, Count: count}
}

// planFirstRows plans child as an ordered read if it is the sorted input of an operator that drops some rows and stops when it has
// enough: a lock with SKIP LOCKED, or a filter with side effects, each with a LIMIT. It returns nil for other nodes, and if no
// index provides the order.
func (pl *Planner) planFirstRows(n, child logical.Node) (Node, error) {
	var count uint64
	switch n := n.(type) {
	case *logical.Lock:
		if count = n.Expected; n.Count != math.MaxUint64 {
			count = n.Count
		}
	case *logical.Stepwise:
		count = n.Count
	}
	if count == 0 {
		return nil, nil
	}
	_, locks := n.(*logical.Lock)
	if s, _ := scanBelow(child, nil); locks && s != nil && !s.Table.Virtual && !s.Table.Inverted {
		if pl.Enabled(optimization.LimitPushdown) {
			return pl.planAnyRows(child, count)
		}
		return nil, nil
	}
	s, sorts := child.(*logical.Sort)
	switch {
	case sorts && s.First == 0:
		pl.chooseOrderedPath(s, count)
	case !sorts && locks:
		s = &logical.Sort{Child: child}
	default:
		return nil, nil
	}
	p, err := pl.under(false, s.Child)
	if err != nil || sorts && pl.useScanOrder(p, s.By, true) {
		return p, err
	}
	first, err := pl.firstJoinedRows(s.Child, s.By, count, pl.budgetFor(p))
	if first == nil && !sorts {
		return p, err
	}
	return first, err
}

// planAnyRows is planFirstRows for a scan without a sort. It is read in key order all the same, so that its limit can grow.
func (pl *Planner) planAnyRows(n logical.Node, count uint64) (Node, error) {
	pl.noteLimit(n, count)
	p, err := pl.under(false, n)
	if err != nil {
		return nil, err
	}
	keepKeyOrder(p, float64(count))
	return p, nil
}

// keepKeyOrder makes the scan in p a growing read of which about count rows are needed; see Reader.Grows.
func keepKeyOrder(p Node, count float64) {
	for project, ok := p.(*Project); ok; project, ok = p.(*Project) {
		p = project.Child
	}
	if l, ok := p.(*Lookup); ok && l.Merged == nil {
		p = l.Index
	}
	if r, ok := p.(*Reader); ok && r.Prefixes == nil {
		r.Order = &scanOrder{}
		r.Scan.Order, r.Scan.Path.First = r.Order, count
		r.scaleToLimit(count)
		r.Rows = min(r.Rows, count)
	}
}
