package mux

import (
	"context"
	"strings"
	"sync/atomic"

	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"
)

// corkBytes is up to how many bytes the first messages of a stream wait for its end, so that a small result takes one write.
const corkBytes = 32 << 10

// serverCall is a call in progress, and the stream of its responses. Its handler owns it; the connection's reader cancels it and
// adds credit.
type serverCall struct {
	conn    *serverConn
	handler *handler
	id      uint64
	request []byte
	ctx     context.Context
	cancel  context.CancelFunc

	trailer        metadata.MD
	sent           int           // bytes
	unacknowledged atomic.Int64  // bytes that the client has not consumed
	credited       chan struct{} // capacity 1; signaled when unacknowledged has decreased
}

var _ grpc.ServerStream = (*serverCall)(nil)

func (c *serverCall) run() {
	defer c.conn.running.Done()
	defer c.cancel()
	if t := c.conn.server.opts.Calls; t != nil && t.Begin() {
		defer t.End()
	}
	if c.handler.stream != nil {
		c.end(c.handler.stream(c))
	} else {
		c.respond(c.handler.unary(c.ctx, c.RecvMsg))
	}
	c.conn.w.flush(c.conn.finish(c))
}

// respond buffers the outcome of a unary call.
func (c *serverCall) respond(resp any, err error) {
	if err == nil {
		_, err = c.conn.w.add(kindResponse, c.id, nil, resp)
		err = internal(err)
	}
	if err != nil {
		c.end(err)
	}
}

// end buffers the last frame. It converts an error to a status as gRPC does.
func (c *serverCall) end(err error) {
	var message any
	if err != nil {
		st, ok := status.FromError(err)
		if !ok {
			st = status.FromContextError(err)
		}
		pb := st.Proto()
		pb.Message = strings.ToValidUTF8(pb.Message, "\uFFFD")
		message = pb
	}
	if _, err := c.conn.w.add(kindEnd, c.id, appendMetadata(nil, c.trailer), message); err != nil {
		c.conn.w.socket.abort() // or the client would wait forever
	}
}

// SendMsg implements grpc.ServerStream. It blocks while the window of the stream is full or the connection has a backlog.
func (c *serverCall) SendMsg(message any) error {
	for c.unacknowledged.Load() >= windowBytes && c.ctx.Err() == nil {
		select {
		case <-c.credited:
		case <-c.ctx.Done():
		}
	}
	if c.conn.w.socket.awaitDrained(c.ctx) != nil || c.ctx.Err() != nil {
		return status.FromContextError(c.ctx.Err()).Err()
	}
	size, err := c.conn.w.add(kindMessage, c.id, nil, message)
	if err != nil {
		return internal(err)
	}
	c.unacknowledged.Add(int64(headerBytes + size))
	if c.sent += headerBytes + size; c.sent <= corkBytes {
		c.conn.w.flushLater()
	} else {
		c.conn.w.flush(0)
	}
	return nil
}

// RecvMsg implements grpc.ServerStream. It decodes the request.
func (c *serverCall) RecvMsg(message any) error { return internal(unmarshal(c.request, message)) }

// Context implements grpc.ServerStream.
func (c *serverCall) Context() context.Context { return c.ctx }

// SetTrailer implements grpc.ServerStream.
func (c *serverCall) SetTrailer(md metadata.MD) { c.trailer = metadata.Join(c.trailer, md) }

// SetHeader implements grpc.ServerStream.
func (c *serverCall) SetHeader(metadata.MD) error { return errNoHeaders }

// SendHeader implements grpc.ServerStream.
func (c *serverCall) SendHeader(metadata.MD) error { return errNoHeaders }
