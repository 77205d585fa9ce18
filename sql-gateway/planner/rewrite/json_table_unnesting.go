package rewrite

import (
	"slices"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// unnestJSON replaces an apply of JSON_TABLE with one JSONTable operator that reads the document from each outer row (rule
// json_table_unnesting).
//
// Precondition: the apply is an inner join without conditions, and its right side is a JSONTable over a single, non-volatile
// document expression.
//
//	Apply(t, JSONTable(Project[t.doc](Values)))  =>  JSONTable(Project[t.doc, t.*](t))
//
// It returns nil if the rule does not apply.
func unnestJSON(a *logical.Apply) logical.Node {
	t, ok := a.Right.(*logical.JSONTable)
	if !ok || a.Kind != logical.JoinInner || len(a.On)+len(a.NullAware) > 0 {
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
	t.Child = p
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

// extractEarly moves JSON_EXTRACT calls of a projection or an aggregation, and of the filters below it, below JSON_TABLE (rule
// early_projection). A document is then not repeated in each row that is extracted from it. It changes n in place.
//
// Precondition: the call has a JSON column of the input of JSON_TABLE and one valid path without wildcards, so it cannot fail.
//
//	Project[t.doc->'$.name', j.x](JSONTable(Project[t.doc](t)))
//	=>  Project[c, j.x](JSONTable(Project[t.doc, t.doc->'$.name' AS c](t)))
func (r *Rewriter) extractEarly(n logical.Node) {
	var filters []*logical.Select
	below := n.Inputs()[0]
	for s, ok := below.(*logical.Select); ok; s, ok = below.(*logical.Select) {
		filters, below = append(filters, s), s.Child
	}
	t, ok := below.(*logical.JSONTable)
	if !ok {
		return
	}
	p, ok := t.Child.(*logical.Project)
	if !ok || scalar.AnyVolatile(p.Exprs) {
		return
	}
	move := func(e *scalar.Expr) *scalar.Expr {
		if e.Kind != scalar.KindFunc || e.Sig != tipb.ScalarFuncSig_JsonExtractSig || len(e.Args) != 2 || !e.Args[0].IsCol() ||
			scalar.EvalOf(e.Args[0].Col.Type) != scalar.EvalJSON || !slices.Contains(p.Out, e.Args[0].Col) ||
			!e.Args[1].IsConst() || !e.Args[1].Is(isDefinitePath) || !r.Apply(optimization.EarlyProjection) {
			return e
		}
		col := r.ColumnOf(e)
		p.Exprs, p.Out = append(slices.Clip(p.Exprs), e.Substitute(p.Mapping())), append(slices.Clip(p.Out), col)
		return scalar.Ref(col)
	}
	moved := func(list []*scalar.Expr) []*scalar.Expr {
		out := make([]*scalar.Expr, len(list))
		for i, e := range list {
			out[i] = e.Rewrite(move)
		}
		return out
	}
	for _, s := range filters {
		s.Conds = moved(s.Conds)
	}
	switch n := n.(type) {
	case *logical.Project:
		n.Exprs = moved(n.Exprs)
	case *logical.Aggregate:
		n.Keys = moved(n.Keys)
		for i, f := range n.Aggs {
			own := *f
			own.Args = moved(f.Args)
			n.Aggs[i] = &own
		}
	}
}

// isDefinitePath reports whether d is a valid JSON path without wildcards.
func isDefinitePath(d datum.Datum) bool {
	if d.Kind() != datum.Bytes {
		return false
	}
	path, err := value.ParseJSONPath(d.Bytes())
	return err == nil && !path.HasWildcard()
}
