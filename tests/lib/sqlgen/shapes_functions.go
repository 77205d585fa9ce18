package sqlgen

// storedFunctions can be inlined, and raise no error for the values of the tables.
var storedFunctions = []string{
	"CREATE FUNCTION odd(x INT) RETURNS BIGINT DETERMINISTIC RETURN x * 2 + 1",
	"CREATE FUNCTION gross(net DECIMAL(9,2), n INT) RETURNS DECIMAL(12,2) DETERMINISTIC RETURN IFNULL(net, 1) * 1.195 + odd(n)",
	"CREATE FUNCTION tag(s VARCHAR(8)) RETURNS VARCHAR(12) DETERMINISTIC BEGIN RETURN CONCAT(UPPER(s), LENGTH(s)); END",
	"CREATE FUNCTION due(d DATETIME(3), days INT) RETURNS DATETIME DETERMINISTIC RETURN d + INTERVAL days DAY",
	// The result is out of range for 3, which only a guard excludes.
	"CREATE FUNCTION fragile(x INT) RETURNS TINYINT DETERMINISTIC RETURN x * 50",
}

// functionCalls calls stored functions in each clause, and behind guards in a CASE, another predicate and a join.
func (g *Generator) functionCalls() relation {
	t, other := g.table(tables[0]), g.table(tables[3])
	number := func() string { return t.col(pick(g, "i", "u", "b", "d2", "d3", "r")).sql }
	i := t.col("i").sql
	calls := []value{
		exactValue("odd(%s)", number()),
		exactValue("gross(%s, %s)", number(), pick(g, number(), "2", "NULL")),
		exactValue("IF(%s < 3, fragile(%[1]s), 0)", i),
		value{kind: text, collation: binPad}.withSQL("tag(%s)", t.col(pick(g, "sb", "sg", "ch", "i")).sql),
		value{kind: temporal}.withSQL("due(%s, %s)", t.col(pick(g, "da", "dt", "ts")).sql, number()),
	}
	switch g.IntN(4) {
	case 0:
		return project(calls, t.source, " WHERE odd("+number()+") "+g.operator()+" 3")
	case 1:
		return groupBy([]value{pick(g, calls...)}, []value{exactValue("SUM(%s)", calls[g.IntN(3)].sql)}, t.source, "")
	case 2:
		return project(calls, t.source, " WHERE fragile("+i+") <> 50 AND "+i+" + 0 * "+t.col("id").sql+" < 3")
	}
	on := i + " = -" + other.col("id").sql
	return project(calls, join(t.source, "JOIN", other.source, on), " WHERE fragile("+i+") <> -50")
}
