package admission

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/scree-db/scree/internal/invariants"
	"github.com/scree-db/scree/internal/overload"
	"github.com/scree-db/scree/internal/waits"
)

const (
	// The limit stays between these numbers of slots for each core. The greater one protects the stores.
	slotsPerCoreMin, slotsPerCoreMax = 8, 128
	// delayTarget is the scheduling delay above which the limit falls. It is well below what raft and leases tolerate.
	delayTarget = 25 * time.Millisecond
	// The pauses between two measurements while statements wait, and while none does.
	busyInterval, calmInterval = 2 * time.Millisecond, 20 * time.Millisecond
	// A generation lasts until each holder has had quantum of CPU time. It also ends after stallTime with all slots there can be,
	// and after generationMax in any case.
	quantum, stallTime, generationMax = 100 * time.Millisecond, 500 * time.Millisecond, 10 * time.Second
)

// Slots limits the number of running statements, so that the goroutines of raft, leases and admitted statements get a CPU soon. It
// is safe for concurrent use.
//
// The limit rises while statements wait and the scheduling delay is short, and falls when that is long, as in CockroachDB. A slot
// counts for its own generation and the next. So a long statement, or one that hangs, stops counting and blocks no others. Queue
// and overload.Checkpoint govern such statements.
//
// A client that times out here needs a new connection for its retry, and those logins can take all CPU time. In a retry storm,
// the logins of such users therefore go last: they get the time in which no statement waits.
//
// Invariant: one goroutine adjusts the limit for as long as anyone waits or the limit is above its minimum.
type Slots struct {
	measure     func(pause time.Duration) overload.Sample
	least, most int64

	limit   atomic.Int64 // written under mu
	waiting atomic.Int64 // the statements in list; written under mu
	held    slotCounts

	mu        sync.Mutex // guards the fields below
	list      waitList
	adjusting bool
	lastShort time.Time // the last measurement without CPU time to spare
	logins    int       // that the last measurement has allowed
	progress  float64   // of the current generation, which ends at 1
	waited    time.Duration
}

// SlotStats is the state of Slots.
type SlotStats struct {
	Waiting, Held, Limit int
	// Waited is the sum of all waits that have ended.
	Waited time.Duration
}

// NewSlots returns the slots of a process. measure is overload.Measure, except in tests.
func NewSlots(cores int, measure func(pause time.Duration) overload.Sample) *Slots {
	q := &Slots{measure: measure, least: int64(cores) * slotsPerCoreMin, most: int64(cores) * slotsPerCoreMax}
	q.limit.Store(q.least)
	return q
}

// Stats returns the current statistics.
func (q *Slots) Stats() SlotStats {
	q.mu.Lock()
	defer q.mu.Unlock()
	waiting := int(q.waiting.Load()) + len(q.list.lines[login])
	return SlotStats{Waiting: waiting, Held: int(q.held.count()), Limit: int(q.limit.Load()), Waited: q.waited}
}

func (q *Slots) tryAcquire() (_ generation, ok bool) {
	if q.waiting.Load() > 0 {
		return 0, false
	}
	return q.held.addBelow(q.limit.Load())
}

// DelaysLogin reports whether a new connection of user should call AwaitLogin.
func (q *Slots) DelaysLogin(user string) bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.list.storms(user, time.Now())
}

// AwaitLogin returns when a login may go on. It fails with the cause of ctx.
func (q *Slots) AwaitLogin(ctx context.Context) error {
	_, err := q.acquire(ctx, login, "")
	return err
}

// acquire waits for a slot. It fails with the cause of ctx.
func (q *Slots) acquire(ctx context.Context, class Class, user string) (generation, error) {
	defer waits.Enter(ctx, waits.Admission).Leave()
	w := q.enqueue(class, user)
	select {
	case <-w.granted:
		return w.generation, nil
	case <-ctx.Done():
	}
	if !q.abandon(w) && class != login {
		q.release(w.generation)
	}
	return 0, context.Cause(ctx)
}

func (q *Slots) enqueue(class Class, user string) *waiter {
	q.mu.Lock()
	defer q.mu.Unlock()
	w := q.list.add(class, user, time.Now())
	if class != login {
		q.waiting.Add(1)
	}
	if q.dispatch(); !q.adjusting {
		q.adjusting = true
		go q.keepAdjusting()
	}
	return w
}

func (q *Slots) abandon(w *waiter) bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	now := time.Now()
	removed := q.list.abandon(w, now)
	if removed {
		q.endWait(w, now)
	}
	return removed
}

// noteDeparture records that a client has disconnected from work that began with a wait for a slot.
func (q *Slots) noteDeparture(user string, since time.Time) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.list.noteDeparture(user, since, time.Now())
}

