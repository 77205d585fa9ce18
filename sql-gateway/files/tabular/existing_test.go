package tabular

import (
	"testing"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/stretchr/testify/require"
)

func existing(sqlType string) Options { return Options{Existing: map[string]string{"a": sqlType}} }

// What the type of an existing column changes is reported, and nothing else is.
func TestExistingTypes(t *testing.T) {
	escaped := existing("bit(16)")
	escaped.Dialect = Escaped
	checkCases(t, map[string]lossCase{
		"plus sign":       {"a\n+4930123\n", existing("bigint"), "a: 4930123", "without its plus sign"},
		"signs":           {"a\n+4\n-3\n", existing("bigint"), "a: 4;-3", ""},
		"mixed JSON":      {`{"a":1}{"a":"1"}`, existing("text"), "a: 1;1", "JSON values such as 1 in line 1"},
		"bits":            {"a\n65\n", existing("bit(16)"), "a: A", ""},
		"rounded bits":    {"a\n64.6\n", existing("bit(16)"), "a: A", "rounded"},
		"escaped bits":    {"a\n65\n\\N\n", escaped, "a: A;NULL", "read as numbers"},
		"raw bits":        {"a\n\\0\n", escaped, `a: \0`, "read as the bytes"},
		"trailing spaces": {"a\n\"x \"\n", existing("char(3)"), "a: x ", "drops the trailing spaces of 1 value"},
		"short binary":    {"a\nx\n", existing("binary(2)"), "a: x", "padded with zero bytes"},
		"zero date": {
			"a\n0000-00-00\n2026-01-01 10:00:00.5\n", existing("datetime"), "a: 0000-00-00;2026-01-01 10:00:00.5", "are rounded",
		},
		"exact FLOAT":      {"a\n1234.567\n", existing("float"), "a: 1234.567", ""},
		"rounded FLOAT":    {"a\n8589973000\n", existing("float"), "a: 8589973000", "rounded to fit float"},
		"member":           {"a\nit's\n", existing("enum('a','it''s')"), "a: it's", ""},
		"equal member":     {"a\nb\nÁ\n", existing("enum('a','b')"), "a: b;Á", "such as Á in line 3"},
		"members":          {"a\n\"a,b\"\n", existing("set('a','b')"), "a: a,b", ""},
		"member order":     {"a\n\"b,a\"\n", existing("set('a','b')"), "a: b,a", "such as b,a in line 2"},
		"alias":            {"a\n1.5\n", with(t, "type", "a=INT8"), "a: 2", "rounded"},
		"null in CSV":      {"a\nnull\n[1]\n", existing("json"), "a: null;[1]", ""},
		"missing in CSV":   {"a\nnull\nn/a\n", existing("json"), "a: null;NULL", "1 value such as n/a"},
		"null in JSON":     {`{"a":null}{"a":"n/a"}`, existing("json"), `a: NULL;"n/a"`, "SQL's NULL, not JSON's, in 1 row"},
		"NaN among others": {`{"a":"n/a"}{"a":NaN}`, existing("json"), `a: "n/a";NULL`, "1 value such as NaN"},
		"null in Parquet":  {parquetOf(t, `[{"a": "null"}]`, field("a", arrow.BinaryTypes.String)), existing("json"), "a: null", ""},
	})
	for _, text := range []string{"a\n-1\n", "a\n1\ntrue\n"} {
		_, err := Survey(t.Context(), []File{inMemory(text)}, existing("bit(16)"))
		require.ErrorContains(t, err, "which BIT needs")
	}
}

// Findings are about the final types, not about those that a column had before.
func TestFindingsFollowTypes(t *testing.T) {
	_, _, table := read(t, "a\n1.55\nn/a\n", Options{})
	table, err := table.With([]Column{{Name: "b", Type: "INT"}})
	require.NoError(t, err)
	require.Equal(t, []string{
		"column b: 1 value such as n/a in line 3 became NULL", "column b: values with 2 decimal places are rounded to fit INT",
	}, table.Warnings())
	table, err = table.Into(map[string]string{"b": "text"}, nil)
	require.NoError(t, err)
	require.Equal(t, []string{"column b is text in the table, so the type INT has no effect"}, table.Warnings())
}

// Readings that are valid but may not be meant are reported.
func TestDoubtfulReadings(t *testing.T) {
	target := &Target{Columns: []TargetColumn{
		{Name: "first", Type: "text"}, {Name: "last", Type: "text"}, {Name: "zip", Type: "int"},
	}}
	const swapped, misplaced = "last,first,Zip Code\nDoe,Jane,1\n", "last into column first, first into column last"
	for _, c := range []struct {
		text    string
		o       Options
		warning string
	}{
		{swapped, Options{Target: target, Skip: 1}, misplaced},
		{swapped, Options{Target: target, Header: WithHeader}, misplaced},
		{"a\n1E5\n", existing("int"), "1E5 in line 2 is read as a number with an exponent"},
		{"id,s,p\n" + `1,"5\" disk","\\server\share, x"` + "\n", Options{}, `\\ within quotes as one backslash`},
	} {
		_, warnings := summary(t, c.text, c.o)
		require.Contains(t, warnings, c.warning)
	}
	_, warnings := summary(t, "first,last,Zip Code\nJane,Doe,1\n", Options{Target: target, Skip: 1})
	require.Empty(t, warnings)
}
