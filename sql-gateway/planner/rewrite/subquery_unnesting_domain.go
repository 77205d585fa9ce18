package rewrite

import (
	"slices"

	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// domain returns a plan for the distinct values of the referenced outer columns, in new columns. It returns nil if the left side
// cannot be read a second time.
func (u *unnesting) domain() *domainPlan {
	rows := u.source(u.left, u.outer)
	if rows == nil || readsVirtual(rows) {
		return nil
	}
	cols := u.domainColumns()
	return &domainPlan{&logical.Aggregate{Child: rows, Keys: refsOf(u.refs), KeyCols: cols}, cols}
}

func (u *unnesting) domainColumns() []*scalar.Column {
	cols := make([]*scalar.Column, len(u.refs))
	for i, c := range u.refs {
		cols[i] = u.NewColumn(c.Type, c.Name)
		cols[i].InheritCoercion(scalar.Ref(c))
	}
	return cols
}

// source returns a minimal copy of n that produces the values of cols. It omits operators that neither add nor remove values.
// Unless the domain must be exact, it also omits filtering operators that cannot be copied. It returns nil if there is no such
// copy.
func (u *unnesting) source(n logical.Node, cols scalar.ColumnSet) logical.Node {
	switch n := n.(type) {
	case *logical.Project:
		return u.sourceOfProjection(n.Child, n.Exprs, n.Out, cols)
	case *logical.Select:
		if rows := u.source(n.Child, usedOf(n.Child, cols, n.Conds)); rows != nil && !scalar.AnyVolatile(n.Conds) {
			return &logical.Select{Child: rows, Conds: n.Conds}
		}
		return u.supersetSource(n.Child, cols)
	case *logical.Aggregate:
		return u.sourceOfGroups(n, cols)
	case *logical.Sort, *logical.Window:
		if child := n.Inputs()[0]; covers(child, cols) {
			return u.source(child, cols)
		}
	case *logical.Limit:
		return nil // a limit cannot be copied, and its input may have far more values
	case *logical.Apply:
		if !covers(n.Left, cols) {
			return nil
		}
		if preservesLeftRows(n.Kind) {
			return u.source(n.Left, cols)
		}
		return u.supersetSource(n.Left, cols)
	case *logical.Join:
		return u.sourceOfJoin(n, cols)
	}
	return copyOf(n)
}

// supersetSource calls source on n, the input of a dropped filter or join, so the domain may gain extra values. It returns nil if
// the domain must be exact.
func (u *unnesting) supersetSource(n logical.Node, cols scalar.ColumnSet) logical.Node {
	if u.exact || !covers(n, cols) {
		return nil
	}
	return u.source(n, cols)
}

func preservesLeftRows(k logical.JoinKind) bool {
	return k == logical.JoinLeft || k == logical.JoinMark
}

func (u *unnesting) sourceOfJoin(n *logical.Join, cols scalar.ColumnSet) logical.Node {
	if preservesLeftRows(n.Kind) && covers(n.Left, cols) {
		return u.source(n.Left, cols)
	}
	if rows := copyOf(n); rows != nil || n.Kind == logical.JoinFull {
		return rows
	}
	if n.Kind == logical.JoinInner && covers(n.Right, cols) {
		return u.supersetSource(n.Right, cols)
	}
	return u.supersetSource(n.Left, cols)
}

// sourceOfGroups implements source for an aggregation. It keeps the aggregation only if cols contains results of its functions.
// Those must return the same result on every evaluation: only SUM, COUNT, MIN and MAX without DISTINCT or floating-point results
// qualify.
func (u *unnesting) sourceOfGroups(n *logical.Aggregate, cols scalar.ColumnSet) logical.Node {
	out, read := &logical.Aggregate{Keys: slices.Clone(n.Keys), KeyCols: slices.Clone(n.KeyCols)}, slices.Clone(n.Keys)
	for _, f := range n.Aggs {
		if !cols[f.Out] {
			continue
		}
		if !isDecomposable(f) || scalar.EvalOf(f.Out.Type) == scalar.EvalReal {
			return nil
		}
		out.Aggs, read = append(out.Aggs, f), append(read, f.Args...)
	}
	if len(out.Aggs) == 0 {
		return u.sourceOfProjection(n.Child, n.Keys, n.KeyCols, cols)
	}
	if out.Child = copyOf(n.Child); out.Child == nil || scalar.AnyVolatile(read) {
		return nil
	}
	return out
}

// sourceOfProjection implements source for the columns out, which exprs compute from child.
func (u *unnesting) sourceOfProjection(
	child logical.Node, exprs []*scalar.Expr, out []*scalar.Column, cols scalar.ColumnSet,
) logical.Node {
	p := &logical.Project{}
	for i, c := range out {
		if cols[c] {
			p.Exprs, p.Out = append(p.Exprs, exprs[i]), append(p.Out, c)
		}
	}
	if p.Child = u.source(child, usedOf(child, nil, p.Exprs)); p.Child == nil || scalar.AnyVolatile(p.Exprs) {
		return nil
	}
	return p
}

// usedOf returns the columns of n that are in cols or that exprs reference.
func usedOf(n logical.Node, cols scalar.ColumnSet, exprs []*scalar.Expr) scalar.ColumnSet {
	all, used := cols.With(exprs...), scalar.ColumnSet{}
	for _, c := range n.Columns() {
		if all[c] {
			used[c] = true
		}
	}
	return used
}

// readsVirtual reports whether n reads a system table, whose rows may differ between reads.
func readsVirtual(n logical.Node) bool {
	s, ok := n.(*logical.Scan)
	return ok && s.Table.IsGenerated() || slices.ContainsFunc(n.Inputs(), readsVirtual)
}

func refsOf(cols []*scalar.Column) []*scalar.Expr {
	refs := make([]*scalar.Expr, len(cols))
	for i, c := range cols {
		refs[i] = scalar.Ref(c)
	}
	return refs
}
