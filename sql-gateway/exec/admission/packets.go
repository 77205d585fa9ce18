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
	// packetReservationTime is how long a reservation lasts. By then the heap shows most of what the command really needs.
	packetReservationTime = 500 * time.Millisecond
	// packetInsertTime replaces it for an insert that is not blocked. That needs most of its memory last, in its commit.
	packetInsertTime = 15 * time.Second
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
		return &Queue{memory: &packetMemory{of: memory, quarters: quarters, isShort: isShort}, pauseMax: packetReservationTime}
	}
	small, huge := queue(1), queue(3)
	huge.window = &window{least: cores}
	return &Packets{[2]*Queue{small, huge}}
}

// Stats returns the current statistics.
func (p *Packets) Stats() Stats { return p.queues[0].Stats().Plus(p.queues[1].Stats()) }

// packet is the reservation of one command.
type packet struct {
	Ticket
	bytes   int   // for which it has reserved
	charged int64 // to the queue's memory
}

// reserve waits for the memory of a packet. Only an urgent one is admitted beyond the limit; see Ticket.patient.
func (p *Packets) reserve(ctx context.Context, bytes int, urgent bool, limit time.Duration, notify func(bool)) (*packet, error) {
	q := p.queues[0]
	if bytes >= hugePacket {
		q = p.queues[1]
	}
	k := &packet{bytes: bytes}
	k.Init(q, limit)
	k.size, k.patient = int64(bytes)*packetExpansion, !urgent
	if err := k.Wait(ctx, notify); err != nil {
		k.Close()
		return nil, err
	}
	k.Pause() // so that it lapses
	return k, nil
}

// covers reports whether the packet still has a reservation for so many bytes.
func (k *packet) covers(bytes int) bool {
	k.queue.mu.Lock()
	defer k.queue.mu.Unlock()
	return k.state == admitted && bytes <= k.bytes
}

// lapseAfter sets the remaining time of the reservation.
func (k *packet) lapseAfter(d time.Duration) {
	k.queue.mu.Lock()
	defer k.queue.mu.Unlock()
	k.stopPauseTimer()
	k.paused = k.queue.pauseMax - d
	k.startPauseTimer()
}

func (k *packet) charge() {
	k.charged = int64(k.bytes) * packetExpansion
	k.queue.memory.(*packetMemory).charged.Add(k.charged)
}

func (k *packet) release() {
	k.queue.memory.(*packetMemory).charged.Add(-k.charged)
	k.Close()
}
