package mux

import (
	"cmp"
	"context"
	"encoding/binary"
	"io"
	"sync"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"
)

var errNoHeaders = status.Error(codes.Unimplemented, "response headers are not supported on a multiplexed connection")

// clientStream is a call with one request and a stream of responses. One goroutine uses it; the connection's reader feeds it.
type clientStream struct {
	method   Method
	ctx      context.Context
	id       uint64        // 0 until the request is sent
	consumed int           // bytes that the server has no credit for yet
	arrived  chan struct{} // capacity 1; signaled when queue or err has changed

	mu      sync.Mutex
	queue   [][]byte
	trailer metadata.MD
	err     error       // follows the queue; io.EOF after success
	unwatch func() bool // stops waiting for the end of ctx; may be nil
}

var _ grpc.ClientStream = (*clientStream)(nil)

func (m Method) newStream(ctx context.Context) *clientStream {
	return &clientStream{method: m, ctx: ctx, arrived: make(chan struct{}, 1)}
}

// SendMsg implements grpc.ClientStream. It starts the call.
func (s *clientStream) SendMsg(req any) (err error) {
	if s.id != 0 {
		return status.Error(codes.Internal, "the stream takes one request")
	}
	if s.id, err = s.method.start(s.ctx, s, req); err != nil {
		s.fail(err)
		return err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.err == nil {
		s.unwatch = context.AfterFunc(s.ctx, func() {
			if s.method.conn.cancel(s.id) {
				s.fail(status.FromContextError(s.ctx.Err()).Err())
			}
		})
	}
	return nil
}

// RecvMsg implements grpc.ClientStream.
func (s *clientStream) RecvMsg(message any) error {
	for {
		if err := s.ctx.Err(); err != nil {
			return status.FromContextError(err).Err()
		}
		s.mu.Lock()
		if len(s.queue) > 0 {
			payload, open := s.queue[0], s.err == nil
			s.queue[0], s.queue = nil, s.queue[1:]
			s.mu.Unlock()
			if s.consumed += headerBytes + len(payload); open && s.consumed >= windowBytes/4 {
				s.method.conn.w.control(kindCredit, s.id, binary.BigEndian.AppendUint32(nil, uint32(s.consumed)))
				s.consumed = 0
			}
			return internal(unmarshal(payload, message))
		}
		err := s.err
		s.mu.Unlock()
		if err != nil {
			return err
		}
		<-s.arrived
	}
}

func (s *clientStream) receive(f frame) {
	switch f.kind {
	case kindMessage:
		s.mu.Lock()
		s.queue = append(s.queue, f.payload)
		s.mu.Unlock()
		signal(s.arrived)
	case kindEnd:
		trailer, err := decodeEnd(f.payload)
		s.end(trailer, cmp.Or(err, io.EOF))
	default:
		s.fail(internal(errProtocol))
	}
}

func (s *clientStream) fail(err error) { s.end(nil, err) }

func (s *clientStream) end(trailer metadata.MD, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.trailer, s.err = trailer, err
	if s.unwatch != nil {
		s.unwatch()
	}
	signal(s.arrived)
}

// signal fills a channel of capacity 1.
func signal(c chan<- struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}

// Trailer implements grpc.ClientStream.
func (s *clientStream) Trailer() metadata.MD {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.trailer
}

// Header implements grpc.ClientStream.
func (s *clientStream) Header() (metadata.MD, error) { return nil, errNoHeaders }

// CloseSend implements grpc.ClientStream. The request has already ended the caller's direction.
func (s *clientStream) CloseSend() error { return nil }

// Context implements grpc.ClientStream.
func (s *clientStream) Context() context.Context { return s.ctx }
