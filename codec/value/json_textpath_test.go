package value_test

import (
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/value"
)

var textPaths = []string{`$`, `$.a`, `$.a.b`, `$.b.a.a`, `$."é"`}

// requireTextPathsAgree compares AppendJSONTextAt with parsing the whole text.
func requireTextPathsAgree(t *testing.T, text []byte) {
	for _, p := range textPaths {
		path, err := value.ParseJSONPath([]byte(p))
		require.NoError(t, err)
		got, found, err := value.AppendJSONTextAt([]byte("x"), text, path)
		doc, wantErr := value.ParseJSON(text)
		if wantErr != nil {
			require.EqualError(t, err, wantErr.Error(), "%s in %q", p, text)
			continue
		}
		require.NoError(t, err, "%s in %q", p, text)
		want, wantFound, err := value.AppendJSONAt([]byte("x"), doc, path)
		require.NoError(t, err)
		require.Equal(t, wantFound, found, "%s in %q", p, text)
		require.Equal(t, want, got, "%s in %q", p, text)
	}
}

func randomJSONText(r *rand.Rand, depth int) string {
	pick := func(from ...string) string { return from[r.IntN(len(from))] }
	if depth == 0 || r.IntN(4) == 0 {
		return pick(`"eight or more bytes"`, `"a long string, then ä\n"`, "999999999999999999", "9223372036854775808", "0",
			"1", "-0", "12.50", "1e3", "1e999", "18446744073709551615", "null", "true", `""`, `"a\"b"`, `"ü"`, `"\ud800"`)
	}
	isObject := r.IntN(4) > 0
	items := make([]string, r.IntN(4))
	for i := range items {
		if items[i] = randomJSONText(r, depth-1); isObject {
			items[i] = pick(`"a"`, `"b"`, `"\u0061"`, `"é"`) + pick(":", " : ") + items[i]
		}
	}
	if isObject {
		return "{" + strings.Join(items, pick(",", " ,\n")) + "}"
	}
	return "[" + strings.Join(items, ", ") + " ]"
}

func TestJSONTextAtMatchesFullParse(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	for range 5000 {
		text := []byte(randomJSONText(r, 4))
		requireTextPathsAgree(t, text)
		const damage = "{}[],:\"\\.e0 \x01\xff"
		text[r.IntN(len(text))] = damage[r.IntN(len(damage))]
		requireTextPathsAgree(t, text)
		requireTextPathsAgree(t, text[:r.IntN(len(text))])
	}
	for _, depth := range []int{value.MaxJSONDepth - 2, value.MaxJSONDepth - 1, value.MaxJSONDepth} {
		requireTextPathsAgree(t, []byte(`{"a":1,"c":`+strings.Repeat("[", depth)+"1"+strings.Repeat("]", depth)+"}"))
	}
}

func FuzzJSONTextAt(f *testing.F) {
	f.Add([]byte(`{"a": {"b": [1, 2.5, "x"]}, "b": null, "a": {"b": "\u00e9"}}`))
	f.Fuzz(requireTextPathsAgree)
}
