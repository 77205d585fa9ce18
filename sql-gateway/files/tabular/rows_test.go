package tabular

import (
	"encoding/csv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestComments(t *testing.T) {
	checkCases(t, map[string]lossCase{
		"between rows": {text: "a,b\n# one\n1,2\n#two\n3,4\n// end\n", cells: "a|b: 1|2;3|4", warning: "3 comment lines"},
		"with commas":  {text: "a,b\n1,2\n# x, y, z\n3,4\n", cells: "a|b: 1|2;3|4", warning: "1 comment line"},
		"like a row":   {text: "a,b\nx,2\n# of users,few\ny,4\n", cells: "a|b: x|2;# of users|few;y|4", warning: "--comment '#'"},
		"short row":    {text: "a,b\nx,2\n#Alive\ny,4\n", cells: "a|b: x|2;#Alive|NULL;y|4", warning: "fewer cells"},
		"many titles":  {text: strings.Repeat("# x, y\n", 50) + "a,b\n1,2\n", cells: "a|b: 1|2", warning: "further lines"},
		"indented":     {text: "a,b\n1,2\n  # x\n3,4\n", cells: "a|b: 1|2;3|4", warning: "1 comment line"},
		"with a quote": {text: "a,b\n# x, \"y\n1,\"z\"\n", cells: "a|b: 1|z", warning: "1 comment line"},
		"many":         {text: strings.Repeat("# x, y\n", 12000) + "a;b\n1;2\n", cells: "a|b: 1|2", warning: "12000 comment lines"},
		"one column":   {text: "a\n1\n# x\n2\n", cells: "a: 1;# x;2", warning: "--comment"},
		"values":       {text: "a,b\n#fff,1\n# of days,2\nred,3\n", cells: "a|b: #fff|1;# of days|2;red|3", warning: "--comment"},
		"divided":      {text: "# x\na,b,c\nu,v,w\n#@u,v\nx,y,z\n", cells: "a|b|c: u|v|w;x|y|z", warning: "2 comment lines"},
		"colors":       {text: "# x\na,b\n#fff\n#eee,y\nred,z\n", cells: "a|b: #fff|NULL;#eee|y;red|z", warning: "kept 2 rows"},
		"tags":         {text: "a\n#x\ny\n", cells: "a: #x;y"},
		"prefix":       {"% x\na,b\n%y,\"z\nv,w\n", with(t, "comment", "%"), "a|b: v|w", "2 comment lines"},
		"kept":         {"a,b\n# x\ny,2\n", Options{KeepRows: true}, "a|b: # x|NULL;y|2", "fewer cells"},
		"JSON":         {"// x\n[\n// y\n{\"a\":1}]", with(t, "comment", "//"), "a: 1", "2 comment lines"},
	})
}

func TestLongSeparators(t *testing.T) {
	checkCases(t, map[string]lossCase{
		"detected": {text: "1::a: b::x|y\n2::c::z|w\n", cells: "c1|c2|c3: 1|a: b|x|y;2|c|z|w", warning: "bars would divide"},
		"names":    {text: "a\nx::y::z\nu::v::w\nu::v::x\n", cells: "a: x::y::z;u::v::w;u::v::x"},
		"in cells": {text: "1,x::y::z\n2,u::v::w\n", cells: "c1|c2: 1|x::y::z;2|u::v::w"},
		"option":   {"a~^b\n\"x~^y\"~^~\n~^^\n", with(t, "separator", "~^"), "a|b: x~^y|~;NULL|^", ""},
	})
	for _, invalid := range []string{"", "ab", `,"`, ", ", "\n", "é", ":::::::::"} {
		require.Error(t, new(Options).Set("separator", invalid), invalid)
	}
}

func TestEmptyColumnWithoutHeader(t *testing.T) {
	checkCases(t, map[string]lossCase{
		"between others": {text: "1,,x\n2,,y\n", cells: "c1|c3: 1|x;2|y", warning: "column c2 has no values and was left out"},
	})
}

