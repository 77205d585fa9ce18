package expr

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/value"
)

func nodeOf(t *testing.T) func([]byte, error) value.JSONNode {
	return func(doc []byte, err error) value.JSONNode {
		require.NoError(t, err)
		n, err := value.ReadJSON(doc)
		require.NoError(t, err)
		return n
	}
}

func parseNode(t *testing.T, text string) value.JSONNode {
	return nodeOf(t)(value.ParseJSON([]byte(text)))
}

func elementsOf(n value.JSONNode) (list []value.JSONNode) {
	for k := range n.Len() {
		list = append(list, n.At(k))
	}
	return list
}

// indexedMatcher returns a matcher that indexes an array at its next search.
func indexedMatcher(array value.JSONNode) *jsonMatcher {
	return &jsonMatcher{terms: array.Size(), arrays: map[int]*searchedArray{array.ID(): {searches: maxLinearSearches}}}
}

// Long arrays are indexed for JSON_CONTAINS and JSON_OVERLAPS. The results are those of one search for each element.
func TestSearchesInLongJSONArrays(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	forms := []string{
		"#", "#.0", "#.5", `"#"`, "-#", "[#]", `[[#], "a"]`, `{"a": #}`, `{"a": [#, 1], "b#": {}}`,
		"{}", "[]", "null", "true",
	}
	array := func(n, from, values int, forms []string) value.JSONNode {
		elems := make([]string, n)
		for i := range elems {
			elems[i] = strings.ReplaceAll(forms[random.IntN(len(forms))], "#", fmt.Sprint(from+random.IntN(values)))
		}
		return parseNode(t, "["+strings.Join(elems, ",")+"]")
	}
	outcomes := map[[2]bool]bool{}
	for range 400 {
		a := array(20+random.IntN(100), 0, 3, forms)
		b := array(maxLinearSearches+1, random.IntN(4), 1+random.IntN(3), forms[random.IntN(len(forms)-1):][:2])
		contains := !slices.ContainsFunc(elementsOf(b), func(e value.JSONNode) bool {
			return !slices.ContainsFunc(elementsOf(a), func(x value.JSONNode) bool { return new(jsonMatcher).contains(x, e) })
		})
		overlaps := slices.ContainsFunc(elementsOf(b), func(e value.JSONNode) bool {
			return slices.ContainsFunc(elementsOf(a), e.Equals)
		})
		m := indexedMatcher(a)
		require.Equal(t, contains, m.contains(a, b))
		require.Equal(t, overlaps, m.overlaps(a, b))
		require.NotNil(t, m.arrays[a.ID()].index)
		outcomes[[2]bool{contains, overlaps}] = true
	}
	require.GreaterOrEqual(t, len(outcomes), 3)
}

// Members are found by binary search, also after changes.
func TestJSONMembersStaySorted(t *testing.T) {
	build := func(root func(*value.JSONWriter) byte) value.JSONNode {
		return nodeOf(t)(value.BuildJSON(nil, 0, root))
	}
	docs := []value.JSONNode{
		parseNode(t, `{"b": 1, "aa": {"x": 1}, "d": 2, "f": 3}`), parseNode(t, `{"a": 0, "aa": {"w": null, "x": 2}, "d": null, "e": 4}`),
	}
	patched := build(func(w *value.JSONWriter) byte { return writePatched(w, docs, true) })
	require.True(t, patched.Equals(parseNode(t, `{"a": 0, "aa": {"x": 2}, "b": 1, "e": 4, "f": 3}`)))
	merged := newJSONTree(build(func(w *value.JSONWriter) byte { return writeMerged(w, docs) }))
	merged.change([]value.JSONSelector{{Key: []byte("c")}}, newJSONTree(parseNode(t, "5")), true, true)
	want := parseNode(t, `{"a": 0, "aa": {"w": null, "x": [1, 2]}, "b": 1, "c": 5, "d": [2, null], "e": 4, "f": 3}`)
	require.Equal(t, want.AppendDocument(nil), build(merged.write).AppendDocument(nil))
}

