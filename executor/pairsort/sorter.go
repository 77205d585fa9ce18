// Package pairsort is an external merge sort for key-value pairs. Ingestion needs its input in key order, and the input may not fit
// in memory.
//
//	s := pairsort.New(memory, dir)
//	defer s.Close()
//	err := s.Add(key, value, unique) ...
//	it, err := s.Sorted()
//	key, value, ok, err := it.Next() ...
//
// Pairs are collected in runs of up to 32 MiB, depending on the memory limit. Each full run is sorted in the background while the
// next one fills. The first runs stay in memory if there is memory to spare, and the rest are spilled to temporary files. Sorted
// merges the runs.
package pairsort

import (
	"bytes"
	"encoding/binary"
	"errors"
	"slices"
	"sync"

	"github.com/cockroachdb/crlib/crbytes"

	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/executor/spill"
)

// Sorter collects pairs and sorts them. One goroutine owns it and calls its methods. A full run belongs to the background goroutine
// that sorts it until sorting.Wait returns. mu guards spare and err, which those goroutines set. At most one run is being spilled
// at a time.
type Sorter struct {
	memory  *executor.Memory
	dir     *spill.Dir // nil: everything must fit in memory
	current *run
	last    *runSize // size of the previous run; nil before the first
	runs    []*run
	kept    int64 // bytes of the runs that stay in memory
	// runBytes is the size at which a run is full.
	runBytes int64

	sorting sync.WaitGroup
	mu      sync.Mutex
	spare   *run  // buffers of a spilled run, for reuse
	err     error // errors from spilling
}

const (
	runBytesMin = 1 << 20
	runBytesMax = 32 << 20
	// runShare is the fraction, 1/8, of a query's memory that the runs being filled may take. They are not charged, and neither
	// are the runs being spilled.
	runShare = 8
	// keptMax bounds the bytes that one sorter keeps in memory. A higher limit would save little time: spilling and reading back
	// pairs costs a small fraction of producing and ingesting them.
	keptMax = 2 * runBytesMax
)

// New returns a Sorter that charges its memory to the given account, which may be nil. If dir is nil, it never spills.
func New(memory *executor.Memory, dir *spill.Dir) *Sorter { return NewOneOf(1, memory, dir) }

// NewOneOf is New for one of n sorters that are filled at the same time, and so share the memory for runs.
func NewOneOf(n int, memory *executor.Memory, dir *spill.Dir) *Sorter {
	size := memory.Share(runShare*int64(n), runBytesMax)
	return &Sorter{memory: memory, dir: dir, runBytes: max(size, runBytesMin)}
}

// Add copies a pair into the sorter. If unique is true, no other pair may have the same key.
func (s *Sorter) Add(key, value []byte, unique bool) error {
	if s.current == nil {
		s.current = s.newRun()
	}
	s.current.add(key, value, unique)
	if s.current.bytes() < s.runBytes {
		return nil
	}
	return s.finishRun()
}

// newRun returns an empty run with the capacity of the previous one, so that it is not reallocated while it fills.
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

// finishRun sorts the current run in the background, and spills it if it cannot stay in memory.
func (s *Sorter) finishRun() error {
	r := s.current
	s.current = nil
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
		s.sorting.Wait() // spill one run at a time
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
	return s.spillError()
}

func (s *Sorter) spillError() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.err
}

// Sorted ends the input and returns an iterator over the pairs in key order. The caller must close the Iterator before the Sorter.
func (s *Sorter) Sorted() (*Iterator, error) {
	if err := s.finishRun(); err != nil {
		return nil, err
	}
	s.sorting.Wait()
	s.spare = nil
	if err := s.spillError(); err != nil {
		return nil, err
	}
	return newIterator(s.runs)
}

// Greatest returns the greatest key, or nil if there are no pairs. It is valid after Sorted has returned.
func (s *Sorter) Greatest() (key []byte) {
	for _, r := range s.runs {
		if bytes.Compare(r.greatest, key) > 0 {
			key = r.greatest
		}
	}
	return bytes.Clone(key)
}

// Close releases the memory and removes the spill files.
func (s *Sorter) Close() error {
	s.sorting.Wait()
	var err error
	for _, r := range s.runs {
		if r.file != nil {
			err = errors.Join(err, r.file.Remove())
		}
	}
	s.memory.Shrink(s.kept)
	s.runs, s.current, s.spare, s.kept = nil, nil, nil, 0
	return err
}

