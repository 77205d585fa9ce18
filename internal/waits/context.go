package waits

import (
	"context"
	"time"
)

// Key is the context key of a statement's *Account.
type Key struct{}

// readAhead is the value of Key in a context from ReadAhead.
type readAhead Account

// ReadAhead returns the context for goroutines that read from stores while the statement does other work. Their requests do not
// count as Store; the consumer enters that state when it waits for them.
func ReadAhead(ctx context.Context) context.Context {
	if a, ok := ctx.Value(Key{}).(*Account); ok {
		return context.WithValue(ctx, Key{}, (*readAhead)(a))
	}
	return ctx
}

// accountOf returns nil if ctx has no account.
func accountOf(ctx context.Context) (a *Account, ahead bool) {
	switch v := ctx.Value(Key{}).(type) {
	case *Account:
		return v, false
	case *readAhead:
		return (*Account)(v), true
	}
	return nil, false
}

// Enter opens a span in the account of ctx.
func Enter(ctx context.Context, s State) Span {
	a, _ := accountOf(ctx)
	return a.enter(s, 0)
}

// EnterStore opens the span of a request to a store.
func EnterStore(ctx context.Context, store uint64) Span {
	a, ahead := accountOf(ctx)
	if ahead {
		return a.enter(Running, store)
	}
	return a.enter(Store, store)
}

// EnterLock opens the span of a wait for a known lock. The caller must not modify the key afterwards.
func EnterLock(ctx context.Context, lock Lock) Span {
	a, _ := accountOf(ctx)
	if a != nil {
		a.mu.Lock()
		a.lock = lock
		a.mu.Unlock()
	}
	return a.enter(RowLock, 0)
}

// QueuedFor records that the request that has just returned spent d waiting for a row lock. It moves that time from Store to
// RowLock. Concurrent waits count once.
func QueuedFor(ctx context.Context, d time.Duration) {
	if d <= 0 {
		return
	}
	a, _ := accountOf(ctx)
	if a == nil {
		return
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	a.charge()
	d = min(d, a.periodTime)
	a.periodTime -= d
	a.times[Store] -= d
	a.times[RowLock] += d
}
