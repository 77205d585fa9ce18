package histories

import (
	"fmt"
	"slices"
	"strings"
)

const deleteInKeyOrder = "DELETE in key order"

type changeForm = feature[func(*generator, source) *draft]

// changes are the forms of DML on a table or an updatable view.
var changes = []changeForm{
	{"INSERT", 10, func(g *generator, t source) *draft { return g.insertValues("INSERT", t, g.between(1, 2)) }},
	{"INSERT IGNORE", 6, func(g *generator, t source) *draft { return g.insertValues("INSERT IGNORE", t, g.between(1, 4)) }},
	{"REPLACE", 7, func(g *generator, t source) *draft { return g.insertValues("REPLACE", t, g.between(1, 3)) }},
	{"upsert", 10, func(g *generator, t source) *draft {
		return g.onDuplicateKey(g.insertValues("INSERT"+g.maybe(15, " IGNORE"), t, g.between(1, 3)), t)
	}},
	{"INSERT SELECT", 7, func(g *generator, t source) *draft {
		return g.insertSelect(g.oneOf("INSERT", "INSERT IGNORE", "INSERT IGNORE", "REPLACE"), t)
	}},
	{"upsert from a query", 2, func(g *generator, t source) *draft { return g.onDuplicateKey(g.insertSelect("INSERT", t), t) }},
	{"INSERT of an aggregate", 2, func(g *generator, _ source) *draft {
		y := source{g.readable(), "y"}
		rows := fmt.Sprintf("SELECT 0, COUNT(*), SUM(%s) FROM %s WHERE %s", g.integer(y), y, g.condition(y))
		return &draft{sql: "INSERT INTO log " + rows, targets: g.log.set, sources: rows}
	}},

	{"UPDATE by key", 12, func(g *generator, t source) *draft { return g.update(t, g.keyCondition(t)) }},
	{"UPDATE in key order", 8, func(g *generator, t source) *draft { return g.update(t, g.keyRange(t)) }},
	{"UPDATE in order", 8, func(g *generator, t source) *draft { return g.update(t, g.condition(t)+g.orderAndLimit(t)) }},
	{"UPDATE", 8, func(g *generator, t source) *draft { return inAnyOrder(g.update(t, g.condition(t))) }},
	{"UPDATE with a subquery", 4, func(g *generator, t source) *draft { return g.withSubquery(t, g.update) }},
	{"UPDATE to a subquery", 3, func(g *generator, t source) *draft {
		y := g.other(t)
		value := fmt.Sprintf("(SELECT SUM(%s) %% 12 + 1 FROM %s WHERE %s)", g.integer(y), y, g.joinCondition(t, y))
		return &draft{sql: fmt.Sprintf("UPDATE %s SET n = %s WHERE %s%s", t, value, g.condition(t), orderByKey(t.relation)),
			targets: t.set, sources: y.name, assigned: t.named("n")}
	}},
	{"joined UPDATE", 6, (*generator).joinedUpdate},

	{"DELETE by key", 6, func(g *generator, t source) *draft { return g.delete(t, g.keyCondition(t)) }},
	{deleteInKeyOrder, 3, func(g *generator, t source) *draft {
		return g.delete(t, g.keyRange(t)+g.maybe(30, " ORDER BY id LIMIT 2"))
	}},
	{"DELETE in order", 3, func(g *generator, t source) *draft { return g.delete(t, g.condition(t)+g.orderAndLimit(t)) }},
	{"DELETE", 2, func(g *generator, t source) *draft { return inAnyOrder(g.delete(t, g.condition(t))) }},
	{"DELETE with a subquery", 2, func(g *generator, t source) *draft { return g.withSubquery(t, g.delete) }},
	{"joined DELETE", 3, (*generator).joinedDelete},

	{"CALL", 3, func(g *generator, _ source) *draft {
		return &draft{kind: command, sql: "CALL " + g.call(procedure, g.hole(intType))}
	}},
	{"SELECT of a function that writes", 3, func(g *generator, _ source) *draft {
		return &draft{kind: query, sql: "SELECT " + g.call(writingFunction, g.hole(intType))}
	}},
}

