package agg

import (
	"encoding/binary"
	"math/bits"
	"slices"

	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/zeebo/xxh3"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/internal/simd"
)

// inlineTable is a hash table that stores short strings in its slots. A lookup compares three integers, and does not follow a
// reference to the string. A stringTable uses it until a string is too long or the table too large.
type inlineTable struct {
	column keyColumn
	slots  []inlineSlot
	used   int
	keys   []inlineKey // of the current batch
}

// inlineKey holds a string's bytes in little-endian order, padded with zeros. The last byte is the length.
type inlineKey struct{ low, middle, high uint64 }

// inlineSlot is free if id is 0; otherwise id-1 is the key's number.
type inlineSlot struct {
	inlineKey
	id uint32
}

const (
	inlineKeyBytes  = 24
	inlineStringMax = inlineKeyBytes - 1
	inlineSlotBytes = 32
	lengthShift     = 56
	// Tables below sparseSlotsMax have sparseRatio slots for each key, because every row of a displaced key needs a second lookup.
	sparseSlotsMax = 1 << 10
	sparseRatio    = 8
)

// inlineGroupsMax limits the table, whose slots take four times the memory of hashSlots. It is a variable for tests.
var inlineGroupsMax = 1 << 17

// inlineNull has a length that no inline string has.
var inlineNull = inlineKey{high: inlineKeyBytes << lengthShift}

// inlineMasks selects the bytes of a string, by its length.
var inlineMasks = func() (masks [inlineKeyBytes]inlineKey) {
	for n := range masks {
		masks[n] = inlineKey{low: 1<<(8*n) - 1, middle: 1<<(8*max(n-8, 0)) - 1, high: 1<<(8*max(n-16, 0)) - 1}
	}
	return masks
}()

func (k inlineKey) hash() uint64 {
	a, b := bits.Mul64(k.low^0x9e3779b97f4a7c15, 0xbf58476d1ce4e5b9)
	a, b = bits.Mul64(a^b^k.middle, 0x94d049bb133111eb)
	a, b = bits.Mul64(a^b^k.high, 0xd6e8feb86659fd93)
	return a ^ b
}

// appendTo appends the string of a key that is not NULL.
func (k inlineKey) appendTo(dst []byte) []byte {
	end := len(dst) + int(k.high>>lengthShift)
	for _, w := range [...]uint64{k.low, k.middle, k.high} {
		dst = binary.LittleEndian.AppendUint64(dst, w)
	}
	return dst[:end]
}

func newInlineTable(trimmed bool) *inlineTable {
	return &inlineTable{column: keyColumn{trimmed: trimmed}, slots: make([]inlineSlot, minSlots)}
}

func (t *inlineTable) size() int64 {
	return int64(inlineSlotBytes*len(t.slots) + inlineKeyBytes*cap(t.keys))
}

// setBatch encodes the strings of a batch. It returns false if the table cannot hold them.
func (t *inlineTable) setBatch(a *array.Binary, valid []byte) bool {
	if t.used > inlineGroupsMax || a.Len() > inlineGroupsMax {
		return false
	}
	t.keys = resize(t.keys, a.Len())
	offsets, data := a.ValueOffsets(), a.ValueBytes()
	first := 0
	if valid == nil && a.Len() > 0 {
		first = putInlineKeys(t.keys, offsets, data, t.column.trimmed)
	}
	for i := first; i < len(t.keys); i++ {
		if !column.IsValid(valid, i) {
			t.keys[i] = inlineNull
			continue
		}
		from, to := t.column.bounds(offsets, data, i)
		n := to - from
		if n > inlineStringMax {
			return false
		}
		var padded [inlineKeyBytes]byte
		if from+inlineKeyBytes <= len(data) {
			padded = [inlineKeyBytes]byte(data[from:])
		} else {
			copy(padded[:], data[from:to])
		}
		t.keys[i] = newInlineKey(&padded, n)
	}
	return true
}

// putInlineKeys is the inner loop of setBatch, and returns how many strings it has encoded. It calls no function.
func putInlineKeys(keys []inlineKey, offsets []int32, data []byte, trimmed bool) int {
	from, ends := int(offsets[0]), offsets[1:][:len(keys)]
	for i, to := range ends {
		n := int(to) - from
		if uint(n) > inlineStringMax || from+inlineKeyBytes > len(data) {
			return i
		}
		padded := (*[inlineKeyBytes]byte)(data[from : from+inlineKeyBytes])
		if trimmed && n > 0 && padded[n-1] == ' ' {
			return i
		}
		keys[i], from = newInlineKey(padded, n), int(to)
	}
	return len(keys)
}

