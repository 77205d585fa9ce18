package boundary

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// pairsMax bounds the pairs of a join relative to the largest table. Without optimizations, a join may visit all of them.
const pairsMax = 60

// source is a FROM clause.
type source struct {
	sql  string
	cols scope
	key  scope // identifies a row
	rows int   // a rough upper bound
	// aliases are those of its tables, from left to right.
	aliases []string
}

// query is a SELECT whose columns are named c0, c1, and so on.
type query struct {
	sql     string
	cols    scope
	keys    int // how many of the first columns identify a row
	rows    int
	ordered bool
}

func (g *Generator) scan(t *table) source {
	a := g.alias()
	id := count("%s.id", a)
	id.identifies = true
	id.domain = repeat(8, func() string { return strconv.Itoa(g.r.IntN(t.rows)) })
	hint := pick(g, "", "", " USE INDEX ()")
	s := source{sql: t.Name + " " + a + hint, cols: scope{id}, key: scope{id}, rows: t.nextID, aliases: []string{a}}
	for _, c := range g.focus {
		s.cols = append(s.cols, value{columnType: c.columnType, text: a + "." + c.name, origin: c})
	}
	return s
}

func (g *Generator) derived(q query) source {
	a := g.alias()
	s := source{sql: "(" + q.sql + ") " + a, rows: q.rows, aliases: []string{a}}
	for i, v := range q.cols {
		s.cols = append(s.cols, v.with("%s.c%d", a, i))
	}
	s.key = s.cols[:q.keys]
	return s
}

// project selects values from a source. rest follows the FROM clause. A join may get a hint that chooses its method or sides.
func (g *Generator) project(list scope, from source, rest string) query {
	items := make([]string, len(list))
	for i, v := range list {
		items[i] = fmt.Sprintf("%s AS c%d", v, i)
	}
	hint := ""
	if len(from.aliases) > 1 && !g.oneIn(3) {
		method := pick(g, "HASH_JOIN_BUILD", "HASH_JOIN_BUILD", "HASH_JOIN_PROBE", "INL_JOIN")
		hint = fmt.Sprintf("/*+ %s(%s) */ ", method, pick(g, from.aliases...))
	}
	return query{sql: "SELECT " + hint + strings.Join(items, ", ") + " FROM " + from.sql + rest, cols: list, rows: from.rows}
}

// keyed selects the key of a source, followed by values.
func (g *Generator) keyed(list scope, from source, rest string) query {
	q := g.project(slices.Concat(from.key, list), from, rest)
	q.keys = len(from.key)
	return q
}

// tableOf returns a table of at most the given size, or the smallest.
func (g *Generator) tableOf(rows int) *table {
	fitting := slices.DeleteFunc(slices.Clone(g.tables), func(t *table) bool { return t.rows > rows && t != g.tables[2] })
	return pick(g, fitting[0], pick(g, fitting...))
}

// leaf returns a table or a derived table of about the given size at most.
func (g *Generator) leaf(rows int) source {
	s := g.scan(g.tableOf(rows))
	if !g.oneIn(g.derives) {
		return s
	}
	switch g.r.IntN(7) {
	case 0, 5:
		s = g.singleRows(s)
	case 1:
		where := " WHERE " + s.key[0].text + " = " + g.literal(s.key[0])
		s = g.derived(g.keyed(sample(g, s.cols[1:], 5), s, where))
		s.rows = 1
	case 2:
		return g.derived(g.groups(s, g.keys(s.cols, g.between(1, 3))))
	case 3:
		order := fmt.Sprintf(" ORDER BY %s LIMIT %d", g.totalOrder(s, 1), pick(g, 1, 3, 40))
		s = g.derived(g.keyed(sample(g, s.cols[1:], 5), s, order))
	}
	computed := scope(sample(g, s.cols, 4))
	for i, v := range computed {
		if !v.representative {
			computed[i] = g.function(v, s.cols)
		}
	}
	return g.derived(g.keyed(computed, s, pick(g, "", g.where(s))))
}

// singleRows is a union of constant rows, each of which is a batch.
func (g *Generator) singleRows(like source) source {
	cols := scope(sample(g, like.cols[1:].filter(func(v value) bool { return v.isExact() || v.class == text }), 4))
	q := query{cols: slices.Concat(like.key, cols), keys: 1, rows: g.between(2, 5)}
	rows := make([]string, q.rows)
	for id := range rows {
		rows[id] = fmt.Sprintf("SELECT %d AS c0", id)
		for i, v := range cols {
			literal := pick(g, v.domain...)
			if charset, _, ok := strings.Cut(v.collation, "_"); ok {
				literal = fmt.Sprintf("CONVERT(%s USING %s) COLLATE %s", literal, charset, v.collation)
			}
			rows[id] += fmt.Sprintf(", %s AS c%d", literal, i+1)
		}
	}
	q.sql = strings.Join(rows, " UNION ALL ")
	return g.derived(q)
}

