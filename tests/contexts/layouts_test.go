package contexts

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"

	"github.com/scree-db/scree/tests/lib/sqlgen"
)

// layout is a physical form of a table that must not change the result of any statement.
type layout struct {
	name string
	// aspect is the property that the layout decides. A table has one layout for each, and they are applied in that order.
	aspect aspect
	apply  func(*physicalTable)
}

type aspect int

const (
	primaryKey aspect = iota
	indexes
	placement
	history
	access
	aspects
)

var layouts = []layout{
	{"key first", primaryKey, func(t *physicalTable) { t.PrimaryKey = "id" }},
	{"key last", primaryKey, keyLast},
	{"composite key", primaryKey, compositeKey},
	{"string key", primaryKey, stringKey},
	{"TIMESTAMP key", primaryKey, timestampKey},
	{"nonclustered key", primaryKey, nonclusteredKey},
	{"no key", primaryKey, noKey},

	{"declared indexes", indexes, declaredIndexes},
	{"no indexes", indexes, noIndexes},
	{"composite indexes", indexes, addIndexes(compositeIndex)},
	{"descending indexes", indexes, addIndexes(descendingIndex)},
	{"unique indexes", indexes, addIndexes(uniqueIndex)},
	{"prefix indexes", indexes, addIndexes(prefixIndex)},
	{"expression indexes", indexes, addIndexes(expressionIndex)},

	{"one region", placement, func(t *physicalTable) { t.Options = "" }},
	{"several regions", placement, severalRegions},
	{"RANGE partitions", placement, partitioned("RANGE (%s) (PARTITION p0 VALUES LESS THAN (1), " +
		"PARTITION p1 VALUES LESS THAN (3), PARTITION p2 VALUES LESS THAN (30), PARTITION p3 VALUES LESS THAN MAXVALUE)")},
	{"LIST partitions", placement, partitioned("LIST (ABS(%s) %% 3) (PARTITION p0 VALUES IN (0, NULL), " +
		"PARTITION p1 VALUES IN (1, 2))")},
	{"HASH partitions", placement, partitioned("HASH (%s) PARTITIONS 3")},
	{"KEY partitions", placement, keyPartitions},
	{"partitions by an instant", placement, instantPartitions},

	{"new", history, func(*physicalTable) {}},
	{"after ALTER TABLE", history, altered},
	{"after a table copy", history, copied},
	{"after ADD SPATIAL INDEX", history, spatiallyIndexed},
	{"after deletes", history, afterDeletes},

	{"statistics", access, func(t *physicalTable) { t.analyze = true }},
	{"no statistics", access, func(*physicalTable) {}},
	{"forced indexes", access, func(t *physicalTable) { t.forced = true }},
	{"columnar replicas", access, func(t *physicalTable) { t.analyze, t.columnar = true, true }},
}

// physicalTable is a generated table under layouts. They may add columns that have defaults.
type physicalTable struct {
	sqlgen.Table
	*rand.Rand
	// data lists the generated columns except id and those of JSON.
	data []sqlgen.Column
	// afterLoad runs when the table has its rows.
	afterLoad []string
	// forcible names indexes for FORCE INDEX.
	forcible []string

	// keyless is set if no key makes id unique, and keyedWithoutID if a unique key lacks id.
	keyless, keyedWithoutID   bool
	unindexed                 bool
	analyze, forced, columnar bool
}

func newPhysicalTable(t sqlgen.Table, r *rand.Rand, chosen []layout) *physicalTable {
	t.Columns, t.Indexes, t.Rows = slices.Clone(t.Columns), slices.Clone(t.Indexes), slices.Clone(t.Rows)
	p := &physicalTable{Table: t, Rand: r}
	p.data = slices.DeleteFunc(slices.Clone(t.Columns[1:]), func(c sqlgen.Column) bool { return c.Type == "JSON" })
	for _, l := range chosen {
		l.apply(p)
	}
	return p
}

// statements creates and fills the table.
func (t *physicalTable) statements() []string {
	return slices.Concat([]string{t.Create(), t.Insert()}, t.afterLoad)
}

