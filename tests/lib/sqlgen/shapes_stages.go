package sqlgen

import (
	"fmt"
	"maps"
)

// These shapes have the operators that stages run beside joins and groupings. Their keys are of any type and collation.
func init() {
	maps.Copy(shapes, map[string]func(*Generator) relation{
		"stage windows":    (*Generator).stagedWindows,
		"stage sort":       (*Generator).stagedSort,
		"stage percentile": (*Generator).stagedPercentile,
	})
}

// stagedWindows has windows that may share a sort or partition keys, perhaps below an ORDER BY that shares the sort too.
func (g *Generator) stagedWindows() relation {
	t := g.fullScan()
	id, a, b := t.col("id"), pick(g, t.cols...).sql, pick(g, t.cols...).sql
	first := exactValue("%s OVER (PARTITION BY %s, %s ORDER BY %s)",
		pick(g, "ROW_NUMBER()", "LAG("+id.sql+")", "NTILE(3)"), a, b, id.sql)
	second := exactValue("%s OVER (%s)", pick(g, "RANK()", "COUNT(*)", "SUM("+id.sql+")"), pick(g,
		"PARTITION BY "+a+" ORDER BY "+b, "PARTITION BY "+a, "PARTITION BY "+b, "ORDER BY "+a,
		"PARTITION BY "+b+" ORDER BY "+a+" DESC"))
	if g.oneIn(3) {
		r := project([]value{id, first, second}, t.source, fmt.Sprintf(" ORDER BY %s, %s, %s", a, b, id.sql))
		r.ordered = true
		return r
	}
	s := g.derived(project([]value{id, first, second}, t.source, ""))
	if g.oneIn(2) {
		return project(s.cols, s, pick(g, "", " WHERE "+s.cols[1].sql+" <= 2"))
	}
	sum := func(v value) value { return exactValue("SUM(%s * %s)", s.cols[0].sql, v.sql) }
	return project([]value{sum(s.cols[1]), sum(s.cols[2])}, s, "")
}

func (g *Generator) stagedSort() relation {
	t := g.fullScan()
	id := t.col("id")
	order := fmt.Sprintf(" ORDER BY %s%s, %s, %s", pick(g, t.cols...).sql, pick(g, "", " DESC"),
		pick(g, pick(g, t.cols...).sql, id.sql+" % 7", "UPPER("+t.col("sg").sql+")"), id.sql)
	if g.oneIn(3) { // only the set of rows matters
		s := g.derived(project([]value{id}, t.source, fmt.Sprintf("%s LIMIT %d", order, 30+g.IntN(200))))
		return project([]value{exactValue("COUNT(*)"), exactValue("SUM(%[1]s * %[1]s)", s.cols[0].sql)}, s, "")
	}
	r := project([]value{id, pick(g, t.cols...)}, t.source, order+pick(g, "", " LIMIT 70", " LIMIT 40, 25"))
	r.ordered = true
	return r
}

// stagedPercentile has a discrete median, which MySQL computes from the cumulative distribution.
func (g *Generator) stagedPercentile() relation {
	t := g.fullScan()
	key, x := pick(g, pick(g, t.cols...), t.col("sa"), exactValue("%s DIV 1000", t.col("id").sql)), pick(g, t.cols.ofKind(exact)...)
	where := " WHERE " + x.sql + " IS NOT NULL"
	r := groupBy([]value{key}, []value{exactValue("PERCENTILE_DISC(0.5) WITHIN GROUP (ORDER BY %s)", x.sql)}, t.source, where)
	share := exactValue("CUME_DIST() OVER (PARTITION BY %s ORDER BY %s)", key.sql, x.sql)
	s := g.derived(project([]value{key, x, share}, t.source, where))
	r.forOracle = groupBy(s.cols[:1], []value{exactValue("MIN(%s)", s.cols[1].sql)}, s, " WHERE "+s.cols[2].sql+" >= 0.5").sql
	return r
}
