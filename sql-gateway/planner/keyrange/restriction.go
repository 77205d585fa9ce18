package keyrange

import (
	"slices"
	"unicode/utf8"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// Restriction is the set of values that predicates allow for one column: either points or bounds.
type Restriction struct {
	// Points come from col = x, col IN (...) and col IS NULL, or an OR of these. It is nil if bounds restrict the column.
	Points []*scalar.Expr // a nil element means IS NULL
	Bounds []*scalar.Expr // predicates such as col < x, col LIKE 'x%' and col IS NOT NULL
	From   []*scalar.Expr // the predicates that the restriction represents
	// Part is a predicate that implies the restriction but is stricter. (a, b) IN ((1, 2), (3, 4)) restricts a to 1 and 3.
	Part *scalar.Expr
	// Except are constants that Part excludes from the bounds; see Exclude.
	Except []*scalar.Expr
}

// PointsMax is the maximum number of ranges in the cross product of several lists. One list may have any length, because its ranges
// are no larger than the statement.
const PointsMax = 32 << 10

// ExceptMax is the maximum number of keys that are cut out of ranges. That pays only for a few frequent values.
const ExceptMax = 64

// IsPoint reports whether the restriction consists of points rather than bounds.
func (r Restriction) IsPoint() bool { return r.Bounds == nil }

// Restrict returns the restriction that conds place on col, preferring points to bounds. The values must not reference own, the
// columns of col's table. ok is false if no predicate restricts the column.
func Restrict(col *scalar.Column, conds []*scalar.Expr, own scalar.ColumnSet) (r Restriction, ok bool) {
	for _, c := range conds {
		if NotNull(c) == col && col != nil {
			r.Bounds, r.From = append(r.Bounds, c), append(r.From, c)
			continue
		}
		if !beginsWith(c, col) {
			continue
		}
		if pts := pointsOf(c, own); pts != nil {
			return Restriction{Points: pts, From: impliedBy(pts, c, col, conds)}, true
		}
		if isBound(c, own) {
			r.Bounds, r.From = append(r.Bounds, c), append(r.From, c)
		}
	}
	for _, c := range conds {
		if pts, exact := alternatives(c, col); exact {
			return Restriction{Points: pts, From: impliedBy(pts, c, col, conds)}, true
		} else if pts != nil {
			return Restriction{Points: pts, Part: c}, true
		}
	}
	if r.Bounds == nil {
		for _, c := range conds {
			if bound := commonBound(c, col); bound != nil {
				return Restriction{Bounds: []*scalar.Expr{bound}, Part: c}, true
			}
		}
	}
	return r, r.Bounds != nil
}

// Exclude narrows r, which has no points, by the first of conds that excludes constants from col. ok is false if none does.
func (r *Restriction) Exclude(col *scalar.Column, conds []*scalar.Expr) (ok bool) {
	for _, c := range conds {
		if points := excludedBy(c, col); points != nil && len(points) <= ExceptMax && r.Part == nil {
			r.Bounds, r.Except, r.Part = append([]*scalar.Expr{}, r.Bounds...), points, c
			return true
		}
	}
	return false
}

// excludedBy returns the constants of col <> x and col NOT IN (...), and zero for a test whether col is true. All exclude NULL.
func excludedBy(c *scalar.Expr, col *scalar.Column) []*scalar.Expr {
	info, compares := scalar.CmpOpOf(c.Sig)
	switch {
	case c.IsCol() && c.Col == col, c.Name == "istrue" && beginsWith(c, col):
		return zeroPoint(col.Type)
	case compares && info.Op == scalar.CmpNE && beginsWith(c, col) && c.Args[1].IsConst() && sameClass(c.Args[0], c.Args[1]):
		return c.Args[1:]
	case c.Sig == tipb.ScalarFuncSig_UnaryNotInt && c.Args[0].Name == "in" && beginsWith(c.Args[0], col):
		return pointsOf(c.Args[0], nil)
	}
	return nil
}

// zeroPoint returns the value at which an integer column is false, and nil for other types.
func zeroPoint(ft *tipb.FieldType) []*scalar.Expr {
	if scalar.EvalOf(ft) != scalar.EvalInt {
		return nil
	}
	return []*scalar.Expr{scalar.IntConst(0)}
}

// beginsWith reports whether the first argument of c is col, in its own collation.
func beginsWith(c *scalar.Expr, col *scalar.Column) bool {
	return c.Kind == scalar.KindFunc && len(c.Args) > 0 && c.Args[0].IsCol() && c.Args[0].Col == col && c.Args[0].HasOwnCollation()
}

// branchPoints returns the Points and Part of the restriction that the conjuncts of one branch place on col. It allocates nothing
// for the usual branch of a long list.
func branchPoints(col *scalar.Column, conds []*scalar.Expr) (points []*scalar.Expr, part *scalar.Expr) {
	for _, c := range conds {
		if beginsWith(c, col) {
			if points = pointsOf(c, nil); points != nil {
				return points, nil
			}
		}
	}
	r, _ := Restrict(col, conds, nil)
	return r.Points, r.Part
}

// commonBound returns a bound on col that every branch of the disjunction c implies, or nil. For example, (a, b) > (1, 2) expands
// to a > 1 OR a = 1 AND b > 2, which implies a >= 1.
func commonBound(c *scalar.Expr, col *scalar.Column) *scalar.Expr {
	if c.Kind != scalar.KindFunc || c.Sig != tipb.ScalarFuncSig_LogicalOr {
		return nil
	}
	var limit, compared *scalar.Expr
	above, below := true, true
	for _, branch := range scalar.SplitOr(nil, c) {
		found := false
		for _, e := range scalar.SplitAnd(nil, branch) {
			info, ok := scalar.CmpOpOf(e.Sig)
			if !ok || e.Kind != scalar.KindFunc || !e.Args[0].IsCol() || e.Args[0].Col != col || !e.Args[0].HasOwnCollation() ||
				!e.Args[1].IsConst() || e.Args[1].IsNull() || !sameClass(e.Args[0], e.Args[1]) ||
				limit != nil && limit.Identity() != e.Args[1].Identity() {
				continue
			}
			switch info.Op {
			case scalar.CmpGT, scalar.CmpGE:
				below = false
			case scalar.CmpLT, scalar.CmpLE:
				above = false
			case scalar.CmpEQ:
			default:
				continue
			}
			limit, compared, found = e.Args[1], e, true
			break
		}
		if !found {
			return nil
		}
	}
	if above == below {
		return nil
	}
	op := scalar.CmpGE
	if below {
		op = scalar.CmpLE
	}
	info, _ := scalar.CmpOpOf(compared.Sig)
	bound := *compared
	bound.Sig, bound.Args = scalar.CmpSig(op, info.Eval), []*scalar.Expr{compared.Args[0], limit}
	return &bound
}

// impliedBy returns the predicates that all points satisfy: c, from which they come, and col IS NOT NULL unless NULL is a point.
func impliedBy(points []*scalar.Expr, c *scalar.Expr, col *scalar.Column, conds []*scalar.Expr) []*scalar.Expr {
	list := []*scalar.Expr{c}
	if slices.Contains(points, nil) {
		return list
	}
	for _, other := range conds {
		if col != nil && NotNull(other) == col {
			list = append(list, other)
		}
	}
	return list
}

// NotNull returns the column of a predicate col IS NOT NULL, or nil for any other predicate.
func NotNull(c *scalar.Expr) *scalar.Column {
	if c.Sig != tipb.ScalarFuncSig_UnaryNotInt || len(c.Args) != 1 || c.Args[0].Name != "isnull" || !c.Args[0].Args[0].IsCol() {
		return nil
	}
	return c.Args[0].Args[0].Col
}

// alternatives returns the points that the disjunction c allows for col, if every branch restricts it to constant points. exact
// reports whether the branches contain no other predicates.
func alternatives(c *scalar.Expr, col *scalar.Column) (points []*scalar.Expr, exact bool) {
	if c.Kind != scalar.KindFunc || c.Sig != tipb.ScalarFuncSig_LogicalOr {
		return nil, false
	}
	exact = true
	seen := map[scalar.ConstKey]bool{}
	var conds []*scalar.Expr
	for _, branch := range scalar.SplitOr(nil, c) {
		conds = scalar.SplitAnd(conds[:0], branch)
		own, part := branchPoints(col, conds)
		if own == nil {
			return nil, false
		}
		exact = exact && len(conds) == 1 && part == nil
		for _, pt := range own {
			var name scalar.ConstKey
			if pt != nil {
				if !pt.IsConst() {
					return nil, false
				}
				name = pt.ConstKey()
			}
			if !seen[name] {
				seen[name], points = true, append(points, pt)
			}
		}
	}
	return points, exact
}

// Combinations returns one tuple of values of cols for each branch of the disjunction c. It returns nil unless every branch equates
// every column with one constant. exact reports whether the keys of the tuples enforce c exactly.
func Combinations(c *scalar.Expr, cols []*scalar.Column) (values [][]*scalar.Expr, exact bool) {
	exact = true
	var conds []*scalar.Expr
	for _, branch := range scalar.SplitOr(nil, c) {
		conds = scalar.SplitAnd(conds[:0], branch)
		row := make([]*scalar.Expr, len(cols))
		for i, col := range cols {
			points, part := branchPoints(col, conds)
			if part != nil || len(points) != 1 || points[0] == nil || !points[0].IsConst() {
				return nil, false
			}
			row[i] = points[0]
			class := scalar.EvalOf(row[i].Type) // whether a fractional number has a key depends on its digits
			exact = exact && class != scalar.EvalDecimal && class != scalar.EvalReal
		}
		values, exact = append(values, row), exact && len(conds) == len(cols)
	}
	return values, exact
}

// pointsOf returns the points that c allows for its column, or nil if c is not a usable =, <=>, IN, IS NULL, IS FALSE or NOT.
func pointsOf(c *scalar.Expr, own scalar.ColumnSet) []*scalar.Expr {
	info, compares := scalar.CmpOpOf(c.Sig)
	nullSafe := compares && info.Op == scalar.CmpNullEQ && c.Args[1].IsConst() &&
		!c.Args[1].Is(Form{Type: c.Args[0].Type}.lacksCharacter) // <=> compares sort keys
	if nullSafe && c.Args[1].IsNull() {
		return []*scalar.Expr{nil}
	}
	if (nullSafe || compares && info.Op == scalar.CmpEQ) && !c.Args[1].Touches(own) && sameClass(c.Args[0], c.Args[1]) {
		return c.Args[1:2]
	}
	switch {
	case c.Name == "in":
		for _, a := range c.Args[1:] {
			if !a.IsConst() || !sameClass(c.Args[0], a) {
				return nil
			}
		}
		return c.Args[1:]
	case c.Name == "isfalse", c.Sig == tipb.ScalarFuncSig_UnaryNotInt:
		return zeroPoint(c.Args[0].Type)
	case c.Name == "isnull":
		return []*scalar.Expr{nil}
	}
	return nil
}

// isBound reports whether c is a comparison or LIKE predicate that bounds its column by values that do not reference own.
func isBound(c *scalar.Expr, own scalar.ColumnSet) bool {
	if info, ok := scalar.CmpOpOf(c.Sig); ok {
		return info.Op <= scalar.CmpGE && !c.Args[1].Touches(own) && sameClass(c.Args[0], c.Args[1])
	}
	return c.Sig == tipb.ScalarFuncSig_LikeSig && c.Args[1].IsConst() && c.Args[2].IsConst() &&
		c.Args[1].Is(func(pattern datum.Datum) bool { return prefixOf(c, pattern) != "" })
}

func sameClass(col, val *scalar.Expr) bool {
	return scalar.EvalOf(col.Type) == scalar.EvalOf(val.Type) || val.IsNull()
}

// LikePrefix returns the prefix that all matches of the LIKE predicate c begin with. It is empty unless the pattern is constant and
// the sort keys of the matches have a common prefix too.
func LikePrefix(c *scalar.Expr) string {
	if !c.Args[1].IsConst() {
		return ""
	}
	return prefixOf(c, c.Args[1].Peek())
}

func prefixOf(c *scalar.Expr, d datum.Datum) string {
	if ft := c.Args[0].Type; d.IsNull() || !IsBytewise(ft) && !value.HasPrefixKeys(collatorOf(ft)) {
		return ""
	}
	pattern, escape := string(d.Bytes()), c.Args[2].Value().Int64()
	if escape < 0 || escape >= utf8.RuneSelf {
		return ""
	}
	var prefix []byte
	for i := 0; i < len(pattern) && pattern[i] != '%' && pattern[i] != '_'; i++ {
		if int64(pattern[i]) == escape {
			if i++; i == len(pattern) {
				break
			}
		}
		prefix = append(prefix, pattern[i])
	}
	return string(prefix)
}

// IsBytewise reports whether strings of a type are ordered by their bytes, except for trailing spaces.
func IsBytewise(ft *tipb.FieldType) bool {
	return ft.Collate >= 0 || scalar.IsBinaryString(ft) || value.IsBytewise(ft.Collate)
}
