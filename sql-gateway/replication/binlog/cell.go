package binlog

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"math"
	"time"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/charset"
	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/codec/value"
)

// field describes how a column is encoded in row events.
type field struct {
	offset int // index in the table's columns
	ft     *tipb.FieldType
	// typ and meta are the column's type code and type metadata in the TABLE_MAP event.
	typ  byte
	meta []byte
	// set is the character set that strings are converted to. It is nil for UTF-8 and binary strings.
	set *charset.Charset
	// prefix is the size in bytes of a value's length prefix. For BIT, ENUM and SET it is the size of the value itself.
	prefix int
	// textJSON encodes JSON documents as text, as MariaDB stores them.
	textJSON bool
}

func newField(offset int, ft *tipb.FieldType) field {
	f := field{offset: offset, ft: ft, typ: byte(ft.Tp)}
	if set := charset.Find(ft.Charset); set != nil && !set.Native() {
		f.set = set
	}
	switch ft.Tp {
	case column.TypeFloat, column.TypeDouble:
		f.meta = []byte{4}
		if ft.Tp == column.TypeDouble {
			f.meta[0] = 8
		}
	case column.TypeDecimal:
		f.meta = []byte{byte(ft.Flen), byte(ft.Decimal)}
	case column.TypeDuration, column.TypeDatetime, column.TypeTimestamp:
		f.typ = map[int32]byte{
			column.TypeTimestamp: typeTimestamp2, column.TypeDatetime: typeDatetime2, column.TypeDuration: typeTime2,
		}[ft.Tp]
		f.meta = []byte{byte(max(ft.Decimal, 0))}
	case column.TypeBit:
		f.meta, f.prefix = []byte{byte(ft.Flen % 8), byte(ft.Flen / 8)}, int(ft.Flen+7)/8
	case column.TypeEnum, column.TypeSet:
		f.prefix = enumOrSetSize(ft)
		f.typ, f.meta = column.TypeString, []byte{byte(ft.Tp), byte(f.prefix)}
	case column.TypeJSON, column.TypeMySQLVector, column.TypeGeometry:
		f.meta, f.prefix = []byte{4}, 4
	case column.TypeTinyBlob, column.TypeBlob, column.TypeMedBlob, column.TypeLongBlob:
		f.prefix = map[int32]int{column.TypeTinyBlob: 1, column.TypeBlob: 2, column.TypeMedBlob: 3, column.TypeLongBlob: 4}[ft.Tp]
		f.typ, f.meta = column.TypeBlob, []byte{byte(f.prefix)}
	case column.TypeString, column.TypeVarchar, column.TypeVarString:
		f.setText()
	}
	return f
}

// Type codes of the temporal types with fractional seconds.
const (
	typeTimestamp2 = 17
	typeDatetime2  = 18
	typeTime2      = 19
)

// setText sets the type and metadata of a CHAR or VARCHAR column. The metadata includes the maximum length in bytes.
func (f *field) setText() {
	size := int(f.ft.Flen)
	if size < 0 && column.IsVector(f.ft) {
		size = 4 * value.MaxVectorDimensions
	}
	if set := charset.Find(f.ft.Charset); set != nil {
		size *= set.MaxLen
	}
	f.prefix = 1
	if size > math.MaxUint8 {
		f.prefix = 2
	}
	if f.ft.Tp == column.TypeString { // bits 8 and 9 of the length are stored inverted in the type byte
		f.meta = []byte{column.TypeString ^ byte(size&0x300>>4), byte(size)}
		return
	}
	f.typ, f.meta = column.TypeVarchar, binary.LittleEndian.AppendUint16(nil, uint16(size))
}

// enumOrSetSize returns the size in bytes of an ENUM or SET value.
func enumOrSetSize(ft *tipb.FieldType) int {
	n := len(ft.Elems)
	switch {
	case ft.Tp == column.TypeEnum && n < 256:
		return 1
	case ft.Tp == column.TypeEnum:
		return 2
	case n > 32:
		return 8
	default:
		return (n + 7) / 8
	}
}

// integerSize is the size in bytes of each integer type.
var integerSize = [256]int{column.TypeTiny: 1, column.TypeShort: 2, column.TypeInt24: 3, column.TypeLong: 4, column.TypeLongLong: 8}

