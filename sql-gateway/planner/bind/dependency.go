package bind

import (
	"slices"

	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// determined reports whether the keys of a grouping determine a column: rows that agree in the keys agree in it, too.
func (g *grouping) determined(col *scalar.Column) bool {
	var all dependencies
	all.gather(g.agg.Child)
	known := logical.FreeColumns(g.agg.Child) // outer references are constants
	known.Add(g.agg.KeyCols)                  // of a rollup not the tables' columns: these determine nothing
	return all.determine(known, col)
}

// dropDetermined groups by as few keys as tell the groups apart, a table's primary key often: what they determine becomes a FIRST aggregate, and is
// neither hashed nor compared.
func (g *grouping) dropDetermined() {
	if g.expand != nil || slices.ContainsFunc(g.agg.Aggs, func(f *logical.AggFunc) bool { return f.Distinct }) {
		return
	}
	var all dependencies
	if len(g.agg.Keys) > 1 {
		all.gather(g.agg.Child)
		all.list = slices.DeleteFunc(all.list, func(d dependency) bool { return d.loose })
	}
	for i := len(g.agg.Keys) - 1; i >= 0 && len(g.agg.Keys) > 1; i-- {
		key, col := g.agg.Keys[i], g.agg.KeyCols[i]
		others := slices.Delete(slices.Clone(g.agg.KeyCols), i, i+1)
		if !key.IsCol() || key.Col != col || !all.determine(scalar.SetOf(others), col) {
			continue
		}
		g.agg.Keys, g.agg.KeyCols = slices.Delete(g.agg.Keys, i, i+1), others
		g.agg.Aggs = append(g.agg.Aggs, logical.FirstRow(col))
	}
}

// determine reports whether rows that agree in the known columns, a set that grows, agree in another.
func (d *dependencies) determine(known scalar.ColumnSet, col *scalar.Column) bool {
	for grown := true; grown && !known[col]; {
		grown = false
		for _, d := range d.list {
			if !known[d.to] && d.holds(known) {
				known[d.to], grown = true, true
			}
		}
	}
	return known[col]
}

// dependency says that rows that agree in the columns from agree in the column to.
type dependency struct {
	from []*scalar.Column
	to   *scalar.Column
	// nullSafe is set if the dependency also holds among rows that an outer join fills with NULLs.
	nullSafe bool
	// loose is set if the dependency satisfies ONLY_FULL_GROUP_BY but may not hold, so that no key may be dropped for it.
	loose bool
}

func (d dependency) holds(known scalar.ColumnSet) bool {
	return !slices.ContainsFunc(d.from, func(c *scalar.Column) bool { return !known[c] })
}

// dependencies are those between the columns of a plan.
type dependencies struct {
	list []dependency
	// refused are the columns whose NULLs do not pass the conditions above.
	refused scalar.ColumnSet
	// conds are the conditions above, which all rows that count satisfy.
	conds []*scalar.Expr
}

// add adds a dependency like dep for each column of to.
func (d *dependencies) add(dep dependency, to ...*scalar.Column) {
	for _, dep.to = range to {
		d.list = append(d.list, dep)
	}
}

// computed adds that the columns of e determine col, which equals e. A function may distinguish values that compare equal.
func (d *dependencies) computed(e *scalar.Expr, col *scalar.Column) {
	from := columnsOf(e)
	copied := e.IsCol() && e.HasOwnCollation()
	d.add(dependency{from: from, nullSafe: copied, loose: !copied && slices.ContainsFunc(from, hasVariants)}, col)
}

// hasVariants reports whether values of a column may be equal without being identical, as 'a' and 'A' or 0 and -0 are.
func hasVariants(c *scalar.Column) bool {
	class := scalar.EvalOf(c.Type)
	return class == scalar.EvalString || class == scalar.EvalReal || class == scalar.EvalJSON
}

// refuse notes the columns that cannot be NULL where the conditions hold. As in MySQL it is those that a condition is about, and not those
// that it computes with.
func (d *dependencies) refuse(conds []*scalar.Expr) {
	if d.refused == nil {
		d.refused = scalar.ColumnSet{}
	}
	d.conds = append(d.conds, conds...)
	for _, c := range conds {
		for _, col := range subjects(c) {
			if scalar.RejectsNull(c, scalar.SetOf([]*scalar.Column{col})) {
				d.refused[col] = true
			}
		}
	}
}

// subjects are the columns that a condition compares as they are.
func subjects(c *scalar.Expr) (cols []*scalar.Column) {
	for c.Name == "not" || c.Name == "istrue" || c.Name == "istrue_with_null" || isNotBetween(c) {
		c = c.Args[0]
	}
	for _, e := range append([]*scalar.Expr{c}, c.Args...) {
		for e.Name == "cast" {
			e = e.Args[0]
		}
		if e.IsCol() {
			cols = append(cols, e.Col)
		}
	}
	return cols
}

// isNotBetween reports whether a condition is what NOT BETWEEN becomes.
func isNotBetween(c *scalar.Expr) bool {
	return c.Name == "or" && c.Args[0].Name == "lt" && c.Args[1].Name == "gt" && scalar.SameExpr(c.Args[0].Args[0], c.Args[1].Args[0])
}

// gather collects what holds for the rows of a node.
func (d *dependencies) gather(n logical.Node) {
	switch n := n.(type) {
	case *logical.Scan:
		d.keys(n)
	case *logical.Select:
		d.refuse(n.Conds)
		d.gather(n.Child)
		d.equalities(n.Conds)
	case *logical.Project:
		d.project(n)
	case *logical.Join:
		d.join(n)
	case *logical.Apply:
		d.apply(n)
	case *logical.Aggregate:
		d.gather(n.Child)
		for _, f := range n.Aggs {
			d.add(dependency{from: n.KeyCols}, f.Out)
		}
	case *logical.Shared:
		d.shared(n)
	case *logical.Sort, *logical.Limit, *logical.Window:
		d.gather(n.Inputs()[0])
	}
}

func (d *dependencies) project(n *logical.Project) {
	for i, e := range n.Exprs {
		if e.IsCol() && d.refused[n.Out[i]] {
			d.refused[e.Col] = true
		}
	}
	d.gather(n.Child)
	for i, e := range n.Exprs {
		if !e.IsVolatile() {
			d.computed(e, n.Out[i])
			if e.IsCol() {
				d.add(dependency{from: n.Out[i : i+1], nullSafe: true, loose: !e.HasOwnCollation()}, e.Col)
			}
		}
	}
}

// apply: the dependencies of the right side hold among the rows for one value of its outer references. These determine the result
// of a subquery.
func (d *dependencies) apply(n *logical.Apply) {
	d.gather(n.Left)
	if !n.Kind.RightColumns() || logical.IsVolatile(n.Right) {
		return
	}
	outer := scalar.SortedColumns(logical.FreeColumns(n.Right))
	if n.Single || logical.AtMostOneRow(n.Right) {
		d.add(dependency{from: outer, loose: true}, n.Right.Columns()...)
	}
	first := len(d.list)
	d.gather(n.Right)
	for i := range d.list[first:] {
		dep := &d.list[first+i]
		if dep.loose = true; !dep.nullSafe {
			dep.from = slices.Concat(dep.from, outer)
		}
	}
}

// shared: each use of a query has columns of its own, those that stay inside included.
func (d *dependencies) shared(n *logical.Shared) {
	var inner dependencies
	inner.gather(n.Q.Node)
	out := make(map[*scalar.Column]*scalar.Column, len(n.Out))
	for i, c := range n.Q.Cols {
		out[c] = n.Out[i]
	}
	own := func(c *scalar.Column) *scalar.Column {
		if out[c] == nil {
			out[c] = new(scalar.Column)
		}
		return out[c]
	}
	for _, dep := range inner.list {
		from := make([]*scalar.Column, len(dep.from))
		for i, c := range dep.from {
			from[i] = own(c)
		}
		dep.from = from
		d.add(dep, own(dep.to))
	}
}

// keys: a unique key whose columns are never NULL determines its table's row.
func (d *dependencies) keys(s *logical.Scan) {
	add := func(offsets []int) {
		from := make([]*scalar.Column, len(offsets))
		for i, off := range offsets {
			if from[i] = s.ColumnAt(off); from[i] == nil {
				return
			}
		}
		d.add(dependency{from: from, nullSafe: true}, s.Cols...)
	}
	if handle := s.Table.HandleColumns(); len(handle) > 0 {
		add(handle)
	}
	for _, ix := range s.Table.Indexes {
		if offsets := d.uniqueColumns(s, ix); offsets != nil {
			add(offsets)
		}
	}
}

func (d *dependencies) uniqueColumns(s *logical.Scan, ix *schema.Index) (offsets []int) {
	if !ix.Unique && !ix.Primary {
		return nil
	}
	for _, c := range ix.Columns {
		if c.Length >= 0 || !scalar.NotNull(s.Table.Columns[c.Offset].Type) && !d.refused[s.ColumnAt(c.Offset)] {
			return nil
		}
		offsets = append(offsets, c.Offset)
	}
	return offsets
}

// equalities that hold for all rows: equal columns determine each other, and a constant is the same everywhere.
func (d *dependencies) equalities(conds []*scalar.Expr) {
	for _, c := range conds {
		for side, e := range equated(c) {
			if e.IsCol() && e.HasOwnCollation() {
				d.computed(c.Args[1-side], e.Col)
			}
		}
	}
}

// equated are the two sides of an equality; none of another condition.
func equated(c *scalar.Expr) []*scalar.Expr {
	if info, ok := scalar.CmpOpOf(c.Sig); !ok || c.Kind != scalar.KindFunc || info.Op != scalar.CmpEQ {
		return nil
	}
	return c.Args
}

// join: the right side of an outer join is determined by the left columns that decide whether there is a match. An outer join is
// an inner one if a condition above rejects its unmatched rows.
func (d *dependencies) join(n *logical.Join) {
	kind, right := n.Kind, scalar.SetOf(n.Right.Columns())
	if kind == logical.JoinLeft && slices.ContainsFunc(d.conds, func(c *scalar.Expr) bool { return scalar.RejectsNull(c, right) }) {
		kind = logical.JoinInner
	}
	if kind == logical.JoinInner || kind == logical.JoinSemi {
		d.refuse(n.On)
	}
	switch kind {
	case logical.JoinInner:
		d.gather(n.Left)
		d.gather(n.Right)
		d.equalities(n.On)
	case logical.JoinFull:
		d.nullable(n.Left)
		d.nullable(n.Right)
	case logical.JoinLeft:
		d.gather(n.Left)
		d.refuse(n.On) // only now: the condition does not filter the left side
		d.nullable(n.Right)
		d.matches(n.On, right)
	default:
		d.gather(n.Left)
	}
}

// nullable gathers the dependencies of a side that an outer join fills with NULLs.
func (d *dependencies) nullable(n logical.Node) {
	first := len(d.list)
	d.gather(n)
	for i := first; i < len(d.list); i++ {
		d.list[i].loose = d.list[i].loose || !d.list[i].nullSafe
	}
}

// matches adds that the left columns of an outer join's condition determine the right columns that it equates with them.
func (d *dependencies) matches(on []*scalar.Expr, right scalar.ColumnSet) {
	from := slices.DeleteFunc(scalar.SortedColumns(scalar.ColumnSet{}.With(on...)), func(c *scalar.Column) bool { return right[c] })
	loose := scalar.AnyVolatile(on) || slices.ContainsFunc(from, hasVariants)
	for _, c := range on {
		for side, e := range equated(c) {
			if e.IsCol() && right[e.Col] && e.HasOwnCollation() && !c.Args[1-side].Touches(right) {
				d.add(dependency{from: from, loose: loose}, e.Col)
			}
		}
	}
}

func columnsOf(e *scalar.Expr) []*scalar.Column {
	used := scalar.ColumnSet{}
	used.AddColumns(e)
	return scalar.SortedColumns(used)
}
