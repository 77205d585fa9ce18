// Package pairsort sorts key-value pairs, of which there may be more than fit in memory: what is to be ingested has to come in
// the order of its keys.
//
//	s := pairsort.New(memory, dir)
//	defer s.Close()
//	err := s.Add(key, value, unique) ...
//	it, err := s.Sorted()
//	key, value, ok, err := it.Next() ...
//
// Pairs gather in runs of some 32 MiB, which are sorted in the background while the next gathers. The first ones stay in memory if
// others have enough of it, and the rest goes to temporary files. Sorted merges them.
package pairsort

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"errors"
	"slices"
	"sync"

	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/executor/spill"
)

// Sorter collects pairs. One goroutine.
type Sorter struct {
	memory *executor.Memory
	dir    *spill.Dir // nil: all has to fit in memory
	now    *run
	last   *runSize // of the run before; nil: there was none
	runs   []*run
	kept   int64 // bytes of runs that stay in memory
	// runBytes is when a run is full.
	runBytes int64

	sorting sync.WaitGroup
	mu      sync.Mutex
	spare   *run  // the memory of one that went to a file
	err     error // of a run that was to be written to a file
}

const (
	runBytes = 32 << 20
	// keptMax bounds what one sorter keeps in memory. More would save little time: pairs are written and read back at a small part of what
	// making and ingesting them costs.
	keptMax = 2 * runBytes
)

// New makes a Sorter that charges its memory to an account, nil for none.
func New(memory *executor.Memory, dir *spill.Dir) *Sorter {
	return &Sorter{memory: memory, dir: dir, runBytes: runBytes}
}

// Add takes a pair, whose slices may be reused. No other pair may have the key of a unique one.
func (s *Sorter) Add(key, value []byte, unique bool) error {
	if s.now == nil {
		s.now = s.newRun()
	}
	s.now.add(key, value, unique)
	if s.now.bytes() < s.runBytes {
		return nil
	}
	return s.finishRun()
}

// newRun makes one with room for as much as the one before had, so that it does not move while it grows.
func (s *Sorter) newRun() *run {
	r := &run{sorted: true}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.spare != nil {
		r.data, r.refs, s.spare = s.spare.data[:0], s.spare.refs[:0], nil
	} else if s.last != nil {
		r.data, r.refs = make([]byte, 0, s.last.data+s.last.data/8), make([]ref, 0, s.last.refs+s.last.refs/8)
	}
	return r
}

// finishRun sorts the run at hand in the background, and writes it to a file if it cannot stay in memory.
func (s *Sorter) finishRun() error {
	r := s.now
	s.now = nil
	if r == nil {
		return nil
	}
	s.last = &runSize{len(r.data), len(r.refs)}
	s.runs = append(s.runs, r)
	size := r.bytes()
	keep := s.kept+size <= keptMax && s.memory.GrowSpare(size)
	if !keep && s.dir == nil {
		if err := s.memory.Grow(size); err != nil {
			return err
		}
		keep = true
	}
	if keep {
		s.kept += size
	} else {
		s.sorting.Wait() // one such run at a time
	}
	s.sorting.Go(func() {
		r.sort()
		if keep {
			return
		}
		err := r.spill(s.dir)
		s.mu.Lock()
		defer s.mu.Unlock()
		s.spare, s.err = &run{data: r.data, refs: r.refs}, errors.Join(s.err, err)
		r.data, r.refs = nil, nil
	})
	return s.failure()
}

func (s *Sorter) failure() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.err
}

// Sorted ends the collecting and returns the pairs in order. The Iterator is closed before the Sorter.
func (s *Sorter) Sorted() (*Iterator, error) {
	if err := s.finishRun(); err != nil {
		return nil, err
	}
	s.sorting.Wait()
	s.spare = nil
	if err := s.failure(); err != nil {
		return nil, err
	}
	return newIterator(s.runs)
}

// Greatest is the greatest key, once Sorted has returned; nil if there is none.
func (s *Sorter) Greatest() (key []byte) {
	for _, r := range s.runs {
		if bytes.Compare(r.greatest, key) > 0 {
			key = r.greatest
		}
	}
	return bytes.Clone(key)
}

