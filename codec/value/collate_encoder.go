package value

import (
	"cmp"
	"encoding/binary"
	"math"
	"slices"
	"sync/atomic"
	"unicode/utf8"

	"github.com/scree-db/scree/internal/chartable"
)

// keyEncoder makes the sort keys of a weightTable.
//
// Invariant: chars lacks the characters that may continue a contraction. Only the last character that it translates may thus begin
// one.
type keyEncoder struct {
	table *weightTable
	code  *weightCode
	chars *chartable.Table
	// continues has the second characters of contractions.
	continues map[rune]bool
	// cache has the charKey of each character of the basic plane that has occurred.
	cache *[1 << 16]atomic.Uint64
}

// charKey has the key of a character in its high bytes. Its low byte has flags, and the key's length in bits. That length is 0 if
// the character is ignorable, or its key does not fit.
type charKey uint64

const (
	charKnown charKey = 1 << iota
	charPlain         // it has a length, and the character begins no contraction
)

func (k charKey) bits() uint   { return uint(k & 0x38) }
func (k charKey) word() uint64 { return uint64(k &^ 0xff) }

func newKeyEncoder(t *weightTable, code *weightCode) *keyEncoder {
	continues := map[rune]bool{}
	for _, list := range t.contractions {
		for _, c := range list {
			continues[c.rest[0]] = true
		}
	}
	chars := chartable.New(func(dst []byte, r rune) ([]byte, bool) {
		var buf [2]uint16
		return code.append(dst, t.of(r, &buf)), !continues[r]
	})
	e := &keyEncoder{table: t, code: code, chars: chars, continues: continues, cache: new([1 << 16]atomic.Uint64)}
	for r := range rune(utf8.RuneSelf) { // putCached does not fill the cache
		e.fill(r)
	}
	return e
}

func (e *keyEncoder) append(dst, s []byte) []byte {
	var buf [2]uint16
	for {
		var n int
		if dst, n = e.chars.Append(dst, s); n == len(s) {
			return dst
		}
		if n > 0 && e.table.mayContinue(s[n:]) { // take back the character that may begin a contraction
			var key [4]byte
			r, size := utf8.DecodeLastRune(s[:n])
			dst, n = dst[:len(dst)-len(e.code.append(key[:0], e.table.of(r, &buf)))], n-size
		}
		if s = s[n:]; s[0] >= 0xe0 {
			dst, s = e.appendWide(dst, s)
		} else {
			weights, size := e.table.next(s, &buf)
			dst, s = e.code.append(dst, weights), s[size:]
		}
	}
}

// appendWide translates the first characters of s while they have three or more bytes, or are single bytes between such.
func (e *keyEncoder) appendWide(dst, s []byte) (_, rest []byte) {
	var buf [2]uint16
	for len(s) > 0 && s[0] >= 0xe0 {
		k, size := e.first(s)
		if k.bits() == 0 {
			weights, size := e.table.next(s, &buf)
			dst, s = e.code.append(dst, weights), s[size:]
			continue
		}
		dst = binary.BigEndian.AppendUint64(slices.Grow(dst, len(s)), k.word())[:len(dst)+int(k.bits()/8)]
		written, read := e.putCached(dst[len(dst):cap(dst)], s[size:])
		dst, s = dst[:len(dst)+written], s[size+read:]
	}
	return dst, s
}

// putCached is the inner loop of appendWide. It calls no function, and stops at a character that is not cached as plain.
func (e *keyEncoder) putCached(out, s []byte) (written, read int) {
	for cache := e.cache; read+4 <= len(s) && written+8 <= len(out); {
		w := binary.LittleEndian.Uint32(s[read : read+4])
		r, next := uint16(w<<12|w>>2&0xfc0|w>>16&0x3f), read+3
		if w&0xc0c0f0 != 0x8080e0 || r < chartable.Limit {
			if w&0xf080 != 0xe000 {
				break
			}
			r, next = uint16(byte(w)), read+1
		}
		k := charKey(cache[r].Load())
		if k&charPlain == 0 {
			break
		}
		binary.BigEndian.PutUint64(out[written:written+8], uint64(k))
		written, read = written+int(k.bits()/8), next
	}
	return written, read
}

