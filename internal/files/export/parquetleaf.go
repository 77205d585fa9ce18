package export

import (
	"encoding/binary"
	"fmt"
	"math"
	"time"
	"unicode/utf8"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/parquet-go/parquet-go/deprecated"
	"github.com/parquet-go/parquet-go/encoding/thrift"
	"github.com/parquet-go/parquet-go/format"

	"github.com/scree-db/scree/codec/arrowtype"
	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/value"
)

// parquetLeaf is the Parquet column of a Field.
type parquetLeaf struct {
	Field
	schema   []format.SchemaElement
	path     []string
	physical format.Type
	// width is the size of a value, or 0 if that varies.
	width    int
	unsigned bool
	// least and most bound the integers of the type, unless both are 0. digits is the precision of a decimal.
	least, most int64
	digits      int
}

var (
	integerWidths = map[int32]int8{
		column.TypeTiny: 8, column.TypeShort: 16, column.TypeYear: 16, column.TypeInt24: 32, column.TypeLong: 32,
		column.TypeLongLong: 64, column.TypeBit: 64,
	}
	physicalWidths = map[format.Type]int{format.Int32: 4, format.Float: 4, format.Int64: 8, format.Double: 8}
	micros         = format.TimeUnit{Value: new(format.MicroSeconds)}
)

func newParquetLeaf(f Field, name string) parquetLeaf {
	l := parquetLeaf{Field: f, path: []string{name}}
	e := format.SchemaElement{Name: name, RepetitionType: thrift.New(format.Optional)}
	annotate := func(physical format.Type, logical format.LogicalTypeValue, converted ...deprecated.ConvertedType) {
		if l.physical, e.LogicalType.Value = physical, logical; len(converted) > 0 {
			e.ConvertedType = thrift.New(converted[0])
		}
	}
	switch tp := f.Type.Tp; {
	case integerWidths[tp] != 0:
		annotate(l.integerType())
	case tp == column.TypeDecimal && (column.Precision(f.Type) <= narrowDigits || f.Computed):
		scale := int32(column.Scale(f.Type))
		l.digits = max(min(column.Precision(f.Type), narrowDigits), int(scale))
		e.Precision, e.Scale = thrift.New(int32(l.digits)), thrift.New(scale)
		annotate(l.decimalType(), &format.DecimalType{Precision: e.Precision.V, Scale: scale}, deprecated.Decimal)
	case tp == column.TypeFloat:
		l.physical = format.Float
	case tp == column.TypeDouble:
		l.physical = format.Double
	case tp == column.TypeNull:
		annotate(format.Int32, new(format.NullType))
	case tp == column.TypeDate, tp == column.TypeNewDate:
		annotate(format.Int32, new(format.DateType), deprecated.Date)
	case tp == column.TypeDatetime:
		annotate(format.Int64, &format.TimestampType{Unit: micros})
	case tp == column.TypeTimestamp:
		annotate(format.Int64, &format.TimestampType{IsAdjustedToUTC: true, Unit: micros}, deprecated.TimestampMicros)
	case tp == column.TypeDuration:
		annotate(format.Int64, &format.TimeType{Unit: micros})
	case tp == column.TypeJSON:
		annotate(format.ByteArray, new(format.JsonType), deprecated.Json)
	case tp == column.TypeMySQLVector:
		annotate(format.Float, new(format.ListType), deprecated.List)
		e.NumChildren, l.path = thrift.New[int32](1), append(l.path, "list", "element")
		l.schema = append(l.schema, e,
			format.SchemaElement{Name: "list", RepetitionType: thrift.New(format.Repeated), NumChildren: e.NumChildren})
		e = format.SchemaElement{Name: "element", RepetitionType: thrift.New(format.Required)}
	case f.IsBinary():
		l.physical = format.ByteArray
	default:
		annotate(format.ByteArray, new(format.StringType), deprecated.UTF8)
	}
	if l.width = physicalWidths[l.physical]; l.physical == format.FixedLenByteArray {
		l.width = decimalLength(l.digits)
		e.TypeLength = thrift.New(int32(l.width))
	}
	e.Type = thrift.New(l.physical)
	l.schema = append(l.schema, e)
	return l
}

func (l *parquetLeaf) integerType() (format.Type, format.LogicalTypeValue, deprecated.ConvertedType) {
	bits, physical := integerWidths[l.Type.Tp], format.Int32
	if l.Computed { // the type of an expression does not bound its values
		bits = 64
	}
	converted := map[int8]deprecated.ConvertedType{
		8: deprecated.Int8, 16: deprecated.Int16, 32: deprecated.Int32, 64: deprecated.Int64,
	}[bits]
	if l.unsigned = column.KindOf(l.Type) == column.Uint64; l.unsigned {
		converted += deprecated.Uint8 - deprecated.Int8
	}
	switch {
	case bits == 64:
		physical = format.Int64
	case l.unsigned:
		l.most = 1<<bits - 1
	default:
		l.least, l.most = -1<<(bits-1), 1<<(bits-1)-1
	}
	return physical, &format.IntType{BitWidth: bits, IsSigned: !l.unsigned}, converted
}

func (l *parquetLeaf) decimalType() format.Type {
	if column.KindOf(l.Type) != column.Decimal64 || l.digits > 18 {
		return format.FixedLenByteArray
	}
	l.most = int64(math.Pow10(l.digits)) - 1
	if l.least = -l.most; l.digits <= 9 {
		return format.Int32
	}
	return format.Int64
}

