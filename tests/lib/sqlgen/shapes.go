package sqlgen

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

// shapes are query templates over random columns. Each produces the pattern that certain optimizations match, because free-form
// queries rarely meet their preconditions.
var shapes = map[string]func(*Generator) relation{
	"null-safe exists":           (*Generator).nullSafeExists,
	"filtered window":            (*Generator).filteredWindow,
	"complete groups":            (*Generator).completeGroups,
	"nested distinct":            (*Generator).nestedDistinct,
	"dependent keys":             (*Generator).dependentKeys,
	"star aggregation":           (*Generator).starAggregation,
	"guarded aggregate":          (*Generator).guardedAggregate,
	"join with union":            (*Generator).joinWithUnion,
	"outer join with groups":     (*Generator).outerJoinWithGroups,
	"transitive predicate":       (*Generator).transitivePredicate,
	"semi join above join":       (*Generator).semiJoinAboveJoin,
	"anti join":                  (*Generator).antiJoin,
	"correlated scalar":          (*Generator).correlatedScalar,
	"shared cte":                 (*Generator).sharedCTE,
	"special aggregates":         (*Generator).specialAggregates,
	"groups in key order":        (*Generator).groupsInKeyOrder,
	"min and max":                (*Generator).minAndMax,
	"recursive cte":              (*Generator).recursiveCTE,
	"null-safe exists on groups": (*Generator).nullSafeExistsOnGroups,
	"rollup":                     (*Generator).rollup,
	"index access":               (*Generator).indexAccess,
	"first rows":                 (*Generator).firstRows,
	"key disjunction":            (*Generator).keyDisjunction,
	"key prefix groups":          (*Generator).groupsByKeyPrefix,
	"first groups":               (*Generator).firstGroups,
	"later key columns":          (*Generator).laterKeyColumns,
	"first rows of each key":     (*Generator).firstRowsOfEachKey,
	"any joined rows":            (*Generator).anyJoinedRows,
	"groups of keys":             (*Generator).groupsOfKeys,
	"next row":                   (*Generator).nextRow,
	"point join":                 (*Generator).pointJoin,
	"page by index":              (*Generator).pageByIndex,
	"key part order":             (*Generator).firstRowsByKeyPart,
	"function calls":             (*Generator).functionCalls,
	"schema names":               (*Generator).schemaNames,
	"view rollup":                (*Generator).viewRollup,
	"nearest points":             (*Generator).nearestPoints,
	"shapes in a window":         (*Generator).shapesInWindow,
	"json table":                 (*Generator).jsonTable,
	"aggregation above union":    (*Generator).aggregationAboveUnion,
}

// Statement generates the i-th statement. Shapes alternate with free-form queries and DML. If only is not empty, it selects the
// shapes by name.
func (g *Generator) Statement(i int, only string) Statement {
	g.aliases = 0
	names := slices.DeleteFunc(slices.Sorted(maps.Keys(shapes)), func(name string) bool { return !strings.Contains(name, only) })
	switch {
	case only == "dml" || only == "" && i%12 == 0:
		return g.dml()
	case len(names) == 0 || only == "" && i%3 == 0:
		return newStatement("free-form", "", g.query(1+g.IntN(2)))
	}
	name := names[(i-i/3)%len(names)]
	s := newStatement(name, "", shapes[name](g))
	if g.oneIn(12) { // the query has to see the transaction's own writes
		s.Change = g.SmallUpdate()
	}
	return s
}

// dml changes a table, using a predicate or value that depends on another table, and then reads the table back.
func (g *Generator) dml() Statement {
	def := pick(g, tables[1:3]...)
	t, other, all := g.table(def), g.table(pick(g, tables[0], tables[3])), g.table(def)
	c := pick(g, columns...)
	where := " WHERE " + g.equality(t.cols, other.cols, "=", "<=>")
	exists := pick(g, "", "NOT ") + "EXISTS (SELECT 1 FROM " + other.sql + where + " AND " + g.predicate(other.cols, 0) + ")"
	first := fmt.Sprintf("(SELECT %s FROM %s%s ORDER BY %s.id LIMIT 1)",
		other.col(c.name).sql, other.sql, pick(g, "", where), other.alias)
	change := pick(g,
		fmt.Sprintf("DELETE %s FROM %s WHERE %s", t.alias, t.sql, exists),
		fmt.Sprintf("DELETE %s FROM %s, %s%s", t.alias, t.sql, other.sql, where),
		fmt.Sprintf("UPDATE %s SET %s = %s WHERE %s", t.sql, t.col(c.name).sql, first, pick(g, exists, g.predicate(t.cols, 1))),
		fmt.Sprintf("INSERT INTO %s (id, %s) SELECT %s.id + 1000, %s FROM %s WHERE %s", t.name, c.name, t.alias, first, t.sql, exists))
	return newStatement("dml", change, project(all.cols, all.source, ""))
}

