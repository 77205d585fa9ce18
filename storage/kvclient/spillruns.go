package kvclient

import (
	"bytes"
	"errors"
	"slices"
)

// sortedRuns is a log-structured merge tree of sorted tables, the oldest first. The newest record of a key replaces the others.
// Every mergeFanIn tables of a level are merged into one of the next, so a record is copied O(log n) times.
type sortedRuns []*table

const mergeFanIn = 8

// add finishes w and makes its table the newest.
func (s *sortedRuns) add(w *tableWriter) error {
	t, err := w.finish()
	if t == nil {
		return err
	}
	*s = append(*s, t)
	for n := len(*s); n >= mergeFanIn && (*s)[n-mergeFanIn].level == (*s)[n-1].level; n = len(*s) {
		if err := s.mergeFrom(n - mergeFanIn); err != nil {
			return err
		}
	}
	return nil
}

// addKeys adds a table of keys without values. It sorts keys.
func (s *sortedRuns) addKeys(files *spillFiles, keys [][]byte) error {
	w := files.newSortedWriter(len(keys))
	for _, key := range sortedSet(keys) {
		w.add(&record{entry: entry{key: key}})
	}
	return s.add(w)
}

// mergeFrom replaces the tables from first on by one. After an error they remain.
func (s *sortedRuns) mergeFrom(first int) error {
	inputs, keys := (*s)[first:], 0
	for _, t := range inputs {
		keys += t.count
	}
	c := inputs.seek(KeyRange{}, false, false)
	defer c.close()
	w := inputs[0].files.newSortedWriter(keys)
	w.t.level = inputs[0].level + 1
	for w.err == nil && c.next() {
		if c.hides = c.hides && first > 0; c.matters() {
			w.add(&c.record)
		}
	}
	w.err = errors.Join(w.err, c.err)
	merged, err := w.finish()
	if err != nil {
		return err
	}
	inputs.release()
	if *s = slices.Clip((*s)[:first]); merged != nil {
		*s = append(*s, merged)
	}
	return nil
}

func (s sortedRuns) release() {
	for _, t := range s {
		t.release()
	}
}

// get returns the newest record of key. It aliases a block.
func (s sortedRuns) get(key []byte) (r record, found bool, err error) {
	hash := filterHash(key)
	for _, t := range slices.Backward(s) {
		if !t.filter.mayContain(hash) {
			continue
		}
		n, b, err := t.rank(key)
		if err != nil {
			return r, false, err
		}
		if b != nil && n < b.end {
			if r = b.record(n); bytes.Equal(r.key, key) {
				return r, true, nil
			}
		}
	}
	return record{}, false, nil
}

// recordSource yields records in the order of a mergeCursor.
type recordSource interface {
	next() (r record, ok bool, err error)
}

// mergeCursor walks the newest records of several sources. Its tables stay until it is closed, even if they are merged.
type mergeCursor struct {
	record // the current one, after next has returned true
	err    error

	heads   []*sourceHead // by the key of their next record, and then the newest source first
	sources int
	reverse bool
	tables  sortedRuns
}

type sourceHead struct {
	record
	source recordSource
	serial int // greater for newer sources
}

// seek returns a cursor over r. With forReader it may omit records that do not affect readers.
func (s sortedRuns) seek(r KeyRange, reverse, forReader bool) *mergeCursor {
	c := &mergeCursor{reverse: reverse}
	for _, t := range s {
		from, to, err := t.span(r)
		if err != nil {
			c.err = err
			break
		}
		if from < to {
			t.users.Add(1)
			c.tables = append(c.tables, t)
			c.add(&tableCursor{t: t, from: from, to: to, reverse: reverse, forReader: forReader})
		}
	}
	return c
}

// add adds a source that is newer than the others.
func (c *mergeCursor) add(source recordSource) {
	c.sources++
	c.heads = slices.Insert(c.heads, 0, &sourceHead{source: source, serial: c.sources})
	c.advanceFirst()
}

// advanceFirst reads the next record of the first head, and moves the head to its place.
func (c *mergeCursor) advanceFirst() {
	h := c.heads[0]
	r, ok, err := h.source.next()
	if !ok {
		c.heads, c.err = c.heads[1:], errors.Join(c.err, err)
		return
	}
	h.record = r
	for i := 1; i < len(c.heads) && c.precedes(c.heads[i], h); i++ {
		c.heads[i-1], c.heads[i] = c.heads[i], h
	}
}

func (c *mergeCursor) precedes(a, b *sourceHead) bool {
	if order := bytes.Compare(a.key, b.key); order != 0 {
		return order < 0 != c.reverse
	}
	return a.serial > b.serial
}

// next moves to the next key. It returns false at the end, and after an error.
func (c *mergeCursor) next() bool {
	if len(c.heads) == 0 || c.err != nil {
		return false
	}
	c.record = c.heads[0].record
	for len(c.heads) > 0 && bytes.Equal(c.heads[0].key, c.key) {
		c.advanceFirst()
	}
	return c.err == nil
}

func (c *mergeCursor) close() {
	c.tables.release()
	c.tables, c.heads = nil, nil
}

// eachChunk closes c after it has called f with its remaining entries that keep accepts, as buffers that hold about size bytes.
// keep may be nil, and may change the record.
func (c *mergeCursor) eachChunk(size int, keep func(*record) bool, f func(*buffer) error) error {
	defer c.close()
	for more := true; more; {
		chunk := new(buffer)
		for chunk.held < size && more {
			if more = c.next(); more && (keep == nil || keep(&c.record)) {
				chunk.append(c.entry)
			}
		}
		if c.err != nil {
			return &SpillError{Cause: c.err}
		}
		if len(chunk.entries) == 0 {
			continue
		}
		if err := f(chunk); err != nil {
			return err
		}
	}
	return nil
}

// eachKeys is eachChunk for callers that need only keys. These are copies.
func (c *mergeCursor) eachKeys(size int, keep func(*record) bool, f func(keys [][]byte) error) error {
	keyOnly := func(r *record) bool {
		if keep != nil && !keep(r) {
			return false
		}
		r.key, r.val = bytes.Clone(r.key), nil
		return true
	}
	return c.eachChunk(size, keyOnly, func(chunk *buffer) error { return f(chunk.keys()) })
}
