package admission

import (
	"math"
	"time"
)

// windowTime is the time within which a gateway should finish the commands that it has admitted.
const windowTime = time.Second

// window limits the reservations of a Queue to the amount that has ended in the last windowTime. By Little's law, it grows while
// reservations are shorter than that, and shrinks while they are longer. So a backlog waits in the queue, where a client that
// leaves costs nothing, and not in the stores, where its locks and log entries delay everyone.
//
// The queue's mutex guards it. A nil window admits everything.
type window struct {
	least int // reservations that are always admitted; at least 1

	ended float64 // the sizes of the reservations that have ended, decaying exponentially
	at    time.Time
}

// admits reports whether another reservation may join so many, if all would then have the given size.
func (w *window) admits(others int, size int64) bool {
	return w == nil || others < w.least || float64(size) <= w.decay()
}

func (w *window) noteEnd(size int64) {
	if w != nil {
		w.ended = w.decay() + float64(size)
	}
}

// decay brings ended up to date, and returns it.
func (w *window) decay() float64 {
	now := time.Now()
	w.ended *= math.Exp(-now.Sub(w.at).Seconds() / windowTime.Seconds())
	w.at = now
	return w.ended
}
