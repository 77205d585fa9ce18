package physical

import (
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// GrandTotal passes the groups of several grouping sets. If the input is empty, it returns the aggregates of no rows once for each
// set without keys.
type GrandTotal struct {
	Base
	Child Node
	// Total is the aggregation without keys, of nothing, and Level what tells the set.
	Total *Aggregate
	Level *scalar.Column
	// Places are the values of Level for the sets without keys.
	Places []int
}

func (p *GrandTotal) Inputs() []Node   { return []Node{p.Child} }
func (p *GrandTotal) Children() []Plan { return plans(p.Child) }

// Explain has nothing to add.
func (p *GrandTotal) Explain() Explain { return p.line("") }

// withTotal adds the total of no rows to a grouping that has a set without keys.
func (pl *Planner) withTotal(groups Node, x *logical.Expand) Node {
	agg, ok := groups.(*Aggregate)
	if !ok || len(x.Totals()) == 0 {
		return groups
	}
	cols := make([]*scalar.Column, len(agg.Aggs))
	for i, f := range agg.Aggs {
		cols[i] = f.Out
	}
	nothing := &Values{Base: pl.newBase("TableDual", agg.Child.Basics().Cols, 0)}
	total := &Aggregate{Base: pl.newBase("HashAgg", cols, 1), Child: nothing, Aggs: agg.Aggs, Mode: agg.Mode}
	return &GrandTotal{pl.newBase("GrandTotal", agg.Cols, agg.Rows), agg, total, x.Level, x.Totals()}
}
