package physical

import (
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// GrandTotal passes on the groups of an aggregation over grouping sets. If the input is empty, it returns one row for each set
// without keys, with the aggregates of no rows.
//
//	GrandTotal(Aggregate(Expand(t)))
type GrandTotal struct {
	Base
	Child Node
	// Total aggregates an empty input without keys. Level is the column that identifies the grouping set.
	Total *Aggregate
	Level *scalar.Column
	// Places are the values of Level for the sets without keys.
	Places []int
}

func (p *GrandTotal) Inputs() []Node { return []Node{p.Child} }

// Explain implements Node.
func (p *GrandTotal) Explain(Bindings) Explain { return p.line("") }

// withTotal puts a GrandTotal above groups if x has a grouping set without keys.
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
