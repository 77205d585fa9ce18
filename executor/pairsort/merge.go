package pairsort

import (
	"bytes"
	"errors"
	"io"

	"github.com/scree-db/scree/executor/spill"
)

// Iterator merges sorted runs and returns their pairs in key order.
type Iterator struct {
	heap    []*source // min-heap of the runs that are not exhausted, by current key
	files   []*spill.Reader
	last    *source // holds the pair returned last; the next call advances it
	key     []byte  // the key returned last
	uniq    bool    // whether that pair is unique
	started bool
}

// DuplicateError reports that a unique key was added twice.
type DuplicateError struct{ Key, Value []byte }

func (e *DuplicateError) Error() string { return "duplicate key" }

// source is a run and its current pair.
type source struct {
	file *spill.Reader // nil if the run is in memory
	// data has the pairs of a run in memory, or the unread pairs of the current frame of a file.
	data []byte
	refs []ref // the unread pairs of a run in memory

	key, value []byte
	unique     bool
}

func newIterator(runs []*run) (*Iterator, error) {
	it := &Iterator{}
	for _, r := range runs {
		src := &source{data: r.data, refs: r.refs}
		if r.file != nil {
			var err error
			if src.file, err = r.file.Open(); err != nil {
				return nil, errors.Join(err, it.Close())
			}
			it.files = append(it.files, src.file)
		}
		ok, err := src.load()
		if err != nil {
			return nil, errors.Join(err, it.Close())
		}
		if ok {
			it.heap = append(it.heap, src)
		}
	}
	for i := len(it.heap)/2 - 1; i >= 0; i-- {
		it.siftDown(i)
	}
	return it, nil
}

// load moves to the next pair. Its slices are valid until the following call.
func (s *source) load() (ok bool, err error) {
	if len(s.refs) > 0 {
		s.key, s.value, s.unique, _ = cutPair(s.data[s.refs[0].at:])
		s.refs = s.refs[1:]
		return true, nil
	}
	if s.file == nil {
		return false, nil
	}
	if len(s.data) == 0 {
		if s.data, err = s.file.NextBytes(); errors.Is(err, io.EOF) {
			return false, nil
		} else if err != nil {
			return false, err
		}
	}
	s.key, s.value, s.unique, s.data = cutPair(s.data)
	return true, nil
}

// siftDown restores the heap order below index i.
func (it *Iterator) siftDown(i int) {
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

// Next returns the next pair; ok is false at the end. The slices are valid until the next call. If a key occurs more than once,
// Next returns a *DuplicateError if one of its pairs is unique, and otherwise returns only one of the pairs.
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
		if !it.started || !bytes.Equal(s.key, it.key) {
			it.started, it.uniq, it.key = true, s.unique, append(it.key[:0], s.key...)
			return s.key, s.value, true, nil
		}
		if it.uniq || s.unique {
			return nil, nil, false, &DuplicateError{Key: bytes.Clone(s.key), Value: bytes.Clone(s.value)}
		}
	}
}

// Unique reports whether the pair returned last is unique.
func (it *Iterator) Unique() bool { return it.uniq }

// advance moves past the pair returned last.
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
		it.siftDown(0)
	}
	return nil
}

// Close closes the readers of the spilled runs.
func (it *Iterator) Close() (err error) {
	for _, file := range it.files {
		err = errors.Join(err, file.Close())
	}
	it.files, it.heap, it.last = nil, nil, nil
	return err
}
