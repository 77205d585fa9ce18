package rewrite

import (
	"slices"

	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// domain gives each value once, in new columns; nil if the left side cannot be read again.
func (u *unnesting) domain() *perValue {
	rows := u.source(u.left, u.outer)
	if rows == nil || readsVirtual(rows) {
		return nil
	}
	cols := u.domainColumns()
	return &perValue{&logical.Aggregate{Child: rows, Keys: refsOf(u.refs), KeyCols: cols}, cols}
}

func (u *unnesting) domainColumns() []*scalar.Column {
	cols := make([]*scalar.Column, len(u.refs))
	for i, c := range u.refs {
		cols[i] = u.NewColumn(c.Type, c.Name)
		cols[i].InheritCoercion(scalar.Ref(c))
	}
	return cols
}

// source copies as little of a plan as gives the values that some of its columns have: what neither drops nor makes any is left out. If the domain may have
// more values, so is what drops rows and cannot be copied.
func (u *unnesting) source(n logical.Node, cols scalar.ColumnSet) logical.Node {
	switch n := n.(type) {
	case *logical.Project:
		return u.computedFrom(n.Child, n.Exprs, n.Out, cols)
	case *logical.Select:
		if rows := u.source(n.Child, usedOf(n.Child, cols, n.Conds)); rows != nil && !scalar.AnyVolatile(n.Conds) {
			return &logical.Select{Child: rows, Conds: n.Conds}
		}
		return u.sourceOfMore(n.Child, cols)
	case *logical.Aggregate:
		return u.sourceOfGroups(n, cols)
	case *logical.Sort, *logical.Window:
		if child := n.Inputs()[0]; covers(child, cols) {
			return u.source(child, cols)
		}
	case *logical.Limit:
		return nil // of few rows, it may be: all that are below it are too many
	case *logical.Apply:
		if !covers(n.Left, cols) {
			return nil
		}
		if keepsLeft(n.Kind) {
			return u.source(n.Left, cols)
		}
		return u.sourceOfMore(n.Left, cols)
	case *logical.Join:
		return u.sourceOfJoin(n, cols)
	}
	return copyOf(n)
}

// sourceOfMore is source for rows of which the left side has some.
func (u *unnesting) sourceOfMore(n logical.Node, cols scalar.ColumnSet) logical.Node {
	if u.exact || !covers(n, cols) {
		return nil
	}
	return u.source(n, cols)
}

func keepsLeft(k logical.JoinKind) bool { return k == logical.JoinLeft || k == logical.JoinMark }

func (u *unnesting) sourceOfJoin(n *logical.Join, cols scalar.ColumnSet) logical.Node {
	if keepsLeft(n.Kind) && covers(n.Left, cols) {
		return u.source(n.Left, cols)
	}
	if rows := copyOf(n); rows != nil || n.Kind == logical.JoinFull {
		return rows
	}
	if n.Kind == logical.JoinInner && covers(n.Right, cols) {
		return u.sourceOfMore(n.Right, cols)
	}
	return u.sourceOfMore(n.Left, cols)
}

// sourceOfGroups groups again only for the results of functions, and for those that are the same each time.
func (u *unnesting) sourceOfGroups(n *logical.Aggregate, cols scalar.ColumnSet) logical.Node {
	out, read := &logical.Aggregate{Keys: slices.Clone(n.Keys), KeyCols: slices.Clone(n.KeyCols)}, slices.Clone(n.Keys)
	for _, f := range n.Aggs {
		if !cols[f.Out] {
			continue
		}
		if !addsUp(f) || scalar.EvalOf(f.Out.Type) == scalar.EvalReal {
			return nil
		}
		out.Aggs, read = append(out.Aggs, f), append(read, f.Args...)
	}
	if len(out.Aggs) == 0 {
		return u.computedFrom(n.Child, n.Keys, n.KeyCols, cols)
	}
	if out.Child = copyOf(n.Child); out.Child == nil || scalar.AnyVolatile(read) {
		return nil
	}
	return out
}

// computedFrom is source for columns that expressions give.
func (u *unnesting) computedFrom(child logical.Node, exprs []*scalar.Expr, out []*scalar.Column, cols scalar.ColumnSet) logical.Node {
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

// usedOf are the columns of n that are in a set, or in expressions.
func usedOf(n logical.Node, cols scalar.ColumnSet, exprs []*scalar.Expr) scalar.ColumnSet {
	all, used := cols.With(exprs...), scalar.ColumnSet{}
	for _, c := range n.Columns() {
		if all[c] {
			used[c] = true
		}
	}
	return used
}

// readsVirtual tells plans with tables that may have other rows each time.
func readsVirtual(n logical.Node) bool {
	s, ok := n.(*logical.Scan)
	return ok && s.Table.Virtual || slices.ContainsFunc(n.Inputs(), readsVirtual)
}

func refsOf(cols []*scalar.Column) []*scalar.Expr {
	refs := make([]*scalar.Expr, len(cols))
	for i, c := range cols {
		refs[i] = scalar.Ref(c)
	}
	return refs
}