func (q *Slots) endWait(w *waiter, now time.Time) {
	if w.class != login {
		q.waiting.Add(-1)
	}
	q.waited += now.Sub(w.since)
}

func (q *Slots) release(g generation) {
	if q.held.add(g, -1); q.waiting.Load() > 0 {
		q.mu.Lock()
		defer q.mu.Unlock()
		q.dispatch()
	}
}

// dispatch gives the free slots to waiters. The caller holds mu.
func (q *Slots) dispatch() {
	for q.waiting.Load() > 0 {
		g, ok := q.held.addBelow(q.limit.Load())
		if !ok {
			return
		}
		now := time.Now()
		w := q.list.pop(now)
		q.endWait(w, now)
		w.generation = g
		close(w.granted)
	}
}

func (q *Slots) keepAdjusting() {
	for pause := busyInterval; pause > 0; {
		pause = q.adjust(q.measure(pause))
	}
}

// adjust applies a measurement. It returns the pause before the next one, or 0 if none is needed.
func (q *Slots) adjust(s overload.Sample) (pause time.Duration) {
	q.mu.Lock()
	defer q.mu.Unlock()
	limit, held, period := q.limit.Load(), q.held.count(), generationMax
	switch waiting := q.waiting.Load() > 0; {
	case s.Delay > delayTarget:
		limit -= limit / 4
	case waiting && limit == q.most:
		period = stallTime
	case waiting:
		limit += limit/16 + 1
	case held < limit/2:
		limit -= limit/32 + 1
	}
	q.limit.Store(min(max(limit, q.least), q.most))
	q.progress += s.Elapsed.Seconds()/period.Seconds() + s.CPU.Seconds()/quantum.Seconds()/float64(max(held, q.least))
	if q.progress >= 1 {
		q.progress = 0
		q.held.advance()
	}
	q.dispatch()
	switch q.admitLogins(s.Delay > delayTarget || q.waiting.Load() > 0); {
	case q.waiting.Load() > 0, len(q.list.lines[login]) > 0:
		return busyInterval
	case limit > q.least:
		return calmInterval
	}
	q.adjusting = false
	return 0
}

// admitLogins lets one login go on in each starvationMax. Once CPU time has been left over for that long, it lets one more go on
// with each measurement than with the last.
func (q *Slots) admitLogins(short bool) {
	now := time.Now()
	if short {
		q.lastShort = now
	}
	if q.logins++; now.Sub(q.lastShort) < starvationMax || len(q.list.lines[login]) == 0 {
		q.logins = 0
	}
	n := q.logins
	if now.Sub(q.list.served[login]) > starvationMax {
		n++
	}
	for range min(n, len(q.list.lines[login])) {
		w := q.list.removeAt(login, 0)
		q.list.served[login] = now
		q.endWait(w, now)
		close(w.granted)
	}
}

// generation numbers the periods in which slots are granted. It would take days to wrap around under overload.
type generation uint32

// slotCounts holds the current generation, and the numbers of slots of it and of the previous one:
//
//	| generation: 24 bits | previous: 20 bits | current: 20 bits |
type slotCounts struct{ word atomic.Uint64 }

const countBits, countMask, generationMask = 20, 1<<20 - 1, 1<<24 - 1

func countOf(word uint64) int64 { return int64(word&countMask + word>>countBits&countMask) }

func generationOf(word uint64) generation { return generation(word >> (2 * countBits)) }

func (c *slotCounts) count() int64 { return countOf(c.word.Load()) }

// addBelow adds a slot to the current generation, unless limit is reached.
func (c *slotCounts) addBelow(limit int64) (_ generation, ok bool) {
	for {
		word := c.word.Load()
		if countOf(word) >= limit {
			return 0, false
		}
		if c.word.CompareAndSwap(word, word+1) {
			return generationOf(word), true
		}
	}
}

// add adds n slots to a generation, unless that no longer counts.
func (c *slotCounts) add(g generation, n int64) {
	for {
		word := c.word.Load()
		age := (generationOf(word) - g) & generationMask
		if age > 1 {
			return
		}
		shift := countBits * age
		if invariants.Enabled && int64(word>>shift&countMask)+n < 0 {
			invariants.Failf("a slot of generation %d is released twice", g)
		}
		if c.word.CompareAndSwap(word, word+uint64(n<<shift)) {
			return
		}
	}
}

// advance begins a generation.
func (c *slotCounts) advance() {
	for {
		word := c.word.Load()
		if c.word.CompareAndSwap(word, uint64(generationOf(word)+1)<<(2*countBits)|word&countMask<<countBits) {
			return
		}
	}
}
