package histories

import (
	"fmt"
	"slices"
)

const tableContents = "contents"

func contentsOf(r *relation) *draft {
	return &draft{kind: query, feature: tableContents, sql: "SELECT * FROM " + r.name}
}

func selectRows(format string, args ...any) *draft { return &draft{sql: fmt.Sprintf(format, args...)} }

func selectInOrder(format string, args ...any) *draft {
	return &draft{sql: fmt.Sprintf(format, args...), ordered: true}
}

// selectGroups is for a query that returns one of several equal strings.
func selectGroups(format string, args ...any) *draft {
	return &draft{sql: fmt.Sprintf(format, args...), folded: true}
}

// queries are the forms of queries of one or two tables or views. A locking clause can follow each.
var queries = []feature[func(g *generator, x, y source) *draft]{
	{"scan", 5, func(g *generator, x, _ source) *draft {
		return selectRows("SELECT * FROM %s WHERE %s", x, g.condition(x))
	}},
	{"point read", 3, func(g *generator, x, _ source) *draft {
		return selectRows("SELECT * FROM %s WHERE %s", x, g.keyCondition(x))
	}},
	{"forced index", 6, func(g *generator, x, _ source) *draft {
		from, indexed := g.forceIndex(x)
		return selectRows("SELECT %s FROM %s WHERE %s", x.refs(some(g, x.columns, 3)), from, g.predicate(indexed))
	}},
	{"aggregate through an index", 4, func(g *generator, x, _ source) *draft {
		from, indexed := g.forceIndex(x)
		return selectGroups("SELECT %s FROM %s WHERE %s", g.aggregates(x), from, g.predicate(indexed))
	}},
	{"partition", 3, func(g *generator, x, _ source) *draft {
		g.require(x.partitioning != nil)
		return selectRows("SELECT * FROM %s PARTITION (p%d) x WHERE %s", x.name, g.between(0, 1), g.condition(x))
	}},
	{"top rows", 4, func(g *generator, x, _ source) *draft {
		return selectInOrder("SELECT %s FROM %s WHERE %s%s", x.refs(some(g, x.columns, 3)), x, g.condition(x), g.orderAndLimit(x))
	}},
	{"instants", 4, func(g *generator, x, _ source) *draft {
		c := pick(g, x.ofFamily(timestamps, instants))
		return selectRows("SELECT %s, UNIX_TIMESTAMP(%[1]s) FROM %s", x.ref(c), x)
	}},
	{"aggregate", 3, func(g *generator, x, _ source) *draft {
		return selectGroups("SELECT %s FROM %s WHERE %s", g.aggregates(x), x, g.condition(x))
	}},
	{"GROUP BY", 3, func(g *generator, x, _ source) *draft {
		return selectGroups("SELECT %s, %s FROM %s GROUP BY %[1]s", x.refs(some(g, x.comparable(), 2)), g.aggregates(x), x)
	}},
	{"DISTINCT", 1, func(g *generator, x, _ source) *draft {
		return selectGroups("SELECT DISTINCT %s FROM %s", x.refs(some(g, x.comparable(), 2)), x)
	}},
	{"window", 1, func(g *generator, x, _ source) *draft {
		return selectRows("SELECT %s, SUM(%s) OVER (%s) FROM %s", x.refs(x.key), g.integer(x), g.totalOrder(x), x)
	}},
	{"function in a query", 2, func(g *generator, x, _ source) *draft {
		return selectRows("SELECT %s, %s FROM %s WHERE %s", g.integer(x), g.call(readingFunction, g.integer(x)), x, g.condition(x))
	}},
	{"join", 5, func(g *generator, x, y source) *draft {
		return selectRows("SELECT %s, %s FROM %s", x.refs(some(g, x.columns, 2)), y.refs(some(g, y.columns, 2)), g.joined(x, y))
	}},
	{"aggregate of a join", 4, func(g *generator, x, y source) *draft {
		return selectGroups("SELECT %s FROM %s", g.aggregates(pick(g, []source{x, y})), g.joined(x, y))
	}},
	{"GROUP BY a key", 3, func(g *generator, x, y source) *draft {
		g.require(x.clustered)
		return selectGroups("SELECT %s, x.n, %s FROM %s GROUP BY %[1]s", x.refs(x.key), g.aggregates(y), g.joined(x, y))
	}},
	{"subquery", 4, func(g *generator, x, y source) *draft {
		return selectRows("SELECT * FROM %s WHERE %s", x, g.subquery(x, y))
	}},
	{"derived table", 2, func(g *generator, x, y source) *draft {
		a, b := g.matchingColumns(x, y)
		return selectRows("SELECT %s, d.total FROM %s JOIN (SELECT %s AS value, COUNT(*) AS total FROM %s GROUP BY 1) d ON %s = d.value",
			x.refs(some(g, x.columns, 2)), x, y.ref(b), y, x.ref(a))
	}},
	{"CTE", 1, func(g *generator, x, _ source) *draft {
		return selectRows("WITH d AS (SELECT %s AS value FROM %s WHERE %s) SELECT * FROM d a JOIN d b ON a.value < b.value",
			g.integer(x), x, g.condition(x))
	}},
	{"UNION", 1, func(g *generator, x, y source) *draft {
		a, b := g.matchingColumns(x, y)
		return selectGroups("SELECT %s FROM %s UNION %sSELECT %s FROM %s", x.ref(a), x, g.maybe(50, "ALL "), y.ref(b), y)
	}},
	{"query of a view", 3, func(g *generator, _, _ source) *draft {
		return selectGroups("SELECT /*+ MV_REWRITE() */%s", pick(g, g.views).query[len("SELECT"):])
	}},
}

// lockingClauses never wait or skip a row, because the schedule admits them only for tables without the locks of others.
var lockingClauses = []feature[string]{
	{"FOR UPDATE", 5, " FOR UPDATE"},
	{"FOR SHARE", 3, " FOR SHARE"},
	{"NOWAIT", 1, " FOR UPDATE NOWAIT"},
	{"SKIP LOCKED", 1, " FOR UPDATE SKIP LOCKED"},
}

func (g *generator) readable() *relation { return pick(g, slices.Concat(g.tables, g.tables, g.views)) }

func (g *generator) plainQuery() *draft {
	f, x, y := choose(g, queries), source{g.readable(), "x"}, source{g.readable(), "y"}
	d := f.build(g, x, y)
	d.kind, d.feature, d.folded = query, f.name, d.folded || x.folded || y.folded
	return d
}

func (g *generator) query() *draft {
	d := g.plainQuery()
	if d.locking = g.percent(15) || g.schedule[g.session].open && g.percent(30); d.locking {
		d.sql += choose(g, lockingClauses).build
	}
	return d
}

func (g *generator) joined(x, y source) string {
	return fmt.Sprintf("%s %sJOIN %s ON %s WHERE %s", x, g.maybe(30, "LEFT "), y, g.joinCondition(x, y), g.condition(x))
}

// forceIndex returns a table with an index hint, and a source that has only the columns of that index.
func (g *generator) forceIndex(x source) (string, source) {
	ix := pick(g, x.indexes)
	columns := filter(x.columns, func(c *column) bool { return mentions(ix.parts, c.name) })
	return fmt.Sprintf("%s FORCE INDEX (%s)", x, ix.name), source{&relation{columns: columns}, x.alias}
}
