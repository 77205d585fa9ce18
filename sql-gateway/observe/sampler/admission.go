package sampler

import (
	"time"

	"github.com/scree-db/scree/sql-gateway/observe/history"
)

const (
	// queuedMin is for how long an admission queue must have had statements, or have been empty, until that is an event.
	queuedMin = 1500 * time.Millisecond
	// queuedRepeat is the time between two events about a lasting queue.
	queuedRepeat = 30 * time.Second
)

// queueWatch records the periods in which an admission queue has statements.
type queueWatch struct {
	queued   bool
	since    time.Time // when queued last changed
	reported time.Time // the last event about the current period; zero if there is none
}

// observe takes the length of the queue. what completes "The process queues".
func (w *queueWatch) observe(h *history.Recorder, now time.Time, length int, what string) {
	if queued := length > 0; queued != w.queued {
		w.queued, w.since = queued, now
	}
	switch lasted := now.Sub(w.since); {
	case lasted < queuedMin:
	case w.queued && now.Sub(w.reported) >= queuedRepeat:
		w.reported = now
		h.EventEnded(history.Pressure, min(lasted, queuedRepeat), "The process queues %s.", what)
	case !w.queued && !w.reported.IsZero():
		w.reported = time.Time{}
		h.Event(history.Recovery, "The process no longer queues %s.", what)
	}
}
