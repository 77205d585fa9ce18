package rewrite

import (
	"slices"

	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// sharedColumns finds out which columns of shared queries the other parts of a statement use. A part is a shared query, or the statement itself (nil).
type sharedColumns struct {
	uses  map[*logical.SharedQuery][]*logical.Shared
	found []*logical.SharedQuery
	used  map[*logical.SharedQuery]scalar.ColumnSet // by part
}

// PruneShared drops the columns of shared queries that no use of them needs. roots are all plans of a statement, and wanted what these give.
func PruneShared(roots []logical.Node, wanted scalar.ColumnSet) {
	s := sharedColumns{map[*logical.SharedQuery][]*logical.Shared{}, nil, map[*logical.SharedQuery]scalar.ColumnSet{nil: wanted.With()}}
	for _, n := range roots {
		s.visit(n, nil)
	}
	for s.pass() {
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

func columnsAt(cols []*scalar.Column, places []int) []*scalar.Column {
	out := make([]*scalar.Column, len(places))
	for i, at := range places {
		out[i] = cols[at]
	}
	return out
}

func (s *sharedColumns) visit(n logical.Node, part *logical.SharedQuery) {
	used := s.used[part]
	logical.Expressions(n, func(e *scalar.Expr) { used.AddColumns(e) })
	switch n := n.(type) {
	case *logical.Shared:
		s.uses[n.Q] = append(s.uses[n.Q], n)
		if len(s.uses[n.Q]) == 1 {
			s.found, s.used[n.Q] = append(s.found, n.Q), scalar.ColumnSet{}
			s.visit(n.Q.Node, n.Q)
		}
	case *logical.Project, *logical.Select, *logical.Join, *logical.Apply, *logical.Aggregate, *logical.Sort, *logical.Limit, *logical.Window:
	default: // others may have their inputs' columns by position
		for _, in := range n.Inputs() {
			used.Add(in.Columns())
		}
	}
	for _, in := range n.Inputs() {
		s.visit(in, part)
	}
}

// pass marks what shared queries pass on from others, and reports whether that was news.
func (s *sharedColumns) pass() (news bool) {
	for _, q := range s.found {
		for i, c := range q.Cols {
			if !s.used[q][c] && s.isUsed(q, i) {
				s.used[q][c], news = true, true
			}
		}
	}
	return news
}

// isUsed reports whether any part but the query itself uses its column at a place.
func (s *sharedColumns) isUsed(q *logical.SharedQuery, at int) bool {
	for part, used := range s.used {
		if part != q && slices.ContainsFunc(s.uses[q], func(use *logical.Shared) bool { return used[use.Out[at]] }) {
			return true
		}
	}
	return false
}
