package sqlgen

import (
	"fmt"
	"strings"
)

// vectorTable has points in a plane. It is so small that a search of its index reads all of it, and is exact.
func vectorTable() []string {
	rows := make([]string, 90)
	for id := range rows {
		rows[id] = fmt.Sprintf("(%d, %d, %d, TO_VECTOR('[%[2]d,%[3]d]'))", id, id%7, id*5%11)
	}
	return []string{
		"CREATE TABLE points (id INT PRIMARY KEY, x INT, y INT, e VECTOR(2) /*T! , VECTOR INDEX (e) */)",
		"INSERT INTO points VALUES " + strings.Join(rows, ", "),
	}
}

// nearestPoints orders by the distance to a point.
func (g *Generator) nearestPoints() relation {
	x, y, limit := g.IntN(7), g.IntN(11), 1+g.IntN(6)
	from := source{sql: "points" + pick(g, "", " WHERE id % 3 = 1", " WHERE y > 8", " WHERE x IN (SELECT i FROM t3)"), rows: limit}
	by := func(distance string) relation {
		return project([]value{exactValue("id")}, from, fmt.Sprintf(" ORDER BY "+distance+", id LIMIT %d", x, y, limit))
	}
	r := by("VEC_L2_DISTANCE(e, '[%d,%d]')")
	r.forOracle, r.ordered = by("POW(x - %d, 2) + POW(y - %d, 2)").sql, true
	return r
}
