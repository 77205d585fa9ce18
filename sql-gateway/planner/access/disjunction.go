package access

import (
	"bytes"
	"slices"

	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/sql-gateway/planner/cost"
	"github.com/scree-db/scree/sql-gateway/planner/keyrange"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
	"github.com/scree-db/scree/storage/kvclient"
)

// disjunction narrows a path to the union of the key ranges of the branches of an OR. The ranges of the path remain within those of
// its parts, so whatever follows from the parts still holds.
type disjunction struct {
	cond     *scalar.Expr
	branches []*Path          // without pruning and estimates
	conds    [][]*scalar.Expr // the conjuncts of each branch
	// second is another OR, whose ranges are intersected with those of this one, or nil. It remains a filter.
	second *disjunction
}

// narrow sets p.union from the first OR among conds that restricts the key further than p.Parts do (rule range_union). A second
// such OR narrows the ranges again: tools bound a chunk of a composite key with one OR for each end.
//
// Precondition: each branch, together with the predicates that give the leading key columns their points, restricts a further
// column. The parts do not already name whole keys.
//
//	Scan[a = 1 AND b > 5 OR a BETWEEN 3 AND 4](t)  =>  IndexRangeScan[(1 5, 1 +inf], [3, 4]](t)
func (f *Finder) narrow(s *logical.Scan, p *Path, conds []*scalar.Expr, own scalar.ColumnSet) {
	if p.combined != nil || !slices.ContainsFunc(conds, scalar.IsOr) || !f.ctx.Enabled(optimization.RangeUnion) {
		return
	}
	points := len(p.Parts)
	if points > 0 && !p.Parts[points-1].IsPoint() {
		points--
	}
	if points == len(KeyColumns(p.Table, p.Index)) {
		return
	}
	var shared []*scalar.Expr
	fixed, prefixes := 0, 1
	for ; fixed < points && p.Parts[fixed].From != nil && prefixes <= keyrange.PointsMax; fixed++ {
		shared, prefixes = append(shared, p.Parts[fixed].From...), prefixes*len(p.Parts[fixed].Points)
	}
	for _, c := range conds {
		if !scalar.IsOr(c) || slices.Contains(shared, c) {
			continue
		}
		branches := scalar.SplitOr(nil, c)
		if prefixes > 1 && prefixes*len(branches) > keyrange.PointsMax {
			continue
		}
		d, deepest := &disjunction{cond: c}, 0
		for _, branch := range branches {
			conjuncts, b := scalar.SplitAnd(nil, branch), f.newPath(s, p.Index)
			if f.matchKey(s, b, slices.Concat(conjuncts, shared), own); len(b.Parts) <= fixed && b.union == nil {
				deepest = 0
				break
			}
			d.branches, d.conds = append(d.branches, b), append(d.conds, conjuncts)
			if deepest = max(deepest, len(b.Parts)); b.union != nil {
				deepest = points + 1
			}
		}
		switch {
		case deepest <= points:
		case p.union == nil:
			p.union = d
		default:
			p.union.second = d
			return
		}
	}
}

// narrowEnds cuts the ends of a locked range by the conditions on the next key column, as MySQL does. An end may be a frequent
// value.
//
//	Scan[a <= 1 AND b < 2](t)  =>  IndexRangeScan[[-inf, 1), [1 -inf, 1 2)](t)
func (f *Finder) narrowEnds(s *logical.Scan, p *Path, conds []*scalar.Expr, own scalar.ColumnSet) {
	n := len(p.Parts)
	if n == 0 || p.Parts[n-1].IsPoint() || p.union != nil || !f.Locks(s) {
		return
	}
	keys := KeyColumns(s.Table, p.Index)
	if n >= len(keys) || keyColumnOf(s, keys[n].Offset) == nil {
		return
	}
	next, ok := p.restrict(keyColumnOf(s, keys[n].Offset), keys[n].Offset, conds, own)
	if !ok || next.From == nil {
		return
	}
	var ends []*scalar.Expr
	for _, c := range p.Parts[n-1].Bounds {
		info, compares := scalar.CmpOpOf(c.Sig)
		strict := scalar.CmpLT
		if info.Op == scalar.CmpGE {
			strict = scalar.CmpGT
		}
		if compares && (info.Op == scalar.CmpLE || info.Op == scalar.CmpGE) {
			atEnd := append([]*scalar.Expr{scalar.Recompare(c, scalar.CmpEQ, c.Args[0], c.Args[1])}, next.From...)
			ends = append(ends, scalar.JoinOr([]*scalar.Expr{scalar.Recompare(c, strict, c.Args[0], c.Args[1]), scalar.JoinAnd(atEnd)}))
		}
	}
	f.narrow(s, p, ends, own)
}

