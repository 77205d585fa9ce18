package physical

import (
	"math"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
)

// requestRows is about how many rows a store reads in the time that a request takes.
const requestRows = 500

// firstOfPartitions has a reader of several partitions give the first rows of each, if keys are in the order asked for.
func (pl *Planner) firstOfPartitions(p Node, n *logical.Sort, count uint64) bool {
	if n.Keys > 0 || count > maxPushedTopN {
		return false
	}
	r := inKeyOrder(p, n.By)
	if r == nil || r.Scan.Path.Pruning == nil || r.Scan.Rows < pl.MinRows(requestRows)*float64(len(r.Scan.Path.Pruning.Names())) ||
		!pl.Apply(optimization.TopNPushdown) {
		return false
	}
	r.Apart, r.Scan.Order = true, &scanOrder{Desc: n.By[0].Desc}
	pl.pushLimit(r, count)
	return true
}

// firstRows is how many of the child's rows are the first count ones, or those of each partition.
func (pl *Planner) firstRows(n *logical.Sort, count uint64, rows float64) float64 {
	of := &logical.Aggregate{Child: n.Child, Keys: OrderExprs(n.By[:n.Keys])}
	for _, k := range of.Keys {
		if !k.IsCol() {
			return rows
		}
		of.KeyCols = append(of.KeyCols, k.Col)
	}
	return math.Min(rows, pl.Estimate(of).Rows*float64(count))
}

// ranked sorts rows that are wanted up to a rank.
func (pl *Planner) ranked(n *logical.Sort, child Node, ordered bool) Node {
	if ordered {
		return child
	}
	base := pl.newBase("Sort", child.Basics().Cols, pl.firstRows(n, n.First, child.Basics().Rows))
	return &Sort{Base: base, Child: child, By: n.By, Ranked: true, Dense: n.Number == tipb.ExprType_DenseRank, Count: n.First, Keys: n.Keys}
}