// runSize holds the lengths of a run's data and refs.
type runSize struct{ data, refs int }

// run is a set of pairs that are sorted together. data encodes each pair as:
//
//	uvarint length of key, key, uvarint length of value << 1 | unique, value
type run struct {
	data     []byte
	refs     []ref
	common   int    // length of the common prefix of all keys
	last     ref    // the pair that was added last
	sorted   bool   // the pairs were added in key order
	greatest []byte // the greatest key
	file     *spill.Run
}

// ref is the offset of a pair in data, with an abbreviated key that decides most comparisons.
type ref struct {
	abbrev uint64
	at     uint32
}

const refBytes = 16

func (r *run) bytes() int64 { return int64(len(r.data) + refBytes*len(r.refs)) }

func (r *run) add(key, value []byte, unique bool) {
	at := ref{at: uint32(len(r.data))}
	if size := len(key) + len(value) + 2*binary.MaxVarintLen32; cap(r.data)-len(r.data) < size {
		r.data = slices.Grow(r.data, size+len(r.data)) // append would grow a large slice by only a quarter
	}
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
			r.common = crbytes.CommonPrefix(first[:r.common], key)
		}
		r.sorted = r.sorted && bytes.Compare(r.key(r.last), key) <= 0
	}
	r.refs, r.last = append(r.refs, at), at
}

func (r *run) key(at ref) []byte {
	n, size := binary.Uvarint(r.data[at.at:])
	from := int(at.at) + size
	return r.data[from : from+int(n) : from+int(n)]
}

// sort sorts the run. It is called once, after the last add.
func (r *run) sort() {
	if !r.sorted {
		r.sortRefs()
	}
	r.greatest = bytes.Clone(r.key(r.refs[len(r.refs)-1]))
}

func (r *run) sortRefs() {
	offsets, whole := r.differingOffsets()
	for i := range r.refs {
		r.refs[i].abbrev = abbreviate(r.key(r.refs[i]), offsets)
	}
	r.refs = radixSort(r.refs, len(offsets))
	for from, to := 0, 0; from < len(r.refs) && !whole; from = to {
		for to < len(r.refs) && r.refs[to].abbrev == r.refs[from].abbrev {
			to++
		}
		if to-from > 1 {
			slices.SortFunc(r.refs[from:to], func(a, b ref) int { return bytes.Compare(r.key(a)[r.common:], r.key(b)[r.common:]) })
		}
	}
}

// scratchRefs pools the second buffer of radixSort.
var scratchRefs = sync.Pool{New: func() any { return new([]ref) }}

// radixSort sorts refs by their abbreviated keys, which have the given number of bytes. The result replaces refs.
func radixSort(refs []ref, digits int) []ref {
	scratch := scratchRefs.Get().(*[]ref)
	defer scratchRefs.Put(scratch)
	other := slices.Grow((*scratch)[:0], len(refs))[:len(refs)]
	for shift := 0; shift < 8*digits; shift += 8 {
		var next [256]int
		for _, at := range refs {
			next[byte(at.abbrev>>shift)]++
		}
		start := 0
		for digit, count := range next {
			next[digit], start = start, start+count
		}
		for _, at := range refs {
			digit := byte(at.abbrev >> shift)
			other[next[digit]] = at
			next[digit]++
		}
		refs, other = other, refs
	}
	*scratch = other
	return refs
}

// abbrevBytes is the length of an abbreviated key. Its bytes are chosen from the first comparedMax bytes after the common prefix.
const (
	abbrevBytes = 8
	comparedMax = 64
)

// differingOffsets returns the first offsets, at most abbrevBytes of them, at which the keys differ, within the length of the
// shortest key. Skipping constant bytes pays because encoded integers are mostly zeros and columns are separated by flag bytes.
// whole is true if the keys differ nowhere else, so that equal abbreviated keys imply equal keys.
func (r *run) differingOffsets() (offsets []int, whole bool) {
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
		if len(offsets) == abbrevBytes {
			return offsets, false
		}
		offsets = append(offsets, i)
	}
	return offsets, end == long
}

// abbreviate packs the bytes of key at the given offsets into an integer that sorts as they do.
func abbreviate(key []byte, offsets []int) (h uint64) {
	for _, i := range offsets {
		h = h<<8 | uint64(key[i])
	}
	return h
}
