package rewrite

import (
	"slices"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/sql-gateway/planner/cost"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

const (
	// largeAggregationRows is the minimum input size for the rules that restructure an aggregation.
	largeAggregationRows = 64 << 10
	// eagerReduction is the minimum number of input rows per group of the partial aggregation.
	eagerReduction = 2
	// wideStringKeys is the number of string keys from which the partial aggregation need not reduce the rows. It keeps the strings
	// out of the stores' groups, so that they are neither sent nor hashed twice.
	wideStringKeys = 3
	// cacheResidentGroups is the number of groups that fit in the CPU cache. A partial aggregation with more groups may have at
	// most maxPartialGroupRatio times as many as the final aggregation.
	cacheResidentGroups  = 32 << 10
	maxPartialGroupRatio = 8
	// minMatchFraction is the fraction of the rows that must have a match in the postponed join. With fewer matches, the partial
	// aggregation would process too many rows that the join rejects.
	minMatchFraction = 0.5
)

// aggregateEagerly pushes a partial aggregation below a join (rule eager_aggregation). The join then processes groups instead of
// rows, and a final aggregation above it merges the groups.
//
// Precondition: the aggregation has keys, a large input, and only decomposable aggregates. An inner equi-join below it matches each
// row with at most one row of a table. That table supplies group keys, or conditions that select what is summed (see
// aggregateSplit). The partial aggregation is estimated to reduce the rows, or the table supplies many string keys.
//
//	Aggregate[customer.city; SUM(price)](Join[sale.customer = customer.id](sale, customer))
//	=>  Aggregate[customer.city; SUM(s)](
//	        Join[sale.customer = customer.id](Aggregate[sale.customer; SUM(price) AS s](sale), customer))
//
// It returns nil if the rule does not apply.
func (r *Rewriter) aggregateEagerly(a *logical.Aggregate) logical.Node {
	if len(a.Keys) == 0 || slices.ContainsFunc(a.Aggs, func(f *logical.AggFunc) bool { return !isDecomposable(f) }) {
		return nil
	}
	rows := r.Estimate(a.Child).Rows
	if rows < r.MinRows(largeAggregationRows) {
		return nil
	}
	for _, late := range r.postponableJoins(a) {
		if !r.boundPartialInput(late, a, rows) {
			continue
		}
		partial := late.buildPartial(r, a)
		groups := r.Estimate(partial.Aggregate)
		groups.Rows = r.countGroups(partial.Aggregate, a.Child)
		if groups.Rows*eagerReduction > rows && (late.prefiltered || late.stringKeys(a) < wideStringKeys) {
			continue
		}
		maxGroups := r.Estimate(a).Rows * maxPartialGroupRatio
		if late.prefiltered {
			maxGroups = r.Estimate(a).Rows * eagerReduction
		}
		// Aggregating into few groups after the join is cheaper than aggregating into many groups before it.
		if late.conditional == 0 && groups.Rows > cacheResidentGroups && maxGroups < groups.Rows {
			continue
		}
		if out, err := r.buildFinal(a, partial, late); err == nil { // on error, the original aggregation reports it
			return out
		}
	}
	return nil
}

// boundPartialInput makes sure that the input of the partial aggregation is not much larger than rows, the input of the original
// one. If the postponed join is selective, it changes late so that the table is joined both before and after the partial
// aggregation. It returns false if that is impossible or does not pay off.
func (r *Rewriter) boundPartialInput(late *postponedJoin, a *logical.Aggregate, rows float64) bool {
	if r.Estimate(late.rest).Rows*minMatchFraction <= rows {
		return true
	}
	// After the first join the table's keys are available, and they are as cheap to group by as the join key.
	if late.conditional == 0 && late.stringKeys(a) == 0 {
		return false
	}
	again := copyOf(late.table)
	if again == nil || r.scannedRows(again) > rows {
		return false
	}
	late.table, late.rest, late.prefiltered = again, a.Child, true
	return true
}

// stringKeys counts the string keys of a that reference the table. They are more expensive to group by than numbers.
func (l *postponedJoin) stringKeys(a *logical.Aggregate) (n int) {
	own := scalar.SetOf(l.table.Columns())
	for _, k := range a.Keys {
		if k.Touches(own) && scalar.EvalOf(k.Type) == scalar.EvalString {
			n++
		}
	}
	return n
}

// hasWideJoinKeys reports whether a table whose join can be postponed supplies at least wideStringKeys keys of a.
func (r *Rewriter) hasWideJoinKeys(a *logical.Aggregate) bool {
	return slices.ContainsFunc(r.postponableJoins(a), func(l *postponedJoin) bool { return l.stringKeys(a) >= wideStringKeys })
}

// countGroups estimates the groups of a in input. It improves on the estimate of a by following keys to their foreign keys.
func (r *Rewriter) countGroups(a *logical.Aggregate, input logical.Node) float64 {
	groups := r.Estimate(a).Rows
	if joint := r.GroupsOf(r.determiningColumns(a), r.Estimate(input)); joint > 0 {
		return min(groups, joint)
	}
	return groups
}

// determiningColumns returns columns that determine the group keys of a: for each key, the foreign key that references the key's
// table, or else the key column itself. It returns nil if a key has neither.
//
// If the columns belong to one table, its sample gives their joint number of distinct values. That can be far below the product of
// the individual numbers: ten purchases of one customer on one day form one group.
func (r *Rewriter) determiningColumns(a *logical.Aggregate) (cols []*scalar.Column) {
	for _, k := range a.Keys {
		used := scalar.ColumnSet{}
		used.AddColumns(k)
		refs := r.foreignKeyTo(a.Child, used)
		if refs == nil && !k.IsCol() {
			return nil
		}
		if refs == nil {
			refs = []*scalar.Column{k.Col}
		}
		for _, c := range refs {
			if !slices.Contains(cols, c) {
				cols = append(cols, c)
			}
		}
	}
	return cols
}

// foreignKeyTo returns the columns by which the rows of inner join n find their only match in the input that produces the used
// columns. It returns nil if there are none.
func (r *Rewriter) foreignKeyTo(n logical.Node, used scalar.ColumnSet) []*scalar.Column {
	j, ok := n.(*logical.Join)
	if !ok || j.Kind != logical.JoinInner {
		return nil
	}
	for _, side := range [2][2]logical.Node{{j.Left, j.Right}, {j.Right, j.Left}} {
		if !covers(side[1], used) {
			continue
		}
		if l := r.newPostponedJoin(j, side[0], side[1], nil); l != nil {
			return l.joinKeys
		}
		return r.foreignKeyTo(side[1], used)
	}
	return nil
}

// isDecomposable reports whether f can be computed from its results for the parts of a group.
func isDecomposable(f *logical.AggFunc) bool {
	switch f.Tp {
	case tipb.ExprType_Sum, tipb.ExprType_Count, tipb.ExprType_Min, tipb.ExprType_Max:
		return !f.Distinct && len(f.Args) == 1 && !f.SumsFloats()
	}
	return false
}

// postponedJoin is a join that can run after a partial aggregation, because each row of rest has at most one match in table.
type postponedJoin struct {
	table, rest logical.Node
	on          []*scalar.Expr
	joinKeys    []*scalar.Column  // the columns of rest that on compares
	splits      []*aggregateSplit // one for each aggregate function
	conditional int               // the number of splits that have conditions on table
	prefiltered bool              // rest also contains a join with table, as a filter
}

// postponableJoins returns the candidates for eager aggregation among the inner joins below a. It follows the larger input of each
// join. Candidates with more conditional aggregates come first, because evaluating the conditions once per partial sum saves the
// most work.
func (r *Rewriter) postponableJoins(a *logical.Aggregate) (list []*postponedJoin) {
	used := scalar.ColumnSet{}
	var above []joinStep
	for n := a.Child; ; {
		j, ok := n.(*logical.Join)
		if !ok || j.Kind != logical.JoinInner || j.Straight {
			break
		}
		for _, side := range [2][2]logical.Node{{j.Left, j.Right}, {j.Right, j.Left}} {
			late := r.newPostponedJoin(j, side[0], side[1], used)
			if late == nil || !late.splitAggregates(r, a) {
				continue
			}
			late.rest = replaceJoinInput(above, side[0])
			list = append(list, late)
		}
		used.AddColumns(j.On...)
		left := r.Estimate(j.Left).Rows >= r.Estimate(j.Right).Rows
		above = append(above, joinStep{j, left})
		if n = j.Left; !left {
			n = j.Right
		}
	}
	slices.SortStableFunc(list, func(a, b *postponedJoin) int { return b.conditional - a.conditional })
	return list
}

// newPostponedJoin describes j as a join of rest with table. It returns nil unless j only equates columns, each row of rest has at
// most one match, and used, the columns that the joins above need, contains no column of table.
func (r *Rewriter) newPostponedJoin(j *logical.Join, rest, table logical.Node, used scalar.ColumnSet) *postponedJoin {
	out := &postponedJoin{table: table, on: j.On}
	have, own := scalar.SetOf(rest.Columns()), scalar.SetOf(table.Columns())
	for c := range used {
		if own[c] {
			return nil
		}
	}
	for _, c := range j.On {
		l, _, ok := cost.EquiPair(c, have, own)
		if _, _, transitive := scalar.EquatedColumns(c); !ok || !transitive || !scalar.EqualIsIdentical(l.Type) {
			return nil
		}
		out.joinKeys = append(out.joinKeys, l.Col)
	}
	if len(out.joinKeys) == 0 || !r.uniqueUnder(table, j.On) {
		return nil
	}
	return out
}

// splitAggregates fills in l.splits and reports whether the join can usefully be postponed. That requires that every key and
// aggregate of a can be split between the two sides, and that the table supplies a key or a condition.
func (l *postponedJoin) splitAggregates(r *Rewriter, a *logical.Aggregate) bool {
	own, keys := scalar.SetOf(l.table.Columns()), false
	for _, f := range a.Aggs {
		s := r.splitAggregate(f, own)
		if s == nil || !r.CanSpeculateAll(s.partialArgs) { // the partial aggregation also sees rows that the join or a CASE would exclude
			return false
		}
		if s.conditional {
			l.conditional++
		}
		l.splits = append(l.splits, s)
	}
	for _, k := range a.Keys {
		if k.IsVolatile() || k.Touches(own) && !referencesOnly(k, own) || !k.Touches(own) && !r.CanSpeculate(k) {
			return false
		}
		keys = keys || k.Touches(own)
	}
	return keys || l.conditional > 0
}

// joinStep is one step of a path down a join tree: a join, and the side on which the path continues.
type joinStep struct {
	*logical.Join
	left bool
}

// replaceJoinInput copies the joins of a path, with instead as the input at the end of the path. It returns the new root.
func replaceJoinInput(above []joinStep, instead logical.Node) logical.Node {
	for _, s := range slices.Backward(above) {
		j := *s.Join
		if s.left {
			j.Left = instead
		} else {
			j.Right = instead
		}
		instead = &j
	}
	return instead
}

// partialAggregation is the aggregation below the postponed join.
type partialAggregation struct {
	*logical.Aggregate
	finalKeys []*scalar.Expr   // the keys of the final aggregation
	parts     [][]*scalar.Expr // for each final aggregate, the partial results that it is computed from
}

// buildPartial returns the partial aggregation for a. Its keys are the join keys and the keys of a that do not reference the table.
func (l *postponedJoin) buildPartial(r *Rewriter, a *logical.Aggregate) *partialAggregation {
	first, own := &partialAggregation{Aggregate: &logical.Aggregate{Child: l.rest}}, scalar.SetOf(l.table.Columns())
	for _, c := range l.joinKeys {
		first.Keys, first.KeyCols = append(first.Keys, scalar.Ref(c)), append(first.KeyCols, c)
	}
	for _, k := range a.Keys {
		if !k.Touches(own) && !k.IsConst() {
			col := r.ColumnOf(k)
			first.Keys, first.KeyCols = append(first.Keys, k), append(first.KeyCols, col)
			k = scalar.Ref(col)
		}
		first.finalKeys = append(first.finalKeys, k)
	}
	for i, f := range a.Aggs {
		var cols []*scalar.Expr
		for _, arg := range l.splits[i].partialArgs {
			cols = append(cols, r.addAggregate(first.Aggregate, f.Tp, f.Name, arg, f.Out.Type))
		}
		first.parts = append(first.parts, cols)
	}
	return first
}

// buildFinal builds the postponed join and the final aggregation above first. If the input of first is a join, it also applies
// eager aggregation, or else early projection, to first.
func (r *Rewriter) buildFinal(a *logical.Aggregate, first *partialAggregation, late *postponedJoin) (logical.Node, error) {
	joined := &logical.Join{Kind: logical.JoinInner, Left: first.Aggregate, Right: late.table, On: late.on}
	args := make([]*scalar.Expr, len(a.Aggs))
	for i := range a.Aggs {
		var err error
		if args[i], err = late.splits[i].finalArg(first.parts[i]); err != nil {
			return nil, err
		}
	}
	if late.prefiltered { // every group has a match
		r.Known[joined] = r.Joined(r.Estimate(first.Aggregate).Rows, r.Estimate(first.Aggregate), r.Estimate(late.table))
	}
	out, err := r.mergePartials(a, joined, first.finalKeys, args)
	if _, ok := first.Child.(*logical.Join); ok && err == nil {
		if earlier := r.aggregateEagerly(first.Aggregate); earlier != nil {
			joined.Left = earlier
		} else {
			r.projectEarly(first.Aggregate)
		}
	}
	return out, err
}

// mergePartials returns the final aggregation that computes the columns of a from the partial results in parts. args[i] is the
// partial result of a.Aggs[i]. Partial counts are merged with SUM, whose decimal result is cast back to the type of the count.
func (r *Rewriter) mergePartials(a *logical.Aggregate, parts logical.Node, keys, args []*scalar.Expr) (logical.Node, error) {
	final := &logical.Aggregate{Child: parts, Keys: keys, KeyCols: a.KeyCols}
	counts := map[*scalar.Column]*scalar.Expr{}
	for i, f := range a.Aggs {
		g := &logical.AggFunc{Tp: f.Tp, Name: f.Name, Args: []*scalar.Expr{args[i]}, Out: f.Out}
		if f.Tp == tipb.ExprType_Count {
			g.Tp, g.Name, g.Out = tipb.ExprType_Sum, "sum", r.NewColumn(scalar.DecimalType(column.MaxPrecision, 0), "")
			var err error
			if counts[f.Out], err = r.CastTo(scalar.Ref(g.Out), f.Out.Type); err != nil {
				return nil, err
			}
		}
		final.Aggs = append(final.Aggs, g)
	}
	groups := *r.Estimate(a)
	groups.Rows = min(groups.Rows, r.Estimate(parts).Rows)
	r.Known[final] = &groups
	if len(counts) == 0 {
		return final, nil
	}
	p := projectionOf(a.Columns(), counts)
	p.Child = final
	return p, nil
}
