package rewrite

import (
	"slices"

	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// columnsTimes is how many rows there must be for each combination of the columns that texts are made of.
const columnsTimes = 32

// groupColumns groups by the columns that keys make texts of, if these have few values, and the groups again by the texts: GROUP BY DATE_FORMAT(day, '%Y-%m')
// makes a text for each day, and not for each row. It returns nil where that is no gain.
func (r *Rewriter) groupColumns(a *logical.Aggregate) logical.Node {
	if scalar.AnyVolatile(a.Keys) || slices.ContainsFunc(a.Aggs, func(f *logical.AggFunc) bool { return !addsUp(f) }) {
		return nil
	}
	below, cols := r.Estimate(a.Child), scalar.SortedColumns(usedOf(a.Child, nil, a.Keys))
	unsuitable := func(c *scalar.Column) bool { return below.NdvOf(c) == 0 || !scalar.EqualIsIdentical(c.Type) }
	if below.Rows < r.MinRows(firstLeast) || len(cols) == 0 || slices.ContainsFunc(cols, unsuitable) {
		return nil
	}
	first := &logical.Aggregate{Child: a.Child, Keys: refsOf(cols), KeyCols: cols}
	args := make([]*scalar.Expr, len(a.Aggs))
	for i, f := range a.Aggs {
		args[i] = r.shared(first, f.Tp, f.Name, f.Args[0], f.Out.Type)
	}
	if groups := r.Estimate(first).Rows; groups > firstCached || groups*r.MinRows(columnsTimes) > below.Rows {
		return nil
	}
	out, err := r.addUp(a, first, a.Keys, args)
	if err != nil {
		return nil
	}
	return out
}

func makesText(k *scalar.Expr) bool {
	return k.Kind == scalar.KindFunc && scalar.EvalOf(k.Type) == scalar.EvalString
}
