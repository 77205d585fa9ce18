package replicas

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"runtime/debug"
	"slices"
	"time"

	"github.com/pingcap/kvproto/pkg/kvrpcpb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/kvbatch"
	"github.com/scree-db/scree/storage"
	"github.com/scree-db/scree/storage/columnar"
	"github.com/scree-db/scree/storage/mvcc"
	"github.com/scree-db/scree/storage/txn"
)

// part is the state of a part that has a running task, or whose last task did not build it. Manager.mu guards it.
type part struct {
	running *task
	// After failures, tasks wait until retryAt. transient means that only those in the background do.
	failures  int
	retryAt   time.Time
	transient bool
	tooSmall  sizeCheck // the last check that the part has failed
}

// sizeCheck is a check that a part has rowsMin rows, for a version of its key space.
type sizeCheck struct {
	version uint64
	rowsMin int64
}

// task builds or merges segments of one part.
type task struct {
	m *Manager
	partRange
	// columns are those that the segments must have.
	columns []columnar.ColumnKey
	// readTS is the timestamp of the request that waits for the segments, which they must serve; mvcc.TSMax in the background.
	readTS uint64
	// attachOnly limits the task to detached segments that have the columns.
	attachOnly  bool
	smallBlocks int
	sizeCheck   sizeCheck
	// preemptible means that a scan that needs the part may cancel the task. ANALYZE cancels only tasks in the background.
	preemptible bool
	pacer       buildPacer

	cancel context.CancelCauseFunc
	done   chan struct{}
}

// errPreempted is the cause with which a scan cancels a task.
var errPreempted = errors.New("columnar build preempted by a query")

const (
	retryTransient = 200 * time.Millisecond
	retryFailed    = 10 * time.Second
	// backoffSteps is how often the delay doubles.
	backoffSteps = 6
)

// run runs work as the part's only task, and records its outcome. A task in the background is skipped if the part has one. Others
// wait for it, and cancel it if it is preemptible. run returns the error of work, or columnar.ErrBusy if it was skipped.
func (t *task) run(ctx context.Context, work func(context.Context) error) (err error) {
	ctx, t.cancel = context.WithCancelCause(ctx)
	defer t.cancel(nil)
	t.done = make(chan struct{})
	defer close(t.done)
	if err := t.acquire(ctx); err != nil {
		return err
	}
	evicted := t.m.store.Stats().Evicted
	err = t.m.guarded(func() error {
		defer t.pacer.release()
		return work(ctx)
	})
	if err != nil && ctx.Err() != nil {
		err = errPreempted
	}
	t.finish(err, t.m.store.Stats().Evicted > evicted)
	return err
}

