package session

import (
	"context"
	"time"

	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/sql-gateway/exec/program"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// eventTick is how often the server looks for events that are due: their times are whole seconds.
const eventTick = time.Second

// runEvents runs events at their times until ctx ends.
func (s *Server) runEvents(ctx context.Context) {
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
		if s.globals.On("event_scheduler") {
			s.runDue(ctx, since, now)
		}
		since = now
	}
}

// runDue runs the events that were due after since and not after now. Each runs by itself, in the gateway that claims the run first.
func (s *Server) runDue(ctx context.Context, since, now time.Time) {
	for _, r := range s.catalog.Current().Events() {
		if r.Schedule.Status != "ENABLED" {
			continue
		}
		due, ok := r.Schedule.Next(since, zoneOf(r.Schedule.TimeZone))
		if !ok || due.After(now) {
			continue
		}
		claimed, err := s.catalog.ClaimRun(ctx, r, due)
		if err != nil {
			s.log.Warn("cannot run event", "db", r.DB, "event", r.Name, "err", err)
		}
		if !claimed {
			continue
		}
		s.wg.Add(1)
		go func() {
			defer s.wg.Done()
			if err := executor.Guarded(func() error { return s.runEvent(ctx, r, due) }); err != nil && ctx.Err() == nil {
				s.log.Warn("event failed", "db", r.DB, "event", r.Name, "err", err)
			}
		}()
	}
}

// runEvent runs an event as its definer, and drops it if that was its last run.
func (s *Server) runEvent(ctx context.Context, r *schema.Routine, due time.Time) error {
	if _, again := r.Schedule.Next(due, zoneOf(r.Schedule.TimeZone)); !again {
		if err := s.endEvent(ctx, r); err != nil {
			return err
		}
	}
	ses := newSession(s, nil)
	defer ses.Close()
	ses.everything = s.cfg.SkipGrantTables
	ses.vars.Set("time_zone", r.Schedule.TimeZone)
	ses.location = zoneOf(r.Schedule.TimeZone)
	p, err := program.Compile(routineHeader(r), ses.programOptions(&r.Origin))
	if err != nil {
		return err
	}
	return ses.runAs(&r.Origin, r.DB, true, func() error {
		_, err := p.Run(ctx, ses.programHost(ctx, nil, nil), &program.Frame{})
		return err
	})
}

// endEvent removes an event that will not run again, or disables it if it is to be preserved.
func (s *Server) endEvent(ctx context.Context, r *schema.Routine) error {
	if !r.Schedule.Preserve {
		return s.catalog.DropRoutine(ctx, r.Kind, r.DB, r.Name)
	}
	return s.catalog.AlterRoutine(ctx, r, func(now *schema.Routine) {
		done := *now.Schedule
		done.Status = "DISABLED"
		now.Schedule = &done
	})
}
