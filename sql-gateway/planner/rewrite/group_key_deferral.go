package rewrite

import (
	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// deferGroupKeys moves group keys that are functions of other keys into a projection above the aggregation (rule
// group_key_deferral). They are then evaluated once per group instead of once per row.
//
// Precondition: the key is a non-volatile expression without side effects. It is constant, or references only columns that are keys
// themselves and whose equal values are identical. At least one key always remains.
//
//	Aggregate[y, y + 1; COUNT(*)](t)  =>  Project[y + 1, *](Aggregate[y; COUNT(*)](t))
//
// It returns n if the rule does not apply.
func (r *Rewriter) deferGroupKeys(n *logical.Aggregate) logical.Node {
	kept := map[*scalar.Column]*scalar.Expr{} // maps each plain key column to its output column
	for i, k := range n.Keys {
		if k.IsCol() && scalar.EqualIsIdentical(k.Col.Type) {
			kept[k.Col] = scalar.Ref(n.KeyCols[i])
		}
	}
	var keys []*scalar.Expr
	var cols []*scalar.Column
	p := &logical.Project{Child: n}
	for i, k := range n.Keys {
		if last := i == len(n.Keys)-1 && len(keys) == 0; last || k.IsCol() || k.IsVolatile() || k.HasEffect() || !dependsOnlyOn(k, kept) {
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

// dependsOnlyOn reports whether all columns of e are keys of cols.
func dependsOnlyOn(e *scalar.Expr, cols map[*scalar.Column]*scalar.Expr) bool {
	used := scalar.ColumnSet{}
	used.AddColumns(e)
	for c := range used {
		if cols[c] == nil {
			return false
		}
	}
	return true
}
