package backup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"slices"
	"strconv"
	"time"

	"github.com/pingcap/kvproto/pkg/cdcpb"
	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"github.com/zeebo/xxh3"

	"github.com/scree-db/scree/internal/clock"
	"github.com/scree-db/scree/internal/files/objectstore"
	"github.com/scree-db/scree/sql-gateway/kv/kvutil"
	"github.com/scree-db/scree/sql-gateway/meta/catalog"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/storage/kvclient"
)

// LogOptions configures WriteLog.
type LogOptions struct {
	To         objectstore.Store
	SafePoints SafePoints
	Origin     Origin
	Dispatch   Dispatch // for full backups
	ClusterID  uint64
	Release    string
	// Variables returns the values set with SET GLOBAL.
	Variables func(ctx context.Context) (map[string]string, error)
	// HistoryID returns coordination.HistoryID. A log cannot continue if that changes.
	HistoryID func(ctx context.Context) (string, error)
	// Keyspaces is as in Options.
	Keyspaces func(ctx context.Context) (map[string]uint32, error)
	// Every is the interval at which changes are flushed to To.
	Every time.Duration
	// Hold is the TTL of the GC barrier that protects changes not yet in the log. The log backup can be interrupted for that long
	// without a gap.
	Hold time.Duration
	// Once makes WriteLog return when the log has everything committed before the call. It also copies the raw keys, which log
	// segments do not contain.
	Once bool
	// Progress is as in Options. It covers full backups and raw key copies.
	Progress func(pairs, bytes int64)
	// Wrote, if set, is called after each flush with the log's new checkpoint and the number of changes flushed.
	Wrote  func(at uint64, changes int64)
	Logger *slog.Logger
}

// lag is the delay between getting a timestamp and reading the changes up to it. After it, few transactions still hold locks below
// that timestamp.
const lag = 100 * time.Millisecond

// retryInterval is the delay before a failed flush is retried.
const retryInterval = 2 * time.Second

// logWriter writes the changes of a cluster to a backup location. It is owned by the goroutine that runs WriteLog.
//
// All its state can be rebuilt from the location, so another process can continue the log. Concurrent writers of one cluster
// continue each other's segments. A writer stops with errOtherHistory if its cluster lacks the end of the chain.
type logWriter struct {
	*LogOptions
	c   *kvclient.Client
	api kvrpcpb.APIVersion
	// timeline is that of this writer's links, once the cluster version allows them.
	timeline timeline
	guard    *guard
	// setBarrier protects the changes after a timestamp from garbage collection, and writeFull takes a full backup. announce
	// precedes the publication of each link. A schedule replaces them.
	setBarrier func(ctx context.Context, ts uint64) error
	writeFull  func(context.Context, Options) (*Manifest, error)
	announce   func(context.Context, position) error

	raw        *RawKeys         // newest raw key copy in the location, or nil
	tookFull   bool             // this writer took a full backup, which includes the raw keys
	marker     endMarker        // as last read from the location or written to it
	segmentEnd position         // end of the last segment, or the full backup that the next one continues
	checkpoint uint64           // the log is complete up to here; nothing was committed after segmentEnd
	visible    *catalog.Visible // tables and indexes in the schema at checkpoint
	variables  map[string]string
	historyID  string // of the cluster, as read before the checkpoint
}

// WriteLog runs a log backup: it writes the committed changes of a cluster to o.To until ctx is done. It first takes a full backup
// if the location has none that the log can continue. After startup, it logs errors from the cluster or the location and retries,
// unless o.Once is set or the location continues with another history.
func WriteLog(ctx context.Context, c *kvclient.Client, o LogOptions) error {
	l, err := newLogWriter(ctx, c, &o)
	if err != nil {
		return err
	}
	if err := l.resume(ctx); err != nil {
		return err
	}
	for failed := false; ; {
		begin := time.Now()
		err := l.flush(ctx)
		switch {
		case ctx.Err() != nil:
			return nil
		case o.Once && err == nil:
			return l.copyRawKeys(ctx)
		case errors.Is(err, errDiscontinuity) && (!o.Once || !l.tookFull):
			err = l.restart(ctx, err)
		case isGCTooEarly(err) && !o.Once:
			o.Logger.Error("changes after the log backup checkpoint were garbage collected; restarting with a full backup",
				"from", formatTS(l.checkpoint), "err", err)
			err = l.takeBaseBackup(ctx)
		}
		if err != nil && o.Once || errors.Is(err, errOtherHistory) {
			return err
		}
		if err != nil && !failed {
			o.Logger.Warn("cannot write the log backup; retrying", "written_up_to", formatTS(l.checkpoint), "err", err)
		}
		if failed && err == nil {
			o.Logger.Info("log backup resumed", "written_up_to", formatTS(l.checkpoint))
		}
		wait := o.Every - time.Since(begin)
		if failed = err != nil; failed {
			wait = retryInterval
		}
		if clock.Sleep(ctx, wait) != nil {
			return nil
		}
	}
}

