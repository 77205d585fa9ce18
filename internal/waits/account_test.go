package waits

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func newAccount(t *testing.T) (ctx context.Context, a *Account, now *time.Duration) {
	now = new(time.Duration)
	a = &Account{Clock: func() time.Duration { return *now }}
	a.Begin(0)
	return context.WithValue(t.Context(), Key{}, a), a, now
}

func TestOverlappingSpansCountOnce(t *testing.T) {
	ctx, a, now := newAccount(t)
	*now++
	first, second := EnterStore(ctx, 1), EnterStore(ctx, 2)
	*now += 10
	first.Leave()
	require.Equal(t, []uint64{2}, a.Activity().Stores)
	pause := Enter(ctx, Backoff)
	*now += 100
	second.Leave()
	*now += 100
	pause.Leave()
	ahead := EnterStore(ReadAhead(ctx), 3)
	*now++
	ahead.Leave()
	require.Equal(t, Times{Running: 2, Store: 10, Backoff: 200}, a.Times())
}

func TestLateSpanDoesNotAffectNextStatement(t *testing.T) {
	ctx, a, now := newAccount(t)
	late := Enter(ctx, Commit)
	a.Begin(*now)
	own := Enter(ctx, Commit)
	late.Leave()
	*now += 5
	own.Leave()
	require.Equal(t, Times{Commit: 5}, a.Times())
}

func TestQueuedRequestsCountAsRowLock(t *testing.T) {
	ctx, a, now := newAccount(t)
	read := EnterStore(ctx, 1)
	*now += 1000
	outdated := a.Activity()
	read.Leave()

	both := []Span{EnterStore(ctx, 1), EnterStore(ctx, 2)}
	a.ConfirmQueued(outdated)
	require.Equal(t, Store, a.Activity().State)
	*now += 10
	for _, request := range both {
		request.Leave()
		QueuedFor(ctx, 10)
	}
	require.Equal(t, Times{Store: 1000, RowLock: 10}, a.Times())

	cancelled := EnterStore(ctx, 1)
	*now += 10
	a.ConfirmQueued(a.Activity())
	*now += 10
	cancelled.Leave()
	require.Equal(t, Times{Store: 1000, RowLock: 30}, a.Times())
}

func TestSpansDoNotAllocate(t *testing.T) {
	ctx, _, _ := newAccount(t)
	for _, ctx := range []context.Context{ctx, t.Context()} {
		require.Zero(t, testing.AllocsPerRun(10, func() {
			defer Enter(ctx, Commit).Leave()
			defer EnterStore(ctx, 1).Leave()
		}))
	}
}
