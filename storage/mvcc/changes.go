package mvcc

import (
	"bytes"
	"cmp"
	"errors"

	"github.com/scree-db/scree/storage"
)

// Change is a committed put or delete of a key.
type Change struct {
	Key               []byte // user key
	StartTS, CommitTS uint64 // CommitTS is 0 for a change that was read from a lock
	Value             []byte // nil for a delete
	Old               []byte // previous value; nil if there was none
}

// ChangeScanner returns the changes committed to a key range with timestamps in (from, to], in key order and newest first for each
// key. It fails with a *LockedError at a lock whose transaction may commit at or below to. It reads through the locks of the
// transactions in ReadOptions.AccessLocks, so the changes of a large transaction are available before its locks are resolved.
//
// The scan skips the SSTables that have no version above from, and the storage.DeadSpans that were dead at from. It steps over
// all other versions in memtables. If that has cost much, later scans of the range take their keys from a storage.VersionLog, and
// cost only as much as their changes.
type ChangeScanner struct {
	// Skip, if not nil, reports whether to skip the changes of an encoded user key, and returns the key to seek to in that case. It
	// keeps ownership of next.
	Skip func(encoded []byte) (next []byte, skip bool)

	from, to uint64
	it       writeRecords
	unlogged storage.Iterator // for point reads of the range, if it has no usable log
	old      int              // versions at or below from that it has returned
	locks    lockScan         // pending at the next lock to read through
	opts     ReadOptions
	upper    []byte // encoded end of the range; nil: that of the region
	older    *Reader
	values   longValues
	started  bool
	waiting  bool   // it has been advanced, and its record comes after the lock that was returned last
	target   []byte // key to seek to; nil to continue with the next record
	newest   uint64
	// streak counts the consecutive changes of the transaction with the start timestamp streakTS.
	streak, streakTS uint64
}

// denseChanges is the streak from which previous values are read by one sorted iterator. A large transaction usually changes
// adjacent keys, for which that is cheaper than a point read each.
const denseChanges = 512

// NewChangeScanner returns a scanner of the user keys in [start, end), up to the timestamp of read. An empty end means the end of
// the region. The snapshot must outlive the scanner.
func NewChangeScanner(snap storage.Snapshot, start, end []byte, from uint64, read ReadOptions) (*ChangeScanner, error) {
	var lower, upper []byte
	if len(start) > 0 {
		lower = EncodeKey(start)
	}
	if len(end) > 0 {
		upper = EncodeKey(end)
	}
	read.Desc, read.Known = false, nil // the caller must know the commit timestamp of every lock that is read through
	s := &ChangeScanner{from: from, to: read.TS, opts: read, upper: upper, older: NewReader(snap), values: longValues{snap: snap}}
	var err error
	if s.locks, err = newLockScan(snap, lower, upper, &s.opts); err != nil {
		return nil, err
	}
	if err := s.openRecords(snap, lower, upper); err != nil {
		return nil, errors.Join(err, s.locks.close())
	}
	return s, nil
}

// Next returns the next change. The caller owns its slices. ok is false at the end of the range.
func (s *ChangeScanner) Next() (c Change, ok bool, err error) {
	if !s.started && s.locks.it != nil {
		if err := s.findLock(s.locks.it.First()); err != nil {
			return c, false, err
		}
	}
	for {
		valid := s.advance()
		if s.waiting = s.locks.pending && (!valid || bytes.Compare(s.locks.encoded, s.it.Key()) < 0); s.waiting {
			c, err = s.lockChange()
			return c, err == nil, err
		}
		if !valid {
			return c, false, s.it.Error()
		}
		if c, ok, err = s.writeChange(); ok || err != nil {
			return c, ok, err
		}
	}
}

func (s *ChangeScanner) advance() bool {
	switch at := s.target; {
	case !s.started:
		s.started = true
		return s.it.First()
	case s.waiting:
		return s.it.Valid()
	case at != nil:
		s.target = nil
		return s.it.SeekGE(at)
	}
	return s.it.Next()
}

func (s *ChangeScanner) skip(encoded []byte) (next []byte, skip bool) {
	if s.Skip == nil {
		return nil, false
	}
	return s.Skip(encoded)
}

