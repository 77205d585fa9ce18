package overload

import (
	"context"
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	"github.com/scree-db/scree/internal/yield"
)

const (
	// turnTime is about how long a goroutine computes between two yields.
	turnTime = time.Millisecond
	// shortTurns is the number of turns after which work is long.
	shortTurns = 10
	// roundsMax is about how many rounds of the Go scheduler long work waits for its next turn at most.
	roundsMax = 16
)

// Work counts the turns of one statement or event. The context of that has it under WorkKey.
type Work struct{ turns atomic.Int64 }

// WorkKey is the context key of a *Work.
type WorkKey struct{}

// Reset prepares w for the next statement.
func (w *Work) Reset() { w.turns.Store(0) }

// Checkpoint is called between the steps of any computation that may be long. It yields if the process is overloaded, and returns
// the error of ctx.
func Checkpoint(ctx context.Context) error {
	Yield(ctx)
	return ctx.Err()
}

// Yield is Checkpoint for a caller that notices the end of ctx by other means.
//
// The Go scheduler has no priorities, and runs each computation for 10 ms before it reads a heartbeat or a KILL. So all work lets
// the network go first, and long work then waits for its next turn outside of the scheduler's queues.
func Yield(ctx context.Context) {
	if !yielding.Load() {
		return
	}
	now, last := int64(time.Since(started)), lastYield.Load()
	if now-last < int64(turnTime)/cores.Load() || !lastYield.CompareAndSwap(last, now) {
		return
	}
	if w, ok := ctx.Value(WorkKey{}).(*Work); ok && w.turns.Add(1) > shortTurns {
		<-longWork.join()
	} else {
		yield.Now()
	}
}

var (
	yielding  atomic.Bool  // Monitor sets it
	cores     atomic.Int64 // GOMAXPROCS, while yielding is set
	lastYield atomic.Int64 // since started
	longWork  rotation
)

// setYielding turns Yield on if the process is late. It stays on while it is the reason that the process is not.
func setYielding(late bool) {
	cores.Store(int64(runtime.GOMAXPROCS(0)))
	yielding.Store(late || longWork.length() > int(cores.Load()))
}

// rotation gives turns to goroutines in the order of their arrival. It wakes a few whenever all runnable goroutines have run. So no
// core is idle while one waits, and nothing has to be returned: a goroutine may block or end in its turn.
//
// Invariant: exactly one goroutine runs rotate while any waits.
type rotation struct {
	mu      sync.Mutex
	waiting []chan struct{}
}

func (r *rotation) length() int {
	r.mu.Lock()
	defer r.mu.Unlock()
	return len(r.waiting)
}

// join returns a channel that is closed at the caller's turn.
func (r *rotation) join() <-chan struct{} {
	turn := make(chan struct{})
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.waiting = append(r.waiting, turn); len(r.waiting) == 1 {
		go r.rotate()
	}
	return turn
}

func (r *rotation) rotate() {
	for more := true; more; more = r.wake() {
		yield.Now()
	}
}

// wake begins the turns of one round, and reports whether others still wait.
func (r *rotation) wake() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	n := min(int(cores.Load())+len(r.waiting)/roundsMax, len(r.waiting))
	for _, turn := range r.waiting[:n] {
		close(turn)
	}
	r.waiting = r.waiting[n:]
	return len(r.waiting) > 0
}
