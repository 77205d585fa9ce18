package tabular

import (
	"bytes"
	"context"
	"encoding/binary"
	"strings"
	"testing"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/apache/arrow/go/v17/arrow/decimal128"
	"github.com/apache/arrow/go/v17/arrow/memory"
	"github.com/apache/arrow/go/v17/parquet/pqarrow"
	"github.com/parquet-go/parquet-go/encoding/thrift"
	"github.com/parquet-go/parquet-go/format"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/internal/files/parquet"
)

// The columns get the types that a Parquet file declares.
func TestSurveyParquet(t *testing.T) {
	fields := []arrow.Field{
		{Name: "id", Type: arrow.PrimitiveTypes.Int32}, {Name: "n", Type: arrow.PrimitiveTypes.Uint64, Nullable: true},
		{Name: "price", Type: &arrow.Decimal128Type{Precision: 12, Scale: 2}}, {Name: "f", Type: arrow.PrimitiveTypes.Float64},
		{Name: "day", Type: arrow.FixedWidthTypes.Date32}, {Name: "at", Type: &arrow.TimestampType{Unit: arrow.Microsecond}},
		{Name: "name", Type: arrow.BinaryTypes.String}, {Name: "ok", Type: arrow.FixedWidthTypes.Boolean},
	}
	b := array.NewRecordBuilder(memory.DefaultAllocator, arrow.NewSchema(fields, nil))
	defer b.Release()
	for i := range 2 {
		b.Field(0).(*array.Int32Builder).Append(int32(i + 1))
		b.Field(2).(*array.Decimal128Builder).Append(decimal128.FromI64(int64(-105 * i)))
		b.Field(3).(*array.Float64Builder).Append(float64(i) / 4)
		b.Field(4).(*array.Date32Builder).Append(arrow.Date32(20000 + i))
		b.Field(5).(*array.TimestampBuilder).Append(arrow.Timestamp(1_700_000_000_000_000 + i*500_000))
		b.Field(6).(*array.StringBuilder).Append(strings.Repeat(" x", i))
		b.Field(7).(*array.BooleanBuilder).Append(i == 1)
	}
	b.Field(1).(*array.Uint64Builder).AppendNull()
	b.Field(1).(*array.Uint64Builder).Append(1<<64 - 1)
	record := b.NewRecord()
	defer record.Release()
	var out bytes.Buffer
	w, err := pqarrow.NewFileWriter(record.Schema(), &out, nil, pqarrow.DefaultWriterProps())
	require.NoError(t, err)
	require.NoError(t, w.Write(record))
	require.NoError(t, w.Close())

	f := inMemory(out.String())
	table, err := Survey(context.Background(), []File{f}, Options{})
	require.NoError(t, err)
	var types []string
	for _, c := range table.Columns {
		types = append(types, c.Type)
	}
	require.Equal(t,
		[]string{"INT", "BIGINT UNSIGNED", "DECIMAL(12,2)", "DOUBLE", "DATE", "DATETIME(6)", "VARCHAR(255)", "BOOLEAN"}, types)
	var rows bytes.Buffer
	require.NoError(t, table.Write(context.Background(), &rows, nil))
	require.Equal(t, "1\t\\N\t0.00\t0\t2024-10-04\t2023-11-14 22:13:20\t\t0\n"+
		"2\t18446744073709551615\t-1.05\t0.25\t2024-10-05\t2023-11-14 22:13:20.5\t x\t1\n", rows.String())
}

// parquetOf returns a Parquet file of rows that are given as JSON.
func parquetOf(t testing.TB, rows string, fields ...arrow.Field) string {
	record, _, err := array.RecordFromJSON(memory.DefaultAllocator, arrow.NewSchema(fields, nil), strings.NewReader(rows))
	require.NoError(t, err)
	defer record.Release()
	var out bytes.Buffer
	w, err := pqarrow.NewFileWriter(record.Schema(), &out, nil, pqarrow.DefaultWriterProps())
	require.NoError(t, err)
	require.NoError(t, w.Write(record))
	require.NoError(t, w.Close())
	return out.String()
}

func field(name string, t arrow.DataType) arrow.Field {
	return arrow.Field{Name: name, Type: t, Nullable: true}
}

