package wire

import (
	"bytes"
	"encoding/binary"
	"math"
	"strings"
	"time"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/internal/inline"
)

// decodeParams reads the values of COM_STMT_EXECUTE: a bitmap of NULLs, a flag that says whether types follow, the
// types, the values. Without types those of the last execution hold. No value aliases the packet, whose buffer the next
// command overwrites: a cached plan or a variable may keep a value. The result is in room if it fits.
func (st *statement) decodeParams(in *cursor, long map[int][]byte, loc *time.Location, room []Param) ([]Param, error) {
	n := st.sql.NumParams()
	if n == 0 {
		return nil, in.err()
	}
	nulls := st.decodeTypes(in)
	if in.bad || len(st.types) != 2*n {
		return nil, errMalformed
	}
	args := inline.Make(room, n)
	for i := range args {
		typ, unsigned := st.types[2*i], st.types[2*i+1]&0x80 != 0
		switch {
		case long != nil && long[i] != nil:
			args[i] = stringParam(long[i], isBlob(typ))
		case nulls[i/8]&(1<<(i%8)) != 0:
			args[i] = Param{Type: nullType}
		default:
			args[i] = in.param(typ, unsigned, loc)
		}
	}
	return args, in.err()
}

// typesSize bounds what decodeTypes reads.
func (st *statement) typesSize() int { return 3*st.sql.NumParams() + 1 }

// decodeTypes reads the part before the values, and returns its bitmap of NULLs.
func (st *statement) decodeTypes(in *cursor) (nulls []byte) {
	n := st.sql.NumParams()
	nulls = in.take((n + 7) / 8)
	if newTypes := in.uint8(); newTypes == 1 {
		st.types = append(st.types[:0], in.take(2*n)...)
	}
	return nulls
}

// param reads one value in the binary form.
func (c *cursor) param(typ byte, unsigned bool, loc *time.Location) Param {
	switch typ {
	case column.TypeNull:
		return Param{Type: nullType}
	case column.TypeTiny:
		v := c.uint8()
		return intParam(uint64(v), int64(int8(v)), unsigned)
	case column.TypeShort, column.TypeYear:
		v := c.uint16()
		return intParam(uint64(v), int64(int16(v)), unsigned)
	case column.TypeInt24, column.TypeLong:
		v := c.uint32()
		return intParam(uint64(v), int64(int32(v)), unsigned)
	case column.TypeLongLong:
		v := c.uint64()
		return intParam(v, int64(v), unsigned)
	case column.TypeFloat:
		return floatParam(float64(math.Float32frombits(c.uint32())))
	case column.TypeDouble:
		return floatParam(math.Float64frombits(c.uint64()))
	case column.TypeDate, column.TypeNewDate, column.TypeDatetime, column.TypeTimestamp:
		return c.timeParam(typ, loc)
	case column.TypeDuration:
		return c.durationParam()
	case 0, column.TypeDecimal:
		return decimalParam(c.lenencBytes())
	default:
		return c.bytesParam(typ)
	}
}

func (c *cursor) bytesParam(typ byte) Param {
	switch typ {
	case column.TypeVarchar, column.TypeVarString, column.TypeString, column.TypeEnum, column.TypeSet, column.TypeJSON,
		column.TypeBit, column.TypeTinyBlob, column.TypeBlob, column.TypeMedBlob, column.TypeLongBlob, column.TypeMySQLVector,
		column.TypeGeometry:
		return stringParam(bytes.Clone(c.lenencBytes()), isBlob(typ))
	default:
		c.bad = true
		return Param{}
	}
}

func isBlob(typ byte) bool {
	return typ >= column.TypeTinyBlob && typ <= column.TypeBlob || typ == column.TypeBit || typ == column.TypeMySQLVector ||
		typ == column.TypeGeometry
}

const maxIntDigits = 20

// Types that many parameters have. They are never changed.
var (
	nullType     = &tipb.FieldType{Tp: column.TypeNull}
	signedType   = numberType(column.TypeLongLong, maxIntDigits, 0, column.FlagBinary)
	unsignedType = numberType(column.TypeLongLong, maxIntDigits, 0, column.FlagBinary|column.FlagUnsigned)
	doubleType   = numberType(column.TypeDouble, column.UnspecifiedLength, column.UnspecifiedLength, column.FlagBinary)
)

func numberType(tp, flen, scale int32, flag uint32) *tipb.FieldType {
	return &tipb.FieldType{Tp: tp, Flen: flen, Decimal: scale, Flag: flag, Collate: -binaryCollation, Charset: "binary"}
}

func intParam(u uint64, s int64, unsigned bool) Param {
	if unsigned {
		return Param{datum.NewUint64(u), unsignedType}
	}
	return Param{datum.NewInt64(s), signedType}
}

func floatParam(v float64) Param { return Param{datum.NewFloat64(v), doubleType} }

// stringParam makes a string of the connection's character set, or of bytes. The type codes of blobs are what C clients
// send for byte strings of any sort; text among them still compares as text because UTF-8 is what columns hold.
func stringParam(b []byte, blob bool) Param {
	if !blob && len(b) < len(shortTextTypes) {
		return Param{datum.NewBytes(b), shortTextTypes[len(b)]}
	}
	return Param{datum.NewBytes(b), stringParamType(len(b), blob)}
}

