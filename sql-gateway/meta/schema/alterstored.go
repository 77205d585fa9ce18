package schema

import (
	"slices"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/charset"
	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/sql-gateway/parse/syntax"
)

// Has reports whether the index includes the column at offset.
func (ix *Index) Has(offset int) bool {
	return slices.ContainsFunc(ix.Columns, func(p IndexColumn) bool { return p.Offset == offset })
}

// Rewrites reports whether the alteration must rewrite the table's rows. It must if:
//
//   - the handle changes;
//   - a multi-valued or FULLTEXT index is added;
//   - a new column has no constant value for existing rows, and is not virtual;
//   - a column's encoding, value range or generation expression changes incompatibly;
//   - a generated value in the row or in an index reads a column whose values get another meaning;
//   - the collation of an indexed string column changes.
func (a *Alteration) Rewrites(old *Table) (bool, error) {
	if !slices.Equal(a.Table.handleIDs(), old.handleIDs()) {
		return true, nil
	}
	for _, ix := range a.Table.Arrays {
		if !slices.ContainsFunc(old.Arrays, func(o *Index) bool { return o.ID == ix.ID }) {
			return true, nil
		}
	}
	for _, ix := range a.Table.Fulltext {
		if !slices.ContainsFunc(old.Fulltext, func(o *FulltextIndex) bool { return o.ID == ix.ID }) {
			return true, nil
		}
	}
	for _, col := range a.Table.Columns {
		i := slices.IndexFunc(old.Columns, func(c *Column) bool { return c.ID == col.ID })
		if i < 0 {
			if col.Type.Flag&column.FlagAutoIncr != 0 || col.DefaultExpr != "" || col.DefaultGenerated != "" ||
				col.Generated != nil && col.Generated.InRow || col.LacksInitial() {
				return true, nil
			}
			continue
		}
		was := old.Columns[i]
		if !sameEncoding(was, col) || !sameGeneration(old, was, a.Table, col) ||
			was.Type.Collate != col.Type.Collate && old.IsIndexed(i) && isText(col.Type) ||
			col.Generated != nil && (col.Generated.InRow || old.IsIndexed(i)) && a.changesInputs(old, col) {
			return true, nil
		}
	}
	return false, nil
}

// changesInputs reports whether the generated column c, or a column that it reads, has another meaning in expressions than in old.
func (a *Alteration) changesInputs(old *Table, c *Column) bool {
	return slices.ContainsFunc(append(a.Table.Inputs(c), c), func(in *Column) bool {
		was := old.ColumnByID(in.ID)
		return was != nil && ReadsDifferently(was, in)
	})
}

// Inputs returns the columns that the generated column c reads, also through other generated columns.
func (t *Table) Inputs(c *Column) []*Column {
	found := []*Column{c}
	for i := 0; i < len(found); i++ {
		if found[i].Generated == nil {
			continue
		}
		for _, in := range t.columnsIn(found[i].Generated.Expr) {
			if !slices.Contains(found, in) {
				found = append(found, in)
			}
		}
	}
	return found[1:]
}

// columnsIn returns the column for each reference in an expression that ExprText has printed.
func (t *Table) columnsIn(text string) (columns []*Column) {
	for _, p := range syntax.Parts(text, 0) {
		name, _ := p.Identifier()
		if c := t.Column(name); p.Kind == syntax.Name && c != nil {
			columns = append(columns, c)
		}
	}
	return columns
}

// ReadsDifferently reports whether an expression can have another result for the same stored value of a column, because its
// character set, collation or width has changed.
func ReadsDifferently(was, c *Column) bool {
	from, to := was.Type, c.Type
	zerofill := mysql.HasZerofillFlag(uint(from.Flag))
	return HasCollation(to) && CollationName(from) != CollationName(to) || zerofill != mysql.HasZerofillFlag(uint(to.Flag)) ||
		(zerofill || from.Tp == column.TypeBit) && from.Flen != to.Flen
}

// KeepsValues reports whether expressions read the same values from a column after its type has changed, as they do if it has only
// become wider. strict says whether a NULL fails the change to NOT NULL.
func KeepsValues(was, c *Column, strict bool) bool {
	from, to := was.Type, c.Type
	switch {
	case (from.Flag^to.Flag)&column.FlagUnsigned != 0, ReadsDifferently(was, c), !strict && to.Flag&^from.Flag&column.FlagNotNull != 0:
		return false
	case isIntegerType(from.Tp):
		return isIntegerType(to.Tp) && intBytes(to.Tp) >= intBytes(from.Tp)
	case from.Tp == column.TypeDecimal, from.Tp == column.TypeVarchar:
		return from.Tp == to.Tp && to.Flen >= from.Flen && from.Decimal == to.Decimal && from.Collate == to.Collate
	case from.Tp == column.TypeEnum, from.Tp == column.TypeSet:
		return from.Tp == to.Tp && len(to.Elems) >= len(from.Elems) && slices.Equal(from.Elems, to.Elems[:len(from.Elems)])
	}
	return SameColumnType(was, c)
}

