package tabular

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/japanese"
)

// summary surveys a text and returns its names and rows, with bars between values and semicolons between rows, and its warnings.
func summary(t *testing.T, text string, o Options) (cells, warnings string) {
	t.Helper()
	_, rows, table := read(t, text, o)
	var names []string
	for _, c := range table.Columns {
		names = append(names, c.Name)
	}
	if len(rows) > 0 && hasByteOrderMark([]byte(rows[1:])) {
		rows = strings.TrimPrefix(rows, `\`)
	}
	rows = strings.NewReplacer("\\\t", `\t`, "\t", "|", "\n", ";", `\N`, "NULL", `\\`, `\`).Replace(strings.TrimSuffix(rows, "\n"))
	return strings.Join(names, "|") + ": " + rows, strings.Join(table.Warnings(), "\n")
}

func with(t *testing.T, pairs ...string) (o Options) {
	for i := 0; i < len(pairs); i += 2 {
		require.NoError(t, o.Set(pairs[i], pairs[i+1]))
	}
	return o
}

type lossCase struct {
	text    string
	o       Options
	cells   string
	warning string // empty if there must be none
}

func checkCases(t *testing.T, cases map[string]lossCase) {
	for name, c := range cases {
		t.Run(name, func(t *testing.T) {
			cells, warnings := summary(t, c.text, c.o)
			require.Equal(t, c.cells, cells)
			if require.Contains(t, warnings, c.warning); c.warning == "" {
				require.Empty(t, warnings)
			}
		})
	}
}

// An infinity becomes NULL only in a type that the user has named for its column.
func TestInfinityIsRefused(t *testing.T) {
	const text = `{"a":1.5}{"a":-Infinity}`
	for _, o := range []Options{{}, {Existing: map[string]string{"a": "DOUBLE"}}} {
		table, err := Survey(t.Context(), []File{inMemory(text)}, o)
		require.NoError(t, err)
		require.ErrorIs(t, table.Write(t.Context(), new(strings.Builder), nil), errInfinite)
	}
	checkCases(t, map[string]lossCase{
		"number": {text: text, o: with(t, "type", "a=DOUBLE"), cells: "a: 1.5;NULL", warning: "such as -Infinity"},
		"text":   {text: text, o: with(t, "type", "a=TEXT"), cells: "a: 1.5;-Infinity"},
	})
}

func TestWeatherTables(t *testing.T) {
	checkCases(t, map[string]lossCase{
		"dashes": {text: "day,sun\n1,---\n2,4.5\n", cells: "day|sun: 1|NULL;2|4.5", warning: "such as ---"},
		"units":  {text: "day,low\n,degC\n1,3.5\n2,4.5\n", cells: "day|low: 1|3.5;2|4.5", warning: "has units"},
	})
}

// A column without values does not decide whether the first record is a header.
func TestHeaderAboveEmptyColumns(t *testing.T) {
	checkCases(t, map[string]lossCase{
		"last year":       {text: "port,2023,2024,2025\nN,5,7,\nS,6,9,\n", cells: "port|2023|2024|2025: N|5|7|NULL;S|6|9|NULL"},
		"first year":      {text: "port,1990,2005\nN,,7\nS,,9\n", cells: "port|1990|2005: N|NULL|7;S|NULL|9"},
		"falling years":   {text: "port,2025,2024\nN,,7\nS,,9\n", cells: "port|2025|2024: N|NULL|7;S|NULL|9"},
		"all years":       {text: "port,2024,2025\nN,,\nS,,\n", cells: "port|2024|2025: N|NULL|NULL;S|NULL|NULL"},
		"marks":           {text: "port,2024,2025\nN,5,-\nS,6,-\n", cells: "port|2024|2025: N|5|-;S|6|-"},
		"months":          {text: "port,2024-01,2024-02\nN,5,\nS,6,\n", cells: "port|2024-01|2024-02: N|5|NULL;S|6|NULL"},
		"days":            {text: "port,2024-01-30,2024-01-31\nN,5,\n", cells: "port|2024-01-30|2024-01-31: N|5|NULL"},
		"value like year": {text: "port,2024,2025\nN,5,1987\nS,6,9\n", cells: "port|2024|2025: N|5|1987;S|6|9"},
		"row with years":  {text: "Ann,1990,2010\nBob,1985,\n", cells: "c1|c2|c3: Ann|1990|2010;Bob|1985|NULL"},
		"row with number": {text: "Ann,5\nBob,\n", cells: "c1|c2: Ann|5;Bob|NULL"},
	})
	_, err := Survey(t.Context(), []File{inMemory("Ann,1990\nBob,\n")}, Options{})
	require.ErrorContains(t, err, "can be a header or a row")
}

func TestHeaders(t *testing.T) {
	long := strings.Repeat("x", 70)
	checkCases(t, map[string]lossCase{
		"name with a number":   {text: "shop,2024 Sales\nNorth,5\n", cells: "shop|2024 Sales: North|5"},
		"dates as names":       {text: "shop,2024-01-31\nNorth,5\n", cells: "shop|2024-01-31: North|5"},
		"months as names":      {text: "shop,2024-01,2024-02\nNorth,5,6\n", cells: "shop|2024-01|2024-02: North|5|6"},
		"years as names":       {text: "shop,2024,2025\nNorth,5,6\n", cells: "shop|2024|2025: North|5|6"},
		"years as values":      {text: "Ann,1990\nBob,1985\n", cells: "c1|c2: Ann|1990;Bob|1985"},
		"series as names":      {text: "id,10,20,30\n1,5,9,2\n", cells: "id|10|20|30: 1|5|9|2"},
		"index":                {text: ",name,year\nr1,fern,1992\nr2,moss,1993\n", cells: "c1|name|year: r1|fern|1992;r2|moss|1993"},
		"index and one column": {text: "\"\",\"x\"\n\"1\",a\n\"2\",b\n", cells: "c1|x: 1|a;2|b"},
		"index and numbers":    {text: ",0,1\n0,1.5,7\n1,2.5,9\n", cells: "c1|0|1: 0|1.5|7;1|2.5|9"},
		"name like a comment":  {text: "# of items,price\n1,2\n", cells: "# of items|price: 1|2"},
		"addresses, no header": {text: "a,10.0.0.1\nb,10.0.0.2\n", cells: "c1|c2: a|10.0.0.1;b|10.0.0.2"},
		"names like JSON":      {text: "[id],[name]\n1,a\n", cells: "[id]|[name]: 1|a"},
		"text below the header": {
			text: "a,b\n,unknown\n1,2\n3,4\n5,6\n", cells: "a|b: NULL|unknown;1|2;3|4;5|6", warning: "unknown in line 2",
		},
		"title":              {text: "Staff\nid,name\n1,a\n", cells: "id|name: 1|a", warning: "line 1 is above the table"},
		"metadata":           {text: "From,Ann\nTo,Bob\n\na,b,c\n1,2,3\n", cells: "a|b|c: 1|2|3", warning: "left out: To | Bob"},
		"labelled lines":     {text: "To:;x\nOn:;y\n\na;b\n1;2\n", cells: "a|b: 1|2", warning: "left out: To: | x"},
		"missing, no header": {text: "Ann,n/a\nBob,5\n", cells: "c1|c2: Ann|NULL;Bob|5", warning: "became NULL"},
		"units":              {text: "a,b\nkg,[m]\n1,2\n", cells: "a|b: 1|2", warning: "line 2 has units"},
		"skipped rows":       {"x\na,b\nc,d\n", with(t, "skip-rows", "1"), "a|b: c|d", ""},
		"equal names":        {text: "a,A,a,a_2\n1,2,3,4\n", cells: "a|A_3|a_4|a_2: 1|2|3|4", warning: "column 3 is named a_4"},
		"name of an unnamed": {text: ",c1\n1,2\n", cells: "c1_2|c1: 1|2"},
		"long names": {
			text: long + "1," + long + "2\n1,2\n", warning: "has another name",
			cells: long[:31] + "…" + long[:31] + "1|" + long[:31] + "…" + long[:31] + "2: 1|2",
		},
	})
}

func TestRows(t *testing.T) {
	const sums = "a,b\nx,1.5\ny,2.5\nTotal,4.0\n"
	checkCases(t, map[string]lossCase{
		"sum":             {text: sums, cells: "a|b: x|1.5;y|2.5", warning: "line 4 is the sum"},
		"sum is kept":     {sums, Options{KeepRows: true}, "a|b: x|1.5;y|2.5;Total|4.0", ""},
		"no sum":          {text: "a,b\nx,1\ny,2\nTotal,4\n", cells: "a|b: x|1;y|2;Total|4", warning: "is not the sum"},
		"one of two sums": {text: "a,b,c\nx,1,5\ny,2,5\nTotal,3,7\n", cells: "a|b|c: x|1|5;y|2|5;Total|3|7", warning: "is not the sum"},
		"subtotal":        {text: "a,b\nx,1\ny,2\nSum,3\nz,4\n", cells: "a|b: x|1;y|2;Sum|3;z|4"},
		"note":            {text: "a,b\n1,2\n,\nSource: x, y\n", cells: "a|b: 1|2", warning: "line 4 is a note"},
		"short last row": {
			text: "a,b\nx,1\ny\n", cells: "a|b: x|1;y|NULL", warning: "fewer cells than columns in 1 row, first in line 3",
		},
		"wider rows":       {"a,b\n1,2\n3,4,5\n", Options{KeepRows: true}, "a|b|c3: 1|2|NULL;3|4|5", ""},
		"rows of NULLs":    {text: "a,b\n,\n1,2\n,\n", cells: "a|b: NULL|NULL;1|2;NULL|NULL", warning: "2 rows without values"},
		"empty sheet rows": {text: "a,b\r\n1,2\r\n,\r\n", cells: "a|b: 1|2", warning: "left out 1 row without values"},
		"NULL in a column": {text: "a\nx\n\ny;z\n", cells: "a: x;NULL;y;z", warning: "1 row without values"},
		"carriage returns": {text: "a,b\r1,\"x\ny\"\r2,z\r\n3,w\n", cells: `a|b: 1|x\ny;2|z;3|w`},
		"decimal commas": {text: "a;b\n" + strings.Repeat("1,5;2,5\n", 3), cells: "a|b: 1.5|2.5;1.5|2.5;1.5|2.5",
			warning: "as 1.5"},
		"quoted and spaces": {text: "a,b\n1,\"\"\n2,\n3,\" x \"\n", cells: "a|b: 1|;2|NULL;3| x "},
		"padding":           {text: "a,b\n1, x\n", cells: "a|b: 1|x", warning: "removed the spaces around 1 value"},
		"all text":          {"a,b\n1.50, x\n", Options{AllText: true}, "a|b: 1.50| x", ""},
		"quote in a cell": {text: "a,b\n\"Hi\" she said,1\n\"a \"big\" one\",2\n", cells: `a|b: "Hi" she said|1;a "big" one|2`,
			warning: "lost its outer quotes"},
		"quotes in tabs":  {text: "a\tb\n\"x\t1\ny\t2\n", cells: `a|b: "x|1;y|2`, warning: "quotes are read as part of the values"},
		"paths":           {text: "a\tb\n1\tC:\\new\\table\n", cells: `a|b: 1|C:\new\table`},
		"relative paths":  {text: "a\tb\n1\tdocs\\new\\bin\n", cells: `a|b: 1|docs\new\bin`},
		"row like a note": {text: "a,b\nx,1\n* y,\n", cells: "a|b: x|1;* y|NULL"},
		"list or decimal": {text: "a\n\"10,20\"\n", cells: "a: 10.20", warning: "10,20 in line 2 is read as 10.20"},
		"network paths":   {text: "a\tb\n1\t\\\\nas\\temp\n", cells: `a|b: 1|\\nas\temp`},
		"escaped quotes":  {text: "a,b\n\"\\\"x\\\" y\",C:\\new\n", cells: `a|b: "x" y|C:\new`, warning: "read as a quote"},
		"doubled quotes":  {text: "a,b\n\"x\"\"\\n\",\\N\n,y\n", cells: `a|b: x"\n|NULL;NULL|y`, warning: `\N is read as NULL`},
		"paths and NULL":  {text: "a,b\n\\N,x\\dir\n1,\\N\n", cells: `a|b: NULL|x\dir;1|NULL`, warning: `\N is read as NULL`},
		"batch": {
			text: "a\tb\n1\t\n2\tNULL\n3\t \"x\\ty\r\n", cells: "a|b: 1|;2|NULL;3| \"x\\ty\\r", warning: "read as escapes",
		},
		"INTO OUTFILE": {"1\tx\\\ny\\\tz\n2\t\\N\n", with(t, "dialect", "escaped"), `c1|c2: 1|x\ny\tz;2|NULL`, ""},
	})
}

