package expr

import (
	"cmp"

	"github.com/scree-db/scree/codec/value"
)

// jsonMatcher searches the values of one document for those of another. Its results are meaningless once the meter has an error.
type jsonMatcher struct {
	meter  workMeter
	arrays map[int]*searchedArray // the long arrays, by ID
	// terms is how many more terms may be indexed. Nested arrays index the same values again, so that needs a bound.
	terms  int
	hasher jsonHasher
}

// matchJSON stores the result of a test of the documents a and b.
func (f *frame) matchJSON(i int, a, b []byte, test func(m *jsonMatcher, a, b value.JSONNode) bool) error {
	first, errA := value.ReadJSON(a)
	second, errB := value.ReadJSON(b)
	if err := cmp.Or(errA, errB); err != nil {
		return err
	}
	m := jsonMatcher{meter: workMeter{ctx: f.ctx}, terms: len(a) / 2}
	f.out.setBool(i, test(&m, first, second))
	return m.meter.finish()
}

func jsonContainsRow(f *frame, i int) error {
	doc, ok, err := f.docAt(2, i, parseDefinitePath)
	if err != nil || !ok {
		f.out.setNull(i)
		return err
	}
	return f.matchJSON(i, doc, f.a[1].str(i), (*jsonMatcher).contains)
}

func jsonOverlapsRow(f *frame, i int) error {
	return f.matchJSON(i, f.a[0].str(i), f.a[1].str(i), (*jsonMatcher).overlaps)
}

func jsonMemberOfRow(f *frame, i int) error {
	return f.matchJSON(i, f.a[1].str(i), f.a[0].str(i), (*jsonMatcher).hasElement)
}

// contains is JSON_CONTAINS: every part of o is found in t.
func (m *jsonMatcher) contains(t, o value.JSONNode) bool {
	switch {
	case t.IsObject() && o.IsObject():
		for k := range o.Len() {
			if v, ok := t.Member(o.Key(k)); !ok || !m.meter.spend(1+len(o.Key(k))) || !m.contains(v, o.At(k)) {
				return false
			}
		}
		return true
	case t.IsArray() && o.IsArray():
		for k := range o.Len() {
			if !m.anyElement(t, o.At(k), (*jsonMatcher).contains) {
				return false
			}
		}
		return true
	case t.IsArray():
		return m.anyElement(t, o, (*jsonMatcher).contains)
	}
	return m.equals(t, o)
}

// overlaps is JSON_OVERLAPS. Arrays overlap if they share an element, and objects if they share a key-value pair. A value that is
// compared with an array counts as an array of one element.
func (m *jsonMatcher) overlaps(t, o value.JSONNode) bool {
	switch {
	case t.IsObject() && o.IsObject():
		for k := range o.Len() {
			if v, ok := t.Member(o.Key(k)); ok && m.equals(v, o.At(k)) {
				return true
			}
		}
		return false
	case t.IsArray() && o.IsArray():
		for k := 0; k < o.Len() && m.meter.spend(1); k++ {
			if m.hasElement(t, o.At(k)) {
				return true
			}
		}
		return false
	case o.IsArray():
		return m.hasElement(o, t)
	}
	return m.hasElement(t, o)
}

// hasElement is MEMBER OF: o equals an element of the array t, or t itself if that is not an array.
func (m *jsonMatcher) hasElement(t, o value.JSONNode) bool {
	if t.IsArray() {
		return m.anyElement(t, o, (*jsonMatcher).equals)
	}
	return m.equals(t, o)
}

func (m *jsonMatcher) equals(t, o value.JSONNode) bool {
	return m.meter.spend(min(t.Size(), o.Size())) && t.Equals(o)
}

// anyElement reports whether test holds for an element of the array t and o. It must hold only if the element contains or equals o.
func (m *jsonMatcher) anyElement(t, o value.JSONNode, test func(m *jsonMatcher, element, o value.JSONNode) bool) bool {
	list := m.candidates(t, o)
	for k := 0; k < list.n && m.meter.spend(1); k++ {
		if test(m, t.At(list.at(k)), o) {
			return true
		}
	}
	return false
}
