package connections

import (
	"context"
	"strings"
	"time"

	"github.com/scree-db/scree/internal/overload"
	"github.com/scree-db/scree/sql-gateway/meta/infoschema"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// eventRun is a running event. It is the context of that run, too.
type eventRun struct {
	context.Context
	cancel context.CancelCauseFunc
	row    infoschema.Process
	work   overload.Work
}

// Value implements context.Context.
func (e *eventRun) Value(key any) any {
	if _, ok := key.(overload.WorkKey); ok {
		return &e.work
	}
	return e.Context.Value(key)
}

// BeginEvent lists a run of an event at a gateway, until end is called. As in MySQL, its command is Connect. KILL ends the context
// that it returns.
func (r *Registry) BeginEvent(
	ctx context.Context, gateway uint32, event *schema.Routine, now time.Time,
) (_ context.Context, end func()) {
	run := new(eventRun)
	run.Context, run.cancel = context.WithCancelCause(ctx)
	r.mu.Lock()
	defer r.mu.Unlock()
	id, at := r.newID(gateway), strings.LastIndexByte(event.Definer, '@')
	r.events[id] = run
	run.row = infoschema.Process{
		ID: id, User: event.Definer[:max(at, 0)], Host: event.Definer[at+1:], DB: event.DB,
		Command: "Connect", State: schema.RunningEventState + event.Name, Since: now,
	}
	return run, func() {
		run.cancel(nil)
		r.mu.Lock()
		defer r.mu.Unlock()
		delete(r.events, id)
	}
}

// Events returns the rows of the process list for the running events whose definer passes a filter.
func (r *Registry) Events(include func(user string) bool) (list []infoschema.Process) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, run := range r.events {
		if include(run.row.User) {
			list = append(list, run.row)
		}
	}
	return list
}

// killEvent is Kill for an id that belongs to no connection.
func (r *Registry) killEvent(id uint64, owner string) error {
	r.mu.Lock()
	run := r.events[id]
	r.mu.Unlock()
	if run == nil {
		return NoSuchThread(id)
	}
	if err := CheckKillOwner(id, run.row.User, owner); err != nil {
		return err
	}
	run.cancel(sqlerr.ErrKilled)
	return nil
}
