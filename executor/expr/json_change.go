package expr

import (
	"bytes"
	"math"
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

// parseSteps parses a path without wildcards.
func parseSteps(text []byte) ([]jsonStep, error) {
	if _, err := parseDefinitePath(text); err != nil {
		return nil, err
	}
	return splitPath(text), nil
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

// locate returns the subtree at a path, or nil. It is element k of parent, unless it is the root. If wraps is set, a value that is
// no array counts as an array of itself.
func (t *jsonTree) locate(path []jsonStep, wraps bool) (found, parent *jsonTree, k int) {
	for _, step := range path {
		switch at := t.find(step); {
		case at >= 0:
			t, parent, k = t.child(at), t, at
		case !wraps || !step.isCell || t.isArray() || step.in(1) != 0:
			return nil, nil, 0
		}
	}
	return t, parent, k
}

// insertCell puts v before a cell, or at the nearest end of the array. What is no array becomes one.
func (t *jsonTree) insertCell(cell jsonStep, v *jsonTree) {
	if !t.isArray() {
		*t = jsonTree{kind: value.JSONArray, order: []int32{^0}, own: []jsonChild{{tree: new(*t)}}}
	}
	t.insert(min(max(cell.in(t.len()), 0), t.len()), nil, v)
}

// change puts v at a path: in place of what is there (replace), or new (insert).
func (t *jsonTree) change(path []jsonStep, v *jsonTree, insert, replace bool) {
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
	case last.isCell:
		parent.insertCell(last, v)
	case parent.isObject():
		at, _ := parent.search(last.key)
		parent.insert(at, last.key, v)
	}
}

// treeAt is argument k as a tree; SQL's NULL is JSON's.
func (f *frame) treeAt(k, i int) (*jsonTree, error) {
	doc, err := f.jsonArg(k, i)
	return newJSONTree(doc), err
}

// eachPath applies fn to the document in argument 0 for each pair of path and value after it.
func eachPath(f *frame, i int, fn func(t *jsonTree, path []jsonStep, v *jsonTree)) error {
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
		return eachPath(f, i, func(t *jsonTree, path []jsonStep, v *jsonTree) { t.change(path, v, insert, replace) })
	}
}

// appendRow appends to the arrays at the paths; what is no array becomes one.
func appendRow(f *frame, i int) error {
	return eachPath(f, i, func(t *jsonTree, path []jsonStep, v *jsonTree) {
		if array, _, _ := t.locate(path, true); array != nil {
			array.insertCell(jsonStep{cell: math.MaxInt}, v)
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