// shortTextTypes has the types of text parameters by their length. Like those of numbers, they are shared and never modified.
var shortTextTypes = func() (types [256]*tipb.FieldType) {
	for n := range types {
		types[n] = stringParamType(n, false)
	}
	return types
}()

func stringParamType(length int, blob bool) *tipb.FieldType {
	ft := &tipb.FieldType{Tp: column.TypeVarString, Flen: int32(min(length, math.MaxInt32)), Decimal: column.UnspecifiedLength}
	if blob {
		ft.Charset, ft.Collate, ft.Flag = "binary", -binaryCollation, column.FlagBinary
	} else {
		ft.Charset, ft.Collate, ft.Flag = "utf8mb4", -defaultCollation, column.FlagMayBeBytes
	}
	return ft
}

// decimalParam reads a decimal from its text; what is none stays text, for the statement to complain of.
func decimalParam(b []byte) Param {
	d, whole, err := value.ParseDecimal(b)
	if err != nil || !whole {
		return stringParam(bytes.Clone(b), false)
	}
	return Param{datum.NewDecimal(d), numberType(column.TypeDecimal, decimalDigits(b, d.Scale), d.Scale, column.FlagBinary)}
}

// decimalDigits bounds the precision of a decimal by its text.
func decimalDigits(b []byte, scale int32) int32 {
	if strings.ContainsAny(string(b), "eE") {
		return column.MaxPrecision
	}
	return min(max(int32(len(b)), scale, 1), column.MaxPrecision)
}

// Lengths of a time in the binary form: a date, with the time of day, with microseconds, and with an offset from UTC in minutes.
const (
	dateLength   = 4
	secondLength = 7
	microLength  = 11
	offsetLength = 13
)

// maxOffset is the greatest distance of a time zone from UTC, in minutes.
const maxOffset = 14 * 60

func (c *cursor) timeParam(typ byte, loc *time.Location) Param {
	ft := &tipb.FieldType{Tp: int32(typ), Flag: column.FlagBinary, Collate: -binaryCollation, Charset: "binary"}
	n := int(c.uint8())
	b := c.take(n)
	if c.bad || n != 0 && n != dateLength && n != secondLength && n != microLength && n != offsetLength {
		c.bad = true
		return Param{}
	}
	if n == 0 {
		return Param{datum.NewTime(0), ft}
	}
	var f [7]int
	f[0], f[1], f[2] = int(binary.LittleEndian.Uint16(b)), int(b[2]), int(b[3])
	if n >= secondLength {
		f[3], f[4], f[5] = int(b[4]), int(b[5]), int(b[6])
	}
	if n >= microLength {
		f[6] = int(binary.LittleEndian.Uint32(b[7:]))
		ft.Decimal = fractionDigits(int64(f[6]))
	}
	if f[0] > 9999 || f[1] > 12 || f[2] > 31 || f[3] > 23 || f[4] > 59 || f[5] > 59 || f[6] > 999_999 {
		c.bad = true
		return Param{}
	}
	if n == offsetLength {
		offset := int(int16(binary.LittleEndian.Uint16(b[microLength:])))
		t := time.Date(f[0], time.Month(f[1]), f[2], f[3], f[4]-offset, f[5], f[6]*1000, time.UTC).In(loc)
		if max(offset, -offset) > maxOffset || t.Year() < 0 || t.Year() > 9999 {
			c.bad = true
			return Param{}
		}
		_, again, _ := value.FromGoTime(t.UTC(), int(ft.Decimal)).Local(loc)
		return Param{datum.NewLocalTime(value.FromGoTime(t, int(ft.Decimal)), again), ft}
	}
	return Param{datum.NewTime(value.MakeTime(f[0], f[1], f[2], f[3], f[4], f[5], f[6])), ft}
}

// fractionDigits returns the precision of a time parameter. Some drivers always send microseconds, so only their value counts.
func fractionDigits(micros int64) int32 {
	if micros == 0 {
		return 0
	}
	return value.MaxFsp
}

func (c *cursor) durationParam() Param {
	ft := &tipb.FieldType{Tp: column.TypeDuration, Flag: column.FlagBinary, Collate: -binaryCollation, Charset: "binary"}
	n := int(c.uint8())
	b := c.take(n)
	if c.bad || n != 0 && n != 8 && n != 12 {
		c.bad = true
		return Param{}
	}
	if n == 0 {
		return Param{datum.NewDuration(0), ft}
	}
	// Clients send more than 23 hours as days and hours, or as hours alone.
	hours, minutes, seconds, micros := uint64(binary.LittleEndian.Uint32(b[1:]))*24+uint64(b[5]), int64(b[6]), int64(b[7]), int64(0)
	if minutes > 59 || seconds > 59 {
		c.bad = true
		return Param{}
	}
	if n == 12 {
		micros = int64(min(binary.LittleEndian.Uint32(b[8:]), 999_999))
		ft.Decimal = fractionDigits(micros)
	}
	micros += (int64(min(hours, 1000))*3600 + minutes*60 + seconds) * 1e6
	d := min(value.Duration(micros*1000), value.MaxDuration)
	if b[0] != 0 {
		d = -d
	}
	return Param{datum.NewDuration(d), ft}
}
