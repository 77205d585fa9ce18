package rewrite

import (
	"slices"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// Prune drops the columns of n and below that nobody above needs.
func (r *Rewriter) Prune(n logical.Node, needed scalar.ColumnSet) {
	if !r.Enabled(optimization.ColumnPruning) {
		needed = needed.With()
		needed.Add(n.Columns())
	}
	switch n := n.(type) {
	case *logical.Scan:
		pruneScan(n, needed)
	case *logical.Select:
		below := needed.With(n.Conds...)
		r.Prune(n.Child, below)
	case *logical.Project:
		var exprs []*scalar.Expr
		var out []*scalar.Column
		below := scalar.ColumnSet{}
		seen := scalar.ColumnSet{}
		for i, c := range n.Out {
			if needed[c] && !seen[c] {
				seen[c] = true
				exprs, out = append(exprs, n.Exprs[i]), append(out, c)
				below.AddColumns(n.Exprs[i])
			}
		}
		n.Exprs, n.Out = exprs, out
		r.Prune(n.Child, below)
	case *logical.Stepwise:
		r.pruneStepwise(n, needed)
	case *logical.Join:
		n.Needed = needed
		below := needed.With(append(n.On[:len(n.On):len(n.On)], n.NullAware...)...)
		r.Prune(n.Left, below)
		r.Prune(n.Right, below)
	case *logical.Apply:
		n.Needed = needed
		below := needed.With(append(n.On[:len(n.On):len(n.On)], n.NullAware...)...)
		r.Prune(n.Right, below)
		for c := range logical.FreeColumns(n.Right) {
			below[c] = true
		}
		r.Prune(n.Left, below)
	case *logical.Aggregate:
		r.pruneAgg(n, needed)
	case *logical.Sort:
		below := needed.With()
		for _, o := range n.By {
			below.AddColumns(o.Expr)
		}
		r.Prune(n.Child, below)
	case *logical.Window:
		r.pruneWindow(n, needed)
	case *logical.Expand:
		r.Prune(n.Child, needed.With(n.Keys...))
	case *logical.JSONTable:
		r.Prune(n.Child, needed.With(scalar.Ref(n.Doc)))
		n.Dropped = scalar.ColumnSet{}
		for _, c := range n.Child.Columns() {
			n.Dropped[c] = !needed[c]
		}
	case *logical.Precompute:
		r.Prune(n.Child, needed.With(n.Expr))
		n.Dropped = scalar.ColumnSet{}
		for _, c := range n.Operands {
			n.Dropped[c] = !needed[c]
		}
	case *logical.Series:
		r.Prune(n.Child, scalar.SetOf(n.Args[:]))
	case *logical.Union:
		r.pruneUnion(n, needed)
	case *logical.Recursive:
		r.Prune(n.Seed, scalar.SetOf(n.Seed.Columns()))
		r.Prune(n.Step, scalar.SetOf(n.Step.Columns()))
	case *logical.Lock:
		below := needed.With()
		below.Add(n.Needed())
		r.Prune(n.Child, below)
	case *logical.Single:
		if n.Count != nil {
			needed = needed.With(scalar.Ref(n.Count))
		}
		r.Prune(n.Child, needed)
	case *logical.Limit:
		r.Prune(n.Child, needed)
	}
}

func (r *Rewriter) pruneStepwise(n *logical.Stepwise, needed scalar.ColumnSet) {
	var exprs []*scalar.Expr
	var out []*scalar.Column
	below := scalar.ColumnSet{}
	below.AddColumns(n.Conds...)
	for i, e := range n.Exprs {
		if needed[n.Out[i]] || e.HasEffect() {
			exprs, out = append(exprs, e), append(out, n.Out[i])
			below.AddColumns(e)
		}
	}
	n.Exprs, n.Out = exprs, out
	r.Prune(n.Child, below)
}

// pruneScan gives at least one column: rows without columns cannot be counted in every format.
func pruneScan(n *logical.Scan, needed scalar.ColumnSet) {
	read := needed.With(n.Conds...)
	if !slices.ContainsFunc(n.Cols, func(c *scalar.Column) bool { return needed[c] }) {
		counted := columnToCount(n, read)
		needed, read[counted] = scalar.SetOf([]*scalar.Column{counted}), true
	}
	var cols, out []*scalar.Column
	var offsets []int
	for i, c := range n.Cols {
		if read[c] {
			cols, offsets = append(cols, c), append(offsets, n.Offsets[i])
		}
		if needed[c] {
			out = append(out, c)
		}
	}
	if len(cols) < len(n.Cols) {
		optimization.ColumnPruning.Applied()
	}
	n.Cols, n.Offsets, n.Out = cols, offsets, out
}

// columnToCount is the column that rows come with of which nobody wants any, the cheapest to read: one that conditions are about, or of the
// handle, which each index has. Strings come last: few can be read back from an index.
func columnToCount(n *logical.Scan, read scalar.ColumnSet) *scalar.Column {
	if n.Table.Files != nil { // the last column costs nothing, if it is still there; see schema.FileSet
		if i := slices.IndexFunc(n.Cols, func(c *scalar.Column) bool { return read[c] }); i >= 0 {
			return n.Cols[i]
		}
		return n.Cols[len(n.Cols)-1]
	}
	handle := n.Table.HandleColumns()
	best, least := n.Cols[0], 4
	for i, c := range n.Cols {
		rank := 2
		switch {
		case column.KindOf(c.Type) == column.Bytes:
			rank = 3
		case read[c]:
			rank = 0
		case n.Offsets[i] < 0 || slices.Contains(handle, n.Offsets[i]):
			rank = 1
		}
		if rank < least {
			best, least = c, rank
		}
	}
	return best
}

func (r *Rewriter) pruneAgg(n *logical.Aggregate, needed scalar.ColumnSet) {
	r.eliminateGroupKeys(n, needed)
	var aggs []*logical.AggFunc
	for _, f := range n.Aggs {
		if needed[f.Out] {
			aggs = append(aggs, f)
		}
	}
	if len(aggs) == 0 && len(n.Keys) == 0 && len(n.Aggs) > 0 {
		aggs = n.Aggs[:1]
	}
	below := scalar.ColumnSet{}
	below.AddColumns(n.Keys...)
	for _, f := range aggs {
		below.AddColumns(f.Args...)
		for _, o := range f.OrderBy {
			below.AddColumns(o.Expr)
		}
	}
	n.Aggs = aggs
	r.Prune(n.Child, below)
}

func (r *Rewriter) pruneUnion(n *logical.Union, needed scalar.ColumnSet) {
	var keep []int
	for i, c := range n.Out {
		if needed[c] {
			keep = append(keep, i)
		}
	}
	if len(keep) == 0 {
		keep = []int{0}
	}
	out := make([]*scalar.Column, len(keep))
	for k, i := range keep {
		out[k] = n.Out[i]
	}
	for ci, c := range n.Children {
		if p, ok := c.(*logical.Project); ok && len(keep) == len(p.Out) { // as it was left here before
			below := scalar.ColumnSet{}
			below.AddColumns(p.Exprs...)
			r.Prune(p.Child, below)
			continue
		}
		cols := c.Columns()
		p := &logical.Project{Child: c}
		for _, i := range keep {
			p.Exprs, p.Out = append(p.Exprs, scalar.Ref(cols[i])), append(p.Out, cols[i])
		}
		r.Prune(c, scalar.SetOf(p.Out))
		n.Children[ci] = p
	}
	n.Out = out
}

// HoistProjections moves projections out of the way: below an aggregation they are restated in its expressions, below
// ORDER BY ... LIMIT they are computed for the rows that remain.
func (r *Rewriter) HoistProjections(n logical.Node) logical.Node {
	logical.MapInputs(n, r.HoistProjections)
	switch n := n.(type) {
	case *logical.Aggregate:
		for {
			p, ok := n.Child.(*logical.Project)
			if !ok || !r.mergesInto(n, p, maxPushdownGrowth) || !r.Apply(optimization.ProjectionMerge) {
				return r.deferGroupKeys(n)
			}
			restateAgg(n, p)
		}
	case *logical.Limit:
		s, ok := n.Child.(*logical.Sort)
		if !ok {
			return n
		}
		p, ok := s.Child.(*logical.Project)
		if !ok || !r.mergesInto(s, p, maxPushdownGrowth) || !r.Apply(optimization.LateProjection) {
			return n
		}
		m := p.Mapping()
		by := make([]logical.OrderItem, len(s.By))
		for i, o := range s.By {
			by[i] = logical.OrderItem{Expr: o.Expr.Substitute(m), Desc: o.Desc}
		}
		return &logical.Project{Exprs: p.Exprs, Out: p.Out,
			Child: &logical.Limit{Offset: n.Offset, Count: n.Count, Found: n.Found, Child: &logical.Sort{Child: p.Child, By: by}}}
	case *logical.Project:
		if p, ok := n.Child.(*logical.Project); ok && r.mergesInto(n, p, maxMergeGrowth) && r.Apply(optimization.ProjectionMerge) {
			m := p.Mapping()
			for i, e := range n.Exprs {
				n.Exprs[i] = e.Substitute(m)
			}
			n.Child = p.Child
		}
	case *logical.Lock: // as without the lock, an operator above may guard an expression that can fail
		p, ok := n.Child.(*logical.Project)
		if ok && !r.CanSpeculateAll(p.Exprs) && !scalar.AnyVolatile(p.Exprs) && !computesAny(p, n.Needed()) &&
			r.Apply(optimization.ProjectionMerge) {
			n.Child, p.Child = p.Child, n
			return p
		}
	}
	return n
}

// computesAny reports whether p computes one of cols instead of passing it on. An anti join that has replaced an outer join
// computes the NULL handles of its right side.
func computesAny(p *logical.Project, cols []*scalar.Column) bool {
	computed := p.Mapping()
	return slices.ContainsFunc(cols, func(c *scalar.Column) bool { return computed[c] != nil })
}

func restateAgg(n *logical.Aggregate, p *logical.Project) {
	m := p.Mapping()
	for i, k := range n.Keys {
		n.Keys[i] = k.Substitute(m)
	}
	for i, f := range n.Aggs {
		c := *f
		c.Args = make([]*scalar.Expr, len(f.Args))
		for k, a := range f.Args {
			c.Args[k] = a.Substitute(m)
		}
		c.OrderBy = nil
		for _, o := range f.OrderBy {
			c.OrderBy = append(c.OrderBy, logical.OrderItem{Expr: o.Expr.Substitute(m), Desc: o.Desc})
		}
		n.Aggs[i] = &c
	}
	n.Child = p.Child
}
