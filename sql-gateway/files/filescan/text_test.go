package filescan

import (
	"bytes"
	"compress/gzip"
	"context"
	"fmt"
	"math/rand/v2"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/pingcap/tipb/go-tipb"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/scree-db/scree/sql-gateway/files/tabular"
)

func gzipped(text string) string {
	var out bytes.Buffer
	w := gzip.NewWriter(&out)
	_, _ = w.Write([]byte(text))
	_ = w.Close()
	return out.String()
}

func lines(n int, line func(i int) string) string {
	var out strings.Builder
	for i := range n {
		out.WriteString(line(i) + "\n")
	}
	return out.String()
}

func TestTextOptions(t *testing.T) {
	for _, c := range []struct {
		format                      Format
		text, options, schema, rows string
	}{
		{CSV, "a,b,c\n1, x ,2026-01-02\n2,\"\",\n", "", "a INT, b VARCHAR(255), c DATE", "1| x |2026-01-02 / 2||∅"},
		{CSV, gzipped("a;b\n1,5;n/a\n2,25;7\n"), "compression=gzip", "a DECIMAL(18,2), b INT", "1.50|∅ / 2.25|7"},
		{CSV, "\xff\xfea\x00\n\x00\xe9\x00\n\x00", "header=true", "a VARCHAR(255)", "é"},
		{CSV, "\ufeffa,b\r1,\"x\ry\"\r2,z\r", "", "a INT, b VARCHAR(255)", "1|x\ry / 2|z"},
		{CSV, "x\ny\n1:2\n", "skip=2 sep=: header=false", "c1 INT, c2 INT", "1|2"},
		{CSV, "a,b\n'x,''y',\"\n", "quote=' header=true", "a VARCHAR(255), b VARCHAR(255)", "x,'y|\""},
		{CSV, "a,b\n\"x,y\"\n", "quote= header=true", "a VARCHAR(255), b VARCHAR(255)", "\"x|y\""},
		{CSV, "a,b\n\"x\\\"y\",1\n", `escape=\`, "a VARCHAR(255), b INT", "x\"y|1"},
		{CSV, "a,b\nnil,nil\n1,\n2,\"nil\"\n", "nullstr=[nil|void", "a INT, b VARCHAR(255)", "∅|∅ / 1| / 2|nil"},
		{CSV, "1|2.555|\n", "delim=| header=false columns={x:varchar|y:decimal(5,2)", "x LONGTEXT, y DECIMAL(5,2)", "1|2.56"},
		{CSV, "ann,Oslo\nbob,Lima\n", "columns={name:text|city:text", "name LONGTEXT, city LONGTEXT", "ann|Oslo / bob|Lima"},
		{CSV, "Name,City\nbob,Lima\n", "columns={name:text|city:text", "name LONGTEXT, city LONGTEXT", "bob|Lima"},
		{CSV, "A1,x\n7,y\n8,z\n", "columns={code:text|k:text", "code LONGTEXT, k LONGTEXT", "A1|x / 7|y / 8|z"},
		{CSV, ",cy\n4,di\n", "columns={id:int|name:text", "id INT, name LONGTEXT", "∅|cy / 4|di"},
		{CSV, "a,b\n4,di\n", "columns={id:int|name:text", "id INT, name LONGTEXT", "4|di"},
		{CSV, "a,b\n1,2\n", "names=[x types={b:double", "x INT, b DOUBLE", "1|2"},
		{CSV, "a,b\n1,007\n", "all_varchar=true", "a VARCHAR(255), b VARCHAR(255)", "1|007"},
		{CSV, "d\n03/04/2026\n", "dateformat=%m/%d/%Y", "d DATE", "2026-03-04"},
		{CSV, "t\n2026-01-01T02:00:00+02:00\n", "", "t TIMESTAMP", "2026-01-01 00:00:00"},
		{CSV, "Report\n\nk,n,m\na,1,1\nb,2,1\nTotal,3,2\n", "", "k VARCHAR(255), n INT, m INT", "a|1|1 / b|2|1 / Total|3|2"},
		{CSV, "k,n\na,1\n# note\nb,2\n", "comment=#", "k VARCHAR(255), n INT", "a|1 / b|2"},
		{CSV, "k;n\r\n;\r\na;1\r\n;\r\n", "", "k VARCHAR(255), n INT", "∅|∅ / a|1 / ∅|∅"},
		{CSV, ",,\nx,,\n\ny,2,3\nz,4,5\n", "header=false", "c1 VARCHAR(255), c2 INT, c3 INT", "∅|∅|∅ / x|∅|∅ / y|2|3 / z|4|5"},
		{CSV, "k,n\na,1\nb\n", "null_padding=true", "k VARCHAR(255), n INT", "a|1 / b|∅"},
		{CSV, "a\tb\nNULL\tx\\ty\n\\N\t\"\"\n", "header=true", "a VARCHAR(255), b VARCHAR(255)", `NULL|x\ty / \N|`},
		{CSV, "a\tb\n\\N\tx\\ty\n1\t\n", "dialect=outfile", "a INT, b VARCHAR(255)", "∅|x\ty / 1|"},
		{CSV, "a,b\n", "", "a VARCHAR(255), b VARCHAR(255)", ""},
		{JSON, "{\"a\":1,\"b\":{\"c\":[1]}}\n{\"s\":\"7\",\"a\":null}\n", "", "a INT, b JSON, s VARCHAR(255)", `1|{"c": [1]}|∅ / ∅|∅|7`},
		{JSON, gzipped("[{\"a\": 1.5},\n {\"a\": true}]"), "", "a VARCHAR(255)", "1.5 / true"},
		{JSON, `{"data": [{"a": 1}, {"a": 2}]}`, "json_path=data", "a INT", "1 / 2"},
		{JSON, `{"m": {"0": 5, "1": 6}}`, "", "m JSON", `{"0": 5, "1": 6}`},
		{JSON, lines(5000, func(i int) string { return fmt.Sprintf(`{"k%d": 1}`, i) }) + `{"id": 7}`, "columns={id:int", "id INT",
			strings.Repeat("∅ / ", 5000) + "7"},
		{CSV, ",\n,\n", "header=false columns={a:int|b:int", "a INT, b INT", "∅|∅ / ∅|∅"},
		{JSON, `{"data": [1]}`, "format=newline_delimited", "data JSON", "[1]"},
		{JSON, `{"a": 1, "b": 2}`, "columns={z:date|b:bigint", "z DATE, b BIGINT", "∅|2"},
		{JSON, "[\"a\", \"b\"]\n[1, 2]\n", "header=true", "a INT, b INT", "1|2"},
	} {
		t.Run(c.options+c.schema, func(t *testing.T) {
			for _, pattern := range []string{"f", "s3://b/f"} {
				table := describe(t, files{"f": c.text}, c.format, pattern, strings.Fields(c.options)...)
				require.Equal(t, c.schema, schemaOf(table))
				require.Equal(t, c.rows, strings.Join(rowsOf(t, table), " / "))
			}
		})
	}
}

func TestInvalidOptions(t *testing.T) {
	for options, want := range map[string]string{
		"nonsense=1": "read_csv does not support nonsense", "binary_as_string=true": "binary_as_string", "header=maybe": "true or false",
		"sep=, delim=,": "delim is given twice", "types={a:STRUCT(x)": "STRUCT(x)", "types={z:INT": "no column z",
		"sample_size=0": "sample_size", "dateformat=%j": "dateformat", "store_rejects=true": "store_rejects", "escape=^": "escape",
		"columns={a:INT": "has 2 columns", "names=[a|b|c": "3 names", "filename=b": "have a column b", "hive_types={k:INT": "k=",
	} {
		require.Contains(t, errorOf(t, files{"f": "a,b\n1,2\n"}, CSV, "f", strings.Fields(options)...), want)
	}
}

func TestValueContradictsSample(t *testing.T) {
	const rows = 1000
	for _, c := range []struct{ usual, late, want string }{
		{"1", "oops", "'oops' in column v does not fit BIGINT, its type in the sample; types={'v': 'TEXT'} sets"},
		{"1", "n/a", "nullstr='n/a'"}, {"1", "1.5", "BIGINT"}, {"1", "1.000", "BIGINT"}, {"1", "007", "BIGINT"}, {"1", "5 kg", "BIGINT"},
		{"1", "9223372036854775808", "BIGINT"}, {"1.25", "1.255", "DECIMAL(18,2)"}, {"1.5e300", "0.12345678901234567890123", "DOUBLE"},
		{"2026-01-01", "2026-01-01 10:00:00", "DATE"}, {"2026-01-01", "2026-02-30", "DATE"}, {"2026-01-01", "03/04/2026", "DATE"},
		{"2026-01-01 10:00:00", "2026-01-01 10:00:00.5", "DATETIME"}, {"2026-01-01 10:00:00", "2026-01-01 10:00:00Z", "DATETIME"},
		{"2026-01-01 10:00:00", "10:00:00", "DATETIME"}, {"true", "2", "BOOLEAN"},
		{"x", "\xff", "not valid UTF-8"}, {"x", "x,y", "has 3 cells"}, {"x", `"x`, "a quote is not closed"},
	} {
		t.Run(c.late, func(t *testing.T) {
			text := "id,v\n0,\"" + c.usual + "\"\n" + lines(rows, func(i int) string {
				return fmt.Sprint(i, ",", map[bool]string{false: c.usual, true: c.late}[i == rows-100])
			})
			table := describe(t, files{"f.csv": text}, CSV, "s3://b/f.csv", "sample_size=50", "max_line_size=200")
			for _, q := range ways {
				_, err := q.run(t.Context(), table)
				require.ErrorContains(t, err, fmt.Sprint("s3://b/f.csv: line ", rows-100+3))
				require.ErrorContains(t, err, c.want)
			}
		})
	}
	objects := lines(rows, func(i int) string { return fmt.Sprintf(`{"a": %d}`, i) })
	for late, want := range map[string]string{
		`{"a": "7"}`: "line 1001: '7' in column a does not fit", `{"b": 1}`: `line 1001: the key "b" has no value`,
		`{"a": }`: "line 1001",
	} {
		require.Contains(t, errorOf(t, files{"f": objects + late + "\n" + objects}, JSON, "s3://b/f", "sample_size=50"), want)
	}
}

// Warnings describe only the sample, so no rule may leave out or fill in a row of the other files.
func TestRowsOutsideSampleAreNotGuessed(t *testing.T) {
	f := files{}
	for i := range sampledFilesMax + 1 {
		f[fmt.Sprint("f", 10+i)] = "k,n\na,1\nb,2\n"
	}
	f["f99"] = "k,n\na,1\nb,2\nTotal,3\n"
	require.Contains(t, rowsOf(t, describe(t, f, CSV, "f*")), "Total|3")
	for _, last := range []string{"\nSource: somewhere\n", "# a note\n", "cut off", "k,n\n"} {
		f["f99"] = "k,n\na,1\nb,2\n" + last
		require.Contains(t, errorOf(t, f, CSV, "f*"), "f99: line ")
	}
	f["f99"] = "k;n\na;1\n"
	require.Contains(t, errorOf(t, f, CSV, "f*"), `f99 has the separator ";"`)
}

// A row in another encoding than that of the sample is no bad row.
func TestLateEncodingIsNotSkipped(t *testing.T) {
	f := files{"f": "id,v\n" + strings.Repeat("1,abc\n", 1<<20) + "2,M\xfcller\n"}
	table := describe(t, f, CSV, "f", "sample_size=50", "ignore_errors=true")
	_, err := ways[0].run(t.Context(), table)
	require.ErrorContains(t, err, "give the file's encoding")
}

func TestFilesAgreeOnHeader(t *testing.T) {
	f := files{"1": "1,ann,10\n2,bob,20\n", "2": ",cy,\n4,di,40\n"}
	for _, options := range [][]string{nil, {"union_by_name=true"}} {
		require.Contains(t, errorOf(t, f, CSV, "*", options...), "header=false decides")
	}
	for _, option := range []string{"header=false", "names=[id|name|n", "columns={id:int|name:text|n:int"} {
		require.Len(t, rowsOf(t, describe(t, f, CSV, "*", option)), 4, option)
	}
	require.Contains(t, errorOf(t, files{"1": "ann,Oslo\nbob,Lima\n", "2": "cy,Pune\n"}, CSV, "*"), "header=false")
}

func TestIgnoreErrors(t *testing.T) {
	for format, text := range map[Format]string{
		CSV:  "a,b\n1,1\n2,2,2\n" + strings.Repeat("1,1\n", 300) + "3,x\n4\n\"5,5\n6,\xff\n7,7\n",
		JSON: "{\"a\":1,\"b\":1}\n{\"a\":\n" + strings.Repeat("{\"a\":1}\n", 300) + "{\"b\":\"x\"}\n{\"b\":[]}\n[]\nx\n{\"a\":7}\n",
	} {
		options := []string{"ignore_errors=true", "sample_size=10", "types={b:int"}
		if format == CSV { // see TestLateEncodingIsNotSkipped
			options = append(options, "encoding=utf-8")
		}
		table, _ := settled(t, Typing{}, files{"f": text}, format, "s3://b/f", options...)
		for _, q := range ways {
			q.columns = []string{"a"}
			out, err := q.run(t.Context(), table)
			require.NoError(t, err)
			require.Equal(t, strings.Repeat("1", 301)+"7", strings.Join(out.rows, ""))
			require.EqualValues(t, 5, out.counts.BadRows)
		}
	}
}

// The rows of a text are those that a sample of all rows gives, wherever an unusual cell is, and also if bad rows are left out.
func TestSampleDecidesNoValue(t *testing.T) {
	for format, cells := range map[Format][]string{
		CSV: {"", "n/a", "7", "2.5", "2.25", "3.10", "007", "+12", "-1", "x", "true", "03/04/2026", "13/04/2026",
			"2026-01-02T10:00:00Z", "2099-01-02T10:00:00Z", "2026-01-02T10:00:00.123456789Z", "12E3", "1.5e3", "1e300", "12 €", "2.25 €",
			"$7", "5%", `"1,234"`, `"1,234.5"`, `"2,5"`, "1.234.567", "1.234", "(12)", "(1.50)", "12-", "12.-", "+1.5", "-0", "0", ".5",
			"5.", " 7", `" 7"`, `""`, "-", "NULL", "1 234", "123456789012345678901", "0.1234567890123456", "2026-01-02", "2026-1-2",
			"02.01.26", "13.01.2026", "04/13/2026", "2 Jan 2026", "2026-01-02 10:00", "2026-01-02 00:00:00", "2026-01-02 10:00:00.5",
			"2026-01-02T10:00:00+02:00", "10:00", "10:00:01", "3:45 PM", "FALSE"},
		JSON: {"null", "NaN", "7", "2.25", `"x"`, `"2026-01-02"`, "true", `{"a": 1}`, "[Infinity]", "12E3", "1e300", "2.50", "-0", `"7"`,
			`""`, `"n/a"`, `"2026-01-02T10:00:00Z"`, `"13/04/2026"`, "123456789012345678901", "0.1234567890123456", "[]"},
	} {
		header, line := "id,v\n", "1,%s\n"
		if format == JSON {
			header, line = "", "{\"id\": 1, \"v\": %s}\n"
		}
		var cases [][3]string // two cells of the sample, and a late one
		if format == CSV {
			cases = [][3]string{{"7", "7", "12E3"}, {"12 €", "12 €", "7"}, {"(12)", "(12)", "7"}, {`"2,5"`, `"2,5"`, "7"},
				{"7", "7", `" 7"`}, {"7", "", `""`}, {"7", `""`, ""}, {"3.10", "2.5", "7"},
				{"2026-01-02", "2026-01-02", "2026-01-02 00:00:00"}}
		}
		random := rand.New(rand.NewPCG(1, uint64(format)))
		for range 10 * len(cells) {
			c := [3]string{cells[random.IntN(len(cells))], cells[random.IntN(len(cells))], cells[random.IntN(len(cells))]}
			cases = append(cases, [3]string{c[0], c[random.IntN(2)], c[2]})
		}
		for _, c := range cases {
			f := files{"f": header + strings.Repeat(fmt.Sprintf(line+line, c[0], c[1]), 4) + fmt.Sprintf(line, c[2])}
			_, want, wantErr := readCorrecting(t, Typing{Whole: true}, f, format, query{})
			table, got, err := readCorrecting(t, Typing{}, f, format, query{})
			if !assert.Equal(t, wantErr, err, "%q", c) || err != nil {
				continue
			}
			if table.Columns[1].Type == "DOUBLE" { // the whole file may have a DECIMAL, which prints the same numbers differently
				want, got = asDoubles(want), asDoubles(got)
			}
			assert.Len(t, got, 9, "%q", c)
			assert.Equal(t, want, got, "%q", c)
		}
	}
}

func asDoubles(rows []string) []string {
	for i, row := range rows {
		if f, err := strconv.ParseFloat(strings.TrimPrefix(row, "1|"), 64); err == nil {
			rows[i] = fmt.Sprint(f + 0) // without the sign of a zero
		}
	}
	return rows
}

// readCorrecting reads the file f with a sample of four rows, and again after each wrong guess.
func readCorrecting(t *testing.T, typing Typing, f files, format Format, q query, more ...string) (*Table, []string, error) {
	options := with(append(more, "header=true", "sample_size=4", "ignore_errors=true")...)
	for {
		var out result
		table, err := typing.Describe(t.Context(), f.access(), format, []string{"f"}, options)
		if err == nil {
			out, err = q.run(t.Context(), table)
		}
		if !typing.Correct(err) {
			return table, out.rows, err
		}
	}
}

// The values of the selected rows do not depend on which others a condition leaves out.
func TestConditionDecidesNoValue(t *testing.T) {
	id := fieldOf("BIGINT")
	first := query{where: []*tipb.Expr{call(tipb.ScalarFuncSig_EQInt, ref(0, id), integer(1))}}
	for _, cell := range []string{"-", "NULL", "12 €", "13/04/2026", "true", `"1,234"`, "2026-01-02T10:00:00Z"} {
		usual := cell
		if len(cell) < 2 || cell == "NULL" {
			usual = "5"
		}
		f := files{"f": "id,v\n1," + cell + "\n" + strings.Repeat("2,"+usual+"\n", 8) + "2,abc\n"}
		_, got, err := readCorrecting(t, Typing{}, f, CSV, first)
		require.NoError(t, err)
		require.Equal(t, []string{"1|" + strings.Trim(cell, `"`)}, got)
	}
}

// A given type leaves the decimal separator and the order of dates to all rows, too.
func TestSampleDecidesNoNotation(t *testing.T) {
	numbers := []string{"", "12", "1.342", "7,50", "7.5", "1,342", "1.234,5"}
	dates := []string{"", "01/01/2024", "01/02/2024", "01/13/2024", "13/01/2024", "2024-01-02"}
	for given, cells := range map[string][]string{"bigint": numbers, "decimal(14,2)": numbers, "double": numbers, "date": dates} {
		for _, separator := range []string{";", "|"} {
			for i := range len(cells) * len(cells) {
				usual, late := cells[i/len(cells)], cells[i%len(cells)]
				f := files{"f": strings.ReplaceAll("id;v\n"+strings.Repeat("1;"+usual+"\n", 8)+"1;"+late+"\n", ";", separator)}
				_, want, wantErr := readCorrecting(t, Typing{Whole: true}, f, CSV, query{}, "types={v:"+given)
				if usual == "1.342" && separator == "|" && wantErr != nil { // SQL's notation wins if all rows of the sample have it
					_, want, wantErr = readCorrecting(t, Typing{Whole: true}, f, CSV, query{}, "types={v:"+given, "decimal_separator=.")
				}
				_, got, err := readCorrecting(t, Typing{}, f, CSV, query{}, "types={v:"+given)
				assert.Equal(t, wantErr, err, "%s: %s%s%s", given, usual, separator, late)
				assert.Equal(t, want, got, "%s: %s%s%s", given, usual, separator, late)
			}
		}
	}
}

// A correction reads only the files that the query keeps, and leaves the other columns alone.
func TestCorrectionIsLocal(t *testing.T) {
	f := files{}
	for day := 10; day < 30; day++ {
		f[fmt.Sprintf("day=%d/f", day)] = "v,r\n9,0.14285714285714285\n120,0.5\n"
	}
	f["day=25/f"] += "unknown,1\n"
	f["day=26/f"] += "\"not closed\n"
	f["day=29/f"] += "1.5,1\n"
	last := query{where: []*tipb.Expr{call(tipb.ScalarFuncSig_EQInt, ref(2, fieldOf("BIGINT")), integer(29))}}
	var typing Typing
	for _, want := range []string{"v BIGINT, r DOUBLE, day BIGINT", "v DECIMAL(18,1), r DOUBLE, day BIGINT"} {
		table, err := typing.Describe(t.Context(), f.access(), CSV, []string{"*/f"}, nil)
		require.NoError(t, err)
		require.Equal(t, want, schemaOf(table))
		out, err := last.run(t.Context(), table)
		require.Equal(t, len(out.rows) < 3, typing.Correct(err), "%v", err)
	}
	one := files{"f": "v,r\n" + strings.Repeat("9,0.14285714285714285\n9,0.5\n", 4) + "1.5,1\n"}
	table, _ := settled(t, Typing{}, one, CSV, "f", "sample_size=4")
	require.Equal(t, "v DECIMAL(18,1), r DOUBLE", schemaOf(table))
}

// An infinity does not turn numbers into text, whose maximum would be wrong.
func TestInfinityInText(t *testing.T) {
	for _, word := range []string{"inf", "-Inf", "Infinity"} {
		for _, sample := range []string{"sample_size=4", "sample_size=-1"} {
			f := files{"f": "v\n" + strings.Repeat("1.5\n", 9) + word + "\n"}
			require.Contains(t, errorOf(t, f, CSV, "f", sample), "SQL has no infinity")
			require.Equal(t, "∅", rowsOf(t, describe(t, f, CSV, "f", sample, "nullstr="+word))[9])
		}
		require.Equal(t, []string{word, "Cav"}, rowsOf(t, describe(t, files{"f": "v\n" + word + "\nCav\n"}, CSV, "f", "header=true")))
	}
}

// The sample also decides neither whether a column has numbers, nor which columns there are.
func TestLateValuesGetTheirTypes(t *testing.T) {
	empty := files{"f": "id,v\n" + strings.Repeat("1,\n", 9) + "2,99\n3,491\n"}
	table, _ := settled(t, Typing{}, empty, CSV, "f", "sample_size=4")
	require.Equal(t, "id INT, v INT", schemaOf(table))
	table, rows := settled(t, Typing{}, files{"f": strings.Repeat("{\"a\": 1}\n", 9) + `{"b": 2}`}, JSON, "f", "sample_size=4",
		"ignore_errors=true")
	require.Equal(t, []string{"a INT, b INT", "∅|2"}, []string{schemaOf(table), rows[9]})
	require.Contains(t, errorOf(t, files{"f": `{"a": 1}{"a": -Infinity}`}, JSON, "f", "ignore_errors=true"), "SQL has no infinity")
}

func TestSampleLeavesRoom(t *testing.T) {
	head := "n,d,f,s,m\n" + lines(60, func(i int) string {
		return fmt.Sprintf("%d,1.25,%v,x,%s", i, float64(i+1)/7, []string{"1", "n/a"}[i%2])
	})
	f := files{"f": head + "9000000000,123456.5,1.2345678901234567e-09," + strings.Repeat("y", 300) + ",N/A\n"}
	table := describe(t, f, CSV, "f", "sample_size=50")
	require.Equal(t, "n BIGINT, d DECIMAL(18,2), f DOUBLE, s LONGTEXT, m BIGINT", schemaOf(table))
	require.Equal(t, "9000000000|123456.50|0.0000000012345678901234566|"+strings.Repeat("y", 300)+"|∅",
		rowsOf(t, describe(t, files{"f": strings.Replace(f["f"], "567e", "566e", 1)}, CSV, "f", "sample_size=50"))[60])
	require.Equal(t, "a VARCHAR(255)", schemaOf(describe(t, files{"f": "a\n" + strings.Repeat("1\n", 30000) + "x\n"}, CSV, "f",
		"sample_size=-1")))
}

func TestLargeTextEqualsImport(t *testing.T) {
	text := "k,n,price,day,at,note\n" + lines(3000, func(i int) string {
		return fmt.Sprintf("k%d,%d,\"%d,%02d €\",%d.02.2026,2026-03-29T01:%02d:00Z,\"a\n\"\"%d\"\"\"", i, i%2, i, i%100, i%28+1, i%60, i)
	})
	table := describe(t, files{"f": text}, CSV, "s3://b/f", "sample_size=200")
	want, err := imported(t.Context(), text, tabular.Options{}, table, time.UTC)
	require.NoError(t, err)
	require.Len(t, want, 3000)
	requireSameRows(t, want, rowsOf(t, table))
}

func TestDescribeReadsOnlyHeads(t *testing.T) {
	f := files{"a": "x,y\n" + strings.Repeat("1,some text\n", 400_000)}
	table := describe(t, f, CSV, "s3://b/a", "sample_size=1000")
	require.LessOrEqual(t, table.opener.counters.Load().Bytes, int64(2*firstBlock))
	require.InEpsilon(t, 400_000, table.Rows, 0.05)
}

// checkDivision compares a division of a text with an import: both fail, or have the same rows.
func checkDivision(ctx context.Context, t require.TestingT, body, dialect string, q query) {
	text := "a,b\n" + strings.Repeat("x,y\n", 4) + body
	o := tabular.Options{AllText: true, Header: tabular.WithHeader, Separator: ",", Dialect: tabular.Dialect(dialect),
		Encoding: "utf-8"}
	options := with("all_varchar=true", "header=true", "sep=,", "dialect="+dialect, "encoding=utf-8", "sample_size=2",
		"max_line_size=40")
	o.InPlace = tabular.InPlace{Kind: tabular.DelimitedText, FullRows: true, SpanMax: 40, SampleLines: 2}
	// The head alone has the same columns, also if Describe already refuses a record of the body.
	head, err := new(Typing).Describe(ctx, files{"f": strings.TrimSuffix(text, body)}.access(), CSV, []string{"s3://b/f"}, options)
	require.NoError(t, err)
	want, wantErr := imported(ctx, text, o, head, time.UTC)
	var got result
	table, err := new(Typing).Describe(ctx, files{"f": text}.access(), CSV, []string{"s3://b/f"}, options)
	if err == nil {
		got, err = q.run(ctx, table)
	}
	if wantErr != nil {
		require.Error(t, err, wantErr)
		return
	}
	require.NoError(t, err)
	requireSameRows(t, want, got.rows)
}

func TestAnyDivisionEqualsImport(t *testing.T) {
	ctx := t.Context()
	rapid.Check(t, func(t *rapid.T) {
		dialect := rapid.SampledFrom([]string{"csv", "csv", "escaped", "outfile"}).Draw(t, "dialect")
		inside := rapid.SliceOfN(rapid.SampledFrom([]string{"\n", "\n", ",", `""`, "x", "x,y\n", "\r\n", `\\`}), 0, 4)
		cell := rapid.Custom(func(t *rapid.T) string {
			if dialect != "outfile" && rapid.Bool().Draw(t, "quoted") {
				return `"` + strings.Join(inside.Draw(t, "text"), "") + `"`
			} else if dialect != "csv" && rapid.Bool().Draw(t, "escaped") {
				return rapid.SampledFrom([]string{"\\\n", `\\`, "x\\\n\\\n", `\N`}).Draw(t, "escape")
			}
			return rapid.SampledFrom([]string{"x", "", `5"`, `x""`, "some text"}).Draw(t, "cell")
		})
		body := strings.Repeat("x,y\n", 200)
		for range rapid.IntRange(0, 60).Draw(t, "rows") {
			body += cell.Draw(t, "a") + "," + cell.Draw(t, "b") + rapid.SampledFrom([]string{"\n", "\r\n", "\n\n"}).Draw(t, "end")
		}
		if at := rapid.IntRange(800, 4*len(body)).Draw(t, "stray quote"); at < len(body) {
			body = body[:at] + `"` + body[at:]
		}
		checkDivision(ctx, t, body+"x,y", dialect, query{
			stores: rapid.SampledFrom([]int{0, 3, 1000}).Draw(t, "stores"), workers: rapid.IntRange(0, 3).Draw(t, "workers"),
			rangeBytes: rapid.Int64Range(16, 150).Draw(t, "range"), pieceBytes: rapid.IntRange(8, 200).Draw(t, "piece"),
		})
	})
}

func FuzzDivision(f *testing.F) {
	f.Add("\"x\n,y\",\"\n\"\n\"\n\",z\n", uint8(20), uint8(9))
	f.Fuzz(func(t *testing.T, body string, rangeBytes, pieceBytes uint8) {
		if !strings.ContainsFunc(body, func(r rune) bool { return r > '~' }) && !strings.Contains(body, "`") {
			q := query{stores: 1000, rangeBytes: int64(rangeBytes) + 16, pieceBytes: int(pieceBytes) + 8}
			checkDivision(t.Context(), t, strings.Repeat("x,y\n", 200)+body+"\nx,y", "csv", q)
		}
	})
}

func TestRangesShareTheRows(t *testing.T) {
	for format, text := range map[Format]string{
		CSV:  "a,b\n" + lines(4000, func(i int) string { return fmt.Sprintf("%d,\"x\ny\"", i) }),
		JSON: lines(4000, func(i int) string { return fmt.Sprintf("{\"a\": %d, \"b\": [\n{}]}", i) }),
	} {
		table := describe(t, files{"f": text}, format, "s3://b/f")
		task, err := table.plan(t.Context(), query{}.request(table), int64(len(text)/4))
		require.NoError(t, err)
		require.Len(t, task.Splits, 4)
		for _, part := range task.Divide(4) {
			var out result
			env := newEnv()
			leaf, err := part.Open(table.opener.access, env, nil)
			require.NoError(t, err)
			require.NoError(t, query{}.read(t.Context(), leaf, env, &out))
			require.InEpsilon(t, 1000, len(out.rows), 0.15)
		}
	}
}
