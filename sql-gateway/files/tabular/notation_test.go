package tabular

import (
	"bytes"
	"encoding/base64"
	"math/big"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/apache/arrow/go/v17/arrow/memory"
	"github.com/apache/arrow/go/v17/parquet/pqarrow"
	"github.com/stretchr/testify/require"
	"github.com/xuri/excelize/v2"

	"github.com/scree-db/scree/internal/files/parquet"
)

// A cell that contradicts an option makes its column text, and fails the import if the column's type is given.
func TestOptionsBind(t *testing.T) {
	for _, c := range []struct{ option, value, sqlType, cells string }{
		{"date-order", "mdy", "DATE", "03/04/2026;13/04/2026"}, {"date-order", "dmy", "DATE", "03/04/2026;04/13/2026"},
		{"date-order", "mdy", "DATE", "03.04.2026;13.04.2026"}, {"date-order", "ymd", "DATE", "26/03/04;13/04/2026"},
		{"decimal", ".", "DECIMAL(12,3)", "1,234;1,50"}, {"decimal", ",", "DOUBLE", "1.234;1.5"},
	} {
		text := "k|v\na|" + strings.Replace(c.cells, ";", "\nb|", 1) + "\n"
		cause := "in line 3 contradicts --" + c.option + " " + c.value
		cells, warnings := summary(t, text, with(t, c.option, c.value))
		require.Equal(t, "k|v: a|"+strings.Replace(c.cells, ";", ";b|", 1), cells)
		require.Contains(t, warnings, cause)
		_, err := Survey(t.Context(), []File{inMemory(text)}, with(t, c.option, c.value, "type", "v="+c.sqlType))
		require.ErrorContains(t, err, cause)
	}
	checkCases(t, map[string]lossCase{
		"ISO date":        {"a\n2026-03-04\n", with(t, "date-order", "dmy"), "a: 2026-03-04", ""},
		"JSON number":     {`{"a": 1.234}`, with(t, "decimal", ","), "a: 1.234", ""},
		"no sheets":       {"a\n1\n", with(t, "sheet", "2"), "a: 1", "--sheet has no effect"},
		"no titles":       {`{"a": 1}`, with(t, "skip-rows", "2"), "a: 1", "--skip-rows has no effect"},
		"byte-order mark": {"\xef\xbb\xbfa\n1\n", with(t, "encoding", "gbk"), "a: 1", "--encoding gbk has no effect"},
	})
}

func TestNotations(t *testing.T) {
	checkCases(t, map[string]lossCase{
		"SQL's": {text: "a,b,c\n-1.5,2026-03-04T10:00:00Z,10:00:00\n2e+3,2026-03-05 10:00:00+00:00,36:00:00\n", cells: "a|b|c: " +
			"-1.5|2026-03-04 10:00:00+00:00|10:00:00;2000|2026-03-05 10:00:00+00:00|36:00:00"},
		"Swiss price": {text: "k;v\na;12.-\nb;7.50\n", cells: "k|v: a|12;b|7.50", warning: "12.- in line 2 is read as 12"},
		"German price": {text: "k;v\na;1.200,-\nb;7,50\n", cells: "k|v: a|1200;b|7.50",
			warning: "1.200,- in line 2 is read as 1200"},
		"open range": {text: "k;v\na;1990-\nb;1985\n", cells: "k|v: a|1990-;b|1985", warning: "not a negative number"},
		"grade":      {text: "k;v\na;2-\nb;1.5\n", cells: "k|v: a|2-;b|1.5", warning: "not a negative number"},
		"SAP": {text: "k;v\na;1,50\nb;7,25-\n", cells: "k|v: a|1.50;b|-7.25",
			warning: "1.50; 7,25- in line 3 is read as -7.25"},
		"order": {text: "v\n13/04/2026\n03/04/2026\n", cells: "v: 2026-04-13;2026-04-03",
			warning: "line 3 is read as 2026-04-03"},
		"marks":      {text: "v\n1\nn/a\n?\n", cells: "v: 1;NULL;NULL", warning: "n/a in line 3 became NULL, as did ?"},
		"truth":      {"v\ntrue\n", with(t, "type", "v=INT"), "v: 1", "read as 1 and 0"},
		"separators": {text: "a;b|c\nd;e|f\n", cells: "a|b|c: d|e|f", warning: "bars would divide the lines too"},
	})
}

// A generated cell keeps its text or its value as an SQL number, or else a finding names it.
func TestNoSilentInterpretation(t *testing.T) {
	pieces := strings.Split("1|12|03|234|2026|0|.|,|-|/|:| |'|(|)|+|e|%|€|Mar|T|Z| PM|１|−|n/a|true|10:30|2026-03-04|3/4/", "|")
	random, converted := rand.New(rand.NewPCG(1, 2)), 0
	for range 3000 {
		value := ""
		for range 1 + random.IntN(4) {
			value += pieces[random.IntN(len(pieces))]
		}
		o := Options{Separator: "|", Header: WithHeader, Dialect: CSV, KeepRows: true}
		o.Decimal, o.Order = ".,"[random.IntN(2)], []Order{DayFirst, MonthFirst, YearFirst}[random.IntN(3)]
		value = strings.TrimSpace(value)
		cells, warnings := summary(t, "v\n"+value+"\n", o)
		stored := strings.TrimPrefix(cells, "v: ")
		if stored == value || value == "" || value == "true" ||
			isISOTime([]byte(value), []byte(strings.TrimSuffix(stored, "+00:00"))) {
			continue
		}
		before, isNumber := new(big.Float).SetString(value)
		if after, ok := new(big.Float).SetString(stored); !isNumber || !ok || before.Cmp(after) != 0 {
			converted++
			require.Contains(t, warnings, value+" in line 2", "stored as %s", stored)
		}
	}
	require.Greater(t, converted, 100)
}

