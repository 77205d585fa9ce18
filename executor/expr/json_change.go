package expr

import (
	"bytes"
	"slices"
	"strconv"
	"strings"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/value"
)

// jsonChangers make a new document of an old one at given paths.
func jsonChangers() functions {
	return functions{
		tipb.ScalarFuncSig_JsonSetSig:         {spec: "x*:j", nulls: true, build: buildPairs("j", "sj", changeRow(true, true))},
		tipb.ScalarFuncSig_JsonInsertSig:      {spec: "x*:j", nulls: true, build: buildPairs("j", "sj", changeRow(true, false))},
		tipb.ScalarFuncSig_JsonReplaceSig:     {spec: "x*:j", nulls: true, build: buildPairs("j", "sj", changeRow(false, true))},
		tipb.ScalarFuncSig_JsonArrayAppendSig: {spec: "x*:j", nulls: true, build: buildPairs("j", "sj", appendRow)},
		tipb.ScalarFuncSig_JsonObjectSig:      {spec: "x*:j", nulls: true, build: buildPairs("", "sj", objectRow)},
		tipb.ScalarFuncSig_JsonRemoveSig:      {spec: "js*:j", row: removeRow},
	}
}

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

// rowCall makes the node of a call for which a build has chosen the row function and its arguments.
func (s *callSite) rowCall(row rowFn, args []node) (node, error) {
	call, fn := *s, *s.fn
	fn.build, fn.row = nil, row
	call.fn, call.args = &fn, args
	return call.node()
}

// jsonStep is one leg of a path without wildcards: a member, or a cell counted from the first or the last.
type jsonStep struct {
	key      []byte
	cell     int
	isCell   bool
	fromLast bool
}

// pathAt parses argument k as a path without wildcards.
func (f *frame) pathAt(k, i int) ([]jsonStep, error) {
	if _, err := f.definitePath(k, i); err != nil {
		return nil, err
	}
	return splitPath(f.a[k].str(i)), nil
}

// splitPath takes a path apart that is known to be well formed and without wildcards.
func splitPath(s []byte) (steps []jsonStep) {
	s = bytes.TrimLeft(s, " $")
	for s = trimSpaces(s); len(s) > 0; s = trimSpaces(s) {
		switch {
		case s[0] == '[':
			end := bytes.IndexByte(s, ']')
			steps = append(steps, cellStep(trimSpaces(s[1:end])))
			s = s[end+1:]
		default:
			s = trimSpaces(s[1:])
			end := keyEnd(s)
			key := s[:end]
			if key[0] == '"' {
				if plain, err := value.UnquoteJSONText(key); err == nil {
					key = plain
				}
			}
			steps = append(steps, jsonStep{key: key})
			s = s[end:]
		}
	}
	return steps
}

func keyEnd(s []byte) int {
	if s[0] == '"' {
		for k := 1; k < len(s); k++ {
			switch s[k] {
			case '\\':
				k++
			case '"':
				return k + 1
			}
		}
		return len(s)
	}
	if end := bytes.IndexAny(s, " .["); end >= 0 {
		return end
	}
	return len(s)
}

func cellStep(s []byte) jsonStep {
	step := jsonStep{isCell: true}
	if rest, ok := bytes.CutPrefix(s, []byte("last")); ok {
		step.fromLast = true
		s = bytes.TrimLeft(rest, " -")
	}
	// The path is well formed: what is not a number is empty, for zero.
	step.cell, _ = strconv.Atoi(string(trimSpaces(s)))
	return step
}

// in is the cell's position in an array of n.
func (s jsonStep) in(n int) int {
	if s.fromLast {
		return n - 1 - s.cell
	}
	return s.cell
}

// find is the position of a step's element, or -1.
func (t *jsonTree) find(s jsonStep) int {
	switch {
	case s.isCell && t.isArray():
		if at := s.in(t.len()); at >= 0 && at < t.len() {
			return at
		}
	case !s.isCell && t.isObject():
		if at, found := t.search(s.key); found {
			return at
		}
	}
	return -1
}

