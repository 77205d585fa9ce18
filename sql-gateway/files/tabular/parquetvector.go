package tabular

import (
	"encoding/binary"
	"math"
	"slices"
	"time"
	"unicode/utf8"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/decimal128"
	"github.com/parquet-go/parquet-go/format"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/assign"
	vector "github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/internal/files/parquet"
)

// Kernel converts many values of a flat Parquet column without making cells of them. Its conversion preserves their order. At most
// one field is set. Each function returns false if a value needs ParquetCells, because it is NULL or an error in SQL; its output is
// then undefined.
type Kernel struct {
	// Words is for vectors with 64 bits for each value, and Wide for those of kind Decimal128.
	Words func(dst []uint64, v *parquet.Values) bool
	Wide  func(dst []decimal128.Num, v *parquet.Values) bool
	// Strings is for values that are stored as they are. It checks them after they have been copied back to back; ends begins with
	// the start of the first.
	Strings func(data []byte, ends []int32) bool
}

// Kernel returns the fast path from a flat column to a vector that has times with a zone in loc, or the zero Kernel. narrow is
// Rule.Narrow.
func (s *ParquetSchema) Kernel(column int, to *tipb.FieldType, loc *time.Location, narrow bool) Kernel {
	n, _ := s.Node(column)
	k := s.kernel(column, n, to, loc, narrow)
	if words := k.Words; words != nil && s.julian[n.First] {
		reformed := uint64(dateOf(firstGregorianDay + 1)) // in any zone
		k.Words = func(dst []uint64, v *parquet.Values) bool {
			return words(dst, v) && !slices.ContainsFunc(dst, func(t uint64) bool { return t < reformed })
		}
	}
	return k
}

func (s *ParquetSchema) kernel(column int, n *parquet.Node, to *tipb.FieldType, loc *time.Location, narrow bool) (k Kernel) {
	declared, physical := s.leaves[n.First].declared, n.Type.V
	from, kind := parseType(declared), vector.KindOf(to)
	integer := physical == format.Int32 || physical == format.Int64
	own, isText := leafOf(n).declared, declared == "" && physical == format.ByteArray && !n.IsDecimal()
	if declared != own && (own != "LONGBLOB" || declared != "") || s.layout.units[column] != "" && declared != "BIGINT" {
		return k // the metadata gives it another meaning
	}
	switch t := logicalType(n); {
	case from.name == "LONGBLOB" && to.Tp == vector.TypeLongBlob && to.Charset == "binary":
		k.Strings = func([]byte, []int32) bool { return true }
	case isText && to.Tp == vector.TypeLongBlob && to.Charset != "binary":
		k.Strings = areUTF8
	case isText && to.Tp == vector.TypeVarchar:
		k.Strings = func(data []byte, ends []int32) bool { return areShort(ends, to.Flen) && areUTF8(data, ends) }
	case from.name == "BOOLEAN" && isIntegerField(to):
		k.Words = func(dst []uint64, v *parquet.Values) bool {
			for i := range dst {
				dst[i] = uint64(v.Data[i])
			}
			return true
		}
	case (from.name == "INT" || from.name == "BIGINT") && isIntegerField(to):
		k.Words = integerKernel(declared != from.name, to)
	case from.name == "DOUBLE" && to.Tp == vector.TypeDouble, physical == format.Float && kind == vector.Float64:
		k.Words = floatWords
	case from.name == "DECIMAL" && to.Tp == vector.TypeDecimal && vector.Scale(to) == from.scale && kind == vector.Decimal64:
		k.Words = decimalKernel(integer, vector.Precision(to))
	case from.name == "DECIMAL" && to.Tp == vector.TypeDecimal && vector.Scale(to) == from.scale && kind == vector.Decimal128:
		k.Wide = wideKernel(integer, vector.Precision(to))
	case from.name == "DATE" && (to.Tp == vector.TypeDate || to.Tp == vector.TypeDatetime):
		k.Words = dateWords
	case from.name == "TIME" && to.Tp == vector.TypeDuration && to.Decimal == fractionMax:
		k.Words = durationKernel(unitOf(t.(*format.TimeType).Unit))
	case !integer || to.Decimal != fractionMax || to.Tp != vector.TypeDatetime && to.Tp != vector.TypeTimestamp:
	case from.name == "TIMESTAMP" && narrow:
		k.Words = timeKernel(unitOf(t.(*format.TimestampType).Unit), 1, math.MaxInt32+1, loc)
	case from.name == "DATETIME" && to.Tp == vector.TypeDatetime, from.name == "TIMESTAMP" && loc == time.UTC:
		k.Words = timeKernel(unitOf(t.(*format.TimestampType).Unit), firstDay*secondsPerDay, endDay*secondsPerDay, nil)
	case from.name == "TIMESTAMP":
		const margin = 2 // days, which no offset exceeds
		k.Words = timeKernel(unitOf(t.(*format.TimestampType).Unit), (firstDay+margin)*secondsPerDay, (endDay-margin)*secondsPerDay, loc)
	}
	return k
}

