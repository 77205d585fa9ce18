package backup

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/scree-db/scree/codec/tso"
	"github.com/scree-db/scree/internal/clock"
	"github.com/scree-db/scree/internal/files/objectstore"
	"github.com/scree-db/scree/sql-gateway/cluster/coordination"
	"github.com/scree-db/scree/storage/kvclient"
)

// owner runs one revision of a schedule while this gateway has its lease. One goroutine writes the log, and another takes the full
// backups and deletes what has expired.
//
// A former owner may resume after a stall, and write to the location beside its successor. That does no harm:
//
//   - Its segments and full backups are correct, and have their own names. A restore follows one chain.
//   - It may replace the end marker with an older one, so a successor resumes from Progress.LogEnd.
//   - It moves the GC barrier only after a fenced write of the record (update), so only to where its successor could resume too.
//   - It deletes only what had expired before a fenced write, so under the retention that was then in force.
//
// The owner in a copy of the cluster has a lease of its own. The guard stops it before it writes or deletes anything.
//
// No GC barrier outlives its timestamp by more than Schedule.Hold, however often the schedule is retried.
type owner struct {
	g          *Gateway
	background func(*Options) (end func())
	election   *coordination.Election[Schedule]
	schedule   *Schedule // as at the start of the term
	log        *slog.Logger

	// These are set before the two goroutines start.
	location objectstore.Store
	guard    *guard
	claim    claim
	resumed  uint64 // timestamp from which this owner writes the log

	// These belong to the goroutine of the log.
	barrier uint64 // timestamp of the GC barrier
	flushed bool   // a flush has succeeded

	// taken belongs to the other goroutine. It is the timestamp of the full backup that the next listing must have, or zero.
	taken uint64
}

// resignTimeout bounds the time for giving up the lease.
const resignTimeout = 2 * time.Second

// serve runs the schedule until ctx is done, the lease is lost or the log fails, and reports the last of these. It then resigns.
func (o *owner) serve(ctx context.Context) (failed bool) {
	o.log.Info("running backup schedule")
	stop := o.election.KeepAlive(ctx, func(err error) { o.log.Warn("cannot renew the lease of a backup schedule", "err", err) })
	err := o.run(ctx)
	stop()
	if failed = !endsTerm(ctx, err); failed {
		o.report(ctx, err, func(p *Progress) *string { return &p.LogError })
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), resignTimeout)
	defer cancel()
	if err := o.resign(ctx); err != nil {
		o.log.Debug("lease of a backup schedule not released; it will expire", "err", err)
	}
	return failed
}

// endsTerm reports whether err is the regular end of a term rather than a failure.
func endsTerm(ctx context.Context, err error) bool {
	return ctx.Err() != nil || errors.Is(err, coordination.ErrNotLeader)
}

// resign ends the lease. If the schedule has been dropped, it deletes the GC barrier, which it may have set again since.
func (o *owner) resign(ctx context.Context) error {
	if err := o.election.Resign(ctx); err != nil {
		return err
	}
	if stored, err := o.g.findSchedule(ctx, o.schedule.Name); err != nil || stored != nil {
		return err
	}
	return o.g.SafePoints.DeleteGCBarrier(ctx, barrierOf(o.schedule.Name))
}

// update changes the progress in the record. It fails with coordination.ErrNotLeader if the lease or the definition has changed.
func (o *owner) update(ctx context.Context, change func(*Progress)) (*Schedule, error) {
	return o.election.Update(ctx, func(_ *kvclient.Txn, stored *Schedule) (*Schedule, error) {
		if stored.Revision != o.schedule.Revision {
			return nil, coordination.ErrNotLeader
		}
		next := *stored
		change(&next.Progress)
		return &next, nil
	})
}

// errorBytesMax bounds the text of an error in the record.
const errorBytesMax = 2000

// report logs a failure, and stores it in a field of the record.
func (o *owner) report(ctx context.Context, failure error, field func(*Progress) *string) {
	o.log.Warn("scheduled backup failed; retrying", "err", failure)
	text := fmt.Sprintf("gateway %s: %.*s", o.election.ID, errorBytesMax, failure)
	if _, err := o.update(ctx, func(p *Progress) { *field(p) = text }); err != nil && !endsTerm(ctx, err) {
		o.log.Warn("cannot record the failure of a scheduled backup", "err", err)
	}
}

// open opens the location, and returns the writer of its log.
func (o *owner) open(ctx context.Context) (l *logWriter, err error) {
	if o.location, err = o.g.openDestination(o.schedule); err != nil {
		return nil, err
	}
	if o.claim, _, err = readClaim(ctx, o.location, o.schedule); err != nil {
		return nil, err
	}
	o.guard = o.g.newGuard(o.location, o.schedule.Name)
	l, err = newLogWriter(ctx, o.g.Client, &LogOptions{
		To: o.location, SafePoints: o.g.SafePoints, Dispatch: o.g.dispatch(o.location), ClusterID: o.g.ClusterID,
		Release: o.g.Release, Origin: o.g.Origin, Keyspaces: o.g.Keyspaces, Logger: o.log,
		Variables: func(ctx context.Context) (map[string]string, error) { return coordination.Variables(ctx, o.g.Etcd) },
		HistoryID: func(ctx context.Context) (string, error) { return coordination.HistoryID(ctx, o.g.Etcd) },
	})
	if err != nil {
		return nil, err
	}
	l.guard, l.setBarrier, l.writeFull, l.announce = o.guard, o.setBarrier, o.writeFull, o.announce
	return l, nil
}

