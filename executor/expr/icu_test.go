package expr

import (
	"regexp"
	"testing"

	"github.com/stretchr/testify/require"
)

// The patterns are in ICU syntax, as in MySQL 8. want is the first match, or "-" if there is none.
func TestRegexpAcceptsICUSyntax(t *testing.T) {
	for _, c := range []struct{ pattern, text, want string }{
		{`^\w$`, "é", "é"}, {`\bt`, "un été", "-"}, {`\bt`, "un thé", "t"},
		{`.+?\b`, "Text\u00addatei öffnen", "Text\u00addatei"}, {`.+?\b`, "कि ता", "कि"},
		{`\b.`, " \u0301b", "b"}, {`\Bb`, "a\u00adb", "b"}, {`\b(é)\1\b`, "aéé éé", "éé"}, {`\Bé`, "a é", "-"},
		{`[[:punct:]]+`, "a+$!,", "!,"}, {`[[:^punct:]]+`, "a+$!", "a+$"}, {`[[:alpha:]]+`, "1हिंदी", "हिंदी"},
		{`[[:upper:]]`, "aⅠ", "Ⅰ"}, {`\s+`, "a\v\u0085", "\v\u0085"}, {`(?i)ени.`, "ПЕНИЕ", "ЕНИЕ"},
		{`\w+`, "été-là", "été"}, {`\W`, "été là", " "}, {`\d+`, "a٣٤", "٣٤"},
		{`[[a-z]&&[^a]]`, "ab", "b"}, {`^[a-z[0-9]]$`, "5", "5"},
		{`[a-z&&[def]]+`, "abcdefg", "def"}, {`[a-z--[aeiou]]+`, "aebcd", "bcd"},
		{`[\w&&[^\d]]+`, "12é", "é"}, {`[^\W_]+`, "__é1", "é1"}, {`[[:alpha:]]+`, "1été", "été"},
		{`[[:^alpha:]]+`, "é12", "12"}, {`[[:alpha:]]+`, "1ab", "ab"},
		{`[^[a-c]]`, "abcd", "d"}, {`a.c`, "a\rc", "-"}, {`a.c`, "abc", "abc"},
		{`a$`, "a\n", "a"}, {`a$`, "ba", "a"}, {`a\Z`, "a\n", "a"},
		{`\u00e9+`, "aéé", "éé"}, {`\x{e9}`, "é", "é"}, {`\x41`, "A", "A"},
		{`[\u0041-\u0043]+`, "xABCD", "ABC"}, {`\0101`, "A", "A"}, {`\Qa.b\E`, "aab a.b", "a.b"},
		{`(a)\1`, "baa", "aa"}, {`(?<=a)b`, "bab", "b"}, {`(?>a+)b`, "aab", "aab"},
		{`\h+`, "a \t", " \t"}, {`\R`, "a\r\nb", "\r\n"}, {`\p{Greek}+`, "aβγ", "βγ"},
		{`\p{script=Greek}+`, "aβγ", "βγ"}, {`[\p{L}--[a-z]]`, "aé", "é"},
		{`[]a]+`, "]a", "]a"}, {`[a\]]+`, "a]", "a]"}, {`a{2}`, "aaa", "aa"}, {`[&]`, "&", "&"},
	} {
		p, err := compilePattern(c.pattern, "", nil)
		require.NoError(t, err, c.pattern)
		at, err := p.find([]byte(c.text), 0)
		require.NoError(t, err, c.pattern)
		got := "-"
		if at != nil {
			got = c.text[at[0]:at[1]]
		}
		require.Equal(t, c.want, got, "%s in %q", c.pattern, c.text)
	}
	for _, bad := range []string{`a++`, `\X`, `\N{DIGIT ONE}`, `[a`, `(`, `\`, `[[:alpha:]`} {
		_, err := compilePattern(bad, "", nil)
		require.Error(t, err, bad)
	}
}

// In a search that starts in the middle of a text, ^, \b and lookbehind still see the preceding characters.
func TestRegexpSearchKeepsContext(t *testing.T) {
	for pattern, text := range map[string]string{`^a`: "aaa", `\ba`: "aab", `(?<!a)a`: "aaa"} {
		p, err := compilePattern(pattern, "", nil)
		require.NoError(t, err)
		at, err := p.find([]byte(text), 1)
		require.NoError(t, err)
		require.Nil(t, at, pattern)
	}
}

// The set that replaces the separator of phrases for ASCII text has the same ASCII members, with and without case folding.
func TestASCIISeparator(t *testing.T) {
	for _, flags := range []string{"", "i"} {
		p, err := compilePattern(phraseSeparator, flags, nil)
		require.NoError(t, err)
		require.NotContains(t, p.plain.fast.String(), `\p`)
		want := regexp.MustCompile(p.withFlags(phraseSeparator))
		for r := range rune(0x370) {
			got, err := p.matches([]byte(string(r)))
			require.NoError(t, err)
			require.Equal(t, want.MatchString(string(r)), got, "%q", r)
		}
	}
}

// Other sets keep their Unicode properties.
func TestPropertiesInSets(t *testing.T) {
	p, err := compilePattern(`[[^\p{L}]]`, "i", nil)
	require.NoError(t, err)
	got, err := p.matches([]byte("k"))
	require.NoError(t, err)
	require.False(t, got)
	_, err = compilePattern(`[+-\p{N}]`, "", nil)
	require.Error(t, err)
}
