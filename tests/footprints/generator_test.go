package footprints

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
)

// generator makes statements that an application might use to lock a few rows.
type generator struct {
	*rand.Rand
	*world
}

// reference is a table with an alias.
type reference struct {
	*table
	alias string
}

func (r reference) String() string { return r.name + " " + r.alias }

func (r reference) column(offset int) string { return r.alias + "." + r.columns[offset] }

// relation equates a column of one table with the first key column of another.
type relation struct {
	from, to       *table
	fromCol, toCol int
}

func oneOf[T any](g *generator, list ...T) T { return list[g.IntN(len(list))] }

func (g *generator) oneIn(n int) bool { return g.IntN(n) == 0 }

// related returns a table that can be joined with r, and the condition.
func (g *generator) related(r reference, alias string) (reference, string) {
	all := []relation{
		{g.job, g.owner, 1, 0}, {g.owner, g.job, 0, 1}, {g.job, g.part, 0, 0}, {g.part, g.job, 0, 0}, {g.job, g.job, 2, 0},
		{g.job, g.job, 0, 2}, {g.job, g.owner, 1, 1},
	}
	rel := oneOf(g, slices.DeleteFunc(all, func(rel relation) bool { return rel.from != r.table })...)
	other := reference{rel.to, alias}
	return other, other.column(rel.toCol) + " = " + r.column(rel.fromCol)
}

// near is related, but its condition is sometimes a range or a disjunction.
func (g *generator) near(r reference, alias string) (reference, string) {
	other, on := g.related(r, alias)
	inner, outer, _ := strings.Cut(on, " = ")
	switch g.IntN(12) {
	case 0:
		on = fmt.Sprintf("%s BETWEEN %s AND %[2]s + %d", inner, outer, step*g.IntN(3))
	case 1:
		on = fmt.Sprintf("%s - %d < %s AND %[1]s >= %[3]s", outer, step*2, inner)
	case 2:
		on = fmt.Sprintf("(%s OR %s = %s)", on, r.column(0), other.column(oneOf(g, other.indexes...).columns[0]))
	}
	return other, on
}

// search returns a condition on the columns of an index.
func (g *generator) search(r reference, ix index) string {
	row, prefix, at := oneOf(g, r.rows...), "", ix.columns[0]
	if len(ix.columns) > 1 && g.oneIn(2) {
		prefix, at = fmt.Sprintf("%s %s %d AND ", r.column(at), oneOf(g, "=", "=", "=", "<="), row[at]), ix.columns[1]
	}
	c, v := prefix+r.column(at), row[at]
	switch g.IntN(10) {
	case 0:
		return fmt.Sprintf("%s = %d", c, v+step/2)
	case 1, 2:
		return fmt.Sprintf("%s IN (%d, %d, %d)", c, v, oneOf(g, r.rows...)[at], oneOf(g, r.rows...)[at])
	case 3, 4:
		return fmt.Sprintf("%s BETWEEN %d AND %d", c, v, v+step*g.IntN(6))
	case 5:
		return fmt.Sprintf("%s %s %d", c, oneOf(g, "<", ">", "<=", ">="), v)
	}
	return fmt.Sprintf("%s = %d", c, v)
}

// condition returns one or more searches, and sometimes a filter that no index serves.
func (g *generator) condition(r reference) string {
	search := func() string { return g.search(r, oneOf(g, r.indexes...)) }
	c := search()
	switch g.IntN(12) {
	case 0, 1:
		c = fmt.Sprintf("(%s OR %s)", c, search())
	case 2:
		c = fmt.Sprintf("(%s OR %s OR %s)", c, search(), search())
	case 3:
		c += " AND " + search()
	}
	return c + g.filter(r, 5)
}

func (g *generator) filter(r reference, rarity int) string {
	if !g.oneIn(rarity) {
		return ""
	}
	return fmt.Sprintf(" AND %s.v <> %d", r.alias, g.IntN(4))
}

// selection returns a WHERE clause, and the clauses that take the first rows, if any. Those mostly follow an index.
func (g *generator) selection(r reference) (where, first string) {
	if !g.oneIn(3) {
		return g.condition(r), ""
	}
	ix, direction := oneOf(g, r.indexes...), oneOf(g, "", "", " DESC")
	limit := fmt.Sprint(" LIMIT ", oneOf(g, 1, 1, 2, 3, 5, 10))
	order := " ORDER BY " + r.column(ix.columns[0]) + direction
	switch kind := g.IntN(6); {
	case kind == 0:
		return g.search(r, ix) + g.filter(r, 4), limit
	case kind == 1:
		return g.condition(r), order + limit
	case kind < 4 && len(ix.columns) > 1:
		at := ix.columns[0]
		where = fmt.Sprintf("%s = %d", r.column(at), oneOf(g, r.rows...)[at])
		return where + g.filter(r, 4), " ORDER BY " + r.column(ix.columns[1]) + direction + limit
	}
	at := ix.columns[0]
	return fmt.Sprintf("%s >= %d", r.column(at), oneOf(g, r.rows...)[at]) + g.filter(r, 4), order + limit
}