// setColumn adds or replaces a column at a position, with a value for each row.
func (t *physicalTable) setColumn(at int, c sqlgen.Column, value func(row int) string) {
	t.removeColumn(c.Name)
	t.Columns = slices.Insert(t.Columns, at, c)
	for i, row := range t.Rows {
		t.Rows[i] = slices.Insert(slices.Clone(row), at, value(i))
	}
}

// removeColumn returns the values of the column, or nil if there is none.
func (t *physicalTable) removeColumn(name string) (values []string) {
	at := slices.IndexFunc(t.Columns, func(c sqlgen.Column) bool { return c.Name == name })
	if at < 0 {
		return nil
	}
	t.Columns = slices.Delete(t.Columns, at, at+1)
	for i, row := range t.Rows {
		values, t.Rows[i] = append(values, row[at]), slices.Delete(slices.Clone(row), at, at+1)
	}
	return values
}

func (t *physicalTable) alter(format string, args ...any) {
	t.afterLoad = append(t.afterLoad, "ALTER TABLE "+t.Name+" "+fmt.Sprintf(format, args...))
}

// pickColumn returns a column of data whose type has one of the prefixes, or any if there are none.
func (t *physicalTable) pickColumn(prefixes ...string) (sqlgen.Column, bool) {
	for _, i := range t.Perm(len(t.data)) {
		c := t.data[i]
		if len(prefixes) == 0 || slices.ContainsFunc(prefixes, func(p string) bool { return strings.HasPrefix(c.Type, p) }) {
			return c, true
		}
	}
	return sqlgen.Column{}, false
}

// integerTypes are those whose values cannot overflow in the expression of an index or a partition.
var integerTypes = []string{"INT", "TINYINT", "SMALLINT", "MEDIUMINT"}

// keyParts returns n distinct columns as parts of a key.
func (t *physicalTable) keyParts(n int) (parts []string) {
	for _, i := range t.Perm(len(t.data))[:n] {
		if c := t.data[i]; strings.HasPrefix(c.Type, "TEXT") {
			parts = append(parts, c.Name+"(9)")
		} else {
			parts = append(parts, c.Name)
		}
	}
	return parts
}

func keyLast(t *physicalTable) {
	t.PrimaryKey = "id"
	t.setColumn(len(t.Columns)-1, t.Columns[0], func(row int) string { return fmt.Sprint(row) })
}

// compositeKey stores the rows in another order than that of id.
func compositeKey(t *physicalTable) {
	t.setColumn(t.IntN(len(t.Columns)), sqlgen.Column{Name: "tenant", Type: "INT NOT NULL DEFAULT 1"},
		func(int) string { return fmt.Sprint(t.IntN(3)) })
	t.PrimaryKey, t.Indexes = "tenant, id", append(t.Indexes, "UNIQUE KEY by_id (id)")
}

func stringKey(t *physicalTable) {
	code := sqlgen.Column{Name: "code", Type: "VARCHAR(12) COLLATE utf8mb4_general_ci AS (CONCAT('K', id)) STORED NOT NULL"}
	t.setColumn(len(t.Columns), code, func(int) string { return "DEFAULT" })
	t.PrimaryKey, t.keyedWithoutID = "code", true
}

// addInstant adds a column whose values all have the same wall-clock time in Berlin, but are two instants.
func (t *physicalTable) addInstant() {
	t.setColumn(1, sqlgen.Column{Name: "instant", Type: "TIMESTAMP NOT NULL DEFAULT '2024-07-01 12:00:00'"},
		func(int) string { return fmt.Sprintf("'2024-10-27 0%d:30:00+00:00'", t.IntN(2)) })
}

func timestampKey(t *physicalTable) {
	t.addInstant()
	t.PrimaryKey, t.Indexes = "id, instant", append(t.Indexes, "UNIQUE KEY by_id (id)")
}

