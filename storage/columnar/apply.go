package columnar

import (
	"bytes"
	"errors"
	"slices"
	"sort"
	"sync/atomic"

	"github.com/scree-db/scree/storage"
	"github.com/scree-db/scree/storage/mvcc"
)

// Applied logs the changes of a write for the segments and builds that it concerns. Call it after the write is visible in the row
// store and before it is acknowledged, in the order of the region's log.
func (s *Store) Applied(w storage.AppliedWrite) {
	lower, upper := w.Bounds()
	if w.Ingested() {
		defer s.Save()
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.ingested = s.ingested || w.Ingested()
	s.logCommits(w.Committed())
	o := writeObserver{s: s, segments: s.between(lower, upper), ingested: w.Ingested()}
	for b := range s.builds {
		if b.overlaps(lower, upper) && !b.doomed.Load() && !b.isExpected(w, lower, upper) {
			o.builds = append(o.builds, b)
		}
	}
	for _, g := range s.retired {
		if o.ingested && g.overlaps(lower, upper) {
			o.retired = append(o.retired, g)
		}
	}
	isAffected := func(g *segment) bool { return g.delta != nil || o.ingested }
	if len(o.builds)+len(o.retired) == 0 && !slices.ContainsFunc(o.segments, isAffected) {
		if len(o.segments) > 0 {
			s.signalChange()
		}
		return
	}
	observer := o // escapes, which the common case above avoids
	if err := w.Each(observer.observe); err != nil {
		s.log.Error("cannot read an applied write; dropped its columnar segments", "region", w.Region().GetId(), "err", err)
		observer.invalid = append(observer.invalid, [2][]byte{lower, upper})
	}
	for _, r := range observer.invalid {
		s.eraseRange(r[0], r[1])
	}
	s.shed()
}

// writeObserver distributes the changes of one write. Store.mu is held.
type writeObserver struct {
	s        *Store
	segments []*segment
	retired  []*segment // only for an ingestion
	builds   []*Build
	ingested bool
	last     *segment
	invalid  [][2][]byte // encoded ranges whose segments must be dropped
}

func (o *writeObserver) observe(m storage.Modify) {
	if m.CF == storage.CFLock && m.Op == storage.OpDeleteRange {
		o.invalid = append(o.invalid, [2][]byte{bytes.Clone(m.Key), bytes.Clone(m.EndKey)})
	}
	kind := kindOf(&m)
	if kind == recordIrrelevant {
		return
	}
	// Unlike a transaction, an ingestion may add versions below a resolved timestamp, which no delta can represent.
	ingestedTS := uint64(mvcc.TSMax)
	if o.ingested && kind == recordWrite {
		kind = recordIngested
		_, ingestedTS, _ = mvcc.SplitVersion(m.Key) // a malformed key counts as timestamp 0
	}
	for _, g := range o.retired {
		if ingestedTS <= g.until && g.contains(m.Key) {
			o.s.drop(g)
		}
	}
	for _, b := range o.builds {
		if b.contains(m.Key) {
			b.ingestedTS = min(b.ingestedTS, ingestedTS)
			o.s.appendToLog(&b.log, &b.charged, kind, &m)
		}
	}
	switch g := o.segmentOf(m.Key); {
	case g == nil:
	case ingestedTS <= g.ts:
		if n := len(o.invalid); n == 0 || !bytes.Equal(o.invalid[n-1][0], g.lower) {
			o.invalid = append(o.invalid, [2][]byte{g.lower, g.upper})
		}
	case g.delta != nil:
		if g.log.isEmpty() {
			o.s.markDirty(g)
		}
		o.s.appendToLog(&g.log, &g.charged, kind, &m)
		o.s.backlog += len(m.Key) + len(m.Value)
	}
}

func (o *writeObserver) segmentOf(key []byte) *segment {
	if o.last != nil && o.last.contains(key) {
		return o.last
	}
	i := sort.Search(len(o.segments), func(i int) bool { return bytes.Compare(key, o.segments[i].upper) < 0 })
	if i == len(o.segments) || !o.segments[i].contains(key) {
		return nil
	}
	o.last = o.segments[i]
	return o.last
}

func (s *Store) appendToLog(log *changeLog, charged *int64, kind recordKind, m *storage.Modify) {
	before := log.bytes()
	log.append(kind, m.Key, m.Value)
	if err := s.appendPatched(log, kind, m); err != nil {
		s.log.Warn("cannot read a value for a columnar segment, which will be detached", "err", err)
	}
	s.charge(charged, log.bytes()-before)
}

func (s *Store) markDirty(g *segment) {
	if g.queued {
		return
	}
	g.queued, s.dirty = true, append(s.dirty, g)
	s.signalChange()
}

func (s *Store) signalChange() {
	select {
	case s.changed <- struct{}{}:
	default:
	}
}

// Changed receives a value when ApplyChanges has work to do, and after writes to regions whose segments are all detached.
func (s *Store) Changed() <-chan struct{} { return s.changed }

// Backlog returns the size of the changes that have been logged since the last call of ApplyChanges or PendingChanges.
func (s *Store) Backlog() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.backlog
}

// ApplyChanges moves the changes that have been logged so far into the deltas. Plans do that for the segments that they use;
// calling it in the background saves them the time. Concurrent calls share the work.
func (s *Store) ApplyChanges() {
	_, apply := s.PendingChanges()
	apply()
}

// PendingChanges returns the number of segments with logged changes, and a function that does the work of ApplyChanges. Its calls
// may be concurrent. Together they update at most that many deltas, so that later changes accumulate for the next batch.
func (s *Store) PendingChanges() (segments int, apply func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	segments, s.backlog = len(s.dirty), 0
	var claimed atomic.Int64
	return segments, func() {
		for claimed.Add(1) <= int64(segments) {
			if !s.applyNext() {
				return
			}
		}
	}
}

// applyNext applies the log that has waited longest, and reports whether there was one.
func (s *Store) applyNext() bool {
	s.mu.Lock()
	if len(s.dirty) == 0 {
		s.mu.Unlock()
		return false
	}
	g := s.dirty[0]
	s.dirty[0], s.dirty, g.queued = nil, s.dirty[1:], false
	if g.state != segmentLive {
		s.mu.Unlock()
		return true
	}
	v := s.newView(g, nil)
	s.mu.Unlock()
	defer s.closeViews([]*view{v})
	_ = s.withDelta(g, func(*delta) error { return nil }) // withDelta has detached or dropped the segment
	return true
}

// errInterrupted marks a delta whose update ended in a panic.
var errInterrupted = errors.New("the update of a delta was interrupted")

// withDelta applies the log of an attached segment, and calls use with the delta locked. The caller has pinned the base. If the log
// cannot be applied, the segment is detached or dropped.
func (s *Store) withDelta(g *segment, use func(*delta) error) error {
	d := g.delta
	d.mu.Lock()
	defer d.mu.Unlock()
	s.mu.Lock()
	log := g.log
	g.log = changeLog{}
	s.mu.Unlock()
	defer log.reset()
	if d.err == nil && !log.isEmpty() {
		d.err = errInterrupted
		d.err = d.applyLog(&log, false)
		s.mu.Lock()
		s.measure(g)
		s.shed()
		s.mu.Unlock()
	}
	if d.err != nil {
		s.fail(g, d.err)
		return d.err
	}
	return use(d)
}
