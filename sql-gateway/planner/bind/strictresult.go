package bind

import (
	"slices"

	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// strictResult is the select list of a SELECT ... INTO in a strict stored program. MySQL evaluates it while it assigns the
// variables, where a division by zero or a truncated value is an error. The conditions, the aggregates and the rows that LIMIT
// excludes only warn. The list therefore becomes the root of the plan, which runs in a context of its own.
type strictResult []*scalar.Expr

// strictResult returns nil unless the select list is to be evaluated strictly. Under DISTINCT, MySQL has computed it before.
func (q *selectBuilder) strictResult(exprs []*scalar.Expr) (list strictResult) {
	if !q.outermost || !q.b.ctx.StrictResult || q.s.Distinct || slices.ContainsFunc(exprs, (*scalar.Expr).IsVolatile) {
		return nil
	}
	computes := false
	for _, e := range exprs {
		if e = q.b.ExactQuotient(e); e.Kind == scalar.KindFunc {
			e, computes = e.Pinned(), true
		}
		list = append(list, e)
	}
	if !computes {
		return nil
	}
	return list
}

// inputs returns the columns that the plan below the list must keep.
func (l strictResult) inputs() (refs []*scalar.Expr) {
	used := scalar.ColumnSet{}
	for _, e := range l {
		used.AddColumns(e)
	}
	for _, c := range scalar.SortedColumns(used) {
		refs = append(refs, scalar.Ref(c))
	}
	return refs
}

// over returns the query that evaluates the list for the rows of node.
func (l strictResult) over(q *selectBuilder, node logical.Node) *rel {
	p := q.b.newProject(node, l)
	r := &rel{node: p, cols: p.Out, strict: true}
	for i, e := range l {
		r.fields = append(r.fields, q.list.items[i].field(e))
	}
	return r
}
