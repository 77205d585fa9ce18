package histories

import (
	"fmt"
	"slices"
	"strings"
)

const createTable = "CREATE TABLE"

func (g *generator) table() *relation { return pick(g, g.tables) }

func (g *generator) createLog() {
	g.log = &relation{name: tableName(0), set: 1}
	for _, name := range []string{"source", "id", "n"} {
		g.log.columns = append(g.log.columns, &column{columnType: bigintType, name: name})
	}
	g.define(createTable, "CREATE TABLE log (source BIGINT, id BIGINT, n BIGINT)")
}

// keyLayouts declare the key of a table that has only the column id so far.
var keyLayouts = []feature[func(*generator, *relation) string]{
	{"primary key", 10, func(_ *generator, t *relation) string { t.clustered = true; return "PRIMARY KEY (id)" }},
	{"composite primary key", 3, func(g *generator, t *relation) string {
		k := &column{columnType: pick(g, keyTypes), name: "k", notNull: true}
		t.columns, t.key, t.clustered = append(t.columns, k), slices.Insert(t.key, g.between(0, 1), k), true
		return "PRIMARY KEY (" + columnNames(t.key) + ")"
	}},
	{"primary key that references a parent", 3, func(g *generator, t *relation) string {
		parent := pick(g, filter(g.tables, func(p *relation) bool { return len(p.key) == 1 && p.partitioning == nil }))
		id, actions := t.key[0], []string{"CASCADE", "CASCADE", "RESTRICT"}
		id.columnType, id.foreign, t.clustered = parent.key[0].columnType, true, true
		t.foreignKeys = []foreignKey{{g.newName("l"), t.key, parent, pick(g, actions), pick(g, actions)}}
		return "PRIMARY KEY (id), " + t.foreignKeys[0].definition()
	}},
	{"unique key alone", 3, func(*generator, *relation) string { return "UNIQUE KEY by_id (id)" }},
}

func (g *generator) createTable() {
	id := &column{columnType: pick(g, []*columnType{intType, intType, bigintType}), name: "id", notNull: true}
	number := len(g.tables) + 1
	t := &relation{name: tableName(number), set: 1 << number, columns: []*column{id}, key: []*column{id}}
	constraints := []string{choose(g, keyLayouts).build(g, t)}
	t.columns = append(t.columns, &column{columnType: intType, name: "n"})
	for range g.between(1, 3) {
		t.columns = append(t.columns, g.newColumn())
	}
	for g.percent(35) {
		g.attempt(func() { t.columns = append(t.columns, g.newGeneratedColumn(t, g.newName("g"))) })
	}
	options := ""
	if len(t.foreignKeys) == 0 && len(t.ofFamily(geometries)) == 0 && g.percent(20) {
		options = " " + g.partition(t)
	}
	for t.partitioning == nil && len(t.foreignKeys) < 2 && g.percent(min(25+30*len(g.tables), 65)) {
		g.attempt(func() {
			fk := g.newForeignKey(t)
			t.columns, t.foreignKeys = append(t.columns, fk.columns...), append(t.foreignKeys, fk)
			constraints = append(constraints, fk.definition())
		})
	}
	for range g.between(0, 3) {
		g.attempt(func() {
			ix := g.newIndex(t)
			t.indexes, constraints = append(t.indexes, ix), append(constraints, ix.definition())
		})
	}
	// The key's columns may be anywhere in the row. A generated column stays behind those that it uses.
	if g.percent(30) {
		t.columns = append(t.columns[1:], id)
	}
	columns := join(t.columns, func(c *column) string { return g.columnDefinition(t, c) })
	g.define(createTable, "CREATE TABLE %s (%s, %s)%s", t.name, columns, strings.Join(constraints, ", "), options)
	g.tables = append(g.tables, t)
}

func (g *generator) newColumn() *column {
	t := pick(g, columnTypes)
	c := &column{columnType: t, name: g.newName("c"), notNull: !t.opaque && g.percent(25) || t == geometryType && g.percent(75)}
	c.automatic = t == timestampType && g.percent(30)
	return c
}

