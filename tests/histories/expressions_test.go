package histories

import (
	"fmt"
	"slices"
)

// source is a table or view in a statement, with the name that qualifies its columns.
type source struct {
	*relation
	alias string
}

func unaliased(r *relation) source { return source{r, r.name} }

func (s source) String() string {
	if s.alias == s.name {
		return s.name
	}
	return s.name + " " + s.alias
}

func (s source) ref(c *column) string          { return s.alias + "." + c.name }
func (s source) refs(columns []*column) string { return join(columns, s.ref) }

// writableOnly hides the generated columns, whose values are not defined in a BEFORE trigger.
func (s source) writableOnly() source {
	return source{&relation{name: s.name, columns: s.writable()}, s.alias}
}

func (g *generator) integer(s source) string { return s.ref(pick(g, s.ofFamily(integers))) }

// predicates are conditions on one row.
var predicates = []feature[func(*generator, source) string]{
	{"comparison", 10, func(g *generator, s source) string {
		c := pick(g, s.comparable())
		return fmt.Sprintf("%s %s %s", s.ref(c), g.comparison(c), g.hole(c.columnType))
	}},
	{"BETWEEN", 2, func(g *generator, s source) string {
		c := pick(g, s.ofFamily(integers, decimals, dates, datetimes, timestamps))
		return fmt.Sprintf("%s BETWEEN %s AND %[2]s", s.ref(c), g.hole(c.columnType))
	}},
	{"IN list", 3, func(g *generator, s source) string {
		c := pick(g, s.comparable())
		return fmt.Sprintf("%s %sIN (%s, %[3]s, %[3]s)", s.ref(c), g.maybe(20, "NOT "), g.hole(c.columnType))
	}},
	{"IS NULL", 2, func(g *generator, s source) string {
		return s.ref(pick(g, s.columns)) + " IS " + g.maybe(50, "NOT ") + "NULL"
	}},
	{"LIKE", 2, func(g *generator, s source) string {
		return s.ref(pick(g, s.texts())) + " LIKE " + g.hole(patternType)
	}},
	{"MEMBER OF", 4, func(g *generator, s source) string {
		return fmt.Sprintf("%s MEMBER OF (%s->'$.t')", g.hole(intType), s.ref(pick(g, s.ofFamily(documents))))
	}},
	{"spatial predicate", 4, func(g *generator, s source) string {
		name := g.oneOf("MBRIntersects", "MBRCoveredBy", "ST_Intersects")
		return fmt.Sprintf("%s(%s, %s)", name, s.ref(pick(g, s.ofFamily(geometries))), g.hole(geometryType))
	}},
	{"two columns", 2, func(g *generator, s source) string {
		c := pick(g, s.comparable())
		return fmt.Sprintf("%s %s %s", s.ref(c), g.comparison(c), s.ref(pick(g, s.ofFamily(c.family))))
	}},
	{"remainder", 2, func(g *generator, s source) string { return fmt.Sprintf("%s %% 3 = %d", g.integer(s), g.between(0, 2)) }},
}

func (g *generator) comparison(c *column) string {
	if c.listed {
		return g.oneOf("=", "<>")
	}
	return g.oneOf("=", "=", "<", "<=", ">", ">=", "<>", "<=>")
}

func (g *generator) predicate(s source) (text string) {
	g.retry(func() { text = choose(g, predicates).build(g, s) })
	return text
}

var conditions = []feature[func(*generator, source) string]{
	{"one predicate", 10, (*generator).predicate},
	{"AND", 2, func(g *generator, s source) string { return g.predicate(s) + " AND " + g.predicate(s) }},
	{"OR", 3, func(g *generator, s source) string { return "(" + g.predicate(s) + " OR " + g.predicate(s) + ")" }},
	{"function in a condition", 1, func(g *generator, s source) string { return g.call(pureFunction, g.integer(s)) + " < 3" }},
}

func (g *generator) condition(s source) (text string) {
	g.retry(func() { text = choose(g, conditions).build(g, s) })
	return text
}

// keyCondition selects at most one row.
func (g *generator) keyCondition(s source) string {
	g.require(len(s.key) > 0)
	text := ""
	for _, c := range s.key {
		text += fmt.Sprintf(" AND %s = %s", s.ref(c), g.hole(c.columnType))
	}
	return text[len(" AND "):]
}

// joinCondition equates the columns of a foreign key, or two columns of one family.
func (g *generator) joinCondition(x, y source) string {
	for _, pair := range [][2]source{{x, y}, {y, x}} {
		for _, fk := range pair[0].foreignKeys {
			if fk.parent == pair[1].relation && g.percent(60) {
				return fk.condition(pair[0].alias, pair[1].alias)
			}
		}
	}
	a, b := g.matchingColumns(x, y)
	return x.ref(a) + " = " + y.ref(b)
}

