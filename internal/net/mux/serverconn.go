package mux

import (
	"bufio"
	"context"
	"encoding/binary"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/grpc/metadata"

	"github.com/scree-db/scree/internal/clock"
)

// serverConn is the serving end of a connection.
type serverConn struct {
	server   *Server
	w        writer
	heard    atomic.Bool // bytes have arrived since watch looked last
	lastPong time.Time   // owned by the reader
	running  sync.WaitGroup

	mu    sync.Mutex
	calls map[uint64]*serverCall
}

// serve runs calls until the connection ends, cancels those in progress and waits for them.
func (c *serverConn) serve() {
	ctx, cancel := context.WithCancel(c.server.ctx)
	c.running.Go(func() {
		c.watch(ctx)
		_ = c.w.socket.Close() // the reader returns
	})
	_ = c.read(ctx) // the client logs the end of its connection
	cancel()
	c.mu.Lock()
	for _, call := range c.calls {
		call.cancel()
	}
	c.mu.Unlock()
	c.running.Wait()
}

// watch returns when ctx is done, or when the client has missed two keepalive pings.
func (c *serverConn) watch(ctx context.Context) {
	ticker := clock.NewTicker(keepaliveTicks * c.server.opts.tick)
	defer ticker.Stop()
	for missed := 0; missed < 2; {
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
		}
		if missed++; c.heard.Swap(false) {
			missed = 0
		}
	}
}

// onRead shows the client that its bytes arrive. Its ping may be far behind them on a slow link.
func (c *serverConn) onRead() {
	c.heard.Store(true)
	if now := time.Now(); now.Sub(c.lastPong) >= c.server.opts.tick {
		c.lastPong = now
		c.w.control(kindPong, 0, nil)
	}
}

func (c *serverConn) read(ctx context.Context) error {
	r := bufio.NewReaderSize(notifyingReader{c.w.conn, c.onRead}, bufferBytes)
	for {
		f, err := readFrame(r)
		if err != nil {
			return err
		}
		switch f.kind {
		case kindRequest:
			err = c.start(ctx, f)
		case kindCancel, kindCredit:
			err = c.control(f)
		case kindPing:
			c.w.control(kindPong, 0, nil)
		default:
			err = fmt.Errorf("%w: kind %d", errProtocol, f.kind)
		}
		if err != nil {
			return err
		}
	}
}

// start runs a request or passes it to a worker.
func (c *serverConn) start(ctx context.Context, f frame) error {
	if len(f.payload) < 2 || int(binary.BigEndian.Uint16(f.payload)) >= len(c.server.handlers) {
		return fmt.Errorf("%w: unknown method", errProtocol)
	}
	h := &c.server.handlers[binary.BigEndian.Uint16(f.payload)]
	md, request, err := cutMetadata(f.payload[2:])
	if err != nil {
		return err
	}
	call := &serverCall{conn: c, handler: h, id: f.id, request: request, ctx: ctx}
	if h.oneWay != nil {
		return h.oneWay(call.RecvMsg)
	}
	if !h.inline { // serve cancels it, which is cheaper than a parent that all calls share
		call.ctx, call.cancel = context.WithCancel(context.Background())
	}
	if md != nil {
		call.ctx = metadata.NewIncomingContext(call.ctx, md)
	}
	if h.inline {
		call.respond(h.unary(call.ctx, call.RecvMsg))
		c.w.flush(0)
		return nil
	}
	if h.stream != nil {
		call.credited = make(chan struct{}, 1)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.calls[f.id] != nil {
		call.cancel()
		return fmt.Errorf("%w: call %d is in progress", errProtocol, f.id)
	}
	c.calls[f.id] = call
	c.running.Add(1)
	c.server.workers.run(call)
	return nil
}

// control applies a frame to a call in progress.
func (c *serverConn) control(f frame) error {
	c.mu.Lock()
	call := c.calls[f.id]
	c.mu.Unlock()
	switch {
	case call == nil: // it has ended
	case f.kind == kindCancel:
		call.cancel()
	case len(f.payload) != 4:
		return fmt.Errorf("%w: credit of %d bytes", errProtocol, len(f.payload))
	default:
		call.unacknowledged.Add(-int64(binary.BigEndian.Uint32(f.payload)))
		signal(call.credited)
	}
	return nil
}

// finish removes a call and returns how many were in progress.
func (c *serverConn) finish(call *serverCall) (calls int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	delete(c.calls, call.id)
	return len(c.calls) + 1
}
