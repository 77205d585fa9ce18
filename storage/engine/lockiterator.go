package engine

import (
	"bytes"

	"github.com/cockroachdb/pebble/v2"

	"github.com/scree-db/scree/storage"
)

// lockPageKeys is the number of candidates that a lockIterator fetches at a time. It is a variable for tests.
var lockPageKeys = 64

// lockIterator iterates storage.CFLock by one seek to each key that presence knows of. Each commit leaves a tombstone in the
// family, and Pebble would step over those of a table's whole history until they are compacted. Where presence does not know the
// keys of the view, the embedded iterator steps.
type lockIterator struct {
	*iterator
	presence *presence
	bounds   span // without the family byte; an empty upper bound is open

	stepping bool     // the current key is not a candidate's
	desc     bool     // the order of page
	page     [][]byte // the current key, and the candidates after it
	lastPage bool
}

func (s *Snapshot) newLockIterator(o storage.IterOptions) (storage.Iterator, error) {
	if keys, known := s.e.presence.candidates(s.view.number, span{o.Lower, o.Upper}, false, 1); known && len(keys) == 0 {
		return emptyIterator{}, nil
	}
	it, err := s.newIterator(o)
	if err != nil {
		return nil, err
	}
	return &lockIterator{iterator: it, presence: &s.e.presence, bounds: span{bytes.Clone(o.Lower), bytes.Clone(o.Upper)}}, nil
}

// seek goes to the first key of s in scan order.
func (i *lockIterator) seek(s span, desc bool) bool {
	for {
		var known bool
		i.page, known = i.presence.candidates(i.view, s, desc, lockPageKeys)
		i.stepping, i.desc, i.lastPage = !known, desc, len(i.page) < lockPageKeys
		switch {
		case !known && !desc:
			return i.iterator.SeekGE(s.lower)
		case !known && len(s.upper) > 0:
			return i.iterator.SeekLT(s.upper)
		case !known:
			return i.iterator.Last()
		case i.lastPage:
			return i.probe()
		}
		last := i.page[len(i.page)-1]
		if found := i.probe(); found || i.Error() != nil {
			return found
		}
		s = i.after(last, desc)
	}
}

// after returns the part of the bounds that follows key in scan order.
func (i *lockIterator) after(key []byte, desc bool) span {
	if desc {
		return span{i.bounds.lower, key}
	}
	return span{successor(key), i.bounds.upper}
}

// probe goes to the first candidate of the page that the view has.
func (i *lockIterator) probe() bool {
	for ; len(i.page) > 0 && i.it.Error() == nil; i.page = i.page[1:] {
		i.key = append(familyKey(i.key[:0], i.cf, i.page[0]), 0)
		if i.it.SeekGEWithLimit(i.key[:len(i.key)-1], i.key) == pebble.IterValid && bytes.Equal(i.Key(), i.page[0]) {
			return true
		}
	}
	return false
}

// move goes to the next key in scan order.
func (i *lockIterator) move(desc bool) bool {
	switch {
	case i.stepping && desc:
		return i.iterator.Prev()
	case i.stepping:
		return i.iterator.Next()
	case !i.Valid():
		return false
	case desc != i.desc:
		return i.seek(i.after(i.page[0], desc), desc)
	}
	last := i.page[len(i.page)-1]
	i.page = i.page[1:]
	return i.probe() || !i.lastPage && i.Error() == nil && i.seek(i.after(last, desc), desc)
}

func (i *lockIterator) First() bool { return i.seek(i.bounds, false) }
func (i *lockIterator) Last() bool  { return i.seek(i.bounds, true) }
func (i *lockIterator) Next() bool  { return i.move(false) }
func (i *lockIterator) Prev() bool  { return i.move(true) }
func (i *lockIterator) Valid() bool { return (i.stepping || len(i.page) > 0) && i.iterator.Valid() }

func (i *lockIterator) SeekGE(key []byte) bool {
	return i.seek(span{storage.MaxKey(key, i.bounds.lower), i.bounds.upper}, false)
}

func (i *lockIterator) SeekLT(key []byte) bool {
	if len(key) == 0 {
		i.stepping, i.page = false, nil
		return false
	}
	if len(i.bounds.upper) > 0 {
		key = storage.MinKey(key, i.bounds.upper)
	}
	return i.seek(span{i.bounds.lower, key}, true)
}

func (i *lockIterator) NextEntry() (key, value []byte, ok bool) {
	if !i.Next() {
		return nil, nil, false
	}
	return i.Key(), i.Value(), true
}