func TestJSON(t *testing.T) {
	checkCases(t, map[string]lossCase{
		"two arrays":      {text: `[{"a":1}] [{"a":2}]`, cells: "a: 1;2"},
		"not finite":      {text: `{"a":1.5}{"a":NaN}`, cells: "a: 1.5;NULL", warning: "1 value such as NaN"},
		"nested infinity": {text: `{"a":[NaN,-Infinity]}`, cells: "a: [NaN,-Infinity]", warning: "only a text column keeps"},
		"nested NaN":      {text: `{"a":[NaN,"NaN"]}`, cells: `a: [null,"NaN"]`, warning: "within a nested value"},
		"repeated keys":   {text: `{"a":1,"A":2,"a":3}`, cells: "a|A_2|a_3: 1|2|3", warning: "more than once"},
		"nested digits": {
			text: `{"a":[0.12345678901234567890123]}`, cells: "a: [0.12345678901234567890123]", warning: "only a text column keeps",
		},
		"strings":     {text: `{"a":"\u0000N","b":"1"}{"a":"","b":"2"}`, cells: `a|b: \0N|1;|2`},
		"arrays":      {`[["a","b"],[1,"x"],[2,null,3]]`, with(t, "header", "yes"), "a|b|c3: 1|x|NULL;2|NULL|3", ""},
		"array lines": {"[1,\"x\"]\n[2,\"y\"]\n", with(t, "header", "no"), "c1|c2: 1|x;2|y", ""},
	})
}