func TestQuotesBetweenTabs(t *testing.T) {
	const spanning = "id\ts\n1\t\"Order:\napples\t3\"\n2\tplain\n"
	_, err := Survey(t.Context(), []File{inMemory(spanning)}, Options{})
	require.ErrorContains(t, err,
		"line 2 can enclose a cell of several lines, or be part of a value; --dialect csv or --dialect tsv")
	checkCases(t, map[string]lossCase{
		"csv": {spanning, with(t, "dialect", "csv"), `id|s: 1|Order:\napples\t3;2|plain`, ""},
		"tsv": {spanning, with(t, "dialect", "tsv"), `id|s: 1|"Order:;apples|3";2|plain`, "is text"},
		"unquoted": {text: "a\tb\n1\t\"Heroes\"\n2\tsay \"hi\"\n", cells: `a|b: 1|"Heroes";2|say "hi"`,
			warning: "part of the values"},
		"either": {text: "a\tb\n1\t\"Heroes\"\n", cells: "a|b: 1|Heroes", warning: "--dialect tsv keeps the quotes"},
		"names":  {text: "\"a\"\t\"b\"\n1\t\"Heroes\"\n", cells: "a|b: 1|Heroes"},
		"commas": {text: "a,b\n1,\"\nx,\"\n", cells: `a|b: 1|\nx,`, warning: "would be complete rows"},
	})
}

func TestSheetFormats(t *testing.T) {
	for _, c := range []struct {
		value                 float64
		format, cell, warning string
	}{
		{1.5, `d "days" h:mm`, "36:00:00", "1.5 is read as 36:00:00"}, {3.25, "dd:hh:mm", "78:00:00", "durations"},
		{1.25, "h:mm", "30:00:00", "durations"}, {1.25, "mm:ss", "30:00:00", "durations"},
		{0.5, "h:mm", "12:00:00", ""}, {1.5, "[h]:mm", "36:00:00", ""},
		{45000.5, "h:mm", "2023-03-15 12:00:00", "read as dates"}, {45000.5, "dd/mm hh:mm", "2023-03-15 12:00:00", ""},
		{3, "yyyy-mm-dd", "1900-01-03", "3 is read as 1900-01-03"}, {0.12, "0%", "0.12", "percentages"},
		{1200, "0.0,", "1200", "without their format 0.0,"}, {1, `0;0;"off"`, "1", "without their format"},
		{7, "-0.00", "7", "without their format -0.00"}, {7, "(0.00)", "7", "without their format"}, {7, "0.0E-00", "7", ""},
		{7, "000", "007", "padded with zeros"}, {-1.5, `#,##0.00_);[Red]\(#,##0.00\)`, "-1.5", ""},
	} {
		book := excelize.NewFile()
		require.NoError(t, book.SetSheetCol("Sheet1", "A1", &[]any{"v", c.value}))
		style, err := book.NewStyle(&excelize.Style{CustomNumFmt: &c.format})
		require.NoError(t, err)
		require.NoError(t, book.SetCellStyle("Sheet1", "A2", "A2", style))
		saved, err := book.WriteToBuffer()
		require.NoError(t, err)
		checkCases(t, map[string]lossCase{c.format: {text: saved.String(), cells: "v: " + c.cell, warning: c.warning}})
	}
}

func TestParquetTypesOutsideSchema(t *testing.T) {
	// withArrowType returns a file with the 16 bytes of -2 whose Arrow schema says something else.
	withArrowType := func(schema []byte) string {
		metadata := arrow.MetadataFrom(map[string]string{parquet.ArrowKey: base64.StdEncoding.EncodeToString(schema)})
		stored := arrow.NewSchema([]arrow.Field{field("v", &arrow.FixedSizeBinaryType{ByteWidth: 16})}, &metadata)
		record, _, err := array.RecordFromJSON(memory.DefaultAllocator, stored,
			strings.NewReader(`[{"v": "/v///////////////////w=="}]`))
		require.NoError(t, err)
		defer record.Release()
		var out bytes.Buffer
		w, err := pqarrow.NewFileWriter(stored, &out, nil, pqarrow.DefaultWriterProps())
		require.NoError(t, err)
		require.NoError(t, w.Write(record))
		require.NoError(t, w.Close())
		return out.String()
	}
	widened := func(of arrow.DataType) string { // Arrow v17 has no integers of 128 bits
		schema := arrowSchema(t, field("v", of))
		schema[bytes.LastIndex(schema, []byte{64, 0, 0, 0})] = 128
		return withArrowType(schema)
	}
	// The bytes are the field logicalType with the member STRING, which becomes member 30.
	text := parquetOf(t, `[{"v": "x"}]`, field("v", arrow.BinaryTypes.String))
	unknown := []byte(strings.Replace(text, "\x25\x00\x4c\x1c\x00\x00", "\x6c\x0c\x3c\x00\x00", 1))
	unknown[len(unknown)-8]-- // the length of the footer
	checkCases(t, map[string]lossCase{
		"Int128":  {text: widened(arrow.PrimitiveTypes.Int64), cells: "v: -2"},
		"UInt128": {text: widened(arrow.PrimitiveTypes.Uint64), cells: "v: 340282366920938463463374607431768211454"},
		"other": {
			text:  withArrowType(arrowSchema(t, field("v", arrow.FixedWidthTypes.MonthDayNanoInterval))),
			cells: "v: \xfe" + strings.Repeat("\xff", 15), warning: "the Arrow type Interval",
		},
		"unknown": {text: string(unknown), cells: "v: x", warning: "annotation (unknown)"},
	})
}
