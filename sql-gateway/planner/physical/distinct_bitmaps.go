package physical

import (
	"slices"

	"github.com/scree-db/scree/executor/agg"
	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// bitmapMinPairs is the number of pairs of group and value from which their hash table exceeds the CPU's cache.
const bitmapMinPairs = 100_000

// suitsBitmaps reports whether the DISTINCT aggregates of n are computed in one aggregation instead of two groupings (rule
// distinct_bitmaps). That one keeps a bitmap of the values for each group, and falls back to a hash table if the estimates are
// wrong.
//
// Precondition: all aggregates are DISTINCT ones of the same arguments, and the bitmaps are expected to be dense.
//
//	Aggregate[day; COUNT(user)](Aggregate[day, user](t))  =>  Aggregate[day; COUNT(DISTINCT user)](t)
func (pl *Planner) suitsBitmaps(n *logical.Aggregate, groups float64) bool {
	if len(n.Keys) == 0 || !pl.Enabled(optimization.DirectIndexing) ||
		slices.ContainsFunc(n.Aggs, func(f *logical.AggFunc) bool { return !agg.CountsInBitmaps(f.Tp) }) {
		return false
	}
	args := n.Aggs[0].Args
	values := pl.Estimate(&logical.Aggregate{Child: n.Child, Keys: args, KeyCols: make([]*scalar.Column, len(args))}).Rows
	bits := groups * values
	pairs := min(bits, pl.Estimate(n.Child).Rows)
	return pairs >= pl.MinRows(bitmapMinPairs) && values <= agg.BitmapValuesMax/2 && bits <= pairs*agg.BitmapBitsPerPair/4 &&
		pl.Apply(optimization.DistinctBitmaps)
}
