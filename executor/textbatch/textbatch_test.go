package textbatch

import (
	"bytes"
	"encoding/binary"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/internal/simd"
)

var alphabets = []string{
	"etaoinSHchl ", "etaÉéèàçs ", "оеаИинтсрйя ", "αβγάΩσς ", "بتثجلمن ", "aéßяبλł?", "的一是 a", "あアｱがーかe", "가각한글 ",
	"a😀😁❤\ufe0f🇩👍🏽🄐", "aẬⓐＡ𝐚ắ", "เกโ😀😁",
}

// oddities are ignorable, continue contractions, expand, or are invalid.
var oddities = []string{
	"\x00", "\t", "и\u0306", "l·", "\u0301", "ا\u0653", "ß", "ǆ", "ﬃ", "😀", "\xc3", "\x9f", "\xc0\x80", "\xe0\x80", "\xff", "   ",
	"\xe0\x81\x81", "\xed\xa0\x80", "\xe4\xb8", "\xf0\x9f", "\xf0\x9f\x98", "\x9f\x98\x80", "\xf0\x9e\x98\x80", "\xf1\x9f\x98\x80",
}

// generate returns strings of about size characters, of which one in odd is unusual. Some then end within a character.
func generate(r *rand.Rand, alphabet string, rows, size, odd int) (offsets []int32, data []byte) {
	letters := strings.Split(alphabet, "")
	for range rows {
		if offsets = append(offsets, int32(len(data))); r.IntN(odd) == 0 {
			data = append(data, "é"...)
			offsets[len(offsets)-1]++
		}
		for range r.IntN(2 * size) {
			switch r.IntN(odd) {
			case 0:
				data = append(data, oddities[r.IntN(len(oddities))]...)
			case 1:
				data = append(data, string(r.Int32N(0x800<<r.IntN(7)))...)
			default:
				data = append(data, letters[r.IntN(len(letters))]...)
			}
		}
	}
	return append(offsets, int32(len(data))), slices.Clip(data)
}

const never = 1 << 30

func tableOf(t testing.TB, id int32) *Table {
	c, err := value.CollatorByID(-id)
	require.NoError(t, err)
	return For(c)
}

func requireKeys(t *testing.T, table *Table, offsets []int32, data []byte) {
	k := table.Keys(data)
	defer k.Release()
	for i, to := range offsets[1:] {
		s := data[offsets[i]:to]
		want, got := table.coll.AppendKey(nil, s), k.Of(offsets[i], to)
		if !bytes.Equal(want, got) {
			t.Fatalf("%q has the key %x, want %x", s, got, want)
		}
		prefix, exact := k.Prefix(offsets[i], to)
		head := append(want, make([]byte, 8)...)[:8]
		if prefix != binary.BigEndian.Uint64(head) || exact && !bytes.Equal(want, bytes.TrimRight(head, "\x00")) {
			t.Fatalf("%q has the prefix %x (exact: %v), want that of %x", s, prefix, exact, want)
		}
		if b := table.Bounds(s); prefix < b.Low() || prefix > b.High() {
			t.Fatalf("%q has the prefix %x, outside of %x to %x", s, prefix, b.Low(), b.High())
		}
	}
}

func TestKeysMatchCollator(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	for _, c := range value.Collations() {
		t.Run(c.Name, func(t *testing.T) {
			for _, alphabet := range alphabets {
				offsets, data := generate(r, alphabet, 600, 1+r.IntN(20), 100<<r.IntN(5))
				requireKeys(t, tableOf(t, c.ID), offsets, data)
			}
		})
	}
	for _, alphabet := range alphabets {
		offsets, data := generate(r, alphabet, 50, windowBytes/2, never)
		requireKeys(t, tableOf(t, 255), offsets, data)
	}
}

// Each pair of bytes lies on the boundary of two chunks, within a string and between two.
func TestKeysAcrossChunks(t *testing.T) {
	table := tableOf(t, 255)
	for pair := range 1 << 16 {
		data := slices.Concat(bytes.Repeat([]byte("a"), chunkBytes-1), []byte{byte(pair), byte(pair >> 8)}, []byte("éя"))
		data = append(data, strings.Repeat("b", 3*chunkBytes)...)
		requireKeys(t, table, []int32{0, int32(len(data))}, data)
		requireKeys(t, table, []int32{0, chunkBytes, int32(len(data))}, data)
	}
}

var commonCollations = []int32{255, -value.Superseded0900, 45, 224, 246, 8}

