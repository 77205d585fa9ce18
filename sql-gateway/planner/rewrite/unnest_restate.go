package rewrite

import (
	"math"
	"slices"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// restate gives the rows of a part of the subquery for all values; nil if there is no way. The part stays as it is.
func (u *unnesting) restate(n logical.Node) *perValue {
	if !correlatedWith(n, u.outer) {
		return nil
	}
	switch n := n.(type) {
	case *logical.Select:
		return u.filtered(n.Child, n.Conds)
	case *logical.Project:
		return u.projected(n)
	case *logical.Aggregate:
		if len(n.Keys) == 0 {
			return u.totals(n)
		}
		return u.grouped(n)
	case *logical.Sort:
		return u.sorted(n)
	case *logical.Window:
		return u.windowed(n)
	case *logical.Limit:
		return u.limited(n)
	case *logical.Union:
		return u.united(n)
	case *logical.Join:
		return u.paired(n)
	}
	return nil
}

// over restates expressions over rows that have the domain's columns.
func (u *unnesting) over(rows *perValue, list []*scalar.Expr) []*scalar.Expr {
	m := make(map[*scalar.Column]*scalar.Expr, len(u.refs))
	for i, c := range u.refs {
		m[c] = scalar.Ref(rows.cols[i])
	}
	return substituteAll(list, m)
}

func (u *unnesting) orderOver(rows *perValue, by []logical.OrderItem) []logical.OrderItem {
	by = slices.Clone(by)
	for i, o := range by {
		by[i].Expr = u.over(rows, []*scalar.Expr{o.Expr})[0]
	}
	return by
}

func (u *unnesting) filtered(child logical.Node, conds []*scalar.Expr) *perValue {
	rows := u.restate(child)
	if !correlatedWith(child, u.outer) {
		rows = u.withDomain(child, conds)
	}
	if rows == nil {
		return nil
	}
	return &perValue{logical.NewSelect(rows.Node, u.over(rows, conds)), rows.cols}
}

func (u *unnesting) projected(n *logical.Project) *perValue {
	rows := u.restate(n.Child)
	if rows == nil {
		return nil
	}
	return u.project(rows, n.Exprs, n.Out)
}

// project computes columns beside those of the domain. One that is an outer column as it is would be on both sides of the join: nil.
func (u *unnesting) project(rows *perValue, exprs []*scalar.Expr, out []*scalar.Column) *perValue {
	if slices.ContainsFunc(out, func(c *scalar.Column) bool { return u.outer[c] }) {
		return nil
	}
	return &perValue{&logical.Project{Child: rows.Node, Exprs: slices.Concat(u.over(rows, exprs), refsOf(rows.cols)), Out: slices.Concat(out, rows.cols)}, rows.cols}
}

// grouped has no group for a value without rows.
func (u *unnesting) grouped(n *logical.Aggregate) *perValue {
	u.first = len(n.Keys) == 0 && !slices.ContainsFunc(n.Aggs, func(f *logical.AggFunc) bool { return f.Tp != tipb.ExprType_Min && f.Tp != tipb.ExprType_Max })
	rows := u.restate(n.Child)
	if rows == nil || slices.ContainsFunc(n.Columns(), func(c *scalar.Column) bool { return u.outer[c] }) {
		return nil
	}
	out := &logical.Aggregate{Child: rows.Node, Keys: slices.Concat(u.over(rows, n.Keys), refsOf(rows.cols)), KeyCols: slices.Concat(n.KeyCols, rows.cols)}
	for _, f := range n.Aggs {
		own := *f
		own.Args, own.OrderBy = u.over(rows, f.Args), u.orderOver(rows, f.OrderBy)
		out.Aggs = append(out.Aggs, &own)
	}
	return &perValue{out, rows.cols}
}

// totals has a row for each value.
func (u *unnesting) totals(n *logical.Aggregate) *perValue {
	all := u.domain()
	if all.Node = u.joinTotals(all.Node, all.cols, nil, n); all.Node == nil {
		return nil
	}
	return all
}

func (u *unnesting) sorted(n *logical.Sort) *perValue {
	rows := u.restate(n.Child)
	if rows == nil {
		return nil
	}
	by := &logical.Window{Partition: refsOf(rows.cols), Order: u.orderOver(rows, n.By)}
	return &perValue{&logical.Sort{Child: rows.Node, By: by.SortItems()}, rows.cols}
}

func (u *unnesting) windowed(n *logical.Window) *perValue {
	child := n.Child
	if s, ok := child.(*logical.Sort); ok && len(n.SortItems()) > 0 {
		child = s.Child
	}
	u.first = false
	rows := u.restate(child)
	if rows == nil || n.Frame != nil && n.Frame.HasValues() {
		return nil
	}
	w := &logical.Window{Partition: slices.Concat(refsOf(rows.cols), u.over(rows, n.Partition)), Order: u.orderOver(rows, n.Order), Frame: n.Frame}
	for _, f := range n.Funcs {
		own := *f
		own.Args = u.over(rows, f.Args)
		w.Funcs = append(w.Funcs, &own)
	}
	w.Child = &logical.Sort{Child: rows.Node, By: w.SortItems()}
	return &perValue{w, rows.cols}
}

// limited numbers the rows of each value in the order of the sort below, and keeps those between the bounds.
func (u *unnesting) limited(n *logical.Limit) *perValue {
	if p, ok := n.Child.(*logical.Project); ok {
		return u.projected(&logical.Project{Child: &logical.Limit{Child: p.Child, Offset: n.Offset, Count: n.Count}, Exprs: p.Exprs, Out: p.Out})
	}
	child, by := n.Child, []logical.OrderItem(nil)
	if s, ok := child.(*logical.Sort); ok {
		child, by = s.Child, s.By
	} else if hasSort(child) { // whose order the rows may still have
		return nil
	}
	u.first = true
	rows := u.restate(child)
	if rows == nil || n.Offset > math.MaxInt32 || n.Count > math.MaxInt32 {
		return nil
	}
	number := &logical.WindowFunc{Tp: tipb.ExprType_RowNumber, Name: "row_number", Out: u.NewColumn(countType(), "")}
	w := &logical.Window{Partition: refsOf(rows.cols), Order: u.orderOver(rows, by), Funcs: []*logical.WindowFunc{number}}
	w.Child = &logical.Sort{Child: rows.Node, By: w.SortItems()}
	c := calculation{Rewriter: u.Rewriter}
	bounds := []*scalar.Expr{c.compare(scalar.CmpLE, scalar.Ref(number.Out), scalar.IntConst(int64(n.Offset+n.Count)))}
	if n.Offset > 0 {
		bounds = append(bounds, c.compare(scalar.CmpGT, scalar.Ref(number.Out), scalar.IntConst(int64(n.Offset))))
	}
	if c.err != nil {
		return nil
	}
	return &perValue{logical.NewSelect(w, bounds), rows.cols}
}

func hasSort(n logical.Node) bool {
	_, ok := n.(*logical.Sort)
	return ok || slices.ContainsFunc(n.Inputs(), hasSort)
}

func (u *unnesting) united(n *logical.Union) *perValue {
	cols := u.domainColumns()
	out := &logical.Union{Out: slices.Concat(n.Out, cols)}
	for _, c := range n.Children {
		rows := u.restate(c)
		if rows != nil {
			rows = u.project(rows, refsOf(c.Columns()), c.Columns())
		}
		if rows == nil {
			return nil
		}
		out.Children = append(out.Children, rows.Node)
	}
	return &perValue{out, cols}
}

// paired joins rows of the same value, where both sides depend on it.
func (u *unnesting) paired(n *logical.Join) *perValue {
	j, inner := *n, n.Kind == logical.JoinInner
	onLeft, onRight := correlatedWith(n.Left, u.outer), correlatedWith(n.Right, u.outer)
	switch {
	case n.Kind == logical.JoinFull || !onLeft && !inner:
		return nil
	case !onLeft && !onRight:
		j.On = slices.DeleteFunc(slices.Clone(n.On), func(c *scalar.Expr) bool { return c.Touches(u.outer) })
		return u.filtered(&j, slices.DeleteFunc(slices.Clone(n.On), func(c *scalar.Expr) bool { return !c.Touches(u.outer) }))
	case !onLeft:
		j.Left, j.Right, onRight = n.Right, n.Left, false
	}
	rows := u.restate(j.Left)
	if rows == nil {
		return nil
	}
	j.Left, j.On, j.NullAware = rows.Node, u.over(rows, n.On), u.over(rows, n.NullAware)
	if onRight {
		right := u.restate(j.Right)
		same := u.sameValues(rows.cols, right)
		if same == nil {
			return nil
		}
		j.Right, j.On = right.Node, append(j.On, same...)
	}
	return &perValue{&j, rows.cols}
}
