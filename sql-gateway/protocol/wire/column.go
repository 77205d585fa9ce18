package wire

import (
	"cmp"
	"encoding/binary"
	"strings"
	"unicode/utf8"

	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/charset"
	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/value"
)

// Column describes a result column.
type Column struct {
	DB, Table, OrigTable, Name, OrigName string
	Type                                 *tipb.FieldType
	// WireType, unless it is 0, replaces the type code of a string or NULL by that of another string type.
	WireType byte
	// FullScale pads a decimal to 30 fraction digits.
	FullScale bool
	// Default is the default value as text, which COM_FIELD_LIST alone sends; nil: there is none.
	Default []byte
}

const (
	// maxNameLength is what clients may rely on for the names they get.
	maxNameLength    = 256
	notFixedDecimals = 31
	binaryCollation  = 63
	utf8mb4Collation = 45
	bytesPerChar     = 4
)

// textForm is how text goes to a client, and what the client is told of it.
type textForm struct {
	collation    uint16 // 0: each column's own
	bytesPerChar int64
	set          *charset.Charset // nil: UTF-8, as text is held
	ownSets      bool             // each column is sent in its own character set
}

// textForm asks the session for the form of results.
func (c *Conn) textForm() textForm {
	f := textForm{collation: c.session.ResultCollation(), bytesPerChar: bytesPerChar}
	switch f.collation {
	case 0:
		return f
	case binaryCollation:
		f.bytesPerChar, f.ownSets = 1, true
		return f
	case c.text.collation:
		return c.text
	}
	if set := charset.Find(value.CharsetOf(int32(f.collation))); set != nil {
		f.bytesPerChar = int64(set.MaxLen)
		if !set.Native() {
			f.set = set
		}
	}
	c.text = f
	return f
}

// setOf returns the character set to which values of a type are converted, or nil if they are sent as they are held.
func (f textForm) setOf(ft *tipb.FieldType) *charset.Charset {
	if !f.ownSets {
		return f.set
	}
	if set := charset.Find(ft.Charset); set != nil && !set.Native() {
		return set
	}
	return nil
}

// name is a name as the client gets it.
func (f textForm) name(s string) string {
	if s = shorten(s); f.set != nil {
		b, _ := f.set.AppendEncoded(nil, []byte(s))
		s = string(b)
	}
	return s
}

// append appends a ColumnDefinition41.
func (c *Column) append(b []byte, text textForm) []byte {
	b = appendLenencString(b, "def")
	b = appendLenencString(b, text.name(c.DB))
	b = appendLenencString(b, text.name(c.Table))
	b = appendLenencString(b, text.name(c.OrigTable))
	b = appendLenencString(b, text.name(c.Name))
	b = appendLenencString(b, text.name(c.OrigName))
	ft := c.Type
	if c.FullScale {
		ft = &tipb.FieldType{Tp: ft.Tp, Flag: ft.Flag, Flen: column.MaxPrecision, Decimal: column.MaxScale}
	}
	b = append(b, 0x0c)
	b = binary.LittleEndian.AppendUint16(b, text.collationOf(ft))
	b = binary.LittleEndian.AppendUint32(b, text.displayLength(ft))
	b = append(b, cmp.Or(c.WireType, typeOnWire(ft)))
	b = binary.LittleEndian.AppendUint16(b, c.flags())
	return append(b, decimals(ft), 0, 0)
}

func shorten(name string) string {
	if len(name) > maxNameLength {
		end := maxNameLength
		for end > maxNameLength-utf8.UTFMax && !utf8.RuneStart(name[end]) { // clients fail on a part of a character
			end--
		}
		return name[:end]
	}
	return name
}

// isText reports whether values of ft are characters, which go out in the connection's character set.
func isText(ft *tipb.FieldType) bool {
	switch ft.Tp {
	case column.TypeJSON:
		return true
	case column.TypeEnum, column.TypeSet, column.TypeVarchar, column.TypeVarString, column.TypeString,
		column.TypeTinyBlob, column.TypeBlob, column.TypeMedBlob, column.TypeLongBlob:
		return !isBinaryString(ft)
	default:
		return false
	}
}

func isBinaryString(ft *tipb.FieldType) bool {
	return ft.Charset == "binary" || ft.Collate == binaryCollation || ft.Collate == -binaryCollation
}