func (o *owner) run(ctx context.Context) error {
	l, err := o.open(ctx)
	if err != nil {
		return err
	}
	own, expired, err := o.inspect(ctx)
	if err != nil {
		return err
	}
	// A full location needs the deletions before it accepts a write. maintain repeats and reports those that fail.
	failure := o.makeRoom(ctx, own, expired)
	if err := l.resumeFrom(ctx, own.Contents); err != nil {
		return errors.Join(err, failure)
	}
	o.resumed = l.checkpoint
	g, ctx := errgroup.WithContext(ctx)
	g.Go(func() error { return o.writeLog(ctx, l) })
	g.Go(func() error { return o.takeFullBackups(ctx, l) })
	return g.Wait()
}

// errHoldPassed means that a schedule has held back garbage collection for as long as it may.
var errHoldPassed = errors.New("the schedule's HOLD has passed")

// holdLeft returns for how long the schedule may still protect the timestamp ts from garbage collection.
func (o *owner) holdLeft(ctx context.Context, ts uint64) (time.Duration, error) {
	now, err := o.g.Client.TS(ctx)
	if err != nil {
		return 0, err
	}
	left := o.schedule.Hold - tso.Time(now).Sub(tso.Time(ts))
	if left < time.Second { // the resolution of a barrier's TTL
		return 0, fmt.Errorf("%w since %s", errHoldPassed, formatTS(ts))
	}
	return left, nil
}

// withinHold runs f, which reads at or after the timestamp ts, for as long as ts may be protected.
func (o *owner) withinHold(ctx context.Context, ts uint64, f func(context.Context) error) error {
	left, err := o.holdLeft(ctx, ts)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeoutCause(ctx, left, errHoldPassed)
	defer cancel()
	if err = f(ctx); err != nil && !errors.Is(err, errHoldPassed) {
		return errors.Join(err, context.Cause(ctx))
	}
	return err
}

// setBarrier implements logWriter.setBarrier.
func (o *owner) setBarrier(ctx context.Context, ts uint64) error {
	left, err := o.holdLeft(ctx, ts)
	if err != nil {
		return err
	}
	if _, err := o.update(ctx, func(*Progress) {}); err != nil {
		return err
	}
	return o.moveBarrier(ctx, ts, left)
}

func (o *owner) moveBarrier(ctx context.Context, ts uint64, ttl time.Duration) error {
	err := o.g.SafePoints.SetGCBarrier(ctx, barrierOf(o.schedule.Name), ts, ttl)
	if err == nil {
		o.barrier = ts
	}
	return err
}

// writeFull implements logWriter.writeFull.
func (o *owner) writeFull(ctx context.Context, options Options) (m *Manifest, err error) {
	options.Manifest.Scheduled = true
	if limit := o.schedule.RateLimit; limit > 0 {
		options.To = objectstore.Limited(options.To, limit)
	}
	defer o.background(&options)()
	err = o.withinHold(ctx, options.Manifest.TS, func(ctx context.Context) (err error) {
		m, err = Write(ctx, o.g.Client, options)
		return err
	})
	return m, err
}

// announce implements logWriter.announce. It fences a former owner.
func (o *owner) announce(ctx context.Context, end position) error {
	_, err := o.update(ctx, func(p *Progress) {
		if end.timeline == "" {
			p.Announced = max(p.Announced, end.ts)
		}
	})
	return err
}

// flushAttempts is the number of failed flushes in a row after which the owner resigns: another gateway may do better.
const flushAttempts = 10

