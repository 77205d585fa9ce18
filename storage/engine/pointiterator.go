package engine

import (
	"bytes"
	"errors"
	"sync"

	"github.com/scree-db/scree/internal/invariants"
	"github.com/scree-db/scree/storage"
)

// pointIterator iterates over the versions of individual keys in storage.CFWrite. It serves seeks from the version cache, and opens
// a Pebble iterator only on a miss.
type pointIterator struct {
	s      Snapshot // holds its own reference to the view
	opts   storage.IterOptions
	cached *versionEntry // the position after a cache hit; nil if the field it has the position
	it     *iterator     // nil until opened
	err    error         // error of opening it
	key    []byte        // scratch buffer of SeekGE
	keyBuf [64]byte      // initial storage of key
}

var _ storage.Iterator = (*pointIterator)(nil)

// pointIterators holds zero iterators.
var pointIterators = sync.Pool{New: func() any { return new(pointIterator) }}

func (s *Snapshot) newPointIterator(o storage.IterOptions) *pointIterator {
	s.view.refs.Add(1)
	o.NoFillCache = true // over many keys, cache only the versions and not their blocks
	i := pointIterators.Get().(*pointIterator)
	i.s, i.opts, i.key = *s, o, i.keyBuf[:0]
	return i
}

// open opens the Pebble iterator if necessary, and moves it to the current position.
func (i *pointIterator) open() bool {
	at := i.cached
	i.cached = nil
	if i.it == nil && i.err == nil {
		i.it, i.err = i.s.newIterator(i.opts)
	}
	if i.err == nil && at != nil {
		i.it.SeekGE(at.key[1:])
	}
	return i.err == nil
}

func (i *pointIterator) SeekGE(key []byte) bool {
	i.key, i.cached = familyKey(i.key[:0], storage.CFWrite, key), nil
	prefix, paths := split(i.key), &i.s.e.fastPaths
	if !paths.enabled(VersionCache) || !i.covers(key[:prefix-1]) {
		return i.open() && i.it.SeekGE(key)
	}
	if e := i.s.e.versions.find(i.s.view.number, i.key[:prefix]); e != nil {
		if paths.answered(VersionCache, bytes.Compare(e.key, i.key) >= 0) {
			i.cached = e
			return true
		}
		return i.open() && i.it.SeekGE(key) // the seek is for an older version than the cached one
	}
	if !i.open() || !i.it.SeekGE(key[:prefix-1]) {
		return false
	}
	if newest := i.it.Value(); i.it.err == nil {
		i.s.e.versions.insert(i.s.view.number, prefix, i.it.it.Key(), newest)
	}
	return bytes.Compare(i.it.Key(), key) >= 0 || i.it.SeekGE(key)
}

// covers reports whether all versions of a key are within the iterator's bounds.
func (i *pointIterator) covers(key []byte) bool {
	upper := i.opts.Upper
	return bytes.Compare(i.opts.Lower, key) <= 0 && (len(upper) == 0 || bytes.Compare(key, upper) < 0 && !bytes.HasPrefix(upper, key))
}

func (i *pointIterator) Valid() bool { return i.cached != nil || i.it != nil && i.it.Valid() }

func (i *pointIterator) Key() []byte {
	if i.cached != nil {
		return i.cached.key[1:]
	}
	return i.it.Key()
}

func (i *pointIterator) Value() []byte {
	if i.cached != nil {
		return i.cached.value
	}
	return i.it.Value()
}

func (i *pointIterator) First() bool            { return i.open() && i.it.First() }
func (i *pointIterator) Last() bool             { return i.open() && i.it.Last() }
func (i *pointIterator) SeekLT(key []byte) bool { return i.open() && i.it.SeekLT(key) }
func (i *pointIterator) Next() bool             { return i.open() && i.it.Next() }
func (i *pointIterator) Prev() bool             { return i.open() && i.it.Prev() }

func (i *pointIterator) NextEntry() (key, value []byte, ok bool) {
	if !i.Next() {
		return nil, nil, false
	}
	return i.Key(), i.Value(), true
}

func (i *pointIterator) SetBounds(lower, upper []byte) {
	i.opts.Lower, i.opts.Upper, i.cached = bytes.Clone(lower), bytes.Clone(upper), nil
	if i.it != nil {
		i.it.SetBounds(lower, upper)
	}
}

func (i *pointIterator) Error() error {
	if i.it == nil {
		return i.err
	}
	return i.it.Error()
}

func (i *pointIterator) Close() (err error) {
	if i.it != nil {
		err = i.it.Close()
	}
	err = errors.Join(err, i.s.view.release())
	if *i = (pointIterator{}); !invariants.Enabled { // otherwise it stays zero, so that a second Close panics
		pointIterators.Put(i)
	}
	return err
}
