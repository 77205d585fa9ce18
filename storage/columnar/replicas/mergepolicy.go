package replicas

import (
	"bytes"
	"context"
	"hash/crc32"
	"math"
	"time"

	"github.com/scree-db/scree/internal/ratelimit"
	"github.com/scree-db/scree/storage"
	"github.com/scree-db/scree/storage/columnar"
	"github.com/scree-db/scree/storage/mvcc"
)

// A merge rewrites a whole segment, so its write amplification is the inverse of the share of rows that have changed. A segment is
// merged by the first of these rules that applies:
//
//	rule     condition                                                        CPU while the store is busy
//	urgent   deltas use half their memory; the largest go first               shareFull
//	size     1/8 of its rows have changed, or 1/2 if it is not being scanned  shareScanned
//	trickle  1/64 to 1/32 have changed, and it is being scanned               shareSpare
//	idle     it is being scanned, no change for quietTime, the store is idle  shareSpare
//
// The trickle threshold differs between segments, so that a steady writer does not make all of them due at once. Whether or not a
// segment is being scanned, the idle rule also discards rows and columns that are no longer needed, converts old files, and joins
// small neighbours. Trickle and idle merges share optionalMerges.
//
// Changes cause a merge of a segment that is not being scanned only by the size rule. A busy store detaches such a segment once its
// upkeep has cost about as much as attaching it again will, see isCostly. Under memory pressure it is detached at once, unless the
// size rule applies and the store is idle. An idle store attaches it again after reattachAfter, to find out. If the deltas still do
// not fit, their key space stays detached for suspendedFor. A key space with a vector index is never detached, and the idle rule
// applies to it.
const (
	urgentLoad = 0.5

	sizeShare          = 1.0 / 8
	unscannedSizeShare = 1.0 / 2
	trickleShare       = 1.0 / 64
	costlyShare        = 1.0 / 16
	// A segment counts as having at least 1/rowsMinDivisor of the target size, so that tiny ones are not merged all the time.
	rowsMinDivisor = 8

	quietTime = 3 * time.Second
	// joinedBytesMax bounds the size of neighbours that are joined. It is small, because a load of wide rows makes segments with
	// few rows, which are not worth rewriting.
	joinedBytesMax = 4 << 20
)

// optionalMerges limits the bytes that trickle and idle merges write.
var optionalMerges = ratelimit.Limit{Rate: 4 << 20, Burst: 1 << 30}

// segmentActivity records since when a delta has not changed.
type segmentActivity struct {
	ts, changes uint64
	since       time.Time
}

// mergePolicy chooses the merges of one round.
type mergePolicy struct {
	m        *Manager
	now      time.Time
	urgent   bool // deltas are short of memory
	optional bool // the budget allows optional merges
	idle     bool
	activity map[string]segmentActivity
}

// mergeJobs returns a job for each merge that is due.
func (m *Manager) mergeJobs(spaces map[KeySpace]*spaceState) (jobs []job) {
	now := m.host.Now()
	p := mergePolicy{
		m: m, now: now, urgent: m.store.DeltaLoad() > urgentLoad, optional: m.mergeBudget.Consume(now, optionalMerges, 0) == 0,
		idle: !m.isBusy(), activity: map[string]segmentActivity{},
	}
	segments := m.store.Segments(nil, nil)
	for i := 0; i < len(segments); i++ {
		g := &segments[i]
		space, ok := SpaceAt(g.Start)
		if !ok || !g.Attached {
			continue
		}
		s := spaces[space]
		rank, share, due := p.classify(g, s)
		if due && rank == rankDetach {
			jobs = p.appendDetach(jobs, g, space)
			continue
		}
		end := g.End
		if i+1 < len(segments) && (!due || rank == rankOptionalMerge) && p.joins(space, g, &segments[i+1]) {
			i++
			rank, share, due, end = rankOptionalMerge, shareSpare, true, segments[i].End
		}
		if due {
			jobs = p.appendMerge(jobs, job{rank: rank, weight: float64(g.DeltaBytes)}, g, end, space, share)
		}
	}
	m.activity = p.activity
	return jobs
}

// classify applies the rules to an attached segment.
func (p *mergePolicy) classify(g *columnar.SegmentInfo, s *spaceState) (rank jobRank, share int, due bool) {
	changed := max(g.DeltaRows, g.DeltaValues-g.DeltaLocks)
	rows := float64(max(g.Rows, p.m.store.SegmentRows()/rowsMinDivisor, 1))
	part := float64(changed) / rows
	quiet, scanned, inUse := changed == 0 || p.isQuiet(g), s.isScanned(p.now, p.idle), s.isInUse(p.now, p.idle)
	stagger := 1 + float64(crc32.ChecksumIEEE(g.Start))/math.MaxUint32
	switch {
	case !inUse && !p.idle && (isCostly(g, rows) || p.urgent && changed+g.DeltaLocks > 0),
		!inUse && p.urgent && changed > 0 && part < unscannedSizeShare:
		return rankDetach, shareFull, true
	case p.urgent && changed > 0:
		return rankUrgentMerge, shareFull, true
	case scanned && part >= sizeShare, part >= unscannedSizeShare:
		return rankMerge, shareScanned, true
	case scanned && part >= trickleShare*stagger:
		return rankOptionalMerge, shareSpare, p.optional
	}
	outdated := inUse && changed > 0 || g.Clipped || s != nil && len(missing(g.Columns, s.columns)) > 0
	return rankOptionalMerge, shareSpare, outdated && quiet && p.idle && p.optional && g.DeltaLocks == 0
}