func (o *owner) writeLog(ctx context.Context, l *logWriter) error {
	for failures := 0; ; {
		next := time.After(o.schedule.LogEvery)
		switch err := o.flush(ctx, l); {
		case err == nil:
			failures, o.flushed = 0, true
		case errors.Is(err, errDiscontinuity): // the next term continues from this flush, and records the new earliest time
			if failure := l.restart(ctx, err); failure != nil {
				return errors.Join(err, failure)
			}
			return errors.Join(err, o.flush(ctx, l))
		case endsTerm(ctx, err), isGCTooEarly(err), errors.Is(err, errHoldPassed), errors.Is(err, errOtherHistory),
			failures+1 == flushAttempts:
			return err
		default:
			o.report(ctx, err, func(p *Progress) *string { return &p.LogError })
			failures, next = failures+1, time.After(retryInterval)
		}
		select {
		case <-next:
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

// flush writes the changes since the checkpoint, records that, and then advances the GC barrier.
func (o *owner) flush(ctx context.Context, l *logWriter) error {
	err := o.withinHold(ctx, o.barrier, func(ctx context.Context) error {
		claimed, lost, err := readClaim(ctx, o.location, o.schedule)
		if err != nil {
			return err
		}
		if _, err := l.writeChanges(ctx); err != nil || !lost {
			return err
		}
		return claimed.write(ctx, o.location) // the flush has shown that the location is still this owner's
	})
	if err != nil {
		return err
	}
	_, err = o.update(ctx, func(p *Progress) { p.LogEnd, p.LogLineage, p.LogError = l.marker.span, l.marker.lineage, "" })
	if err != nil {
		return err
	}
	left, err := o.holdLeft(ctx, l.checkpoint)
	if err != nil {
		return err
	}
	return o.moveBarrier(ctx, l.checkpoint, left)
}

const (
	// inspectEvery is how often the owner lists the location if no full backup is due.
	inspectEvery = time.Hour
	// A failed full backup is repeated after a pause that doubles between these bounds.
	fullPauseMin = 5 * time.Second
	fullPauseMax = 10 * time.Minute
)

// errLogBroken ends a term. The next one restarts the log with a full backup.
var errLogBroken = errors.New("the newest state cannot be restored, because files are missing")

// takeFullBackups takes the full backups when they are due, and applies the retention. It uses only the immutable fields of l.
func (o *owner) takeFullBackups(ctx context.Context, l *logWriter) error {
	for pause := fullPauseMin; ; {
		wait, err := o.maintain(ctx, l)
		switch {
		case err == nil:
			pause = fullPauseMin
		case endsTerm(ctx, err), errors.Is(err, errLogBroken), errors.Is(err, errOtherHistory):
			return err
		default:
			o.report(ctx, err, func(p *Progress) *string { return &p.FullError })
			wait, pause = pause, min(2*pause, fullPauseMax)
		}
		if err := clock.Sleep(ctx, wait); err != nil {
			return err
		}
	}
}

// maintain deletes what has expired, and takes a full backup if one is due. It returns the time until its next call.
func (o *owner) maintain(ctx context.Context, l *logWriter) (wait time.Duration, err error) {
	own, expired, err := o.inspect(ctx)
	if err != nil {
		return 0, err
	}
	if _, broken := own.gapAfterNewestFull(); broken || len(own.wholeCluster()) == 0 {
		return 0, errLogBroken
	}
	own.logDamage(o.log)
	stored, err := o.update(ctx, func(p *Progress) { p.Earliest, p.LastFull = own.earliest(o.resumed), own.lastFull() })
	if err != nil {
		return 0, err
	}
	if taken := o.taken; taken > stored.LastFull {
		o.taken = 0
		return 0, fmt.Errorf("%s does not list all files of the full backup of %s", o.location, formatTS(taken))
	}
	failure := deleteExpired(ctx, o.location, expired) // a location that forbids deletions still gets its backups
	now, err := o.g.Client.TS(ctx)
	if err != nil {
		return 0, err
	}
	if due := stored.NextFull(); due > now {
		wait = min(tso.Time(due).Sub(tso.Time(now)), inspectEvery)
	} else if err := o.takeFullBackup(ctx, l, now); err != nil {
		return 0, errors.Join(err, failure)
	}
	if failure != nil {
		return 0, failure
	}
	_, err = o.update(ctx, func(p *Progress) { p.FullError = "" })
	return wait, err
}

func (o *owner) takeFullBackup(ctx context.Context, l *logWriter, ts uint64) error {
	variables, err := l.Variables(ctx)
	if err != nil {
		return err
	}
	if _, err := l.takeFullBackup(ctx, Manifest{TS: ts, Variables: variables}); err != nil {
		return fmt.Errorf("take a full backup: %w", err)
	}
	o.taken = ts
	return nil
}

// inspect returns the expired objects, and what the location has without them. It fails with errOtherHistory unless the cluster has
// the end of the chain.
func (o *owner) inspect(ctx context.Context) (own *ownContents, expired []string, err error) {
	now, err := o.g.Client.TS(ctx)
	if err != nil {
		return nil, nil, err
	}
	if _, _, err := readClaim(ctx, o.location, o.schedule); err != nil {
		return nil, nil, err
	}
	stored, err := o.update(ctx, func(*Progress) {})
	if err != nil {
		return nil, nil, err
	}
	if own, err = inspectOwn(ctx, o.location, o.claim, stored.endMarker()); err != nil {
		return nil, nil, err
	}
	if err := o.guard.enforce(ctx, own.Contents); err != nil {
		return nil, nil, err
	}
	horizon, err := o.g.Jumps.DiscountTS(ctx, tso.Sub(now, o.schedule.Retention))
	if err != nil {
		return nil, nil, err
	}
	return own, own.expire(horizon), nil
}

// makeRoom deletes the results of inspect before the log has resumed. It first records that their times are no longer
// restorable.
func (o *owner) makeRoom(ctx context.Context, own *ownContents, expired []string) error {
	if len(expired) == 0 {
		return nil
	}
	if _, err := o.update(ctx, func(p *Progress) { p.Earliest = max(p.Earliest, own.Full[0].TS) }); err != nil {
		return err
	}
	return deleteExpired(ctx, o.location, expired)
}