// setKeys is setBatch for serialized keys.
func (t *inlineTable) setKeys(keys *byteKeys) bool {
	if max(t.used, len(keys.ends)) > inlineGroupsMax {
		return false
	}
	t.keys, keys.data = resize(t.keys, len(keys.ends)), slices.Grow(keys.data, inlineKeyBytes)
	from := 0
	for i, to := range keys.ends {
		if to-from > inlineStringMax {
			return false
		}
		t.keys[i], from = newInlineKey((*[inlineKeyBytes]byte)(keys.data[from:from+inlineKeyBytes]), to-from), to
	}
	return true
}

// newInlineKey returns the key of the first n bytes.
func newInlineKey(padded *[inlineKeyBytes]byte, n int) inlineKey {
	mask := &inlineMasks[n]
	return inlineKey{
		low:    binary.LittleEndian.Uint64(padded[:]) & mask.low,
		middle: binary.LittleEndian.Uint64(padded[8:]) & mask.middle,
		high:   binary.LittleEndian.Uint64(padded[16:])&mask.high | uint64(n)<<lengthShift,
	}
}

// insert is table.insert for the batch that setBatch or setKeys has accepted.
func (t *inlineTable) insert(out []uint32, fresh []int32) ([]uint32, []int32) {
	out = resize(out, len(t.keys))
	var missed [missedMax]int32
	for from := 0; from < len(t.keys); from += missedMax {
		piece := t.keys[from:min(from+missedMax, len(t.keys))]
		for _, at := range missed[:t.lookup(piece, out[from:], &missed)] {
			row, next := from+int(at), uint32(t.used)
			if out[row] = t.number(t.keys[row]); out[row] == next {
				fresh = append(fresh, int32(row))
			}
		}
	}
	return out, fresh
}

// lookup writes the numbers of the keys that are in their first slots, lists the other keys, and returns their count. It has no
// data-dependent branch, so that cache misses overlap.
func (t *inlineTable) lookup(keys []inlineKey, out []uint32, missed *[missedMax]int32) (n int) {
	slots, mask := t.slots, uint64(len(t.slots)-1)
	out = out[:len(keys)]
	var hashes [missedMax]uint64
	for i, k := range keys {
		hashes[i] = k.hash()
	}
	simd.PrefetchSlots(slots, hashes[:len(keys)])
	for i, k := range keys {
		s := &slots[hashes[i]&mask]
		differs := (s.low ^ k.low) | (s.middle ^ k.middle) | (s.high ^ k.high)
		if s.id == 0 {
			differs = 1
		}
		out[i], missed[n&(missedMax-1)] = s.id-1, int32(i)
		miss := 0
		if differs != 0 {
			miss = 1
		}
		n += miss
	}
	return n
}

// number returns the number of k, and assigns the next one if k is new.
func (t *inlineTable) number(k inlineKey) uint32 {
	s := t.slotOf(k)
	if s.id != 0 {
		return s.id - 1
	}
	t.used++
	*s = inlineSlot{inlineKey: k, id: uint32(t.used)}
	if old := t.slots; 2*t.used > len(old) || len(old) < sparseSlotsMax && sparseRatio*t.used > len(old) {
		t.slots = make([]inlineSlot, moreSlots(len(old)))
		for _, s := range old {
			if s.id != 0 {
				*t.slotOf(s.inlineKey) = s
			}
		}
	}
	return uint32(t.used - 1)
}

// slotOf returns the slot that holds k, or the free slot where it belongs.
func (t *inlineTable) slotOf(k inlineKey) *inlineSlot {
	mask := uint64(len(t.slots) - 1)
	for at := k.hash() & mask; ; at = (at + 1) & mask {
		if s := &t.slots[at]; s.id == 0 || s.inlineKey == k {
			return s
		}
	}
}

// stringHashes returns the hashes that a stringTable has for the keys, by number, and the number of NULL plus 1, or 0.
func (t *inlineTable) stringHashes() (hashes []uint64, null uint32) {
	hashes = make([]uint64, t.used)
	var padded [inlineKeyBytes]byte
	for _, s := range t.slots {
		switch {
		case s.id == 0:
		case s.inlineKey == inlineNull:
			null = s.id
		default:
			hashes[s.id-1] = xxh3.Hash(s.appendTo(padded[:0]))
		}
	}
	return hashes, null
}
