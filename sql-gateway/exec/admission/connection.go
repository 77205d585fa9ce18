package admission

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/scree-db/scree/internal/invariants"
)

// Connection holds the slot and the packet memory of one session, and its place in a retry budget. SetBlocked and NoteQueued are
// safe for concurrent use; the other methods belong to the session. The zero value is that of a session that never waits.
//
// Invariant: while blocked is positive, the slot does not count.
type Connection struct {
	slots   *Slots
	packets *Packets
	packet  *packet     // of the current command, or nil
	queued  atomic.Bool // the current command has been in a queue; written under mu

	mu             sync.Mutex // guards the fields below; the session reads hasSlot and budget without it
	hasSlot        bool
	generation     generation
	blocked        int
	insert         *packet      // packet, while its reservation lasts for packetInsertTime
	budget         *retryBudget // of its account, or nil
	countsAsQueued bool         // in budget.queued
}

// Init subjects a zero Connection to the queues of its gateway.
func (c *Connection) Init(slots *Slots, packets *Packets) { c.slots, c.packets = slots, packets }

// JoinBudget subjects the connection to the retry budget of an account. It reports whether the login must call AwaitBudget.
func (c *Connection) JoinBudget(budgets *RetryBudgets, account string) (inStorm bool) {
	budget := budgets.join(account)
	c.mu.Lock()
	defer c.mu.Unlock()
	c.budget = budget
	return budget.inStorm.Load()
}

// AwaitBudget returns when the login may go on. It fails with the cause of ctx.
func (c *Connection) AwaitBudget(ctx context.Context) error {
	err := c.budget.await(ctx)
	if err != nil {
		c.leaveBudget(false)
	}
	return err
}

func (c *Connection) leaveBudget(passesPlace bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.clearQueued(); c.budget != nil {
		c.budget.leave(passesPlace)
		c.budget = nil
	}
}

// NoteQueued records that the current command queues behind others: for a slot, for the memory of its packet, or for row locks.
// Only the timeout of such a command is a sign that too many clients compete.
func (c *Connection) NoteQueued() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !c.queued.Swap(true) && c.budget != nil && c.budget.inStorm.Load() {
		c.countsAsQueued = true
		c.budget.queued.Add(1)
	}
}

// clearQueued undoes NoteQueued. The caller holds mu.
func (c *Connection) clearQueued() {
	if c.queued.Store(false); c.countsAsQueued {
		c.countsAsQueued = false
		c.budget.queued.Add(-1)
	}
}

// TryAcquireSlot reports whether the session has a slot, or needs none.
func (c *Connection) TryAcquireSlot() bool {
	if c.hasSlot || c.slots == nil {
		return true
	}
	g, ok := c.slots.tryAcquire()
	if ok {
		c.setSlot(g)
	}
	return ok
}

// AcquireSlot waits for a slot after TryAcquireSlot has failed. It fails with the cause of ctx.
func (c *Connection) AcquireSlot(ctx context.Context, class Class) error {
	c.NoteQueued()
	g, err := c.slots.acquire(ctx, class)
	if err == nil {
		c.setSlot(g)
	}
	return err
}

func (c *Connection) setSlot(g generation) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.hasSlot, c.generation = true, g; c.blocked > 0 {
		c.slots.release(g)
	}
}

// ReleaseSlot returns the slot, if there is one.
func (c *Connection) ReleaseSlot() {
	if !c.hasSlot {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.hasSlot = false; c.blocked == 0 {
		c.slots.release(c.generation)
	}
}

// SetBlocked brackets a wait for something that a queued statement may have to provide, or that may take arbitrarily long. Calls
// may nest. It never waits: a statement resumes even if that exceeds the limit, because it may hold locks by then.
func (c *Connection) SetBlocked(blocked bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	before := c.blocked > 0
	if c.blocked--; blocked {
		c.blocked += 2
	}
	if invariants.Enabled && c.blocked < 0 {
		invariants.Failf("a connection resumes more often than it blocks")
	}
	if c.insert != nil {
		c.insert.lapseAfter(packetReservationTime)
		c.insert = nil
	}
	switch {
	case !c.hasSlot || before == (c.blocked > 0):
	case blocked:
		c.slots.release(c.generation)
	default:
		c.slots.held.add(c.generation, 1)
	}
}

// PacketRequest describes a large command.
type PacketRequest struct {
	// Bytes is its size as far as it is known, or more if it needs more memory than others of that size.
	// Arrived is set once it has been read, and Inserts if it then turns out to be an INSERT or REPLACE.
	Bytes      int
	Arrived    bool
	Inserts    bool
	HoldsLocks bool
	// Timeout and Notify are those of Ticket.Init and Ticket.Wait.
	Timeout time.Duration
	Notify  func(waits bool)
}

// ReservePacket waits for the memory of a command. It is called before the command is read, and again afterwards. It then waits
// only if the command has turned out larger, or its client has been slow. Errors are those of Ticket.Wait.
func (c *Connection) ReservePacket(ctx context.Context, r PacketRequest) (err error) {
	if c.packets == nil {
		return nil
	}
	if c.packet == nil || !c.packet.covers(r.Bytes) {
		c.releasePacket()
		c.NoteQueued()
		if c.packet, err = c.packets.reserve(ctx, r.Bytes, r.HoldsLocks || r.Arrived, r.Timeout, r.Notify); err != nil {
			return err
		}
	}
	if r.Arrived {
		c.packet.charge()
	}
	if r.Inserts {
		c.packet.lapseAfter(packetInsertTime)
		c.setInsert(c.packet)
	}
	return nil
}

func (c *Connection) setInsert(k *packet) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.insert = k
}

func (c *Connection) releasePacket() {
	if c.packet != nil {
		c.setInsert(nil)
		c.packet.release()
		c.packet = nil
	}
}

// EndCommand returns the slot and the packet memory. abandoned is set if the client has disconnected during the command.
func (c *Connection) EndCommand(abandoned bool) {
	c.ReleaseSlot()
	c.releasePacket()
	queued := c.queued.Load()
	if queued {
		c.mu.Lock()
		c.clearQueued()
		c.mu.Unlock()
	}
	switch {
	case c.budget == nil:
	case !abandoned:
		c.budget.noteCommand()
	case queued:
		c.budget.noteTimeout()
		c.leaveBudget(false)
	}
}

// Close returns all that the session holds. A client that leaves in a transaction may have timed out between two commands, so its
// place in the retry budget lapses.
func (c *Connection) Close(inTransaction bool) {
	c.ReleaseSlot()
	c.releasePacket()
	c.leaveBudget(!inTransaction)
}
