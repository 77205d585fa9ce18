package mux

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/scree-db/scree/internal/clock"
	"github.com/scree-db/scree/internal/overload"
)

const (
	defaultTick = 250 * time.Millisecond
	// silentTicks is after how many ticks without a byte a server that owes a response is given up.
	silentTicks = 7
	// keepaliveTicks is the interval of unconditional pings. They keep firewalls and the server from dropping the connection.
	keepaliveTicks = 20
)

var errSilent = errors.New("the peer does not respond")

// receiver is a call that waits for frames. Its methods do not block.
type receiver interface {
	// receive is called by the connection's reader.
	receive(f frame)
	// fail ends the call. No frame has ended it before.
	fail(err error)
}

// clientConn is the calling end of a connection. It is safe for concurrent use.
type clientConn struct {
	w       writer
	methods map[string]uint16 // immutable
	heard   atomic.Bool       // bytes have arrived since the last tick
	sent    atomic.Bool       // a one-way message or a ping has left since bytes arrived

	mu     sync.Mutex
	calls  map[uint64]receiver
	lastID uint64
	err    error // why the connection has ended
}

// serve dispatches frames until the connection fails or ctx is done, and returns the reason.
func (c *clientConn) serve(ctx context.Context, o *ClientOptions) error {
	ctx, cancel := context.WithCancelCause(ctx)
	var watching sync.WaitGroup
	watching.Go(func() {
		cancel(c.watch(ctx, o))
		c.w.socket.abort()
	})
	cancel(c.read())
	watching.Wait()
	return context.Cause(ctx)
}

// notifyingReader calls a function after each read that has returned bytes.
type notifyingReader struct {
	io.Reader
	notify func()
}

func (r notifyingReader) Read(p []byte) (int, error) {
	n, err := r.Reader.Read(p)
	if n > 0 {
		r.notify()
	}
	return n, err
}

func (c *clientConn) read() error {
	r := bufio.NewReaderSize(notifyingReader{c.w.conn, func() { c.heard.Store(true); c.sent.Store(false) }}, bufferBytes)
	for {
		f, err := readFrame(r)
		if err != nil {
			return err
		}
		switch f.kind {
		case kindPong:
			continue
		case kindResponse, kindMessage, kindEnd:
		default:
			return fmt.Errorf("%w: kind %d", errProtocol, f.kind)
		}
		c.mu.Lock()
		call := c.calls[f.id]
		if f.kind != kindMessage {
			delete(c.calls, f.id)
		}
		c.mu.Unlock()
		if call != nil { // otherwise it was canceled
			call.receive(f)
		}
	}
}

// watch pings the server and returns when it has fallen silent. It counts ticks and compares no times, so that a process that was
// stopped itself does not blame the server.
func (c *clientConn) watch(ctx context.Context, o *ClientOptions) error {
	ticker := clock.NewTicker(o.tick)
	defer ticker.Stop()
	for ticks, quiet := 1, 0; ; ticks++ {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-ticker.C:
		}
		if quiet++; c.heard.Swap(false) || quiet == 1 && !c.waits() {
			quiet = 0
		}
		if quiet >= silentTicks*overload.Factor() {
			return errSilent
		}
		if quiet == 1 && o.onQuiet != nil {
			o.onQuiet()
		}
		if quiet == 1 || ticks%keepaliveTicks == 0 {
			c.sent.Store(true)
			c.w.control(kindPing, 0, nil)
		}
	}
}

// waits reports whether the server has to show that it is alive.
func (c *clientConn) waits() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return len(c.calls) > 0 || c.sent.Load()
}

// register assigns an ID to a call, and returns the number of calls in progress.
func (c *clientConn) register(call receiver) (id uint64, calls int, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.err != nil {
		return 0, 0, c.err
	}
	c.lastID++
	c.calls[c.lastID] = call
	return c.lastID, len(c.calls), nil
}

// cancel abandons a call and notifies the server. It returns false if the call has already ended.
func (c *clientConn) cancel(id uint64) bool {
	c.mu.Lock()
	_, open := c.calls[id]
	delete(c.calls, id)
	c.mu.Unlock()
	if open {
		c.w.control(kindCancel, id, nil)
	}
	return open
}

// failCalls ends all current and future calls with the status Unavailable.
func (c *clientConn) failCalls(cause error) {
	err := status.Error(codes.Unavailable, cause.Error())
	c.mu.Lock()
	calls := c.calls
	c.calls, c.err = nil, err
	c.mu.Unlock()
	for _, call := range calls {
		call.fail(err)
	}
}