func (g *generator) columnDefinition(t *relation, c *column) string {
	text := c.name + " " + c.sql
	switch {
	case c.expression != "" && c.stored:
		return text + " AS (" + c.expression + ") STORED"
	case c.expression != "":
		return text + " AS (" + c.expression + ") VIRTUAL"
	case slices.Contains(t.key, c):
		return text + " NOT NULL"
	case c.automatic:
		c.hasDefault = true
		if c.notNull {
			text += " NOT"
		}
		return text + " NULL DEFAULT CURRENT_TIMESTAMP ON UPDATE CURRENT_TIMESTAMP"
	case c.notNull && c.family == geometries:
		return text + " NOT NULL DEFAULT (POINT(1, 2))"
	case c.notNull:
		return text + " NOT NULL DEFAULT " + g.hole(c.columnType)
	case !c.opaque && !c.foreign && g.percent(20):
		c.hasDefault = true
		return text + " NULL DEFAULT " + g.hole(c.columnType)
	}
	return text + " NULL"
}

// derivations are the expressions of generated columns and indexes, with their types. They use no column of a foreign key, for
// which MySQL refuses cascades.
var derivations = []feature[func(*generator, *relation) (string, *columnType)]{
	{"generated sum", 4, func(g *generator, t *relation) (string, *columnType) {
		return pick(g, t.ofFamily(integers)).name + " + " + pick(g, t.ofFamily(integers)).name, bigintType
	}},
	{"generated remainder", 3, func(g *generator, t *relation) (string, *columnType) {
		return fmt.Sprintf(g.oneOf("%s %% 5", "NULLIF(%s, 3)", "IFNULL(%s, 0) * 2"), pick(g, t.ofFamily(integers)).name), bigintType
	}},
	{"generated text", 4, func(g *generator, t *relation) (string, *columnType) {
		c := pick(g, t.texts())
		return fmt.Sprintf(g.oneOf("LOWER(%s)", "LEFT(%s, 1)", "REVERSE(%s)"), c.name), c.columnType
	}},
	{"generated length", 1, func(g *generator, t *relation) (string, *columnType) {
		return "CHAR_LENGTH(" + pick(g, t.texts()).name + ")", intType
	}},
	{"generated decimal", 2, func(g *generator, t *relation) (string, *columnType) {
		return pick(g, t.ofFamily(decimals)).name + " * 2", decimalType
	}},
	{"generated month", 2, func(g *generator, t *relation) (string, *columnType) {
		return "MONTH(" + pick(g, t.ofFamily(dates, datetimes)).name + ")", intType
	}},
	{"generated number of JSON", 4, func(g *generator, t *relation) (string, *columnType) {
		return "CAST(" + pick(g, t.ofFamily(documents)).name + "->>'$.k' AS SIGNED)", intType
	}},
	{"generated text of JSON", 4, func(g *generator, t *relation) (string, *columnType) {
		return "CAST(" + pick(g, t.ofFamily(documents)).name + "->>'$.s' AS CHAR(8)) COLLATE utf8mb4_bin", binaryText
	}},
}

func (g *generator) derivation(inputs []*column) (string, *columnType) {
	return choose(g, derivations).build(g, &relation{columns: filter(inputs, func(c *column) bool { return !c.foreign })})
}

func (g *generator) newGeneratedColumn(t *relation, name string) *column {
	c := &column{name: name, stored: g.percent(50)}
	c.expression, c.columnType = g.derivation(t.columns)
	return c
}

