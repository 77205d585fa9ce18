package flightsql

import (
	"context"
	"net"
	"sync"

	"github.com/apache/arrow/go/v17/arrow/flight"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/peer"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	"github.com/scree-db/scree/internal/charge"
	"github.com/scree-db/scree/internal/files/arrowfile"
)

// gRPC reports a message only when all of it has arrived. So a connection is charged for the bytes that it has read and that
// no call has received yet, and a call for the largest message that it has received. A size that is only announced costs nothing.

const (
	// arrivalCopies are gRPC's buffers of a message, and its copy in one piece.
	arrivalCopies = 2
	// ordinaryMessage is the size up to which bytes are not charged. Flow control lets a client send that much at any time.
	ordinaryMessage = 1 << 20
)

// meteredListener gives each connection an arrivals.
type meteredListener struct {
	net.Listener
	memory charge.Account
}

// Accept implements net.Listener.
func (l meteredListener) Accept() (net.Conn, error) {
	nc, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	return &arrivals{Conn: nc, held: charge.Held{Account: l.memory}, receivers: make(map[*call]bool)}, nil
}

// arrivals is a connection that charges for the messages on their way. It is safe for concurrent use.
type arrivals struct {
	net.Conn

	mu        sync.Mutex
	pending   int
	held      charge.Held
	calls     int
	receivers map[*call]bool // the calls that wait for a message
}

// arrivalsAddr leads from the peer of a call to its connection.
type arrivalsAddr struct {
	net.Addr
	of *arrivals
}

// LocalAddr implements net.Conn.
func (a *arrivals) LocalAddr() net.Addr { return arrivalsAddr{a.Conn.LocalAddr(), a} }

func arrivalsOf(ctx context.Context) *arrivals {
	p, _ := peer.FromContext(ctx)
	return p.LocalAddr.(arrivalsAddr).of
}

// Read implements net.Conn. A refusal ends the calls that wait for a message, and leaves the connection to the others.
func (a *arrivals) Read(p []byte) (int, error) {
	n, err := a.Conn.Read(p)
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.calls == 0 {
		return n, err
	}
	if a.pending += n; a.pending > ordinaryMessage && len(a.receivers) > 0 {
		if refusal := a.held.Cover(arrivalCopies * a.pending); refusal != nil {
			for c := range a.receivers {
				c.cancel(exhausted(refusal))
			}
		}
	}
	return n, err
}

// exhausted is the status of a refusal of memory.
func exhausted(refusal error) error { return status.Error(codes.ResourceExhausted, refusal.Error()) }

func (a *arrivals) update(change func()) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if change(); a.calls == 0 || len(a.receivers) == 0 {
		a.pending = 0
	}
	if a.pending <= ordinaryMessage {
		a.held.Release()
	}
}

// begin counts a call until the returned function is called, which also releases the charge of its messages.
func (a *arrivals) begin(c *call) (end func()) {
	c.arrivals, c.messages.Account = a, a.held.Account
	a.update(func() { a.calls++ })
	return func() {
		a.update(func() { a.calls-- })
		c.messages.Release()
	}
}

// charged runs read, which fills m, and charges for it.
func (c *call) charged(m any, read func() error) error {
	a, size := c.arrivals, 0
	a.update(func() { a.receivers[c] = true })
	err := read()
	if message, ok := m.(proto.Message); ok && err == nil {
		size = proto.Size(message)
	}
	a.update(func() { delete(a.receivers, c); a.pending = max(a.pending-size, 0) })
	if data, ok := m.(*flight.FlightData); ok && err == nil {
		size += arrowfile.DecompressedSize(data.DataHeader, data.DataBody)
	}
	if size > ordinaryMessage {
		if refusal := c.messages.Cover(size); refusal != nil {
			c.cancel(exhausted(refusal)) // Arrow's reader does not pass the status on
			return exhausted(refusal)
		}
	}
	return err
}
