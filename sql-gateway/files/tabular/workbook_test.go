package tabular

import (
	"archive/zip"
	"bytes"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/ulikunitz/xz"
	"github.com/xuri/excelize/v2"
)

// zipOf returns an archive of files, given as pairs of name and contents.
func zipOf(t testing.TB, files ...string) string {
	var out bytes.Buffer
	z := zip.NewWriter(&out)
	for i := 0; i < len(files); i += 2 {
		w, err := z.Create(files[i])
		require.NoError(t, err)
		_, err = io.WriteString(w, files[i+1])
		require.NoError(t, err)
	}
	require.NoError(t, z.Close())
	return out.String()
}

// sheetOf returns a minimal workbook whose only sheet has the given XML rows. shared holds the items of its string table.
func sheetOf(t testing.TB, rows string, shared ...string) string {
	return styledSheetOf(t, "", rows, shared...)
}

// styledSheetOf is sheetOf with the contents of a style sheet. If styles is empty, the workbook has none.
func styledSheetOf(t testing.TB, styles, rows string, shared ...string) string {
	const (
		main      = `xmlns="http://schemas.openxmlformats.org/spreadsheetml/2006/main"`
		relations = "http://schemas.openxmlformats.org/officeDocument/2006/relationships"
		list      = `<Relationships xmlns="http://schemas.openxmlformats.org/package/2006/relationships">`
	)
	var parts []string
	if styles != "" {
		parts = []string{"xl/styles.xml", `<styleSheet ` + main + `>` + styles + `</styleSheet>`}
	}
	return zipOf(t, append(parts,
		"[Content_Types].xml", `<Types xmlns="http://schemas.openxmlformats.org/package/2006/content-types"/>`,
		"_rels/.rels", list+`<Relationship Id="a" Type="`+relations+`/officeDocument" Target="xl/workbook.xml"/></Relationships>`,
		"xl/workbook.xml",
		`<workbook `+main+` xmlns:r="`+relations+`"><sheets><sheet name="s" sheetId="1" r:id="b"/></sheets></workbook>`,
		"xl/_rels/workbook.xml.rels",
		list+`<Relationship Id="b" Type="`+relations+`/worksheet" Target="worksheets/sheet1.xml"/></Relationships>`,
		"xl/sharedStrings.xml", `<sst `+main+`>`+strings.Join(shared, "")+`</sst>`,
		"xl/worksheets/sheet1.xml", `<worksheet `+main+`><sheetData>`+rows+`</sheetData></worksheet>`)...)
}

// A format that the workbook defines counts, even if a built-in format has its ID.
func TestOwnFormatsWithBuiltinIDs(t *testing.T) {
	book := func(id int, code, value string) string {
		styles := fmt.Sprintf(`<cellXfs><xf/><xf numFmtId="%d"/></cellXfs>`, id)
		if code != "" {
			styles = fmt.Sprintf(`<numFmts><numFmt numFmtId="%d" formatCode="%s"/></numFmts>`, id, code) + styles
		}
		return styledSheetOf(t, styles, `<row><c t="str"><v>n</v></c></row><row><c s="1"><v>`+value+`</v></c></row>`)
	}
	cases := map[string]lossCase{
		"built-in date":     {text: book(14, "", "45000"), cells: "n: 2023-03-15"},
		"built-in currency": {text: book(7, "", "1510"), cells: "n: 1510", warning: "without the text ¤"},
		"undefined":         {text: book(200, "", "1510"), cells: "n: 1510"},
	}
	for _, id := range []int{1, 14, 20, 56, 60, 67, 71, 81, 164} {
		cases[fmt.Sprint("date ", id)] = lossCase{text: book(id, "yyyy-mm-dd", "45000"), cells: "n: 2023-03-15"}
		cases[fmt.Sprint("number ", id)] = lossCase{text: book(id, "#,##0.0", "1510"), cells: "n: 1510"}
	}
	checkCases(t, cases)
}

