package tabular

import "testing"

// textRow returns a row of a sheet with the given strings.
func textRow(values ...string) string {
	row := "<row>"
	for _, v := range values {
		row += `<c t="inlineStr"><is><t xml:space="preserve">` + v + "</t></is></c>"
	}
	return row + "</row>"
}

func TestEmptyRows(t *testing.T) {
	keep := Options{KeepRows: true, Header: WithHeader}
	widening := sheetOf(t, textRow("a")+textRow("x")+textRow()+textRow("y", "z"))
	gap := sheetOf(t, textRow("a", "b")+textRow("v", "w")+textRow()+textRow("x", "y"))
	checkCases(t, map[string]lossCase{
		"before a wider row":  {"a\nx\n\ny,5\n", keep, "a|c2: x|NULL;NULL|NULL;y|5", "1 row without values"},
		"around a wider row":  {"a\n\ny,5\n\nx\n", keep, "a|c2: NULL|NULL;y|5;NULL|NULL;x|NULL", "2 rows without values"},
		"sheet that widens":   {widening, keep, "a|c2: x|NULL;NULL|NULL;y|z", "1 row without values"},
		"kept in a sheet":     {gap, keep, "a|b: v|w;NULL|NULL;x|y", "1 row without values, first in row 3"},
		"left out of a sheet": {gap, Options{}, "a|b: v|w;x|y", ""},
		"empty line":          {"a,b\n1,2\n\n3,4\n", keep, "a|b: 1|2;3|4", ""},
	})
}

func TestWhiteSpaceIsReported(t *testing.T) {
	header := Options{Header: WithHeader}
	checkCases(t, map[string]lossCase{
		"unnamed column":     {"a,,b\n1,\" \",2\n3,\"  \",4\n", header, "a|b: 1|2;3|4", "column c2 has no name"},
		"empty strings":      {"a,,b\n1,\"\",2\n", header, "a|b: 1|2", "column c2 has no name"},
		"trailing separator": {"a,b,\n1,2,\n", header, "a|b: 1|2", ""},
		"beyond the header":  {"a,b\n1,2\n3,4,\" \"\n", header, "a|b: 1|2;3|4", "1 cell with only white space, first in line 3"},
		"alone in a line":    {"a,b\n1,2\n\" \"\n3,4\n", header, "a|b: 1|2;3|4", "1 cell with only white space, first in line 3"},
		"sheet":              {sheetOf(t, textRow("a")+textRow("x", " ")), header, "a: x", "column c2 has no name"},
		"name":               {sheetOf(t, textRow("a", " ")+textRow("x")), header, "a: x", "the name of column 2 is only white space"},
	})
}
