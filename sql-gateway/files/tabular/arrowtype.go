package tabular

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"slices"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/parquet-go/parquet-go/format"

	"github.com/scree-db/scree/internal/files/parquet"
)

// plainEncoder appends a value of an array as a Parquet file has it.
type plainEncoder func(dst []byte, values arrow.Array, at int) []byte

// addNode returns the Parquet column for a field, and adds its leaves to the file.
func (f *arrowFile) addNode(field arrow.Field) (*parquet.Node, error) {
	n := &parquet.Node{SchemaElement: &format.SchemaElement{Name: field.Name}, First: len(f.values)}
	switch t := field.Type.(type) {
	case *arrow.DictionaryType:
		field.Type = t.ValueType
		return f.addNode(field)
	case *arrow.StructType, arrow.ListLikeType:
		for _, member := range t.(arrow.NestedType).Fields() {
			child, err := f.addNode(member)
			if err != nil {
				return nil, err
			}
			n.Children = append(n.Children, child)
		}
		if len(n.Children) == 0 {
			return nil, errors.New("a struct without fields is not supported")
		}
	default:
		encode := describeLeaf(n.SchemaElement, field)
		if encode == nil {
			return nil, fmt.Errorf("the Arrow type %s is not supported", t.Name())
		}
		f.values, f.columns.Leaves = append(f.values, encode), append(f.columns.Leaves, n)
	}
	n.End = len(f.values)
	return n, nil
}

// describeLeaf gives e the type with which Arrow writes a field to Parquet. It returns nil if there is none.
func describeLeaf(e *format.SchemaElement, field arrow.Field) plainEncoder {
	is := func(physical format.Type, logical format.LogicalTypeValue, encode plainEncoder) plainEncoder {
		e.Type.V, e.Type.Valid, e.LogicalType.Value = physical, true, logical
		return encode
	}
	if t, ok := field.Type.(arrow.FixedWidthDataType); ok {
		e.TypeLength.V = int32(t.Bytes())
	}
	extension, _ := field.Metadata.GetValue("ARROW:extension:name")
	switch t := field.Type.(type) {
	case *arrow.NullType:
		return is(format.Int32, new(format.NullType), appendFixed)
	case *arrow.BooleanType:
		return is(format.Boolean, nil, func(dst []byte, values arrow.Array, at int) []byte {
			if values.(*array.Boolean).Value(at) {
				return append(dst, 1)
			}
			return append(dst, 0)
		})
	case *arrow.Int8Type, *arrow.Int16Type, *arrow.Int32Type:
		return is(format.Int32, nil, converted(4, func(n int64) int64 { return n }))
	case *arrow.Uint8Type, *arrow.Uint16Type, *arrow.Uint32Type:
		mask := int64(1)<<(8*e.TypeLength.V) - 1
		return is(format.Int32, new(format.IntType), converted(4, func(n int64) int64 { return n & mask }))
	case *arrow.Int64Type, *arrow.DurationType:
		return is(format.Int64, nil, appendFixed)
	case *arrow.Uint64Type:
		return is(format.Int64, new(format.IntType), appendFixed)
	case *arrow.Float16Type:
		return is(format.FixedLenByteArray, new(format.Float16Type), appendFixed)
	case *arrow.Float32Type:
		return is(format.Float, nil, appendFixed)
	case *arrow.Float64Type:
		return is(format.Double, nil, appendFixed)
	case arrow.DecimalType:
		logical := &format.DecimalType{Precision: t.GetPrecision(), Scale: t.GetScale()}
		return is(format.FixedLenByteArray, logical, func(dst []byte, values arrow.Array, at int) []byte {
			all := appendFixed(dst, values, at)
			slices.Reverse(all[len(dst):])
			return all
		})
	case *arrow.Date32Type:
		return is(format.Int32, new(format.DateType), appendFixed)
	case *arrow.Date64Type:
		return is(format.Int32, new(format.DateType), converted(4, func(ms int64) int64 {
			return min(max(int64(math.Floor(float64(ms)/(secondsPerDay*1000))), math.MinInt32), math.MaxInt32)
		}))
	case *arrow.Time32Type, *arrow.Time64Type:
		unit, encode := inParquetUnit(t.(arrow.TemporalWithUnit).TimeUnit())
		return is(format.Int64, &format.TimeType{Unit: unit}, encode)
	case *arrow.TimestampType:
		unit, encode := inParquetUnit(t.Unit)
		return is(format.Int64, &format.TimestampType{IsAdjustedToUTC: t.TimeZone != "", Unit: unit}, encode)
	case *arrow.MonthDayNanoIntervalType:
		return is(format.ByteArray, new(format.StringType), appendArrowInterval)
	case *arrow.FixedSizeBinaryType:
		if extension == "arrow.uuid" {
			return is(format.FixedLenByteArray, new(format.UUIDType), appendFixed)
		}
		return is(format.FixedLenByteArray, nil, appendFixed)
	case *arrow.BinaryType, *arrow.LargeBinaryType, *arrow.BinaryViewType:
		return is(format.ByteArray, nil, appendVariable[[]byte])
	case *arrow.StringType, *arrow.LargeStringType, *arrow.StringViewType:
		if extension == "arrow.json" {
			return is(format.ByteArray, new(format.JsonType), appendVariable[string])
		}
		return is(format.ByteArray, new(format.StringType), appendVariable[string])
	}
	return nil
}

