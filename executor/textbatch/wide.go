package textbatch

import (
	"math"
	"unicode/utf8"

	"github.com/scree-db/scree/internal/chartable"
)

// wideLookups holds the tables of translateWide, which covers the Basic Multilingual Plane.
type wideLookups struct {
	// The character that a byte begins is chars[base+rest>>shift], where rest has the low six bits of the next two bytes.
	leads [1 << 8]struct{ base, shift uint32 }
	// Each length has a section of its own, so an overlong encoding finds no character.
	chars [oneByteChars + utf8.RuneSelf]wideChar
}

const (
	twoByteChars = math.MaxUint16 + 1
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
	for r := range rune(math.MaxUint16 + 1) {
		key, ok := keyOf(r)
		if !ok || len(key) > wideKeyMax {
			continue
		}
		size := utf8.RuneLen(r)
		section, tailBits := [...]rune{oneByteChars, twoByteChars, 0}[size-1], 6*(size-1)
		lead, c := &l.leads[string(r)[0]], &l.chars[section+r]
		lead.base, lead.shift = uint32(section+r>>tailBits<<tailBits), uint32(12-tailBits)
		c.keyBytes, c.inBytes = uint8(copy(c.key[:], key)), uint8(size)
	}
	return l
}
