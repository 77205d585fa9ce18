package scalar

// Substitute copies an expression for each reference to its column. Over nested views that each refer twice to a column of the one
// below, repeated substitution would make expressions of exponential size. A rule that may substitute at each level therefore asks
// Inflates first.

// Inflates reports whether e.Substitute(m) would add more than limit nodes, not counting those of the largest replacement. A chain
// of substitutions that do not inflate makes an expression whose size is linear in the length of the chain.
func (e *Expr) Inflates(m map[*Column]*Expr, limit int) bool {
	added, largest := 0, 0
	e.walk(func(x *Expr) bool {
		if x.IsCol() && m[x.Col] != nil && added-largest <= limit {
			n := m[x.Col].Size() - 1
			added, largest = added+n, max(largest, n)
		}
		return added-largest <= limit
	})
	return added-largest > limit
}

// Size returns the number of calls, columns and constants in e.
func (e *Expr) Size() int {
	n := 1
	for _, a := range e.Args {
		n += a.Size()
	}
	return n
}
