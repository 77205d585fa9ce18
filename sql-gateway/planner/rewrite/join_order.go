package rewrite

import (
	"math"
	"math/bits"
	"slices"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/sql-gateway/planner/cost"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// joinGroup is a set of relations that are joined by inner joins alone: any order gives the same rows.
//
// Equalities of plain columns are kept as classes of equal columns, not as conditions: of each class that two sides of a
// join share, one equality is enough, whichever columns it was written with, and a constant that one column equals holds
// for all. The order is found by dynamic programming over connected subsets (up to dpRelations relations) or greedily.
type joinGroup struct {
	b        *Rewriter
	unique   map[[2]uint64]uniqueKey // see uniqueLeaf
	leaves   []logical.Node
	cols     []scalar.ColumnSet // of leaves
	est      []*cost.Estimate
	all      *cost.Estimate // of all leaves together, before the conditions between them
	conds    []groupCond
	classes  []*eqClass
	memberOf []uint64       // by leaf, the set of those of the first 64 classes that have a column of it
	floating []*scalar.Expr // conditions without columns of the group, or volatile ones: they stay on top
	synopses *joinSynopses  // nil: no join was sampled

	adaptiveName string // see name; empty if hints fix the order
}

const (
	dpRelations = 10
	maxGroup    = 61 // MySQL's limit, and bits of a mask
)

// orderJoins takes the group of inner joins at n apart, pushes what concerns one relation into it and joins them anew.
func (r *Rewriter) orderJoins(n *logical.Join, preds []*scalar.Expr) (logical.Node, error) {
	g := &joinGroup{b: r, unique: map[[2]uint64]uniqueKey{}}
	conds := g.flatten(n, append([]*scalar.Expr(nil), preds...))
	if len(g.leaves) > maxGroup {
		return nil, sqlerr.New(mysql.ErrTooManyTables, maxGroup)
	}
	for _, l := range g.leaves {
		g.cols = append(g.cols, scalar.SetOf(l.Columns()))
	}
	conds = dedup(r.normalize(conds))
	local, err := g.assign(conds)
	if err != nil {
		return nil, err
	}
	var scans []*logical.Scan
	for i, l := range g.leaves {
		if g.leaves[i], err = r.Push(l, dedup(local[i])); err != nil {
			return nil, err
		}
		if s, ok := g.leaves[i].(*logical.Scan); ok && r.LocksRanges {
			scans = append(scans, s)
		}
	}
	r.NoteJoin(scans)
	for _, l := range g.leaves {
		g.est = append(g.est, r.Estimate(l))
	}
	g.all = r.Joined(math.Inf(1), g.est...)
	g.domains()
	for _, s := range g.leafSets() {
		g.memberOf = append(g.memberOf, s.classes)
	}
	if err := g.sampleJoins(); err != nil {
		return nil, err
	}
	return logical.NewSelect(g.solve(), g.floating), nil
}

// joinSet is a joined subset of the leaves: one leaf, or the join of two sets.
type joinSet struct {
	node        logical.Node // of a leaf
	left, right *joinSet
	conds       []*scalar.Expr
	mask        uint64
	classes     uint64 // joinGroup.memberOf of all its leaves
	neighbors   uint64 // the leaves that share a class with one of them
	rows        float64
	rawRows     float64 // see logical.JoinSubset.Raw
	cost        float64
	hasProduct  bool    // one of its joins has no condition
	factor      float64 // joinSynopses.setFactor times joinGroup.correction, which rows includes
}

func (g *joinGroup) leafSet(i int) *joinSet {
	s := &joinSet{node: g.leaves[i], mask: 1 << i, rows: g.est[i].Rows, rawRows: g.est[i].Rows, cost: g.est[i].Rows, factor: 1}
	if scan, ok := g.leaves[i].(*logical.Scan); ok {
		s.cost = g.b.ScanCost(scan)
	}
	for k, cl := range g.classes {
		if cl.mask&s.mask != 0 {
			s.classes, s.neighbors = s.classes|1<<k, s.neighbors|cl.mask
		}
	}
	return s
}

func (g *joinGroup) leafSets() []*joinSet {
	sets := make([]*joinSet, len(g.leaves))
	for i := range g.leaves {
		sets[i] = g.leafSet(i)
	}
	return sets
}

// solve joins all leaves: connected parts first, then those with each other.
func (g *joinGroup) solve() logical.Node {
	sets := g.leafSets()
	if led := g.applyLeadingHint(sets); led != nil {
		return g.tree(g.greedy(led), 0)
	}
	g.adaptiveName = g.name()
	if len(sets) <= expr.Threshold(g.b.Ctx.Expr, dpRelations, 2) {
		return g.tree(g.dynamic(sets), 0)
	}
	return g.tree(g.greedy(sets), 0)
}

// dynamic finds the cheapest tree over all subsets.
func (g *joinGroup) dynamic(leaves []*joinSet) *joinSet {
	full := uint64(1)<<len(leaves) - 1
	best := make([]*joinSet, full+1)
	for i, l := range leaves {
		best[1<<i] = l
	}
	for mask := uint64(1); mask <= full; mask++ {
		if best[mask] != nil {
			continue
		}
		for _, cross := range []bool{false, true} {
			for sub := (mask - 1) & mask; sub > mask&^sub; sub = (sub - 1) & mask {
				g.improve(&best[mask], best[sub], best[mask&^sub], cross)
			}
			if best[mask] != nil {
				break
			}
		}
	}
	return best[full]
}

func (g *joinGroup) improve(best **joinSet, l, r *joinSet, cross bool) {
	if l == nil || r == nil || *best != nil && leastCost(l, r) >= (*best).cost || !cross && !g.connected(l, r) {
		return
	}
	if s := g.cheapest(l, r); *best == nil || s.cost < (*best).cost {
		*best = s
	}
}

// leastCost is a lower bound on the cost of joining two sets. It rules out most pairs before their join is estimated.
func leastCost(l, r *joinSet) float64 {
	least := l.cost + r.cost + cost.HashJoinCost(max(l.rows, r.rows), min(l.rows, r.rows), 0)
	if l.node != nil {
		least = min(least, r.cost+cost.LookupJoinCost(r.rows, 0, 1))
	}
	if r.node != nil {
		least = min(least, l.cost+cost.LookupJoinCost(l.rows, 0, 1))
	}
	return least
}

// greedy joins the pair with the fewest rows until one set is left. Each pair is looked at once.
func (g *joinGroup) greedy(sets []*joinSet) *joinSet {
	joined := map[[2]*joinSet]*joinSet{}
	for len(sets) > 1 {
		var best *joinSet
		var at [2]int
		for _, cross := range []bool{false, true} {
			for i, l := range sets {
				for k, r := range sets[:i] {
					if !cross && !g.connected(l, r) {
						continue
					}
					s := joined[[2]*joinSet{l, r}]
					if s == nil {
						s = g.cheapest(l, r)
						joined[[2]*joinSet{l, r}] = s
					}
					if best == nil || s.cost < best.cost {
						best, at = s, [2]int{k, i}
					}
				}
			}
			if best != nil {
				break
			}
		}
		sets[at[0]] = best
		sets = append(sets[:at[1]], sets[at[1]+1:]...)
	}
	return sets[0]
}

func (g *joinGroup) connected(l, r *joinSet) bool {
	if l.neighbors&r.mask != 0 {
		return true
	}
	for _, c := range g.conds {
		if c.mask&^(l.mask|r.mask) == 0 && c.mask&l.mask != 0 && c.mask&r.mask != 0 {
			return true
		}
	}
	return false
}

// cheapest joins two sets: the larger is probed, the smaller built, or one of them is read by the keys of the other.
func (g *joinGroup) cheapest(l, r *joinSet) *joinSet {
	if l.rows < r.rows || l.rows == r.rows && l.mask > r.mask {
		l, r = r, l
	}
	conds := g.conditions(l.mask, r.mask)
	s := &joinSet{mask: l.mask | r.mask, classes: l.classes | r.classes, neighbors: l.neighbors | r.neighbors}
	s.hasProduct = l.hasProduct || r.hasProduct || len(conds) == 0
	s.factor = g.synopses.setFactor(s.mask) * g.correction(s.mask)
	share := g.share(l, r, conds)
	s.rows = math.Max(l.rows*r.rows*share*s.factor/(l.factor*r.factor), 1)
	s.rawRows = l.rawRows * r.rawRows * share * s.factor / (l.factor * r.factor)
	s.cost = l.cost + r.cost + cost.HashJoinCost(l.rows, r.rows, s.rows)
	if len(conds) == 0 {
		s.cost += cost.ProductCost(s.rows)
	}
	for _, side := range [2][2]*joinSet{{l, r}, {r, l}} {
		inner, outer := side[0], side[1]
		scan, ok := inner.node.(*logical.Scan)
		if !ok {
			continue
		}
		if path := g.b.LookupPath(scan, conds, outer.rows); path != nil && outer.rows <= path.Limit {
			s.cost = math.Min(s.cost, outer.cost+cost.LookupJoinCost(outer.rows, s.rows, path.LookupFactor()))
		}
	}
	s.left, s.right, s.conds = l, r, conds
	return s
}

// tree makes the join nodes of a set. peak is the size of the largest join above it.
func (g *joinGroup) tree(s *joinSet, peak float64) logical.Node {
	if s.left == nil {
		return s.node
	}
	n := &logical.Join{Kind: logical.JoinInner, On: s.conds, Subset: g.subset(s, peak)}
	n.Left, n.Right = g.tree(s.left, max(peak, s.rows)), g.tree(s.right, max(peak, s.rows))
	g.b.Known[n] = g.b.JoinedOn(s.rows, n)
	return n
}

// share is the part of the pairs that the conditions keep.
func (g *joinGroup) share(l, r *joinSet, conds []*scalar.Expr) float64 {
	share := 1.0
	var repeated uint64
	used := map[*scalar.Expr]bool{}
	// In real data, an equality beside the key that joins two sides is rarely independent of it.
	closesSkewedCycle := func(c *scalar.Expr) bool {
		return !used[c] && g.synopses.isSkewed() &&
			slices.ContainsFunc(conds, func(key *scalar.Expr) bool { return used[key] && g.joinSameParts(c, key, l, r) })
	}
	// A composite key says more than the single ones that share its columns.
	for parts := len(conds); parts > 0; parts-- {
		for rest := l.mask | r.mask; rest != 0 && len(used) < len(conds); rest &= rest - 1 {
			i := bits.TrailingZeros64(rest)
			u := g.uniqueLeaf(i, parts, l, r)
			if u.rows == 0 {
				continue
			}
			isDependent := slices.ContainsFunc(conds, func(c *scalar.Expr) bool { return closesSkewedCycle(c) && g.inClasses(u.classes, c) })
			if g.bothSides(u.classes, conds, used) {
				records := g.referred(i, u, l.mask|r.mask)
				if isDependent { // a backoff, as for predicates
					records = math.Sqrt(records)
				}
				share /= records
				repeated |= g.repeated(i, u, l.mask|r.mask)
			}
		}
	}
	most := 1.0
	for _, c := range conds {
		if used[c] {
			continue
		}
		info, ok := scalar.CmpOpOf(c.Sig)
		if c.Kind != scalar.KindFunc || !ok || info.Op != scalar.CmpEQ || !c.Args[0].IsCol() || !c.Args[1].IsCol() {
			share *= g.shareLeft(c)
			continue
		}
		if g.inClasses(repeated, c) || closesSkewedCycle(c) {
			share *= repeatedShare
			continue
		}
		d, known := g.domainOf(c.Args[0].Col, c.Args[1].Col)
		if len(used) > 0 && !known {
			share *= cost.EqSelectivity
			continue
		}
		if d == 0 {
			d = cost.UnknownNDV(math.Max(l.rows, r.rows))
		}
		share /= math.Sqrt(d) // keys are rarely independent of each other
		most = math.Max(most, d)
	}
	return share / math.Sqrt(most)
}

// joinSameParts reports whether two conditions connect the same parts of l and r, and so form a cycle. A side has several parts if
// it contains a Cartesian product. A product elsewhere must not change the estimate, or the optimizer would prefer such plans.
func (g *joinGroup) joinSameParts(a, b *scalar.Expr, l, r *joinSet) bool {
	isSamePart := func(s *joinSet) bool {
		if !s.hasProduct {
			return true
		}
		part := g.maskOf(a) & s.mask
		for before := uint64(0); part != before; {
			before = part
			for _, cl := range g.classes {
				if cl.mask&part != 0 {
					part |= cl.mask & s.mask
				}
			}
		}
		return part&g.maskOf(b) != 0
	}
	return isSamePart(l) && isSamePart(r)
}

// repeatedShare is the part of the rows that agree with the record that they refer to in one more column.
const repeatedShare = 0.5

// repeated are the classes of columns that rows have beside the key of the record of a leaf that they refer to, and the record, too: returned goods name the
// customer who bought them.
func (g *joinGroup) repeated(leaf int, u uniqueKey, within uint64) (classes uint64) {
	referring := within &^ (1 << leaf)
	for k, cl := range g.classes[:min(len(g.classes), 64)] {
		if u.classes&(1<<k) != 0 {
			referring &= cl.mask
		}
	}
	for k, cl := range g.classes[:min(len(g.classes), 64)] {
		if m := cl.mask; u.classes&(1<<k) == 0 && m&(1<<leaf) != 0 && m&referring != 0 {
			classes |= 1 << k
		}
	}
	return classes
}

// shareLeft is the part of the pairs that a condition keeps of those that meet what it says of each leaf.
func (g *joinGroup) shareLeft(c *scalar.Expr) float64 {
	share := g.all.Share(c)
	for _, cond := range g.conds {
		if cond.expr != c {
			continue
		}
		for _, e := range cond.implied {
			share /= math.Max(g.all.Share(e), share)
		}
	}
	return math.Min(share, 1)
}

// referred is how many records of a leaf others may refer to by a unique key.
func (g *joinGroup) referred(leaf int, u uniqueKey, within uint64) float64 {
	records := u.rows
	if bits.OnesCount64(u.classes) != 1 {
		return records
	}
	cl := g.classes[bits.TrailingZeros64(u.classes)]
	for i, c := range cl.cols {
		if cl.leaf[i] != leaf && within&(1<<cl.leaf[i]) != 0 {
			records = math.Min(records, g.b.ReferredRecords(c, u.rows, g.est[leaf].Rows))
		}
	}
	return records
}

// uniqueKey is the unfiltered size of a leaf, and the classes of which the columns of a unique key of it are.
type uniqueKey struct {
	rows    float64
	classes uint64
}

// uniqueLeaf tells that parts classes shared by both sides cover a unique key of a leaf; its rows are 0 if they do not. Each row
// of the other side then meets one row of the leaf at most.
func (g *joinGroup) uniqueLeaf(i, parts int, l, r *joinSet) uniqueKey {
	shared := g.memberOf[i] & l.classes & r.classes
	if bits.OnesCount64(shared) < parts {
		return uniqueKey{}
	}
	at := [2]uint64{uint64(i), shared}
	u, ok := g.unique[at]
	if !ok {
		u = g.uniqueWithin(i, shared)
		g.unique[at] = u
	}
	if bits.OnesCount64(u.classes) != parts {
		return uniqueKey{}
	}
	return u
}

// uniqueWithin finds a unique key of a leaf among the columns of some classes, without those that it does not need.
func (g *joinGroup) uniqueWithin(leaf int, classes uint64) uniqueKey {
	u := uniqueKey{g.b.UniqueRows(g.leaves[leaf], g.classEqualities(leaf, classes)), classes}
	if u.rows == 0 {
		return u
	}
	for rest := classes; rest != 0; rest &= rest - 1 {
		without := u.classes &^ (rest & -rest)
		if g.b.UniqueRows(g.leaves[leaf], g.classEqualities(leaf, without)) > 0 {
			u.classes = without
		}
	}
	return u
}

// bothSides marks the equalities of some classes as accounted for; false if none is left to account for.
func (g *joinGroup) bothSides(classes uint64, conds []*scalar.Expr, used map[*scalar.Expr]bool) bool {
	mine := false
	for _, c := range conds {
		if info, ok := scalar.CmpOpOf(c.Sig); !ok || c.Kind != scalar.KindFunc || info.Op != scalar.CmpEQ || used[c] || !g.inClasses(classes, c) {
			continue
		}
		used[c], mine = true, true
	}
	return mine
}
