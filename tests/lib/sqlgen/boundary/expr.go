package boundary

import (
	"fmt"
	"slices"
	"strings"

	"github.com/scree-db/scree/tests/lib/sqlgen"
)

// value is an expression. Its domain has literals that it is likely to equal.
type value struct {
	columnType
	text string
	// origin is the column from which it is derived. Values of one origin match in joins.
	origin *column
	// representative is set if it stands for a group of equal values, such as 'a' and 'A'. Functions of it are not deterministic.
	representative bool
	identifies     bool // it is derived from the key of a table
}

func (v value) String() string { return v.text }

func (v value) match() sqlgen.Match {
	switch {
	case v.class == double:
		return sqlgen.Double
	case v.representative:
		return sqlgen.Collated
	}
	return sqlgen.Identical
}

// with returns another expression of v's type.
func (v value) with(format string, args ...any) value {
	v.text = fmt.Sprintf(format, args...)
	return v
}

// grouped returns v as the key of a group.
func (v value) grouped() value {
	v.representative = v.class == text || v.class == double
	return v
}

func (v value) isNumber() bool { return v.class <= double }
func (v value) isExact() bool  { return v.class <= decimal }
func (v value) isString() bool { return v.class == text || v.class == bytes }
func (v value) isSmall() bool  { return v.isNumber() && v.small }

// isSortable excludes JSON, whose order MySQL defines only for scalars.
func (v value) isSortable() bool { return v.class != document }

var smallDomain = []string{"0", "1", "2", "3", "5", "7", "24"}

// count is an integer of at most a few thousand.
func count(format string, args ...any) value {
	return value{columnType: columnType{class: integer, domain: smallDomain}}.with(format, args...)
}

// total is an exact number that may be large.
func total(format string, args ...any) value {
	return value{columnType: columnType{class: decimal, domain: smallDomain}}.with(format, args...)
}

// opaque is a result that is only compared as a whole.
func opaque(format string, args ...any) value {
	return value{columnType: columnType{class: bytes, domain: []string{"'1'", "'a'"}}}.with(format, args...)
}

// scope lists the columns that an expression may use.
type scope []value

func (s scope) filter(keep func(value) bool) scope {
	return slices.DeleteFunc(slices.Clone(s), func(v value) bool { return !keep(v) })
}

func (s scope) String() string {
	texts := make([]string, len(s))
	for i, v := range s {
		texts[i] = v.text
	}
	return strings.Join(texts, ", ")
}

// column returns a column that satisfies a condition and is no representative. Without one, it returns a constant number.
func (g *Generator) column(s scope, wanted func(value) bool) value {
	if s = s.filter(func(v value) bool { return wanted(v) && !v.representative }); len(s) > 0 {
		return pick(g, s...)
	}
	v := count("(1 + 0)")
	v.small = true
	return v
}

// sortable returns a column or a function of one that can be a key.
func (g *Generator) sortable(s scope) value {
	v := pick(g, s...)
	if !v.representative && (!v.isSortable() || g.oneIn(4)) {
		return g.function(v, s)
	}
	return v
}

func (g *Generator) expr(s scope) value {
	if g.oneIn(20) {
		return pick(g, s...)
	}
	return g.sortable(s)
}

// literal is a constant that v is likely to equal.
func (g *Generator) literal(v value) string {
	literals := sample(g, v.domain, 6)
	for i, l := range literals {
		if v.class == date && !strings.Contains(l, ":") {
			literals[i] = "DATE " + l
		}
	}
	return g.parameter(literals...)
}

