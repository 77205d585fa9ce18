package sqlgen

import (
	"fmt"
	"slices"
	"strings"
)

// compositeKey picks a table and the columns of one of its indexes that have several.
func (g *Generator) compositeKey() (table, scope) {
	def, names := tables[0], pick(g, "sg u", "w sa b", "p4 dt i", "u ts", "b r", "r i", "ch d3")
	if g.oneIn(6) {
		def, names = tables[1], "p4 d2"
	}
	t := g.table(def)
	var key scope
	for name := range strings.FieldsSeq(names) {
		key = append(key, t.col(name))
	}
	return t, key
}

// keyLiteral returns a constant to compare v with. It is seldom NULL.
func (g *Generator) keyLiteral(v value) string {
	if g.oneIn(15) {
		return "NULL"
	}
	return g.literal(v.kind)
}

func (g *Generator) inList(v value) string {
	return fmt.Sprintf("%s IN (%s, %s, %s)", v.sql, g.keyLiteral(v), g.keyLiteral(v), g.keyLiteral(v))
}

func (g *Generator) bound(v value) string {
	return v.sql + pick(g, " < ", " <= ", " > ", " >= ") + g.keyLiteral(v)
}

// keyDisjunction filters by an OR of ranges or tuples of a key, or shows its three-valued result.
func (g *Generator) keyDisjunction() relation {
	t, key := g.compositeKey()
	a, b := key[0], key[1]
	equal := func(v value) string { return v.sql + " = " + g.keyLiteral(v) }
	between := func(v value) string { return v.sql + " BETWEEN " + g.keyLiteral(v) + " AND " + g.keyLiteral(v) }
	forms := []func() string{
		func() string { return equal(a) + " AND " + equal(b) },
		func() string { return equal(a) + " AND " + pick(g, g.bound(b), between(b), equal(b)) },
		func() string { return pick(g, between(a), between(a), equal(a), g.bound(a)) },
		func() string { return pick(g, g.inList(a), a.sql+" IS NULL") + " AND " + g.bound(b) },
		func() string { return equal(a) + " AND (" + g.bound(b) + " OR " + g.predicate(key, 0) + ")" },
		func() string {
			return fmt.Sprintf("(%s, %s) %s (%s, %s)", a.sql, b.sql, pick(g, "<", ">="), g.keyLiteral(a), g.keyLiteral(b))
		},
	}
	if !g.oneIn(3) {
		forms = forms[g.IntN(3):][:1]
	}
	branches := make([]string, 2+g.IntN(4))
	for i := range branches {
		branches[i] = pick(g, forms...)()
	}
	or := "(" + strings.Join(branches, " OR ") + ")"
	if g.oneIn(4) {
		return project([]value{t.col("id"), exactValue("%s", or)}, t.source, "")
	}
	where := " WHERE " + or + pick(g, "", "", " AND "+g.inList(a), " AND "+g.bound(a))
	if g.oneIn(3) { // the other end of a chunk
		where += fmt.Sprintf(" AND (%s OR %s AND %s)", g.bound(a), equal(a), g.bound(b))
	}
	return project(append(scope{t.col("id")}, key...), t.source, where)
}

// groupsByKeyPrefix computes the extremes or distinct values of a key's columns.
func (g *Generator) groupsByKeyPrefix() relation {
	t, key := g.compositeKey()
	where := pick(g, "", "", " WHERE "+g.inList(key[0]), " WHERE "+g.bound(key[0]), " WHERE "+g.inList(key[0])+" AND "+g.bound(key[1]))
	n := 1 + g.IntN(len(key)-1)
	keys := key[g.IntN(n):n]
	extreme := func(v value) value { return v.grouped().withSQL("%s(%s)", pick(g, "MIN", "MAX"), v.sql) }
	switch g.IntN(5) {
	case 0:
		return distinct(keys, t.source, where)
	case 1:
		return groupBy(keys[1:], []value{exactValue("COUNT(DISTINCT %s)", keys[0].sql)}, t.source, where)
	}
	return groupBy(keys, []value{extreme(key[n]), extreme(pick(g, key[n], pick(g, key...)))}, t.source, where)
}

