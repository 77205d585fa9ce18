package histories

import (
	"fmt"
	"slices"
	"strings"
)

var schemaChanges = []feature[func(*generator)]{
	{"ALTER TABLE", 20, (*generator).alterTable},
	{"CREATE TRIGGER", 4, (*generator).createTrigger},
	{"DROP TRIGGER", 2, func(g *generator) {
		t := g.table()
		tr := pick(g, t.triggers)
		g.define("DROP TRIGGER", "DROP TRIGGER %s", tr.name)
		t.triggers = remove(t.triggers, tr)
	}},
	{"CREATE VIEW", 2, (*generator).createView},
	{"DROP VIEW", 1, (*generator).dropView},
	{"replace a table", 3, (*generator).replaceTable},
	{"TRUNCATE", 1, func(g *generator) { g.define("TRUNCATE", "TRUNCATE TABLE %s", g.table().name) }},
}

func (g *generator) changeSchema() { choose(g, schemaChanges).build(g) }

// alterations return a clause of ALTER TABLE, and a function that records its effect, if it has one on the schema.
var alterations = []feature[func(*generator, *relation) (string, func())]{
	{"ADD COLUMN", 3, func(g *generator, t *relation) (string, func()) { return g.addColumn(t, g.newColumn()) }},
	{"ADD generated column", 3, func(g *generator, t *relation) (string, func()) {
		return g.addColumn(t, g.newGeneratedColumn(t, g.newName("g")))
	}},
	{"DROP COLUMN", 3, func(g *generator, t *relation) (string, func()) {
		c := g.independentColumn(t)
		g.require(!t.isIndexed(c))
		return "DROP COLUMN " + c.name, func() { t.columns = remove(t.columns, c); g.forget(c.name) }
	}},
	{"RENAME COLUMN", 1, func(g *generator, t *relation) (string, func()) {
		c, name := g.independentColumn(t), g.newName("c")
		g.require(!t.isIndexed(c))
		return fmt.Sprintf("RENAME COLUMN %s TO %s", c.name, name), func() { g.forget(c.name); c.name = name }
	}},
	{"MODIFY", 6, func(g *generator, t *relation) (string, func()) {
		c := g.independentColumn(t)
		g.require(c.expression == "" && !c.opaque)
		changed := *c
		changed.columnType = pick(g, filter(columnTypes, func(to *columnType) bool { return convertible(c.columnType, to) }))
		changed.automatic = false
		g.avoid(prefixOfSeveralLevels, g.judged && t.isIndexed(c) && strings.HasSuffix(changed.family, "_as_cs"))
		g.require(!t.inIndexExpression(c))
		return g.modifyColumn(t, c, &changed)
	}},
	{"MODIFY generated column", 5, func(g *generator, t *relation) (string, func()) {
		c := g.independentColumn(t)
		g.require(c.expression != "")
		changed := g.newGeneratedColumn(&relation{columns: t.writable()}, c.name)
		changed.stored = c.stored
		g.require(!t.isIndexed(c) || changed.family == c.family)
		return g.modifyColumn(t, c, changed)
	}},
	{"SET DEFAULT", 1, func(g *generator, t *relation) (string, func()) {
		c := pick(g, filter(t.attributes(), func(c *column) bool { return !c.opaque }))
		return fmt.Sprintf("ALTER COLUMN %s SET DEFAULT %s", c.name, g.hole(c.columnType)), func() { c.hasDefault = true }
	}},
	{"ADD INDEX", 5, func(g *generator, t *relation) (string, func()) {
		ix := g.newIndex(t)
		return "ADD " + ix.definition(), func() { t.indexes = append(t.indexes, ix) }
	}},
	{"DROP INDEX", 2, func(g *generator, t *relation) (string, func()) {
		ix := pick(g, t.indexes)
		return "DROP INDEX " + ix.name, func() { t.indexes = remove(t.indexes, ix); g.forget(ix.name) }
	}},
	{"ADD CHECK", 1, func(g *generator, t *relation) (string, func()) {
		c := pick(g, filter(t.ofFamily(integers), func(c *column) bool { return !c.foreign && !slices.Contains(t.key, c) }))
		ck := check{g.newName("h"), c.name + " <> " + pick(g, smallNumbers)}
		return fmt.Sprintf("ADD CONSTRAINT %s CHECK (%s)", ck.name, ck.condition), func() { t.checks = append(t.checks, ck) }
	}},
	{"ADD FOREIGN KEY", 2, func(g *generator, t *relation) (string, func()) {
		g.require(t.partitioning == nil)
		fk := g.newForeignKey(t)
		columns := join(fk.columns, func(c *column) string { return "ADD COLUMN " + g.columnDefinition(t, c) })
		return columns + ", ADD " + fk.definition(), func() {
			t.columns, t.foreignKeys = append(t.columns, fk.columns...), append(t.foreignKeys, fk)
		}
	}},
	{"DROP FOREIGN KEY", 1, func(g *generator, t *relation) (string, func()) {
		g.require(len(t.foreignKeys) > 0)
		return "DROP FOREIGN KEY " + t.foreignKeys[0].name, func() { t.foreignKeys = t.foreignKeys[1:] }
	}},
	{"change of the primary key", 2, func(g *generator, t *relation) (string, func()) {
		g.require(!g.hasForeignKeys(t) && len(t.key) == 1)
		clause := "DROP INDEX by_id, ADD PRIMARY KEY (id)"
		if t.clustered {
			clause = "DROP PRIMARY KEY, ADD UNIQUE KEY by_id (id)"
		}
		return clause, func() { t.clustered, g.prepared = !t.clustered, nil }
	}},
	{"FORCE", 1, func(*generator, *relation) (string, func()) { return "FORCE", nil }},
	{"PARTITION BY", 2, func(g *generator, t *relation) (string, func()) {
		g.require(!g.hasForeignKeys(t))
		g.avoid(partitionedArrayIndex, slices.ContainsFunc(t.indexes, func(ix index) bool { return strings.Contains(ix.parts, "ARRAY") }))
		g.avoid(partitionedGeometry, len(t.ofFamily(geometries)) > 0)
		var changed relation
		return g.partition(&changed), func() { t.partitioning, g.prepared = changed.partitioning, nil }
	}},
	{"REMOVE PARTITIONING", 1, func(g *generator, t *relation) (string, func()) {
		g.require(t.partitioning != nil)
		return "REMOVE PARTITIONING", func() { t.partitioning, g.prepared = nil, nil }
	}},
	{"change partitions", 4, func(g *generator, t *relation) (string, func()) {
		g.require(t.partitioning != nil)
		return g.oneOf(t.partitioning.reorganize, "TRUNCATE PARTITION p1"), nil
	}},
}

