package sqlgen

import (
	"fmt"
	"strings"
)

// spatialTable has points, segments and triangles around the origin, and a spatial index on them.
func spatialTable() []string {
	rows := make([]string, 60)
	for id := range rows {
		x, y, size := id%9-4, id*5%11-5, 1+id%4
		shape := []string{"POINT(%[1]d %[2]d)", "LINESTRING(%d %d,%d %d)", "POLYGON((%d %d,%d %d,%[1]d %[4]d,%[1]d %[2]d))"}[id%3]
		rows[id] = fmt.Sprintf("(%d, ST_GeomFromText('%s'))", id, fmt.Sprintf(shape, x, y, x+size, y+size))
	}
	return []string{
		"CREATE TABLE places (id INT PRIMARY KEY, g GEOMETRY NOT NULL /*!80003 SRID 0 */, SPATIAL KEY (g))",
		"INSERT INTO places VALUES " + strings.Join(rows, ", "),
	}
}

// shapesInWindow searches the spatial index, also in a correlated subquery and for each branch of an OR.
func (g *Generator) shapesInWindow() relation {
	predicate := func() string {
		x, y := g.IntN(12)-6, g.IntN(12)-6
		window := fmt.Sprintf("ST_GeomFromText('POLYGON((%d %d,%d %[2]d,%[3]d %d,%[1]d %[4]d,%[1]d %[2]d))')",
			x, y, x+1+g.IntN(5), y+1+g.IntN(5))
		return fmt.Sprintf(pick(g, "MBRIntersects(g, %s)", "MBRIntersects(%s, g)", "ST_Intersects(%s, g)"), window)
	}
	where := predicate()
	switch g.IntN(4) {
	case 0:
		where += " OR " + predicate()
	case 1:
		where += " AND (SELECT COUNT(*) FROM places other WHERE MBRIntersects(other.g, places.g)) > 5"
	}
	return project([]value{exactValue("id"), exactValue("ST_AsText(g)")}, source{sql: "places WHERE " + where, rows: 60}, "")
}
