package mysqlimport

import (
	"database/sql"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestTypedJSON(t *testing.T) {
	for _, c := range []struct{ text, strings, want string }{
		{`[1.5, 100.0, 0.0, -0.0, 1e-30, 18446744073709551615, -9223372036854775808, "a:b:c", null]`, `"$[7]"`, ""},
		{`{"a": {"b \"c": ["2020-01-02"]}, "d": "2020-01-02"}`, `["$.a.\"b \\\"c\"[0]", "$.d"]`, ""},
		{`"2020-01-02"`, `"$"`, ""},
		{`"2020-01-02"`, "", "CAST(CAST('2020-01-02' AS DATE) AS JSON)"},
		{`-0.50`, "", "CAST(CAST('-0.50' AS DECIMAL(2,2)) AS JSON)"},
		{`18446744073709551616`, "", "CAST(CAST('18446744073709551616' AS DECIMAL(20,0)) AS JSON)"},
		{
			`{"s": "2020-01-02", "t": ["-100:00:01.500000", true, 2]}`, `"$.s"`,
			"CAST(JSON_OBJECT('s','2020-01-02','t',JSON_ARRAY(CAST('-100:00:01.500000' AS TIME(6))," +
				"CAST('true' AS JSON),CAST('2' AS JSON))) AS JSON)",
		},
	} {
		got, hasBinary, err := typedJSON([]byte(c.text), []sql.RawBytes{nil, sql.RawBytes(c.strings)})
		require.NoError(t, err, c.text)
		require.Equal(t, c.want, got, c.text)
		require.False(t, hasBinary, c.text)
	}
	_, hasBinary, err := typedJSON([]byte(`["base64:type15:AP8="]`), []sql.RawBytes{nil})
	require.NoError(t, err)
	require.True(t, hasBinary)
	_, _, err = typedJSON([]byte(`{"a": 1}`), []sql.RawBytes{nil, sql.RawBytes(`"$.b"`)})
	require.ErrorContains(t, err, "$.b")
}

// The positions are those that MySQL 9.7 reports.
func TestDecimalsByPosition(t *testing.T) {
	text := []byte(`{"c": {"k": {"l": 4.5}, "m": 5}, "bb": [1.5, {"x": 2.5, "y": [7]}, 3.0, [8]], "aaa": {"z": 6}}`)
	got, _, err := typedJSON(text, []sql.RawBytes{sql.RawBytes("[6, 7, 11]")})
	require.NoError(t, err)
	require.Equal(t, "CAST(JSON_OBJECT('aaa',JSON_OBJECT('z',CAST('6' AS JSON)),"+
		"'bb',JSON_ARRAY(CAST('1.5' AS DECIMAL(2,1)),JSON_OBJECT('x',CAST('2.5' AS DECIMAL(2,1)),'y',JSON_ARRAY(CAST('7' AS JSON))),"+
		"CAST('3.0' AS JSON),JSON_ARRAY(CAST('8' AS JSON))),"+
		"'c',JSON_OBJECT('k',JSON_OBJECT('l',CAST('4.5' AS DECIMAL(2,1))),'m',CAST('5' AS JSON))) AS JSON)", got)
	for _, positions := range []string{"[0]", "[1]", "[17]"} {
		_, _, err = typedJSON(text, []sql.RawBytes{sql.RawBytes(positions)})
		require.ErrorContains(t, err, "cannot find the decimal", positions)
	}
}