// A column is text if a conversion would lose something, and a finding reports every value that changes its meaning.
func TestConversionsLoseNothing(t *testing.T) {
	for _, c := range []struct{ cells, sqlType, values, warning string }{
		{"1.2.10 3.10.12", "", "", "not printed like a date"},
		{"20-11-45 12-10-11", "", "", "not printed like a date"},
		{"9.99 19.9 5 12.50", "DECIMAL(18,2)", "9.99 19.9 5 12.50", "trailing zeros"},
		{"1 1.1 1.10", "", "", "1.1 and 1.10 differ"},
		{"3.9 3.10", "", "", "1.1 and 1.10 differ"},
		{"192.168.100.200 10.100.100.100", "", "", "lose its separators"},
		{"101,102,103 104", "", "", "lose its separators"},
		{"555_123_456 555_123_457", "", "", "lose its separators"},
		{"1.100.200 2.100.300", "", "", "lose its separators"},
		{"+12025550101 +12025550102", "", "", "plus sign"},
		{"1E20 2E5", "", "", "lose its exponent"},
		{"(1) (2)", "", "", "lose its parentheses"},
		{"TOP10 TOP20", "", "", ""},
		{"12_Main 14_Main", "", "", ""},
		{"1_2_2026 1_3_2026", "", "", ""},
		{"1.5 3e400", "", "", "no numeric type"},
		{"2026-01-01T10:00:00.123456789", "", "", "more precise"},
		{"2026-01-01T10:00:00Z 2026-01-01T10:00:00", "", "", "only some"},
		{"007 8", "", "", "leading zeros"},
		{"1.234 1.101 1,5", "", "", "lose its separators"},
		{"3,1 3,10 4", "", "", "1.1 and 1.10 differ"},
		{"250.00 250.0 250", "DECIMAL(18,2)", "250.00 250.0 250", "trailing zeros"},
		{"3:45 12:10", "TIME", "03:45:00 12:10:00", "in hours and minutes"},
		{"36:00:00 -01:30:00", "TIME", "36:00:00 -01:30:00", ""},
		{"+5 -3", "INT", "5 -3", ""},
		{"1,234,567 101,102,103", "INT", "1234567 101102103", ""},
		{"1e20 1.5e-40", "DOUBLE", "100000000000000000000 15e-41", ""},
		{"1.0 2.0", "DECIMAL(18,1)", "1.0 2.0", ""},
		{strings.Repeat("123456789", 5), "DECIMAL(45)", strings.Repeat("123456789", 5), ""},
		{"51.507 48.857", "DECIMAL(18,3)", "51.507 48.857", ""},
		{"5_kg 7_kg", "INT", "5 7", "without their unit kg"},
		{"6/17/47 1/20/29", "DATE", "1947-06-17 2029-01-20", "6/17/47 in line 2 is read as 1947-06-17"},
		{"1965-03-01T10:00:00Z", "DATETIME", "1965-03-01_10:00:00", "DATETIME in UTC"},
		{"2026-03-01T10:00:00+02:00", "TIMESTAMP", "2026-03-01_08:00:00+00:00", "converted to UTC"},
	} {
		file := "x\n"
		for cell := range strings.FieldsSeq(c.cells) {
			file += `"` + strings.ReplaceAll(cell, "_", " ") + "\"\n"
		}
		if c.sqlType == "" {
			c.sqlType, c.values = "VARCHAR(255)", c.cells
		}
		columns, rows, table := read(t, file, Options{})
		require.Equal(t, []string{"x " + c.sqlType}, columns, c.cells)
		require.Equal(t, c.values, strings.NewReplacer(" ", "_", "\n", " ").Replace(strings.TrimSpace(rows)), c.cells)
		require.Contains(t, strings.Join(table.Warnings(), "\n"), c.warning, c.cells)
	}
}

