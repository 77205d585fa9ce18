package access

import (
	"slices"

	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// generatedEquivalents returns the equivalents of predicate c over the indexed generated columns of s. The result is cached, so
// that callers can compare predicates by pointer.
func (f *Finder) generatedEquivalents(s *logical.Scan, c *scalar.Expr) []*scalar.Expr {
	if len(s.Generated) == 0 {
		return nil
	}
	list, known := f.restated[c]
	if !known {
		list = f.substituteGenerated(s, []*scalar.Expr{c})[1:]
		f.restated[c] = list
	}
	return list
}

// withGeneratedEquivalents returns conds followed by their equivalents over generated columns.
func (f *Finder) withGeneratedEquivalents(s *logical.Scan, conds []*scalar.Expr) []*scalar.Expr {
	out := slices.Clip(conds)
	for _, c := range conds {
		out = append(out, f.generatedEquivalents(s, c)...)
	}
	return out
}

// Others returns the predicates of s that p does not use for its key ranges, directly or through a generated column.
func (f *Finder) Others(s *logical.Scan, p *Path) (rest []*scalar.Expr) {
	for _, c := range s.Conds {
		same := append([]*scalar.Expr{c}, f.generatedEquivalents(s, c)...)
		uses := func(part Part) bool {
			return slices.ContainsFunc(same, func(c *scalar.Expr) bool { return part.Part == c || slices.Contains(part.From, c) })
		}
		if p.Skip != nil && slices.ContainsFunc(p.Skip.Parts, uses) {
			continue
		}
		if !slices.ContainsFunc(p.Parts, uses) && !slices.ContainsFunc(same, p.union.has) {
			rest = append(rest, c)
		}
	}
	return rest
}
