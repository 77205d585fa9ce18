package rewrite

import (
	"maps"
	"math"
	"slices"

	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// semiJoinPushdownRatio is the factor by which a table must be smaller than the largest table of its join to receive a semi join.
const semiJoinPushdownRatio = 2

// pushSemiJoin moves a semi or anti join below other joins, onto a small table (rule semi_join_pushdown). The filtered table then
// rejects rows of the large tables earlier.
//
// Precondition: the conditions are not volatile, and their left columns all come from one small table. No outer join NULL-extends
// that table.
//
//	SemiJoin[item.id = p.item](Join(sale, item), p)  =>  Join(sale, SemiJoin[item.id = p.item](item, p))
//
// It returns nil if the rule does not apply.
func (r *Rewriter) pushSemiJoin(n *logical.Join) logical.Node {
	if n.Kind != logical.JoinSemi && n.Kind != logical.JoinAnti {
		return nil
	}
	left, used := scalar.SetOf(n.Left.Columns()), scalar.ColumnSet{}
	for _, c := range append(n.On[:len(n.On):len(n.On)], n.NullAware...) {
		if c.IsVolatile() {
			return nil
		}
		used.AddColumns(c)
	}
	for c := range used {
		if !left[c] {
			delete(used, c)
		}
	}
	if len(used) == 0 {
		return nil
	}
	out, ok := r.attachSemiJoin(n.Left, n, used, r.semiJoinTargetRows(n, used), false)
	if !ok {
		return nil
	}
	return out
}

// semiJoinTargetRows returns the size up to which a table receives the semi join n. A pinned plan decides regardless of sizes.
func (r *Rewriter) semiJoinTargetRows(n *logical.Join, used scalar.ColumnSet) float64 {
	if r.Hints.IsPinned() {
		side, _ := r.Hints.PinnedJoin(slices.Collect(maps.Keys(used)), n.Right.Columns())
		if tables := countScansIn(n.Left, side); tables == 1 {
			return math.Inf(1)
		} else if tables > 1 {
			return -1
		}
	}
	return r.largestTableRows(n.Left) / semiJoinPushdownRatio
}

// countScansIn returns the number of scans that contribute rows to n and have one of the columns.
func countScansIn(n logical.Node, cols scalar.ColumnSet) (count int) {
	switch n := n.(type) {
	case *logical.Scan:
		if overlap(cols, scalar.SetOf(n.Cols)) {
			return 1
		}
	case *logical.Join:
		if !n.Kind.RightColumns() {
			return countScansIn(n.Left, cols)
		}
	}
	for _, in := range n.Inputs() {
		count += countScansIn(in, cols)
	}
	return count
}

// attachSemiJoin places semi on the scan in n that produces all columns in used, and returns the new plan. The scan's table must
// have at most maxRows rows, and the scan must be below a join that outputs both of its sides; joined says that the caller has
// passed one. ok is false if there is no such scan.
func (r *Rewriter) attachSemiJoin(
	n logical.Node, semi *logical.Join, used scalar.ColumnSet, maxRows float64, joined bool,
) (_ logical.Node, ok bool) {
	switch n := n.(type) {
	case *logical.Scan:
		if rows, _ := r.TableRows(n.Table); !joined || rows > maxRows || n.Table.Virtual {
			return n, false
		}
		own := *semi
		own.Left = n
		return &own, true
	case *logical.Select:
		n.Child, ok = r.attachSemiJoin(n.Child, semi, used, maxRows, joined)
		return n, ok
	case *logical.Join:
		joined = joined || n.Kind.RightColumns()
		switch {
		case n.Kind == logical.JoinFull:
		case covers(n.Left, used):
			n.Left, ok = r.attachSemiJoin(n.Left, semi, used, maxRows, joined)
		case n.Kind == logical.JoinInner && covers(n.Right, used):
			n.Right, ok = r.attachSemiJoin(n.Right, semi, used, maxRows, joined)
		}
	}
	return n, ok
}

// covers reports whether n produces all columns in used.
func covers(n logical.Node, used scalar.ColumnSet) bool {
	have := scalar.SetOf(n.Columns())
	for c := range used {
		if !have[c] {
			return false
		}
	}
	return true
}

// largestTableRows returns the number of rows of the largest table that n reads.
func (r *Rewriter) largestTableRows(n logical.Node) (rows float64) {
	if s, ok := n.(*logical.Scan); ok {
		rows, _ = r.TableRows(s.Table)
		return rows
	}
	for _, in := range n.Inputs() {
		rows = math.Max(rows, r.largestTableRows(in))
	}
	return rows
}
