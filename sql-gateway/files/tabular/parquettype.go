package tabular

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"math"
	"math/big"
	"slices"
	"strconv"
	"time"
	"unicode/utf8"
	"uuid"

	"github.com/parquet-go/parquet-go/deprecated"
	"github.com/parquet-go/parquet-go/format"

	"github.com/scree-db/scree/internal/files/parquet"
)

// leaf is the meaning of a Parquet column's values.
type leaf struct {
	// declared is the SQL type. It is empty if the type depends on the values, as that of text does.
	declared string
	// append appends the text of a value's cell.
	append func(dst, value []byte) ([]byte, form)
}

// convertedTypes translates the annotations of older writers, other than DECIMAL.
var convertedTypes = map[deprecated.ConvertedType]format.LogicalTypeValue{
	deprecated.UTF8:            new(format.StringType),
	deprecated.Enum:            new(format.StringType),
	deprecated.Json:            new(format.JsonType),
	deprecated.Date:            new(format.DateType),
	deprecated.TimeMillis:      &format.TimeType{Unit: format.TimeUnit{Value: new(format.MilliSeconds)}},
	deprecated.TimeMicros:      &format.TimeType{Unit: format.TimeUnit{Value: new(format.MicroSeconds)}},
	deprecated.TimestampMillis: &format.TimestampType{IsAdjustedToUTC: true, Unit: format.TimeUnit{Value: new(format.MilliSeconds)}},
	deprecated.TimestampMicros: &format.TimestampType{IsAdjustedToUTC: true, Unit: format.TimeUnit{Value: new(format.MicroSeconds)}},
	deprecated.Uint8:           new(format.IntType),
	deprecated.Uint16:          new(format.IntType),
	deprecated.Uint32:          new(format.IntType),
	deprecated.Uint64:          new(format.IntType),
}

// logicalType returns the annotation of a column. It translates that of older writers.
func logicalType(n *parquet.Node) format.LogicalTypeValue {
	switch {
	case n.LogicalType.Value != nil || !n.ConvertedType.Valid:
		return n.LogicalType.Value
	case n.ConvertedType.V == deprecated.Decimal:
		return &format.DecimalType{Precision: n.Precision.V, Scale: n.Scale.V}
	}
	return convertedTypes[n.ConvertedType.V]
}

// leafOf interprets a column.
func leafOf(n *parquet.Node) leaf {
	if l := annotatedLeaf(n); l.append != nil {
		return l
	}
	return physicalLeaves[n.Type.V]
}

// annotatedLeaf returns the zero leaf if the column has no annotation, or one that is unknown or does not fit its physical type.
func annotatedLeaf(n *parquet.Node) leaf {
	physical := n.Type.V
	integer, array := physical == format.Int32 || physical == format.Int64, physical >= format.ByteArray
	fixed := func(size int32) bool { return physical == format.FixedLenByteArray && n.TypeLength.V == size }
	switch t := logicalType(n).(type) {
	case *format.StringType, *format.EnumType:
		if array {
			return leaf{"", appendText}
		}
	case *format.JsonType:
		if array {
			return leaf{"JSON", appendDocument}
		}
	case *format.UUIDType:
		if fixed(16) {
			return leaf{"CHAR(36)", func(dst, v []byte) ([]byte, form) { return append(dst, uuid.UUID(v).String()...), verbatim }}
		}
	case *format.Float16Type:
		if fixed(2) {
			return leaf{"FLOAT", func(dst, v []byte) ([]byte, form) {
				return appendFloat(dst, halfFloat(binary.LittleEndian.Uint16(v)))
			}}
		}
	case *format.DecimalType:
		const scaleLimit = 1000
		if (integer || array) && t.Scale >= 0 && t.Scale < scaleLimit {
			return decimalLeaf(t, integer)
		}
	case *format.DateType:
		if physical == format.Int32 {
			return withInfinities(leaf{"DATE", func(dst, v []byte) ([]byte, form) { return appendDay(dst, signed(v)), dated }})
		}
	case *format.TimeType:
		if integer {
			return leaf{"TIME(6)", func(dst, v []byte) ([]byte, form) { return appendDuration(dst, signed(v), unitOf(t.Unit)), dated }}
		}
	case *format.TimestampType:
		if _, nanos := t.Unit.Value.(*format.NanoSeconds); integer && nanos { // its extremes are valid times; see readHints
			return timestampLeaf(t)
		} else if integer {
			return withInfinities(timestampLeaf(t))
		}
	case *format.IntType:
		if integer && !t.IsSigned {
			return leaf{physicalLeaves[physical].declared + " UNSIGNED", func(dst, v []byte) ([]byte, form) {
				return strconv.AppendUint(dst, uint64(signed(v))&(math.MaxUint64>>(64-8*len(v))), 10), numeric
			}}
		}
	}
	if n.ConvertedType.Valid && n.ConvertedType.V == deprecated.Interval && fixed(12) {
		return leaf{"", appendInterval}
	}
	return leaf{}
}

