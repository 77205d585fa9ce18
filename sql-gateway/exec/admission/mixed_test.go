package admission

import (
	"context"
	"fmt"
	"math/rand/v2"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// mix is a generated load on a gateway: one transaction holds a row, and many clients wait for it or for other things.
type mix struct {
	*gateway
	operators *Queue
	unlocked  chan struct{}
}

// step is a statement of a mix.
type step struct {
	packet  int // bytes, or 0 for a small command
	inserts bool
	reads   bool // it needs memory for its operators
	age     Age
}

// stepTime is the CPU time of a step, and holderAge the age of the transaction that has the row.
const stepTime, holderAge = time.Millisecond, Age(1000)

func randomStep(rng *rand.Rand, age Age) step {
	s := step{inserts: rng.IntN(2) == 0, reads: rng.IntN(2) == 0, age: age}
	if rng.IntN(3) > 0 {
		s.packet = 16 << 10 << rng.IntN(9)
	}
	return s
}

// run passes the queues as a session does. If block is not nil, the statement then waits in it. It returns the time in the queues
// for memory and for slots.
func (m *mix) run(ctx context.Context, s step, block func()) (memory, slot time.Duration) {
	var c Connection
	c.Init(m.slots, m.packets)
	defer func() {
		if ctx.Err() != nil {
			c.EndCommand(Abandoned, "app")
		} else {
			c.EndCommand(Completed, "app")
		}
	}()
	wait := func(total *time.Duration, f func() error) {
		begin := time.Now()
		c.SetBlocked(true)
		err := f()
		c.SetBlocked(false)
		*total += time.Since(begin)
		assert.True(m, err == nil || ctx.Err() != nil, "%+v: %v", s, err)
	}
	if s.packet > 0 {
		wait(&memory, func() error {
			return c.ReservePacket(ctx, PacketRequest{s.packet, s.inserts, s.age, time.Hour, func(bool) {}})
		})
	}
	class := medium
	if s.age != NoLocks {
		class = HoldsLocks
	}
	if !c.TryAcquireSlot() {
		wait(&slot, func() error { return c.AcquireSlot(ctx, class, "app") })
	}
	ticket := Ticket{Owner: s.age}
	ticket.Init(m.operators, time.Hour)
	defer ticket.Close()
	if s.reads {
		wait(&memory, func() error { return ticket.Wait(ctx, func(bool) {}) })
	}
	if time.Sleep(stepTime); block != nil {
		c.SetBlocked(true)
		ticket.Pause()
		block()
		ticket.Resume()
		c.SetBlocked(false)
	}
	return memory, slot
}

// startBlocked starts a client within a second. It waits for the row, and may time out on it.
func (m *mix) startBlocked(clients *sync.WaitGroup, rng *rand.Rand, age Age) {
	s, delay, timeout := randomStep(rng, age), time.Duration(rng.IntN(1000)*rng.IntN(2))*time.Millisecond, 24*time.Hour
	if rng.IntN(3) == 0 {
		timeout = time.Second
	}
	clients.Go(func() {
		time.Sleep(delay)
		ctx, cancel := context.WithTimeout(m.Context(), timeout)
		defer cancel()
		m.run(ctx, s, func() {
			select {
			case <-m.unlocked:
			case <-ctx.Done():
			}
		})
	})
}

// TestMixedLoads checks the invariants of the package, by a fake clock. Each seed decides which resources are short, and what the
// statements need. TestAdministratorEndsMixedLoads in package session has those of a whole gateway.
func TestMixedLoads(t *testing.T) {
	for seed := range uint64(32) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) { withGateway(t, func(g *gateway) { runMix(g, seed) }) })
	}
}

func runMix(g *gateway, seed uint64) {
	rng, memory := rand.New(rand.NewPCG(seed, 0)), new(testMemory)
	lacksCPU, lacksMemory, olderWaiters := seed&1 != 0, seed&2 != 0, seed&4 != 0
	g.idle.Store(!lacksCPU)
	g.short.Store(lacksMemory)
	if memory.limit.Store(64 << 20); lacksMemory {
		memory.used.Store(60 << 20)
	}
	m := &mix{g, NewQueue(memory), make(chan struct{})}
	var clients sync.WaitGroup
	defer clients.Wait()
	defer close(m.unlocked)
	waiters := 20 + rng.IntN(100)
	for range waiters {
		ages := []Age{NoLocks, holderAge + 1 + Age(rng.IntN(100))}
		if olderWaiters {
			ages = append(ages, holderAge-1-Age(rng.IntN(100)))
		}
		m.startBlocked(&clients, rng, ages[rng.IntN(len(ages))])
	}

	// The holder waits only for statements that run, or until the reservations of older transactions have lapsed.
	const runTime = 20 * stepTime
	for range 20 {
		time.Sleep(time.Duration(rng.IntN(150)) * time.Millisecond)
		s := randomStep(rng, holderAge)
		forMemory, forSlot := m.run(g.Context(), s, nil)
		require.LessOrEqual(g, forSlot, runTime, "%+v", s)
		if olderWaiters {
			require.Less(g, forMemory, time.Duration(waiters)*pauseMax, "%+v", s)
		} else {
			require.LessOrEqual(g, forMemory, runTime, "%+v", s)
		}
		if begin := time.Now(); !lacksCPU && g.slots.DelaysLogin("app") {
			require.NoError(g, g.slots.AwaitLogin(g.Context()))
			require.LessOrEqual(g, time.Since(begin), starvationMax+calmInterval, "a login")
		}
	}

	// Blocked statements hold up no others, except by memory that is short.
	time.Sleep(time.Duration(waiters) * pauseMax)
	require.False(g, g.slots.DelaysLogin("app"))
	for range 20 {
		s := randomStep(rng, holderAge+200)
		if !lacksMemory && rng.IntN(2) == 0 {
			s.age = NoLocks
		}
		forMemory, forSlot := m.run(g.Context(), s, nil)
		require.Zero(g, forMemory+forSlot, "%+v", s)
	}
}

// BenchmarkUncontended measures what admission adds to a statement without overload.
func BenchmarkUncontended(b *testing.B) {
	slots := NewSlots(1<<10, nil)
	b.RunParallel(func(pb *testing.PB) {
		var c Connection
		c.Init(slots, nil)
		for pb.Next() {
			c.TryAcquireSlot()
			c.SetBlocked(true)
			c.SetBlocked(false)
			c.EndCommand(Completed, "app")
		}
	})
}