// firstRowsByKeyPart orders by columns of a key in mixed directions, or by those after an IN list.
func (g *Generator) firstRowsByKeyPart() relation {
	t, key := g.compositeKey()
	id, where, by := t.col("id"), pick(g, "", "", " WHERE "+g.predicate(key, 0)), key
	direction := func() string { return pick(g, "", " DESC") }
	if g.oneIn(2) {
		where, by = " WHERE "+pick(g, g.inList(key[0]), g.inList(key[0]), key[0].sql+" = "+g.literal(key[0].kind)), key[1:]
		where += pick(g, "", "", " AND "+g.predicate(key, 0))
		if same := direction(); !g.oneIn(4) {
			direction = func() string { return same }
		}
	}
	var order []string
	for _, v := range append(slices.Clone(by), id) {
		order = append(order, v.sql+direction())
	}
	limit := fmt.Sprintf(" LIMIT %d, %d", pick(g, 0, 0, 2), 1+g.IntN(3))
	r := project([]value{id, pick(g, id, pick(g, t.cols...))}, t.source, where+" ORDER BY "+strings.Join(order, ", ")+limit)
	r.ordered = true
	return r
}

// laterKeyColumns filters by columns of a key without fixing those before them.
func (g *Generator) laterKeyColumns() relation {
	t, key := g.compositeKey()
	restricted := func(v value) string {
		return pick(g, v.sql+" = "+g.keyLiteral(v), v.sql+" = "+g.keyLiteral(v), v.sql+" IS NULL", g.inList(v), g.bound(v))
	}
	where := " WHERE " + restricted(key[len(key)-1])
	if g.oneIn(2) {
		where += " AND " + restricted(pick(g, key...))
	}
	return project(append(scope{t.col("id"), pick(g, t.col("id"), pick(g, t.cols...))}, key...), t.source, where)
}

// firstRowsOfEachKey selects a row in key order among those whose leading key columns equal columns of an outer row.
func (g *Generator) firstRowsOfEachKey() relation {
	t, key := g.compositeKey()
	outer := g.table(pick(g, tables[1:3]...))
	n := 1 + g.IntN(len(key)-1)
	var conds, order []string
	for _, v := range key[:n] {
		other := outer.col(strings.TrimPrefix(v.sql, t.alias+"."))
		if similar, ok := g.comparableWith(v, outer.cols); ok && g.oneIn(2) {
			other = similar
		}
		conds = append(conds, v.sql+" = "+other.sql)
	}
	if g.oneIn(3) {
		conds = append(conds, pick(g, g.bound(key[n]), key[n].sql+" IS NOT NULL", g.predicate(key, 0)))
	}
	direction := pick(g, "", " DESC")
	for _, v := range append(slices.Clone(key[n:]), t.col("id")) {
		order = append(order, v.sql+direction)
	}
	v := pick(g, t.col("id"), pick(g, t.cols...), g.expr(t.cols))
	first := v.withSQL("(SELECT %s FROM %s WHERE %s ORDER BY %s LIMIT %d, 1)",
		v.sql, t.sql, strings.Join(conds, " AND "), strings.Join(order, ", "), pick(g, 0, 0, 1))
	return project([]value{outer.col("id"), first}, outer.source, "")
}

// pageByIndex skips rows in the order of the primary key or of an index that lacks a selected column, also within another limit.
func (g *Generator) pageByIndex() relation {
	t, key := g.compositeKey()
	id, direction := t.col("id"), pick(g, "", " DESC")
	if g.oneIn(3) {
		key = scope{id}
	}
	var order []string
	for _, v := range append(slices.Clone(key), id) {
		order = append(order, v.sql+direction)
	}
	limit := func() string { return fmt.Sprintf(" LIMIT %d, %d", pick(g, 0, 1, 7, 45, 199), 1+g.IntN(9)) }
	where := pick(g, "", " WHERE "+g.predicate(key, 0), " WHERE "+g.predicate(t.cols, 0))
	r := project([]value{id, g.expr(t.cols)}, t.source, where+" ORDER BY "+strings.Join(order, ", ")+limit())
	if g.oneIn(4) {
		page := g.derived(r)
		r = project(page.cols, page, " ORDER BY "+page.cols[0].sql+limit())
	}
	r.ordered = true
	return r
}

// nextRow finds the first row beyond a value of each outer row.
func (g *Generator) nextRow() relation {
	t, key := g.compositeKey()
	outer, id := g.table(tables[1]), t.col("id")
	v := pick(g, id, key[0])
	other := outer.col(strings.TrimPrefix(v.sql, t.alias+"."))
	if similar, ok := g.comparableWith(v, outer.cols); ok && g.oneIn(2) {
		other = similar
	}
	direction, order := pick(g, "", " DESC"), ""
	if v.sql != id.sql {
		for _, k := range key {
			order += k.sql + direction + ", "
		}
	}
	next := id.withSQL("(SELECT %s FROM %s WHERE %s %s %s ORDER BY %s LIMIT 1)",
		id.sql, t.sql, v.sql, pick(g, "<", "<=", ">", ">="), other.sql, order+id.sql+direction)
	return project([]value{outer.col("id"), next}, outer.source, "")
}

