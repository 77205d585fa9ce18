package bind

import (
	"cmp"
	"slices"
	"strings"

	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// sharedRel is a shared query with what it is called by.
type sharedRel struct {
	*logical.SharedQuery
	fields []logical.Field
}

// sharedView identifies the query of a view. Each acting account has its own, so that it is authorized for each.
type sharedView struct {
	view    *schema.Table
	definer string
}

// shareView builds the query of the view that has been entered, or refers to the one built before. A view that a locking
// clause may apply to is not shared, nor are the views in it, because the lock needs scans of its own.
func (b *builder) shareView(t *schema.Table, locked bool, build func() (*rel, error)) (*rel, error) {
	key := sharedView{t, b.ctx.definer()}
	if locked {
		defer func(was bool) { b.sharing = was }(b.sharing)
		b.sharing = false
	}
	if q := b.shared[key]; q != nil && b.sharing {
		return b.reference(q), nil
	}
	r, volatile, err := b.buildChecked(build)
	if err != nil {
		return nil, err
	}
	shares := !volatile && b.worthSharing(r.node) // MySQL evaluates each reference to a view separately
	if shares || t.View.Algorithm == "TEMPTABLE" {
		err = b.readColumns(slices.Concat(r.inputs...)) // all columns are computed
	}
	if err != nil || !shares {
		return r, err
	}
	return b.reference(b.share(key, strings.ToLower(t.Name), r)), nil
}

// shareCTE builds the query of a common table expression, or refers to the one built before. All references must see the same
// rows, so a volatile query is always shared. Others are shared where that saves work. The first reference to a
// query of files keeps its own scan, into which conditions are pushed.
func (b *builder) shareCTE(s *cteScope, build func() (*rel, error)) (*rel, error) {
	if q := cmp.Or(b.shared[s], b.shared[s.cte]); q != nil {
		return b.reference(q), nil
	}
	r, volatile, err := b.buildChecked(build)
	repeats := s.built
	switch s.built = true; {
	case err != nil:
		return nil, err
	case volatile && !logical.ReadsWorking(r.node):
		q := b.share(s, s.name, r) // by scope: a WITH clause that is bound twice defines two tables
		q.Volatile, q.Outer = true, scalar.SortedColumns(logical.FreeColumns(r.node))
		return b.reference(q), nil
	case volatile || hasHint(s.cte.Query.Query, "merge"),
		!b.worthSharing(r.node) && !(repeats && logical.ReadsSmallFiles(r.node, b.ctx.Vars) && b.canShare(r.node)):
		return r, nil
	}
	return b.reference(b.share(s.cte, s.name, r)), nil
}

// materializeVolatile makes a volatile derived table run once if it has no outer references, but stands in a subquery or a
// recursive block, which may run many times.
func (b *builder) materializeVolatile(r *rel, name string, sc *scope) *rel {
	repeats := sc.parent != nil || b.recursions > 0
	if !repeats || !logical.IsVolatile(r.node) || !b.isIndependent(r.node) || logical.ReadsWorking(r.node) {
		return r
	}
	q := b.share(r, name, r)
	q.Volatile, q.Materialized = true, true
	return b.reference(q)
}

// buildChecked calls build, and reports whether the query or one of its independent subqueries is volatile.
func (b *builder) buildChecked(build func() (*rel, error)) (r *rel, volatile bool, err error) {
	before := len(b.scalars)
	if r, err = build(); err != nil {
		return nil, false, err
	}
	inScalars := slices.ContainsFunc(b.scalars[before:], func(s *logical.ScalarSubquery) bool { return logical.IsVolatile(s.Node) })
	return r, inScalars || logical.IsVolatile(r.node), nil
}

// share registers a query as shared under key.
func (b *builder) share(key any, name string, r *rel) *sharedRel {
	forgetExact(r.cols)
	q := &sharedRel{&logical.SharedQuery{Name: name, Node: r.node, Cols: r.cols, FileBytes: logical.FileBytes(r.node)}, r.fields}
	b.shared[key] = q
	return q
}

// reference adds a use of a shared query.
func (b *builder) reference(q *sharedRel) *rel {
	q.Uses++
	n := &logical.Shared{Q: q.SharedQuery, Out: q.Cols}
	if q.Uses > 1 {
		n.Out = make([]*scalar.Column, len(q.Cols))
		for i, c := range q.Cols {
			n.Out[i] = b.NewColumn(c.Type, c.Name)
			n.Out[i].InheritCoercion(scalar.Ref(c))
		}
	}
	return &rel{node: n, cols: n.Out, fields: slices.Clone(q.fields)}
}

// worthSharing: what groups gives few rows for much work, and conditions from outside rarely go far into it.
func (b *builder) worthSharing(n logical.Node) bool { return groups(n) && b.canShare(n) }

func (b *builder) canShare(n logical.Node) bool {
	return b.sharing && b.recursions == 0 && !b.Acts && len(logical.FreeColumns(n)) == 0
}

func groups(n logical.Node) bool {
	switch n.(type) {
	case *logical.Aggregate, *logical.Recursive:
		return true
	}
	return slices.ContainsFunc(n.Inputs(), groups)
}
