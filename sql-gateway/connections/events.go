package connections

import (
	"strings"
	"time"

	"github.com/scree-db/scree/sql-gateway/meta/infoschema"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// BeginEvent lists a run of an event at a gateway, until end is called. As in MySQL, its command is Connect.
func (r *Registry) BeginEvent(gateway uint32, event *schema.Routine, now time.Time) (end func()) {
	r.mu.Lock()
	defer r.mu.Unlock()
	id, at := r.newID(gateway), strings.LastIndexByte(event.Definer, '@')
	r.events[id] = infoschema.Process{
		ID: id, User: event.Definer[:max(at, 0)], Host: event.Definer[at+1:], DB: event.DB,
		Command: "Connect", State: schema.RunningEventState + event.Name, Since: now,
	}
	return func() {
		r.mu.Lock()
		defer r.mu.Unlock()
		delete(r.events, id)
	}
}

// Events returns the rows of the process list for the running events whose definer passes a filter.
func (r *Registry) Events(include func(user string) bool) (list []infoschema.Process) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, p := range r.events {
		if include(p.User) {
			list = append(list, p)
		}
	}
	return list
}
