package expr

import (
	"encoding/binary"
	"hash/maphash"
	"math"

	"github.com/scree-db/scree/codec/value"
)

// jsonIndex is an inverted index of the elements of an array. A term is the hash of a path of object keys, alone or with the scalar
// at its end. Array positions are not part of a path. An element has all terms of each value that it contains or equals.
type jsonIndex map[uint64][]*jsonTree

// maxLinearSearches is the number of searches, and of elements, above which an array is indexed.
const maxLinearSearches = 16

var jsonTermSeed = maphash.MakeSeed()

// candidates returns the elements of the array t that may contain or equal o. t must not change afterwards.
func (t *jsonTree) candidates(o *jsonTree) []*jsonTree {
	shortest := t.elems
	if t.searches++; min(t.searches, len(t.elems)) <= maxLinearSearches {
		return shortest
	}
	if t.index == nil {
		t.index = newJSONIndex(t.elems)
	}
	o.eachTerm(0, func(term uint64) {
		if list := t.index[term]; len(list) < len(shortest) {
			shortest = list
		}
	})
	return shortest
}

func newJSONIndex(elems []*jsonTree) jsonIndex {
	index := make(jsonIndex, len(elems))
	for _, e := range elems {
		e.eachTerm(0, func(term uint64) {
			if list := index[term]; len(list) == 0 || list[len(list)-1] != e {
				index[term] = append(list, e)
			}
		})
	}
	return index
}

// eachTerm calls emit with the terms of t. path is the hash of the keys that lead to t.
func (t *jsonTree) eachTerm(path uint64, emit func(uint64)) {
	extended := func(hash uint64) uint64 { return maphash.Comparable(jsonTermSeed, [2]uint64{path, hash}) }
	switch {
	case t.isArray():
		for _, e := range t.elems {
			e.eachTerm(path, emit)
		}
	case t.isObject():
		for k, key := range t.keys {
			member := extended(maphash.Bytes(jsonTermSeed, key))
			emit(member)
			t.elems[k].eachTerm(member, emit)
		}
	default:
		emit(extended(hashJSONScalar(t.scalar)))
	}
}

// minExactDouble is the magnitude below which a double may be rounded when it is compared with a decimal.
const minExactDouble = 1e-12

// hashJSONScalar returns a hash that equal scalars share. Numbers are hashed as the nearest double, because their equality is not
// transitive: a large double equals one integer, and a decimal that equals another.
func hashJSONScalar(doc []byte) uint64 {
	var number float64
	switch doc[0] {
	case value.JSONInt64:
		number = float64(int64(binary.LittleEndian.Uint64(doc[1:])))
	case value.JSONUint64:
		number = float64(binary.LittleEndian.Uint64(doc[1:]))
	case value.JSONDouble: // a decimal begins with its nearest double
		number = math.Float64frombits(binary.LittleEndian.Uint64(doc[1:]))
	default:
		return maphash.Bytes(jsonTermSeed, value.AppendJSONGroupKey(nil, doc))
	}
	if math.Abs(number) < minExactDouble {
		return 0
	}
	return math.Float64bits(number)
}
