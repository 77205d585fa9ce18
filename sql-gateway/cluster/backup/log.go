package backup

import (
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

	"github.com/scree-db/scree/codec/tso"
	"github.com/scree-db/scree/internal/files/objectstore"
	"github.com/scree-db/scree/sql-gateway/meta/catalog"
	"github.com/scree-db/scree/storage/kvclient"
)

// LogOptions are those of a log.
type LogOptions struct {
	To         objectstore.Store
	SafePoints SafePoints
	ClusterID  uint64
	Release    string
	// Variables reads the values of SET GLOBAL.
	Variables func(ctx context.Context) (map[string]string, error)
	// Keyspaces is that of full backups.
	Keyspaces func(ctx context.Context) (map[string]uint32, error)
	// Every is how often changes are written.
	Every time.Duration
	// Hold is how long the cluster keeps changes that are not in the log: for so long it can be interrupted.
	Hold time.Duration
	// Once ends the log when it has all that was committed before the call, and the raw keys, which are in no other part of the log.
	Once bool
	// Progress is that of full backups.
	Progress func(pairs, bytes int64)
	// Wrote is told after each time how far the log is, and how many changes it has got since the last one.
	Wrote  func(at uint64, changes int64)
	Logger *slog.Logger
}

// lag is the age of a timestamp before changes are read up to it. Hardly any transaction still holds locks below it by then.
const lag = 100 * time.Millisecond

// retryEvery is how long a log waits after an error.
const retryEvery = 2 * time.Second

// log writes the changes of a cluster to a place. All its state can be read from the place again: another process can continue the log, and
// two at the same time write some changes twice, which a restore ignores.
type log struct {
	*LogOptions
	c         *kvclient.Client
	api       kvrpcpb.APIVersion
	raw       *RawKeys         // the newest ones in the place; nil: there are none
	begun     bool             // with a full backup, which has the raw keys
	written   uint64           // end of the last segment
	at        uint64           // the place has all changes up to here; nothing was committed since written
	visible   *catalog.Visible // tables and indexes of the schema at that timestamp
	variables map[string]string
}

// WriteLog adds all changes of a cluster to a place, as they are committed, until ctx ends. It begins with a full backup if the place has none,
// or none that the log can continue. After it has begun, errors of the cluster and the place are logged, and the call is retried.
func WriteLog(ctx context.Context, c *kvclient.Client, o LogOptions) (err error) {
	l := &log{LogOptions: &o, c: c}
	if l.api, err = c.APIVersion(ctx); err != nil {
		return err
	}
	if l.api == kvrpcpb.APIVersion_V1TTL {
		return errors.New("the cluster has raw keys alone, whose changes cannot be logged: make full backups")
	}
	if err := l.resume(ctx); err != nil {
		return err
	}
	for failed := false; ; {
		begin := time.Now()
		err := l.advance(ctx)
		switch {
		case ctx.Err() != nil:
			return nil
		case o.Once && err == nil:
			return l.copyRawKeys(ctx)
		case o.Once:
			return err
		case isGone(err):
			o.Logger.Error("the log of changes begins anew with a full backup: changes since it was last written are gone", "from", timeOf(l.at), "err", err)
			err = l.begin(ctx)
		}
		if err != nil && !failed {
			o.Logger.Warn("cannot write the log of changes; retrying", "written_up_to", timeOf(l.at), "err", err)
		}
		if failed && err == nil {
			o.Logger.Info("the log of changes goes on", "written_up_to", timeOf(l.at))
		}
		wait := o.Every - time.Since(begin)
		if failed = err != nil; failed {
			wait = retryEvery
		}
		select {
		case <-ctx.Done():
			return nil
		case <-time.After(wait):
		}
	}
}

// isGone reports whether garbage collection has passed what was to be read.
func isGone(err error) bool {
	var old *kvclient.GCTooEarlyError
	return errors.As(err, &old)
}

// resume finds out where the log of the place ends, and has the cluster keep what has been committed since.
func (l *log) resume(ctx context.Context) error {
	c, err := Inspect(ctx, l.To)
	if err != nil {
		return err
	}
	if len(c.Full) > 0 && !c.isOf(l.ClusterID) {
		return fmt.Errorf("%s has backups of another cluster", l.To)
	}
	if whole := c.whole(); len(whole) > 0 {
		l.raw, _ = c.rawAt(&whole[len(whole)-1], latest)
	}
	for _, end := range c.ends() {
		l.written, l.at = c.lastSegment(end), end
		held := l.hold(ctx) // refused for a time that garbage collection has passed
		l.visible, err = catalog.VisibleAt(ctx, catalog.FromClient(l.c), end)
		if !isGone(err) {
			return errors.Join(held, err)
		}
		l.Logger.Warn("the cluster does not have the changes any more that a backup can be continued with", "since", timeOf(end))
	}
	return l.begin(ctx)
}

