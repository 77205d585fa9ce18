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
	// firstLeast is how many rows must be grouped for it to be worth doing so in two steps.
	firstLeast = 64 << 10
	// firstTimes is how many of them there must be for each group of the first step.
	firstTimes = 2
	// firstCached is how many groups a processor has at hand. With more of them, the first step has at most firstFew times as many as the second.
	firstCached = 32 << 10
	firstFew    = 8
	// firstKept is the part of the rows that the table which is joined later must have partners for.
	firstKept = 0.5
)

// groupFirst groups the rows of a join before they meet a table that gives each of them one row, and the groups again by what that table says: in SUM(sale.price)
// GROUP BY customer.name, customer.city, the sales are added up by their customer's key, and few sums look for their customer. It returns nil where that is
// no gain.
func (r *Rewriter) groupFirst(a *logical.Aggregate) logical.Node {
	if len(a.Keys) == 0 || slices.ContainsFunc(a.Aggs, func(f *logical.AggFunc) bool { return !addsUp(f) }) {
		return nil
	}
	rows := r.Estimate(a.Child).Rows
	if rows < r.MinRows(firstLeast) {
		return nil
	}
	for _, late := range r.joinedLate(a) {
		if !r.keepsRows(late, a, rows) {
			continue
		}
		first := late.firstGroups(r, a)
		groups := r.Estimate(first.Aggregate)
		if together := r.GroupsOf(referring(first.Aggregate), r.Estimate(a.Child)); together > 0 {
			groups.Rows = min(groups.Rows, together)
		}
		if groups.Rows*firstTimes > rows {
			continue
		}
		few := r.Estimate(a).Rows * firstFew
		if late.before {
			few = r.Estimate(a).Rows * firstTimes
		}
		if late.chooses == 0 && groups.Rows > firstCached && few < groups.Rows { // to find one of few groups after a join is less work than one of many before it
			continue
		}
		if out, err := r.groupAgain(a, first, late); err == nil { // as it was written, it says what is wrong
			return out
		}
	}
	return nil
}

// keepsRows sees to it that the first step has no more rows than there were: a table that few of them have partners in, is joined before it, too.
func (r *Rewriter) keepsRows(late *lateJoin, a *logical.Aggregate, rows float64) bool {
	if r.Estimate(late.rest).Rows*firstKept <= rows {
		return true
	}
	if late.chooses == 0 && !late.hasWideKeys(a) { // the keys are there by then, and group no worse than the reference
		return false
	}
	again := copyOf(late.table)
	if again == nil || r.scanned(again) > rows {
		return false
	}
	late.table, late.rest, late.before = again, a.Child, true
	return true
}

// hasWideKeys reports whether a grouping has keys of the table that take longer to tell apart than numbers.
func (l *lateJoin) hasWideKeys(a *logical.Aggregate) bool {
	own := scalar.SetOf(l.table.Columns())
	return slices.ContainsFunc(a.Keys, func(k *scalar.Expr) bool { return k.Touches(own) && scalar.EvalOf(k.Type) == scalar.EvalString })
}