// A merge of many documents in one pass gives the bytes of the definition, which merges Go values two at a time.
func TestJSONMergesMatchTheirDefinitions(t *testing.T) {
	random := rand.New(rand.NewPCG(3, 4))
	var draw func(depth int) any
	draw = func(depth int) any {
		switch n := random.IntN(4); {
		case depth == 0 || random.IntN(6) == 0:
			return []any{nil, true, 1, "s"}[n]
		case random.IntN(6) == 0:
			return []any{draw(depth - 1), draw(depth - 1), draw(depth - 1)}[:n]
		default:
			object := map[string]any{}
			for range n {
				object[string(rune('a'+random.IntN(3)))] = draw(depth - 1)
			}
			return object
		}
	}
	var patch, merge func(a, b any) any
	patch = func(a, b any) any {
		changes, ok := b.(map[string]any)
		if !ok {
			return b
		}
		target, ok := a.(map[string]any)
		if !ok {
			target = map[string]any{}
		}
		for key, v := range changes {
			if target[key] = patch(target[key], v); v == nil {
				delete(target, key)
			}
		}
		return target
	}
	merge = func(a, b any) any {
		first, okA := a.(map[string]any)
		second, okB := b.(map[string]any)
		if !okA || !okB {
			asArray := func(v any) []any {
				if array, ok := v.([]any); ok {
					return array
				}
				return []any{v}
			}
			return append(append([]any{}, asArray(a)...), asArray(b)...)
		}
		for key, v := range second {
			if old, ok := first[key]; ok {
				v = merge(old, v)
			}
			first[key] = v
		}
		return first
	}
	node := func(v any) value.JSONNode {
		text, err := json.Marshal(v)
		require.NoError(t, err)
		return parseNode(t, string(text))
	}
	for i := range 2000 {
		want := draw(3)
		docs := []value.JSONNode{node(want)}
		for range 1 + random.IntN(4) {
			next := draw(3)
			docs, want = append(docs, node(next)), []func(a, b any) any{patch, merge}[i%2](want, next)
		}
		got, err := value.BuildJSON(nil, 0, func(w *value.JSONWriter) byte {
			if i%2 == 0 {
				return writePatched(w, docs, true)
			}
			return writeMerged(w, docs)
		})
		require.NoError(t, err)
		require.Equal(t, node(want).AppendDocument(nil), got, "case %d", i)
	}
}

// The index leaves one candidate among distinct objects or decimals, and finds numbers by equal ones of other types.
func TestJSONIndexNarrowsSearches(t *testing.T) {
	var docs [][]byte
	add := func(decimal, text string) {
		d, _, bad := value.ParseDecimal([]byte(decimal))
		require.Nil(t, bad)
		docs = append(docs, value.JSONFromDecimal(d), parseNode(t, text).AppendDocument(nil))
	}
	for i := range 500 {
		add(fmt.Sprint(i, ".10"), fmt.Sprintf(`{"kind": "x", "id": %d}`, i))
	}
	array := nodeOf(t)(value.JSONArrayOf(docs))
	m := indexedMatcher(array)
	for _, e := range elementsOf(array) {
		require.Equal(t, 1, m.candidates(array, e).n)
	}
	docs = nil
	for _, text := range []string{
		"0", "-0.0", "1e-100", "1.2345678901234567e-25", "0.1", "0.10000000000000000000", "7", "7.00", "0.30000000000000004",
		"9007199254740993", "9007199254740993.0", "1152921504606846976", "1152921504606847000", "1.152921504606847e18",
	} {
		add(text, text)
	}
	array = nodeOf(t)(value.JSONArrayOf(docs))
	m = indexedMatcher(array)
	for i, a := range elementsOf(array) {
		for k, b := range elementsOf(array) {
			found := m.anyElement(array, a, func(_ *jsonMatcher, e, _ value.JSONNode) bool { return e.ID() == b.ID() })
			require.True(t, !a.Equals(b) || found, "%x and %x", docs[i], docs[k])
		}
	}
}
