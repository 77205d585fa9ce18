package agg

import (
	"math/bits"
	"slices"
)

// keyFields is a perfect hash function for 64-bit keys that differ in few bits, as several small columns in the lanes of a word do.
// It concatenates these bits, so that a directTable can index keys whose range is wide.
type keyFields struct {
	varying uint64 // the bits that are concatenated
	fixed   uint64 // the other bits of every key
	fields  []bitField
	packed  []uint64 // result of pack
}

// bitField is a run of varying bits: key >> shift & mask is their part of the result.
type bitField struct {
	shift int
	mask  uint64
}

// keyFieldsMax bounds the runs of varying bits, each of which costs a pass over the keys.
const keyFieldsMax = maxPackedColumns

// newKeyFields returns the function for the keys that differ from key only in the varying bits. It returns nil if these bits form
// too many runs, or if there would be more results than slots.
func newKeyFields(key, varying uint64, slots int) *keyFields {
	if bits.OnesCount64(varying) >= bits.Len(uint(slots)) {
		return nil
	}
	f := &keyFields{varying: varying, fixed: key &^ varying}
	for rest, width := varying, 0; rest != 0; {
		if len(f.fields) == keyFieldsMax {
			return nil
		}
		from := bits.TrailingZeros64(rest)
		n := bits.TrailingZeros64(^(rest >> from))
		run := uint64(1)<<n - 1
		f.fields = append(f.fields, bitField{shift: from - width, mask: run << width})
		rest, width = rest&^(run<<from), width+n
	}
	return f
}

func (f *keyFields) slots() int { return 1 << bits.OnesCount64(f.varying) }

// pack returns the results for keys, valid until the next call. ok is false if some key differs in another bit.
func (f *keyFields) pack(keys []uint64) (packed []uint64, ok bool) {
	f.packed = slices.Grow(f.packed[:0], len(keys))
	packed, differs := f.packed[:len(keys)], uint64(0)
	for i, k := range keys {
		differs, packed[i] = differs|(k^f.fixed), 0
	}
	for _, field := range f.fields {
		for i, k := range keys {
			packed[i] |= k >> (field.shift & 63) & field.mask
		}
	}
	return packed, differs&^f.varying == 0
}

// packOne is pack for a key that is known to fit.
func (f *keyFields) packOne(key uint64) (packed uint64) {
	for _, field := range f.fields {
		packed |= key >> field.shift & field.mask
	}
	return packed
}

// unpack returns the key of a result. A nil function is the identity.
func (f *keyFields) unpack(packed uint64) (key uint64) {
	if f == nil {
		return packed
	}
	for _, field := range f.fields {
		key |= packed & field.mask << field.shift
	}
	return key | f.fixed
}