func (t *task) acquire(ctx context.Context) error {
	m, background := t.m, t.readTS == mvcc.TSMax
	for {
		m.mu.Lock()
		p := m.parts[t.partID]
		if p == nil {
			p = new(part)
			m.parts[t.partID] = p
		}
		other, delayed := p.running, m.host.Now().Before(p.retryAt) && (background || !p.transient && !t.attachOnly)
		if other == nil && !delayed {
			p.running = t
		}
		m.mu.Unlock()
		switch {
		case delayed, other != nil && background:
			return columnar.ErrBusy
		case other == nil:
			return nil
		case other.preemptible && (!t.preemptible || other.readTS == mvcc.TSMax):
			other.cancel(errPreempted)
		}
		select {
		case <-other.done:
			m.opts.Resume(ctx)
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// finish records the outcome of a task. One that evicted other segments delays the next like a failure, so that tables that do not
// fit on the disk together do not replace each other at each scan.
func (t *task) finish(err error, evicted bool) {
	m := t.m
	m.mu.Lock()
	defer m.mu.Unlock()
	p, s := m.parts[t.partID], m.spaces[t.space]
	p.running = nil
	log := m.host.Logger.With("region", t.region, "table", t.space.table, "index", t.space.index)
	var invalid *columnar.ColumnError
	wasTransient := p.transient
	switch {
	case errors.Is(err, errPreempted), errors.Is(err, errMergeBlocked), err == nil && !evicted:
		if err == nil || p.failures == 0 {
			delete(m.parts, t.partID)
		}
		return
	case errors.Is(err, errTooSmall):
		p.tooSmall = t.sizeCheck
		return
	case errors.As(err, &invalid) && s != nil:
		s.columns = slices.DeleteFunc(slices.Clone(s.columns), func(c columnar.ColumnKey) bool { return c == invalid.Column })
		p.transient = true
	default:
		p.transient = errors.Is(err, columnar.ErrBusy) || errors.As(err, new(*mvcc.LockedError)) ||
			errors.As(err, new(*storage.RegionError))
	}
	if p.transient != wasTransient {
		p.failures = 0
	}
	delay := retryFailed
	if p.transient {
		delay = retryTransient
		log.Debug("columnar segments will be built later", "err", err)
	} else if err != nil {
		log.Info("cannot build columnar segments", "err", err)
	}
	// Some tasks of scans do not wait for retryAt. If they doubled the delay, a burst of scans would postpone builds for minutes.
	if now := m.host.Now(); p.failures == 0 || !now.Before(p.retryAt) {
		p.retryAt = now.Add(delay << min(p.failures, backoffSteps))
		p.failures++
	}
	if err != nil {
		m.failed++
	}
}

// guarded converts a panic to an error, as a request does.
func (m *Manager) guarded(step func() error) (err error) {
	defer func() {
		if p := recover(); p != nil {
			m.host.Logger.Error("columnar maintenance panicked", "panic", p, "stack", string(debug.Stack()))
			err = fmt.Errorf("internal error: %v", p)
		}
	}()
	return step()
}

// nextRange returns the first range in [from, t.end) that lacks what the task provides: a gap between segments, or a segment.
func (t *task) nextRange(from []byte) (start, end []byte, ok bool) {
	if bytes.Compare(from, t.end) >= 0 {
		return nil, nil, false
	}
	for _, g := range t.m.store.Segments(from, t.end) {
		if bytes.Compare(from, g.Start) < 0 && !t.attachOnly {
			return from, g.Start, true
		}
		lacks := len(missing(t.columns, g.Columns)) > 0
		if g.TS <= t.readTS && (lacks && !t.attachOnly || !lacks && !g.Attached) {
			return storage.MaxKey(from, g.Start), storage.MinKey(g.End, t.end), true
		}
		from = g.End
	}
	return from, t.end, bytes.Compare(from, t.end) < 0 && !t.attachOnly
}

// errTooSmall ends a task for a part that has too few rows for a segment.
var errTooSmall = errors.New("too few rows for a columnar segment")

// load builds segments for the part, one at a time, until it is covered or proceed returns false. A part without any segment must
// have rowsMin rows.
func (t *task) load(ctx context.Context, rowsMin int64, proceed func() bool) error {
	if len(t.m.store.Segments(t.start, t.end)) > 0 {
		rowsMin = 0
	}
	for from := t.start; ; rowsMin = 0 {
		start, end, ok := t.nextRange(from)
		if !ok {
			return nil
		}
		var err error
		if from, err = t.loadSegment(ctx, start, end, rowsMin); err != nil || proceed != nil && !proceed() {
			return err
		}
	}
}

func (t *task) loadSegment(ctx context.Context, start, end []byte, rowsMin int64) (next []byte, err error) {
	b, ts, err := t.begin(ctx, start, end)
	if err != nil {
		return nil, err
	}
	defer b.Close()
	snap, err := t.m.host.Rows.Snapshot(ctx, txn.RegionOf(t.context()), storage.ReadOptions{ReplicaRead: true, ReadTS: ts})
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, snap.Close()) }()
	if enough, err := hasRows(snap, start, end, ts, rowsMin); err != nil || !enough {
		return nil, cmp.Or(err, errTooSmall)
	}
	return b.Load(ctx, snap, columnar.LoadOptions{
		Columns: t.columns, Pacer: &t.pacer, Evict: t.readTS != mvcc.TSMax && t.smallBlocks == 0, SmallBlocks: t.smallBlocks,
	})
}

// merge merges the segments that tile [start, end). If they are being scanned, it retains them for older snapshots.
func (t *task) merge(ctx context.Context, start, end []byte, scanned bool) error {
	b, _, err := t.begin(ctx, start, end)
	if err != nil {
		return err
	}
	defer b.Close()
	err = b.Merge(ctx, columnar.MergeOptions{Keep: t.columns, DropInputs: !scanned, Pacer: &t.pacer})
	if errors.Is(err, columnar.ErrBusy) {
		return errMergeBlocked
	}
	return err
}

// errMergeBlocked ends a merge that locks or a concurrent change have prevented. It does not delay the part's other segments.
var errMergeBlocked = errors.New("the columnar segment cannot be merged now")

const (
	// A commit that is in flight blocks the read that starts a build. Later ones commit above its timestamp.
	resolveAttempts = 20
	resolvePause    = 5 * time.Millisecond
)

// retryLocked calls read, and repeats it for a short time while it meets locks.
func (m *Manager) retryLocked(ctx context.Context, read func() error) error {
	err := read()
	for attempt := 1; attempt < resolveAttempts && errors.As(err, new(*mvcc.LockedError)); attempt++ {
		if err = m.host.Sleep(ctx, resolvePause); err == nil {
			err = read()
		}
	}
	return err
}

// begin opens a read of a range, which prevents new transactions from committing at or below its timestamp, and starts a build.
// A client may have made up t.readTS, so the timestamp is never above one that the oracle has allocated.
func (t *task) begin(ctx context.Context, start, end []byte) (b *columnar.Build, ts uint64, err error) {
	t.pacer.release()
	if ts, err = t.m.opts.TS(ctx); err != nil {
		return nil, 0, fmt.Errorf("%w: no timestamp: %w", columnar.ErrBusy, err)
	}
	ts = min(ts, t.readTS)
	var snap storage.Snapshot
	err = t.m.retryLocked(ctx, func() (err error) {
		snap, _, err = t.m.host.Open(ctx, t.context(), start, end, ts)
		return err
	})
	if err != nil { // also while the store is starting
		return nil, 0, fmt.Errorf("%w: cannot read the region: %w", columnar.ErrBusy, err)
	}
	if err = snap.Close(); err == nil {
		b, err = t.m.store.Begin(start, end, ts)
	}
	return b, ts, err
}

// context addresses this store's replica of the part's region, whatever its role.
func (t *task) context() *kvrpcpb.Context {
	return &kvrpcpb.Context{RegionId: t.region, RegionEpoch: t.descriptor.GetRegionEpoch(), ReplicaRead: true}
}

// hasRows reports whether [start, end) has at least n rows at ts.
func hasRows(snap storage.Snapshot, start, end []byte, ts uint64, n int64) (_ bool, err error) {
	if n == 0 {
		return true, nil
	}
	rows, err := mvcc.NewScanner(snap, start, end, mvcc.ReadOptions{TS: ts, Isolation: kvrpcpb.IsolationLevel_RC, KeyOnly: true})
	if err != nil {
		return false, err
	}
	defer func() { err = errors.Join(err, rows.Close()) }()
	var pairs kvbatch.Pairs
	for more := true; more && n > 0; n -= int64(pairs.Len()) {
		pairs.Reset()
		if more, err = rows.NextBatch(&pairs, int(min(n, column.BatchSize))); err != nil {
			return false, err
		}
	}
	return n <= 0, nil
}
