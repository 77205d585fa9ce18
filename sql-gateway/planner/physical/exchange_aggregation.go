package physical

import (
	"math"
	"slices"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/executor/agg"
	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/sql-gateway/planner/cost"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// aggregate finds the alternatives for an aggregation. A partial one runs wherever its input is. Any other needs all rows of a
// group in one place. That is the gateway, or a task after an exchange by the keys (rule exchange_aggregation):
//
//	Aggregate[k](Reader(t))  =>  Reader(Aggregate[k](Exchange[k](Reader(t))))
//
// Either may be preceded by a partial aggregation, so that fewer rows are sent (rule aggregation_pushdown):
//
//	Aggregate[k](Reader(t))  =>  Reader(FinalAggregate[k](Exchange[k](Reader(PartialAggregate[k](t)))))
//
// A stage that is partitioned by some of the keys needs no further exchange (rule exchange_elimination):
//
//	Aggregate[a.k, x](Reader(Join[a.k = b.k](...)))  =>  Reader(Aggregate[a.k, x](Join[a.k = b.k](...)))
func (d *distributor) aggregate(p *Aggregate, want demand) (a alternatives) {
	n, exprs := p.logical()
	needs := demand{reader: want.reader}.with(exprs)
	p.waiveOrder()
	in := d.place(p.Child, needs)
	attach := func(input Node) Node {
		p.Child = input
		return p
	}
	if in.gateway != nil {
		a.gateway = in.gateway.then(d.cluster.Aggregation(in.gatewayRows(p.Child), p.Rows), attach)
	}
	if p.isHolistic() {
		d.offerHolistic(&a, p, in, needs, attach)
		return a
	}
	distinct, known := n.Shape()
	if want.reader == nil && (!known || !d.pushable(exprs)) { // other functions depend on state that the stores do not receive
		return a
	}
	for _, s := range in.inStores() {
		switch {
		case p.Mode == tipb.AggFunctionMode_Partial1Mode:
			if want.reader != nil || s.isStage {
				a.offer(d.groupLocally(s, p, attach))
			}
		case s.hasCompleteGroups(p.Keys) && d.Enabled(optimization.ExchangeElimination):
			grouped := d.groupLocally(s, p, func(input Node) Node {
				optimization.ExchangeElimination.Applied()
				return attach(input)
			})
			grouped.cost -= d.bonus
			a.offer(grouped)
		default:
			d.offerShuffled(&a, s, needs.flow(s.rows, p.Child.Basics().Cols), groupInput{needs, p.Keys, func() *Aggregate { return p }}, p)
			if p.Mode == tipb.AggFunctionMode_CompleteMode && !distinct && d.pushableAggs(n.Aggs) &&
				d.Enabled(optimization.AggregationPushdown) {
				d.offerTwoPhases(&a, s, p, n)
			}
		}
	}
	return a
}

// isHolistic reports whether f has no partial state that is smaller than its input.
func isHolistic(f *logical.AggFunc) bool {
	return f.Tp == agg.TypePercentileCont || f.Tp == agg.TypePercentileDisc || f.Tp == tipb.ExprType_GroupConcat
}

func (p *Aggregate) isHolistic() bool {
	return slices.ContainsFunc(p.Aggs, func(f *AggFunc) bool { return isHolistic(f.AggFunc) })
}

// offerHolistic offers an aggregation with exact percentiles or GROUP_CONCAT in a stage (rule exchange_percentile). All rows are
// exchanged. Without keys, they go to a single task.
//
//	Aggregate[k; MEDIAN(x)](Reader(t))  =>  Reader(Aggregate[k; MEDIAN(x)](Exchange[k](Reader(t))))
//
// An input that has an order is never in the stores, so a GROUP_CONCAT without ORDER BY keeps that of a subquery.
func (d *distributor) offerHolistic(a *alternatives, p *Aggregate, in alternatives, needs demand, attach func(Node) Node) {
	others, exprs := p.logical()
	others.Aggs = slices.DeleteFunc(others.Aggs, isHolistic)
	if _, known := others.Shape(); !known || !d.pushable(exprs) || !d.Enabled(optimization.ExchangePercentile) {
		return
	}
	for _, s := range in.inStores() {
		if s = d.colocate(s, needs, p.Child.Basics().Cols, hashableKeys(p.Keys)); s == nil {
			continue
		}
		grouped := s.then(d.cluster.Aggregation(s.rows, p.Rows)-d.bonus, p.Rows, func(input Node) Node {
			optimization.ExchangePercentile.Applied()
			return attach(input)
		})
		grouped.distribution = s.through(p.Keys, p.Cols[len(p.Aggs):])
		a.offer(grouped)
	}
}

// colocate is shuffle, unless the rows with equal keys are in one task already (rule exchange_elimination).
func (d *distributor) colocate(s *inStores, want demand, cols []*scalar.Column, keys []*scalar.Expr) *inStores {
	if s.hasCompleteGroups(keys) && d.Enabled(optimization.ExchangeElimination) {
		return s
	}
	return d.shuffle(s, want, cols, keys)
}

// logical returns p as a logical node without an input, and all expressions that it evaluates.
func (p *Aggregate) logical() (n *logical.Aggregate, exprs []*scalar.Expr) {
	n, exprs = &logical.Aggregate{Keys: p.Keys, KeyCols: p.Cols[len(p.Aggs):]}, slices.Clone(p.Keys)
	for _, f := range p.Aggs {
		own := *f.AggFunc
		own.Args, own.Out = f.Args, f.Out
		n.Aggs, exprs = append(n.Aggs, &own), append(append(exprs, f.Args...), OrderExprs(f.OrderBy)...)
	}
	return n, exprs
}

// groupLocally returns s with an aggregation by the keys of p on top, of the rows that each request or task has.
func (d *distributor) groupLocally(s *inStores, p *Aggregate, attach func(Node) Node) *inStores {
	groups := math.Min(p.Rows, s.rows)
	if !s.hasCompleteGroups(p.Keys) && s.rangeKey(p.Keys) == nil {
		parts := d.cluster.Stores
		if !s.isStage { // each region has its own
			parts = math.Max(parts, s.rows/regionRows)
		}
		groups = cost.PartialGroups(s.rows, p.Rows, parts)
	}
	grouped := s.then(d.cluster.Aggregation(s.rows, groups), groups, attach)
	grouped.distribution = s.through(p.Keys, p.Cols[len(p.Aggs):])
	return grouped
}

// groupInput describes the input of an aggregation after an exchange. root returns the aggregation once that input is built.
type groupInput struct {
	want demand
	keys []*scalar.Expr
	root func() *Aggregate
}

// offerShuffled offers an exchange of the rows of s, which have the size f, and then an aggregation with the results of p.
func (d *distributor) offerShuffled(a *alternatives, s *inStores, f cost.Flow, in groupInput, p *Aggregate) {
	if len(in.keys) == 0 || f.Width == 0 || slices.ContainsFunc(in.keys, isJSON) || !d.Enabled(optimization.ExchangeAggregation) ||
		s.isStage && !d.Enabled(optimization.ExchangeStages) {
		return
	}
	var by *RangeKey
	if d.Enabled(optimization.RangeExchange) {
		by = s.rangeKey(in.keys)
	}
	a.offer(&inStores{
		cost: s.cost + d.cluster.Shuffle(f, s.staysUnder(in.keys, by)) + d.cluster.Aggregation(s.rows, p.Rows) - d.bonus,
		rows: p.Rows, isStage: true, distribution: exchangedBy(by, p.keyRefsLike(in.keys)),
		build: func() *Reader {
			optimization.ExchangeAggregation.Applied()
			x := d.exchange(s, in.want, in.keys, by)
			root := in.root()
			root.Child = x
			return d.newStage(root, x)
		},
	})
}

// offerTwoPhases offers a partial aggregation on top of s, whose results are merged in the gateway or after an exchange. n is p as
// a logical node.
func (d *distributor) offerTwoPhases(a *alternatives, s *inStores, p *Aggregate, n *logical.Aggregate) {
	var root *Aggregate
	all := demand{cols: scalar.ColumnSet{}} // filled when the partial aggregation is built
	parts := d.groupLocally(s, p, func(input Node) Node {
		optimization.AggregationPushdown.Applied()
		var part *Aggregate
		root, part = d.halves(n, p.Rows)
		part.Child = input
		all.cols.Add(part.Cols)
		return part
	})
	f := demand{cols: scalar.SetOf(p.Cols)}.flow(parts.rows, p.Cols) // a state is about as wide as a result
	if s.isStage {
		gathered := &inGateway{parts.cost + d.cluster.Gather(f), func() Node { return parts.build() }}
		a.offerGateway(gathered.then(d.cluster.Aggregation(parts.rows, p.Rows), func(input Node) Node {
			root.Child = input
			return root
		}))
	}
	d.offerShuffled(a, parts, f, groupInput{all, p.keyRefs(), func() *Aggregate { return root }}, p)
}

// keyRefsLike is keyRefs if the output columns compare their values as keys do, and otherwise nil.
func (p *Aggregate) keyRefsLike(keys []*scalar.Expr) []*scalar.Expr {
	if refs := p.keyRefs(); slices.EqualFunc(refs, keys, haveSameRepresentation) {
		return refs
	}
	return nil
}

// keyRefs refers to the output columns that hold the keys.
func (p *Aggregate) keyRefs() (refs []*scalar.Expr) {
	for _, c := range p.Cols[len(p.Aggs):] {
		refs = append(refs, scalar.Ref(c))
	}
	return refs
}