func (g *generator) newIndex(t *relation) index {
	ix := index{name: g.newName("i"), unique: g.percent(35)}
	if arrays := t.ofFamily(documents); len(arrays) > 0 && g.percent(40) {
		g.avoid(partitionedArrayIndex, t.partitioning != nil)
		return index{name: ix.name, parts: "(CAST(" + pick(g, arrays).name + "->'$.t' AS UNSIGNED ARRAY))"}
	}
	if shapes := filter(t.ofFamily(geometries), func(c *column) bool { return c.notNull }); len(shapes) > 0 && g.percent(60) {
		return index{name: ix.name, parts: pick(g, shapes).name} // an index on a geometry is spatial
	}
	// No index begins with id, so that a condition on id alone reads the rows in the order of the key.
	columns := some(g, filter(t.comparable(), func(c *column) bool { return c.name != "id" && !c.foreign }), 2)
	ix.parts = join(columns, func(c *column) string {
		part := c.name
		if c.isText() && c.name != "k" && g.percent(25) {
			g.avoid(prefixOfSeveralLevels, g.judged && strings.HasSuffix(c.family, "_as_cs"))
			part += "(2)"
		}
		return part + g.maybe(15, " DESC")
	})
	if g.percent(12) {
		expression, _ := g.derivation(t.writable())
		ix.parts = "(" + expression + ")"
		g.avoid(rankOfExpression, g.judged && ix.unique && (strings.Contains(expression, "IFNULL") || !slices.ContainsFunc(t.columns,
			func(c *column) bool { return !c.notNull && mentions(expression, c.name) })))
	}
	if ix.unique && t.partitioning != nil {
		ix.parts += ", id"
	}
	return ix
}

func (ix index) definition() string {
	if ix.unique {
		return fmt.Sprintf("UNIQUE KEY %s (%s)", ix.name, ix.parts)
	}
	return fmt.Sprintf("KEY %s (%s)", ix.name, ix.parts)
}

var referentialActions = []string{"CASCADE", "CASCADE", "CASCADE", "SET NULL", "SET NULL", "RESTRICT"}

// newForeignKey returns a foreign key of new columns, to the table itself or to an older one.
func (g *generator) newForeignKey(t *relation) foreignKey {
	parents := filter(g.tables, func(p *relation) bool { return p.set < t.set && p.partitioning == nil })
	fk := foreignKey{name: g.newName("l"), parent: t, onDelete: pick(g, referentialActions), onUpdate: pick(g, referentialActions)}
	if g.percent(80) {
		fk.parent = pick(g, parents)
	}
	for _, c := range fk.parent.key {
		g.avoid(cascadedSpelling, c.isText() && fk.onUpdate == "CASCADE")
		fk.columns = append(fk.columns, &column{columnType: c.columnType, name: g.newName("r"), foreign: true})
	}
	return fk
}

func (fk foreignKey) definition() string {
	return fmt.Sprintf("CONSTRAINT %s FOREIGN KEY (%s) REFERENCES %s (%s) ON DELETE %s ON UPDATE %s",
		fk.name, columnNames(fk.columns), fk.parent.name, columnNames(fk.parent.key), fk.onDelete, fk.onUpdate)
}

// condition joins a child with its parent.
func (fk foreignKey) condition(child, parent string) string {
	var equalities []string
	for i, c := range fk.columns {
		equalities = append(equalities, fmt.Sprintf("%s.%s = %s.%s", child, c.name, parent, fk.parent.key[i].name))
	}
	return strings.Join(equalities, " AND ")
}

// partitioning is a way to partition a table by id. Each has the partitions p0 and p1.
type partitioning struct {
	clause     string
	reorganize string // a clause of ALTER TABLE that keeps all rows, and can be repeated
}

var partitionings = []feature[*partitioning]{
	{"HASH partitions", 1, &partitioning{"HASH (id) PARTITIONS 3", "ADD PARTITION PARTITIONS 1"}},
	{"RANGE partitions", 1, &partitioning{
		"RANGE (id) (PARTITION p0 VALUES LESS THAN (4), PARTITION p1 VALUES LESS THAN (9), PARTITION p2 VALUES LESS THAN MAXVALUE)",
		"REORGANIZE PARTITION p0, p1 INTO (PARTITION p0 VALUES LESS THAN (6), PARTITION p1 VALUES LESS THAN (9))"}},
	{"LIST partitions", 1, &partitioning{
		"LIST (id) (PARTITION p0 VALUES IN (1, 3, 5, 7, 9, 11), PARTITION p1 VALUES IN (2, 4, 6, 8, 10, 12))",
		"REORGANIZE PARTITION p0, p1 INTO (PARTITION p0 VALUES IN (1, 2, 3, 10, 11, 12), PARTITION p1 VALUES IN (4, 5, 6, 7, 8, 9))"}},
}

func (g *generator) partition(t *relation) string {
	t.partitioning = choose(g, partitionings).build
	return "PARTITION BY " + t.partitioning.clause
}
