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

// Long arrays are indexed for JSON_CONTAINS and JSON_OVERLAPS. The results are those of one search for each element.
func TestSearchesInLongJSONArrays(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	forms := []string{
		"#", "#.0", "#.5", `"#"`, "-#", "[#]", `[[#], "a"]`, `{"a": #}`, `{"a": [#, 1], "b#": {}}`,
		"{}", "[]", "null", "true",
	}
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
		overlaps := slices.ContainsFunc(b.elems, func(e *jsonTree) bool { return slices.ContainsFunc(a.elems, e.equals) })
		a.searches = maxLinearSearches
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

// The index leaves one candidate among distinct objects or decimals, and finds numbers by equal ones of other types.
func TestJSONIndexNarrowsSearches(t *testing.T) {
	decimal := func(text string) *jsonTree {
		d, _, bad := value.ParseDecimal([]byte(text))
		require.Nil(t, bad)
		tree, err := readJSON(value.JSONFromDecimal(d))
		require.NoError(t, err)
		return tree
	}
	array := &jsonTree{kind: value.JSONArray, searches: maxLinearSearches}
	for i := range 500 {
		array.elems = append(array.elems, decimal(fmt.Sprint(i, ".10")), parseTree(t, fmt.Sprintf(`{"kind": "x", "id": %d}`, i)))
	}
	for _, e := range array.elems {
		require.Len(t, array.candidates(e), 1)
	}
	array = &jsonTree{kind: value.JSONArray, searches: maxLinearSearches}
	for _, text := range []string{
		"0", "-0.0", "1e-100", "1.2345678901234567e-25", "0.1", "0.10000000000000000000", "7", "7.00", "0.30000000000000004",
		"9007199254740993", "9007199254740993.0", "1152921504606846976", "1152921504606847000", "1.152921504606847e18",
	} {
		array.elems = append(array.elems, decimal(text), parseTree(t, text))
	}
	for _, a := range array.elems {
		for _, b := range array.elems {
			require.True(t, !a.equals(b) || slices.Contains(array.candidates(a), b), "%x and %x", a.scalar, b.scalar)
		}
	}
}
