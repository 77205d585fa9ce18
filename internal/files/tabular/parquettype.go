package tabular

import (
	"errors"
	"fmt"
	"math"
	"math/big"
	"slices"
	"strconv"
	"time"

	"github.com/apache/arrow/go/v17/parquet"
	"github.com/apache/arrow/go/v17/parquet/file"
	"github.com/apache/arrow/go/v17/parquet/schema"
)

// parquetType returns the SQL type of a column. It returns "" for text, whose type depends on the longest value.
func parquetType(c *schema.Column) string {
	switch t := c.LogicalType().(type) {
	case schema.StringLogicalType, schema.EnumLogicalType:
		return ""
	case schema.JSONLogicalType:
		return "JSON"
	case schema.DateLogicalType:
		return "DATE"
	case *schema.DecimalLogicalType:
		return fmt.Sprintf("DECIMAL(%d,%d)", t.Precision(), t.Scale())
	case *schema.TimeLogicalType:
		return "TIME(6)"
	case *schema.TimestampLogicalType:
		if t.IsAdjustedToUTC() {
			return "TIMESTAMP(6)"
		}
		return "DATETIME(6)"
	case *schema.IntLogicalType:
		name := "INT"
		if t.BitWidth() == 64 {
			name = "BIGINT"
		}
		if !t.IsSigned() {
			name += " UNSIGNED"
		}
		return name
	}
	return map[parquet.Type]string{
		parquet.Types.Boolean: "BOOLEAN", parquet.Types.Int32: "INT", parquet.Types.Int64: "BIGINT", parquet.Types.Int96: "DATETIME(6)",
		parquet.Types.Float: "FLOAT", parquet.Types.Double: "DOUBLE",
		parquet.Types.ByteArray: "LONGBLOB", parquet.Types.FixedLenByteArray: "LONGBLOB",
	}[c.PhysicalType()]
}

// cellReader returns a function that appends the column's next value as unquoted SQL text.
func cellReader(chunk file.ColumnChunkReader) func(dst []byte) ([]byte, error) {
	c := chunk.Descriptor()
	switch r := chunk.(type) {
	case *file.BooleanColumnChunkReader:
		return typedCellReader(c, r, appendBoolean)
	case *file.Int32ColumnChunkReader:
		return typedCellReader(c, r, func(dst []byte, v int32) []byte { return appendInteger(dst, int64(v), uint64(uint32(v)), c) })
	case *file.Int64ColumnChunkReader:
		return typedCellReader(c, r, func(dst []byte, v int64) []byte { return appendInteger(dst, v, uint64(v), c) })
	case *file.Int96ColumnChunkReader:
		return typedCellReader(c, r, func(dst []byte, v parquet.Int96) []byte { return v.ToTime().AppendFormat(dst, datetimeLayout) })
	case *file.Float32ColumnChunkReader:
		return typedCellReader(c, r, func(dst []byte, v float32) []byte { return appendFloat(dst, float64(v), 32) })
	case *file.Float64ColumnChunkReader:
		return typedCellReader(c, r, func(dst []byte, v float64) []byte { return appendFloat(dst, v, 64) })
	case *file.ByteArrayColumnChunkReader:
		return typedCellReader(c, r, func(dst []byte, v parquet.ByteArray) []byte { return appendBytes(dst, v, c) })
	case *file.FixedLenByteArrayColumnChunkReader:
		return typedCellReader(c, r, func(dst []byte, v parquet.FixedLenByteArray) []byte { return appendBytes(dst, v, c) })
	}
	return func([]byte) ([]byte, error) {
		return nil, fmt.Errorf("column %s: unknown type %v", c.Name(), c.PhysicalType())
	}
}

// valueReader reads the values of a column, and for each row a definition level that marks NULLs.
type valueReader[T any] interface {
	ReadBatch(rows int64, values []T, definitions, repetitions []int16) (total int64, n int, err error)
}

func typedCellReader[T any](
	c *schema.Column, r valueReader[T], appendValue func(dst []byte, v T) []byte,
) func([]byte) ([]byte, error) {
	const batch = 1024
	var values, have []T
	var levels, rows []int16
	return func(dst []byte) ([]byte, error) {
		if len(rows) == 0 {
			if values == nil {
				values, levels = make([]T, batch), make([]int16, batch)
			}
			total, n, err := r.ReadBatch(batch, values, levels, nil)
			if err != nil {
				return dst, err
			}
			if total == 0 {
				return dst, errors.New("column " + c.Name() + " ends before the others")
			}
			have, rows = values[:n], levels[:total]
		}
		level := rows[0]
		rows = rows[1:]
		if level < c.MaxDefinitionLevel() {
			return append(dst, nullMark...), nil
		}
		v := have[0]
		have = have[1:]
		return appendValue(dst, v), nil
	}
}

// datetimeLayout is the Go time layout of a DATETIME(6).
const datetimeLayout = "2006-01-02 15:04:05.999999"

func appendBoolean(dst []byte, v bool) []byte {
	if v {
		return append(dst, '1')
	}
	return append(dst, '0')
}

func appendInteger(dst []byte, v int64, unsigned uint64, c *schema.Column) []byte {
	switch t := c.LogicalType().(type) {
	case schema.DateLogicalType:
		return time.Unix(v*86400, 0).UTC().AppendFormat(dst, time.DateOnly)
	case *schema.DecimalLogicalType:
		return appendDecimal(dst, big.NewInt(v), int(t.Scale()))
	case *schema.TimestampLogicalType:
		return timeOf(v, t.TimeUnit()).AppendFormat(dst, datetimeLayout)
	case *schema.TimeLogicalType:
		return timeOf(v, t.TimeUnit()).AppendFormat(dst, "15:04:05.999999")
	case *schema.IntLogicalType:
		if !t.IsSigned() {
			return strconv.AppendUint(dst, unsigned, 10)
		}
	}
	return strconv.AppendInt(dst, v, 10)
}

func timeOf(v int64, unit schema.TimeUnitType) time.Time {
	switch unit {
	case schema.TimeUnitMillis:
		return time.UnixMilli(v).UTC()
	case schema.TimeUnitMicros:
		return time.UnixMicro(v).UTC()
	}
	return time.Unix(0, v).UTC()
}

// appendBytes appends a byte array. If the column is a decimal, v is a big-endian two's-complement integer of any length.
func appendBytes(dst, v []byte, c *schema.Column) []byte {
	t, ok := c.LogicalType().(*schema.DecimalLogicalType)
	if !ok {
		return append(dst, v...)
	}
	n := new(big.Int).SetBytes(v)
	if len(v) > 0 && v[0] >= 0x80 {
		n.Sub(n, new(big.Int).Lsh(big.NewInt(1), uint(8*len(v))))
	}
	return appendDecimal(dst, n, int(t.Scale()))
}

// appendDecimal appends n / 10^scale in decimal notation.
func appendDecimal(dst []byte, n *big.Int, scale int) []byte {
	if n.Sign() < 0 {
		dst = append(dst, '-')
	}
	begin := len(dst)
	dst = new(big.Int).Abs(n).Append(dst, 10)
	for len(dst)-begin <= scale {
		dst = slices.Insert(dst, begin, '0')
	}
	if scale > 0 {
		dst = slices.Insert(dst, len(dst)-scale, '.')
	}
	return dst
}

// appendFloat appends f, or NULL for NaN and infinities, which SQL cannot represent.
func appendFloat(dst []byte, f float64, bits int) []byte {
	if math.IsNaN(f) || math.IsInf(f, 0) {
		return append(dst, nullMark...)
	}
	return strconv.AppendFloat(dst, f, 'g', -1, bits)
}
