package sqlgen

import "fmt"

// kind groups the types whose values the generator compares with each other.
type kind int

const (
	exact kind = iota // integers and decimals
	double
	text
	temporal
)

const (
	binPad    = "utf8mb4_bin"
	generalCI = "utf8mb4_general_ci"
	accentCI  = "utf8mb4_0900_ai_ci" // NO PAD
	binary    = "binary"
)

// The domains are small, so that joins match and groups have several rows. DOUBLEs are multiples of 1/4: their sums are exact.
var (
	signedValues   = []string{"-2", "-1", "0", "1", "2", "3"}
	unsignedValues = []string{"0", "1", "2", "3", "7"}
	numberValues   = []string{"-1", "0", "0.5", "1", "1.25", "2", "3"}
	textValues     = []string{"'a'", "'A'", "'a '", "'ä'", "'b'", "'B'", "'b '", "'ab'", "''"}
	dateValues     = []string{"'2024-01-15'", "'2024-03-31'", "'2024-07-01'", "'2024-10-27'"}
	timeValues     = []string{
		"'2024-01-15 00:00:00'", "'2024-01-15 01:00:00'", "'2024-03-31 01:30:00'", "'2024-03-31 03:30:00'",
		"'2024-07-01 00:00:00'", "'2024-07-01 02:00:00'", "'2024-10-27 00:00:00'",
	}
)

// columnDef is a nullable column that every table has.
type columnDef struct {
	name, sqlType string
	kind          kind
	collation     string
	domain        []string
}

var columns = []columnDef{
	{"i", "INT", exact, "", signedValues},
	{"u", "INT UNSIGNED", exact, "", unsignedValues},
	{"w", "INT UNSIGNED", exact, "", unsignedValues},
	{"b", "BIGINT", exact, "", signedValues},
	{"d2", "DECIMAL(8,2)", exact, "", numberValues},
	{"d3", "DECIMAL(20,3)", exact, "", numberValues},
	{"r", "DOUBLE", double, "", append([]string{"-0e0"}, numberValues...)},
	{"sb", "VARCHAR(8) COLLATE " + binPad, text, binPad, textValues},
	{"sg", "VARCHAR(8) COLLATE " + generalCI, text, generalCI, textValues},
	{"sa", "VARCHAR(8) COLLATE " + accentCI, text, accentCI, textValues},
	{"ch", "CHAR(4) COLLATE " + binPad, text, binPad, textValues},
	{"vb", "VARBINARY(8)", text, binary, textValues},
	{"da", "DATE", temporal, "", dateValues},
	{"dt", "DATETIME(3)", temporal, "", timeValues},
	{"ts", "TIMESTAMP", temporal, "", timeValues},
}

// tableDef is a table with the primary key id, and with p3 and p4, which refer to the ids of t3 and t4.
type tableDef struct {
	name    string
	indexes []string
	options string
	rows    int
}

var tables = []tableDef{
	{"t1", []string{
		"KEY (i)", "KEY (sg, u)", "KEY (sa)", "KEY (d2)", "KEY (ts)", "KEY (p3)", "KEY (sb)", "KEY (r)",
		"KEY (w, sa DESC, b)", "KEY (p4, dt, i)", "KEY (u, ts)", "KEY (b, r)", "KEY (r DESC, i)", "KEY (ch, d3 DESC)",
	}, "", 200},
	{"t2", []string{"KEY (u)", "KEY (da)", "KEY (p4 DESC, d2)"}, " PARTITION BY HASH (id) PARTITIONS 3", 50},
	{"t3", nil, "", 12},
	{"t4", nil, "", 5},
}

// Tables generates the tables t1 to t4, from the largest to the smallest. The statements also need [OtherObjects].
func (g *Generator) Tables() (list []Table) {
	defs := []Column{{"id", "INT NOT NULL"}, {"p3", "INT"}, {"p4", "INT"}, {"j", "JSON"}}
	for _, c := range columns {
		defs = append(defs, Column{c.name, c.sqlType + " NULL"})
	}
	for _, def := range tables {
		t := Table{Name: def.name, Columns: defs, PrimaryKey: "id", Indexes: def.indexes, Options: def.options}
		for id := range def.rows {
			t.Rows = append(t.Rows, g.row(id))
		}
		list = append(list, t)
	}
	// Most rows of t4 refer to a row of t3 that refers back to them.
	const p3, p4 = 1, 2
	for id := range 4 {
		list[2].Rows[id][p4], list[3].Rows[id][p3] = fmt.Sprint(id), fmt.Sprint(id)
	}
	return list
}

// OtherObjects returns the statements that create tables of vectors and of geometries, and stored functions.
func OtherObjects() []string {
	return append(append(vectorTable(), spatialTable()...), storedFunctions...)
}

// row generates a row. Some references are NULL, and some dangle.
func (g *Generator) row(id int) []string {
	values := []string{
		fmt.Sprint(id), g.orNull(fmt.Sprint(g.IntN(tables[2].rows + 1))), g.orNull(fmt.Sprint(g.IntN(tables[3].rows + 1))),
		g.orNull(pick(g, "'[]'", "'[1]'", "'[1, 2, 2]'", "'[3, null]'")),
	}
	for _, c := range columns {
		values = append(values, g.orNull(pick(g, c.domain...)))
	}
	return values
}

func (g *Generator) orNull(literal string) string {
	if g.oneIn(8) {
		return "NULL"
	}
	return literal
}

// SmallUpdate returns an UPDATE of a few rows of a large table.
func (g *Generator) SmallUpdate() string {
	c := pick(g, columns...)
	return fmt.Sprintf("UPDATE %s SET %s = %s WHERE id %% 37 = %d",
		pick(g, "t1", "t2"), c.name, g.orNull(pick(g, c.domain...)), g.IntN(37))
}