func TestRequestedTypes(t *testing.T) {
	checkCases(t, map[string]lossCase{
		"text":               {"a,b\n1.50,n/a\n2,3\n", with(t, "type", "A=text", "type", "b=CHAR(3)"), "a|b: 1.50|n/a;2|3", ""},
		"number":             {"a\n+1\n2E3\n", with(t, "type", "a=BIGINT"), "a: 1;2000", "plus sign"},
		"rounded":            {"a\n1.25\n", with(t, "type", "a=DECIMAL(5,1)"), "a: 1.3", "rounded to fit DECIMAL(5,1)"},
		"date":               {"a\n2026-01-02 10:00\n", with(t, "type", "a=DATE"), "a: 2026-01-02", "times of day are dropped"},
		"bits":               {"a\n65\n", with(t, "type", "a=BIT(8)"), "a: A", ""},
		"zeros":              {"a\n007\n01.5\n", with(t, "type", "a=INT"), "a: 7;2", "rounded to fit INT"},
		"year":               {"a\n0\n26\n", with(t, "type", "a=YEAR"), "a: 0000;2026", "stand for 1970 to 2069"},
		"number in a string": {`{"a":"1.5"}`, with(t, "type", "a=INT"), "a: 2", "rounded to fit INT"},
		"JSON number":        {"a\n9007199254740993.5\n", with(t, "type", "a=JSON"), "a: 9007199254740993.5", "not keep all digits"},
		"compact date":       {"a\n20260102\n", with(t, "type", "a=DATE"), "a: 20260102", "by the rules of SQL"},
		"hexadecimal":        {"a\n0x6162\n", with(t, "type", "a=BLOB"), "a: ab", "read as hexadecimal"},
		"JSON strings":       {`{"a":"12"}{"a":12}{"a":""}`, with(t, "type", "a=JSON"), `a: "12";12;""`, ""},
		"JSON digits": {
			"a\n[1.00000000000000000001]\n", with(t, "type", "a=JSON"), "a: [1.00000000000000000001]", "not keep all digits",
		},
		"first year": {"a\n6/17/47\n", with(t, "first-year", "1950"), "a: 2047-06-17", "is read as 2047-06-17"},
		"year first": {"a\n24-01-15\n", with(t, "date-order", "ymd", "first-year", "2000"), "a: 2024-01-15", "as 2024-01-15"},
	})
	_, err := Survey(t.Context(), []File{inMemory("a\n1\n")}, with(t, "type", "b=TEXT"))
	require.ErrorContains(t, err, "there is no column b")
	_, err = Survey(t.Context(), []File{inMemory("1,2\n3,4\n")}, Options{Existing: map[string]string{"a": "int", "b": "int"}})
	require.ErrorContains(t, err, "column 1 has no name")
	_, err = Survey(t.Context(), []File{inMemory("a\n10:11:12\n")}, with(t, "type", "a=DATETIME"))
	require.ErrorContains(t, err, "a time without a date")
	_, err = Survey(t.Context(), []File{inMemory("a\n45123\n")}, with(t, "type", "a=DATE"))
	require.ErrorContains(t, err, "45123 in line 2 is not a valid DATE")
}

