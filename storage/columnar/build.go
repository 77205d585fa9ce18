package columnar

import (
	"bytes"
	"context"
	"errors"
	"slices"
	"sync/atomic"

	"github.com/pingcap/kvproto/pkg/kvrpcpb"

	"github.com/scree-db/scree/storage/mvcc"
)

// Errors of builds.
var (
	// ErrBusy means that the range is being built or erased, has changed during the build, or that the store is closed. A later
	// attempt may succeed.
	ErrBusy = errors.New("the range of a columnar segment is busy")
	// ErrNoSpace means that the segment exceeds Options.DiskMax, or that the disk is nearly full.
	ErrNoSpace = errors.New("no space for a columnar segment")
	// ErrNoMemory means that the delta would exceed Options.DeltaMax.
	ErrNoMemory = errors.New("no memory for the delta of a columnar segment")
)

// Pacer shares the CPU between a build and other work.
type Pacer interface {
	// Yield is called between blocks. It may pause, and its error ends the build.
	Yield(ctx context.Context) error
	// Spare reserves another CPU for a helper goroutine, which calls release when it ends. It returns nil if none is free.
	Spare() (release func())
}

// Build replaces the segments of a range by one call of Load, LoadIngested or Merge. It logs the range's changes meanwhile, and
// passes them on to the new segments. It is not safe for concurrent use.
type Build struct {
	keyRange
	s      *Store
	ts     uint64
	evict  bool // other segments may be evicted for disk space
	retire bool // the replaced segments keep serving older snapshots
	doomed atomic.Bool

	// Guarded by Store.mu.
	log         changeLog
	charged     int64
	collectedTS uint64 // see segment.collectedTS
	ingestedTS  uint64 // lowest timestamp of an ingested version
	// expectsIngestion is set from ExpectIngestion until an ingestion is applied, and sawIngestion afterwards.
	expectsIngestion, sawIngestion bool

	files    []*segmentFile // created by the build
	reserved int64          // bytes on disk
	views    []*view        // of the segments that it reads
}

// Begin starts a build of the user keys in [start, end), which must lie within one region. The caller must call Close.
//
// Before Begin the caller opens a snapshot isolation read of the range at ts, which must have been allocated by the timestamp
// oracle. Only transactions that have locks in the range can then commit at or below ts.
func (s *Store) Begin(start, end []byte, ts uint64) (*Build, error) {
	if len(start) == 0 || bytes.Compare(start, end) >= 0 || ts == mvcc.TSMax {
		return nil, errors.New("columnar: a build needs a bounded range and a timestamp")
	}
	b := &Build{keyRange: newKeyRange(start, end), s: s, ts: ts, ingestedTS: mvcc.TSMax}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closed || s.isErasing(&b.keyRange) {
		return nil, ErrBusy
	}
	for other := range s.builds {
		if other.overlaps(b.lower, b.upper) {
			return nil, ErrBusy
		}
	}
	s.cut(start)
	s.cut(end)
	s.builds[b], b.collectedTS = struct{}{}, s.collectingTS(&b.keyRange)
	return b, nil
}

// doom makes the build fail. The caller holds Store.mu.
func (b *Build) doom() {
	b.doomed.Store(true)
	b.log.reset()
	b.s.charge(&b.charged, -b.charged)
}

// install replaces the segments in the range of new segments, which are adjacent and start where the build does. It counts the
// event in the store's statistics, and ends the build.
func (b *Build) install(event *uint64, segments ...*segment) error {
	s, last := b.s, segments[len(segments)-1]
	s.mu.Lock()
	defer s.mu.Unlock()
	if b.doomed.Load() || b.ingestedTS <= last.ts {
		return ErrBusy
	}
	s.cut(last.end)
	for _, old := range slices.Clone(s.between(b.lower, last.upper)) {
		if b.retire && old.ts < last.ts && slices.ContainsFunc(b.views, func(v *view) bool { return v.g == old }) {
			s.retire(old, last.ts)
		} else {
			s.drop(old)
		}
	}
	for _, g := range segments {
		g.log, g.collectedTS = b.log.within(&g.keyRange), max(g.collectedTS, b.collectedTS)
		if b.evict {
			s.uses++
			g.used = s.uses
		}
		s.insert(g)
		if s.measure(g); !g.log.isEmpty() {
			s.markDirty(g)
		}
		g.caughtUp = g.size.changes
	}
	*event++
	s.list.builds++
	b.doom()
	s.shed()
	return nil
}

// Close ends the build, and deletes its files unless it has succeeded.
func (b *Build) Close() {
	s := b.s
	s.closeViews(b.views)
	s.mu.Lock()
	defer s.mu.Unlock()
	b.doom()
	delete(s.builds, b)
	s.disk -= b.reserved
	for _, f := range b.files {
		s.release(f)
	}
	b.files, b.views, b.reserved = nil, nil, 0
}

// committedAt returns the options of a read that ignores locks.
func committedAt(ts uint64) *mvcc.ReadOptions {
	return &mvcc.ReadOptions{TS: ts, Isolation: kvrpcpb.IsolationLevel_RC, NoFillCache: true}
}
