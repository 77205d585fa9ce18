package sqlgen

import (
	"fmt"
	"slices"
	"strings"
)

const (
	// maxPairs bounds the number of row pairs in a join, which runs as a nested loop when optimizations are disabled.
	maxPairs = 12_000
	// maxOuterRows bounds how often a correlated subquery runs without optimizations.
	maxOuterRows = 60
)

// relation is a query whose columns are named c0, c1, and so on.
type relation struct {
	sql     string
	cols    []value
	rows    int // a rough upper bound
	ordered bool
	// forOracle is an equivalent of sql for MySQL, if that lacks a function.
	forOracle string
	rounds    bool // see Statement.Rounds
}

// source is a FROM clause.
type source struct {
	sql  string
	cols scope
	rows int
}

// table is a source of one base table.
type table struct {
	source
	name, alias string
}

func (g *Generator) table(def tableDef) table {
	a := g.alias()
	t := table{source{sql: def.name + " " + a, rows: def.rows}, def.name, a}
	for _, name := range []string{"id", "p3", "p4"} {
		t.cols = append(t.cols, t.col(name))
	}
	for _, c := range columns {
		t.cols = append(t.cols, t.col(c.name))
	}
	return t
}

func (t table) col(name string) value {
	v := value{sql: t.alias + "." + name}
	if i := slices.IndexFunc(columns, func(c columnDef) bool { return c.name == name }); i >= 0 {
		v.kind, v.collation = columns[i].kind, columns[i].collation
	}
	return v
}

// tableOfAtMost picks a table with at most the given number of rows, or the smallest table if there is none.
func (g *Generator) tableOfAtMost(rows int) table {
	first := slices.IndexFunc(tables, func(t tableDef) bool { return t.rows <= rows })
	if first < 0 {
		first = len(tables) - 1
	}
	return g.table(pick(g, tables[first:]...))
}

// project selects values from a source. rest is the SQL that follows the FROM clause.
func project(list []value, from source, rest string) relation {
	items := make([]string, len(list))
	for i, v := range list {
		items[i] = fmt.Sprintf("%s AS c%d", v.sql, i)
	}
	return relation{sql: "SELECT " + strings.Join(items, ", ") + " FROM " + from.sql + rest, cols: list, rows: from.rows}
}

func (g *Generator) derived(r relation) source { return g.reference("("+r.sql+")", r) }

// reference returns a source that reads r through a derived table or the name of a common table expression.
func (g *Generator) reference(name string, r relation) source {
	a := g.alias()
	s := source{sql: name + " " + a, rows: r.rows}
	for i, c := range r.cols {
		s.cols = append(s.cols, c.withSQL("%s.c%d", a, i))
	}
	return s
}

func join(l source, kind string, r source, on string) source {
	return source{l.sql + " " + kind + " " + r.sql + " ON " + on, slices.Concat(l.cols, r.cols), max(l.rows*r.rows/4, l.rows, r.rows)}
}

func (g *Generator) exprs(s scope, n int) (list []value) {
	for range n {
		list = append(list, g.expr(s))
	}
	return list
}

// leaf returns a table or derived table with a bounded number of rows.
func (g *Generator) leaf(depth, rows int) source {
	for range 3 {
		if depth == 0 || g.oneIn(3) {
			break
		}
		if r := g.query(depth - 1); r.rows <= rows {
			return g.derived(r)
		}
	}
	if g.oneIn(25) {
		return g.derived(relation{sql: "SELECT 1 AS c0", cols: []value{{}}, rows: 1})
	}
	return g.tableOfAtMost(rows).source
}

// from returns a leaf, or a join of up to three leaves.
func (g *Generator) from(depth int) source {
	s := g.leaf(depth, maxPairs)
	for range pick(g, 0, 0, 1, 1, 2) {
		if s.rows*tables[len(tables)-1].rows > maxPairs {
			break
		}
		r := g.leaf(depth, maxPairs/s.rows)
		on := g.equality(s.cols, r.cols, "=", "=", "=", "<=>")
		if g.oneIn(3) {
			on += " AND " + g.predicate(slices.Concat(s.cols, r.cols), 1)
		}
		s = join(s, pick(g, "JOIN", "JOIN", "LEFT JOIN", "RIGHT JOIN"), r, on)
	}
	return s
}

func (g *Generator) where(s source) string {
	switch g.IntN(5) {
	case 0, 1:
		return " WHERE " + g.predicate(s.cols, 2)
	case 2:
		if s.rows <= maxOuterRows {
			return " WHERE " + g.subqueryPredicate(s)
		}
	}
	return ""
}

func (g *Generator) subqueryPredicate(outer source) string {
	inner := g.leaf(g.IntN(2), maxPairs/outer.rows)
	correlated := " WHERE " + g.equality(outer.cols, inner.cols, "=", "=", "<=>", "<")
	if g.oneIn(3) {
		correlated += " AND " + g.predicate(slices.Concat(outer.cols, inner.cols), 0)
	}
	v := g.expr(outer.cols)
	c, ok := g.comparableWith(v, inner.cols)
	switch n := g.IntN(6); {
	case n <= 1 || !ok:
		return pick(g, "", "NOT ") + "EXISTS (SELECT 1 FROM " + inner.sql + correlated + ")"
	case n <= 3:
		return fmt.Sprintf("%s %s (SELECT %s FROM %s%s)", v.sql, pick(g, "IN", "NOT IN"), c.sql, inner.sql, pick(g, "", correlated))
	}
	if _, ok := commonType(v, c.grouped()); !ok {
		return "(SELECT COUNT(*) FROM " + inner.sql + correlated + ") " + g.operator() + " 1"
	}
	return fmt.Sprintf("%s %s (SELECT MAX(%s) FROM %s%s)", v.sql, g.operator(), c.sql, inner.sql, pick(g, "", correlated))
}

