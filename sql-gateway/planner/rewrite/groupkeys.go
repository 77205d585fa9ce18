package rewrite

import (
	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// computeKeys takes the keys out of a grouping that follow from its other ones, such as constants and y+1 beside y: they are computed for each group
// instead of each row.
func (r *Rewriter) computeKeys(n *logical.Aggregate) logical.Node {
	kept := map[*scalar.Column]*scalar.Expr{} // the keys that are columns, as what stands above the grouping sees them
	for i, k := range n.Keys {
		if k.IsCol() && scalar.EqualIsIdentical(k.Col.Type) {
			kept[k.Col] = scalar.Ref(n.KeyCols[i])
		}
	}
	var keys []*scalar.Expr
	var cols []*scalar.Column
	p := &logical.Project{Child: n}
	for i, k := range n.Keys {
		if last := i == len(n.Keys)-1 && len(keys) == 0; last || k.IsCol() || k.IsVolatile() || k.HasEffect() || !followsFrom(k, kept) {
			keys, cols = append(keys, k), append(cols, n.KeyCols[i])
			continue
		}
		p.Exprs, p.Out = append(p.Exprs, k.Substitute(kept)), append(p.Out, n.KeyCols[i])
	}
	if len(p.Out) == 0 || !r.Enabled(optimization.GroupKeyDeferral) {
		return n
	}
	n.Keys, n.KeyCols = keys, cols
	for _, c := range n.Columns() {
		p.Exprs, p.Out = append(p.Exprs, scalar.Ref(c)), append(p.Out, c)
	}
	return r.applied(optimization.GroupKeyDeferral, p)
}

// followsFrom tells expressions of certain columns alone.
func followsFrom(e *scalar.Expr, cols map[*scalar.Column]*scalar.Expr) bool {
	used := scalar.ColumnSet{}
	used.AddColumns(e)
	for c := range used {
		if cols[c] == nil {
			return false
		}
	}
	return true
}
