package mvcc

import (
	"bytes"
	"errors"

	"github.com/scree-db/scree/internal/invariants"
	"github.com/scree-db/scree/storage"
)

const (
	// deadLookupKeys is the number of consecutive deleted keys after each of which a scan looks for a dead span.
	deadLookupKeys = 8
	// deadSpanKeysMin is the number of them that is worth a span of its own.
	deadSpanKeysMin = 32
)

// deadRun is a run of consecutive keys that are deleted in all later snapshots too; see storage.DeadSpans. It begins and ends at
// a lookup, so that a short one costs only a counter.
type deadRun struct {
	keys    int  // since the run began, or since the last seek past a span
	skipped bool // the run has a known span
	// from and to are the bounds, in scan order, of the part that no known span covers, and ts its newest delete. They are empty
	// until they are known.
	from, to []byte
	ts       uint64
	newer    bool // the current key has a version above the reader's timestamp
}

// deadSpan is a known span; see storage.DeadSpans. The zero value is none.
type deadSpan struct{ lower, upper []byte }

func (d *deadSpan) known() bool { return d.upper != nil }

// noteNewer records a version above the timestamp.
func (s *Scanner) noteNewer() { s.stats.MetNewer, s.run.newer = true, true }

// passInvisible is called after a key without a visible value. It may seek past the keys that follow.
func (s *Scanner) passInvisible() error {
	r := &s.run
	if r.newer {
		s.endRun()
		return nil
	}
	r.ts = max(r.ts, s.ts)
	if r.keys++; r.keys%deadLookupKeys != 0 {
		return nil
	}
	if s.spans == nil {
		return nil
	}
	lower, upper, found := s.spans.FindDead(s.encoded, s.opts.TS)
	if !found {
		if len(r.from) == 0 {
			r.from = s.appendEdge(r.from, s.opts.Desc)
		}
		r.to = s.appendEdge(r.to[:0], !s.opts.Desc)
		return nil
	}
	return s.skipSpan(deadSpan{lower, upper})
}

// skipSpan seeks past a span that the scan has reached.
func (s *Scanner) skipSpan(span deadSpan) error {
	if err := s.it.Error(); err != nil {
		return err
	}
	r := &s.run
	near, far := s.inScanOrder(span.lower, span.upper)
	if len(r.from) > 0 {
		s.reportRun(near)
	}
	*r = deadRun{skipped: true, from: append(r.from[:0], far...), to: r.to[:0]}
	s.behind = false
	s.seekFrom(far)
	if invariants.Enabled {
		return errors.Join(s.it.Error(), s.checkDead(span.lower, span.upper))
	}
	return s.it.Error()
}

// seekFrom goes to the first record past a bound in scan order; nil is the start of the range.
func (s *Scanner) seekFrom(bound []byte) {
	if s.spans != nil {
		s.fence.lower, s.fence.upper = s.spans.EndAtTombstones(bound, s.opts.Desc, s.opts.TS)
	}
	switch {
	case bound == nil && s.opts.Desc:
		s.it.Last()
	case bound == nil:
		s.it.First()
	case s.opts.Desc:
		s.it.SeekLT(bound)
	default:
		s.it.SeekGE(bound)
	}
}

// appendEdge appends the bound before the versions of the current key, or the one after them.
func (s *Scanner) appendEdge(dst []byte, after bool) []byte {
	if after {
		return append(AppendVersion(dst, s.encoded, 0), 0)
	}
	return append(dst, s.encoded...)
}

// inScanOrder swaps two bounds if the scan goes backward.
func (s *Scanner) inScanOrder(a, b []byte) (first, second []byte) {
	if s.opts.Desc {
		return b, a
	}
	return a, b
}

func (s *Scanner) reportRun(to []byte) {
	if s.spans != nil {
		lower, upper := s.inScanOrder(s.run.from, to)
		s.spans.ReportDead(lower, upper, s.run.ts)
	}
}

// endRun ends the current run, if there is one.
func (s *Scanner) endRun() {
	r := &s.run
	if len(r.to) > 0 && (r.skipped || r.keys >= deadSpanKeysMin) {
		s.reportRun(r.to)
	}
	*r = deadRun{from: r.from[:0], to: r.to[:0]}
}

// checkDead compares a dead span with what a walk over all of its versions finds.
func (s *Scanner) checkDead(lower, upper []byte) error {
	it, err := s.long.snap.NewIterator(storage.IterOptions{CF: storage.CFWrite, Lower: lower, Upper: upper, NoFillCache: true})
	if err != nil {
		return err
	}
	var decided []byte
	for ok := it.First(); ok; ok = it.Next() {
		key, ts, keyErr := SplitVersion(it.Key())
		w, err := ParseWrite(it.Value())
		if err := errors.Join(keyErr, err); err != nil {
			return errors.Join(err, it.Close())
		}
		if !w.ChangesData() || bytes.Equal(key, decided) {
			continue
		}
		if decided = append(decided[:0], key...); ts > s.opts.TS || w.Type == WritePut && !w.collected(s.opts.TS) {
			invariants.Failf("a span that is dead at %d has a version of %x at %d", s.opts.TS, key, ts)
		}
	}
	return errors.Join(it.Error(), it.Close())
}
