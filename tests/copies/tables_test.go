package copies

import (
	"fmt"
	"slices"
	"strings"
)

// column is a column of the workload's model of a table.
type column struct {
	columnType
	name               string
	options            string // what follows the type in the definition
	nullable, optional bool   // optional: an INSERT may omit it
	generated, indexed bool
	refers             bool     // the column of a foreign key
	computed           bool     // a stored generated column reads it
	untrimmed          bool     // a generated column reads it without RTRIM
	zoned              bool     // a stored generated column that depends on the zone of the session that writes it
	used               []string // values that were written, for conditions and duplicates
}

func (c *column) definition() string { return c.name + " " + c.sql + c.options }

// table is the workload's model of a table. It changes only when the server has accepted a statement.
type table struct {
	name       string
	columns    []*column
	indexes    []string
	key        *column // the primary key, if a foreign key can refer to it
	partitions string  // the partitioning clause
}

// newName returns an unused name. Some names need their quotes.
func (w *workload) newName(prefix string) string {
	w.names++
	return fmt.Sprintf("`%s%d%s`", prefix, w.names, pick(w.random, "", "", "", "", "X", " é"))
}

func (w *workload) newColumn(t columnType, nullable bool) *column {
	nullable = nullable || t.family == documents && w.mariaDB // MariaDB fills a NOT NULL column with "", which is not JSON
	nullable = nullable || t.family == vectors                // and so does MySQL
	nullable = nullable || t.family == geometries             // MariaDB fills it with "" too
	c := &column{columnType: t, name: w.newName("c"), nullable: nullable, optional: nullable, options: " NOT NULL"}
	if nullable {
		c.options = pick(w.random, " NULL", "")
	}
	switch {
	case t.now != "" && w.oneIn(3):
		c.options, c.optional = c.options+" DEFAULT "+t.now+pick(w.random, "", " ON UPDATE "+t.now), true
	case !t.large && t.sql != "FLOAT" && w.oneIn(3): // MySQL and MariaDB may cut a FLOAT's default to six digits
		// SHOW CREATE TABLE cannot print characters beyond utf8mb3, and Scree rejects an invalid date as a default.
		c.options, c.optional = c.options+" DEFAULT "+strings.NewReplacer("😀", "a", "02-30", "02-28").Replace(t.value()), true
	case t.family == timestamps && !nullable:
		// Without a default, any ALTER TABLE may add ON UPDATE, by a setting that MySQL does not log. The cluster then stops.
		c.options += " DEFAULT '2001-02-03 04:05:06'"
	}
	if c.optional && w.oneIn(12) {
		c.options += " INVISIBLE"
	}
	return c
}

// newGenerated returns a column that is computed from base.
func (w *workload) newGenerated(base *column) *column {
	t, expr, storage := columnType{family: integers, sql: "INT"}, base.name+" IS NULL", pick(w.random, "VIRTUAL", "STORED")
	zoned := base.family == timestamps && w.zonedColumns
	switch {
	case zoned:
		t, expr, storage = columnType{family: datetimes, sql: "DATETIME(6)"}, base.name, "STORED"
	case base.family == texts || base.family == binaries:
		expr = pick(w.random, "LENGTH", "CHAR_LENGTH") + "(RTRIM(" + base.name + "))" // MariaDB rejects a dependency on CHAR's padding
	case base.family == vectors: // MySQL computes nothing from a vector
		expr = "1"
	case base.family == integers:
		expr = base.name + " % 7"
	}
	t.value = func() string { return "NULL" }
	base.computed = base.computed || storage == "STORED"
	base.untrimmed = base.untrimmed || !strings.Contains(expr, "RTRIM")
	return &column{columnType: t, name: w.newName("g"), generated: true, zoned: zoned, options: " AS (" + expr + ") " + storage}
}

// keyParts returns the parts of an index on up to three of the columns, or "" if those cannot be indexed.
func (w *workload) keyParts(columns []*column) string {
	var parts []string
	for _, i := range w.Perm(len(columns))[:min(len(columns), pick(w.random, 1, 1, 2, 3))] {
		c := columns[i]
		if c.family == documents || c.family == vectors || c.family == geometries {
			continue
		}
		part := c.name
		c.indexed = true
		if c.large || c.size > 1 && w.oneIn(4) {
			part += fmt.Sprintf("(%d)", 1+w.IntN(min(c.size, 20)))
		}
		parts = append(parts, part+pick(w.random, "", "", "", "", " DESC"))
	}
	return strings.Join(parts, ", ")
}

