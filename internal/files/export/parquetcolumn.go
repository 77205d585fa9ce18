package export

import (
	"bytes"
	"strconv"
	"time"
	"unicode/utf8"

	"github.com/apache/arrow/go/v17/parquet"
	"github.com/apache/arrow/go/v17/parquet/file"
	"github.com/apache/arrow/go/v17/parquet/schema"
)

// parquetColumn buffers the values of a column until its row group is written.
type parquetColumn interface {
	// add appends a value, given as text. A nil cell is NULL.
	add(cell []byte) error
	// write writes the buffered values and empties the buffer.
	write(w file.ColumnChunkWriter) error
}

// batchWriter is the Parquet library's writer for a column of T.
type batchWriter[T any] interface {
	WriteBatch(values []T, levels, repetitions []int16) (int64, error)
}

// typedColumn is a parquetColumn whose values have the Go type T in the Parquet library.
type typedColumn[T any] struct {
	read   func(cell []byte) (T, error)
	list   []T
	levels []int16 // definition levels: 1 for a value, 0 for NULL
}

func (v *typedColumn[T]) add(cell []byte) error {
	if cell == nil {
		v.levels = append(v.levels, 0)
		return nil
	}
	value, err := v.read(cell)
	v.list, v.levels = append(v.list, value), append(v.levels, 1)
	return err
}

func (v *typedColumn[T]) write(w file.ColumnChunkWriter) error {
	_, err := w.(batchWriter[T]).WriteBatch(v.list, v.levels, nil)
	clear(v.list) // lets the garbage collector free the strings
	v.list, v.levels = v.list[:0], v.levels[:0]
	return err
}

// storageType is the Parquet type of a column.
type storageType struct {
	physical parquet.Type
	logical  schema.LogicalType
	length   int // of each value, for fixed-length types
}

func (t storageType) node(name string) (schema.Node, error) {
	return schema.NewPrimitiveNodeLogical(name, parquet.Repetitions.Optional, t.logical, t.physical, t.length, -1)
}

func newColumn[T any](
	read func(cell []byte) (T, error), physical parquet.Type, logical schema.LogicalType, length int,
) (parquetColumn, storageType) {
	return &typedColumn[T]{read: read}, storageType{physical, logical, length}
}

// integerBits maps integer types to their width. Types of up to 32 bits are stored as INT32.
var integerBits = map[string]int8{"TINYINT": 8, "SMALLINT": 16, "MEDIUMINT": 32, "INT": 32, "BIGINT": 64, "YEAR": 16}

func parquetType(c Column) (parquetColumn, storageType) {
	if bits, ok := integerBits[c.Kind]; ok {
		logical := schema.NewIntLogicalType(bits, !c.Unsigned)
		if bits == 64 {
			return newColumn(func(cell []byte) (int64, error) { return readInteger(cell, c.Unsigned) }, parquet.Types.Int64, logical, 0)
		}
		return newColumn(func(cell []byte) (int32, error) {
			n, err := readInteger(cell, c.Unsigned)
			return int32(n), err
		}, parquet.Types.Int32, logical, 0)
	}
	switch c.Kind {
	case "BIT":
		return newColumn(func(cell []byte) (int64, error) { return int64(bitValue(cell)), nil },
			parquet.Types.Int64, schema.NewIntLogicalType(64, false), 0)
	case "FLOAT":
		return newColumn(func(cell []byte) (float32, error) {
			f, err := strconv.ParseFloat(string(cell), 32)
			return float32(f), err
		}, parquet.Types.Float, schema.NoLogicalType{}, 0)
	case "DOUBLE":
		return newColumn(func(cell []byte) (float64, error) { return strconv.ParseFloat(string(cell), 64) },
			parquet.Types.Double, schema.NoLogicalType{}, 0)
	case "DATE":
		return newColumn(func(cell []byte) (int32, error) {
			t, err := time.Parse(time.DateOnly, string(cell))
			return int32(t.Unix() / 86400), err
		}, parquet.Types.Int32, schema.DateLogicalType{}, 0)
	case "TIME":
		return newColumn(func(cell []byte) (int64, error) { return timeOfDay(string(cell)) },
			parquet.Types.Int64, schema.NewTimeLogicalType(false, schema.TimeUnitMicros), 0)
	case "DATETIME", "TIMESTAMP": // in the session's time zone
		return newColumn(func(cell []byte) (int64, error) {
			t, err := time.Parse(time.DateTime, string(cell))
			return t.UnixMicro(), err
		}, parquet.Types.Int64, schema.NewTimestampLogicalTypeForce(false, schema.TimeUnitMicros), 0)
	}
	binary := c.Binary()
	text := func(cell []byte) (parquet.ByteArray, error) {
		if !binary && !utf8.Valid(cell) {
			return nil, errNotUTF8
		}
		return bytes.Clone(cell), nil
	}
	if binary {
		return newColumn(text, parquet.Types.ByteArray, schema.NoLogicalType{}, 0)
	}
	return newColumn(text, parquet.Types.ByteArray, schema.StringLogicalType{}, 0)
}

func readInteger(cell []byte, unsigned bool) (int64, error) {
	if unsigned {
		n, err := strconv.ParseUint(string(cell), 10, 64)
		return int64(n), err
	}
	return strconv.ParseInt(string(cell), 10, 64)
}
