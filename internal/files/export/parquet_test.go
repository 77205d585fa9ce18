package export

import (
	"bufio"
	"bytes"
	"database/sql"
	"testing"

	"github.com/apache/arrow/go/v17/parquet/file"
	"github.com/parquet-go/parquet-go/encoding/thrift"
	"github.com/stretchr/testify/require"
)

// rawStatistics shows which fields a file has. The readers of the libraries substitute zeros.
type rawStatistics struct {
	Nulls    *int64 `thrift:"3,optional"`
	Distinct *int64 `thrift:"4,optional"`
	Max      []byte `thrift:"5,optional"`
}

// Pages and chunks have their bounds and their count of NULLs, but no count of distinct values.
func TestParquetStatistics(t *testing.T) {
	var data bytes.Buffer
	out := bufio.NewWriter(&data)
	w := NewParquet(out, ParquetOptions{})
	var columns []Column
	var ones []sql.RawBytes
	for _, kind := range []string{"INT", "BIGINT", "FLOAT", "DOUBLE", "DECIMAL", "VARCHAR"} {
		columns, ones = append(columns, Column{Name: kind, Kind: kind}), append(ones, sql.RawBytes("1"))
	}
	require.NoError(t, w.Head(columns))
	for range 2 { // row groups
		require.NoError(t, w.Row(ones))
		require.NoError(t, w.Row(make([]sql.RawBytes, len(columns))))
		require.NoError(t, w.(*parquetWriter).flush())
	}
	require.NoError(t, w.End())
	require.NoError(t, out.Flush())

	r, err := file.NewParquetReader(bytes.NewReader(data.Bytes()))
	require.NoError(t, err)
	require.Len(t, r.MetaData().RowGroups, 2)
	for _, group := range r.MetaData().RowGroups {
		for _, chunk := range group.Columns {
			var header struct {
				Data struct {
					Statistics rawStatistics `thrift:"5,optional"`
				} `thrift:"5,optional"`
			}
			page := bytes.NewReader(data.Bytes()[chunk.MetaData.DataPageOffset:])
			require.NoError(t, thrift.NewDecoder(new(thrift.CompactProtocol).NewReader(page)).Decode(&header))
			all := chunk.MetaData.Statistics
			for _, s := range []rawStatistics{header.Data.Statistics, {all.NullCount, all.DistinctCount, all.MaxValue}} {
				require.Nil(t, s.Distinct, chunk.MetaData.PathInSchema)
				require.Equal(t, new(int64(1)), s.Nulls, chunk.MetaData.PathInSchema)
				require.NotEmpty(t, s.Max, chunk.MetaData.PathInSchema)
			}
		}
	}
}