// from returns a leaf, or a join of up to three.
func (g *Generator) from() source {
	limit := pairsMax * g.tables[0].rows
	s := g.leaf(limit)
	for range pick(g, 0, 0, 1, 1, 2) {
		if s.rows*g.tables[2].rows <= limit {
			s = g.join(s, g.leaf(limit/s.rows))
		}
	}
	return s
}

func (g *Generator) join(l, r source) source {
	on := g.joinCondition(l, r)
	if l.rows*r.rows <= 4*g.tables[0].rows && g.oneIn(3) {
		on = "TRUE"
	}
	if g.oneIn(4) {
		on += " AND " + g.predicate(pick(g, l.cols, r.cols, slices.Concat(l.cols, r.cols)), 1)
	}
	return source{sql: l.sql + pick(g, " JOIN ", " JOIN ", " LEFT JOIN ", " RIGHT JOIN ") + r.sql + " ON " + on,
		cols: slices.Concat(l.cols, r.cols), key: slices.Concat(l.key, r.key), rows: l.rows * r.rows,
		aliases: slices.Concat(l.aliases, r.aliases)}
}

// keyCount is the number of columns in a key: usually few, and up to 12.
func (g *Generator) keyCount() int { return pick(g, 1, 2, g.between(1, 12), g.between(1, 12)) }

// pairs returns up to n columns of l, each with a column of r that it can be compared with. There is at least one pair.
func (g *Generator) pairs(l, r scope, n int) (left, right scope) {
	for _, v := range g.keys(l, n) {
		if w, ok := g.counterpart(v, r); ok {
			left, right = append(left, v), append(right, w)
		}
	}
	if left == nil {
		return scope{g.column(l, value.isExact)}, scope{g.column(r, value.isExact)}
	}
	return left, right
}

// joinCondition has equalities, or inequalities, or a disjunction of equalities.
func (g *Generator) joinCondition(l, r source) string {
	n, connective, operators := g.keyCount(), " AND ", []string{"=", "=", "=", "=", "=", "<=>"}
	switch g.r.IntN(8) {
	case 0:
		n, operators = g.between(1, 3), []string{"<", "<=", ">", ">=", "=", "<>"}
	case 1:
		n, connective = g.between(2, 3), " OR "
	}
	left, right := g.pairs(l.cols, r.cols, n)
	terms := make([]string, len(left))
	for i := range terms {
		terms[i] = fmt.Sprint(left[i], " ", pick(g, operators...), " ", right[i])
	}
	return "(" + strings.Join(terms, connective) + ")"
}

// keys returns up to n sortable values. The key of a table is rarely among them, because it would make all rows differ.
func (g *Generator) keys(s scope, n int) scope {
	if others := s.filter(func(v value) bool { return !v.identifies }); len(others) > 0 && !g.oneIn(6) {
		s = others
	}
	list := scope(sample(g, s, n))
	for i, v := range list {
		if !v.isSortable() || !v.representative && g.oneIn(4*len(list)) {
			list[i] = g.function(v, s)
		}
	}
	return list
}

func (g *Generator) where(s source) string {
	switch g.r.IntN(8) {
	case 0, 1, 2:
		return " WHERE " + g.predicate(s.cols, 2)
	case 3:
		if s.rows <= 2*g.tables[0].rows {
			return " WHERE " + g.subqueryPredicate(s)
		}
	}
	return ""
}

// subqueryPredicate is a semi join, an anti join, or a comparison with a scalar subquery. A correlated one runs for each outer row
// without optimizations, so it needs a small outer source.
func (g *Generator) subqueryPredicate(outer source) string {
	inner, not := g.scan(g.tableOf(pairsMax*g.tables[0].rows/outer.rows)), pick(g, " ", " NOT ")
	filter := pick(g, "TRUE", g.predicate(inner.cols, 0))
	left, right := g.pairs(outer.cols, inner.cols, pick(g, 1, 1, 2, 3, 9))
	switch kind := g.r.IntN(6); {
	case outer.rows > 100 || kind < 2:
	case kind == 2:
		filter += " AND " + g.joinCondition(outer, inner)
	case kind < 5:
		return fmt.Sprintf("%sEXISTS (SELECT 1 FROM %s WHERE %s AND %s)", not, inner.sql, g.joinCondition(outer, inner), filter)
	default:
		return fmt.Sprintf("(SELECT COUNT(*) FROM %s WHERE %s) %s 2", inner.sql, g.joinCondition(outer, inner), g.operator())
	}
	return fmt.Sprintf("(%s)%sIN (SELECT %s FROM %s WHERE %s)", left, not, right, inner.sql, filter)
}
