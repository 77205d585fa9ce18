package corner

import (
	"fmt"
	"slices"
	"strings"

	"github.com/scree-db/scree/tests/lib/sqlgen"
)

// indexedColumns is the number of columns of IndexedTable that have an index.
const indexedColumns = 8

// IndexedTable returns the table under the name t1, with indexes on random columns. Statement reads and changes it. Its zero dates
// need an empty sql_mode.
func (g *Generator) IndexedTable() sqlgen.Table {
	t := sqlgen.Table{Name: "t1", Columns: []sqlgen.Column{{Name: "id", Type: "INT NOT NULL"}}, PrimaryKey: "id"}
	for _, c := range columns {
		t.Columns = append(t.Columns, sqlgen.Column{Name: c.name, Type: c.definition})
	}
	cells := NewTable()
	for row := range Rows {
		values := []string{fmt.Sprint(row)}
		for i := range columns {
			values = append(values, cells[i][row])
		}
		t.Rows = append(t.Rows, values)
	}
	for len(g.indexed) < indexedColumns {
		if c := g.sortable(); c.name != "c_tx" && !slices.ContainsFunc(g.indexed, func(o column) bool { return o.name == c.name }) {
			g.indexed, t.Indexes = append(g.indexed, c), append(t.Indexes, "KEY ("+c.name+")")
		}
	}
	return t
}

// sortable returns any column but that of JSON, which is the last.
func (g *Generator) sortable() column { return columns[g.r.IntN(len(columns)-1)] }

func (g *Generator) oneOf(list ...string) string { return list[g.r.IntN(len(list))] }

// comparison compares a column with constants, which are often of another class.
func (g *Generator) comparison(c column) string {
	constant := func() string {
		if g.r.IntN(2) == 0 {
			return literal(c.class, c.values[g.r.IntN(len(c.values))])
		}
		return g.literal(g.classOf("A"))
	}
	return c.name + g.oneOf(" "+g.oneOf("=", "=", "<=>", "<>", "<", "<=", ">", ">=")+" "+constant(),
		" IN ("+constant()+", "+constant()+")", " BETWEEN "+constant()+" AND "+constant())
}

// deterministicExpression avoids RAND, whose values depend on the order of the rows even with a seed.
func (g *Generator) deterministicExpression() string {
	for {
		if e := g.Expression(Templates[g.r.IntN(len(Templates))], g.r.IntN(2)); !strings.Contains(e, "RAND(") {
			return e
		}
	}
}

// Statement generates a query or a change of IndexedTable. Its result is deterministic while the session's timestamp is fixed, but
// it may fail, such as by an overflow.
func (g *Generator) Statement() sqlgen.Statement {
	c := g.indexed[g.r.IntN(len(g.indexed))]
	if g.r.IntN(4) == 0 {
		c = g.sortable()
	}
	e := g.deterministicExpression()
	first := g.r.IntN(Rows)
	some := fmt.Sprintf(" WHERE id BETWEEN %d AND %d", first, first+5)
	s := sqlgen.Statement{Shape: "corner values"}
	switch g.r.IntN(12) {
	case 0, 1:
		s.Query = "SELECT id AS c0, " + c.name + " AS c1 FROM t1 x1 WHERE " + g.comparison(c)
	case 2:
		s.Query = "SELECT id AS c0 FROM t1 x1 WHERE " + e
	case 3:
		s.Query = "SELECT MIN(id) AS c0, COUNT(*) AS c1 FROM t1 x1 GROUP BY " + c.name
	case 4:
		direction := g.oneOf("", " DESC")
		s.Query, s.Ordered = fmt.Sprintf("SELECT id AS c0, %s AS c1 FROM t1 x1 ORDER BY %[1]s%s, id%[2]s LIMIT %d",
			c.name, direction, 1+g.r.IntN(20)), true
	case 5:
		s.Query = fmt.Sprintf("SELECT x1.id AS c0, x2.id AS c1 FROM t1 x1 JOIN t1 x2 ON x1.%s = x2.%s WHERE x1.id = %d",
			g.oneOf(c.name, g.sortable().name, g.sortable().name), c.name, first)
	case 6:
		s.Change = g.oneOf("UPDATE t1 x1 SET "+c.name+" = "+e+some, "DELETE FROM t1 x1 WHERE "+g.comparison(c))
		s.Query = "SELECT id AS c0, " + c.name + " AS c1 FROM t1 x1"
	default:
		s.Query = "SELECT id AS c0, " + e + " AS c1 FROM t1 x1" + some
	}
	return s
}
