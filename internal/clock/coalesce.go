package clock

import (
	"sync"
	"time"
)

// Timer coalescing. Waking an idle process costs more CPU time than most periodic tasks do, so their deadlines share a grid.

const grid = 50 * time.Millisecond

// Coalesce returns a duration that differs from d by at most 25 ms and ends on the grid. Durations below 100 ms are unchanged.
// It is for the pauses of periodic tasks, and not for a wait that must last its full time.
func Coalesce(d time.Duration) time.Duration {
	if d < 2*grid {
		return d
	}
	end := time.Now().Round(0).Add(d)
	return d + end.Round(grid).Sub(end)
}

// Ticker is a time.Ticker whose first interval is coalesced. All its ticks are then on the grid, if the interval is a multiple of
// 50 ms. It drops ticks for a slow reader, and does not catch up after a pause. Its owner must stop it.
type Ticker struct {
	C <-chan time.Time

	mu    sync.Mutex
	timer *time.Timer // nil once stopped
}

// NewTicker starts a ticker. The interval must be positive.
func NewTicker(interval time.Duration) *Ticker {
	if interval <= 0 {
		panic("clock: non-positive interval for NewTicker")
	}
	ticks, due := make(chan time.Time, 1), time.Now().Add(Coalesce(interval))
	t := &Ticker{C: ticks}
	t.mu.Lock()
	defer t.mu.Unlock()
	t.timer = time.AfterFunc(time.Until(due), func() {
		t.mu.Lock()
		defer t.mu.Unlock()
		if t.timer == nil {
			return
		}
		now := time.Now()
		select {
		case ticks <- now:
		default:
		}
		due = due.Add((now.Sub(due)/interval + 1) * interval)
		t.timer.Reset(time.Until(due))
	})
	return t
}

// Stop ends the ticks. One may still be in the channel.
func (t *Ticker) Stop() {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.timer != nil {
		t.timer.Stop()
		t.timer = nil
	}
}
