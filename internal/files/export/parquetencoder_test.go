package export

import (
	"bytes"
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/apache/arrow/go/v17/arrow/decimal128"
	"github.com/apache/arrow/go/v17/arrow/memory"
	"github.com/apache/arrow/go/v17/parquet/file"
	"github.com/apache/arrow/go/v17/parquet/metadata"
	"github.com/apache/arrow/go/v17/parquet/pqarrow"
	"github.com/pingcap/tipb/go-tipb"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/column"
)

// encodeAndRead writes a column as one row group, and reads its values and statistics with the Arrow library.
func encodeAndRead(t *testing.T, ft *tipb.FieldType, a arrow.Array, c Compression) (arrow.Array, metadata.TypedStatistics) {
	e, err := NewParquetEncoder([]Field{{Name: "v", Type: ft}}, ParquetFormat{Compression: c})
	require.NoError(t, err)
	f, head, err := e.NewFile()
	require.NoError(t, err)
	pieces := make([]Piece, 1)
	require.NoError(t, e.Encode(&pieces[0], column.Batch{Cols: []arrow.Array{a}, Rows: a.Len()}, 0))
	require.NoError(t, f.Add(a.Len(), pieces))
	tail, err := f.Tail()
	require.NoError(t, err)

	in, err := file.NewParquetReader(bytes.NewReader(slices.Concat(head, pieces[0].Data, tail)))
	require.NoError(t, err)
	reader, err := pqarrow.NewFileReader(in, pqarrow.ArrowReadProperties{}, memory.DefaultAllocator)
	require.NoError(t, err)
	table, err := reader.ReadTable(t.Context())
	require.NoError(t, err)
	chunk, err := in.MetaData().RowGroup(0).ColumnChunk(0)
	require.NoError(t, err)
	statistics, err := chunk.Statistics()
	require.NoError(t, err)
	return table.Column(0).Data().Chunk(0), statistics
}

// checkColumn compares what is read with what was written, with and without dictionaries and NULLs, in one page and in several.
func checkColumn[T cmp.Ordered](
	t *testing.T, ft *tipb.FieldType, valueOf func(n int64) T, add func(*column.Builder, T), get func(arrow.Array, int) T,
	bounds func(metadata.TypedStatistics) (T, T),
) {
	random := rand.New(rand.NewPCG(1, 2))
	for i, c := range []struct{ rows, distinct, nullPercent int }{
		{1, 1, 0}, {9, 1, 100}, {100, 1, 30}, {1001, 3, 0}, {5003, 700, 50}, {5003, 1 << 30, 0}, {150_001, 1 << 30, 3},
	} {
		b, want := column.NewBuilder(ft, 0), []T(nil)
		for range c.rows {
			if random.IntN(100) < c.nullPercent {
				b.AppendNull()
				continue
			}
			want = append(want, valueOf(int64(random.IntN(c.distinct)-c.distinct/2)))
			add(b, want[len(want)-1])
		}
		read, statistics := encodeAndRead(t, ft, b.Array(), []Compression{Gzip, Zstd, Snappy, Uncompressed}[i%4])
		var got []T
		for row := range read.Len() {
			if read.IsNull(row) != b.IsNull(row) {
				require.Fail(t, "a NULL differs", "row %d of %v", row, c)
			} else if read.IsValid(row) {
				got = append(got, get(read, row))
			}
		}
		require.True(t, read.Len() == c.rows && slices.Equal(want, got), c)
		require.EqualValues(t, c.rows-len(want), statistics.NullCount())
		if require.Equal(t, len(want) > 0, statistics.HasMinMax()); len(want) > 0 {
			least, most := bounds(statistics)
			require.Equal(t, []T{slices.Min(want), slices.Max(want)}, []T{least, most})
		}
	}
}

func valueAt[T any](a arrow.Array, row int) T { return a.(interface{ Value(int) T }).Value(row) }

func boundsOf[T any](s metadata.TypedStatistics) (least, most T) {
	typed := s.(interface {
		Min() T
		Max() T
	})
	return typed.Min(), typed.Max()
}

func TestParquetEncoder(t *testing.T) {
	checkColumn(t, &tipb.FieldType{Tp: column.TypeLong}, func(n int64) int32 { return int32(n) },
		func(b *column.Builder, v int32) { b.AppendInt64(int64(v)) }, valueAt[int32], boundsOf[int32])
	checkColumn(t, &tipb.FieldType{Tp: column.TypeLongLong, Flag: column.FlagUnsigned},
		func(n int64) uint64 { return uint64(n << 20) },
		(*column.Builder).AppendUint64, valueAt[uint64], func(s metadata.TypedStatistics) (uint64, uint64) {
			least, most := boundsOf[int64](s)
			return uint64(least), uint64(most)
		})
	checkColumn(t, &tipb.FieldType{Tp: column.TypeDouble}, func(n int64) float64 { return float64(n) / 3 },
		(*column.Builder).AppendFloat64, valueAt[float64], boundsOf[float64])
	checkColumn(t, &tipb.FieldType{Tp: column.TypeVarchar, Charset: "utf8mb4", Collate: -46},
		func(n int64) string { return strings.Repeat(fmt.Sprint(n, "é"), int(n&3)) },
		func(b *column.Builder, v string) { b.AppendBytes([]byte(v)) }, valueAt[string],
		func(s metadata.TypedStatistics) (string, string) {
			typed := s.(*metadata.ByteArrayStatistics)
			return string(typed.Min()), string(typed.Max())
		})
	checkColumn(t, &tipb.FieldType{Tp: column.TypeDecimal, Flen: 38, Decimal: 2}, func(n int64) int64 { return n << 20 },
		func(b *column.Builder, v int64) { b.AppendDecimal128(decimal128.FromI64(v)) },
		func(a arrow.Array, row int) int64 { return a.(*array.Decimal128).Value(row).BigInt().Int64() },
		func(s metadata.TypedStatistics) (int64, int64) {
			typed := s.(*metadata.FixedLenByteArrayStatistics)
			return int64(bitValue(typed.Min()[8:])), int64(bitValue(typed.Max()[8:]))
		})
}
