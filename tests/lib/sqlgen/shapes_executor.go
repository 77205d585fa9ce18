package sqlgen

import (
	"fmt"
	"maps"
	"strings"
)

// These shapes reach the executor's fast paths. They read t1, which has enough rows for several batches and blocks.
func init() {
	maps.Copy(shapes, map[string]func(*Generator) relation{
		"executor block skipping":  (*Generator).blockSkipping,
		"executor column bounds":   (*Generator).columnBounds,
		"executor many groups":     (*Generator).manyGroups,
		"executor range join":      (*Generator).rangeJoin,
		"executor row membership":  (*Generator).rowMembership,
		"executor window frames":   (*Generator).windowFrames,
		"executor scalar kernels":  (*Generator).scalarKernels,
		"executor string matching": (*Generator).stringMatching,
	})
}

// fullScan returns t1 with a hint that makes the planner scan the table instead of an index.
func (g *Generator) fullScan() table {
	t := g.table(tables[0])
	t.sql += " USE INDEX ()"
	return t
}

// blockSkipping filters or orders by a column whose blocks have disjoint bounds, in a way that the primary key does not serve.
func (g *Generator) blockSkipping() relation {
	t := g.fullScan()
	id, other := t.col("id"), pick(g, t.cols...)
	if g.oneIn(2) {
		where := fmt.Sprintf(" WHERE %s < %d OR %s > 7", id.sql, g.IntN(60), t.col("u").sql) // no u is greater than 7
		return project([]value{id, other}, t.source, where)
	}
	r := project([]value{id, other}, t.source, fmt.Sprintf(" ORDER BY c0, c1 DESC LIMIT %d", 1+g.IntN(10)))
	r.ordered = true
	return r
}

func (g *Generator) columnBounds() relation {
	t := g.fullScan()
	low, high := t.col(pick(g, "u", "b", "w", "da", "dt")), t.col(pick(g, "u", "b", "d2", "da", "ts"))
	return project([]value{low.withSQL("MIN(%s)", low.sql), high.withSQL("MAX(%s)", high.sql)}, t.source, "")
}

// manyGroups groups by high-cardinality keys.
func (g *Generator) manyGroups() relation {
	t := g.fullScan()
	id := t.col("id").sql
	keys := []value{exactValue(pick(g, "%s DIV 2", "%s * 37 %% 191", "%s * 1000003"), id), pick(g, t.cols...)}
	aggregates := []value{exactValue("SUM(%s)", id), g.aggregate(t.cols), g.aggregate(t.cols)}
	return groupBy(keys[:1+g.IntN(2)], aggregates[:1+g.IntN(3)], t.source, "")
}

// rangeJoin joins by inequalities or by a disjunction of equalities.
func (g *Generator) rangeJoin() relation {
	l, r := g.fullScan(), g.table(tables[1])
	a, b := g.comparablePair(l, r)
	c, d := g.comparablePair(l, r)
	on := pick(g,
		fmt.Sprintf("%s %s %s AND %s >= %s", a.sql, pick(g, "<", "<=", ">"), b.sql, c.sql, d.sql),
		fmt.Sprintf("%s = %s OR %s = %s", a.sql, b.sql, c.sql, d.sql))
	totals := []value{exactValue("COUNT(*)"), exactValue("SUM(%s * 100 + %s)", l.col("id").sql, r.col("id").sql)}
	return project(totals, join(l.source, pick(g, "JOIN", "LEFT JOIN"), r.source, on), "")
}

// rowMembership has a row IN whose NULLs count. Either side may be the smaller one.
func (g *Generator) rowMembership() relation {
	l, r := g.fullScan(), g.table(tables[1])
	if g.oneIn(2) {
		l, r = r, l
	}
	a, b := g.comparablePair(l, r)
	c, d := g.comparablePair(l, r)
	in := exactValue("((%s, %s) NOT IN (SELECT %s, %s FROM %s))", a.sql, c.sql, b.sql, d.sql, r.sql)
	if g.oneIn(2) {
		return project([]value{l.col("id")}, l.source, " WHERE "+in.sql)
	}
	return project([]value{l.col("id"), in}, l.source, "")
}

func (g *Generator) windowFrames() relation {
	t := g.fullScan()
	id := t.col("id")
	frame := pick(g, "UNBOUNDED PRECEDING AND CURRENT ROW", "30 PRECEDING AND 2 FOLLOWING", "CURRENT ROW AND UNBOUNDED FOLLOWING")
	f := exactValue("%s(%s) OVER (PARTITION BY %s ORDER BY %s, %s ROWS BETWEEN %s)", pick(g, "SUM", "MIN", "COUNT"),
		pick(g, t.cols.ofKind(exact)...).sql, pick(g, t.cols...).sql, pick(g, t.cols...).sql, id.sql, frame)
	return project([]value{id, f}, t.source, "")
}

// scalarKernels sums expressions that have specialized kernels. The CASE overflows on the rows that its condition excludes.
func (g *Generator) scalarKernels() relation {
	t := g.fullScan()
	d2, b := t.col("d2").sql, t.col("b").sql
	return project([]value{
		exactValue("SUM(CASE WHEN %s THEN %s ELSE 0 END)", g.predicate(t.cols, 1), t.col("id").sql),
		exactValue("SUM(CASE WHEN %s BETWEEN -1 AND 1 THEN %s * 9223372036854775807 END)", b, b),
		exactValue("SUM(%s * (%s - %s))", d2, pick(g, "1", "0.125", t.col("d3").sql), d2),
		exactValue("SUM(%s(%s))", pick(g, "TO_DAYS", "DAYOFYEAR", "WEEKDAY"), pick(g, t.cols.ofKind(temporal)...).sql),
	}, t.source, "")
}

func (g *Generator) stringMatching() relation {
	t := g.fullScan()
	s := t.col(pick(g, "sb", "sg", "sa", "ch")).sql
	list := strings.Join([]string{g.literal(text), g.literal(text), g.literal(text)}, ", ")
	where := fmt.Sprintf(" WHERE %s(%s) IN (%s) OR %s %s", pick(g, "UPPER", "TRIM", "REVERSE"), s, list, s,
		pick(g, "LIKE 'a%'", "LIKE '%B'", "NOT LIKE '_ '", "LIKE '%b%'", "REGEXP '^a|b '"))
	return project([]value{t.col("id")}, t.source, where)
}
