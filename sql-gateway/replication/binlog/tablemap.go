package binlog

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"slices"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/spatial"
	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// Types of optional TABLE_MAP metadata. Each field is encoded as type u8, length, value.
const (
	metaSignedness         = 1
	metaDefaultCollation   = 2
	metaCollations         = 3
	metaNames              = 4
	metaSetElements        = 5
	metaEnumElements       = 6
	metaGeometryKinds      = 7
	metaPrimaryKey         = 8
	metaPrimaryKeyPrefixes = 9
	metaListCollation      = 10 // 10 and 11 correspond to 2 and 3, for ENUM and SET
	metaListCollations     = 11
	metaVisibility         = 12
	metaVectorDimensions   = 13
)

// tableMap holds the TABLE_MAP event of a table and the encodings of its columns.
type tableMap struct {
	table   *schema.Table
	fields  []field
	vectors VectorForm
	// body is the body of the TABLE_MAP event.
	body []byte
}

// newTableMap returns the tableMap of t. It omits the hidden columns of expression indexes, which no statement can reference.
func newTableMap(t *schema.Table, mariaDB bool, vectors VectorForm) *tableMap {
	m := &tableMap{table: t, vectors: vectors}
	for i, c := range t.Columns {
		if c.Hidden {
			continue
		}
		f := newField(i, c.Type)
		if mariaDB {
			f = f.forMariaDB()
		}
		m.fields = append(m.fields, f)
	}
	m.body = m.appendMap(nil)
	return m
}

// equal reports whether the rows of one table can be encoded with the map of the other.
func (f *tableMap) equal(other *tableMap) bool {
	return bytes.Equal(f.body, other.body) && len(f.table.Columns) == len(other.table.Columns) &&
		slices.EqualFunc(f.fields, other.fields, func(a, b field) bool { return a.offset == b.offset })
}

// tableMapFlags indicates that the metadata has the exact lengths of BIT columns.
const tableMapFlags = 1

// appendMap appends the body of a TABLE_MAP event:
//
//	table ID u48 | flags u16 | database | table | column types | type metadata | nullability bitmap | optional metadata
func (f *tableMap) appendMap(dst []byte) []byte {
	dst = appendLittle(dst, uint64(f.table.ID), 6)
	dst = binary.LittleEndian.AppendUint16(dst, tableMapFlags)
	for _, name := range []string{f.table.DB, f.table.Name} {
		dst = append(append(append(dst, byte(len(name))), name...), 0)
	}
	dst = appendLength(dst, uint64(len(f.fields)))
	var meta []byte
	for _, c := range f.fields {
		dst = append(dst, f.vectors.columnType(c.typ))
		meta = append(meta, c.meta...)
	}
	dst = append(appendLength(dst, uint64(len(meta))), meta...)
	dst = appendBits(dst, len(f.fields), func(i int) bool { return f.fields[i].ft.Flag&column.FlagNotNull == 0 })
	return f.appendOptional(dst)
}

// appendBits appends a bitmap of n bits, least significant bit first.
func appendBits(dst []byte, n int, bit func(int) bool) []byte {
	at := len(dst)
	dst = append(dst, make([]byte, (n+7)/8)...)
	for i := range n {
		if bit(i) {
			dst[at+i/8] |= 1 << (i % 8)
		}
	}
	return dst
}

// appendBitsMSBFirst appends a bitmap of n bits, most significant bit first, as optional metadata requires.
func appendBitsMSBFirst(dst []byte, n int, bit func(int) bool) []byte {
	at := len(dst)
	dst = append(dst, make([]byte, (n+7)/8)...)
	for i := range n {
		if bit(i) {
			dst[at+i/8] |= 0x80 >> (i % 8)
		}
	}
	return dst
}

func (f *tableMap) appendOptional(dst []byte) []byte {
	if numbers := f.filterFields(isNumber); len(numbers) > 0 {
		dst = appendMeta(dst, metaSignedness, appendBitsMSBFirst(nil, len(numbers), func(i int) bool {
			return numbers[i].ft.Flag&column.FlagUnsigned != 0 || numbers[i].ft.Tp == column.TypeYear
		}))
	}
	dst = appendCollations(dst, f.filterFields(isText), metaDefaultCollation, metaCollations)
	dst = appendDimensions(dst, f.filterFields(func(c field) bool { return c.typ == column.TypeMySQLVector }))
	dst = appendGeometryKinds(dst, f.filterFields(func(c field) bool { return c.typ == column.TypeGeometry }))
	var names []byte
	for _, c := range f.fields {
		names = appendString(names, f.table.Columns[c.offset].Name)
	}
	dst = appendMeta(dst, metaNames, names)
	lists := f.filterFields(func(c field) bool { return c.ft.Tp == column.TypeEnum || c.ft.Tp == column.TypeSet })
	dst = appendCollations(dst, lists, metaListCollation, metaListCollations)
	dst = appendElements(dst, metaSetElements, f.filterFields(func(c field) bool { return c.ft.Tp == column.TypeSet }))
	dst = appendElements(dst, metaEnumElements, f.filterFields(func(c field) bool { return c.ft.Tp == column.TypeEnum }))
	dst = f.appendPrimaryKey(dst)
	return appendMeta(dst, metaVisibility, appendBitsMSBFirst(nil, len(f.fields), func(i int) bool {
		return !f.table.Columns[f.fields[i].offset].Invisible
	}))
}