var physicalLeaves = map[format.Type]leaf{
	format.Boolean: {"BOOLEAN", func(dst, v []byte) ([]byte, form) { return strconv.AppendBool(dst, v[0] != 0), truth }},
	format.Int32:   {"INT", appendInteger},
	format.Int64:   {"BIGINT", appendInteger},
	format.Int96:   {"DATETIME(6)", appendInt96},
	format.Float: {"FLOAT", func(dst, v []byte) ([]byte, form) {
		return appendFloat(dst, float64(math.Float32frombits(binary.LittleEndian.Uint32(v))))
	}},
	format.Double: {"DOUBLE", func(dst, v []byte) ([]byte, form) {
		return appendFloat(dst, math.Float64frombits(binary.LittleEndian.Uint64(v)))
	}},
	format.ByteArray:         {"LONGBLOB", appendOctets},
	format.FixedLenByteArray: {"LONGBLOB", appendOctets},
}

// signed decodes an INT32 or INT64.
func signed(v []byte) int64 {
	if len(v) == 4 {
		return int64(int32(binary.LittleEndian.Uint32(v)))
	}
	return int64(binary.LittleEndian.Uint64(v))
}

func appendInteger(dst, v []byte) ([]byte, form) {
	return strconv.AppendInt(dst, signed(v), 10), numeric
}

func appendOctets(dst, v []byte) ([]byte, form) { return append(dst, v...), octets }

func appendText(dst, v []byte) ([]byte, form) {
	if !utf8.Valid(v) {
		return appendOctets(dst, v)
	}
	return append(dst, v...), verbatim
}

func appendDocument(dst, v []byte) ([]byte, form) {
	if !utf8.Valid(v) || !json.Valid(v) {
		return appendText(dst, v)
	}
	return append(dst, bytes.Trim(v, jsonSpace)...), document
}

// appendFloat spells floats of every width as a DOUBLE. A narrower float's own shortest spelling is another number in wider types.
func appendFloat(dst []byte, f float64) ([]byte, form) {
	if dst = strconv.AppendFloat(dst, f, 'g', -1, 64); math.IsNaN(f) || math.IsInf(f, 0) {
		return dst, notFinite
	}
	return dst, floating
}

// halfFloat decodes an IEEE 754 binary16.
func halfFloat(bits uint16) float64 {
	exponent, fraction := int(bits>>10&0x1f), float64(bits&0x3ff)
	f := math.Ldexp(1024+fraction, exponent-25)
	switch {
	case exponent == 0:
		f = math.Ldexp(fraction, -24)
	case exponent == 0x1f && fraction != 0:
		return math.NaN()
	case exponent == 0x1f:
		f = math.Inf(1)
	}
	return math.Copysign(f, -float64(bits>>15)+0.5)
}