// referring are the columns of a table that decide the keys of a grouping: they are among these, or refer to tables that the others come from. It returns nil
// where that is not known. A customer who buys ten things on one day makes one group of them, though there are many customers and days.
func referring(a *logical.Aggregate) (cols []*scalar.Column) {
	for _, k := range a.Keys {
		used := scalar.ColumnSet{}
		used.AddColumns(k)
		refs := refsTo(a.Child, used)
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

// refsTo are the columns by which rows of a join find their only partner in the table that has the used columns.
func refsTo(n logical.Node, used scalar.ColumnSet) []*scalar.Column {
	j, ok := n.(*logical.Join)
	if !ok || j.Kind != logical.JoinInner {
		return nil
	}
	for _, side := range [2][2]logical.Node{{j.Left, j.Right}, {j.Right, j.Left}} {
		if !covers(side[1], used) {
			continue
		}
		if l := late(j, side[0], side[1], nil); l != nil {
			return l.refs
		}
		return refsTo(side[1], used)
	}
	return nil
}

// addsUp tells functions whose results for parts of a group give that for the group.
func addsUp(f *logical.AggFunc) bool {
	switch f.Tp {
	case tipb.ExprType_Sum, tipb.ExprType_Count, tipb.ExprType_Min, tipb.ExprType_Max:
		return !f.Distinct && len(f.Args) == 1
	}
	return false
}

// lateJoin is a table that rows can meet after they are grouped: each has at most one partner there.
type lateJoin struct {
	table, rest logical.Node
	on          []*scalar.Expr
	refs        []*scalar.Column // of the rest, which on compares
	sums        []*partSum       // of the functions
	chooses     int              // how many of them choose by the table
	before      bool             // the rest has been joined with the table, too
}

// joinedLate looks for such tables among the inner joins below a grouping. Those come first that the functions choose by what they add up: it is less work
// to choose among sums.
func (r *Rewriter) joinedLate(a *logical.Aggregate) (list []*lateJoin) {
	used := scalar.ColumnSet{}
	var above []joinStep
	for n := a.Child; ; {
		j, ok := n.(*logical.Join)
		if !ok || j.Kind != logical.JoinInner || j.Straight {
			break
		}
		for _, side := range [2][2]logical.Node{{j.Left, j.Right}, {j.Right, j.Left}} {
			late := late(j, side[0], side[1], used)
			if late == nil || !late.takes(r, a) {
				continue
			}
			late.rest = without(above, side[0])
			list = append(list, late)
		}
		used.AddColumns(j.On...)
		left := r.Estimate(j.Left).Rows >= r.Estimate(j.Right).Rows
		above = append(above, joinStep{j, left})
		if n = j.Left; !left {
			n = j.Right
		}
	}
	slices.SortStableFunc(list, func(a, b *lateJoin) int { return b.chooses - a.chooses })
	return list
}

// late is nil if rows may have several partners in a table, or if its columns are used.
func late(j *logical.Join, rest, table logical.Node, used scalar.ColumnSet) *lateJoin {
	out := &lateJoin{table: table, on: j.On}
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
		out.refs = append(out.refs, l.Col)
	}
	if len(out.refs) == 0 || !uniqueUnder(table, j.On) {
		return nil
	}
	return out
}

// takes reports whether a grouping wants something of the table that it can have late: keys, or what functions choose by.
func (l *lateJoin) takes(r *Rewriter, a *logical.Aggregate) bool {
	own, keys := scalar.SetOf(l.table.Columns()), false
	for _, f := range a.Aggs {
		s := r.partsOf(f, own)
		if s == nil || !r.CanSpeculateAll(s.parts) { // the first step also sees rows that the join or a CASE would exclude
			return false
		}
		if s.chosen {
			l.chooses++
		}
		l.sums = append(l.sums, s)
	}
	for _, k := range a.Keys {
		if k.IsVolatile() || k.Touches(own) && !isOver(k, own) || !k.Touches(own) && !r.CanSpeculate(k) {
			return false
		}
		keys = keys || k.Touches(own)
	}
	return keys || l.chooses > 0
}

// joinStep is a join on the way down to another one, on its left side or its right one.
type joinStep struct {
	*logical.Join
	left bool
}

// without are joins, one below the other, of which the last one has a node on its side instead of the join that was there.
func without(above []joinStep, instead logical.Node) logical.Node {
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

// firstGrouping is the first step.
type firstGrouping struct {
	*logical.Aggregate
	keys  []*scalar.Expr   // of the second step
	parts [][]*scalar.Expr // for each function of the second step, what it is computed from
}

func (l *lateJoin) firstGroups(r *Rewriter, a *logical.Aggregate) *firstGrouping {
	first, own := &firstGrouping{Aggregate: &logical.Aggregate{Child: l.rest}}, scalar.SetOf(l.table.Columns())
	for _, c := range l.refs {
		first.Keys, first.KeyCols = append(first.Keys, scalar.Ref(c)), append(first.KeyCols, c)
	}
	for _, k := range a.Keys {
		if !k.Touches(own) && !k.IsConst() {
			col := r.ColumnOf(k)
			first.Keys, first.KeyCols = append(first.Keys, k), append(first.KeyCols, col)
			k = scalar.Ref(col)
		}
		first.keys = append(first.keys, k)
	}
	for i, f := range a.Aggs {
		var cols []*scalar.Expr
		for _, arg := range l.sums[i].parts {
			cols = append(cols, r.shared(first.Aggregate, f.Tp, f.Name, arg, f.Out.Type))
		}
		first.parts = append(first.parts, cols)
	}
	return first
}

// groupAgain is the second step.
func (r *Rewriter) groupAgain(a *logical.Aggregate, first *firstGrouping, late *lateJoin) (logical.Node, error) {
	joined := &logical.Join{Kind: logical.JoinInner, Left: first.Aggregate, Right: late.table, On: late.on}
	args := make([]*scalar.Expr, len(a.Aggs))
	for i := range a.Aggs {
		var err error
		if args[i], err = late.sums[i].whole(first.parts[i]); err != nil {
			return nil, err
		}
	}
	if late.before { // so each group has its partner
		r.Known[joined] = r.Joined(r.Estimate(first.Aggregate).Rows, r.Estimate(first.Aggregate), r.Estimate(late.table))
	}
	out, err := r.addUp(a, joined, first.keys, args)
	if _, ok := first.Child.(*logical.Join); ok && err == nil {
		if earlier := r.groupFirst(first.Aggregate); earlier != nil {
			joined.Left = earlier
		} else {
			r.computeOnce(first.Aggregate)
		}
	}
	return out, err
}

// addUp gives the columns of a grouping from rows that are parts of its groups: args are the results of its functions for a part. Counts are added up, and
// sums are decimals.
func (r *Rewriter) addUp(a *logical.Aggregate, parts logical.Node, keys, args []*scalar.Expr) (logical.Node, error) {
	again := &logical.Aggregate{Child: parts, Keys: keys, KeyCols: a.KeyCols}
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
		again.Aggs = append(again.Aggs, g)
	}
	groups := *r.Estimate(a)
	groups.Rows = min(groups.Rows, r.Estimate(parts).Rows)
	r.Known[again] = &groups
	if len(counts) == 0 {
		return again, nil
	}
	p := computing(a.Columns(), counts)
	p.Child = again
	return p, nil
}
