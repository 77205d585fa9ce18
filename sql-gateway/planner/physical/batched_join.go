package physical

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// BatchedJoin is an order-preserving join for ORDER BY ... LIMIT. It reads one table in the requested order and joins its rows
// batch by batch, so it can stop as soon as the limit is reached.
//
//	BatchedJoin(Outer: ordered scan of a, Joined: Join(Part of a, b))
type BatchedJoin struct {
	Base
	Outer  Node // reads the table in the order By
	Joined Node // joins one batch with the other tables
	Part   *logical.Part
	By     []logical.OrderItem // empty for any order
}

// Part is the leaf of BatchedJoin.Joined that returns the current batch of outer rows. In the derived table of an index join,
// it returns the rows that the join has read with Fetch.
type Part struct {
	Base
	Of    *logical.Part
	Fetch Node // nil in a batched join
}

// Inputs implements Node.
func (p *BatchedJoin) Inputs() []Node { return []Node{p.Outer, p.Joined} }

// Explain shows the order and the size of the first batch.
func (p *BatchedJoin) Explain(v Bindings) Explain {
	order, rows := cmp.Or(v.order(p.By), "any order"), cmp.Or(float64(p.Needed), p.Part.Rows)
	return p.line(fmt.Sprintf("%s, %.0f rows of %s at first", order, rows, cmp.Or(p.Part.Alias, "the outer side")))
}

// Inputs implements Node.
func (p *Part) Inputs() []Node {
	if p.Fetch == nil {
		return nil
	}
	return []Node{p.Fetch}
}

// Explain shows the table.
func (p *Part) Explain(Bindings) Explain {
	e := p.line("")
	if p.Of.Alias != "" {
		e.Access = "table:" + p.Of.Alias
	}
	return e
}

// Bounds of the number of rows in the first batch.
const (
	minFirstBatchRows = 16
	maxFirstBatchRows = 4096
)

// batchedJoin plans the first count rows of a sorted join as a BatchedJoin (rule batched_join). all is the plan of the complete
// join.
//
// Precondition: all sort keys are columns of one table that no outer join NULL-extends, and a key of that table provides the order.
// The expected batches cost less than the complete join.
//
//	TopN[a.x](Join(a, b))  =>  Limit(BatchedJoin(ordered scan of a, Join(Part of a, b)))
//
// It returns nil if the rule does not apply.
func (pl *Planner) batchedJoin(n *logical.Sort, count uint64, all Node) (Node, error) {
	s := pl.orderingScan(n.Child, n.By)
	if s == nil {
		return nil, nil
	}
	if pl.locksAny(n.Child) {
		return pl.lockedBatches(n, s, count, all)
	}
	return pl.joinInBatches(n.Child, s, n.By, float64(count), pl.budgetFor(all), all.Basics().Cols)
}

