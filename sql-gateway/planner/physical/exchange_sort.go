package physical

import (
	"math"
	"slices"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// sortsMany reports whether p is more than a small top-N, whose cost is negligible.
func (pl *Planner) sortsMany(p *Sort) bool {
	return !p.TopN || p.Keys > 0 || float64(p.Count) > pl.MinRows(maxPushedTopN)
}

// offerMerged offers a sort in the tasks of a stage, whose results the gateway merges (rule exchange_sort).
//
//	Sort[x](Reader(t))  =>  Merge[x](Reader(Sort[x](Exchange(Reader(t)))))
//
// A merge needs no bounds, so it takes no sample and has no skew, and any partitioning will do. With a limit, the gateway receives
// little more than the rows that it returns.
func (d *distributor) offerMerged(a *alternatives, p *Sort, in alternatives, want demand) {
	if p.Ranked || p.TopN && p.Keys > 0 || !d.pushable(OrderExprs(p.By)) || !d.Enabled(optimization.ExchangeSort) {
		return
	}
	cols := p.Cols
	for _, s := range in.inStores() {
		if !s.isStage {
			keys := s.spreadingKeys(p, want.of(cols))
			if s = d.shuffle(s, want, cols, keys); s == nil || len(keys) == 0 {
				continue
			}
		}
		sorted := s.then(d.cluster.Sort(want.flow(s.rows, cols))-d.bonus, math.Min(s.rows, p.Rows), func(input Node) Node {
			optimization.ExchangeSort.Applied()
			return p.over(input)
		})
		a.offerGateway(d.merge(sorted, p, want, cols))
	}
}

// spreadingKeys returns keys that divide the rows of a scan among tasks: one that leaves them on their stores, or else those of p.
func (d distribution) spreadingKeys(p *Sort, cols []*scalar.Column) []*scalar.Expr {
	if at := slices.IndexFunc(cols, func(c *scalar.Column) bool { return d.rangeCols[c] }); at >= 0 {
		return []*scalar.Expr{scalar.Ref(cols[at])}
	}
	return hashableKeys(OrderExprs(p.By))
}

// merge is gather for tasks whose rows are in the order of p. It keeps that order.
func (d *distributor) merge(s *inStores, p *Sort, want demand, cols []*scalar.Column) *inGateway {
	want = want.with(OrderExprs(p.By))
	return d.gather(s, want, cols).then(d.cluster.Merge(want.flow(s.rows, cols)), func(input Node) Node {
		m := &Sort{Base: d.newBase("Sort", input.Basics().Cols, s.rows), Child: input, By: p.By, Merges: true}
		if p.TopN && p.Keys == 0 {
			m.name, m.TopN, m.Count, m.AnyOrder = p.name, true, p.Count, p.AnyOrder
		}
		return m
	})
}

// waiveOrder marks the top-N below p if p does not depend on the order of its input. The gateway then need not merge all rows.
func (p *Aggregate) waiveOrder() {
	keepsFirst := func(e *scalar.Expr) bool { return !scalar.EqualIsIdentical(e.Type) } // of equal values
	dependsOnOrder := func(f *AggFunc) bool {
		switch f.Tp {
		case tipb.ExprType_Count:
			return false
		case tipb.ExprType_Sum, tipb.ExprType_Avg, tipb.ExprType_Min, tipb.ExprType_Max:
			return slices.ContainsFunc(f.Args, keepsFirst) || scalar.EvalOf(f.Out.Type) == scalar.EvalReal
		}
		return true
	}
	// Groups are returned in the order of their first rows.
	if _, exprs := p.logical(); len(p.Keys) > 0 || slices.ContainsFunc(p.Aggs, dependsOnOrder) || scalar.AnyVolatile(exprs) {
		return
	}
	below := p.Child
	if project, ok := below.(*Project); ok && !scalar.AnyVolatile(project.Exprs) {
		below = project.Child
	}
	if s, ok := below.(*Sort); ok {
		s.AnyOrder = true
	}
}
