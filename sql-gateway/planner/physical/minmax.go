package physical

import (
	"slices"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/sql-gateway/planner/keyrange"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// endsMax is how many functions are read one by one.
const endsMax = 8

// readEnds finds a cheaper way to the least and greatest values of a table than to read all: each is the first row in the order of a key. It gives an
// aggregation for each function, and none if another function is among them, or a value is not at the end of a key.
func (pl *Planner) readEnds(n *logical.Aggregate) (ends []logical.Node, err error) {
	if len(n.Keys) > 0 || len(n.Aggs) == 0 || len(n.Aggs) > endsMax {
		return nil, nil
	}
	cost, all := 0.0, 0.0
	for _, f := range n.Aggs {
		if f.Tp != tipb.ExprType_Min && f.Tp != tipb.ExprType_Max || !f.Args[0].IsCol() || !keyrange.Ordered(f.Args[0].Type) {
			return nil, nil
		}
		s, by := scanBelow(n.Child, []logical.OrderItem{{Expr: f.Args[0], Desc: f.Tp == tipb.ExprType_Max}})
		if s == nil || !by[0].Expr.IsCol() || NeverHolds(s.Conds) || scalar.AnyVolatile(s.Conds) {
			return nil, nil
		}
		all = pl.ChoosePath(s, true).Cost
		one, err := pl.endOf(s, by[0])
		if err != nil {
			return nil, err
		}
		path := pl.FirstPath(one, by, 1, pl.ChoosePath(one, true))
		if path == nil {
			return nil, nil
		}
		cost += path.Cost
		own := *f
		own.Args = []*scalar.Expr{by[0].Expr}
		ends = append(ends, &logical.Aggregate{Child: &logical.Limit{Count: 1, Child: &logical.Sort{Child: one, By: by}}, Aggs: []*logical.AggFunc{&own}})
	}
	if cost >= all || !pl.Apply(optimization.MinMaxToTopN) {
		return nil, nil
	}
	return ends, nil
}

// endOf is a scan for the first value of an order that is not NULL, without the columns of other functions.
func (pl *Planner) endOf(s *logical.Scan, first logical.OrderItem) (*logical.Scan, error) {
	one := *s
	if !scalar.NotNull(first.Expr.Type) {
		null, err := pl.IsNull(first.Expr)
		if err != nil {
			return nil, err
		}
		filled, err := pl.Not(null)
		if err != nil {
			return nil, err
		}
		one.Conds = append(slices.Clip(s.Conds), filled)
	}
	needed := scalar.SetOf([]*scalar.Column{first.Expr.Col})
	needed.AddColumns(one.Conds...)
	one.Cols, one.Offsets, one.Out = nil, nil, []*scalar.Column{first.Expr.Col}
	for i, c := range s.Cols {
		if needed[c] {
			one.Cols, one.Offsets = append(one.Cols, c), append(one.Offsets, s.Offsets[i])
		}
	}
	return &one, nil
}

// aggregateEnds plans what readEnds gives: each has one row, which together make that of the aggregation.
func (pl *Planner) aggregateEnds(ends []logical.Node, err error) (Node, error) {
	if err != nil {
		return nil, err
	}
	all := ends[0]
	for _, n := range ends[1:] {
		all = &logical.Join{Kind: logical.JoinInner, Left: all, Right: n, Needed: scalar.SetOf(all.Columns(), n.Columns())}
	}
	return pl.Plan(all)
}
