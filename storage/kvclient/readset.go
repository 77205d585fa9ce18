package kvclient

import (
	"bytes"
	"cmp"
	"slices"
	"sync"

	"github.com/cockroachdb/crlib/crbytes"
)

// readSet holds the keys and ranges that a serializable transaction has read. Its methods are safe for concurrent use, and those
// that add a read do nothing on a nil set.
type readSet struct {
	mu      sync.Mutex
	reads   []*read // by seq
	seq     int     // of the next read
	dropped int     // seq at the last Txn.dropLockedReads
}

// read is a range that is known to be unchanged between the time when it was read and ts.
type read struct {
	KeyRange
	point bool // the range is one key
	ts    uint64
	seq   int
}

// readsMax bounds the reads of a set. Beyond it neighbouring reads are merged, which can only cause more conflicts.
const readsMax = 1 << 16

func pointRange(key []byte) KeyRange {
	end := append(append(make([]byte, 0, len(key)+1), key...), 0)
	return KeyRange{Start: end[:len(key)], End: end}
}

func (s *readSet) addKeys(ts uint64, keys ...[]byte) {
	if s == nil {
		return
	}
	for _, key := range keys {
		s.add(&read{KeyRange: pointRange(key), point: true, ts: ts})
	}
}

// addRanges returns the last read.
func (s *readSet) addRanges(ts uint64, ranges ...KeyRange) (last *read) {
	if s == nil {
		return nil
	}
	for _, r := range ranges {
		last = &read{KeyRange: KeyRange{bytes.Clone(r.Start), bytes.Clone(r.End)}, ts: ts}
		s.add(last)
	}
	return last
}

func (s *readSet) add(r *read) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.reads) == readsMax {
		s.reads = condense(s.reads, readsMax/2)
	}
	r.seq = s.seq
	s.reads, s.seq = append(s.reads, r), s.seq+1
}

// protects reports whether a lock protects the read, which then needs no validation.
func (b *buffer) protects(r *read) bool {
	if !r.point {
		return false
	}
	since := b.peek(r.Start).lockedSince
	return since != 0 && since <= r.ts
}

// dropLockedReads removes the reads that need no validation, so that they do not count towards readsMax. Its cost is amortized.
func (t *Txn) dropLockedReads() {
	s := t.first.reads
	if s == nil {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.seq-s.dropped >= readsMax/4 {
		s.reads, s.dropped = slices.DeleteFunc(s.reads, t.buf.protects), s.seq
	}
}

// hasUnlocked reports whether some read needs validation. It drops the locked reads that it passes.
func (s *readSet) hasUnlocked(locks *buffer) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	for len(s.reads) > 0 && locks.protects(s.reads[0]) {
		s.reads = s.reads[1:]
	}
	return len(s.reads) > 0
}

// unlocked returns the reads that need validation. The caller holds s.mu while it uses them, unless the transaction has ended.
func (s *readSet) unlocked(locks *buffer) []*read {
	s.reads = slices.DeleteFunc(s.reads, locks.protects)
	return slices.Clone(s.reads)
}

func (s *readSet) mark() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.seq
}

// forget drops the reads since a mark.
func (s *readSet) forget(mark int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for len(s.reads) > 0 && s.reads[len(s.reads)-1].seq >= mark {
		s.reads = s.reads[:len(s.reads)-1]
	}
}

func byStart(a, b *read) int { return bytes.Compare(a.Start, b.Start) }

// condense merges reads into at most n. It keeps the gaps between those whose keys have the shortest common prefixes, so that the
// reads of different tables and indexes stay apart.
func condense(reads []*read, n int) []*read {
	if len(reads) <= n {
		return reads
	}
	slices.SortFunc(reads, byStart)
	shared := make([]int, len(reads)) // with the read before
	gaps := make([]int, len(reads)-1)
	for i := range gaps {
		gaps[i], shared[i+1] = i+1, crbytes.CommonPrefix(reads[i].Start, reads[i+1].Start)
	}
	slices.SortStableFunc(gaps, func(a, b int) int { return cmp.Compare(shared[a], shared[b]) })
	cuts := append(gaps[:n-1], len(reads))
	slices.Sort(cuts)
	merged, from := make([]*read, 0, n), 0
	for _, to := range cuts {
		merged, from = append(merged, hull(reads[from:to])), to
	}
	slices.SortFunc(merged, func(a, b *read) int { return cmp.Compare(a.seq, b.seq) })
	return merged
}

// hull returns a read that covers reads, which are sorted by their start.
func hull(reads []*read) *read {
	all := *reads[0]
	for _, r := range reads[1:] {
		all.End, all.point, all.ts, all.seq = laterEnd(all.End, r.End), false, min(all.ts, r.ts), min(all.seq, r.seq)
	}
	return &all
}

// laterEnd returns the greater of two ends of ranges, of which an empty one is unbounded.
func laterEnd(a, b []byte) []byte {
	if len(a) == 0 || len(b) > 0 && bytes.Compare(a, b) >= 0 {
		return a
	}
	return b
}

// union returns the keys of reads as ascending and disjoint ranges. It sorts reads.
func union(reads []*read) (ranges []KeyRange) {
	slices.SortFunc(reads, byStart)
	for _, r := range reads {
		last := len(ranges) - 1
		switch {
		case len(r.End) > 0 && bytes.Compare(r.Start, r.End) >= 0:
		case last >= 0 && (len(ranges[last].End) == 0 || bytes.Compare(r.Start, ranges[last].End) <= 0):
			ranges[last].End = laterEnd(ranges[last].End, r.End)
		default:
			ranges = append(ranges, r.KeyRange)
		}
	}
	return ranges
}

// trackedScan is a scan whose range is in a read set. If it is closed early, the read shrinks to the part that it has returned.
type trackedScan struct {
	Iterator
	set     *readSet
	read    *read // nil once it is final
	reverse bool
	last    []byte // nil before the first key
}

func (it *trackedScan) Next() (key, val []byte, ok bool, err error) {
	if key, val, ok, err = it.Iterator.Next(); ok {
		it.last = key
	} else {
		it.read = nil
	}
	return key, val, ok, err
}

func (it *trackedScan) Close() {
	it.Iterator.Close()
	if it.read == nil || it.last == nil {
		return
	}
	it.set.mu.Lock()
	defer it.set.mu.Unlock()
	if last := pointRange(it.last); it.reverse {
		it.read.Start = last.Start
	} else {
		it.read.End = last.End
	}
	it.read = nil
}
