package mvcc

import (
	"errors"

	"github.com/scree-db/scree/storage"
)

// Change is a committed put or delete of a key.
type Change struct {
	Key               []byte // user key
	StartTS, CommitTS uint64
	Value             []byte // nil for a delete
	Old               []byte // previous value; nil if there was none
}

// ChangeScanner returns the changes committed to a key range with timestamps in (from, to], in key order and newest first for each
// key. The caller must ensure that nothing more can commit in the range at or below to.
//
// The scan skips the SSTables that have no version above from, so its cost is that of the changes plus the memtable.
type ChangeScanner struct {
	// Skip, if not nil, reports whether to skip the changes of an encoded user key, and returns the key to seek to in that case. It
	// keeps ownership of next.
	Skip func(encoded []byte) (next []byte, skip bool)

	from, to uint64
	it       storage.Iterator // CFWrite
	older    *Reader
	values   longValues
	started  bool
	target   []byte // key to seek to; nil to continue with the next record
	newest   uint64
	// streak counts the consecutive changes with the commit timestamp streakTS.
	streak, streakTS uint64
}

// denseChanges is the streak from which previous values are read by one sorted iterator. A large transaction usually changes
// adjacent keys, for which that is cheaper than a point read each.
const denseChanges = 512

// NewChangeScanner returns a scanner of the user keys in [start, end). An empty end means the end of the region. The snapshot must
// outlive the scanner.
func NewChangeScanner(snap storage.Snapshot, start, end []byte, from, to uint64) (*ChangeScanner, error) {
	o := storage.IterOptions{CF: storage.CFWrite, MinTS: from + 1, NoFillCache: true}
	if len(start) > 0 {
		o.Lower = EncodeKey(start)
	}
	if len(end) > 0 {
		o.Upper = EncodeKey(end)
	}
	it, err := snap.NewIterator(o)
	if err != nil {
		return nil, err
	}
	return &ChangeScanner{from: from, to: to, it: it, older: NewReader(snap), values: longValues{snap: snap}}, nil
}

// Next returns the next change. The caller owns its slices. ok is false at the end of the range.
func (s *ChangeScanner) Next() (c Change, ok bool, err error) {
	for s.advance() {
		encoded, ts, err := SplitVersion(s.it.Key())
		if err != nil {
			return c, false, err
		}
		s.newest = max(s.newest, ts)
		if s.Skip != nil {
			if next, skip := s.Skip(encoded); skip {
				s.target = next
				continue
			}
		}
		if ts <= s.from || ts > s.to {
			continue
		}
		w, err := ParseWrite(s.it.Value())
		if err != nil {
			return c, false, errors.Join(s.it.Error(), err)
		}
		if !w.ChangesData() {
			continue
		}
		c, err = s.change(encoded, ts, &w)
		return c, err == nil, err
	}
	return c, false, s.it.Error()
}

func (s *ChangeScanner) advance() bool {
	if !s.started {
		s.started = true
		return s.it.First()
	}
	if s.target != nil {
		at := s.target
		s.target = nil
		return s.it.SeekGE(at)
	}
	return s.it.Next()
}

func (s *ChangeScanner) change(encoded []byte, ts uint64, w *Write) (c Change, err error) {
	c.StartTS, c.CommitTS = w.StartTS, ts
	if c.Key, err = DecodeKey(nil, encoded); err != nil {
		return c, err
	}
	if w.Type == WritePut {
		if c.Value, err = s.value(encoded, w); err != nil {
			return c, err
		}
	}
	if ts != s.streakTS {
		s.streak, s.streakTS = 0, ts
	}
	if s.streak++; s.streak == denseChanges && !s.older.sorted {
		err, s.older = s.older.Close(), &Reader{snap: s.older.snap, sorted: true}
		if err != nil {
			return c, err
		}
	}
	before, ok, err := s.older.NewestData(encoded, ts-1)
	if err != nil || !ok || before.Type == WriteDelete || before.collected(ts-1) {
		return c, err
	}
	c.Old, err = s.value(encoded, &before.Write)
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

// Newest returns the highest commit timestamp that the scanner has seen, including those above to. After a complete scan, only
// skipped keys can have newer changes.
func (s *ChangeScanner) Newest() uint64 { return s.newest }

// Close releases the scanner.
func (s *ChangeScanner) Close() error {
	return errors.Join(s.it.Close(), s.older.Close(), s.values.close())
}

// CheckResolved returns a *LockedError for the first lock in [start, end) whose transaction may commit at or below the timestamp of
// o, or has committed there and must be resolved first. The bounds are as for CheckLocks. none reports that the range has no locks
// at all.
func CheckResolved(snap storage.Snapshot, start, end []byte, o ReadOptions) (none bool, err error) {
	var lower, upper []byte
	if len(start) > 0 {
		lower = EncodeKey(start)
	}
	if len(end) > 0 {
		upper = EncodeKey(end)
	}
	o.Desc, o.AccessLocks, o.Known = false, nil, nil
	s, err := newLockScan(snap, lower, upper, &o)
	if err != nil {
		return false, err
	}
	defer func() { err = errors.Join(err, s.close()) }()
	if err := s.first(); err != nil {
		return false, err
	}
	if s.pending {
		return false, s.blocked
	}
	return s.seen == 0, nil
}