func decimalLeaf(t *format.DecimalType, integer bool) (l leaf) {
	if t.Precision > 0 && t.Precision <= precisionMax && t.Scale <= min(t.Precision, scaleMax) {
		l.declared = fmt.Sprintf("DECIMAL(%d,%d)", t.Precision, t.Scale)
	}
	l.append = func(dst, v []byte) ([]byte, form) {
		const sizeMax = 1024 // conversion to digits takes quadratic time
		begin := len(dst)
		switch {
		case integer:
			dst = strconv.AppendInt(dst, signed(v), 10)
		case len(v) > sizeMax:
			return appendOctets(dst, v)
		default: // big-endian two's complement
			n := new(big.Int).SetBytes(v)
			if len(v) > 0 && v[0] >= 0x80 {
				n.Sub(n, new(big.Int).Lsh(big.NewInt(1), uint(8*len(v))))
			}
			dst = n.Append(dst, 10)
		}
		if dst[begin] == '-' {
			begin++
		}
		for len(dst)-begin <= int(t.Scale) {
			dst = slices.Insert(dst, begin, '0')
		}
		if t.Scale > 0 {
			dst = slices.Insert(dst, len(dst)-int(t.Scale), '.')
		}
		return dst, numeric
	}
	return l
}

// int128Leaf decodes the little-endian integers that Polars writes.
func int128Leaf(isSigned bool) leaf {
	digits := decimalLeaf(&format.DecimalType{Precision: 39}, false)
	return leaf{digits.declared, func(dst, v []byte) ([]byte, form) {
		bigEndian := slices.Clone(v)
		if !isSigned {
			bigEndian = append(bigEndian, 0)
		}
		slices.Reverse(bigEndian)
		return digits.append(dst, bigEndian)
	}}
}

const (
	secondsPerDay  = 24 * 60 * 60
	datetimeLayout = "2006-01-02 15:04:05.999999999"
)

// appendDay appends the date that is a number of days after 1970-01-01.
func appendDay(dst []byte, days int64) []byte {
	return time.Unix(days*secondsPerDay, 0).UTC().AppendFormat(dst, time.DateOnly)
}

// withInfinities makes the extremes of a date or timestamp infinite, as DuckDB and PostgreSQL's exporters mean them.
func withInfinities(l leaf) leaf {
	return leaf{l.declared, func(dst, v []byte) ([]byte, form) {
		switch n, most := signed(v), int64(math.MaxInt64)>>(64-8*len(v)); {
		case n == most:
			return append(dst, "infinity"...), notFinite
		case n <= -most:
			return append(dst, "-infinity"...), notFinite
		}
		return l.append(dst, v)
	}}
}

func unitOf(unit format.TimeUnit) time.Duration {
	if unit.Value == nil {
		return time.Nanosecond
	}
	return unit.Value.Duration()
}

// timeOf returns the time that is n units, of at most a second each, after the start of 1970.
func timeOf(n int64, unit time.Duration) time.Time {
	perSecond := int64(time.Second / unit)
	return time.Unix(n/perSecond, n%perSecond*int64(unit)).UTC()
}

func timestampLeaf(t *format.TimestampType) leaf {
	declared, layout := "DATETIME(6)", datetimeLayout
	if t.IsAdjustedToUTC {
		declared, layout = "TIMESTAMP(6)", datetimeLayout+"Z07:00"
	}
	return leaf{declared, func(dst, v []byte) ([]byte, form) {
		return timeOf(signed(v), unitOf(t.Unit)).AppendFormat(dst, layout), dated
	}}
}

// appendInt96 appends nanoseconds within a Julian day. It computes microseconds and lets them wrap around, as Spark does when it
// writes.
func appendInt96(dst, v []byte) ([]byte, form) {
	const epochDay = 2_440_588
	nanos, day := signed(v[:8]), signed(v[8:])
	t := time.UnixMicro((day-epochDay)*secondsPerDay*1e6 + nanos/1e3).Add(time.Duration(nanos % 1e3))
	return t.UTC().AppendFormat(dst, datetimeLayout), dated
}

// appendInterval appends months, days and milliseconds as an ISO 8601 duration.
func appendInterval(dst, v []byte) ([]byte, form) {
	months, days, ms := binary.LittleEndian.Uint32(v), binary.LittleEndian.Uint32(v[4:]), binary.LittleEndian.Uint32(v[8:])
	return fmt.Appendf(dst, "P%dM%dDT%d.%03dS", months, days, ms/1000, ms%1000), verbatim
}
