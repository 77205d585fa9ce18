package agg

import (
	"encoding/binary"
	"math"
	"math/bits"
	"slices"

	"github.com/apache/arrow/go/v17/arrow/array"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/executor/textbatch"
	"github.com/scree-db/scree/internal/simd"
)

// inlineTable is a hash table that stores short strings, or their sort keys, in its slots. A lookup compares three integers, and
// does not follow a reference to the string. Real text has a few long strings among the short ones. A second table numbers these,
// and their slots hold that number. The tables of text use an inlineTable until long strings are common, or it is too large.
type inlineTable struct {
	column keyColumn
	slots  []inlineSlot
	used   int
	long   *byteTable // nil until a long string is inserted
	// The strings that were inserted, and the bytes of the long ones, including repetitions.
	rows, longBytes int

	// Of the current batch:
	keys     []inlineKey
	longKeys byteKeys
	longRows []int32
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
	// longBytesPerRow is the mean size of long strings, over all rows, above which their second lookup and copy do not pay off.
	longBytesPerRow = 8
	// longTextBytes is the mean length of text at which even compact sort keys are too long.
	longTextBytes = 3 * inlineStringMax
	// rowsPerInlineGroup is the size of groups from which a table may exceed inlineGroupsMax.
	rowsPerInlineGroup = 4
)

// inlineGroupsMax limits the table, whose slots take four times the memory of hashSlots. It is a variable for tests.
var inlineGroupsMax = 1 << 17

// The keys of NULL and of long strings have lengths that no inline string has.
var inlineNull = inlineKey{high: inlineKeyBytes << lengthShift}

const longMark = (inlineKeyBytes + 1) << lengthShift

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

func newInlineTable(c keyColumn) *inlineTable {
	return &inlineTable{column: c, slots: make([]inlineSlot, minSlots)}
}

func (t *inlineTable) size() int64 {
	n := int64(inlineSlotBytes*len(t.slots) + inlineKeyBytes*cap(t.keys) + cap(t.longKeys.data))
	if t.long != nil {
		n += t.long.size()
	}
	return n
}

// finder returns a table with the same keys, and its own memory for batches.
func (t *inlineTable) finder() *inlineTable {
	f := &inlineTable{column: t.column, slots: t.slots, used: t.used}
	if t.long != nil {
		f.long = t.long.finder().(*byteTable)
	}
	return f
}