// first returns the key and the length of the first character of s, which is not empty. If the key has no bits, the caller must use
// weightTable.next instead.
func (e *keyEncoder) first(s []byte) (k charKey, size int) {
	var r uint16
	switch b := s[0]; {
	case b < utf8.RuneSelf:
		r, size = uint16(b), 1
	case b-0xc2 < 0xe0-0xc2 && len(s) > 1 && s[1]&0xc0 == 0x80:
		r, size = uint16(b&0x1f)<<6|uint16(s[1]&0x3f), 2
	case b&0xf0 == 0xe0 && len(s) > 2 && s[1]&0xc0 == 0x80 && s[2]&0xc0 == 0x80 && (b > 0xe0 || s[1] >= 0xa0):
		r, size = uint16(b)<<12|uint16(s[1]&0x3f)<<6|uint16(s[2]&0x3f), 3
	default:
		return 0, 0
	}
	if k = charKey(e.cache[r].Load()); k == 0 {
		k = e.fill(rune(r))
	}
	if k&charPlain == 0 && e.table.mayContinue(s[size:]) {
		return 0, 0
	}
	return k, size
}

// fill computes and caches the key of a character.
func (e *keyEncoder) fill(r rune) charKey {
	var buf [2]uint16
	var room [8]byte
	k := charKnown
	if n := len(e.code.append(room[:0], e.table.of(r, &buf))); n > 0 && n < len(room) && utf8.ValidRune(r) {
		if k |= charKey(binary.BigEndian.Uint64(room[:])) | charKey(8*n); !e.table.isStarter(r) {
			k |= charPlain
		}
	}
	e.cache[r].Store(uint64(k))
	return k
}

// appendPrefix appends at least size bytes of the key of s to an empty dst, or all of it.
func (e *keyEncoder) appendPrefix(dst, s []byte, size int) []byte {
	for len(s) > 0 && len(dst) < size {
		n := min(len(s), size+1)
		if s[0]&0xe0 == 0xc0 { // two bytes for one of the key
			n = min(len(s), 2*size)
		}
		for n < len(s) && !e.table.isBoundary(s[n]) {
			n++
		}
		dst, s = e.append(dst, s[:n]), s[n:]
	}
	return dst
}

// prefix implements KeyPrefix. It translates single characters if it may stop early, or if chars lacks them.
func (e *keyEncoder) prefix(s []byte, low, high uint64, scratch *[]byte) (word uint64) {
	if low == 0 && high == math.MaxUint64 && len(s) > 0 && s[0] < 0xe0 {
		*scratch = e.appendPrefix((*scratch)[:0], s, 8)
		return leadingWord(*scratch)
	}
	var buf [2]uint16
	for bits := uint(0); len(s) > 0 && bits < 64 && word <= high && word|^uint64(0)>>bits >= low; {
		if k, size := e.first(s); k.bits() > 0 {
			word, bits, s = word|k.word()>>bits, bits+k.bits(), s[size:]
			continue
		}
		weights, size := e.table.next(s, &buf)
		*scratch = e.code.append((*scratch)[:0], weights)
		word, bits, s = word|leadingWord(*scratch)>>bits, bits+8*uint(len(*scratch)), s[size:]
	}
	return word
}

// compare is weightTable.compare by cached keys, as far as these line up.
func (e *keyEncoder) compare(a, b []byte) int {
	for len(a) > 0 && len(b) > 0 {
		u, n := e.first(a)
		v, m := e.first(b)
		if (u^v)>>(64-min(u.bits(), v.bits())) != 0 {
			return cmp.Compare(u, v)
		}
		if u.bits() != v.bits() || u.bits() == 0 {
			break
		}
		a, b = a[n:], b[m:]
	}
	return e.table.compare(a, b)
}
