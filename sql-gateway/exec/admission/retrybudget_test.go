package admission

import (
	"context"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

// budgetTest has the retry budgets of a gateway, in a bubble with a fake clock.
type budgetTest struct {
	*gateway
	budgets RetryBudgets
}

func withBudgets(t *testing.T, test func(*budgetTest)) {
	withGateway(t, func(g *gateway) {
		b := &budgetTest{gateway: g}
		g.Cleanup(func() { // after those of the connections
			time.Sleep(time.Minute)
			require.Zero(g, b.budgets.Stats().Waiting)
			require.Empty(g, b.budgets.accounts)
		})
		test(b)
	})
}

func (b *budgetTest) await(ctx context.Context, c *Connection, account string) error {
	if c.JoinBudget(&b.budgets, account) {
		return c.AwaitBudget(ctx)
	}
	return nil
}

func (b *budgetTest) logins(n int, account string) (list []*client) {
	for range n {
		list = append(list, b.start(account, func(ctx context.Context, c *client) error { return b.await(ctx, &c.Connection, account) }))
	}
	return list
}

// timeOut ends a connection whose command waits for a lock.
func timeOut(c *Connection) {
	c.NoteQueued()
	c.EndCommand(true)
	c.Close(false)
}

// beginStorm returns the connections that have used up the first logins of a storm of the account app. The command of the last
// one is queued.
func (b *budgetTest) beginStorm() []*client {
	for _, c := range b.logins(stormWaiters, "app") {
		timeOut(&c.Connection)
	}
	first := b.logins(stormWaiters, "app")
	require.Len(b, b.admitted(), 2*stormWaiters)
	first[stormWaiters-1].NoteQueued()
	return first
}

func TestStormDelaysOnlyItsAccount(t *testing.T) {
	withBudgets(t, func(b *budgetTest) {
		b.beginStorm()
		b.logins(1, "app")
		b.logins(1, "root")
		require.Equal(b, []string{"root"}, b.admitted())
		require.Equal(b, 1, b.budgets.Stats().Waiting)
	})
}

func TestSlowStatementsAndFewTimeoutsAreNoStorm(t *testing.T) {
	withBudgets(t, func(b *budgetTest) {
		for _, c := range b.logins(100, "app") {
			c.NoteQueued()
			c.EndCommand(false)
			c.SetBlocked(true) // a later command sleeps
			c.SetBlocked(false)
			c.EndCommand(true)
		}
		for _, c := range b.logins(100, "app") {
			timeOut(&c.Connection)
			time.Sleep(stormPeriod / (stormWaiters - 1))
			require.False(b, b.budgets.accounts["app"].inStorm.Load())
			time.Sleep(time.Millisecond)
		}
	})
}

func TestCommandsAndNormalEndsEarnLogins(t *testing.T) {
	withBudgets(t, func(b *budgetTest) {
		connected, waiting := b.beginStorm(), b.logins(10, "app")
		waiting[0].leave()
		connected[0].Close(true)
		timeOut(&connected[1].Connection)
		require.Empty(b, b.admitted())
		connected[2].Close(false)
		require.Len(b, b.admitted(), 1)
		for range 3 * commandsPerLogin {
			connected[3].EndCommand(false)
		}
		time.Sleep(refillInterval)
		require.Len(b, b.admitted(), 3)
	})
}

func TestUnusedLoginsLapse(t *testing.T) {
	withBudgets(t, func(b *budgetTest) {
		for _, c := range b.beginStorm()[:stormWaiters-1] {
			c.Close(false)
		}
		time.Sleep(time.Second)
		b.logins(1, "app")
		require.Empty(b, b.admitted())
	})
}

// A pool that runs no command is refilled quickly.
func TestIdleAccountLogsInQuickly(t *testing.T) {
	withBudgets(t, func(b *budgetTest) {
		b.beginStorm()[stormWaiters-1].EndCommand(false)
		b.logins(100, "app")
		time.Sleep(time.Second*101/idleLoginRate + refillInterval)
		require.Len(b, b.admitted(), 100)
	})
}

// A pause between the waves of a storm does not admit all its clients.
func TestIdleAccountLogsInSlowlyAfterSecondWave(t *testing.T) {
	withBudgets(t, func(b *budgetTest) {
		first := b.beginStorm()
		time.Sleep(burstTime)
		timeOut(&first[stormWaiters-1].Connection)
		b.logins(100, "app")
		time.Sleep(time.Second)
		require.InDelta(b, 1.5*loginRateMin, len(b.admitted()), 1)
	})
}

// Without further timeouts the budget grows, even if a command stays queued.
func TestStormEnds(t *testing.T) {
	withBudgets(t, func(b *budgetTest) {
		b.beginStorm()
		b.logins(100, "app")
		time.Sleep(time.Second)
		require.InDelta(b, 1.5*loginRateMin, len(b.admitted()), 1)
		time.Sleep(5 * time.Second)
		require.Zero(b, b.budgets.Stats().Waiting)
		b.admitted()
		b.logins(100, "app")
		require.Len(b, b.admitted(), 100)
	})
}

// Clients queue for one lock, and time out after a second. Twice as many as it can serve in that time would all time out.
func TestBudgetKeepsGoodputInStorm(t *testing.T) {
	for _, clients := range []int{200, 2000} {
		testGoodputInStorm(t, clients)
	}
}

func testGoodputInStorm(t *testing.T, clients int) {
	withBudgets(t, func(b *budgetTest) {
		const service, period = 10 * time.Millisecond, 30 * time.Second
		running, stop := context.WithTimeout(b.Context(), period)
		defer stop()
		lock := make(chan struct{}, 1)
		update := func() bool {
			ctx, cancel := context.WithTimeout(running, time.Second)
			defer cancel()
			select {
			case lock <- struct{}{}:
				time.Sleep(service)
				<-lock
			case <-ctx.Done():
			}
			return ctx.Err() == nil
		}
		var commits atomic.Int64
		var all sync.WaitGroup
		for range clients {
			all.Go(func() {
				for c := new(Connection); running.Err() == nil; {
					if b.await(running, c, "app") != nil {
						return
					}
					for c.NoteQueued(); update(); c.NoteQueued() {
						commits.Add(1)
						c.EndCommand(false)
					}
					timeOut(c)
				}
			})
		}
		all.Wait()
		synctest.Wait()
		require.Greater(b, float64(commits.Load()), 0.8*float64(period/service))
	})
}

// BenchmarkUncontended measures what admission adds to a statement without overload.
func BenchmarkUncontended(b *testing.B) {
	slots, budgets := NewSlots(1<<10, nil), new(RetryBudgets)
	b.RunParallel(func(pb *testing.PB) {
		var c Connection
		c.Init(slots, nil)
		c.JoinBudget(budgets, "app")
		defer c.Close(false)
		for pb.Next() {
			c.TryAcquireSlot()
			c.SetBlocked(true)
			c.NoteQueued()
			c.SetBlocked(false)
			c.EndCommand(false)
		}
	})
}