// setBatch encodes the strings of a batch, except for the long ones, which it lists. It returns false as soon as these have more
// than longBytes.
func (t *inlineTable) setBatch(a *array.Binary, valid []byte, longBytes int) bool {
	t.keys, t.longRows = resize(t.keys, a.Len()), t.longRows[:0]
	t.longKeys.data, t.longKeys.ends = t.longKeys.data[:0], t.longKeys.ends[:0]
	offsets, data := a.ValueOffsets(), a.ValueBytes()
	var text *textbatch.Keys
	if t.column.isCollated() {
		text = t.column.text.Keys(data)
		defer text.Release()
	}
	for i := 0; i < len(t.keys); i++ {
		if text != nil {
			i += putInlineSortKeys(t.keys[i:], offsets[i:], offsets[0], text)
		} else {
			i += putInlineKeys(t.keys[i:], offsets[i:], data, t.column.trimmed)
		}
		if i == len(t.keys) || !column.IsValid(valid, i) {
			continue
		}
		s := a.Value(i)
		if text != nil {
			s = text.Of(offsets[i]-offsets[0], offsets[i+1]-offsets[0])
		} else if t.column.trimmed {
			s = value.TrimSpaces(s)
		}
		switch {
		case len(s) <= inlineStringMax:
			var padded [inlineKeyBytes]byte
			t.keys[i] = newInlineKey(&padded, copy(padded[:], s))
		case len(t.longKeys.data)+len(s) > longBytes:
			return false
		default:
			t.longKeys.data = append(t.longKeys.data, s...)
			t.longKeys.ends, t.longRows = append(t.longKeys.ends, len(t.longKeys.data)), append(t.longRows, int32(i))
		}
	}
	for i := 0; valid != nil && i < len(t.keys); i++ {
		if !column.IsValid(valid, i) {
			t.keys[i] = inlineNull
		}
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

// putInlineSortKeys is putInlineKeys for a collation. The text begins at the offset base.
func putInlineSortKeys(keys []inlineKey, offsets []int32, base int32, text *textbatch.Keys) int {
	for i := range keys {
		key, ok := text.Translated(offsets[i]-base, offsets[i+1]-base)
		if !ok || len(key) > inlineStringMax {
			return i
		}
		keys[i] = newInlineKey((*[inlineKeyBytes]byte)(key[:inlineKeyBytes]), len(key))
	}
	return len(keys)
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

// insert is table.insert. If ok is false, the batch does not suit the table, which is unchanged.
func (t *inlineTable) insert(keys *batchKeys, out []uint32, fresh []int32) (_ []uint32, _ []int32, ok bool) {
	rows := t.rows + keys.rows
	beginsLong := t.rows == 0 && len(keys.strings.ValueBytes()) > longTextBytes*rows
	if beginsLong || keys.rows > inlineGroupsMax || t.used > max(inlineGroupsMax, t.rows/rowsPerInlineGroup) ||
		!t.setBatch(keys.strings, keys.valid, longBytesPerRow*rows-t.longBytes) {
		return out, fresh, false
	}
	t.rows, t.longBytes = rows, t.longBytes+len(t.longKeys.data)
	if len(t.longRows) > 0 {
		if t.long == nil {
			t.long = newByteTable()
		}
		out, _ = t.long.insert(&batchKeys{rows: len(t.longRows), bytes: &t.longKeys}, 0, out[:0], nil)
		setLongKeys(t, out)
	}
	out = resize(out, len(t.keys))
	var missed [missedMax]int32
	for from := 0; from < len(t.keys); from += missedMax {
		piece := t.keys[from:min(from+missedMax, len(t.keys))]
		for _, at := range missed[:lookUpInline(t.slots, piece, 1, out[from:], &missed)] {
			row, next := from+int(at), uint32(t.used)
			if out[row] = t.number(t.keys[row]); out[row] == next {
				fresh = append(fresh, int32(row))
			}
		}
	}
	return out, fresh, true
}

// find is finder.find.
func (t *inlineTable) find(keys *batchKeys, out []int32) []int32 {
	t.setBatch(keys.strings, keys.valid, math.MaxInt)
	first := len(out)
	if t.long != nil {
		out = t.long.find(&batchKeys{rows: len(t.longRows), bytes: &t.longKeys}, out)
		setLongKeys(t, out[first:])
	} else {
		for _, row := range t.longRows {
			t.keys[row] = inlineKey{high: longMark}
		}
	}
	out = slices.Grow(out[:first], len(t.keys))[:first+len(t.keys)]
	var missed [missedMax]int32
	for from := 0; from < len(t.keys); from += missedMax {
		piece, found := t.keys[from:min(from+missedMax, len(t.keys))], out[first+from:]
		for _, at := range missed[:lookUpInline(t.slots, piece, 0, found, &missed)] {
			found[at] = int32(t.slotOf(piece[at]).id) - 1
		}
	}
	return out
}

// setLongKeys completes the keys of a batch with the numbers of its long strings. No slot has the number -1.
func setLongKeys[N int32 | uint32](t *inlineTable, numbers []N) {
	for k, row := range t.longRows {
		t.keys[row] = inlineKey{low: uint64(numbers[k]), high: longMark}
	}
}

// lookUpInline writes the number in the first slot of each key, or -1 if that is free. It lists the keys whose slot has another
// key, or is free and listFree is 1, and returns their count. It has no data-dependent branch, so that cache misses overlap.
func lookUpInline[N int32 | uint32](slots []inlineSlot, keys []inlineKey, listFree uint64, out []N, missed *[missedMax]int32) int {
	mask, n := uint64(len(slots)-1), 0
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
			differs = listFree
		}
		out[i], missed[n&(missedMax-1)] = N(s.id-1), int32(i)
		n += boolToInt(differs != 0)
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

// each calls visit for all keys in the order of their numbers. The key is nil for NULL, and valid only during the call.
func (t *inlineTable) each(visit func(key []byte)) {
	byNumber := make([]inlineKey, t.used)
	for _, s := range t.slots {
		if s.id != 0 {
			byNumber[s.id-1] = s.inlineKey
		}
	}
	var padded [inlineKeyBytes]byte
	for _, k := range byNumber {
		switch k.high {
		case inlineNull.high:
			visit(nil)
		case longMark:
			visit(t.long.at(uint32(k.low)))
		default:
			for i, w := range [...]uint64{k.low, k.middle, k.high} {
				binary.LittleEndian.PutUint64(padded[8*i:], w)
			}
			visit(padded[:k.high>>lengthShift])
		}
	}
}
