package tabular

import (
	"cmp"
	"encoding/json"
	"fmt"
	"strings"

	"github.com/parquet-go/parquet-go/format"

	"github.com/scree-db/scree/codec/spatial"
	"github.com/scree-db/scree/internal/files/parquet"
)

// geoMetadata is the part of GeoParquet's metadata that describes the values.
type geoMetadata struct {
	Primary string `json:"primary_column"`
	Columns map[string]struct {
		Encoding string
		CRS      json.RawMessage
	}
}

// annotatedCRS returns the reference system of a column with one of Parquet's own geometry types.
func annotatedCRS(n *parquet.Node) (crs string, ok bool) {
	switch t := logicalType(n).(type) {
	case *format.GeometryType:
		return t.CRS, true
	case *format.GeographyType:
		return t.CRS, true
	}
	return "", false
}

func isBinaryColumn(n *parquet.Node) bool { return !isNested(n) && n.Type.V == format.ByteArray }

// readGeometries declares the columns that hold WKB, by the file's metadata or by their types.
func (p *parquetFile) readGeometries(file *parquet.File) {
	var geo geoMetadata
	if text, ok := file.Metadata["geo"]; ok && json.Unmarshal([]byte(text), &geo) != nil {
		geo = geoMetadata{}
		p.report("the GeoParquet metadata is not valid, so geometries are stored in the file's encoding")
	}
	for i, n := range file.Fields {
		described, isDescribed := geo.Columns[n.Name]
		crs, isAnnotated := annotatedCRS(n)
		switch {
		case isDescribed && (described.Encoding != "WKB" || !isBinaryColumn(n)):
			p.report("column %s has geometries in the encoding %s, which is not supported; its underlying values are stored",
				shorten(n.Name), shorten(described.Encoding))
			continue
		case isDescribed:
			crs = string(described.CRS)
		case !isAnnotated || !isBinaryColumn(n):
			continue
		default:
			if key, isKey := strings.CutPrefix(crs, "projjson:"); isKey {
				crs = cmp.Or(file.Metadata[key], crs)
			}
		}
		srid, known := sridOfCRS(crs)
		if !known {
			p.report("column %s has a reference system without an EPSG code, which is left out", shorten(n.Name))
		}
		if geo.Primary = cmp.Or(geo.Primary, n.Name); geo.Primary == n.Name {
			p.names[i] = p.declareGeometry(n.Name, srid)
		} else {
			p.geometries[n.Name] = srid
		}
	}
}

// sridOfCRS returns the SRID for a PROJJSON document or a name. Without either, the coordinates are in WGS 84; null stands for
// an undefined system.
func sridOfCRS(crs string) (_ uint32, known bool) {
	var system struct {
		ID struct {
			Authority string
			Code      json.RawMessage
		}
	}
	switch {
	case crs == "":
		return spatial.WGS84, true
	case crs == jsonNull:
		return spatial.Plane, true
	case json.Unmarshal([]byte(crs), &system) == nil:
		crs = fmt.Sprintf("%s:%s", system.ID.Authority, strings.Trim(string(system.ID.Code), `"`))
	}
	if srid, ok := spatial.SRIDNamed(strings.Replace(strings.Trim(crs, `"`), "srid:", "EPSG:", 1)); ok {
		return srid, true
	}
	return spatial.Plane, false
}
