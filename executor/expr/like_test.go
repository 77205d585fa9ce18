package expr

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"regexp"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/scree-db/scree/codec/value"
)

// foldingCollations are general_ci, unicode_ci, unicode_520_ci, 0900_ai_ci, 0900_as_cs, latin1_swedish_ci and latin2_czech_cs.
var foldingCollations = []int32{-45, -224, -246, -255, -278, -8, -2}

// A search in folded text agrees with the general matcher.
func TestFoldedSearchMatchesGeneralMatcher(t *testing.T) {
	alphabet := strings.Split("aÁＡßẞяЯあア😀 _＿\x01\u200b\xff", "")
	for _, collation := range foldingCollations {
		rapid.Check(t, func(t *rapid.T) {
			c, err := newChars(foldRules{collation: collation}, false)
			require.NoError(t, err)
			draw := func(most int, more ...string) []byte {
				return []byte(strings.Join(rapid.SliceOfN(rapid.SampledFrom(append(more, alphabet...)), 0, most).Draw(t, "text"), ""))
			}
			pattern, sub := bytes.Join([][]byte{draw(1), draw(3, "%", `\_`), draw(1)}, []byte("%")), draw(2)
			match, parts := compileLike(pattern, '\\', c), parseLike(pattern, '\\', c)
			for range 30 {
				text, want := draw(12), -1
				require.Equal(t, matchParts(text, parts, c), match(text), "%q LIKE %q", text, pattern)
				for at := runes(text, c.binary); at >= 0; at-- {
					if _, ok := c.prefix(text[cutAt(text, at, c.binary):], sub); ok {
						want = at
					}
				}
				require.Equal(t, want, c.position(text, sub), "%q in %q", sub, text)
			}
		})
	}
}

// A search that skips characters finds the same first match as one that tries each, also among equal characters of other lengths.
func TestSkippingSearchMatchesGeneralMatcher(t *testing.T) {
	classes := [][]string{
		{"a", "Á", "Ａ", "𝐚"}, {"я", "Я"}, {"あ", "ア"}, {"一", "⼀"}, {"😀", "\ufffd", "\xff", "\x80", "\xe4"}, {"O", " "},
	}
	for _, collation := range foldingCollations {
		c, err := newChars(foldRules{collation: collation, pattern: true}, false)
		require.NoError(t, err)
		r, found := rand.New(rand.NewPCG(1, 2)), 0
		for range 2000 {
			var text, literal []byte
			from, length, kinds := r.IntN(12), 1+r.IntN(5), 1+r.IntN(len(classes))
			for i := range 14 {
				class := classes[r.IntN(kinds)]
				if text = append(text, class[r.IntN(len(class))]...); i >= from && i < from+length {
					literal = append(literal, class[r.IntN(len(class))]...)
				}
			}
			if search := newFoldedSearch(c.folder, literal); search != nil {
				want := (&likePart{text: literal}).end(text, c)
				require.Equal(t, want, search.end(text), "%q in %q, collation %d", literal, text, collation)
				found += min(want+1, 1)
			}
		}
		require.Positive(t, found)
	}
}

// The literal prefix and the search that reject strings early agree with the general matcher.
func TestLikeWildcardsMatchGeneralMatcher(t *testing.T) {
	c, err := newChars(foldRules{collation: -46}, false) // utf8mb4_bin
	require.NoError(t, err)
	rapid.Check(t, func(t *rapid.T) {
		pattern := []byte(rapid.StringMatching(`([aé_%]|\\_){0,5}`).Draw(t, "pattern"))
		match, parts := compileLike(pattern, '\\', c), parseLike(pattern, '\\', c)
		for _, text := range rapid.SliceOfN(rapid.StringMatching(`[aé_]{0,5}`), 30, 30).Draw(t, "texts") {
			require.Equal(t, matchParts([]byte(text), parts, c), match([]byte(text)), "%q LIKE %q", text, pattern)
		}
	})
}

func BenchmarkLikeIgnoresCase(b *testing.B) {
	c, err := newChars(foldRules{collation: -255}, false)
	require.NoError(b, err)
	text := []byte("node 17 of the second rack gave a timeout after 30 s, node 7 went on in its place")
	for _, pattern := range []string{"%TIMEOUT%node 7%", "%nothing%"} {
		parts, match := parseLike([]byte(pattern), '\\', c), compileLike([]byte(pattern), '\\', c)
		b.Run(fmt.Sprint(pattern, "/folded"), func(b *testing.B) {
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

// Two characters fold to the same one if and only if they have the same sort key.
func TestFoldingMatchesSortKeys(t *testing.T) {
	for _, collation := range foldingCollations {
		coll, err := value.CollatorByID(collation)
		require.NoError(t, err)
		keyOf := func(r rune) string { return string(coll.AppendKey(nil, []byte(string(r)))) }
		f, byKey := newFolder(foldRules{collation: collation}, coll), map[string]rune{}
		for r := range rune(0x20000) {
			folded, key := f.fold(r), keyOf(r)
			if !utf8.ValidRune(r) || r == ' ' && folded == ' ' {
				continue
			}
			if first, seen := byKey[key]; seen && first != folded || keyOf(folded) != key || folded == ' ' {
				t.Fatalf("collation %d folds %q to %q", collation, r, folded)
			}
			byKey[key] = folded
		}
	}
}

func TestCaseMappingMatchesLibrary(t *testing.T) {
	text := []byte("\xffé\x80")
	// These pairs are from after Unicode 9, and MySQL 8.4 converts none of them.
	newer := regexp.MustCompile("[\u0282\u10d0-\u10ff\u1c90-\u1cbf\u1d8e\u2c2f\u2c5f\ua794\ua7b8-\ua7f6\U00010570-\U000105bc" +
		"\u019b\u0264\u1c89\u1c8a\U00010d50-\U00010d85]")
	var kept []byte
	for r := range rune(0x11000) {
		if newer.MatchString(string(r)) {
			kept = utf8.AppendRune(kept, r)
		} else {
			text = utf8.AppendRune(text, r)
		}
	}
	require.Equal(t, kept, lowerText(nil, kept))
	require.Equal(t, kept, upperText(nil, kept))
	require.Equal(t, bytes.ToLower(text), lowerText(nil, text))
	require.Equal(t, bytes.ToUpper(text), upperText(nil, text))
}

// The answers are those of MySQL 8.4, whose LOCATE finds only the space itself.
func TestLikeEquatesSpacesOfEqualWeight(t *testing.T) {
	for collation, equal := range map[int32]bool{-255: true, -224: true, -246: true, -45: false, -278: false} {
		c, err := newChars(foldRules{collation: collation, pattern: true}, false)
		require.NoError(t, err)
		like := func(text, pattern string) bool { return compileLike([]byte(pattern), '\\', c)([]byte(text)) }
		require.Equal(t, equal, like("a\u00a0b", "a b"), collation)
		require.Equal(t, equal, like("a b", "%\u3000%"), collation)
		require.False(t, like("a\u200bb", "a b"), collation)
		c, err = newChars(foldRules{collation: collation}, false)
		require.NoError(t, err)
		require.Equal(t, -1, c.position([]byte("a\u00a0b"), []byte(" ")), collation)
	}
}