func TestRepeatedHeaders(t *testing.T) {
	checkCases(t, map[string]lossCase{
		"numbers":          {text: "a,b\n1,2\na,b\na,b\n3,4\n", cells: "a|b: 1|2;3|4", warning: "2 repeated headers, first in line 3"},
		"byte-order marks": {text: strings.Repeat("\ufeff\"a\",b\r\nx,y\r\n", 2), cells: "a|b: x|y;x|y", warning: "1 repeated header"},
		"units":            {text: strings.Repeat("a,b\nkg,m\n1,2\n3,4\n", 2), cells: "a|b: 1|2;3|4;1|2;3|4", warning: "2 repeated"},
		"one column":       {text: "a\n1\na\n2\n", cells: "a: 1;2", warning: "1 repeated header"},
		"fits text":        {text: "yes,no\nno,no\nyes,no\n", cells: "yes|no: no|no;yes|no", warning: "kept 1 row"},
		"fits numbers":     {"0,1\n1,1\n0,1\n", with(t, "header", "yes"), "0|1: 1|1;0|1", "kept 1 row"},
		"one text":         {text: "word\nx\nword\n", cells: "word: x;word"},
		"no header":        {text: "1,2\n1,2\n", cells: "c1|c2: 1|2;1|2"},
		"kept":             {"a,b\na,b\n", Options{KeepRows: true}, "a|b: a|b", ""},
	})
}

func TestSpaces(t *testing.T) {
	checkCases(t, map[string]lossCase{
		"aligned":       {text: "a    b\nxy   1  \n  \nx    2\n", cells: "a|b: xy|1;x|2"},
		"aligned words": {text: "a    b\nxy   z\nx    w\n", cells: "a b: xy   z;x    w", warning: "--separator spaces"},
		"words, option": {"a    b\nxy   z  \n  \nx    w\n", with(t, "separator", "spaces"), "a|b: xy|z;x|w", ""},
		"right aligned": {text: "  a   b\n  1  20\n100 300\n", cells: "a|b: 1|20;100|300"},
		"single":        {"a b c\nx 1.5 v\ny 2 w\n", with(t, "separator", "spaces"), "a|b|c: x|1.5|v;y|2|w", ""},
		"products": {
			text: "Product model name\niPhone 15 Pro\nPixel 9 XL\n", cells: "Product model name: iPhone 15 Pro;Pixel 9 XL",
			warning: "--separator spaces",
		},
		"syslog": {
			"Jan  5 10:00:01 a cron: up\nJan  5 10:00:02 a sshd: no key\nJan  6 11:00:00 b cron: up\n", with(t, "header", "no"),
			"c1: Jan  5 10:00:01 a cron: up;Jan  5 10:00:02 a sshd: no key;Jan  6 11:00:00 b cron: up", "--separator spaces",
		},
		"wider header": {
			text: "Disk  Size Mounted on\nsda     10 /\nsdb     20 /home\n", cells: "Disk Size Mounted on: sda     10 /;sdb     20 /home",
			warning: "--separator spaces",
		},
		"no header":    {text: "1 2.5\n3 4.5\n", cells: "c1: 1 2.5;3 4.5", warning: "--separator spaces"},
		"thousands":    {text: "net sum\n1 234\n12 500\n", cells: "net sum: 1234;12500", warning: "read as 1234"},
		"codes":        {text: "zip code\n114 55\n211 20\n", cells: "zip code: 114 55;211 20", warning: "--separator spaces"},
		"streets":      {text: "home address\n12 Main\n7 Low\n", cells: "home address: 12 Main;7 Low"},
		"phones":       {text: "030 1234567\n089 7654321\n", cells: "c1: 030 1234567;089 7654321"},
		"within cells": {text: "home town  n\nNew York   1\nOslo, NO   2\n", cells: "home town|n: New York|1;Oslo, NO|2"},
		"quoted":       {text: "\"a\" \"b\"\n\"x y\" \"z\"\n", cells: "a|b: x y|z"},
		"names":        {text: "full name\nAda King\nKurt Weil\n", cells: "full name: Ada King;Kurt Weil"},
		"times":        {text: "seen at\n2026-01-02 10:00:00\n", cells: "seen at: 2026-01-02 10:00:00"},
		"units":        {text: "net weight\n5 kg\n", cells: "net weight: 5", warning: "unit kg"},
		"words":        {text: "a b c\nx y z\n", cells: "a b c: x y z", warning: "--separator spaces"},
		"option":       {"a b\nx y\n", with(t, "separator", "spaces"), "a|b: x|y", ""},
		"each space":   {"a b c\nx  z\n", with(t, "separator", " "), "a|b|c: x|NULL|z", ""},
	})
	_, err := Survey(t.Context(), []File{inMemory("a  b  c\n1  2  3\n4     6\n")}, Options{})
	require.ErrorContains(t, err, "line 3 has 2 cells")
}

