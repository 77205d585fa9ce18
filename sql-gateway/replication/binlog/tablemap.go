package binlog

import (
	"cmp"
	"encoding/binary"
	"slices"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// The kinds of optional metadata that TABLE_MAP has: type u8, length, value.
const (
	metaSignedness         = 1
	metaDefaultCollation   = 2
	metaCollations         = 3
	metaNames              = 4
	metaSetElements        = 5
	metaEnumElements       = 6
	metaPrimaryKey         = 8
	metaPrimaryKeyPrefixes = 9
	metaListCollation      = 10 // the same as 2 and 3 for ENUM and SET
	metaListCollations     = 11
	metaVisibility         = 12
)

// tableForm is how the log describes a table, and encodes its rows.
type tableForm struct {
	table  *schema.Table
	fields []field
	// body is that of the TABLE_MAP event.
	body []byte
}

// newTableForm leaves out columns that stand for the expression of an index: no statement can name them.
func newTableForm(t *schema.Table, mariaDB bool) *tableForm {
	form := &tableForm{table: t}
	for i, c := range t.Columns {
		if c.Hidden {
			continue
		}
		f := newField(i, c.Type)
		if mariaDB {
			f = f.forMariaDB()
		}
		form.fields = append(form.fields, f)
	}
	form.body = form.appendMap(nil)
	return form
}

// tableMapFlags tell that metadata have exact lengths of BIT columns.
const tableMapFlags = 1

// appendMap appends
//
//	id u48 | flags u16 | database | table | types | metadata of types | which columns take NULL | optional metadata
func (f *tableForm) appendMap(dst []byte) []byte {
	dst = appendLittle(dst, uint64(f.table.ID), 6)
	dst = binary.LittleEndian.AppendUint16(dst, tableMapFlags)
	for _, name := range []string{f.table.DB, f.table.Name} {
		dst = append(append(append(dst, byte(len(name))), name...), 0)
	}
	dst = appendLength(dst, uint64(len(f.fields)))
	var meta []byte
	for _, c := range f.fields {
		dst = append(dst, c.typ)
		meta = append(meta, c.meta...)
	}
	dst = append(appendLength(dst, uint64(len(meta))), meta...)
	dst = appendBits(dst, len(f.fields), func(i int) bool { return f.fields[i].ft.Flag&column.FlagNotNull == 0 })
	return f.appendOptional(dst)
}

// appendBits appends a bit for each of n things, the first one lowest.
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

// appendBitsDown is appendBits with the first bit highest, as optional metadata have them.
func appendBitsDown(dst []byte, n int, bit func(int) bool) []byte {
	at := len(dst)
	dst = append(dst, make([]byte, (n+7)/8)...)
	for i := range n {
		if bit(i) {
			dst[at+i/8] |= 0x80 >> (i % 8)
		}
	}
	return dst
}

func (f *tableForm) appendOptional(dst []byte) []byte {
	if numbers := f.choose(isNumber); len(numbers) > 0 {
		dst = appendMeta(dst, metaSignedness, appendBitsDown(nil, len(numbers), func(i int) bool {
			return numbers[i].ft.Flag&column.FlagUnsigned != 0 || numbers[i].ft.Tp == column.TypeYear
		}))
	}
	dst = appendCollations(dst, f.choose(isText), metaDefaultCollation, metaCollations)
	var names []byte
	for _, c := range f.fields {
		names = appendString(names, f.table.Columns[c.offset].Name)
	}
	dst = appendMeta(dst, metaNames, names)
	lists := f.choose(func(c field) bool { return c.ft.Tp == column.TypeEnum || c.ft.Tp == column.TypeSet })
	dst = appendCollations(dst, lists, metaListCollation, metaListCollations)
	dst = appendElements(dst, metaSetElements, f.choose(func(c field) bool { return c.ft.Tp == column.TypeSet }))
	dst = appendElements(dst, metaEnumElements, f.choose(func(c field) bool { return c.ft.Tp == column.TypeEnum }))
	dst = f.appendPrimaryKey(dst)
	return appendMeta(dst, metaVisibility, appendBitsDown(nil, len(f.fields), func(i int) bool {
		return !f.table.Columns[f.fields[i].offset].Invisible
	}))
}

func (f *tableForm) choose(which func(field) bool) (out []field) {
	for _, c := range f.fields {
		if which(c) {
			out = append(out, c)
		}
	}
	return out
}

func isNumber(c field) bool {
	return integerSize[c.ft.Tp] > 0 || c.ft.Tp == column.TypeYear || c.ft.Tp == column.TypeDecimal || c.ft.Tp == column.TypeFloat || c.ft.Tp == column.TypeDouble
}

func isText(c field) bool {
	return c.typ == column.TypeVarchar || c.typ == column.TypeBlob || c.ft.Tp == column.TypeString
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

// appendCollations appends the collations of columns: one and the exceptions from it where that is shorter, else all.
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

// collation is the collation's id, which is negative in types that compare as it says.
func (f field) collation() uint64 { return uint64(max(f.ft.Collate, -f.ft.Collate)) }

func (f *tableForm) appendPrimaryKey(dst []byte) []byte {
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
