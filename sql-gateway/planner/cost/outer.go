package cost

import (
	"slices"

	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// Outer knows what columns will probably be that no table of a query has: the results of subqueries that run before it.
type Outer interface {
	// Try finds out the values that a condition depends on, if that costs little.
	Try(c *scalar.Expr)
	// Likely is a condition with the values that are known.
	Likely(c *scalar.Expr) *scalar.Expr
}

// triedRows is how many rows a table has at least for it to matter how many of them a subquery leaves.
const triedRows = 10_000

// LikelyScan is a scan whose conditions have the values that subqueries probably give. These are found out where an index may be right for a few rows,
// and is wrong for many.
func (est *Estimator) LikelyScan(s *logical.Scan) *logical.Scan {
	if est.Outer == nil || !hasOpenBounds(s) {
		return s
	}
	if rows, _ := est.TableRows(s.Table); rows >= triedRows {
		for _, c := range s.Conds {
			if isOpenBound(s, c) && isIndexed(s, c.Args[0].Col) {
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

// isIndexed reports whether a column is in an index beside the record key.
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

// hasOpenBounds reports whether a column of a scan is compared with a value that is known only when the statement runs, as that of a subquery.
func hasOpenBounds(s *logical.Scan) bool {
	return slices.ContainsFunc(s.Conds, func(c *scalar.Expr) bool { return isOpenBound(s, c) })
}

func isOpenBound(s *logical.Scan, c *scalar.Expr) bool {
	info, ok := scalar.CmpOpOf(c.Sig)
	return ok && c.Kind == scalar.KindFunc && info.Op != scalar.CmpEQ && info.Op != scalar.CmpNE && info.Op != scalar.CmpNullEQ &&
		c.Args[0].IsCol() && !c.Args[1].IsConst() && !c.Args[1].Touches(scalar.SetOf(s.Cols)) && !c.Args[1].IsVolatile()
}