// A line with two readings is neither dropped nor rearranged.
func TestDoubtfulLinesFail(t *testing.T) {
	for text, want := range map[string]string{
		"id  city  land\n1   Oslo  Norway\n2         South Africa\n": "line 3 has an empty or misaligned cell",
		"city      n  m\nOslo      1  2\nNew York  3\n":              "line 3 has an empty or misaligned cell",
		"\"a\" \"b\"\n\"1\" 25 180\n\"2\" 30 170\n":                  "as R writes them",
		"a,n\n5 Main,1\n#12, High St,2\n6 Low,3\n":                   "line 3 has 3 cells",
		`{"id":7,"items":[{"s":1}]}`:                                 "--json-path items or --json-path '$'",
	} {
		_, err := Survey(t.Context(), []File{inMemory(text)}, Options{})
		require.ErrorContains(t, err, want, text)
	}
	for text, want := range map[string]string{
		"a,b\n1,x\n2,\"he said \"hi\"\n9,inner\nend\"\n3,z\n": "lines 3 to 5 may be one row",
		"[{\n\"a\":\"1\n},{\n\"a\":2},{\n\"a\":\"3\n}]":       "string is not closed",
		"a,b\n1,\"x\nsaid \"hi\", left\nbye, Ann\"\n2,y\n":    "lines 2 to 4 may be one row",
		"{\"a\":1}\n{\"l\":[\n{\"a\":9}\n]}\n":                "cannot be skipped",
		"\"a\" \"b\"\n\"1\" 30 70\n\"2\" 40 80\n":             "all rows are bad",
		"[[" + strings.Repeat("1,", columnsMax) + "1]]":       "more than 16384 columns",
	} {
		_, err := Survey(t.Context(), []File{inMemory(text)}, Options{SkipBadRows: true, Header: WithHeader})
		require.ErrorContains(t, err, want)
	}
}

// A bad row fails an import, or is left out and listed. It does not affect the rows after it.
func TestRejects(t *testing.T) {
	for _, c := range []struct{ before, bad, after, reason string }{
		{"a,b\n1,x\n", "5,y,z", "\n2,y\n", "has 3 cells"},
		{"a,b\n1,x\n", `5,"y`, "\n2,y\n", "unterminated"},
		{"a,b\r1,x\r", `5,"y`, "\r2,\"y\"\r", "quote is not closed"},
		{"\ufeffa,b\n1,x\n", "5,\xff", "\n2,y\n", "not valid UTF-8"},
		{"\n" + `{"a":1,"b":"x"}` + "\n", `{"a":5,"b":"`, "\n" + `{"a":2,"b":"y"}`, "invalid JSON"},
		{"[\n" + `{"a":1,"b":"x"},` + "\n", "null", `,{"a":2,"b":"y"}]`, "not a JSON object"},
	} {
		text := c.before + c.bad + c.after
		_, err := Survey(t.Context(), []File{inMemory(text)}, Options{})
		require.Error(t, err, text)
		_, rows, table := read(t, text, Options{SkipBadRows: true})
		require.Equal(t, "1\tx\n2\ty\n", rows, text)
		require.EqualValues(t, 2, table.Rows)
		var out strings.Builder
		require.NoError(t, table.WriteRejects(t.Context(), &out))
		listed, err := csv.NewReader(strings.NewReader(out.String())).ReadAll()
		require.NoError(t, err)
		require.Equal(t, [][]string{{"people.csv", "3", listed[1][2], c.bad}}, listed[1:])
		require.Contains(t, listed[1][2], c.reason)
	}
	typed := with(t, "type", "a=INT", "type", "b=DATE")
	decimals, monthFirst := with(t, "type", "a=DOUBLE"), with(t, "type", "b=DATE", "date-order", "mdy")
	typed.SkipBadRows, decimals.SkipBadRows, monthFirst.SkipBadRows = true, true, true
	_, err := Survey(t.Context(), []File{inMemory("a,b\n1,12/31/2026\n2,30/12/2026\n")}, typed)
	assert.ErrorContains(t, err, "--date-order dmy or --date-order mdy decides")
	checkCases(t, map[string]lossCase{
		"short":           {"a,b\n1,2\ncut\n\n3,4\n", Options{SkipBadRows: true}, "a|b: 1|2;3|4", "1 bad row, first in line 3: cut"},
		"chained quotes":  {"a,b\n1,2\n" + strings.Repeat("3\",\"x\n", 20000), Options{SkipBadRows: true}, "a|b: 1|2", "20000 bad rows"},
		"open strings":    {"[\n{\"a\":\"x},\n{\"a\":\"y\"},\n{\"a\":\"z}\n]", Options{SkipBadRows: true}, "a: y", "2 bad rows"},
		"second notation": {"a,b\n\"2,5\",\n1.5,\n7,\n3.25,\n", decimals, "a|b: 1.5|NULL;7|NULL;3.25|NULL", "1 bad row, first in line 2"},
		"second unit":     {"a,b\n1 kg,\n2 g,\n3 kg,\n", decimals, "a|b: 1|NULL;3|NULL", "1 bad row, first in line 3"},
		"second order": {
			"a,b\n1,12/31/2026\n2,30/12/2026\n3,29/12/2026\n4,01/02/2026\n", typed,
			"a|b: 2|2026-12-30;3|2026-12-29;4|2026-02-01", "1 bad row",
		},
		"chosen order": {"a,b\n1,12/31/2026\n2,30/12/2026\n3,29/12/2026\n", monthFirst, "a|b: 1|2026-12-31", "2 bad rows"},
		"zero date":    {"a,b\n1,2026-12-31\n2,0000-00-00\n", typed, "a|b: 1|2026-12-31;2|0000-00-00", "rules of SQL"},
		"one line": {
			"{\"a\":1}{\"a\":2}, {\"a\":3}\n{\"a\":4},\n{\"a\":5} {\"a\":\n{\"a\":6}\n", Options{SkipBadRows: true},
			"a: 1;2;3;4;6", "1 bad row",
		},
		"types": {"a,b\n1,2026-02-01\nx,2026-02-02\n3,2026-02-30\n4,\n", typed, "a|b: 1|2026-02-01;4|NULL", "2 bad rows"},
	})
}

