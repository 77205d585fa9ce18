package waits

import (
	"math/bits"
	"slices"
	"sync"
	"time"
)

// Account measures one statement at a time. It is safe for concurrent use.
//
// Each instant since Begin is charged to exactly one state, so the times add up to the elapsed time, however many goroutines work
// for the statement. A span that outlives its statement does not affect the next one.
type Account struct {
	// Clock returns the monotonic time since any fixed instant. It must be set before the first use.
	Clock func() time.Duration
	// OnBlocked, if set before the first use, brackets the periods with an open span of blockedStates, or a request that is
	// confirmed to be queued. It must not use the account.
	OnBlocked func(blocked bool)

	mu        sync.Mutex // guards the fields below
	statement uint32     // counts the calls of Begin
	open      [States]int32
	openSet   uint16        // bit s is set if open[s] > 0
	blocked   bool          // as OnBlocked was last told
	charged   time.Duration // times covers the statement up to this instant
	times     Times
	stores    []uint64 // of the requests in flight, oldest first
	lock      Lock     // of the latest span from EnterLock

	// A request for a lock looks like any other until the store says that it waits. These fields describe the latest period in
	// which Store spans were open without a gap.
	period     uint32
	periodTime time.Duration // the part of times[Store] that lies in the period
	queued     bool          // see ConfirmQueued
}

// Lock is a row lock of another transaction.
type Lock struct {
	Key    []byte
	Holder uint64 // start timestamp
}

// Begin starts a statement at the given reading of Clock.
func (a *Account) Begin(now time.Duration) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.statement++
	a.open, a.times, a.charged = [States]int32{}, Times{}, now
	a.stores, a.lock, a.periodTime, a.queued = a.stores[:0], Lock{}, 0, false
	a.setOpen(0)
}

// Times returns the statement's times so far.
func (a *Account) Times() Times {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.charge()
	return a.times
}

// Activity describes a statement at an instant.
type Activity struct {
	State  State
	Stores []uint64 // of the requests in flight, oldest first
	Lock   Lock     // set during a span from EnterLock
	period uint32
}

// Activity returns the current activity.
func (a *Account) Activity() Activity {
	a.mu.Lock()
	defer a.mu.Unlock()
	now := Activity{State: a.state(), Stores: slices.Clone(a.stores), period: a.period}
	if a.open[RowLock] > 0 {
		now.Lock = a.lock
	}
	return now
}

// ConfirmQueued records that a request that was in flight during seen waits for a row lock. Unlike QueuedFor, it also covers a
// request that never gets a response. It does nothing if the requests have ended.
func (a *Account) ConfirmQueued(seen Activity) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.period == seen.period && a.open[Store] > 0 {
		a.queued = true
		a.setOpen(a.openSet)
	}
}

// Enter opens a span. a may be nil.
func (a *Account) Enter(s State) Span { return a.enter(s, 0) }

func (a *Account) enter(s State, store uint64) Span {
	if a == nil {
		return Span{}
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	if s > a.greatestOpen() {
		a.charge()
	}
	if s == Store && a.open[s] == 0 {
		a.period++
		a.periodTime = 0
	}
	a.open[s]++
	a.setOpen(a.openSet | 1<<s)
	if store != 0 {
		a.stores = append(a.stores, store)
	}
	return Span{account: a, store: store, statement: a.statement, state: s}
}

// Span is a period in which a goroutine is in a state. The zero value is valid.
type Span struct {
	account   *Account
	store     uint64
	statement uint32
	state     State
}

// Leave ends the span. It must be called once.
func (s Span) Leave() {
	a := s.account
	if a == nil {
		return
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.statement != s.statement {
		return
	}
	if i := slices.Index(a.stores, s.store); i >= 0 {
		a.stores = slices.Delete(a.stores, i, i+1)
	}
	if a.open[s.state]--; a.open[s.state] > 0 {
		return
	}
	if s.state == a.greatestOpen() {
		a.charge()
	}
	a.queued = a.queued && s.state != Store
	a.setOpen(a.openSet &^ (1 << s.state))
}

// blockedStates are those whose end depends on a client or on another statement.
const blockedStates = 1<<Client | 1<<Admission | 1<<MetadataLock | 1<<RowLock

func (a *Account) setOpen(set uint16) {
	if blocked := set&blockedStates != 0 || a.queued; blocked != a.blocked && a.OnBlocked != nil {
		a.blocked = blocked
		a.OnBlocked(blocked)
	}
	a.openSet = set
}

func (a *Account) greatestOpen() State { return State(bits.Len16(a.openSet >> 1)) }

func (a *Account) state() State {
	s := a.greatestOpen()
	if (s == Store || s == Commit) && a.queued {
		return RowLock
	}
	return s
}

// charge adds the time since the last call to the current state.
func (a *Account) charge() {
	now, s := a.Clock(), a.state()
	a.times[s] += now - a.charged
	if s == Store {
		a.periodTime += now - a.charged
	}
	a.charged = now
}