func TestRefusals(t *testing.T) {
	for text, want := range map[string]string{
		"a,b\n1,2\n5,6,7\n8,9,10\n11,12,13\n":                "line 3 has 3 cells",
		"a,b\nx,y\np,q,r\ns,t,u\nv,w,z\n":                    "line 3 has 3 cells",
		"a\tb\nx\t1\t2\ny\t3\t4\n":                           "line 2 has 3 cells",
		"title\nSalt, coarse\nPepper, black\nSugar, brown\n": "line 2 has 2 cells",
		"a,b,c\n1,\"x,2\n3,\"y\",4\n":                        "line 2: a quote is not closed",
		"a,b,c\n1,\"x,2\n3,y,4\n5,z\",6\n":                   "lines 2 to 4 are one row only if",
		"1,unknown,5\n2,7,6\n3,8,9\n":                        "--header yes or --header no decides",
		"a,b,c\n13/01/2026,01/13/2026,01/02/2026\n":          "in column c can be",
		`[["a"],[1]]`:                "not JSON objects",
		`[{"a":1}] x`:                "object 2",
		`[{"a":1},`:                  "unexpected end of file",
		`{"a":nul}`:                  "invalid character",
		"\xef\xbb\xbfa\nM\xfcller\n": "line 2 is not valid UTF-8",
		"\xd0\xcf\x11\xe0\xa1\xb1":   "Excel 97",
		"\x1f\x8b\x08\x00\x00\x00\x00\x00\x00\x03\x4b\xe4\x32": "truncated",
	} {
		_, err := Survey(t.Context(), []File{inMemory(text)}, Options{})
		require.ErrorContains(t, err, want, "%q", text)
	}
}