func TestWorkbook(t *testing.T) {
	book := excelize.NewFile()
	day := time.Date(2026, 12, 31, 0, 0, 0, 0, time.UTC)
	for cell, row := range map[string][]any{
		"B1": {"Staff"},
		"B3": {"id", "code", "zip", "born", "at", "pay", "ok", "shift"},
		"B4": {1, "12", 1234, day, day.Add(90 * time.Minute), 1.1, true, 0.5},
		"B6": {2, " 7", 99999, nil, day, 1e6, false, 0.75},
	} {
		require.NoError(t, book.SetSheetRow("Sheet1", cell, &row))
	}
	for column, format := range map[string]string{"D": "00000", "E": `[$-409]d\-mmm\-yy;@`, "G": `#,##0 "days"`, "I": "h:mm AM/PM"} {
		style, err := book.NewStyle(&excelize.Style{CustomNumFmt: &format})
		require.NoError(t, err)
		require.NoError(t, book.SetCellStyle("Sheet1", column+"4", column+"6", style))
	}
	saved := func() string {
		out, err := book.WriteToBuffer()
		require.NoError(t, err)
		return out.String()
	}
	_, err := book.NewSheet("Other")
	require.NoError(t, err)
	cells, warnings := summary(t, saved(), Options{})
	require.Equal(t, "id|code|zip|born|at|pay|ok|shift: 1|12|01234|2026-12-31|2026-12-31 01:30:00|1.1|1|12:00:00;"+
		"2| 7|99999|NULL|2026-12-31|1000000|0|18:00:00", cells)
	require.Contains(t, warnings, "row 1 is above the table")
	require.Contains(t, warnings, "without the text days of their format")

	require.NoError(t, book.SetSheetCol("Other", "A1", &[]any{"n", 5}))
	require.NoError(t, book.SetCellFormula("Other", "B2", "A2*2"))
	_, err = Survey(t.Context(), []File{inMemory(saved())}, Options{})
	require.ErrorContains(t, err, "--sheet Sheet1 or --sheet Other decides")
	for _, sheet := range []string{"other", "2"} {
		cells, _ = summary(t, saved(), Options{Sheet: sheet})
		require.Equal(t, "n: 5", cells)
	}
	require.NoError(t, book.SetSheetVisible("Other", false))
	_, warnings = summary(t, saved(), Options{})
	require.Contains(t, warnings, "the hidden sheet Other was left out")
}

func TestSheetTimes(t *testing.T) {
	for _, c := range [][3]string{
		{"-18260", "yyyy-mm-dd", "1850-01-01"}, {"59", "yyyy-mm-dd", "1900-02-28"}, {"61", "yyyy-mm-dd", "1900-03-01"},
		{"-0.5", "[h]:mm", "-12:00:00"}, {"1.5", "[h]:mm", "36:00:00"},
		{"45000.5208333333", "d/m/y h:mm", "2023-03-15 12:30:00"}, {"45000.416668095553", "d/m/y h:mm", "2023-03-15 10:00:00.123456"},
	} {
		require.Equal(t, c[2], string(new(sheetCells).number(c[0], parseNumberFormat(c[1])).text))
	}
}

const sheetRows = `<row><c t="inlineStr"><is><t>n</t></is></c></row><row r="2"><c r="A2"><v>1.1000000000000001</v></c></row>` +
	`<row r="3"><c t="e"><v>#DIV/0!</v></c></row><row r="4"><c><f>A2</f></c></row>`

func TestSheetCells(t *testing.T) {
	cells, warnings := summary(t, sheetOf(t, sheetRows), Options{})
	require.Equal(t, "n: 1.1;NULL", cells)
	require.Contains(t, warnings, "#DIV/0! in row 3 became NULL")
	require.Contains(t, warnings, "a formula without a saved result")
	for rows, want := range map[string]string{
		sheetRows + "<row><c></row>":                         "XML syntax error",
		sheetRows + `<row r="2"/>`:                           "invalid row number",
		"<row><c><v>" + strings.Repeat("1", recordMax+1<<20): "larger than 64 MiB",
	} {
		_, err := Survey(t.Context(), []File{inMemory(sheetOf(t, rows))}, Options{})
		require.ErrorContains(t, err, want)
	}
}

func TestSheetDigitsBeyondDouble(t *testing.T) {
	const rows = `<row><c t="str"><v>n</v></c></row><row><c><v>99999999999999.99</v></c></row>` +
		`<row><c><v>9.300000000000001</v></c></row>`
	cells, _ := summary(t, sheetOf(t, rows), Options{})
	require.Equal(t, "n: 99999999999999.99;9.3", cells)
}