// comparablePair picks two columns that can be compared, usually with different collations, scales or signedness.
func (g *Generator) comparablePair(l, r table) (a, b value) {
	if g.oneIn(2) {
		pair := pick(g, [2]string{"sb", "sg"}, [2]string{"sb", "sa"}, [2]string{"ch", "sg"}, [2]string{"d2", "d3"}, [2]string{"u", "i"})
		return l.col(pair[0]), r.col(pair[1])
	}
	a = pick(g, l.cols.ofKind(pick(g, text, text, exact, temporal))...)
	b, _ = g.comparableWith(a, r.cols.ofKind(a.kind))
	return a, b
}

func (g *Generator) nullSafeExists() relation {
	outer, inner := g.table(pick(g, tables[1:3]...)), g.table(tables[0])
	a, b := g.comparablePair(outer, inner)
	s := outer.source
	if _, ok := commonType(a.grouped(), b); ok && g.oneIn(2) {
		s = g.derived(distinct([]value{a}, s, ""))
		a = s.cols[0]
	}
	return project([]value{a}, s, fmt.Sprintf(" WHERE %s (SELECT 1 FROM %s WHERE %s <=> %s AND %s < %d)",
		pick(g, "EXISTS", "NOT EXISTS"), inner.sql, a.sql, b.sql, inner.col("id").sql, pick(g, 8, 200)))
}

// nullSafeExistsOnGroups has the form of INTERSECT and EXCEPT, but compares numbers that differ in scale, signedness or width.
func (g *Generator) nullSafeExistsOnGroups() relation {
	outer, inner := g.table(tables[1]), g.table(tables[0])
	pair := pick(g, [2]string{"d2", "d3"}, [2]string{"d3", "d2"}, [2]string{"u", "i"}, [2]string{"i", "b"})
	s := g.derived(distinct([]value{outer.col(pair[0])}, outer.source, ""))
	return project(s.cols, s, fmt.Sprintf(" WHERE %s (SELECT 1 FROM %s WHERE %s <=> %s)",
		pick(g, "EXISTS", "NOT EXISTS"), inner.sql, s.cols[0].sql, inner.col(pair[1]).sql))
}

func (g *Generator) filteredWindow() relation {
	t := g.table(pick(g, tables[:2]...))
	key := pick(g, t.cols.ofKind(text)...)
	f := exactValue("%s OVER (PARTITION BY %s%s)",
		pick(g, "ROW_NUMBER()", "RANK()", "COUNT(*)"), key.sql, " ORDER BY "+t.col("id").sql)
	total := exactValue("SUM(%s) OVER (PARTITION BY %s)", t.col("i").sql, key.sql)
	s := g.derived(project([]value{key, pick(g, f, f, total)}, t.source, ""))
	return project(s.cols, s, " WHERE "+pick(g, g.distinguishing(s.cols[0]), g.comparison(s.cols[:1]), s.cols[1].sql+" <= 2"))
}

// completeGroups counts the groups that lost rows because a HAVING filter was applied below the aggregation. The correct count is
// zero, whichever groups pass the filter.
func (g *Generator) completeGroups() relation {
	a, b := g.table(tables[0]), g.table(tables[0])
	name := pick(g, "sb", "sg", "sa")
	count := []value{exactValue("COUNT(*)")}
	some := groupBy([]value{a.col(name)}, count, a.source, "")
	some.sql += " HAVING " + pick(g, g.distinguishing(value{sql: "c0"}), "RAND() < 0.5 + (c0 = 'b') / 10")
	l, r := g.derived(some), g.derived(groupBy([]value{b.col(name)}, count, b.source, ""))
	return project(count, join(l, "JOIN", r, l.cols[0].sql+" = "+r.cols[0].sql), " WHERE "+l.cols[1].sql+" <> "+r.cols[1].sql)
}

