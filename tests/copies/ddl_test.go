package copies

import (
	"slices"
	"strings"
)

func (w *workload) createTable() {
	if t, create := w.newTable(); w.try(create) {
		w.tables = append(w.tables, t)
		for range 4 {
			w.insert(t)
		}
	}
}

// changeSchema runs one DDL statement.
func (w *workload) changeSchema(t *table) {
	pick(w.random, w.addColumn, w.addColumn, w.addColumn, w.modifyColumn, w.modifyColumn, w.modifyColumn, w.renameColumn, w.dropColumn,
		w.addIndex, w.dropIndex, w.alterTable, w.replaceTable)(t)
}

func (w *workload) alter(t *table, change string) bool {
	// The cluster stops if it cannot know whether its source has computed such a column again.
	if !strings.Contains(change, "PARTITION") && slices.ContainsFunc(t.columns, func(c *column) bool { return c.zoned }) {
		change += ", ALGORITHM = COPY"
	}
	return w.try("ALTER TABLE " + t.name + " " + change)
}

func (w *workload) place(t *table) string {
	return pick(w.random, "", "", " FIRST", " AFTER "+pick(w.random, t.columns...).name)
}

func (w *workload) addColumn(t *table) {
	c := w.newColumn(w.anyType(), w.oneIn(2))
	// MySQL has no stored column on one that a foreign key changes. Only MariaDB has generated columns on AUTO_INCREMENT.
	if base := w.writable(t); w.oneIn(8) && !base.refers && !strings.Contains(base.options, "AUTO_INCREMENT") {
		c = w.newGenerated(base)
	}
	if w.alter(t, "ADD COLUMN "+c.definition()+w.place(t)) {
		t.columns = append(t.columns, c)
	}
}

func (w *workload) modifyColumn(t *table) {
	old := w.writable(t)
	f := old.family
	if others := conversions[f]; others != nil && w.oneIn(2) && !old.computed { // else the cluster may stop
		f = pick(w.random, others...)
	}
	c := w.newColumn(w.typeOf(f), old.nullable != w.oneIn(5))
	if f == timestamps { // it stays nullable: servers differ in when they replace NULL by the current time
		c.options, c.nullable = " NULL", true
	}
	if w.oneIn(2) {
		c.name = old.name
	}
	if c.indexed = old.indexed; c.indexed && c.large && !old.large {
		return // the source may keep the index, which Scree rejects without a prefix length
	}
	if old.large && strings.HasPrefix(c.sql, "TINYTEXT") {
		return // servers cut off long values in different ways, and the cluster stops
	}
	if w.mariaDB && old.untrimmed && strings.HasPrefix(c.sql, "CHAR") {
		return // MariaDB rejects a dependency on CHAR's padding
	}
	change := "CHANGE COLUMN " + old.name + " " + c.definition() + w.place(t)
	if f == floats { // in place, MySQL and MariaDB keep the digits that the new type lacks, and the cluster stops
		change += ", ALGORITHM = COPY"
	}
	if c.refers, c.computed, c.untrimmed = old.refers, old.computed, old.untrimmed; w.alter(t, change) {
		*old = *c
	}
}

func (w *workload) renameColumn(t *table) {
	if c, name := pick(w.random, t.columns...), w.newName("c"); w.alter(t, "RENAME COLUMN "+c.name+" TO "+name) {
		c.name = name
	}
}

func (w *workload) dropColumn(t *table) {
	if i := w.IntN(len(t.columns)); len(t.columns) > 3 && w.alter(t, "DROP COLUMN "+t.columns[i].name) {
		t.columns = slices.Delete(t.columns, i, i+1)
	}
}

func (w *workload) addIndex(t *table) {
	if name, definition := w.newIndex(t); name != "" && w.alter(t, "ADD "+definition) {
		t.indexes = append(t.indexes, name)
	}
}

func (w *workload) dropIndex(t *table) {
	if len(t.indexes) > 0 && w.try("DROP INDEX "+t.indexes[0]+" ON "+t.name) {
		t.indexes = t.indexes[1:]
	}
}

func (w *workload) alterTable(t *table) {
	hasMembers := slices.ContainsFunc(t.columns, func(c *column) bool { return c.family == enums || c.family == sets })
	switch {
	case strings.Contains(t.partitions, "BY KEY"): // Scree has another hash function, so its partitions have other rows
		w.alter(t, pick(w.random, "COALESCE PARTITION 1", "REMOVE PARTITIONING"))
	case t.partitions != "":
		w.alter(t, pick(w.random, "TRUNCATE PARTITION p1", "REMOVE PARTITIONING"))
	case w.oneIn(2) && !hasMembers: // MySQL and MariaDB garble the members of ENUM and SET
		w.alter(t, "CONVERT TO"+w.collation().String())
	default:
		w.alter(t, pick(w.random, "DROP PRIMARY KEY", "ADD PRIMARY KEY ("+w.keyParts(writableColumns(t))+")", "FORCE"))
	}
}

// replaceTable renames, copies, empties or drops a table.
func (w *workload) replaceTable(t *table) {
	name := w.newName("t")
	switch w.IntN(5) {
	case 0:
		if w.try("RENAME TABLE " + t.name + " TO " + name) {
			t.name = name
		}
	case 1:
		if w.try("CREATE TABLE " + name + " LIKE " + t.name) {
			list := names(writableColumns(t))
			w.try("INSERT INTO " + name + " (" + list + ") SELECT " + list + " FROM " + t.name)
		}
	case 2:
		// MariaDB logs "?" for the bytes of a binary default that are not text, and the cluster stops.
		columns := slices.DeleteFunc(slices.Clone(writableColumns(t)), func(c *column) bool {
			return w.origin.kind == mariaDB && c.family == binaries && strings.Contains(c.options, "DEFAULT")
		})
		w.try("CREATE TABLE " + name + " AS SELECT " + names(columns) + " FROM " + t.name)
	case 3:
		w.try("TRUNCATE TABLE " + t.name)
	default:
		if w.try("DROP TABLE " + t.name) {
			w.tables = slices.DeleteFunc(w.tables, func(other *table) bool { return other == t })
		}
	}
}
