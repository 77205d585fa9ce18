package rewrite

import (
	"slices"

	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// applyLeadingHint joins the tables of a LEADING hint first, in the hint's order. It uses the first hint that names at least two
// leaves of the group. It returns that join followed by the remaining sets, or nil if there is no such hint.
func (g *joinGroup) applyLeadingHint(sets []*joinSet) []*joinSet {
	if g.b.Hints == nil {
		return nil
	}
	if g.b.Hints.IsPinned() {
		return g.applyPinnedTree(sets)
	}
	for _, order := range g.b.Hints.Leading {
		var first *joinSet
		var used uint64
		for _, table := range order {
			for i, s := range sets {
				if used&(1<<i) != 0 || !overlap(g.cols[i], table) {
					continue
				}
				used |= 1 << i
				if first == nil {
					first = s
				} else {
					first = g.cheapest(first, s)
				}
			}
		}
		if used&(used-1) == 0 { // the hint names fewer than two leaves
			continue
		}
		led := []*joinSet{first}
		for i, s := range sets {
			if used&(1<<i) == 0 {
				led = append(led, s)
			}
		}
		return led
	}
	return nil
}

// applyPinnedTree repeats those joins of a pinned plan that lie in the group, and returns the sets that remain. It returns nil if
// there is no such join. It makes no Cartesian product: a leaf that the outline cannot name may have connected the sides.
func (g *joinGroup) applyPinnedTree(leaves []*joinSet) []*joinSet {
	sets := slices.Clone(leaves)
	find := func(side scalar.ColumnSet) int {
		var mask uint64
		for i := range leaves {
			if overlap(g.cols[i], side) {
				mask |= 1 << i
			}
		}
		return slices.IndexFunc(sets, func(s *joinSet) bool { return s.mask == mask })
	}
	for _, sides := range g.b.Hints.Tree {
		if l, r := find(sides[0]), find(sides[1]); l >= 0 && r >= 0 && l != r {
			if joined := g.cheapest(sets[l], sets[r]); len(joined.conds) > 0 {
				sets[l] = joined
				sets = slices.Delete(sets, r, r+1)
			}
		}
	}
	if len(sets) == len(leaves) {
		return nil
	}
	return sets
}

func overlap[K comparable](a, b map[K]bool) bool {
	for k := range b {
		if a[k] {
			return true
		}
	}
	return false
}
