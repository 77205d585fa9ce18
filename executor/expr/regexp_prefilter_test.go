package expr

import (
	"regexp"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"
)

// The regular expression matches no text that its prefilter excludes.
func TestLiteralPrefilterExcludesNoMatch(t *testing.T) {
	part := rapid.SampledFrom([]string{
		"a", "ab", "K", "k", "ä", "b*", "a+", "(ab|k)", "(a|b*)", "(?i:ab)", "[ak]", "|", "(ba){2}", "(ab){0,1}", ".", "^", "$",
	})
	excluded := 0
	rapid.Check(t, func(r *rapid.T) {
		text := rapid.SampledFrom([]string{"", "(?i)"}).Draw(r, "flags")
		for _, p := range rapid.SliceOfN(part, 1, 5).Draw(r, "parts") {
			text += p
		}
		re, prefilter := regexp.MustCompile(text), newLiteralPrefilter(text)
		for _, s := range rapid.SliceOfN(rapid.StringOfN(rapid.SampledFrom([]rune("abABkK\u212aä")), 0, 6, -1), 30, 30).Draw(r, "texts") {
			if prefilter.excludes([]byte(s)) {
				excluded++
				require.False(r, re.MatchString(s), "%s in %s", text, s)
			}
		}
	})
	if !testing.Short() { // fewer random cases may miss the path
		require.Positive(t, excluded)
	}
}
