package answer

import (
	"database/sql"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// result builds a result from type names and rows, both separated by |. NULL is \N.
func result(types string, rows ...string) *Result {
	r := new(Result)
	for name := range strings.SplitSeq(types, "|") {
		r.Columns = append(r.Columns, Column{Name: "c", Kind: KindOf(name)})
	}
	for _, line := range rows {
		var row Row
		for field := range strings.SplitSeq(line, "|") {
			row = append(row, sql.NullString{String: strings.TrimPrefix(field, `\N`), Valid: field != `\N`})
		}
		r.Rows = append(r.Rows, row)
	}
	return r
}

func TestCompareValues(t *testing.T) {
	const same, near, different = 0, 1, 2
	for _, c := range []struct {
		typeA, a, typeB, b string
		want               int
	}{
		{"TEXT", `\N`, "VARCHAR", "", different},
		{"TEXT", `\N`, "VARCHAR", "NULL", different},
		{"TEXT", "é", "VARCHAR", "e", different},
		{"TEXT", "a ", "VARCHAR", "a", different},
		{"TEXT", "1.0", "VARCHAR", "1", different},
		{"BLOB", "\xff", "BLOB", "\xfe", different},
		{"UNSIGNED BIGINT", "18446744073709551615", "UBIGINT", "18446744073709551614", different},
		{"DECIMAL", "1.50", "DECIMAL(9,1)", "1.5", same},
		{"DECIMAL", "1.50", "DECIMAL(9,3)", "1.501", different},
		{"DECIMAL", "0.3333", "DOUBLE", "0.33333333", near},
		{"DECIMAL", "0.3334", "DOUBLE", "0.33333333", different},
		{"BIGINT", "3", "DOUBLE", "3.4", different},
		{"BIGINT", "5000000001", "DOUBLE", "5000000000.0", different},
		{"DOUBLE", "1e20", "DOUBLE", "1e+20", same},
		{"DOUBLE", "0.30000000000000004", "DOUBLE", "0.3", near},
		{"DOUBLE", "1e-20", "DOUBLE", "2e-20", different},
		{"DOUBLE", "1", "DOUBLE", "inf", different},
		{"DOUBLE", "0", "DOUBLE", "nan", different},
		{"DOUBLE", `\N`, "DOUBLE", "0", different},
		{"FLOAT", "1.23457", "FLOAT", "1.2345678", near},
		{"DATETIME", "2026-01-10 00:00:00.000", "DATE", "2026-01-10", same},
		{"DATETIME", "2026-01-10 00:00:00.001", "TIMESTAMP", "2026-01-10 00:00:00", different},
		{"JSON", `{"b": 1, "aa": 2}`, "JSON", `{"aa":2,"b":1}`, same},
		{"JSON", `["a b"]`, "JSON", `["ab"]`, different},
		{"JSON", `9007199254740993`, "JSON", `9007199254740992`, different},
	} {
		difference, rounded := Compare(result(c.typeA, c.a), result(c.typeB, c.b), Options{})
		require.Equal(t, c.want == different, difference != "", "%+v", c)
		require.Equal(t, c.want == near, rounded, "%+v", c)
	}
}

func TestCompareRows(t *testing.T) {
	differ := func(a, b *Result, ordered bool) string {
		difference, _ := Compare(a, b, Options{Ordered: ordered})
		return difference
	}
	a, b := result("DOUBLE|TEXT", "1|x", "1.0000000000001|y"), result("DOUBLE|TEXT", "1|y", "1.0000000000001|x")
	require.Empty(t, differ(a, b, false))
	require.Equal(t, a.Digest(), b.Digest())
	require.Equal(t, `row 1, column c: "x" and "y"`, differ(a, b, true))
	for _, other := range []*Result{result("TEXT", "", "a", "a"), result("TEXT", `\N`, "", "a"), result("TEXT", "", "a")} {
		a = result("TEXT", "", "", "a")
		require.NotEmpty(t, differ(a, other, false))
		require.NotEqual(t, a.Digest(), other.Digest())
	}
	require.Equal(t, "1 and 2 columns", differ(result("INT"), result("INT|INT"), false))
}