// findLock moves from the current lock to the next one to read through. It fails at a lock that blocks the scan.
func (s *ChangeScanner) findLock(valid bool) (err error) {
	l := &s.locks
	for l.pending = false; valid; {
		if next, skip := s.skip(l.it.Key()); skip {
			valid = (s.upper == nil || bytes.Compare(next, s.upper) < 0) && l.it.SeekGE(next)
			continue
		}
		if l.pending, err = l.look(); l.pending || err != nil {
			return cmp.Or(err, l.blocked)
		}
		valid = l.it.Next()
	}
	return l.it.Error()
}

// lockChange consumes the pending lock. No version of its key can be newer than the lock's transaction.
func (s *ChangeScanner) lockChange() (Change, error) {
	l := &s.locks.lock
	w := Write{StartTS: l.StartTS, ShortValue: l.ShortValue, Delta: l.Delta}
	w.Type, _ = l.Type.WriteType()
	c, err := s.change(s.locks.encoded, &w, s.to)
	if err != nil {
		return c, err
	}
	return c, s.findLock(s.locks.it.Next())
}

// writeChange returns the change of the current record, if it has one to report.
func (s *ChangeScanner) writeChange() (c Change, ok bool, err error) {
	encoded, ts, err := SplitVersion(s.it.Key())
	if err != nil {
		return c, false, err
	}
	if s.newest = max(s.newest, ts); ts <= s.from {
		s.old++
	}
	if next, skip := s.skip(encoded); skip {
		s.target = next
		return c, false, nil
	}
	if ts <= s.from {
		s.skipDeadSpan(encoded)
	}
	if ts <= s.from || ts > s.to {
		return c, false, nil
	}
	w, err := ParseWrite(s.it.Value())
	if err != nil {
		return c, false, errors.Join(s.it.Error(), err)
	}
	if !w.ChangesData() {
		return c, false, nil
	}
	c, err = s.change(encoded, &w, ts-1)
	c.CommitTS = ts
	return c, err == nil, err
}

// skipDeadSpan is called at old versions. At intervals it seeks past the dead span around the key, which has no newer changes.
// The head of a queue has all consumed keys in one, and no log covers a range that grows with each of them.
func (s *ChangeScanner) skipDeadSpan(encoded []byte) {
	if spans, ok := s.unlogged.(storage.DeadSpanFinder); ok && s.old%deadLookupKeys == 0 {
		if _, upper, found := spans.FindDead(encoded, s.from); found {
			s.target = upper
		}
	}
}

// change returns the change that w makes to the value at the timestamp before.
func (s *ChangeScanner) change(encoded []byte, w *Write, before uint64) (c Change, err error) {
	c.StartTS = w.StartTS
	if c.Key, err = DecodeKey(nil, encoded); err != nil {
		return c, err
	}
	if w.Type == WritePut {
		if c.Value, err = s.value(encoded, w); err != nil {
			return c, err
		}
	}
	if w.StartTS != s.streakTS {
		s.streak, s.streakTS = 0, w.StartTS
	}
	if s.streak++; s.streak == denseChanges && !s.older.sorted {
		err, s.older = s.older.Close(), &Reader{snap: s.older.snap, sorted: true}
		if err != nil {
			return c, err
		}
	}
	old, ok, err := s.older.NewestData(encoded, before)
	if err != nil || !ok || old.Type == WriteDelete || old.collected(before) {
		return c, err
	}
	c.Old, err = s.value(encoded, &old.Write)
	return c, err
}

// value returns a copy of the value of a put. The copy is never nil.
func (s *ChangeScanner) value(encoded []byte, w *Write) ([]byte, error) {
	if w.ShortValue != nil {
		return append([]byte{}, w.ShortValue...), nil
	}
	v, err := s.values.load(encoded, w.StartTS, w.Delta)
	if err != nil {
		return nil, err
	}
	return append([]byte{}, v...), nil
}

// Newest returns at least the highest commit timestamp that the scanner has seen, including those above to. After a complete scan,
// only skipped keys can have newer changes.
func (s *ChangeScanner) Newest() uint64 { return s.newest }

// SawLocks reports whether the scanner has met a lock of a key that it does not skip, even one that it could ignore.
func (s *ChangeScanner) SawLocks() bool { return s.locks.seen > 0 }

// Close releases the scanner.
func (s *ChangeScanner) Close() error {
	return errors.Join(s.closeRecords(), s.locks.close(), s.older.Close(), s.values.close())
}