// pointJoin joins one row with another by its primary key.
func (g *Generator) pointJoin() relation {
	l, r := g.table(tables[1]), g.table(tables[0])
	on := r.col("id").sql + " = " + pick(g, l.cols.ofKind(exact)...).sql
	on += pick(g, "", " AND "+g.predicate(r.cols, 0), " AND "+g.equality(l.cols, r.cols, "=", "<=>"))
	s := join(l.source, pick(g, "JOIN", "LEFT JOIN"), r.source, on)
	list := []value{pick(g, l.cols...), r.col("id"), pick(g, r.cols...)}
	return project(list, s, fmt.Sprintf(" WHERE %s = %d", l.col("id").sql, g.IntN(20)))
}

// firstGroups takes the first groups by columns of a key, of one table or of a join.
func (g *Generator) firstGroups() relation {
	t, key := g.compositeKey()
	s, keys, direction := t.source, key[:1+g.IntN(len(key))], pick(g, "", " DESC")
	if g.oneIn(4) {
		keys = scope{t.col("id"), pick(g, t.cols...)}
	}
	if other := g.table(tables[2]); g.oneIn(3) {
		s = join(s, pick(g, "JOIN", "LEFT JOIN"), other.source, t.col("p3").sql+" = "+other.col(pick(g, "id", "p3")).sql)
	}
	r := g.grouping(s, keys, pick(g, "", "", " WHERE "+g.bound(key[0]), " WHERE "+g.predicate(s.cols, 0)))
	limit := fmt.Sprintf(" LIMIT %d, %d", pick(g, 0, 0, 2), 1+g.IntN(3))
	if g.oneIn(4) { // any groups will do
		r.sql += limit
		return project([]value{exactValue("COUNT(*)")}, g.derived(r), "")
	}
	if len(keys) == 1 && direction == "" { // most other combinations miss a precondition of the rule
		keys = scope{t.col("u")}
		r = groupBy(keys, []value{exactValue("COUNT(*)")}, t.source, "")
	}
	var order []string
	for i := range keys {
		order = append(order, fmt.Sprint(i+1, direction))
	}
	r.sql, r.ordered = r.sql+" ORDER BY "+strings.Join(order, ", ")+limit, true
	return r
}

// anyJoinedRows counts the rows of a join up to a limit, which may exceed their number.
func (g *Generator) anyJoinedRows() relation {
	l, r := g.table(pick(g, tables[:3]...)), g.table(tables[2])
	s := join(l.source, pick(g, "JOIN", "LEFT JOIN"), r.source, l.col("p3").sql+" = "+r.col(pick(g, "id", "p3")).sql)
	rest := pick(g, "", " WHERE "+g.predicate(s.cols, 0)) + fmt.Sprintf(" LIMIT %d, %d", pick(g, 0, 0, 2), pick(g, 1, 3, 40))
	return project([]value{exactValue("COUNT(*)")}, g.derived(project([]value{l.col("id"), r.col("id")}, s, rest)), "")
}

// groupsOfKeys joins a few rows with the groups or window partitions of a leading key column.
func (g *Generator) groupsOfKeys() relation {
	t, key := g.compositeKey()
	outer := g.table(pick(g, tables[1:3]...))
	other := outer.col(strings.TrimPrefix(key[0].sql, t.alias+"."))
	where := pick(g, "", " WHERE "+g.predicate(t.cols, 0))
	r := groupBy(key[:1+g.IntN(len(key))], []value{exactValue("COUNT(*)")}, t.source, where)
	if g.oneIn(3) {
		rank := exactValue("RANK() OVER (PARTITION BY %s ORDER BY %s)", pick(g, key...).sql, t.col("id").sql)
		r = project([]value{key[0], rank}, t.source, where)
	}
	groups := g.derived(r)
	if similar, ok := g.comparableWith(groups.cols[0], outer.cols); ok && g.oneIn(3) {
		other = similar
	}
	s := join(outer.source, pick(g, "JOIN", "LEFT JOIN"), groups, groups.cols[0].sql+" = "+other.sql)
	id := outer.col("id")
	few := fmt.Sprintf(" WHERE %s IN (%d, %d)", id.sql, g.IntN(9), g.IntN(20))
	return project([]value{id, groups.cols[len(groups.cols)-1]}, s, few)
}