// appendFixed appends the bytes of a value of fixed width.
func appendFixed(dst []byte, values arrow.Array, at int) []byte {
	data, width := values.Data(), values.DataType().(arrow.FixedWidthDataType).Bytes()
	return append(dst, slices.Clip(data.Buffers()[1].Bytes())[(data.Offset()+at)*width:][:width]...)
}

func appendVariable[T string | []byte](dst []byte, values arrow.Array, at int) []byte {
	return append(dst, values.(interface{ Value(int) T }).Value(at)...)
}

// converted returns the encoder that converts signed integers of any width to those of size bytes.
func converted(size int, convert func(int64) int64) plainEncoder {
	return func(dst []byte, values arrow.Array, at int) []byte {
		var wide [8]byte
		unused := 64 - 8*len(appendFixed(wide[:0], values, at))
		n := convert(int64(binary.LittleEndian.Uint64(wide[:])) << unused >> unused)
		return binary.LittleEndian.AppendUint64(dst, uint64(n))[:len(dst)+size]
	}
}

// inParquetUnit returns the Parquet unit for times in an Arrow unit, and their encoder. Parquet has no seconds.
func inParquetUnit(unit arrow.TimeUnit) (format.TimeUnit, plainEncoder) {
	same := converted(8, func(n int64) int64 { return n })
	switch unit {
	case arrow.Second:
		return format.TimeUnit{Value: new(format.MilliSeconds)}, converted(8, func(n int64) int64 {
			return min(max(n, -math.MaxInt64/1000), math.MaxInt64/1000) * 1000 // far beyond the years that a column takes
		})
	case arrow.Millisecond:
		return format.TimeUnit{Value: new(format.MilliSeconds)}, same
	case arrow.Microsecond:
		return format.TimeUnit{Value: new(format.MicroSeconds)}, same
	}
	return format.TimeUnit{Value: new(format.NanoSeconds)}, same
}

// appendArrowInterval appends an interval as an ISO 8601 duration.
func appendArrowInterval(dst []byte, values arrow.Array, at int) []byte {
	v := values.(*array.MonthDayNanoInterval).Value(at)
	seconds := decimalLeaf(&format.DecimalType{Scale: 9}, true)
	dst = fmt.Appendf(dst, "P%dM%dDT", v.Months, v.Days)
	dst, _ = seconds.append(dst, binary.LittleEndian.AppendUint64(nil, uint64(v.Nanoseconds)))
	return append(dst, 'S')
}