func newLogWriter(ctx context.Context, c *kvclient.Client, o *LogOptions) (_ *logWriter, err error) {
	l := &logWriter{LogOptions: o, c: c, announce: func(context.Context, position) error { return nil }}
	l.guard = &guard{
		ledger: ledger{c}, location: o.To, origin: o.Origin, remedy: "Run scree backup log with an empty location",
		announced: func(context.Context) (uint64, error) { return latest, nil },
	}
	if l.api, err = c.APIVersion(ctx); err != nil {
		return nil, err
	}
	if l.api == kvrpcpb.APIVersion_V1TTL {
		return nil, errors.New("the cluster has only raw keys, which log backup does not support: use full backups")
	}
	l.setBarrier = func(ctx context.Context, ts uint64) error {
		return o.SafePoints.SetGCBarrier(ctx, l.barrierID(), ts, o.Hold)
	}
	l.writeFull = func(ctx context.Context, full Options) (*Manifest, error) { return Write(ctx, c, full) }
	return l, nil
}

// isGCTooEarly reports whether a read failed because its timestamp is below the GC safe point.
func isGCTooEarly(err error) bool {
	return errors.As(err, new(*kvclient.GCTooEarlyError))
}

// resume is resumeFrom for the present contents of the location, which must not belong to another cluster or to a schedule.
func (l *logWriter) resume(ctx context.Context) error {
	c, err := Inspect(ctx, l.To)
	if err != nil {
		return err
	}
	if len(c.Full) > 0 && !c.isFromCluster(l.ClusterID) {
		return fmt.Errorf("%s has backups of another cluster", l.To)
	}
	if c.scheduled {
		return fmt.Errorf("%s is the destination of a backup schedule: choose another location", l.To)
	}
	if err := c.checkKey(ctx); err != nil {
		return err
	}
	return l.resumeFrom(ctx, c)
}

// resumeFrom finds the checkpoint of the log in c and sets the GC barrier there. If there is no checkpoint, if it cannot be
// restored, or if garbage collection has passed it or the history has changed since, resumeFrom takes a full backup.
func (l *logWriter) resumeFrom(ctx context.Context, c *Contents) (err error) {
	if err := l.guard.enforce(ctx, c); err != nil {
		return err
	}
	if l.timeline, err = l.Origin.newTimeline(ctx, logKind); err != nil {
		return err
	}
	l.marker = c.marker
	if end := c.end().ts; end != 0 {
		l.segmentEnd = c.lastSegmentEnd(end)
	}
	if whole := c.wholeCluster(); len(whole) > 0 && len(c.unreadable) == 0 { // otherwise the newest copy may need a replacement
		l.raw, _ = c.rawAt(&whole[len(whole)-1], latest)
	}
	if l.historyID, err = l.HistoryID(ctx); err != nil {
		return err
	}
	if l.historyID != c.marker.historyID && len(c.resumePoints()) > 0 {
		return l.restart(ctx, errHistoryChanged)
	}
	if g, ok := c.gapAfterNewestFull(); ok {
		l.Logger.Error("files of the log backup are missing; restarting with a full backup", "err", c.gapError(g))
		return l.takeBaseBackup(ctx)
	}
	for _, end := range c.resumePoints() {
		if end > c.end().ts { // a full backup, which a copy of the cluster may have taken
			if has, err := l.guard.hasNewestBackup(ctx, c); err != nil {
				return err
			} else if !has {
				break
			}
		}
		barrierErr := l.setGCBarrier(ctx, end) // fails if the GC safe point has passed end
		l.visible, err = catalog.VisibleAt(ctx, catalog.FromClient(l.c), end)
		if err = errors.Join(barrierErr, err); !isGCTooEarly(err) && !errors.Is(err, errHoldPassed) {
			l.segmentEnd, l.checkpoint = c.lastSegmentEnd(end), end
			return err
		}
		l.Logger.Warn("cannot resume the log backup: the changes were released for garbage collection", "since", formatTS(end))
	}
	return l.takeBaseBackup(ctx)
}

