package rewrite

import (
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// unnestJSON replaces an apply of JSON_TABLE with one JSONTable operator that reads the document from each outer row (rule
// json_table_unnesting).
//
// Precondition: the apply is an inner or left join without conditions, and its right side is a JSONTable over a single,
// non-volatile document expression.
//
//	Apply(t, JSONTable(Project[t.doc](Values)))  =>  JSONTable(Project[t.doc, t.*](t))
//
// It returns nil if the rule does not apply.
func unnestJSON(a *logical.Apply) logical.Node {
	right := a.Right
	if s, ok := right.(*logical.Select); ok && len(dedup(s.Conds)) == 0 { // ON TRUE
		right = s.Child
	}
	t, ok := right.(*logical.JSONTable)
	if !ok || t.Outer || !a.Kind.RightColumns() || a.Single || a.Failure != nil || len(a.On)+len(a.NullAware) > 0 {
		return nil
	}
	doc, ok := t.Child.(*logical.Project)
	if !ok || len(doc.Child.Columns()) > 0 || doc.Exprs[0].IsVolatile() {
		return nil
	}
	if unit, ok := doc.Child.(*logical.Values); !ok || len(unit.Rows) != 1 {
		return nil
	}
	p := &logical.Project{Child: a.Left, Exprs: doc.Exprs[:1:1], Out: doc.Out[:1:1]}
	seen := scalar.ColumnSet{}
	for _, c := range a.Left.Columns() {
		if !seen[c] {
			seen[c] = true
			p.Exprs, p.Out = append(p.Exprs, scalar.Ref(c)), append(p.Out, c)
		}
	}
	t.Child, t.Outer = p, a.Kind == logical.JoinLeft
	return t
}

// pushJSON is predicate pushdown for JSON_TABLE. Non-volatile predicates that reference none of its columns move below it.
//
//	Select[t.a > 1](JSONTable(t))  =>  JSONTable(Select[t.a > 1](t))
func (r *Rewriter) pushJSON(n *logical.JSONTable, preds []*scalar.Expr) (logical.Node, error) {
	made := scalar.SetOf(n.Out)
	var below, above []*scalar.Expr
	for _, p := range preds {
		if p.Touches(made) || p.IsVolatile() {
			above = append(above, p)
		} else {
			below = append(below, p)
		}
	}
	child, err := r.Push(n.Child, below)
	n.Child = child
	return logical.NewSelect(n, dedup(above)), err
}
