package shell

import (
	"bytes"
	"math/big"
	"strconv"
	"time"

	"github.com/apache/arrow/go/v17/parquet"
	"github.com/apache/arrow/go/v17/parquet/file"
	"github.com/apache/arrow/go/v17/parquet/schema"
)

// parquetColumn has the values of a column until its row group is written.
type parquetColumn interface {
	// add takes the text of a value, nil for NULL.
	add(cell []byte) error
	// write writes the values, and forgets them.
	write(w file.ColumnChunkWriter) error
}

// batchWriter is the library's writer of a column of T.
type batchWriter[T any] interface {
	WriteBatch(values []T, levels, repetitions []int16) (int64, error)
}

// valuesOf is a parquetColumn whose values the library has as T.
type valuesOf[T any] struct {
	read   func(cell []byte) (T, error)
	list   []T
	levels []int16 // 1 where there is a value
}

func (v *valuesOf[T]) add(cell []byte) error {
	if cell == nil {
		v.levels = append(v.levels, 0)
		return nil
	}
	value, err := v.read(cell)
	v.list, v.levels = append(v.list, value), append(v.levels, 1)
	return err
}

func (v *valuesOf[T]) write(w file.ColumnChunkWriter) error {
	_, err := w.(batchWriter[T]).WriteBatch(v.list, v.levels, nil)
	clear(v.list) // texts need not wait for the next group
	v.list, v.levels = v.list[:0], v.levels[:0]
	return err
}

// storedAs is how a Parquet file has the values of a column.
type storedAs struct {
	physical parquet.Type
	logical  schema.LogicalType
	length   int // of each value, where it is fixed
}

func valuesBy[T any](read func(cell []byte) (T, error), physical parquet.Type, logical schema.LogicalType, length int) (parquetColumn, storedAs) {
	return &valuesOf[T]{read: read}, storedAs{physical, logical, length}
}

// integerBits are the sizes of integer types. Those up to 32 bits are stored in 32.
var integerBits = map[string]int8{"TINYINT": 8, "SMALLINT": 16, "MEDIUMINT": 32, "INT": 32, "BIGINT": 64, "YEAR": 16}

func parquetType(c column) (parquetColumn, storedAs) {
	if bits, ok := integerBits[c.kind]; ok {
		logical := schema.NewIntLogicalType(bits, !c.unsigned)
		if bits == 64 {
			return valuesBy(func(cell []byte) (int64, error) { return readInteger(cell, c.unsigned) }, parquet.Types.Int64, logical, 0)
		}
		return valuesBy(func(cell []byte) (int32, error) {
			n, err := readInteger(cell, c.unsigned)
			return int32(n), err
		}, parquet.Types.Int32, logical, 0)
	}
	switch c.kind {
	case "BIT":
		return valuesBy(func(cell []byte) (int64, error) { return int64(bits(cell)), nil }, parquet.Types.Int64, schema.NewIntLogicalType(64, false), 0)
	case "FLOAT":
		return valuesBy(func(cell []byte) (float32, error) {
			f, err := strconv.ParseFloat(string(cell), 32)
			return float32(f), err
		}, parquet.Types.Float, schema.NoLogicalType{}, 0)
	case "DOUBLE":
		return valuesBy(func(cell []byte) (float64, error) { return strconv.ParseFloat(string(cell), 64) }, parquet.Types.Double, schema.NoLogicalType{}, 0)
	case "DECIMAL":
		return decimals(int32(max(c.precision, c.scale, 1)), c.scale)
	case "DATE":
		return valuesBy(func(cell []byte) (int32, error) {
			t, err := time.Parse(time.DateOnly, string(cell))
			return int32(t.Unix() / 86400), err
		}, parquet.Types.Int32, schema.DateLogicalType{}, 0)
	case "TIME":
		return valuesBy(func(cell []byte) (int64, error) { return timeOfDay(string(cell)) }, parquet.Types.Int64, schema.NewTimeLogicalType(false, schema.TimeUnitMicros), 0)
	case "DATETIME", "TIMESTAMP": // as the session's time zone shows them
		return valuesBy(func(cell []byte) (int64, error) {
			t, err := time.Parse(time.DateTime, string(cell))
			return t.UnixMicro(), err
		}, parquet.Types.Int64, schema.NewTimestampLogicalTypeForce(false, schema.TimeUnitMicros), 0)
	}
	text := func(cell []byte) (parquet.ByteArray, error) { return bytes.Clone(cell), nil }
	if c.binary() {
		return valuesBy(text, parquet.Types.ByteArray, schema.NoLogicalType{}, 0)
	}
	return valuesBy(text, parquet.Types.ByteArray, schema.StringLogicalType{}, 0)
}

func readInteger(cell []byte, unsigned bool) (int64, error) {
	if unsigned {
		n, err := strconv.ParseUint(string(cell), 10, 64)
		return int64(n), err
	}
	return strconv.ParseInt(string(cell), 10, 64)
}

// decimals are stored as integers of as many bytes as their digits need, the highest first, in two's complement.
func decimals(precision int32, scale int64) (parquetColumn, storedAs) {
	most := new(big.Int).Exp(big.NewInt(10), big.NewInt(int64(precision)), nil)
	length := most.BitLen()/8 + 1
	modulus := new(big.Int).Lsh(big.NewInt(1), uint(length)*8)
	return valuesBy(func(cell []byte) (parquet.FixedLenByteArray, error) {
		n, err := unscaled(cell, scale, precision)
		if err != nil {
			return nil, err
		}
		if n.Sign() < 0 {
			n.Add(n, modulus)
		}
		return n.FillBytes(make([]byte, length)), nil
	}, parquet.Types.FixedLenByteArray, schema.NewDecimalLogicalType(precision, int32(scale)), length)
}