// Close gives memory and files back.
func (s *Sorter) Close() error {
	s.sorting.Wait()
	var err error
	for _, r := range s.runs {
		if r.file != nil {
			err = errors.Join(err, r.file.Remove())
		}
	}
	s.memory.Shrink(s.kept)
	s.runs, s.now, s.spare, s.kept = nil, nil, nil, 0
	return err
}

// runSize is how much a run has of each.
type runSize struct{ data, refs int }

// run is some of the pairs. In data a pair is
//
//	uvarint length of key, key, uvarint length of value << 1 | unique, value
type run struct {
	data     []byte
	refs     []ref
	common   int    // all keys begin with so many bytes of the first one
	last     ref    // the pair that was added last
	sorted   bool   // the pairs came in order
	greatest []byte // key
	file     *spill.Run
}

// ref is the place of a pair in data, with the part of its key that most comparisons need.
type ref struct {
	head uint64
	at   uint32
}

const refBytes = 16

func (r *run) bytes() int64 { return int64(len(r.data) + refBytes*len(r.refs)) }

func (r *run) add(key, value []byte, unique bool) {
	at := ref{at: uint32(len(r.data))}
	r.data = binary.AppendUvarint(r.data, uint64(len(key)))
	r.data = append(r.data, key...)
	flag := uint64(0)
	if unique {
		flag = 1
	}
	r.data = binary.AppendUvarint(r.data, uint64(len(value))<<1|flag)
	r.data = append(r.data, value...)
	if len(r.refs) == 0 {
		r.common = len(key)
	} else {
		first := r.key(r.refs[0])
		if r.common = min(r.common, len(key)); !bytes.Equal(first[:r.common], key[:r.common]) {
			r.common = commonPrefix(first[:r.common], key)
		}
		r.sorted = r.sorted && bytes.Compare(r.key(r.last), key) <= 0
	}
	r.refs, r.last = append(r.refs, at), at
}

func commonPrefix(a, b []byte) (n int) {
	for n < len(a) && n < len(b) && a[n] == b[n] {
		n++
	}
	return n
}

func (r *run) key(at ref) []byte {
	n, size := binary.Uvarint(r.data[at.at:])
	from := int(at.at) + size
	return r.data[from : from+int(n) : from+int(n)]
}

func (r *run) pair(at ref) (key, value []byte, unique bool) {
	key = r.key(at)
	rest := r.data[int(at.at)+uvarintLen(len(key))+len(key):]
	n, size := binary.Uvarint(rest)
	return key, rest[size : size+int(n>>1) : size+int(n>>1)], n&1 != 0
}

func uvarintLen(n int) int {
	size := 1
	for ; n >= 0x80; n >>= 7 {
		size++
	}
	return size
}

// sort is called once all pairs are there.
func (r *run) sort() {
	if !r.sorted {
		r.order()
	}
	r.greatest = bytes.Clone(r.key(r.refs[len(r.refs)-1]))
}

func (r *run) order() {
	places, whole := r.differing()
	for i := range r.refs {
		r.refs[i].head = head(r.key(r.refs[i]), places)
	}
	slices.SortFunc(r.refs, func(a, b ref) int {
		if a.head != b.head || whole {
			return cmp.Compare(a.head, b.head)
		}
		return bytes.Compare(r.key(a)[r.common:], r.key(b)[r.common:])
	})
}

// headBytes is the length of a ref's head, and comparedMax how far behind the common bytes its bytes are looked for.
const (
	headBytes   = 8
	comparedMax = 64
)

// differing finds the first places at which the keys differ, in as many bytes as all of them have: numbers in keys are mostly zeros, and
// columns have flags between them. Keys that are equal there are equal if it is the whole difference.
func (r *run) differing() (places []int, whole bool) {
	first := r.key(r.refs[0])
	end, long := min(len(first), r.common+comparedMax), len(first)
	var differs [comparedMax]byte
	for _, at := range r.refs {
		key := r.key(at)
		end, long = min(end, len(key)), max(long, len(key))
		for i, c := range key[r.common:end] {
			differs[i] |= c ^ first[r.common+i]
		}
	}
	for i := r.common; i < end; i++ {
		if differs[i-r.common] == 0 {
			continue
		}
		if len(places) == headBytes {
			return places, false
		}
		places = append(places, i)
	}
	return places, end == long
}

// head has the bytes of a key at some places as a number that compares as they do.
func head(key []byte, places []int) (h uint64) {
	for _, i := range places {
		h = h<<8 | uint64(key[i])
	}
	return h
}
