package tabular

import (
	"bytes"
	"context"
	"io"
	"strings"
	"testing"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/apache/arrow/go/v17/arrow/decimal128"
	"github.com/apache/arrow/go/v17/arrow/memory"
	"github.com/apache/arrow/go/v17/parquet/pqarrow"
	"github.com/stretchr/testify/require"
)

type memoryFile struct{ *bytes.Reader }

func (memoryFile) Close() error { return nil }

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

	f := File{Name: "x.parquet", Open: func() (io.ReadCloser, error) { return memoryFile{bytes.NewReader(out.Bytes())}, nil }}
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
