package physical

import (
	"math"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/sql-gateway/planner/access"
	"github.com/scree-db/scree/sql-gateway/planner/cost"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// hashJoin plans a join: a hash join, whose inner side is read by key where the outer side is small.
func (pl *Planner) hashJoin(n *logical.Join) (Node, error) {
	j := &Join{Kind: n.Kind, Subset: n.Subset}
	if err := pl.joinKeys(j, n); err != nil {
		return nil, err
	}
	if n.Kind == logical.JoinSemi && pl.locksAny(n) { // the optimizer has noted the inner joins
		pl.NoteJoin(scansOf(n))
	}
	l, r := pl.Estimate(n.Left), pl.Estimate(n.Right)
	var err error
	var lookRight, lookLeft *access.Path
	if n.Kind != logical.JoinFull {
		lookRight = pl.lookupInto(n.Right, n.On, hopedRows(l))
	}
	if n.Kind == logical.JoinInner || n.Kind == logical.JoinSemi {
		lookLeft = pl.lookupInto(n.Left, n.On, hopedRows(r))
		if pl.locksAny(n) && !wantsLookup(n.Left) && !wantsLookup(n.Right) {
			lookLeft, lookRight = pl.narrowerLookup(n, lookLeft, lookRight)
		} else if lookLeft != nil && lookRight != nil {
			if hopedRows(l) <= hopedRows(r) && !wantsLookup(n.Left) || wantsLookup(n.Right) {
				lookLeft = nil
			} else {
				lookRight = nil
			}
		}
	}
	lookLeft, lookRight = pl.worthLooking(lookLeft, n, l.Rows, hopedRows(r)), pl.worthLooking(lookRight, n, r.Rows, hopedRows(l))
	if pl.wantsHash(n) {
		lookLeft, lookRight = nil, nil
	}
	buildLeft := pl.buildsLeft(n, l.Rows < r.Rows) && !j.NullAware
	if j.Left, err = pl.joinSide(n.Left, lookLeft, r.Rows, !buildLeft); err != nil {
		return nil, err
	}
	if j.Right, err = pl.joinSide(n.Right, lookRight, l.Rows, buildLeft); err != nil {
		return nil, err
	}
	switch {
	case lookRight != nil:
		j.Lookup = pl.lookupSide(n.Right, j.Right, lookRight)
	case lookLeft != nil:
		j.Lookup = pl.lookupSide(n.Left, j.Left, lookLeft)
	default:
		if err := pl.pushJoinPredicates(j, n); err != nil {
			return nil, err
		}
	}
	if j.Lookup == nil || len(j.Other) > 0 || len(n.NullAware) > 0 || len(j.LeftKeys) > len(j.Lookup.Path.Parts) {
		if err := pl.planRangeLookup(j, n); err != nil {
			return nil, err
		}
	}
	name := "HashJoin"
	if j.Lookup != nil {
		name = "IndexHashJoin"
		optimization.IndexJoin.Applied()
	}
	j.BuildLeft = buildLeft
	if j.Lookup != nil {
		j.BuildLeft = j.Lookup.Inner == j.Right && !j.NullAware // the outer side is in memory anyway
	}
	j.Base = pl.newBase(name, joinColumns(j, n.Mark), pl.Estimate(n).Rows)
	j.ReversalRows = pl.reversalRows(j, n)
	pl.checkHints(j, n)
	if j.Lookup != nil && !j.NullAware { // a filter would drop NULL
		pl.filterWhole(j)
	}
	if err := pl.planFirstMatch(j, n); err != nil {
		return nil, err
	}
	if !logical.ReadsWorking(n) { // a recursion keeps its joins in the gateway, where they can outlast a round
		if p := pl.broadcast(j, n); p != nil {
			return p, nil
		}
	}
	pl.filterKeys(j, n)
	return j, nil
}

// openMost is how many rows with open bounds are looked at before they are joined. More are left to the stores.
const openMost = 64 << 10

// hopedRows is how many rows an index join can hope for on its outer side: it looks at them before it decides.
func hopedRows(e *cost.Estimate) float64 {
	if e.Open && e.Rows <= openMost {
		return 1
	}
	return e.Rows
}

func (pl *Planner) lookupSide(n logical.Node, inner Node, path *access.Path) *lookupSide {
	s := plainScan(n)
	whole := pl.readerOn(s, pl.ChoosePath(s, true))
	if pl.Locks(s) {
		whole = pl.reader(s)
	}
	return &lookupSide{
		Inner: inner, Fetch: inner, Path: path, Whole: pl.Arrange(whole, inner.Basics().Cols), EntriesMax: pl.entriesMax(s),
	}
}

// entriesMax returns the lookupSide.EntriesMax of a table.
func (pl *Planner) entriesMax(s *logical.Scan) int {
	most := math.Max(entriesTimes*pl.ScanCost(s)/cost.LookupCost, pl.MinRows(entriesLeast))
	if s.Hints.Lookup {
		most = math.MaxInt32
	}
	return int(math.Min(most, math.MaxInt32))
}

const (
	// entriesTimes is how many times more than reading all may be spent on rows that an index leads to: a key may have many more than the others.
	entriesTimes = 2
	entriesLeast = 1000
)

// joinColumns are the columns of a join by position.
func joinColumns(j *Join, mark *scalar.Column) []*scalar.Column {
	cols := append([]*scalar.Column(nil), j.Left.Basics().Cols...)
	switch {
	case j.Kind.RightColumns():
		cols = append(cols, j.Right.Basics().Cols...)
	case j.Kind == logical.JoinMark:
		cols = append(cols, mark)
	}
	return cols
}

// worthLooking drops a look-up path of an inner join that is there in the hope of fewer outer rows than are expected, if the stores
// can run the join: they read all of the inner side then, which nobody has to be sent.
func (pl *Planner) worthLooking(path *access.Path, n *logical.Join, inner, outer float64) *access.Path {
	if path != nil && n.Kind == logical.JoinInner && !wantsLookup(n.Left) && !wantsLookup(n.Right) && outer > path.Limit && !pl.locksAny(n) &&
		outer <= pl.broadcastRows() && cost.BroadcastPays(inner, outer, pl.Estimate(n).Rows, pl.reduced) {
		return nil
	}
	return path
}

// joinSide plans a side of a join; with a look-up path it is what all outer rows together fetch. What stands above the join goes
// on to reduce rows of the probe side alone.
func (pl *Planner) joinSide(n logical.Node, lookup *access.Path, outerRows float64, probe bool) (Node, error) {
	if lookup == nil {
		return pl.under(probe && pl.reduced, n)
	}
	fetched := *lookup
	rows, _ := pl.TableRows(lookup.Table)
	fetched.Cost = cost.LookupsCost(outerRows, rows*lookup.Share, lookup.LookupFactor())
	fetched.Share = math.Min(1, fetched.Share*outerRows)
	return pl.readerOn(plainScan(n), &fetched), nil
}

// plainScan is the scan that n is, but for projections that compute nothing.
func plainScan(n logical.Node) *logical.Scan {
	for {
		switch x := n.(type) {
		case *logical.Scan:
			return x
		case *logical.Project:
			for i, e := range x.Exprs {
				if !e.IsCol() || e.Col != x.Out[i] {
					return nil
				}
			}
			n = x.Child
		default:
			return nil
		}
	}
}

func (pl *Planner) lookupInto(n logical.Node, on []*scalar.Expr, outerRows float64) *access.Path {
	s := plainScan(n)
	if s == nil || NeverHolds(s.Conds) || !pl.Enabled(optimization.IndexJoin) {
		return nil
	}
	p := pl.LookupPath(s, on, outerRows)
	if p == nil {
		return nil
	}
	p.Covering = p.Index != nil && p.Covers(s)
	// Who reads all of it has each of its rows look for partners, too. In columns without a condition that takes no longer than to read them.
	rows, _ := pl.TableRows(s.Table)
	all, probing := pl.ScanCost(s), cost.ProbeCost*pl.Estimate(s).Rows
	if len(s.Conds) == 0 {
		probing = math.Min(probing, all)
	}
	all += probing
	p.Limit = math.Max(p.Limit, math.Min(all/cost.LookupsCost(1, math.Max(1, rows*p.Share), p.LookupFactor()), access.LookupRowsMax))
	return p
}

// joinKeys sorts the conditions of a join: equalities between the sides are keys.
func (pl *Planner) joinKeys(j *Join, n *logical.Join) error {
	left, right := scalar.SetOf(n.Left.Columns()), scalar.SetOf(n.Right.Columns())
	for _, c := range n.On {
		l, r, ok := cost.EquiPair(c, left, right)
		info, _ := scalar.CmpOpOf(c.Sig)
		switch {
		case !ok || scalar.EvalOf(l.Type) == scalar.EvalJSON || !pl.Apply(optimization.HashJoin):
			j.Other = append(j.Other, c)
			continue
		case info.Op == scalar.CmpNullEQ:
			if err := pl.nullSafeKey(j, l, r); err != nil {
				return err
			}
		default:
			if err := pl.addKey(j, l, r); err != nil {
				return err
			}
		}
		if lossyKey(l, r) {
			j.Other = append(j.Other, c)
		}
	}
	return pl.nullAwareKeys(j, n, left, right)
}

// lossyKey reports whether l and r are decimals whose values do not all fit in one type. Their keys are the nearest doubles,
// so the join must check the equality again.
func lossyKey(l, r *scalar.Expr) bool {
	if scalar.EvalOf(l.Type) != scalar.EvalDecimal {
		return false
	}
	lp, ls := scalar.DecimalShape(l.Type)
	rp, rs := scalar.DecimalShape(r.Type)
	return max(lp-ls, rp-rs)+max(ls, rs) > column.MaxPrecision
}

// nullAwareKeys: the equalities of NOT IN are keys of their own kind if they are all there is, else conditions beside.
func (pl *Planner) nullAwareKeys(j *Join, n *logical.Join, left, right scalar.ColumnSet) error {
	if len(n.NullAware) == 0 {
		return nil
	}
	if len(n.On) > 0 || len(n.NullAware) > 1 {
		j.InEq = n.NullAware
		return nil
	}
	l, r, ok := cost.EquiPair(n.NullAware[0], left, right)
	// Equal JSON documents may differ in their bytes.
	if !ok || scalar.EvalOf(l.Type) == scalar.EvalJSON || lossyKey(l, r) || !pl.Apply(optimization.HashJoin) {
		j.InEq = n.NullAware
		return nil
	}
	j.NullAware = true
	return pl.addKey(j, l, r)
}

// addKey brings both sides to one type: keys are compared by their bytes.
func (pl *Planner) addKey(j *Join, l, r *scalar.Expr) error {
	l, r = scalar.WithCollation(l), scalar.WithCollation(r)
	if scalar.EvalOf(l.Type) == scalar.EvalDecimal && column.Scale(l.Type) != column.Scale(r.Type) {
		ft := scalar.MergeTypes(l.Type, r.Type)
		if lossyKey(l, r) {
			ft = scalar.RealType()
		}
		var err error
		if l, err = pl.CastTo(l, ft); err != nil {
			return err
		}
		if r, err = pl.CastTo(r, ft); err != nil {
			return err
		}
	}
	j.LeftKeys, j.RightKeys = append(j.LeftKeys, l), append(j.RightKeys, r)
	return nil
}

// nullSafeKey makes keys of l <=> r: both or none NULL, and equal with NULL replaced.
func (pl *Planner) nullSafeKey(j *Join, l, r *scalar.Expr) error {
	if scalar.NotNull(l.Type) && scalar.NotNull(r.Type) {
		return pl.addKey(j, l, r)
	}
	var keys [2][2]*scalar.Expr
	for i, e := range []*scalar.Expr{l, r} {
		var err error
		if keys[i][0], err = pl.IsNull(e); err != nil {
			return err
		}
		if scalar.IsEnumSet(e.Type) { // the replacement of NULL is not a member of the type
			if e, err = pl.Cast(e, scalar.StringType(scalar.DisplayLen(e.Type), e.Type)); err != nil {
				return err
			}
		}
		if keys[i][1], err = pl.IfNull(e, zeroOf(&scalar.Column{Type: e.Type})); err != nil {
			return err
		}
	}
	if err := pl.addKey(j, keys[0][0], keys[1][0]); err != nil {
		return err
	}
	return pl.addKey(j, keys[0][1], keys[1][1])
}

// apply plans the fallback for correlated subqueries that no join says.
func (pl *Planner) apply(n *logical.Apply) (Node, error) {
	left, err := pl.under(false, n.Left)
	if err != nil {
		return nil, err
	}
	// Conditions of the apply filter the right side for each left row.
	right := logical.NewSelect(n.Right, n.On)
	p, err := pl.under(false, right)
	if err != nil {
		return nil, err
	}
	a := &Apply{Node: n, Left: left, Right: p}
	cols := append([]*scalar.Column(nil), left.Basics().Cols...)
	switch {
	case n.Kind.RightColumns():
		cols = append(cols, p.Basics().Cols...)
	case n.Kind == logical.JoinMark:
		cols = append(cols, n.Mark)
	}
	if n.Failure != nil {
		cols = append(cols, n.Failure)
	}
	a.Base = pl.newBase("Apply", cols, left.Basics().Rows)
	a.Batch = pl.batchKeyAccess(a)
	return a, nil
}

// Kind is that of the join.
func (p *Apply) Kind() logical.JoinKind { return p.Node.Kind }

// Outer is the side of an index join that is read first.
func (p *Join) Outer() Node {
	if p.Lookup.Inner == p.Left {
		return p.Right
	}
	return p.Left
}
