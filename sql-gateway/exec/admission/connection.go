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
// Invariant: while blocked is positive, the slot does not count and the packet's ticket pauses.
type Connection struct {
	slots   *Slots
	packets *Packets
	// arriving is the reservation of a packet that is being read. It pauses, because the client may be slow.
	arriving *packet

	mu         sync.Mutex // guards the fields below; the session reads hasSlot and packet without it
	hasSlot    bool
	generation generation
	packet     *packet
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
func (c *Connection) AcquireSlot(ctx context.Context, class Class) error {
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
	if before == (c.blocked > 0) {
		return
	}
	switch {
	case !c.hasSlot:
	case blocked:
		c.slots.release(c.generation)
	default:
		c.slots.held.add(c.generation, 1)
	}
	c.SetCommitting(blocked)
}

// SetCommitting brackets a commit. That keeps its slot, but may wait for locks.
func (c *Connection) SetCommitting(committing bool) {
	switch {
	case c.packet == nil:
	case committing:
		c.packet.Pause()
	default:
		c.packet.Resume()
	}
}

// PacketRequest describes a large command.
type PacketRequest struct {
	// Bytes is its size as far as it is known, or more if it needs more memory than others of that size.
	// Arrived is set once it has been read.
	Bytes      int
	Arrived    bool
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
	k := c.arriving
	if c.arriving = nil; k != nil && !k.arrive(r.Bytes) {
		k.release()
		k = nil
	}
	if k == nil {
		if k, err = c.packets.reserve(ctx, r.Bytes, r.HoldsLocks || r.Arrived, r.Timeout, r.Notify); err != nil {
			return err
		}
	}
	if !r.Arrived {
		k.Pause()
		c.arriving = k
		return nil
	}
	k.charge()
	c.setPacket(k)
	return nil
}

func (c *Connection) setPacket(k *packet) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.packet != nil {
		c.packet.release()
	}
	if c.packet = k; c.blocked > 0 {
		c.SetCommitting(true)
	}
}

// EndCommand returns all that the session holds.
func (c *Connection) EndCommand() {
	c.ReleaseSlot()
	if c.arriving != nil {
		c.arriving.release()
		c.arriving = nil
	}
	if c.packet != nil {
		c.setPacket(nil)
	}
}