var changeTargets = []feature[func(*generator) *relation]{
	{"change of a table", 9, (*generator).table},
	{"change through a view", 1, func(g *generator) *relation {
		return pick(g, filter(g.views, func(v *relation) bool { return v.set != 0 }))
	}},
}

func (g *generator) change() *draft { return g.changeOf(choose(g, changeTargets).build(g), changes) }

// changesNamed returns the forms of DML whose names contain a text.
func changesNamed(text string) []changeForm {
	return filter(changes, func(f changeForm) bool { return strings.Contains(f.name, text) })
}

func (g *generator) changeOf(t *relation, forms []changeForm) *draft {
	f := choose(g, forms)
	d := f.build(g, unaliased(t))
	d.feature = f.name
	return d
}

// populate tries to insert a row for many of the keys.
func (g *generator) populate(t *relation) {
	d := g.insertValues("INSERT IGNORE", unaliased(t), 10)
	d.feature = "populate"
	g.submit(d, false)
}

// other returns a table or view to read, which does not use the target's table.
func (g *generator) other(target source) source {
	return source{pick(g, filter(slices.Concat(g.tables, g.views), func(r *relation) bool {
		return !g.usageOf(r.name).named.overlaps(target.set) && !r.folded
	})), "y"}
}

func inAnyOrder(d *draft) *draft {
	d.anyOrder = true
	return d
}

// keyRange is a condition that both servers evaluate by scanning the primary key.
func (g *generator) keyRange(t source) string {
	g.require(t.clustered && len(t.key) == 1 && t.partitioning == nil)
	return fmt.Sprintf(g.oneOf("id < %s", "id >= %s", "id BETWEEN %s AND %[1]s", "id IN (%s, %[1]s, %[1]s)"), g.hole(intType))
}

func (g *generator) orderAndLimit(t source) string {
	return g.totalOrder(t) + g.maybe(50, fmt.Sprint(" LIMIT ", g.between(1, 4)))
}

func (g *generator) insertedColumns(t source) []*column {
	return filter(t.writable(), func(c *column) bool { return slices.Contains(t.key, c) || g.percent(85) })
}

func insert(verb string, t source, columns []*column, rows string) *draft {
	return &draft{sql: fmt.Sprintf("%s INTO %s (%s) %s", verb, t, columnNames(columns), rows),
		targets: t.set, inserts: true, deletes: verb == "REPLACE"}
}

func (g *generator) insertValues(verb string, t source, count int) *draft {
	columns := g.insertedColumns(t)
	rows := slices.Repeat([]string{"(" + join(columns, g.value) + ")"}, count)
	return insert(verb, t, columns, "VALUES "+strings.Join(rows, ", "))
}

func (g *generator) insertSelect(verb string, t source) *draft {
	y, columns := source{pick(g, slices.Concat(g.tables, g.views)), "y"}, g.insertedColumns(t)
	values := join(columns, func(c *column) string { return g.assignedValue(y, c) })
	d := insert(verb, t, columns, fmt.Sprintf("SELECT %s FROM %s WHERE %s%s", values, y, g.condition(y), g.orderAndLimit(y)))
	d.sources = y.name
	return d
}

func (g *generator) onDuplicateKey(d *draft, t source) *draft {
	d.assigned = g.assignedColumns(t)
	d.sql += " ON DUPLICATE KEY UPDATE " + join(d.assigned, func(c *column) string {
		if !c.opaque && g.percent(40) {
			return fmt.Sprintf("%s = VALUES(%[1]s)", t.ref(c))
		}
		return t.ref(c) + " = " + g.assignedValue(t.writableOnly(), c)
	})
	return d
}

func (g *generator) assignedColumns(t source) []*column {
	if g.percent(25) {
		return some(g, t.writable(), 2)
	}
	return some(g, t.attributes(), 2)
}

