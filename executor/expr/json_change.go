package expr

import (
	"bytes"
	"math"
	"slices"
	"strings"

	"github.com/scree-db/scree/codec/value"
)

// buildPairs is for functions whose arguments, after the first ones, repeat a group of types.
func buildPairs(first, group string, row rowFn) func(s *callSite) (node, error) {
	return func(s *callSite) (_ node, err error) {
		if len(s.args) < len(first) || (len(s.args)-len(first))%len(group) != 0 {
			return nil, value.Errorf(1582, "Incorrect parameter count in the call to native function '%s'", s.expr.Sig)
		}
		for k, want := range first + strings.Repeat(group, (len(s.args)-len(first))/len(group)) {
			if s.args[k], err = coerce(s.args[k], etype(want)); err != nil {
				return nil, err
			}
		}
		return s.rowCall(row, s.args)
	}
}

// parseSteps parses a path without wildcards.
func parseSteps(text []byte) ([]value.JSONSelector, error) {
	path, err := parseDefinitePath(text)
	if err != nil {
		return nil, err
	}
	return path.Selectors(), nil
}

// find is the position of a step's element, or -1.
func (t *jsonTree) find(s value.JSONSelector) int {
	switch {
	case s.IsCell && t.isArray():
		if at := s.In(t.len()); at >= 0 && at < t.len() {
			return at
		}
	case !s.IsCell && t.isObject():
		if at, found := t.search(s.Key); found {
			return at
		}
	}
	return -1
}

// locate returns the subtree at a path, or nil. It is element k of parent, unless it is the root. If wraps is set, a value that is
// no array counts as an array of itself.
func (t *jsonTree) locate(path []value.JSONSelector, wraps bool) (found, parent *jsonTree, k int) {
	for _, step := range path {
		switch at := t.find(step); {
		case at >= 0:
			t, parent, k = t.child(at), t, at
		case !wraps || !step.IsCell || t.isArray() || step.In(1) != 0:
			return nil, nil, 0
		}
	}
	return t, parent, k
}

// insertCell puts v before a cell, or at the nearest end of the array. What is no array becomes one.
func (t *jsonTree) insertCell(cell value.JSONSelector, v *jsonTree) {
	if !t.isArray() {
		*t = jsonTree{kind: value.JSONArray, order: []int32{^0}, own: []jsonChild{{tree: new(*t)}}}
	}
	t.insert(min(max(cell.In(t.len()), 0), t.len()), nil, v)
}

// change puts v at a path: in place of what is there (replace), or new (insert).
func (t *jsonTree) change(path []value.JSONSelector, v *jsonTree, insert, replace bool) {
	old, _, _ := t.locate(path, true)
	if old != nil && replace {
		*old = *v
	}
	if old != nil || !insert {
		return
	}
	parent, _, _ := t.locate(path[:len(path)-1], true)
	switch last := path[len(path)-1]; {
	case parent == nil:
	case last.IsCell:
		parent.insertCell(last, v)
	case parent.isObject():
		at, _ := parent.search(last.Key)
		parent.insert(at, last.Key, v)
	}
}

// treeAt is argument k as a tree; SQL's NULL is JSON's.
func (f *frame) treeAt(k, i int) (*jsonTree, error) {
	doc, err := f.jsonArg(k, i)
	return newJSONTree(doc), err
}

// eachPath applies fn to the document in argument 0 for each pair of path and value after it.
func eachPath(f *frame, i int, fn func(t *jsonTree, path []value.JSONSelector, v *jsonTree)) error {
	if f.a[0].null(i) {
		return f.setNull(i)
	}
	t, err := f.treeAt(0, i)
	if err != nil {
		return err
	}
	meter := workMeter{ctx: f.ctx}
	for k := 1; k < len(f.a); k += 2 {
		if f.a[k].null(i) {
			return f.setNull(i)
		}
		path, err := parsedArg(f, k, i, parseSteps)
		if err != nil {
			return err
		}
		v, err := f.treeAt(k+1, i)
		if err != nil {
			return err
		}
		if !meter.spend(len(f.a[0].str(i)) + v.source.Size() + k) { // an insertion moves the elements after it
			return meter.finish()
		}
		fn(t, path, v)
	}
	return f.putJSONOfArgs(i, t.write)
}

func changeRow(insert, replace bool) rowFn {
	return func(f *frame, i int) error {
		return eachPath(f, i, func(t *jsonTree, path []value.JSONSelector, v *jsonTree) { t.change(path, v, insert, replace) })
	}
}

// appendRow appends to the arrays at the paths; what is no array becomes one.
func appendRow(f *frame, i int) error {
	return eachPath(f, i, func(t *jsonTree, path []value.JSONSelector, v *jsonTree) {
		if array, _, _ := t.locate(path, true); array != nil {
			array.insertCell(value.JSONSelector{Cell: math.MaxInt}, v)
		}
	})
}

// objectRow is JSON_OBJECT. Of equal keys the last one counts.
func objectRow(f *frame, i int) error {
	type member struct {
		key   []byte
		value value.JSONNode
	}
	members, meter := make([]member, len(f.a)/2), workMeter{ctx: f.ctx}
	for k := range members {
		if f.a[2*k].null(i) {
			return value.Errorf(3158, "JSON documents may not contain NULL member names.")
		}
		v, err := f.jsonArg(2*k+1, i)
		if err != nil {
			return err
		}
		if members[len(members)-1-k] = (member{f.a[2*k].str(i), v}); !meter.spend(v.Size()) {
			return meter.finish()
		}
	}
	slices.SortStableFunc(members, func(a, b member) int { return bytes.Compare(a.key, b.key) })
	members = slices.CompactFunc(members, func(a, b member) bool { return bytes.Equal(a.key, b.key) })
	return f.putJSONOfArgs(i, func(w *value.JSONWriter) byte {
		return w.Object(len(members), func(k int) []byte { return members[k].key }, func(k int) byte { return w.Copy(members[k].value) })
	})
}

func removeRow(f *frame, i int) error {
	t, err := f.treeAt(0, i)
	if err != nil {
		return err
	}
	meter := workMeter{ctx: f.ctx}
	for k := 1; k < len(f.a); k++ {
		path, err := parsedArg(f, k, i, parseSteps)
		if err != nil {
			return err
		}
		if len(path) == 0 {
			return value.Errorf(3153, "The path expression '$' is not allowed in this context.")
		}
		if !meter.spend(t.source.Size()) { // a removal moves the elements after it
			return meter.finish()
		}
		if _, parent, at := t.locate(path, true); parent != nil { // the root stays
			parent.remove(at)
		}
	}
	return f.putJSONOfArgs(i, t.write)
}