func nestedParquet(t testing.TB) string {
	text, number := arrow.BinaryTypes.String, arrow.PrimitiveTypes.Int32
	return parquetOf(t, `[{"l": [[1, null], [], null], "s": {"a": "x\"", "b": [2]}, "m": [{"key": 1, "value": "y"}]},
		{"l": [], "s": {}, "m": []}, {}]`,
		field("l", arrow.ListOf(arrow.ListOf(number))), field("s", arrow.StructOf(field("a", text), field("b", arrow.ListOf(number)))),
		field("m", arrow.MapOf(number, text)))
}

func TestParquetValues(t *testing.T) {
	instant := &arrow.TimestampType{Unit: arrow.Nanosecond, TimeZone: "UTC"}
	checkCases(t, map[string]lossCase{
		"nested": {
			text:  nestedParquet(t),
			cells: `l|s|m: [[1,null],[],null]|{"a":"x\"","b":[2]}|{"1":"y"};[]|{"a":null,"b":null}|{};NULL|NULL|NULL`,
		},
		"strings": {text: parquetOf(t, `[{"s": "1.50"}, {"s": "n/a"}]`, field("s", arrow.BinaryTypes.String)), cells: "s: 1.50;n/a"},
		"strings as numbers": {
			parquetOf(t, `[{"s": "1.50"}]`, field("s", arrow.BinaryTypes.String)), with(t, "type", "s=INT"), "s: 2", "rounded",
		},
		"nested decimals": {
			text:  parquetOf(t, `[{"l": ["1.10"]}]`, field("l", arrow.ListOf(&arrow.Decimal128Type{Precision: 5, Scale: 2}))),
			cells: "l: [1.10]", warning: "1.10 becomes 1.1",
		},
		"times in UTC": {
			text:  parquetOf(t, `[{"t": "10:00:00"}]`, field("t", arrow.FixedWidthTypes.Time64us)),
			cells: "t: 10:00:00", warning: "marked as UTC",
		},
		"half floats": {text: parquetOf(t, `[{"h": 1.5}, {"h": -2}]`, field("h", arrow.FixedWidthTypes.Float16)), cells: "h: 1.5;-2"},
		"not finite": {
			text: parquetOf(t, `[{"f": "NaN"}, {"f": "-Inf"}]`, field("f", arrow.PrimitiveTypes.Float64)), cells: "f: NULL;NULL",
			o: with(t, "type", "f=DOUBLE"), warning: "2 values such as NaN in row 1 became NULL",
		},
		"before 1970": {
			text: parquetOf(t, `[{"t": "1960-01-01T00:00:00Z"}]`, field("t", instant)), cells: "t: 1960-01-01 00:00:00",
			warning: "DATETIME(6) in UTC",
		},
		"nanoseconds": {
			text: parquetOf(t, `[{"t": 1}]`, field("t", instant)), cells: "t: 1970-01-01 00:00:00.000000001Z", warning: "more precise",
		},
	})
}

func TestParquetLeaves(t *testing.T) {
	text, _ := appendInt96(nil, binary.LittleEndian.AppendUint32(binary.LittleEndian.AppendUint64(nil, 1500), 5_373_484))
	require.Equal(t, "9999-12-31 00:00:00.0000015", string(text))
	id := leafOf(&parquet.Node{SchemaElement: &format.SchemaElement{
		Type: thrift.New(format.FixedLenByteArray), TypeLength: thrift.New[int32](16),
		LogicalType: format.LogicalType{Value: new(format.UUIDType)},
	}})
	text, _ = id.append(nil, []byte("0123456789abcdef"))
	require.Equal(t, "30313233-3435-3637-3839-616263646566", string(text))
}

// Files that declare different types for a column get one that holds the values of all.
func TestParquetFilesDisagree(t *testing.T) {
	table, err := Survey(t.Context(), []File{
		inMemory(parquetOf(t, `[{"n": 1.25}]`, field("n", arrow.PrimitiveTypes.Float64))),
		inMemory(parquetOf(t, `[{"n": 7}]`, field("n", arrow.PrimitiveTypes.Int32))),
	}, Options{})
	require.NoError(t, err)
	require.Equal(t, "DECIMAL(18,2)", table.Columns[0].Type)
}