func (g *Generator) nestedDistinct() relation {
	t := g.table(pick(g, tables[:2]...))
	s := g.derived(distinct([]value{t.col("p3"), t.col("i"), pick(g, t.cols...)}, t.source, ""))
	count := exactValue("COUNT(DISTINCT %s)", s.cols[2].sql)
	if s.cols[2].kind == text { // DISTINCT keeps one spelling of each group, so the count is deterministic
		count = exactValue("COUNT(DISTINCT HEX(%s))", s.cols[2].sql)
	}
	return groupBy(s.cols[:2], []value{count}, s, "")
}

func (g *Generator) dependentKeys() relation {
	a, b := g.table(tables[2]), g.table(tables[3])
	on := a.col("p4").sql + " = " + b.col("id").sql + pick(g, "", " AND "+b.col("p3").sql+" = "+a.col("id").sql)
	keys := []value{a.col("p4"), b.col("p3"), pick(g, b.cols...), pick(g, a.col("id"), b.col("id"), a.col("i"))}
	s := g.derived(distinct(keys[:2+g.IntN(3)], join(a.source, pick(g, "JOIN", "JOIN", "LEFT JOIN"), b.source, on), ""))
	return project([]value{pick(g, exactValue("COUNT(*)"), pick(g, s.cols...))}, s, "")
}

// star joins the large table with a dimension table by its primary key.
func (g *Generator) star() (s source, fact, dimension table) {
	which := 2 + g.IntN(2)
	fact, dimension = g.table(tables[0]), g.table(tables[which])
	s = join(fact.source, "JOIN", dimension.source, fact.col(fmt.Sprint("p", which+1)).sql+" = "+dimension.col("id").sql)
	s.rows = fact.rows
	return s, fact, dimension
}

func (g *Generator) starAggregation() relation {
	s, fact, dimension := g.star()
	number := pick(g, fact.cols.ofKind(exact)...)
	sums := []value{
		pick(g, exactValue("SUM(%s)", number.sql), exactValue("AVG(%s)", number.sql), g.aggregate(fact.cols)),
		exactValue("SUM(CASE WHEN %s THEN %s END)", g.comparison(dimension.cols), number.sql),
	}
	return groupBy(g.exprs(dimension.cols, 1+g.IntN(2)), sums[:1+g.IntN(2)], s, pick(g, "", " WHERE "+g.predicate(s.cols, 1)))
}

// guardedAggregate sums an unsigned difference that is out of range except for the rows that a guard selects.
func (g *Generator) guardedAggregate() relation {
	s, fact, dimension := g.star()
	id, ref := dimension.col("id").sql, fact.col("p"+dimension.name[1:]).sql
	difference := fmt.Sprintf("(CAST(%s AS UNSIGNED) - 2)", ref)
	guard := id + " + 0 >= 2" // not a plain comparison, which would be propagated to the other table
	key := []value{pick(g, dimension.cols...)}
	switch g.IntN(3) {
	case 0:
		return groupBy(key, []value{exactValue("SUM(CASE WHEN %s >= 2 THEN %s ELSE 0 END)", id, difference)}, s, "")
	case 1:
		return groupBy(key, []value{exactValue("SUM(%s)", difference)}, s, " WHERE "+guard)
	}
	sum := exactValue("(SELECT SUM(%s) FROM %s WHERE %s = %s)", difference, fact.sql, ref, id)
	return project(append(key, sum), g.derivedAs(dimension, guard), "")
}

// derivedAs filters a table in a derived table that keeps its alias and column names.
func (g *Generator) derivedAs(t table, where string) source {
	s := t.source
	s.sql = "(SELECT * FROM " + t.sql + " WHERE " + where + ") " + t.alias
	return s
}

func (g *Generator) unionOfLargeTables() source {
	l, r := g.table(tables[0]), g.table(pick(g, tables[:2]...))
	a, b := g.comparablePair(l, r)
	both, _ := commonType(a, b)
	sql := project([]value{a, l.col("i")}, l.source, "").sql + " UNION ALL " + project([]value{b, r.col("i")}, r.source, "").sql
	return g.derived(relation{sql: sql, cols: []value{both, {}}, rows: l.rows + r.rows})
}

func (g *Generator) joinWithUnion() relation {
	u, small := g.unionOfLargeTables(), g.table(tables[3])
	keys := small.cols
	if u.cols[0].kind == text { // the comparison uses the collation of the union, not that of each branch
		keys = scope{small.col("sg"), small.col("sa")}
	}
	s := join(u, pick(g, "JOIN", "JOIN", "LEFT JOIN"), small.source, g.equality(u.cols[:1], keys, "="))
	return groupBy([]value{small.col("id")}, []value{exactValue("COUNT(*)")}, s, "")
}

