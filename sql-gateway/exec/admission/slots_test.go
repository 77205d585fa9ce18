package admission

import (
	"context"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/executor/priority"
	"github.com/scree-db/scree/internal/overload"
)

// gateway has the slots of one core and the packet queues of 64 MiB, in a bubble with a fake clock. Its CPU is congested at first.
type gateway struct {
	*testing.T
	slots   *Slots
	packets *Packets
	idle    atomic.Bool // the scheduling delay is short
	working atomic.Bool // the process uses its core
	short   atomic.Bool // the process is short of memory
	granted chan string
}

func withGateway(t *testing.T, test func(*gateway)) {
	synctest.Test(t, func(t *testing.T) {
		g, memory := &gateway{T: t, granted: make(chan string, 1000)}, new(testMemory)
		memory.limit.Store(64 << 20)
		g.packets = NewPackets(3, memory, g.short.Load)
		g.slots = NewSlots(1, func(pause time.Duration) overload.Sample {
			time.Sleep(pause)
			s := overload.Sample{Delay: time.Second, Elapsed: pause}
			if g.idle.Load() {
				s.Delay = 0
			}
			if g.working.Load() {
				s.CPU = pause
			}
			return s
		})
		t.Cleanup(func() { // after those of the connections
			time.Sleep(time.Minute)
			require.Equal(t, SlotStats{Limit: slotsPerCoreMin, Waited: g.slots.Stats().Waited}, g.slots.Stats())
			require.False(t, g.slots.adjusting)
			for _, q := range g.packets.queues {
				require.Empty(t, q.admitted)
				require.Zero(t, q.memory.(*packetMemory).charged.Load())
			}
		})
		test(g)
	})
}

// client is a connection that reports its name to gateway.granted when it is admitted.
type client struct {
	Connection
	leave func()
}

func (g *gateway) start(name string, wait func(context.Context, *client) error) *client {
	ctx, cancel := context.WithCancel(g.Context())
	c, done := new(client), make(chan struct{})
	c.Init(g.slots, g.packets)
	c.leave = func() { cancel(); <-done; c.Release(); synctest.Wait() }
	g.Cleanup(c.leave)
	go func() {
		defer close(done)
		if wait(ctx, c) == nil {
			g.granted <- name
		}
	}()
	synctest.Wait()
	return c
}

func (g *gateway) statement(name string, class Class) *client {
	return g.start(name, func(ctx context.Context, c *client) error {
		if c.TryAcquireSlot() {
			return nil
		}
		return c.AcquireSlot(ctx, class, name)
	})
}

func (g *gateway) statements(n int, class Class) (list []*client) {
	for range n {
		list = append(list, g.statement("other", class))
	}
	return list
}

// admitted returns the names of those that were admitted since the last call.
func (g *gateway) admitted() (names []string) {
	for synctest.Wait(); len(g.granted) > 0; {
		names = append(names, <-g.granted)
	}
	return names
}

func (g *gateway) fillSlots() []*client {
	holders := g.statements(slotsPerCoreMin, medium)
	require.Len(g, g.admitted(), slotsPerCoreMin)
	return holders
}

func TestSlotsGoToLockHoldersAndThenByPriority(t *testing.T) {
	withGateway(t, func(g *gateway) {
		holders := g.fillSlots()
		g.statement("low", ClassOf(priority.Low))
		g.statement("medium 1", ClassOf(0))
		g.statement("medium 2", ClassOf(priority.Medium))
		g.statement("high", ClassOf(priority.High))
		g.statement("locks", HoldsLocks)
		require.Empty(g, g.admitted())
		for _, c := range holders {
			c.leave()
		}
		require.Equal(g, []string{"locks", "high", "medium 1", "medium 2", "low"}, g.admitted())
	})
}

func TestNoClassStarves(t *testing.T) {
	withGateway(t, func(g *gateway) {
		holders := g.fillSlots()
		g.statement("low", low)
		g.statement("low", low)
		g.statements(2, HoldsLocks)
		time.Sleep(2 * starvationMax)
		holders[0].leave()
		holders[1].leave()
		require.Equal(g, []string{"low", "other"}, g.admitted())
	})
}

func TestBlockedStatementHoldsNoSlot(t *testing.T) {
	withGateway(t, func(g *gateway) {
		holders := g.fillSlots()
		first := g.statement("first", medium)
		g.statement("second", medium)
		holders[0].SetBlocked(true)
		holders[0].SetBlocked(true)
		require.Equal(g, []string{"first"}, g.admitted())
		holders[0].SetBlocked(false)
		holders[0].SetBlocked(false)
		first.leave()
		require.Empty(g, g.admitted(), "the statement that has resumed counts again")
		holders[1].SetBlocked(true)
		holders[1].leave()
		require.Equal(g, []string{"second"}, g.admitted())
		require.Equal(g, slotsPerCoreMin, g.slots.Stats().Held)
	})
}