func TestKernelTranslatesCommonText(t *testing.T) {
	for _, id := range commonCollations {
		for _, alphabet := range alphabets[:10] {
			k := tableOf(t, id).Keys([]byte(alphabet))
			_, ok := k.Translated(0, int32(len(alphabet)))
			require.Equal(t, simd.Accelerated(), ok, "%d: %s", id, alphabet)
			k.Release()
		}
	}
}

// contains defines a match: by bytes without a table, and otherwise character by character.
func contains(table *Table, s, literal []byte) bool {
	if table == nil {
		return bytes.Contains(s, literal)
	}
	for text, want := bytes.Runes(s), bytes.Runes(literal); len(text) >= len(want); text = text[1:] {
		if slices.EqualFunc(text[:len(want)], want, table.coll.(value.RuneMatcher).SameRune) {
			return true
		}
	}
	return false
}

func TestSearchKeepsAllMatches(t *testing.T) {
	r, all, dropped := rand.New(rand.NewPCG(3, 4)), []*Table{nil}, 0
	for _, id := range commonCollations {
		all = append(all, tableOf(t, id))
	}
	for n := range 420 {
		table := all[n%len(all)]
		offsets, data := generate(r, alphabets[n%len(alphabets)], 1000, 1+r.IntN(20), 50<<r.IntN(8))
		literal := data[r.IntN(len(data)-40):][:2+r.IntN(1+r.IntN(38))]
		var coll value.Collator
		if table != nil {
			coll = table.coll
		}
		s := NewSearch(coll, literal)
		if s == nil {
			continue
		}
		var rows []int32
		for i := int32(0); i < 1000; i += 1 + r.Int32N(2) {
			rows = append(rows, i)
		}
		kept := s.Filter(slices.Clone(rows), offsets, data)
		dropped += len(rows) - len(kept)
		lacks := func(i int32) bool { return !contains(table, data[offsets[i]:offsets[i+1]], literal) }
		require.Equal(t, slices.DeleteFunc(rows, lacks), slices.DeleteFunc(kept, lacks), "%q", literal)
	}
	require.Equal(t, simd.Accelerated(), dropped > 50_000)
}

// A match is found at each offset in a chunk and across two calls of the kernel, whatever the lengths of its characters.
func TestSearchAtAllOffsets(t *testing.T) {
	for _, match := range []string{"aeae", "𝐚Éắe", "ａ𝐞𝐚𝐞"} {
		for _, literal := range []string{"E", "áe", "eaẹ", "AEAE"} {
			s := NewSearch(tableOf(t, 255).coll, []byte(literal))
			require.Equal(t, simd.Accelerated(), s != nil)
			for at := searchBytes - 50; s != nil && at < searchBytes+5; at++ {
				data := []byte(strings.Repeat("-", at) + match + strings.Repeat("-", 200))
				offsets := []int32{0, int32(at), int32(at + len(match)), int32(at + 100), int32(len(data))}
				require.Equal(t, []int32{1, 3}, s.Filter([]int32{0, 1, 2, 3}, offsets, data), "%s in %s at %d", literal, match, at)
			}
		}
	}
}

// The nibbles of the letters that equal е and и also form б, р and н.
func TestSearchRejectsMixedNibbles(t *testing.T) {
	s := NewSearch(tableOf(t, 255).coll, []byte("еи"))
	require.Equal(t, simd.Accelerated(), s != nil)
	offsets, data := []int32{0}, []byte(nil)
	for _, text := range []string{"бн", "ррЁИ", "рнрн", "еѝ", strings.Repeat("-", 200)} {
		data = append(data, text...)
		offsets = append(offsets, int32(len(data)))
	}
	if s != nil {
		require.Equal(t, []int32{1, 3, 4}, s.Filter([]int32{0, 1, 2, 3, 4}, offsets, data), "the end of the text is a candidate")
	}
}

func BenchmarkKeys(b *testing.B) {
	table := tableOf(b, 255)
	for _, alphabet := range alphabets {
		offsets, data := generate(rand.New(rand.NewPCG(1, 2)), alphabet, 4096, 30, never)
		b.Run(alphabet+"/collator", func(b *testing.B) {
			var key []byte
			for b.Loop() {
				for i, to := range offsets[1:] {
					key = table.coll.AppendKey(key[:0], data[offsets[i]:to])
				}
			}
		})
		b.Run(alphabet+"/batch", func(b *testing.B) {
			for b.Loop() {
				k := table.Keys(data)
				for i, to := range offsets[1:] {
					k.Of(offsets[i], to)
				}
				k.Release()
			}
		})
	}
}
