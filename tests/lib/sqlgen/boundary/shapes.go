package boundary

import (
	"fmt"
	"slices"
	"strings"
)

type shape struct {
	name     string
	generate func(*Generator) query
}

// shapes are drawn with equal probability, so a common one is listed several times.
var shapes = []shape{
	{"groups", (*Generator).grouping}, {"groups", (*Generator).grouping}, {"groups", (*Generator).grouping},
	{"groups", (*Generator).grouping}, {"totals", (*Generator).totals}, {"totals", (*Generator).totals},
	{"distinct", (*Generator).distinctRows}, {"rollup", (*Generator).rollup}, {"set operation", (*Generator).setOperation},
	{"rows", (*Generator).plainRows}, {"rows", (*Generator).plainRows}, {"order", (*Generator).orderedRows},
	{"order", (*Generator).orderedRows}, {"windows", (*Generator).windows}, {"windows", (*Generator).windows},
	{"wide key", (*Generator).wideKey}, {"wide key", (*Generator).wideKey}, {"wide key", (*Generator).wideKey},
	{"fan-out", (*Generator).fanOut}, {"fan-out", (*Generator).fanOut}, {"fan-out", (*Generator).fanOut},
	{"top of each partition", (*Generator).topOfPartitions}, {"overflow", (*Generator).overflow},
	{"long values", (*Generator).longValues},
}

// limitedFrom returns a source whose rows can be returned one by one.
func (g *Generator) limitedFrom() source {
	for {
		if s := g.from(); s.rows <= 8*g.tables[0].rows {
			return s
		}
	}
}

func positions(n int) string {
	list := make([]string, n)
	for i := range list {
		list[i] = fmt.Sprint(i + 1)
	}
	return strings.Join(list, ", ")
}

func allGrouped(keys scope) scope {
	keys = slices.Clone(keys)
	for i, v := range keys {
		keys[i] = v.grouped()
	}
	return keys
}

func (g *Generator) aggregates(s source) scope {
	return repeat(pick(g, 1, 1, 2, 4), func() value { return g.aggregate(s, "") })
}

func (g *Generator) groups(s source, keys scope) query {
	q := g.project(slices.Concat(allGrouped(keys), g.aggregates(s)), s, g.where(s)+" GROUP BY "+positions(len(keys)))
	q.keys = len(keys)
	if g.oneIn(5) {
		q.sql += fmt.Sprintf(" HAVING COUNT(*) %s %s", g.operator(), g.parameter("1", "2", "3"))
	}
	return q
}

// grouping may group by the key of a table, and may sort the groups or aggregate them again.
func (g *Generator) grouping() query {
	s := g.from()
	keys := g.keys(s.cols, g.keyCount())
	if g.oneIn(8) {
		keys[0] = pick(g, s.key...)
	}
	q := g.groups(s, keys)
	switch g.r.IntN(8) {
	case 0:
		q.sql, q.ordered = q.sql+" ORDER BY "+positions(len(keys))+pick(g, "", " LIMIT 5"), true
	case 1:
		s = g.derived(q)
		return g.groups(s, g.keys(s.cols, 1))
	}
	return q
}

// wideKey groups or joins tables by many of their columns.
func (g *Generator) wideKey() query {
	g.focus = slices.DeleteFunc(slices.Clone(g.columns), func(c *column) bool { return !c.narrow })
	if len(g.focus) < 5 || g.oneIn(4) {
		g.focus = g.columns
	}
	l, r := g.scan(g.tables[0]), g.scan(g.tables[1])
	left, right := g.pairs(l.cols, r.cols, g.between(min(len(g.focus), 3), min(len(g.focus), 12)))
	if g.oneIn(3) {
		return g.keyed(nil, l, fmt.Sprintf(" WHERE (%s) IN (SELECT %s FROM %s)", left, right, r.sql))
	}
	return g.project(append(allGrouped(left), count("COUNT(*)")), l, " GROUP BY "+positions(len(left)))
}

// fanOut reads the columns of a few computed rows, which a join has repeated. Operators then see references instead of values.
func (g *Generator) fanOut() query {
	if texts := slices.DeleteFunc(slices.Clone(g.columns), func(c *column) bool { return c.class != text }); len(texts) > 0 {
		g.focus = sample(g, texts, 2)
	}
	g.derives = 1
	few, many := g.leaf(6), g.scan(g.tableOf(60))
	s := g.join(few, many)
	if g.oneIn(2) {
		s.sql = few.sql + pick(g, " CROSS JOIN ", " LEFT JOIN ") + many.sql + " ON TRUE"
	}
	if !g.oneIn(4) {
		s.cols = few.cols
	}
	if g.oneIn(2) {
		return g.groups(s, g.keys(s.cols, g.between(1, 2)))
	}
	return g.project(repeat(4, func() value { return total("SUM(%s)", g.predicate(s.cols, 0)) }), s, "")
}

// totals has no keys. It may count the rows that satisfy conditions.
func (g *Generator) totals() query {
	s := g.from()
	counts := repeat(g.r.IntN(3), func() value { return total("SUM(%s)", g.predicate(s.cols, 0)) })
	return g.project(slices.Concat(g.aggregates(s), counts), s, g.where(s))
}

func (g *Generator) distinctRows() query {
	s := g.from()
	q := g.project(allGrouped(g.keys(s.cols, g.keyCount())), s, g.where(s))
	q.sql = strings.Replace(q.sql, "SELECT ", "SELECT DISTINCT ", 1)
	if before, hint, ok := strings.Cut(q.sql, "DISTINCT /*+"); ok { // a hint precedes DISTINCT
		q.sql = before + "/*+" + strings.Replace(hint, "*/", "*/ DISTINCT", 1)
	}
	return q
}

