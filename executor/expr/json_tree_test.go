package expr

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/value"
)

func parseTree(t *testing.T, text string) *jsonTree {
	doc, err := value.ParseJSON([]byte(text))
	require.NoError(t, err)
	tree, err := readJSON(doc)
	require.NoError(t, err)
	return tree
}

// Long arrays are sorted for JSON_CONTAINS and JSON_OVERLAPS. The results are those of one search for each element.
func TestSearchesInLongJSONArrays(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	forms := []string{"#", "#.0", "#.5", `"#"`, "-#", "[#]", `[[#], "a"]`, `{"a": #}`, "null", "true"}
	array := func(n, from, values int, forms []string) *jsonTree {
		elems := make([]string, n)
		for i := range elems {
			elems[i] = strings.ReplaceAll(forms[random.IntN(len(forms))], "#", fmt.Sprint(from+random.IntN(values)))
		}
		return parseTree(t, "["+strings.Join(elems, ",")+"]")
	}
	outcomes := map[[2]bool]bool{}
	for range 400 {
		a := array(20+random.IntN(100), 0, 3, forms)
		b := array(maxLinearSearches+1, random.IntN(4), 1+random.IntN(3), forms[random.IntN(len(forms)-1):][:2])
		contains := !slices.ContainsFunc(b.elems, func(e *jsonTree) bool {
			return !slices.ContainsFunc(a.elems, func(x *jsonTree) bool { return x.contains(e) })
		})
		overlaps := slices.ContainsFunc(b.elems, a.hasElement)
		require.Equal(t, contains, a.contains(b))
		require.Equal(t, overlaps, a.overlaps(b))
		outcomes[[2]bool{contains, overlaps}] = true
	}
	require.GreaterOrEqual(t, len(outcomes), 3)
}

// Members are found by binary search, also after changes.
func TestJSONMembersStaySorted(t *testing.T) {
	const a, b = `{"b": 1, "aa": {"x": 1}, "d": 2, "f": 3}`, `{"a": 0, "aa": {"w": null, "x": 2}, "d": null, "e": 4}`
	patched := patchTree(parseTree(t, a), parseTree(t, b))
	require.True(t, patched.equals(parseTree(t, `{"a": 0, "aa": {"x": 2}, "b": 1, "e": 4, "f": 3}`)))
	merged := mergeTrees(parseTree(t, a), parseTree(t, b))
	merged.set([]byte("c"), parseTree(t, "5"))
	want := parseTree(t, `{"a": 0, "aa": {"w": null, "x": [1, 2]}, "b": 1, "c": 5, "d": [2, null], "e": 4, "f": 3}`)
	require.True(t, merged.equals(want))
	require.Equal(t, want.keys, merged.keys)
}