func TestJSONDocuments(t *testing.T) {
	const two = `{"x":[{"a":1}],"y":{"z":[{"a":2}]}}`
	checkCases(t, map[string]lossCase{
		"by columns":      {text: `{"a":{"0":"x","1":null},"b":{"0":1,"1":2}}`, cells: "a|b: x|1;NULL|2", warning: "data frame"},
		"labels":          {text: `{"a":{"5":1,"7":2},"b":{"5":3,"7":4}}`, cells: "index|a|b: 5|1|3;7|2|4", warning: "data frame"},
		"no frame":        {text: `{"a":{"p":1},"b":{"p":3}}`, cells: `a|b: {"p":1}|{"p":3}`},
		"by index":        {text: `{"0":{"a":1,"b":2},"1":{"a":3,"b":4}}`, cells: "a|b: 1|2;3|4", warning: "data frame"},
		"array":           {text: `{"d":{"results":[{"a":1},{"a":2}]}}`, cells: "a: 1;2", warning: "array d.results"},
		"path":            {two + two, with(t, "json-path", "$.y.z"), "a: 2;2", ""},
		"arrays":          {`{"data":[[1,2]]}`, with(t, "json-path", "data", "header", "no"), "c1|c2: 1|2", ""},
		"root":            {`{"a":[{"b":1}]}`, with(t, "json-path", "$"), `a: [{"b":1}]`, ""},
		"existing column": {`{"a":[{"b":1}]}`, existing("json"), `a: [{"b":1}]`, ""},
		"two rows":        {text: `{"a":[{"b":1}]} {"a":[]}`, cells: `a: [{"b":1}];[]`},
		"one row":         {text: `{"a":{"x":1},"b":{"y":2}}`, cells: `a|b: {"x":1}|{"y":2}`},
	})
	for text, want := range map[string]string{
		two: "--json-path x or --json-path y.z", `{"x":[{"a":1}`: "unexpected end",
		"// x\n[{\"a\":1}]": "JSON", "/* x\ny */\n{\"a\":1}": "JSON", "[\n// x\n{\"a\":1}]": "JSON",
	} {
		_, err := Survey(t.Context(), []File{inMemory(text)}, Options{})
		require.ErrorContains(t, err, want, text)
	}
	_, err := Survey(t.Context(), []File{inMemory(two)}, with(t, "json-path", "y"))
	require.ErrorContains(t, err, "no JSON array at y")
	_, err = Survey(t.Context(), []File{inMemory(`{"a.b":[{"x":1}],"a":{"b":[{"x":2}]}}`)}, with(t, "json-path", "a.b"))
	require.ErrorContains(t, err, "several JSON arrays at a.b")
}
