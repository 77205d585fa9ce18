package wasm

import (
	"encoding/binary"
	"errors"
	"math"
	"unicode/utf8"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/apache/arrow/go/v17/arrow/bitutil"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/value"
)

// Causes of a value that does not fit a declared type.
var (
	errOutOfRange  = errors.New("out of range")
	errTooLong     = errors.New("too long")
	errInvalidText = errors.New("not valid UTF-8")
	errInvalidDate = errors.New("not a valid date")
)

const (
	decimalDigitsMax = 18
	microsPerDay     = 86_400_000_000
	// epochDays is 1970-01-01 in value.Time.ToDays. The other two bound the years 1 to 9999.
	epochDays, firstDay, lastDay = 719_528, 366, 3_652_424
)

var integerBits = map[int32]uint{
	column.TypeTiny: 8, column.TypeShort: 16, column.TypeInt24: 24, column.TypeLong: 32, column.TypeLongLong: 64,
}

// sqlType converts between a declared SQL type and its type in the ABI. A value that does not fit is an error in every SQL mode.
type sqlType struct {
	ft          *tipb.FieldType
	typ         abiType
	scale       int
	least, most int64 // of an integer or a decimal's coefficient; most is a uint64 for typeUint64
	length      int   // in characters or bytes
	inBytes     bool
}

// Supports reports whether a parameter or result can have the type.
func Supports(ft *tipb.FieldType) bool { return newSQLType(ft).typ != 0 }

// newSQLType returns a type whose typ is 0 if ft is not supported.
func newSQLType(ft *tipb.FieldType) sqlType {
	t := sqlType{ft: ft, length: math.MaxInt}
	switch ft.GetTp() {
	case column.TypeTiny, column.TypeShort, column.TypeInt24, column.TypeLong, column.TypeLongLong:
		if unused := 64 - integerBits[ft.Tp]; column.IsUnsigned(ft) {
			t.typ, t.most = typeUint64, int64(uint64(math.MaxUint64)>>unused)
		} else {
			t.typ, t.least, t.most = typeInt64, math.MinInt64>>unused, math.MaxInt64>>unused
		}
	case column.TypeDecimal:
		if digits := column.Precision(ft); digits <= decimalDigitsMax {
			t.typ, t.scale, t.most = typeDecimal64, column.Scale(ft), int64(math.Pow10(digits))-1
			if !column.IsUnsigned(ft) {
				t.least = -t.most
			}
		}
	case column.TypeDouble:
		if ft.Decimal < 0 && !column.IsUnsigned(ft) {
			t.typ = typeFloat64
		}
	case column.TypeDate, column.TypeDatetime:
		t.typ = typeTimestamp
	case column.TypeVarchar, column.TypeVarString, column.TypeTinyBlob, column.TypeBlob, column.TypeMedBlob, column.TypeLongBlob:
		t.typ = map[string]abiType{"utf8mb4": typeUTF8, "binary": typeBinary}[ft.Charset]
		t.inBytes = t.typ == typeBinary || ft.Tp != column.TypeVarchar && ft.Tp != column.TypeVarString
		if ft.Flen >= 0 {
			t.length = int(ft.Flen)
		}
	}
	return t
}

// accepts reports whether columns of type ft can be passed as t without a cast.
func (t *sqlType) accepts(ft *tipb.FieldType) bool {
	switch eval := column.EvalOf(ft); {
	case ft.Tp == column.TypeNull:
		return true
	case t.typ == typeFloat64:
		return eval == column.EvalReal
	case t.typ == typeTimestamp:
		return eval == column.EvalTime
	case t.typ.hasOffsets():
		return eval == column.EvalString && column.KindOf(ft) == column.Bytes
	case eval == column.EvalDecimal:
		return column.Scale(ft) == t.scale
	default:
		return eval == column.EvalInt && t.scale == 0
	}
}

func (t *sqlType) inRange(word uint64) bool {
	if t.typ == typeUint64 {
		return word <= uint64(t.most)
	}
	return t.least <= int64(word) && int64(word) <= t.most
}

func (t *sqlType) checkBytes(b []byte) error {
	switch {
	case t.typ == typeUTF8 && !utf8.Valid(b):
		return errInvalidText
	case len(b) > t.length && (t.inBytes || utf8.RuneCount(b) > t.length):
		return errTooLong
	}
	return nil
}

// encode returns the rows [from, to) of a. The result may alias a, and otherwise uses the memory of scratch.
func (t *sqlType) encode(a arrow.Array, from, to int, scratch *vector) (v vector, err error) {
	v = vector{typ: t.typ, scale: t.scale, rows: to - from}
	if a.NullN() == 0 {
		if v.data = t.unconverted(a, from, to); v.data != nil {
			return v, nil
		}
	} else {
		v.validity = append(scratch.validity[:0], make([]byte, (v.rows+7)/8)...)
		bitutil.CopyBitmap(column.NullBits(a), from, v.rows, v.validity, 0)
		scratch.validity = v.validity
	}
	if v.data = scratch.data[:0]; t.typ.hasOffsets() {
		v.offsets = binary.LittleEndian.AppendUint32(scratch.offsets[:0], 0)
	}
	for i := from; i < to && err == nil; i++ {
		null := v.isNull(i - from)
		if t.typ.hasOffsets() {
			if !null {
				b := a.(*array.Binary).Value(i)
				v.data, err = append(v.data, b...), t.checkBytes(b)
			}
			v.offsets = binary.LittleEndian.AppendUint32(v.offsets, uint32(len(v.data)))
			continue
		}
		var word uint64
		if !null {
			word, err = t.encodeValue(a, i)
		}
		v.data = binary.LittleEndian.AppendUint64(v.data, word)
	}
	scratch.data, scratch.offsets = v.data, v.offsets
	return v, err
}

