package judge

import (
	"context"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	kernels "github.com/scree-db/scree/executor/expr"
)

const recordedShapesFile = "testdata/shapes.jsonl"

// shapeGenerator writes valid shapes on a small grid, so that they often touch, and share points and edges.
type shapeGenerator struct{ *rand.Rand }

const gridSize = 7

func (g shapeGenerator) point() string { return fmt.Sprint(g.IntN(gridSize), " ", g.IntN(gridSize)) }

func (g shapeGenerator) list(least, most int, item func() string) string {
	items := make([]string, least+g.IntN(most-least+1))
	for i := range items {
		items[i] = item()
	}
	return "(" + strings.Join(items, ",") + ")"
}

// line returns a line that is monotonic in x and y together, and so never meets itself.
func (g shapeGenerator) line() string {
	x, y, down := g.IntN(4), g.IntN(4), g.IntN(2) == 0
	return g.list(2, 3, func() string {
		point := fmt.Sprint(x, " ", y)
		if down {
			point = fmt.Sprint(x, " ", gridSize-1-y)
		}
		step := 1 + g.IntN(8)
		x, y = x+step%3, y+step/3
		return point
	})
}

// polygon returns a polygon whose x is from left to at most right.
func (g shapeGenerator) polygon(left, right int) string {
	x, y := left+g.IntN(right-left), g.IntN(gridSize-2)
	farX, farY := x+1+g.IntN(right-x), y+1+g.IntN(gridSize-1-y)
	corners := []string{fmt.Sprint(x, " ", y), fmt.Sprint(farX, " ", y), fmt.Sprint(farX, " ", farY), fmt.Sprint(x, " ", farY)}
	hole := ""
	if farX-x > 2 && farY-y > 2 && g.IntN(2) == 0 {
		hole = fmt.Sprintf(",(%d %d,%d %[2]d,%[1]d %[4]d,%[1]d %[2]d)", x+1, y+1, farX-1, farY-1)
	} else if omitted := g.IntN(8); omitted < len(corners) {
		corners = slices.Delete(corners, omitted, omitted+1)
	}
	if g.IntN(2) == 0 {
		slices.Reverse(corners)
	}
	return "((" + strings.Join(append(corners, corners[0]), ",") + ")" + hole + ")"
}

// shape returns a shape of one of the first kinds.
func (g shapeGenerator) shape(kinds int) string {
	switch g.IntN(kinds) {
	case 0:
		return "POINT(" + g.point() + ")"
	case 1:
		return "LINESTRING" + g.line()
	case 2:
		return "POLYGON" + g.polygon(0, gridSize-1)
	case 3:
		return "MULTIPOINT" + g.list(1, 3, g.point)
	case 4:
		return "MULTILINESTRING" + g.list(1, 2, g.line)
	case 5:
		return "MULTIPOLYGON(" + g.polygon(0, 2) + "," + g.polygon(3, gridSize-1) + ")"
	}
	return "GEOMETRYCOLLECTION" + g.list(0, 2, func() string { return g.shape(3) })
}

// geographic returns a point, a line or a triangle in a band of latitudes, where the geodesics of the others matter.
func (g shapeGenerator) geographic() string {
	sign := float64(1 - 2*g.IntN(2))
	place := func() string { return fmt.Sprintf("%.4f %.4f", sign*(50+10*g.Float64()), 120*g.Float64()-60) }
	first := place()
	return []string{
		"POINT(" + first + ")", "POINT(" + first + ")", "LINESTRING(" + first + "," + place() + ")",
		"POLYGON((" + first + "," + place() + "," + place() + "," + first + "))",
	}[g.IntN(4)]
}

// shapeTables creates the tables plane and globe.
func shapeTables(seed uint64) []string {
	const rows = 50
	g := shapeGenerator{rand.New(rand.NewPCG(seed, 5))}
	var plane, globe []string
	for id := range rows {
		plane = append(plane, fmt.Sprintf("(%d, ST_GeomFromText('%s'))", id, g.shape(7)))
		globe = append(globe, fmt.Sprintf("(%d, ST_GeomFromText('%s', 4326))", id, g.geographic()))
	}
	return []string{
		"CREATE TABLE plane (id INT PRIMARY KEY, g GEOMETRY SRID 0)", "INSERT INTO plane VALUES " + strings.Join(plane, ", "),
		"CREATE TABLE globe (id INT PRIMARY KEY, g GEOMETRY SRID 4326)", "INSERT INTO globe VALUES " + strings.Join(globe, ", "),
	}
}

