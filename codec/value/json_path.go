package value

import (
	"bytes"
	"math"
	"sort"
	"strconv"
)

// JSONPath is a parsed path such as $.a[0]."b c"[last] or $**.x.
type JSONPath struct {
	legs     []jsonLeg
	wildcard bool
}

type legKind uint8

const (
	legMember     legKind = iota // .key
	legAllMembers                // .*
	legCell                      // [n], [last-n], [n to m]
	legAllCells                  // [*]
	legEllipsis                  // **
)

type jsonLeg struct {
	kind     legKind
	key      []byte
	from, to jsonIndex
	isRange  bool // [n to m], also if both are equal
}

// jsonIndex counts from the first or, where last is set, back from the last cell.
type jsonIndex struct {
	n    int
	last bool
}

func (x jsonIndex) in(count int) int {
	if x.last {
		return count - 1 - x.n
	}
	return x.n
}

// isAfter reports whether x is behind y in every array.
func (x jsonIndex) isAfter(y jsonIndex) bool {
	if x.last {
		return y.last && x.n < y.n
	}
	return !y.last && x.n > y.n
}

// maxPathLegs bounds a path.
const maxPathLegs = MaxJSONDepth

// mayRepeat reports whether the path can reach a value twice: ** is followed by another **, or by a cell, which also matches a
// value that is not an array.
func (p *JSONPath) mayRepeat() bool {
	descended := false
	for _, leg := range p.legs {
		if descended && (leg.kind == legEllipsis || leg.kind == legCell) {
			return true
		}
		descended = descended || leg.kind == legEllipsis
	}
	return false
}

// HasWildcard reports whether the path can match several values.
func (p *JSONPath) HasWildcard() bool { return p.wildcard }

// JSONSelector is one leg of a path without wildcards: a member, or a cell counted from the first or the last.
type JSONSelector struct {
	Key              []byte
	Cell             int
	IsCell, FromLast bool
}

// In returns the position of the cell in an array of n.
func (s JSONSelector) In(n int) int { return jsonIndex{s.Cell, s.FromLast}.in(n) }

// Selectors returns the legs of a path without wildcards.
func (p *JSONPath) Selectors() (list []JSONSelector) {
	for _, leg := range p.legs {
		list = append(list, JSONSelector{Key: leg.key, Cell: leg.from.n, IsCell: leg.kind == legCell, FromLast: leg.from.last})
	}
	return list
}

// ParseJSONPath reads a path. Errors are CodeInvalidJSONPath with the position.
func ParseJSONPath(s []byte) (*JSONPath, error) {
	ps := pathParser{jsonParser{s: s}}
	ps.space()
	if ps.peek() != '$' {
		return nil, ps.bad()
	}
	ps.i++
	p := &JSONPath{}
	for ps.space(); ps.i < len(s); ps.space() {
		leg, ok := ps.leg()
		if !ok || len(p.legs) == maxPathLegs {
			return nil, ps.bad()
		}
		p.wildcard = p.wildcard || leg.isWildcard()
		p.legs = append(p.legs, leg)
	}
	if n := len(p.legs); n > 0 && p.legs[n-1].kind == legEllipsis {
		return nil, ps.bad()
	}
	return p, nil
}

func (l *jsonLeg) isWildcard() bool {
	return l.kind == legAllMembers || l.kind == legAllCells || l.kind == legEllipsis || l.isRange
}

type pathParser struct{ jsonParser }

func (p *pathParser) bad() error {
	return Errorf(CodeInvalidJSONPath, "Invalid JSON path expression. The error is around character position %d.", p.i+1)
}

func (p *pathParser) leg() (l jsonLeg, ok bool) {
	switch p.peek() {
	case '.':
		p.i++
		p.space()
		return p.memberLeg()
	case '[':
		p.i++
		return p.cellLeg()
	case '*':
		ok = p.word("**")
		return jsonLeg{kind: legEllipsis}, ok && p.peek() != '*'
	}
	return l, false
}