func (g *Generator) rollup() query {
	s := g.limitedFrom()
	keys := scope(sample(g, s.cols.filter(func(v value) bool { return v.class < other }), g.between(1, 4)))
	if len(keys) == 0 {
		keys = s.key[:1]
	}
	list := slices.Concat(allGrouped(keys), g.aggregates(s), scope{count("GROUPING(%s)", keys[0])})
	return g.project(list, s, g.where(s)+" GROUP BY "+keys.String()+" WITH ROLLUP")
}

func (g *Generator) setOperation() query {
	l, r := g.limitedFrom(), g.limitedFrom()
	left, right := g.pairs(l.cols, r.cols, g.keyCount())
	q := g.project(allGrouped(left), l, g.where(l))
	for i, v := range right {
		q.cols[i].class = max(q.cols[i].class, v.class) // a DOUBLE on either side
	}
	q.sql += pick(g, " UNION ALL ", " UNION ", " INTERSECT ", " EXCEPT ", " INTERSECT ALL ", " EXCEPT ALL ") +
		g.project(right, r, g.where(r)).sql
	return q
}

func (g *Generator) values(s source) scope {
	return repeat(g.between(1, 5), func() value { return g.expr(s.cols) })
}

func (g *Generator) plainRows() query {
	s := g.limitedFrom()
	list := append(g.values(s), count("(%s)", g.predicate(s.cols, 1)))
	if g.oneIn(4) && s.rows <= g.tables[0].nextID {
		list = append(list, count("(%s)", g.subqueryPredicate(s)))
	}
	return g.keyed(list, s, g.where(s))
}

func (g *Generator) orderedRows() query {
	s := g.limitedFrom()
	order := g.totalOrder(s, pick(g, 0, 1, 1, g.keyCount()))
	if g.oneIn(6) {
		order = strings.ReplaceAll(s.key.String(), ",", " DESC,") + " DESC"
	}
	limit := pick(g, "", "", " LIMIT 1", " LIMIT "+g.parameter("3", "10", "0"), " LIMIT 100", " LIMIT 17, 20")
	q := g.keyed(g.values(s), s, g.where(s)+" ORDER BY "+order+limit)
	q.ordered = true
	return q
}

func (g *Generator) partition(s source) string {
	if g.oneIn(4) {
		return ""
	}
	return "PARTITION BY " + g.keys(s.cols, pick(g, 1, 1, 2, g.keyCount())).String()
}

// windows reads few rows: without optimizations, the cost of a frame is its size.
func (g *Generator) windows() query {
	s := g.leaf(pick(g, 400, 400, g.tables[0].rows))
	partition := g.partition(s)
	return g.keyed(repeat(g.between(1, 3), func() value { return g.window(s, partition) }), s, g.where(s))
}

func (g *Generator) topOfPartitions() query {
	s := g.limitedFrom()
	rank := count("ROW_NUMBER() OVER (%s ORDER BY %s)", g.partition(s), g.totalOrder(s, g.between(1, 2)))
	if g.oneIn(2) {
		rank = count("%s OVER (%s ORDER BY %s)", pick(g, "RANK()", "DENSE_RANK()"), g.partition(s), g.order(s.cols, 1)[0])
	}
	s = g.derived(g.keyed(append(g.values(s), rank), s, ""))
	return g.project(s.cols, s, fmt.Sprintf(" WHERE %s <= %d", s.cols[len(s.cols)-1], pick(g, 1, 2, 10)))
}

// overflow computes with extreme numbers, on the rows that a condition leaves.
func (g *Generator) overflow() query {
	g.mayFail = true
	s := g.scan(pick(g, g.tables...))
	a, b := g.column(s.cols, value.isExact), g.column(s.cols, value.isExact)
	v := total("(%s %s %s)", a, pick(g, "+", "-", "*", "*", "/", "DIV", "%"), pick(g, b.text, b.text, g.literal(b)))
	v = pick(g, v, total("IF(%s, %s, 0)", g.predicate(s.cols, 0), v), total("(%s %s %s)", v, g.operator(), b))
	where := pick(g, "", " WHERE "+g.predicate(s.cols, 1))
	if g.oneIn(2) {
		return g.project(scope{total("MIN(%s)", v), total("COUNT(DISTINCT %s)", v)}, s, where)
	}
	return g.keyed(scope{v}, s, where)
}

// longValues computes strings of which a batch exceeds the byte limits of operators, and groups, sorts or joins them.
func (g *Generator) longValues() query {
	t := g.scan(g.tableOf(60))
	long := opaque("REPEAT(CAST(CONCAT('x', %s) AS BINARY), %d)", t.key[0].with("%s %% 23", t.key[0]), pick(g, 300, 3000, 15_000))
	s := g.derived(g.keyed(scope{long, g.sortable(t.cols)}, t, pick(g, "", " LIMIT 1000")))
	if g.oneIn(2) {
		s = g.join(s, g.scan(g.tables[2]))
	}
	digest := count("CRC32(%s)", s.cols[1])
	switch g.r.IntN(3) {
	case 0:
		s = g.derived(g.project(scope{s.cols[1], count("COUNT(*)")}, s, " GROUP BY 1"))
		return g.project(scope{count("CRC32(%s)", s.cols[0]), s.cols[1]}, s, "")
	case 1:
		return g.project(scope{count("CRC32(MAX(%s))", s.cols[1]), count("COUNT(DISTINCT %s)", s.cols[1])}, s, "")
	}
	return g.keyed(scope{digest, count("CRC32(LAG(%s) OVER (ORDER BY %s))", s.cols[1], g.totalOrder(s, 0))}, s, "")
}
