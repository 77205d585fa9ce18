package columnar

import (
	"bytes"
	"slices"

	"github.com/scree-db/scree/codec/memcmp"
	"github.com/scree-db/scree/storage"
	"github.com/scree-db/scree/storage/mvcc"
)

// erasure is a removal that is in progress: some snapshots have its records and some do not.
type erasure struct {
	removals []storage.Modify
	ranges   []*storage.Modify // the removals that are not garbage collection
}

// Erasing announces the removal of records from storage.CFWrite, before any snapshot lacks them. The caller calls erased once all
// new snapshots do, and may reuse removals afterwards.
//
// Removing versions of a single key is garbage collection, which segments only record, see catchUp.readCollected. Removing a range
// of keys (an empty end is open) drops the segments in it, and no build starts there until erased is called. In
// both cases Erasing saves the segment list if the removal would make it wrong.
func (s *Store) Erasing(removals []storage.Modify) (erased func()) {
	e := &erasure{removals: removals}
	listed := false // the list on disk relies on a removed record
	defer func() {
		if listed || len(e.ranges) > 0 {
			s.Save()
		}
	}()
	s.mu.Lock()
	defer s.mu.Unlock()
	for i := range removals {
		m := &removals[i]
		if ts, ok := newestOfKey(m); ok {
			s.noteCollected(m.Key, ts)
			listed = listed || s.list.intact.covers(m.Key, ts) || s.list.pending.covers(m.Key, ts)
			continue
		}
		e.ranges = append(e.ranges, m)
		s.eraseRange(withoutTimestamp(m.Key), erasedEnd(m))
	}
	if listed {
		s.list.changes++
	}
	s.erasing[e] = struct{}{}
	return func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		delete(s.erasing, e)
	}
}

func (s *Store) noteCollected(key []byte, ts uint64) {
	for _, g := range s.between(key, key) {
		g.collectedTS = max(g.collectedTS, ts)
	}
	for b := range s.builds {
		if b.contains(key) {
			b.collectedTS = max(b.collectedTS, ts)
		}
	}
}

// collectingTS returns the highest timestamp of a record in r that garbage collection is removing, or 0.
func (s *Store) collectingTS(r *keyRange) (highest uint64) {
	for e := range s.erasing {
		for i := range e.removals {
			if ts, ok := newestOfKey(&e.removals[i]); ok && r.contains(e.removals[i].Key) {
				highest = max(highest, ts)
			}
		}
	}
	return highest
}

// eraseRange drops what the store has of the encoded range [lower, upper).
func (s *Store) eraseRange(lower, upper []byte) {
	for b := range s.builds {
		if b.overlaps(lower, upper) {
			b.doom()
		}
	}
	for _, g := range slices.Clone(s.retired) {
		if g.overlaps(lower, upper) {
			s.drop(g)
		}
	}
	for _, g := range slices.Clone(s.between(lower, upper)) {
		var rest []*segment
		if start := memcmp.Ceil(lower); bytes.Compare(g.start, start) < 0 {
			rest = append(rest, g.detached(newKeyRange(g.start, storage.MinKey(start, g.end))))
		}
		if end := memcmp.Ceil(upper); len(upper) > 0 && bytes.Compare(end, g.end) < 0 {
			rest = append(rest, g.detached(newKeyRange(storage.MaxKey(end, g.start), g.end)))
		}
		s.replace(g, rest...)
		s.stats.Erased++
	}
}

// isErasing reports whether a removal that overlaps r is in progress.
func (s *Store) isErasing(r *keyRange) bool {
	for e := range s.erasing {
		if slices.ContainsFunc(e.ranges, func(m *storage.Modify) bool { return r.overlaps(withoutTimestamp(m.Key), erasedEnd(m)) }) {
			return true
		}
	}
	return false
}

// Encoded user keys are multiples of groupBytes long, so the length of a bound shows whether a timestamp follows.
const (
	timestampBytes = 8
	groupBytes     = 9
)

func withoutTimestamp(key []byte) []byte {
	if len(key)%groupBytes == timestampBytes && len(key) > timestampBytes {
		return key[:len(key)-timestampBytes]
	}
	return key
}

func erasedEnd(m *storage.Modify) []byte {
	if m.Op == storage.OpDelete {
		return append(slices.Clip(m.Key), 0)
	}
	return m.EndKey
}

// newestOfKey returns the timestamp of the newest record that m removes. ok is false unless all are versions of one key.
func newestOfKey(m *storage.Modify) (ts uint64, ok bool) {
	key := withoutTimestamp(m.Key)
	if len(key) == len(m.Key) || m.Op == storage.OpDeleteRange && !bytes.HasPrefix(m.EndKey, key) {
		return 0, false
	}
	_, ts, err := mvcc.SplitVersion(m.Key)
	return ts, err == nil
}
