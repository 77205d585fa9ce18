package tabular

import (
	"bytes"
	"encoding/base64"
	"encoding/binary"
	"fmt"
	"math"
	"strings"
	"testing"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/apache/arrow/go/v17/arrow/ipc"
	"github.com/apache/arrow/go/v17/arrow/memory"
	"github.com/apache/arrow/go/v17/parquet/pqarrow"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/internal/files/parquet"
)

// withMetadata returns a Parquet file whose column v has the integers 1 and -1, and that has one entry of metadata.
func withMetadata(t testing.TB, key, value string) string {
	return typedWithMetadata(t, arrow.PrimitiveTypes.Int64, key, value)
}

func typedWithMetadata(t testing.TB, dataType arrow.DataType, key, value string) string {
	metadata := arrow.MetadataFrom(map[string]string{key: value})
	schema := arrow.NewSchema([]arrow.Field{field("v", dataType)}, &metadata)
	record, _, err := array.RecordFromJSON(memory.DefaultAllocator, schema, strings.NewReader(`[{"v": 1}, {"v": -1}]`))
	require.NoError(t, err)
	defer record.Release()
	var out bytes.Buffer
	w, err := pqarrow.NewFileWriter(schema, &out, nil, pqarrow.DefaultWriterProps())
	require.NoError(t, err)
	require.NoError(t, w.Write(record))
	require.NoError(t, w.Close())
	return out.String()
}

func arrowSchema(t testing.TB, f arrow.Field) []byte {
	var out bytes.Buffer
	require.NoError(t, ipc.NewWriter(&out, ipc.WithSchema(arrow.NewSchema([]arrow.Field{f}, nil))).Close())
	return out.Bytes()
}

func extension(name, parameters string) arrow.Field {
	metadata := arrow.MetadataFrom(map[string]string{"ARROW:extension:name": name, "ARROW:extension:metadata": parameters})
	return arrow.Field{Name: "v", Type: arrow.PrimitiveTypes.Int64, Metadata: metadata}
}

// Metadata that holds values or their meaning is applied or reported.
func TestParquetMetadata(t *testing.T) {
	index := func(name string, start, stop, step int) string {
		return withMetadata(t, parquet.PandasKey, fmt.Sprintf(
			`{"index_columns": [{"kind": "range", "name": %s, "start": %d, "stop": %d, "step": %d}]}`, name, start, stop, step))
	}
	typed := func(f arrow.Field) string {
		return withMetadata(t, parquet.ArrowKey, base64.StdEncoding.EncodeToString(arrowSchema(t, f)))
	}
	cases := map[string]lossCase{
		"index":          {text: index(`"id"`, 101, 95, -5), cells: "v|id: 1|101;-1|96"},
		"row numbers":    {text: index("null", 0, 2, 1), cells: "v: 1;-1"},
		"unnamed index":  {text: index("null", 7, 9, 1), cells: "v: 1;-1", warning: "index from 7 in steps of 1 was left out"},
		"stale index":    {text: index(`"id"`, 0, 9, 1), cells: "v: 1;-1", warning: "another number of rows"},
		"stored index":   {text: withMetadata(t, parquet.PandasKey, `{"index_columns": ["v"]}`), cells: "v: 1;-1"},
		"invalid pandas": {text: withMetadata(t, parquet.PandasKey, "x"), cells: "v: 1;-1", warning: "not valid"},
		"invalid Arrow":  {text: withMetadata(t, parquet.ArrowKey, "AAAA"), cells: "v: 1;-1", warning: "not valid"},
		"seconds":        {text: typed(field("v", arrow.FixedWidthTypes.Duration_s)), cells: "v: 1;-1", warning: "numbers of seconds"},
		"nested":         {text: typed(field("v", arrow.ListOf(arrow.FixedWidthTypes.Duration_ms))), cells: "v: 1;-1", warning: "v.item"},
		"extension":      {text: typed(extension("my.money", "EUR")), cells: "v: 1;-1", warning: "extension type my.money EUR"},
		"interval":       {text: typed(extension("pandas.interval", `{"closed": "left"}`)), cells: "v: 1;-1", warning: "closed: left"},
		"business days":  {text: typed(extension("pandas.period", `{"freq": "B"}`)), cells: "v: 1;-1", warning: "underlying values"},
	}
	for frequency, cells := range map[string]string{
		"Y-DEC": "1971;1969", "Q-MAR": "1970Q2;1969Q4", "2M": "1970-02;1969-12", "D": "1970-01-02;1969-12-31",
		"W-SUN": "1969-12-29/1970-01-04;1969-12-15/1969-12-21", "h": "1970-01-01 01:00:00;1969-12-31 23:00:00",
		"ms": "1970-01-01 00:00:00.001;1969-12-31 23:59:59.999",
	} {
		text := typed(extension("pandas.period", `{"freq": "`+frequency+`"}`))
		cases[frequency] = lossCase{text: text, cells: "v: " + cells, warning: "periods of frequency " + frequency}
	}
	checkCases(t, cases)

	table, err := Survey(t.Context(), []File{
		inMemory(typed(field("v", arrow.FixedWidthTypes.Duration_s))), inMemory(typed(field("v", arrow.FixedWidthTypes.Duration_ms))),
	}, Options{})
	require.NoError(t, err)
	require.Contains(t, strings.Join(table.Warnings(), "\n"), `the unit "milliseconds" here and "seconds" in another file`)
}

func TestParquetInfiniteDates(t *testing.T) {
	days := parquetOf(t, `[{"d": 2147483647}, {"d": -2147483647}, {"d": 1}]`, field("d", arrow.FixedWidthTypes.Date32))
	checkCases(t, map[string]lossCase{
		"dates": {
			text: days, o: with(t, "type", "d=DATE"), cells: "d: NULL;NULL;1970-01-02",
			warning: "2 values such as infinity in row 1 became NULL",
		},
	})
	text, _ := withInfinities(leaf{}).append(nil, binary.LittleEndian.AppendUint64(nil, math.MaxInt64))
	require.Equal(t, "infinity", string(text))
}

func FuzzParquetMetadata(f *testing.F) {
	f.Add(arrowSchema(f, extension("pandas.period", `{"freq": "M"}`)))
	f.Add(arrowSchema(f, field("v", arrow.ListOf(arrow.FixedWidthTypes.Duration_s))))
	f.Add([]byte(`{"index_columns": [{"kind": "range", "name": "a", "start": 0, "stop": 2, "step": 1}]}`))
	f.Fuzz(func(t *testing.T, data []byte) {
		if fields, err := parquet.ArrowFields(base64.StdEncoding.EncodeToString(data)); err == nil {
			require.LessOrEqual(t, len(fields), len(data))
		}
		if index, err := parquet.PandasRangeIndex(string(data)); err == nil && index != nil {
			require.Equal(t, index.Start == index.Stop || (index.Start < index.Stop) != (index.Step > 0), index.Len() == 0)
		}
	})
}

// Spark before 3.0 writes its legacy calendar without a key that says so.
func TestSparkLegacyCalendar(t *testing.T) {
	const key = "org.apache.spark.version"
	for file, legacy := range map[string]bool{
		typedWithMetadata(t, arrow.FixedWidthTypes.Date32, key, "2.4.8"): true,
		typedWithMetadata(t, arrow.FixedWidthTypes.Date32, key, "3.0.1"): false,
		withMetadata(t, key, "2.4.8"):                                    false,
	} {
		_, warnings := summary(t, file, Options{})
		require.Equal(t, legacy, strings.Contains(warnings, legacyCalendar), warnings)
	}
}
