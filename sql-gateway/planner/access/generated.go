package access

import (
	"slices"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// keyColumnOf returns the column of s at a table offset, or nil. It also finds the indexed generated columns that the scan does not
// read, such as those of expression indexes.
func keyColumnOf(s *logical.Scan, offset int) *scalar.Column {
	if col := s.ColumnAt(offset); col != nil {
		return col
	}
	for _, g := range s.Generated {
		if g.Offset == offset {
			return g.Col
		}
	}
	return nil
}

// substituteGenerated performs generated column substitution. It returns conds followed by their equivalents over indexed generated
// columns:
//
//	LOWER(a) = 'x'  =>  LOWER(a) = 'x' AND g = 'x', where g is generated as LOWER(a)
//
// The original predicates remain, and are checked on the rows that the index finds. An expression that depends on the time zone is
// substituted only for a virtual column in a UTC session: indexes evaluate virtual columns in UTC, while stored columns depend on
// the zone of the session that wrote them.
func (f *Finder) substituteGenerated(s *logical.Scan, conds []*scalar.Expr) []*scalar.Expr {
	if len(s.Generated) == 0 {
		return conds
	}
	columns := make(map[string]*scalar.Column, len(s.Generated))
	nullable := map[string]*scalar.Column{} // expressions that equal their column unless they are NULL
	for _, g := range s.Generated {
		if !g.Expr.DependsOnZone() || f.inUTC && s.ColumnAt(g.Offset) == nil {
			columns[g.Expr.PlainIdentity()] = g.Col
			if g.Nullable != nil {
				nullable[g.Nullable.PlainIdentity()] = g.Col
			}
		}
	}
	out := conds[:len(conds):len(conds)]
	for _, c := range conds {
		if restated := restate(c, columns); restated != c {
			out = append(out, restated)
		} else if restated = restate(c, nullable); restated != c && rejectsNullOfEach(restated, nullable) {
			out = append(out, restated)
		}
		for _, g := range s.Generated {
			if g.Wide != nil && comparesWithin(c, g) {
				over := *c
				over.Args = append([]*scalar.Expr{scalar.Ref(g.Col)}, c.Args[1:]...)
				out = append(out, &over)
			}
		}
	}
	return out
}

// restate replaces the calls in c that columns has, by their identity.
func restate(c *scalar.Expr, columns map[string]*scalar.Column) *scalar.Expr {
	if len(columns) == 0 {
		return c
	}
	return c.Rewrite(func(e *scalar.Expr) *scalar.Expr {
		if e.Kind != scalar.KindFunc {
			return e
		}
		if col := columns[e.PlainIdentity()]; col != nil {
			return refAs(col, e.Type)
		}
		return restateGreatest(e, columns)
	})
}

// restateGreatest restates a comparison of a GREATEST that columns has with its arguments reversed. Their order
// only chooses among strings that are equal in their collation.
func restateGreatest(c *scalar.Expr, columns map[string]*scalar.Column) *scalar.Expr {
	if _, compares := scalar.CmpOpOf(c.Sig); !compares && c.Name != "in" || c.Args[0].Sig != tipb.ScalarFuncSig_GreatestString {
		return c
	}
	reversed := *c.Args[0]
	reversed.Args = slices.Clone(reversed.Args)
	slices.Reverse(reversed.Args)
	col := columns[reversed.PlainIdentity()]
	if col == nil || !scalar.SameCollate(col.Type, reversed.Type) {
		return c
	}
	out := *c
	out.Args = append([]*scalar.Expr{scalar.Ref(col)}, c.Args[1:]...)
	return &out
}

// rejectsNullOfEach reports whether c cannot hold if any of the columns that it reads is NULL.
func rejectsNullOfEach(c *scalar.Expr, columns map[string]*scalar.Column) bool {
	for _, col := range columns {
		if one := (scalar.ColumnSet{col: true}); c.Touches(one) && !scalar.RejectsNull(c, one) {
			return false
		}
	}
	return true
}

// comparesWithin reports whether c compares g.Wide, the generating expression before its conversion to the column type, with
// constants strictly inside the range of that type. The column clamps out-of-range values, so c then has the same result for the
// column.
func comparesWithin(c *scalar.Expr, g logical.GeneratedColumn) bool {
	_, compares := scalar.CmpOpOf(c.Sig)
	if c.Kind != scalar.KindFunc || !compares && c.Name != "in" || c.Args[0].Identity() != g.Wide.Identity() {
		return false
	}
	return !slices.ContainsFunc(c.Args[1:], func(a *scalar.Expr) bool {
		return !a.IsConst() || !a.Is(func(d datum.Datum) bool { return isWithin(d, g.Col.Type) })
	})
}

func isWithin(d datum.Datum, ft *tipb.FieldType) bool {
	bits := map[int32]int{
		column.TypeTiny: 8, column.TypeShort: 16, column.TypeInt24: 24, column.TypeLong: 32, column.TypeLongLong: 63,
	}[ft.Tp]
	if bits == 0 {
		return false
	}
	lo, hi := int64(-1)<<(bits-1), int64(1)<<(bits-1)-1
	if column.IsUnsigned(ft) {
		lo, hi = 0, int64(1)<<(bits-1)
	}
	switch d.Kind() {
	case datum.Int64:
		return lo < d.Int64() && d.Int64() < hi
	case datum.Uint64:
		return d.Uint64() < uint64(hi) && lo < int64(d.Uint64())
	}
	return false
}

// refAs returns a reference to col that replaces an expression of type ft. The reference has the collation of ft.
func refAs(col *scalar.Column, ft *tipb.FieldType) *scalar.Expr {
	ref := scalar.Ref(col)
	if scalar.EvalOf(ft) == scalar.EvalString && ft.Collate != ref.Type.Collate {
		as := *ref.Type
		as.Collate = ft.Collate
		ref.Type = &as
	}
	return ref
}
