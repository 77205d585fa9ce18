package assign

import (
	"math"
	"unicode/utf8"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/value"
)

// Target is the target of a conversion: a column with the properties that are needed for every value. It is not modified once it is
// in use, so statements may share it.
type Target struct {
	Collator value.Collator // nil unless the column is a string, ENUM or SET
	NotNull  bool
	// UnsignedZero stores -0 as 0. The two have different keys, so a unique index would accept both.
	UnsignedZero bool

	name   string // for messages
	ft     *tipb.FieldType
	lo, hi int64  // range of a signed integer
	uhi    uint64 // greatest value of an unsigned integer
}

// NewTarget returns the Target for a column or variable. It fails if the type's collation is unknown.
func NewTarget(name string, ft *tipb.FieldType) (Target, error) {
	f := Target{name: name, ft: ft, NotNull: ft.Flag&column.FlagNotNull != 0}
	if column.KindOf(ft) == column.Bytes && ft.Tp != column.TypeJSON || isEnumSet(ft) {
		coll, err := value.CollatorByID(ft.Collate)
		if err != nil {
			return Target{}, err
		}
		f.Collator = coll
	}
	bits := 64
	switch ft.Tp {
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
func (f *Target) MaxInteger() uint64 {
	if column.IsUnsigned(f.ft) {
		return f.uhi
	}
	return uint64(f.hi)
}

// IsBinary reports whether a string column holds bytes and not text.
func (f *Target) IsBinary() bool { return isBinary(f.ft) }

func isBinary(ft *tipb.FieldType) bool {
	return ft.Charset == "binary" || ft.Collate == -63 || ft.Collate == 63
}

// Prefix returns the first n characters of s, or the first n bytes if its type ft is binary. A prefix index stores this part.
func Prefix(ft *tipb.FieldType, s []byte, n int) []byte {
	if len(s) <= n {
		return s
	}
	if isBinary(ft) {
		return s[:n]
	}
	at := 0
	for ; n > 0 && at < len(s); n-- {
		_, size := utf8.DecodeRune(s[at:])
		at += size
	}
	return s[:at]
}
