package engine

import (
	"errors"
	"fmt"
	"sync"

	"github.com/cockroachdb/pebble/v2"

	"github.com/scree-db/scree/storage"
)

// NewIterator iterates a view of what is committed now. Bounds that are nil are the family's ends.
func (e *Engine) NewIterator(o storage.IterOptions) (storage.Iterator, error) {
	return e.cache.iterator(e.db, o, nil)
}

// get returns the value of key. damaged is what a read of a damaged table fails with, beside Pebble's error; nil: nothing.
func get(r pebble.Reader, cf storage.CF, key []byte, damaged error) ([]byte, error) {
	var buf [128]byte
	val, closer, err := r.Get(familyKey(buf[:0], cf, key))
	if errors.Is(err, pebble.ErrNotFound) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("read family %q: %w", byte(cf), readError(err, damaged))
	}
	return append([]byte{}, val...), closer.Close()
}

// iterOptions saves an allocation for each iterator. Pebble copies the options.
var iterOptions = sync.Pool{New: func() any { return new(pebble.IterOptions) }}

// newIterator makes an iterator over r, whose blocks go through c.
func newIterator(r pebble.Reader, c *blockCache, o storage.IterOptions, damaged error) (*iterator, error) {
	i := &iterator{cf: o.CF, prefix: o.Prefix, damaged: damaged, cache: c}
	i.key = i.room[0][:0]
	i.bounds.lower, i.bounds.upper = appendFamilyBounds(i.room[1][:0], i.room[2][:0], o.CF, o.Lower, o.Upper)
	po := iterOptions.Get().(*pebble.IterOptions)
	defer iterOptions.Put(po)
	*po = pebble.IterOptions{UseL6Filters: o.Prefix, LowerBound: i.bounds.lower, UpperBound: i.bounds.upper}
	if o.MinTS > 0 && o.CF == storage.CFWrite {
		po.PointKeyFilters = append(make([]pebble.BlockPropertyFilter, 0, 2), newCommitTSFilter(o.MinTS))
	}
	it, err := r.NewIter(po)
	if err != nil {
		return nil, fmt.Errorf("iterate family %q: %w", byte(o.CF), readError(err, damaged))
	}
	i.it = it
	switch {
	case o.Once:
		i.beginScan()
	case o.NoFillCache:
		i.untilCheck = checkSteps
	}
	return i, nil
}

// iterator adds and strips the family byte. A value that cannot be loaded invalidates it.
type iterator struct {
	it     *pebble.Iterator
	cf     storage.CF
	prefix bool
	key    []byte // scratch of the seeks
	bounds span
	fence  span // Pebble's narrower bounds, if any; see EndAtTombstones
	err    error

	damaged error          // see get
	dropped []DamagedTable // see Snapshot.dropped

	dead  *deadSpans // nil unless they are enabled, and the iterator has all versions of storage.CFWrite in a view
	view  uint64
	paths *fastPathSwitches // set with dead
	// After EndAtTombstones the iterator is watched for gaps.
	watched  bool
	from     []byte // of the last call
	rest     span   // of Pebble's bounds, from there on
	gapsLeft int    // to report
	steps    int    // internalSteps after the last move

	cache      *blockCache
	untilCheck int  // steps to the next check; 0 or less: there is none
	scans      bool // see blockCache.beginScan

	room [3][40]byte // for key and bounds, if they are no longer than a version of a record with an integer handle
}

var _ storage.Iterator = (*iterator)(nil)

// step comes before each movement of the iterator.
func (i *iterator) step() {
	if i.untilCheck--; i.untilCheck == 0 {
		i.checkScan()
	}
}

func (i *iterator) First() bool { return i.moved(i.it.First(), false) }
func (i *iterator) Last() bool  { return i.moved(i.it.Last(), true) }

func (i *iterator) Next() bool {
	i.step()
	return i.moved(i.it.Next(), false)
}

// NextUserKey implements storage.VersionSkipper.
func (i *iterator) NextUserKey() bool {
	i.step()
	if i.fence.upper == nil && split(i.bounds.upper) == len(i.bounds.upper) { // Pebble refuses NextPrefix below a bound with a suffix
		return i.moved(i.it.NextPrefix(), false)
	}
	key := i.it.Key()
	i.key = immediateSuccessor(i.key[:0], key[:split(key)])
	return i.moved(i.it.SeekGE(i.key), false)
}

func (i *iterator) Prev() bool {
	i.step()
	return i.moved(i.it.Prev(), true)
}

func (i *iterator) Valid() bool { return i.err == nil && i.it.Valid() }
func (i *iterator) Key() []byte { return i.it.Key()[1:] }

func (i *iterator) SeekGE(key []byte) bool {
	i.step()
	i.key = familyKey(i.key[:0], i.cf, key)
	if i.prefix {
		return i.it.SeekPrefixGE(i.key)
	}
	return i.moved(i.it.SeekGE(i.key), false)
}

func (i *iterator) SeekLT(key []byte) bool {
	i.key = familyKey(i.key[:0], i.cf, key)
	return i.moved(i.it.SeekLT(i.key), true)
}

func (i *iterator) SetBounds(lower, upper []byte) {
	i.bounds, i.fence = span{familyKey(i.bounds.lower[:0], i.cf, lower), familyKey(i.bounds.upper[:0], i.cf, upper)}, span{}
	i.it.SetBounds(i.bounds.lower, i.bounds.upper) // copies them
	if i.dropped != nil && i.err == nil {
		i.err = checkDropped(i.dropped, Range{CF: i.cf, Start: lower, End: upper}, i.damaged)
	}
}

func (i *iterator) Value() []byte {
	v, err := i.it.ValueAndErr()
	if err != nil {
		i.err = fmt.Errorf("load value: %w", err)
	}
	return v
}

func (i *iterator) NextEntry() (key, value []byte, ok bool) {
	i.step()
	if !i.moved(i.it.Next(), false) {
		return nil, nil, false
	}
	return i.it.Key()[1:], i.Value(), true
}

func (i *iterator) Error() error { return readError(errors.Join(i.err, i.it.Error()), i.damaged) }

func (i *iterator) Close() error {
	i.reportToCache()
	return i.it.Close()
}