// function returns a function of v that cannot fail, and is sortable. It has no placeholder, so that a query can repeat it.
func (g *Generator) function(v value, s scope) value {
	defer func(p [][]string) { g.parameters = p }(g.parameters)
	g.parameters = nil
	same := g.column(s, func(w value) bool { return w.origin == v.origin && w.class == v.class && w.collation == v.collation })
	if same.origin != v.origin || v.origin == nil || same.small != v.small {
		same = v
	}
	if v.class < other && g.oneIn(3) {
		constant := pick(g, v.domain...)
		if v.class == date || v.class == duration || v.class == bytes {
			constant = "NULL"
		}
		nullIf := v.with("NULLIF(%s, %s)", v, constant)
		if v.class == date { // MySQL 8.4 returns its text, by which no RANGE can be ordered
			nullIf = v.with("IF(%s IS NULL, NULL, %s)", nullIf, v)
		}
		return pick(g, v.with("COALESCE(%s, %s)", v, same), v.with("IFNULL(%s, %s)", v, constant), nullIf,
			v.with("IF(%s, %s, %s)", g.predicate(s, 0), v, constant), v.with("%s(%s, %s)", pick(g, "LEAST", "GREATEST"), v, v),
			v.with("CASE WHEN %s THEN %s WHEN %s THEN %s END", g.predicate(s, 1), v, g.comparison(v), same))
	}
	switch v.class {
	case integer, decimal, double:
		return g.arithmetic(v, s)
	case text:
		return pick(g, v.with("UPPER(%s)", v), v.with("LOWER(%s)", v), v.with("REVERSE(%s)", v), v.with("TRIM(%s)", v),
			v.with("LEFT(%s, %d)", v, pick(g, 1, 2, 7, 8)), v.with("SUBSTRING(%s, %d)", v, pick(g, 2, -1, -8)),
			v.with("CONCAT(%s, '%s')", v, pick(g, "", "b", "abcdefgh")), v.with("CONCAT_WS('-', %s, %s)", v, same),
			v.with("REPLACE(%s, 'ab', 'c')", v), v.with("RPAD(%s, %d, 'b')", v, pick(g, inlineLengths...)),
			v.with("REPEAT(%s, %d)", v, pick(g, 2, 3, 40)), v.with("SUBSTRING_INDEX(%s, 'b', 1)", v),
			count("%s(%s)", pick(g, "LENGTH", "CHAR_LENGTH", "ASCII"), v), count("LOCATE(%s, %s)", g.fragment(v, ""), v),
			opaque("CAST(%s AS BINARY)", v))
	case bytes:
		return pick(g, v.with("REVERSE(%s)", v), v.with("LEFT(%s, 7)", v), v.with("CONCAT(%s, %s)", v, same), count("LENGTH(%s)", v))
	case date:
		return pick(g, v.with("DATE(%s)", v), v.with("LAST_DAY(%s)", v), v.with("(%s + INTERVAL 1 %s)", v, pick(g, "DAY", "MONTH")),
			count("%s(%s)", pick(g, "YEAR", "MONTH", "DAY", "HOUR", "WEEKDAY", "WEEK", "QUARTER", "TO_DAYS"), v),
			count("DATEDIFF(%s, %s)", v, same), total("UNIX_TIMESTAMP(%s)", v),
			opaque("CAST(DATE_FORMAT(%s, '%s') AS BINARY)", v, pick(g, "%Y-%m", "%Y-%m-%d %H", "%W %i", "%s")))
	case duration:
		return count("%s(%s)", pick(g, "HOUR", "MINUTE", "TIME_TO_SEC"), v)
	case document:
		return pick(g, count("JSON_LENGTH(%s)", v), opaque("CAST(%s->>'$.k' AS BINARY)", v), count("(1 MEMBER OF (%s))", v))
	}
	return count("(%s + 0)", v)
}

// arithmetic keeps doubles exact, and other numbers within their types.
func (g *Generator) arithmetic(v value, s scope) value {
	w := g.column(s, func(w value) bool { return w.isSmall() && !w.unsigned && w.isExact() })
	if w.class == decimal && v.class == double {
		w = v
	}
	v.origin = nil
	if g.oneIn(12) {
		return count("(%s %% 5 BETWEEN %s AND %s + 3)", v, w, w)
	}
	if !v.small || v.unsigned {
		return pick(g, v.with("(%s %% %d)", v, pick(g, 2, 7, 256)), v.with("ROUND(%s, %d)", v, pick(g, 0, 1)), count("SIGN(%s)", v),
			total("(CAST(%s AS DECIMAL(60,4)) + %s)", v, w), v.with("FLOOR(%s)", v))
	}
	if v.class = max(v.class, w.class); g.oneIn(2) {
		return pick(g, v.with("ABS(%s)", v), v.with("(-%s)", v), v.with("(%s - 1)", v), v.with("CEIL(%s)", v), v.with("(%s %% 3)", v))
	}
	v.small = v.class == double
	if v.class == double {
		return v.with("(%s %s %s)", v, pick(g, "+", "-"), w)
	}
	return pick(g, v.with("(%s %s %s)", v, pick(g, "+", "-", "*"), w), v.with("(%s DIV 4)", v), total("(%s / 8)", v),
		total("(%s * (1 - %s) * 1.05)", v, w), v.with("(%s * 1000003)", v))
}