// barrierID returns the ID of the GC barrier. All writers to one location use the same ID.
func (l *logWriter) barrierID() string {
	return "backup-log-" + strconv.FormatUint(xxh3.HashString(l.To.String()), 36)
}

// setGCBarrier protects the changes after ts from garbage collection.
func (l *logWriter) setGCBarrier(ctx context.Context, ts uint64) error {
	if err := l.setBarrier(ctx, ts); err != nil {
		return fmt.Errorf("set GC barrier at %s: %w", formatTS(ts), err)
	}
	return nil
}

// takeBaseBackup takes a full backup and restarts the log at its timestamp. If it fails, the checkpoint stays: a later segment
// would otherwise claim changes that it lacks.
func (l *logWriter) takeBaseBackup(ctx context.Context) error {
	if _, err := l.checkEnd(ctx); err != nil {
		return err
	}
	historyID, err := l.HistoryID(ctx)
	if err != nil {
		return err
	}
	ts, err := l.c.TS(ctx)
	if err != nil {
		return err
	}
	if err := l.setGCBarrier(ctx, ts); err != nil {
		return err
	}
	variables, err := l.Variables(ctx)
	if err != nil {
		return err
	}
	visible, err := catalog.VisibleAt(ctx, catalog.FromClient(l.c), ts)
	if err != nil {
		return err
	}
	m, err := l.takeFullBackup(ctx, Manifest{TS: ts, Variables: variables, Previous: new(l.segmentEnd)})
	if err != nil {
		return fmt.Errorf("take the initial full backup for the log: %w", err)
	}
	l.segmentEnd, l.checkpoint, l.tookFull = position{m.Timeline, ts}, ts, true
	l.historyID, l.variables, l.visible = historyID, variables, visible
	return nil
}

// takeFullBackup writes a full backup at m.TS to a new directory. It may run concurrently with the log.
func (l *logWriter) takeFullBackup(ctx context.Context, m Manifest) (*Manifest, error) {
	m.ClusterID, m.Release = l.ClusterID, l.Release
	return l.writeFull(ctx, Options{
		To: objectstore.Below(l.To, l.timeline.inDir(fullDir(m.TS))), SafePoints: l.SafePoints, Origin: l.Origin,
		Keyspaces: l.Keyspaces, Dispatch: l.Dispatch, Progress: l.Progress, Logger: l.Logger, Manifest: m,
	})
}

// flush calls writeChanges, and advances the GC barrier.
func (l *logWriter) flush(ctx context.Context) error {
	changes, err := l.writeChanges(ctx)
	if err != nil {
		return err
	}
	if l.Wrote != nil {
		l.Wrote(l.checkpoint, changes)
	}
	return l.setGCBarrier(ctx, l.checkpoint)
}

// writeChanges writes the changes committed since the checkpoint, advances that, and returns their number. If nothing changed, it
// only updates the end marker.
func (l *logWriter) writeChanges(ctx context.Context) (int64, error) {
	if err := l.catchUp(ctx); err != nil {
		return 0, err
	}
	w, err := l.newSegmentBuilder(ctx)
	if err != nil {
		return 0, err
	}
	next := link{w.head.span, w.head.lineage}
	err = l.To.Put(ctx, segmentName(next), func(out io.Writer) error {
		err := w.write(ctx, out)
		if err = cmp.Or(l.checkHistory(ctx), err); err != nil && !errors.Is(err, errNoPairs) {
			return err
		}
		return cmp.Or(l.prepareToPublish(ctx, next), err)
	})
	switch {
	case errors.Is(err, errNoPairs):
		err = l.writeMarker(ctx, next)
	case err == nil:
		l.segmentEnd = next.end()
	}
	if err != nil {
		return 0, err
	}
	l.checkpoint, l.visible, l.variables = w.to, w.visible, w.head.Variables
	if l.segmentEnd == next.end() {
		err = l.writeMarker(ctx, linkBetween(next.end(), next.end()))
	}
	return w.changes, err
}

