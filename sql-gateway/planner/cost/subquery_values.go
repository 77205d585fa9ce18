package cost

import (
	"slices"

	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// Outer supplies likely values for columns that come from no table of the query: the results of subqueries that run before it.
type Outer interface {
	// Try evaluates the subqueries on which c depends, if that is cheap.
	Try(c *scalar.Expr)
	// Likely returns c with the values that are known substituted.
	Likely(c *scalar.Expr) *scalar.Expr
}

// minTrialRows is the minimum size of a table for which subqueries are evaluated during planning.
const minTrialRows = 10_000

// LikelyScan returns a copy of s whose predicates contain the likely results of subqueries, or s if it has no run-time bounds. It
// evaluates a subquery if that bounds an indexed column of a large table. The index is then the best path for a few rows and a bad
// one for many.
func (est *Estimator) LikelyScan(s *logical.Scan) *logical.Scan {
	if est.Outer == nil || !hasRuntimeBounds(s) {
		return s
	}
	if rows, _ := est.TableRows(s.Table); rows >= minTrialRows {
		for _, c := range s.Conds {
			if isRuntimeBound(s, c) && isIndexed(s, c.Args[0].Col) {
				est.Outer.Try(c)
			}
		}
	}
	likely := *s
	likely.Conds = est.likely(s.Conds)
	return &likely
}

func (est *Estimator) likely(conds []*scalar.Expr) []*scalar.Expr {
	if est.Outer == nil {
		return conds
	}
	out := make([]*scalar.Expr, len(conds))
	for i, c := range conds {
		out[i] = est.Outer.Likely(c)
	}
	return out
}

// isIndexed reports whether c is a column of a secondary index.
func isIndexed(s *logical.Scan, c *scalar.Column) bool {
	for _, ix := range s.Table.Indexes {
		for _, part := range ix.Columns {
			if !ix.Clustered && s.ColumnAt(part.Offset) == c {
				return true
			}
		}
	}
	return false
}

// hasRuntimeBounds reports whether s has a range predicate whose bound is known only at execution time, such as a subquery result.
func hasRuntimeBounds(s *logical.Scan) bool {
	return slices.ContainsFunc(s.Conds, func(c *scalar.Expr) bool { return isRuntimeBound(s, c) })
}

func isRuntimeBound(s *logical.Scan, c *scalar.Expr) bool {
	info, ok := scalar.CmpOpOf(c.Sig)
	return ok && c.Kind == scalar.KindFunc && info.Op != scalar.CmpEQ && info.Op != scalar.CmpNE && info.Op != scalar.CmpNullEQ &&
		c.Args[0].IsCol() && !c.Args[1].IsConst() && !c.Args[1].Touches(scalar.SetOf(s.Cols)) && !c.Args[1].IsVolatile()
}
