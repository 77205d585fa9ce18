package value

import (
	"bytes"
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/require"
)

// A string that matches a prefix character by character has its sort key within LikeKeys, whatever follows.
func TestLikeKeys(t *testing.T) {
	alphabet := []rune("aAáeäsßlLł·cChHиИй\u0306\u0301\u00a0  \t\x00เก中😀")
	r := rand.New(rand.NewPCG(1, 1))
	random := func(n int) (s []rune) {
		for range n {
			s = append(s, alphabet[r.IntN(len(alphabet))])
		}
		return s
	}
	for _, name := range []string{
		"binary", "utf8mb4_bin", "utf8mb4_general_ci", "utf8mb4_unicode_ci", "utf8mb4_unicode_520_ci", "utf8mb4_0900_ai_ci",
		"utf8mb4_czech_ci", "utf8mb4_spanish2_ci", "utf8mb4_danish_ci", "latin1_swedish_ci", "latin1_german2_ci", "gbk_chinese_ci",
	} {
		collation, err := CollationByName(name)
		require.NoError(t, err)
		c := collation.collator
		least, _ := LikeKeys(c, []byte("bob"))
		require.Equal(t, c.AppendKey(nil, []byte("bob")), least, name)
		for range 5000 {
			s := random(1 + r.IntN(3))
			pattern := string(s)
			for i := range s {
				for _, other := range random(20) {
					if m, ok := c.(RuneMatcher); ok && m.SameRune(s[i], other) {
						s[i] = other
					}
				}
			}
			text := string(append(s, random(r.IntN(3))...))
			least, prefix := LikeKeys(c, []byte(pattern))
			key := c.AppendKey(nil, []byte(text))
			if bytes.Compare(key, least) < 0 || bytes.Compare(key, prefix) > 0 && !bytes.HasPrefix(key, prefix) {
				t.Fatalf("%s: %+q matches %+q, but its key %x is not from %x to %x", name, text, pattern, key, least, prefix)
			}
		}
	}
}
