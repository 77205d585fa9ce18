package pairsort

import (
	"bytes"
	"errors"
)

// Iterator returns pairs in the order of their keys.
type Iterator struct {
	heap []*source // of the runs that are not at their end, by their next keys
	all  []*source
	last *source // has the pair that was returned last: it goes on with the next call
	key  []byte  // that was returned last
	uniq bool    // it was unique
	any  bool
}

// DuplicateError says that a unique key came twice.
type DuplicateError struct{ Key, Value []byte }

func (e *DuplicateError) Error() string { return "duplicate key" }

// source is a run with its next pair.
type source struct {
	cursor
	key, value []byte
	unique     bool
}

type cursor interface {
	// next returns the next pair. Slices are valid until the call after.
	next() (key, value []byte, unique, ok bool, err error)
	close() error
}

type memoryCursor struct {
	r  *run
	at int
}

func (c *memoryCursor) next() (key, value []byte, unique, ok bool, err error) {
	if c.at == len(c.r.refs) {
		return nil, nil, false, false, nil
	}
	key, value, unique = c.r.pair(c.r.refs[c.at])
	c.at++
	return key, value, unique, true, nil
}

func (c *memoryCursor) close() error { return nil }

func newIterator(runs []*run) (*Iterator, error) {
	it := &Iterator{}
	for _, r := range runs {
		src := &source{cursor: &memoryCursor{r: r}}
		if r.file != nil {
			reader, err := r.file.Open()
			if err != nil {
				return nil, errors.Join(err, it.Close())
			}
			src.cursor = &fileCursor{r: reader}
		}
		it.all = append(it.all, src)
		ok, err := src.load()
		if err != nil {
			return nil, errors.Join(err, it.Close())
		}
		if ok {
			it.heap = append(it.heap, src)
		}
	}
	for i := len(it.heap)/2 - 1; i >= 0; i-- {
		it.sink(i)
	}
	return it, nil
}

func (s *source) load() (ok bool, err error) {
	s.key, s.value, s.unique, ok, err = s.next()
	return ok, err
}

// sink moves a source down the heap to its place.
func (it *Iterator) sink(i int) {
	for {
		least := i
		for child := 2*i + 1; child <= 2*i+2 && child < len(it.heap); child++ {
			if bytes.Compare(it.heap[child].key, it.heap[least].key) < 0 {
				least = child
			}
		}
		if least == i {
			return
		}
		it.heap[i], it.heap[least] = it.heap[least], it.heap[i]
		i = least
	}
}

// Next returns the next pair, whose slices are valid until the next call; ok is false at the end. The error is a *DuplicateError
// for a key that is there twice, though it is unique. Of others that are, one is returned.
func (it *Iterator) Next() (key, value []byte, ok bool, err error) {
	for {
		if it.last != nil {
			if err := it.advance(); err != nil {
				return nil, nil, false, err
			}
		}
		if len(it.heap) == 0 {
			return nil, nil, false, nil
		}
		s := it.heap[0]
		it.last = s
		if !it.any || !bytes.Equal(s.key, it.key) {
			it.any, it.uniq, it.key = true, s.unique, append(it.key[:0], s.key...)
			return s.key, s.value, true, nil
		}
		if it.uniq || s.unique {
			return nil, nil, false, &DuplicateError{Key: bytes.Clone(s.key), Value: bytes.Clone(s.value)}
		}
	}
}

// Unique reports whether the pair that was returned last is unique.
func (it *Iterator) Unique() bool { return it.uniq }

// advance goes on behind the pair that was returned last.
func (it *Iterator) advance() error {
	ok, err := it.last.load()
	it.last = nil
	if err != nil {
		return err
	}
	if !ok {
		end := len(it.heap) - 1
		it.heap[0], it.heap = it.heap[end], it.heap[:end]
	}
	if len(it.heap) > 1 {
		it.sink(0)
	}
	return nil
}

// Close ends reading.
func (it *Iterator) Close() (err error) {
	for _, s := range it.all {
		err = errors.Join(err, s.close())
	}
	it.all, it.heap, it.last = nil, nil, nil
	return err
}
