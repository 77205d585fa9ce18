package expr

import (
	"bytes"
	"slices"

	"github.com/scree-db/scree/codec/value"
)

// jsonTree is a document taken apart, for functions that look into it or change it.
type jsonTree struct {
	kind   byte        // value.JSONObject, value.JSONArray, or the type of a scalar
	scalar []byte      // binary form of a scalar
	keys   [][]byte    // of an object, in byte order; parallel to elems
	elems  []*jsonTree // of a container

	searches int       // the calls of candidates
	index    jsonIndex // of an array that was searched often, or nil
}

// readJSON takes a document apart; it aliases doc.
func readJSON(doc []byte) (*jsonTree, error) {
	if err := value.ValidateJSON(doc); err != nil {
		return nil, err
	}
	c, err := value.OpenJSON(doc)
	if err != nil {
		return nil, err
	}
	return jsonAt(c)
}

func jsonAt(c value.JSONCursor) (t *jsonTree, err error) {
	t = &jsonTree{kind: c.Type()}
	if !c.IsContainer() {
		t.scalar, err = c.Document()
		return t, err
	}
	err = c.Elements(func(key []byte, c value.JSONCursor) error {
		e, err := jsonAt(c)
		if t.elems = append(t.elems, e); t.isObject() {
			t.keys = append(t.keys, key)
		}
		return err
	})
	return t, err
}

// encode is the binary form.
func (t *jsonTree) encode() ([]byte, error) {
	switch t.kind {
	case value.JSONObject:
		members := make([]value.JSONMember, len(t.elems))
		for k, e := range t.elems {
			doc, err := e.encode()
			if err != nil {
				return nil, err
			}
			members[k] = value.JSONMember{Key: t.keys[k], Value: doc}
		}
		return value.JSONObjectOf(members)
	case value.JSONArray:
		elems := make([][]byte, len(t.elems))
		for k, e := range t.elems {
			var err error
			if elems[k], err = e.encode(); err != nil {
				return nil, err
			}
		}
		return value.JSONArrayOf(elems)
	default:
		return t.scalar, nil
	}
}

func (t *jsonTree) isArray() bool  { return t.kind == value.JSONArray }
func (t *jsonTree) isObject() bool { return t.kind == value.JSONObject }

func (t *jsonTree) isNull() bool { return t.kind == value.JSONLiteral && t.scalar[1] == 0 }

// member is the position of a key, or -1.
func (t *jsonTree) member(key []byte) int {
	if k, found := slices.BinarySearchFunc(t.keys, key, bytes.Compare); found {
		return k
	}
	return -1
}

// set puts a member.
func (t *jsonTree) set(key []byte, v *jsonTree) {
	k, found := slices.BinarySearchFunc(t.keys, key, bytes.Compare)
	if found {
		t.elems[k] = v
		return
	}
	t.keys, t.elems = slices.Insert(t.keys, k, key), slices.Insert(t.elems, k, v)
}

// remove takes element k out.
func (t *jsonTree) remove(k int) {
	t.elems = slices.Delete(t.elems, k, k+1)
	if t.isObject() {
		t.keys = slices.Delete(t.keys, k, k+1)
	}
}

func (t *jsonTree) depth() int {
	deepest := 0
	for _, e := range t.elems {
		deepest = max(deepest, e.depth())
	}
	return deepest + 1
}

// equals compares documents by value.
func (t *jsonTree) equals(o *jsonTree) bool {
	a, errA := t.encode()
	b, errB := o.encode()
	return errA == nil && errB == nil && compareJSON(a, b) == 0
}

// contains is JSON_CONTAINS: every part of o is found in t.
func (t *jsonTree) contains(o *jsonTree) bool {
	switch {
	case t.isObject() && o.isObject():
		for k, key := range o.keys {
			at := t.member(key)
			if at < 0 || !t.elems[at].contains(o.elems[k]) {
				return false
			}
		}
		return true
	case t.isArray() && o.isArray():
		return !slices.ContainsFunc(o.elems, func(e *jsonTree) bool { return !t.anyElementContains(e) })
	case t.isArray():
		return t.anyElementContains(o)
	case t.isObject() || o.isObject() || o.isArray():
		return false
	default:
		return t.equals(o)
	}
}

// anyElementContains reports whether an element of the array t contains o.
func (t *jsonTree) anyElementContains(o *jsonTree) bool {
	return slices.ContainsFunc(t.candidates(o), func(x *jsonTree) bool { return x.contains(o) })
}

// mergeMembers returns the object with the members of a and b. The value for a key of b is the result of combine, whose old is nil
// if a lacks the key. A nil result removes the member.
func mergeMembers(a, b *jsonTree, combine func(old, v *jsonTree) *jsonTree) *jsonTree {
	out, at := &jsonTree{kind: value.JSONObject}, 0
	for k, key := range b.keys {
		n, found := slices.BinarySearchFunc(a.keys[at:], key, bytes.Compare)
		out.keys, out.elems = append(out.keys, a.keys[at:at+n]...), append(out.elems, a.elems[at:at+n]...)
		var old *jsonTree
		if at += n; found {
			old = a.elems[at]
			at++
		}
		if v := combine(old, b.elems[k]); v != nil {
			out.keys, out.elems = append(out.keys, key), append(out.elems, v)
		}
	}
	out.keys, out.elems = append(out.keys, a.keys[at:]...), append(out.elems, a.elems[at:]...)
	return out
}

// mergeTrees is JSON_MERGE_PRESERVE: arrays are joined, objects united, anything else made an array first. a may be nil.
func mergeTrees(a, b *jsonTree) *jsonTree {
	if a == nil {
		return b
	}
	if a.isObject() && b.isObject() {
		return mergeMembers(a, b, mergeTrees)
	}
	out := &jsonTree{kind: value.JSONArray}
	for _, t := range []*jsonTree{a, b} {
		if t.isArray() {
			out.elems = append(out.elems, t.elems...)
		} else {
			out.elems = append(out.elems, t)
		}
	}
	return out
}

// patchTree is JSON_MERGE_PATCH (RFC 7396). target may be nil.
func patchTree(target, patch *jsonTree) *jsonTree {
	if !patch.isObject() {
		return patch
	}
	if target == nil || !target.isObject() {
		target = &jsonTree{kind: value.JSONObject}
	}
	return mergeMembers(target, patch, func(old, v *jsonTree) *jsonTree {
		if v.isNull() {
			return nil
		}
		return patchTree(old, v)
	})
}