// unconverted returns the memory of the rows if they are valid values of t as they are, and otherwise nil.
func (t *sqlType) unconverted(a arrow.Array, from, to int) []byte {
	switch a := a.(type) {
	case *array.Float64:
		return arrow.Float64Traits.CastToBytes(a.Float64Values()[from:to])
	case *array.Int64:
		values := a.Int64Values()[from:to]
		if t.typ != typeUint64 && t.allInRange(values) {
			return arrow.Int64Traits.CastToBytes(values)
		}
	}
	return nil
}

func (t *sqlType) allInRange(values []int64) bool {
	if t.least == math.MinInt64 {
		return true
	}
	for _, v := range values {
		if v < t.least || v > t.most {
			return false
		}
	}
	return true
}

func (t *sqlType) encodeValue(a arrow.Array, i int) (uint64, error) {
	switch t.typ {
	case typeFloat64:
		return math.Float64bits(a.(*array.Float64).Value(i)), nil
	case typeTimestamp:
		return t.encodeTime(value.Time(a.(*array.Uint64).Value(i)))
	}
	var word uint64
	var fits, negative bool
	switch a := a.(type) {
	case *array.Int64:
		word, fits, negative = uint64(a.Value(i)), true, a.Value(i) < 0
	case *array.Uint64:
		word, fits = a.Value(i), true
	default:
		words := column.CoefAt(a, i).Array()
		sign := uint64(int64(words[3]) >> 63)
		word, negative = words[0], sign != 0
		fits = words[1] == sign && words[2] == sign && words[3] == sign
	}
	if t.typ == typeUint64 && negative || t.typ != typeUint64 && negative != (int64(word) < 0) || !fits || !t.inRange(word) {
		return 0, errOutOfRange
	}
	return word, nil
}

func (t *sqlType) encodeTime(v value.Time) (uint64, error) {
	if !v.IsValid() || v.ToDays() < firstDay {
		return 0, errInvalidDate
	}
	hour, minute, second, micro := v.Clock()
	return uint64(int64(v.ToDays()-epochDays)*microsPerDay + int64(hour*3600+minute*60+second)*1e6 + int64(micro)), nil
}

// decode appends the values of v to b, a builder of t.ft.
func (t *sqlType) decode(v *vector, b *column.Builder) error {
	if v.validity == nil && (b.Kind == column.Int64 || b.Kind == column.Decimal64) {
		b.I64 = column.Grow(b.I64, v.rows)[:len(b.I64)+v.rows]
		values := b.I64[len(b.I64)-v.rows:]
		copy(arrow.Int64Traits.CastToBytes(values), v.data)
		if b.Appended(v.rows); !t.allInRange(values) {
			return errOutOfRange
		}
		return nil
	}
	for i := range v.rows {
		if err := t.decodeValue(v, i, b); err != nil {
			return err
		}
	}
	return nil
}

func (t *sqlType) decodeValue(v *vector, i int, b *column.Builder) error {
	switch {
	case v.isNull(i):
		b.AppendNull()
	case t.typ.hasOffsets():
		if err := t.checkBytes(v.bytes(i)); err != nil {
			return err
		}
		b.AppendBytes(v.bytes(i))
	case t.typ == typeFloat64:
		f := math.Float64frombits(v.word(i))
		if math.IsNaN(f) || math.IsInf(f, 0) {
			return errOutOfRange
		}
		b.AppendFloat64(f)
	case t.typ == typeTimestamp:
		decoded, ok := t.decodeTime(int64(v.word(i)))
		if !ok {
			return errOutOfRange
		}
		b.AppendUint64(uint64(decoded))
	case !t.inRange(v.word(i)):
		return errOutOfRange
	case t.typ == typeUint64:
		b.AppendUint64(v.word(i))
	default:
		b.AppendInt64(int64(v.word(i)))
	}
	return nil
}

// decodeTime drops the time of a DATE, and rounds a DATETIME to its precision.
func (t *sqlType) decodeTime(micros int64) (_ value.Time, ok bool) {
	const first, end = (firstDay - epochDays) * microsPerDay, (lastDay + 1 - epochDays) * microsPerDay
	if micros < first || micros >= end {
		return 0, false
	}
	year, month, day := value.FromDays(firstDay + int((micros-first)/microsPerDay)).Date()
	if t.ft.Tp == column.TypeDate {
		return value.MakeTime(year, month, day, 0, 0, 0, 0), true
	}
	clock := (micros - first) % microsPerDay
	seconds := int(clock / 1e6)
	return value.MakeTime(year, month, day, seconds/3600, seconds/60%60, seconds%60, int(clock%1e6)).
		Rounded(min(max(int(t.ft.Decimal), 0), value.MaxFsp))
}
