package physical

import (
	"slices"
	"strings"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// Expand puts each row out once for each set of keys.
type Expand struct {
	Base
	Child   Node
	Keys    []*scalar.Expr
	Sets    [][]int // see logical.Expand
	keyCols []*scalar.Column
	Level   *scalar.Column
	// Steps group the rows of each set for the next, which has some of its keys; nil: all rows come once for each set.
	Steps []*Aggregate
}

func (p *Expand) Inputs() []Node { return []Node{p.Child} }

// Explain lists the keys, and the sets if they are not those of a ROLLUP.
func (p *Expand) Explain(v Bindings) Explain {
	text := "grouping sets:" + setsText(p.Keys, p.Sets, v)
	if p.isRollup() {
		text = "rollup:" + v.list(p.Keys)
	}
	if p.Steps != nil {
		text += ", each from the one before"
	}
	return p.line(text)
}

// KeyColumns returns the output columns that carry the keys.
func (p *Expand) KeyColumns() []*scalar.Column { return p.keyCols }

// isRollup reports whether each set has one key less than the one before, the last of them.
func (p *Expand) isRollup() bool {
	for i, set := range p.Sets {
		if len(set) != len(p.Keys)-i {
			return false
		}
	}
	return len(p.Sets) == len(p.Keys)+1
}

func setsText(keys []*scalar.Expr, sets [][]int, v Bindings) string {
	out := make([]string, len(sets))
	for i, set := range sets {
		var list []*scalar.Expr
		for _, k := range set {
			list = append(list, keys[k])
		}
		out[i] = "(" + v.list(list) + ")"
	}
	return strings.Join(out, ", ")
}

func (pl *Planner) expanded(n *logical.Expand) (Node, error) {
	child, err := pl.under(false, n.Child)
	if err != nil {
		return nil, err
	}
	return pl.newExpand(n, child, n.Keys), nil
}

func (pl *Planner) newExpand(n *logical.Expand, child Node, keys []*scalar.Expr) *Expand {
	cols := child.Basics().Cols
	cols = append(append(cols[:len(cols):len(cols)], n.KeyCols...), n.Level)
	rows := child.Basics().Rows * float64(len(n.Sets))
	return &Expand{Base: pl.newBase("Expand", cols, rows), Child: child, Keys: keys, Sets: n.Sets, keyCols: n.KeyCols, Level: n.Level}
}

// rollupAgg groups by all keys first, on the stores if they can, and rolls the few groups up at the root: their partial states are merged
// once for each level. It gives nil where the aggregates cannot be taken apart, or there are hardly fewer groups than rows.
func (pl *Planner) rollupAgg(n *logical.Aggregate, x *logical.Expand) (Node, error) {
	if distinct, split := n.Shape(); distinct || !split || !pl.pushableAggs(n.Aggs) || !pl.pushable(x.Keys) ||
		!pl.Enabled(optimization.RollupPreAggregation) {
		return nil, nil
	}
	child, err := pl.under(true, x.Child)
	if err != nil {
		return nil, err
	}
	full := &logical.Aggregate{Child: x.Child, Keys: x.Keys, Aggs: n.Aggs}
	for _, k := range x.Keys {
		full.KeyCols = append(full.KeyCols, pl.NewColumn(k.Type, ""))
	}
	root := pl.groupedInParts(full, child)
	if root == nil {
		return nil, nil
	}
	optimization.RollupPreAggregation.Applied()
	merging := mergingFuncs(root)
	if _, merged := root.Child.(*Aggregate); !merged && merging != nil && root.Rows >= pl.MinRows(mergeGroupsMin) {
		root.Child = pl.mergeStates(merging, root.Child.Basics().Cols[len(merging):], root.Child, root.Rows)
	}
	expand := pl.newExpand(x, root.Child, root.Keys)
	expand.id, root.id = root.id, expand.id // numbered from below
	groups := 0.0
	for _, set := range x.Sets {
		groups += pl.groupsOfSet(full, set)
	}
	if merging != nil && pl.levelsShrink(full, x.Sets) && pl.Apply(optimization.RollupCascade) {
		expand.Steps = stepsOf(root, merging, x.Sets)
	}
	root.Child, root.Cols, root.Rows, root.Keys = expand, n.Columns(), min(pl.Estimate(n).Rows, groups), n.Keys
	return root, nil
}

// mergeGroupsMin is the number of groups from which the partial aggregates of all regions are merged before they are expanded.
const mergeGroupsMin = 4096

// groupsOfSet estimates the groups of a grouping by some of the keys of full.
func (pl *Planner) groupsOfSet(full *logical.Aggregate, set []int) float64 {
	few := &logical.Aggregate{Child: full.Child, Aggs: full.Aggs}
	for _, k := range set {
		few.Keys, few.KeyCols = append(few.Keys, full.Keys[k]), append(few.KeyCols, full.KeyCols[k])
	}
	return pl.Estimate(few).Rows
}

// stepShare is the part of the groups that the last keys leave, at most, for steps to be worth while. Where on the way to them groups get fewer, nobody
// knows well.
const stepShare = 0.5

// levelsShrink reports whether each set has some of the keys of the one before, and fewer groups.
func (pl *Planner) levelsShrink(full *logical.Aggregate, sets [][]int) bool {
	if len(sets) < 3 || len(sets[0]) != len(full.Keys) {
		return false
	}
	for i, set := range sets[1:] {
		for _, k := range set {
			if !slices.Contains(sets[i], k) {
				return false
			}
		}
	}
	last := sets[len(sets)-1]
	if len(last) == 0 {
		last = sets[len(sets)-2]
	}
	return pl.groupsOfSet(full, last) <= stepShare*pl.Estimate(full).Rows
}

// mergingFuncs returns the functions that merge the partial aggregates that root gets into others in the same columns. It returns
// nil if these are not the states and then the keys.
func mergingFuncs(root *Aggregate) []*AggFunc {
	merging := map[*scalar.Column]*logical.AggFunc{}
	for _, f := range root.Aggs {
		if f.Tp == tipb.ExprType_Avg {
			merging[f.Args[0].Col] = &logical.AggFunc{Tp: tipb.ExprType_Count, Name: "count"}
			merging[f.Args[1].Col] = &logical.AggFunc{Tp: tipb.ExprType_Sum, Name: "sum"}
		} else {
			merging[f.Args[0].Col] = &logical.AggFunc{Tp: f.Tp, Name: f.Name, Description: f.Description}
		}
	}
	cols := root.Child.Basics().Cols
	states := len(cols) - len(root.Keys)
	funcs := []*AggFunc{}
	for i, c := range cols {
		switch f, isState := merging[c]; {
		case isState && i < states:
			funcs = append(funcs, &AggFunc{AggFunc: f, Args: []*scalar.Expr{scalar.Ref(c)}, Out: c})
		case i < states || root.Keys[i-states].Col != c:
			return nil
		}
	}
	return funcs
}

// mergeStates groups partial aggregates by keys. Its result is partial aggregates in the same columns.
func (pl *Planner) mergeStates(funcs []*AggFunc, keys []*scalar.Column, input Node, rows float64) *Aggregate {
	a := &Aggregate{Child: input, Mode: tipb.AggFunctionMode_Partial2Mode, Aggs: funcs}
	var cols []*scalar.Column
	for _, f := range funcs {
		cols = append(cols, f.Out)
	}
	for _, c := range keys {
		a.Keys, cols = append(a.Keys, scalar.Ref(c)), append(cols, c)
	}
	a.Base = pl.newBase("HashAgg", cols, rows)
	return a
}

// stepsOf merge the partial aggregates that root gets into such by the keys of each set but the first.
func stepsOf(root *Aggregate, funcs []*AggFunc, sets [][]int) []*Aggregate {
	steps := make([]*Aggregate, len(sets)-1)
	for i, set := range sets[1:] {
		steps[i] = &Aggregate{Child: root.Child, Mode: tipb.AggFunctionMode_Partial2Mode, Aggs: funcs}
		for k, key := range root.Keys {
			if !slices.Contains(set, k) {
				key = NullKey(key)
			}
			steps[i].Keys = append(steps[i].Keys, key)
		}
	}
	return steps
}

// NullKey stands for a key that a set does not have.
func NullKey(k *scalar.Expr) *scalar.Expr {
	return &scalar.Expr{Kind: scalar.KindConst, Type: scalar.Nullable(k.Type), Coercion: 6}
}

// groupedInParts is an aggregation that merges partial ones; nil if there would be about as many of them as rows.
func (pl *Planner) groupedInParts(n *logical.Aggregate, child Node) *Aggregate {
	rows := pl.Estimate(n).Rows
	if r := pushTarget(child); r != nil && pl.Apply(optimization.AggregationPushdown) {
		return pl.splitAgg(n, r, rows)
	}
	if root := pl.aggregateBelowUnion(n, child, rows); root != nil {
		return root
	}
	if rows > partShare*child.Basics().Rows {
		return nil
	}
	root, part := pl.halves(n, rows)
	part.Child, root.Child = child, part
	return root
}
