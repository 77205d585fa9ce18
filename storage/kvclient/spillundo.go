package kvclient

import (
	"bytes"
	"errors"
)

// logSegment is the undo log of one generation of the buffer. Each record has a key and the op and value that it had before. Its
// lock mode is not notLocked if the key was only locked.
type logSegment struct {
	*table
	from, to int // savepoints; the records after to have been undone
}

func (s *spill) flushLog() error {
	b := &s.t.buf
	beganLocked := make([]bool, len(b.entries))
	for n := range b.entries {
		beganLocked[n] = b.entries[n].op == absent
	}
	for i := len(b.replaced) - 1; i >= 0; i-- {
		beganLocked[b.replaced[i].entry] = b.replaced[i].op == absent
	}
	w := s.newLogWriter()
	for _, n := range b.undo {
		r := record{entry: entry{op: absent}}
		if n < 0 {
			was := b.replaced[^n]
			n, r.op, r.val = was.entry, was.op, was.val
		} else if beganLocked[n] {
			r.locked = lockedAlone
		}
		r.key = b.entries[n].key
		w.add(&r)
	}
	t, err := w.finish()
	if t != nil {
		s.log = append(s.log, logSegment{table: t, from: s.logged, to: s.logged + t.count})
	}
	return err
}

// each calls f with the segment's records since a savepoint.
func (g logSegment) each(savepoint int, reverse bool, f func(*record) error) error {
	c := tableCursor{t: g.table, from: max(savepoint, g.from) - g.from, to: g.to - g.from, reverse: reverse}
	var r record
	for {
		var ok bool
		var err error
		if r, ok, err = c.next(); !ok {
			return g.files.fail(errors.Join(err, g.closeReader())) // a transaction may have thousands of segments
		}
		if err := f(&r); err != nil {
			return err
		}
	}
}

// rollbackTo is Txn.RollbackTo. A failure is recorded.
func (s *spill) rollbackTo(savepoint int) {
	b := &s.t.buf
	b.rollbackTo(max(savepoint-s.logged, 0))
	for savepoint < s.logged && s.err() == nil {
		last := len(s.log) - 1
		g := s.log[last]
		err := g.each(savepoint, true, func(r *record) error {
			if r.locked == notLocked {
				b.restore(r.key, bytes.Clone(r.val), r.op)
			}
			return s.t.spillIfFull()
		})
		if err != nil {
			return
		}
		s.logged = max(savepoint, g.from)
		if s.log[last].to = s.logged; s.logged == g.from {
			s.log = s.log[:last]
			g.release()
		}
	}
}

// EachWrittenSince calls f with the keys of WrittenSince, in batches that fit in memory. f may keep and change a batch. It may lock
// keys, but must not write or roll back.
func (t InternalTxn) EachWrittenSince(savepoint int, f func(keys [][]byte) error) error {
	s := t.buf.spill
	if s == nil {
		return f(t.buf.writtenSince(savepoint))
	}
	if err := s.err(); err != nil {
		return err
	}
	buffered := t.buf.writtenSince(max(savepoint-s.logged, 0))
	var keys [][]byte
	size := 0
	for _, g := range s.log {
		if g.to <= savepoint {
			continue
		}
		err := g.each(savepoint, false, func(r *record) error {
			if r.locked != notLocked {
				return nil
			}
			keys = append(keys, bytes.Clone(r.key))
			if size += len(r.key) + entryBytes; size < s.chunkBytes() {
				return nil
			}
			batch := keys
			keys, size = nil, 0
			return f(batch)
		})
		if err != nil {
			return err
		}
	}
	return f(append(keys, buffered...))
}
