package expr

import (
	"bytes"
	"slices"
	"sort"

	"github.com/scree-db/scree/codec/value"
)

// jsonTree is a value that is being changed. Only the containers along the changed paths are opened, at four bytes for each
// element. All other values stay in their documents.
//
// Invariant: the keys of an object are distinct and in byte order.
type jsonTree struct {
	source value.JSONNode // the zero node for an array that insertCell has made
	kind   byte
	// order lists the elements: k stands for element k of source, and ^k for own[k]. It is nil until the container is opened.
	order []int32
	own   []jsonChild
}

type jsonChild struct {
	key  []byte
	tree *jsonTree
}

func newJSONTree(n value.JSONNode) *jsonTree { return &jsonTree{source: n, kind: n.Type()} }

func (t *jsonTree) isArray() bool  { return t.kind == value.JSONArray }
func (t *jsonTree) isObject() bool { return t.kind == value.JSONObject }

func (t *jsonTree) open() {
	if t.order == nil {
		t.order = make([]int32, t.source.Len(), t.source.Len()+1)
		for k := range t.order {
			t.order[k] = int32(k)
		}
	}
}

// len returns the number of elements of a container.
func (t *jsonTree) len() int {
	t.open()
	return len(t.order)
}

// key returns key k of an open object.
func (t *jsonTree) key(k int) []byte {
	if at := t.order[k]; at < 0 {
		return t.own[^at].key
	}
	return t.source.Key(int(t.order[k]))
}

// search returns the position that a key has in an object, or would have.
func (t *jsonTree) search(key []byte) (k int, found bool) {
	return sort.Find(t.len(), func(k int) int { return bytes.Compare(key, t.key(k)) })
}

// child returns element k of an open container.
func (t *jsonTree) child(k int) *jsonTree {
	if at := int(t.order[k]); at >= 0 {
		child := jsonChild{tree: newJSONTree(t.source.At(at))}
		if t.isObject() {
			child.key = t.source.Key(at)
		}
		t.order[k], t.own = ^int32(len(t.own)), append(t.own, child)
	}
	return t.own[^t.order[k]].tree
}

// insert puts v before element k of an open container. key is nil in an array.
func (t *jsonTree) insert(k int, key []byte, v *jsonTree) {
	t.order, t.own = slices.Insert(t.order, k, ^int32(len(t.own))), append(t.own, jsonChild{key, v})
}

// remove deletes element k of an open container.
func (t *jsonTree) remove(k int) { t.order = slices.Delete(t.order, k, k+1) }

func (t *jsonTree) write(w *value.JSONWriter) byte {
	element := func(k int) byte {
		if at := t.order[k]; at < 0 {
			return t.own[^at].tree.write(w)
		}
		return w.Copy(t.source.At(int(t.order[k])))
	}
	switch {
	case t.order == nil:
		return w.Copy(t.source)
	case t.isObject():
		return w.Object(len(t.order), t.key, element)
	}
	return w.Array(len(t.order), element)
}
