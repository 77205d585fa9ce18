package value

import (
	"cmp"
	"encoding/binary"
	"slices"
	"sync"
	"sync/atomic"
	"unicode/utf8"

	"github.com/scree-db/scree/internal/chartable"
)

// weightCollator orders strings by one 16-bit weight, or several or none, for each character: the general collation and
// the primary level of the Unicode Collation Algorithm. The sort key is the weights, big endian.
type weightCollator struct {
	table func() *weightTable
	pad   bool
	// compact is the result of Compact. It may be the collator itself.
	compact *weightCollator
	encoder atomic.Pointer[keyEncoder] // see keys
}

func newWeightCollator(table func() *weightTable, pad bool) *weightCollator {
	compact := &weightCollator{table: table, pad: pad}
	compact.compact = compact
	return &weightCollator{table: table, pad: pad, compact: compact}
}

// keys loads the tables on first use.
func (c *weightCollator) keys() *keyEncoder {
	if e := c.encoder.Load(); e != nil {
		return e
	}
	return c.loadKeys()
}

func (c *weightCollator) loadKeys() *keyEncoder {
	load := c.table().storedKeys
	if c == c.compact {
		load = c.table().compactKeys
	}
	c.encoder.Store(load())
	return load()
}

var (
	generalCI   = newWeightCollator(sync.OnceValue(func() *weightTable { return loadWeights("general.bin", identityWeights) }), true)
	unicode0900 = newWeightCollator(primary0900, false)

	unicodeCI = newWeightCollator(sync.OnceValue(func() *weightTable {
		t := loadWeights("uca400.bin", implicit400)
		t.basicPlane = true
		return t
	}), true)

	// general500 is the general collation before MySQL 5.1.24: ß is a letter of its own.
	general500 = newWeightCollator(sync.OnceValue(func() *weightTable {
		t := generalCI.table().overlay()
		t.add([]rune{'ß'}, []uint16{'ß'})
		t.finish()
		return t
	}), true)

	// ducet900 is the first level of Unicode's default table, and primary0900 is that of MySQL.
	ducet900 = sync.OnceValue(func() *weightTable {
		t := loadWeights("uca900.bin", implicit900)
		t.addSyllables()
		return t
	})
	primary0900 = sync.OnceValue(func() *weightTable {
		corrected := ducet900().overlay()
		readLevels("0900.1", []*weightTable{corrected})
		t := corrected.overlay()
		t.dropRedundantContractions() // MySQL lacks them
		t.finish()
		return t
	})
)

func (c *weightCollator) KeyIsIdentity() bool   { return false }
func (c *weightCollator) PadSpace() bool        { return c.pad }
func (c *weightCollator) CaseInsensitive() bool { return true }

// Compare implements Collator.
func (c *weightCollator) Compare(a, b []byte) int {
	if c.pad {
		a, b = TrimSpaces(a), TrimSpaces(b)
	}
	e := c.keys()
	t := e.table
	if n := t.commonPrefix(a, b); n > 0 {
		if a, b = a[n:], b[n:]; string(a) == string(b) {
			return 0
		}
	}
	for len(a) > 2 && len(b) > 2 {
		u, n := t.single(a)
		v, m := t.single(b)
		if u&v&isSingle == 0 || (u|v)&cellStarter != 0 && (t.mayContinue(a[n:]) || t.mayContinue(b[m:])) {
			break
		}
		if d := int32(uint16(u)) - int32(uint16(v)); d != 0 {
			return int(d>>31 | 1)
		}
		a, b = a[n:], b[m:]
	}
	return e.compare(a, b)
}

// commonPrefix returns the length of some common prefix whose weights do not depend on what follows.
func (t *weightTable) commonPrefix(a, b []byte) (n int) {
	for n+8 <= min(len(a), len(b)) && binary.LittleEndian.Uint64(a[n:]) == binary.LittleEndian.Uint64(b[n:]) {
		n += 8
	}
	for n = max(n-1, 0); n > 0 && !t.isBoundary(a[n]); {
		n--
	}
	return n
}