// ranges returns the union of the ranges of the branches.
func (d *disjunction) ranges() (list []kvclient.KeyRange, exact bool) {
	exact = true
	for _, b := range d.branches {
		own, ownExact := b.logicalRanges()
		list, exact = append(list, own...), exact && ownExact
	}
	list = SortRanges(list)
	if d.second != nil {
		others, _ := d.second.ranges()
		list = Intersect(list, others)
	}
	return list, exact
}

// isEnforced reports whether all keys in the ranges satisfy the disjunction, provided that the ranges are exact.
func (d *disjunction) isEnforced() bool {
	for i, b := range d.branches {
		enforced := b.enforced()
		if slices.ContainsFunc(d.conds[i], func(c *scalar.Expr) bool { return !slices.Contains(enforced, c) }) {
			return false
		}
	}
	return true
}

func (d *disjunction) bind(bind func(*scalar.Expr) *scalar.Expr) *disjunction {
	if d == nil {
		return nil
	}
	out := *d
	out.branches, out.second = make([]*Path, len(d.branches)), d.second.bind(bind)
	for i, b := range d.branches {
		out.branches[i] = b.Bind(bind)
	}
	return &out
}

// maxEstimatedBranches is the number of evenly spaced branches from which the selectivity of a disjunction is extrapolated.
const maxEstimatedBranches = 64

// unionShare estimates the fraction of the table's rows in the ranges of d. It assumes that the branches do not overlap.
func (f *Finder) unionShare(s *logical.Scan, d *disjunction) float64 {
	n, sum := min(len(d.branches), maxEstimatedBranches), 0.0
	for i := range n {
		b := d.branches[i*len(d.branches)/n]
		share := f.expectedShare(s, b)
		if b.union != nil {
			share = min(share, f.unionShare(s, b.union))
		}
		sum += share
	}
	sum = sum * float64(len(d.branches)) / float64(n)
	if d.second != nil {
		return min(sum, f.unionShare(s, d.second))
	}
	return sum
}

// has reports whether c is one of the ORs of d, which may be nil.
func (d *disjunction) has(c *scalar.Expr) bool { return d != nil && (d.cond == c || d.second.has(c)) }

// minCostlyBranches is the number of branches from which the cost of preparing an OR as a filter is considered.
const minCostlyBranches = 256

// longFilterCost is the cost of sending and compiling the long disjunctions of s that the ranges of p do not represent.
func (p *Path) longFilterCost(s *logical.Scan) (sum float64) {
	for _, c := range s.Conds {
		if !scalar.IsOr(c) || slices.ContainsFunc(p.Parts, func(part Part) bool { return slices.Contains(part.From, c) }) {
			continue
		}
		n := len(scalar.SplitOr(nil, c))
		if n >= minCostlyBranches && (p.union == nil || p.union.cond != c || !p.union.isEnforced()) {
			sum += float64(n) * cost.BranchCost
		}
	}
	return sum
}

// Branches returns the paths of the branches of an OR to whose ranges the path is narrowed, or nil.
func (p *Path) Branches() []*Path {
	if p.union == nil {
		return nil
	}
	return p.union.branches
}

// SecondBranches returns the paths of the branches of another OR to whose ranges the path is narrowed as well, or nil.
func (p *Path) SecondBranches() []*Path {
	if p.union == nil || p.union.second == nil {
		return nil
	}
	return p.union.second.branches
}

// UsedColumns returns the largest number of key columns that one of the path's ranges restricts.
func (p *Path) UsedColumns() int {
	n := len(p.Parts)
	for _, b := range slices.Concat(p.Branches(), p.SecondBranches()) {
		n = max(n, b.UsedColumns())
	}
	return n
}

// IsRestricted reports whether predicates limit the path to key ranges.
func (p *Path) IsRestricted() bool { return len(p.Parts) > 0 || p.union != nil }

// Intersect returns the keys that are in both lists of sorted, disjoint and bounded ranges.
func Intersect(a, b []kvclient.KeyRange) (out []kvclient.KeyRange) {
	for len(a) > 0 && len(b) > 0 {
		if bytes.Compare(a[0].End, b[0].End) > 0 {
			a, b = b, a
		}
		r := a[0]
		if bytes.Compare(b[0].Start, r.Start) > 0 {
			r.Start = b[0].Start
		}
		if bytes.Compare(r.Start, r.End) < 0 {
			out = append(out, r)
		}
		a = a[1:]
	}
	return out
}