// collationOf is the collation of a column as clients are told. They decode text by it, so that columns of other character sets must not
// show theirs where results are not converted: they hold UTF-8, too.
func (f textForm) collationOf(ft *tipb.FieldType) uint16 {
	switch {
	case !isText(ft):
		return binaryCollation
	case f.collation != 0:
		return f.collation
	}
	id := max(ft.Collate, -value.PublicID(ft.Collate))
	if strings.HasPrefix(value.CharsetOf(id), "utf8") {
		return uint16(id)
	}
	return utf8mb4Collation
}

// displayLength is the greatest length of a value in bytes of the connection's character set.
func (f textForm) displayLength(ft *tipb.FieldType) uint32 {
	if ft.Tp == column.TypeJSON || ft.Tp == column.TypeLongBlob || column.IsGeometry(ft) {
		return 1<<32 - 1
	}
	flen := int64(ft.Flen)
	if flen < 0 {
		flen = defaultLength(ft)
	}
	if isText(ft) {
		flen *= f.bytesPerChar
	}
	if ft.Tp == column.TypeDecimal {
		flen += decimalMarks(ft)
	}
	return uint32(min(flen, 1<<32-1))
}

// decimalMarks is the room for the sign and the point of a decimal: clients take its precision from the length without them.
func decimalMarks(ft *tipb.FieldType) (n int64) {
	if !column.IsUnsigned(ft) {
		n++
	}
	if ft.Decimal > 0 {
		n++
	}
	return n
}

func defaultLength(ft *tipb.FieldType) int64 {
	flen, _ := mysql.GetDefaultFieldLengthAndDecimal(byte(ft.Tp))
	if flen < 0 {
		return 255
	}
	return int64(flen)
}

// typeOnWire gives the type code clients know for a column's type: MySQL sends VARCHAR as VAR_STRING, all blobs as
// BLOB, and ENUM and SET as STRING with a flag.
func typeOnWire(ft *tipb.FieldType) byte {
	switch ft.Tp {
	case column.TypeVarchar:
		return mysql.TypeVarString
	case column.TypeTinyBlob, column.TypeMedBlob, column.TypeLongBlob:
		return mysql.TypeBlob
	case column.TypeEnum, column.TypeSet:
		return mysql.TypeString
	case column.TypeNewDate:
		return mysql.TypeDate
	default:
		return byte(ft.Tp)
	}
}

func (c *Column) flags() uint16 {
	ft := c.Type
	flags := uint16(ft.Flag)
	if ft.Tp == column.TypeYear {
		flags |= uint16(mysql.UnsignedFlag | mysql.ZerofillFlag)
	}
	if c.OrigTable != "" && isNumber(ft) {
		return flags &^ uint16(mysql.BinaryFlag)
	}
	switch ft.Tp {
	case column.TypeEnum:
		flags |= uint16(mysql.EnumFlag)
	case column.TypeSet:
		flags |= uint16(mysql.SetFlag)
	case column.TypeTinyBlob, column.TypeBlob, column.TypeMedBlob, column.TypeLongBlob, column.TypeMySQLVector, column.TypeGeometry:
		flags |= uint16(mysql.BlobFlag)
	}
	if c.WireType != 0 && c.WireType != mysql.TypeBlob {
		flags &^= uint16(mysql.BlobFlag)
	}
	if !isText(ft) {
		flags |= uint16(mysql.BinaryFlag)
	}
	return flags
}

func isNumber(ft *tipb.FieldType) bool {
	switch ft.Tp {
	case column.TypeTiny, column.TypeShort, column.TypeInt24, column.TypeLong, column.TypeLongLong, column.TypeFloat, column.TypeDouble,
		column.TypeDecimal, column.TypeYear, column.TypeBit:
		return true
	default:
		return false
	}
}

func decimals(ft *tipb.FieldType) byte {
	switch ft.Tp {
	case column.TypeDecimal, column.TypeDatetime, column.TypeTimestamp, column.TypeDuration:
		if ft.Decimal >= 0 {
			return byte(ft.Decimal)
		}
		return 0
	case column.TypeFloat, column.TypeDouble:
		if ft.Decimal >= 0 && ft.Decimal < notFixedDecimals {
			return byte(ft.Decimal)
		}
		return notFixedDecimals
	default:
		return 0
	}
}
