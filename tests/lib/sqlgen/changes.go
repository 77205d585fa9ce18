package sqlgen

import (
	"fmt"
	"strings"
)

// Change generates an INSERT, REPLACE, UPDATE or DELETE of any table, and a query that reads the table back. The values of id stay
// distinct; REPLACE and ON DUPLICATE KEY UPDATE rely on a unique key for that.
func (g *Generator) Change() Statement {
	g.aliases = 0
	def := pick(g, tables...)
	t, other, all := g.table(def), g.table(pick(g, tables[2:]...)), g.table(def)
	if other.name == t.name {
		other = g.table(tables[1])
	}
	c, id := pick(g, columns...), t.col("id").sql
	literal := func() string { return g.orNull(pick(g, c.domain...)) }
	some := fmt.Sprintf("%s %% %d = 1", id, 2+def.rows/10)
	where := " WHERE " + pick(g, some+" AND "+g.predicate(t.cols, 1), g.predicate(t.cols, 0)+" AND "+g.comparison(t.cols),
		fmt.Sprintf("%s IN (%d, %d)", id, g.IntN(def.rows), g.IntN(def.rows)))
	first := fmt.Sprintf(" WHERE %s ORDER BY %s%s, %s%s LIMIT %d",
		g.predicate(t.cols, 1), pick(g, t.cols...).sql, pick(g, "", " DESC"), id, pick(g, "", " DESC"), 1+g.IntN(4))
	set := t.col(c.name).sql + " = " + literal()
	joined := fmt.Sprintf("%s %s %s ON %s = %s",
		t.sql, pick(g, "JOIN", "LEFT JOIN"), other.sql, t.col(pick(g, "p3", "p4")).sql, other.col("id").sql)
	into := fmt.Sprintf("INTO %s (id, %s) ", t.name, c.name)
	var rows []string
	for range 1 + g.IntN(3) {
		rows = append(rows, fmt.Sprintf("(%d, %s)", g.IntN(def.rows+3), literal()))
	}
	values := "VALUES " + strings.Join(rows, ", ")
	selected := fmt.Sprintf("SELECT %s * 2, %s FROM %s WHERE %s",
		other.col("id").sql, other.col(c.name).sql, other.sql, g.predicate(other.cols, 1))
	change := pick(g,
		"DELETE FROM "+t.sql+pick(g, where, first),
		"DELETE "+t.alias+" FROM "+joined+where+" AND "+g.predicate(other.cols, 0),
		"UPDATE "+t.sql+" SET "+set+pick(g, where, first),
		"UPDATE "+t.sql+" SET "+id+" = "+id+" + 1000, "+set+pick(g, where, first),
		"UPDATE "+t.sql+" SET "+t.col("p4").sql+" = "+t.col("p4").sql+" + 1"+pick(g, where, first),
		"UPDATE "+joined+" SET "+t.col(c.name).sql+" = "+other.col(c.name).sql+where,
		"REPLACE "+into+pick(g, values, selected),
		"INSERT IGNORE "+into+pick(g, values, selected),
		fmt.Sprintf("INSERT %s%s ON DUPLICATE KEY UPDATE %s = VALUES(%[3]s), p3 = p3 + 1", into, values, c.name))
	return newStatement("change", change, project(all.cols, all.source, ""))
}
