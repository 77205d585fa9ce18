package expr

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/scree-db/scree/codec/value"
)

// The ASCII fast path of LIKE agrees with the general matcher.
func TestLikeASCIIMatchesGeneralMatcher(t *testing.T) {
	for _, collation := range []int32{-45, -255} { // utf8mb4_general_ci, utf8mb4_0900_ai_ci
		coll, err := value.CollatorByID(collation)
		require.NoError(t, err)
		c := newChars(coll, false)
		rapid.Check(t, func(t *rapid.T) {
			pattern := rapid.StringMatching(`[aAbB %.\x01-]{0,8}`).Draw(t, "pattern")
			text := rapid.StringMatching(`[aAbB .\x01\x02é-]{0,12}`).Draw(t, "text")
			parts := parseLike([]byte(pattern), '\\', c)
			if got, want := compileLike([]byte(pattern), '\\', c)([]byte(text)), matchParts([]byte(text), parts, c); got != want {
				t.Fatalf("%q LIKE %q: %v, want %v", text, pattern, got, want)
			}
		})
	}
}

// The literal prefix and the search that reject strings early agree with the general matcher.
func TestLikeWildcardsMatchGeneralMatcher(t *testing.T) {
	coll, err := value.CollatorByID(-46) // utf8mb4_bin
	require.NoError(t, err)
	c := newChars(coll, false)
	rapid.Check(t, func(t *rapid.T) {
		pattern := []byte(rapid.StringMatching(`([aé_%]|\\_){0,5}`).Draw(t, "pattern"))
		match, parts := compileLike(pattern, '\\', c), parseLike(pattern, '\\', c)
		for _, text := range rapid.SliceOfN(rapid.StringMatching(`[aé_]{0,5}`), 30, 30).Draw(t, "texts") {
			require.Equal(t, matchParts([]byte(text), parts, c), match([]byte(text)), "%q LIKE %q", text, pattern)
		}
	})
}

func BenchmarkLikeIgnoresCase(b *testing.B) {
	coll, err := value.CollatorByID(-255)
	require.NoError(b, err)
	c := newChars(coll, false)
	text := []byte("node 17 of the second rack gave a timeout after 30 s, node 7 went on in its place")
	for _, pattern := range []string{"%TIMEOUT%node 7%", "%nothing%"} {
		parts, match := parseLike([]byte(pattern), '\\', c), compileLike([]byte(pattern), '\\', c)
		b.Run(fmt.Sprint(pattern, "/classes"), func(b *testing.B) {
			for range b.N {
				match(text)
			}
		})
		b.Run(fmt.Sprint(pattern, "/characters"), func(b *testing.B) {
			for range b.N {
				matchParts(text, parts, c)
			}
		})
	}
}

// The classes of ASCII characters agree with their sort keys, and are found without comparing all pairs.
func TestASCIIClassesMatchSortKeys(t *testing.T) {
	for _, collation := range []int32{-45, -224, -255} {
		coll, err := value.CollatorByID(collation)
		require.NoError(t, err)
		var c *chars
		require.Less(t, testing.AllocsPerRun(1, func() { c = newChars(coll, false) }), 500.0)
		for i, a := range c.class {
			for j, b := range c.class {
				require.Equal(t, c.sameKey([]byte{byte(i)}, []byte{byte(j)}), a == b, "%d: %q and %q", collation, i, j)
			}
		}
	}
}
