// Package hamt provides a persistent map, implemented as a hash array mapped trie.
//
// A change copies only the nodes on the path to its key, so copies of a map share all others. The shape of a trie depends on its
// keys alone: within a process, maps with equal contents are equal by reflect.DeepEqual.
package hamt

import (
	"hash/maphash"
	"iter"
	"math/bits"
	"slices"
)

// Map is a map with value semantics: assignment copies it in constant time, and a change of one copy does not affect the others.
// The zero value is empty. Different copies may be used concurrently.
type Map[K comparable, V any] struct {
	root *node[K, V]
	len  int
}

// node is an immutable leaf or branch. A branch has at least two leaves with different hashes below it.
type node[K comparable, V any] struct {
	present  uint32 // of a branch: the slots that have a child; 0 in a leaf
	children []*node[K, V]

	hash uint64
	key  K
	val  V
	next *node[K, V] // another leaf with the same hash
}

// levelBits is the number of hash bits that one level of branches consumes.
const levelBits = 5

var seed = maphash.MakeSeed()

// slot returns the bit of a hash in present, and the index that its child has or would get.
func (n *node[K, V]) slot(hash uint64, shift uint) (bit uint32, i int) {
	bit = slotBit(hash, shift)
	return bit, bits.OnesCount32(n.present & (bit - 1))
}

func slotBit(hash uint64, shift uint) uint32 { return 1 << (hash >> shift % (1 << levelBits)) }

// Len returns the number of keys.
func (m Map[K, V]) Len() int { return m.len }

// Get returns the value of a key, or the zero value.
func (m Map[K, V]) Get(key K) (val V) {
	if n := m.root.find(maphash.Comparable(seed, key), key); n != nil {
		val = n.val
	}
	return val
}

// Set adds or replaces the value of a key.
func (m *Map[K, V]) Set(key K, val V) { m.set(maphash.Comparable(seed, key), key, val) }

// Delete removes a key if it is present.
func (m *Map[K, V]) Delete(key K) { m.delete(maphash.Comparable(seed, key), key) }

// All iterates in no particular order over the contents that the map has now.
func (m Map[K, V]) All() iter.Seq2[K, V] {
	return func(yield func(K, V) bool) { m.root.each(yield) }
}

// Values is All without the keys.
func (m Map[K, V]) Values() iter.Seq[V] {
	return func(yield func(V) bool) { m.root.each(func(_ K, v V) bool { return yield(v) }) }
}

func (m *Map[K, V]) set(hash uint64, key K, val V) {
	if m.root.find(hash, key) == nil {
		m.len++
	}
	m.root = m.root.with(&node[K, V]{hash: hash, key: key, val: val}, 0)
}

func (m *Map[K, V]) delete(hash uint64, key K) {
	if m.root.find(hash, key) != nil {
		m.root = m.root.without(hash, key, 0)
		m.len--
	}
}

func (n *node[K, V]) find(hash uint64, key K) *node[K, V] {
	for shift := uint(0); n != nil && n.present != 0; shift += levelBits {
		bit, i := n.slot(hash, shift)
		if n.present&bit == 0 {
			return nil
		}
		n = n.children[i]
	}
	for n != nil && n.key != key {
		n = n.next
	}
	return n
}

// with returns the trie with a new leaf.
func (n *node[K, V]) with(leaf *node[K, V], shift uint) *node[K, V] {
	switch {
	case n == nil:
		return leaf
	case n.present == 0 && n.hash == leaf.hash:
		leaf.next = n.unlink(leaf.key)
		return leaf
	case n.present == 0:
		n = &node[K, V]{present: slotBit(n.hash, shift), children: []*node[K, V]{n}}
	}
	bit, i := n.slot(leaf.hash, shift)
	if n.present&bit != 0 {
		return n.replace(i, n.children[i].with(leaf, shift+levelBits))
	}
	return &node[K, V]{present: n.present | bit, children: slices.Concat(n.children[:i], []*node[K, V]{leaf}, n.children[i:])}
}

// without returns the trie without a key, which must be present.
func (n *node[K, V]) without(hash uint64, key K, shift uint) *node[K, V] {
	if n.present == 0 {
		return n.unlink(key)
	}
	bit, i := n.slot(hash, shift)
	if child := n.children[i].without(hash, key, shift+levelBits); child != nil {
		n = n.replace(i, child)
	} else {
		n = &node[K, V]{present: n.present &^ bit, children: slices.Concat(n.children[:i], n.children[i+1:])}
	}
	if len(n.children) == 1 && n.children[0].present == 0 {
		return n.children[0]
	}
	return n
}

// replace returns a copy of a branch with another child at index i.
func (n *node[K, V]) replace(i int, child *node[K, V]) *node[K, V] {
	out := &node[K, V]{present: n.present, children: slices.Clone(n.children)}
	out.children[i] = child
	return out
}

// unlink returns a list of leaves without a key.
func (n *node[K, V]) unlink(key K) *node[K, V] {
	switch {
	case n == nil:
		return nil
	case n.key == key:
		return n.next
	}
	out := *n
	out.next = n.next.unlink(key)
	return &out
}

func (n *node[K, V]) each(yield func(K, V) bool) bool {
	if n == nil {
		return true
	}
	if n.present == 0 {
		return yield(n.key, n.val) && n.next.each(yield)
	}
	for _, child := range n.children {
		if !child.each(yield) {
			return false
		}
	}
	return true
}

// Changed iterates in no particular order over the keys that only one of two maps has, or whose values differ. It skips the nodes
// that the maps share, so its cost follows the number of changes if one map was derived from the other.
func Changed[K, V comparable](a, b Map[K, V]) iter.Seq[K] {
	return func(yield func(K) bool) {
		inA := func(key K, val V) bool {
			n := b.root.find(maphash.Comparable(seed, key), key)
			return n != nil && n.val == val || yield(key)
		}
		inB := func(key K, _ V) bool { return a.root.find(maphash.Comparable(seed, key), key) != nil || yield(key) }
		eachUnshared(a.root, b.root, inA, inB)
	}
}

// eachUnshared calls inA and inB for the leaves of two tries of the same depth, except for those below shared nodes.
func eachUnshared[K comparable, V any](a, b *node[K, V], inA, inB func(K, V) bool) bool {
	if a == b {
		return true
	}
	if a == nil || b == nil || a.present == 0 || b.present == 0 {
		return a.each(inA) && b.each(inB)
	}
	for slot := range uint64(1 << levelBits) {
		if !eachUnshared(a.child(slot), b.child(slot), inA, inB) {
			return false
		}
	}
	return true
}

// child returns the child of a branch in a slot, or nil.
func (n *node[K, V]) child(slot uint64) *node[K, V] {
	if bit, i := n.slot(slot, 0); n.present&bit != 0 {
		return n.children[i]
	}
	return nil
}