// append appends a value that is not NULL.
func (f *field) append(dst []byte, d datum.Datum) ([]byte, error) {
	switch f.ft.Tp {
	case column.TypeTiny, column.TypeShort, column.TypeInt24, column.TypeLong, column.TypeLongLong:
		return appendLittle(dst, d.Uint64(), integerSize[f.ft.Tp]), nil
	case column.TypeEnum, column.TypeSet:
		return appendLittle(dst, d.Uint64(), f.prefix), nil
	case column.TypeBit:
		return appendBig(dst, d.Uint64(), f.prefix), nil
	case column.TypeYear:
		if d.Uint64() == 0 {
			return append(dst, 0), nil
		}
		return append(dst, byte(d.Uint64()-1900)), nil
	case column.TypeFloat:
		return binary.LittleEndian.AppendUint32(dst, math.Float32bits(float32(d.Float64()))), nil
	case column.TypeDouble:
		return binary.LittleEndian.AppendUint64(dst, math.Float64bits(d.Float64())), nil
	case column.TypeDecimal:
		at := len(dst)
		dst = value.AppendDecimalBinary(dst, d.Decimal(), int(f.ft.Flen), int(f.ft.Decimal))
		return append(dst[:at], dst[at+2:]...), nil // drop the precision and scale bytes
	case column.TypeDate, column.TypeNewDate, column.TypeDatetime, column.TypeTimestamp, column.TypeDuration:
		return f.appendTime(dst, d), nil
	case column.TypeJSON:
		if f.textJSON {
			return appendJSONText(dst, d.Bytes())
		}
		return appendJSON(dst, d.Bytes())
	case column.TypeString, column.TypeVarchar, column.TypeVarString,
		column.TypeTinyBlob, column.TypeBlob, column.TypeMedBlob, column.TypeLongBlob, column.TypeMySQLVector, column.TypeGeometry:
		return f.appendText(dst, d.Bytes()), nil
	default:
		return nil, fmt.Errorf("column type %d is not supported in the binary log", f.ft.Tp)
	}
}

func (f *field) appendText(dst, text []byte) []byte {
	if f.ft.Tp == column.TypeString {
		pad := " "
		if f.ft.Charset == "binary" {
			pad = "\x00"
		}
		text = bytes.TrimRight(text, pad)
	}
	if f.set == nil {
		return append(appendLittle(dst, uint64(len(text)), f.prefix), text...)
	}
	at := len(dst)
	dst = append(dst, make([]byte, f.prefix)...)
	dst, _ = f.set.AppendEncoded(dst, text)
	appendLittle(dst[:at], uint64(len(dst)-at-f.prefix), f.prefix)
	return dst
}

func (f *field) appendTime(dst []byte, d datum.Datum) []byte {
	fsp := int(max(f.ft.Decimal, 0))
	switch f.ft.Tp {
	case column.TypeDatetime:
		t := uint64(d.Time())
		return appendFraction(appendBig(dst, t>>value.SecondBits+1<<39, 5), int64(d.Time().Micro()), fsp)
	case column.TypeTimestamp:
		return appendFraction(appendBig(dst, unixSeconds(d.Time()), 4), int64(d.Time().Micro()), fsp)
	case column.TypeDuration:
		return appendDuration(dst, d.Duration(), fsp)
	default:
		year, month, day := d.Time().Date()
		return appendLittle(dst, uint64(year<<9|month<<5|day), 3)
	}
}

// appendDuration appends a TIME. A negative value is stored as the two's complement of seconds and fraction together.
func appendDuration(dst []byte, d value.Duration, fsp int) []byte {
	packed := packDuration(d)
	if fsp > 4 {
		return appendBig(dst, uint64(packed+1<<47), 6)
	}
	return appendFraction(appendBig(dst, uint64(packed>>value.SecondBits+1<<23), 3), packed%(1<<value.SecondBits), fsp)
}

// packDuration returns MySQL's packed form of a TIME: hours, minutes, seconds and microseconds in one signed integer.
func packDuration(d value.Duration) int64 {
	neg, h, m, s, us := d.Fields()
	packed := (h<<12|m<<6|s)<<value.SecondBits | us
	if neg {
		return -packed
	}
	return packed
}

// appendFraction appends fractional seconds, in as many bytes as fsp digits need.
func appendFraction(dst []byte, micros int64, fsp int) []byte {
	switch (fsp + 1) / 2 {
	case 1:
		return append(dst, byte(micros/10000))
	case 2:
		return appendBig(dst, uint64(micros/100), 2)
	case 3:
		return appendBig(dst, uint64(micros), 3)
	default:
		return dst
	}
}

// unixSeconds returns the Unix time of a TIMESTAMP in UTC, or 0 for the zero date.
func unixSeconds(t value.Time) uint64 {
	if t.IsZero() {
		return 0
	}
	year, month, day := t.Date()
	hour, minute, second, _ := t.Clock()
	return uint64(time.Date(year, time.Month(month), day, hour, minute, second, 0, time.UTC).Unix())
}

// appendLittle appends the low size bytes of v in little-endian order.
func appendLittle(dst []byte, v uint64, size int) []byte {
	for range size {
		dst, v = append(dst, byte(v)), v>>8
	}
	return dst
}

// appendBig appends the low size bytes of v in big-endian order.
func appendBig(dst []byte, v uint64, size int) []byte {
	for i := size - 1; i >= 0; i-- {
		dst = append(dst, byte(v>>(8*i)))
	}
	return dst
}