func (g *generator) update(t source, selection string) *draft {
	g.avoid(sortByVirtualColumn, sortsByVirtualColumn(t, selection))
	d := &draft{targets: t.set, assigned: g.assignedColumns(t)}
	assignments := join(d.assigned, func(c *column) string {
		if g.percent(4) && !slices.Contains(t.key, c) {
			return c.name + " = DEFAULT"
		}
		return c.name + " = " + g.assignedValue(t.writableOnly(), c)
	})
	d.sql = fmt.Sprintf("UPDATE %s%s SET %s WHERE %s", g.maybe(20, "IGNORE "), t, assignments, selection)
	return d
}

func (g *generator) delete(t source, selection string) *draft {
	g.avoid(sortByVirtualColumn, sortsByVirtualColumn(t, selection))
	return &draft{sql: fmt.Sprintf("DELETE %sFROM %s WHERE %s", g.maybe(20, "IGNORE "), t, selection), targets: t.set, deletes: true}
}

func (g *generator) withSubquery(t source, form func(source, string) *draft) *draft {
	y := g.other(t)
	var d *draft
	if g.percent(50) {
		d = form(t, g.subquery(t, y)+g.orderAndLimit(t))
	} else {
		d = inAnyOrder(form(t, g.subquery(t, y)))
	}
	d.sources = y.name
	return d
}

// joinedUpdate takes values from the other table only if at most one of its rows matches.
func (g *generator) joinedUpdate(t source) *draft {
	x, y, c := source{t.relation, "x"}, g.other(t), pick(g, t.attributes())
	d := &draft{targets: t.set, sources: y.name, assigned: []*column{c}, anyOrder: true}
	on, assignments := g.joinCondition(x, y), x.ref(c)+" = "+g.value(c)
	switch {
	case len(y.key) == 1 && g.percent(60):
		on, assignments = g.integer(x)+" = y.id", x.ref(c)+" = "+g.assignedValue(y, c)
		g.avoid(nullFromJoin, g.judged && c.notNull && strings.Contains(assignments, "y."))
	case y.query == "" && g.percent(50):
		second := pick(g, y.attributes())
		d.targets, d.assigned = d.targets|y.set, append(d.assigned, second)
		assignments += ", " + y.ref(second) + " = " + g.value(second)
	}
	g.avoid(automaticColumnInTrigger, g.judged && slices.ContainsFunc(g.tablesOf(d.targets), func(t *relation) bool {
		return t.hasAutomaticColumn() && t.assignsInTrigger()
	}))
	g.avoid(joinOnGeneratedColumn, g.judged && slices.ContainsFunc(slices.Concat(x.columns, y.columns), func(c *column) bool {
		return mentions(on, c.name) && slices.ContainsFunc(d.assigned, func(a *column) bool { return mentions(c.expression, a.name) })
	}))
	g.avoid(indexUnderUpdate, g.judged && slices.ContainsFunc(g.tablesOf(d.targets), func(t *relation) bool {
		return t.indexesDerivedFrom(d.assigned)
	}))
	d.sql = fmt.Sprintf("UPDATE %s %sJOIN %s ON %s SET %s WHERE %s", x, g.maybe(20, "LEFT "), y, on, assignments, g.condition(x))
	return d
}

func (g *generator) joinedDelete(t source) *draft {
	x, y := source{t.relation, "x"}, g.other(t)
	d, targets := &draft{targets: t.set, sources: y.name, deletes: true, anyOrder: true}, "x"
	if y.query == "" && g.percent(30) {
		d.targets, targets = d.targets|y.set, "x, y"
	}
	outer, on, where := g.maybe(20, "LEFT "), g.joinCondition(x, y), g.condition(pick(g, []source{x, y}))
	g.avoid(antiJoinOfView, g.judged && outer != "" && g.isJoinedOrPartitioned(y) && strings.Contains(where, " IS NULL"))
	d.sql = fmt.Sprintf("DELETE %s FROM %s %sJOIN %s ON %s WHERE %s", targets, x, outer, y, on, where)
	return d
}
