package jobs

import (
	"context"
	"time"

	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/internal/clock"
	"github.com/scree-db/scree/internal/clusterclock"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/meta/sysvar"
	"github.com/scree-db/scree/sql-gateway/replication/changes"
	"github.com/scree-db/scree/sql-gateway/session"
)

// eventTick is the interval at which the scheduler checks for due events. Event times have a resolution of one second.
const eventTick = time.Second

// newEventAge is how long after the definition of an event the scheduler makes up for its first run.
const newEventAge = 10 * time.Second

// runEvents executes events on schedule until ctx ends.
func (j *Jobs) runEvents(ctx context.Context) {
	since := j.g.Clock.Now()
	clock.Every(ctx, eventTick, func() {
		now := j.g.Clock.Now()
		// Events can delete by NOW(), so a majority must have reached that time.
		confirmed := now.Sub(j.g.Clock.Reached()) <= clusterclock.MaxOffset
		if j.g.Globals.On("event_scheduler") && confirmed && !abstains(j.g) {
			RunDueEvents(ctx, j.g, since, now)
		}
		since = now
	})
}

// RunDueEvents starts the events that became due in the interval (since, now]. Each run gets its own goroutine, on the gateway
// that claims it first. As in MySQL, none runs under super_read_only.
func RunDueEvents(ctx context.Context, g *session.Gateway, since, now time.Time) {
	if g.ReadOnly() {
		return
	}
	for _, r := range g.Catalog.Current().Events() {
		if r.Schedule.Status != "ENABLED" {
			continue
		}
		zone := sysvar.ZoneOrSystem(r.Schedule.TimeZone)
		// A run in the second of the event's definition was due before the scheduler could know of it.
		if defined := time.UnixMicro(r.Modified).Truncate(time.Second); since.Sub(defined) < newEventAge {
			if due, ok := r.Schedule.Next(defined.Add(-time.Microsecond), zone); ok && !due.After(since) {
				startRun(ctx, g, r, due)
			}
		}
		if due, ok := r.Schedule.Next(since, zone); ok && !due.After(now) {
			startRun(ctx, g, r, due)
		}
	}
}

// startRun starts the run of an event that is scheduled for due, unless it has been claimed already.
func startRun(ctx context.Context, g *session.Gateway, r *schema.Routine, due time.Time) {
	claimed, err := g.Catalog.ClaimRun(ctx, r, due)
	if err != nil {
		g.Log.Warn("cannot run event", "db", r.DB, "event", r.Name, "err", err)
	}
	if !claimed {
		return
	}
	running, end := g.Connections.BeginEvent(ctx, g.Peers.Member.Number(), r, g.Clock.Now())
	g.Tasks.Go(func() {
		defer end()
		if err := executor.Guarded(func() error { return runEvent(running, g, r, due) }); err != nil && ctx.Err() == nil {
			g.Log.Warn("event failed", "db", r.DB, "event", r.Name, "err", err)
		}
	})
}

// runEvent runs an event with its definer's privileges. If this is the last run, it first drops or disables the event.
func runEvent(ctx context.Context, g *session.Gateway, r *schema.Routine, due time.Time) error {
	if _, again := r.Schedule.Next(due, sysvar.ZoneOrSystem(r.Schedule.TimeZone)); !again {
		if err := endEvent(ctx, g, r); err != nil {
			return err
		}
	}
	ses := g.NewInternal()
	defer ses.Close()
	ses.Configure(map[string]string{"time_zone": r.Schedule.TimeZone}, nil)
	return ses.RunEvent(ctx, r)
}

// endEvent drops an event that will not run again, or disables it if it has ON COMPLETION PRESERVE. Replicas do not run the event,
// so they learn of that from the binary log.
func endEvent(ctx context.Context, g *session.Gateway, r *schema.Routine) error {
	ctx = changes.WithChange(ctx, &changes.SchemaChange{Statement: &changes.Statement{DB: r.DB}})
	if !r.Schedule.Preserve {
		return g.Catalog.DropRoutine(ctx, r.Kind, r.DB, r.Name)
	}
	return g.Catalog.AlterRoutine(ctx, r, func(now *schema.Routine) {
		done := *now.Schedule
		done.Status = "DISABLED"
		now.Schedule = &done
	})
}