// change puts v at a path: in place of what is there (replace), or new (insert). The result is the changed tree.
func (t *jsonTree) change(path []jsonStep, v *jsonTree, insert, replace bool) *jsonTree {
	if len(path) == 0 {
		if replace {
			return v
		}
		return t
	}
	step := path[0]
	if at := t.find(step); at >= 0 {
		t.replace(at, t.child(at).change(path[1:], v, insert, replace))
		return t
	}
	if step.isCell && !t.isArray() && step.in(1) == 0 { // a scalar is an array of itself
		return t.change(path[1:], v, insert, replace)
	}
	if len(path) > 1 || !insert {
		return t
	}
	switch {
	case !step.isCell && t.isObject():
		at, _ := t.search(step.key)
		t.insert(at, step.key, v)
	case step.isCell && t.isArray() && step.in(t.len()) < 0:
		t.insert(0, nil, v)
	case step.isCell && t.isArray():
		t.insert(t.len(), nil, v)
	case step.isCell && step.in(1) < 0:
		return jsonPair(v, t)
	case step.isCell:
		return jsonPair(t, v)
	}
	return t
}

// at is the subtree at a path, or nil.
func (t *jsonTree) at(path []jsonStep) *jsonTree {
	for _, step := range path {
		at := t.find(step)
		switch {
		case at >= 0:
			t = t.child(at)
		case step.isCell && !t.isArray() && step.in(1) == 0:
		default:
			return nil
		}
	}
	return t
}

// exactlyAt is like at, but a cell matches only in an array.
func (t *jsonTree) exactlyAt(path []jsonStep) *jsonTree {
	for _, step := range path {
		at := t.find(step)
		if at < 0 {
			return nil
		}
		t = t.child(at)
	}
	return t
}

// removeAt removes the value at a path from its container. The root stays.
func (t *jsonTree) removeAt(path []jsonStep) {
	var parent *jsonTree
	position := 0
	for _, step := range path {
		switch at := t.find(step); {
		case at >= 0:
			parent, position, t = t, at, t.child(at)
		case !step.isCell || t.isArray() || step.in(1) != 0:
			return
		}
	}
	if parent != nil {
		parent.remove(position)
	}
}

// treeAt is argument k as a tree; SQL's NULL is JSON's.
func (f *frame) treeAt(k, i int) (*jsonTree, error) {
	doc, err := f.jsonArg(k, i)
	return newJSONTree(doc), err
}

// eachPath applies fn to the document in argument 0 for each pair of path and value after it.
func eachPath(f *frame, i int, fn func(t *jsonTree, path []jsonStep, v *jsonTree) *jsonTree) error {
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
		path, err := f.pathAt(k, i)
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
		t = fn(t, path, v)
	}
	return f.putJSONOfArgs(i, t.write)
}

func changeRow(insert, replace bool) rowFn {
	return func(f *frame, i int) error {
		return eachPath(f, i, func(t *jsonTree, path []jsonStep, v *jsonTree) *jsonTree {
			return t.change(path, v, insert, replace)
		})
	}
}

// appendRow appends to the arrays at the paths; what is no array becomes one.
func appendRow(f *frame, i int) error {
	return eachPath(f, i, func(t *jsonTree, path []jsonStep, v *jsonTree) *jsonTree {
		at := t.at(path)
		switch {
		case at == nil:
		case at.isArray():
			at.insert(at.len(), nil, v)
		default:
			*at = *jsonPair(new(*at), v)
		}
		return t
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
		path, err := f.pathAt(k, i)
		if err != nil {
			return err
		}
		if len(path) == 0 {
			return value.Errorf(3153, "The path expression '$' is not allowed in this context.")
		}
		if !meter.spend(t.source.Size()) { // a removal moves the elements after it
			return meter.finish()
		}
		t.removeAt(path)
	}
	return f.putJSONOfArgs(i, t.write)
}
