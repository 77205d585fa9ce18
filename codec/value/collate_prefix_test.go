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
	for _, collation := range Collations() {
		name, c := collation.Name, collation.collator
		if least, _ := LikeKeys(c, []byte("12")); HasPrefixKeys(c) {
			require.Equal(t, c.AppendKey(nil, []byte("12")), least, name)
		}
		for range 500 {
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
