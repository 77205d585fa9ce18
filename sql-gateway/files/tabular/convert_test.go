package tabular

import (
	"strings"
	"testing"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/stretchr/testify/require"
)

// Floats keep their values in other types, also if several files decide the type.
func TestFloatsKeepTheirValues(t *testing.T) {
	single := parquetOf(t, `[{"a": 123456792}, {"a": 2147483648}]`, field("a", arrow.PrimitiveTypes.Float32))
	tenth := parquetOf(t, `[{"a": 0.1}]`, field("a", arrow.PrimitiveTypes.Float32))
	double := parquetOf(t, `[{"a": 1152921504606846976}]`, field("a", arrow.PrimitiveTypes.Float64))
	checkCases(t, map[string]lossCase{
		"integer":  {single, existing("bigint"), "a: 123456792;2147483648", ""},
		"decimal":  {single, with(t, "type", "a=DECIMAL(12,2)"), "a: 123456792.00;2147483648.00", ""},
		"double":   {double, existing("bigint"), "a: 1152921504606846976", ""},
		"own type": {tenth, Options{}, "a: 0.1", ""},
		"widened":  {tenth, existing("double"), "a: 0.10000000149011612", ""},
		"rounded":  {tenth, existing("decimal(5,2)"), "a: 0.10", "rounded"},
	})
	for _, c := range []struct{ other, sqlType, rows string }{
		{double, "DOUBLE", "1.23456792e+08\n2.147483648e+09\n1.152921504606847e+18\n"},
		{"a\n1\n", "BIGINT", "123456792\n2147483648\n1\n"},
	} {
		table, err := Survey(t.Context(), []File{inMemory(single), inMemory(c.other)}, Options{})
		require.NoError(t, err)
		var rows strings.Builder
		require.NoError(t, table.Write(t.Context(), &rows, nil))
		require.Equal(t, c.sqlType, table.Columns[0].Type)
		require.Equal(t, c.rows, rows.String())
	}
}

// Findings say what a conversion has done.
func TestConversionFindings(t *testing.T) {
	target := Options{Target: &Target{Columns: []TargetColumn{{Name: "a", Type: "text"}, {Name: "b", Type: "text"}}}}
	formula := sheetOf(t, `<row><c t="inlineStr"><is><t>a</t></is></c><c t="inlineStr"><is><t>b</t></is></c></row>`+
		`<row><c><v>1</v></c><c t="str"><f>""</f><v></v></c></row>`)
	checkCases(t, map[string]lossCase{
		"year 00":      {"a\n00\n2001\n", existing("year"), "a: 2000;2001", "00 in line 2 is read as 2000; --first-year changes"},
		"year 0":       {"a\n0\n", existing("year"), "a: 0000", "is read as the year 0000"},
		"year 0000":    {"a\n0000\n", existing("year"), "a: 0000", ""},
		"first year":   {"a\n45\n00\n", with(t, "type", "a=YEAR", "first-year", "1920"), "a: 1945;2000", "1920 to 2019"},
		"thousands":    {"a,b\n1.234,x\n950,y\n", Options{}, "a|b: 1.234|x;950|y", "--decimal , changes that to 1234"},
		"empty cell":   {"x,\n", target, "a|b: x|", "column b: the empty string, not NULL, is stored for 1 empty cell"},
		"empty row":    {"x,1\n,\n", target, "a|b: x|1;|", "kept 1 row without values"},
		"empty result": {formula, Options{}, "a|b: 1|NULL", "result of a formula, is read as an empty cell"},
		"nanoseconds":  {"a\n10:11:12.1234567\n", existing("time(6)"), "a: 10:11:12.123456", "are truncated"},
		"no date":      {"a\n2026-01-02 10:11:12.7\n", existing("time"), "a: 2026-01-02 10:11:12.7", "are rounded"},
		"other bytes":  {"a\nM\xfcller\n", existing("blob"), "a: Müller", "converted from Windows-1252"},
	})
	for sqlType, text := range map[string]string{"datetime": "a\n2026-01-02\n10:11:12\n", "year": "a\ntrue\n"} {
		_, err := Survey(t.Context(), []File{inMemory(text)}, existing(sqlType))
		require.ErrorContains(t, err, "column a: ")
	}
}
