package convert

import (
	"math"
	"unicode/utf8"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// Field is the target of a conversion: a column with the properties that are needed for every value. It is not modified once it is
// in use, so statements may share it.
type Field struct {
	*schema.Column
	Collator value.Collator // nil unless the column is a string, ENUM or SET
	NotNull  bool
	// UnsignedZero stores -0 as 0. The two have different keys, so a unique index would accept both.
	UnsignedZero bool

	ft     *tipb.FieldType // Column.Type
	lo, hi int64           // range of a signed integer
	uhi    uint64          // greatest value of an unsigned integer
}

// NewField returns the Field of a column. It fails if the column's collation is unknown.
func NewField(c *schema.Column) (Field, error) {
	f := Field{Column: c, ft: c.Type, NotNull: c.Type.Flag&column.FlagNotNull != 0}
	if column.KindOf(c.Type) == column.Bytes && c.Type.Tp != column.TypeJSON || isEnumSet(c.Type) {
		coll, err := value.CollatorByID(c.Type.Collate)
		if err != nil {
			return Field{}, err
		}
		f.Collator = coll
	}
	bits := 64
	switch c.Type.Tp {
	case column.TypeTiny:
		bits = 8
	case column.TypeShort:
		bits = 16
	case column.TypeInt24:
		bits = 24
	case column.TypeLong:
		bits = 32
	}
	f.lo, f.hi, f.uhi = -1<<(bits-1), 1<<(bits-1)-1, math.MaxUint64>>(64-bits)
	return f, nil
}

// MaxInteger returns the greatest value of an integer column.
func (f *Field) MaxInteger() uint64 {
	if column.IsUnsigned(f.ft) {
		return f.uhi
	}
	return uint64(f.hi)
}

// IsBinary reports whether a string column holds bytes and not text.
func (f *Field) IsBinary() bool {
	return f.ft.Charset == "binary" || f.ft.Collate == -63 || f.ft.Collate == 63
}

// Prefix returns the first n characters of s, or the first n bytes if the column is binary.
func (f *Field) Prefix(s []byte, n int) []byte {
	if len(s) <= n {
		return s
	}
	if f.IsBinary() {
		return s[:n]
	}
	at := 0
	for ; n > 0 && at < len(s); n-- {
		_, size := utf8.DecodeRune(s[at:])
		at += size
	}
	return s[:at]
}
