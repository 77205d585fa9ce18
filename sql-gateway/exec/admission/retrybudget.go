package admission

import (
	"context"
	"math"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/scree-db/scree/internal/invariants"
	"github.com/scree-db/scree/internal/waits"
)

const (
	// commandsPerLogin is the number of completed commands that earn a login. A login with the statement that then times out costs
	// about as much as five commands, so retries take a tenth of the work.
	commandsPerLogin = 50
	// loginRateMin is the least number of logins that a second earns. It doubles with each second in which no client times out.
	loginRateMin = 2
	// idleLoginRate replaces it while no command of the account is queued, if all clients have left within burstTime. That is a
	// killed process rather than a storm, and its pool is being refilled.
	idleLoginRate, burstTime = 200, 500 * time.Millisecond
	// A budget is refilled at refillInterval. Each refill keeps unusedShare of the unused logins.
	refillInterval, unusedShare = 10 * time.Millisecond, 0.9
	// calmPeriod is for how long no client must have timed out before a storm ends.
	calmPeriod = 1500 * time.Millisecond
)

// RetryBudgets delays the logins of each account that is in a retry storm. It is safe for concurrent use, and its zero value is
// ready.
//
// A MySQL client that times out closes its connection, and needs a new one for its retry. While more clients are connected than can
// be served within their timeout, all of them time out, whether they queue for slots or for locks. In a storm, an account's
// connections therefore grow only in proportion to the commands that it completes. The excess clients wait in their logins, where
// they hold nothing and cost no CPU time. A connection that ends normally passes its place on to the next login.
//
// The wait has no limit. A rate that bounded it would grow with the number of clients, until they all timed out again.
//
// Invariant: logins wait only during a storm, and one goroutine refills the budget for as long as that lasts.
type RetryBudgets struct {
	mu       sync.Mutex // guards the fields below, and those of all budgets
	accounts map[string]*retryBudget
	stats    Stats
}

// retryBudget is the budget of one account.
type retryBudget struct {
	of       *RetryBudgets
	account  string
	inStorm  atomic.Bool  // written under the mutex
	commands atomic.Int64 // that were completed since the last refill
	queued   atomic.Int64 // running commands that have begun to queue during a storm

	users    int // connections, and the goroutine that refills it
	timeouts departures
	since    time.Time       // the start of the storm
	logins   float64         // that may begin now
	waiting  []chan struct{} // oldest first; closed when the login may go on
}

// Stats returns the number of waiting logins, and the sum of all waits that have ended.
func (r *RetryBudgets) Stats() Stats {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.stats
}

// join returns the budget of an account. The caller must call leave.
func (r *RetryBudgets) join(account string) *retryBudget {
	r.mu.Lock()
	defer r.mu.Unlock()
	b := r.accounts[account]
	if b == nil {
		if r.accounts == nil {
			r.accounts = map[string]*retryBudget{}
		}
		b = &retryBudget{of: r, account: account}
		r.accounts[account] = b
	}
	b.users++
	return b
}

// leave undoes join. If passesPlace is set, another login may take the place of the connection.
func (b *retryBudget) leave(passesPlace bool) {
	b.of.mu.Lock()
	defer b.of.mu.Unlock()
	if passesPlace && b.inStorm.Load() {
		b.logins++
		b.dispatch()
	}
	if b.users--; b.users == 0 {
		if invariants.Enabled && (b.inStorm.Load() || len(b.waiting) > 0 || b.queued.Load() != 0) {
			invariants.Failf("the retry budget of %s is dropped while in use", b.account)
		}
		delete(b.of.accounts, b.account)
	}
}

// await returns when a login may go on. It fails with the cause of ctx.
func (b *retryBudget) await(ctx context.Context) error {
	defer waits.Enter(ctx, waits.Admission).Leave()
	r, granted, begin := b.of, make(chan struct{}), time.Now()
	r.mu.Lock()
	b.waiting = append(b.waiting, granted)
	r.stats.Waiting++
	b.dispatch()
	r.mu.Unlock()
	select {
	case <-granted:
	case <-ctx.Done():
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.stats.Waiting--
	r.stats.Waited += time.Since(begin)
	if ctx.Err() != nil {
		if at := slices.Index(b.waiting, granted); at >= 0 {
			b.waiting = slices.Delete(b.waiting, at, at+1)
			return context.Cause(ctx)
		}
	}
	return nil
}

// dispatch lets as many logins go on as the budget allows. The caller holds the mutex.
func (b *retryBudget) dispatch() {
	for len(b.waiting) > 0 && (b.logins >= 1 || !b.inStorm.Load()) {
		close(b.waiting[0])
		b.waiting = b.waiting[1:]
		b.logins--
	}
}

func (b *retryBudget) noteCommand() {
	if b.inStorm.Load() {
		b.commands.Add(1)
	}
}

// noteTimeout records that a client has left while its command was queued.
func (b *retryBudget) noteTimeout() {
	b.of.mu.Lock()
	defer b.of.mu.Unlock()
	now := time.Now()
	if b.timeouts.add(departure{at: now}); b.timeouts.inStorm(now) && !b.inStorm.Swap(true) {
		b.logins = stormWaiters // all clients may have timed out at once, and none would be left to earn logins
		b.since = now
		b.commands.Store(0)
		b.users++
		go b.keepRefilling(now)
	}
}

func (b *retryBudget) keepRefilling(last time.Time) {
	defer b.leave(false)
	for lasts := true; lasts; {
		time.Sleep(refillInterval)
		now := time.Now()
		lasts, last = b.refill(now, now.Sub(last)), now
	}
}

// refill adds what a period has earned, and reports whether the storm goes on.
func (b *retryBudget) refill(now time.Time, period time.Duration) bool {
	b.of.mu.Lock()
	defer b.of.mu.Unlock()
	calm := now.Sub(b.timeouts[0].at)
	if calm >= calmPeriod && len(b.waiting) == 0 {
		b.inStorm.Store(false)
		return false
	}
	if len(b.waiting) == 0 {
		b.logins *= unusedShare
	}
	rate := loginRateMin * math.Exp2(min(calm.Seconds(), 30))
	if b.queued.Load() == 0 && b.timeouts[0].at.Sub(b.since) < burstTime {
		rate = max(rate, idleLoginRate)
	}
	b.logins += max(rate*period.Seconds(), float64(b.commands.Swap(0))/commandsPerLogin)
	b.dispatch()
	return true
}
