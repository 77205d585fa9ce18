package value

import (
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"
)

func decimalOf(t require.TestingT, s string) Decimal {
	d, whole, err := ParseDecimal([]byte(s))
	require.NoError(t, err)
	require.True(t, whole, s)
	return d
}

// Decimals keep their digits at the top level and at any position in arrays and objects.
func TestJSONDecimalsKeepDigits(t *testing.T) {
	text := rapid.OneOf(rapid.StringMatching(`-?(0|[1-9][0-9]{0,30})(\.[0-9]{1,30})?`),
		rapid.SampledFrom([]string{"0.10", "-0.0", "100.00", "12345678901234567890.0123456789"}))
	rapid.Check(t, func(t *rapid.T) {
		var elems [][]byte
		var members []JSONMember
		want, wantObject := "[", "{"
		for i := range rapid.IntRange(1, 5).Draw(t, "elements") {
			var e []byte
			switch rapid.IntRange(0, 3).Draw(t, "kind") {
			case 0:
				e = JSONFromFloat64(rapid.Float64().Draw(t, "double"))
			case 1:
				e = parseJSON(t, rapid.SampledFrom([]string{`null`, `"x"`, `{}`, `[1.5]`}).Draw(t, "other"))
			default:
				d := decimalOf(t, text.Draw(t, "decimal"))
				e = JSONFromDecimal(d)
				got, ok := DecimalOfJSON(e)
				require.True(t, ok)
				require.Equal(t, d.String(), got.String())
				require.Equal(t, d.String(), jsonText(t, e))
				require.Equal(t, e, JSONFromDatum(AppendJSONDatum(nil, e)))
			}
			if i > 0 {
				want, wantObject = want+", ", wantObject+", "
			}
			key := string(rune('a' + i))
			want, wantObject = want+jsonText(t, e), wantObject+`"`+key+`": `+jsonText(t, e)
			elems, members = append(elems, e), append(members, JSONMember{Key: []byte(key), Value: e})
		}
		array, err := JSONArrayOf(elems)
		require.NoError(t, err)
		require.NoError(t, ValidateJSON(array))
		require.Equal(t, want+"]", jsonText(t, array))
		object, err := JSONObjectOf(members)
		require.NoError(t, err)
		require.NoError(t, ValidateJSON(object))
		require.Equal(t, wantObject+"}", jsonText(t, object))
		outer, err := JSONArrayOf([][]byte{array, object})
		require.NoError(t, err)
		require.Equal(t, "["+want+"], "+wantObject+"}]", jsonText(t, outer))
	})
}

// Releases without decimal support read the nearest double, so the type byte and the first eight bytes must be those of a double.
func TestJSONDecimalIsReadableAsDouble(t *testing.T) {
	d := JSONFromDecimal(decimalOf(t, "0.10"))
	require.Equal(t, JSONFromFloat64(0.1), d[:9])
	array, err := JSONArrayOf([][]byte{d, JSONFromInt64(7)})
	require.NoError(t, err)
	require.Equal(t, byte(JSONDouble), array[9])
	require.Equal(t, d[1:9], array[1+int(array[10]):][:8])
}

func TestJSONDecimalOrder(t *testing.T) {
	dec := func(s string) []byte { return JSONFromDecimal(decimalOf(t, s)) }
	for _, c := range []struct {
		a, b []byte
		want int
	}{
		{dec("0.10"), JSONFromFloat64(0.1), 0}, {dec("1.00"), JSONFromInt64(1), 0},
		{dec("1.00"), dec("1"), 0}, {dec("2"), JSONFromUint64(3), -1},
		{dec("12345678901234567890.01"), dec("12345678901234567890.02"), -1},
		{dec("1"), JSONFromFloat64(1e300), -1}, {dec("1"), JSONFromFloat64(-1e300), 1},
		{dec("9007199254740993"), JSONFromInt64(9007199254740992), 1}, {dec("5"), JSONFromString([]byte("1")), -1},
	} {
		got, err := CompareJSON(c.a, c.b)
		require.NoError(t, err)
		require.Equal(t, c.want, got, "%s %s", jsonText(t, c.a), jsonText(t, c.b))
		got, err = CompareJSON(c.b, c.a)
		require.NoError(t, err)
		require.Equal(t, -c.want, got)
	}
}