func (p *pathParser) memberLeg() (l jsonLeg, ok bool) {
	switch c := p.peek(); {
	case c == '*':
		p.i++
		return jsonLeg{kind: legAllMembers}, true
	case c == '"':
		key, err := p.str()
		return jsonLeg{kind: legMember, key: key}, err == nil
	}
	start := p.i
	for p.i < len(p.s) && isNameByte(p.s[p.i]) {
		p.i++
	}
	key := p.s[start:p.i]
	return jsonLeg{kind: legMember, key: bytes.Clone(key)}, len(key) > 0 && !isDigit(key[0])
}

func isNameByte(c byte) bool {
	return c >= 0x80 || c == '_' || c == '$' || isDigit(c) || c|0x20 >= 'a' && c|0x20 <= 'z'
}

func (p *pathParser) cellLeg() (l jsonLeg, ok bool) {
	if p.space(); p.peek() == '*' {
		p.i++
		l = jsonLeg{kind: legAllCells}
	} else {
		l.kind = legCell
		if l.from, ok = p.index(); !ok {
			return l, false
		}
		l.to = l.from
		if p.space(); p.word("to ") {
			l.isRange = true
			p.space()
			if l.to, ok = p.index(); !ok || l.from.isAfter(l.to) {
				return l, false
			}
		}
	}
	p.space()
	ok = p.peek() == ']'
	p.i++
	return l, ok
}

// index reads n, last or last-n.
func (p *pathParser) index() (x jsonIndex, ok bool) {
	if p.word("last") {
		x.last = true
		if p.space(); p.peek() != '-' {
			return x, true
		}
		p.i++
		p.space()
	}
	n := digitRun(p.s[p.i:])
	index, ok := digitsUpTo(p.s[p.i:p.i+n], math.MaxUint32)
	if n == 0 || !ok {
		return x, false
	}
	x.n = int(min(index, math.MaxInt32))
	p.i += n
	return x, true
}

// ExtractJSON is JSON_EXTRACT: the value of a single path without wildcards, or an array of all matches of all paths. ok is
// false where nothing matches.
func ExtractJSON(bin []byte, paths ...*JSONPath) (out []byte, ok bool, err error) {
	root, err := openJSON(bin)
	if err != nil {
		return nil, false, err
	}
	var found []jsonValue
	m := pathMatcher{budget: maxPathMatches, visit: func(v jsonValue) { found = append(found, v) }}
	for _, p := range paths {
		if err := m.matchPath(root, p); err != nil {
			return nil, false, err
		}
	}
	switch {
	case len(found) == 0:
		return nil, false, nil
	case len(paths) == 1 && !paths[0].wildcard:
		out, err = found[0].appendTo(nil)
	default:
		out, err = arrayOfValues(found)
	}
	return out, err == nil, err
}

// arrayOfValues makes an array of values that have not been validated.
func arrayOfValues(values []jsonValue) ([]byte, error) {
	size := 1 + jsonHeader
	for i, v := range values {
		body, err := v.body()
		if err != nil {
			return nil, err
		}
		values[i].data, size = body, size+jsonValueEntry+len(body)
	}
	if size > MaxResultBytes {
		return nil, errJSONTooLarge
	}
	return BuildJSON(nil, size, func(w *JSONWriter) byte {
		return w.Array(len(values), func(i int) byte { return w.raw(values[i].typeByte(), values[i].data) })
	})
}

// HasJSONPath reports whether ExtractJSON finds something at a path.
func HasJSONPath(bin []byte, path *JSONPath) (found bool, err error) {
	root, err := openJSON(bin)
	if err == nil {
		m := pathMatcher{budget: maxPathMatches, visit: func(jsonValue) { found = true }}
		err = m.matchPath(root, path)
	}
	return found, err
}

// AppendJSONAt appends the value at a path without wildcards, as JSON_EXTRACT gives it; ok is false where nothing is there.
func AppendJSONAt(dst, bin []byte, path *JSONPath) (_ []byte, ok bool, err error) {
	v, ok, err := path.in(bin)
	if !ok || err != nil {
		return dst, false, err
	}
	body, err := v.body()
	return append(append(dst, v.typeByte()), body...), err == nil, err
}

