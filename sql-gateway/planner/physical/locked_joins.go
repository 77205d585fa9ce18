package physical

import (
	"math"
	"slices"

	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/sql-gateway/planner/access"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// This file has the choices for joins whose scans take range locks. They prefer the plan that reads the fewest rows, as InnoDB's
// nested loops do, to the fastest one.

// locksAny reports whether n has a scan with range locks.
func (pl *Planner) locksAny(n logical.Node) bool {
	return pl.LocksRanges && slices.ContainsFunc(scansOf(n), pl.Locks)
}

func scansOf(n logical.Node) (scans []*logical.Scan) {
	if s, ok := n.(*logical.Scan); ok {
		return []*logical.Scan{s}
	}
	for _, in := range n.Inputs() {
		scans = append(scans, scansOf(in)...)
	}
	return scans
}

// narrowerLookup drops one of the lookups into the sides of n if the other direction locks less. Either may be nil.
func (pl *Planner) narrowerLookup(n *logical.Join, left, right *access.Path) (_, _ *access.Path) {
	switch {
	case left != nil && right != nil:
		l, r := plainScan(n.Left), plainScan(n.Right)
		if pl.lockedByLookups(l, right, n.Kind == logical.JoinSemi) <= pl.lockedByLookups(r, left, false) {
			return nil, right
		}
		return left, nil
	case left != nil && pl.drivesDerived(n, n.Left, n.Right),
		right != nil && n.Kind == logical.JoinInner && pl.drivesDerived(n, n.Right, n.Left):
		return nil, nil
	}
	return left, right
}

// lockedByLookups estimates the rows that are locked if s looks up its partners by path.
func (pl *Planner) lockedByLookups(s *logical.Scan, path *access.Path, firstMatch bool) (n float64) {
	keys := pl.LockedRows(s)
	if pl.Locks(s) {
		n = keys
	}
	rows, _ := pl.TableRows(path.Table)
	perKey := path.Entries(rows)
	if firstMatch {
		perKey = 1
	}
	return n + min(perKey*min(keys, pl.Estimate(s).Rows), rows)
}

// drivesDerived reports whether the keys of the scan outer lead into a table of inner that would otherwise lock more rows.
func (pl *Planner) drivesDerived(n *logical.Join, outer, inner logical.Node) bool {
	if pl.inDerivedLookup || plainScan(inner) != nil || !pl.mayRestrict(inner) {
		return false
	}
	s, on := traceKeys(inner, innerKeys(n.On, scalar.SetOf(outer.Columns()), scalar.SetOf(inner.Columns())))
	rows := pl.LockedRows(plainScan(outer))
	isNarrower := func(s *logical.Scan) bool { return pl.LockedRows(s) <= rows }
	return s != nil && !slices.ContainsFunc(scansOf(inner), isNarrower) && pl.lookupInto(s, on, rows) != nil
}

// mayRestrict reports whether n has range locks, and may be computed from a part of the rows of one of its tables. As in MySQL,
// that holds across the locking clause of a subquery, which then locks only those.
func (pl *Planner) mayRestrict(n logical.Node) bool {
	switch n := n.(type) {
	case *logical.Project, *logical.Select:
		return pl.mayRestrict(n.Inputs()[0])
	case *logical.Lock:
		return locksAllRows(n) && pl.mayRestrict(n.Child)
	}
	return pl.locksAny(n) && !hasOtherOperator(n)
}

// locksAllRows reports whether a lock returns each row of its input.
func locksAllRows(l *logical.Lock) bool { return !logical.Skips(l.Clause) && l.Expected == 0 }

// planFirstMatch gives the index join j for EXISTS a plan that stops at the first match of each outer row.
//
//	IndexSemiJoin[a.x = b.x](a, b)  =>  SemiApply(Part of a, Limit[1](Scan[x = a.x](b)))
func (pl *Planner) planFirstMatch(j *Join, n *logical.Join) error {
	s := plainScan(n.Right)
	if n.Kind.RightColumns() || j.Lookup == nil || j.Lookup.Inner != j.Right || j.Lookup.Path.IsUnique() || s == nil || !pl.Locks(s) ||
		len(n.NullAware) > 0 || scalar.AnyVolatile(n.On) {
		return nil
	}
	matches, path := access.Correlated(s, n.On), j.Lookup.Path
	if j.Lookup.RangePaths == nil {
		matches.Hints.Only = []string{""} // no index has that name
		if path.Index != nil {
			matches.Hints.Only[0] = path.Index.Name
		}
	}
	var keys []*scalar.Expr
	for _, part := range path.Parts { // a range comes from the first equality that begins with its column
		if part.Outer == nil {
			continue
		}
		equality, err := pl.Compare(scalar.CmpEQ, scalar.Ref(part.Col), part.Outer)
		if err != nil {
			return err
		}
		keys = append(keys, equality)
	}
	matches.Conds = slices.Concat(keys, matches.Conds)
	filters := pl.Others(matches, pl.ChoosePath(matches, true))
	if slices.ContainsFunc(keys, func(c *scalar.Expr) bool { return slices.Contains(filters, c) }) {
		return nil
	}
	j.Lookup.FirstMatchRows = math.MaxInt32
	if len(filters) > 0 && path.Separate > 0 { // the first entry need not match
		j.Lookup.FirstMatchRows = int(min(path.Separate, math.MaxInt32))
	}
	part := &logical.Part{Out: j.Left.Basics().Cols, Rows: j.Left.Basics().Rows}
	exists := logical.Join{Kind: n.Kind, Left: part, Right: &logical.Limit{Child: matches, Count: 1}, Mark: n.Mark}
	p, err := pl.apply(&logical.Apply{Join: exists})
	if err == nil {
		j.Lookup.FirstMatch, j.Lookup.Outer = pl.Pace(p), part
	}
	return err
}

// lockedBatches is batchedJoin for a join with range locks, which s can drive. If no key has the order, it sorts the rows of s
// before it joins them. It returns nil if reading s would lock more than the complete join.
func (pl *Planner) lockedBatches(n *logical.Sort, s *logical.Scan, count uint64, all Node) (Node, error) {
	if len(scansOf(n.Child)) == 1 || NeverHolds(s.Conds) || s.Table.Virtual || s.Table.Inverted ||
		!pl.Enabled(optimization.BatchedJoin) {
		return nil, nil
	}
	if looksUp(all, s) {
		pl.Contest()
	}
	need := max(float64(count)*pl.Estimate(s).Rows/pl.Estimate(n.Child).Rows, 1)
	margin := 1.0 // rows that satisfy the conditions of other tables may come late
	if slices.ContainsFunc(scansOf(n.Child), func(other *logical.Scan) bool { return other != s && len(other.Conds) > 0 }) {
		margin = batchedJoinMargin
	}
	var outer Node
	if path := pl.FirstPath(s, n.By, need*margin, pl.ChoosePath(s, true)); path != nil {
		outer = pl.readerOn(s, path)
	} else {
		outer = pl.reader(s)
	}
	if !pl.useScanOrder(outer, n.By, true) {
		outer = &Sort{Base: pl.newBase("Sort", outer.Basics().Cols, outer.Basics().Rows), Child: outer, By: n.By}
	}
	keys := keysRead(outer)
	if s.Pseudo && looksUp(all, s) { // the share of those rows is a guess
		keys = min(keys*margin, pl.LockedRows(s))
	}
	if keys > keysRead(all) {
		return nil, nil
	}
	part := &logical.Part{Alias: s.Alias, Out: s.Output(), Rows: 1}
	joined, err := pl.under(false, withPart(pl.drivenBy(n.Child, s), s, part))
	if err != nil {
		return nil, err
	}
	optimization.BatchedJoin.Applied()
	cols := all.Basics().Cols
	return &BatchedJoin{
		Base: pl.newBase("BatchedJoin", cols, float64(count)), Outer: pl.Arrange(outer, part.Out), Joined: pl.Arrange(joined, cols),
		Part: part, By: n.By,
	}, nil
}

// drivenBy rotates the inner joins of n, so that each adds one table to rows that derive from s, as far as their conditions allow.
//
//	Join[s.x = b.x](s, Join[b.y = c.y](b, c))  =>  Join[b.y = c.y](Join[s.x = b.x](s, b), c)
func (pl *Planner) drivenBy(n logical.Node, s *logical.Scan) logical.Node {
	j, ok := n.(*logical.Join)
	if !ok {
		return n
	}
	j = new(*j)
	if j.Kind == logical.JoinInner && !slices.Contains(pl.drivingScans(j.Left), s) {
		j.Left, j.Right = j.Right, j.Left
	}
	if inner, ok := j.Right.(*logical.Join); ok && j.Kind == logical.JoinInner && inner.Kind == logical.JoinInner {
		for _, sides := range [][2]logical.Node{{inner.Left, inner.Right}, {inner.Right, inner.Left}} {
			later := scalar.SetOf(sides[1].Columns())
			if !slices.ContainsFunc(j.On, func(c *scalar.Expr) bool { return c.Touches(later) }) {
				first := &logical.Join{Kind: logical.JoinInner, Left: j.Left, Right: sides[0], On: j.On}
				first.Needed = scalar.SetOf(first.Columns())
				return pl.drivenBy(&logical.Join{Kind: logical.JoinInner, Left: first, Right: sides[1], On: inner.On, Needed: j.Needed}, s)
			}
		}
	}
	j.Left = pl.drivenBy(j.Left, s)
	return j
}

// looksUp reports whether p reads s by the keys of other rows.
func looksUp(p Node, s *logical.Scan) bool {
	if scan, ok := p.(*Scan); ok {
		return scan.Path.IsLookup() && scan.Scan.Table == s.Table && scan.Scan.Alias == s.Alias
	}
	return slices.ContainsFunc(p.Inputs(), func(in Node) bool { return looksUp(in, s) })
}

// keysRead estimates the number of keys that the scans of p pass, without the rows that they look up.
func keysRead(p Node) (n float64) {
	if r, ok := p.(*Reader); ok && r.IsLookedUp() {
		return 0
	}
	if s, ok := p.(*Scan); ok {
		return s.Rows
	}
	for _, in := range p.Inputs() {
		n += keysRead(in)
	}
	return n
}