// shapeQueries call every spatial function.
func shapeQueries() (queries []string) {
	each := func(tables, kinds, calls string) {
		for table := range strings.FieldsSeq(tables) {
			for call := range strings.SplitSeq(calls, ";") {
				queries = append(queries, fmt.Sprintf("SELECT ST_AsText(g), %s FROM %s WHERE ST_GeometryType(g) REGEXP '%s'",
					strings.TrimSpace(call), table, kinds))
			}
		}
	}
	each("plane globe", ".", `HEX(g), ST_AsWKT(g, 'axis-order=long-lat'), HEX(ST_AsBinary(g)), HEX(ST_AsWKB(g, 'axis-order=long-lat'));
		ST_SRID(g), ST_Dimension(g), ST_IsEmpty(g), HEX(ST_SwapXY(g)), HEX(ST_SRID(g, 0));
		ST_NumPoints(g), ST_NumGeometries(g), ST_NumInteriorRing(g), ST_NumInteriorRings(g);
		HEX(ST_StartPoint(g)), HEX(ST_EndPoint(g)), HEX(ST_PointN(g, id % 4)), HEX(ST_GeometryN(g, id % 3));
		HEX(ST_ExteriorRing(g)), HEX(ST_InteriorRingN(g, 1)), HEX(ST_InteriorRingN(g, 0));
		JSON_EXTRACT(ST_AsGeoJSON(g, id % 4, id % 8), '$.type', '$.bbox', '$.crs.properties.name', '$.coordinates');
		HEX(ST_GeomFromGeoJSON(ST_AsGeoJSON(g, 9, id % 8))), HEX(GEOMCOLLECTION(g, g)), HEX(GEOMETRYCOLLECTION(g))`)
	each("plane", ".", "HEX(ST_Envelope(g)), ROUND(ST_Length(g), 9), ST_IsClosed(g)")
	each("plane", "POLYGON", "ST_Area(g)")
	each("plane", "^POLYGON", "HEX(MULTIPOLYGON(g, g)), HEX(POLYGON(ST_ExteriorRing(g))), HEX(MULTILINESTRING(ST_ExteriorRing(g)))")
	each("plane", "^POINT", "HEX(LINESTRING(g, POINT(id, 1))), HEX(MULTIPOINT(g, g)), HEX(ST_MakeEnvelope(g, POINT(3, 3)))")
	// MySQL converts degrees to radians and back, which changes their last digit.
	each("plane globe", "^POINT", "ROUND(ST_X(g), 9), ROUND(ST_Y(g), 9), ST_SRID(ST_X(g, 1)), ROUND(ST_Y(ST_Y(g, id)), 9)")
	each("globe", "^POINT", `ROUND(ST_Latitude(g), 9), ROUND(ST_Longitude(g), 9);
		ROUND(ST_X(ST_Latitude(g, id)), 9), ROUND(ST_Y(ST_Latitude(g, id)), 9), ROUND(ST_Y(ST_Longitude(g, -id)), 9)`)
	for _, reader := range [][2]string{
		{".", "Geom Geometry"}, {"^POINT", "Point"}, {"^LINE", "Line LineString"}, {"^POLY", "Poly Polygon"},
		{"MULTIPOINT", "MPoint MultiPoint"}, {"MULTILINE", "MLine MultiLineString"}, {"MULTIPOLY", "MPoly MultiPolygon"},
		{"MULTI|COLL", "GeomColl GeometryCollection"},
	} {
		for name := range strings.FieldsSeq(reader[1]) {
			each("plane", reader[0], fmt.Sprintf("HEX(ST_%sFromText(ST_AsText(g), 4326)), HEX(ST_%[1]sFromWKB(ST_AsWKB(g), 4326))", name))
		}
	}
	each("plane", "COLL", "HEX(ST_GeomCollFromTxt(ST_AsText(g)))")

	pairs := func(table, first, second, call string) {
		queries = append(queries, fmt.Sprintf("SELECT ST_AsText(a.g), ST_AsText(b.g), %s FROM %s a, %[2]s b "+
			"WHERE ST_GeometryType(a.g) REGEXP '%s' AND ST_GeometryType(b.g) REGEXP '%s'", call, table, first, second))
	}
	for name := range strings.FieldsSeq("Contains Within Covers CoveredBy Intersects Disjoint Overlaps Touches Equals") {
		pairs("plane", ".", ".", "MBR"+name+"(a.g, b.g)")
		pairs("globe", ".", ".", "MBR"+name+"(a.g, b.g)")
	}
	pairs("plane", ".", ".", "ST_Intersects(a.g, b.g)")
	pairs("plane", ".", ".", "ROUND(ST_Distance(a.g, b.g), 9)")
	pairs("plane", ".", ".", "ST_Contains(a.g, b.g), ST_Within(b.g, a.g)")
	pairs("plane", "POINT", "POINT", "ROUND(ST_Distance_Sphere(a.g, b.g), 4)")
	pairs("globe", "POINT", "POINT", "ROUND(ST_Distance_Sphere(a.g, b.g), 4), ROUND(ST_Distance_Sphere(a.g, b.g, 1), 10)")

	each("plane", ".", `ST_IsValid(g), HEX(ST_Validate(g)), ST_AsText(ST_ConvexHull(g));
		ROUND(ST_X(ST_Centroid(g)), 9), ROUND(ST_Y(ST_Centroid(g)), 9)`)
	pairs("plane", ".", ".", "ST_Equals(a.g, b.g), ST_Disjoint(a.g, b.g), ST_Crosses(a.g, b.g)")
	// MySQL errs for collections, and keeps the overlaps within a MULTILINESTRING. The vertices of a result may be in any order.
	const noCollection, noOverlap = "POINT|LINE|POLY", "POINT|^LINE|POLY"
	pairs("plane", noCollection, noCollection, "ST_Touches(a.g, b.g), ST_Overlaps(a.g, b.g)")
	for name := range strings.FieldsSeq("Union Intersection Difference SymDifference") {
		pairs("plane", noOverlap, noOverlap, fmt.Sprintf("ST_Dimension(%s), ROUND(ST_Distance(ST_Centroid(%[1]s), POINT(-PI(), -1)), 5)",
			"ST_"+name+"(a.g, b.g)"))
	}
	return queries
}

