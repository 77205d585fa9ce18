package expr

import (
	"regexp"
	"strings"
	"testing"
	"unicode"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"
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

func TestEastAsianCharactersHaveNoCase(t *testing.T) {
	for r := range rune(1 << 16) {
		if isEastAsian(r) && (unicode.SimpleFold(r) != r || unicode.ToLower(r) != r || unicode.ToUpper(r) != r) {
			t.Fatalf("%U has another case", r)
		}
	}
}
