package sqlgen

import (
	"fmt"
	"slices"
)

func pick[T any](g *Generator, list ...T) T { return list[g.IntN(len(list))] }

func (g *Generator) oneIn(n int) bool { return g.IntN(n) == 0 }

func (g *Generator) alias() string {
	g.aliases++
	return fmt.Sprint("a", g.aliases)
}

// value is a typed SQL expression.
type value struct {
	sql       string
	kind      kind
	collation string
	// representative marks a string that stands for a group of equal strings. Only comparisons in its collation are deterministic.
	representative bool
}

// grouped returns v as a grouping key.
func (v value) grouped() value {
	v.representative = v.kind == text
	return v
}

// withSQL returns a value of v's type with another expression.
func (v value) withSQL(format string, args ...any) value {
	v.sql = fmt.Sprintf(format, args...)
	return v
}

func exactValue(format string, args ...any) value { return value{kind: exact}.withSQL(format, args...) }

// commonType returns the type in which a and b are compared or combined by a set operation. ok is false if that is illegal or not
// deterministic.
func commonType(a, b value) (v value, ok bool) {
	switch {
	case a.kind <= double && b.kind <= double:
		return value{kind: max(a.kind, b.kind)}, true
	case a.kind != b.kind:
		return v, false
	case a.collation == b.collation || a.collation == binary:
		v = a
	case b.collation == binary || b.collation == binPad:
		v = b
	case a.collation == binPad:
		v = a
	default:
		return v, false
	}
	v.representative = a.representative || b.representative
	return v, (!a.representative || a.collation == v.collation) && (!b.representative || b.collation == v.collation)
}

// scope lists the columns that an expression may use.
type scope []value

func (s scope) filter(keep func(value) bool) scope {
	return slices.DeleteFunc(slices.Clone(s), func(v value) bool { return !keep(v) })
}

func (s scope) ofKind(k kind) scope {
	return s.filter(func(v value) bool { return v.kind == k && !v.representative })
}

// comparableWith returns a column of s that v can be compared with.
func (g *Generator) comparableWith(v value, s scope) (value, bool) {
	s = s.filter(func(c value) bool { _, ok := commonType(v, c); return ok })
	if len(s) == 0 {
		return value{}, false
	}
	return pick(g, s...), true
}

func (g *Generator) literal(k kind) string {
	switch k {
	case text:
		return pick(g, textValues...)
	case temporal:
		return "TIMESTAMP " + pick(g, timeValues...)
	}
	return pick(g, pick(g, signedValues, numberValues)...)
}

// expr returns a column or a function of columns.
func (g *Generator) expr(s scope) value {
	v := pick(g, s...)
	if v.representative || !g.oneIn(3) {
		return v
	}
	other := pick(g, s.ofKind(v.kind)...)
	if both, ok := commonType(v, other); ok && g.oneIn(3) {
		if g.oneIn(2) {
			return both.withSQL("COALESCE(%s, %s)", v.sql, other.sql)
		}
		return both.withSQL("CASE WHEN %s THEN %s ELSE %s END", g.comparison(s), v.sql, other.sql)
	}
	switch v.kind {
	case text:
		return pick(g, v.withSQL("CONCAT(%s, 'b')", v.sql), v.withSQL("RTRIM(%s)", v.sql), exactValue("LENGTH(%s)", v.sql),
			value{kind: text, collation: binary}.withSQL("CAST(%s AS BINARY)", v.sql))
	case temporal:
		return pick(g, v.withSQL("DATE(%s)", v.sql), exactValue("HOUR(%s)", v.sql), exactValue("CHAR_LENGTH(%s)", v.sql),
			v.withSQL("(%s + INTERVAL 1 HOUR)", v.sql))
	case exact:
		return pick(g, v.withSQL("(%s + 1)", v.sql), v.withSQL("ABS(%s)", v.sql), v.withSQL("(%s * 0.5)", v.sql))
	}
	return v.withSQL("(%s + 0.5)", v.sql)
}

func (g *Generator) operator() string { return pick(g, "=", "=", "<=>", "<>", "<", "<=", ">", ">=") }

// comparison compares a column with a literal.
func (g *Generator) comparison(s scope) string {
	v := pick(g, s...)
	return v.sql + " " + g.operator() + " " + g.literal(v.kind)
}

// distinguishing returns a predicate that distinguishes strings that are equal in most collations.
func (g *Generator) distinguishing(v value) string {
	return fmt.Sprintf(pick(g, "BINARY %s = 'a'", "%s = BINARY 'b'", "CHAR_LENGTH(%s) = 2", "%s LIKE 'a'", "%s LIKE '%% '",
		"ASCII(%s) = 65", "HEX(%s) IN ('61', '42')", "CONCAT(%s, 'b') = 'ab'"), v.sql)
}

func (g *Generator) predicate(s scope, depth int) string {
	if depth > 0 && g.oneIn(2) {
		a, b := g.predicate(s, depth-1), g.predicate(s, depth-1)
		switch g.IntN(5) {
		case 0:
			return "(" + a + " AND " + b + ")"
		case 1:
			return fmt.Sprintf("(%s AND %s OR %[1]s AND %[3]s)", a, b, g.comparison(s))
		case 2:
			return fmt.Sprintf("(%s AND %s OR %s AND %s)", a, b, g.comparison(s), g.comparison(s))
		}
		return "(" + a + " OR " + b + ")"
	}
	v := g.expr(s)
	switch other, ok := g.comparableWith(v, s); g.IntN(8) {
	case 0:
		return v.sql + pick(g, " IS NULL", " IS NOT NULL")
	case 1:
		return fmt.Sprintf("%s %s (%s, %s)", v.sql, pick(g, "IN", "NOT IN"), g.literal(v.kind), g.literal(v.kind))
	case 2:
		if ok {
			return v.sql + " " + g.operator() + " " + other.sql
		}
	case 3, 4:
		if v.kind == text && !v.representative {
			return g.distinguishing(v)
		}
	}
	return g.comparison(scope{v})
}

// equality returns a join condition between two scopes, usually on columns of different types.
func (g *Generator) equality(left, right scope, operators ...string) string {
	for range 10 {
		l := g.expr(left)
		if r, ok := g.comparableWith(l, right); ok {
			return l.sql + " " + pick(g, operators...) + " " + r.sql
		}
	}
	return "TRUE"
}

func (g *Generator) aggregate(s scope) value {
	v := g.expr(s)
	switch n := g.IntN(8); {
	case n == 0:
		return exactValue("COUNT(*)")
	case n == 1:
		return exactValue("COUNT(DISTINCT %s)", v.sql)
	case n <= 3:
		return v.grouped().withSQL("%s(%s)", pick(g, "MIN", "MAX"), v.sql)
	case n == 4 || v.kind > double:
		return exactValue("COUNT(%s)", v.sql)
	case n == 5:
		return v.withSQL("SUM(CASE WHEN %s THEN %s ELSE 0 END)", g.comparison(s), v.sql)
	}
	return v.withSQL("SUM(%s%s)", pick(g, "", "", "", "DISTINCT "), v.sql)
}