// alterTable sometimes adds a column in the same statement as another alteration.
func (g *generator) alterTable() {
	t := g.tableToCopy()
	var name, clause string
	var record func()
	g.retry(func() {
		f := choose(g, alterations)
		name = f.name
		clause, record = f.build(g, t)
	})
	if !strings.Contains(clause, "PARTITION") && g.percent(25) {
		added, recordAdded := g.addColumn(t, g.newColumn())
		g.define(name, "ALTER TABLE %s %s, %s", t.name, added, clause)
		recordAdded()
	} else {
		g.define(name, "ALTER TABLE %s %s", t.name, clause)
	}
	if record != nil {
		record()
	}
	g.compareContents(t)
}

func (g *generator) tableToCopy() *relation {
	t := g.table()
	g.avoid(copiedInstant, len(t.ofFamily(instants)) > 0 && g.inBerlin())
	return t
}

// replaceTable replaces a table by a copy, as tools for online schema changes do.
func (g *generator) replaceTable() {
	const name = "replace a table"
	t := g.tableToCopy()
	g.require(!g.hasForeignKeys(t) && len(t.triggers) == 0)
	g.define(name, "CREATE TABLE copy LIKE %s; INSERT INTO copy (%s) SELECT %[2]s FROM %[1]s; "+
		"RENAME TABLE %[1]s TO original, copy TO %[1]s; DROP TABLE original", t.name, columnNames(t.writable()))
	g.compareContents(t)
}

func (g *generator) addColumn(t *relation, c *column) (string, func()) {
	g.avoid(partitionedGeometry, t.partitioning != nil && c.family == geometries)
	g.avoid(addedGeometry, g.judged && c.notNull && c.family == geometries)
	position := ""
	if c.expression == "" {
		position = g.oneOf("", " FIRST", " AFTER n")
	}
	return "ADD COLUMN " + g.columnDefinition(t, c) + position, func() { t.columns = append(t.columns, c) }
}

func (g *generator) modifyColumn(t *relation, c, changed *column) (string, func()) {
	return "MODIFY " + g.columnDefinition(t, changed), func() {
		if changed.family != c.family {
			g.forget(c.name)
		}
		*c = *changed
	}
}

// independentColumn returns a column that DDL can change without breaking another object.
func (g *generator) independentColumn(t *relation) *column {
	return pick(g, filter(t.columns, func(c *column) bool {
		return c.name != "n" && !c.foreign && !slices.Contains(t.key, c) && !g.hasDependents(t, c)
	}))
}

// convertible reports whether the values of one type have a meaning in another.
func convertible(from, to *columnType) bool {
	within := func(families ...string) bool {
		return slices.Contains(families, from.family) && slices.Contains(families, to.family)
	}
	return within(integers, decimals) || within(dates, datetimes, timestamps) || from.isText() && to.isText()
}

// forget drops the prepared statements that name an object.
func (g *generator) forget(name string) {
	g.prepared = filter(g.prepared, func(d *draft) bool { return !mentions(d.sql, name) })
}

func remove[T comparable](items []T, item T) []T {
	return filter(items, func(other T) bool { return other != item })
}
