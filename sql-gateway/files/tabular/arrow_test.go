package tabular

import (
	"bytes"
	"encoding/json"
	"strings"
	"testing"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/apache/arrow/go/v17/arrow/ipc"
	"github.com/apache/arrow/go/v17/arrow/memory"
	"github.com/stretchr/testify/require"
)

// seekBuffer reports its length as the position, which the writer of Arrow files asks for.
type seekBuffer struct{ bytes.Buffer }

func (b *seekBuffer) Seek(int64, int) (int64, error) { return int64(b.Len()), nil }

// arrowOf returns an Arrow file and a compressed stream of rows that are given as JSON.
func arrowOf(t testing.TB, rows string, fields ...arrow.Field) (file, stream string) {
	schema := arrow.NewSchema(fields, nil)
	record, _, err := array.RecordFromJSON(memory.DefaultAllocator, schema, strings.NewReader(rows), array.WithUseNumber())
	require.NoError(t, err)
	var f, s seekBuffer
	fileWriter, err := ipc.NewFileWriter(&f, ipc.WithSchema(schema))
	require.NoError(t, err)
	streamWriter := ipc.NewWriter(&s, ipc.WithSchema(schema), ipc.WithLZ4())
	require.NoError(t, fileWriter.Write(record))
	require.NoError(t, streamWriter.Write(record))
	require.NoError(t, fileWriter.Close())
	require.NoError(t, streamWriter.Close())
	return f.String(), s.String()
}

// A table has the same types and rows in Arrow as in Parquet.
func TestArrowIsReadLikeParquet(t *testing.T) {
	text, number := arrow.BinaryTypes.String, arrow.PrimitiveTypes.Int32
	for values, typ := range map[string]arrow.DataType{
		`-128, 127`: arrow.PrimitiveTypes.Int8, `0, 65535`: arrow.PrimitiveTypes.Uint16, `0, 4294967295`: arrow.PrimitiveTypes.Uint32,
		`-5, 5`: arrow.PrimitiveTypes.Int64, `0, "18446744073709551615"`: arrow.PrimitiveTypes.Uint64,
		`0.1, 2`: arrow.PrimitiveTypes.Float32, `0.1, 1e300`: arrow.PrimitiveTypes.Float64, `1.5, -2`: arrow.FixedWidthTypes.Float16,
		`true, false`: arrow.FixedWidthTypes.Boolean, `"", " 1.50"`: text, `"AP8=", ""`: arrow.BinaryTypes.Binary,
		`"AP8=", "AAA="`:                                 &arrow.FixedSizeBinaryType{ByteWidth: 2},
		`"-1.05", "0.00"`:                                &arrow.Decimal128Type{Precision: 12, Scale: 2},
		`"1969-12-31", "2026-05-01"`:                     arrow.FixedWidthTypes.Date32,
		`"23:59:59.999", "00:00:00"`:                     &arrow.Time32Type{Unit: arrow.Millisecond},
		`"1969-12-31 23:59:59.5", "2026-05-01 10:00:00"`: &arrow.TimestampType{Unit: arrow.Microsecond},
		`"2026-05-01T10:00:00Z", "2026-05-01T10:00:01Z"`: &arrow.TimestampType{Unit: arrow.Millisecond, TimeZone: "UTC"},
		`[[1, null], [], null], []`:                      arrow.ListOf(arrow.ListOf(number)),
		`{"a": "x\"", "b": [2]}, {}`:                     arrow.StructOf(field("a", text), field("b", arrow.ListOf(number))),
		`[{"key": 1, "value": "y"}], []`:                 arrow.MapOf(number, text),
	} {
		t.Run(typ.String(), func(t *testing.T) {
			rows := rowsOf(t, values+", null")
			wantColumns, wantRows, _ := read(t, parquetOf(t, rows, field("v", typ)), Options{})
			file, stream := arrowOf(t, rows, field("v", typ))
			for _, content := range []string{file, stream} {
				columns, rows, _ := read(t, content, Options{})
				require.Equal(t, wantColumns, columns)
				require.Equal(t, wantRows, rows)
			}
		})
	}
}

// rowsOf returns the JSON rows whose column v has the given values.
func rowsOf(t testing.TB, values string) string {
	var list []json.RawMessage
	require.NoError(t, json.Unmarshal([]byte("["+values+"]"), &list))
	var rows []string
	for _, v := range list {
		rows = append(rows, `{"v": `+string(v)+"}")
	}
	return "[" + strings.Join(rows, ",") + "]"
}

// These types have no counterpart in Parquet.
func TestArrowTypes(t *testing.T) {
	text := arrow.BinaryTypes.String
	for _, c := range []struct {
		typ                  arrow.DataType
		values, column, rows string
	}{
		{&arrow.DictionaryType{IndexType: arrow.PrimitiveTypes.Int8, ValueType: text}, `"b", "a", "b"`, "VARCHAR(255)", "b a b"},
		{arrow.BinaryTypes.StringView, `"longer-than-twelve", null`, "VARCHAR(255)", `longer-than-twelve \N`},
		{arrow.FixedWidthTypes.Date64, `"1969-12-31"`, "DATE", "1969-12-31"},
		{&arrow.Time32Type{Unit: arrow.Second}, `"10:00:01"`, "TIME(6)", "10:00:01"},
		{&arrow.TimestampType{Unit: arrow.Second}, `"1969-12-31 23:59:59"`, "DATETIME(6)", "1969-12-31 23:59:59"},
		{arrow.FixedSizeListOf(2, arrow.PrimitiveTypes.Int8), `[1, -2], [3, 4]`, "JSON", "[1,-2] [3,4]"},
		{arrow.FixedWidthTypes.MonthDayNanoInterval, `{"months": 1, "days": 2, "nanoseconds": 5}`, "VARCHAR(255)", "P1M2DT0.000000005S"},
	} {
		file, _ := arrowOf(t, rowsOf(t, c.values), field("v", c.typ))
		columns, rows, _ := read(t, file, Options{})
		require.Equal(t, []string{"v " + c.column}, columns)
		require.Equal(t, c.rows, strings.Join(strings.Fields(rows), " "))
	}
}

func nestedArrow(t testing.TB) (file, stream string) {
	return arrowOf(t, `[{"l": ["a", null], "s": "longer than twelve bytes"}, {}]`,
		field("l", arrow.ListOf(arrow.BinaryTypes.String)), field("s", arrow.BinaryTypes.StringView))
}

// No length in a file is trusted, and a truncated file is not taken for a shorter one.
func TestDamagedArrow(t *testing.T) {
	file, stream := nestedArrow(t)
	for _, content := range []string{file, stream} {
		for at := 8; at < len(content); at++ {
			checkSurvey(t, content[:at]+"\xf0"+content[at+1:])
		}
		_, err := Survey(t.Context(), []File{inMemory(content[:len(content)-12])}, Options{})
		require.ErrorContains(t, err, "truncated")
	}
	_, err := Survey(t.Context(), []File{inMemory(stream + stream)}, Options{})
	require.ErrorContains(t, err, "data follows the end")
}

func FuzzArrow(f *testing.F) {
	file, stream := nestedArrow(f)
	f.Add(file)
	f.Add(stream)
	f.Fuzz(checkSurvey)
}