// isCostly reports whether a delta has received more changes than attaching its segment has read, and more than a share of the
// base's rows, whose keys that may read too. The work of detaching and attaching in turns is thus linear in the changes.
func isCostly(g *columnar.SegmentInfo, rows float64) bool {
	return float64(g.Changes-g.CaughtUp) > max(float64(g.CaughtUp), rows*costlyShare)
}

func (p *mergePolicy) isQuiet(g *columnar.SegmentInfo) bool {
	a, ok := p.m.activity[string(g.Start)]
	if !ok || a.ts != g.TS || a.changes != g.Changes {
		a = segmentActivity{ts: g.TS, changes: g.Changes, since: p.now}
	}
	p.activity[string(g.Start)] = a
	return p.now.Sub(a.since) >= quietTime
}

// joins reports whether a segment of a key space and the next segment should become one. They must be in one part, or the job would
// change nothing and stay due. The other segment may belong to the next index, or to a replica that is being removed.
func (p *mergePolicy) joins(space KeySpace, a, b *columnar.SegmentInfo) bool {
	small := a.Rows+b.Rows <= p.m.store.SegmentRows()/2 && a.Bytes+b.Bytes <= joinedBytesMax || a.Rows == 0 || b.Rows == 0
	if !small || !p.optional || !b.Attached || !bytes.Equal(a.End, b.Start) || a.DeltaLocks+b.DeltaLocks > 0 ||
		len(a.Columns) != len(b.Columns) || len(missing(a.Columns, b.Columns)) > 0 {
		return false
	}
	part, ok := p.partAt(a, space)
	return ok && bytes.Compare(part.start, a.Start) <= 0 && bytes.Compare(b.End, part.end) <= 0
}

// partAt returns the part in which a segment starts. ok is false if the region is not on this store.
func (p *mergePolicy) partAt(g *columnar.SegmentInfo, space KeySpace) (_ partRange, ok bool) {
	list := p.m.opts.Regions(mvcc.EncodeKey(g.Start), mvcc.EncodeKey(g.End))
	if len(list) == 0 {
		return partRange{}, false
	}
	return newPartRange(list[0].Region, space), true
}

func (p *mergePolicy) appendDetach(jobs []job, g *columnar.SegmentInfo, space KeySpace) []job {
	part, ok := p.partAt(g, space)
	if !ok {
		return jobs
	}
	work := func(context.Context) error {
		if !p.urgent || p.m.store.DeltaLoad() > urgentLoad {
			p.m.store.Detach(g.Start, g.End)
			p.m.recordDetach(space, p.idle)
		}
		return nil
	}
	t := p.m.backgroundTask(part, nil, shareFull)
	return append(jobs, job{task: t, rank: rankDetach, weight: float64(g.DeltaBytes), work: work})
}

// appendMerge completes the job that merges [g.Start, end). If a split has put a region boundary into the range, the job cuts the
// segment there and attaches the first piece instead. A later round merges it.
func (p *mergePolicy) appendMerge(jobs []job, j job, g *columnar.SegmentInfo, end []byte, space KeySpace, share int) []job {
	part, ok := p.partAt(g, space)
	if !ok {
		return jobs
	}
	t, m := p.m.backgroundTask(part, nil, share), p.m
	j.task, j.work = t, func(ctx context.Context) error {
		start, until := storage.MaxKey(g.Start, part.start), storage.MinKey(end, part.end)
		if !bytes.Equal(start, g.Start) || !bytes.Equal(until, end) {
			_, err := t.loadSegment(ctx, start, until, 0)
			return err
		}
		switch {
		case j.rank == rankUrgentMerge && m.store.DeltaLoad() <= urgentLoad:
			return nil
		case j.rank == rankOptionalMerge:
			m.mergeBudget.Consume(m.host.Now(), optionalMerges, float64(g.Bytes))
		}
		m.mu.Lock()
		s := m.spaces[space]
		scanned := s.wasScanned(m.host.Now())
		if s != nil { // scans may have added columns since the round began
			t.columns = append([]columnar.ColumnKey{}, s.columns...) // nil would keep all
		}
		m.mu.Unlock()
		return t.merge(ctx, g.Start, end, scanned)
	}
	return append(jobs, j)
}
