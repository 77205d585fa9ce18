package tabular

import (
	"bytes"
	"encoding/base64"
	"encoding/hex"
	"fmt"
	"strings"
	"testing"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/apache/arrow/go/v17/arrow/memory"
	"github.com/apache/arrow/go/v17/parquet/pqarrow"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/spatial"
)

// The point (1 2).
const (
	pointXY  = "000000000000F03F0000000000000040"
	pointWKB = "0101000000" + pointXY
)

func base64OfHex(t *testing.T, digits string) string {
	data, err := hex.DecodeString(digits)
	require.NoError(t, err)
	return base64.StdEncoding.EncodeToString(data)
}

// readShapes returns the columns and rows of a file. A geometry is its SRID, and its WKT in the stored order of the axes.
func readShapes(t *testing.T, text string, o Options) (columns, rows, warnings string) {
	t.Helper()
	names, _, table := read(t, text, o)
	head, err := table.Head(t.Context(), 10)
	require.NoError(t, err)
	var cells []string
	for _, row := range head {
		for i, v := range row {
			switch {
			case v == nil:
				cells = append(cells, "NULL")
			case table.Columns[i].sql.shape == nil:
				cells = append(cells, *v)
			default:
				shape, ok := spatial.Parse([]byte(*v))
				require.True(t, ok)
				planar, _ := spatial.Parse(append(make([]byte, 4), (*v)[4:]...))
				wkt, err := planar.AppendWKT(nil, "")
				require.NoError(t, err)
				cells = append(cells, fmt.Sprintf("%d;%s", shape.SRID(), wkt))
			}
		}
	}
	return strings.Join(names, ", "), strings.Join(cells, "|"), strings.Join(table.Warnings(), "\n")
}

// A geometry column takes every notation, in any format of file.
func TestGeometryNotations(t *testing.T) {
	const geoJSON = `{"type":"Point","coordinates":[1,2]}`
	for _, c := range []struct{ text, sqlType, want string }{
		{"a\npoint (1 2)\nn/a\n", "geometry", "0;POINT(1 2)|NULL"},
		{"a\n\"LINESTRING(1 2,3 4)\"\n", "linestring SRID 25832", "25832;LINESTRING(1 2,3 4)"},
		{"a,b\nSRID=4326;POINT(1 2),1\n", "point", "4326;POINT(1 2)|1"},
		{"a\n0xE6100000" + pointWKB + "\n", "point SRID 4326", "4326;POINT(1 2)"},
		{"a\n0x" + pointWKB + "\n", "point", "0;POINT(1 2)"},
		{"a\n00000000013FF00000000000004000000000000000\n", "point", "0;POINT(1 2)"},
		{"a\n0101000020E6100000" + pointXY + "\n", "point", "4326;POINT(1 2)"},
		{`{"a":"` + base64OfHex(t, "00000000"+pointWKB) + `"}`, "point", "0;POINT(1 2)"},
		{`{"a":` + geoJSON + `}{"a":null}`, "point", "4326;POINT(1 2)|NULL"},
		{"a\n\"" + strings.ReplaceAll(geoJSON, `"`, `""`) + "\"\n", "point SRID 0", "0;POINT(1 2)"},
		{"a\nPOINT(1 2)\nPOINT(100 2)\n", "point SRID 4326", "4326;POINT(1 2)|4326;POINT(100 2)"},
		{"a\nPOINT(1 2)\nPOINT(2 100)\n", "point SRID 4326", "4326;POINT(2 1)|4326;POINT(100 2)"},
	} {
		_, rows, _ := readShapes(t, c.text, with(t, "type", "a="+c.sqlType))
		require.Equal(t, c.want, rows, c.text)
	}
	for order, want := range map[string]string{"long-lat": "4326;POINT(1 2)", "lat-long": "4326;POINT(2 1)"} {
		_, rows, _ := readShapes(t, "a\nPOINT(1 2)\n", with(t, "type", "a=POINT SRID 4326", "axis-order", order))
		require.Equal(t, want, rows)
	}
}

// The survey finds the cells that the column cannot hold. They are bad rows if those are skipped.
func TestGeometryFaults(t *testing.T) {
	for _, c := range []struct{ cell, sqlType, want string }{
		{"POINT(1)", "geometry", "line 3 is not a geometry"},
		{"POINT Z (1 2 3)", "geometry", "line 3 is not a geometry"},
		{"MULTIPOINT(1 2)", "point", "is a MULTIPOINT, but the column is POINT"},
		{"SRID=3857;POINT(1 2)", "point SRID 0", "has SRID 3857, but the column has SRID 0"},
		{"POINT(200 2)", "point SRID 4326", "out of the range of SRID 4326"},
	} {
		text, o := "a,b\nPOINT(100 2),1\n"+c.cell+",2\n", Options{Existing: map[string]string{"a": c.sqlType, "b": "int"}}
		_, err := Survey(t.Context(), []File{inMemory(text)}, o)
		require.ErrorContains(t, err, c.want)
		o.SkipBadRows = true
		_, _, table := read(t, text, o)
		require.EqualValues(t, 1, table.Rows)
	}
	_, err := Survey(t.Context(), []File{inMemory("a\nPOINT(1 2)\n")}, existing("point SRID 4326"))
	require.ErrorContains(t, err, "--axis-order long-lat or --axis-order lat-long decides")
}