func TestShapeQueriesCallEverySpatialFunction(t *testing.T) {
	text := strings.ToLower(strings.Join(shapeQueries(), "\n"))
	for name := range kernels.SpatialFunctions() {
		assert.Regexp(t, `\b`+name+`\(`, text)
	}
}

// TestShapes compares the spatial functions with the oracle's on generated shapes.
func TestShapes(t *testing.T) {
	ctx, oracle := context.Background(), openOracle(t)
	ours := openOurs(t)
	for round := range uint64(*rounds) {
		setup(ctx, t, oracle, shapeTables(*seed+round))
		setup(ctx, t, ours, shapeTables(*seed+round))
		for _, query := range shapeQueries() {
			want, got := resultOf(ctx, t, oracle, query, false), resultOf(ctx, t, ours, query, false)
			assert.Equal(t, want.code, got.code, query)
			assert.Len(t, got.rows, len(want.rows), query)
			missing := slices.DeleteFunc(want.rows, func(row string) bool { _, ok := slices.BinarySearch(got.rows, row); return ok })
			if len(missing) > 0 {
				t.Errorf("seed %d: %s\nlacks %d rows, such as\n%s", *seed+round, query, len(missing),
					strings.Join(missing[:min(len(missing), 8)], "\n"))
			}
		}
	}
}

// TestRecordedShapes is TestShapes with the oracle's recorded results.
func TestRecordedShapes(t *testing.T) {
	ctx := context.Background()
	if *record {
		oracle := openOracle(t)
		file, err := os.Create(recordedShapesFile)
		require.NoError(t, err)
		out := json.NewEncoder(file)
		require.NoError(t, out.Encode(recordedQuery{Tables: shapeTables(recordedSeed)}))
		setup(ctx, t, oracle, shapeTables(recordedSeed))
		for _, query := range shapeQueries() {
			res := resultOf(ctx, t, oracle, query, false)
			require.Zero(t, res.code, query)
			require.NoError(t, out.Encode(recordResult(query, false, res)))
		}
		require.NoError(t, file.Close())
	}
	compareRecorded(ctx, t, recordedShapesFile, func(statements []string) []string { return statements })
}
