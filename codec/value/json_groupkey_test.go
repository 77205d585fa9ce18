package value

import (
	"bytes"
	"testing"

	"github.com/stretchr/testify/require"
)

func FuzzJSONGroupKeyAgreesWithCompare(f *testing.F) {
	texts := []string{
		`1`, `1.0`, `10`, `1e1`, `0`, `-0.0`, `0.5`, `"1"`, `true`, `false`, `null`, `[]`, `{}`, `[1]`, `[1.0]`, `[1, 0]`, `[[1], 0]`,
		`[[1, 0]]`, `{"a": 1}`, `{"a": 1e0}`, `{"b": 1}`, `["a", "b"]`, `["ab", ""]`, `9007199254740993`, `9007199254740992.0`,
		`9223372036854775807`, `9223372036854775808`, `9223372036854775808.0`, `18446744073709551615`, `18446744073709551616`,
	}
	for _, a := range texts {
		for _, b := range texts {
			f.Add(a, b)
		}
	}
	f.Fuzz(func(t *testing.T, a, b string) {
		require.NotEmpty(t, AppendJSONGroupKey(nil, []byte(a)), "text is a corrupt binary value")
		x, errX := ParseJSON([]byte(a))
		y, errY := ParseJSON([]byte(b))
		if errX != nil || errY != nil {
			return
		}
		order, err := CompareJSON(x, y)
		require.NoError(t, err)
		require.Equal(t, order == 0, bytes.Equal(AppendJSONGroupKey(nil, x), AppendJSONGroupKey(nil, y)), "%s, %s", a, b)
	})
}
