package admission

import (
	"context"
	"sync"
	"time"

	"github.com/scree-db/scree/internal/invariants"
)

// Connection holds the slot and the packet memory of one session. SetBlocked is safe for concurrent use; the other methods belong
// to the session. The zero value is that of a session that never waits.
//
// Invariant: while blocked is positive, the slot does not count and the packet is paused.
type Connection struct {
	slots   *Slots
	packets *Packets
	// queuedAt is when the current transaction, or else command, first waited for a slot. It is zero if that has not waited.
	queuedAt time.Time

	mu         sync.Mutex // guards the fields below; the session reads hasSlot and packet without it
	hasSlot    bool
	generation generation
	packet     *packet // of the current command, or nil
	blocked    int
}

// Init subjects a zero Connection to the queues of its gateway.
func (c *Connection) Init(slots *Slots, packets *Packets) { c.slots, c.packets = slots, packets }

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
func (c *Connection) AcquireSlot(ctx context.Context, class Class, user string) error {
	if c.queuedAt.IsZero() {
		c.queuedAt = time.Now()
	}
	g, err := c.slots.acquire(ctx, class, user)
	if err != nil {
		c.queuedAt = time.Time{} // the queue has noted the departure
		return err
	}
	c.setSlot(g)
	return nil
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
	n := int32(-1)
	if blocked {
		n = 1
	}
	before := c.blocked > 0
	if c.blocked += int(n); invariants.Enabled && c.blocked < 0 {
		invariants.Failf("a connection resumes more often than it blocks")
	}
	if before == (c.blocked > 0) {
		return
	}
	if c.packet != nil {
		c.packet.addPauses(n)
	}
	switch {
	case !c.hasSlot:
	case blocked:
		c.slots.release(c.generation)
	default:
		c.slots.held.add(c.generation, 1)
	}
}

// ReservePacket waits for the memory of a command, in place of any that it has. Errors are those of Ticket.Wait.
func (c *Connection) ReservePacket(ctx context.Context, r PacketRequest) error {
	if c.packets == nil {
		return nil
	}
	c.setPacket(nil)
	k, err := c.packets.reserve(ctx, r)
	c.setPacket(k)
	return err
}

// setPacket releases the previous packet. k may be nil.
func (c *Connection) setPacket(k *packet) {
	if c.packet == k {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.packet != nil {
		c.packet.release()
	}
	if c.packet = k; k != nil && c.blocked > 0 {
		k.Pause()
	}
}

// Outcome is the way in which a command has ended.
type Outcome uint8

// The outcomes.
const (
	Completed     Outcome = iota // outside of a transaction
	InTransaction                // which the client is going to continue
	Abandoned                    // its client has disconnected
)

// EndCommand returns all that the session holds. Only a client that had to wait for a slot is a sign of a retry storm: one that
// times out on a lock says nothing about the CPU.
func (c *Connection) EndCommand(o Outcome, user string) {
	if c.Release(); o == Abandoned && !c.queuedAt.IsZero() {
		c.slots.noteDeparture(user, c.queuedAt)
	}
	if o != InTransaction {
		c.queuedAt = time.Time{}
	}
}

// Release returns all that the session holds.
func (c *Connection) Release() {
	c.ReleaseSlot()
	c.setPacket(nil)
}
