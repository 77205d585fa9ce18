package physical

import (
	"math"
	"slices"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/executor/agg"
	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/executor/wasm"
	"github.com/scree-db/scree/sql-gateway/planner/cost"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

var decimalZero = value.Decimal{}

// aggregation plans a grouping: in part on the stores where the input is a plain reader, else as a whole at the root.
func (pl *Planner) aggregation(n *logical.Aggregate) (Node, error) {
	if x, ok := n.Child.(*logical.Expand); ok {
		p, err := pl.rollupAgg(n, x)
		if p == nil && err == nil {
			p, err = pl.groupedAtOnce(n)
		}
		if err != nil {
			return nil, err
		}
		return pl.withTotal(p, x), nil
	}
	return pl.groupedAtOnce(n)
}

// groupedAtOnce plans a grouping by all keys of the rows that come.
func (pl *Planner) groupedAtOnce(n *logical.Aggregate) (Node, error) {
	if ends, err := pl.minMaxToTopN(n); err != nil || ends != nil {
		return pl.planMinMax(ends, err)
	}
	if p := pl.looseIndexScan(n); p != nil {
		return p, nil
	}
	child, err := pl.under(true, n.Child)
	if err != nil {
		return nil, err
	}
	rows := pl.Estimate(n).Rows
	if r := pushTarget(child); r != nil && pl.pushable(n.Keys) {
		switch distinct, split := n.Shape(); {
		case !distinct && split && pl.pushableAggs(n.Aggs) && pl.partsReduce(n, r, rows) &&
			pl.Apply(optimization.AggregationPushdown):
			return pl.splitAgg(n, r, rows), nil
		case distinct && n.SameDistinct() && pl.pushable(n.Aggs[0].Args) && pl.Enabled(optimization.AggregationPushdown) &&
			pl.Apply(optimization.DistinctAggregateToGrouping):
			return pl.dedupAgg(n, r, rows), nil
		}
	}
	if p := pl.aggregateBelowUnion(n, child, rows); p != nil {
		return p, nil
	}
	if distinct, _ := n.Shape(); distinct && n.SameDistinct() && !pl.suitsBitmaps(n, rows) &&
		pl.Apply(optimization.DistinctAggregateToGrouping) {
		part := pl.distinctKeys(n)
		groups, _ := pl.distinctRows(n, part)
		return pl.dedupAtRoot(n, part, child, groups, rows), nil
	}
	return pl.wholeAgg(n, child, rows), nil
}

const (
	// regionRows is how many rows a region has, roughly. Each gives partial aggregates of its own.
	regionRows = 1 << 20
	// partShare is the part of the rows that are left as partial aggregates, at most, for those to be worth while.
	partShare = 0.7
	// fewGroups is the number of groups up to which merging partial aggregates costs little.
	fewGroups = 10_000
)

// partsReduce reports whether regions have several rows of most groups. Where one of the keys has about as many values as a region has rows, that is
// not so, unless the rows come in its order: then it is less work to group them once, in the gateway.
func (pl *Planner) partsReduce(n *logical.Aggregate, r *Reader, groups float64) bool {
	isText := func(e *scalar.Expr) bool { return scalar.EvalOf(e.Type) == scalar.EvalString }
	if r.IsLocal() && groups > fewGroups && slices.ContainsFunc(n.Keys, isText) {
		return false // nothing is sent, and each phase computes the sort keys of all groups
	}
	if len(r.Joins()) > 0 {
		return true
	}
	below, values, widest := pl.Estimate(n.Child), 0.0, (*scalar.Expr)(nil)
	for _, k := range n.Keys {
		if k.IsCol() && below.NdvOf(k.Col) > values {
			values, widest = below.NdvOf(k.Col), k
		}
	}
	if widest == nil || r.Scan.Path.Follows(r.Scan.Scan, []logical.OrderItem{{Expr: widest}}) {
		return true
	}
	groups = math.Min(groups, values)
	rows := r.Rows / math.Ceil(r.Scan.Rows/regionRows)
	return groups*(1-math.Exp(-rows/groups)) < partShare*rows
}

// pushTarget is the reader under which an aggregation can go.
func pushTarget(p Node) *Reader {
	if r, ok := p.(*Reader); ok && passesRows(r.Child) {
		return r
	}
	return nil
}

// passesRows reports whether a pushed plan hands on rows as it reads them.
func passesRows(p Node) bool {
	switch p := p.(type) {
	case *Scan:
		return true
	case *Select:
		return passesRows(p.Child)
	case *Join:
		return passesRows(p.Left)
	}
	return false
}

// pushableAggs reports whether the stores can compute the partial states of splittable functions. Those of release 0.8.0 cannot for
// a variance.
func (pl *Planner) pushableAggs(list []*logical.AggFunc) bool {
	return !slices.ContainsFunc(list, func(f *logical.AggFunc) bool {
		return !pl.pushable(f.Args) || pl.Superseded && agg.IsVariance(f.Tp)
	})
}

func (pl *Planner) wholeAgg(n *logical.Aggregate, child Node, rows float64) Node {
	a := &Aggregate{Base: pl.newBase("HashAgg", n.Columns(), rows), Child: child, Keys: n.Keys, Mode: tipb.AggFunctionMode_CompleteMode}
	for _, f := range n.Aggs {
		a.Aggs = append(a.Aggs, &AggFunc{AggFunc: f, Args: f.Args, Out: f.Out})
	}
	return a
}

// splitAgg aggregates in part on the stores; the root merges. AVG is pushed as a count and a sum, which it may share
// with others.
func (pl *Planner) splitAgg(n *logical.Aggregate, r *Reader, rows float64) *Aggregate {
	root, part := pl.halves(n, rows)
	part.Child = r.Child
	r.Child, r.Cols, r.Rows = part, part.Cols, rows
	root.Child = r
	return root
}

// halves are the aggregation that merges, and the one that gives it partial aggregates, both without their inputs.
func (pl *Planner) halves(n *logical.Aggregate, rows float64) (root, part *Aggregate) {
	part = &Aggregate{Keys: n.Keys, Mode: tipb.AggFunctionMode_Partial1Mode}
	root = &Aggregate{Base: pl.newBase("HashAgg", n.Columns(), rows), Mode: tipb.AggFunctionMode_FinalMode}
	known := map[string]*scalar.Column{}
	partial := func(f *logical.AggFunc, tp tipb.ExprType, name string, ft *tipb.FieldType) *scalar.Expr {
		c := &logical.AggFunc{Tp: tp, Name: name, Args: f.Args, Description: f.Description}
		if tp == tipb.ExprType_Count && !slices.ContainsFunc(f.Args, func(e *scalar.Expr) bool { return !scalar.NotNull(e.Type) }) {
			c.Args = []*scalar.Expr{scalar.WithNotNull(scalar.IntConst(1))}
		}
		k := c.Key()
		if known[k] == nil {
			known[k] = pl.NewColumn(ft, "")
			part.Aggs = append(part.Aggs, &AggFunc{AggFunc: c, Args: c.Args, Out: known[k]})
		}
		return scalar.Ref(known[k])
	}
	for _, f := range n.Aggs {
		pf := &AggFunc{AggFunc: f, Out: f.Out}
		switch f.Tp {
		case tipb.ExprType_Avg:
			pf.Args = []*scalar.Expr{
				partial(f, tipb.ExprType_Count, "count", scalar.WithFlag(scalar.ConstIntType(21), column.FlagNotNull, 0)),
				partial(f, tipb.ExprType_Sum, "sum", pl.stateType(f, scalar.SumType(f.Args[0].Type))),
			}
		case tipb.ExprType_ApproxCountDistinct: // which has a sketch for its state
			pf.Args = []*scalar.Expr{partial(f, f.Tp, f.Name, scalar.BinaryType(1+8*agg.SketchMax))}
		case agg.TypeWasm:
			pf.Args = []*scalar.Expr{partial(f, f.Tp, f.Name, wasm.StateType())}
		default:
			state := f.Out.Type
			if agg.IsAnalytical(f.Tp) {
				state = agg.AnalyticalStateType()
			}
			pf.Args = []*scalar.Expr{partial(f, f.Tp, f.Name, pl.stateType(f, state))}
		}
		root.Aggs = append(root.Aggs, pf)
	}
	cols := make([]*scalar.Column, 0, len(part.Aggs)+len(n.Keys))
	for _, f := range part.Aggs {
		cols = append(cols, f.Out)
	}
	for _, c := range n.KeyCols {
		cols = append(cols, c)
		root.Keys = append(root.Keys, scalar.Ref(c))
	}
	part.Base = pl.newBase("HashAgg", cols, rows)
	return root, part
}

// stateType returns the type of the partial state of f, which is plain unless f sums floating-point numbers. Stores of release
// 0.8.0 round those sums.
func (pl *Planner) stateType(f *logical.AggFunc, plain *tipb.FieldType) *tipb.FieldType {
	if f.SumsFloats() && !pl.Superseded && (!pl.RoundsSums || agg.IsVariance(f.Tp)) {
		return agg.ExactStateType()
	}
	return plain
}

// dedupShare is the part of the rows that has to be duplicates for dedupAgg to be worth its while on the stores.
const dedupShare = 0.7

// distinctRows estimates what is left of the rows of n without duplicates in the keys of part; known is false where that is a guess.
func (pl *Planner) distinctRows(n *logical.Aggregate, part *Aggregate) (rows float64, known bool) {
	below := pl.Estimate(n.Child)
	for _, k := range part.Keys {
		if !k.IsCol() || below.NdvOf(k.Col) == 0 {
			return math.Max(below.Rows*cost.GroupReduction, 1), false
		}
	}
	return pl.Estimate(&logical.Aggregate{Child: n.Child, Keys: part.Keys, KeyCols: part.Cols}).Rows, true
}

// distinctKeys groups the rows of n by its keys and the arguments of its functions, which are DISTINCT ones of the same. Its columns are the keys',
// and it has no input yet.
func (pl *Planner) distinctKeys(n *logical.Aggregate) *Aggregate {
	part, known := &Aggregate{}, map[string]bool{}
	add := func(e *scalar.Expr, col *scalar.Column) {
		if k := e.Key(); !known[k] && !e.IsConst() {
			known[k] = true
			if col == nil {
				col = e.Col
			}
			if col == nil {
				col = pl.NewColumn(e.Type, "")
			}
			part.Keys, part.Cols = append(part.Keys, e), append(part.Cols, col)
		}
	}
	for i, k := range n.Keys {
		add(k, n.KeyCols[i])
	}
	for _, a := range n.Aggs[0].Args {
		add(a, nil)
	}
	return part
}

// over is n above a, which groups by the keys and arguments of n.
func (a *Aggregate) over(n *logical.Aggregate) *logical.Aggregate {
	refer := func(e *scalar.Expr) *scalar.Expr {
		for i, k := range a.Keys {
			if k.Key() == e.Key() {
				return scalar.Ref(a.Cols[i])
			}
		}
		return e
	}
	above := &logical.Aggregate{Child: n.Child, KeyCols: n.KeyCols}
	for _, k := range n.Keys {
		above.Keys = append(above.Keys, refer(k))
	}
	for _, f := range n.Aggs {
		g := *f
		g.Args, g.OrderBy = nil, slices.Clone(f.OrderBy)
		for _, arg := range f.Args {
			g.Args = append(g.Args, refer(arg))
		}
		for i, o := range f.OrderBy {
			g.OrderBy[i].Expr = refer(o.Expr)
		}
		above.Aggs = append(above.Aggs, &g)
	}
	return above
}

// dedupAgg lets the stores drop duplicates of the keys with the distinct arguments where there are enough; the root does the rest.
func (pl *Planner) dedupAgg(n *logical.Aggregate, r *Reader, rows float64) Node {
	part := pl.distinctKeys(n)
	groups, known := pl.distinctRows(n, part)
	inBitmaps := pl.suitsBitmaps(n, rows)
	if len(part.Keys) == 0 || known && groups > dedupShare*r.Rows && !r.Scan.Path.Loose {
		if inBitmaps {
			return pl.wholeAgg(n, r, rows)
		}
		return pl.dedupAtRoot(n, part, r, groups, rows)
	}
	part.Base, part.Mode, part.Child = pl.newBase("HashAgg", part.Cols, groups), tipb.AggFunctionMode_Partial1Mode, r.Child
	r.Child, r.Cols, r.Rows = part, part.Cols, groups
	if inBitmaps {
		return pl.wholeAgg(part.over(n), r, rows)
	}
	merged := &Aggregate{}
	merged.Cols = part.Cols
	for _, c := range part.Cols {
		merged.Keys = append(merged.Keys, scalar.Ref(c))
	}
	return pl.dedupAtRoot(part.over(n), merged, r, groups, rows)
}

// dedupAtRoot groups the rows of child by the keys of part, which many cores do at a time, and what is left by those of n: its functions need no
// DISTINCT then.
func (pl *Planner) dedupAtRoot(n *logical.Aggregate, part *Aggregate, child Node, groups, rows float64) Node {
	if len(part.Keys) == 0 {
		return pl.wholeAgg(n, child, rows)
	}
	part.Base, part.Mode, part.Child = pl.newBase("HashAgg", part.Cols, groups), tipb.AggFunctionMode_CompleteMode, child
	above := part.over(n)
	for _, f := range above.Aggs {
		f.Distinct = false
	}
	return pl.wholeAgg(above, part, rows)
}
