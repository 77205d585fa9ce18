package exec

import (
	"slices"

	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/sql-gateway/planner/access"
	"github.com/scree-db/scree/sql-gateway/planner/keyrange"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
	"github.com/scree-db/scree/storage/kvclient"
)

// rangesPerRowMax bounds the ranges that an outer row adds on average, beyond keyrange.PointsMax in all.
const rangesPerRowMax = 4

// rangesOfRows returns the union of the ranges that the gathered rows give to the RangePaths of the join. It returns all keys of
// the paths if those are too many, or do not apply.
func (l *lookupJoinOp) rangesOfRows() (list []kvclient.KeyRange) {
	side, cols := l.p.Lookup, l.p.Outer().Basics().Cols
	used := scalar.SetOf().With(slices.Concat(l.p.Other, l.p.LeftKeys, l.p.RightKeys, l.p.InEq)...)
	row := l.o.with(nil)
	mayBeNull := func(e *scalar.Expr) bool { e = row.folded(row.bind(e)); return !e.IsConst() || e.IsNull() }
	for _, b := range l.batches {
		for i := range b.Rows {
			for at, c := range cols {
				if used[c] {
					row.binds[c] = scalar.Const(datum.FromColumn(b.Cols[at], i, l.outer.Fields()[at]), c.Type)
				}
			}
			for _, path := range side.RangePaths {
				own, _ := row.bindPath(path).Ranges()
				list = append(list, own...)
			}
			if len(list) > rangesPerRowMax*l.rows+keyrange.PointsMax || slices.ContainsFunc(side.Operands, mayBeNull) {
				return l.allRanges()
			}
		}
	}
	return access.SortRanges(list)
}

func (l *lookupJoinOp) allRanges() (list []kvclient.KeyRange) {
	for _, path := range l.p.Lookup.RangePaths {
		list = append(list, l.o.bindPath(path).AllRanges()...)
	}
	return access.SortRanges(list)
}
