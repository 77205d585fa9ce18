package flightsql_test

import (
	"fmt"
	"strconv"
	"strings"
	"testing"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/stretchr/testify/require"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

const refused = "(refused)"

// conversionCase is a value in JSON notation, and what the column stores for it.
type conversionCase struct {
	from        arrow.DataType
	value, want string
}

func conversionCases() map[string][]conversionCase {
	integer, unsigned := arrow.PrimitiveTypes.Int64, arrow.PrimitiveTypes.Uint64
	single, double, boolean := arrow.PrimitiveTypes.Float32, arrow.PrimitiveTypes.Float64, arrow.FixedWidthTypes.Boolean
	text, binary, decimal := arrow.BinaryTypes.String, arrow.BinaryTypes.Binary, &arrow.Decimal128Type{Precision: 30, Scale: 3}
	date, clock := arrow.FixedWidthTypes.Date32, arrow.FixedWidthTypes.Time32s
	const pow62 = "4611686018427387904"
	padded := func(s string, n, spaces int) string { return strings.Repeat(s, n) + strings.Repeat(" ", spaces) }
	return map[string][]conversionCase{
		"TINYINT": {
			{integer, "-128", "-128"}, {integer, "-129", refused}, {integer, "128", refused}, {boolean, "true", "1"},
			{decimal, `"127"`, "127"}, {double, "0.5", refused}, {date, `"2026-01-01"`, refused},
		},
		"BIGINT": {
			{double, pow62, pow62}, {double, "1700000000123456768", "1700000000123456768"}, {single, pow62, pow62},
			{double, "9223372036854775808", refused}, {double, `"NaN"`, refused},
		},
		"BIGINT UNSIGNED": {{double, "9223372036854775808", "9223372036854775808"}, {integer, "-1", refused}},
		"DECIMAL(30,0)":   {{double, pow62, pow62}, {double, "1e30", refused}, {double, "1e23", "99999999999999991611392"}},
		"DECIMAL(12,2)": {
			{single, "1073741824", "1073741824.00"}, {double, "-0.25", "-0.25"}, {double, "0.1", "0.10"}, {text, `"1e-1"`, "0.10"},
			{double, "0.30000000000000004", refused}, {double, "19.999", refused}, {single, "0.1", refused},
			{integer, "10000000000", refused},
		},
		"FLOAT": {
			{integer, "123456790", refused}, {integer, "123456792", "123456792"}, {double, "123456790", refused},
			{double, "0.1", refused}, {single, "0.1", "0.10000000149011612"}, {decimal, `"0.1"`, refused}, {double, "1e39", refused},
		},
		"DOUBLE": {
			{integer, `"4611686018427388000"`, refused}, {unsigned, "9007199254740992", "9.007199254740992e15"}, {double, "0.1", "0.1"},
			{decimal, `"0.1"`, "0.1"}, {decimal, `"0.125"`, "0.125"}, {text, `"0.10000000000000001"`, refused}, {double, `"Inf"`, refused},
		},
		"DOUBLE(5,2)":         {{double, "19.99", "19.99"}, {double, "0.125", refused}, {double, "1000", refused}},
		"FLOAT(5,2) UNSIGNED": {{single, "0.1", "0.10000000149011612"}, {single, "0.125", refused}, {single, "-1", refused}},
		"BIT(64)":             {{double, pow62, pow62}, {integer, "-1", refused}},
		"BIT(9)":              {{binary, `"AQA="`, "256"}, {binary, `"AQ=="`, refused}, {binary, `"AgA="`, refused}},
		"YEAR":                {{integer, "0", "0"}, {double, "2155", "2155"}, {integer, "1900", refused}},
		"DATE":                {{date, `"2026-01-01"`, "2026-01-01"}, {arrow.FixedWidthTypes.Date64, "1000", refused}},
		"TIME":                {{clock, `"10:00:00"`, "10:00:00"}, {integer, "100000", refused}},
		"VARCHAR(5)": {
			{double, "0.123456789", refused}, {double, "0.125", "0.125"}, {single, "0.1", refused}, {boolean, "false", "false"},
			{text, `"abcde\n"`, refused}, {text, `"äöüß "`, "äöüß "}, {binary, `"/w=="`, refused}, {double, `"NaN"`, refused},
		},
		"CHAR(6)":      {{double, "123456789", refused}, {double, "123456", "123456"}, {text, `"a "`, refused}},
		"VARBINARY(8)": {{double, "0.3333333333333333", refused}, {text, `"12345678 "`, refused}, {text, `"a "`, "a "}},
		"BINARY(2)":    {{text, `"ä"`, "ä"}, {text, `"a"`, refused}, {text, `"ab "`, refused}},
		"TINYBLOB":     {{text, strconv.Quote(padded("a", 255, 1)), refused}},
		"TINYTEXT": {
			{text, strconv.Quote(padded("a", 254, 3)), refused}, {text, strconv.Quote(padded("ä", 127, 2)), refused},
			{text, strconv.Quote(padded("ä", 127, 1)), padded("ä", 127, 1)}, {double, pow62, pow62}, {double, "1e300", "1e+300"},
		},
		"TINYTEXT CHARSET latin1": {{text, strconv.Quote(padded("ä", 254, 1)), padded("ä", 254, 1)}, {text, `"я"`, refused}},
		"TINYTEXT CHARSET utf16":  {{text, strconv.Quote(padded("a", 127, 1)), refused}, {text, `"a "`, "a "}},
		`ENUM('2', 'a', 'b''c,\\')`: {
			{integer, "2", "2"}, {integer, "1", refused}, {text, `"A"`, refused}, {text, `"a "`, refused}, {text, `"b'c,\\"`, `b'c,\`},
		},
		"SET('a', 'b')": {{text, `"a,b"`, "a,b"}, {text, `""`, ""}, {text, `"b,a"`, refused}, {text, `"a,a"`, refused}},
		"JSON": {
			{boolean, "true", "true"}, {double, "2", "2.0"}, {single, "0.1", "0.10000000149011612"}, {decimal, `"0.1"`, "0.1"},
			{decimal, `"0.5"`, "0.5"}, {integer, "-7", "-7"}, {text, `"x"`, refused}, {binary, `"WzFd"`, "[1]"},
			{date, `"2026-01-01"`, refused},
		},
	}
}

func TestIngestConversions(t *testing.T) {
	c := connect(t)
	cases := conversionCases()
	var sqlTypes, columns []string
	for sqlType := range cases {
		sqlTypes, columns = append(sqlTypes, sqlType), append(columns, fmt.Sprintf("c%d %s", len(columns), sqlType))
	}
	c.exec("CREATE TABLE conversions (" + strings.Join(columns, ", ") + ")")
	for i, sqlType := range sqlTypes {
		name := fmt.Sprintf("c%d", i)
		stored := name
		switch family, _, _ := strings.Cut(sqlType, "("); family {
		case "FLOAT", "DOUBLE":
			stored = "CAST(" + name + " AS DOUBLE)"
		case "BIT", "YEAR":
			stored += "+0"
		}
		for _, test := range cases[sqlType] {
			schema := arrow.NewSchema([]arrow.Field{{Name: name, Type: test.from}}, nil)
			r, err := array.NewRecordReader(schema, []arrow.Record{record(t, schema, `[{"`+name+`": `+test.value+`}]`)})
			require.NoError(t, err)
			_, err = c.ExecuteIngest(c.ctx, r, into("conversions", ifExistsAppend))
			label := fmt.Sprintf("%s %s into %s", test.from, test.value, sqlType)
			if test.want == refused {
				require.Equal(t, codes.InvalidArgument, status.Code(err), label)
				require.Regexp(t, "column "+name+`: .* cannot hold the .* value ".+" exactly`, err.Error(), label)
				continue
			}
			require.NoError(t, err, label)
			require.Equal(t, []string{test.want}, c.query("SELECT CAST("+stored+" AS CHAR) FROM conversions"), label)
			c.exec("DELETE FROM conversions")
		}
	}
	require.Equal(t, codes.InvalidArgument, c.ingest(into("conversions", ifExistsAppend), numbers(t, "1")))
}
