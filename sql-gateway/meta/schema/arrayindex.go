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

// Keys are all indexes but those of FULLTEXT: the ones with an entry for each row, then the multi-valued ones.
func (t *Table) Keys() []*Index { return slices.Concat(t.Indexes, t.Arrays) }

// Key finds an index of Keys by name.
func (t *Table) Key(name string) *Index {
	for _, ix := range t.Keys() {
		if strings.EqualFold(ix.Name, name) {
			return ix
		}
	}
	return nil
}

// KeyName is the name of an index of Keys by its id, or the number where there is none.
func (t *Table) KeyName(id int64) string {
	for _, ix := range t.Keys() {
		if ix.ID == id {
			return ix.Name
		}
	}
	return strconv.FormatInt(id, 10)
}

// IsKeyPart reports whether an index of Keys has the column at an offset.
func (t *Table) IsKeyPart(offset int) bool {
	return slices.ContainsFunc(t.Keys(), func(ix *Index) bool { return ix.Has(offset) })
}

// ArrayOf is the offset of the column whose elements a multi-valued index has; -1 for other indexes.
func (t *Table) ArrayOf(ix *Index) int {
	for _, p := range ix.Columns {
		if t.Columns[p.Offset].Elements != nil {
			return p.Offset
		}
	}
	return -1
}

// ElementsOf is a multi-valued index as a table that queries can read: for each element of a row's array a row with the handle's columns,
// then those of the index. It has no records, only this one index, which comes last.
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

// keyType is the type of a column's values in keys: a multi-valued index has the elements of arrays. Their texts are compared by bytes, so
// that they can be read back.
func (c *Column) keyType() *tipb.FieldType {
	switch {
	case c.Elements == nil:
		return c.Type
	case !isText(c.Elements):
		return c.Elements
	}
	return &tipb.FieldType{Tp: column.TypeVarchar, Flag: column.FlagBinary, Flen: c.Elements.Flen * int32(charBytes(c.Elements)), Decimal: -1,
		Charset: binaryCharset, Collate: -mysql.BinaryDefaultCollationID}
}

// arrayCast is the cast in the key part of a multi-valued index; nil for other expressions.
func arrayCast(node ast.ExprNode) *ast.FuncCastExpr {
	if cast, ok := node.(*ast.FuncCastExpr); ok && cast.Tp.IsArray() {
		return cast
	}
	return nil
}

// maxElementChars is how long the texts in a multi-valued index may be.
const maxElementChars = 512

// elementType is what a multi-valued index makes of the elements of an array.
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

// errArrayCast is the error for CAST(... AS ... ARRAY) elsewhere, in MySQL's words.
func errArrayCast() error {
	return NotSupported("Use of CAST( .. AS .. ARRAY) outside of functional index in CREATE(non-SELECT)/ALTER TABLE or in general expressions")
}

// addArray files an index with the elements of an array among the multi-valued ones, and reports whether it is one.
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

// dropArray drops the multi-valued index of a name, and reports whether there is one.
func (a *Alteration) dropArray(name string) bool {
	i := slices.IndexFunc(a.Table.Arrays, func(ix *Index) bool { return strings.EqualFold(ix.Name, name) })
	if i < 0 {
		return false
	}
	a.Removed = append(a.Removed, a.Table.Arrays[i])
	a.Table.Arrays = slices.Delete(a.Table.Arrays, i, i+1)
	return true
}

// keepArrays has the multi-valued indexes with a column that gets another type or goes built anew, where their keys change.
func (a *Alteration) keepArrays(offset int, goes bool) error {
	for i, ix := range a.Table.Arrays {
		if !ix.Has(offset) {
			continue
		}
		fresh := *ix
		fresh.Columns = nil
		for _, p := range ix.Columns {
			if goes && p.Offset == offset {
				continue
			}
			part, _, err := keyPart(a.Table.Columns[p.Offset], p.Length)
			if err != nil {
				return err
			}
			part.Desc = p.Desc
			fresh.Columns = append(fresh.Columns, part)
		}
		if slices.Equal(fresh.Columns, ix.Columns) {
			continue
		}
		a.Table.MaxIndexID++
		fresh.ID = a.Table.MaxIndexID
		a.Table.Arrays[i] = &fresh
	}
	return nil
}