// query generates a query of any form. Its derived tables nest up to depth levels.
func (g *Generator) query(depth int) relation {
	s := g.from(depth)
	switch g.IntN(9) {
	case 0, 1:
		return g.grouping(s, g.exprs(s.cols, g.IntN(3)), g.where(s))
	case 2:
		return distinct(g.exprs(s.cols, 1+g.IntN(3)), s, g.where(s))
	case 3:
		return g.window(s)
	case 4:
		return g.setOperation(s, g.from(max(depth-1, 0)), pick(g, "UNION ALL", "UNION ALL", "UNION", "INTERSECT", "EXCEPT"))
	case 5:
		return g.topN(g.exprs(s.cols, 1+g.IntN(3)), s)
	}
	list := g.exprs(s.cols, 2+g.IntN(3))
	if s.rows <= maxOuterRows && g.oneIn(2) {
		list = append(list, exactValue("(%s)", g.subqueryPredicate(s)))
	}
	return project(list, s, g.where(s))
}

func allGrouped(list []value) []value {
	out := make([]value, len(list))
	for i, v := range list {
		out[i] = v.grouped()
	}
	return out
}

func distinct(list []value, s source, where string) relation {
	r := project(allGrouped(list), s, where)
	r.sql = "SELECT DISTINCT" + strings.TrimPrefix(r.sql, "SELECT")
	r.rows = min(r.rows, 10*len(list)*len(list))
	return r
}

func groupBy(keys, aggregates []value, s source, where string) relation {
	r := project(slices.Concat(allGrouped(keys), aggregates), s, where)
	for i := range keys {
		if i == 0 {
			r.sql += " GROUP BY 1"
		} else {
			r.sql += fmt.Sprint(", ", i+1)
		}
	}
	r.rows = min(r.rows, 1+10*len(keys)*len(keys))
	return r
}

func (g *Generator) grouping(s source, keys []value, where string) relation {
	var aggregates []value
	for range 1 + g.IntN(3) {
		aggregates = append(aggregates, g.aggregate(s.cols))
	}
	r := groupBy(keys, aggregates, s, where)
	// MySQL does not resolve the columns of a computed key in HAVING.
	if i := g.IntN(len(r.cols)); g.oneIn(3) && (i >= len(keys) || !strings.ContainsAny(keys[i].sql, "( ")) {
		r.sql += " HAVING " + g.comparison(r.cols[i:i+1])
	}
	return r
}

// window computes a function that does not depend on the order of peers.
func (g *Generator) window(s source) relation {
	key, order := pick(g, s.cols...), pick(g, s.cols...)
	over := " OVER (PARTITION BY " + key.sql + pick(g, "", " ORDER BY "+order.sql, " ORDER BY "+order.sql+" DESC") + ")"
	f := exactValue("%s%s", pick(g, "RANK()", "DENSE_RANK()", "COUNT(*)"), over)
	if numbers := s.cols.ofKind(exact); len(numbers) > 0 && g.oneIn(2) {
		f = exactValue("%s(%s)%s", pick(g, "SUM", "MIN", "MAX"), pick(g, numbers...).sql, over)
	}
	return project([]value{key, order, f}, s, g.where(s))
}

func (g *Generator) setOperation(l, r source, operator string) relation {
	var left, right, cols []value
	for range 1 + g.IntN(3) {
		a := g.expr(l.cols)
		if b, ok := g.comparableWith(a, r.cols); ok {
			both, _ := commonType(a, b)
			left, right, cols = append(left, a), append(right, b), append(cols, both)
		}
	}
	if len(cols) == 0 {
		return project(l.cols[:1], l, "")
	}
	if operator != "UNION ALL" {
		cols = allGrouped(cols)
	}
	sql := project(left, l, g.where(l)).sql + " " + operator + " " + project(right, r, g.where(r)).sql
	return relation{sql: sql, cols: cols, rows: l.rows + r.rows}
}

// topN orders by all columns, and then by the bytes of strings, so that ties are indistinguishable.
func (g *Generator) topN(list []value, s source) relation {
	var order, ties []string
	for i, v := range list {
		order = append(order, fmt.Sprint("c", i, pick(g, "", " DESC")))
		if v.kind == text && !v.representative {
			ties = append(ties, "HEX("+v.sql+")")
		}
	}
	count := 1 + g.IntN(12)
	limit := fmt.Sprintf(" LIMIT %d, %d", pick(g, 0, 0, 3), count)
	r := project(list, s, g.where(s)+" ORDER BY "+strings.Join(append(order, ties...), ", ")+limit)
	r.rows, r.ordered = count, true
	return r
}