// isBoundary reports whether a string that is cut before the byte b has the same weights as its two parts.
func (t *weightTable) isBoundary(b byte) bool { return utf8.RuneStart(b) && t.follows[b] == 0 }

// mayContinue reports whether s may begin with a character that continues a contraction.
func (t *weightTable) mayContinue(s []byte) bool {
	return len(s) > 0 && t.follows[s[0]]>>(s[min(1, len(s)-1)]&0x3f)&1 != 0
}

// compare is Compare for any characters.
func (t *weightTable) compare(a, b []byte) int {
	var x, y []uint16
	var xbuf, ybuf [2]uint16
	for n := 0; ; x, y = x[1:], y[1:] {
		for ; len(x) == 0 && len(a) > 0; a = a[n:] {
			x, n = t.next(a, &xbuf)
		}
		for ; len(y) == 0 && len(b) > 0; b = b[n:] {
			y, n = t.next(b, &ybuf)
		}
		if len(x) == 0 || len(y) == 0 {
			return cmp.Compare(len(x), len(y))
		}
		if x[0] != y[0] {
			return cmp.Compare(x[0], y[0])
		}
	}
}

func boolInt(b bool) int {
	if b {
		return 1
	}
	return 0
}

// AppendKey implements Collator.
func (c *weightCollator) AppendKey(dst, s []byte) []byte {
	return c.keys().append(dst, trimIf(c.pad, s))
}

// appendWeights is the definition of a stored sort key. A keyEncoder is faster.
func (t *weightTable) appendWeights(dst, s []byte) []byte {
	var buf [2]uint16
	for len(s) > 0 {
		weights, size := t.next(s, &buf)
		dst, s = (*weightCode).append(nil, dst, weights), s[size:]
	}
	return dst
}

// SameRune implements RuneMatcher.
func (c *weightCollator) SameRune(a, b rune) bool {
	if a == b {
		return true
	}
	t := c.table()
	var abuf, bbuf [2]uint16
	return !(t.basicPlane && max(a, b) > 0xffff) && slices.Equal(t.of(a, &abuf), t.of(b, &bbuf))
}

// weightTable maps characters to weights. A cell of a page is
//
//	absent              the character has the weights of the rule implicit
//	count << 24 | w     count is 0 or 1: no weight, or the weight w
//	count << 24 | i     the weights are multi[i : i+count]
//
// with starter set where a contraction begins with the character.
type weightTable struct {
	base     *weightTable // whose pages are in use where the table has no own ones
	pages    [0x1100]*[256]uint32
	multi    []uint16
	implicit implicitRule
	// basicPlane is set for UCA 4.0.0. The characters beyond that plane have one weight, but in LIKE each equals only itself.
	basicPlane bool
	// contractions are the sequences by first character, longest first.
	contractions map[rune][]contraction
	// contracted has the first weight of each character at which a contraction begins to differ from its single characters.
	contracted map[uint16]bool
	// splits lists the ways to truncate a contraction, by the sort key of its first weight. That is empty for an ignorable one.
	splits func() map[string][]splitContraction
	// follows has all but the first character of each contraction, by their first byte and the low six bits of the next.
	follows [256]uint64
	// singles has isSingle, the weight and cellStarter for each character with exactly one weight, and 0 for the others.
	singles [chartable.Limit]uint32

	storedKeys, compactKeys func() *keyEncoder
}

// implicitRule returns the weights of a character without an entry, and their number.
type implicitRule func(r rune) (first, second uint16, n int)

type contraction struct {
	rest    []rune
	weights []uint16
}

const (
	cellAbsent  = 1<<32 - 1
	cellStarter = 1 << 31
	isSingle    = 1 << 24
	cellValue   = 1<<24 - 1
)

func (t *weightTable) cell(r rune) uint32 {
	if page := t.pages[r>>8]; page != nil {
		return page[r&0xff]
	}
	return cellAbsent
}

