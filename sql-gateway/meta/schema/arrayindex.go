package schema

import (
	"slices"
	"strconv"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/pingcap/tidb/pkg/parser/types"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
)

// Keys returns all indexes except FULLTEXT indexes: first the ordinary ones, then the multi-valued ones.
func (t *Table) Keys() []*Index { return slices.Concat(t.Indexes, t.Arrays) }

// Key returns the index in Keys with the given name, or nil.
func (t *Table) Key(name string) *Index {
	for _, ix := range t.Keys() {
		if strings.EqualFold(ix.Name, name) {
			return ix
		}
	}
	return nil
}

// KeyName returns the name of the index in Keys with the given ID, or the ID as text if there is none.
func (t *Table) KeyName(id int64) string {
	for _, ix := range t.Keys() {
		if ix.ID == id {
			return ix.Name
		}
	}
	return strconv.FormatInt(id, 10)
}

// IsKeyPart reports whether an index in Keys includes the column at offset.
func (t *Table) IsKeyPart(offset int) bool {
	return slices.ContainsFunc(t.Keys(), func(ix *Index) bool { return ix.Has(offset) })
}

// ArrayOf returns the offset of the array column of a multi-valued index, or -1 for other indexes.
func (t *Table) ArrayOf(ix *Index) int {
	for _, p := range ix.Columns {
		if t.Columns[p.Offset].Elements != nil {
			return p.Offset
		}
	}
	return -1
}

// ElementsOf returns a pseudo-table through which queries read a multi-valued index. It has one row per array element, with the
// handle columns followed by the index columns. It has no row records; its data is in its last index, which corresponds to ix.
func (t *Table) ElementsOf(ix *Index) *Table {
	e := &Table{
		ID: t.ID, DBID: t.DBID, DB: t.DB, Name: ix.Name, Charset: t.Charset, Collate: t.Collate,
		IntHandle: -1, CommonHandle: t.CommonHandle, SchemaTS: t.SchemaTS, Inverted: true,
	}
	part := func(offset, length int) IndexColumn {
		i := slices.IndexFunc(e.Columns, func(c *Column) bool { return c.ID == t.Columns[offset].ID })
		if i < 0 {
			from := t.Columns[offset]
			i = len(e.Columns)
			e.Columns = append(e.Columns, &Column{ID: from.ID, Name: from.Name, Offset: i, Type: from.keyType()})
		}
		return IndexColumn{Offset: i, Length: length}
	}
	primary := &Index{Name: primaryKeyName, Unique: true, Primary: true, Clustered: true}
	for i, off := range t.HandleColumns() {
		if t.IntHandle >= 0 {
			e.IntHandle = i
		}
		primary.Columns = append(primary.Columns, part(off, wholeColumn))
	}
	if len(primary.Columns) > 0 {
		e.Indexes = append(e.Indexes, primary)
	}
	own := &Index{ID: ix.ID, Name: ix.Name, Unique: ix.Unique}
	for _, p := range ix.Columns {
		own.Columns = append(own.Columns, part(p.Offset, p.Length))
	}
	e.Indexes = append(e.Indexes, own)
	return e
}

// keyType returns the type of the column's values in index keys. For the array column of a multi-valued index, that is the element
// type. String elements use the binary collation, so that they can be decoded from the key.
func (c *Column) keyType() *tipb.FieldType {
	switch {
	case c.Elements == nil:
		return c.Type
	case !isText(c.Elements):
		return c.Elements
	}
	return &tipb.FieldType{
		Tp: column.TypeVarchar, Flag: column.FlagBinary, Flen: c.Elements.Flen * int32(charBytes(c.Elements)), Decimal: -1,
		Charset: binaryCharset, Collate: -mysql.BinaryDefaultCollationID,
	}
}

// arrayCast returns node if it is CAST(... AS ... ARRAY), the key part of a multi-valued index. Otherwise it returns nil.
func arrayCast(node ast.ExprNode) *ast.FuncCastExpr {
	if cast, ok := node.(*ast.FuncCastExpr); ok && cast.Tp.IsArray() {
		return cast
	}
	return nil
}

// maxElementChars is the maximum length of a string element in a multi-valued index.
const maxElementChars = 512

// elementType returns the type to which a multi-valued index casts array elements.
func elementType(cast *ast.FuncCastExpr) (*tipb.FieldType, error) {
	tp := cast.Tp.ArrayType()
	ft := &tipb.FieldType{Tp: int32(tp.GetType()), Flag: column.FlagBinary, Flen: int32(tp.GetFlen()), Decimal: int32(tp.GetDecimal()),
		Charset: binaryCharset, Collate: -mysql.BinaryDefaultCollationID}
	switch ft.Tp {
	case column.TypeVarString, column.TypeString, column.TypeVarchar:
		if ft.Flen < 0 || ft.Flen > maxElementChars {
			return nil, NotSupported("CAST-ing data to array of char/binary BLOBs")
		}
		ft.Tp = column.TypeVarchar
		if tp.GetCharset() == binaryCharset {
			return ft, nil
		}
		if cast.ExplicitCharSet {
			return nil, NotSupported("specifying charset for multi-valued index")
		}
		ft.Flag, ft.Charset, ft.Collate = 0, DefaultCharset, -mysql.DefaultCollationID
	case column.TypeLongLong:
		ft.Flag |= uint32(tp.GetFlag()) & column.FlagUnsigned
	case column.TypeDecimal:
		if ft.Flen <= 0 {
			ft.Flen, ft.Decimal = defaultPrecision, 0
		}
		ft.Decimal = max(ft.Decimal, 0)
	case column.TypeDate, column.TypeDatetime, column.TypeDuration:
		ft.Decimal = max(ft.Decimal, 0)
	default:
		return nil, NotSupported("CAST-ing data to array of %s", strings.ToUpper(types.TypeStr(tp.GetType())))
	}
	return ft, nil
}

// errArrayCast returns MySQL's error for CAST(... AS ... ARRAY) outside an index definition.
func errArrayCast() error {
	return NotSupported("Use of CAST( .. AS .. ARRAY) outside of functional index " +
		"in CREATE(non-SELECT)/ALTER TABLE or in general expressions")
}

// addArray reports whether ix is a multi-valued index, and if so adds it to Table.Arrays.
func (b *tableBuilder) addArray(ix *Index) (bool, error) {
	arrays := 0
	for _, p := range ix.Columns {
		if b.Table.Columns[p.Offset].Elements != nil {
			arrays++
		}
	}
	if arrays > 1 {
		return true, NotSupported("more than one multi-valued key part per index")
	}
	if arrays == 1 {
		b.Table.Arrays = append(b.Table.Arrays, ix)
	}
	return arrays == 1, nil
}
