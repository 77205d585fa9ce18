package physical

import (
	"fmt"
	"math"

	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// BatchedJoin gives joined rows in an order of one of the tables, for queries that want the first of them: it reads that table in the order, and
// joins some of its rows at a time.
type BatchedJoin struct {
	Base
	Outer  Node // the rows of the table in the order
	Joined Node // joins a part of them with the other tables
	Part   *logical.Part
	By     []logical.OrderItem
}

// Part reads the rows that a BatchedJoin joins at the moment.
type Part struct {
	Base
	Of *logical.Part
}

// Inputs are both plans.
func (p *BatchedJoin) Inputs() []Node { return []Node{p.Outer, p.Joined} }

// Children are both plans.
func (p *BatchedJoin) Children() []Plan { return plans(p.Inputs()...) }

// Explain tells the order.
func (p *BatchedJoin) Explain() Explain {
	return p.line(fmt.Sprintf("%s, %.0f rows of %s at first", orderText(p.By), p.Part.Rows, p.Part.Alias))
}

// Inputs are none.
func (p *Part) Inputs() []Node { return nil }

// Children are none.
func (p *Part) Children() []Plan { return nil }

// Explain names the table.
func (p *Part) Explain() Explain {
	e := p.line("")
	e.Access = "table:" + p.Of.Alias
	return e
}

const (
	batchedLeast = 16
	batchedMost  = 4096
)

// batchedJoin plans a join of which the first count rows in an order of one table are wanted, if that costs less than to join all; nil if not.
func (pl *Planner) batchedJoin(n *logical.Sort, count uint64, all Node) (Node, error) {
	rows := pl.Estimate(n.Child).Rows
	if _, ok := n.Child.(*logical.Join); !ok || rows <= float64(count) || !pl.Enabled(optimization.BatchedJoin) {
		return nil, nil
	}
	s := scanWith(n.Child, n.By)
	if s == nil || s.Table.Virtual || NeverHolds(s.Conds) {
		return nil, nil
	}
	// As many rows of the table as lead to count joined ones. More may be needed: FirstPath allows for that only where it filters.
	need := math.Max(float64(count)*pl.Estimate(s).Rows/rows, 1)
	path := pl.FirstPath(s, n.By, need*joinedRisk, pl.ChoosePath(s, true))
	if path == nil {
		return nil, nil
	}
	part := &logical.Part{Alias: s.Alias, Out: s.Output(), Rows: math.Min(math.Max(need, pl.MinRows(batchedLeast)), batchedMost)}
	joined, err := pl.under(false, withPart(n.Child, s, part))
	if err != nil {
		return nil, err
	}
	// The fixed cost of each batch outweighs the gain on small tables.
	if path.Cost+math.Ceil(need*joinedRisk/part.Rows)*Cost(joined) >= Cost(all) && pl.Enabled(optimization.SizeThresholds) {
		return nil, nil
	}
	outer := pl.readerOn(s, path)
	if !pl.orderedRead(outer, n.By, true) {
		return nil, nil
	}
	optimization.BatchedJoin.Applied()
	cols := all.Basics().Cols
	return &BatchedJoin{pl.newBase("BatchedJoin", cols, math.Min(float64(count), rows)), pl.Arrange(outer, part.Out), pl.Arrange(joined, cols), part, n.By}, nil
}

// joinedRisk is how many times more rows than expected are joined before enough have found partners.
const joinedRisk = 4

// scanWith is the scan that has all columns of an order, if each joined row comes of one row of it; nil if there is none.
func scanWith(n logical.Node, by []logical.OrderItem) *logical.Scan {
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
		return scanWith(n.Child, by)
	case *logical.Join:
		if n.Kind == logical.JoinFull {
			return nil
		}
		if s := scanWith(n.Left, by); s != nil || n.Kind != logical.JoinInner {
			return s
		}
		return scanWith(n.Right, by)
	}
	return nil
}

// withPart is a plan that reads a part of a scan's rows in place of the scan.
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
