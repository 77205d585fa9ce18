package admission

import "time"

// Clients are in a retry storm while stormWaiters leave within stormPeriod.
const stormWaiters, stormPeriod = 8, time.Second

// departures has the last clients that gave up waiting, newest first.
type departures [stormWaiters]departure

type departure struct {
	at     time.Time
	waited time.Duration
}

func (d *departures) add(newest departure) {
	copy(d[1:], d[:])
	d[0] = newest
}

func (d *departures) inStorm(now time.Time) bool { return now.Sub(d[stormWaiters-1].at) < stormPeriod }
