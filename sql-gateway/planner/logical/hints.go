package logical

import (
	"slices"

	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// Hints holds the join hints of a statement. It identifies a table by the set of its columns, which rewrites preserve.
type Hints struct {
	// Leading has one list per LEADING hint: the tables to join first, in order.
	Leading [][]scalar.ColumnSet
	// Tree has the build side and the probe side of each join of a pinned plan, innermost first. It replaces Leading.
	Tree [][2]scalar.ColumnSet
	// Joins are the join method hints.
	Joins []JoinHint
	// Views maps the root of each materialized view's query to the view's ID.
	Views map[Node]int64
	// UseViews is set by MV_REWRITE, and ViewNames are its arguments in lower case. NoViews is set by NO_MV_REWRITE.
	UseViews, NoViews bool
	ViewNames         []string
}

// PinnedJoin finds the join of a pinned plan that brings two sets of columns together. It returns all columns on the side of the
// first set, and whether that is the build side. side is nil if there is no such join.
func (h *Hints) PinnedJoin(first, second []*scalar.Column) (side scalar.ColumnSet, builds bool) {
	has := func(side scalar.ColumnSet, cols []*scalar.Column) bool {
		return slices.ContainsFunc(cols, func(c *scalar.Column) bool { return side[c] })
	}
	for _, sides := range h.Tree {
		for i, own := range sides {
			if other := sides[1-i]; has(own, first) && has(other, second) && !has(own, second) && !has(other, first) {
				return own, i == 0
			}
		}
	}
	return nil, false
}

// IsPinned reports whether the statement repeats the joins of a pinned plan. h may be nil.
func (h *Hints) IsPinned() bool { return h != nil && len(h.Tree) > 0 }

// JoinHint requests a join method for one table.
type JoinHint struct {
	Kind  JoinHintKind
	Table scalar.ColumnSet
}

// JoinHintKind is the join method that a JoinHint requests.
type JoinHintKind uint8

const (
	HintHash    JoinHintKind = iota // a hash join
	HintNoIndex                     // no index join
	HintBuild                       // a hash join with the table as its build side
	HintProbe                       // a hash join with the table as its probe side
)

// For reports whether a hint of the given kind names the table that side reads. It returns false if side is itself a join, or if h
// is nil.
func (h *Hints) For(kind JoinHintKind, side Node) bool {
	if h == nil || len(h.Joins) == 0 {
		return false
	}
	for {
		switch n := side.(type) {
		case *Select:
			side = n.Child
			continue
		case *Join:
			return false
		}
		break
	}
	for _, c := range side.Columns() {
		for _, j := range h.Joins {
			if j.Kind == kind && j.Table[c] {
				return true
			}
		}
	}
	return false
}