func TestWorkbookAnnotationsAreReported(t *testing.T) {
	book := excelize.NewFile()
	require.NoError(t, book.SetSheetCol("Sheet1", "A1", &[]any{"n", 1}))
	require.NoError(t, book.SetCellHyperLink("Sheet1", "A2", "https://example.com/1", "External"))
	require.NoError(t, book.AddComment("Sheet1", excelize.Comment{Cell: "A2", Text: "estimated"}))
	out, err := book.WriteToBuffer()
	require.NoError(t, err)
	checkCases(t, map[string]lossCase{
		"comments": {out.String(), Options{}, "n: 1", "the comments on cells were left out"},
		"links":    {out.String(), Options{}, "n: 1", "the targets of links were left out"},
	})
}

func TestWorkbookSizeLimits(t *testing.T) {
	for name, size := range map[string]uint64{
		"xl/media/a.png": 300 << 20, "xl/styles.xml": 40 << 20, "xl/worksheets/sheet1.xml": 1 << 63,
	} {
		w := workbook{archive: &zip.Reader{File: []*zip.File{{FileHeader: zip.FileHeader{Name: name, UncompressedSize64: size}}}}}
		require.ErrorContains(t, w.checkSize(1000), "too large", name)
	}
}

func TestZipArchive(t *testing.T) {
	archive := zipOf(t, "d/", "", "d/a.csv", "n\n1\n", "d/b.csv", "n\n2\n", "__MACOSX/d/._a.csv", "x")
	_, err := Survey(t.Context(), []File{inMemory(archive)}, Options{})
	require.ErrorContains(t, err, "zip archive with 2 files, and none was chosen; --member d/a.csv or --member d/b.csv decides")
	checkCases(t, map[string]lossCase{
		"one": {archive, Options{Member: "d/b.csv"}, "n: 2", "left out 1 other file of the archive: d/a.csv"},
		"all": {archive, Options{Member: "*.csv"}, "n: 1;2", ""},
	})
	_, err = Survey(t.Context(), []File{inMemory(zipOf(t, "a.zip", archive))}, Options{Member: "*"})
	require.ErrorContains(t, err, "extract it")
}

func TestBzip2AndXz(t *testing.T) {
	var packed bytes.Buffer
	w, err := xz.NewWriter(&packed)
	require.NoError(t, err)
	_, err = io.WriteString(w, "n\n1\n")
	require.NoError(t, err)
	require.NoError(t, w.Close())
	const bzipped = "\x42\x5a\x68\x39\x31\x41\x59\x26\x53\x59\xfa\x11\x8f\xff\x00\x00\x01\xc9\x00\x00\x10\x20" +
		"\x00\x00\x01\x20\x00\x30\xcc\x0c\x7a\x82\x71\x77\x24\x53\x85\x09\x0f\xa1\x18\xff\xf0"
	checkCases(t, map[string]lossCase{"xz": {text: packed.String(), cells: "n: 1"}, "bzip2": {text: bzipped, cells: "n: 1"}})

	header := packed.Bytes()[12:24] // of the first block
	header[4] = 40                  // a dictionary of 4 GiB
	binary.LittleEndian.PutUint32(header[8:], crc32.ChecksumIEEE(header[:8]))
	_, err = Survey(t.Context(), []File{inMemory(packed.String())}, Options{})
	require.ErrorContains(t, err, "the dictionary exceeds")
}

func TestMergedCellsAreReported(t *testing.T) {
	book := excelize.NewFile()
	for cell, row := range map[string][]any{"A1": {"town", "n"}, "A2": {"Oslo", 1}, "A3": {nil, 2}} {
		require.NoError(t, book.SetSheetRow("Sheet1", cell, &row))
	}
	require.NoError(t, book.MergeCell("Sheet1", "A2", "A3"))
	out, err := book.WriteToBuffer()
	require.NoError(t, err)
	checkCases(t, map[string]lossCase{
		"rows": {text: out.String(), cells: "town|n: Oslo|1;NULL|2", warning: "1 range of merged cells, such as A2:A3"},
	})
}
