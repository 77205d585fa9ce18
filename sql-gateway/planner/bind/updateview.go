package bind

import (
	"slices"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/meta/privilege"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// UPDATE and DELETE can change a base table of a view if each row of the view comes from one row of that table. The plan above
// its scan has only filters, joins, sorts and projections, and the view's plain columns are columns of the scan. The other side of
// an inner join may be anything, such as a grouping.

// updatableScans returns the scans of which each row of n has one row. all is false if n has other sources of rows. As in MySQL,
// an outer join with such a source has no updatable table.
func updatableScans(n logical.Node) (scans []*logical.Scan, all bool) { return sourceScans(n, false) }

// sourceScans is updatableScans that, if anyOuterJoin is set, also returns the tables of those outer joins.
func sourceScans(n logical.Node, anyOuterJoin bool) (scans []*logical.Scan, all bool) {
	var j *logical.Join
	switch n := n.(type) {
	case *logical.Scan:
		if !n.Table.Virtual {
			return []*logical.Scan{n}, true
		}
	case *logical.Select, *logical.Project, *logical.Sort:
		return sourceScans(n.Inputs()[0], anyOuterJoin)
	case *logical.Apply:
		if j = &n.Join; n.Scalar {
			return sourceScans(n.Left, anyOuterJoin)
		}
	case *logical.Join:
		j = n
	}
	if j == nil {
		return nil, false
	}
	if scans, all = sourceScans(j.Left, anyOuterJoin); !j.Kind.RightColumns() {
		return scans, all
	}
	var right []*logical.Scan
	allRight := false
	if _, lateral := n.(*logical.Apply); !lateral || anyOuterJoin {
		right, allRight = sourceScans(j.Right, anyOuterJoin)
	}
	if all = all && allRight; j.Kind == logical.JoinInner || j.Kind == logical.JoinLeft && all || anyOuterJoin {
		return append(scans, right...), all
	}
	return nil, false
}

// baseTables returns the scans of a view as tables of the statement, or nil if the view is not updatable.
func (d *dmlBuilder) baseTables(s *source) []*source {
	if s.view == nil {
		return nil
	}
	if d.views == nil {
		d.views = map[*source][]*source{}
	}
	if found, ok := d.views[s]; ok {
		return found
	}
	var out []*source
	scans, _ := updatableScans(s.view)
	for _, scan := range slices.DeleteFunc(scans, d.b.inMaterializedView) {
		table := *d.b.scans[scan]
		table.alias, table.db, table.viewOf, table.guard = s.alias, s.db, s.viewOf, d.guardThroughViews(&table)
		out = append(out, &table)
	}
	d.views[s] = out
	return out
}

// guardThroughViews returns the guard that leads from the outermost view to the base table t.
func (d *dmlBuilder) guardThroughViews(t *source) *privilege.Guard {
	g := t.guard
	for v := g.Use.View; v != nil; v = v.Use.View {
		view := d.b.viewSources[v]
		g = &privilege.Guard{Table: v.Table, Use: v.Use, Base: g, Columns: map[string]string{}}
		for _, n := range slices.Backward(view.names) {
			if i := slices.Index(t.cols, baseColumn(view.view, n.col)); i >= 0 {
				g.Columns[t.names[i].attr] = n.label
			}
		}
	}
	return g
}

// viewOwner returns the base table and the column offset for a view column that SET assigns.
func (d *dmlBuilder) viewOwner(n *name) (*source, int, error) {
	for _, s := range d.scope.sources {
		if s.view == nil || !slices.Contains(s.names, n) {
			continue
		}
		tables := d.baseTables(s)
		for _, t := range tables {
			i := slices.Index(t.cols, baseColumn(s.view, n.col))
			if i < 0 || t.offsets[i] < 0 {
				continue
			}
			if slices.ContainsFunc(tables, func(other *source) bool { _, changed := d.first[other]; return changed && other != t }) {
				return nil, 0, joinViewError(mysql.ErrViewMultiupdate,
					"Can not modify more than one base table through a join view '%s'", s.viewOf)
			}
			return t, t.offsets[i], nil
		}
		if _, all := updatableScans(s.view); all {
			return nil, 0, sqlerr.New(mysql.ErrNonupdateableColumn, n.label)
		}
	}
	return nil, 0, sqlerr.New(mysql.ErrNonUpdatableTable, n.tableLabel, "UPDATE")
}

// baseColumn follows a column through the projections that copy it, and returns the original.
func baseColumn(n logical.Node, col *scalar.Column) *scalar.Column {
	if p, ok := n.(*logical.Project); ok {
		if i := slices.Index(p.Out, col); i >= 0 && p.Exprs[i].IsCol() {
			col = p.Exprs[i].Col
		}
	}
	inputs := n.Inputs()
	if a, ok := n.(*logical.Apply); ok && a.Scalar { // the result of a scalar subquery is computed
		inputs = inputs[:1]
	}
	for _, in := range inputs {
		col = baseColumn(in, col)
	}
	return col
}

// viewCopies maps each view column that is a copy of a table column in of to that table column.
func (d *dmlBuilder) viewCopies(of scalar.ColumnSet) map[*scalar.Column]*scalar.Expr {
	originals := map[*scalar.Column]*scalar.Expr{}
	for s := range d.views {
		for _, n := range s.names {
			if base := baseColumn(s.view, n.col); base != n.col && of[base] {
				originals[n.col] = scalar.Ref(base)
			}
		}
	}
	return originals
}

// baseInputs returns the columns that col is computed from by the projections of a view.
func baseInputs(view logical.Node, col *scalar.Column) scalar.ColumnSet {
	inputs := scalar.ColumnSet{col: true}
	eachProjection(view, func(p *logical.Project) {
		for c, e := range p.Mapping() {
			if inputs[c] {
				delete(inputs, c)
				inputs.AddColumns(e)
			}
		}
	})
	return inputs
}

// eachProjection visits the projections in n, each before those below it.
func eachProjection(n logical.Node, visit func(*logical.Project)) {
	if p, ok := n.(*logical.Project); ok {
		visit(p)
	}
	for _, in := range n.Inputs() {
		eachProjection(in, visit)
	}
}

// maxViewValueGrowth is the number of nodes by which a level of nested views may inflate the expression of a column.
const maxViewValueGrowth = 1 << 16

// baseExpr expands the columns in e that the projections of a view compute, except for those in keep.
func baseExpr(view logical.Node, e *scalar.Expr, keep []*scalar.Column) (_ *scalar.Expr, err error) {
	eachProjection(view, func(p *logical.Project) {
		m := p.Mapping()
		for _, c := range keep {
			delete(m, c)
		}
		if err == nil && !e.Inflates(m, maxViewValueGrowth) {
			e = e.Substitute(m)
		} else {
			err = sqlerr.NotSupported("evaluating a deeply nested view column for a changed row")
		}
	})
	return e, err
}

// withViewValues replaces the columns of views in value that are computed from assigned columns by their expressions over the
// available ones.
func (d *dmlBuilder) withViewValues(value *scalar.Expr, available, assigned scalar.ColumnSet) (_ *scalar.Expr, err error) {
	used, values := scalar.ColumnSet{}.With(value), map[*scalar.Column]*scalar.Expr{}
	for s := range d.views {
		for _, n := range s.names {
			if !used[n.col] {
				continue
			}
			complete, changed := true, false
			for c := range baseInputs(s.view, n.col) {
				complete, changed = complete && available[c], changed || assigned[c]
			}
			if !complete || !changed {
				continue
			}
			if values[n.col], err = baseExpr(s.view, scalar.Ref(n.col), nil); err != nil {
				return nil, err
			}
		}
	}
	return value.Substitute(values), nil
}

// deleteTarget returns the base table that a DELETE from s changes.
func (d *dmlBuilder) deleteTarget(s *source) (*source, error) {
	if s.scan != nil {
		return s, nil
	}
	tables := d.baseTables(s)
	if len(tables) == 0 {
		return nil, sqlerr.New(mysql.ErrNonUpdatableTable, s.alias, "DELETE")
	}
	if _, all := updatableScans(s.view); all && len(tables) == 1 {
		return tables[0], nil
	}
	return nil, joinViewError(mysql.ErrViewDeleteMergeView, "Can not delete from join view '%s'", s.viewOf)
}

// exposeColumns adds the base table columns cols to the output of the view projections in n.
func exposeColumns(n logical.Node, cols []*scalar.Column) {
	have := scalar.SetOf(n.Columns())
	if !slices.ContainsFunc(cols, func(c *scalar.Column) bool { return !have[c] }) {
		return
	}
	for _, in := range n.Inputs() {
		exposeColumns(in, cols)
	}
	p, ok := n.(*logical.Project)
	if !ok {
		return
	}
	below := scalar.SetOf(p.Child.Columns())
	for _, c := range cols {
		if below[c] && !have[c] {
			have[c] = true
			p.Exprs, p.Out = append(p.Exprs, scalar.Ref(c)), append(p.Out, c)
		}
	}
}
