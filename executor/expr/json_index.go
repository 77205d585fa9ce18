package expr

import (
	"hash/maphash"
	"math"
	"math/bits"
	"slices"
	"sort"

	"github.com/scree-db/scree/codec/value"
)

// searchedArray is the state of an array that a jsonMatcher has searched.
type searchedArray struct {
	searches int
	// index is an inverted index, or nil. A term is the hash of a path of object keys, alone or with the scalar at its end. Array
	// positions are not part of a path. An element has all terms of each value that it contains or equals. The entries are sorted.
	// Each is a term whose low bits are replaced by the position of an element.
	index []uint64
}

// maxLinearSearches is the number of searches, and of elements, above which an array is indexed.
const maxLinearSearches = 16

// candidateList lists n positions in an array: the low bits of entries, or all positions if entries is nil.
type candidateList struct {
	n       int
	entries []uint64
	mask    uint64
}

func (c candidateList) at(k int) int {
	if c.entries == nil {
		return k
	}
	return int(c.entries[k] & c.mask)
}

// candidates returns the elements of the array t that may contain or equal o.
func (m *jsonMatcher) candidates(t, o value.JSONNode) candidateList {
	shortest := candidateList{n: t.Len(), mask: 1<<bits.Len(uint(t.Len())) - 1}
	if t.Len() <= maxLinearSearches {
		return shortest
	}
	array := m.arrays[t.ID()]
	if array == nil {
		if array = new(searchedArray); m.arrays == nil {
			m.arrays = map[int]*searchedArray{}
		}
		m.arrays[t.ID()] = array
	}
	if array.searches++; array.searches == maxLinearSearches+1 && m.meter.spend(t.Size()) {
		array.index = m.newIndex(t, shortest.mask)
	}
	if array.index == nil || !m.meter.spend(o.Size()) {
		return shortest
	}
	m.hasher.eachTerm(o, 0, func(term uint64) {
		from, _ := slices.BinarySearch(array.index, term&^shortest.mask)
		rest := array.index[from:]
		if n := sort.Search(len(rest), func(k int) bool { return rest[k] > term|shortest.mask }); n < shortest.n {
			shortest.n, shortest.entries = n, rest
		}
	})
	return shortest
}

// newIndex returns the index of the array t, or nil if it would exceed the matcher's bound.
func (m *jsonMatcher) newIndex(t value.JSONNode, mask uint64) []uint64 {
	n := countTerms(t)
	if n > m.terms {
		return nil
	}
	m.terms -= n
	index := make([]uint64, 0, n)
	for k := range t.Len() {
		m.hasher.eachTerm(t.At(k), 0, func(term uint64) { index = append(index, term&^mask|uint64(k)) })
	}
	slices.Sort(index)
	return slices.Compact(index)
}

func countTerms(t value.JSONNode) (n int) {
	switch {
	case t.IsObject():
		n = t.Len()
	case !t.IsArray():
		return 1
	}
	for k := range t.Len() {
		n += countTerms(t.At(k))
	}
	return n
}

// jsonHasher computes terms, and keeps its buffers.
type jsonHasher struct{ doc, key []byte }

var jsonTermSeed = maphash.MakeSeed()

// eachTerm calls emit with the terms of t. path is the hash of the keys that lead to t.
func (h *jsonHasher) eachTerm(t value.JSONNode, path uint64, emit func(uint64)) {
	extended := func(hash uint64) uint64 { return maphash.Comparable(jsonTermSeed, [2]uint64{path, hash}) }
	if !t.IsArray() && !t.IsObject() {
		emit(extended(h.scalar(t)))
	}
	for k := range t.Len() {
		below := path
		if t.IsObject() {
			below = extended(maphash.Bytes(jsonTermSeed, t.Key(k)))
			emit(below)
		}
		h.eachTerm(t.At(k), below, emit)
	}
}

// minExactDouble is the magnitude below which a double may be rounded when it is compared with a decimal.
const minExactDouble = 1e-12

// scalar returns a hash that equal scalars share. Numbers are hashed as the nearest double, because their equality is not
// transitive: a large double equals one integer, and a decimal that equals another.
func (h *jsonHasher) scalar(t value.JSONNode) uint64 {
	number, ok := t.Number()
	switch {
	case !ok:
		h.doc = t.AppendDocument(h.doc[:0])
		h.key = value.AppendJSONGroupKey(h.key[:0], h.doc)
		return maphash.Bytes(jsonTermSeed, h.key)
	case math.Abs(number) < minExactDouble:
		return 0
	}
	return math.Float64bits(number)
}