func isIntegerField(ft *tipb.FieldType) bool {
	return slices.Contains([]int32{vector.TypeTiny, vector.TypeShort, vector.TypeInt24, vector.TypeLong, vector.TypeLongLong}, ft.Tp)
}

func areShort(ends []int32, most int32) bool {
	for i := range ends[1:] {
		if ends[i+1]-ends[i] > most {
			return false
		}
	}
	return true
}

func areUTF8(data []byte, ends []int32) bool {
	if assign.IsASCII(data[ends[0]:ends[len(ends)-1]]) {
		return true
	}
	for i := range ends[1:] {
		if !utf8.Valid(data[ends[i]:ends[i+1]]) {
			return false
		}
	}
	return true
}

// signedWords extends values of type INT32 or INT64.
func signedWords(dst []uint64, v *parquet.Values) {
	if data := v.Data[:len(dst)*v.Width]; v.Width == 4 {
		for i := range dst {
			dst[i] = uint64(int32(binary.LittleEndian.Uint32(data[4*i:])))
		}
	} else {
		copy(arrow.Uint64Traits.CastToBytes(dst), data)
	}
}

// within reports whether all words are signed numbers from low to high.
func within(words []uint64, low, high int64) bool {
	for _, w := range words {
		if w-uint64(low) > uint64(high-low) {
			return false
		}
	}
	return true
}

func integerKernel(unsigned bool, to *tipb.FieldType) func([]uint64, *parquet.Values) bool {
	target, _ := assign.NewTarget("", to) // it fails only for strings
	high := int64(min(target.MaxInteger(), math.MaxInt64))
	low := -high - 1
	if unsigned || vector.IsUnsigned(to) {
		low = 0
	}
	return func(dst []uint64, v *parquet.Values) bool {
		if signedWords(dst, v); unsigned && v.Width == 4 {
			for i := range dst {
				dst[i] &= math.MaxUint32
			}
		}
		holdsAll := unsigned == vector.IsUnsigned(to) && (to.Tp == vector.TypeLongLong || to.Tp == vector.TypeLong && v.Width == 4)
		return holdsAll || within(dst, low, high)
	}
}

func floatWords(dst []uint64, v *parquet.Values) bool {
	const exponent = 0x7ff << 52
	if v.Width == 8 {
		signedWords(dst, v)
	} else {
		for i := range dst {
			dst[i] = math.Float64bits(float64(math.Float32frombits(binary.LittleEndian.Uint32(v.Data[4*i:]))))
		}
	}
	return !slices.ContainsFunc(dst, func(w uint64) bool { return w&exponent == exponent })
}

// bigEndian decodes a number in two's complement of at most 16 bytes.
func bigEndian(v []byte) (high int64, low uint64, ok bool) {
	if len(v) == 0 || len(v) > 16 {
		return 0, 0, false
	}
	high = int64(int8(v[0])) >> 7
	low = uint64(high)
	for _, c := range v {
		high, low = high<<8|int64(low>>56), low<<8|uint64(c)
	}
	return high, low, true
}

func decimalKernel(integer bool, precision int) func([]uint64, *parquet.Values) bool {
	most := int64(decimal128.GetMaxValue(int32(precision)).LowBits())
	return func(dst []uint64, v *parquet.Values) bool {
		if integer {
			signedWords(dst, v)
			return within(dst, -most, most)
		}
		i := 0
		for ; v.Width > 0 && v.Width <= 8 && i < len(dst) && i*v.Width+8 <= len(v.Data); i++ {
			dst[i] = uint64(int64(binary.BigEndian.Uint64(v.Data[i*v.Width:])) >> (64 - 8*v.Width))
		}
		for ; i < len(dst); i++ {
			high, low, ok := bigEndian(v.At(i))
			if dst[i] = low; !ok || high != int64(low)>>63 {
				return false
			}
		}
		return within(dst, -most, most)
	}
}