// UnquoteJSONAt is UnquoteJSON of the value at a path without wildcards; ok is false where nothing is there.
func UnquoteJSONAt(dst, bin []byte, path *JSONPath) (_ []byte, ok bool, err error) {
	v, ok, err := path.in(bin)
	if !ok || err != nil {
		return dst, false, err
	}
	out, err := v.unquote(dst, len(bin))
	return out, err == nil, err
}

// in is the value at a path without wildcards, in place.
func (p *JSONPath) in(bin []byte) (v jsonValue, ok bool, err error) {
	v, err = openJSON(bin)
	for i := 0; err == nil && i < len(p.legs); i++ {
		if leg := &p.legs[i]; leg.kind == legMember {
			v, ok, err = v.member(leg.key)
		} else {
			v, ok, err = v.cell(leg.from)
		}
		if !ok {
			return v, false, err
		}
	}
	return v, err == nil, err
}

// member is the value of a key; ok is false where there is none.
func (v jsonValue) member(key []byte) (_ jsonValue, ok bool, err error) {
	if v.typ != JSONObject {
		return v, false, nil
	}
	n, err := v.count()
	if err != nil {
		return v, false, err
	}
	for from, to := 0, n; from < to; {
		i := (from + to) / 2
		k, err := v.key(i)
		if err != nil {
			return v, false, err
		}
		switch bytes.Compare(k, key) {
		case -1:
			from = i + 1
		case 1:
			to = i
		default:
			e, err := v.at(i, n)
			return e, err == nil, err
		}
	}
	return v, false, nil
}

// cell is an element of an array; a value that is no array counts as one of itself.
func (v jsonValue) cell(at jsonIndex) (_ jsonValue, ok bool, err error) {
	if v.typ != JSONArray {
		return v, at.in(1) == 0, nil
	}
	n, err := v.count()
	if i := at.in(n); err == nil && i >= 0 && i < n {
		v, err = v.at(i, n)
		return v, err == nil, err
	}
	return v, false, err
}

// maxPathMatches bounds the work of several ellipses in one path.
const maxPathMatches = 1 << 20

type pathMatcher struct {
	visit  func(jsonValue)
	budget int
	// literal is set if cells match only in arrays. place then leads to the current value.
	literal bool
	place   JSONPlace
	seen    map[int]bool // the IDs of the visited values; nil if no value can be found twice
}

// JSONPlace leads from the root of a document to one of its values.
type JSONPlace []JSONStep

// JSONStep names an element of a container.
type JSONStep struct {
	Parent JSONNode
	Index  int
}

// AppendPath appends the canonical path of the place.
func (p JSONPlace) AppendPath(dst []byte) []byte {
	dst = append(dst, '$')
	for _, step := range p {
		if step.Parent.IsObject() {
			dst = AppendJSONKey(append(dst, '.'), step.Parent.Key(step.Index))
		} else {
			dst = append(strconv.AppendInt(append(dst, '['), int64(step.Index), 10), ']')
		}
	}
	return dst
}

// EachAt visits the values at a path. The place is valid during the call. Unlike in ExtractJSON, [0] matches only in an array.
func (n JSONNode) EachAt(path *JSONPath, visit func(JSONPlace, JSONNode)) error {
	m := pathMatcher{budget: maxPathMatches, literal: true}
	m.visit = func(v jsonValue) { visit(m.place, JSONNode{v}) }
	return m.matchPath(n.v, path)
}

// PlacesInJSON returns copies of the values at a path, and their canonical paths; see JSONNode.EachAt.
func PlacesInJSON(bin []byte, path *JSONPath) (places, found [][]byte, err error) {
	root, err := ReadJSON(bin)
	if err != nil {
		return nil, nil, err
	}
	err = root.EachAt(path, func(place JSONPlace, n JSONNode) {
		places, found = append(places, place.AppendPath(nil)), append(found, n.AppendDocument(nil))
	})
	return places, found, err
}

