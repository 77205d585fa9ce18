package textbatch

import (
	"encoding/binary"
	"math"
	"unicode/utf8"

	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/internal/chartable"
)

// Bounds encloses the first four bytes of a sort key, big endian and padded with zeros. The zero value encloses all keys.
type Bounds struct{ low, notHigh uint32 }

// Low returns the least possible value.KeyPrefix.
func (b Bounds) Low() uint64 { return uint64(b.low) << 32 }

// High returns the greatest possible value.KeyPrefix.
func (b Bounds) High() uint64 { return ^(uint64(b.notHigh) << 32) }

func (b Bounds) union(o Bounds) Bounds { return Bounds{min(b.low, o.low), min(b.notHigh, o.notHigh)} }

// Bounds returns what the first two bytes of s tell of its key. t may be nil.
func (t *Table) Bounds(s []byte) Bounds {
	if t == nil || len(s) == 0 || s[0] >= 0xe0 && (len(s) <= 2 || s[2]&0xc0 != 0x80) {
		return Bounds{}
	}
	return t.bounds[uint16(s[0])<<8|uint16(s[min(1, len(s)-1)])] // a repeated first byte is no continuation byte
}

// Filter removes from rows some whose strings have none of the prefixes (value.KeyPrefix). Row i is data[offsets[i]:offsets[i+1]].
func (t *Table) Filter(rows, offsets []int32, data []byte, prefixes []uint64) []int32 {
	n := 0
	for _, i := range rows {
		b, outside := t.Bounds(data[offsets[i]:offsets[i+1]]), uint64(1)
		for _, p := range prefixes { // without a branch, because first letters are unpredictable
			outside &= (uint64(^b.notHigh-b.low) - uint64(uint32(p>>32)-b.low)) >> 63
		}
		rows[n] = i
		n += int(outside ^ 1)
	}
	return rows[:n]
}

// boundsOf returns the bounds of the keys that begin with prefix.
func boundsOf(prefix []byte) Bounds {
	var head [4]byte
	n := copy(head[:], prefix)
	low := binary.BigEndian.Uint32(head[:])
	return Bounds{low, ^(low | math.MaxUint32>>(8*n))}
}

// noBounds is never written.
var noBounds [1 << 16]Bounds

func newBounds(c value.Collator) *[1 << 16]Bounds {
	all := new([1 << 16]Bounds)
	var char, key []byte
	for r := range rune(math.MaxUint16 + 1) {
		if !utf8.ValidRune(r) {
			continue
		}
		char = utf8.AppendRune(char[:0], r)
		key = c.AppendKey(key[:0], char)
		b := boundsOf(key)
		for _, contraction := range value.Contractions(c, r) {
			b = b.union(boundsOf(c.AppendKey(nil, []byte(contraction))))
		}
		if len(char) == 1 {
			for next := range rune(1 << 8) {
				all[r<<8|next] = b
			}
			continue
		}
		at := &all[binary.BigEndian.Uint16(char)]
		if r >= chartable.Limit && r%pageSize > 0 { // the characters of a page share their first two bytes
			b = b.union(*at)
		}
		*at = b
	}
	return all
}
