package cost

import (
	"math"

	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// CoversUnique reports whether columns (offsets in the table) hold a key whose values are unique and not NULL.
func CoversUnique(t *schema.Table, have map[int]bool) bool {
	if t.Inverted { // a row of the table has an entry for each of its words or elements
		return false
	}
	if t.IntHandle >= 0 && have[t.IntHandle] || have[-1] {
		return true
	}
	for _, ix := range t.Indexes {
		if (ix.Unique || ix.Primary) && indexCovered(t, ix, have) {
			return true
		}
	}
	return false
}

func indexCovered(t *schema.Table, ix *schema.Index, have map[int]bool) bool {
	for _, c := range ix.Columns {
		if !have[c.Offset] || c.Length >= 0 || !scalar.NotNull(t.Columns[c.Offset].Type) {
			return false
		}
	}
	return len(ix.Columns) > 0
}

// UniqueRows is the unfiltered size of a table under n of which the equalities cover a unique key; 0 if there is none.
func (est *Estimator) UniqueRows(n logical.Node, eqs []*scalar.Expr) float64 {
	switch n := n.(type) {
	case *logical.Scan:
		if CoversUnique(n.Table, EquatedOffsets(n, eqs)) {
			rows, _ := est.TableRows(n.Table)
			return rows
		}
	case *logical.Select:
		return est.UniqueRows(n.Child, eqs)
	case *logical.Project:
		return est.UniqueRows(n.Child, eqs)
	case *logical.Aggregate:
		if CoversGroup(n, eqs) {
			return est.Estimate(n).Rows
		}
	case *logical.Join:
		if n.Kind == logical.JoinSemi || n.Kind == logical.JoinAnti || n.Kind == logical.JoinMark {
			return est.UniqueRows(n.Left, eqs)
		}
	}
	return 0
}

// neverReferred is how many times more records than are referred to a table must have for the others to be there for later, as the days of the next century
// are.
const neverReferred = 4

// ReferredRecords is how many records rows may refer to, where conditions leave wanted of all records: queries ask for what there is, so those that are wanted are
// among the ones that are referred to, if these are few.
func (est *Estimator) ReferredRecords(ref *scalar.Column, all, wanted float64) float64 {
	if values := est.ValuesOf([]*scalar.Column{ref}); values > 0 && values*neverReferred <= all {
		return math.Max(values, wanted)
	}
	return all
}

// CoversGroup reports whether equalities select at most one group.
func CoversGroup(n *logical.Aggregate, eqs []*scalar.Expr) bool {
	keys := scalar.SetOf(n.KeyCols)
	for _, c := range eqs {
		for _, e := range c.Args {
			if e.IsCol() && e.HasOwnCollation() {
				delete(keys, e.Col)
			}
		}
	}
	return len(keys) == 0 && len(n.KeyCols) > 0
}

// EquiPair takes an equality between the two sides apart.
func EquiPair(c *scalar.Expr, left, right scalar.ColumnSet) (l, r *scalar.Expr, ok bool) {
	info, isCmp := scalar.CmpOpOf(c.Sig)
	if c.Kind != scalar.KindFunc || !isCmp || info.Op != scalar.CmpEQ && info.Op != scalar.CmpNullEQ {
		return nil, nil, false
	}
	a, b := c.Args[0], c.Args[1]
	switch {
	case a.Touches(left) && !a.Touches(right) && b.Touches(right) && !b.Touches(left):
		return a, b, true
	case a.Touches(right) && !a.Touches(left) && b.Touches(left) && !b.Touches(right):
		return b, a, true
	}
	return nil, nil, false
}

// EquatedOffsets are the table columns that conds equate with something outside of the scan.
func EquatedOffsets(s *logical.Scan, conds []*scalar.Expr) map[int]bool {
	own := scalar.SetOf(s.Cols)
	have := map[int]bool{}
	for _, c := range conds {
		info, ok := scalar.CmpOpOf(c.Sig)
		if c.Kind != scalar.KindFunc || !ok || info.Op != scalar.CmpEQ {
			continue
		}
		for side, e := range c.Args {
			if !e.IsCol() || !own[e.Col] || !e.HasOwnCollation() || c.Args[1-side].Touches(own) || c.IsVolatile() {
				continue
			}
			for i, col := range s.Cols {
				if col == e.Col {
					have[s.Offsets[i]] = true
				}
			}
		}
	}
	return have
}
