package expr

import (
	"bytes"
	"cmp"
	"slices"

	"github.com/scree-db/scree/codec/value"
)

// The merges combine all their arguments in one pass, so that many arguments do not copy the result many times.

func jsonMergeRow(f *frame, i int) error {
	if f.argBytes(i) > maxBatchBytes {
		return tooLarge()
	}
	docs, err := f.jsonArgs(i)
	if err != nil {
		return err
	}
	return f.putJSONOfArgs(i, func(w *value.JSONWriter) byte { return writeMerged(w, docs) })
}

// jsonPatchRow: a NULL argument makes the result NULL, unless a later one, not being an object, replaces all before it.
func jsonPatchRow(f *frame, i int) error {
	if f.argBytes(i) > maxBatchBytes {
		return tooLarge()
	}
	docs, err := f.jsonArgs(i)
	if err != nil {
		return err
	}
	if last := lastNonObject(docs); last >= 0 && f.a[last].null(i) {
		return f.setNull(i)
	}
	return f.putJSONOfArgs(i, func(w *value.JSONWriter) byte { return writePatched(w, docs, true) })
}

func lastNonObject(docs []value.JSONNode) int {
	k := len(docs) - 1
	for k >= 0 && docs[k].IsObject() {
		k--
	}
	return k
}

// memberRef names a member of one of several objects.
type memberRef struct{ object, index int32 }

// memberGroups has the members of several objects by key.
type memberGroups struct {
	objects []value.JSONNode
	members []memberRef // ordered by key, and then by object
	starts  []int32     // of the groups in members
	values  []value.JSONNode
}

// groupMembers returns a group for each key whose last member satisfies keep.
func groupMembers(objects []value.JSONNode, keep func(last memberRef) bool) *memberGroups {
	g, n := &memberGroups{objects: objects}, 0
	for _, o := range objects {
		n += o.Len()
	}
	g.members, g.starts = make([]memberRef, 0, n), make([]int32, 0, n)
	for k, o := range objects {
		for index := range o.Len() {
			g.members = append(g.members, memberRef{int32(k), int32(index)})
		}
	}
	slices.SortFunc(g.members, func(a, b memberRef) int {
		return cmp.Or(bytes.Compare(g.keyOf(a), g.keyOf(b)), cmp.Compare(a.object, b.object))
	})
	for start, end := 0, 0; start < n; start = end {
		if end = g.end(start); keep(g.members[end-1]) {
			g.starts = append(g.starts, int32(start))
		}
	}
	return g
}

func (g *memberGroups) keyOf(m memberRef) []byte { return g.objects[m.object].Key(int(m.index)) }

// end returns the end of the group that begins at members[start].
func (g *memberGroups) end(start int) int {
	end := start + 1
	for end < len(g.members) && bytes.Equal(g.keyOf(g.members[start]), g.keyOf(g.members[end])) {
		end++
	}
	return end
}

// write writes an object with a member for each group. inFirst is set if the first of the values is from the first object.
func (g *memberGroups) write(w *value.JSONWriter, combine func(values []value.JSONNode, inFirst bool) byte) byte {
	return w.Object(len(g.starts), func(k int) []byte { return g.keyOf(g.members[g.starts[k]]) }, func(k int) byte {
		group := g.members[g.starts[k]:g.end(int(g.starts[k]))]
		g.values = g.values[:0]
		for _, m := range group {
			g.values = append(g.values, g.objects[m.object].At(int(m.index)))
		}
		return combine(g.values, group[0].object == 0)
	})
}

// writeMerged is JSON_MERGE_PRESERVE. Leading objects are united. If other values follow, the result is an array of that object
// and those values, in which arrays are replaced by their elements.
func writeMerged(w *value.JSONWriter, docs []value.JSONNode) byte {
	objects := slices.IndexFunc(docs, func(n value.JSONNode) bool { return !n.IsObject() })
	switch {
	case len(docs) == 1:
		return w.Copy(docs[0])
	case objects < 0:
		groups := groupMembers(docs, func(memberRef) bool { return true })
		return groups.write(w, func(values []value.JSONNode, _ bool) byte { return writeMerged(w, values) })
	}
	count := func(n value.JSONNode) int {
		if n.IsArray() {
			return n.Len()
		}
		return 1
	}
	rest, next, n := docs[objects:], 0, min(objects, 1)
	for _, doc := range rest {
		n += count(doc)
	}
	return w.Array(n, func(k int) byte {
		if k == 0 && objects > 0 {
			return writeMerged(w, docs[:objects])
		}
		for next == count(rest[0]) {
			rest, next = rest[1:], 0
		}
		if next++; rest[0].IsArray() {
			return w.Copy(rest[0].At(next - 1))
		}
		return w.Copy(rest[0])
	})
}

// writePatched is JSON_MERGE_PATCH (RFC 7396). If hasTarget is set, docs[0] is the target. The others are patches.
func writePatched(w *value.JSONWriter, docs []value.JSONNode, hasTarget bool) byte {
	last := lastNonObject(docs)
	if last == len(docs)-1 || hasTarget && len(docs) == 1 {
		return w.Copy(docs[len(docs)-1])
	}
	docs, hasTarget = docs[last+1:], hasTarget && last < 0
	groups := groupMembers(docs, func(m memberRef) bool {
		return hasTarget && m.object == 0 || !docs[m.object].At(int(m.index)).IsNull()
	})
	return groups.write(w, func(values []value.JSONNode, inFirst bool) byte { return writePatched(w, values, hasTarget && inFirst) })
}