// of gives the weights of a character on its own.
func (t *weightTable) of(r rune, buf *[2]uint16) []uint16 {
	cell := t.cell(r)
	if cell == cellAbsent {
		var n int
		buf[0], buf[1], n = t.implicit(r)
		return buf[:n]
	}
	switch n := cell &^ cellStarter >> 24; n {
	case 0:
		return nil
	case 1:
		buf[0] = uint16(cell)
		return buf[:1]
	default:
		i := cell & cellValue
		return t.multi[i : i+n]
	}
}

// single returns the element of singles for the first character of s, and its length. s has at least two bytes.
func (t *weightTable) single(s []byte) (cell uint32, size int) {
	if s[0] < utf8.RuneSelf {
		return t.singles[s[0]], 1
	}
	if s[0]-0xc2 < 0xe0-0xc2 && s[1]&0xc0 == 0x80 {
		return t.singles[uint(s[0]&0x1f)<<6|uint(s[1]&0x3f)], 2
	}
	return 0, 0
}

func (t *weightTable) isStarter(r rune) bool {
	return t.cell(r) != cellAbsent && t.cell(r)&cellStarter != 0
}

// next returns the weights and the length of the longest contraction that begins s, or else of its first character.
func (t *weightTable) next(s []byte, buf *[2]uint16) (weights []uint16, size int) {
	r, size := utf8.DecodeRune(s)
	if t.mayContinue(s[size:]) && t.isStarter(r) {
		for _, c := range t.contractions[r] {
			if n, ok := c.matches(s[size:]); ok {
				return c.weights, size + n
			}
		}
	}
	return t.of(r, buf), size
}

// matches reports whether s begins with the rest of the contraction, and its length.
func (c *contraction) matches(s []byte) (n int, ok bool) {
	for _, want := range c.rest {
		r, size := utf8.DecodeRune(s[n:])
		if r != want {
			return 0, false
		}
		n += size
	}
	return n, true
}

// identityWeights is the general collation's rule: a character weighs its number, those beyond the basic plane U+FFFD.
func identityWeights(r rune) (first, second uint16, n int) {
	if r > 0xffff {
		r = utf8.RuneError
	}
	return uint16(r), 0, 1
}

// implicit400 is UCA 4.0.0's rule for characters without an entry, as MySQL's unicode collations apply it.
func implicit400(r rune) (first, second uint16, n int) {
	if r > 0xffff {
		return utf8.RuneError, 0, 1
	}
	return implicit520(r)
}

// implicit520 is the rule of UCA 5.2.0, as MySQL's collations apply it.
func implicit520(r rune) (first, second uint16, n int) {
	base := rune(0xfbc0)
	switch {
	case r >= 0x3400 && r <= 0x4db5:
		base = 0xfb80
	case r >= 0x4e00 && r <= 0x9fa5:
		base = 0xfb40
	}
	return implicitPair(base, r)
}

// implicit900 is UCA 9.0.0's rule: ideographs and all others in blocks.
// (Hangul syllables are in the table.)
func implicit900(r rune) (first, second uint16, n int) {
	switch {
	case r >= 0x17000 && r <= 0x18aff:
		return 0xfb00, uint16(r-0x17000) | 0x8000, 2
	case r >= 0x4e00 && r <= 0x9fd5, r >= 0xfa0e && r <= 0xfa29:
		return implicitPair(0xfb40, r)
	case r >= 0x3400 && r <= 0x4db5, r >= 0x20000 && r <= 0x2a6d6, r >= 0x2a700 && r <= 0x2b734,
		r >= 0x2b740 && r <= 0x2b81d, r >= 0x2b820 && r <= 0x2cea1:
		return implicitPair(0xfb80, r)
	}
	return implicitPair(0xfbc0, r)
}

func implicitPair(base, r rune) (first, second uint16, n int) {
	return uint16(base + r>>15), uint16(r&0x7fff | 0x8000), 2
}
