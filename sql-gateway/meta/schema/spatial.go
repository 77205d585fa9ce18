package schema

import (
	"slices"
	"strconv"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/pingcap/tidb/pkg/parser/types"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/spatial"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// As in MySQL, every index on a geometry column is a spatial index. It is stored as a prefix index, whose entries have the key of
// package spatial instead of a prefix. So nothing takes a value or an order from it, and it is built and checked like any index.

// spatialKeyLength is the IndexColumn.Length of a spatial index. MySQL reports it as the prefix length.
const spatialKeyLength = 32

// MySQL's error codes for spatial columns and indexes.
const (
	codeIndexedSRID       = 3644
	codeUniqueSpatial     = 3728
	codeSpatialIndexType  = 3729
	codeFunctionalSpatial = 3760
)

// IsSpatial reports whether ix is a spatial index of t.
func (t *Table) IsSpatial(ix *Index) bool {
	return ix != nil && column.IsGeometry(t.Columns[ix.Columns[0].Offset].Type)
}

func isGeometryColumn(c *Column) bool { return column.IsGeometry(c.Type) }

// geometryType is FieldTypeOf for a geometry type.
func geometryType(ft *types.FieldType) (*tipb.FieldType, error) {
	for _, name := range []string{ft.GetCharset(), ft.GetCollate()} {
		if name != "" && name != binaryCharset {
			return nil, NewError(mysql.ErrCollationCharsetMismatch, name, binaryCharset)
		}
	}
	out := spatial.Kind(max(ft.GetDecimal(), 0)).Type()
	out.Elems = ft.GetElems() // the SRID of a column that CREATE TABLE ... SELECT copies
	return out, nil
}

// setSRID applies the option SRID to col. Any number is accepted, because values are stored without knowing their reference system.
func setSRID(col *Column, digits string) error {
	if !isGeometryColumn(col) {
		return NewError(mysql.ErrWrongUsage, "SRID", "non-geometry column")
	}
	srid, err := strconv.ParseUint(digits, 10, 32)
	if err != nil {
		return spatial.Function("SRID").ErrRange("SRID")
	}
	spatial.SetSRID(col.Type, uint32(srid))
	return nil
}

func sridText(c *Column) string {
	if srid, ok := spatial.SRIDOf(c.Type); ok {
		return " /*!80003 SRID " + strconv.FormatUint(uint64(srid), 10) + " */"
	}
	return ""
}

// addSpatialIndex adds an index that is declared SPATIAL.
func (b *tableBuilder) addSpatialIndex(c *ast.Constraint) (*Index, error) {
	for _, k := range c.Keys {
		if k.Expr != nil {
			return nil, sqlerr.Errorf(codeFunctionalSpatial, "Spatial functional index is not supported.")
		}
		if col := b.Table.Column(k.Column.Name.L); col != nil && !isGeometryColumn(col) {
			return nil, NewError(mysql.ErrSpatialMustHaveGeomCol)
		}
	}
	return b.addIndex(c.Name, c.Keys, c.Option, false)
}

// checkSpatialOption rejects USING for a spatial index. opt may be nil.
func (t *Table) checkSpatialOption(ix *Index, opt *ast.IndexOption) error {
	if t.IsSpatial(ix) && opt != nil && opt.Tp != ast.IndexTypeInvalid && opt.Tp != ast.IndexTypeRtree {
		return sqlerr.Errorf(codeSpatialIndexType, "The index type %s is not supported for spatial indexes.", opt.Tp.String())
	}
	return nil
}

// spatialKeyPart is keyPart for a geometry column.
func spatialKeyPart(col *Column, length int) (IndexColumn, int, error) {
	if length != wholeColumn {
		return IndexColumn{}, 0, NewError(mysql.ErrWrongSubKey)
	}
	return IndexColumn{Offset: col.Offset, Length: spatialKeyLength}, spatialKeyLength, nil
}

// checkSpatialChange checks that the column col can take the place of was in an index.
func checkSpatialChange(was, col *Column) error {
	switch {
	case !isGeometryColumn(was):
	case !isGeometryColumn(col):
		return NewError(mysql.ErrSpatialMustHaveGeomCol)
	case was.ID == col.ID && !slices.Equal(was.Type.Elems, col.Type.Elems):
		return sqlerr.Errorf(codeIndexedSRID, "The SRID specification on the column '%s' cannot be changed because there is a "+
			"spatial index on the column. Please remove the spatial index before altering the SRID specification.", col.Name)
	}
	return nil
}

// checkSpatial checks the indexes with geometry columns. Its rules are MySQL's, so that a replica can have every table.
func (t *Table) checkSpatial() error {
	for _, ix := range t.Keys() {
		for _, p := range ix.Columns {
			switch c := t.Columns[p.Offset]; {
			case !isGeometryColumn(c):
			case ix.Unique:
				return sqlerr.Errorf(codeUniqueSpatial, "Spatial indexes can't be primary or unique indexes.")
			case len(ix.Columns) > 1:
				return NewError(mysql.ErrTooManyKeyParts, 1)
			case p.Desc:
				return NewError(mysql.ErrWrongUsage, "spatial/fulltext/hash index", "explicit index order")
			case c.Generated != nil && !c.Generated.Stored:
				return NewError(mysql.ErrUnsupportedOnGeneratedColumn, "Spatial index on virtual generated column")
			case c.Type.Flag&column.FlagNotNull == 0:
				return NewError(mysql.ErrSpatialCantHaveNull)
			}
		}
	}
	return nil
}

// sameGeometries is sameEncoding if a type is a geometry type.
func sameGeometries(old, fresh *tipb.FieldType) bool {
	return old.Tp == fresh.Tp && spatial.KindOf(fresh).Includes(spatial.KindOf(old)) &&
		(len(fresh.Elems) == 0 || slices.Equal(old.Elems, fresh.Elems))
}

// LacksInitial reports whether existing rows have no value for the column if it is added, because its type has no zero.
func (c *Column) LacksInitial() bool {
	return isGeometryColumn(c) && c.Type.Flag&column.FlagNotNull != 0 && c.DefaultGenerated == "" && c.Generated == nil
}