// joinInBatches plans the join n as a BatchedJoin that reads s in the order by, or in any order if that is empty. It returns nil
// unless count rows cost less than budget. cols, unless nil, are the columns of the result.
func (pl *Planner) joinInBatches(
	n logical.Node, s *logical.Scan, by []logical.OrderItem, count, budget float64, cols []*scalar.Column,
) (Node, error) {
	rows := pl.Estimate(n).Rows
	if _, ok := n.(*logical.Join); !ok || rows <= count || !pl.Enabled(optimization.BatchedJoin) ||
		s.Table.Virtual || s.Table.Inverted || NeverHolds(s.Conds) {
		return nil, nil
	}
	// need is the expected number of table rows that produce count joined rows. FirstPath adds a safety margin only for the scan's
	// own predicates, so the margin for the join is added here.
	need := math.Max(count*pl.Estimate(s).Rows/rows, 1)
	path := pl.ChoosePath(s, true)
	if len(by) == 0 {
		path = pl.AnyRowsPath(s, need*batchedJoinMargin, path)
	} else if path = pl.FirstPath(s, by, need*batchedJoinMargin, path); path == nil {
		return nil, nil
	}
	firstBatch := math.Min(math.Max(need, pl.MinRows(minFirstBatchRows)), maxFirstBatchRows)
	part := &logical.Part{Alias: s.Alias, Out: s.Output(), Rows: firstBatch}
	joined, err := pl.under(false, withPart(n, s, part))
	if err != nil {
		return nil, err
	}
	// The fixed cost of each batch outweighs the gain on small tables.
	if path.Cost+math.Ceil(need*batchedJoinMargin/part.Rows)*Cost(joined) >= budget {
		return nil, nil
	}
	outer := pl.readerOn(s, path)
	if len(by) == 0 {
		keepKeyOrder(outer, path.First)
	} else if !pl.useScanOrder(outer, by, true) {
		return nil, nil
	}
	optimization.BatchedJoin.Applied()
	if cols == nil {
		cols = joined.Basics().Cols
	}
	base := pl.newBase("BatchedJoin", cols, count)
	return &BatchedJoin{base, pl.Arrange(outer, part.Out), pl.Arrange(joined, cols), part, by}, nil
}

// batchedJoinMargin is the safety factor on the number of outer rows that must be joined before enough have matched.
const batchedJoinMargin = 4

// orderingScan returns the one of drivingScans(n) that has all columns of the order by, or nil.
func (pl *Planner) orderingScan(n logical.Node, by []logical.OrderItem) *logical.Scan {
	for _, s := range pl.drivingScans(n) {
		own := scalar.SetOf(s.Cols)
		if !slices.ContainsFunc(by, func(o logical.OrderItem) bool { return !o.Expr.IsCol() || !own[o.Expr.Col] }) {
			return s
		}
	}
	return nil
}

// drivingScans returns the scans in n for which every row of n derives from exactly one row of the scan.
func (pl *Planner) drivingScans(n logical.Node) []*logical.Scan {
	switch n := n.(type) {
	case *logical.Scan:
		return []*logical.Scan{n}
	case *logical.Select:
		if !scalar.AnyVolatile(n.Conds) {
			return pl.drivingScans(n.Child)
		}
	case *logical.Apply:
		if pl.locksAny(n) {
			return pl.drivingScans(n.Left)
		}
	case *logical.Project:
		if pl.locksAny(n) && !scalar.AnyVolatile(n.Exprs) {
			return pl.drivingScans(n.Child)
		}
	case *logical.Join:
		if n.Kind == logical.JoinInner {
			return append(pl.drivingScans(n.Left), pl.drivingScans(n.Right)...)
		}
		if n.Kind != logical.JoinFull {
			return pl.drivingScans(n.Left)
		}
	}
	return nil
}

// withPart returns a copy of plan n in which part replaces scan s.
func withPart(n logical.Node, s *logical.Scan, part *logical.Part) logical.Node {
	return replaceScans(n, func(scan *logical.Scan) logical.Node {
		if scan == s {
			return part
		}
		return scan
	})
}

// replaceScans returns a copy of plan n with the results of replace for its scans. It shares the unchanged subtrees.
func replaceScans(n logical.Node, replace func(*logical.Scan) logical.Node) logical.Node {
	var own logical.Node
	switch x := n.(type) {
	case *logical.Scan:
		return replace(x)
	case *logical.Select:
		own = new(*x)
	case *logical.Project:
		own = new(*x)
	case *logical.Aggregate:
		own = new(*x)
	case *logical.Sort:
		own = new(*x)
	case *logical.Window:
		own = new(*x)
	case *logical.Join:
		own = new(*x)
	case *logical.Apply:
		own = new(*x)
	case *logical.Lock:
		own = new(*x)
	default:
		return n
	}
	logical.MapInputs(own, func(in logical.Node) logical.Node { return replaceScans(in, replace) })
	if slices.Equal(own.Inputs(), n.Inputs()) {
		return n
	}
	return own
}
