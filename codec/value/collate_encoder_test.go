package value

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"maps"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// textParts has letters of many scripts, expansions, ignorable characters, padding and invalid UTF-8.
var textParts = append(
	strings.Split("aAbchHlLsSz09 _-éÉßæœ·иИйяЁαΣςاوي中文あアー한글😀’ﷺ\x00\x01\t\u00a0\u00ad\u0301\u0306\u0654\ufffd", ""),
	"\x80", "\xc3", "\xe4\xb8", "\xff", "\xe0\x81\x81", "\xed\xa0\x80", "        ", "a common prefix", "中文 한l글 あ", "เกโก")

// plainKey computes a sort key character by character.
func plainKey(c Collator, s []byte) (key []byte) {
	switch c := c.(type) {
	case *weightCollator:
		return c.table().appendWeights(nil, trimIf(c.pad, s))
	case *codeCollator:
		for _, r := range string(trimIf(c.pad, s)) {
			key = appendCode(key, c.lookupKey(c.keys(), r))
		}
		return key
	case levelCollator:
		for _, level := range c {
			key = append(append(key, plainKey(level, s)...), 0, 0)
		}
		return key[:len(key)-2]
	}
	return c.AppendKey(nil, s)
}

// contractionsOf returns the contractions of a collation's first level.
func contractionsOf(c Collator) (list []string) {
	if levels, ok := c.(levelCollator); ok {
		c = levels[0]
	}
	if w, ok := c.(*weightCollator); ok {
		for _, first := range slices.Sorted(maps.Keys(w.table().contractions)) {
			for _, x := range w.table().contractions[first] {
				list = append(list, string(first)+string(x.rest))
			}
		}
	}
	return list
}

func TestKeysAndComparisonsMatchPlainKeys(t *testing.T) {
	for _, collation := range storedCollations() {
		c, random := collation.collator, rand.New(rand.NewPCG(1, uint64(collation.ID)))
		contractions := contractionsOf(c)
		text := func(s []byte) []byte {
			for range random.IntN(12) {
				if len(contractions) > 0 && random.IntN(5) == 0 { // those of short characters come first
					s = append(s, contractions[random.IntN(min(len(contractions), 4<<random.IntN(10)))]...)
				} else {
					s = append(s, textParts[random.IntN(len(textParts))]...)
				}
			}
			return s
		}
		for range 300 {
			a := text(nil)
			b := text(bytes.Clone(a[:random.IntN(len(a)+1)]))
			if !bytes.Equal(plainKey(c, a), c.AppendKey([]byte("x"), a)[1:]) {
				t.Fatalf("%s: wrong key of %q", collation.Name, a)
			}
			want := bytes.Compare(plainKey(c, a), plainKey(c, b))
			for _, c := range []Collator{c, Compact(c)} {
				key := c.AppendKey(nil, a)
				if c.Compare(a, b) != want || bytes.Compare(key, c.AppendKey(nil, b)) != want {
					t.Fatalf("%s: wrong order of %q and %q", collation.Name, a, b)
				}
				prefix, bound := binary.BigEndian.Uint64(append(key, make([]byte, 8)...)), leadingWord(c.AppendKey(nil, b))
				if KeyPrefix(c, a, 0, math.MaxUint64, new([]byte)) != prefix ||
					cmp.Compare(KeyPrefix(c, a, bound, bound, new([]byte)), bound) != cmp.Compare(prefix, bound) {
					t.Fatalf("%s: wrong prefix of %q", collation.Name, a)
				}
			}
		}
	}
}

func TestWeightCodeKeepsOrderAndIsPrefixFree(t *testing.T) {
	for _, c := range []*weightCollator{generalCI, unicodeCI, unicode0900} {
		code := newWeightCode(c.table())
		for w := range uint16(1<<16 - 1) {
			if a, b := code.append(nil, []uint16{w}), code.append(nil, []uint16{w + 1}); bytes.Compare(a, b) >= 0 || bytes.HasPrefix(b, a) {
				t.Fatalf("weight %#x has the code %x, and the next %x", w, a, b)
			}
		}
		require.Len(t, Compact(c).AppendKey(nil, []byte("Été 42, Язык")), 12)
	}
}

var sampleTexts = [][2]string{
	{"English", "The quick brown fox jumps over the lazy dog"}, {"French", "Dès Noël où un zéphyr haï me vêt de glaçons"},
	{"Russian", "Съешь же ещё этих мягких французских булок"}, {"Arabic", "نص حكيم له سر قاطع وذو شأن عظيم"},
	{"Chinese", "天地玄黄宇宙洪荒日月盈昃辰宿列张"}, {"Korean", "다람쥐 헌 쳇바퀴에 타고파"},
}

func TestCollatorsDoNotAllocate(t *testing.T) {
	key := make([]byte, 0, 1024)
	for _, name := range []string{"utf8mb4_0900_ai_ci", "utf8mb4_general_ci", "utf8mb4_unicode_ci", "utf8mb4_unicode_520_ci"} {
		for _, sample := range sampleTexts {
			c, a, b := collator(t, name), []byte(sample[1]), []byte(strings.ToUpper(sample[1]))
			require.Zero(t, testing.AllocsPerRun(5, func() {
				c.AppendKey(key[:0], a)
				c.Compare(a, b)
				KeyPrefix(Compact(c), a, 0, math.MaxUint64, &key)
			}), "%s in %s", sample[0], name)
		}
	}
}

func BenchmarkCompactKey(b *testing.B) {
	c := Compact(collator(b, "utf8mb4_0900_ai_ci"))
	for _, sample := range sampleTexts {
		b.Run(sample[0], func(b *testing.B) {
			var key []byte
			for text := []byte(sample[1]); b.Loop(); {
				key = c.AppendKey(key[:0], text)
			}
		})
	}
}
