package tabular

import (
	"bytes"
	"context"
	"io"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func inMemory(text string) File {
	return File{Name: "people.csv", Open: func() (io.ReadCloser, error) { return memoryFile{strings.NewReader(text)}, nil }}
}

type memoryFile struct{ *strings.Reader }

func (memoryFile) Close() error { return nil }

// read surveys a text and returns its columns and rows.
func read(t *testing.T, text string, o Options) (columns []string, rows string, table *Table) {
	t.Helper()
	table, err := Survey(context.Background(), []File{inMemory(text)}, o)
	require.NoError(t, err)
	for _, c := range table.Columns {
		columns = append(columns, c.Name+" "+c.Type)
	}
	var out bytes.Buffer
	require.NoError(t, table.Write(context.Background(), &out, nil))
	return columns, out.String(), table
}

const people = "id,name,born,height,joined,active,salary\n" +
	"1,Ann Müller,1990-12-31,1.72,2024-05-17 08:15:00,true,52000.50\n" +
	"2,\"Bob \"\"Bobby\"\" O'Neil\",1985-02-28,1.80,2023-11-02 17:45:30,false,48250.00\n" +
	"3,\"Chloé, jr.\",2001-07-15,1.65,2025-01-20 12:00:00,true,\n"

func TestSurvey(t *testing.T) {
	columns, rows, table := read(t, people, Options{})
	require.Equal(t, []string{
		"id INT", "name VARCHAR(255)", "born DATE", "height DECIMAL(18,2)", "joined DATETIME", "active BOOLEAN", "salary DECIMAL(18,2)",
	}, columns)
	require.Equal(t, "1\tAnn Müller\t1990-12-31\t1.72\t2024-05-17 08:15:00\t1\t52000.50\n"+
		"2\tBob \"Bobby\" O'Neil\t1985-02-28\t1.80\t2023-11-02 17:45:30\t0\t48250.00\n"+
		"3\tChloé, jr.\t2001-07-15\t1.65\t2025-01-20 12:00:00\t1\t\\N\n", rows)
	require.True(t, table.Columns[0].Key)
	require.EqualValues(t, 3, table.Rows)
}

// Each text holds the same table in a different variant, as spreadsheets, other programs and people write it.
func TestSurveyForms(t *testing.T) {
	const want = "1\tAnn Müller\t1990-12-31\t1234.50\n2\tBob\t1985-02-28\t-7.25\n"
	for name, text := range map[string]string{
		"plain":              "id,name,born,pay\n1,Ann Müller,1990-12-31,1234.50\n2,Bob,1985-02-28,-7.25\n",
		"Windows":            "id,name,born,pay\r\n1,Ann Müller,1990-12-31,1234.50\r\n2,Bob,1985-02-28,-7.25",
		"old Mac":            "id,name,born,pay\r1,Ann Müller,1990-12-31,1234.50\r2,Bob,1985-02-28,-7.25\r",
		"German":             "id;name;born;pay\n1;Ann Müller;31.12.1990;1.234,50\n2;Bob;28.2.1985;-7,25\n",
		"American":           "id,name,born,pay\n1,Ann Müller,12/31/1990,\"$1,234.50\"\n2,Bob,2/28/1985,-$7.25\n",
		"French":             "id;name;born;pay\n1;Ann Müller;31/12/1990;1\u202f234,50 €\n2;Bob;28/02/1985;-7,25 €\n",
		"Swiss":              "id;name;born;pay\n1;Ann Müller;31.12.1990;CHF 1'234.50\n2;Bob;28.02.1985;CHF -7.25\n",
		"accounting":         "id,name,born,pay\n1,Ann Müller,31-Dec-1990,\"1,234.50\"\n2,Bob,28-Feb-1985,(7.25)\n",
		"names of months":    "id,name,born,pay\n1,Ann Müller,\"December 31, 1990\",1234.50\n2,Bob,\"Feb 28, 1985\",-7.25\n",
		"byte-order mark":    "\xef\xbb\xbfid,name,born,pay\n1,Ann Müller,1990-12-31,1234.50\n2,Bob,1985-02-28,-7.25\n",
		"Windows-1252":       "id,name,born,pay\n1,Ann M\xfcller,1990-12-31,1234.50\n2,Bob,1985-02-28,-7.25\n",
		"Excel's first line": "sep=;\nid;name;born;pay\n1;Ann Müller;1990-12-31;1234.50\n2;Bob;1985-02-28;-7.25\n",
		"title and notes": "Staff 2026,,,\n,,,\nid,name,born,pay\n1,Ann Müller,1990-12-31,1234.50\n\n" +
			"2,Bob,1985-02-28,-7.25\n,,,\nSource: payroll,,,\n",
		"units and total":    "id,name,born,pay\n,,,EUR\n1,Ann Müller,1990-12-31,1234.50\n2,Bob,1985-02-28,-7.25\nTotal,,,1227.25\n",
		"separators at ends": "id,name,born,pay,\n1,Ann Müller,1990-12-31,1234.50,\n2,Bob,1985-02-28,-7.25,\n",
		"quotes and spaces": "\"id\", \"name\", \"born\", \"pay\"\n\"1\", \"Ann Müller\", \"1990-12-31\", \"1234.50\"\n" +
			"\"2\", \"Bob\", \"1985-02-28\", \"-7.25\"\n",
		"MySQL's": "id\tname\tborn\tpay\n1\tAnn Müller\t1990-12-31\t1234.50\n2\tBob\t1985-02-28\t-7.25\n" +
			"\\N\t\\N\t\\N\t\\N\n",
	} {
		t.Run(name, func(t *testing.T) {
			columns, rows, _ := read(t, text, Options{})
			require.Equal(t, []string{"id INT", "name VARCHAR(255)", "born DATE", "pay DECIMAL(18,2)"}, columns)
			require.Equal(t, want, strings.TrimSuffix(rows, "\\N\t\\N\t\\N\t\\N\n"))
		})
	}
}

// A value that the whole file leaves ambiguous is rejected, unless an option or another column resolves it.
func TestSurveyAmbiguous(t *testing.T) {
	for _, c := range []struct {
		text string
		o    Options
		rows string // empty: Survey fails
	}{
		{text: "day,n\n03/04/2026,1\n05/06/2026,2\n"},
		{"day,n\n03/04/2026,1\n05/06/2026,2\n", Options{Order: DayFirst}, "2026-04-03\t1\n2026-06-05\t2\n"},
		{"day,n\n03/04/2026,1\n05/06/2026,2\n", Options{Order: MonthFirst}, "2026-03-04\t1\n2026-05-06\t2\n"},
		{"day,until\n03/04/2026,13/04/2026\n", Options{}, "2026-04-03\t2026-04-13\n"},
		{"day,n\n03/03/2026,1\n", Options{}, "2026-03-03\t1\n"},
		{text: "kg;n\n1.234;1\n"},
		{"kg;n\n1.234;1\n", Options{Decimal: '.'}, "1.234\t1\n"},
		{"kg;n\n1.234;1\n", Options{Decimal: ','}, "1234\t1\n"},
		{"kg;price\n1.234;2,50\n", Options{}, "1234\t2.50\n"},
		{"kg\n1.234\n0.5\n", Options{}, "1.234\n0.5\n"},
	} {
		table, err := Survey(context.Background(), []File{inMemory(c.text)}, c.o)
		if c.rows == "" {
			var open *AmbiguousError
			require.ErrorAs(t, err, &open, c.text)
			require.Contains(t, open.Cause, "line 2")
			continue
		}
		require.NoError(t, err, c.text)
		var out bytes.Buffer
		require.NoError(t, table.Write(context.Background(), &out, nil))
		require.Equal(t, c.rows, out.String(), c.text)
	}
}

// A column's type holds all of its values. Identifiers that resemble numbers or dates stay text.
func TestColumnTypes(t *testing.T) {
	for _, c := range []struct{ cells, sqlType, values string }{
		{"1 2 3", "INT", "1 2 3"},
		{"1 3000000000", "BIGINT", "1 3000000000"},
		{"0 18446744073709551615", "BIGINT UNSIGNED", "0 18446744073709551615"},
		{"-1 18446744073709551615", "DECIMAL(20)", "-1 18446744073709551615"},
		{"1.0 2.0 n/a", "INT", `1 2 \N`},
		{"1.5 12.25", "DECIMAL(18,2)", "1.5 12.25"},
		{"1.5E3 2", "INT", "1500 2"},
		{"6.02e99 1", "DOUBLE", "602e97 1"},
		{"007 008", "VARCHAR(255)", "007 008"},
		{"5% 7%", "INT", "5 7"},
		{"5a 7a", "VARCHAR(255)", "5a 7a"},
		{"1.2.3 1.2.4", "VARCHAR(255)", "1.2.3 1.2.4"},
		{"10.0.0.1 10.0.0.2", "VARCHAR(255)", "10.0.0.1 10.0.0.2"},
		{"12:30 08:15:30", "TIME", "12:30:00 08:15:30"},
		{"2026-12-31T12:30:00Z 2026-12-31T12:30:00+02:00", "TIMESTAMP", "2026-12-31_12:30:00+00:00 2026-12-31_10:30:00+00:00"},
		{"2026-12-31T12:30:00.125 2026-12-31", "DATETIME(3)", "2026-12-31_12:30:00.125 2026-12-31"},
		{"2026-02-30 2026-02-01", "VARCHAR(255)", "2026-02-30 2026-02-01"},
		{"TRUE false", "BOOLEAN", "1 0"},
		{"true 1", "VARCHAR(255)", "true 1"},
		{"NA SA", "VARCHAR(255)", "NA SA"},
	} {
		columns, rows, _ := read(t, "x|\n"+strings.ReplaceAll(c.cells, " ", "|\n")+"|\n", Options{Header: WithHeader})
		require.Equal(t, []string{"x " + c.sqlType}, columns, c.cells)
		require.Equal(t, c.values, strings.ReplaceAll(strings.ReplaceAll(strings.TrimSpace(rows), " ", "_"), "\n", " "), c.cells)
	}
}

// Objects may lack keys, order them freely and contain nested values. A JSON string is never read as a number.
func TestSurveyObjects(t *testing.T) {
	for name, text := range map[string]string{
		"lines": `{"id":1,"zip":"012","tags":["a","b"],"at":"2026-12-31T10:00:00"}` + "\n" +
			`{"zip":" ","id":2,"price":1.234,"tags":null}` + "\n",
		"array": `[{"id":1,"zip":"012","tags":[ "a", "b" ],"at":"2026-12-31T10:00:00"},` + "\n" +
			`{"zip":" ","id":2,"price":1.234,"tags":null}]`,
	} {
		t.Run(name, func(t *testing.T) {
			columns, rows, table := read(t, text, Options{})
			require.Equal(t, []string{"id INT", "zip VARCHAR(255)", "tags JSON", "at DATETIME", "price DECIMAL(18,3)"}, columns)
			require.Equal(t, "1\t012\t[\"a\",\"b\"]\t2026-12-31 10:00:00\t\\N\n2\t \t\\N\t\\N\t1.234\n", rows)
			require.True(t, table.Columns[0].Key)
		})
	}
	_, err := Survey(context.Background(), []File{inMemory(`{"a":1}` + "\n" + `{"a":`)}, Options{})
	require.ErrorContains(t, err, "object 2")
}

// Head returns the first rows as they will be loaded. A column that is changed to text shows the original cells.
func TestHead(t *testing.T) {
	_, _, table := read(t, "n;s\n1.234,5;a\\b\n2,5;\n3,5;c\n", Options{})
	shown := func(table *Table) (out []string) {
		rows, err := table.Head(context.Background(), 2)
		require.NoError(t, err)
		for _, row := range rows {
			for _, v := range row {
				if v == nil {
					out = append(out, "NULL")
				} else {
					out = append(out, *v)
				}
			}
		}
		return out
	}
	require.Equal(t, []string{"1234.5", `a\b`, "2.5", "NULL"}, shown(table))
	table, err := table.With([]Column{{Name: "n", Type: "varchar(9)"}, {Name: "s", Type: "TEXT"}})
	require.NoError(t, err)
	require.Equal(t, []string{"1.234,5", `a\b`, "2,5", "NULL"}, shown(table))
}

// With an existing target table, every record is a row. Cells map to columns by position, or by name if the header names the
// table's columns. Text is loaded verbatim.
func TestTarget(t *testing.T) {
	columns := []TargetColumn{{Name: "id", Type: "int"}, {Name: "name", Type: "text"}, {Name: "price", Type: "double"}}
	for _, c := range []struct {
		file string
		skip int
		rows string
	}{
		{"1,Total ,1.234\n2,\"\",\nTotal,007,2\n", 0, "1\tTotal \t1.234\n2\t\t\\N\nTotal\t007\t2\n"},
		{"Name,PRICE,id\nAnn,1.5,1\n", 0, "Ann\t1.5\t1\n"},
		{"Name,PRICE,id\nAnn,1.5,1\n", 1, "Ann\t1.5\t1\n"},
		{"a,b,c\n1,x\\N,2\n3,\\N,\\N\n", 1, "1\tx\\\\N\t2\n3\t\\N\t\\N\n"},
		{"+1,\"a\\nb\",1E3\n", 0, "1\ta\\nb\t1000\n"},
		{`1,"{""a"":""\n""}",2`, 0, "1\t{\"a\":\"\\\\n\"}\t2\n"},
		{"1,C:\\new,\"101,102,103\"\n", 0, "1\tC:\\\\new\t101102103\n"},
		{"1,\"\",1\n2,,2\n", 0, "1\t\t1\n2\t\\N\t2\n"},
		{"1;01.02.2026;3,5\n\n", 0, "1\t01.02.2026\t3.5\n"},
	} {
		_, rows, _ := read(t, c.file, Options{Target: &Target{Columns: columns}, Skip: c.skip})
		require.Equal(t, c.rows, rows, c.file)
	}
	_, err := Survey(context.Background(), []File{inMemory("1,a,2,more\n")}, Options{Target: &Target{Columns: columns}})
	require.ErrorContains(t, err, "line 1 has 4 cells, but there are 3 columns")
}
