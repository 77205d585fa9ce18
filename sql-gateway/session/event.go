package session

import (
	"context"
	"log/slog"
	"time"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/internal/taskgroup"
	"github.com/scree-db/scree/sql-gateway/exec/interpreter"
	"github.com/scree-db/scree/sql-gateway/meta/catalog"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/meta/sysvar"
)

// eventTick is the interval at which the scheduler checks for due events. Event times have a resolution of one second.
const eventTick = time.Second

// newEventAge is how long after the definition of an event the scheduler makes up for its first run.
const newEventAge = 10 * time.Second

// eventScheduler runs the events defined by CREATE EVENT. Every gateway has one.
type eventScheduler struct {
	catalog         *catalog.Catalog
	globals         *sysvar.Globals
	log             *slog.Logger
	tasks           *taskgroup.Group
	newSession      func() *Session
	skipGrantTables bool
}

// run executes events on schedule until ctx ends.
func (e *eventScheduler) run(ctx context.Context) {
	tick := time.NewTicker(eventTick)
	defer tick.Stop()
	since := time.Now()
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
		now := time.Now()
		if e.globals.On("event_scheduler") {
			e.runDue(ctx, since, now)
		}
		since = now
	}
}

// runDue starts the events that became due in the interval (since, now]. Each run gets its own goroutine, on the gateway that
// claims it first.
func (e *eventScheduler) runDue(ctx context.Context, since, now time.Time) {
	for _, r := range e.catalog.Current().Events() {
		if r.Schedule.Status != "ENABLED" {
			continue
		}
		zone := zoneOf(r.Schedule.TimeZone)
		// A run in the second of the event's definition was due before the scheduler could know of it.
		if defined := time.UnixMicro(r.Modified).Truncate(time.Second); since.Sub(defined) < newEventAge {
			if due, ok := r.Schedule.Next(defined.Add(-time.Microsecond), zone); ok && !due.After(since) {
				e.startRun(ctx, r, due)
			}
		}
		if due, ok := r.Schedule.Next(since, zone); ok && !due.After(now) {
			e.startRun(ctx, r, due)
		}
	}
}

// startRun starts the run of an event that is scheduled for due, unless it has been claimed already.
func (e *eventScheduler) startRun(ctx context.Context, r *schema.Routine, due time.Time) {
	claimed, err := e.catalog.ClaimRun(ctx, r, due)
	if err != nil {
		e.log.Warn("cannot run event", "db", r.DB, "event", r.Name, "err", err)
	}
	if !claimed {
		return
	}
	e.tasks.Go(func() {
		if err := executor.Guarded(func() error { return e.runEvent(ctx, r, due) }); err != nil && ctx.Err() == nil {
			e.log.Warn("event failed", "db", r.DB, "event", r.Name, "err", err)
		}
	})
}

// runEvent runs an event with its definer's privileges. If this is the last run, it first drops or disables the event.
func (e *eventScheduler) runEvent(ctx context.Context, r *schema.Routine, due time.Time) error {
	if _, again := r.Schedule.Next(due, zoneOf(r.Schedule.TimeZone)); !again {
		if err := e.endEvent(ctx, r); err != nil {
			return err
		}
	}
	ses := e.newSession()
	defer ses.Close()
	ses.unrestricted = e.skipGrantTables
	ses.vars.Set("time_zone", r.Schedule.TimeZone)
	ses.location = zoneOf(r.Schedule.TimeZone)
	p, err := interpreter.CompileRoutine(r)
	if err != nil {
		return err
	}
	return ses.runAs(&r.Origin, r.DB, true, func() error {
		_, err := interpreter.Run(ctx, p, ses.programHost(ctx, nil, nil), &interpreter.Frame{})
		if err == nil && ses.txn.Underway() {
			return sqlError(mysql.ErrUnknown, "The event ended in an open transaction, which was rolled back")
		}
		return err
	})
}

// endEvent drops an event that will not run again, or disables it if it has ON COMPLETION PRESERVE.
func (e *eventScheduler) endEvent(ctx context.Context, r *schema.Routine) error {
	if !r.Schedule.Preserve {
		return e.catalog.DropRoutine(ctx, r.Kind, r.DB, r.Name)
	}
	return e.catalog.AlterRoutine(ctx, r, func(now *schema.Routine) {
		done := *now.Schedule
		done.Status = "DISABLED"
		now.Schedule = &done
	})
}