// newTable returns a table and its CREATE TABLE statement.
func (w *workload) newTable() (*table, string) {
	t := &table{name: w.newName("t")}
	keys, partitions := w.addKey(t)
	for range 2 + w.IntN(6) {
		t.columns = append(t.columns, w.newColumn(w.anyType(), !w.oneIn(3)))
	}
	if partitions == "" && w.oneIn(3) { // partitioned tables cannot have geometries
		t.columns = append(t.columns, w.newColumn(w.typeOf(geometries), true))
	}
	if w.oneIn(3) {
		t.columns = append(t.columns, w.newGenerated(t.columns[len(t.columns)-1]))
	}
	if t.partitions = partitions; partitions == "" {
		keys = append(keys, w.addForeignKey(t)...)
	}
	for range w.IntN(3) {
		if name, definition := w.newIndex(t); name != "" {
			t.indexes, keys = append(t.indexes, name), append(keys, definition)
		}
	}
	w.Shuffle(len(t.columns), func(i, j int) { t.columns[i], t.columns[j] = t.columns[j], t.columns[i] })
	var list []string
	for _, c := range t.columns {
		list = append(list, c.definition())
	}
	return t, "CREATE TABLE " + t.name + " (" + strings.Join(append(list, keys...), ", ") + ")" + w.collation().String() + partitions
}

// addKey adds the columns that identify a row, if any. It returns their index and the table's partitioning clause.
func (w *workload) addKey(t *table) (keys []string, partitions string) {
	kind := pick(w.random, "none", "none", "serial", "single", "single", "composite", "unique", "nullable")
	switch kind {
	case "none":
		return nil, ""
	case "serial":
		c := &column{name: w.newName("id"), options: " NOT NULL AUTO_INCREMENT", optional: true}
		c.columnType = columnType{family: integers, sql: "BIGINT", value: func() string { return fmt.Sprint(w.IntN(1000)) }}
		if t.columns = []*column{c}; w.oneIn(2) {
			partitions = fmt.Sprintf(pick(w.random, " PARTITION BY HASH (%s) PARTITIONS 3", " PARTITION BY KEY (%s) PARTITIONS 3",
				" PARTITION BY RANGE (%s) (PARTITION p0 VALUES LESS THAN (500), PARTITION p1 VALUES LESS THAN MAXVALUE)"), c.name)
		} else {
			t.key = c
		}
		return []string{"PRIMARY KEY (" + c.name + ")"}, partitions
	case "single":
		f := pick(w.random, binaries, binaries, texts, family(w.IntN(int(documents))))
		t.columns = []*column{w.newColumn(w.typeOf(f), false)}
		if c := t.columns[0]; !c.large {
			t.key, c.indexed = c, true
			return []string{"PRIMARY KEY (" + c.name + ")"}, ""
		}
	default:
		for range 3 {
			t.columns = append(t.columns, w.newColumn(w.typeOf(family(w.IntN(int(documents)))), kind == "nullable"))
		}
	}
	if kind == "unique" || kind == "nullable" {
		return []string{"UNIQUE KEY " + w.newName("u") + " (" + w.keyParts(t.columns) + ")"}, ""
	}
	return []string{"PRIMARY KEY (" + w.keyParts(t.columns) + ")"}, ""
}

// addForeignKey may add a column that refers to another table, and returns its index and constraint.
func (w *workload) addForeignKey(t *table) []string {
	i := slices.IndexFunc(w.tables, func(parent *table) bool { return parent.key != nil })
	if i < 0 || w.oneIn(2) {
		return nil
	}
	parent, key := w.tables[i], w.tables[i].key
	c := &column{columnType: key.columnType, name: w.newName("r"), options: " NULL", nullable: true, optional: true}
	c.indexed, c.refers = true, true
	c.value = func() string { return pick(w.random, append([]string{"NULL"}, key.used...)...) }
	t.columns = append(t.columns, c)
	return []string{
		"KEY " + w.newName("i") + " (" + c.name + ")",
		fmt.Sprintf("CONSTRAINT %s FOREIGN KEY (%s) REFERENCES %s (%s) ON DELETE %s ON UPDATE %s", w.newName("f"), c.name, parent.name,
			key.name, pick(w.random, "CASCADE", "SET NULL"), pick(w.random, "CASCADE", "SET NULL", "RESTRICT")),
	}
}

// newIndex returns the name and definition of an index, or empty strings.
func (w *workload) newIndex(t *table) (name, definition string) {
	parts := w.keyParts(t.columns)
	if parts == "" {
		return "", ""
	}
	name = w.newName("i")
	if definition = "KEY " + name + " (" + parts + ")"; t.partitions == "" && w.oneIn(4) {
		definition = "UNIQUE " + definition
	}
	return name, definition
}