func wideKernel(integer bool, precision int) func([]decimal128.Num, *parquet.Values) bool {
	most := decimal128.GetMaxValue(int32(precision))
	least := most.Negate()
	return func(dst []decimal128.Num, v *parquet.Values) bool {
		for i := range dst {
			if raw := v.At(i); integer {
				dst[i] = decimal128.FromI64(signed(raw))
			} else if len(raw) == 16 {
				dst[i] = decimal128.New(int64(binary.BigEndian.Uint64(raw)), binary.BigEndian.Uint64(raw[8:]))
			} else if high, low, ok := bigEndian(raw); ok {
				dst[i] = decimal128.New(high, low)
			} else {
				return false
			}
			if most.Less(dst[i]) || dst[i].Less(least) {
				return false
			}
		}
		return true
	}
}

// firstDay and endDay are 0001-01-01 and 10000-01-01, in days after 1970-01-01.
const firstDay, endDay = -719162, 2932897

// dateOf converts such a number. It counts years from March, so that leap days come last.
func dateOf(day int64) value.Time {
	const marchOfYear0, daysPer400Years, daysPer4Years = -719468, 146097, 1461
	n := uint32(4*(day-marchOfYear0) + 3)
	century, inCentury := n/daysPer400Years, n%daysPer400Years|3
	year, inYear := 100*century+inCentury/daysPer4Years, inCentury%daysPer4Years/4
	month := (5*inYear + 461) / 153
	inMonth := inYear - (153*month-457)/5
	if month > 12 {
		year, month = year+1, month-12
	}
	return value.MakeTime(int(year), int(month), int(inMonth)+1, 0, 0, 0, 0)
}

func dateWords(dst []uint64, v *parquet.Values) bool {
	if signedWords(dst, v); !within(dst, firstDay, endDay-1) {
		return false
	}
	for i, day := range dst {
		dst[i] = uint64(dateOf(int64(day)))
	}
	return true
}

// toMicros converts numbers of a unit, from one second to before another. It drops the digits of nanoseconds.
func toMicros(words []uint64, unit time.Duration, first, end int64) bool {
	for i := 0; unit != time.Microsecond && i < len(words); i++ {
		switch n := int64(words[i]); {
		case unit == time.Millisecond && n >= first*1e3 && n < end*1e3:
			words[i] = uint64(n * 1e3)
		case unit == time.Nanosecond && n > -math.MaxInt64 && n < math.MaxInt64: // the extremes may be infinities
			words[i] = uint64(n/1e3 + n%1e3>>63)
		default:
			return false
		}
	}
	return within(words, first*1e6, end*1e6-1)
}

func durationKernel(unit time.Duration) func([]uint64, *parquet.Values) bool {
	return func(dst []uint64, v *parquet.Values) bool {
		signedWords(dst, v)
		ok := toMicros(dst, unit, 0, secondsPerDay+1)
		for i := range dst {
			dst[i] *= 1e3
		}
		return ok
	}
}

// timeKernel converts the timestamps from one second to before another. They are moved to loc, unless that is nil.
func timeKernel(unit time.Duration, first, end int64, loc *time.Location) func([]uint64, *parquet.Values) bool {
	var offset, from, until int64 // of loc, and the seconds in which it holds
	return func(dst []uint64, v *parquet.Values) bool {
		if signedWords(dst, v); !toMicros(dst, unit, first, end) {
			return false
		}
		for i, w := range dst {
			micros := uint64(int64(w) - firstDay*secondsPerDay*1e6)
			seconds := micros / 1e6
			if unix := int64(seconds) + firstDay*secondsPerDay; loc != nil && (unix < from || unix >= until) {
				offset, from, until = zoneAt(unix, loc)
			}
			seconds += uint64(offset)
			clock := int(seconds % secondsPerDay)
			dst[i] = uint64(dateOf(int64(seconds/secondsPerDay)+firstDay) |
				value.MakeTime(0, 0, 0, clock/3600, clock/60%60, clock%60, int(micros%1e6)))
		}
		return true
	}
}

// zoneAt returns the offset of a zone at a time, and the period around it in which that holds.
func zoneAt(unix int64, loc *time.Location) (offset, from, until int64) {
	t := time.Unix(unix, 0).In(loc)
	_, east := t.Zone()
	start, end := t.ZoneBounds()
	if until = end.Unix(); end.IsZero() {
		until = math.MaxInt64
	}
	return int64(east), start.Unix(), until
}
