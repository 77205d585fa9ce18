package physical

import (
	"fmt"
	"math"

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
	By     []logical.OrderItem
}

// Part is the leaf of BatchedJoin.Joined that returns the current batch of outer rows.
type Part struct {
	Base
	Of *logical.Part
}

// Inputs implements Node.
func (p *BatchedJoin) Inputs() []Node { return []Node{p.Outer, p.Joined} }

// Children implements Plan.
func (p *BatchedJoin) Children() []Plan { return plans(p.Inputs()...) }

// Explain shows the order and the size of the first batch.
func (p *BatchedJoin) Explain() Explain {
	return p.line(fmt.Sprintf("%s, %.0f rows of %s at first", orderText(p.By), p.Part.Rows, p.Part.Alias))
}

// Inputs implements Node.
func (p *Part) Inputs() []Node { return nil }

// Children implements Plan.
func (p *Part) Children() []Plan { return nil }

// Explain shows the table.
func (p *Part) Explain() Explain {
	e := p.line("")
	e.Access = "table:" + p.Of.Alias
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
	rows := pl.Estimate(n.Child).Rows
	if _, ok := n.Child.(*logical.Join); !ok || rows <= float64(count) || !pl.Enabled(optimization.BatchedJoin) {
		return nil, nil
	}
	s := orderingScan(n.Child, n.By)
	if s == nil || s.Table.Virtual || NeverHolds(s.Conds) {
		return nil, nil
	}
	// need is the expected number of table rows that produce count joined rows. FirstPath adds a safety margin only for the scan's
	// own predicates, so the margin for the join is added here.
	need := math.Max(float64(count)*pl.Estimate(s).Rows/rows, 1)
	path := pl.FirstPath(s, n.By, need*batchedJoinMargin, pl.ChoosePath(s, true))
	if path == nil {
		return nil, nil
	}
	firstBatch := math.Min(math.Max(need, pl.MinRows(minFirstBatchRows)), maxFirstBatchRows)
	part := &logical.Part{Alias: s.Alias, Out: s.Output(), Rows: firstBatch}
	joined, err := pl.under(false, withPart(n.Child, s, part))
	if err != nil {
		return nil, err
	}
	// The fixed cost of each batch outweighs the gain on small tables.
	if path.Cost+math.Ceil(need*batchedJoinMargin/part.Rows)*Cost(joined) >= Cost(all) && pl.Enabled(optimization.SizeThresholds) {
		return nil, nil
	}
	outer := pl.readerOn(s, path)
	if !pl.useScanOrder(outer, n.By, true) {
		return nil, nil
	}
	optimization.BatchedJoin.Applied()
	cols := all.Basics().Cols
	base := pl.newBase("BatchedJoin", cols, math.Min(float64(count), rows))
	return &BatchedJoin{base, pl.Arrange(outer, part.Out), pl.Arrange(joined, cols), part, n.By}, nil
}

// batchedJoinMargin is the safety factor on the number of outer rows that must be joined before enough have matched.
const batchedJoinMargin = 4

// orderingScan returns the scan in n that has all columns of the order by. Every row of n must derive from exactly one row of that
// scan. It returns nil if there is no such scan.
func orderingScan(n logical.Node, by []logical.OrderItem) *logical.Scan {
	switch n := n.(type) {
	case *logical.Scan:
		own := scalar.SetOf(n.Cols)
		for _, o := range by {
			if !o.Expr.IsCol() || !own[o.Expr.Col] {
				return nil
			}
		}
		return n
	case *logical.Select:
		if scalar.AnyVolatile(n.Conds) {
			return nil
		}
		return orderingScan(n.Child, by)
	case *logical.Join:
		if n.Kind == logical.JoinFull {
			return nil
		}
		if s := orderingScan(n.Left, by); s != nil || n.Kind != logical.JoinInner {
			return s
		}
		return orderingScan(n.Right, by)
	}
	return nil
}

// withPart returns a copy of plan n in which part replaces scan s.
func withPart(n logical.Node, s *logical.Scan, part *logical.Part) logical.Node {
	switch n := n.(type) {
	case *logical.Scan:
		if n == s {
			return part
		}
	case *logical.Select:
		return &logical.Select{Child: withPart(n.Child, s, part), Conds: n.Conds}
	case *logical.Join:
		own := *n
		own.Left, own.Right = withPart(n.Left, s, part), withPart(n.Right, s, part)
		return &own
	}
	return n
}