// barrierID is the same for all logs of a place.
func (l *log) barrierID() string {
	return "backup-log-" + strconv.FormatUint(xxh3.HashString(l.To.String()), 36)
}

// hold keeps garbage collection from what is not in the log.
func (l *log) hold(ctx context.Context) error {
	err := l.SafePoints.SetGCBarrier(ctx, l.barrierID(), l.at, l.Hold)
	if err != nil {
		return fmt.Errorf("keep garbage collection from the changes since %s: %w", timeOf(l.at), err)
	}
	return nil
}

// begin makes a full backup, which the log goes on from.
func (l *log) begin(ctx context.Context) error {
	ts, err := l.c.TS(ctx)
	if err != nil {
		return err
	}
	l.at, l.begun = ts, true
	if err := l.hold(ctx); err != nil {
		return err
	}
	if l.variables, err = l.Variables(ctx); err != nil {
		return err
	}
	if l.visible, err = catalog.VisibleAt(ctx, catalog.FromClient(l.c), ts); err != nil {
		return err
	}
	dir := tso.Time(ts).UTC().Format("full/2006-01-02T150405Z/")
	_, err = Write(ctx, l.c, Options{
		To: objectstore.Below(l.To, dir), SafePoints: l.SafePoints, Keyspaces: l.Keyspaces, Progress: l.Progress, Logger: l.Logger,
		Manifest: Manifest{TS: ts, ClusterID: l.ClusterID, Release: l.Release, Variables: l.variables},
	})
	if err != nil {
		return fmt.Errorf("make the full backup that a log begins with: %w", err)
	}
	l.written = ts
	return nil
}

// advance writes what has been committed since the last time.
func (l *log) advance(ctx context.Context) error {
	to, err := l.c.TS(ctx)
	if err != nil {
		return err
	}
	select {
	case <-ctx.Done():
		return context.Cause(ctx)
	case <-time.After(lag):
	}
	variables, err := l.Variables(ctx)
	if err != nil {
		return err
	}
	w := &window{log: l, to: to, visible: l.visible, changed: !maps.Equal(variables, l.variables)}
	w.head = segmentHead{ClusterID: l.ClusterID, span: span{l.written, to}, Variables: variables}
	err = l.To.Put(ctx, segmentName(w.head.span), func(out io.Writer) error { return w.write(ctx, out) })
	switch {
	case errors.Is(err, errNoPairs):
		err = writeEnd(ctx, l.To, w.head.span)
	case err == nil:
		l.written = to
	}
	if err != nil {
		return err
	}
	l.at, l.visible, l.variables = to, w.visible, variables
	if l.Wrote != nil {
		l.Wrote(to, w.changes)
	}
	return l.hold(ctx)
}

// window writes the segment of a span, unless nothing was committed in it.
type window struct {
	*log
	to      uint64
	visible *catalog.Visible
	head    segmentHead
	changed bool // something else than keys
	out     *segmentWriter
	changes int64
}

func (w *window) write(ctx context.Context, out io.Writer) error {
	var schemas []uint64 // timestamps of its changes
	err := w.c.Changes(ctx, rangesOf(w.api), w.at, w.to, func(rows []*cdcpb.Event_Row) error {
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
		if err := w.appear(ctx, out, ts); err != nil {
			return err
		}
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

func (w *window) addRow(out io.Writer, r *cdcpb.Event_Row) error {
	val := r.Value
	if r.OpType == cdcpb.Event_Row_DELETE {
		val = nil
	} else if val == nil {
		val = []byte{}
	}
	return w.add(out, r.Key, r.CommitTs, val)
}

func (w *window) open(out io.Writer) (err error) {
	w.out, err = newSegmentWriter(out, w.head)
	return err
}

func (w *window) add(out io.Writer, key []byte, ts uint64, val []byte) error {
	if w.out == nil {
		if err := w.open(out); err != nil {
			return err
		}
	}
	w.changes++
	return w.out.add(key, ts, val)
}

// appear writes the tables and indexes that a schema change has published: all their keys as of then, and the changes since. They were filled before,
// out of sight and with earlier timestamps, so that no segment has them.
func (w *window) appear(ctx context.Context, out io.Writer, ts uint64) error {
	now, err := catalog.VisibleAt(ctx, catalog.FromClient(w.c), ts)
	if err != nil {
		return err
	}
	fresh := now.Since(w.visible)
	w.visible = now
	for _, r := range fresh {
		if err := w.add(out, r.Start, ts, nil); err != nil { // whatever was there before is gone
			return err
		}
		if err := w.copyAt(ctx, out, r, ts); err != nil {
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

func (w *window) copyAt(ctx context.Context, out io.Writer, r kvclient.KeyRange, ts uint64) error {
	it := w.c.Snapshot(ts).Scan(ctx, r, false)
	defer it.Close()
	for {
		key, val, ok, err := it.Next()
		if err != nil || !ok {
			return err
		}
		if err := w.add(out, key, ts, val); err != nil {
			return err
		}
	}
}
