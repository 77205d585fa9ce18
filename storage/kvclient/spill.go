package kvclient

import (
	"bytes"
	"errors"
	"runtime"
	"slices"
)

// spill is the part of a transaction that is in temporary files. When the buffer holds Options.SpillBytes, its entries become a
// sorted table, its undo log becomes a segment of the log on disk, and it starts empty.
//
// The buffer is then a write-back cache. An entry is loaded from the tables before it is written or locked, so the newest record of
// a key has its whole state, and writes, locks and undo work as they do in memory. RollbackTo applies the log backward.
//
// References and guards move into tables of their own. What remains in memory is 2 bytes for each key, an index entry for each
// block, and the values that InternalTxn.Confirm has to check.
//
// Any failure is final, so no operation has to be atomic. But tables are only replaced by complete ones, so the locks can still be
// found and released after a failed write.
type spill struct {
	*spillFiles
	t *Txn

	entries sortedRuns
	keys    int // the number of keys that are not in the buffer
	// generation counts how often the buffer has been emptied.
	generation int
	log        []logSegment
	logged     int // the savepoint at which the buffer's undo log begins

	references, removals, guards sortedRuns
}

const (
	// A buffer is counted, and may spill, each time it has grown by 1/spillSteps of Options.SpillBytes. It spills early if all
	// buffers together have spillingBuffers times that option.
	spillSteps, spillingBuffers = 16, 2
	// entryBytes is the memory of an entry beside its key and value, with its share of the buffer's index, order and undo log.
	entryBytes = 144
	// mapEntryBytes is the same for the maps of a transaction.
	mapEntryBytes = 160
	// chunkBytesMax bounds the entries that are read from files and sent to the stores together.
	chunkBytesMax = 32 << 20
)

// Spilled reports whether the transaction has moved anything to temporary files; see Options.Spill.
func (t InternalTxn) Spilled() bool { return t.buf.spill != nil }

// Err returns the *SpillError of a transaction whose temporary files have failed, and otherwise nil. A caller has to check it
// before it relies on Written, Writes, WritesBackward or WrittenSince, which have no error of their own.
func (t InternalTxn) Err() error { return t.buf.err() }

func (b *buffer) err() error {
	if b.spill == nil {
		return nil
	}
	return b.spill.err()
}

// Pin records that the transaction's keys and values are parts of n further bytes, which they keep from being collected. That
// counts towards Options.SpillBytes.
func (t InternalTxn) Pin(n int) { t.buf.pinned += n }

// memory estimates what spilling would free.
func (b *buffer) memory() int { return max(b.held, b.pinned+entryBytes*len(b.entries)) }

func (b *buffer) generation() int {
	if b.spill == nil {
		return 0
	}
	return b.spill.generation
}

func (t *Txn) canSpill() bool { return t.c.opts.Spill != nil && t.bulk == nil }

func (t *Txn) beginSpill() *spill {
	if t.buf.spill == nil {
		s := &spill{spillFiles: &spillFiles{c: t.c}, t: t}
		runtime.AddCleanup(s, (*spillFiles).removeAll, s.spillFiles) // an optimistic transaction may be dropped without Rollback
		t.buf.spill = s
	}
	return t.buf.spill
}

// chunkBytes is the size of the pieces in which a spilled transaction is processed.
func (s *spill) chunkBytes() int { return min(s.c.opts.SpillBytes/4+1, chunkBytesMax) }

// spillIfFull empties a full buffer, which invalidates pointers to its entries. It returns Err.
func (t *Txn) spillIfFull() error {
	if err := t.Internal().Err(); err != nil || t.buf.memory() < t.counted+t.c.opts.SpillBytes/spillSteps || !t.canSpill() {
		return err
	}
	own, limit := t.buf.memory(), t.c.opts.SpillBytes
	if all := t.countMemory(own); own < limit && all < spillingBuffers*int64(limit) {
		return nil
	}
	t.countMemory(0)
	s := t.beginSpill()
	return s.fail(s.flush())
}

// countMemory sets the transaction's part of Client.buffered, and returns the sum.
func (t *Txn) countMemory(n int) (all int64) {
	if n != t.counted {
		all, t.counted = t.c.buffered.Add(int64(n-t.counted)), n
	}
	return all
}

func (s *spill) flush() error {
	if err := s.flushLog(); err != nil {
		return err
	}
	if err := s.flushEntries(); err != nil {
		return err
	}
	b := &s.t.buf
	s.keys, s.logged = s.keys+len(b.entries), s.logged+len(b.undo)
	s.generation++
	*b = buffer{bytes: b.bytes, spill: s}
	err := errors.Join(s.flushReferences(&s.t.references, &s.references), s.flushReferences(&s.t.removals, &s.removals))
	return errors.Join(err, s.flushGuards())
}

func (s *spill) flushEntries() error {
	t := s.t
	w := s.newSortedWriter(len(t.buf.entries))
	for _, n := range t.buf.order() {
		r := record{entry: t.buf.entries[n]}
		if r.matters() {
			w.add(&r)
		}
	}
	return s.entries.add(w)
}

// find returns the record of a key that is not in the buffer. It aliases a block. After a failure it finds nothing.
func (s *spill) find(key []byte) (record, bool) {
	r, found, err := s.entries.get(key)
	return r, s.fail(err) == nil && found
}

// load copies the record of a key into the buffer, if there is one. at is the key's place, as buffer.find has returned it.
func (s *spill) load(key []byte, at int32) (n int32, found bool) {
	r, found := s.find(key)
	if !found {
		return at, false
	}
	s.keys--
	r.key, r.val, r.hides = bytes.Clone(key), bytes.Clone(r.val), r.affectsReader()
	return s.t.buf.place(r.entry, at), true
}

// hasKeyOutside reports whether a table has a key that is not in r. s may be nil.
func (s *spill) hasKeyOutside(r KeyRange) bool {
	exceeds := func(t *table) bool { return !r.contains(t.blocks[0].key) || !r.contains(t.last) }
	return s != nil && slices.ContainsFunc(s.entries, exceeds)
}
