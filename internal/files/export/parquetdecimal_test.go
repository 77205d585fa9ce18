package export

import (
	"bufio"
	"bytes"
	"database/sql"
	"strings"
	"testing"

	"github.com/apache/arrow/go/v17/arrow/memory"
	"github.com/apache/arrow/go/v17/parquet/file"
	"github.com/apache/arrow/go/v17/parquet/pqarrow"
	"github.com/stretchr/testify/require"
)

// A result of several row groups is narrowed by its type alone. Values keep their sign and digits, and wide ones have whole words.
func TestParquetDecimalsOfSeveralRowGroups(t *testing.T) {
	for _, c := range []struct {
		precision        int64
		want             string
		length, warnings int
	}{{41, "decimal(38, 0)", 16, 0}, {43, "decimal256(43, 0)", 24, 1}, {90, "decimal256(76, 0)", 32, 1}} {
		var data bytes.Buffer
		out, warnings := bufio.NewWriter(&data), 0
		w := NewParquet(out, ParquetOptions{Warn: func(string) { warnings++ }})
		require.NoError(t, w.Head([]Column{{Name: "total", Kind: "DECIMAL", Precision: c.precision, Computed: true}}))
		require.NoError(t, w.Row([]sql.RawBytes{[]byte("-12")}))
		require.NoError(t, w.(*parquetWriter).flush())
		require.NoError(t, w.Row([]sql.RawBytes{[]byte("-7")}))
		require.NoError(t, w.End())
		require.NoError(t, out.Flush())
		require.Equal(t, c.warnings, warnings)

		r, err := file.NewParquetReader(bytes.NewReader(data.Bytes()))
		require.NoError(t, err)
		require.Equal(t, c.length, r.MetaData().Schema.Column(0).TypeLength())
		reader, err := pqarrow.NewFileReader(r, pqarrow.ArrowReadProperties{}, memory.DefaultAllocator)
		require.NoError(t, err)
		rows, err := reader.ReadTable(t.Context())
		require.NoError(t, err)
		require.Equal(t, c.want, rows.Column(0).DataType().String())
		values := rows.Column(0).Data().Chunk(0)
		require.Equal(t, []string{"-12", "-7"}, []string{values.ValueStr(0), values.ValueStr(1)})
	}
}

// A value that is too long for the type that the first row group has fixed is an error.
func TestParquetDecimalOutgrowsItsType(t *testing.T) {
	w := NewParquet(bufio.NewWriter(new(bytes.Buffer)), ParquetOptions{})
	require.NoError(t, w.Head([]Column{{Name: "total", Kind: "DECIMAL", Precision: 41, Computed: true}}))
	require.NoError(t, w.Row([]sql.RawBytes{[]byte("1")}))
	require.NoError(t, w.(*parquetWriter).flush())
	require.ErrorContains(t, w.Row([]sql.RawBytes{[]byte(strings.Repeat("9", 39))}), "set the option decimal128 to false")
}