func (g *Generator) aggregationAboveUnion() relation {
	u := g.unionOfLargeTables()
	return g.grouping(u, g.exprs(u.cols, 1), pick(g, "", " WHERE "+g.predicate(u.cols, 0)))
}

func (g *Generator) outerJoinWithGroups() relation {
	l, small, large := g.table(tables[1]), g.table(tables[2]), g.table(tables[0])
	name := pick(g, "sg", "sa", "sb", "i", "d2")
	key, _ := g.comparableWith(l.col(name), large.cols.ofKind(l.col(name).kind).filter(func(c value) bool {
		_, ok := commonType(l.col(name), c.grouped())
		return ok
	}))
	groups := g.derived(groupBy([]value{key}, []value{exactValue("COUNT(*)")}, large.source, ""))
	on := fmt.Sprintf("%s = %s AND %s + 0 IN (%d, %d)",
		l.col(name).sql, small.col(name).sql, small.col("id").sql, g.IntN(12), g.IntN(12))
	s := join(join(l.source, "JOIN", small.source, on), "LEFT JOIN", groups, groups.cols[0].sql+" = "+l.col(name).sql)
	return project([]value{l.col("id"), groups.cols[1]}, s, "")
}

func (g *Generator) transitivePredicate() relation {
	l, r := g.table(tables[1]), g.table(tables[2])
	c := pick(g, columns...)
	if g.oneIn(2) {
		c = pick(g, columns[7:10]...) // the VARCHARs
	}
	a := l.col(c.name)
	where := g.comparison(scope{a})
	if c.kind == text && c.collation != binary {
		other := pick(g, binPad, generalCI, accentCI)
		where = pick(g, g.distinguishing(a), where+" COLLATE "+other, a.sql+" IN ('a' COLLATE "+other+", 'B')")
	}
	s := join(l.source, pick(g, "JOIN", "LEFT JOIN"), r.source, a.sql+" = "+r.col(c.name).sql)
	return project([]value{l.col("id"), r.col("id")}, s, " WHERE "+where)
}

func (g *Generator) semiJoinAboveJoin() relation {
	s, fact, dimension := g.star()
	inner := g.table(pick(g, tables[1:]...))
	a, b := g.comparablePair(dimension, inner)
	if g.oneIn(3) {
		a, b = dimension.col("i"), inner.col("id")
	}
	where := fmt.Sprintf(" WHERE %s %s (SELECT %s FROM %s)", a.sql, pick(g, "IN", "IN", "NOT IN"), b.sql, inner.sql)
	return project([]value{fact.col("id")}, s, where)
}

func (g *Generator) antiJoin() relation {
	l, r := g.table(tables[1]), g.table(pick(g, tables[2:]...))
	a, b := g.comparablePair(l, r)
	s := join(l.source, "LEFT JOIN", r.source, a.sql+pick(g, " = ", " <=> ")+b.sql)
	return project([]value{l.col("id"), g.expr(r.cols)}, s, " WHERE "+pick(g, b, r.col("id"), pick(g, r.cols...)).sql+" IS NULL")
}

func (g *Generator) correlatedScalar() relation {
	outer, inner := g.table(pick(g, tables[1:3]...)), g.table(pick(g, tables[:3]...))
	a, b := g.comparablePair(outer, inner)
	where := " WHERE " + a.sql + " = " + b.sql + pick(g, "", " AND "+g.equality(outer.cols, inner.cols, "<", "<>", "="))
	v := pick(g, inner.cols...)
	first := v.withSQL("(SELECT %s FROM %s%s ORDER BY %s.id DESC LIMIT 1)", v.sql, inner.sql, where, inner.alias)
	v = g.aggregate(inner.cols)
	aggregated := v.withSQL("(SELECT %s FROM %s%s)", v.sql, inner.sql, where)
	return project([]value{outer.col("id"), pick(g, first, aggregated)}, outer.source, "")
}

func (g *Generator) sharedCTE() relation {
	t := g.table(tables[0])
	cte := groupBy([]value{pick(g, t.cols...), t.col("p4")}, []value{g.aggregate(t.cols), g.aggregate(t.cols)}, t.source, "")
	l, r := g.reference("cte", cte), g.reference("cte", cte)
	where := " WHERE " + g.predicate(l.cols[:3], 0) + " AND " + g.predicate(r.cols[:3], 0)
	q := project([]value{l.cols[0], r.cols[2]}, join(l, pick(g, "JOIN", "LEFT JOIN"), r, l.cols[1].sql+" = "+r.cols[1].sql), where)
	q.sql = "WITH cte AS (" + cte.sql + ") " + q.sql
	return q
}

