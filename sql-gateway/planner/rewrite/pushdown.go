package rewrite

import (
	"math/bits"
	"slices"

	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/sql-gateway/planner/access"
	"github.com/scree-db/scree/sql-gateway/planner/cost"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// Push moves conditions as far down as they go and orders joins on the way: preds hold above n; the result is n with
// preds applied in it or on top of it. Groups of inner joins are taken apart and put together anew (orderJoins).
func (r *Rewriter) Push(n logical.Node, preds []*scalar.Expr) (logical.Node, error) {
	if !keepsPredicatesInPlace(n) && len(preds) > 0 && !r.Apply(optimization.PredicatePushdown) {
		return r.filterAbove(n, preds)
	}
	if plain, calls := splitInlinedCalls(preds); calls != nil && blocksInlinedCalls(n) {
		n, err := r.Push(n, plain)
		return logical.NewSelect(n, dedup(calls)), err
	}
	switch n := n.(type) {
	case *logical.Scan:
		n.Conds = inlinedCallsLast(append(n.Conds, dedup(r.normalize(preds))...))
		r.DropExcludedPoints(n)
		if r.Locks(n) { // a correlated scan runs for each outer row, and would lock its whole table
			n.Conds = access.WithRangeForms(n.Conds, scalar.SetOf(n.Cols))
		}
		return n, nil
	case *logical.Select:
		return r.Push(n.Child, r.mergeFilters(preds, n.Conds))
	case *logical.Project:
		return r.pushProject(n, preds)
	case *logical.Join:
		return r.pushJoin(n, preds)
	case *logical.Apply:
		return r.pushApply(n, preds)
	case *logical.Aggregate:
		return r.pushAggregate(n, preds)
	case *logical.Sort:
		child, err := r.Push(n.Child, preds)
		n.Child = child
		return n, err
	case *logical.Window:
		return r.pushWindow(n, preds)
	case *logical.Union:
		return r.pushUnion(n, preds)
	case *logical.JSONTable:
		return r.pushJSON(n, preds)
	case *logical.Lock:
		if n.Implicit && !scalar.AnyVolatile(preds) {
			child, err := r.Push(n.Child, preds)
			n.Child = child
			return n, err
		}
	}
	var err error
	logical.MapInputs(n, func(c logical.Node) logical.Node {
		if err == nil {
			c, err = r.Push(c, nil)
		}
		return c
	})
	return logical.NewSelect(n, dedup(preds)), err
}

// keepsPredicatesInPlace reports whether n absorbs predicates without moving them past an operator.
func keepsPredicatesInPlace(n logical.Node) bool {
	switch n.(type) {
	case *logical.Scan, *logical.Select:
		return true
	}
	return false
}

// mergeFilters combines the predicates of two stacked filters. Outer ones that can fail come last, because the inner ones may
// guard them.
func (r *Rewriter) mergeFilters(outer, inner []*scalar.Expr) []*scalar.Expr {
	if r.CanSpeculateAll(outer) {
		return slices.Concat(outer, inner)
	}
	return slices.Concat(inner, outer)
}

// filterAbove evaluates preds above n, and pushes only the predicates that n contains.
func (r *Rewriter) filterAbove(n logical.Node, preds []*scalar.Expr) (logical.Node, error) {
	n, err := r.Push(n, nil)
	return logical.NewSelect(n, dedup(preds)), err
}

func isTrue(d datum.Datum) bool { return d.Int64() != 0 }

func dedup(list []*scalar.Expr) []*scalar.Expr {
	seen := make(map[string]bool, len(list))
	var out []*scalar.Expr
	for _, e := range list {
		if e.IsConst() && !e.IsNull() && scalar.EvalOf(e.Type) == scalar.EvalInt && e.Is(isTrue) {
			continue
		}
		if len(list) == 1 {
			return list
		}
		if k := e.Identity(); !seen[k] {
			seen[k] = true
			out = append(out, e)
		}
	}
	return out
}

// pushProject restates conditions by what the columns are computed from.
func (r *Rewriter) pushProject(n *logical.Project, preds []*scalar.Expr) (logical.Node, error) {
	m := make(map[*scalar.Column]*scalar.Expr, len(n.Out))
	unmovable := scalar.ColumnSet{}
	for i, c := range n.Out {
		m[c] = n.Exprs[i]
		if n.Exprs[i].IsVolatile() {
			unmovable[c] = true
		}
	}
	var below, above []*scalar.Expr
	for _, p := range preds {
		if p.Touches(unmovable) || p.IsVolatile() || r.inflatesPredicate(p, m, n) {
			above = append(above, p)
			continue
		}
		s, err := r.Refold(p.Substitute(m))
		if err != nil {
			return nil, err
		}
		below = append(below, s)
	}
	child, err := r.Push(n.Child, below)
	n.Child = child
	return logical.NewSelect(n, above), err
}

// pushAggregate lets conditions on the keys alone through, and what others imply for the keys: they drop groups as a whole.
func (r *Rewriter) pushAggregate(n *logical.Aggregate, preds []*scalar.Expr) (logical.Node, error) {
	m, keys := map[*scalar.Column]*scalar.Expr{}, scalar.ColumnSet{}
	for i, c := range n.KeyCols {
		m[c] = n.Keys[i]
		keys[c] = true
	}
	// A predicate may filter the input only if all rows of a group agree on it.
	dropsWholeGroups := func(p *scalar.Expr) bool {
		return p.RespectsEquality(keys) && !r.inflatesPredicate(p, m, n) && !p.Substitute(m).IsVolatile()
	}
	others := scalar.ColumnSet{}
	for _, f := range n.Aggs {
		if !keys[f.Out] {
			others[f.Out] = true
		}
	}
	total := false
	if x, ok := n.Child.(*logical.Expand); ok {
		total = len(x.Totals()) > 0 // conditions must see the total of no rows
	}
	var below, above []*scalar.Expr
	for _, p := range r.normalize(preds) {
		switch {
		case total || len(n.Keys) == 0 || !p.Touches(keys) || !r.Enabled(optimization.PredicateBelowAggregation):
			above = append(above, p)
		case !p.Touches(others) && dropsWholeGroups(p):
			below = append(below, p.Substitute(m))
		default:
			above = append(above, p)
			if implied := r.impliedBy(p, keys, others); implied != nil && dropsWholeGroups(implied) {
				below = append(below, implied.Substitute(m))
			}
		}
	}
	if len(below) > 0 {
		optimization.PredicateBelowAggregation.Applied()
	}
	child, err := r.Push(n.Child, below)
	n.Child = child
	return logical.NewSelect(n, dedup(above)), err
}

func (r *Rewriter) pushUnion(n *logical.Union, preds []*scalar.Expr) (logical.Node, error) {
	if len(preds) > 0 && !r.Apply(optimization.PredicateBelowUnion) {
		return r.filterAbove(n, preds)
	}
	for i, c := range n.Children {
		m := map[*scalar.Column]*scalar.Expr{}
		for k, col := range c.Columns() {
			m[n.Out[k]] = scalar.Ref(col)
		}
		below := make([]*scalar.Expr, len(preds))
		for k, p := range preds {
			below[k] = p.Substitute(m)
		}
		child, err := r.Push(c, below)
		if err != nil {
			return nil, err
		}
		n.Children[i] = child
	}
	return n, nil
}

func (r *Rewriter) pushApply(n *logical.Apply, preds []*scalar.Expr) (logical.Node, error) {
	right := scalar.ColumnSet{}
	if n.Kind.RightColumns() {
		right.Add(n.Right.Columns())
	} else if n.Mark != nil {
		right[n.Mark] = true
	}
	if n.Failure != nil {
		right[n.Failure] = true
	}
	var below, above []*scalar.Expr
	for _, p := range preds {
		if p.Touches(right) || p.IsVolatile() {
			above = append(above, p)
		} else {
			below = append(below, p)
		}
	}
	var err error
	if n.Left, err = r.Push(n.Left, below); err != nil {
		return nil, err
	}
	if n.Fallible {
		return r.pushFallible(n, above)
	}
	if joined := r.try(optimization.SubqueryUnnesting, func() logical.Node { return r.unnest(n) }); joined != nil {
		return r.Push(joined, above)
	}
	n.Right, err = r.Push(n.Right, nil)
	return logical.NewSelect(n, dedup(above)), err
}

// pushJoin treats one join; an inner one belongs to a group.
func (r *Rewriter) pushJoin(n *logical.Join, preds []*scalar.Expr) (logical.Node, error) {
	if !r.Enabled(optimization.PredicatePushdown) {
		return r.pushFull(n, preds)
	}
	if n.Kind == logical.JoinSemi && r.LocksRanges { // the left side then locks no rows that the subquery excludes
		n.On = append(slices.Clip(n.On), r.matching(n.On, scalar.SetOf(n.Right.Columns()), r.filtersOf(n.Right))...)
	}
	r.simplifyJoin(n, preds)
	if n.Kind == logical.JoinInner {
		if n.Straight || !r.Apply(optimization.JoinReorder) {
			return r.pushStraight(n, preds)
		}
		return r.orderJoins(n, preds)
	}
	if n.Kind == logical.JoinFull {
		return r.pushFull(n, preds)
	}
	if anti, rest := outerToAntiJoin(n, preds); anti != nil && r.Apply(optimization.OuterToAntiJoin) {
		return r.pushProject(anti, rest)
	}
	if lower := r.try(optimization.SemiJoinPushdown, func() logical.Node { return r.pushSemiJoin(n) }); lower != nil {
		return r.Push(lower, preds)
	}
	left, right := scalar.SetOf(n.Left.Columns()), scalar.SetOf(n.Right.Columns())
	hidden := right
	if n.Kind == logical.JoinMark {
		hidden = scalar.ColumnSet{n.Mark: true}
	} else if !n.Kind.RightColumns() {
		hidden = scalar.ColumnSet{}
	}
	var above, toLeft, toRight, on []*scalar.Expr
	for _, p := range preds {
		if p.Touches(hidden) || p.IsVolatile() {
			above = append(above, p)
		} else {
			toLeft = append(toLeft, p)
		}
	}
	for _, c := range r.normalize(n.On) {
		switch {
		case !c.Touches(left) && !c.IsVolatile():
			toRight = append(toRight, c)
		case !c.Touches(right) && n.Kind == logical.JoinSemi && !c.IsVolatile():
			toLeft = append(toLeft, c)
		default:
			on = append(on, c)
		}
	}
	n.On = dedup(on)
	toRight = append(toRight, r.matching(n.On, left, toLeft)...)
	var err error
	if n.Left, err = r.Push(n.Left, toLeft); err != nil {
		return nil, err
	}
	if n.Right, err = r.Push(n.Right, toRight); err != nil {
		return nil, err
	}
	if grouped := r.try(optimization.SemiJoinDeduplication, func() logical.Node { return r.deduplicateRightSide(n) }); grouped != nil {
		n.Right = grouped
	}
	return logical.NewSelect(n, dedup(above)), nil
}

// matching are the comparisons with constants that right rows must meet to find a left row: those on a left column hold for the right one that equals it.
func (r *Rewriter) matching(on []*scalar.Expr, left scalar.ColumnSet, toLeft []*scalar.Expr) (list []*scalar.Expr) {
	for _, c := range on {
		from, to, ok := scalar.EquatedColumns(c)
		if !ok {
			continue
		}
		if !left[from] {
			from, to = to, from
		}
		if !left[from] || left[to] {
			continue
		}
		for _, p := range r.normalize(toLeft) {
			if comparesConstants(p, from) && r.Apply(optimization.TransitivePredicates) {
				list = append(list, p.Substitute(map[*scalar.Column]*scalar.Expr{from: scalar.Ref(to)}))
			}
		}
	}
	return list
}

// filtersOf returns the comparisons with constants that the columns of n satisfy because of the filters at its top.
func (r *Rewriter) filtersOf(n logical.Node) (list []*scalar.Expr) {
	switch n := n.(type) {
	case *logical.Scan:
		return n.Conds
	case *logical.Select:
		return slices.Concat(r.normalize(n.Conds), r.filtersOf(n.Child))
	case *logical.Lock:
		return r.filtersOf(n.Child)
	case *logical.Project:
		for _, c := range r.filtersOf(n.Child) {
			for i, e := range n.Exprs {
				if e.IsCol() && e.HasOwnCollation() && e.Col.Type == n.Out[i].Type && comparesConstants(c, e.Col) {
					list = append(list, c.Substitute(map[*scalar.Column]*scalar.Expr{e.Col: scalar.Ref(n.Out[i])}))
				}
			}
		}
	}
	return list
}

// pushFull leaves conditions where they are: rows of both sides come out, whatever they say.
func (r *Rewriter) pushFull(n *logical.Join, preds []*scalar.Expr) (logical.Node, error) {
	var err error
	if n.Left, err = r.Push(n.Left, nil); err != nil {
		return nil, err
	}
	if n.Right, err = r.Push(n.Right, nil); err != nil {
		return nil, err
	}
	n.On = dedup(r.normalize(n.On))
	return logical.NewSelect(n, dedup(preds)), nil
}

func (r *Rewriter) pushStraight(n *logical.Join, preds []*scalar.Expr) (logical.Node, error) {
	left, right := scalar.SetOf(n.Left.Columns()), scalar.SetOf(n.Right.Columns())
	var toLeft, toRight, on []*scalar.Expr
	for _, c := range r.normalize(append(n.On, preds...)) {
		switch {
		case c.IsVolatile() || c.Touches(left) && c.Touches(right):
			on = append(on, c)
		case c.Touches(right):
			toRight = append(toRight, c)
		default:
			toLeft = append(toLeft, c)
		}
	}
	n.On = dedup(on)
	var err error
	if n.Left, err = r.Push(n.Left, toLeft); err != nil {
		return nil, err
	}
	n.Right, err = r.Push(n.Right, toRight)
	return n, err
}

// simplifyJoin makes a full join a left one, and a left join inner, if a condition above refuses rows without a match, and a semi join inner if a
// left row matches at most one right row anyway: inner joins may change their order.
func (r *Rewriter) simplifyJoin(n *logical.Join, preds []*scalar.Expr) {
	refusesNull := func(side logical.Node) bool {
		cols := scalar.SetOf(side.Columns())
		rejects := func(p *scalar.Expr) bool { return scalar.RejectsNull(p, cols) || r.failsForNulls(p, cols) }
		return slices.ContainsFunc(preds, rejects) && r.Apply(optimization.OuterJoinSimplification)
	}
	if n.Kind == logical.JoinFull {
		switch {
		case refusesNull(n.Left):
			n.Kind = logical.JoinLeft
		case refusesNull(n.Right):
			n.Kind, n.Left, n.Right = logical.JoinLeft, n.Right, n.Left
		}
	}
	switch n.Kind {
	case logical.JoinLeft:
		if refusesNull(n.Right) {
			n.Kind = logical.JoinInner
		}
	case logical.JoinSemi:
		if len(n.On) > 0 && !scalar.AnyVolatile(n.On) && r.uniqueMatch(n) && r.Apply(optimization.SemiToInnerJoin) {
			n.Kind = logical.JoinInner
		}
	}
}

// uniqueMatch reports whether the equalities of a semi join hold for at most one right row.
func (r *Rewriter) uniqueMatch(n *logical.Join) bool {
	left, right := scalar.SetOf(n.Left.Columns()), scalar.SetOf(n.Right.Columns())
	for c := range right {
		if left[c] {
			return false
		}
	}
	var eqs []*scalar.Expr
	for _, c := range n.On {
		if info, ok := scalar.CmpOpOf(c.Sig); ok && c.Kind == scalar.KindFunc && info.Op == scalar.CmpEQ {
			if _, _, ok := cost.EquiPair(c, left, right); ok {
				eqs = append(eqs, c)
			}
		}
	}
	return r.uniqueUnder(n.Right, eqs)
}

// uniqueUnder reports whether equalities select at most one row of n.
func (r *Rewriter) uniqueUnder(n logical.Node, eqs []*scalar.Expr) bool {
	switch n := n.(type) {
	case *logical.Scan:
		return r.IsKey(n.Table, cost.EquatedOffsets(n, eqs))
	case *logical.Select:
		return r.uniqueUnder(n.Child, eqs)
	case *logical.Project:
		return r.uniqueUnder(n.Child, eqs)
	case *logical.Aggregate:
		return cost.CoversGroup(n, eqs)
	case *logical.Join:
		return n.Kind == logical.JoinInner && r.uniqueUnder(n.Left, eqs) && r.uniqueUnder(n.Right, eqs)
	}
	return false
}

// normalize splits conditions into conjuncts and takes out of each OR what all its branches have in common:
// (a AND x) OR (a AND y) is a AND (x OR y).
func (r *Rewriter) normalize(conds []*scalar.Expr) []*scalar.Expr {
	var out []*scalar.Expr
	for _, c := range conds {
		for _, e := range scalar.SplitAnd(nil, c) {
			if scalar.IsOr(e) && !r.factored[e] {
				out = append(out, r.factorOr(e)...)
			} else {
				out = append(out, e)
			}
		}
	}
	return out
}

func (r *Rewriter) factorOr(e *scalar.Expr) []*scalar.Expr {
	branches := scalar.SplitOr(nil, e)
	if len(branches) < 2 || !r.Enabled(optimization.DisjunctionFactoring) {
		return []*scalar.Expr{e}
	}
	if in := asIn(branches); in != nil {
		optimization.DisjunctionFactoring.Applied()
		return []*scalar.Expr{in}
	}
	parts, flat := r.conjunctsOf(branches)
	if parts = decided(parts); parts == nil {
		return nil
	}
	shared := sharedParts(parts)
	for _, p := range parts[0] { // a common conjunct moves in front of the others, which may guard it
		if !r.CanSpeculate(p) && slices.ContainsFunc(parts, func(list []*scalar.Expr) bool { return list[0].Identity() != p.Identity() }) {
			delete(shared, p.Identity())
		}
	}
	if len(shared) == 0 && flat && len(branches) >= minFactoredBranches {
		if orDepth(e) > bits.Len(uint(len(branches))) {
			e = scalar.JoinOr(branches)
		}
		if r.factored == nil {
			r.factored = map[*scalar.Expr]bool{}
		}
		r.factored[e] = true
		return []*scalar.Expr{e}
	}
	if len(shared) == 0 {
		return []*scalar.Expr{joinBranches(parts)}
	}
	optimization.DisjunctionFactoring.Applied()
	var common []*scalar.Expr
	for _, p := range dedupAll(parts[0]) {
		if shared[p.Identity()] {
			common = append(common, p)
		}
	}
	for i, list := range parts {
		parts[i] = slices.DeleteFunc(dedupAll(list), func(p *scalar.Expr) bool { return shared[p.Identity()] })
		if len(parts[i]) == 0 {
			return common // one branch is the common part alone
		}
	}
	return append(common, joinBranches(parts))
}

// orDepth returns the number of levels of OR in e.
func orDepth(e *scalar.Expr) int {
	if !scalar.IsOr(e) {
		return 0
	}
	return 1 + max(orDepth(e.Args[0]), orDepth(e.Args[1]))
}

// minFactoredBranches is the number of branches from which an OR is examined only once, however many operators it passes.
const minFactoredBranches = 64

// conjunctsOf normalizes each branch of an OR. flat reports that this only splits them, and that no conjunct is a constant.
func (r *Rewriter) conjunctsOf(branches []*scalar.Expr) (parts [][]*scalar.Expr, flat bool) {
	parts, flat = make([][]*scalar.Expr, len(branches)), true
	all := make([]*scalar.Expr, 0, 2*len(branches))
	for i, br := range branches {
		from := len(all)
		all = scalar.SplitAnd(all, br)
		parts[i] = slices.Clip(all[from:])
		if slices.ContainsFunc(parts[i], func(c *scalar.Expr) bool { return scalar.IsOr(c) || c.IsConst() }) {
			parts[i], flat = r.normalize(parts[i]), false
		}
	}
	return parts, flat
}

// decided leaves out the branches of a disjunction that constants decide to be false, and constants that are true in the others: of the uses of a
// query that unites several, each wants the rows of one. It gives nil if the disjunction is true.
func decided(branches [][]*scalar.Expr) [][]*scalar.Expr {
	constant := func(e *scalar.Expr) bool { return e.IsConst() && scalar.EvalOf(e.Type) == scalar.EvalInt }
	if !slices.ContainsFunc(branches, func(list []*scalar.Expr) bool { return slices.ContainsFunc(list, constant) }) {
		return branches
	}
	var out [][]*scalar.Expr
	for _, list := range branches {
		isFalse := func(e *scalar.Expr) bool { return constant(e) && (e.IsNull() || !e.Is(isTrue)) }
		if slices.ContainsFunc(list, isFalse) {
			continue
		}
		if list = slices.DeleteFunc(slices.Clone(list), constant); len(list) == 0 {
			return nil
		}
		out = append(out, list)
	}
	if out == nil {
		return [][]*scalar.Expr{{scalar.IntConst(0)}}
	}
	return out
}

// sharedParts are the identities of the conditions that all branches of a disjunction have.
func sharedParts(branches [][]*scalar.Expr) map[string]bool {
	shared := map[string]bool{}
	for _, p := range branches[0] {
		shared[p.Identity()] = true
	}
	for _, list := range branches[1:] {
		here := make(map[string]bool, len(shared))
		for _, p := range list {
			if id := p.Identity(); shared[id] {
				here[id] = true
			}
		}
		if shared = here; len(shared) == 0 {
			break
		}
	}
	return shared
}

func joinBranches(branches [][]*scalar.Expr) *scalar.Expr {
	out := make([]*scalar.Expr, len(branches))
	for i, list := range branches {
		out[i] = scalar.JoinAnd(list)
	}
	return scalar.JoinOr(out)
}

// asIn makes one IN of equalities of one column with constants; nil if the branches are anything else.
func asIn(branches []*scalar.Expr) *scalar.Expr {
	info, ok := scalar.CmpOpOf(branches[0].Sig)
	if !ok || info.Op != scalar.CmpEQ || branches[0].Kind != scalar.KindFunc {
		return nil
	}
	args := []*scalar.Expr{branches[0].Args[0]}
	for _, br := range dedupAll(branches) {
		if br.Kind != scalar.KindFunc || br.Sig != branches[0].Sig || br.Type.Collate != branches[0].Type.Collate || !br.Args[0].IsCol() || br.Args[0].Col != args[0].Col || !br.Args[1].IsConst() {
			return nil
		}
		args = append(args, br.Args[1])
	}
	if len(args) == 2 {
		return branches[0]
	}
	return &scalar.Expr{Kind: scalar.KindFunc, Type: scalar.Nullable(branches[0].Type), Sig: scalar.InSigs[info.Eval], Name: "in", Args: args, Coercion: 5}
}

func dedupAll(list []*scalar.Expr) []*scalar.Expr {
	seen := make(map[string]bool, len(list))
	var out []*scalar.Expr
	for _, e := range list {
		if k := e.Identity(); !seen[k] {
			seen[k] = true
			out = append(out, e)
		}
	}
	return out
}

// impliedBy is the condition on the columns of s alone that an OR implies: of each branch the conjuncts over s; nil if a
// branch has none.
func (r *Rewriter) impliedBy(e *scalar.Expr, s, others scalar.ColumnSet) *scalar.Expr {
	branches := scalar.SplitOr(nil, e)
	if len(branches) < 2 || !r.Enabled(optimization.ImpliedPredicates) {
		return nil
	}
	parts := make([]*scalar.Expr, len(branches))
	for i, br := range branches {
		var own []*scalar.Expr
		for _, p := range r.normalize([]*scalar.Expr{br}) {
			if p.Touches(s) && !p.Touches(others) && r.CanSpeculate(p) { // the other conjuncts may guard it
				own = append(own, p)
			}
		}
		if len(own) == 0 {
			return nil
		}
		parts[i] = scalar.JoinAnd(own)
	}
	optimization.ImpliedPredicates.Applied()
	return scalar.JoinOr(dedupAll(parts))
}
