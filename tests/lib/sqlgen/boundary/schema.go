package boundary

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/scree-db/scree/tests/lib/sqlgen"
)

// column is a column that every table has.
type column struct {
	columnType
	name string
	// position maps the place of a row in its table, from 0 to 1, to a place in the domain. A negative one is NULL.
	position func(at float64) float64
	notNull  bool
	fixed    bool // a key contains it, so it is not changed or dropped
}

type table struct {
	sqlgen.Table
	rows   int // the initial number, with the ids from 0
	nextID int
}

const permanentColumns = 3

// theme is the subset of the features from which most columns of a schema are drawn.
type theme struct {
	families      []func(*Generator, int) columnType
	collations    []string
	cardinalities []int
	nullShares    []float64
}

// mostly returns a list from which a few of the elements are drawn nearly always.
func mostly[T any](all []T, few ...T) []T {
	return slices.Concat(all, slices.Repeat(few, 5*len(all)/len(few)))
}

// drawTheme cycles through families and collations, so that any 20 consecutive seeds have each combination.
func (g *Generator) drawTheme(seed uint64, rows int) theme {
	families := [][]func(*Generator, int) columnType{typeFamilies[:2], typeFamilies, typeFamilies[:3], sample(g, typeFamilies, 3)}
	usual := [][]string{{"utf8mb4_bin"}, {"utf8mb4_0900_ai_ci"}, {"binary", "utf8mb4_0900_bin"}, {pick(g, collations...)}, collations}
	cardinalities := []int{1, 2, 3, 3, 6, 6, 20, 70, rows / 2, 2 * rows}
	return theme{
		families:      mostly(typeFamilies, families[seed%4]...),
		collations:    mostly(collations, usual[seed%5]...),
		cardinalities: mostly(cardinalities, sample(g, cardinalities, 4)...),
		nullShares:    mostly([]float64{0, 0.02, 0.15, 0.6}, pick(g, 0, 0, 0.02, 0.15)),
	}
}

// drawSchema draws up to 16 columns. The first ones have the first three families, and are never dropped.
func (g *Generator) drawSchema(rows int) {
	for i := range g.between(10, 16) {
		family := pick(g, g.theme.families...)
		if i < permanentColumns {
			family = typeFamilies[i]
		}
		g.columns = append(g.columns, g.drawColumn(family))
	}
	for i, size := range []int{rows, g.between(12, 60), g.between(1, 6)} {
		g.tables = append(g.tables, g.drawTable([]string{"large", "medium", "tiny"}[i], size))
	}
}

func (g *Generator) drawColumn(family func(*Generator, int) columnType) *column {
	g.added++
	c := &column{name: "v" + strconv.Itoa(g.added), columnType: family(g, pick(g, g.theme.cardinalities...))}
	turn := pick(g, 0.05, 0.5, 0.9)
	after := func(before float64) func(float64) float64 {
		return func(at float64) float64 {
			if at < turn {
				return before * g.r.Float64()
			}
			return g.r.Float64()
		}
	}
	uniform := func(float64) float64 { return g.r.Float64() }
	values := pick(g, uniform, uniform, uniform,
		func(at float64) float64 { return at }, func(at float64) float64 { return 1 - at },
		func(float64) float64 { return g.r.Float64() * g.r.Float64() * g.r.Float64() },
		func(at float64) float64 { return after(0)(1 - at) }, after(0), after(0.4))
	c.position, c.notNull = values, g.oneIn(3)
	if nulls := pick(g, g.theme.nullShares...); !c.notNull {
		from := pick(g, 0, 0, turn)
		c.position = func(at float64) float64 {
			if at >= from && g.r.Float64() < nulls {
				return -1
			}
			return values(at)
		}
	}
	return c
}

func (c *column) valueAt(at float64) string {
	position := c.position(at)
	if position < 0 {
		return "NULL"
	}
	return c.domain[min(int(position*float64(len(c.domain))), len(c.domain)-1)]
}

func (c *column) definition() string {
	if c.notNull {
		return c.sql + " NOT NULL"
	}
	return c.sql + " NULL"
}

func (g *Generator) drawTable(name string, rows int) *table {
	t := &table{rows: rows, nextID: rows, Table: sqlgen.Table{Name: name, PrimaryKey: "id"}}
	t.Columns = []sqlgen.Column{{Name: "id", Type: "INT NOT NULL"}}
	for _, c := range g.columns {
		t.Columns = append(t.Columns, sqlgen.Column{Name: c.name, Type: c.definition()})
	}
	t.Rows = g.drawRows(rows)
	keys := func(n int) (names []string) {
		for _, c := range sample(g, g.columns, n) {
			if !c.unindexed {
				c.fixed, names = true, append(names, c.name+pick(g, "", "", "", " DESC"))
			}
		}
		return names
	}
	switch lead := pick(g, g.columns...); g.r.IntN(8) {
	case 0:
		t.PrimaryKey, t.Indexes = "", []string{"UNIQUE KEY (id)"}
	case 1, 2:
		if lead.notNull && !lead.unindexed && lead.class != double {
			t.PrimaryKey, lead.fixed = lead.name+", id", true
		}
	case 3:
		t.Options = " PARTITION BY HASH (id) PARTITIONS 3"
	}
	for range g.r.IntN(3) {
		if parts := keys(g.between(1, 3)); parts != nil {
			t.Indexes = append(t.Indexes, fmt.Sprintf("KEY k%d (%s)", len(t.Indexes), strings.Join(parts, ", ")))
		}
	}
	return t
}