// refuse returns the error for a row whose value the type lacks.
func (l *parquetLeaf) refuse(a arrow.Array, row int) error {
	remedy := "Parquet has no such date; use NULLIF, or CAST it AS CHAR"
	switch {
	case l.Type.Tp == column.TypeDuration:
		remedy = "Parquet has only times of day; use TIME_TO_SEC, or CAST it AS CHAR"
	case l.digits > 0:
		remedy = fmt.Sprintf("it has more than %d digits; CAST it AS CHAR", l.digits)
	case integerWidths[l.Type.Tp] != 0:
		remedy = "it exceeds its type; CAST it AS SIGNED or UNSIGNED"
	}
	return &ValueError{l.Name, "'" + string(l.NewPrinter(a, new(error))(nil, row)) + "'", remedy}
}

// appendWords appends the values of a column of numbers or times without its NULLs. Integers are extended to 64 bits.
func (l *parquetLeaf) appendWords(dst []uint64, a arrow.Array) ([]uint64, error) {
	const day = 24 * time.Hour
	if a.NullN() == a.Len() {
		return dst, nil
	}
	in, nulls := arrow.Uint64Traits.CastFromBytes(a.Data().Buffers()[1].Bytes())[:a.Len()], column.NullBits(a)
	dst = column.Grow(dst, len(in))
	tp := l.Type.Tp
	for row, word := range in {
		if !column.IsValid(nulls, row) {
			continue
		}
		valid := true
		switch t := value.Time(word); tp {
		case column.TypeDate, column.TypeNewDate:
			if valid = isDay(t); valid {
				word = uint64(arrowtype.EpochDays(t))
			}
		case column.TypeDatetime, column.TypeTimestamp:
			if valid = isDay(t); valid {
				h, m, s, us := t.Clock()
				word = uint64(int64(arrowtype.EpochDays(t))*day.Microseconds() + int64(h*3600+m*60+s)*1e6 + int64(us))
			}
		case column.TypeDuration:
			valid, word = word < uint64(day), word/1000
		case column.TypeFloat:
			word = uint64(math.Float32bits(float32(math.Float64frombits(word))))
		default:
			valid = l.most == 0 || word-uint64(l.least) <= uint64(l.most-l.least)
		}
		if !valid {
			return nil, l.refuse(a, row)
		}
		dst = append(dst, word)
	}
	return dst, nil
}

// isDay reports whether the calendar has the date of t.
func isDay(t value.Time) bool { return uint(t.Day()-1) < 28 && t.Month() != 0 || t.IsValid() }

// byteStrings are values that lie back to back. Value i is data[ends[i]:ends[i+1]].
type byteStrings struct {
	ends []int32
	data []byte
}

func (s byteStrings) len() int { return len(s.ends) - 1 }

func (s byteStrings) at(i int) []byte { return s.data[s.ends[i]:s.ends[i+1]] }

// strings returns the values of a column of strings or long decimals without its NULLs. They are in a or in room.
func (l *parquetLeaf) strings(room *byteStrings, a arrow.Array) (s byteStrings, err error) {
	if plain, ok := a.(*array.Binary); ok && l.Type.Tp != column.TypeJSON && a.NullN() == 0 {
		s = byteStrings{plain.ValueOffsets(), plain.ValueBytes()}
	} else {
		appendValue := l.rawPrinter(a, &err)
		if l.physical == format.FixedLenByteArray {
			appendValue = l.decimalEncoder(a, &err)
		}
		s = byteStrings{append(room.ends[:0], 0), room.data[:0]}
		for row, nulls := 0, column.NullBits(a); row < a.Len() && err == nil; row++ {
			if !column.IsValid(nulls, row) {
				continue
			}
			if s.data = appendValue(s.data, row); len(s.data) > column.MaxData {
				return s, l.tooLarge()
			}
			s.ends = append(s.ends, int32(len(s.data)))
		}
		*room = s
	}
	if err == nil && l.physical == format.ByteArray && !l.IsBinary() && !s.isUTF8() {
		err = l.notUTF8()
	}
	return s, err
}

func (l *parquetLeaf) tooLarge() error {
	return &ValueError{l.Name, "more than 2 GiB of values in one row group", "use a smaller ROW_GROUP_SIZE"}
}

func (s byteStrings) isUTF8() bool {
	for _, begin := range s.ends {
		if int(begin) < len(s.data) && !utf8.RuneStart(s.data[begin]) {
			return false
		}
	}
	return utf8.Valid(s.data)
}

// decimalEncoder returns the function that appends a decimal in big-endian two's complement.
func (l *parquetLeaf) decimalEncoder(a arrow.Array, failure *error) Printer {
	bound := value.MaxDecimal(l.digits, 0, false).Coef
	least := bound.Negate()
	return func(dst []byte, row int) []byte {
		n := column.CoefAt(a, row)
		if n.Greater(bound) || n.Less(least) {
			*failure = l.refuse(a, row)
		}
		var whole [16]byte
		words := n.Array() // least significant first
		binary.BigEndian.PutUint64(whole[:], words[1])
		binary.BigEndian.PutUint64(whole[8:], words[0])
		return append(dst, whole[len(whole)-l.width:]...)
	}
}