func (g *generator) matchingColumns(x, y source) (a, b *column) {
	a = pick(g, filter(x.comparable(), func(c *column) bool { return len(y.ofFamily(c.family)) > 0 }))
	return a, pick(g, y.ofFamily(a.family))
}

// subqueries are conditions on a row of x that read y.
var subqueries = []feature[func(g *generator, x, y source) string]{
	{"IN subquery", 3, func(g *generator, x, y source) string {
		a, b := g.matchingColumns(x, y)
		return fmt.Sprintf("%s %sIN (SELECT %s FROM %s WHERE %s)", x.ref(a), g.maybe(20, "NOT "), y.ref(b), y, g.condition(y))
	}},
	{"EXISTS", 3, func(g *generator, x, y source) string {
		return fmt.Sprintf("%sEXISTS (SELECT 1 FROM %s WHERE %s AND %s)", g.maybe(30, "NOT "), y, g.joinCondition(x, y), g.predicate(y))
	}},
	{"scalar subquery", 2, func(g *generator, x, y source) string {
		a, b := g.matchingColumns(x, y)
		g.require(!a.listed)
		operator := g.comparison(a)
		g.avoid(nullInUniqueKey, g.judged && operator == "<=>" && (x.query != "" || x.isUnique(a)))
		return fmt.Sprintf("%s %s (SELECT %s(%s) FROM %s)", x.ref(a), operator, g.oneOf("MIN", "MAX"), y.ref(b), y)
	}},
}

func (g *generator) subquery(x, y source) string { return choose(g, subqueries).build(g, x, y) }

// assignedValues are values for a column, computed from a row. Integers stay small, so that rows go on matching.
var assignedValues = []feature[func(*generator, source, *column) string]{
	{"literal", 8, func(g *generator, _ source, c *column) string { return g.value(c) }},
	{"copy", 3, func(g *generator, s source, c *column) string {
		g.require(!c.opaque && c.name != "k" && (!c.notNull || g.percent(30)))
		return s.ref(pick(g, s.ofFamily(c.family)))
	}},
	{"arithmetic", 6, func(g *generator, s source, c *column) string {
		g.require(c.family == integers && c.name != "k")
		return fmt.Sprintf("(%s + %d) %% 12 + 1", g.integer(s), g.between(0, 3))
	}},
	{"COALESCE", 1, func(g *generator, s source, c *column) string {
		g.require(c.family == integers && c.name != "k")
		return fmt.Sprintf("COALESCE(%s, %s)", g.integer(s), g.hole(intType))
	}},
	{"JSON_SET", 6, func(g *generator, s source, c *column) string {
		g.require(c.family == documents && slices.Contains(s.columns, c))
		return fmt.Sprintf("JSON_SET(%s, '$.k', %d)", s.ref(c), g.between(1, 9))
	}},
	{"function in a value", 5, func(g *generator, s source, c *column) string {
		g.require(c.family == integers && !c.notNull)
		return g.call(pick(g, []role{pureFunction, readingFunction, readingFunction, writingFunction}), g.integer(s))
	}},
}

func (g *generator) assignedValue(s source, c *column) (text string) {
	g.retry(func() {
		text = choose(g, assignedValues).build(g, s, c)
		g.avoid(zeroDate, g.judged && c.notNull && slices.Contains([]string{dates, datetimes, timestamps}, c.family) &&
			slices.ContainsFunc(s.columns, func(from *column) bool { return !from.notNull && mentions(text, from.name) }))
	})
	return text
}

// aggregate returns an aggregate of a row's columns, and its type.
func (g *generator) aggregate(s source) (string, *columnType) {
	switch c := pick(g, s.comparable()); {
	case c.family == integers && g.percent(70):
		return "SUM(" + s.ref(c) + ")", bigintType
	case c.family == decimals && g.percent(70):
		return "SUM(" + s.ref(c) + ")", decimalType
	case !c.listed && g.percent(75):
		return g.oneOf("MIN", "MAX") + "(" + s.ref(c) + ")", c.columnType
	default:
		return "COUNT(" + s.ref(c) + ")", bigintType
	}
}

func (g *generator) aggregates(s source) string {
	first, _ := g.aggregate(s)
	if g.percent(50) {
		return first
	}
	second, _ := g.aggregate(s)
	return first + ", " + second + g.maybe(40, ", COUNT(*)")
}

func orderByKey(r *relation) string { return " ORDER BY " + columnNames(r.key) }

// totalOrder sorts by the key, after at most one other column.
func (g *generator) totalOrder(s source) string {
	g.require(len(s.key) > 0)
	columns := s.key
	if c := pick(g, s.comparable()); g.percent(40) && !slices.Contains(columns, c) {
		columns = append([]*column{c}, columns...)
	}
	return " ORDER BY " + join(columns, func(c *column) string { return s.ref(c) + g.maybe(25, " DESC") })
}