// The features of GeoJSON are rows, with a column for each property.
func TestGeoJSON(t *testing.T) {
	const feature = `{"type":"Feature","id":7,"properties":{"name":"a"},"geometry":{"type":"Point","coordinates":[1,2]}}`
	collection := func(members string, features ...string) string {
		return `{"features":[` + strings.Join(features, ",") + `],` + members + `"type":"FeatureCollection"}`
	}
	into := Options{Existing: map[string]string{"id": "int", "name": "text", "g": "point SRID 0"}}
	for _, c := range []struct {
		text                   string
		o                      Options
		columns, rows, warning string
	}{{
		text:    collection("", feature, `{"type":"Feature","properties":null,"geometry":null,"bbox":[]}`),
		columns: "id INT, name VARCHAR(255), geometry GEOMETRY SRID 4326", rows: "7|a|4326;POINT(1 2)|NULL|NULL|NULL", warning: "bbox",
	}, {
		text:    collection(`"crs":{"type":"name","properties":{"name":"urn:ogc:def:crs:EPSG::3857"}},"name":"x",`, feature),
		columns: "id INT, name VARCHAR(255), geometry GEOMETRY SRID 3857", rows: "7|a|3857;POINT(1 2)", warning: "Collection: name",
	}, {
		text:    collection("", strings.Replace(feature, `"name":"a"`, `"id":8,"geometry":9`, 1)),
		columns: "feature_id INT, id INT, properties.geometry INT, geometry GEOMETRY SRID 4326", rows: "7|8|9|4326;POINT(1 2)",
	}, {
		text:    collection("", strings.Replace(feature, `"name":"a"`, `"id":8`, 1), strings.Replace(feature, `"name":"a"`, ``, 1)),
		columns: "feature_id INT, id INT, geometry GEOMETRY SRID 4326", rows: "7|8|4326;POINT(1 2)|7|NULL|4326;POINT(1 2)",
	}, {
		text:    collection("", strings.Replace(feature, `"name":"a"`, ``, 1), strings.Replace(feature, `"name":"a"`, `"id":8`, 1)),
		columns: "id INT, geometry GEOMETRY SRID 4326, properties.id INT", rows: "7|4326;POINT(1 2)|NULL|7|4326;POINT(1 2)|8",
	}, {
		text:    collection("", strings.Replace(feature, "1,2", "1,2,3", 1)),
		columns: "id INT, name VARCHAR(255), geometry JSON", rows: `7|a|{"type":"Point","coordinates":[1,2,3]}`, warning: "not GEOMETRY",
	}, {
		text: feature + "\n" + feature, o: into,
		columns: "id int, name text, g point SRID 0", rows: "7|a|0;POINT(1 2)|7|a|0;POINT(1 2)", warning: "stored with SRID 0",
	}, {
		text: collection("", feature), o: Options{Existing: map[string]string{"name": "text", "g": "point"}},
		columns: "name text, g point", rows: "a|4326;POINT(1 2)", warning: "left out the id",
	}, {
		text: collection("", feature), o: with(t, "json-path", "features"),
		columns: "type VARCHAR(255), id INT, properties JSON, geometry JSON",
		rows:    `Feature|7|{"name":"a"}|{"type":"Point","coordinates":[1,2]}`,
	}} {
		columns, rows, warnings := readShapes(t, c.text, c.o)
		require.Equal(t, c.columns, columns)
		require.Equal(t, c.rows, rows)
		require.Contains(t, warnings, c.warning)
	}
}

// geoParquet returns a file whose column v has one value, and the given further members in its description.
func geoParquet(t *testing.T, wkb, members string) string {
	geo := `{"primary_column":"v","columns":{"v":{"encoding":"WKB"` + members + `}}}`
	metadata := arrow.MetadataFrom(map[string]string{"geo": geo})
	schema := arrow.NewSchema([]arrow.Field{field("v", arrow.BinaryTypes.Binary)}, &metadata)
	record, _, err := array.RecordFromJSON(memory.DefaultAllocator, schema, strings.NewReader(`[{"v":"`+base64OfHex(t, wkb)+`"}]`))
	require.NoError(t, err)
	defer record.Release()
	var out bytes.Buffer
	w, err := pqarrow.NewFileWriter(schema, &out, nil, pqarrow.DefaultWriterProps())
	require.NoError(t, err)
	require.NoError(t, w.Write(record))
	require.NoError(t, w.Close())
	return out.String()
}

// GeoParquet declares the reference system of a column, and always has the longitude first.
func TestGeoParquet(t *testing.T) {
	for crs, srid := range map[string]string{
		"": "4326", `,"crs":null`: "0", `,"crs":{"id":{"authority":"EPSG","code":3857}}`: "3857",
		`,"crs":{"id":{"authority":"OGC","code":"CRS84"}}`: "4326", `,"crs":{"name":"local"}`: "0",
	} {
		columns, rows, warnings := readShapes(t, geoParquet(t, pointWKB, crs), Options{})
		require.Equal(t, "v GEOMETRY SRID "+srid, columns)
		require.Equal(t, srid+";POINT(1 2)", rows)
		require.Equal(t, strings.Contains(crs, "local"), warnings != "", warnings)
	}
	columns, rows, _ := readShapes(t, geoParquet(t, pointWKB, ""), existing("point SRID 4326"))
	require.Equal(t, "a point SRID 4326: 4326;POINT(1 2)", columns+": "+rows)

	_, rows, _ = readShapes(t, geoParquet(t, pointWKB, ""), with(t, "type", "v=BLOB"))
	require.Equal(t, pointWKB, fmt.Sprintf("%X", rows))
	columns, _, warnings := readShapes(t, geoParquet(t, "01E9030000"+pointXY+pointXY[:16], ""), Options{})
	require.Equal(t, "v LONGBLOB", columns)
	require.Contains(t, warnings, "not GEOMETRY")
}
