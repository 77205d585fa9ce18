package admission

import (
	"context"
	"sync/atomic"
	"time"
)

const (
	// packetExpansion is the memory of a statement as a multiple of its packet: the text, its syntax tree or rows, the transaction's
	// buffer, and the requests and log entries of the commit. Half of it is for the stores, which usually share the gateways' memory.
	packetExpansion = 32
	// hugePacket is the size from which packets use the second queue.
	hugePacket = 256 << 10
	// packetTime is how long a reservation lasts. By then the heap shows most of what the command really needs.
	packetTime = 500 * time.Millisecond
	// insertTime replaces it for an insert, which needs most of its memory last, in its commit.
	insertTime = 15 * time.Second
)

// Packets limits the memory of large commands to about that of all operators. It is safe for concurrent use.
//
// A packet's size gives only an estimate, and its command may be slow or blocked for any time. So its reservation has a time
// limit. From then until the end of the command, the packet counts only while the process is short of memory.
//
// Huge packets have three quarters of the limit and a queue of their own, so that they do not hold up the others. That queue also
// has a window, because far more of them fit in memory than slow stores can write in time.
type Packets struct{ queues [2]*Queue }

// packetMemory is the Memory of one queue of Packets.
type packetMemory struct {
	of       Memory
	quarters int64
	isShort  func() bool
	charged  atomic.Int64
}

func (m *packetMemory) Limit() int64 { return m.of.Limit() / 4 * m.quarters }

func (m *packetMemory) Used() int64 {
	if charged := m.charged.Load(); charged > m.Limit()/2 && m.isShort() {
		return charged
	}
	return 0
}

// NewPackets returns the queues of a gateway whose operators share memory. isShort is overload.IsShortOfMemory, except in tests.
func NewPackets(cores int, memory Memory, isShort func() bool) *Packets {
	queue := func(quarters int64) *Queue {
		return &Queue{memory: &packetMemory{of: memory, quarters: quarters, isShort: isShort}, pauseMax: packetTime, strict: true}
	}
	small, huge := queue(1), queue(3)
	huge.window = &window{least: cores}
	return &Packets{[2]*Queue{small, huge}}
}

// Stats returns the current statistics.
func (p *Packets) Stats() Stats { return p.queues[0].Stats().Plus(p.queues[1].Stats()) }

// PacketRequest describes a large command.
type PacketRequest struct {
	// Bytes is its size, or more if it needs more memory than others of that size.
	Bytes int
	// Inserts is set for an INSERT or REPLACE.
	Inserts bool
	Age     Age
	// Timeout and Notify are those of Ticket.Init and Ticket.Wait.
	Timeout time.Duration
	Notify  func(waits bool)
}

// packet is the reservation of one command.
type packet struct {
	Ticket
	charged int64 // to the queue's memory
}

// reserve waits for the memory of a packet.
func (p *Packets) reserve(ctx context.Context, r PacketRequest) (*packet, error) {
	q := p.queues[0]
	if r.Bytes >= hugePacket {
		q = p.queues[1]
	}
	k := &packet{charged: int64(r.Bytes) * packetExpansion}
	k.Init(q, r.Timeout)
	if k.size, k.life, k.Owner = k.charged, packetTime, r.Age; r.Inserts {
		k.life = insertTime
	}
	if err := k.Wait(ctx, r.Notify); err != nil {
		k.Close()
		return nil, err
	}
	q.memory.(*packetMemory).charged.Add(k.charged)
	return k, nil
}

func (k *packet) release() {
	k.queue.memory.(*packetMemory).charged.Add(-k.charged)
	k.Close()
}