func TestLimitFollowsSchedulingDelay(t *testing.T) {
	withGateway(t, func(g *gateway) {
		g.statements(2*slotsPerCoreMax, medium)
		time.Sleep(stallTime / 4)
		require.Len(g, g.admitted(), slotsPerCoreMin)
		g.idle.Store(true)
		time.Sleep(stallTime / 4)
		require.Len(g, g.admitted(), slotsPerCoreMax-slotsPerCoreMin)
		g.idle.Store(false)
		time.Sleep(stallTime / 4)
		require.Equal(g, slotsPerCoreMin, g.slots.Stats().Limit)
	})
}

// Statements that compute for long, or hang, let others in. Those that merely share a slow CPU do not.
func TestLongStatementsStopCounting(t *testing.T) {
	for _, test := range []struct {
		idle, working bool
		holders       int
		generation    time.Duration
	}{
		{false, true, slotsPerCoreMin, slotsPerCoreMin * quantum},
		{true, false, slotsPerCoreMax, stallTime},
		{false, false, slotsPerCoreMin, generationMax},
	} {
		withGateway(t, func(g *gateway) {
			g.idle.Store(test.idle)
			g.working.Store(test.working)
			g.statements(test.holders, medium)
			g.statement("next", medium)
			time.Sleep(test.generation)
			require.NotContains(g, g.admitted(), "next")
			time.Sleep(test.generation * 3 / 2)
			require.Equal(g, []string{"next"}, g.admitted())
		})
	}
}

func TestRetryStormServesNewestFirst(t *testing.T) {
	withGateway(t, func(g *gateway) {
		holders := g.fillSlots()
		g.statement("patient", medium)
		time.Sleep(1500 * time.Millisecond)
		impatient := g.statements(stormWaiters, medium)
		time.Sleep(200 * time.Millisecond)
		g.statement("about to leave", medium)
		time.Sleep(700 * time.Millisecond)
		g.statement("recent", medium)
		time.Sleep(100 * time.Millisecond)
		for _, c := range append(impatient, holders...) {
			c.leave()
		}
		require.Equal(g, []string{"patient", "recent", "about to leave"}, g.admitted())
	})
}

// The logins of a user whose clients leave the queue get the time in which no statement waits, and ten turns a second.
func TestRetryStormDelaysLogins(t *testing.T) {
	withGateway(t, func(g *gateway) {
		holders := g.fillSlots()
		for _, c := range g.statements(stormWaiters, medium) {
			require.False(g, g.slots.DelaysLogin("other"))
			c.leave()
		}
		require.True(g, g.slots.DelaysLogin("other"))
		require.False(g, g.slots.DelaysLogin("bystander"))
		const logins = 1000
		for range logins {
			g.start("login", func(ctx context.Context, _ *client) error { return g.slots.AwaitLogin(ctx) })
		}
		time.Sleep(time.Second)
		early := len(g.admitted())
		require.InDelta(g, 10, early, 1)
		require.Equal(g, logins-early, g.slots.Stats().Waiting)
		g.idle.Store(true)
		time.Sleep(2*starvationMax + calmInterval)
		require.Len(g, g.admitted(), logins-early)
		require.Equal(g, len(holders), g.slots.Stats().Held, "a login takes no slot")
	})
}

// Clients that disconnect are a retry storm only if their transactions have waited for a slot.
func TestTimeoutsOnLocksAreNoRetryStorm(t *testing.T) {
	withGateway(t, func(g *gateway) {
		holders, queued := g.fillSlots(), g.statements(stormWaiters, medium)
		for _, c := range holders {
			c.EndCommand(Abandoned, "app")
		}
		require.Len(g, g.admitted(), stormWaiters)
		for _, c := range queued {
			require.False(g, g.slots.DelaysLogin("app"))
			c.EndCommand(InTransaction, "app")
			c.EndCommand(Abandoned, "app")
		}
		require.True(g, g.slots.DelaysLogin("app"))
	})
}

// No slot is lost or counted twice, whenever statements block, give up or outlast their generation.
func TestSlotsAreConserved(t *testing.T) {
	withGateway(t, func(g *gateway) {
		g.working.Store(true)
		var all sync.WaitGroup
		for seed := range uint64(100) {
			all.Go(func() {
				rng, c := rand.New(rand.NewPCG(seed, 1)), new(Connection)
				pause := func() time.Duration { return time.Duration(rng.IntN(1<<rng.IntN(12))) * time.Millisecond }
				c.Init(g.slots, g.packets)
				for range 50 {
					ctx, cancel := context.WithTimeout(g.Context(), pause())
					if c.TryAcquireSlot() || c.AcquireSlot(ctx, Class(rng.IntN(int(login))), "app") == nil {
						for _, blocked := range []bool{true, false} {
							time.Sleep(pause())
							c.SetBlocked(blocked)
						}
					}
					cancel()
					c.Release()
				}
			})
		}
		all.Wait()
		require.Positive(g, g.slots.Stats().Waited)
	})
}