// recursiveCTE follows the references of t3 to itself, which have cycles, for a bounded number of iterations.
func (g *Generator) recursiveCTE() relation {
	seed, step := g.table(tables[2]), g.table(tables[2])
	name := pick(g, columns...).name
	cte := project([]value{seed.col("p3"), exactValue("0"), seed.col(name)}, seed.source, " WHERE "+g.predicate(seed.cols, 1))
	previous := g.reference("cte", cte)
	joined := join(previous, pick(g, "JOIN", "JOIN", "LEFT JOIN"), step.source, previous.cols[0].sql+" = "+step.col("id").sql)
	where := " WHERE " + previous.cols[1].sql + " < 6" + pick(g, "", " AND "+g.predicate(joined.cols, 1))
	next := project([]value{step.col("p3"), exactValue("%s + 1", previous.cols[1].sql), step.col(name)}, joined, where)
	all := g.reference("cte", cte)
	q := project(all.cols, all, "")
	q.sql = "WITH RECURSIVE cte AS (" + cte.sql + " UNION ALL " + next.sql + ") " + q.sql
	return q
}

func (g *Generator) specialAggregates() relation {
	t := g.table(tables[0])
	number, v := pick(g, t.cols.ofKind(exact)...).sql, pick(g, t.cols...)
	label := value{kind: text, collation: binPad}
	keys := pick(g, nil, []value{t.col("id")}, []value{t.col("i"), exactValue("%s + 1", t.col("i").sql)},
		[]value{label.withSQL("CASE WHEN %s THEN 'x' WHEN %s THEN 'y' END", g.comparison(t.cols), g.comparison(t.cols))},
		[]value{label.withSQL("DATE_FORMAT(%s, '%%m %%H')", pick(g, t.cols.ofKind(temporal)...).sql)})
	aggregates := pick(g,
		[]value{exactValue("SUM(%s + 1)", t.col("i").sql), exactValue("SUM(%s - 2)", t.col("i").sql)},
		[]value{exactValue("COUNT(DISTINCT %s)", v.sql), exactValue("COUNT(DISTINCT %s)", number)},
		[]value{exactValue("COUNT(*)"), exactValue("SUM(%s)", number)},
		[]value{exactValue("COUNT(*)"), value{kind: double}.withSQL("%s(%s)", pick(g, "VAR_POP", "STDDEV_SAMP"), number)},
	)
	having := len(keys) > 0 && g.oneIn(2)
	if !having && strings.Contains(aggregates[0].sql, "DISTINCT") { // for distinct_aggregate_split
		keys = nil
	}
	r := groupBy(keys, aggregates, t.source, "")
	if having {
		r.sql += fmt.Sprintf(" HAVING c%d > 0", len(keys))
	}
	return r
}

func (g *Generator) minAndMax() relation {
	t := g.table(tables[0])
	least, greatest := t.col(pick(g, "i", "sg", "ts")), t.col(pick(g, "id", "d2", "sa"))
	list := []value{least.grouped().withSQL("MIN(%s)", least.sql), greatest.grouped().withSQL("MAX(%s)", greatest.sql)}
	return groupBy(nil, list[g.IntN(2):], t.source, pick(g, "", "", " WHERE "+g.predicate(t.cols, 0)))
}

func (g *Generator) groupsInKeyOrder() relation {
	t := g.table(tables[0])
	s := t.source
	s.sql += " FORCE INDEX (p3)"
	r := groupBy([]value{t.col("p3")}, []value{exactValue("%s(%s)", pick(g, "COUNT", "SUM", "MIN"), t.col("id").sql)}, s, "")
	r.sql += fmt.Sprint(" HAVING c1 ", g.operator(), pick(g, 5, 14, 1400))
	return r
}

func (g *Generator) rollup() relation {
	t := g.table(pick(g, tables[:2]...))
	keys := []value{t.col(pick(g, "i", "sg")), t.col(pick(g, "d2", "sa", "ts")), t.col(pick(g, "p4", "sb"))}
	r := groupBy(keys[:1+g.IntN(3)], []value{exactValue("COUNT(*)"), exactValue("SUM(%s)", t.col("d3").sql)}, t.source, "")
	r.sql += " WITH ROLLUP"
	s := g.derived(r)
	return project(s.cols, s, pick(g, "", " WHERE "+g.predicate(s.cols, 0)))
}