// fragment returns a literal with a part of one of v's strings. wildcards holds "<" and ">" for a % before and after it.
func (g *Generator) fragment(v value, wildcards string) string {
	return g.parameter(repeat(3, func() string {
		runes := []rune(strings.Trim(pick(g, v.domain...), "'"))
		from, to := 0, len(runes)
		before, after := "", ""
		if wildcards == "" || strings.Contains(wildcards, "<") {
			from = g.r.IntN(to + 1)
		}
		if wildcards == "" || strings.Contains(wildcards, ">") {
			to = min(to, from+pick(g, 1, 2, 5, 40))
		}
		if strings.Contains(wildcards, "<") {
			before = "%"
		}
		if strings.Contains(wildcards, ">") {
			after = "%"
		}
		part := slices.Clone(runes[from:to])
		if wildcards != "" && len(part) > 2 && g.oneIn(4) {
			part[g.r.IntN(len(part))] = pick(g, '_', '%')
		}
		return "'" + before + string(part) + after + "'"
	})...)
}

func (g *Generator) operator() string { return pick(g, "=", "=", "<=>", "<>", "<", "<=", ">", ">=") }

func (g *Generator) comparison(v value) string {
	if v.class == other {
		return fmt.Sprint(v, pick(g, " = ", " <> "), g.literal(v))
	}
	return fmt.Sprint(v, " ", g.operator(), " ", g.literal(v))
}

func (g *Generator) list(next func() string) string {
	return strings.Join(repeat(pick(g, 1, 2, 3, 5, 9, 20, 70), next), ", ")
}

// predicate returns a condition that cannot fail.
func (g *Generator) predicate(s scope, depth int) string {
	if depth > 0 && g.oneIn(2) {
		terms := repeat(pick(g, 2, 2, 3), func() string { return g.predicate(s, depth-1) })
		return "(" + pick(g, "", "", "NOT ") + strings.Join(terms, pick(g, " AND ", " AND ", " OR ", " OR ", " XOR ")) + ")"
	}
	v, not := pick(g, s...), pick(g, " ", " ", " NOT ")
	if !v.isSortable() || depth > 0 && !v.representative && g.oneIn(4) {
		v = g.function(v, s)
	}
	between := func() string { return fmt.Sprint(v, not, "BETWEEN ", g.literal(v), " AND ", g.literal(v)) }
	switch kind := g.r.IntN(12); {
	case kind == 0:
		return fmt.Sprint(v, " IS", not, "NULL")
	case kind <= 2:
		return fmt.Sprint(v, not, "IN (", g.list(func() string { return g.literal(v) }), pick(g, "", "", "", ", NULL"), ")")
	case kind == 3:
		w := g.column(s, value.isSortable)
		tuples := g.list(func() string { return "(" + g.literal(v) + ", " + pick(g, g.literal(w), g.literal(w), "NULL") + ")" })
		return fmt.Sprintf("(%s, %s)%sIN (%s)", v, w, not, tuples)
	case v.class == other:
	case kind == 4:
		return between()
	case kind == 5:
		return "(" + strings.Join(repeat(pick(g, 2, 4, 10), between), " OR ") + ")"
	case kind == 6:
		if w, ok := g.counterpart(v, s); ok {
			return fmt.Sprint(v, " ", g.operator(), " ", w)
		}
	case !v.isString() || v.representative:
	case kind <= 9:
		return fmt.Sprint(v, not, "LIKE ", g.fragment(v, pick(g, "<", ">", ">", "<>", "<>")))
	case kind == 10 && v.class == text:
		return fmt.Sprint(v, not, "REGEXP ", pick(g, "'^a'", "'ab|ba'", "'b[a-c]+$'", "'abc.*b'", "'[äa].$'"))
	}
	return g.comparison(v)
}

// counterpart returns a column of s that can be compared with v. It is usually of the same origin.
func (g *Generator) counterpart(v value, s scope) (value, bool) {
	s = s.filter(func(w value) bool {
		if v.isNumber() {
			return v.isExact() && w.isExact() || v.isSmall() && w.isSmall()
		}
		return w.class == v.class && w.collation == v.collation && w.isSortable() && (v.class != other || w.origin == v.origin)
	})
	if related := s.filter(func(w value) bool { return w.origin == v.origin && w.text != v.text }); len(related) > 0 && !g.oneIn(5) {
		s = related
	}
	if len(s) == 0 {
		return value{}, false
	}
	return pick(g, s...), true
}