// drawRows returns rows of which some copy an earlier one, except in at most one column. Keys that are nearly equal show whether
// a table of keys loses a bit.
func (g *Generator) drawRows(n int) (rows [][]string) {
	copies := pick(g, 0, 0.1, 0.3, 0.6)
	for id := range n {
		row := g.row(id, float64(id)/float64(n))
		earlier := rows[max(id-pick(g, 1, n), 0):]
		if len(g.tables) > 0 { // let wide keys match in joins
			earlier, copies = g.tables[0].Rows, 0.6
		}
		if len(earlier) > 0 && g.r.Float64() < copies {
			differing := g.between(1, len(g.columns))
			for i, literal := range pick(g, earlier...) {
				if i > 0 && i != differing {
					row[i] = literal
				}
			}
		}
		rows = append(rows, row)
	}
	return rows
}

func (g *Generator) row(id int, at float64) []string {
	values := []string{strconv.Itoa(id)}
	for _, c := range g.columns {
		values = append(values, c.valueAt(at))
	}
	return values
}

// Tables returns the tables with their initial columns and rows.
func (g *Generator) Tables() (list []sqlgen.Table) {
	for _, t := range g.tables {
		list = append(list, t.Table)
	}
	return list
}

// Splits returns statements that divide tables into regions. A small table may get a region for each row.
func (g *Generator) Splits() (list []string) {
	for _, t := range g.tables {
		regions := pick(g, 1, 2, 5, t.rows)
		if regions > 16 {
			regions = 3
		}
		if regions = min(regions, t.rows); regions < 2 || t.PrimaryKey != "id" || t.Options != "" {
			continue
		}
		points := make([]string, regions-1)
		for i := range points {
			points[i] = fmt.Sprintf("(%d)", (i+1)*t.rows/regions)
		}
		list = append(list, "SPLIT TABLE "+t.Name+" BY "+strings.Join(points, ", "))
	}
	return list
}

// Changes returns statements that change rows or columns. They must run, because later queries depend on them.
func (g *Generator) Changes() (list []string) {
	alter := func(clause string) []string {
		for _, t := range g.tables {
			list = append(list, "ALTER TABLE "+t.Name+" "+clause)
		}
		return list
	}
	at := g.r.IntN(len(g.columns))
	switch c, kind := g.columns[at], g.r.IntN(12); {
	case kind == 0:
		c = g.drawColumn(pick(g, typeFamilies...))
		c.notNull = c.notNull && !c.unindexed
		g.columns = append(g.columns, c)
		if c.unindexed {
			return alter("ADD " + c.name + " " + c.definition())
		}
		return alter("ADD " + c.name + " " + c.definition() + " DEFAULT " + pick(g, c.domain...))
	case kind == 1 && !c.fixed && at >= permanentColumns:
		g.columns = slices.Delete(g.columns, at, at+1)
		return alter("DROP " + c.name)
	case kind == 2 && !c.fixed:
		c.sql = strings.NewReplacer("TINYINT", "INT", "SMALLINT", "BIGINT", "DATETIME(3)", "DATETIME(6)", "FLOAT", "DOUBLE",
			"DECIMAL(18,", "DECIMAL(24,", "DECIMAL(38,", "DECIMAL(42,", "utf8mb4_general_ci", "utf8mb4_bin").Replace(c.sql)
		c.collation, c.notNull = strings.ReplaceAll(c.collation, "utf8mb4_general_ci", "utf8mb4_bin"), false
		return alter("MODIFY " + c.name + " " + c.definition())
	case kind == 4 && !c.unindexed:
		c.fixed = true
		return alter("ADD KEY (" + c.name + pick(g, "", " DESC") + ")")
	case kind == 3:
		return []string{sqlgen.Analyze(g.Tables())}
	}
	return repeat(g.between(1, 3), func() string { return g.rowChange(g.tables[pick(g, 0, 0, 0, 1, 2)]) })
}

// rowChange returns an UPDATE, DELETE or INSERT of scattered or adjacent rows.
func (g *Generator) rowChange(t *table) string {
	first := g.r.IntN(t.rows)
	where := pick(g, fmt.Sprintf(" WHERE id %% 41 = %d", first%41), fmt.Sprintf(" WHERE id = %d", first),
		fmt.Sprintf(" WHERE id BETWEEN %d AND %d", first, first+t.rows/pick(g, 6, 30)))
	switch c := pick(g, g.columns...); g.r.IntN(5) {
	case 0:
		if t.rows > 10 {
			return "DELETE FROM " + t.Name + where
		}
	case 1, 2, 3:
		return "UPDATE " + t.Name + " SET " + c.name + " = " + c.valueAt(g.r.Float64()) + where
	}
	rows := repeat(g.between(1, 1+min(t.rows/10, 40)), func() string {
		t.nextID++
		return "(" + strings.Join(g.row(pick(g, t.nextID, t.nextID, -t.nextID), g.r.Float64()), ", ") + ")"
	})
	return "INSERT INTO " + t.Name + " VALUES " + strings.Join(rows, ", ")
}
