package rewrite

// applyLeadingHint joins the tables of a LEADING hint first, in the hint's order. It uses the first hint that names at least two
// leaves of the group. It returns that join followed by the remaining sets, or nil if there is no such hint.
func (g *joinGroup) applyLeadingHint(sets []*joinSet) []*joinSet {
	if g.b.Hints == nil {
		return nil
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

func overlap[K comparable](a, b map[K]bool) bool {
	for k := range b {
		if a[k] {
			return true
		}
	}
	return false
}