// instantPartitions drops the unique keys, which would have to contain the new column.
func instantPartitions(t *physicalTable) {
	noKey(t)
	t.addInstant()
	t.forcible, t.unindexed, t.Options = nil, true, " PARTITION BY HASH (UNIX_TIMESTAMP(instant)) PARTITIONS 7"
}

func nonclusteredKey(t *physicalTable) {
	t.PrimaryKey, t.Indexes = "", append(t.Indexes, "PRIMARY KEY (id) NONCLUSTERED")
}

func noKey(t *physicalTable) {
	t.PrimaryKey, t.keyless = "", true
	t.Indexes = slices.DeleteFunc(t.Indexes, func(index string) bool { return !isSecondary(index) })
	t.Shuffle(len(t.Rows), func(i, j int) { t.Rows[i], t.Rows[j] = t.Rows[j], t.Rows[i] })
}

// isSecondary reports whether an index can be dropped without admitting duplicates.
func isSecondary(index string) bool { return strings.HasPrefix(index, "KEY ") }

// declaredIndexes keeps the generator's indexes, which are named after their first columns.
func declaredIndexes(t *physicalTable) {
	for _, index := range t.Indexes {
		if parts, ok := strings.CutPrefix(index, "KEY ("); ok {
			t.forcible = append(t.forcible, parts[:strings.IndexAny(parts, " ,()")])
		}
	}
}

func noIndexes(t *physicalTable) {
	t.Indexes, t.unindexed = slices.DeleteFunc(t.Indexes, isSecondary), true
}

// addIndexes adds some indexes of a kind. define returns a format for the index's name, or "" if the table has no suitable column.
func addIndexes(define func(*physicalTable) string) func(*physicalTable) {
	return func(t *physicalTable) {
		for i := range 3 {
			if format := define(t); format != "" {
				name := fmt.Sprint("added_", i)
				t.Indexes, t.forcible = append(t.Indexes, fmt.Sprintf(format, name)), append(t.forcible, name)
			}
		}
	}
}

func compositeIndex(t *physicalTable) string {
	return "KEY %s (" + strings.Join(t.keyParts(1+t.IntN(4)), ", ") + ")"
}

func descendingIndex(t *physicalTable) string {
	parts := t.keyParts(2)
	parts[t.IntN(2)] += " DESC"
	return "KEY %s (" + strings.Join(parts, ", ") + ")"
}

func uniqueIndex(t *physicalTable) string { return "UNIQUE KEY %s (" + t.keyParts(1)[0] + ", id)" }

func prefixIndex(t *physicalTable) string {
	c, ok := t.pickColumn("VARCHAR", "CHAR", "VARBINARY", "TEXT")
	if !ok {
		return ""
	}
	return "KEY %s (" + c.Name + "(1), id)"
}

// expressionIndex indexes one of the expressions that the generators write.
func expressionIndex(t *physicalTable) string {
	c, _ := t.pickColumn(append([]string{"DATE", "VARCHAR", "DECIMAL(8", "DECIMAL(10"}, integerTypes...)...)
	switch {
	case strings.HasPrefix(c.Type, "DATE"):
		return "KEY %s ((DATE(" + c.Name + ")))"
	case strings.HasPrefix(c.Type, "VARCHAR"):
		return "KEY %s ((CONCAT(" + c.Name + ", 'b')))"
	}
	return "KEY %s ((" + c.Name + " + 1))"
}

func severalRegions(t *physicalTable) {
	t.Options = ""
	bounds := fmt.Sprintf("(%d), (%d)", 1+len(t.Rows)/3, 2+len(t.Rows)/2)
	switch t.PrimaryKey {
	case "code":
		bounds = "('K2'), ('K35')"
	case "tenant, id":
		bounds = "(1, 3), (2, 0)"
	case "id, instant":
		bounds = "(3, '2024-01-01'), (9, '2024-01-01')"
	}
	t.afterLoad = append(t.afterLoad, "SPLIT TABLE "+t.Name+" BY "+bounds)
}

