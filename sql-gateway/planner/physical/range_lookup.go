package physical

import (
	"slices"

	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/sql-gateway/planner/access"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// wideRangeShare is the share of a table from which the ranges of a join lock almost as much as a scan, which is much faster.
const wideRangeShare = 2.0 / 3

// rangeLookup is a way to read one side of a join; see access.Finder.RangeLookupPaths.
type rangeLookup struct {
	side  logical.Node
	scan  *logical.Scan
	sum   *access.Path
	paths []*access.Path
	// operands are the outer operands of IN. A NULL among them is compared with all rows.
	operands []*scalar.Expr
}

// planRangeLookup lets a locking join read only the key ranges that its conditions cut for the outer rows, as MySQL's "range
// checked for each record" does. It replaces a lookup by equalities that uses fewer key columns.
//
//	HashJoin[b.x < a.x OR b.y = a.y](a, b)  =>  IndexJoin(a, IndexMerge(b.x < the a.x, b.y = the a.y))
func (pl *Planner) planRangeLookup(j *Join, n *logical.Join) error {
	if n.Kind == logical.JoinFull || !pl.locksAny(n) || pl.wantsHash(n) || !pl.Enabled(optimization.IndexJoin) ||
		j.Lookup != nil && j.Lookup.Path.IsUnique() {
		return nil
	}
	var left, right *rangeLookup
	if j.Lookup == nil || j.Lookup.Inner == j.Right {
		right = pl.rangeLookupInto(n, n.Right, n.Left)
	}
	if (n.Kind == logical.JoinInner || n.Kind == logical.JoinSemi) && (j.Lookup == nil || j.Lookup.Inner == j.Left) {
		left = pl.rangeLookupInto(n, n.Left, n.Right)
	}
	l, side := right, &j.Right
	if right == nil || left != nil &&
		pl.lockedByLookups(right.scan, left.sum, false) < pl.lockedByLookups(left.scan, right.sum, n.Kind == logical.JoinSemi) {
		l, side = left, &j.Left
	}
	if l == nil {
		return nil
	}
	whole := *side
	if old := j.Lookup; old != nil {
		if len(l.paths) > 1 || l.paths[0].UsedColumns() <= len(old.Path.Parts) {
			return nil
		}
		whole = old.Whole
	}
	lookup, err := pl.rangeLookupSide(l, whole)
	if err == nil {
		j.Lookup, *side = lookup, lookup.Inner
	}
	return err
}

// rangeLookupInto returns the ranges that the conditions of n cut in its side inner, or nil.
func (pl *Planner) rangeLookupInto(n *logical.Join, inner, outer logical.Node) *rangeLookup {
	l, on, own := &rangeLookup{side: inner}, slices.Clip(n.On), scalar.SetOf(inner.Columns())
	for _, c := range n.NullAware {
		c = scalar.Orient(c, own)
		if info, ok := scalar.CmpOpOf(c.Sig); ok && info.Op == scalar.CmpEQ && c.Args[0].IsCol() && own[c.Args[0].Col] &&
			!c.Args[1].Touches(own) && !c.IsVolatile() {
			on, l.operands = append(on, scalar.OrNull(c, c.Args[0])), append(l.operands, c.Args[1])
		}
	}
	if l.scan, on = scanForRanges(inner, on); l.scan == nil || NeverHolds(l.scan.Conds) ||
		plainScan(inner) == nil && (pl.inDerivedLookup || logical.IsVolatile(inner)) {
		return nil
	}
	if l.sum, l.paths = pl.RangeLookupPaths(l.scan, on, scalar.SetOf(outer.Columns()), pl.Estimate(outer).Rows); l.sum == nil {
		return nil
	}
	return l
}

// scanForRanges returns the scan below the projections, filters and locks of n, and those of on that it can evaluate.
func scanForRanges(n logical.Node, on []*scalar.Expr) (*logical.Scan, []*scalar.Expr) {
	switch n := n.(type) {
	case *logical.Scan:
		return n, on
	case *logical.Select:
		return scanForRanges(n.Child, on)
	case *logical.Lock:
		if locksAllRows(n) {
			return scanForRanges(n.Child, on)
		}
	case *logical.Project:
		copies, computed := map[*scalar.Column]*scalar.Expr{}, scalar.ColumnSet{}
		for i, e := range n.Exprs {
			if c := n.Out[i]; isPlainColumn(e) && e.Col.Type.Tp == c.Type.Tp && e.Col.Type.Collate == c.Type.Collate {
				copies[c] = e
			} else {
				computed[c] = true
			}
		}
		var kept []*scalar.Expr
		for _, c := range on {
			if !c.Touches(computed) {
				kept = append(kept, c.Substitute(copies))
			}
		}
		return scanForRanges(n.Child, kept)
	}
	return nil, nil
}

// rangeLookupSide plans l. whole reads all of its side.
func (pl *Planner) rangeLookupSide(l *rangeLookup, whole Node) (*lookupSide, error) {
	rows, _ := pl.TableRows(l.scan.Table)
	side := &lookupSide{
		Path: l.sum, RangePaths: l.paths, Operands: l.operands, Whole: whole,
		EntriesMax: min(pl.entriesMax(l.scan), int(max(wideRangeShare*rows, entriesLeast))),
	}
	if len(l.paths) == 1 {
		side.Fetch = pl.readerOn(l.scan, l.paths[0])
	} else {
		side.Fetch = pl.mergedReader(l.scan, l.paths)
	}
	if plainScan(l.side) != nil {
		side.Inner, side.Whole = side.Fetch, pl.Arrange(pl.reader(l.scan), side.Fetch.Basics().Cols)
		return side, nil
	}
	side.Part = &logical.Part{Alias: l.scan.Alias, Out: side.Fetch.Basics().Cols, Rows: max(side.Fetch.Basics().Rows, 1)}
	pl.fetches = map[*logical.Part]Node{side.Part: side.Fetch}
	derived, err := pl.under(false, withPart(l.side, l.scan, side.Part))
	if err != nil {
		return nil, err
	}
	side.Inner = pl.Arrange(derived, whole.Basics().Cols)
	return side, nil
}
