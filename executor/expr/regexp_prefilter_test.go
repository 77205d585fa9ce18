package expr

import (
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"
	"unicode"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/scree-db/scree/internal/simd"
)

// The regular expression matches no text that its prefilter excludes.
func TestLiteralPrefilterExcludesNoMatch(t *testing.T) {
	part := rapid.SampledFrom([]string{
		"a", "ab", "K", "k", "ä", "b*", "a+", "(ab|k)", "(a|b*)", "(?i:ab)", "[ak]", "|", "(ba){2}", "(ab){0,1}", ".", "^", "$",
		"σ", "Я", "中", "\ufffd",
	})
	letter := rapid.SampledFrom([]rune("abABkK\u212aäÄςΣя中"))
	excluded := 0
	rapid.Check(t, func(r *rapid.T) {
		text := rapid.SampledFrom([]string{"", "(?i)"}).Draw(r, "flags")
		for _, p := range rapid.SliceOfN(part, 1, 5).Draw(r, "parts") {
			text += p
		}
		re, prefilter := regexp.MustCompile(text), newLiteralPrefilter(text)
		for _, s := range rapid.SliceOfN(rapid.StringOfN(letter, 0, 6, -1), 30, 30).Draw(r, "texts") {
			if s = strings.ReplaceAll(s, "AA", "\xff"); prefilter.excludes([]byte(s)) {
				excluded++
				require.False(r, re.MatchString(s), "%s in %s", text, s)
			}
		}
	})
	if !testing.Short() { // fewer random cases may miss the path
		require.Positive(t, excluded)
	}
}

// The search through a batch keeps every row that the regular expression matches.
func TestLiteralRowFilterKeepsAllMatches(t *testing.T) {
	r, dropped := rand.New(rand.NewPCG(1, 2)), 0
	letters := []rune("aAkK\u212aſsSςΣяЯ中😀ι\u0345აᲐß ")
	word := func(most int) string {
		text := make([]rune, 1+r.IntN(most))
		for i := range text {
			text[i] = letters[r.IntN(len(letters))]
		}
		return string(text)
	}
	for range 300 {
		text := []string{"", "(?i)"}[r.IntN(2)] + word(3) + []string{"", "|", ".", "+|"}[r.IntN(4)] + word(3)
		re, filter := regexp.MustCompile(text), newLiteralPrefilter(text).rowFilter()
		if filter == nil {
			continue
		}
		rows, offsets, data := []int32(nil), []int32{0}, []byte(nil)
		for i := range int32(400) {
			data = append(data, word(12)...)
			rows, offsets = append(rows, i), append(offsets, int32(len(data)))
		}
		kept := filter(slices.Clone(rows), offsets, data)
		dropped += len(rows) - len(kept)
		misses := func(i int32) bool { return !re.Match(data[offsets[i]:offsets[i+1]]) }
		require.Equal(t, slices.DeleteFunc(rows, misses), slices.DeleteFunc(kept, misses), text)
	}
	require.Equal(t, simd.Accelerated(), dropped > 10_000)
}

func TestEastAsianCharactersHaveNoCase(t *testing.T) {
	for r := range rune(1 << 16) {
		if isEastAsian(r) && (unicode.SimpleFold(r) != r || unicode.ToLower(r) != r || unicode.ToUpper(r) != r) {
			t.Fatalf("%U has another case", r)
		}
	}
}