// handleIDs returns the kind of handle (1 for a common handle, otherwise 0) followed by the IDs of the handle columns.
func (t *Table) handleIDs() []int64 {
	ids := []int64{0}
	if t.CommonHandle {
		ids[0] = 1
	}
	for _, offset := range t.HandleColumns() {
		ids = append(ids, t.Columns[offset].ID)
	}
	return ids
}

// IsIndexed reports whether an index of any kind stores keys of the column at offset.
func (t *Table) IsIndexed(offset int) bool {
	return t.IsKeyPart(offset) ||
		slices.ContainsFunc(t.Fulltext, func(ix *FulltextIndex) bool { return slices.Contains(ix.Columns, offset) })
}

// sameEncoding reports whether every value of old is a valid value of fresh with the same stored bytes.
func sameEncoding(old, fresh *Column) bool {
	o, f := old.Type, fresh.Type
	switch {
	case f.Flag&column.FlagNotNull != 0 && o.Flag&column.FlagNotNull == 0:
		return false
	case column.IsGeometry(o) || column.IsGeometry(f):
		return sameGeometries(o, f)
	case (o.Flag^f.Flag)&column.FlagUnsigned != 0 || o.Decimal != f.Decimal && !isIntegerType(o.Tp):
		return false
	case isIntegerType(o.Tp) && isIntegerType(f.Tp):
		return intBytes(f.Tp) >= intBytes(o.Tp)
	case column.IsVector(o) || column.IsVector(f):
		return o.Tp == f.Tp && (o.Flen == f.Flen || f.Flen < 0 && column.Dimensions(o) <= value.DefaultVectorDimensions)
	case isText(o) && isText(f):
		return sameTextEncoding(o, f)
	case o.Tp != f.Tp:
		return false
	case o.Tp == column.TypeEnum || o.Tp == column.TypeSet:
		return len(f.Elems) >= len(o.Elems) && slices.Equal(o.Elems, f.Elems[:len(o.Elems)])
	case o.Tp == column.TypeDecimal:
		return o.Flen == f.Flen
	default:
		return f.Flen >= o.Flen
	}
}

// sameTextEncoding is sameEncoding for string types. All character sets are stored as UTF-8, and only utf8mb4 is a superset of the
// others.
func sameTextEncoding(o, f *tipb.FieldType) bool {
	if o.Charset != f.Charset && (o.Charset == charset.CharsetBin || f.Charset != mysql.DefaultCharset) {
		return false
	}
	fixed := func(ft *tipb.FieldType) bool { return ft.Tp == column.TypeString }
	if fixed(o) || fixed(f) { // CHAR strips trailing spaces, and BINARY pads with zero bytes
		return o.Tp == f.Tp && (f.Flen == o.Flen || f.Flen > o.Flen && f.Charset != charset.CharsetBin)
	}
	if isBlob(o) && o.Tp == f.Tp && o.Tp != column.TypeLongBlob && o.Charset != f.Charset && !strings.HasPrefix(o.Charset, "utf8") {
		return false // the same characters may need more bytes than the type holds
	}
	return lengthIn(f, o) >= o.Flen
}

// lengthIn returns the maximum length of ft in the length unit of the type unit: bytes for BLOB and TEXT types, otherwise
// characters.
func lengthIn(ft, unit *tipb.FieldType) int32 {
	if isBlob(ft) == isBlob(unit) || ft.Charset == charset.CharsetBin {
		return ft.Flen
	}
	if isBlob(ft) {
		return ft.Flen / int32(charBytes(unit))
	}
	return ft.Flen // a character has at least one byte
}

func isBlob(ft *tipb.FieldType) bool { return ft.Tp >= column.TypeTinyBlob && ft.Tp <= column.TypeBlob }

func isIntegerType(tp int32) bool { return mysql.IsIntegerType(byte(tp)) }

func intBytes(tp int32) int {
	switch tp {
	case column.TypeTiny:
		return 1
	case column.TypeShort:
		return 2
	case column.TypeInt24:
		return 3
	case column.TypeLong:
		return 4
	default:
		return 8
	}
}
