package admission

import (
	"cmp"
	"slices"
	"time"

	"github.com/scree-db/scree/executor/priority"
)

// Class orders the statements that wait for a slot. Lower classes go first.
type Class uint8

// The classes. Those from high to low are priorities of resource groups.
const (
	// HoldsLocks is the class of a session that others may be waiting for.
	HoldsLocks Class = iota
	high
	medium
	low
	// login is the class of a login. It needs no slot, and only Slots.adjust serves it.
	login
	classes
)

// ClassOf returns the class of a session without locks.
func ClassOf(p priority.Priority) Class { return Class(int(medium) - p.Compare(priority.Medium)) }

// starvationMax is for how long a class is passed over at most. It then gets one slot.
const starvationMax = 100 * time.Millisecond

type waiter struct {
	class      Class
	user       string
	arrival    uint64
	since      time.Time
	granted    chan struct{} // closed when it has a slot
	generation generation    // of that slot
}

// waitList orders waiters by class, and then by arrival.
//
// If clients time out and retry, that order would serve only those that are about to leave, and none would get an answer. In such a
// retry storm, the newest waiter without locks goes first. One that has waited twice as long as any that has left is patient, and
// keeps its turn.
type waitList struct {
	lines    [classes][]*waiter
	served   [classes]time.Time
	arrivals uint64
	left     [stormWaiters]departure // newest first
}

// Clients are in a retry storm while stormWaiters leave within stormPeriod.
const stormWaiters, stormPeriod = 8, time.Second

// departure is a client that has given up waiting.
type departure struct {
	user   string
	at     time.Time
	waited time.Duration
}

func (l *waitList) noteDeparture(user string, since, now time.Time) {
	copy(l.left[1:], l.left[:])
	l.left[0] = departure{user, now, now.Sub(since)}
}

func (l *waitList) inStorm(now time.Time) bool {
	return now.Sub(l.left[stormWaiters-1].at) < stormPeriod
}

// storms reports whether clients of user take part in a retry storm.
func (l *waitList) storms(user string, now time.Time) bool {
	return l.inStorm(now) && slices.ContainsFunc(l.left[:], func(d departure) bool { return d.user == user })
}

// isPatient reports whether a waiter has outlasted the timeouts of the clients that leave.
func (l *waitList) isPatient(w *waiter, now time.Time) bool {
	return !slices.ContainsFunc(l.left[:], func(d departure) bool { return now.Sub(w.since) < 2*d.waited })
}

func (l *waitList) add(class Class, user string, now time.Time) *waiter {
	l.arrivals++
	w := &waiter{class: class, user: user, arrival: l.arrivals, since: now, granted: make(chan struct{})}
	l.lines[class] = append(l.lines[class], w)
	return w
}

// pop removes the next statement. There must be one.
func (l *waitList) pop(now time.Time) *waiter {
	next := classes
	for class := range login {
		line := l.lines[class]
		if len(line) > 0 && (next == classes || min(now.Sub(l.served[class]), now.Sub(line[0].since)) > starvationMax) {
			next = class
		}
	}
	line, at := l.lines[next], 0
	if next != HoldsLocks && l.inStorm(now) && !l.isPatient(line[0], now) {
		at = len(line) - 1
	}
	l.served[next] = now
	return l.removeAt(next, at)
}

// abandon removes a waiter that has given up. It returns false if pop has removed it before.
func (l *waitList) abandon(w *waiter, now time.Time) bool {
	at, found := slices.BinarySearchFunc(l.lines[w.class], w, func(a, b *waiter) int { return cmp.Compare(a.arrival, b.arrival) })
	if found {
		l.removeAt(w.class, at)
	}
	if found && w.class != login {
		l.noteDeparture(w.user, w.since, now)
	}
	return found
}

func (l *waitList) removeAt(class Class, at int) *waiter {
	line := l.lines[class]
	w := line[at]
	if at == 0 {
		line[0], l.lines[class] = nil, line[1:]
	} else {
		l.lines[class] = slices.Delete(line, at, at+1)
	}
	return w
}