// AppendJSONKey appends a member's name as paths have it: in quotes unless it is an identifier.
func AppendJSONKey(dst, key []byte) []byte {
	for k, c := range key {
		letter := c >= 'a' && c <= 'z' || c >= 'A' && c <= 'Z' || c == '_' || c == '$' || c >= 0x80
		if !letter && (k == 0 || !isDigit(c)) {
			return AppendJSONQuoted(dst, key)
		}
	}
	if len(key) == 0 {
		return append(dst, '"', '"')
	}
	return append(dst, key...)
}

// matchPath visits the values at a path, each once.
func (m *pathMatcher) matchPath(root jsonValue, p *JSONPath) error {
	if m.seen = nil; p.mayRepeat() {
		m.seen = map[int]bool{}
	}
	return m.match(root, p.legs, 1)
}

func (m *pathMatcher) add(v jsonValue) {
	if m.seen != nil {
		if m.seen[v.id()] {
			return
		}
		m.seen[v.id()] = true
	}
	m.visit(v)
}

func (m *pathMatcher) match(v jsonValue, legs []jsonLeg, depth int) error {
	if depth > 2*MaxJSONDepth {
		return errJSONDepth
	}
	if m.budget--; m.budget < 0 {
		return Errorf(CodeInvalidJSONPath, "Invalid JSON path expression. It visits too many values.")
	}
	if len(legs) == 0 {
		m.add(v)
		return nil
	}
	leg, rest := &legs[0], legs[1:]
	switch leg.kind {
	case legMember:
		return m.member(v, leg.key, rest, depth)
	case legAllMembers:
		return m.each(v, JSONObject, rest, depth)
	case legAllCells:
		return m.each(v, JSONArray, rest, depth)
	case legCell:
		return m.cells(v, leg, rest, depth)
	default:
		if err := m.match(v, rest, depth+1); err != nil {
			return err
		}
		return m.each(v, v.typ, legs, depth)
	}
}

// each matches the rest at every element of a container of the type.
func (m *pathMatcher) each(v jsonValue, typ byte, rest []jsonLeg, depth int) error {
	if v.typ != typ || !v.isContainer() {
		return nil
	}
	n, err := v.count()
	if err != nil {
		return err
	}
	return m.span(v, 0, n, n, rest, depth)
}

func (m *pathMatcher) span(v jsonValue, from, to, n int, rest []jsonLeg, depth int) error {
	above := len(m.place)
	for i := from; i < to; i++ {
		e, err := v.at(i, n)
		if m.literal {
			m.place = append(m.place[:above], JSONStep{JSONNode{v}, i})
		}
		if err == nil {
			err = m.match(e, rest, depth+1)
		}
		if err != nil {
			return err
		}
	}
	m.place = m.place[:above]
	return nil
}

func (m *pathMatcher) member(v jsonValue, key []byte, rest []jsonLeg, depth int) error {
	if v.typ != JSONObject {
		return nil
	}
	n, err := v.count()
	if err != nil {
		return err
	}
	i := sort.Search(n, func(i int) bool {
		k, kerr := v.key(i)
		if kerr != nil {
			err = kerr
		}
		return bytes.Compare(k, key) >= 0
	})
	if err != nil || i == n {
		return err
	}
	if k, err := v.key(i); err != nil || !bytes.Equal(k, key) {
		return err
	}
	return m.span(v, i, i+1, n, rest, depth)
}

// cells matches the rest at the cells of a leg. A value that is no array counts as an array of itself.
func (m *pathMatcher) cells(v jsonValue, leg *jsonLeg, rest []jsonLeg, depth int) error {
	n := 1
	if v.typ == JSONArray {
		var err error
		if n, err = v.count(); err != nil {
			return err
		}
	}
	from, to := max(leg.from.in(n), 0), min(leg.to.in(n), n-1)
	if leg.from == leg.to && leg.from.in(n) < 0 || from > to {
		return nil
	}
	if v.typ != JSONArray {
		if m.literal {
			return nil
		}
		return m.match(v, rest, depth+1)
	}
	return m.span(v, from, to+1, n, rest, depth)
}
