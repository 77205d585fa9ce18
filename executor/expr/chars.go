package expr

import (
	"bytes"
	"encoding/binary"
	"math/bits"
	"unicode/utf8"

	"github.com/scree-db/scree/codec/value"
)

// chars is how a function walks strings: what a character is, and which characters are equal, by a collation.
type chars struct {
	binary        bool    // characters are bytes
	folder        *folder // nil if equal characters are equal bytes
	text, pattern []byte  // scratch for folding
	// meter, unless it is nil, interrupts the searches for patterns of more than shortPattern bytes.
	meter *workMeter
}

// shortPattern is the length up to which a search counts as linear in the text.
const shortPattern = 128

// mayTry reports whether a search may try the pattern p at one more position.
func (c *chars) mayTry(p []byte) bool { return len(p) <= shortPattern || c.meter.spend(len(p)) }

// newChars gives the characters of a collation; binary makes them bytes whatever the collation.
func newChars(rules foldRules, binary bool) (*chars, error) {
	coll, err := value.CollatorByID(rules.collation)
	if err != nil {
		return nil, err
	}
	c := &chars{binary: binary}
	if !binary && coll.CaseInsensitive() {
		c.folder = newFolder(rules, coll)
	}
	return c, nil
}

// fold returns the folded form of s, which is valid until the next call.
func (c *chars) fold(s []byte) []byte {
	c.text = c.folder.appendFolded(c.text[:0], s)
	return c.text
}

// size is the length in bytes of the character at the front of s, which is not empty.
func (c *chars) size(s []byte) int {
	if c.binary || s[0] < utf8.RuneSelf {
		return 1
	}
	_, n := utf8.DecodeRune(s)
	return n
}

// lastSize is the length of the character at the end of s, which is not empty.
func (c *chars) lastSize(s []byte) int {
	if c.binary || s[len(s)-1] < utf8.RuneSelf {
		return 1
	}
	_, n := utf8.DecodeLastRune(s)
	return n
}

// equal compares two single characters.
func (c *chars) equal(a, b []byte) bool {
	if c.folder == nil {
		return string(a) == string(b)
	}
	x, _ := utf8.DecodeRune(a)
	y, _ := utf8.DecodeRune(b)
	return c.folder.fold(x) == c.folder.fold(y)
}

// prefix is how many bytes of s match p character by character; ok is false if they do not.
func (c *chars) prefix(s, p []byte) (n int, ok bool) {
	if c.folder == nil {
		return len(p), bytes.HasPrefix(s, p)
	}
	for len(p) > 0 {
		if n >= len(s) {
			return 0, false
		}
		x, ks := utf8.DecodeRune(s[n:])
		y, kp := utf8.DecodeRune(p)
		if x != y && c.folder.fold(x) != c.folder.fold(y) {
			return 0, false
		}
		n, p = n+ks, p[kp:]
	}
	return n, true
}

// position returns the number of characters before the first occurrence of p in s, or -1.
func (c *chars) position(s, p []byte) int {
	if c.folder != nil {
		c.pattern = c.folder.appendFolded(c.pattern[:0], p)
		s, p = c.fold(s), c.pattern
	}
	if at := indexOf(s, p); at >= 0 {
		return runes(s[:at], c.binary)
	}
	return -1
}

// runeCount is utf8.RuneCount, which copies any text that is not ASCII. It counts the continuation bytes of valid text,
// eight at a time.
func runeCount(s []byte) int {
	const high = 0x8080808080808080
	n, rest, seen := len(s), s, uint64(0)
	for ; len(rest) >= 8; rest = rest[8:] {
		w := binary.LittleEndian.Uint64(rest)
		n, seen = n-bits.OnesCount64(w&^(w<<1)&high), seen|w
	}
	for _, b := range rest {
		n, seen = n-int(b&^(b<<1)>>7), seen|uint64(b)
	}
	if seen&high == 0 || utf8.Valid(s) {
		return n
	}
	return utf8.RuneCount(s)
}
