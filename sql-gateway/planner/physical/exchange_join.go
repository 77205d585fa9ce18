package physical

import (
	"slices"

	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/sql-gateway/planner/access"
	"github.com/scree-db/scree/sql-gateway/planner/cost"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// joinInput is one side of a hash join, with its alternatives.
type joinInput struct {
	alternatives
	want demand
	keys []*scalar.Expr
	cols []*scalar.Column
	rows float64
}

// join finds the alternatives for a join: in the gateway, as a broadcast join, or as a shuffle join.
func (d *distributor) join(j *Join, want demand) (a alternatives) {
	if j.Lookup != nil {
		return d.gatewayOnly(j, want)
	}
	input := func(p Node, keys []*scalar.Expr, isProbe bool) *joinInput {
		w := want.with(keys, j.Other, j.InEq)
		if !isProbe {
			w.reader, w.firstRows = nil, false
		}
		return &joinInput{d.place(p, w), w, keys, p.Basics().Cols, p.Basics().Rows}
	}
	left, right := input(j.Left, j.LeftKeys, !j.BuildLeft), input(j.Right, j.RightKeys, j.BuildLeft)
	probe, build := left, right
	if j.BuildLeft {
		probe, build = right, left
	}
	if want.reader == nil {
		work := cost.GatewayWeight * d.cluster.Join(probe.rows, build.rows)
		a.gateway = &inGateway{left.gateway.cost + right.gateway.cost + work, func() Node {
			return j.over(left.gateway.build(), right.gateway.build())
		}}
	}
	if want.reader == nil && !d.pushable(slices.Concat(j.LeftKeys, j.RightKeys, j.Other, j.InEq)) {
		return a
	}
	if want.reader != nil || d.mayBroadcast(j, build) {
		for _, s := range d.exchangeable(probe.alternatives) {
			a.offer(d.broadcastJoin(j, s, probe, build))
		}
	}
	if d.mayShuffle(j, want) {
		for _, l := range d.exchangeable(left.alternatives) {
			for _, r := range d.exchangeable(right.alternatives) {
				for _, by := range d.joinPartitionings(j, l, r) {
					a.offer(d.shuffleJoin(j, by, shuffled{left, l}, shuffled{right, r}))
				}
			}
		}
	}
	return a
}

// over gives the join other inputs, which have at least the columns that are needed, and returns it.
func (p *Join) over(left, right Node) *Join {
	var mark *scalar.Column
	if p.Kind == logical.JoinMark {
		mark = p.Cols[len(p.Cols)-1]
	}
	p.Left, p.Right = left, right
	if p.Cols, p.Gathered = joinColumns(p, mark), right; p.BuildLeft {
		p.Gathered = left
	}
	return p
}

func (d *distributor) mayBroadcast(j *Join, build *joinInput) bool {
	return j.Kind != logical.JoinFull && (!j.BuildLeft || j.Kind == logical.JoinInner) && len(build.cols) > 0 &&
		build.rows <= d.broadcastRows() && d.Enabled(optimization.BroadcastJoin) && !hasEffects(j.Left) && !hasEffects(j.Right)
}

// broadcastJoin joins the probe side in s with a build side that the gateway sends to the stores.
func (d *distributor) broadcastJoin(j *Join, s *inStores, probe, build *joinInput) *inStores {
	byRange := !s.isStage && !j.NullAware && s.rangeKey(probe.keys) != nil && d.Enabled(optimization.RangeBroadcast)
	to := d.cluster
	if s.inOneStore {
		to.Stores = 1
	}
	work := build.gateway.cost + to.Broadcast(build.want.flow(build.rows, build.cols), byRange)
	if s.isStage {
		work += d.cluster.Join(s.rows, 0)
	} else {
		work += d.cluster.ScanProbe(s.rows, j.Rows)
	}
	joined := s.then(work, j.Rows, func(input Node) Node {
		if s.isStage {
			optimization.ExchangeStages.Applied()
		}
		if j.BuildLeft {
			j.LeftKeys, j.RightKeys, j.BuildLeft = j.RightKeys, j.LeftKeys, false
		}
		return j.over(input, build.gateway.build())
	})
	joined.single = false // no task runs if the build side is empty, but an aggregation without keys must return a row
	return joined
}

// mayShuffle reports whether j can be a partitioned (shuffle) hash join (rule exchange_join). Each task joins one partition of the
// keys.
//
//	Join(Reader(a), Reader(b))  =>  Reader(Join(Exchange(Reader(a)), Exchange(Reader(b))))
//
// A join keeps its runtime filters (rule exchange_runtime_filter): the senders of the build side also return its keys to the
// gateway, which passes them to the scans of the probe side.
func (d *distributor) mayShuffle(j *Join, want demand) bool {
	return !j.NullAware && len(j.LeftKeys) > 0 && (!want.firstRows || d.bonus > 0) && d.Enabled(optimization.ExchangeJoin) &&
		(len(j.Filters) == 0 || d.Enabled(optimization.ExchangeRuntimeFilter))
}

// joinPartitionings lists the ways to partition both sides of a join: nil, which stands for the hash of all keys, and the ranges
// in which one of the sides already is (rule range_exchange).
func (d *distributor) joinPartitionings(j *Join, left, right *inStores) []*RangeKey {
	list := []*RangeKey{nil}
	for _, by := range []*RangeKey{left.rangeKey(j.LeftKeys), right.rangeKey(j.RightKeys)} {
		if by != nil && IsSignedInt(j.LeftKeys[by.Key]) && IsSignedInt(j.RightKeys[by.Key]) && d.Enabled(optimization.RangeExchange) {
			list = append(list, by)
		}
	}
	return list
}

// shuffled is a side of a join with one of its ways in the stores.
type shuffled struct {
	*joinInput
	from *inStores
}

func (d *distributor) shuffleJoin(j *Join, by *RangeKey, left, right shuffled) *inStores {
	probe, build := left, right
	if j.BuildLeft {
		probe, build = right, left
	}
	s := &inStores{cost: d.cluster.Join(probe.from.rows, build.from.rows) - d.bonus, rows: j.Rows, isStage: true}
	for _, side := range []shuffled{left, right} {
		s.cost += side.from.cost + d.cluster.Shuffle(side.want.flow(side.from.rows, side.cols), side.from.staysUnder(side.keys, by))
	}
	if len(j.Filters) > 0 {
		s.cost += d.cluster.Gather(cost.Flow{Rows: build.from.rows, Width: cost.Width(j.Filters[0].Key.Type)})
	}
	// An outer join has NULL keys of its other side in all tasks. Keys of different types are partitioned by their common one.
	switch sameTypes := slices.EqualFunc(j.LeftKeys, j.RightKeys, haveSameRepresentation); {
	case sameTypes && j.Kind == logical.JoinInner:
		s.distribution = exchangedBy(by, j.LeftKeys, j.RightKeys)
	case sameTypes && j.Kind != logical.JoinFull:
		s.distribution = exchangedBy(by, j.LeftKeys)
	}
	s.build = func() *Reader {
		optimization.ExchangeJoin.Applied()
		l, r := d.exchange(left.from, left.want, left.keys, by), d.exchange(right.from, right.want, right.keys, by)
		if f := j.impliedFilter; f != nil && d.Enabled(optimization.ExchangeRuntimeFilter) {
			d.addFilter(l.Reader, f) // the cost does not rely on it: a broadcast join is the safer choice if it passes more rows
			j.Filters = append(j.Filters, f)
			reduce(l, l.Reader.Scan, j.impliedShare)
		}
		return d.newStage(j.over(l, r), l)
	}
	return s
}

// shuffle returns the rows of s, which have the columns cols, after an exchange by keys. Without keys, they go to a single task. An
// operator must be put on top. It returns nil if the rows cannot be exchanged.
func (d *distributor) shuffle(s *inStores, want demand, cols []*scalar.Column, keys []*scalar.Expr) *inStores {
	if len(cols) == 0 || s.isStage && !d.Enabled(optimization.ExchangeStages) {
		return nil
	}
	var by *RangeKey
	if d.Enabled(optimization.RangeExchange) {
		by = s.rangeKey(keys)
	}
	want = want.with(keys)
	next := &inStores{rows: s.rows, isStage: true, distribution: exchangedBy(by, keys)}
	next.cost, next.single = s.cost+d.cluster.Shuffle(want.flow(s.rows, cols), s.staysUnder(keys, by)), len(keys) == 0
	next.build = func() *Reader {
		x := d.exchange(s, want, keys, by)
		return d.newStage(x, x)
	}
	return next
}

// isJSON reports whether e cannot be a key of an exchange; see agg.NewExchangeHasher.
func isJSON(e *scalar.Expr) bool { return scalar.EvalOf(e.Type) == scalar.EvalJSON }

// hashableKeys returns those of keys by which rows can be spread over tasks.
func hashableKeys(keys []*scalar.Expr) []*scalar.Expr {
	return slices.DeleteFunc(slices.Clone(keys), func(k *scalar.Expr) bool { return k.IsConst() || isJSON(k) })
}

// exchange builds s, and returns an exchange of its wanted columns.
func (d *distributor) exchange(s *inStores, want demand, keys []*scalar.Expr, by *RangeKey) *Exchange {
	if s.isStage {
		optimization.ExchangeStages.Applied()
	}
	r := s.build()
	r.Cols = want.of(r.Child.Basics().Cols)
	return &Exchange{Base: d.newBase("ExchangeSender", r.Cols, s.rows), Reader: r, Keys: keys, Range: by}
}

// newStage returns a reader of the tasks that run plan. The tasks scan no table, so the reader gets a placeholder scan without
// columns or rows.
func (d *distributor) newStage(plan Node, input *Exchange) *Reader {
	table := input.Reader.Scan.Path.Table
	none := &Scan{Base: Base{name: "NoScan"}, Scan: &logical.Scan{Table: table}, Path: &access.Path{Table: table}}
	return &Reader{Base: d.newBase("TableReader", plan.Basics().Cols, plan.Basics().Rows), Child: plan, Scan: none}
}