// subquery returns a condition with a subquery, whose locking clause is lock.
func (g *generator) subquery(r reference, lock string) string {
	if g.oneIn(3) {
		other, on := g.related(r, "s")
		inner, outer, _ := strings.Cut(on, " = ")
		return fmt.Sprintf("%s IN (SELECT %s FROM %s WHERE %s%s)", outer, inner, other, g.condition(other), lock)
	}
	other, on := g.near(r, "s")
	return fmt.Sprintf("%sEXISTS (SELECT 1 FROM %s WHERE %s%s%s)", oneOf(g, "", "NOT "), other, on, g.filter(other, 3), lock)
}

// value returns a scalar subquery.
func (g *generator) value(r reference, lock string) string {
	other, on := g.near(r, "s")
	return fmt.Sprintf("(SELECT %s FROM %s WHERE %s%s)", oneOf(g, "COUNT(*)", "COALESCE(SUM(s.v), 0)"), other, on, lock)
}

// joins returns a FROM clause that begins with r.
func (g *generator) joins(r reference) string {
	kind := oneOf(g, "JOIN", "JOIN", "LEFT JOIN")
	b, on := g.near(r, "b")
	from := fmt.Sprintf("%s %s %s ON %s%s", r, kind, b, on, g.filter(b, 5))
	if g.oneIn(4) {
		c, on := g.related(oneOf(g, r, b), "c")
		from += fmt.Sprintf(" %s %s ON %s", kind, c, on)
	}
	return from
}

// query returns a query of one column.
func (g *generator) query(r reference, lock string) string {
	where, first := g.selection(r)
	from, output := r.String(), oneOf(g, "a.v", "a.v", r.column(0))
	if first != "" && g.oneIn(8) {
		first += " OFFSET 2"
	}
	switch g.IntN(15) {
	case 0, 1, 2, 3, 4:
		from, output = g.joins(r), output+" + COALESCE(b.v, 0)"
	case 9:
		b, on := g.related(r, "b")
		from, where = fmt.Sprintf("%s JOIN %s ON %s", r, b, on), where+" AND "+g.condition(b)
	case 10:
		at := oneOf(g, r.indexes...).columns[0]
		return fmt.Sprintf("SELECT SUM(a.v) FROM %s WHERE %[2]s >= %[3]d GROUP BY %[2]s ORDER BY %[2]s LIMIT %[4]d%[5]s", r, r.column(at),
			oneOf(g, r.rows...)[at], 1+g.IntN(5), lock)
	case 5, 6:
		where += " AND " + g.subquery(r, lock)
	case 7:
		output = g.value(r, lock)
	case 8:
		ix := oneOf(g, r.indexes...)
		where, first = g.search(r, ix), ""
		output = fmt.Sprintf("%s(%s)", oneOf(g, "MIN", "MAX", "COUNT"), r.column(oneOf(g, ix.columns...)))
		if g.oneIn(3) {
			output = fmt.Sprintf("MAX(%s) - MIN(%[1]s)", r.column(ix.columns[0]))
		}
	case 11:
		return fmt.Sprintf("SELECT DISTINCT %s FROM %s WHERE %s LIMIT %d%s", output, r, where, 1+g.IntN(3), lock)
	}
	return fmt.Sprintf("SELECT %s FROM %s WHERE %s%s%s", output, from, where, first, lock)
}

// change returns an UPDATE or DELETE.
func (g *generator) change(r reference) string {
	where, first := g.selection(r)
	switch g.IntN(10) {
	case 0:
		return fmt.Sprintf("UPDATE %s SET a.v = a.v + 4 WHERE %s", g.joins(r), g.condition(r))
	case 1:
		return fmt.Sprintf("DELETE a FROM %s WHERE %s", g.joins(r), g.condition(r))
	case 2:
		if value := g.value(r, ""); !strings.Contains(value, r.name+" s") { // MySQL refuses a subquery of the target
			return fmt.Sprintf("UPDATE %s SET a.v = 4 + %s WHERE %s%s", r, value, where, first)
		}
	case 3, 4:
		if c := g.subquery(r, ""); !strings.Contains(c, r.name+" s") {
			where += " AND " + c
		}
	}
	if g.oneIn(2) {
		return fmt.Sprintf("DELETE FROM %s WHERE %s%s", r, where, first)
	}
	return fmt.Sprintf("UPDATE %s SET a.v = a.v + 4 WHERE %s%s", r, where, first)
}

func (g *generator) statement() string {
	r := reference{oneOf(g, g.owner, g.job, g.job, g.part), "a"}
	switch g.IntN(8) {
	case 0, 1, 2:
		return g.query(r, " FOR UPDATE")
	case 3:
		return g.query(r, " FOR SHARE")
	case 4:
		return "INSERT INTO sink " + g.query(r, "")
	}
	return g.change(r)
}
