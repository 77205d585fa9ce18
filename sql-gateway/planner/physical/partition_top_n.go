package physical

import (
	"math"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
)

// requestRows is the cost of one request, as the number of rows that a store reads in the same time.
const requestRows = 500

// limitEachPartition makes a reader of a partitioned table return only the first count rows of each partition (rule
// top_n_pushdown). It reports whether it did.
//
// Precondition: the key order within each partition is the order of n, and the partitions are large enough to pay for one request
// each.
//
//	TopN[id](Reader(Scan(t)))  =>  TopN[id](Reader[per partition](Limit(Scan[keep order](t))))
func (pl *Planner) limitEachPartition(p Node, n *logical.Sort, count uint64) bool {
	if n.Keys > 0 || count > maxPushedTopN {
		return false
	}
	r, backward := inKeyOrder(p, n.By)
	if r == nil || r.Scan.Path.Pruning == nil || r.Scan.Rows < pl.MinRows(requestRows)*float64(len(r.Scan.Path.Pruning.Names())) ||
		!pl.Apply(optimization.TopNPushdown) {
		return false
	}
	r.Apart, r.Scan.Order = true, &scanOrder{Desc: backward}
	pl.pushLimit(r, count)
	return true
}

// estimateTopN estimates how many of rows remain when n keeps the first count rows, overall or of each window partition.
func (pl *Planner) estimateTopN(n *logical.Sort, count uint64, rows float64) float64 {
	of := &logical.Aggregate{Child: n.Child, Keys: OrderExprs(n.By[:n.Keys])}
	for _, k := range of.Keys {
		if !k.IsCol() {
			return rows
		}
		of.KeyCols = append(of.KeyCols, k.Col)
	}
	return math.Min(rows, pl.Estimate(of).Rows*float64(count))
}

// partitionSpread estimates over how many regions the rows of one window partition of n are spread. Each region keeps its own first
// rows.
func partitionSpread(r *Reader, n *logical.Sort) float64 {
	if r.Scan == nil || r.Scan.Path.Follows(r.Scan.Scan, []logical.OrderItem{{Expr: n.By[0].Expr}}) {
		return 1
	}
	return math.Ceil(r.Scan.Rows / regionRows)
}

// planRankLimit plans a sort that may drop the rows beyond rank n.First in each window partition. It returns child if that is
// already ordered.
func (pl *Planner) planRankLimit(n *logical.Sort, child Node, ordered bool) Node {
	if ordered {
		return child
	}
	base := pl.newBase("Sort", child.Basics().Cols, pl.estimateTopN(n, n.First, child.Basics().Rows))
	dense := n.Number == tipb.ExprType_DenseRank
	return &Sort{Base: base, Child: child, By: n.By, Ranked: true, Dense: dense, Count: n.First, Keys: n.Keys}
}
