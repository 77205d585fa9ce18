package randomschema

import (
	"fmt"
	"math/rand/v2"
	"strconv"
	"strings"

	"github.com/scree-db/scree/tests/lib/sqlgen"
)

// schema is a set of tables with random columns, keys and rows.
type schema struct{ tables []schemaTable }

type schemaTable struct {
	name       string
	columns    []schemaColumn
	primaryKey string
	keys       []string
	rows       [][]string
}

// schemaColumn is a column with its class: integer, decimal, string or time.
type schemaColumn struct {
	name  string
	class byte
	columnKind
}

// columnKind is a column type and a generator of its values.
type columnKind struct {
	ddl   string
	value func(r *rand.Rand) string
	// unindexed types need a prefix length in a key.
	unindexed bool
}

// canonicalWords are distinct under every collation. Case-insensitive columns hold only these, because a server may choose any of
// several equal strings to represent a group.
var canonicalWords = []string{"", "a", "b", "ab", "abc", "z%", "x_y", "zebra", "apple", "10", "-3"}

func integers(low, high int) func(*rand.Rand) string {
	return func(r *rand.Rand) string { return strconv.Itoa(low + r.IntN(high-low+1)) }
}

func pickedFrom(from []string) func(*rand.Rand) string {
	return func(r *rand.Rand) string { return sqlText(from[r.IntN(len(from))]) }
}

func decimals(scale int) func(*rand.Rand) string {
	return func(r *rand.Rand) string {
		digits := fmt.Sprintf("%0*d", scale, r.IntN(4)*25)
		return fmt.Sprintf("%d.%s", r.IntN(20)-5, digits[:scale])
	}
}

func days(format string) func(*rand.Rand) string {
	return func(r *rand.Rand) string {
		return strings.NewReplacer("M", strconv.Itoa(1+r.IntN(3)), "D", strconv.Itoa(10+r.IntN(18)), "H",
			strconv.Itoa(10+r.IntN(3))).Replace(format)
	}
}

var columnKinds = map[byte][]columnKind{
	'i': {
		{ddl: "INT", value: integers(-3, 8)}, {ddl: "BIGINT", value: integers(-3, 8)}, {ddl: "TINYINT", value: integers(-3, 8)},
		{ddl: "SMALLINT", value: integers(0, 9)}, {ddl: "MEDIUMINT", value: integers(-3, 8)}, {ddl: "INT", value: integers(0, 9)},
		{ddl: "BIGINT", value: integers(0, 9)},
	},
	'd': {
		{ddl: "DECIMAL(10,2)", value: decimals(2)}, {ddl: "DECIMAL(20,4)", value: decimals(4)},
		{ddl: "DECIMAL(5,1)", value: decimals(1)},
		{ddl: "DECIMAL(30,10)", value: decimals(3)}, {ddl: "DOUBLE", value: decimals(2)},
	},
	's': {
		{ddl: "VARCHAR(20) COLLATE utf8mb4_bin", value: pickedFrom(someWords)},
		{ddl: "VARCHAR(20) COLLATE utf8mb4_general_ci", value: pickedFrom(canonicalWords)},
		{ddl: "CHAR(8) COLLATE utf8mb4_bin", value: pickedFrom(someWords)},
		{ddl: "CHAR(8) COLLATE utf8mb4_general_ci", value: pickedFrom(canonicalWords)},
		{ddl: "TEXT COLLATE utf8mb4_bin", value: pickedFrom(someWords), unindexed: true},
		{ddl: "VARBINARY(20)", value: pickedFrom(someWords)},
		{ddl: "SET('a','b','ab') COLLATE utf8mb4_bin", value: pickedFrom([]string{"", "a", "b", "a,b"})},
		{ddl: "ENUM('zebra','a','b','apple') COLLATE utf8mb4_bin", value: pickedFrom([]string{"zebra", "a", "b", "apple"})},
	},
	't': {
		{ddl: "DATE", value: days("'2024-0M-D'")}, {ddl: "DATETIME", value: days("'2024-0M-D H:00:00'")},
		{ddl: "DATETIME(3)", value: days("'2024-0M-D H:00:00.250'")},
		{ddl: "TIMESTAMP", value: days("'2024-0M-D H:00:00'")},
	},
}

// newSchema generates tables with few distinct values, so that joins find matches and groups have several rows.
func newSchema(r *rand.Rand, tables, rows int) schema {
	var s schema
	for i := range tables {
		s.tables = append(s.tables, newTable(r, fmt.Sprintf("t%d", i+1), rows))
	}
	return s
}

func newTable(r *rand.Rand, name string, rows int) schemaTable {
	t := schemaTable{name: name}
	for _, class := range []byte(classes) {
		for n := range 1 + r.IntN(3) {
			kinds := columnKinds[class]
			t.columns = append(t.columns, schemaColumn{fmt.Sprintf("%c%d", class, n), class, kinds[r.IntN(len(kinds))]})
		}
	}
	required := t.addKeys(r)
	for id := range rows {
		values := []string{strconv.Itoa(id)}
		for _, c := range t.columns {
			v := c.value(r)
			if c.name != required && r.IntN(6) == 0 {
				v = "NULL"
			}
			values = append(values, v)
		}
		t.rows = append(t.rows, values)
	}
	return t
}

// addKeys adds random primary and secondary keys, and returns the name of a column that must not be NULL. Every table has a unique
// column id, so any key that includes it is unique.
func (t *schemaTable) addKeys(r *rand.Rand) (required string) {
	var parts []string
	for _, c := range t.columns {
		part := c.name
		if c.unindexed || c.class == 's' && !strings.HasPrefix(c.ddl, "ENUM") && !strings.HasPrefix(c.ddl, "SET") &&
			r.IntN(3) == 0 {
			part += "(2)"
		}
		parts = append(parts, part)
	}
	r.Shuffle(len(parts), func(i, j int) { parts[i], parts[j] = parts[j], parts[i] })
	switch r.IntN(4) {
	case 0:
		t.primaryKey = "id"
	case 1:
		required, _, _ = strings.Cut(parts[0], "(")
		t.primaryKey = parts[0] + ", id"
	case 2:
		t.keys = []string{"UNIQUE KEY (id)"}
	}
	for range r.IntN(3) {
		n := 1 + r.IntN(2)
		from := r.IntN(len(parts) - n)
		t.keys = append(t.keys, "KEY ("+strings.Join(parts[from:from+n], ", ")+")")
	}
	return required
}

// Tables returns the tables that the queries read.
func (g *Generator) Tables() (list []sqlgen.Table) {
	for _, t := range g.schema.tables {
		columns := []sqlgen.Column{{Name: "id", Type: "INT NOT NULL"}}
		for _, c := range t.columns {
			columns = append(columns, sqlgen.Column{Name: c.name, Type: c.ddl})
		}
		list = append(list, sqlgen.Table{Name: t.name, Columns: columns, PrimaryKey: t.primaryKey, Indexes: t.keys, Rows: t.rows})
	}
	return list
}

// relation returns the table's columns, qualified by alias if that is not empty.
func (t schemaTable) relation(alias string) relation {
	if alias != "" {
		alias += "."
	}
	rel := relation{map[byte][]string{'i': {alias + "id"}}}
	for _, c := range t.columns {
		rel.columns[c.class] = append(rel.columns[c.class], alias+c.name)
	}
	return rel
}
