package replicas

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/scree-db/scree/storage/columnar"
	"github.com/scree-db/scree/storage/mvcc"
)

const (
	// Changes accumulate for applyInterval, or up to applyBytes, before they are applied to the deltas. A scan applies them earlier.
	applyInterval = 100 * time.Millisecond
	applyStep     = 10 * time.Millisecond
	applyBytes    = 128 << 10
	// roundTime is how long maintenance works through its list before it sets priorities again.
	roundTime = time.Second
	// forgetAfter is how long a key space without segments is remembered.
	forgetAfter = 10 * time.Minute
)

// followChanges keeps the deltas current until ctx is done.
func (m *Manager) followChanges(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-m.store.Changed():
			m.opts.Resume(ctx)
		}
		m.lastChange.Store(m.host.Now().UnixNano())
		for waited := time.Duration(0); waited < applyInterval && m.store.Backlog() < applyBytes; waited += applyStep {
			if m.host.Sleep(ctx, applyStep) != nil {
				return
			}
		}
		m.applyOnWorkers(ctx)
		if m.store.DeltaLoad() > urgentLoad {
			m.mu.Lock()
			m.wakeLocked()
			m.mu.Unlock()
		}
	}
}

// ApplyChanges applies the logged changes to the deltas.
func (m *Manager) ApplyChanges() {
	_ = m.guarded(func() error { m.store.ApplyChanges(); return nil }) // guarded logs a panic
}

// applyOnWorkers is ApplyChanges in up to Options.Workers goroutines, including the caller's.
func (m *Manager) applyOnWorkers(ctx context.Context) {
	segments, apply := m.store.PendingChanges()
	work := func() {
		_ = m.guarded(func() error { apply(); return nil }) // guarded logs a panic
	}
	others := min(m.opts.Workers, segments) - 1
	var running sync.WaitGroup
	for range others {
		running.Go(func() {
			m.opts.Resume(ctx)
			work()
		})
	}
	if work(); others > 0 {
		running.Wait()
		m.opts.Resume(ctx)
	}
}

// maintain builds and merges segments until ctx is done.
func (m *Manager) maintain(ctx context.Context) {
	w := newWorkers(m)
	defer w.running.Wait()
	for ctx.Err() == nil {
		m.store.Expire(m.host.SafePoint())
		if !m.round(ctx, w) {
			m.sleep(ctx)
		}
	}
}

func (m *Manager) sleep(ctx context.Context) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	m.mu.Lock()
	woken := m.woken
	m.interrupt = cancel
	m.mu.Unlock()
	if !woken {
		_ = m.host.Sleep(ctx, m.opts.Idle) // it fails when it is interrupted
	}
}

// wakeLocked starts a round of maintenance soon. The caller holds m.mu.
func (m *Manager) wakeLocked() {
	if m.woken = true; m.interrupt != nil {
		m.interrupt()
	}
}

// job is a unit of background work.
type job struct {
	task *task
	rank jobRank
	// weight orders the jobs of one rank, highest first.
	weight float64
	work   func(ctx context.Context) error
}

// jobRank orders jobs, lowest first.
type jobRank int

const (
	rankDetach jobRank = iota
	rankUrgentMerge
	rankScannedLoad
	rankIndex
	rankMerge
	rankLoad
	rankOptionalMerge
)

// round starts the most important jobs, and reports whether any has succeeded meanwhile. It returns with a free worker.
func (m *Manager) round(ctx context.Context, w *workers) (worked bool) {
	m.mu.Lock()
	m.woken, w.worked = false, false
	changing := maps.Clone(w.parts)
	spaces := make(map[KeySpace]*spaceState, len(m.spaces))
	for space, s := range m.spaces {
		copied := *s
		spaces[space] = &copied
	}
	m.mu.Unlock()
	deadline := m.host.Now().Add(roundTime)
	proceed := func() bool { return ctx.Err() == nil && m.host.Now().Before(deadline) }
	jobs := slices.Concat(m.loadJobs(spaces, proceed), m.mergeJobs(spaces))
	jobs = slices.DeleteFunc(jobs, func(j job) bool { return changing[j.task.partID] }) // their segments are being replaced
	slices.SortStableFunc(jobs, func(a, b job) int { return cmp.Or(cmp.Compare(a.rank, b.rank), cmp.Compare(b.weight, a.weight)) })
	return w.dispatch(ctx, jobs, proceed)
}

func (m *Manager) backgroundTask(p partRange, columns []columnar.ColumnKey, share int) *task {
	return &task{
		m: m, partRange: p, columns: columns, readTS: mvcc.TSMax, preemptible: true, pacer: buildPacer{m: m, share: share},
	}
}

// loadJobs returns a job for each part that lacks segments, columns or indexes, or has detached segments. Parts that this store
// leads come first. It also forgets the state that is no longer needed.
func (m *Manager) loadJobs(spaces map[KeySpace]*spaceState, proceed func() bool) (jobs []job) {
	now, busy, present := m.host.Now(), m.isBusy(), map[partID]bool{}
	written := m.changedWithin(now, reattachAfter)
	for _, space := range slices.SortedFunc(maps.Keys(spaces), KeySpace.compare) {
		s, all := spaces[space], space.bounds()
		segments := m.store.Segments(all.Start, all.End)
		rank, share, rowsMin := rankLoad, shareSpare, m.opts.RowsMin
		if s.wasScanned(now) || len(s.indexes) > 0 {
			rank, share = rankScannedLoad, shareScanned
		}
		if len(segments) > 0 {
			rowsMin = 1
		}
		// A key space that is not scanned may have been detached because of its writes. It stays so at least while they go on.
		idle := !busy && (!s.costly || !written)
		postponed := !s.isInUse(now, idle) && (!idle || s.isSuspended(now)) && slices.ContainsFunc(segments, isDetached)
		before := len(jobs)
		for _, p := range m.partsOf(space) {
			t := m.backgroundTask(p, s.columns, share)
			present[p.partID] = true
			if len(s.indexes) > 0 || slices.ContainsFunc(segments, hasIndexes) {
				jobs = append(jobs, m.indexJobs(p, s)...)
			}
			if _, _, needed := t.nextRange(p.start); !needed || postponed || m.isPostponed(p.partID, sizeCheck{s.version, rowsMin}) {
				continue
			}
			t.sizeCheck = sizeCheck{s.version, rowsMin}
			j := job{task: t, rank: rank, work: func(ctx context.Context) error { return t.load(ctx, rowsMin, proceed) }}
			if p.isLeader {
				j.weight = 1
			}
			jobs = append(jobs, j)
		}
		if len(jobs) == before {
			m.markChecked(space, s.version, len(segments) == 0 && now.Sub(s.requested) > forgetAfter)
		}
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	maps.DeleteFunc(m.parts, func(id partID, p *part) bool { return p.running == nil && !present[id] && now.After(p.retryAt) })
	return jobs
}

func isDetached(g columnar.SegmentInfo) bool { return !g.Attached }
func hasIndexes(g columnar.SegmentInfo) bool { return len(g.Indexes) > 0 }

// isPostponed reports whether a part is too small, or waits after a failure that is not transient.
func (m *Manager) isPostponed(id partID, check sizeCheck) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	p := m.parts[id]
	return p != nil && (p.tooSmall == check || !p.transient && m.host.Now().Before(p.retryAt))
}

// markChecked records that a version of a key space needs no builds. With forget it removes the key space, unless it has changed.
func (m *Manager) markChecked(space KeySpace, version uint64, forget bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	s := m.spaces[space]
	if s.checked = version; forget && s.version == version {
		delete(m.spaces, space)
	}
}
