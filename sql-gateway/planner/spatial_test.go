package planner

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// A spatial index serves the predicates that need an intersection, for the columns whose keys bound their shapes.
func TestSpatialIndexIsChosen(t *testing.T) {
	w := newWorld(t)
	w.ddl("CREATE TABLE t (id INT PRIMARY KEY, g GEOMETRY NOT NULL SRID 0, p POINT NOT NULL SRID 4326, " +
		"area POLYGON NOT NULL SRID 4326, SPATIAL KEY (g), SPATIAL KEY (p), SPATIAL KEY (area))")
	w.rows["t"] = 1e6
	for condition, searches := range map[string]int{
		"MBRContains(POINT(1, 1), g)":                                              1,
		"ST_Within(g, POINT(1, 1)) = 1 AND id > 5":                                 1,
		"ST_Intersects(g, POINT(1, 1)) IS TRUE ORDER BY id LIMIT 5":                1,
		"MBRTouches(g, POINT(1, 1)) OR MBREquals(g, POINT(2, 2))":                  2,
		"MBRIntersects(p, ST_GeomFromText('POINT(1 1)', 4326))":                    1,
		"MBRIntersects(area, ST_GeomFromText('POINT(1 1)', 4326))":                 0,
		"MBRDisjoint(g, POINT(1, 1))":                                              0,
		"MBRIntersects(g, POINT(1, 1)) = 0":                                        0,
		"MBRIntersects(g, POINT(id, 1))":                                           0,
		"EXISTS (SELECT 1 FROM t u WHERE ST_Intersects(u.g, t.g))":                 1,
		"id NOT IN (SELECT u.id + 1 FROM t u WHERE MBRWithin(u.g, t.g))":           1,
		"EXISTS (SELECT 1 FROM t u WHERE MBRWithin(u.g, t.g) AND u.id = t.id + 1)": 0,
		"EXISTS (SELECT 1 FROM t u WHERE MBRWithin(u.g, t.g) AND u.id % 2 = t.id)": 1,
		"g = POINT(1, 1)": 0,
	} {
		q, err := w.plan("SELECT id FROM t WHERE " + condition)
		require.NoError(t, err, condition)
		plan := explainText(q)
		require.Equal(t, searches, strings.Count(plan, "cells around"), "%s\n%s", condition, plan)
		require.Equal(t, searches, strings.Count(plan, "in_window"), "%s\n%s", condition, plan)
	}
}
