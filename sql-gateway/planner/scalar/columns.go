package scalar

import (
	"sort"
)

// ColumnSet is a set of columns.
type ColumnSet map[*Column]bool

// SetOf is the set of all columns of some lists.
func SetOf(cols ...[]*Column) ColumnSet {
	n := 0
	for _, l := range cols {
		n += len(l)
	}
	s := make(ColumnSet, n)
	for _, l := range cols {
		s.Add(l)
	}
	return s
}

// Add puts columns in.
func (s ColumnSet) Add(cols []*Column) {
	for _, c := range cols {
		s[c] = true
	}
}

// AddColumns collects the columns of e.
func (s ColumnSet) AddColumns(es ...*Expr) {
	for _, e := range es {
		e.walk(func(x *Expr) bool {
			if x.Kind == KindColumn {
				s[x.Col] = true
			}
			return true
		})
	}
}

// SortedColumns lists a set by column number, for output that does not change from run to run.
func SortedColumns(s ColumnSet) []*Column {
	out := make([]*Column, 0, len(s))
	for c := range s {
		out = append(out, c)
	}
	sort.Slice(out, func(i, k int) bool { return out[i].ID < out[k].ID })
	return out
}

// With is the set with the columns of expressions.
func (s ColumnSet) With(es ...*Expr) ColumnSet {
	out := make(ColumnSet, len(s)+len(es))
	for c := range s {
		out[c] = true
	}
	out.AddColumns(es...)
	return out
}