func (g *Generator) indexAccess() relation {
	t := g.table(pick(g, tables[:2]...))
	indexed := scope{t.col("id"), t.col("i"), t.col("sg"), t.col("sa"), t.col("sb"), t.col("d2"), t.col("ts"), t.col("u"), t.col("da"),
		t.col("r")}
	hints := []string{"", " FORCE INDEX (u)", " FORCE INDEX (da)"}
	if t.name == "t1" {
		hints = []string{"", " FORCE INDEX (i)", " FORCE INDEX (sg)", " FORCE INDEX (sa)", " FORCE INDEX (sb)", " FORCE INDEX (d2)",
			" FORCE INDEX (r)"}
	}
	where := pick(g, g.predicate(indexed, 1), fmt.Sprintf("%s IN (%d, 7)", t.col("id").sql, g.IntN(60)))
	if g.oneIn(3) {
		t = g.table(tables[0])
		r := project(t.cols, t.source, " WHERE "+t.col("i").sql+" = 1 OR "+g.comparison(scope{t.col("sa"), t.col("d2")}))
		r.sql = "SELECT /*+ USE_INDEX_MERGE(" + t.alias + ") */" + strings.TrimPrefix(r.sql, "SELECT")
		return r
	}
	return project(append(g.exprs(indexed, 2), pick(g, t.cols...)), t.source, pick(g, hints...)+" WHERE "+where)
}

func (g *Generator) firstRows() relation {
	t, other := g.table(pick(g, tables[0], tables[0], tables[1])), g.table(tables[2])
	s, id := t.source, t.col("id")
	list := []value{id, g.expr(t.cols)}
	if !g.oneIn(3) {
		s = join(s, pick(g, "JOIN", "JOIN", "LEFT JOIN"), other.source, t.col("p3").sql+" = "+other.col("id").sql)
		list = append(list, g.expr(other.cols))
	}
	direction := pick(g, "", " DESC")
	order := pick(g, "", t.col(pick(g, "i", "sa", "sb", "d2", "ts", "r")).sql+direction+", ") + id.sql + direction
	r := project(list, s, pick(g, "", " WHERE "+g.predicate(t.cols, 0))+fmt.Sprintf(" ORDER BY %s LIMIT %d", order, 1+g.IntN(5)))
	r.sql += pick(g, "", "", " FOR UPDATE SKIP LOCKED")
	r.ordered = true
	return r
}

func (g *Generator) jsonTable() relation {
	t := g.table(tables[1])
	s := t.source
	items := " JSON_TABLE(" + t.alias + ".j, '$[*]' COLUMNS (n INT PATH '$')) items"
	s.sql += pick(g, ","+items, " LEFT JOIN"+items+" ON TRUE", " LEFT JOIN"+items+" ON items.n > 1")
	beside := exactValue(pick(g, "JSON_LENGTH(%s.j)", "JSON_VALUE(%s.j, '$[1]' RETURNING SIGNED)", "(%s.j IS NULL)",
		"JSON_LENGTH(%s.j, CONCAT('$[', items.n, ']'))"), t.alias)
	s.cols = append(s.cols, exactValue("items.n"), beside)
	return project([]value{t.col("id"), exactValue("items.n"), beside, g.expr(s.cols)}, s, " WHERE "+g.predicate(s.cols, 1))
}

// schemaNames reads information_schema with predicates on the names of tables.
func (g *Generator) schemaNames() relation {
	name := func() string { return "'" + pick(g, strings.ToLower, strings.ToUpper)(pick(g, tables...).name) + "'" }
	cond := func() string {
		return pick(g,
			"table_name LIKE CONCAT(LEFT("+name()+", 1), '%')", "table_name > "+name(), "BINARY table_name = "+name(),
			"table_name NOT IN ("+name()+", "+pick(g, name(), "NULL")+")", "table_name REGEXP "+name(),
			"(table_schema, table_name) = (DATABASE(), "+name()+")", "column_name = 'id'", "table_name = 0")
	}
	from := source{sql: "information_schema." + pick(g, "columns", "statistics", "key_column_usage"), rows: 200}
	return project([]value{exactValue("CRC32(table_name)"), exactValue("CRC32(column_name)")}, from,
		" WHERE table_schema LIKE DATABASE() AND ("+cond()+pick(g, " AND ", " OR ")+cond()+")")
}
