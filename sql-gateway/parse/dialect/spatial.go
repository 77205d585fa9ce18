package dialect

import (
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/pingcap/tidb/pkg/parser/types"

	"github.com/scree-db/scree/codec/spatial"
	"github.com/scree-db/scree/sql-gateway/parse/syntax"
)

const (
	// ColumnOptionSRID is the type of an ast.ColumnOption for SRID n. Its StrValue has the digits.
	ColumnOptionSRID ast.ColumnOptionType = 1010
	// ConstraintSpatial is the type of an ast.Constraint for a SPATIAL index.
	ConstraintSpatial ast.ConstraintType = 1000
)

// geometryTypes is the trigger for the names of the geometry types.
const geometryTypes = "geometry|point|linestring|polygon|multipoint|multilinestring|multipolygon|geomcollection|geometrycollection"

// geometryType rewrites a geometry type in a column definition. The names are not reserved, and stay as they are elsewhere.
//
//	p POINT  =>  p ENUM('scree_geometry:point')
func (r *rewriter) geometryType(i int) {
	if r.Tokens[i].Depth <= 1 && r.typeOfClause(i) == i && r.definesColumn(i) && !r.Tokens[:i].Has("select") {
		r.set(i, i+1, " ENUM('"+geometryMark+r.Word(i)+"')")
	}
}

// decodeGeometryType reverses geometryType. The parser's type has the spatial.Kind as its number of decimals.
func decodeGeometryType(def *ast.ColumnDef) {
	if def.Tp == nil || def.Tp.GetType() != mysql.TypeEnum || len(def.Tp.GetElems()) != 1 {
		return
	}
	name, isMarked := strings.CutPrefix(def.Tp.GetElem(0), geometryMark)
	if kind, ok := spatial.KindNamed(name); ok && isMarked {
		ft := types.NewFieldType(mysql.TypeGeometry)
		ft.SetDecimal(int(kind))
		ft.SetCharset(def.Tp.GetCharset())
		def.Tp = ft
	}
}

// srid rewrites the SRID option of a column.
//
//	SRID 4326  =>  SECONDARY_ENGINE_ATTRIBUTE 'scree_srid:4326'
func (r *rewriter) srid(i int) {
	if number := r.At(i + 1); number.Kind == syntax.Number && strings.Trim(number.Text, "0123456789") == "" && r.isColumnOption(i) {
		r.set(i, i+2, "SECONDARY_ENGINE_ATTRIBUTE '"+sridMark+number.Text+"'")
	}
}

// decodeSRID reverses srid.
func decodeSRID(o *ast.ColumnOption) {
	if digits, ok := strings.CutPrefix(o.StrValue, sridMark); ok && o.Tp == ast.ColumnOptionSecondaryEngineAttribute {
		*o = ast.ColumnOption{Tp: ColumnOptionSRID, StrValue: digits}
	}
}

// spatialIndex rewrites the definition of a spatial index in a table. The parser itself knows CREATE SPATIAL INDEX.
//
//	SPATIAL KEY k (g)  =>  KEY k (g) SECONDARY_ENGINE_ATTRIBUTE 'scree_spatial'
func (r *rewriter) spatialIndex(i int) {
	name := i + 1
	if r.Match(name, "key|index") {
		name++
	}
	open := name
	if r.Match(open, "if not exists") {
		open += 3
	}
	if r.Word(open) != "(" {
		open++
	}
	if start := r.clauseStart(i); start != i && !r.Match(start, "add spatial") || r.Word(open) != "(" || r.ClosingParen(open) < 0 {
		return
	}
	end := r.ClosingParen(open)
	r.set(i, name, "KEY ")
	r.set(end, end+1, ") SECONDARY_ENGINE_ATTRIBUTE '"+spatialMark+"' ")
}

// decodeSpatialIndex reverses spatialIndex.
func decodeSpatialIndex(c *ast.Constraint) {
	if c.Option != nil && c.Option.SecondaryEngineAttr == spatialMark {
		c.Tp, c.Option.SecondaryEngineAttr = ConstraintSpatial, ""
	}
}