// Western European words are read as Windows-1252. Other single-byte encodings are ambiguous, and the question offers the right
// word.
func TestSingleByteEncodings(t *testing.T) {
	const western = "Müller Größe Straße São ação Peña forêt cœur Århus København città perché ¿qué? 25°C m² £5 don’t “x” Nº"
	for word := range strings.FieldsSeq(western) {
		cells, _ := summary(t, encoded(charmap.Windows1252, "a\nx "+word+"\n"), Options{})
		require.Equal(t, "a: x "+word, cells)
	}
	for e, words := range map[encoding.Encoding]string{
		charmap.Windows1250: "Łódź Gdańsk Wrocław Częstochowa Dvořák Plzeň Győr Bacău Petrović Braşov",
		charmap.ISO8859_2:   "Śląsk", charmap.Windows1254: "İstanbul Muğla Eskişehir", charmap.Windows1251: "Москва",
		charmap.Macintosh: "Müller café España María Córdoba Köln", charmap.CodePage850: "Müller Köln",
	} {
		for word := range strings.FieldsSeq(words) {
			_, err := Survey(t.Context(), []File{inMemory(encoded(e, "a\n"+word+"\n"))}, Options{})
			require.ErrorAs(t, err, new(*AmbiguousError), word)
			require.ErrorContains(t, err, word)
		}
	}
	checkCases(t, map[string]lossCase{
		"invalid bytes": {
			encoded(japanese.ShiftJIS, "a\n東京\n") + "\xfd\n", with(t, "encoding", "shift_jis"), "a: 東京;\ufffd",
			"not valid shift_jis, in 1 row, first in line 3",
		},
		"binary": {"a\n\xff\n", with(t, "encoding", "utf-8"), "a: \xff", "binary strings"},
	})
}
