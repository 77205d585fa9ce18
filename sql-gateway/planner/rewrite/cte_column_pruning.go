package rewrite

import (
	"slices"

	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// cteColumnUsage finds the columns of shared queries that the other parts of a statement use. A part is a shared query, or the
// statement itself (nil).
type cteColumnUsage struct {
	uses  map[*logical.SharedQuery][]*logical.Shared
	found []*logical.SharedQuery
	used  map[*logical.SharedQuery]scalar.ColumnSet // by part
}

// PruneShared removes unused columns from materialized CTEs and views (rule cte_column_pruning). roots are all plans of the
// statement, and wanted contains their output columns.
//
// Precondition: no reference uses the column, directly or through another shared query. At least one column always remains.
//
//	WITH c(a, b) AS (q) Project[a](c)  =>  WITH c(a) AS (q) Project[a](c)
func PruneShared(roots []logical.Node, wanted scalar.ColumnSet) {
	s := cteColumnUsage{
		uses: map[*logical.SharedQuery][]*logical.Shared{},
		used: map[*logical.SharedQuery]scalar.ColumnSet{nil: wanted.With()},
	}
	for _, n := range roots {
		s.visit(n, nil)
	}
	for s.propagate() {
	}
	for _, q := range s.found {
		var keep []int
		for i := range q.Cols {
			if s.isUsed(q, i) {
				keep = append(keep, i)
			}
		}
		if len(keep) == 0 {
			keep = []int{0}
		}
		if len(keep) < len(q.Cols) {
			optimization.CTEColumnPruning.Applied()
			q.Cols = columnsAt(q.Cols, keep)
			for _, use := range s.uses[q] {
				use.Out = columnsAt(use.Out, keep)
			}
		}
	}
}

func columnsAt(cols []*scalar.Column, positions []int) []*scalar.Column {
	out := make([]*scalar.Column, len(positions))
	for i, at := range positions {
		out[i] = cols[at]
	}
	return out
}

func (s *cteColumnUsage) visit(n logical.Node, part *logical.SharedQuery) {
	used := s.used[part]
	logical.Expressions(n, func(e *scalar.Expr) { used.AddColumns(e) })
	switch n := n.(type) {
	case *logical.Shared:
		s.uses[n.Q] = append(s.uses[n.Q], n)
		if len(s.uses[n.Q]) == 1 {
			s.found, s.used[n.Q] = append(s.found, n.Q), scalar.ColumnSet{}
			s.visit(n.Q.Node, n.Q)
		}
	case *logical.Project, *logical.Select, *logical.Join, *logical.Apply,
		*logical.Aggregate, *logical.Sort, *logical.Limit, *logical.Window:
	default: // other operators may read their input columns by position
		for _, in := range n.Inputs() {
			used.Add(in.Columns())
		}
	}
	for _, in := range n.Inputs() {
		s.visit(in, part)
	}
}

// propagate marks the output columns of each shared query that another part uses as used by the query itself: they may come from a
// further shared query. It reports whether it marked a new column.
func (s *cteColumnUsage) propagate() (changed bool) {
	for _, q := range s.found {
		for i, c := range q.Cols {
			if !s.used[q][c] && s.isUsed(q, i) {
				s.used[q][c], changed = true, true
			}
		}
	}
	return changed
}

// isUsed reports whether any part other than q uses the column of q at position at.
func (s *cteColumnUsage) isUsed(q *logical.SharedQuery, at int) bool {
	for part, used := range s.used {
		if part != q && slices.ContainsFunc(s.uses[q], func(use *logical.Shared) bool { return used[use.Out[at]] }) {
			return true
		}
	}
	return false
}