// newSegmentBuilder begins a flush of the changes up to now.
func (l *logWriter) newSegmentBuilder(ctx context.Context) (_ *segmentBuilder, err error) {
	w := &segmentBuilder{logWriter: l, visible: l.visible}
	if w.to, err = l.c.TS(ctx); err != nil {
		return nil, err
	}
	if err := clock.Sleep(ctx, lag); err != nil {
		return nil, err
	}
	w.head = segmentHead{ClusterID: l.ClusterID, span: span{l.segmentEnd.ts, w.to}, Marked: true}
	if w.head.Variables, err = l.Variables(ctx); err != nil {
		return nil, err
	}
	if w.head.ClusterVersion, err = clusterVersion(ctx, l.c); err != nil {
		return nil, err
	}
	w.head.lineage = lineage{Timeline: l.timeline, Previous: l.segmentEnd.timeline}
	w.head.Snapshots, err = l.guard.ledger.snapshotsIn(ctx, span{l.checkpoint, w.to})
	w.changed = len(w.head.Snapshots) > 0 || !maps.Equal(w.head.Variables, l.variables)
	return w, err
}

// segmentBuilder writes the segment of one flush.
type segmentBuilder struct {
	*logWriter
	to      uint64
	visible *catalog.Visible
	head    segmentHead
	changed bool            // the header has news: write a segment even without changed keys
	reduced []*schema.Table // definitions from before the schema changes that removed rows or indexes
	out     *segmentWriter
	changes int64
}

// write writes the segment to out. It returns errNoPairs if neither keys nor the header changed.
func (w *segmentBuilder) write(ctx context.Context, out io.Writer) error {
	var schemas []uint64 // commit timestamps of schema changes
	err := w.c.Changes(ctx, txnRanges(w.api), w.checkpoint, w.to, func(rows []*cdcpb.Event_Row) error {
		for _, r := range rows {
			if catalog.IsVersionKey(r.Key) {
				schemas = append(schemas, r.CommitTs)
			}
			if _, _, isData := catalog.DataOf(r.Key); isData && !w.visible.Has(r.Key) {
				continue
			}
			if err := w.addRow(out, r); err != nil {
				return err
			}
		}
		return nil
	})
	if err != nil {
		return err
	}
	slices.Sort(schemas)
	for _, ts := range slices.Compact(schemas) {
		if err := w.addPublished(ctx, out, ts); err != nil {
			return err
		}
	}
	if err := w.checkRetained(ctx); err != nil {
		return err
	}
	if w.out == nil {
		if !w.changed {
			return errNoPairs
		}
		if err := w.open(out); err != nil {
			return err
		}
	}
	return w.out.close()
}

func (w *segmentBuilder) addRow(out io.Writer, r *cdcpb.Event_Row) error {
	val := r.Value
	if r.OpType == cdcpb.Event_Row_DELETE {
		val = nil
	} else if val == nil {
		val = []byte{}
	}
	return w.add(out, r.Key, r.CommitTs, val)
}

func (w *segmentBuilder) open(out io.Writer) (err error) {
	w.out, err = newSegmentWriter(out, w.head)
	return err
}

func (w *segmentBuilder) add(out io.Writer, key []byte, ts uint64, val []byte) error {
	if w.out == nil {
		if err := w.open(out); err != nil {
			return err
		}
	}
	w.changes++
	return w.out.add(key, ts, val)
}

// addPublished writes the tables and indexes that the schema change at ts published: a snapshot of their keys at ts, and their
// later changes. No segment has their earlier keys, because DDL backfilled them with earlier timestamps while they were not yet
// visible.
func (w *segmentBuilder) addPublished(ctx context.Context, out io.Writer, ts uint64) error {
	now, err := w.visible.At(ctx, catalog.FromClient(w.c), ts)
	if err != nil {
		return err
	}
	fresh := now.Since(w.visible)
	w.visible, w.reduced = now, append(w.reduced, w.visible.Reduced(now)...)
	for _, r := range fresh {
		if err := w.add(out, r.Start, ts, nil); err != nil { // prefix tombstone: deletes all earlier versions in r
			return err
		}
		if err := w.addSnapshot(ctx, out, r, ts); err != nil {
			return err
		}
	}
	if len(fresh) == 0 || ts == w.to {
		return nil
	}
	return w.c.Changes(ctx, fresh, ts, w.to, func(rows []*cdcpb.Event_Row) error {
		for _, r := range rows {
			if err := w.addRow(out, r); err != nil {
				return err
			}
		}
		return nil
	})
}

func (w *segmentBuilder) addSnapshot(ctx context.Context, out io.Writer, r kvclient.KeyRange, ts uint64) error {
	it := w.c.Snapshot(ts).Scan(ctx, r, false)
	return kvutil.Each(it, func(key, val []byte) error {
		return w.add(out, key, ts, val)
	})
}