func (f *tableMap) filterFields(which func(field) bool) (out []field) {
	for _, c := range f.fields {
		if which(c) {
			out = append(out, c)
		}
	}
	return out
}

func isNumber(c field) bool {
	return integerSize[c.ft.Tp] > 0 || c.ft.Tp == column.TypeYear || c.ft.Tp == column.TypeDecimal ||
		c.ft.Tp == column.TypeFloat || c.ft.Tp == column.TypeDouble
}

func isText(c field) bool {
	return c.typ == column.TypeVarchar || c.typ == column.TypeBlob || c.typ == column.TypeMySQLVector || c.ft.Tp == column.TypeString
}

// appendDimensions appends the dimensions of the vector columns, if there are any.
func appendDimensions(dst []byte, vectors []field) []byte {
	if len(vectors) == 0 {
		return dst
	}
	var b []byte
	for _, c := range vectors {
		b = appendLength(b, uint64(cmp.Or(column.Dimensions(c.ft), value.DefaultVectorDimensions)))
	}
	return appendMeta(dst, metaVectorDimensions, b)
}

// appendGeometryKinds appends the kinds of the geometry columns, if there are any.
func appendGeometryKinds(dst []byte, geometries []field) []byte {
	if len(geometries) == 0 {
		return dst
	}
	var b []byte
	for _, c := range geometries {
		b = appendLength(b, uint64(spatial.KindOf(c.ft)))
	}
	return appendMeta(dst, metaGeometryKinds, b)
}

func appendMeta(dst []byte, kind byte, b []byte) []byte {
	return append(appendLength(append(dst, kind), uint64(len(b))), b...)
}

func appendString(dst []byte, s string) []byte {
	return append(appendLength(dst, uint64(len(s))), s...)
}

func appendElements(dst []byte, kind byte, lists []field) []byte {
	if len(lists) == 0 {
		return dst
	}
	var b []byte
	for _, c := range lists {
		b = appendLength(b, uint64(len(c.ft.Elems)))
		for _, e := range c.ft.Elems {
			if c.set != nil {
				text, _ := c.set.AppendEncoded(nil, []byte(e))
				e = string(text)
			}
			b = appendString(b, e)
		}
	}
	return appendMeta(dst, kind, b)
}

// appendCollations appends the collations of cols in the shorter of two forms: a default with exceptions (type common), or one per
// column (type each).
func appendCollations(dst []byte, cols []field, common, each byte) []byte {
	if len(cols) == 0 {
		return dst
	}
	uses := make(map[uint64]int)
	for _, c := range cols {
		uses[c.collation()]++
	}
	most := slices.MaxFunc(cols, func(a, b field) int {
		return cmp.Or(cmp.Compare(uses[a.collation()], uses[b.collation()]), cmp.Compare(b.collation(), a.collation()))
	}).collation()
	var b []byte
	if len(cols) < 1+2*(len(cols)-uses[most]) {
		for _, c := range cols {
			b = appendLength(b, c.collation())
		}
		return appendMeta(dst, each, b)
	}
	b = appendLength(b, most)
	for i, c := range cols {
		if c.collation() != most {
			b = appendLength(appendLength(b, uint64(i)), c.collation())
		}
	}
	return appendMeta(dst, common, b)
}

// collation returns the collation ID. Field types store it negated if comparisons use the collation.
func (f field) collation() uint64 { return uint64(max(f.ft.Collate, -value.PublicID(f.ft.Collate))) }

func (f *tableMap) appendPrimaryKey(dst []byte) []byte {
	at := slices.IndexFunc(f.table.Indexes, func(ix *schema.Index) bool { return ix.Primary })
	if at < 0 {
		return dst
	}
	parts := f.table.Indexes[at].Columns
	prefixes := slices.ContainsFunc(parts, func(p schema.IndexColumn) bool { return p.Length >= 0 })
	var b []byte
	for _, p := range parts {
		b = appendLength(b, uint64(slices.IndexFunc(f.fields, func(c field) bool { return c.offset == p.Offset })))
		if prefixes {
			b = appendLength(b, uint64(max(p.Length, 0)))
		}
	}
	if prefixes {
		return appendMeta(dst, metaPrimaryKeyPrefixes, b)
	}
	return appendMeta(dst, metaPrimaryKey, b)
}
