package textbatch

import (
	"iter"
	"math"
	"unicode/utf8"

	"github.com/scree-db/scree/internal/chartable"
)

// The tables of characters cover the Basic Multilingual Plane, and after it U+1F000 to U+1FFFF, which has the emoji.
const (
	planeChars   = math.MaxUint16 + 1
	firstEmoji   = 0x1f000
	emojiChars   = 1 << 12
	coveredChars = planeChars + emojiChars
)

// covered yields the index in the tables, and the character, of each one that they cover.
func covered() iter.Seq2[int, rune] {
	return func(yield func(int, rune) bool) {
		for i := range coveredChars {
			r := rune(i)
			if i >= planeChars {
				r += firstEmoji - planeChars
			}
			if utf8.ValidRune(r) && !yield(i, r) {
				return
			}
		}
	}
}

// indexOf is the inverse of covered.
func indexOf(r rune) (_ int, ok bool) {
	if r < planeChars {
		return int(r), true
	}
	return int(r - firstEmoji + planeChars), r >= firstEmoji && r < firstEmoji+emojiChars
}

// wideLookups holds the tables of translateWide.
type wideLookups struct {
	// The character that a byte begins is chars[base+rest>>shift], where rest has the low six bits of the next two bytes.
	leads [1 << 8]struct{ base, shift uint32 }
	// Each length has a section of its own, so an overlong encoding finds no character.
	chars [oneByteChars + utf8.RuneSelf]wideChar
}

const (
	twoByteChars = coveredChars
	oneByteChars = twoByteChars + chartable.Limit
	wideKeyMax   = 6
)

// wideChar is zero for a character that is not covered.
type wideChar struct {
	key               [wideKeyMax]byte
	keyBytes, inBytes uint8
}

func (t *Table) newWideLookups() *wideLookups {
	l, keyOf := new(wideLookups), t.charKeys()
	for i := range l.leads {
		l.leads[i].shift = 12 // selects chars[0], which is overlong
	}
	for i, r := range covered() {
		key, ok := keyOf(r)
		if !ok || len(key) > wideKeyMax {
			continue
		}
		text := string(r)
		tail := text[max(len(text)-3, 0):] // without the first byte of an emoji
		section, tailBits := [...]int{oneByteChars, twoByteChars, 0}[len(tail)-1], 6*(len(tail)-1)
		lead, c := &l.leads[tail[0]], &l.chars[section+i]
		lead.base, lead.shift = uint32(section+i>>tailBits<<tailBits), uint32(12-tailBits)
		c.keyBytes, c.inBytes = uint8(copy(c.key[:], key)), uint8(len(text))
	}
	return l
}