// partitionable reports whether a column other than id may partition the table: every unique key must contain that column.
func (t *physicalTable) partitionable() bool {
	return t.keyless && !slices.ContainsFunc(t.Indexes, func(index string) bool { return !isSecondary(index) })
}

// partitioned partitions by an integer.
func partitioned(format string) func(*physicalTable) {
	return func(t *physicalTable) {
		by := "id"
		if c, ok := t.pickColumn(integerTypes...); ok && t.partitionable() {
			by = c.Name
		}
		if t.keyedWithoutID {
			t.PrimaryKey += ", id"
		}
		t.Options = " PARTITION BY " + fmt.Sprintf(format, by)
	}
}

func keyPartitions(t *physicalTable) {
	partitioned("KEY (%s) PARTITIONS 3")(t)
	if c, ok := t.pickColumn("VARCHAR", "CHAR", "DATE", "DECIMAL", "TIMESTAMP"); ok && t.partitionable() {
		t.Options = " PARTITION BY KEY (" + c.Name + ") PARTITIONS 3"
	}
}

// altered stores the rows with a column that is then dropped. Another column and the indexes are added later, and only the rows
// that differ from that column's first default are written again.
func altered(t *physicalTable) {
	t.setColumn(1, sqlgen.Column{Name: "dropped", Type: "VARCHAR(9)"}, func(int) string { return "'dropped'" })
	t.alter("DROP COLUMN dropped")
	later := slices.DeleteFunc(slices.Clone(t.Indexes), func(index string) bool { return !isSecondary(index) })
	t.Indexes = slices.DeleteFunc(t.Indexes, isSecondary)
	c, _ := t.pickColumn()
	if !strings.HasPrefix(c.Type, "TEXT") && !strings.Contains(strings.Join(t.Indexes, "")+t.Options, "("+c.Name) {
		values, idAt := t.removeColumn(c.Name), slices.IndexFunc(t.Columns, func(c sqlgen.Column) bool { return c.Name == "id" })
		t.alter("ADD COLUMN %s %s DEFAULT %s FIRST", c.Name, c.Type, values[0])
		t.alter("ALTER COLUMN %s SET DEFAULT NULL", c.Name)
		ids := map[string][]string{}
		for i, v := range values {
			ids[v] = append(ids[v], t.Rows[i][idAt])
		}
		for _, v := range slices.Compact(slices.Sorted(slices.Values(values))) {
			if v != values[0] {
				t.afterLoad = append(t.afterLoad,
					fmt.Sprintf("UPDATE %s SET %s = %s WHERE id IN (%s)", t.Name, c.Name, v, strings.Join(ids[v], ", ")))
			}
		}
	}
	if len(later) > 0 {
		t.alter("ADD %s", strings.Join(later, ", ADD "))
	}
}

// copied converts a column from text, which copies the table.
func copied(t *physicalTable) {
	t.setColumn(1, sqlgen.Column{Name: "converted", Type: "VARCHAR(9)"}, func(int) string { return "'7'" })
	t.alter("MODIFY converted INT")
}

// spatiallyIndexed adds a column of geometries and its index, unless the table has partitions, which cannot have any.
func spatiallyIndexed(t *physicalTable) {
	if strings.Contains(t.Options, "PARTITION") {
		return
	}
	t.setColumn(1, sqlgen.Column{Name: "place", Type: "GEOMETRY NOT NULL SRID 0 DEFAULT (POINT(0, 0))"},
		func(row int) string {
			return fmt.Sprintf("ST_MakeEnvelope(POINT(%d, %d), POINT(2, 2))", row%5, t.IntN(9)-4)
		})
	t.alter("ADD SPATIAL INDEX by_place (place)")
	t.forcible = append(t.forcible, "by_place")
}

// afterDeletes leaves old versions and tombstones of the rows, and of others behind them.
func afterDeletes(t *physicalTable) {
	t.afterLoad = append(t.afterLoad,
		"UPDATE "+t.Name+" SET id = id + 500", t.Insert(), "DELETE FROM "+t.Name+" WHERE id % 2 = 0", "DELETE FROM "+t.Name, t.Insert())
}
