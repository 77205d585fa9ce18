package flightsql_test

import (
	"strings"
	"testing"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/stretchr/testify/require"
)

func TestParametersKeepTheirTypes(t *testing.T) {
	c := connect(t)
	c.exec("CREATE TABLE param_targets (j JSON, l VARCHAR(9) CHARSET latin1, t TIME, b BIT(16))")
	c.exec("INSERT INTO param_targets VALUES (NULL, NULL, NULL, NULL)")
	var (
		decimal = &arrow.Decimal128Type{Precision: 10, Scale: 2}
		wide    = &arrow.Decimal256Type{Precision: 50, Scale: 2}
		stamp   = &arrow.TimestampType{Unit: arrow.Nanosecond}
		times   = arrow.FixedWidthTypes
		binary  = arrow.BinaryTypes.Binary
	)
	bind := func(typ arrow.DataType, value string) arrow.Record {
		return record(t, arrow.NewSchema([]arrow.Field{{Name: "v", Type: typ, Nullable: true}}, nil), `[{"v": `+value+`}]`)
	}
	for _, x := range []struct {
		typ               arrow.DataType
		value, expr, want string
	}{
		{decimal, `"0.25"`, "1234567890123456.78 - ?", "1234567890123456.53" + strings.Repeat("0", 28)},
		{wide, `"10"`, "GREATEST(9.00, ?)", "10." + strings.Repeat("0", 30)},
		{decimal, `"1.5"`, "JSON_OBJECT('p', ?)", `{"p": 1.50}`},
		{&arrow.Decimal128Type{Precision: 38, Scale: 33}, `"0.000000000000000000000000000000999"`, "?",
			"0.000000000000000000000000000000999"},
		{times.Timestamp_us, `"2024-02-29 12:00:20.623"`, "MICROSECOND(?)", "623000"},
		{decimal, `null`, "? IS NULL", "1"},
		{times.Date32, `"2024-02-29"`, "? + 0", "20240229"},
		{times.Time32s, `"10:11:12"`, "CAST(? AS DATE) = CURDATE()", "1"},
		{times.Time64ns, `"23:59:59.999999999"`, "?", "24:00:00.000000"},
		{times.Duration_ns, `-1500`, "?", "-00:00:00.000002"},
		{stamp, `"2024-02-29 12:00:20.999999999"`, "? + 0", "20240229120021"},
		{stamp, `"2024-02-29 12:00:20.5"`, "?", "2024-02-29 12:00:20.500000"},
		{times.Timestamp_ns, `"2024-02-29 12:00:20.999999999"`, "?", "2024-02-29 12:00:21+00:00"},
		{binary, `"/wA="`, "CHARSET(?)", "binary"},
	} {
		st, err := c.Prepare(c.ctx, "SELECT CAST("+x.expr+" AS CHAR)")
		require.NoError(t, err)
		st.SetParameters(bind(x.typ, x.value))
		if got := c.rows(st.Execute(c.ctx)); len(got) != 1 || got[0] != x.want {
			t.Errorf("%s with %s %s: got %q, want %q", x.expr, x.typ, x.value, got, x.want)
		}
	}
	for _, x := range []struct {
		typ                 arrow.DataType
		value, column, want string // want is empty if the statement fails
	}{
		{binary, `"WzFd"`, "j", "[1]"},
		{binary, `"w6k="`, "l", "é"},
		{times.Duration_s, `3600000`, "t", ""},
		{&arrow.Decimal128Type{Precision: 2}, `"65"`, "b", "\x00A"},
		{decimal, `"1.25"`, "j", "1.25"},
	} {
		st, err := c.Prepare(c.ctx, "UPDATE param_targets SET "+x.column+" = ?")
		require.NoError(t, err)
		st.SetParameters(bind(x.typ, x.value))
		_, err = st.ExecuteUpdate(c.ctx)
		require.Equal(t, x.want == "", err != nil, "%v: %v", x, err)
		if err == nil {
			require.Equal(t, []string{x.want}, c.query("SELECT CAST("+x.column+" AS CHAR) FROM param_targets"))
		}
	}
}
